// Shows one item in all its regions side by side, with its recent versions and the writes that lost.

import { make, put } from "atoll/elements.js";
import { lagText } from "atoll/film.js";
import { openDeletion, openEditor } from "atoll/item-editor.js";
import { attributeOf, changedNames, isSame, keyText, namesOf, plainText, shorten } from "atoll/item-json.js";
import { makePoll } from "atoll/live.js";
import { drawConflict } from "atoll/space-time.js";
import { button, clockText, headRow, makeRenderer, regionLabel, report, scrollBox } from "atoll/widgets.js";
import { plural } from "atoll/words.js";

const attributesMax = 300;
const valueLengthMax = 2000;

/** Returns the panel, which reads the item once a second. `context` is the table's page. */
export function makeItemComparison(context) {
  const { actions } = context;
  const title = make("h3", { class: "data-key", tabindex: -1 });
  const verdict = make("p", { role: "status", class: "data-verdict" });
  const [grid, history] = [make("table", { class: "data-grid data-sides" }), make("div")];
  const results = make("div", {}, scrollBox("The item in each region", grid), history);
  const box = make("div", { hidden: true },
    make("div", { class: "data-heading" }, title, button("Back to items", () => context.open(null))), verdict, results);
  let key = null;

  const renderGrid = makeRenderer(grid, (regions) => gridRows(context, key, regions));
  const renderHistory = makeRenderer(history, ({ regions, conflicts }) => [
    conflicts.length > 0 && [make("h4", {}, "Writes that lost"), conflicts.map(conflictCard)],
    make("h4", {}, "Recent versions"),
    make("div", { class: "data-versions" }, regions.map((region) => versionList(context, region))),
  ]);
  const load = () => actions.request("POST", "/v1/item", { table: context.table.name, key });
  const poller = makePoll(load, (result, error) => {
    results.hidden = Boolean(error);
    verdict.className = "data-verdict";
    if (error) return report(verdict, error.message, true);
    const regions = result.regions
      .filter(({ region }) => context.table.replicas.some((replica) => replica.region === region));
    const [tone, text] = summarize(regions);
    verdict.classList.add("tone", tone);
    put(verdict, text);
    renderGrid(regions.map(({ region, known, current }) => ({ region, known, current, key })));
    renderHistory({ regions, conflicts: result.conflicts });
  });

  function show(newKey) {
    if (JSON.stringify(newKey) === JSON.stringify(key)) return;
    [key, box.hidden, results.hidden, verdict.className] = [newKey, false, true, "data-verdict"];
    put(title, shorten(keyText(key), 300));
    put(verdict, "Loading …");
    title.focus();
    poller.start();
  }

  function hide() {
    [key, box.hidden] = [null, true];
    poller.stop();
  }
  return { box, show, hide, reload: () => key && poller.start() };
}

const itemOf = ({ current }) => current?.item ?? null;

/** Returns the names of the attributes on which the regions that responded disagree. */
function disputedNames(regions) {
  const items = regions.filter(({ known }) => known).map(itemOf);
  return new Set(items.flatMap((item) => changedNames(items[0], item)));
}

/** Returns the tone and the sentence that say whether the regions agree. */
function summarize(regions) {
  const names = (list) => list.map(({ region }) => region).join(", ");
  const [known, unknown] = [true, false].map((state) => regions.filter(({ known }) => known === state));
  const missing = known.filter((region) => !itemOf(region));
  const rest = unknown.length ? ` No response from ${names(unknown)}.` : "";
  const count = disputedNames(regions).size;
  if (count && missing.length) return ["undecided", `The regions differ: there is no item in ${names(missing)}.${rest}`];
  if (count) return ["undecided", `The regions differ in ${plural(count, "attribute")}.${rest}`];
  if (unknown.length) return ["unknown", `The regions cannot all be compared.${rest}`];
  if (missing.length) return ["unknown", "No region has this item."];
  return ["held", known.length > 1 ? "The item is the same in all regions." : "The table has one region."];
}

/** Orders timestamps, which are nanoseconds and a tiebreaker, such as `1767045779123456789.0`. */
const compareVersions = (a, b) => a.timestamp.localeCompare(b.timestamp, "en", { numeric: true });

function valueCell(value, attributes = {}) {
  if (!value) return make("td", attributes, make("i", { class: "soft" }, "missing"));
  const line = plainText(value);
  return make("td", attributes, make("code", {}, shorten(line.length > 60 ? plainText(value, "") : line, valueLengthMax)));
}

function gridRows(context, key, regions) {
  const latest = regions.map(({ current }) => current).filter(Boolean).sort(compareVersions).at(-1);
  const disputed = disputedNames(regions);
  const heads = regions.map(({ region, known, current }) => {
    const isLatest = current?.timestamp === latest?.timestamp;
    const [tone, state] = !known ? ["unknown", "unknown"]
      : !disputed.size ? [] : isLatest ? ["held", "latest"] : ["undecided", "behind"];
    const origin = current ? `${current.item ? "written" : "deleted"} in ${current.writtenIn} at ${clockText(current.writtenAtMs)}`
      : known ? "no item" : "no response";
    return [make("b", {}, regionLabel(context.actions.film, region)), " ",
      state && make("span", { class: `tone ${tone}` }, state), make("small", {}, origin)];
  });
  // Differences come before the other attributes, so that the limit does not hide them.
  const names = namesOf(regions.map(itemOf), [...context.keys.map(({ name }) => name), ...disputed]);
  const rows = names.slice(0, attributesMax).map((name) => make("tr", {},
    make("th", { scope: "row" }, disputed.has(name) && make("span", { class: "undecided", role: "img", "aria-label": "differs" }, "≠ "), shorten(name, 200)),
    regions.map((region) => {
      if (!region.known) return make("td", {}, make("i", { class: "soft" }, "unknown"));
      const value = attributeOf(itemOf(region), name);
      const isLatest = isSame(value, attributeOf(latest?.item, name));
      return valueCell(value, { class: disputed.has(name) && (isLatest ? "is-latest" : "is-behind") });
    })));
  const more = names.length - rows.length;
  const note = `and ${plural(more, "more attribute")}; the editor shows them all`;
  return [headRow(["Attribute", ...heads]),
    make("tbody", {}, rows, more > 0 && make("tr", {}, make("td", { colspan: regions.length + 1 }, note))),
    make("tfoot", {}, make("tr", {}, make("td"), regions.map((region) => actionCell(context, key, region))))];
}

function actionCell(context, key, { region, known, current }) {
  const item = current?.item ?? null;
  const label = item ? "Edit" : "Create";
  return make("td", {}, known && [
    button(label, () => openEditor(context, region, item, key),
      { "aria-label": `${label} in ${region}`, "data-id": `edit ${region}` }), " ",
    item && button("Delete", () => openDeletion(context, region, key, item),
      { class: "danger", "aria-label": `Delete in ${region}`, "data-id": `delete ${region}` }),
  ]);
}

function conflictCard({ id, winner, loser, marginNs, relation, uncertainty }) {
  const describe = ({ kind, region, time }) =>
    `${kind === "delete" ? "delete" : "write"} in ${region} at ${clockText(Number(time) / 1e6)}`;
  const reason = uncertainty ? `This is uncertain: ${uncertainty}.`
    : relation === "concurrent" ? `The winner's timestamp is ${lagText(Math.round(marginNs / 1000))} later.`
    : "The write that lost was the later one, but clock skew gave it the earlier timestamp.";
  const cell = ({ kind, item }, name, attributes) => item ? valueCell(attributeOf(item, name), attributes)
    : make("td", {}, make("i", { class: "soft" }, kind === "delete" ? "deleted" : "not recorded"));
  const rows = changedNames(loser.item, winner.item).slice(0, attributesMax).map((name) => make("tr", {},
    make("th", { scope: "row" }, shorten(name, 200)), cell(loser, name, { class: "is-lost-value" }), cell(winner, name)));
  const [first] = changedNames(loser.item, winner.item);
  const side = ({ kind, item, region, time }) => {
    const value = item && first !== undefined && attributeOf(item, first);
    return { region, label: value ? `${first}=${plainText(value)}` : kind, timestamp: clockText(Number(time) / 1e6) };
  };
  return make("div", { class: "data-lost" },
    make("p", {}, make("b", {}, `The ${describe(loser)} lost`), ` to the ${describe(winner)}. ${reason} `,
      make("code", { class: "soft whole" }, `atoll conflicts ${id}`)),
    drawConflict({ loser: side(loser), winner: side(winner), isLoserLater: relation !== "concurrent" }),
    rows.length > 0 && make("table", { class: "data-grid data-sides" },
      headRow(["Attribute", `Lost: ${loser.region}`, `Won: ${winner.region}`]), make("tbody", {}, rows)));
}

function versionList(context, { region, known, versions }) {
  const keyNames = context.keys.map(({ name }) => name);
  const rows = versions.map(({ item, timestamp, writtenAtMs, writtenIn }, index) => {
    const changes = changedNames(versions[index + 1]?.item, item).filter((name) => !keyNames.includes(name))
      .map((name) => attributeOf(item, name) ? `${name} = ${plainText(item[name])}` : `${name} removed`);
    const summary = make("summary", { "data-id": `${region} ${timestamp}` },
      make("span", { class: "soft" }, `${clockText(writtenAtMs)} from ${writtenIn}`),
      make("code", {}, item ? shorten(changes.join(", "), 100) || "no other change" : "deleted"));
    // An item can have 400 KB, so its text is built only when its version is opened.
    const whole = make("pre");
    const ontoggle = () => put(whole, item ? plainText({ M: item }, "") : "The item was deleted.");
    return make("li", {}, make("details", { ontoggle }, summary, whole));
  });
  return make("div", {}, make("b", {}, regionLabel(context.actions.film, region)),
    rows.length ? make("ol", {}, rows) : make("p", { class: "soft" }, known ? "None." : "Unknown."));
}

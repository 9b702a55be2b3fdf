// The view Tables: the list of tables, and one table's settings, items and PartiQL console.
//
// Its parameters are `table`, `region`, and `key` (an item's key in DynamoDB JSON).

import { make } from "atoll/elements.js";
import { countText, isKnown } from "atoll/film.js";
import { makeItemBrowser, makeStatementConsole } from "atoll/item-browser.js";
import { makeItemComparison } from "atoll/item-comparison.js";
import { openEditor } from "atoll/item-editor.js";
import { parseItem } from "atoll/item-json.js";
import { typeNames } from "atoll/item-requests.js";
import { makePoll } from "atoll/live.js";
import {
  button, field, makeRenderer, regionLabel, report, select, setOptions, textInput,
} from "atoll/widgets.js";
import { plural } from "atoll/words.js";

const listedMax = 200;

const regionsOf = (table) => table.replicas.map(({ region }) => region);
const keysOf = ({ partitionKey, morePartitionKeys = [], sortKey, moreSortKeys = [] }) =>
  [partitionKey, ...morePartitionKeys, sortKey, ...moreSortKeys].filter(Boolean);
const schemaText = (source) =>
  keysOf(source).map(({ name, type }) => `${name} (${typeNames[type]})`).join(", ");

export function makeTables(root, actions) {
  const search = textInput({ type: "search", placeholder: "Find a table", "aria-label": "Find a table", oninput: draw });
  const list = make("ul", { class: "data-tables" });
  const status = make("p", { role: "status", class: "data-note" }, "Loading …");
  const content = make("div");
  root.setAttribute("role", "main");
  root.append(status, make("div", { class: "data-layout" }, make("div", {}, search, list), content));
  let [tables, parameters, page] = [null, {}, null];

  const renderList = makeRenderer(list, ({ rows, more }) => [
    rows.map(({ name, regions, isCurrent }) => make("li", {}, make("a", {
      href: `#tables?${new URLSearchParams({ table: name, region: regions[0] })}`,
      "aria-current": isCurrent && "true", "data-id": `${name} ${regions[0]}`,
    }, make("b", {}, name), make("small", {}, regions.length > 2 ? plural(regions.length, "region") : regions.join(", "))))),
    more > 0 && make("li", { class: "soft" }, `and ${countText(more)} more`),
  ]);

  const poller = makePoll(() => actions.request("GET", "/v1/tables"), (result, error) => {
    if (error) return report(status, `Cannot list the tables: ${error.message}`, true);
    tables = result.tables;
    const unknown = result.unknown.join(", ");
    report(status, unknown && `No response from ${unknown}. Tables that exist only there are not listed.`);
    draw();
  }, 2000);

  function draw() {
    if (!tables) return;
    // Unrelated tables in different regions can have the same name.
    const wanted = parameters.table ?? (tables.find(({ name }) => name === page?.name) ?? tables[0])?.name;
    const named = tables.filter(({ name }) => name === wanted);
    const table = named.find((table) => regionsOf(table).includes(parameters.region)) ?? named[0];
    const found = tables.filter(({ name }) => name.toLowerCase().includes(search.value.toLowerCase()));
    search.hidden = tables.length < 8 && !search.value;
    renderList({
      rows: found.slice(0, listedMax)
        .map((row) => ({ name: row.name, regions: regionsOf(row), isCurrent: row === table })),
      more: found.length - listedMax,
    });
    if (!table || !page?.shows(table)) {
      page?.hide();
      page = table && makeTablePage(table, actions, (next) => { parameters = next; });
      const absence = parameters.table ? `The table ${parameters.table} does not exist.`
        : "There are no tables. Create one with an AWS SDK or the AWS CLI, and it appears here.";
      content.replaceChildren(page?.box ?? make("p", { class: "soft" }, absence));
    }
    page?.update(table, parameters);
  }

  return {
    show(next) {
      parameters = next;
      draw();
      poller.start();
    },
    hide() {
      poller.stop();
      page?.hide();
    },
  };
}

/** Returns the page of one table. It calls `onReplace(parameters)` when it rewrites the URL. */
function makeTablePage(table, actions, onReplace) {
  const region = select([], { onchange: changeRegion });
  /** The table as the page's components see it. */
  const context = {
    actions, table, keys: keysOf(table), keysOf,
    get region() { return region.value; },
    /** Opens the comparison of an item; without a key, returns to the items. */
    open: (key) => actions.navigate("tables",
      { table: table.name, region: region.value, ...key && { key: JSON.stringify(key) } }),
    didWrite() {
      browser.reload();
      comparison.reload();
    },
  };
  const [browser, statements] = [makeItemBrowser(context), makeStatementConsole(context)];
  const comparison = makeItemComparison(context);
  const tabs = [["Items", browser], ["PartiQL", statements]]
    .map(([label, panel]) => ({ panel, tab: button(label, () => choose(panel)) }));
  const settings = make("dl", { class: "data-settings" });
  const renderSettings = makeRenderer(settings, (table) => settingRows(table, actions.film));
  const reading = make("div", {},
    make("div", { class: "data-bar" }, make("div", { class: "data-tabs" }, tabs.map(({ tab }) => tab)),
      field("Region", region), button("Create item", () => openEditor(context, region.value, null))),
    browser.box, statements.box);
  const box = make("div", {}, make("h2", { class: "data-title" }, table.name), settings, reading, comparison.box);
  let [shownRegion, opener] = [null, null];
  choose(browser);

  function choose(chosen) {
    for (const { panel, tab } of tabs) [panel.box.hidden, tab.ariaPressed] = [panel !== chosen, String(panel === chosen)];
  }

  function changeRegion() {
    const parameters = { table: table.name, region: region.value };
    actions.navigate("tables", parameters, { replace: true });
    onReplace(parameters);
    update(context.table, parameters);
  }

  function update(latest, parameters) {
    context.table = latest;
    renderSettings(latest);
    setOptions(region, regionsOf(latest));
    if (regionsOf(latest).includes(parameters.region)) region.value = parameters.region;
    browser.update();
    if (shownRegion !== region.value) browser.reload();
    shownRegion = region.value;
    const key = parseKey(parameters.key);
    const wasOpen = reading.hidden;
    if (key && !wasOpen) opener = document.activeElement;
    reading.hidden = settings.hidden = Boolean(key);
    if (key) return comparison.show(key);
    comparison.hide();
    if (wasOpen) (reading.contains(opener) ? opener : tabs[0].tab).focus();
  }

  const shows = (other) => other.name === table.name && schemaText(other) === schemaText(table)
    && regionsOf(other).includes(region.value);
  return { box, name: table.name, shows, update, hide: comparison.hide };
}

/** Returns the key in a URL, or null if there is no valid one. */
function parseKey(text) {
  try {
    return text ? parseItem(text, "dynamodb") : null;
  } catch (error) {
    return null;
  }
}

function sizeText(bytes) {
  const power = Math.min(Math.floor(Math.log10(Math.max(bytes, 1)) / 3), 3);
  return `${(bytes / 1000 ** power).toFixed(power ? 1 : 0)}\u00a0${["B", "kB", "MB", "GB"][power]}`;
}

function settingRows(table, film) {
  const words = (constant) => constant.toLowerCase().replaceAll("_", " ");
  const state = (status) => status !== "ACTIVE"
    && make("span", { class: `tone ${status ? "undecided" : "unknown"}` }, words(status ?? "unknown"));
  const line = (name, status, notes) =>
    make("div", {}, name, " ", state(status), " ", make("span", { class: "soft" }, notes.filter(Boolean).join(", ")));
  const replicas = table.replicas.map(({ region, status, itemCount, sizeBytes, deletionProtection }) =>
    line(regionLabel(film, region), status, [
      isKnown(itemCount) ? plural(itemCount, "item") : status && "item count unknown",
      isKnown(sizeBytes) && sizeText(sizeBytes), deletionProtection && "deletion protection"]));
  const witnesses = table.witnesses.map((region) => line(regionLabel(film, region), "ACTIVE", ["witness"]));
  const indexes = table.indexes.map((index) => line(index.name, index.status,
    [index.kind, index.partitionKey.name && schemaText(index), `projection ${words(index.projection)}`]));
  const consistency = table.consistency === "STRONG" ? "strong (MRSC)" : "eventual (MREC)";
  return [
    ["Key", schemaText(table)],
    ["Consistency", table.replicas.length > 1 ? consistency : "single region"],
    ["Billing", table.billingMode === "PROVISIONED" ? "provisioned" : "on-demand"],
    ["Stream", words(table.stream ?? "off")], ["TTL attribute", table.ttlAttribute ?? "none"],
    ["Replicas", [replicas, witnesses], "is-wide"], ["Indexes", indexes.length ? indexes : "none", "is-wide"],
  ].map(([name, value, kind]) => make("div", { class: kind }, make("dt", {}, name), make("dd", {}, value)));
}

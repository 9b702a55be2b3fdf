// The RPO, the RTO and the causes of loss.
import { report, whole } from "report/data.js";
import { fates } from "report/details.js";
import { abridged, code, fill, make, nameText, result, reveal, visible } from "report/elements.js";
import { count, isKnown } from "report/format.js";

export const metric = (run, name, unit) => run.figures.find((row) => row.name === name && (!unit || row.unit === unit));
export const plural = (value, noun) => `${count(value)} ${noun}${value === 1 ? "" : "s"}`;
export const isRouted = (run) => run.router?.routes.length > 0;
export const kindName = (run) => run.consistency.kind === "strong" ? "Strong (MRSC)" : "Eventual (MREC)";

/** Whether a count is above zero in any run; the median of a series can be zero although some runs lost data. */
export const isAboveZero = (row) => (row?.worstValue ?? row?.value) > 0;

/** Such as `43 versions discarded`, or for a series `up to 43 versions discarded`. */
function lossText(row) {
  const [amount, noun] = [row.worst ?? row.text, row.name === "lost" ? "acknowledged write" : "version"];
  return `${row.worst && isAboveZero(row) ? "up to " : ""}${amount} ${noun}${amount === "1" ? "" : "s"} ${row.name}`;
}

/** Reports of older releases have the RPO only under the name `late`. */
const rpoOf = (run, unit) => metric(run, "rpo", unit) ?? metric(run, "late", unit);

/** One metric, with the worst result among the expectations that have one of the names. `beside` is a related metric. */
function tile(run, title, row, meaning, names, { beside, isLoss } = {}) {
  const checks = run.expectations.filter((one) => names.includes(one.figure))
    .sort((a, b) => names.indexOf(a.figure) - names.indexOf(b.figure));
  const check = ["broken", "undecided", "held"].map((kind) => checks.find((one) => one.result === kind)).find(Boolean);
  const hasValue = isKnown(row?.value);
  return make("div", { class: isLoss ? "tile loss" : "tile", role: "group", "aria-label": title },
    title, make("strong", { class: !hasValue && "soft" }, hasValue ? row.text : "unknown"),
    hasValue && row.worst && make("small", {}, `median; worst ${row.worst}`),
    hasValue && make("small", {}, meaning),
    (row?.why || !hasValue) && make("small", {}, abridged(row?.why ?? "not measured", 90)),
    beside && make("div", { class: isLoss ? "beside broken" : "beside" }, beside),
    check && make("div", { class: "check" }, result(check.result), " ", make("bdi", {}, abridged(check.text, 50))));
}

/** The most data that was unreplicated at any moment; older reports lack it. */
function exposureText(run) {
  const [age, writes] = ["seconds", "count"].map((unit) => metric(run, "exposure", unit));
  const worst = (row) => row.worst ?? row.text;
  if (!age) return null;
  return `peak exposure: ${worst(age)}${isKnown(writes?.value) ? `, ${worst(writes)} ${worst(writes) === "1" ? "write" : "writes"}` : ""}`;
}

function tiles(run) {
  const [lost, discarded] = [metric(run, "lost"), metric(run, "discarded")];
  const writes = rpoOf(run, "count");
  const unreplicated = `${writes?.text ?? "unknown"} ${writes?.text === "1" ? "write" : "writes"} not yet replicated on the worst link`;
  return make("div", { class: "tiles" },
    tile(run, "RPO", rpoOf(run, "seconds"), unreplicated, ["rpo", "late", "exposure"], { beside: exposureText(run) }),
    tile(run, "RTO", metric(run, "rto"), isRouted(run) ? "longest downtime of customers" : run.probe ? "longest downtime of the probe" : "longest downtime", ["rto"]),
    tile(run, "Lost writes", lost, "acknowledged, then gone", ["lost", "discarded"], {
      beside: discarded && (isKnown(discarded.value) ? lossText(discarded) : "discarded versions unknown"),
      isLoss: [lost, discarded].some(isAboveZero),
    }),
    run === report && tile(run, "Convergence", metric(run, "converged"), "after the last heal", ["converged"]));
}

export const severities = { loss: "broken", unknown: "undecided", harmless: "held" };

/** The sentence of a cause, without the key pattern that starts it. */
export const causeSummary = (cause) => cause.text.slice(cause.keyPattern.length + 2);

function causeItem(cause) {
  const request = [cause.updateExpression, cause.conditionExpression && `if ${cause.conditionExpression}`];
  const details = [`table ${abridged(cause.table, 30)}`, plural(cause.items, "item"), request.filter(Boolean).join(" ")];
  return make("li", {}, result(severities[cause.severity], cause.severity),
    make("div", {}, make("span", { class: "soft" }, "keys "), nameText(cause.keyPattern), " ",
      make("bdi", {}, abridged(causeSummary(cause), 130)),
      make("small", {}, abridged(details.filter(Boolean).join(" · "), 120))));
}

/** Explains an empty list of causes. Only a measured zero means that nothing was lost. */
function withoutCauses(run) {
  const lost = metric(run, "lost");
  if (!isKnown(lost?.value) || lost.why) return `Unknown: ${abridged(lost?.why ?? "losses were not measured", 150)}.`;
  if (!run.traffic.requests) return "Unknown: no request was made.";
  if (!isAboveZero(lost)) return "No acknowledged write was lost.";
  const isListed = run.writes.overwritten + run.writes.vanished > 0;
  return run.runs && !isListed ? `None in this run, but another run lost ${lost.worst}.` : "The causes were not recorded.";
}

export const causesTitle = ({ shownRun, seed }) =>
  `Causes of loss${shownRun ? ` (${seed ? "seed " : ""}${shownRun})` : ""}`;

/** The most serious causes, and a link to the others. */
export function causeList(run, most) {
  const causes = (run.causes ?? []).slice(0, most);
  const [more, { abandoned }] = [(run.causeCount ?? 0) - causes.length, run.writes];
  const items = causes.map(causeItem);
  if (abandoned > 0) {
    items.push(make("li", {}, result("broken", "loss"), `${plural(abandoned, "write")} ${fates.abandoned[1]}`));
  }
  const link = make("button", { type: "button", class: "moment" }, `and ${plural(more, "more cause")}`);
  link.addEventListener("click", () => reveal("writes"));
  return [run.lossSummary && make("p", {}, run.lossSummary),
    items.length ? make("ul", { class: "causes" }, items) : make("p", {}, withoutCauses(run)),
    more > 0 && make("p", {}, run === report ? link : link.textContent), exportNote(run)];
}

/**
 * A link to a file that lies `depth` folders below this page, wherever the run's folder now is.
 * Side by side, each run has another folder.
 */
export function fileLink(path, depth = 0) {
  if (whole.kinds) return code(visible(path));
  const inside = path.split("/").slice(-1 - depth).join("/");
  return make("a", { href: inside.split("/").map(encodeURIComponent).join("/"), title: visible(path) }, code(visible(inside)));
}

export function exportNote({ lostWriteExport: file }) {
  if (!file?.lines && !file?.notes.length) return null;
  const services = Object.entries(file.services).map(([name, lost]) => `${count(lost)} by ${visible(name)}`).join(", ");
  return make("p", {}, fileLink(file.path), ` has ${plural(file.lost, "lost write")}`, services && ` (${services})`,
    file.lines > file.lost && ` and ${plural(file.lines - file.lost, "more discarded version")}`,
    file.incomplete ? "." : ", with whole requests, winners and final items.",
    file.notes.map((note) => make("small", { class: "undecided" }, `Note: ${visible(note)}.`)));
}

export function showSummary() {
  if (!report.kinds) return fill("summary", tiles(report));
  fill("summary", make("div", { class: "sides" }, report.kinds.map((run) => make("div", {},
    make("h2", {}, `${kindName(run)} `, result(run.verdict)),
    run.summary && make("p", {}, make("bdi", {}, abridged(run.summary, 220))), tiles(run),
    make("h3", {}, causesTitle(run)), causeList(run, 2),
    make("p", { class: "screen" },
      make("a", { href: `#${run.consistency.kind}` }, `Details of the ${run.consistency.kind} run`))))));
}

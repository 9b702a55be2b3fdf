// The copies of the services, the routes and the audit.
import { axis, binCount, timeOf } from "report/charts.js";
import { report } from "report/data.js";
import { areaPath, block, drawUnknown, gutter, shorten, textWidth } from "report/drawing.js";
import { build, code, fill, label, listing, make, nameText, result, shape, table, visible } from "report/elements.js";
import { count, moment } from "report/format.js";
import { fileLink, plural } from "report/summary.js";
import { momentButton } from "report/timeline.js";

/** A region's share of the router's calls. A step without calls keeps the last share for a second. */
function sharesOf(calls) {
  let [share, seenAt] = [0, -Infinity];
  return calls.map((own, bin) => {
    if (timeOf(bin + 1) > (report.router.fullSince ?? Infinity)) return null;
    const all = report.router.regions.reduce((sum, one) => sum + one.timeline[bin], 0);
    if (all > 0) [share, seenAt] = [own / all, timeOf(bin)];
    return timeOf(bin) - seenAt < 1 ? share : 0;
  });
}

/** The rows of one region in the chart: its customers, then its copies. */
export function applicationRows(home) {
  const copies = report.services.filter((copy) => copy.region === home);
  const stateAt = (copy, bin) => copy.states.findLast(({ at }) => at <= timeOf(bin + 0.5))?.state ?? "not started";
  const calls = copies.length > 0 && report.router?.regions.find(({ region }) => region === home)?.timeline;
  return [
    calls && { home, region: `customers in ${home}`, values: sharesOf(calls) },
    ...copies.map((copy) => ({ home, copy, region: visible(copy.name), values: Array.from({ length: binCount }, (_, bin) => stateAt(copy, bin)) })),
  ].filter(Boolean);
}

export function drawApplication(chart, svg, x) {
  const tops = [];
  let top = 0;
  chart.series.forEach((row, index) => {
    if (row.home !== chart.series[index - 1]?.home) {
      svg.append(label(gutter, top + 17, row.home, "name"));
      top += 23;
    }
    const name = row.copy ? visible(row.copy.service) : "calls";
    const short = shorten(name, gutter + 2);
    const y = (value) => top + 16 - 14 * value;
    build(svg, {}, [label(gutter - 6, top + 12, short, null, "end"), row.copy ? drawCopy(row.copy, top, x, short !== name && name) : [
      shape("line", { class: "grid", x1: gutter, x2: x(axis.end), y1: y(0), y2: y(0) }),
      shape("path", { class: "customers", d: areaPath(row.values.map(() => 0), row.values, x, y) }), drawUnknown(row.values, y(0), x)]]);
    tops.push(top + 8);
    top += 19;
  });
  chart.place = (index) => tops[index];
  return top;
}

/** A bar for each state, with its word where that fits. A running copy shows `name`, if the gutter has cut that off. */
function drawCopy({ states }, top, x, name) {
  return states.map(({ at, state }, index) => {
    const [from, until] = [Math.min(Math.max(at, axis.start), axis.end), Math.min(states[index + 1]?.at ?? Infinity, axis.end)];
    const word = state === "running" ? name : state;
    return until > axis.start && [block(`copy-${state}`, from, until, x, top, 16), word && x(until) - x(from) > textWidth(word) + 8
      && label(x(from) + 4, top + 12, word, ["running", "frozen"].includes(state) ? "name" : "inverse")];
  });
}

export function applicationLegend() {
  const key = (kind, text) => make("li", {},
    shape("svg", { class: "key", "aria-hidden": "true" }, shape("path", { class: kind, d: "M0,0H18V10H0Z" })), text);
  const words = { killed: "killed by a fault", exited: "exited by itself" };
  const states = new Set(report.services.flatMap((copy) => copy.states.map(({ state }) => state)));
  return make("ul", { class: "legend" }, report.router && key("customers", "share of customers' calls"),
    [...states].map((state) => key(`copy-${state}`, words[state] ?? state)));
}

const outputBlock = (text) => text
  ? make("pre", { class: "output" }, code(text.trimEnd().split(/\r?\n/).map((line) => visible(line.replaceAll("\t", "    "))).join("\n")))
  : make("p", { class: "soft" }, "No output.");

function showServices() {
  const copies = report.regions.flatMap((region) => report.services.filter((copy) => copy.region === region));
  const columns = [
    { title: "Region", cell: (row) => row.region },
    { title: "Service", cell: (row) => nameText(row.service) },
    { title: "At the end", cell: (row) => row.states.at(-1)?.state ?? "not started" },
    { title: "Restarts", kind: "number", cell: (row) => count(row.restarts) },
    { title: "Own exits", kind: "number", cell: (row) => row.exitCount ? result(row.mayExit ? "undecided" : "broken", count(row.exitCount), "warning") : "0" },
    { title: "Lost writes", kind: "number", cell: (row) => report.lostWriteExport?.services[row.name] },
    { title: "Log", kind: "text", cell: (row) => fileLink(row.log, 1) },
  ];
  const output = (title, text, open) => make("details", { open }, make("summary", {}, visible(title)), outputBlock(text));
  fill("services", table("Services", columns, copies), make("h3", {}, "Last output"), copies.map((copy) => [
    copy.exits.map((exit, index) => output(`${copy.name} before it ended at ${moment(exit.at)} (${exit.text})`, exit.lastOutput, index === 0)),
    copy.lastOutput !== copy.exits.at(-1)?.lastOutput && output(`${copy.name} at the end`, copy.lastOutput, false)]));
}

function showCustomers() {
  const { customers, operatorActions } = report.router;
  fill("customers", table("Customers", [
    { title: "Customers in", cell: (row) => row.location },
    { title: "Went to", cell: (row) => row.region },
    { title: "Calls", kind: "number", cell: (row) => count(row.calls) },
    { title: "Failed", kind: "number", cell: (row) => count(row.failed) },
    { title: "Kept there by an open connection", kind: "number", cell: (row) => row.stuck > 0 && count(row.stuck) },
  ], customers), operatorActions.length > 0 && table("Operator", [
    { title: "Time", kind: "number", cell: (row) => momentButton(row.at) },
    { title: "Operator", cell: (row) => `began to fail ${row.isFailback ? "back to" : "over from"} ${row.region}` },
    { title: "Problem", kind: "text", cell: (row) => row.problem && visible(row.problem) },
  ], operatorActions));
}

const routerEvents = {
  "unhealthy": "became unhealthy", "healthy": "became healthy", "switched-off": "was switched off", "switched-on": "was switched on",
  "redirected": "began to get customers",
};

function showRoutes() {
  const { routes, events } = report.router;
  const figure = (title, name) => ({ title, kind: "number", cell: (row) => row[name].text });
  const columns = [
    { title: "Route", cell: (row) => nameText(row.route) },
    { title: "Calls", kind: "number", cell: (row) => count(row.calls) },
    { title: "Failed", kind: "number", cell: (row) => count(row.failed) },
    figure("RTO", "rto"), figure("Availability", "availability"), figure("Latency p50", "p50"), figure("Latency p99", "p99"),
  ];
  const changes = events.filter(({ kind }) => routerEvents[kind]);
  fill("routes", routes.length ? listing("Routes", columns, routes, "Find a route") : make("p", {}, "The router carried no call."),
    changes.length > 0 && listing("Routing changes", [
      { title: "Time", kind: "number", cell: (row) => momentButton(row.at) },
      { title: "Routing", kind: "text", cell: (row) => `${row.region} ${routerEvents[row.kind]}` },
    ], changes));
}

function showOutside() {
  const calls = (region) => ({
    title: `From ${region}`, kind: "number", cell: (row) => count(row.regions.find((one) => one.region === region)?.calls ?? 0),
  });
  const example = ({ name, once, example: { key, calls, callCount } }) => [
    make("h3", {}, `${visible(name)} acted ${count(callCount)} times for one key`),
    make("p", {}, code(visible(once)), " was ", code(visible(key)), "."),
    table(`Calls to ${visible(name)} for one key`, [
      { title: "Time", kind: "number", cell: (row) => moment(row.at) },
      { title: "From", cell: (row) => row.region },
      { title: "Idempotency key", kind: "text", cell: (row) => row.idempotencyKey && visible(row.idempotencyKey) },
    ], calls)];
  fill("outside", table("Outside services", [
    { title: "Service", cell: (row) => nameText(row.name) },
    { title: "Calls", kind: "number", cell: (row) => count(row.calls) },
    ...report.regions.map(calls),
    { title: "Replayed", kind: "number", cell: (row) => row.idempotent && count(row.replayed) },
    { title: "Repeated", kind: "number", cell: (row) => row.once && count(row.repeated) },
  ], report.outside), report.outside.filter((service) => service.example).map(example));
}

export const outsideFold = () => report.outside && {
  id: "outside", title: "Outside services", show: showOutside, isOpen: report.outside.some((service) => service.example),
  note: plural(report.outside.reduce((sum, service) => sum + service.calls, 0), "call"),
};

export function showVerify() {
  const { command, text, lastOutput, log } = report.verify;
  fill("verify", make("p", {}, code(visible(command)), `: ${visible(text)}. `, log && ["Its output is in ", fileLink(log, 1), "."]), outputBlock(lastOutput));
}

export function applicationFolds() {
  const { services = [], router } = report;
  const exited = services.filter((copy) => copy.exitCount > 0).length;
  return [
    services.length > 0 && {
      id: "services", title: "Services", show: showServices, isOpen: exited > 0,
      note: `${services.length} ${services.length > 1 ? "copies" : "copy"}${exited ? `, ${exited} exited` : ""}`,
    },
    router?.customers?.length > 0 && { id: "customers", title: "Customers", show: showCustomers, isOpen: true },
    router && { id: "routes", title: "Routes", show: showRoutes, note: plural(router.routes.length, "route"), isOpen: true },
  ];
}

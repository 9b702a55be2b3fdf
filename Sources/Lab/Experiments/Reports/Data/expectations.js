// The expectations, the failover and the phases.
import { report } from "report/data.js";
import { fill, make, result, table } from "report/elements.js";
import { count, isKnown, moment } from "report/format.js";
import { fileLink, isAboveZero, isRouted, metric } from "report/summary.js";
import { momentButton } from "report/timeline.js";

export function showExpectations() {
  if (!report.expectations.length) return fill("expectations", "No expectations were set.");
  const columns = [
    { title: "Expected", kind: "text", cell: (row) => make("bdi", {}, row.text) },
    { title: "Result", cell: (row) => result(row.result) },
    { title: "Limit", kind: "number", cell: (row) => row.limit },
    { title: report.runs ? "Median" : "Measured", kind: "number", cell: (row) => row.measured },
    { title: "Worst", kind: "number", cell: (row) => row.worst },
    { title: "First breach at", kind: "number", cell: (row) => momentButton(row.breachedAt) },
    { title: "Reason", kind: "text", cell: (row) => row.reason && make("bdi", {}, row.reason) },
  ];
  fill("expectations", table("Expectations", columns, report.expectations), report.runs && !report.kinds && runs());
}

function runs() {
  const columns = [
    { title: "Run", kind: "ordinal", cell: (row) => String(report.runs.indexOf(row) + 1) },
    { title: "Seed", cell: (row) => row.seed },
    { title: "Result", cell: (row) => result(row.verdict) },
    { title: "Reason", kind: "text", cell: (row) => row.reason },
    { title: "Lost writes", cell: ({ lostWriteExport: file }) => file?.lines > 0 && fileLink(file.path) },
  ];
  // Hundreds of runs that held say no more than their number.
  const shown = report.runs.length > 20 ? report.runs.filter((row) => row.verdict !== "held") : report.runs;
  const left = report.runs.length - shown.length;
  return [
    make("h3", {}, `All ${report.runs.length} runs`),
    make("p", {}, (left ? `${left} passed and are not listed. ` : "")
      + "Charts and lists below show the first run with the worst result."),
    ...(shown.length ? [table("Runs", columns, shown)] : []),
  ];
}

/** The parts of a failover as one bar. A bar that lacked a part would look whole: then there is none. */
export function showFailover() {
  const whole = metric(report, "failover");
  const parts = report.figures.filter((row) => row.name.startsWith("failover "));
  const colour = (index) => `background: var(--region-${index})`;
  const total = parts.reduce((sum, row) => sum + row.value, 0);
  const bar = parts.map((row, index) => make("div", { style: `flex: ${row.value / total}; ${colour(index)}` }));
  fill("failover",
    make("p", {}, make("strong", {}, whole.text), ` ${whole.definition}${whole.why ? `: ${whole.why}` : ""}.`,
      report.runs && " Each value is a median, so the phases may not add up."),
    parts.every((row) => isKnown(row.value)) && make("div", { class: "stack", "aria-hidden": "true" }, bar),
    make("ul", { class: "parts" }, parts.map((row, index) => make("li", {},
      make("span", { class: "key", style: colour(index) }), `${row.name.split(" ")[1]} `, make("strong", {}, row.text),
      make("small", {}, row.why ?? row.definition)))));
}

export function showPhases() {
  const metric = (title, name) => ({ title, kind: "number", cell: (row) => row[name].text });
  const columns = [
    { title: "Phase", cell: (row) => row.name },
    { title: "From", kind: "number", cell: (row) => momentButton(row.from) },
    { title: "Until", kind: "number", cell: (row) => moment(row.until) },
    { title: isRouted(report) ? "Calls" : report.probe ? "Probe calls" : "Requests", kind: "number", cell: (row) => count(row.requests) },
    { title: "Failed", kind: "number", cell: (row) => count(row.failed) },
    metric("Downtime", "downtime"), metric("Latency p50", "p50"), metric("Latency p99", "p99"),
    { title: "Lost writes", kind: "number", cell: ({ lost }) => isAboveZero(lost) ? result("broken", lost.text, "warning") : lost.text },
    metric("Conflicts", "conflicts"),
  ];
  fill("phases", table("Phases", columns, report.phases), make("small", {},
    "Failback lasts from the last heal until clients are back and replication has caught up. "
    + "A write is lost in the phase in which another region first wrote the item without it."));
}

// The charts of the timeline, and their data.
import { applicationLegend, applicationRows, drawApplication } from "report/application.js";
import { report } from "report/data.js";
import { drawLanes, drawLines, evenScale, tenfoldScale } from "report/drawing.js";
import { abridged } from "report/elements.js";
import { count, duration, isKnown } from "report/format.js";

const timeline = report.timeline ?? { start: 0, step: 1, traffic: [], behind: [] };
export const binCount = Math.max(timeline.probe?.succeeded.length ?? 0, timeline.routed?.succeeded.length ?? 0,
  ...timeline.traffic.map((lane) => lane.succeeded.length),
  ...timeline.behind.map((route) => route.age.length));
export const axis = { start: timeline.start, end: timeline.start + binCount * timeline.step };
export const timeOf = (bin) => axis.start + bin * timeline.step;
export const binAt = (time) => Math.min(Math.max(Math.floor((time - axis.start) / timeline.step), 0), binCount - 1);
export const highest = (values) => values.reduce((most, value) => isKnown(value) && !(value < most) ? value : most, null);

/** Requests in a second. One that waits in vain counts in every bin in which it waits: it is no rate. */
function trafficOf(lane) {
  const rate = (values) => values.map((value) => isKnown(value) ? value / timeline.step : null);
  const [served, failed, waiting] = [rate(lane.succeeded), rate(lane.failed), lane.unanswered];
  const values = served.map((value, bin) =>
    [value, failed[bin], waiting[bin]].every(isKnown) ? value + failed[bin] + waiting[bin] : null);
  return { region: lane.region, served, failed, waiting, values };
}

/** A region is as far behind as its slowest source; if one source is unknown, so is the region. */
function behindOf(region) {
  const routes = timeline.behind.filter((route) => route.to === region);
  const isWorse = (age, other) => isKnown(other) && (!isKnown(age) || age > other);
  const slowest = routes[0].age.map((_, bin) =>
    routes.reduce((worst, route) => isWorse(route.age[bin], worst.age[bin]) ? route : worst));
  return {
    region,
    values: slowest.map((route, bin) => route.age[bin]),
    changes: slowest.map((route, bin) => route.changes[bin]),
    from: slowest.map((route) => route.from),
  };
}

/**
 * Every chart: what it shows, its columns beside it, what is said of one value, the expectations whose limits belong
 * in it, and how many times its highest value a limit may be to be drawn.
 */
const stackedRates = {
  columns: [["served", "succeeded"], ["failed", "failed"], ["waiting", "no response"]],
  show: count,
  draw: drawLanes,
  tell: (lane, bin) => `${count(lane.served[bin])} succeeded, ${count(lane.failed[bin])} failed, `
    + `${count(lane.waiting[bin])} without response`,
};
/** Calls that the router carried after the measurement had ended have unknown outcomes. */
function withUnknownTail(lane) {
  const last = lane.succeeded.findLastIndex((value, bin) => value + lane.failed[bin] + lane.unanswered[bin] > 0);
  const hasTail = isKnown(report.router.fullSince) || report.router.regions.some((one) => one.timeline.slice(last + 1).some(Boolean));
  return { ...lane, succeeded: lane.succeeded.map((value, bin) => hasTail && bin > last ? null : value) };
}

/** What customers saw: the calls through the router, or else those of the probe. */
const outside = timeline.routed && report.router.routes.some(({ isProbe }) => !isProbe)
  ? { ...withUnknownTail(timeline.routed), region: "customers", name: "Customer", target: `${report.router.service ?? "the service"} through the router` }
  : timeline.probe && { ...timeline.probe, name: "Probe", target: report.probe.target };
const isLatency99 = ({ figure, scope }) => figure === "latency" && scope.percentile === 990;
export const allCharts = [
  {
    title: outside ? "DynamoDB requests per second" : "Requests per second",
    note: "Each region has its own scale. A request without a response counts for as long as it waits.",
    series: timeline.traffic.map(trafficOf),
    ...stackedRates,
  },
  {
    title: outside ? "DynamoDB latency p99" : "Latency p99",
    note: "99 % of responses were faster than this. The scale is logarithmic.",
    limits: (check) => isLatency99(check) && !check.scope.isFromCalls,
    reach: 1000,
    series: timeline.traffic.map((lane) => ({ region: lane.region, values: lane.p99 })),
    columns: [["values", "p99"]],
    show: duration,
    scale: tenfoldScale,
    draw: drawLines,
    tell: (line, bin) => duration(line.values[bin]),
  },
  {
    title: "Replication lag",
    note: "The age of the oldest change from another region that has not arrived yet.",
    limits: ({ figure }) => figure === "lag",
    reach: 4,
    series: report.regions.filter((region) => timeline.behind.some((route) => route.to === region)).map(behindOf),
    columns: [["values", "behind"], ["changes", "changes"]],
    show: (value, key) => key === "changes" ? count(value) : duration(value),
    scale: evenScale,
    draw: drawLines,
    tell: (line, bin) => `${duration(line.values[bin])} behind ${line.from[bin]}`,
  },
];
if (outside) allCharts.unshift({
  title: `${outside.name} calls per second`,
  note: `What a customer saw of ${abridged(outside.target, 80)}. Each call counts at its start.`,
  series: [trafficOf({ ...outside, unanswered: outside.unanswered.map((calls) => calls / timeline.step) })],
  ...stackedRates,
  heading: "Client",
}, {
  title: `${outside.name} latency p99`,
  note: "Calls that timed out are left out. The scale is logarithmic.",
  limits: (check) => isLatency99(check) && check.scope.isFromCalls,
  reach: 1000,
  series: [{ region: outside.region, values: outside.p99 }],
  columns: [["values", "p99"]],
  show: duration,
  scale: tenfoldScale,
  draw: drawLines,
  tell: (line, bin) => duration(line.values[bin]),
  heading: "Client",
});
if (report.services?.length) allCharts.splice(outside ? 1 : 0, 0, {
  title: "Application",
  note: `The copies of the services in each region${report.router ? ", and where the router sent customers" : ""}.`,
  series: report.regions.flatMap(applicationRows),
  draw: drawApplication,
  legend: applicationLegend,
  tell: (row, bin) => row.copy || !isKnown(row.values[bin]) ? row.values[bin] ?? "unknown" : `${count(100 * row.values[bin])} % of the calls`,
});
if (report.load?.series?.offered.length) {
  const { series, step, unit, production } = report.load;
  const byBin = (values) => Array.from({ length: binCount }, (_, bin) => values[Math.floor(timeOf(bin + 0.5) / step)] ?? null);
  allCharts.unshift({
    title: "Goodput",
    note: `The ${unit} per second${isKnown(production) ? " in production" : ""}. Attempts include the retries.`,
    limits: () => false,
    series: [
      { region: "attempts", values: byBin(series.attempts), style: "stroke: var(--failed)" },
      { region: "served", values: byBin(series.served), style: "stroke: var(--held)" },
      { region: "offered", values: byBin(series.offered), style: "stroke: currentColor; stroke-dasharray: 2 3" },
    ],
    columns: [["values", "per second"]],
    show: count,
    scale: evenScale,
    tick: count,
    draw: drawLines,
    tell: (line, bin) => `${count(line.values[bin])} per second`,
    heading: "Line",
  });
}
if (timeline.caches?.length) allCharts.push({
  title: "Cache staleness",
  note: "The longest time by which a cache hit was out of date.",
  limits: ({ figure }) => figure === "staleness",
  reach: 4,
  series: timeline.caches.map((cache) => ({ ...cache, values: cache.staleness })),
  columns: [["values", "stale by"], ["stale", "stale"], ["hits", "hits"]],
  show: (value, key) => key === "values" ? duration(value) : count(value),
  scale: evenScale,
  draw: drawLines,
  tell: (line, bin) => `${count(line.stale[bin])} of ${count(line.hits[bin])} hits stale, `
    + `by up to ${duration(line.values[bin])}`,
});
export const charts = allCharts.filter((chart) => chart.series.some((line) => line.values.some(isKnown)));

/** What stands above the charts: steps with their numbers, first breaches, and when all was equal again. */
export function marks() {
  const instant = (from, kind, text) => ({ from, until: from, kind, text });
  const steps = report.steps.map(({ from, until, kind, title }, index) =>
    ({ from, until: until ?? (kind === "fault" && report.healedAt === null ? axis.end : from), kind: kind === "fault" ? "fault" : "run", text: `${index + 1} ${title}` }));
  // A presenter's faults, which explain what happened to the services.
  const manual = (report.services?.length ? report.faults : []).filter(({ id }) => !report.steps.some((step) => step.fault === id))
    .map(({ from, until, title }) => ({ from, until: until ?? axis.end, kind: "fault", text: title }));
  const breaches = report.expectations.map((row) => instant(row.breachedAt, "breach", `✕ ${row.text}`));
  const [longest] = [...report.downtime ?? []].sort((a, b) => (b.until - b.from) - (a.until - a.from));
  const subject = longest?.table ? `${abridged(longest.table, 30)}: ${longest.of}` : longest && abridged(longest.route ?? longest.of, 40);
  const downtime = longest ? [{ ...longest, kind: "breach", text: `▼ ${subject} down ${duration(longest.until - longest.from)}` }] : [];
  return [...steps, ...manual, ...downtime, ...breaches, instant(report.convergedAt, "equal", "✓ regions converged")]
    .filter((mark) => isKnown(mark.from)).sort((a, b) => a.from - b.from);
}

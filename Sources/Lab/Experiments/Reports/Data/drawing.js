// Draws the charts.
import { axis, charts, highest, marks, timeOf } from "report/charts.js";
import { report } from "report/data.js";
import { build, shape } from "report/elements.js";
import { count, duration, isKnown } from "report/format.js";
import { showCursor, strip } from "report/timeline.js";

/** Room for the numbers left of a chart. */
export const gutter = 52;

export function regionStyle(region) {
  const index = Math.max(0, report.regions.indexOf(region));
  return `stroke: var(--region-${index % 5})` + (index % 10 < 5 ? "" : "; stroke-dasharray: 5 3");
}

/** The greatest of 1, 2, 5, 10, 20 … that is not above a value. */
function roundStep(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return [5, 2, 1].find((factor) => factor * power <= value * 1.0001) * power;
}

export function evenScale(values, parts = 2) {
  const most = Math.max(...values) || 1;
  const step = roundStep(most / parts);
  const top = Math.ceil(most / step) * step;
  const ticks = Array.from({ length: Math.round(top / step) + 1 }, (_, index) => index * step);
  return { ticks, part: (value) => value / top };
}

/** Latencies reach from 1 ms to 10 s: on an even scale all but the worst would lie on the ground. */
export function tenfoldScale(values) {
  const exponent = (value) => Math.log10(Math.max(value, 0.0001));
  const exponents = values.map(exponent);
  const bottom = Math.floor(Math.min(...exponents));
  const top = Math.max(Math.ceil(Math.max(...exponents)), bottom + 1);
  const ticks = Array.from({ length: top - bottom + 1 }, (_, index) => 10 ** (bottom + index));
  return { ticks, part: (value) => (exponent(value) - bottom) / (top - bottom) };
}

/** Bins side by side of which a value is known. What is unknown stays a gap. */
function stretches(values) {
  const all = [];
  values.forEach((value, bin) => {
    if (!isKnown(value)) return;
    if (bin > 0 && isKnown(values[bin - 1])) all.at(-1).push(bin);
    else all.push([bin]);
  });
  return all;
}

function linePath(values, x, y) {
  return stretches(values).map((bins) =>
    `M${x(timeOf(bins[0]))},${y(values[bins[0]])}`
    + bins.map((bin) => `L${x(timeOf(bin + 0.5))},${y(values[bin])}`).join("")
    + `H${x(timeOf(bins.at(-1) + 1))}`).join("");
}

export function areaPath(low, high, x, y) {
  const over = (bin) => `L${x(timeOf(bin))},${y(high[bin])}H${x(timeOf(bin + 1))}`;
  const back = (bin) => `L${x(timeOf(bin + 1))},${y(low[bin])}H${x(timeOf(bin))}`;
  // Printers would draw an area without height as a line.
  return stretches(high.map((value, bin) => value > low[bin] ? value : null)).map((bins) =>
    `M${x(timeOf(bins[0]))},${y(low[bins[0]])}${[...bins.map(over), ...bins.reverse().map(back)].join("")}Z`).join("");
}

/** A stretch of time; one too short to be seen is still drawn. */
export const block = (kind, from, until, x, y, height) =>
  shape("rect", { class: kind, x: x(from), width: Math.max(x(until) - x(from), 1.5), y, height });

/** Behind every chart: steps as bands, instants as lines, and the time. */
function drawTime(x, width, height) {
  const bands = marks().map(({ from, until, kind }) =>
    block(`${kind} ${until > from ? "band" : "instant"}`, from, until, x, 0, height));
  // Rounding down can divide the step by 2.5, and the longest label must still fit.
  const spacing = Math.max(140, (textWidth(duration(Math.ceil(axis.end))) + 10) * 2.5);
  const step = roundStep((axis.end - axis.start) * spacing / (width - gutter));
  const times = [];
  for (let time = Math.ceil(axis.start / step - 0.05) * step; x(time) < width - 12; time += step) times.push(time);
  return shape("g", {}, bands, times.map((time) =>
    shape("text", { x: x(time), y: height + 15, "text-anchor": "middle" }, duration(time))));
}

function drawTicks(ticks, y, width, show) {
  return ticks.flatMap((tick) => [
    shape("line", { class: "grid", x1: gutter, x2: width, y1: y(tick), y2: y(tick) }),
    shape("text", { x: gutter - 8, y: y(tick) + 4, "text-anchor": "end" }, show(tick)),
  ]);
}

/** Requests: one strip for each region. */
export function drawLanes(chart, svg, x, width) {
  const size = chart.series.length > 4 ? 50 : 80;
  chart.place = (index) => (index + 0.5) * size;
  chart.series.forEach((lane, index) => {
    // One scale for all would flatten them when a single region answers with a storm of errors.
    const scale = evenScale([highest(lane.values)], 5);
    const ground = (index + 1) * size - 6;
    const y = (value) => ground - scale.part(value) * (size - 28);
    const failed = lane.served.map((value, bin) => isKnown(value) ? value + lane.failed[bin] : null);
    build(svg, {}, [
      drawTicks([0, scale.ticks.at(-1)], y, width, count),
      shape("path", { class: "served", d: areaPath(lane.served.map(() => 0), lane.served, x, y) }),
      shape("path", { class: "failed", d: areaPath(lane.served, failed, x, y) }),
      shape("path", { class: "waiting", d: areaPath(failed, lane.values, x, y) }),
      shape("text", { class: "name", x: gutter, y: ground - size + 22 }, lane.region),
      drawUnknown(lane.values, ground, x),
      drawWindows(lane.region, ground, ground - size + 22, x),
    ]);
  });
  return chart.series.length * size;
}

/** Where a line would have a gap, a strip says so: empty would look like no requests. */
export function drawUnknown(values, ground, x) {
  return stretches(values.map((value) => isKnown(value) ? null : 0)).map((bins) => {
    const [from, until] = [timeOf(bins[0]), timeOf(bins.at(-1) + 1)];
    const word = x(until) - x(from) > 60 ? "unknown" : "?";
    return [block("unknown", from, until, x, ground - 14, 16),
      shape("text", { x: x((from + until) / 2), y: ground - 2, "text-anchor": "middle" }, word)];
  });
}

/** When nobody was served: a bar under the strip, and its length above where there is room. */
function drawWindows(region, ground, top, x) {
  let free = gutter + textWidth(region) + 12;
  return report.windows.filter((window) => window.region === region).map(({ from, until }) => {
    const left = Math.max(x(from), free);
    const text = `unavailable ${duration(until - from)}`;
    const hasRoom = left < x(until) + 40 && left + textWidth(text) < x(axis.end);
    if (hasRoom) free = left + textWidth(text) + 12;
    return [block("unavailable", from, until, x, ground, 4),
      hasRoom && shape("text", { class: "unavailable name", x: left, y: top }, text)];
  });
}

export function drawLines(chart, svg, x, width) {
  const height = 136;
  const values = chart.series.flatMap((line) => line.values).filter(isKnown);
  const limits = report.expectations.filter((row) => chart.limits(row) && row.limitValue > 0);
  // A limit far above would press the lines to the ground: then only its name is shown, at the top.
  const isNear = (row) => row.limitValue <= highest(values) * chart.reach;
  const scale = chart.scale([...values, ...limits.filter(isNear).map((row) => row.limitValue)]);
  const y = (value) => height - 4 - scale.part(value) * (height - 18);
  // All limits share one label above the plot, because labels on nearby lines would overlap.
  const names = new Set(limits.map((row) => isNear(row) ? row.limit : `${row.limit} (above the chart)`));
  const legend = shorten(`┄ ${names.size > 1 ? "limits" : "limit"} ${[...names].join(", ")}`, width - gutter);
  chart.place = (index, bin) => y(chart.series[index].values[bin] ?? 0);
  chart.lines = chart.series.map((line) =>
    shape("path", { class: "series", style: line.style ?? regionStyle(line.region), d: linePath(line.values, x, y) }));
  build(svg, {}, [
    drawTicks(scale.ticks, y, width, chart.tick ?? duration),
    chart.lines,
    limits.filter(isNear).map((row) =>
      shape("line", { class: "limit", x1: gutter, x2: width, y1: y(row.limitValue), y2: y(row.limitValue) })),
    names.size > 0 && shape("text", { class: "over", x: width, y: 10, "text-anchor": "end" }, legend),
  ]);
  return height;
}

/** The names above the charts, each in the first row with room for it. */
export function drawMarks(chart, svg, x, width) {
  const all = marks();
  // Many names would push the charts off the screen: then their numbers have to do.
  const isCrowded = all.length * 50 > width;
  const ends = [];
  for (const { from, until, kind, text } of all) {
    const name = isCrowded ? text.split(" ")[0] : shorten(text, width - gutter);
    const left = Math.min(x(from) + 1, width - textWidth(name));
    const free = ends.findIndex((end) => end < left);
    const row = free < 0 ? ends.length : free;
    ends[row] = Math.max(left + textWidth(name), x(until)) + 10;
    svg.append(block(kind, from, until, x, row * 24, 4),
      shape("text", { class: "name", x: left, y: row * 24 + 17 }, name));
  }
  return ends.length * 24;
}

const pen = document.createElement("canvas").getContext("2d");

export function textWidth(text) {
  pen.font = `600 12px ${getComputedStyle(document.body).fontFamily}`;
  return pen.measureText(text).width;
}

export function shorten(text, width) {
  if (textWidth(text) <= width) return text;
  const letters = [...text].slice(0, 200);
  while (letters.length && textWidth(`${letters.join("")}…`) > width) letters.pop();
  return `${letters.join("")}…`;
}

/** Draws for the width there is, so that letters keep their size. */
export function drawCharts(width) {
  if (width <= gutter) return;
  const x = (time) => gutter + (time - axis.start) / (axis.end - axis.start) * (width - gutter);
  for (const chart of [strip, ...charts]) {
    const svg = shape("svg", { "aria-hidden": "true" });
    const height = chart.draw(chart, svg, x, width);
    svg.setAttribute("viewBox", `0 0 ${width} ${height + (chart === strip ? 0 : 20)}`);
    svg.prepend(drawTime(x, width, height));
    chart.hair = svg.appendChild(shape("line", { class: "hair", y2: height }));
    chart.x = x;
    chart.plot.replaceChildren(svg, chart.tag);
  }
  showCursor();
}

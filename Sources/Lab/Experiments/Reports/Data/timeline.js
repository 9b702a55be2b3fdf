// The timeline section, and the values under the pointer.
import { allCharts, axis, binAt, binCount, charts, highest, timeOf } from "report/charts.js";
import { report } from "report/data.js";
import { drawCharts, drawLanes, drawMarks, gutter, regionStyle } from "report/drawing.js";
import { fill, make, reveal, shape } from "report/elements.js";
import { isKnown, moment } from "report/format.js";

/** One moment for all charts; the region is the one nearest to the pointer. No bin: nobody points. */
const cursor = { chart: null, bin: null, region: null };

function point(chart, bin, region = cursor.region ?? chart.series[0].region) {
  Object.assign(cursor, { chart, bin, region });
  showCursor();
}

export function showCursor() {
  for (const chart of [strip, ...charts]) {
    const place = cursor.bin === null ? -9 : chart.x(timeOf(cursor.bin + 0.5));
    chart.hair.setAttribute("transform", `translate(${place})`);
    chart.tag.hidden = true;
    chart.values?.replaceChildren((chart.legend ?? valuesTable)(chart));
    chart.lines?.forEach((line, index) =>
      line.classList.toggle("faint", cursor.bin !== null && chart.series[index].region !== cursor.region));
  }
  if (cursor.bin !== null) showTag(cursor.chart);
}

/** The value itself, beside the pointer; also what a screen reader says. */
function showTag(chart) {
  const index = Math.max(0, chart.series.findIndex((line) => line.region === cursor.region));
  const { region } = chart.series[index];
  const text = `${moment(timeOf(cursor.bin))}, ${region}: ${chart.tell(chart.series[index], cursor.bin)}`;
  const x = chart.x(timeOf(cursor.bin + 0.5));
  chart.tag.textContent = text;
  chart.tag.hidden = false;
  const width = chart.tag.offsetWidth + 10;
  chart.tag.style.left = `${x + width < chart.plot.clientWidth ? x + 10 : Math.max(0, x - width)}px`;
  chart.tag.style.top = `${chart.place(index, cursor.bin)}px`;
  chart.plot.setAttribute("aria-valuenow", cursor.bin);
  chart.plot.setAttribute("aria-valuetext", text);
}

/** All regions at this moment, or at their highest while nobody points. */
function valuesTable(chart) {
  const value = (line, key) => cursor.bin === null ? highest(line[key]) : line[key][cursor.bin];
  const when = cursor.bin === null ? "Highest in this run" : `At ${moment(timeOf(cursor.bin))}`;
  const swatch = (attributes) => shape("svg", { class: "key", "aria-hidden": "true" }, shape("path", attributes));
  const isStack = chart.draw === drawLanes;
  const stroke = (line) => swatch({ class: "series", style: line.style ?? regionStyle(line.region), d: "M0,5H16" });
  return make("table", {},
    make("caption", {}, when),
    make("thead", {}, make("tr", {}, make("th", { scope: "col" }, chart.heading ?? "Region"), chart.columns.map(([key, title]) =>
      make("th", { scope: "col", class: "number" }, isStack && swatch({ class: key, d: "M0,0H10V10H0Z" }), title)))),
    make("tbody", {}, chart.series.map((line) =>
      make("tr", { class: cursor.bin !== null && line.region === cursor.region && "picked" },
        make("th", { scope: "row" }, !isStack && stroke(line), line.region),
        chart.columns.map(([key]) => make("td", { class: "number" }, chart.show(value(line, key), key)))))));
}

function follow(chart, event) {
  const box = chart.plot.getBoundingClientRect();
  const part = (event.clientX - box.left - gutter) / (box.width - gutter);
  const bin = binAt(axis.start + part * (axis.end - axis.start));
  const distance = (line, index) => Math.abs(chart.place(index, bin) - (event.clientY - box.top));
  const distances = chart.series.map(distance);
  point(chart, bin, chart.series[distances.indexOf(Math.min(...distances))].region);
}

function press(chart, event) {
  const bin = cursor.bin ?? binAt(0);
  const row = chart.series.findIndex((line) => line.region === cursor.region);
  const move = (by) => () => point(chart, Math.min(Math.max(bin + by, 0), binCount - 1));
  const pick = (by) => () => point(chart, bin, chart.series.at((row + by) % chart.series.length).region);
  const action = {
    ArrowRight: move(1), ArrowLeft: move(-1), PageUp: move(20), PageDown: move(-20),
    Home: move(-binCount), End: move(binCount),
    ArrowDown: pick(1), ArrowUp: pick(-1), Escape: leave,
  }[event.key];
  if (!action || event.altKey || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  action();
}

function leave() {
  cursor.bin = null;
  showCursor();
}

function listen(chart) {
  chart.plot.addEventListener("pointermove", (event) => follow(chart, event));
  chart.plot.addEventListener("pointerdown", (event) => follow(chart, event));
  chart.plot.addEventListener("keydown", (event) => press(chart, event));
  // A finger that is lifted has not left: its values stay to be read.
  chart.plot.addEventListener("pointerleave", (event) => { if (event.pointerType === "mouse") leave(); });
}

export const strip = { draw: drawMarks, plot: make("div", { class: "plot strip" }), tag: make("div") };

function figureOf(chart) {
  chart.tag = make("div", { class: "tag", hidden: "" });
  chart.values = make("div");
  chart.plot = make("div", {
    class: "plot", tabindex: 0, role: "slider", "aria-label": `${chart.title}: values by time`,
    "aria-valuemin": 0, "aria-valuemax": binCount - 1, "aria-valuenow": 0, "aria-valuetext": "press an arrow key",
  });
  listen(chart);
  return make("figure", { class: "chart" },
    make("div", {}, make("h3", {}, chart.title), make("p", { class: "soft" }, chart.note), chart.plot), chart.values);
}

export function showTimeline() {
  if (!charts.length) return fill("timeline", "Nothing was measured.");
  const empty = allCharts.filter((chart) => !charts.includes(chart)).map((chart) => chart.title.toLowerCase());
  fill("timeline",
    make("figure", { class: "chart" }, strip.plot),
    charts.map(figureOf),
    make("p", { class: "soft" }, `Time starts at the ${report.probe ? "probe's first success" : "program's first request"}. `,
      "Shading marks active steps and the longest downtime. ",
      make("span", { class: "screen" }, "For exact values, point at a chart or use the arrow keys in it.")),
    empty.length > 0 && make("p", { class: "soft" }, `Not measured: ${empty.join(", ")}.`));
  new ResizeObserver(() => drawCharts(strip.plot.clientWidth)).observe(strip.plot);
  // A browser does not report the width of the paper, so draw for a typical one.
  addEventListener("beforeprint", () => { cursor.bin = null; drawCharts(700); });
  addEventListener("afterprint", () => drawCharts(strip.plot.clientWidth));
}

/** A time in a table; a click shows it in the charts. */
export function momentButton(time) {
  if (!isKnown(time)) return null;
  if (!charts.length) return moment(time);
  const button = make("button", { type: "button", class: "moment", title: "Show in the charts" }, moment(time));
  button.addEventListener("click", () => {
    reveal("timeline");
    drawCharts(strip.plot.clientWidth);
    point(charts[0], binAt(time));
  });
  return button;
}

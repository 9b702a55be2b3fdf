// Charts of each region's request rate, errors and latency over the last two minutes.

import { rateText } from "atoll/client-outcomes.js";
import { make, put, regionColour, shape } from "atoll/elements.js";
import { countText, isKnown, lagText } from "atoll/film.js";
import { clockText, makeRenderer, regionLabel, select } from "atoll/widgets.js";

export const chartSeconds = 120;
const [height, gutter, top, ground] = [130, 52, 8, 110];
/** Dashes tell regions apart without color, and where their lines coincide. */
const dashes = ["none", "6 3", "2 3"];

/** Returns the smallest of 2, 4, 10, 20, 40, … that is at least `value`, so that its half is round. */
export function axisMax(value) {
  const power = 10 ** Math.floor(Math.log10(Math.max(value, 1)));
  return [1, 2, 4, 10].map((step) => step * power).find((limit) => limit >= Math.max(value, 2));
}

/** Returns an SVG path through the known values. An unknown value leaves a gap. */
export const seriesPath = (values, x, y) => values.map((value, index) => {
  if (!isKnown(value)) return "";
  const point = `${x(index).toFixed(1)},${y(value).toFixed(1)}`;
  return isKnown(values[index - 1]) ? `L${point}` : `M${point}h0.1`;
}).join("");

/** Keeps only the values between two gaps, which are drawn as dots. */
const isolated = (values) =>
  values.map((value, index) => isKnown(values[index - 1]) || isKnown(values[index + 1]) ? null : value);

/** Returns the charts. `draw(metrics)` takes the response of `/v1/requests/metrics`, or null. */
export function makeRequestCharts(actions) {
  const choice = (label, options) => select(options, { "aria-label": label, onchange: () => draw(isCurrent ? metrics : null) });
  const errors = choice("Kind of error", [["errors", "5xx, throttled, no response"], ["rejected", "other 4xx"]]);
  const latency = choice("Percentile", [["p99Us", "p99"], ["p50Us", "median"]]);
  const charts = [
    makeChart(actions, "Requests/s", null, countText), makeChart(actions, "Errors/s", errors, countText),
    makeChart(actions, "Latency", latency, lagText),
  ];
  let [metrics, isCurrent] = [null, false];

  function draw(latest) {
    [metrics, isCurrent] = [latest ?? metrics, latest !== null];
    // The window moves on without data, so that a silent gateway leaves a gap.
    const seconds = Math.max(0, ...latest?.regions.map(({ requests }) => requests.length) ?? []);
    const endMs = latest ? latest.startMs + seconds * 1000 : Math.floor(Date.now() / 1000) * 1000;
    const startMs = endMs - chartSeconds * 1000;
    const offset = Math.round((startMs - (metrics?.startMs ?? 0)) / 1000);
    const seriesOf = (member) => actions.film.regions.map(({ name }) => {
      const values = metrics?.regions.find(({ region }) => region === name)?.[member];
      return Array.from({ length: chartSeconds }, (_, second) => values?.[second + offset] ?? null);
    });
    ["requests", errors.value, latency.value].forEach((member, index) => {
      // At a closed port these counts are lower bounds, so a zero is unknown.
      const partial = ["requests", "errors"].includes(member) ? seriesOf("portClosed") : [];
      charts[index].draw(startMs, seriesOf(member).map((values, region) =>
        values.map((value, second) => value === 0 && partial[region]?.[second] ? null : value)), partial);
    });
  }
  return { box: make("div", { class: "data-charts" }, charts.map(({ box }) => box)), draw };
}

/** Returns one chart. Its legend shows the latest second, or the one under the pointer. */
function makeChart(actions, title, control, format) {
  const svg = shape("svg", {
    height, "aria-hidden": "true", onpointerleave: () => point(null), onpointermove: (event) => point(event),
  });
  const [legend, time] = [make("dl", { class: "data-legend" }), make("small")];
  const renderLegend = makeRenderer(legend, (rows) => rows.map(([name, text]) =>
    make("div", {}, make("dt", {}, regionLabel(actions.film, name)), make("dd", {}, text))));
  new ResizeObserver(() => draw(startMs, series)).observe(svg);
  const box = make("div", { role: "group", "aria-label": title },
    make("div", { class: "data-heading" }, make("h2", {}, title), time, control), svg, legend);
  let [startMs, series, partial, pointed] = [0, [], [], null];

  function point(event) {
    const { left, width } = svg.getBoundingClientRect();
    const second = event && Math.round((event.clientX - left - gutter) / (width - gutter - 4) * (chartSeconds - 1));
    pointed = event && Math.min(Math.max(second, 0), chartSeconds - 1);
    draw(startMs, series);
  }

  function draw(newStartMs, newSeries, newPartial = partial) {
    [startMs, series, partial] = [newStartMs, newSeries, newPartial];
    const { film } = actions;
    const width = Math.max(svg.getBoundingClientRect().width, 200);
    const most = axisMax(Math.max(format === lagText ? 1000 : 0, ...series.flat()));
    const x = (second) => gutter + Math.min(Math.max(second / (chartSeconds - 1), 0), 1) * (width - gutter - 4);
    const y = (value) => ground - value / most * (ground - top);
    const xOfFilm = (at) => x((film.beganAtMs + at / 1000 - startMs) / 1000);
    const bands = film.faults.map(({ from, to, title }) => [xOfFilm(from), xOfFilm(to ?? Infinity), title])
      .filter(([left, right]) => right > left).map(([left, right, title]) =>
        shape("rect", { x: left, y: top, width: right - left, height: ground - top }, shape("title", {}, title)));
    const ticks = [0, most / 2, most].flatMap((value) => [
      shape("line", { x1: gutter, x2: width, y1: y(value), y2: y(value) }),
      shape("text", { x: gutter - 6, y: y(value) + 4, "text-anchor": "end" }, value ? format(value) : "0")]);
    const times = [[0, "start", "2 min ago"], [chartSeconds / 2, "middle", "1 min ago"], [chartSeconds, "end", "now"]]
      .map(([second, anchor, text]) => shape("text", { x: x(second), y: height - 4, "text-anchor": anchor }, text));
    const lines = series.map((values, region) => shape("g", { class: "series", style: { stroke: regionColour(region) } },
      shape("path", { d: seriesPath(values, x, y), "stroke-dasharray": dashes[region % dashes.length] }),
      shape("path", { d: seriesPath(isolated(values), x, y), class: "data-dots" })));
    const second = pointed ?? chartSeconds - 1;
    const cursor = isKnown(pointed) ? [shape("line", { x1: x(second), x2: x(second), y1: top, y2: ground })] : [];
    svg.replaceChildren(...bands, ...ticks, ...times, ...cursor, ...lines);
    put(time, isKnown(pointed) ? clockText(startMs + second * 1000).slice(0, 8) : "");
    renderLegend(series.map((values, region) => [film.regions[region].name,
      partial[region]?.[second] ? rateText(values[second], true) : isKnown(values[second]) ? format(values[second]) : "–"]));
  }
  return { box, draw };
}

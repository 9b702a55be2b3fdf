// The overview's chart of client requests by outcome, on the time axis of the lag chart.

import { closedPortNote, rateText, outcomesOf, successText, totalOutcomes } from "atoll/client-outcomes.js";
import { make, put, shape } from "atoll/elements.js";
import { countText, isKnown } from "atoll/film.js";
import { drawMembershipChanges, drawTimeAxis, gutter } from "atoll/plot.js";
import { axisMax } from "atoll/request-charts.js";
import { viewOf } from "atoll/scales.js";
import { makeRenderer } from "atoll/widgets.js";

const [height, top, ground] = [116, 10, 96];
/** The layers of the stack, from the bottom. */
const layers = [
  ["succeeded", "Requests per second that succeeded"],
  ["rejected", "Failed conditions, cancelled transactions, invalid requests and other 4xx"],
  ["errors", "5xx, throttled, or no response"],
];

export function makeClientChart(root, actions) {
  const plot = make("div", {
    class: "plot", role: "img", "aria-label": "Client requests per second over time, by outcome",
    onpointermove: (event) => point(timeAt(event)), onpointerleave: () => point(null), onclick: (event) => actions.go(timeAt(event)),
  });
  const [rows, when, note] = [make("tbody"), make("th", { scope: "col" }), make("p", { class: "soft" })];
  const renderRows = makeRenderer(rows, (regions) => regions.map(drawRow));
  const cursor = shape("line", { class: "hair", y1: top, y2: ground });
  root.classList.add("lag-chart");
  root.append(
    make("div", { class: "bar" }, make("h2", {}, "Client success"), make("span", { class: "soft" }, "requests/s"),
      layers.map(([name, title]) => make("small", { title }, make("i", { class: `swatch ${name}` }), name))),
    make("div", { class: "both" }, plot, make("div", { class: "figures" }, make("table", {},
      make("thead", {}, make("tr", {}, when, ["Success", "Rejected/s", "Errors/s"].map((title) =>
        make("th", { scope: "col", class: "number" }, title)))), rows), note)));
  let [given, view, width, drawn, pointed] = [null, null, 0, "", null];
  new ResizeObserver(([{ contentRect }]) => {
    width = contentRect.width;
    point(null);
  }).observe(plot);

  const x = (time) => Math.round(10 * (gutter + Math.max(time - view.from, 0) / (view.to - view.from) * (width - gutter))) / 10;

  function timeAt({ clientX }) {
    const part = (clientX - plot.getBoundingClientRect().left - gutter) / (width - gutter);
    return view.from + Math.min(Math.max(part, 0), 1) * (view.to - view.from);
  }

  function point(time) {
    pointed = time;
    if (given) draw(...given);
  }

  function draw({ whole: film }, at, isLive) {
    given = [film, at, isLive];
    root.classList.toggle("has-hosts", film.hosts.length > 0);
    if (!width) return;
    // The chart stands still under the pointer.
    if (pointed === null) {
      view = viewOf(film, at, isLive, view);
      const state = [film.version, view.from, view.to, width].join();
      if (state !== drawn) {
        plot.replaceChildren(shape("svg", { viewBox: `0 0 ${width} ${height}`, "aria-hidden": "true" }, drawStack(film, view, x, width), cursor));
      }
      drawn = state;
    }
    const [time, isNow] = [pointed ?? at, isLive && pointed === null];
    const then = isNow ? film : film.asOf(time);
    const moment = then.momentAt(time);
    cursor.setAttribute("transform", `translate(${isNow ? -99 : x(time)})`);
    put(when, isNow ? "Now" : `At ${film.timeText(time)}`);
    renderRows(then.regions.map(({ name }, region) =>
      ({ name, outcomes: outcomesOf(moment, region), rejected: moment?.rejected?.[region] })));
    put(note, moment?.portClosed ? closedPortNote : "");
  }
  return { draw };
}

function drawRow({ name, outcomes, rejected }) {
  const cell = (text, tone) => make("td", { class: `number ${["unknown", "idle"].includes(text) ? "unknown" : tone || ""}` }, text);
  const [errorTone, rejectedTone] = [outcomes?.errors > 0 && "broken", rejected > 0 && "undecided"];
  return make("tr", {}, make("th", { scope: "row" }, name), cell(successText(outcomes), errorTone || rejectedTone),
    cell(countText(rejected), rejectedTone), cell(rateText(outcomes?.errors, outcomes?.isPartial), errorTone));
}

/** Each sample is a bar back to the previous sample. A time without a sample has no baseline, unlike one without requests. */
function drawStack(film, view, x, width) {
  const bars = film.samplesIn(view).flatMap(({ film: then, moment }) => {
    const total = moment.at > view.from ? totalOutcomes(then, moment) : null;
    if (!isKnown(total)) return [];
    const { succeeded, rejected, errors, isPartial } = total;
    const since = film.momentAt(moment.at - 1)?.at ?? moment.at - 1e6;
    return { left: x(since), right: x(moment.at), isPartial, levels: [0, succeeded, succeeded + rejected, succeeded + rejected + errors] };
  });
  // The margin leaves room for the stripes.
  const most = axisMax(1.1 * bars.reduce((high, { levels }) => Math.max(high, levels.at(-1)), 0));
  const y = (value) => (ground - value / most * (ground - top)).toFixed(1);
  const path = (name, list, outline) => shape("path", { class: name, d: list.map(outline).join("") });
  const box = ({ left, right }, low, high) => `M${left},${y(low)}H${right}V${y(high)}H${left}Z`;
  const faults = film.faults.filter(({ from, to }) => from < view.to && (to ?? Infinity) > view.from);
  return [
    faults.map(({ from, to, title }) => shape("g", { class: "fault" }, shape("title", {}, title),
      shape("rect", { class: "band", x: x(from), y: top, width: x(Math.min(to ?? Infinity, view.to)) - x(from), height: ground - top }))),
    [0, most / 2, most].map((value) => [
      shape("line", { class: "grid", x1: gutter, x2: width, y1: y(value), y2: y(value) }),
      shape("text", { x: gutter - 7, y: y(value), dy: 4, "text-anchor": "end" }, countText(value))]),
    layers.map(([name], i) =>
      path(name, bars.filter(({ levels }) => levels[i + 1] > levels[i]), (bar) => box(bar, bar.levels[i], bar.levels[i + 1]))),
    shape("pattern", { id: "uncounted", width: 6, height: 6, patternUnits: "userSpaceOnUse", patternTransform: "rotate(45)" },
      shape("rect", { width: 1, height: 6 })),
    shape("g", {}, shape("title", {}, closedPortNote),
      path("uncounted", bars.filter(({ isPartial }) => isPartial), (bar) => box(bar, bar.levels.at(-1), most))),
    path("hair", bars, ({ left, right }) => `M${left},${ground}H${right}`),
    drawMembershipChanges(film, view, x, top, ground),
    drawTimeAxis(film, view, x, ground, width),
  ];
}

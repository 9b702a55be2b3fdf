// Draws how late each way was, with faults as named bands, as one SVG.

import { isKnown, lagText } from "atoll/film.js";
import { regionColour, shape, wayDash } from "atoll/elements.js";
import { delayScale, timeTicks } from "atoll/scales.js";

export const gutter = 50;
const row = 22;
const rowsMax = 4;
const otherLinksMax = 8;

/**
 * What is drawn stays as it is until the next call, also while its film goes on.
 * `view` is `{from, to}`, `size` the room that there is; returns the SVG, its scales and a line for each way.
 */
export function drawPlot(film, view, ways, size) {
  const x = (time) => gutter + (time - view.from) / (view.to - view.from) * (size.width - gutter);
  const samples = film.samplesIn(view);
  const moments = samples.map(({ moment }) => moment);
  const series = ways.map((way) => lagSeries(samples, film, way));
  const others = otherLinks(samples, film).map((link) => ({ ...link, values: lagSeries(samples, link.film, link.way) }));
  const scale = delayScale([...series, ...others.map(({ values }) => values)].flat());
  const bands = placeFaults(film, view, x, size.width);
  const top = bands.rows * row + 6;
  const ground = size.height - 20;
  const y = (value) => ground - 3 - scale.part(value) * (ground - top - 6);
  const lines = ways.map((way, index) => shape("path", {
    class: "series", d: linePath(film.whole, moments, series[index], x, y),
    style: { stroke: regionColour(film.ways[way][0]), "stroke-dasharray": wayDash(film.ways[way]) },
  }));
  const hair = shape("line", { class: "hair", y1: top, y2: ground });
  const playhead = shape("g", { class: "playhead" },
    shape("line", { y1: top, y2: ground }), shape("path", { d: `M-5,${top - 6}H5L0,${top + 1}Z` }));
  const svg = shape("svg", { viewBox: `0 0 ${size.width} ${size.height}`, "aria-hidden": "true" },
    bands.marks.map((band) => drawBand(band, top, ground)),
    scale.ticks.map((tick) => drawTick(tick, y(tick), size.width)),
    drawTimeAxis(film, view, x, ground, size.width),
    drawMembershipChanges(film, view, x, top, ground),
    others.map(({ name, values }) =>
      shape("path", { class: "series other", d: linePath(film.whole, moments, values, x, y) }, shape("title", {}, name))),
    // Whole strokes below broken ones: where two ways are equally late, as at a cut, both show.
    [...lines].sort((a, b) => isBroken(a) - isBroken(b)), hair, playhead);
  return { svg, x, y, lines, hair, playhead, view };
}

/** The lag of one of a timeline's ways in each sample; null while one of its regions was no member. */
function lagSeries(samples, owner, way) {
  return samples.map(({ film, moment }) => {
    const same = film.sameWay(owner, way);
    return isKnown(same) ? film.delayOf(moment, same) : null;
  });
}

/** The first few links that some samples have and `shown` lacks, such as those of a region that has left. */
function otherLinks(samples, shown) {
  const links = [...new Set(samples.map(({ film }) => film))].flatMap((film) =>
    film.ways.flatMap((_, way) => isKnown(shown.sameWay(film, way)) ? [] : { film, way, name: film.wayName(way) }));
  return [...new Map(links.map((link) => [link.name, link])).values()].slice(0, otherLinksMax);
}

/** A vertical line for each membership change, with the names of the members beside it where they fit. */
export function drawMembershipChanges(film, view, x, top, ground) {
  let free = gutter;
  return film.membershipChanges.filter(({ at }) => at > view.from && at <= view.to).map(({ at, joined, left }) => {
    const text = [...joined.map((name) => `+\u00a0${name}`), ...left.map((name) => `−\u00a0${name}`)].join(", ");
    const label = shorten(text, 200);
    const hasRoom = x(at) - 4 - textWidth(label) >= free;
    const fitsAfter = !hasRoom && x(at) >= free && x(at) + 4 + textWidth(label) <= x(view.to);
    free = Math.max(free, x(at) + (fitsAfter ? 8 + textWidth(label) : 0));
    return shape("g", { class: "membership" }, shape("title", {}, text), shape("line", { x1: x(at), x2: x(at), y1: top, y2: ground }),
      (hasRoom || fitsAfter) && shape("text", { x: x(at) + (hasRoom ? -4 : 4), y: top + 14, "text-anchor": hasRoom ? "end" : "start" }, label));
  });
}

const isBroken = (line) => line.style.strokeDasharray !== "none";

const drawTick = (delay, y, width) => [
  shape("line", { class: "grid", x1: gutter, x2: width, y1: y, y2: y }),
  shape("text", { x: gutter - 7, y: y + 4, "text-anchor": "end" }, delay ? lagText(delay).replace("min 0\u00a0s", "min") : "0"),
];

export const drawTimeAxis = (film, view, x, ground, width) =>
  timeTicks(film, view, width / 90).map(({ time, text }) => drawTime(x(time), ground, width, text));

const drawTime = (x, ground, width, text) => [
  shape("line", { class: "grid", x1: x, x2: x, y1: ground, y2: ground + 4 }),
  // The outermost times would be cut off.
  x > gutter + 12 && x < width - 22 && shape("text", { x, y: ground + 16, "text-anchor": "middle" }, text),
];

function drawBand({ fault, left, right, line, name }, top, ground) {
  return shape("g", { class: isKnown(fault.to) ? "fault" : "fault open" },
    shape("title", {}, fault.title),
    shape("rect", { class: "band", x: left, y: top, width: right - left, height: ground - top }),
    shape("rect", { x: left, y: line * row, width: right - left, height: 3 }),
    name && shape("text", { class: "name", x: name.x, y: line * row + 16 }, name.text));
}

/** Faults in a view, each in the first row where its name has room. Where there are too many, the later ones go without. */
function placeFaults(film, view, x, width) {
  const ends = [];
  const marks = film.faults.filter(({ from, to }) => from < view.to && (to ?? Infinity) > view.from).map((fault) => {
    const left = Math.max(x(fault.from), gutter);
    const right = Math.max(x(Math.min(fault.to ?? Infinity, view.to)), left + 2);
    const text = shorten(fault.title, width - gutter);
    const start = Math.max(Math.min(left, width - textWidth(text)), gutter);
    const free = ends.findIndex((end) => end < Math.min(start, left));
    const line = free >= 0 ? free : Math.min(ends.length, rowsMax - 1);
    const hasRoom = free >= 0 || ends.length < rowsMax;
    if (hasRoom) ends[line] = Math.max(start + textWidth(text), right) + 10;
    return { fault, left, right, line, name: hasRoom && { x: start, text } };
  });
  return { marks, rows: ends.length };
}

/**
 * A line through all that is known. It has a gap where nothing is, and no stroke between late and not late at all:
 * a way with a write now and then would draw a fence.
 */
function linePath(film, moments, values, x, y) {
  let path = "";
  moments.forEach(({ at }, index) => {
    const value = values[index];
    if (!isKnown(value)) return;
    const before = values[index - 1];
    const isJoined = isKnown(before) && (before > 0) === (value > 0) && film.momentAt(at - 1) !== null;
    const since = moments[index - 1]?.at ?? at;
    path += isJoined ? `L${round(x(at))},${round(y(value))}`
      : `M${round(x(Math.max(since, at - 1e6)))},${round(y(value))}H${round(x(at))}`;
  });
  return path;
}

const round = (value) => Math.round(value * 10) / 10;

// ---- Widths of names ----

const pen = document.createElement("canvas").getContext("2d");

function textWidth(text) {
  pen.font = `600 12px ${getComputedStyle(document.body).fontFamily}`;
  return pen.measureText(text).width;
}

function shorten(text, width) {
  if (textWidth(text) <= width) return text;
  const letters = [...text].slice(0, 200);
  while (letters.length && textWidth(`${letters.join("")}…`) > width) letters.pop();
  return `${letters.join("")}…`;
}

// Draws a magnified arc of the ring, on which single points and a partition's walk are visible.

import { shape } from "atoll/elements.js";
import { drawDisc, label } from "atoll/ring-drawing.js";
import { distance, spread } from "atoll/ring-model.js";

export const zoomHeight = 134;
const [margin, discGap, discY] = [18, 35, 98];
/** An arc that fits a walk has room for at least so many points, on average. */
const fittedPointsMin = 4;
const namedPartitionsMax = 6;

/** Returns the arc `{center, span}` that has a partition's position `at` and all steps of its walks. */
export function fitView(at, steps, pointCount) {
  const length = Math.max(0, ...steps.map((step) => distance(at, step.at)));
  return { center: distance(0, at + length / 2), span: Math.min(1, Math.max(1.3 * length, fittedPointsMin / pointCount)) };
}

/** Chooses the points that get a disc: first those that the walk takes, then those that it skips. */
function chooseNamed(points, room) {
  const rank = ({ verdict, change }) => verdict === "take" ? 0 : verdict ? 1 : change ? 2 : 3;
  const candidates = points.length > 2 * room ? points.filter(({ verdict }) => verdict) : points;
  const chosen = new Set([...candidates].sort((a, b) => rank(a) - rank(b)).slice(0, room));
  return points.filter((point) => chosen.has(point));
}

/** `points` are those in the view, each with its node's looks, and the walk's `verdict` if it has one. */
export function drawZoom({ points, markers, selected, walkLength, view, width }) {
  const scale = (width - 2 * margin) / view.span;
  const xOf = (at) => margin + distance(view.center - view.span / 2, at) * scale;
  const yOf = (x) => 50 + 12 * (2 * x / width - 1) ** 2;
  const curve = (from, to, rise) =>
    `M${Array.from({ length: 25 }, (_, i) => from + (to - from) * i / 24).map((x) => [x, yOf(x) - rise]).join("L")}`;
  const placed = points.map((point) => ({ ...point, x: xOf(point.at) })).sort((a, b) => a.x - b.x);
  const named = chooseNamed(placed, Math.floor((width - 2 * margin) / discGap) + 1);
  const discs = spread(named.map(({ x }) => x), discGap, margin, width - margin);
  const ticks = new Map();
  for (const { x, color } of placed.filter((point) => !named.includes(point) && point.change !== "left")) {
    ticks.set(color, `${ticks.get(color) ?? ""}M${x},${yOf(x) - 8}v16`);
  }
  const chosen = markers.find(({ id }) => id === selected);
  const visible = markers.map((marker) => ({ ...marker, x: xOf(marker.at) })).filter(({ x }) => x <= width - margin);
  // A walk that begins before the view may still reach into it.
  const start = chosen && xOf(chosen.at) - (xOf(chosen.at) > width - margin ? scale : 0);
  const end = start + walkLength * scale;
  return [
    shape("path", { class: "track", d: curve(0, width, 0) }),
    [...ticks].map(([color, d]) => shape("path", { class: "points", d, style: { "--node": color } })),
    chosen && end > 0 && shape("g", { class: "walk" },
      shape("path", { d: curve(Math.max(0, start), Math.min(width, end), 17) }),
      end < width && shape("path", { class: "arrowhead", d: `M${end + 3},${yOf(end) - 17}l-10,-5v10z` })),
    visible.map(({ id, place, x }) => id === selected
      ? [shape("path", { class: "stem", d: `M${x},18V${yOf(x)}` }), label(`partition ${place}`, [Math.max(48, Math.min(width - 48, x)), 9])]
      : visible.length <= namedPartitionsMax && [
        shape("path", { class: "leader-line", d: `M${x},${yOf(x) - 22}v22` }), label(place, [x, yOf(x) - 28], "small soft halo")]),
    named.map((point, i) => shape("g", {
      class: `stop ${point.change ?? ""}`, "data-point": point.token, "data-verdict": point.verdict, style: { "--node": point.color },
    },
    shape("title", {}, `${point.node}, zone ${point.zone}, at ${point.token}`),
    shape("path", { class: "leader-line", d: `M${point.x},${yOf(point.x) + 8}L${discs[i]},${discY - 14}` }),
    shape("path", { class: "tick", d: `M${point.x},${yOf(point.x) - 8}v16` }),
    drawDisc(point, [discs[i], discY], 14, point.verdict === "take" ? "" : "is-hollow"),
    label(point.verdict ?? (point.change === "left" ? "gone" : ""), [discs[i], discY + 26], point.verdict === "take" ? "small" : "small soft"))),
  ];
}

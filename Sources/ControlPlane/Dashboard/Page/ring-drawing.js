// Draws a table's key ranges as a bar, and the hash ring as a circle with the nodes' points and the partitions.

import { shape } from "atoll/elements.js";
import { shareOf, spread } from "atoll/ring-model.js";

/** The radii of the ring, of the partitions' markers outside it, and of the nodes inside it. */
export const [ringRadius, markerRadius, nodeRadius] = [142, 183, 64];
/** With more nodes, the circle has room only for those of the selected partition and of a change. */
export const drawnNodesMax = 6;
/** With more partitions, only the selected one has room for its number. */
const numberedMax = 32;
const animatedMovesMax = 24;

/** The number of `--node-N` colors in ring-figure.css. None is red, green or gray, which show health. */
const paletteSize = 6;

/** Returns a function that gives each node's name a lasting color. Later rounds through the palette get another shade. */
export function makeNodeColors() {
  const numbers = new Map();
  return (name) => {
    if (!numbers.has(name)) numbers.set(name, numbers.size);
    const [color, round] = [`var(--node-${numbers.get(name) % paletteSize})`, Math.floor(numbers.get(name) / paletteSize) % 3];
    return round ? `color-mix(in srgb, ${color}, var(--ink) ${round * 28}%)` : color;
  };
}

const point = (share, radius) =>
  [Math.sin(2 * Math.PI * share) * radius, -Math.cos(2 * Math.PI * share) * radius].map((value) => Number(value.toFixed(2)));

export const label = (text, [x, y], className) => shape("text", { x, y, class: className }, text);

/** A disc with a node's name, which shrinks if it is long. */
export const drawDisc = ({ short, color }, [x, y], r, className) => shape("g", { class: `disc ${className}`, style: { "--node": color } },
  shape("circle", { cx: x, cy: y, r }),
  shape("text", { x, y, textLength: short.length > 3 && 1.7 * r, lengthAdjust: "spacingAndGlyphs" }, short));

// ---- The key ranges ----

function drawRange(partition, { nodes, selected, width }) {
  const [start, end] = [shareOf(partition.from) * width, shareOf(partition.to) * width];
  const gap = Math.min(1.5, (end - start) / 8);
  const leader = nodes.find(({ name }) => name === partition.leader);
  const text = [`partition ${partition.place}`, `${partition.place}`].find(({ length }) => 9 * length + 4 < end - start);
  // A hot partition is wide enough to see and to click, however small its range.
  const extra = partition.isHot ? Math.max(0, 4 - (end - start) / 2) : 0;
  return shape("g", { "data-partition": partition.id, class: partition.id === selected && "is-selected" },
    shape("title", {}, `Partition ${partition.place}: leader ${partition.leader ?? "none"}`),
    partition.heat > 0 && shape("path", {
      d: `M${start + gap - extra},${47 + partition.heat * 0.4}H${end - gap + extra}`,
      "stroke-width": partition.heat * 0.8, class: partition.isHot ? "heat is-hot" : "heat",
    }),
    shape("path", {
      d: `M${start + gap},32H${end - gap}`, "stroke-width": 24, class: leader ? "band" : "band is-down",
      style: { "--node": leader?.color ?? "var(--broken)" },
    }),
    partition.id === selected && shape("rect", { class: "frame", x: start, y: 18.5, width: end - start, height: 27, rx: 2 }),
    text && label(text, [(start + end) / 2, 32], leader ? "on-color" : "halo"));
}

/** `key` is `{text, at}` or absent. */
export function drawKeyRanges(data) {
  const { partitions, key, width } = data;
  const x = key && key.at * width;
  const isLeft = x < width / 2;
  return [
    partitions.map((partition) => drawRange(partition, data)),
    key && shape("path", { class: "arrowhead", d: `M${x - 6},4h12l-6,13z` }),
    key && label(key.text, [x + (isLeft ? 10 : -10), 8], isLeft ? "starts" : "ends"),
  ];
}

// ---- The circle ----

/** One path has all points of a node. Those that join or leave reach inward, so that they stand out. */
function drawPoints({ name, color, points, change }) {
  const [inner, outer] = [ringRadius - (change ? 24 : 8), ringRadius + (change === "left" ? -12 : 8)];
  const d = points.map((token) => `M${point(shareOf(token), inner)}L${point(shareOf(token), outer)}`).join("");
  return shape("path", { d, class: `points ${change ?? ""}`, "data-node": name, style: { "--node": color } });
}

function drawMarkers(markers, selected) {
  const isNumbered = markers.length <= numberedMax;
  const sorted = [...markers].sort((a, b) => a.at - b.at);
  const gap = 33 / (2 * Math.PI * markerRadius);
  const places = isNumbered ? spread(sorted.map(({ at }) => at), gap, gap / 2, 1 - gap / 2) : sorted.map(({ at }) => at);
  return sorted.map(({ id, place, at, movesTo, isHot }, i) => {
    const hasNumber = isNumbered || id === selected;
    const center = point(places[i], hasNumber ? markerRadius : ringRadius + 20);
    const classes = ["marker", id === selected && "is-selected", movesTo && "is-moved", isHot && "glows"];
    return shape("g", { "data-marker": id, class: classes.filter(Boolean).join(" "), style: { "--node": movesTo ?? "var(--soft)" } },
      shape("title", {}, `Partition ${place}`),
      shape("path", { d: `M${point(at, ringRadius + 8)}L${point(at, ringRadius + 16)}L${center}` }),
      shape("rect", hasNumber ? { x: center[0] - 12, y: center[1] - 11, width: 24, height: 22, rx: 4 }
        : { x: center[0] - 2, y: center[1] - 2, width: 4, height: 4 }),
      hasNumber && label(place, center, place > 99 && "small"));
  });
}

/** Marks the part of the ring that the zoom shows. */
function drawLens({ center, span }) {
  const half = Math.min(0.4999, Math.max(span / 2, 0.004));
  const [inner, outer] = [ringRadius - 15, ringRadius + 15];
  const arc = (radius, sweep) => `A${radius},${radius} 0 ${Number(half > 0.25)} ${sweep} ${point(center + (sweep ? half : -half), radius)}`;
  return shape("path", { class: "lens", d: `M${point(center - half, outer)}${arc(outer, 1)}L${point(center + half, inner)}${arc(inner, 0)}Z` });
}

/** Draws the nodes with their `role` in the selected partition, and the replicas that travel between them. */
function drawNodes(nodes, moves) {
  const needed = [...new Set([...nodes.filter(({ role }) => role), ...nodes.filter(({ change }) => change)])];
  const drawn = nodes.filter((node) => nodes.length <= drawnNodesMax || needed.slice(0, drawnNodesMax + 1).includes(node));
  const places = new Map(drawn.map(({ name }, i) => [name, point(i / drawn.length, nodeRadius + 3 * Math.max(0, drawn.length - 4))]));
  const offset = (name) => (places.get(name) ?? [0, 0]).map((value) => `${value}px`).join(" ");
  const travelers = moves.slice(0, animatedMovesMax);
  return [
    drawn.map((node) => {
      const [x, y] = places.get(node.name);
      const isDown = node.state !== "up" && node.change !== "left";
      const caption = node.change === "left" && !node.role ? "removed" : isDown ? node.state : node.role;
      return shape("g", { class: `node ${node.change ?? ""}`, "data-role": node.role },
        drawDisc(isDown ? { ...node, color: "var(--broken)" } : node, [x, y], 17, isDown ? "is-down" : node.role ? "" : "is-hollow"),
        caption && label(caption, [x, y + 27], caption === "leader" ? "small" : "small soft"));
    }),
    travelers.map(({ from, to, place }, i) => shape("g", {
      class: "traveler", style: { "--from": offset(from), "--to": offset(to), "--turn": i / travelers.length },
    }, shape("rect", { x: -11, y: -10, width: 22, height: 20, rx: 4 }), label(place, [0, 0], "small"))),
  ];
}

export function drawCircle({ nodes, markers, selected, moves, view }) {
  const place = markers.find(({ id }) => id === selected)?.place;
  return [
    shape("circle", { class: "track", r: ringRadius }),
    nodes.map(drawPoints),
    drawLens(view),
    label("0 →", [9, 34 - ringRadius], "small soft"),
    drawMarkers(markers, selected),
    place && label(`partition ${place}`, [0, 0], "small"),
    drawNodes(nodes, moves),
  ];
}

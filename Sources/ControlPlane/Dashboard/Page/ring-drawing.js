// Draws one table's hashes as a circle. Each partition is an arc, with a band for its leader and one for each follower.

import { shape } from "atoll/elements.js";

const [outer, leaderWidth, followersWidth, nodeRadius] = [250, 34, 30, 118];
/** With more nodes, the circle has room only for those of the selected partition. */
export const drawnNodesMax = 12;
/** The smallest share of the circle that has room for a number. */
const labeledShare = 1 / 70;
/** The smallest share of the circle on which a glow is easy to see and to click. */
const hotShareMin = 1 / 100;

/** Converts a hexadecimal key boundary to a share of all hashes; null is the end. */
export const shareOf = (boundary) => boundary === null ? 1 : parseInt(boundary.slice(0, 12), 16) / 2 ** 48;
export const percent = (share) => `${(100 * share).toFixed(1)}%`;
export const followersOf = ({ nodes, leader }) => nodes.filter((node) => node !== leader).sort();

/** The number of `--node-N` colors in page.css. None is red, green or gray, which show health. */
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
  [Math.sin(2 * Math.PI * share) * radius, -Math.cos(2 * Math.PI * share) * radius].map((value) => value.toFixed(1));

/** Returns a partition's arc in two halves, because one SVG arc cannot be a full circle. */
function arc({ from, to }, radius, shareMin = 0) {
  const [start, end] = [shareOf(from), shareOf(to)];
  const gap = Math.min(0.002, (end - start) / 8, (end - start - shareMin) / 2);
  const through = (share) => `A${radius},${radius} 0 0 1 ${point(share, radius)}`;
  return `M${point(start + gap, radius)}${through((start + end) / 2)}${through(end - gap)}`;
}

function label(text, [x, y], className) {
  return shape("text", { x, y, class: className }, text);
}

function drawPartition(partition, nodes) {
  const band = (name, radius, width) => shape("path", {
    d: arc(partition, radius), "stroke-width": width, class: nodes.get(name)?.isUp ? "band" : "band is-down",
    style: { "--node": nodes.get(name)?.isUp ? nodes.get(name).color : "var(--broken)" },
  });
  const followers = followersOf(partition);
  const step = followersWidth / Math.max(2, followers.length);
  const [start, end] = [shareOf(partition.from), shareOf(partition.to)];
  return shape("g", { "data-partition": partition.id },
    shape("title", {}, `Partition ${partition.place}: leader ${partition.leader ?? "none"}`),
    partition.heat > 0 && shape("path", {
      d: arc(partition, outer + 5 + partition.heat, partition.isHot ? hotShareMin : 0),
      "stroke-width": 2 * partition.heat, class: partition.isHot ? "heat is-hot" : "heat",
    }),
    band(partition.leader, outer - leaderWidth / 2, leaderWidth),
    followers.map((name, i) => band(name, outer - leaderWidth - (i + 0.5) * step - 2, step - 3)),
    end - start > labeledShare && label(partition.place, point((start + end) / 2, outer - leaderWidth / 2), nodes.get(partition.leader)?.isUp && "on-color"));
}

/** `selected` is the ID of a partition, and `hash` that of a key; both may be absent. `isUnknown` draws a blank ring. */
export function drawRing({ nodes, partitions, selected, hash, isUnknown }) {
  const byName = new Map(nodes.map((node) => [node.name, node]));
  const chosen = partitions.find(({ id }) => id === selected);
  const drawn = nodes.filter(({ name }) => nodes.length <= drawnNodesMax || chosen?.nodes.includes(name));
  const places = drawn.map((_, i) => point(i / drawn.length, drawn.length > 1 ? nodeRadius : 0));
  const at = hash ? shareOf(hash) : chosen && (shareOf(chosen.from) + shareOf(chosen.to)) / 2;
  const entry = chosen && point(at, outer - leaderWidth - followersWidth - 2);
  const leader = places[drawn.findIndex(({ name }) => name === chosen?.leader)];
  return [
    isUnknown && shape("path", { class: "band", d: arc({ from: "0", to: null }, outer - leaderWidth / 2, 1), "stroke-width": leaderWidth }),
    partitions.map((partition) => drawPartition(partition, byName)),
    chosen && shape("path", { class: "route", d: `M${point(at, outer + 28)}L${entry}${leader ? `Q0,0 ${leader}` : ""}` }),
    chosen && hash && label("key", point(at, outer + 49)),
    drawn.map(({ name }, i) => chosen?.nodes.includes(name) && name !== chosen.leader &&
      shape("path", { class: "route to-follower", d: `M${leader ?? entry}L${places[i]}` })),
    drawn.map(({ name, short, color, isUp }, i) => shape("g", { opacity: chosen?.nodes.includes(name) === false && 0.4 },
      shape("circle", { cx: places[i][0], cy: places[i][1], r: 25, class: !isUp && "is-down", style: { "--node": isUp ? color : "var(--broken)" } }),
      label(isUp ? short : `✕ ${short}`, places[i], isUp && "on-color"))),
  ];
}

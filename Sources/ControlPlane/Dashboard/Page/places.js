// Where the nodes of a simulation stand, and how messages go between them. Pure geometry, in pixels.

import { ringOf } from "atoll/layout.js";

export const radius = 16;

/** Regions on a ring in the order of the map, the first at the top left; a region's nodes on a small ring. */
export function placeNodes(film, width) {
  const count = film.regions.length;
  const most = Math.max(...film.regions.map((_, region) => film.nodes.filter((node) => node.region === region).length));
  // Two regions have to fit side by side, with room for messages between them.
  const needed = Math.min(most * 12, count < 2 ? Infinity : width / 4 - 43);
  const ring = most < 2 ? 0 : Math.max(34, needed, Math.min(width / 8 - 20, count < 5 ? 62 : 34));
  // Three nodes on a ring are less high than four.
  const depth = ring * (1 - Math.cos(Math.floor(most / 2) / most * 2 * Math.PI));
  const box = { width: 2 * ring + 74, height: depth + 86 };
  const height = count < 3 ? box.height + 2 : count < 5 ? 2 * box.height + 70 : box.height * (count < 9 ? 3.5 : 4.3);
  const [xs, ys] = ringOf(count);
  const regions = film.regions.map((_, region) =>
    ({ ...box, left: 1 + xs[region] * (width - box.width - 2), top: 1 + ys[region] * (height - box.height - 2) }));
  const nodes = film.nodes.map(({ region }, node) => {
    const { left, top } = regions[region];
    const peers = film.nodes.flatMap((other, place) => other.region === region ? [place] : []);
    const angle = peers.indexOf(node) / peers.length * 2 * Math.PI - Math.PI / 2;
    return [left + box.width / 2 + ring * Math.cos(angle), top + (isLow(top, height) ? 26 : 44) + ring * (1 + Math.sin(angle))];
  });
  return { regions, nodes, height };
}

/** A region in the lower half has its name below, where no messages cross it. */
export const isLow = (top, height) => top > height / 3;

/** A curve from one circle to another. It bends to the right, so that question and answer pass each other. */
export function wayBetween([x1, y1], [x2, y2]) {
  const [dx, dy] = [x2 - x1, y2 - y1];
  const length = Math.hypot(dx, dy) || 1;
  const [ux, uy] = [dx / length, dy / length];
  const bend = 4 + length * 0.07;
  return {
    from: [x1 + ux * radius, y1 + uy * radius], to: [x2 - ux * radius, y2 - uy * radius],
    over: [(x1 + x2) / 2 - uy * bend, (y1 + y2) / 2 + ux * bend],
  };
}

export const between = ([x1, y1], [x2, y2], part) => [x1 + (x2 - x1) * part, y1 + (y2 - y1) * part];

export const pointOf = ({ from, over, to }, part) => between(between(from, over, part), between(over, to, part), part);

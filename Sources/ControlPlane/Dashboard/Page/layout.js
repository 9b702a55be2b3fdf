// Where regions lie and how lines run between them. Pure geometry, in pixels.

/** Two directions of one line run side by side. */
const apart = 3.5;

/**
 * Regions on a ring, the first at the top left; on a narrow screen one below the other, with lanes beside them.
 * `room` is the height of the tallest link label.
 */
export function layOut(count, width, box, room = 0) {
  return width < 560 ? inColumn(count, width, box, room) : onRing(count, width, box, room);
}

/** So many places on a ring, the first at the top left: their x and their y, each stretched to reach from 0 to 1. */
export function ringOf(count) {
  const angles = Array.from({ length: count }, (_, i) => (2 * i - 1) / count * Math.PI - Math.PI / 2);
  return [angles.map(Math.cos), angles.map(Math.sin)].map((values) => {
    const [low, high] = [Math.min(...values), Math.max(...values)];
    return values.map((value) => high - low < 1e-9 ? 0.5 : (value - low) / (high - low));
  });
}

function onRing(count, width, box, room) {
  const [xs, ys] = ringOf(count);
  // A label between two boxes of one row may be taller than they are.
  const margin = Math.max(0, room - box.height) / 2;
  const inner = ringHeight(count, width, box.height, room + margin);
  const height = inner + 2 * margin;
  const boxes = xs.map((x, i) => ({ left: x * (width - box.width), top: margin + ys[i] * (inner - box.height) }));
  const middle = ({ left, top }) => [left + box.width / 2, top + box.height / 2];

  function route(from, to) {
    const [a, b] = [middle(boxes[from]), middle(boxes[to])];
    const [dx, dy] = [b[0] - a[0], b[1] - a[1]];
    const length = Math.hypot(dx, dy) || 1;
    const side = [-dy / length * apart, dx / length * apart];
    // From the edge of a box to the edge of the other one, and a little below both.
    const edge = Math.min(box.width / 2 / Math.abs(dx || 1e-9), box.height / 2 / Math.abs(dy || 1e-9)) - 12 / length;
    return [edge, 1 - edge].map((part) => [a[0] + dx * part + side[0], a[1] + dy * part + side[1]]);
  }
  // Lines between opposite regions all cross in the middle.
  const labelAt = (a, b) => 2 * (b - a) === count && count > 2 ? 0.36 : 0.5;
  return { boxes, height, route, labelAt };
}

function ringHeight(count, width, box, room) {
  if (count <= 2) return box;
  if (count <= 4) return 2 * box + Math.max(room + 24, Math.min(170, Math.max(104, width / 8)));
  // The more there are, the closer two of them come at the sides of the ring.
  return Math.max(400, box + (box + 12) * count / 2.75);
}

function inColumn(count, width, box, labelHeight) {
  const gap = count > 3 ? 24 : Math.max(60, labelHeight + 20);
  const boxes = Array.from({ length: count }, (_, i) => ({ left: 0, top: i * (box.height + gap) }));
  const height = count * (box.height + gap) - gap;
  const room = width - box.width - 10;

  function route(from, to) {
    const distance = to - from;
    if (Math.abs(distance) === 1) {
      const x = box.width / 2 - distance * apart;
      const ends = [boxes[from].top, boxes[to].top];
      return distance > 0 ? [[x, ends[0] + box.height], [x, ends[1]]] : [[x, ends[0]], [x, ends[1] + box.height]];
    }
    // The further a lane goes, the further out it runs, and the lower it leaves.
    const x = box.width + room * (Math.abs(distance) - 1) / (count - 1) + Math.sign(distance) * apart;
    const start = boxes[from].top + box.height / 2 + distance * 4 - apart;
    const end = boxes[to].top + box.height / 2 - distance * 4 + apart;
    return [[box.width, start], [x, start], [x, end], [box.width, end]];
  }
  return { boxes, height, route, labelAt: () => 0.5 };
}

/** The place on a route after a part (0 to 1) of its length. */
export function pointOn(route, part) {
  const legs = route.slice(1).map((to, i) => {
    const from = route[i];
    return { from, to, length: Math.hypot(to[0] - from[0], to[1] - from[1]) };
  });
  let rest = part * legs.reduce((sum, { length }) => sum + length, 0);
  for (const { from, to, length } of legs) {
    if (rest <= length && length > 0) return from.map((start, axis) => start + (to[axis] - start) * rest / length);
    rest -= length;
  }
  return route.at(-1);
}

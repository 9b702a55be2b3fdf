// The generated clients on the map: a row in each region's box, and an arrow for those that have left their region.

import { make, regionColour, shape } from "atoll/elements.js";
import { explain } from "atoll/tips.js";
import { makeRenderer } from "atoll/widgets.js";

const indexOf = (film, name) => film.regions.findIndex((region) => region.name === name);

/** The entries of a region's row: its own clients, and then those that came from other regions. */
export function clientsIn(moment, name) {
  const all = moment?.clients ?? [];
  const own = all.filter(({ region }) => region === name).map(({ servedBy }) => servedBy === name
    ? { home: name, kind: "local", text: "clients", tip: `The generated clients of ${name} send their requests here.` }
    : {
      home: name, kind: "away", text: `clients → ${servedBy ?? "unknown"}`,
      tip: `The generated clients of ${name} send their requests to ${servedBy ?? "an unknown region"}.`,
    });
  const guests = all.filter(({ region, servedBy }) => region !== name && servedBy === name).map(({ region }) =>
    ({ home: region, kind: "guest", text: `from ${region}`, tip: `The generated clients of ${region} send their requests here.` }));
  return [...own, ...guests];
}

export function makeClientRow(film, region) {
  const box = make("div", { class: "load-clients" });
  const render = makeRenderer(box, (entries) => entries.map(({ home, kind, text, tip }) => {
    const style = { "--home": regionColour(indexOf(film, home)) };
    const entry = make("span", { class: kind, style, "data-id": home }, text);
    explain(entry, tip);
    return entry;
  }));
  return { box, draw: (moment) => render(clientsIn(moment, film.regions[region].name)) };
}

/**
 * Returns the points of an arc from the edge of one box to the edge of another. It passes the label between them on
 * the side that faces away from `center`. Boxes are `{x, y, width, height}`, where x and y are their middle.
 */
export function arcBetween(from, to, label, center) {
  const length = Math.hypot(to.x - from.x, to.y - from.y) || 1;
  const middle = [(from.x + to.x) / 2, (from.y + to.y) / 2];
  let normal = [(to.y - from.y) / length, (from.x - to.x) / length];
  if (normal[0] * (middle[0] - center.x) + normal[1] * (middle[1] - center.y) < -1) normal = normal.map((part) => -part);
  const bulge = Math.abs(normal[0]) * label.width / 2 + Math.abs(normal[1]) * label.height / 2 + 16;
  const points = Array.from({ length: 201 }, (_, step) => {
    const part = step / 200;
    const offset = 4 * part * (1 - part) * bulge;
    return [from.x + (to.x - from.x) * part + normal[0] * offset, from.y + (to.y - from.y) * part + normal[1] * offset];
  });
  const isInside = ([x, y], box) => Math.abs(x - box.x) < box.width / 2 + 3 && Math.abs(y - box.y) < box.height / 2 + 3;
  return points.filter((point) => !isInside(point, from) && !isInside(point, to));
}

function drawArrow({ home, points }) {
  const [[x, y], [fromX, fromY]] = [points.at(-1), points.at(-3)];
  const angle = Math.atan2(y - fromY, x - fromX) * 180 / Math.PI;
  return shape("g", { class: "client-move", style: { "--home": regionColour(home) } },
    shape("polyline", { points: points.slice(0, -2).join(" ") }),
    shape("path", { d: "M0,0 L-14,-7 L-14,7 Z", transform: `translate(${x} ${y}) rotate(${angle})` }));
}

/** `regions` and `lines` are those of map.js, which calls `place()` when it has moved them. */
export function makeClientArrows(root, regions, lines) {
  const group = shape("g");
  const render = makeRenderer(group, (arrows) => arrows.map(drawArrow));
  /** The indexes of each group's home region and of the region that serves it. */
  let routes = [];

  function measure(element) {
    const [map, { left, top, width, height }] = [root, element].map((each) => each.getBoundingClientRect());
    return { x: left - map.left + width / 2, y: top - map.top + height / 2, width, height };
  }

  function place() {
    // A column of regions has no room for arrows, so only the rows show the moves.
    render((root.classList.contains("is-column") ? [] : routes).flatMap(([home, target]) => {
      const line = lines.find(({ a, b }) => a === Math.min(home, target) && b === Math.max(home, target));
      if (!line) return [];
      const points = arcBetween(...[regions[home].box, regions[target].box, line.box, root].map(measure));
      return points.length < 3 ? [] : { home, points: points.map((point) => point.map((value) => Number(value.toFixed(1)))) };
    }));
  }

  function draw(film, moment) {
    routes = (moment?.clients ?? []).map(({ region, servedBy }) => [indexOf(film, region), indexOf(film, servedBy)]);
    place();
  }
  return { group, place, draw };
}

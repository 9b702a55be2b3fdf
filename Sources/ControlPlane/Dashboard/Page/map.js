// The regions as boxes and the lines between them, each a button for what can be done to it.

import { applicationRows } from "atoll/application.js";
import { clustersOf } from "atoll/caches.js";
import { build, make, shape } from "atoll/elements.js";
import { makeDots } from "atoll/dots.js";
import { layOut } from "atoll/layout.js";
import { makeLine } from "atoll/line.js";
import { makeClientArrows } from "atoll/load-clients.js";
import { makeRegion } from "atoll/region.js";
import { linesOf } from "atoll/triggers.js";

export function makeMap(root, actions) {
  const strokes = shape("svg", { "aria-hidden": "true" });
  const canvas = make("canvas", { "aria-hidden": "true" });
  let arrows = null;
  const dots = makeDots(canvas);
  let [regions, lines, size, shownAt, room] = [[], [], "", null, 0];
  let membership = null;
  const observer = new ResizeObserver(() => requestAnimationFrame(place));
  build(root, { onpointerover: pick, onfocusin: pick }, strokes, canvas);

  /** Each region is followed by its lines, so that the keyboard meets them together. */
  function begin(film) {
    observer.disconnect();
    for (const { box } of [...regions, ...lines]) box.remove();
    [membership, size, room] = [film.membership, "", 0];
    regions = film.regions.map((_, region) => makeRegion(film, region, actions));
    lines = film.ways.filter(([a, b]) => a < b).map(([a, b]) => makeLine(film, a, b, actions));
    arrows = makeClientArrows(root, regions, lines);
    strokes.replaceChildren(...lines.map((line) => line.strokes), arrows.group);
    const ofRegion = (a) => lines.filter((line) => line.a === a).map((line) => line.box);
    build(root, {}, regions.map(({ box }, region) => [box, ofRegion(region)]));
    root.dataset.count = regions.length;
    for (const element of [root, regions[0].box, ...lines.map(({ box }) => box)]) observer.observe(element);
    place();
  }

  function place() {
    const width = root.clientWidth;
    // Another view is shown.
    if (!width) return;
    root.classList.toggle("is-column", width < 560);
    root.classList.toggle("is-many", regions.length > (width < 560 ? 3 : 5));
    root.classList.toggle("is-small", regions.length > 4 && width >= 560 && width < 230 * regions.length);
    const { offsetWidth, offsetHeight } = regions[0].box;
    root.style.setProperty("--gap", `${width - 2 * offsetWidth}px`);
    // A label is one word where links cross, in a lane beside a column, and between boxes that are close together.
    const isBrief = (a, b) => width < 560 ? regions.length > 3 || b - a > 1
      : regions.length > 4 || (regions.length === 4 && b - a === 2) || width - 2 * offsetWidth < 140;
    for (const { a, b, box } of lines) box.classList.toggle("is-brief", isBrief(a, b));
    // The room for labels shrinks only when all links are healthy, so that the boxes stay put while changes are delivered.
    const isCalm = lines.every(({ label }) => label.classList.contains("is-well"));
    room = Math.max(isCalm ? 0 : room, ...lines.map(({ box }) => box.offsetHeight));
    if (size === `${width} ${offsetWidth} ${offsetHeight} ${room}`) return;
    size = `${width} ${offsetWidth} ${offsetHeight} ${room}`;
    const layout = layOut(regions.length, width, { width: offsetWidth, height: offsetHeight }, room);
    root.style.height = `${layout.height}px`;
    layout.boxes.forEach(({ left, top }, i) => {
      regions[i].box.style.transform = `translate(${Math.round(left)}px, ${Math.round(top)}px)`;
    });
    for (const line of lines) line.place(layout);
    arrows.place();
    const density = Math.min(2, devicePixelRatio);
    Object.assign(canvas, { width: width * density, height: layout.height * density });
    dots.clear();
  }

  /** Among many lines only those of the region that somebody looks at are labelled, and those in trouble. */
  function pick({ target }) {
    const region = regions.findIndex(({ box }) => box.contains(target));
    // On the way to a line nobody looks at a region; those of the last one stay.
    if (region < 0) return;
    for (const line of lines) {
      const isPicked = line.a === region || line.b === region;
      line.label.classList.toggle("is-picked", isPicked);
      line.strokes.classList.toggle("is-picked", isPicked);
    }
  }

  /** Only from one moment to the next: who jumps through time sees no traffic. */
  function travel(film, moment) {
    const step = (moment?.at ?? 0) - (shownAt ?? Infinity);
    // Who watches closely gets more moments, each of them with a second's changes.
    if (step >= 0 && step < 0.95e6) return;
    shownAt = moment?.at ?? null;
    if (step <= 0 || step > 2.5e6 || !root.clientWidth) return;
    const colours = getComputedStyle(root);
    // Where many lines cross, only those that somebody looks at.
    const isMany = root.classList.contains("is-many");
    const shown = lines.filter(({ label }) => !isMany || label.classList.contains("is-picked"));
    for (const { way, route } of shown.flatMap((line) => line.ways)) {
      const colour = colours.getPropertyValue(`--region-${film.ways[way][0] % 5}`);
      if (moment.arrived?.[way] > 0) dots.send(route, moment.arrived[way], colour);
    }
  }

  function draw(film, at) {
    if (film.membership !== membership) begin(film);
    const moment = film.momentAt(at);
    // Boxes are equally high.
    root.style.setProperty("--triggers", Math.max(...film.regions.map((_, region) => linesOf(moment, region))));
    root.style.setProperty("--copies", Math.max(...film.regions.map((_, region) => applicationRows(moment, region))));
    root.style.setProperty("--caches", Math.max(...film.regions.map((_, region) => clustersOf(moment, region))));
    root.classList.toggle("has-clients", Boolean(moment?.clients));
    for (const part of [...regions, ...lines]) part.draw(film, moment);
    root.style.setProperty("--pending", `${Math.max(...regions.map(({ tray }) => tray.offsetHeight))}px`);
    place();
    arrows.draw(film, moment);
    travel(film, moment);
  }
  return { draw };
}

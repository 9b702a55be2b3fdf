// The parts of a slide. The author's text only ever becomes text nodes.
import { drawSpaceTime } from "page/space-time.js";

export const demos = JSON.parse(document.getElementById("demo").textContent);
/** The demo that the other parts draw. */
export let demo = demos[0];

export function selectDemo(chosen) {
  demo = chosen;
}

export function make(tag, properties, ...children) {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children.flat().filter(Boolean));
  return element;
}

export const paragraph = (className, text) => text && make("p", { className }, text);

export const list = (className, lines) =>
  lines.length > 0 && make("ul", { className }, lines.map((line) => make("li", {}, line)));

export const diagram = (events) => drawSpaceTime(demo.regions, events);

export const regionCards = (rows) => make("div", { className: "regions" },
  rows.map((lines, region) => make("div", { style: `color: var(--region-${region})` },
    make("h2", {}, demo.regions[region]), list("", lines.length ? lines : ["no items"]))));

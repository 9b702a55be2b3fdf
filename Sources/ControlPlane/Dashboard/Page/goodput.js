// The chart of an experiment under load: what customers offer, how often they try, and what is served.

import { make, put, shape } from "atoll/elements.js";

const [width, height] = [600, 100];
const names = ["attempts", "served", "offered"];
const rate = (value) => `${Math.round(value).toLocaleString("en-US")}/s`;

export function makeGoodputChart() {
  const lines = names.map((name) => shape("path", { class: name }));
  const values = names.map((name) => make("span", { class: name }));
  const [title, extent] = [make("b"), make("small")];
  const plot = shape("svg", { viewBox: `0 -2 ${width} ${height + 4}`, preserveAspectRatio: "none", role: "img" }, lines);
  const box = make("figure", { class: "goodput" }, make("figcaption", {}, title, values), plot, extent);

  function draw(goodput) {
    const count = goodput?.offered.length ?? 0;
    box.hidden = count < 2;
    if (box.hidden) return;
    const top = Math.max(1, ...names.flatMap((name) => goodput[name]));
    const point = (value, step) => `${step * width / (count - 1)},${height * (1 - value / top)}`;
    names.forEach((name, index) => {
      lines[index].setAttribute("d", `M${goodput[name].map(point).join("L")}`);
      put(values[index], `${name} ${rate(goodput[name].at(-1))}`);
    });
    put(title, `Goodput, in ${goodput.unit}`);
    put(extent, `The first ${count * goodput.step} s of the run, from 0 to ${rate(top)}.`);
    plot.setAttribute("aria-label", values.map((value) => value.textContent).join(", "));
  }
  return { box, draw };
}

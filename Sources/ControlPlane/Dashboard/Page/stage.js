// The nodes of a simulation in their places, and the messages between them as dots.

import { make, regionColour, shape } from "atoll/elements.js";
import { families } from "atoll/messages.js";
import { between, isLow, placeNodes, pointOf, radius, wayBetween } from "atoll/places.js";

const signs = families.map(({ sign }) => new Path2D(sign));
const cross = new Path2D("M-5-5L5,5M5-5L-5,5");

export class Stage {
  #width = 0;
  #drawn = null;
  /** A node that somebody has chosen, to see its messages before all others. */
  #chosen = null;

  /** `redraw` is called when there is another room for it, or other colours. */
  constructor(redraw) {
    this.nodes = shape("svg", { role: "group", "aria-label": "Nodes" });
    this.canvas = make("canvas", { "aria-hidden": "true" });
    this.root = make("div", { class: "stage" }, this.nodes, this.canvas);
    this.pen = this.canvas.getContext("2d");
    this.redraw = redraw;
    const refresh = () => {
      this.#width = this.root.clientWidth;
      this.places = null;
      redraw();
    };
    new ResizeObserver(refresh).observe(this.root);
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", refresh);
  }

  /**
   * Draws one instant. `shown` says of each family of messages whether it is, `marked` is a node to be looked at, or null.
   * Returns the dots: `{index, x, y}` of each message.
   */
  draw(film, at, messages, { shown, after, marked }) {
    const seen = [];
    if (!this.#width) return seen;
    if (!this.places) this.#layOut(film);
    const focus = this.#chosen ?? marked;
    this.#showStates(film, film.momentAt(at), focus);
    this.pen.clearRect(0, 0, this.size.width, this.size.height);
    messages.each(at, after, (message) => {
      if (!shown[message.family]) return;
      const isAside = focus !== null && message.from !== focus && message.to !== focus;
      const [x, y] = this.#drawMessage(message, after, isAside ? 0.25 : 1);
      if (!message.age) seen.push({ index: message.index, x, y });
    });
    this.pen.globalAlpha = 1;
    return seen;
  }

  // ---- Nodes ----

  #layOut(film) {
    const width = this.#width;
    this.places = placeNodes(film, width);
    this.size = { width, height: this.places.height };
    this.#drawn = null;
    this.marks = this.places.nodes.map((place, node) => drawNode(film.nodeName(node), place, () => this.#choose(node)));
    const regions = this.places.regions.map((box, region) => drawRegion(film.regions[region].name, region, box, this.size.height));
    this.nodes.setAttribute("viewBox", `0 0 ${width} ${this.size.height}`);
    this.nodes.replaceChildren(...regions, ...this.marks.map(({ root }) => root));
    const density = devicePixelRatio || 1;
    Object.assign(this.canvas, { width: width * density, height: this.size.height * density });
    this.pen.setTransform(density, 0, 0, density, 0, 0);
    const style = getComputedStyle(this.root);
    const colourOf = (id) => style.getPropertyValue(`--message-${id}`);
    this.colours = [...families.map(({ id }) => colourOf(id)), colourOf("lost")];
  }

  #choose(node) {
    this.#chosen = this.#chosen === node ? null : node;
    this.redraw();
  }

  #showStates(film, moment, focus) {
    if (this.#drawn?.moment === moment && this.#drawn.focus === focus) return;
    this.#drawn = { moment, focus };
    this.marks.forEach(({ root, state }, node) => {
      const [word, leads] = [moment?.states?.[node] ?? "unknown", moment?.leads?.[node] ?? 0];
      const isUp = word === "ready";
      const kind = isUp ? leads > 0 && "leader" : word !== "unknown" && "down";
      root.setAttribute("class", ["machine", kind, node === focus && "focus"].filter(Boolean).join(" "));
      state.textContent = !isUp ? word : leads ? "leader" : "";
      root.setAttribute("aria-label", `${film.nodes[node].name} ${state.textContent}`);
      root.setAttribute("aria-pressed", node === this.#chosen);
    });
  }

  // ---- Messages ----

  /** A dot on its way; then, for a moment, the way that it came. What is lost ends half way, with a cross. */
  #drawMessage({ part, age, isLost, from, to, family }, after, strength) {
    const { pen } = this;
    const way = wayBetween(this.places.nodes[from], this.places.nodes[to]);
    const reach = isLost ? part / 2 : part;
    const fading = after > 0 ? 1 - age / after : 1;
    const { id } = families[family];
    pen.strokeStyle = pen.fillStyle = isLost && age > 0 ? this.colours.at(-1) : this.colours[family];
    pen.globalAlpha = strength * fading * (id === "greeting" ? 0.18 : 0.35);
    drawWay(pen, way, reach);
    pen.globalAlpha = strength * fading;
    const [x, y] = pointOf(way, reach);
    if (age && !isLost) return [x, y];
    pen.translate(x, y);
    if (age) pen.stroke(cross);
    else pen.fill(signs[family]);
    pen.translate(-x, -y);
    return [x, y];
  }
}

function drawRegion(name, region, { left, top, width, height }, stage) {
  const y = isLow(top, stage) ? top + height - 15 : top + 15;
  return shape("g", { class: "home" },
    shape("rect", { x: left, y: top, width, height, rx: 10 }),
    shape("circle", { cx: left + 14, cy: y, r: 4, style: { fill: regionColour(region) } }),
    shape("text", { x: left + 23, y: y + 4 }, name));
}

function drawNode(name, [x, y], choose) {
  const state = shape("text", { class: "state", y: radius + 12 });
  const press = (event) => {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    choose();
  };
  const root = shape("g", { transform: `translate(${x},${y})`, role: "button", tabindex: 0, onclick: choose, onkeydown: press },
    // The name of an added node, such as b-new5, is too long for its circle.
    shape("circle", { r: radius }), shape("text", { y: 4 }, name.replace("-new", "")), state);
  return { root, state };
}

/** The first part of a curve is a curve too. */
function drawWay(pen, way, part) {
  pen.lineWidth = 1.5;
  pen.beginPath();
  pen.moveTo(...way.from);
  pen.quadraticCurveTo(...between(way.from, way.over, part), ...pointOf(way, part));
  pen.stroke();
}

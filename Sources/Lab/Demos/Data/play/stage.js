// Draws the regions with their nodes and items, and moves the messages between the nodes.

import { make, regionColour } from "atoll/elements.js";
import { button, makeRenderer } from "atoll/widgets.js";

export const shortName = (node, region) => node.slice(region.length + 1);

function drawNode(node, region, index, select, selection) {
  const role = node.state !== "up" ? node.state : node.isLeaving ? "leaving" : node.role ?? "no replica";
  return button([
    make("b", {}, shortName(node.name, region)), " ", make("span", { class: "play-role" }, role), " ",
    make("span", { class: "play-value" }, node.state !== "dead" && node.value),
  ], () => select({ region: index, node: node.id }), {
    class: "play-node", "data-id": `node-${node.id}`, "data-node": node.id, "data-role": role,
    "aria-pressed": String(selection.node === node.id), title: node.term && `${node.name}, term ${node.term}`,
  });
}

function drawRegion({ name, nodes, rows, cutOff }, index, select, selection) {
  const isSelected = selection.region === index && selection.node === undefined;
  return make("div", { class: "play-region", style: { "--region": regionColour(index) } },
    button(name, () => select({ region: index }), { class: "play-name", "data-id": `region-${index}`, "aria-pressed": String(isSelected) }),
    make("div", { class: "play-nodes" }, nodes.map((node) => drawNode(node, name, index, select, selection))),
    make("ul", { class: "play-items" }, (rows.length ? rows : ["no items"]).map((row) => make("li", {}, row))),
    cutOff.length > 0 && make("p", { class: "broken" }, `Cut off from ${cutOff.join(", ")}`));
}

export class Stage {
  /** `select` takes `{region}`, `{region, node}` or `{message}`. */
  constructor(root, select) {
    Object.assign(this, { root, select, dots: [], centers: new Map(), shown: [[], 0] });
    [this.regions, this.layer] = [make("div", { class: "play-regions" }), make("div", { class: "play-dots", "aria-hidden": "true" })];
    root.append(this.regions, this.layer);
    this.render = makeRenderer(this.regions, ({ regions, selection }) =>
      regions.map((region, index) => drawRegion(region, index, select, selection)));
    new ResizeObserver(() => this.#measure()).observe(this.regions);
  }

  draw({ frame, selection, inFlight, position }) {
    this.render({ regions: frame.regions, selection: { region: selection.region, node: selection.node } });
    this.shown = [inFlight, position.atUs];
    this.#measure();
  }

  /** Shows a stretch of virtual time in so many milliseconds. */
  async animate(messages, from, to, ms) {
    const startedAt = performance.now();
    for (let share = 0; share < 1;) {
      // A hidden tab gets no animation frames, and so pauses.
      await new Promise(requestAnimationFrame);
      share = ms > 0 ? Math.min(1, (performance.now() - startedAt) / ms) : 1;
      this.#place(messages, from + share * (to - from));
    }
  }

  #measure() {
    const origin = this.root.getBoundingClientRect();
    this.centers = new Map([...this.regions.querySelectorAll("[data-node]")].map((node) => {
      const { x, y, width } = node.getBoundingClientRect();
      return [Number(node.dataset.node), [x + width / 2 - origin.x, y - origin.y]];
    }));
    this.#place(...this.shown);
  }

  #place(messages, now) {
    let count = 0;
    for (const message of messages) {
      const [start, end] = [this.centers.get(message.from), this.centers.get(message.to)];
      const isLost = message.arrivesUs === null;
      if (!start || !end || now < message.sentUs - 1 || !isLost && now >= message.arrivesUs) continue;
      // A message stays clear of both nodes, so that it can be seen and clicked at either end of its way.
      const share = 0.12 + 0.8 * (isLost ? 0.2 : Math.max(0, now - message.sentUs) / (message.arrivesUs - message.sentUs));
      const [dx, dy] = [end[0] - start[0], end[1] - start[1]];
      // The two directions of a link take different arcs.
      const lift = Math.min(44, 14 + Math.abs(dx) / 10) * (dx > 0 ? 1 : 0.55) * 4 * share * (1 - share);
      const dot = this.dots[count++] ?? this.#addDot();
      if (dot.message !== message) {
        Object.assign(dot, { message, hidden: false, title: message.text, className: `play-dot is-${isLost ? "lost" : message.kind}` });
      }
      dot.style.transform = `translate(${start[0] + share * dx}px, ${start[1] + share * dy - lift}px)`;
    }
    for (const dot of this.dots.slice(count)) Object.assign(dot, { hidden: true, message: null });
  }

  /** The list of messages offers the same choice to the keyboard. */
  #addDot() {
    const dot = make("span", { onpointerdown: () => this.select({ message: dot.message }) });
    this.dots.push(dot);
    this.layer.append(dot);
    return dot;
  }
}

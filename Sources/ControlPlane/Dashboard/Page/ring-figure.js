// The picture of the hash ring that the view Ring, the demos and their handouts share.
// Handout.swift lists the files that it imports.

import { make, put, shape } from "atoll/elements.js";
import { changeTitle, drawComparison } from "atoll/ring-change.js";
import { drawCircle, drawKeyRanges, makeNodeColors, ringRadius } from "atoll/ring-drawing.js";
import { describeRoles, describeSteps, distance, movesOf, pointsOf, shareOf, shortName, stepsOf, withHeat } from "atoll/ring-model.js";
import { drawZoom, fitView, zoomHeight } from "atoll/ring-zoom.js";
import { button, makeRenderer, select, setOptions } from "atoll/widgets.js";

const [circleSize, keysHeight, keyLengthMax, spanMin] = [400, 56, 14, 2 ** -20];
/** The font size of the drawings, in their own units. */
const fontSize = 14;

const picture = (label, onclick) => shape("svg", { role: "img", "aria-label": label, onclick });
const heading = (number, ...content) => make("p", { class: "ring-step" }, make("b", {}, number), make("span", {}, content));

export class RingFigure {
  /** `onSelect` is called when the user chooses a partition. A demo shows only changes that its table took part in. */
  constructor({ onSelect = () => {}, isDemo = false } = {}) {
    // `chosen` is the partition and `view` is the arc that the user has chosen.
    Object.assign(this, { onSelect, isDemo, colorOf: makeNodeColors(), chosen: null, view: null, showsBefore: false });
    this.keys = picture("The table's key ranges", ({ target }) => this.#choose(target.closest("[data-partition]")?.dataset.partition));
    this.circle = picture("The ring, with the nodes' points and the partitions", (event) => this.#clickCircle(event));
    this.circle.setAttribute("viewBox", [-circleSize / 2, -circleSize / 2, circleSize, circleSize].join(" "));
    this.zoom = picture("A magnified arc of the ring");
    this.partition = select([], { "aria-label": "Partition", onchange: () => this.#choose(this.partition.value) });
    [this.legend, this.steps, this.roles] = [0, 1, 2].map(() => make("p", { class: "ring-note" }));
    [this.scale, this.title, this.comparison] = [make("span", { class: "ring-note" }), make("b"), make("div")];
    this.phases = ["Before", "After"].map((name, i) => button(name, () => this.#showPhase(i === 0)));
    this.change = make("div", { class: "ring-change" }, make("p", { class: "ring-tools" }, this.title, this.phases), this.comparison);
    this.box = make("div", { class: "ring-figure" }, make("div", {},
      make("div", { class: "ring-keys" }, heading(1, "A key's hash selects a partition.", make("span", { class: "ring-note" }, " Each has its leader's color.")), this.keys),
      make("div", { class: "ring-circle" }, heading(2, "Partitions and nodes lie on the ring."), this.circle, this.legend),
      make("div", { class: "ring-walk" }, heading(3, "Walk clockwise from partition ", this.partition),
        this.zoom, this.#makeZoomTools(), this.steps, this.roles),
      this.change));
    this.renderKeys = makeRenderer(this.keys, drawKeyRanges);
    this.renderCircle = makeRenderer(this.circle, (data) => this.#continueAnimation(this.circle, drawCircle(data)));
    this.renderZoom = makeRenderer(this.zoom, (data) => this.#continueAnimation(this.zoom, drawZoom(data)));
    this.renderComparison = makeRenderer(this.comparison, drawComparison);
    new ResizeObserver(() => requestAnimationFrame(() => this.#render())).observe(this.box);
  }

  /** Draws the responses of `/v1/ring?layout=1` and `/v1/ring/locate`, and the partitions of one table. */
  draw({ ring, partitions = ring.tables?.[0]?.partitions ?? [], location = {} }) {
    const change = this.isDemo && !ring.change?.replicas ? undefined : ring.change;
    const changeName = JSON.stringify([ring.region, change?.formerLayout.nodes.map(({ name }) => name), change?.joined, change?.left]);
    if (changeName !== this.changeName) Object.assign(this, { changeName, showsBefore: false, startedAt: performance.now() });
    if (location.hash && location.hash !== this.data?.location.hash) this.chosen = null;
    this.data = { ring: { ...ring, change }, partitions: withHeat(partitions), location };
    this.#render();
  }

  #makeZoomTools() {
    const tool = (text, name, factor, shift) => button(text, () => {
      const { center, span } = this.shownView;
      this.#look({ center: distance(0, center + shift * span), span: Math.max(spanMin, Math.min(1, span * factor)) });
    }, { "aria-label": name, title: name });
    return make("p", { class: "ring-tools" }, this.scale,
      tool("−", "Zoom out", 2, 0), tool("+", "Zoom in", 1 / 2, 0), tool("‹", "Move counterclockwise", 1, -1 / 3),
      tool("›", "Move clockwise", 1, 1 / 3), button("Fit", () => this.#look(null), { "aria-label": "Fit the walk", title: "Fit the walk" }));
  }

  #look(view) {
    this.view = view;
    this.#render();
  }

  #choose(id) {
    if (!id) return;
    this.chosen = Number(id);
    this.onSelect();
    this.#look(null);
  }

  #clickCircle({ target, clientX, clientY }) {
    const marker = target.closest("[data-marker]");
    if (marker) return this.#choose(marker.dataset.marker);
    const { x, y } = new DOMPoint(clientX, clientY).matrixTransform(this.circle.getScreenCTM().inverse());
    if (Math.hypot(x, y) < 0.75 * ringRadius) return;
    this.#look({ span: this.shownView.span, center: distance(0, Math.atan2(x, -y) / (2 * Math.PI)) });
  }

  #showPhase(showsBefore) {
    Object.assign(this, { showsBefore, startedAt: performance.now() });
    this.#render();
  }

  /** New elements would restart their animations, so the style sheet subtracts the time that has passed. */
  #continueAnimation(svg, content) {
    svg.style.setProperty("--elapsed", `${Math.round(performance.now() - this.startedAt)}ms`);
    return content;
  }

  /** Gives a drawing the width at which its text is as large as the text around it, and returns that width. */
  #fitWidth(svg, height) {
    const width = Math.max(240, Math.round(svg.clientWidth * fontSize / parseFloat(getComputedStyle(svg.parentNode).fontSize)));
    svg.setAttribute("viewBox", `0 0 ${width} ${height}`);
    return width;
  }

  /** Prefers the user's choice, then the key's partition, then one that moves. A demo always shows one that moves. */
  #selectPartition(moves) {
    const { ring, partitions, location } = this.data;
    const ofKey = location.regions?.find(({ region }) => region === ring.region)?.partitions[0]?.id;
    const staysInDemo = this.isDemo && moves.length > 0 && !moves.some(({ id }) => id === ofKey);
    const wanted = [this.chosen, !staysInDemo && ofKey, moves[0]?.id, partitions[0]?.id];
    return wanted.map((id) => partitions.find((partition) => partition.id === id)).find(Boolean);
  }

  /** Lists the nodes of the layout and those that have just left it, each with its role in the selected partition. */
  #listNodes(layout, partition, walk) {
    const { ring, ring: { change } } = this.data;
    const left = this.showsBefore ? [] : change?.formerLayout.nodes.filter(({ name }) => change.left.includes(name)) ?? [];
    const roleOf = (name) => this.showsBefore ? walk?.replicas.some(({ node }) => node === name) && "replica"
      : partition?.nodes.includes(name) && (name === partition.leader ? "leader" : "follower");
    return [...layout.nodes, ...left].map((node) => ({
      ...node, short: shortName(node.name, ring.region), color: this.colorOf(shortName(node.name, ring.region)), role: roleOf(node.name),
      state: this.showsBefore ? "up" : ring.nodes.find(({ name }) => name === node.name)?.state,
      change: left.includes(node) ? "left" : change?.joined.includes(node.name) ? "joined" : null,
    }));
  }

  #render() {
    // The observer calls again when the picture becomes visible.
    if (!this.data || !this.box.clientWidth) return;
    const { ring, ring: { change }, partitions, location: { key, hash } } = this.data;
    const layout = this.showsBefore ? change.formerLayout : ring.layout;
    const moves = change ? movesOf(ring, partitions) : [];
    const partition = this.#selectPartition(moves);
    if (partition?.id !== this.selected) [this.selected, this.view] = [partition?.id, null];
    const { selected } = this;
    const walkIn = ({ walks }) => walks.find((walk) => walk.partition === selected);
    const stepsIn = (each) => each && walkIn(each) ? stepsOf(pointsOf(each.nodes), walkIn(each)) : [];
    const [after, before] = [stepsIn(ring.layout), stepsIn(change?.formerLayout)];
    const steps = this.showsBefore ? before : after;
    const nodes = this.#listNodes(layout, partition, walkIn(layout));
    const colorOf = (name) => this.colorOf(shortName(name, ring.region));
    const positions = new Map(layout.walks.map((walk) => [walk.partition, shareOf(walk.position)]));
    const gainers = new Map(this.showsBefore ? [] : moves.map(({ id, to }) => [id, colorOf(to)]));
    const markers = partitions.filter(({ id }) => positions.has(id))
      .map(({ id, place, isHot }) => ({ id, place, isHot, at: positions.get(id), movesTo: gainers.get(id) }));
    const at = positions.get(selected) ?? 0;
    const pointsPerNode = layout.nodes[0]?.points.length ?? 0;
    // Both phases of a change get the same arc, so that only the points differ.
    const view = this.shownView = this.view ?? fitView(at, [...before, ...after], pointsPerNode * ring.layout.nodes.length);
    this.renderKeys({
      partitions, selected, nodes: ring.nodes.map(({ name }) => ({ name, color: colorOf(name) })),
      width: this.#fitWidth(this.keys, keysHeight),
      key: hash && { at: shareOf(hash), text: key.length > keyLengthMax ? `${key.slice(0, keyLengthMax)}…` : key },
    });
    this.renderCircle({ nodes, markers, selected, view, moves: this.showsBefore ? [] : moves, startedAt: this.startedAt });
    this.renderZoom({
      points: visiblePoints(nodes, steps, view), markers, selected, view, startedAt: this.startedAt,
      walkLength: steps.length ? distance(at, steps.at(-1).at) : 0, width: this.#fitWidth(this.zoom, zoomHeight),
    });
    const changed = nodes.some((node) => node.change) ? " Inner lines joined or left." : "";
    put(this.legend, `A line is one of a node's ${pointsPerNode} points.${changed} A box is a partition, at the hash of its table and range.`);
    put(this.scale, `Zoom: ${Number((100 * view.span).toPrecision(2))}% of the ring`);
    this.#renderText(partition, steps, moves);
  }

  #renderText(partition, steps, moves) {
    const { ring, ring: { change, region }, partitions } = this.data;
    setOptions(this.partition, partitions.map(({ id, place }) => [id, place]));
    if (this.partition.value !== `${this.selected}`) this.partition.value = this.selected;
    this.box.classList.toggle("has-no-partitions", !partition);
    const walk = describeSteps(steps, region).join(", ");
    const absence = this.showsBefore ? "The partition is newer than this change." : "The nodes do not report the partition's position.";
    put(this.steps, walk ? `${walk[0].toUpperCase()}${walk.slice(1)}.` : partition ? absence : "");
    put(this.roles, partition && !this.showsBefore ? `Now: ${describeRoles(partition, ring.nodes, region)}.` : "");
    this.change.hidden = !change;
    if (!change) return;
    put(this.title, changeTitle(change, region));
    this.phases.forEach((phase, i) => { phase.ariaPressed = this.showsBefore === (i === 0); });
    const ids = new Set(partitions.map(({ id }) => id));
    const tookPart = change.formerLayout.walks.some((former) => ids.has(former.partition));
    this.renderComparison({ change: { ...change, formerLayout: null }, moves: tookPart ? moves : null, region, isLesson: this.isDemo });
  }
}

/** Lists the points in the view, with their node's looks and what the walk does at them. */
function visiblePoints(nodes, steps, { center, span }) {
  const verdicts = new Map(steps.map(({ node, token, isTaken }) => [node + token, isTaken ? "take" : "skip"]));
  return nodes.flatMap(({ name, zone, short, color, change, points }) => points
    .filter((token) => distance(center - span / 2, shareOf(token)) <= span)
    .map((token) => ({ token, at: shareOf(token), node: name, zone, short, color, change, verdict: verdicts.get(name + token) })));
}

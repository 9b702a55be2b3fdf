// What each replica holds of each key at one time, with the differences.

import { make, put } from "atoll/elements.js";
import { placeAt } from "atoll/film.js";

const fewKeys = 12;

export class Holdings {
  #cells = [];
  #isWhole = false;

  constructor(film) {
    this.film = film;
    this.keys = orderOf(film);
    this.changes = film.keys.map(() => film.nodes.map(() => []));
    for (const [at, node, key, value] of film.holdings) this.changes[key][node].push({ at, value });
    this.more = make("button", { type: "button", onclick: () => { this.#isWhole = true; this.#build(); this.draw(this.at); } });
    this.place = make("div", { class: "scroller", tabindex: 0, role: "region", "aria-label": "What each replica holds" });
    this.root = make("div", { class: "holdings" }, make("h3", {}, "What each replica holds"), this.place, this.more);
    this.#build();
  }

  #build() {
    const { film } = this;
    const shown = this.#isWhole ? this.keys : this.keys.slice(0, fewKeys);
    this.more.hidden = shown.length === film.keys.length;
    this.more.textContent = `Show all ${film.keys.length} keys`;
    // Nodes of one region stand together, whatever their order.
    this.order = film.regions.flatMap((_, region) => film.nodes.flatMap((node, place) => node.region === region ? [place] : []));
    const isFirst = this.order.map((node, place) => film.nodes[node].region !== film.nodes[this.order[place - 1]]?.region);
    const regions = film.regions.map(({ name }, region) =>
      make("th", { scope: "colgroup", class: "first", colspan: film.nodes.filter((node) => node.region === region).length }, name));
    const names = this.order.map((node, place) =>
      make("th", { scope: "col", class: isFirst[place] && "first" }, film.nodeName(node)));
    this.#cells = shown.map(() => this.order.map((_, place) => make("td", { class: isFirst[place] && "first" })));
    const rows = shown.map((key, row) =>
      make("tr", {}, make("th", { scope: "row" }, make("bdi", {}, film.keys[key])), this.#cells[row]));
    this.place.replaceChildren(make("table", {},
      make("thead", {}, make("tr", {}, make("th", { scope: "col", rowspan: 2 }, "Key"), regions), make("tr", {}, names)),
      make("tbody", {}, rows)));
  }

  draw(at) {
    this.at = at;
    this.#cells.forEach((cells, row) => {
      const values = this.order.map((node) => valueAt(this.changes[this.keys[row]][node], at));
      const usual = mostCommon(values);
      cells.forEach((cell, place) => show(cell, values[place] ?? "–", values[place] !== usual));
    });
  }
}

/** Keys that the verdict speaks of come first, then those that changed most: there may be hundreds. */
function orderOf({ keys, holdings, verdict }) {
  const words = new Set([verdict, ...verdict?.path ?? []].flatMap((part) => part?.text.split(/[\s,:;=/]+/) ?? []));
  const weights = keys.map((key) => words.has(key) ? holdings.length : 0);
  for (const [, , key] of holdings) weights[key] += 1;
  return keys.map((_, key) => key).sort((a, b) => weights[b] - weights[a]);
}

/** The last value that was held at a time; null: none, or it is deleted. A simulation tells of each from its beginning. */
const valueAt = (changes, at) => changes[placeAt(changes, at)]?.value ?? null;

function mostCommon(values) {
  const counts = new Map();
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  return [...counts].reduce((most, other) => other[1] > most[1] ? other : most)[0];
}

function show(cell, text, isOther) {
  put(cell, text);
  if (cell.classList.contains("other") !== isOther) cell.classList.toggle("other", isOther);
}

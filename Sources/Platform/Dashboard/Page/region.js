// The box of one region: its nodes and traffic. beginning.js puts the sample item into its slot.

import { makeCaches } from "atoll/caches.js";
import { make, put, regionColour } from "atoll/elements.js";
import { countText, isKnown, offsetText } from "atoll/film.js";
import { nodeTone, regionState } from "atoll/state.js";
import { makeTriggers } from "atoll/triggers.js";

const rates = [
  ["reads", "reads/s", "Reads per second through the region's endpoint"],
  ["writes", "writes/s", "Writes per second through the region's endpoint"],
  ["errors", "errors/s", "Failed requests per second"],
  ["waiting", "waiting", "Requests that have waited for more than a second"],
];

export function makeRegion(film, region, actions) {
  const { name, port } = film.regions[region];
  const open = (target) => (event) => actions.open(target, event.currentTarget);
  const word = make("span", { class: "tone" });
  const title = make("button", { type: "button", class: "name", onclick: open({ region }), title: "Inject or heal faults in this region" },
    make("i", { class: "swatch", style: { background: regionColour(region) } }), name);
  const nodes = film.nodes.flatMap((node, i) => node.region === region ? makeNode(film, i, open({ node: i })) : []);
  const figures = rates.map(([key, label, meaning]) => makeRate(key, label, meaning, region));
  const [caches, triggers] = [makeCaches(region, open), makeTriggers(region, open)];
  const box = make("section", { class: "region", "aria-label": name },
    make("div", { class: "head" }, title, word),
    make("div", { class: "slot" }),
    make("div", { class: "nodes" }, nodes.map((node) => node.box)),
    make("dl", { class: "rates" }, figures.map((figure) => figure.box)),
    caches.box, triggers.box);
  if (port) title.title = `${name} listens on port ${port}. Click to inject or heal faults`;

  function draw(film, moment) {
    const state = regionState(film, moment, region);
    put(word, state.word);
    word.className = `tone ${state.tone}`;
    box.dataset.tone = state.tone;
    for (const part of [...nodes, ...figures, caches, triggers]) part.draw(moment);
  }
  return { box, draw };
}

function makeNode(film, place, onclick) {
  const { name, host } = film.nodes[place];
  const state = make("small");
  const box = make("button", { type: "button", class: "node", onclick }, make("b", { "aria-hidden": "true" }, film.nodeName(place)),
    make("span", { class: "aloud" }, name), state);

  function draw(moment) {
    const now = moment?.states?.[place];
    const leads = moment?.leads?.[place];
    const isReady = now === "ready";
    const word = now === "refilling" ? "rebuilding" : now;
    put(state, now === "leaderless" ? "no lead" : isReady ? isKnown(leads) ? `leads ${leads}` : "ready" : word ?? "–");
    box.dataset.tone = nodeTone(now);
    const where = host ? `\non ${host}; wall-clock offset: ${offsetText(moment?.clocks?.hosts[film.hosts.indexOf(host)])}` : "";
    box.title = `${name}: ${word ?? "unknown"}${isReady && isKnown(leads) ? `, leads ${leads} partitions` : ""}${where}`;
  }
  return { box, draw };
}

function makeRate(key, label, meaning, region) {
  const value = make("dd");
  const box = make("div", { title: meaning, class: key }, make("dt", {}, label), value);

  function draw(moment) {
    const now = moment?.[key]?.[region];
    put(value, isKnown(now) ? countText(now) : "–");
    value.title = isKnown(now) ? "" : "unknown";
    box.classList.toggle("is-bad", now > 0 && (key === "errors" || key === "waiting"));
  }
  return { box, draw };
}

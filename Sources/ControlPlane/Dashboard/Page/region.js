// The box of one region: its nodes and traffic. beginning.js fills its slot, and demo-figure.js its readings.

import { makeApplication } from "atoll/application.js";
import { makeCaches } from "atoll/caches.js";
import { closedPortNote, rateText } from "atoll/client-outcomes.js";
import { make, put, regionColour } from "atoll/elements.js";
import { isKnown, offsetText } from "atoll/film.js";
import { makeClientRow } from "atoll/load-clients.js";
import { makeTray } from "atoll/pending.js";
import { nodeTone, regionState } from "atoll/state.js";
import { explain } from "atoll/tips.js";
import { makeTriggers } from "atoll/triggers.js";
import { plural } from "atoll/words.js";

const rates = [
  ["reads", "reads/s", "Reads per second through the region's endpoint"],
  ["writes", "writes/s", "Writes per second through the region's endpoint"],
  ["errors", "errors/s", "Failed requests per second"],
  ["waiting", "stalled", "Requests that have waited for more than a second"],
];
const nodeWords = { ready: "up", refilling: "rebuilding", leaderless: "no leader" };

export function makeRegion(film, region, actions) {
  const { name, port } = film.regions[region];
  const open = (target) => (event) => actions.open(target, event.currentTarget);
  const word = make("span", { class: "tone" });
  const title = make("button", { type: "button", class: "name", "aria-haspopup": "dialog", onclick: open({ region }) },
    make("i", { class: "swatch", style: { background: regionColour(region) } }), name);
  const nodes = film.nodes.flatMap((node, i) => node.region === region ? makeNode(film, i, open({ node: i })) : []);
  const figures = rates.map(([key, label, meaning]) => makeRate(key, label, meaning, region));
  const [caches, triggers] = [makeCaches(region, open), makeTriggers(region, open)];
  const application = makeApplication(film, region, actions);
  const clients = makeClientRow(film, region);
  const tray = makeTray(2, actions, title);
  const box = make("section", { class: "region", "aria-label": name },
    make("div", { class: "head" }, title, word),
    make("div", { class: "slot" }), make("dl", { class: "readings" }), application.box,
    make("div", { class: "nodes" }, nodes.map((node) => node.box)),
    make("dl", { class: "rates" }, figures.map((figure) => figure.box)),
    clients.box, caches.box, triggers.box, make("div", { class: "pending-room" }, tray.box));
  explain(title, `${port ? `${name} listens on port ${port}. ` : ""}Click for its faults.`);

  function draw(film, moment) {
    const state = regionState(film, moment, region);
    put(word, state.word);
    word.className = `tone ${state.tone}`;
    box.dataset.tone = state.tone;
    for (const part of [...nodes, ...figures, caches, triggers, application, clients]) part.draw(moment);
    tray.draw(actions.pending.at({ region }));
  }
  return { box, tray: tray.box, draw };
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
    // A node with a slow disk still reports that it is ready.
    const isSlow = isReady && film.faultsAt(moment.at).some((fault) =>
      fault.kind === "disk" && fault.shape === "slow" && fault.nodes.includes(place));
    const word = isSlow ? "slow disk" : nodeWords[now] ?? now ?? "unknown";
    put(state, word);
    box.dataset.tone = isSlow ? "undecided" : nodeTone(now);
    const where = host ? `\non ${host}; wall-clock offset: ${offsetText(moment?.clocks?.hosts[film.hosts.indexOf(host)])}` : "";
    explain(box, `Node ${name}: ${word}${isReady && isKnown(leads) ? `, leader of ${plural(leads, "partition")}` : ""}${where}`);
  }
  return { box, draw };
}

function makeRate(key, label, meaning, region) {
  const value = make("dd");
  const box = make("div", { title: meaning, class: key }, make("dt", {}, label), value);

  function draw(moment) {
    const now = moment?.[key]?.[region];
    const isPartial = key === "errors" && moment?.portClosed?.[region];
    put(value, rateText(now, isPartial));
    box.title = isPartial ? `${meaning}. ${closedPortNote}` : meaning;
    value.classList.toggle("unknown", !isKnown(now));
    box.classList.toggle("is-bad", now > 0 && (key === "errors" || key === "waiting"));
  }
  return { box, draw };
}

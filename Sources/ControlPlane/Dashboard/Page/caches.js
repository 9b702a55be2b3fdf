// Clusters of DAX: two lines each in their region's box, and beside the map what they serve that the tables no longer hold.

import { make, makeRows, put } from "atoll/elements.js";
import { countText, isKnown } from "atoll/film.js";
import { clock } from "atoll/state.js";

/** As many as a box, and as the side, has room for. */
const [clustersMax, examplesMax] = [2, 3];

const cachesOf = (moment, region) => (moment?.caches ?? []).filter((cache) => cache.region === region);
const serves = (state) => state === "primary" || state === "replica";
const leftText = (left) => isKnown(left) ? `for another ${clock(left)}` : "until evicted";
const staleOnes = (moment) => (moment?.caches ?? []).filter(({ stale }) => stale > 0);

/** For how many a region's box needs room. */
export const clustersOf = (moment, region) => Math.min(clustersMax, cachesOf(moment, region).length);

/** Of the last ten seconds; 100 only without a miss. */
export function hitText({ hits, misses }) {
  if (!isKnown(hits)) return "hits unknown";
  return hits + misses > 0 ? `${Math.floor(100 * hits / (hits + misses))}\u00a0% hits` : "no reads";
}

/** What is stale in a cache, in a few words and their tone. */
export function staleState({ stale, compared, left }) {
  if (!isKnown(stale)) return { word: "stale items unknown", tone: "unknown" };
  if (stale > 0) return { word: `${stale} stale ${leftText(left)}`, tone: "undecided" };
  return { word: compared ? `0 of the ${compared} recently used are stale` : "empty", tone: "soft" };
}

/** What the sentence on top says of caches that are stale, or else that lack nodes; null while all is well. */
export function cacheTrouble(film, moment) {
  const stale = staleOnes(moment);
  if (stale.length) {
    const who = stale.length > 1 ? `${stale.length} caches serve` : `DAX in ${film.regions[stale[0].region].name} serves`;
    const lefts = stale.map(({ left }) => left);
    return `${who} stale items ${leftText(lefts.every(isKnown) ? Math.max(...lefts) : null)}`;
  }
  const ill = (moment?.caches ?? []).flatMap(({ nodes, states }) => nodes.flatMap((name, i) => serves(states[i]) ? [] : `${name} ${states[i]}`));
  return ill.length > 1 ? `${ill.length} DAX nodes out of service` : ill[0] ?? null;
}

// ---- In a region's box ----

export function makeCaches(region, open) {
  const box = make("div", { class: "caches" });
  const show = makeRows(box, () => makeCluster(open));

  /** Where not all have room, those that are stale come first. */
  function draw(moment) {
    const all = cachesOf(moment, region);
    show(all.length > clustersMax ? all.toSorted((a, b) => (b.stale > 0) - (a.stale > 0)).slice(0, clustersMax) : all);
  }
  return { box, draw };
}

function makeCluster(open) {
  const [title, nodes, hits, stale] = [make("b", {}, "DAX"), make("span"), make("small"), make("p")];
  const showNodes = makeRows(nodes, () => makeNode(open));
  hits.title = "Hit rate of eventually consistent reads in the last ten seconds";

  function draw(cache) {
    const { word, tone } = staleState(cache);
    put(title, cache.name === "cache" ? "DAX" : `DAX ${cache.name}`);
    showNodes(cache.nodes.map((name, i) => ({ name, state: cache.states[i] })));
    put(hits, hitText(cache));
    put(stale, word);
    stale.className = tone === "soft" ? tone : `tone ${tone}`;
  }
  return { box: make("div", { class: "cache" }, make("div", {}, title, nodes, hits), stale), draw };
}

function makeNode(open) {
  let shown = null;
  const box = make("button", { type: "button", class: "node", onclick: (event) => open({ cacheNode: shown })(event) });

  function draw({ name, state }) {
    shown = name;
    put(box, `${state === "primary" ? "★" : serves(state) ? "" : "✕"} ${name.split("-").at(-1)}`.trim());
    box.dataset.tone = serves(state) ? "held" : state === "starting" ? "undecided" : "broken";
    box.title = box.ariaLabel = `${name}: ${state}`;
  }
  return { box, draw };
}

// ---- Beside the map ----

export function makeStaleItems(root) {
  const [figure, note, list] = [make("dd", { class: "figure" }), make("dd", { class: "soft" }), make("ul")];
  const show = makeRows(list, makeExample);
  const meaning = "Recently used cache items that differ from the table in the same region";
  root.append(make("dl", { title: meaning }, make("dt", {}, "Stale in DAX"), figure, note), list);

  function draw(film, at) {
    const moment = film.momentAt(at);
    const caches = moment?.caches ?? [];
    root.hidden = !caches.length;
    const known = caches.filter(({ stale }) => isKnown(stale));
    const [stale, compared] = ["stale", "compared"].map((key) => known.reduce((sum, cache) => sum + cache[key], 0));
    const isWhole = known.length === caches.length;
    put(figure, isWhole ? countText(stale) : stale ? `at least ${countText(stale)}` : "unknown");
    figure.classList.toggle("undecided", stale > 0);
    const words = compared ? `of the ${countText(compared)} most recently used items` : "the caches are empty";
    put(note, isWhole ? words : stale ? `${words}; unknown for some caches` : "unknown for some caches");
    // The first of each cache, then the second of each.
    const all = staleOnes(moment).flatMap(({ region, examples }) =>
      examples.map((example, place) => ({ ...example, place, region: film.regions[region].name })));
    show(all.sort((a, b) => a.place - b.place).slice(0, examplesMax));
  }
  return { draw };
}

function makeExample() {
  const [name, stored, origin, cached, rest, where] = ["b", "b", "small", "b", "small", "small"].map((tag) => make(tag));
  const bar = make("i");
  cached.className = "undecided";
  const box = make("li", {}, make("div", { class: "head" }, name, where),
    make("dl", {}, make("dt", {}, "table holds"), make("dd", {}, stored, " ", origin),
      make("dt", {}, "DAX serves"), make("dd", {}, cached, " ", rest)),
    make("div", { class: "life", "aria-hidden": "true" }, bar));

  function draw(example) {
    const { writtenIn, region, age, left } = example;
    put(name, `${example.table} ${example.key}`);
    put(where, region);
    put(stored, example.stored);
    put(origin, !writtenIn ? "" : writtenIn === region ? "written here" : `replicated from ${writtenIn}`);
    put(cached, example.cached);
    put(rest, leftText(left));
    bar.style.width = `${isKnown(left) ? 100 * left / (age + left || 1) : 100}%`;
  }
  return { box, draw };
}

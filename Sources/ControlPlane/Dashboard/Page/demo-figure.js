// The live picture of a running demo: its readings in each region, or its table's ring.

import { make, regionColour, shape } from "atoll/elements.js";
import { makePoll } from "atoll/live.js";
import { drawRing, makeNodeColors } from "atoll/ring-drawing.js";
import { regionState } from "atoll/state.js";
import { headRow, makeRenderer } from "atoll/widgets.js";

const rowsMax = 6;

/** Returns `{box, polls, draw(film), remove()}`. The caller runs the polls. */
export const makeFigure = (run, actions) => (run.demo.ring ? makeRing : makeRegions)(run, actions);

const drawReadings = (readings) => readings.map(({ label, value, warning }) => make("div", {},
  make("dt", {}, label), warning && make("dd", { class: "broken" }, warning),
  make("dd", { class: typeof value !== "number" && "unknown" }, value)));

const drawCards = (regions) => regions.map(({ name, state, link, outerLink, clock, readings }, index) => [
  link && make("p", { class: "demo-link", "data-state": link.state },
    make("b", {}, link.state), make("span", {}, link.pending > 0 && `${link.pending} pending`)),
  make("div", { class: "demo-region", style: { "border-color": regionColour(index) } },
    make("div", { class: "head" },
      make("b", {}, name), make("span", { class: `tone ${state.tone}` }, state.word)),
    make("dl", { class: "readings" }, drawReadings(readings)),
    clock && make("p", { class: "undecided" }, clock)),
  outerLink && make("p", { class: "demo-outer-link" }, outerLink.state || "connected"),
]);

/** Fills the map's boxes, and the large cards that replace the map in the presenter layout. */
function makeRegions(run, actions) {
  const box = make("div", { class: "demo-regions" });
  const renderCards = makeRenderer(box, drawCards);
  const lists = [...document.querySelectorAll("#map .readings")];
  const listRenderers = lists.map((list) => makeRenderer(list, drawReadings));
  const readings = Object.keys(run.demo.readings);
  const values = new Map();
  // Each reading has its own poll, so that one that hangs does not hold up the others.
  const polls = run.regions.flatMap((region) => readings.map((label) =>
    makePoll(() => run.send("read", { reading: label, region }), (reading, error) => {
      const value = error ? "unavailable" : reading.failure ?? reading.value ?? "no item";
      values.set(`${region} ${label}`, value);
      actions.redraw();
    })));
  const readingsIn = (region) => readings.map((label) => ({
    label, value: region ? values.get(`${region} ${label}`) ?? "unknown" : "no replica",
    warning: run.mark?.reading === label && run.mark.in === region && run.mark.text,
  }));

  function linkOf(film, line) {
    const has = (wanted) => film.faultsAt(film.end).some(({ kind, regions }) =>
      kind === wanted && line.every((end) => regions.includes(end)));
    const state = has("partition") ? "cut" : has("pause-replication") ? "paused" : "";
    return { state, pending: actions.pending.at({ line })?.changes.length };
  }

  function draw(film) {
    listRenderers.forEach((render, index) => render(readingsIn(run.regions[index])));
    renderCards(run.regions.map((name, index) => ({
      name, readings: readingsIn(name), state: regionState(film, film.momentAt(film.end), index),
      link: index > 0 && linkOf(film, [index - 1, index]),
      outerLink: index === 2 && linkOf(film, [0, 2]),
      clock: film.faultsAt(film.end).find(({ kind, regions }) =>
        kind === "clock" && regions.includes(index))?.title.replace(` ${name}`, ""),
    })));
  }
  return { box, polls, draw, remove: () => [box, ...lists].forEach((e) => e.replaceChildren()) };
}

function makeRing({ demo, table, regions: [region] }, actions) {
  const box = make("div", { class: "demo-ring" });
  const render = makeRenderer(box, ({ problem, ...ring }) => problem ?? [
    shape("svg", { viewBox: "-320 -320 640 640", role: "img", "aria-label": "The table's ring" },
      drawRing(ring)),
    drawNodes(ring),
  ]);
  const colorOf = makeNodeColors();
  function describe(node) {
    const short = node.name.replace(`${region}-`, "");
    return { ...node, short, color: colorOf(node.name), isUp: node.state === "up" };
  }
  async function load() {
    const [ring, { hash, regions }] = await Promise.all([
      actions.request("GET", `/v1/ring?region=${region}&table=${table}`),
      actions.request("GET", `/v1/ring/locate?table=${table}&key=${demo.ring}`),
    ]);
    const partitions = withHeat(ring.tables?.[0].partitions ?? []);
    const selected = regions[0].partitions[0].id;
    return { nodes: ring.nodes.map(describe), partitions, selected, hash };
  }
  const poll = makePoll(load, (ring, error) => render(ring ?? { problem: error.message }));
  return { box, polls: [poll], draw() {}, remove: () => box.remove() };
}

/** Marks a partition as hot if it takes more than two thirds of a noticeable write load. */
function withHeat(partitions) {
  const total = Math.max(20, partitions.reduce((sum, each) => sum + each.writeUnitsMin, 0));
  return partitions.map((partition) => {
    const share = partition.writeUnitsMin / total;
    return { ...partition, heat: Math.floor(10 * share), isHot: share > 2 / 3 };
  });
}

/** Lists all nodes of a small region, and otherwise those that store the demo's key. */
function drawNodes({ nodes, partitions, selected }) {
  const holders = partitions.find(({ id }) => id === selected)?.nodes ?? [];
  const listed = nodes.filter(({ name }) => nodes.length <= rowsMax || holders.includes(name));
  return make("table", {},
    make("caption", { class: "soft" }, "An arc is a partition. Its wide band is the leader."),
    headRow(["node", "state", "replicas", "leads"]),
    make("tbody", {}, listed.map((node) => make("tr", {},
      make("th", { scope: "row" },
        make("i", { class: "swatch", style: { background: node.color } }), node.short),
      make("td", { class: node.isUp ? "held" : "broken" },
        node.membership === "member" ? node.state : node.membership),
      [node.replicas, node.leads].map((count) => make("td", {}, count ?? "unknown"))))));
}

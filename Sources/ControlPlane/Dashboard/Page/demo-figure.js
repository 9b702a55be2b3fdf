// The live picture of a running demo: its items in each region, or its table's ring.

import { make, regionColour } from "atoll/elements.js";
import { makePoll } from "atoll/live.js";
import { RingFigure } from "atoll/ring-figure.js";
import { regionState } from "atoll/state.js";
import { makeRenderer, report } from "atoll/widgets.js";

/** Returns `{box, polls, draw(film), remove()}`. The caller runs the polls. */
export const makeFigure = (run, actions) => (run.demo.ring ? makeRing : makeRegions)(run, actions);

/** Each row is an item's key, followed by its attributes. */
const drawReadings = (rows) => rows.map((row) => {
  const [key, ...attributes] = row.split(" ");
  return make("div", {}, make("dt", {}, key), make("dd", {}, attributes.join(" ")));
});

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
  let rows = [];
  const polls = [makePoll(() => run.send("read"), (found) => {
    rows = found ?? run.regions.map(() => ["unknown"]);
    actions.redraw();
  })];
  const readingsIn = (index) => rows[index] ?? [];

  function linkOf(film, line) {
    const has = (wanted) => film.faultsAt(film.end).some(({ kind, regions }) =>
      kind === wanted && line.every((end) => regions.includes(end)));
    const state = has("partition") ? "cut" : has("pause-replication") ? "paused" : "";
    return { state, pending: actions.pending.at({ line })?.changes.length };
  }

  function draw(film) {
    listRenderers.forEach((render, index) => render(readingsIn(index)));
    renderCards(run.regions.map((name, index) => ({
      name, readings: readingsIn(index), state: regionState(film, film.momentAt(film.end), index),
      link: index > 0 && linkOf(film, [index - 1, index]),
      outerLink: index === 2 && run.regions.length === 3 && linkOf(film, [0, 2]),
      clock: film.faultsAt(film.end).find(({ kind, regions }) =>
        kind === "clock" && regions.includes(index))?.title.replace(` ${name}`, ""),
    })));
  }
  return { box, polls, draw, remove: () => [box, ...lists].forEach((e) => e.replaceChildren()) };
}

function makeRing(run, actions) {
  const { key } = run.demo.ring;
  const [table, region] = [run.storedName(run.demo.ring.table), run.regions[run.demo.ring.region]];
  const [figure, problem] = [new RingFigure({ isDemo: true }), make("p", { role: "status" })];
  const box = make("div", { class: "demo-ring" }, problem, figure.box);
  figure.box.hidden = true;
  async function load() {
    const [ring, location] = await Promise.all([
      actions.request("GET", `/v1/ring?region=${region}&table=${table}&layout=1`),
      key ? actions.request("GET", `/v1/ring/locate?table=${table}&key=${encodeURIComponent(key)}`) : {},
    ]);
    return { ring, location };
  }
  const poll = makePoll(load, (responses, error) => {
    report(problem, error?.message ?? "", true);
    figure.box.hidden = Boolean(error);
    if (responses) figure.draw(responses);
  });
  return { box, polls: [poll], draw() {}, remove: () => box.remove() };
}

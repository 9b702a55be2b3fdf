// The live picture of a running demo: its readings in each region, or its table's ring.

import { make, regionColour } from "atoll/elements.js";
import { makePoll } from "atoll/live.js";
import { RingFigure } from "atoll/ring-figure.js";
import { regionState } from "atoll/state.js";
import { makeRenderer, report } from "atoll/widgets.js";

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
  const [figure, problem] = [new RingFigure({ isDemo: true }), make("p", { role: "status" })];
  const box = make("div", { class: "demo-ring" }, problem, figure.box);
  figure.box.hidden = true;
  async function load() {
    const [ring, location] = await Promise.all([
      actions.request("GET", `/v1/ring?region=${region}&table=${table}&layout=1`),
      actions.request("GET", `/v1/ring/locate?table=${table}&key=${demo.ring}`),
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

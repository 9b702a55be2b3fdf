// A running experiment: how long ago it broke something, how the program fares, each figure against its limit and the run before.

import { unservedTargets } from "atoll/application.js";
import { make, put } from "atoll/elements.js";
import { isKnown } from "atoll/film.js";
import { makeGoodputChart } from "atoll/goodput.js";
import { clock } from "atoll/state.js";

const tones = { held: "held", broken: "broken", open: "unknown", undecided: "undecided" };
const verdicts = { held: "PASS", broken: "FAIL", open: "pending", undecided: "INCONCLUSIVE" };

const where = ({ unserved = [] }) => unserved.length ? ` in ${unserved.join(", ")}` : "";

export function makeExperiment(root) {
  const title = make("h2");
  const facts = ["Since the fault", "The application", "Stalled requests"].map((name) => {
    const value = make("dd");
    return { value, box: make("div", {}, make("dt", {}, name), value) };
  });
  const state = make("span", { class: "tone" });
  const body = make("tbody");
  const goodput = makeGoodputChart();
  const heads = ["Expected", "Now", "Limit", "Previous run", "Result"].map((text) => make("th", { scope: "col" }, text));
  root.append(make("div", { class: "head" }, title, state), make("dl", {}, facts.map(({ box }) => box)),
    make("table", {}, make("thead", {}, make("tr", {}, heads)), body), goodput.box);

  function drawRow({ text, limit, measured, previous, result }, place) {
    const row = body.rows[place] ?? body.appendChild(make("tr", {}, make("th", { scope: "row" }), [0, 1, 2, 3].map(() => make("td"))));
    const word = root.dataset.state === "running" && result === "held" ? "PASS so far" : verdicts[result] ?? result;
    [text, measured ?? "–", limit, previous ?? "–", word].forEach((value, i) => put(row.cells[i], value));
    row.cells[4].className = `tone ${tones[result]}`;
  }

  function draw(film, at) {
    const { experiment } = film;
    root.hidden = !experiment;
    if (!experiment) return;
    root.dataset.state = experiment.state;
    const isOver = ["held", "broken", "undecided"].includes(experiment.state);
    put(title, experiment.title);
    put(heads[1], film.kind === "cluster" && !isOver ? "Now" : "Final");
    put(state, verdicts[experiment.state] ?? experiment.state);
    state.className = `tone ${tones[experiment.state] ?? "unknown"}`;
    const isBroken = isKnown(experiment.faultAt) && at >= experiment.faultAt;
    put(facts[0].value, isBroken ? clock(at - experiment.faultAt) : "not yet");
    // What a run that is over did not keep, and what goes on without it.
    facts[0].box.hidden = isOver && film.kind === "cluster";
    facts[1].box.hidden = facts[2].box.hidden = isOver;
    const unserved = isKnown(experiment.isServed) ? unservedTargets(film, film.momentAt(at)) : [];
    const service = unserved.length ? { isServed: false, unserved } : experiment;
    put(facts[1].value, isKnown(service.isServed) ? service.isServed ? "is served" : `is not served${where(service)}` : "unknown");
    facts[1].value.className = isKnown(service.isServed) ? service.isServed ? "held" : "broken" : "";
    put(facts[2].value, isKnown(experiment.waiting) ? String(experiment.waiting) : "unknown");
    goodput.draw(experiment.goodput);
    experiment.expectations.forEach(drawRow);
    while (body.rows.length > experiment.expectations.length) body.lastChild.remove();
  }
  return { draw };
}

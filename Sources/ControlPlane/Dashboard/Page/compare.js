// Whether all regions hold the same: asked with a button, and by itself once the regions have caught up after a heal.

import { make, put } from "atoll/elements.js";
import { oldestOf } from "atoll/state.js";

const answers = {
  equal: ["held", () => "All regions have the same data"],
  different: ["broken", (count) => `${count} ${count === 1 ? "key differs" : "keys differ"}`],
  undecided: ["unknown", () => "Some data could not be compared"],
  none: ["unknown", () => "No global tables"],
};

const question = "Do the regions match?";

export function makeComparison(actions) {
  const button = make("button", { type: "button", onclick: compare }, "Compare");
  const result = make("span", { role: "status" }, question);
  const box = make("div", { class: "row compare" }, result, button);
  let [film, healedAt, isDue, lastFault] = [null, null, false, null];

  async function compare() {
    isDue = false;
    if (button.ariaBusy) return;
    button.ariaBusy = "true";
    result.className = "";
    put(result, "Comparing …");
    try {
      const { result: word, tables } = await actions.request("GET", "/v1/diff");
      const isAlone = tables.every(({ regions }) => regions.length < 2);
      const [tone, text] = answers[isAlone ? "none" : word] ?? answers.undecided;
      const count = tables.reduce((sum, { differencesFound }) => sum + differencesFound, 0);
      result.className = tone;
      put(result, `${text(count)}, ${film.timeText(film.end)}`);
    } catch (error) {
      result.className = "broken";
      put(result, error.message);
    }
    button.ariaBusy = null;
  }

  function draw(newFilm, at, isLive) {
    film = newFilm;
    box.hidden = !isLive;
    // A result from before a fault would be misleading during it.
    const fault = film.faults.at(-1)?.id ?? lastFault;
    if (fault !== lastFault && !button.ariaBusy) [result.className, result.textContent] = ["", question];
    lastFault = fault;
    const newest = film.events.findLast(({ kind }) => kind === "heal")?.at ?? 0;
    isDue ||= healedAt !== null && newest > healedAt;
    healedAt = newest;
    // An experiment measures, and is left alone.
    const isQuiet = !film.experiment && !film.faultsAt(at).length && oldestOf(film.momentAt(at)) < 2e6;
    if (isDue && isLive && isQuiet) compare();
  }
  return { box, draw };
}

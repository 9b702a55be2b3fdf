// The result of the current or latest outage, in the words of the terminal views.

import { make, putWhole } from "atoll/elements.js";
import { makeRenderer } from "atoll/widgets.js";

const stateTones = { active: "broken", recovering: "undecided", final: "held" };
const figureTones = { unknown: "unknown", bad: "broken" };

function makeSentences(label, texts) {
  const items = texts.map((text) => {
    const item = make("li");
    putWhole(item, text);
    return item;
  });
  return items.length > 0 && make("ul", { "aria-label": label }, items);
}

const makeFigure = ({ label, text, note, tone }) => make("div", {},
  make("dt", {}, label), make("dd", { class: `figure ${figureTones[tone] ?? ""}` }, text), make("dd", { class: "soft" }, note));

export function makeOutage(root) {
  const render = makeRenderer(root, ({ number, state, progress, cause, figures, moves, elections, notes }) => [
    make("div", { class: "head" }, make("h2", {}, `Outage ${number}`), make("span", { class: stateTones[state] }, progress)),
    make("p", { class: "soft" }, cause),
    makeSentences("Moves of clients", moves),
    make("dl", {}, figures.map(makeFigure)),
    makeSentences("Elections", elections),
    makeSentences("Notes", notes),
  ]);

  function draw(film, at) {
    const result = film.momentAt(at)?.outageResult;
    root.hidden = !result;
    if (result) render(result);
  }
  return { draw };
}

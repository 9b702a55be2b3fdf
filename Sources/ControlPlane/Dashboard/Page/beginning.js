// The first ten seconds: one item in every region, and a line to cut. Cut it, write on both sides, heal: one write is lost.

import { make, putWhole } from "atoll/elements.js";
import { lagText } from "atoll/film.js";
import { makeField } from "atoll/sample.js";
import { cutLines, faultsOfLine, nameOf } from "atoll/state.js";

const table = "atoll-sample";

export function makeBeginning(root, actions) {
  const story = make("p", { class: "story" });
  const more = make("button", { type: "button", onclick: () => { isOver = true; actions.redraw(); } }, "Show nodes, lag and events");
  root.append(story, more);
  let [fields, isOver, isAsked, hasBegun] = [null, !actions.isLivePage, false, false];
  /** The cut that the reader made last: since when, between whom, and what every region held before. */
  let cut = { from: -Infinity, isOpen: false, values: [] };

  function follow(film, at) {
    const values = film.sample.regions.map(({ value }) => value);
    const line = cutLines(film, film.momentAt(at))[0];
    if (line && !cut.isOpen) cut = { from: at - 2e6, isOpen: true, line, values: cut.values };
    if (!line) cut = { ...cut, isOpen: false, values };
    const unwritten = cut.isOpen ? cut.line.filter((region) => values[region] === cut.values[region]) : [];
    return { unwritten, step: cut.isOpen ? unwritten.length ? "write" : "heal" : "cut" };
  }

  /** The newest conflict, once all regions have agreed on who won. */
  function outcome(film, at) {
    const event = film.eventsUntil(at).findLast(({ conflict }) => conflict?.table === table);
    const isSettled = film.sample.regions.every(({ value, isKnown }, _, [first]) => isKnown && value === first.value);
    return event && event.at >= cut.from && isSettled ? event.conflict : null;
  }

  function mount(film) {
    const slots = document.querySelectorAll("#map .slot");
    fields = film.regions.map((_, region) => makeField(film, region, actions));
    fields.forEach(({ box }, region) => slots[region].append(box));
    document.querySelector("#map .line")?.append(make("small", { class: "hint" }, "then write on both sides"));
  }

  /** Has the table made, which takes some seconds; the cluster tells how far it is. */
  function ask() {
    isAsked = true;
    actions.request("POST", "/v1/sample").catch(() => { isOver = true; actions.redraw(); });
  }

  function draw(film, at, isLive) {
    const state = film.sample?.state;
    hasBegun ||= state === "making" || state === "there";
    // A line to cut needs two ends. Who had tables, or lost the sample, is no beginner any more.
    isOver ||= film !== film.whole;
    isOver ||= (actions.isForgotten && state !== "there") || isBusy(film) || film.regions.length < 2 || state === "unneeded" || (hasBegun && state === "absent");
    const isShown = !isOver && document.body.dataset.view === "overview" && ["absent", "making", "there"].includes(state);
    if (isShown && !isAsked && state === "absent" && !actions.isForgotten) ask();
    document.body.classList.toggle("is-beginning", isShown);
    root.hidden = !isShown;
    // A cut is healed by its line; whatever else was tried needs a button.
    document.body.classList.toggle("has-faults", film.faultsAt(at).some(({ kind }) => kind !== "partition"));
    if (!isShown) return;
    if (!fields) mount(film);
    const isMaking = state !== "there";
    const { unwritten, step } = isMaking ? { unwritten: [], step: "making" } : follow(film, at);
    const conflict = outcome(film, at);
    document.body.dataset.step = conflict && !cut.isOpen ? "done" : step;
    fields.forEach((field, region) => field.draw(film.sample.regions[region] ?? {}, {
      hint: isMaking ? "Creating a table …" : unwritten.includes(region) ? "Type another value here" : "",
      lostValue: conflict?.loser === region ? String(conflict.lost).replace(/^"(.*)"$/, "$1") : null,
      isOpen: isLive && !isMaking,
    }));
    putWhole(story, conflict ? tell(film, conflict) : "");
  }

  /** Cuts a line, or heals it. */
  async function pull(film, a, b) {
    const [one, other] = [a, b].map((region) => film.regions[region].name);
    const faults = faultsOfLine(film.faultsAt(film.end), a, b);
    if (!faults.length) return actions.request("POST", "/v1/faults", { kind: "partition", a: one, b: other });
    return Promise.all(faults.map(({ id }) => actions.request("DELETE", `/v1/faults/${id}`)));
  }
  return { draw, pull };
}

/** Somebody works with this cluster already: requests of more than one reader's hands. */
const isBusy = (film) => film.experiment !== null
  || film.moments.slice(-5).some(({ reads = [], writes = [] }) => Math.max(...reads, ...writes) > 8);

function tell(film, { winner, loser, marginUs }) {
  const when = marginUs > 0 ? `${lagText(marginUs)} later` : "at the same instant";
  return `${nameOf(film, loser)} returned 200; ${nameOf(film, winner)} wrote ${when} and won.`;
}

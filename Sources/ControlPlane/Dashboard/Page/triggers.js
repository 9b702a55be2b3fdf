// Functions that get what changes in a region's tables: a quiet line each in the region's box, and all that is known in the menu.

import { make, makeRows, put } from "atoll/elements.js";
import { countText, isKnown, lagText } from "atoll/film.js";

/** As many as a box has room for. */
const linesMax = 3;
const late = 5e6;

export const triggersOf = (moment, region) => (moment?.triggers ?? []).filter((trigger) => trigger.region === region);

/** How many lines a region's box needs. */
export const linesOf = (moment, region) => Math.min(linesMax, triggersOf(moment, region).length);

const nameOf = ({ table, function: name }) => `${table} → ${name}`;

/** How a trigger is, in a few words and their tone. */
export function triggerState({ enabled, oldest, error }) {
  if (!enabled) return { word: "disabled", tone: "soft" };
  if (isKnown(error)) return { word: `blocked: ${error}`, tone: "broken" };
  if (!isKnown(oldest)) return { word: "unknown", tone: "unknown" };
  return { word: oldest > 0 ? `${lagText(oldest)} behind` : "up to date", tone: oldest > late ? "undecided" : "soft" };
}

/** What the sentence on top says of functions that fail; null while all work. */
export function troubleOf(moment) {
  const failing = (moment?.triggers ?? []).filter(({ error }) => isKnown(error));
  if (failing.length > 1) return `${failing.length} functions failing`;
  return failing.length ? `${failing[0].function} failing on changes to ${failing[0].table}` : null;
}

export function makeTriggers(region, open) {
  const box = make("div", { class: "triggers" });
  const show = makeRows(box, () => {
    const [name, state] = [make("span"), make("small")];
    const line = make("button", { type: "button", class: "trigger", onclick: open({ triggers: region }) }, name, state);
    return { box: line, draw: (trigger) => drawLine(trigger, line, name, state) };
  });

  function drawLine(trigger, line, name, state) {
    const { word, tone } = trigger.more ? { word: "", tone: "soft" } : triggerState(trigger);
    put(name, trigger.more ? `${trigger.more} more` : nameOf(trigger));
    put(state, word);
    state.className = ["broken", "undecided", "unknown"].includes(tone) ? `tone ${tone}` : tone;
    line.title = word && `${nameOf(trigger)}: ${word}`;
  }

  /** Where not all have room, those in trouble come first. */
  function draw(moment) {
    const all = triggersOf(moment, region);
    if (all.length <= linesMax) return show(all);
    const isWell = (trigger) => triggerState(trigger).tone === "soft";
    const ordered = [...all.filter((trigger) => !isWell(trigger)), ...all.filter(isWell)];
    show([...ordered.slice(0, linesMax - 1), { more: all.length - linesMax + 1 }]);
  }
  return { box, draw };
}

const facts = [
  ["Oldest unprocessed change", ({ oldest }) => oldest === 0 ? "none" : isKnown(oldest) ? lagText(oldest) : "unknown"],
  ["Changes processed per second", ({ taken }) => countText(taken)],
];

/** All triggers of a region, as the menu shows them. */
export function makeTriggerDetails(root) {
  return makeRows(root, () => {
    const [name, state] = [make("b"), make("p")];
    const values = facts.map(() => make("dd"));
    const rows = facts.map(([label], i) => make("div", { class: "row" }, make("dt", {}, label), values[i]));
    return {
      box: make("li", {}, name, state, make("dl", {}, rows)),
      draw(trigger) {
        const { word, tone } = triggerState(trigger);
        put(name, nameOf(trigger));
        put(state, word);
        state.className = tone;
        facts.forEach(([, text], i) => put(values[i], text(trigger)));
      },
    };
  });
}

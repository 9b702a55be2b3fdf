// What happened, newest first. Each event is the way to its moment; faults show their proof.

import { make, put } from "atoll/elements.js";
import { isKnown, lagText, placeAt } from "atoll/film.js";
import { faultKey, faultText, makeProof } from "atoll/faults.js";
import { drawConflict } from "atoll/space-time.js";

const most = 200;

export function makeEvents(root, actions) {
  const list = make("ol", { class: "events" });
  const find = make("input", { type: "search", placeholder: "Find", "aria-label": "Find in events", oninput: () => actions.redraw() });
  const none = make("p", { class: "soft" }, "No events in this time range.");
  root.append(make("div", { class: "head" }, make("h2", {}, "Events"), find), none, list);
  /** By the first event of each. */
  const rows = new Map();

  /** Rows stay the same elements, so that focus and scroll stay where they are. */
  function arrange(entries) {
    const wanted = new Set(entries.map(({ first }) => first));
    for (const [first, { box }] of rows) {
      if (wanted.has(first)) continue;
      box.remove();
      rows.delete(first);
    }
    entries.forEach(({ first }, i) => {
      if (!rows.has(first)) rows.set(first, makeRow(actions));
      const { box } = rows.get(first);
      if (list.children[i] !== box) list.insertBefore(box, list.children[i] ?? null);
    });
  }

  function draw({ whole: film }, at, isLive) {
    const entries = gather(film.events);
    const now = placeAt(entries, at, ({ first }) => first.at);
    // Of a long film those around the playhead.
    const end = isLive ? entries.length : Math.max(most, now + most / 2);
    const shown = entries.slice(Math.max(0, end - most), end).reverse();
    arrange(shown);
    const wanted = find.value.trim().toLowerCase();
    const repeating = film.repeatingAt(at);
    for (const entry of shown) {
      const { box, draw: drawRow } = rows.get(entry.first);
      box.hidden = !entry.last.text.toLowerCase().includes(wanted);
      box.classList.toggle("is-later", entry.first.at > at);
      box.classList.toggle("is-now", !isLive && entry === entries[now]);
      drawRow(entry, film, at, isLive, repeating);
    }
    none.hidden = entries.length > 0;
  }
  return { draw, find: () => find.focus() };
}

/** Conflicts come in storms: those with nothing else between them are one entry. */
function gather(events) {
  const entries = [];
  for (const event of events) {
    const entry = entries.at(-1);
    const count = event.count ?? 1;
    if (event.kind === "conflict" && entry?.last.kind === "conflict") Object.assign(entry, { last: event, count: entry.count + count });
    else entries.push({ first: event, last: event, count });
  }
  return entries;
}

function makeRow(actions) {
  const [time, text, details] = [make("time"), make("span"), make("div", { class: "details" })];
  const button = make("button", { type: "button", class: "event" }, time, text);
  const state = make("span");
  const box = make("li", {}, button, details);
  let drawn = null;

  function draw({ last: event, count }, film, at, isLive, repeating) {
    const fault = event.fault && film.faults.find(({ id }) => id === event.fault);
    const isHeal = event.kind === "heal";
    put(state, !fault || isHeal ? "" : repeating.includes(fault) ? "waiting to repeat" : faultText(fault, at));
    const key = [event.at, count, fault && faultKey(fault, at), isLive].join();
    if (key === drawn) return;
    drawn = key;
    box.dataset.kind = event.kind;
    put(time, film.timeText(event.at));
    put(text, count > 1 ? `${count} conflicts, the last: ${event.text}` : event.text.replace(/^fault f\d+: /, ""));
    button.onclick = () => show(film, event);
    details.replaceChildren(...event.conflict ? [tellConflict(event.conflict), conflictDiagram(event.conflict, film)]
      : isHeal ? [makeProof({ proof: fault?.healProof }, 1)]
      : fault ? tellFault(fault, isLive) : []);
  }

  /** The first moment that shows what an event did. */
  function show({ moments, start }, { at }) {
    // Events are told for longer than moments are kept.
    if (at < start - 1e6) return actions.say("The timeline no longer covers that time.");
    actions.go(moments[placeAt(moments, at) + 1]?.at ?? at);
    document.querySelector("h1").scrollIntoView({ block: "nearest" });
  }

  function tellFault(fault, isLive) {
    const canHeal = isLive && fault.to === null && fault.state !== "healing";
    const heal = canHeal && make("button", { type: "button", onclick: () => actions.heal(fault.id) }, "Heal");
    return [make("div", { class: "row" }, state, heal), makeProof(fault, fault.to === null ? 3 : 1)];
  }
  return { box, draw };
}

function tellConflict({ won, lost, relation }) {
  if (!isKnown(won) && !isKnown(lost)) return "";
  const why = relation !== "concurrent" && " though it was written later (clock skew)";
  return make("p", {}, make("s", {}, lost ?? "something"), " lost to ", make("b", {}, won ?? "something"), why);
}

function conflictDiagram({ winner, loser, won, lost, marginUs, relation }, { regions }) {
  if (!regions[winner] || !regions[loser] || !isKnown(marginUs)) return "";
  const side = (region, value, timestamp) => ({ region: regions[region].name, label: value ?? "a write", timestamp });
  return drawConflict({
    loser: side(loser, lost, "t"), winner: side(winner, won, `t + ${lagText(marginUs)}`), isLoserLater: relation !== "concurrent",
  });
}

// Reports what the latest change of nodes moves on the ring, beside what `hash mod N` would move.

import { make } from "atoll/elements.js";
import { percent, shortName } from "atoll/ring-model.js";
import { headRow } from "atoll/widgets.js";

const listedMax = 8;

const listOf = (items) => items.slice(0, listedMax).join(", ") + (items.length > listedMax ? ` and ${items.length - listedMax} more` : "");

export function changeTitle({ joined, left, isInProgress }, region) {
  const part = (names, verb) => names.length > 0 && `${listOf(names.map((name) => shortName(name, region)))} ${verb}`;
  return [part(joined, isInProgress ? "joining" : "joined"), part(left, isInProgress ? "leaving" : "left")].filter(Boolean).join("; ");
}

function describeMoves(moves, { isInProgress }, region) {
  if (moves.length === 0) return "No partition of this table moves.";
  const places = [...new Set(moves.map(({ place }) => place))];
  const names = (end) => listOf([...new Set(moves.map((move) => move[end]).filter(Boolean))].map((name) => shortName(name, region)));
  const subject = places.length > 1 ? `Partitions ${listOf(places)}` : `Partition ${places[0]}`;
  const verb = !isInProgress ? "moved" : places.length > 1 ? "are moving" : "is moving";
  return `${subject} ${verb}${names("from") && ` from ${names("from")}`} to ${names("to")}.`;
}

/** `moves` are those of the table that is shown, or null if it is newer than the change. */
export function drawComparison({ change, moves, region, isLesson }) {
  const row = (title, measure) => make("tr", {}, make("th", { scope: "row" }, title), [change.ring, change.modulo].map((method) => {
    const [share, text] = measure(method);
    return make("td", { style: { "--share": percent(share) } }, text);
  }));
  // A lesson compares over all hashes, because a few partitions can move alike under both methods.
  const countsReplicas = change.replicas > 0 && !isLesson;
  const isClose = countsReplicas && change.modulo.replicas < 2 * change.ring.replicas;
  return [
    make("table", {}, headRow(["What moves", "this ring", "hash mod N"]), make("tbody", {},
      row("Hashes with a new first node", ({ partsPerMillion }) => [partsPerMillion / 1e6, percent(partsPerMillion / 1e6)]),
      countsReplicas && row("Replicas to copy", ({ replicas }) => [replicas / change.replicas, `${replicas} of ${change.replicas}`]))),
    moves && make("p", { class: "ring-note" }, describeMoves(moves, change, region)),
    isClose && make("p", { class: "ring-caveat" }, "The ring's advantage grows with nodes and partitions."),
  ];
}

// The state of a cluster in one sentence: its regions, what keeps them apart, and what that costs.

import { applicationTrouble } from "atoll/application.js";
import { cacheTrouble } from "atoll/caches.js";
import { isKnown, lagText } from "atoll/film.js";
import { quorumTrouble } from "atoll/standings.js";
import { clock, cutLines, faultsOfLine, isLate, isUnlinked, regionState } from "atoll/state.js";
import { troubleOf } from "atoll/triggers.js";
import { backlog, isCounted, waitingText } from "atoll/words.js";

/** Clauses for the faults that no region, node or link shows: for one fault, and for several. */
const quietFaults = {
  request: ["a request fault active", "request faults active"],
  "pause-index": ["index updates paused"],
  "pause-stream": ["a stream paused", "streams paused"],
  "deny-replication": ["replication permission revoked"],
  disk: ["a disk fault active", "disk faults active"],
};

/** The sentence, its tone, and an explanation of what is uncertain in it. */
export function sentence(film, at) {
  const moment = film.momentAt(at);
  if (!moment) return { text: film.verdict?.text ?? "No data for this time.", tone: "unknown" };
  const states = film.regions.map((_, region) => regionState(film, moment, region));
  const isServed = (region) => ["held", "undecided"].includes(states[region].tone);
  const troubled = states.flatMap((state, region) => state.tone === "held" ? [] : `${film.regions[region].name} ${phrase(state)}`);
  // That nothing comes from where nobody is served goes without saying.
  const lines = cutLines(film, moment).filter((line) => line.every(isServed));
  const clocks = film.faultsAt(at).filter(({ kind }) => kind === "clock");
  const late = film.ways.flatMap((_, way) => isLate(moment, way) || !isCounted(moment.behind?.[way]) ? [way] : []);
  const { count, destination, explanation } = backlog(film, moment, late);
  const isWaiting = count !== 0 && late.some((way) => isLate(moment, way));
  const trouble = [
    ...troubled.slice(0, 2), troubled.length > 2 && `${troubled.length - 2} more impaired`,
    lines.length > 0 && cutText(film, at, lines), quorumTrouble(film, moment),
    clocks.length > 0 && (clocks.length > 1 ? `${clocks.length} clocks skewed` : clocks[0].title),
    ...applicationTrouble(film, moment, isServed), troubleOf(moment), cacheTrouble(film, moment),
    ...faultClauses(film, at, lines), isWaiting && waitingText(count, destination),
  ].filter(Boolean);
  const up = states.filter((_, region) => isServed(region)).length;
  const clauses = [upText(up, states.length), ...trouble.length ? trouble : calm(film, moment)];
  const tone = up < states.length ? "broken" : trouble.length ? "undecided" : "held";
  return { text: `${clauses.join(", ")}.`, tone, ...isWaiting && { explanation } };
}

function faultClauses(film, at, cut) {
  const kinds = film.faultsAt(at).map(({ kind }) => kind);
  const clauses = Object.entries(quietFaults).map(([kind, [one, several = one]]) => {
    const count = kinds.filter((each) => each === kind).length;
    return count > 1 ? several : count === 1 && one;
  });
  const repeating = film.repeatingAt(at);
  return [
    !cut.length && kinds.includes("pause-replication") && "replication partly paused", ...clauses,
    repeating.length > 0 && `${repeating.length > 1 ? `${repeating.length} faults` : repeating[0].title} waiting to repeat`,
  ];
}

/** What to say aloud: only what has changed since, and so no figures that change every second. */
export const spoken = (text) =>
  text.replace(/ for (another )?[\d:]+|, [^,.]*?[\d,]* writes? waiting [^,.]*|, replication lag [^,.]*/g, "");

const upText = (up, count) => up < count ? `${up} of ${count} regions up` : `${count} ${count === 1 ? "region" : "regions"} up`;

function phrase({ word, ready, count, tone }) {
  if (word === "no majority") return "without a majority";
  if (word === "some errors") return "fails some requests";
  return tone === "undecided" && ready < count ? `with ${ready} of ${count} nodes` : word;
}

function cutText(film, at, lines) {
  const name = (region) => film.regions[region].name;
  const begins = lines.flatMap(([a, b]) => faultsOfLine(film.faultsAt(at), a, b)).map(({ from }) => from);
  const since = begins.length ? ` for ${clock(at - Math.min(...begins))}` : "";
  const ways = lines.flatMap(([a, b]) => [film.wayOf(a, b), film.wayOf(b, a)]);
  const word = ways.some((way) => film.momentAt(at).links[way] === "cut") ? "cut" : "paused";
  if (lines.length === 1) return `replication ${word} ${name(lines[0][0])} ↔ ${name(lines[0][1])}${since}`;
  const alone = film.regions.findIndex((_, region) => lines.every((line) => line.includes(region)));
  if (word === "cut" && alone >= 0 && lines.length === film.regions.length - 1) return `${name(alone)} cut off from the others${since}`;
  return `replication ${word} on ${lines.length} links${since}`;
}

function calm(film, moment) {
  if (film.regions.length === 1) return [];
  const { sample } = film;
  const isKnownEverywhere = sample?.state === "there" && sample.regions.every(({ isKnown }) => isKnown);
  if (isKnownEverywhere && new Set(sample.regions.map(({ value }) => value)).size === 1) return ["each holds the same item"];
  if (isUnlinked(film, moment)) return ["no global tables"];
  const slowest = Math.max(0, ...(moment.lag ?? []).filter(isKnown));
  if (slowest === 0) return ["replication caught up"];
  if (moment.lagGaps) return [`replication lag at least ${lagText(slowest)}`];
  // Rounded up, so that it stays the same while all is well.
  const limit = [50e3, 100e3, 200e3, 300e3, 500e3, 1e6, 2e6, 5e6, 10e6].find((step) => slowest <= step);
  return [limit ? `replication lag within ${lagText(limit)}` : `replication lag ${lagText(slowest)}`];
}

// What a moment says of a node, a region and the ways between regions, in a word or a number. Pure.

import { isKnown, numberOf, sharesTable } from "atoll/film.js";

/** Each tone has a colour and a sign, see page.css. */
const nodeTones = {
  ready: "held", starting: "undecided", frozen: "undecided", refilling: "undecided", stopping: "undecided",
};
export const nodeTone = (state) => isKnown(state) ? nodeTones[state] ?? "broken" : "unknown";

/** The word for each shape of a sample's `failures`. */
const shapeWords = {
  dead: "down", cut: "cut off", refuse: "refuses connections", silent: "silent", errors: "returns errors", slow: "slow",
};

/** How a region is: a word or two, and their tone. Clients come first, then its nodes. */
export function regionState(film, moment, region) {
  const states = film.nodes.flatMap((node, i) => node.region === region ? [moment?.states?.[i]] : []);
  const ready = states.filter((state) => state === "ready").length;
  const state = (word, tone) => ({ word, tone, ready, count: states.length });
  // What its processes do explains what clients meet.
  if (states.length && states.every((each) => each === "dead")) return state("down", "broken");
  if (states.length && states.every((each) => each === "frozen")) return state("silent", "broken");
  const failure = moment?.failures?.[region];
  if (failure && !failure.isPartial && failure.shape !== "slow") return state(shapeWords[failure.shape], "broken");
  // A lesser fault of the endpoint does not hide that the nodes serve nobody.
  if (failure && ready * 2 > states.length) return state(failure.isPartial ? "some errors" : shapeWords.slow, "undecided");
  if (!states.some(isKnown)) return state("unknown", "unknown");
  if (ready === states.length) return state("up", "held");
  if (states.every((each) => each === "starting")) return state("starting", "unknown");
  // Some partitions can keep their majorities when the region's catalog has lost its own.
  const leads = film.nodes.flatMap((node, i) =>
    node.region === region && ["ready", "leaderless"].includes(moment.states[i]) ? [moment.leads?.[i]] : []);
  if (ready * 2 <= states.length && leads.length > 1 && leads.some((count) => count > 0)) return state("partly down", "broken");
  if (ready === 0) return state("down", "broken");
  return ready * 2 > states.length ? state(`${ready} of ${states.length} up`, "undecided") : state("no majority", "broken");
}

/** No table is in two regions: there is nothing to be late with. */
export const isUnlinked = (film, moment) =>
  film.ways.length > 0 && film.ways.every((_, way) => !sharesTable(moment, way));

/** Lines on which nothing gets through, one way or both, as pairs of regions. */
export function cutLines(film, moment) {
  const isCut = (from, to) => ["cut", "paused"].includes(moment?.links?.[film.wayOf(from, to)]);
  return film.ways.filter(([from, to]) => from < to && (isCut(from, to) || isCut(to, from)));
}

/** The faults that explain why a line between two regions is not as it should be. */
export const faultsOfLine = (faults, a, b) => faults.filter(({ kind, regions }) =>
  kind === "region-down" ? regions.includes(a) || regions.includes(b)
    : ["partition", "slow", "pause-replication"].includes(kind) && regions.includes(a) && regions.includes(b));

/** The state of one direction of a link. The timeline calls a pause of some tables or keys "partly cut". */
export function linkState(film, moment, way) {
  const link = moment?.links?.[way] ?? "unknown";
  if (link !== "partly cut") return link;
  const kinds = faultsOfLine(film.faultsAt(moment.at), ...film.ways[way]).map(({ kind }) => kind);
  return kinds.includes("partition") ? link : kinds.includes("pause-replication") ? "partly paused" : link;
}

/** Whether the backlog of one direction is more than its changes in flight: a fault holds it, or it is old. */
export const isLate = (moment, way) =>
  ["cut", "paused", "partly cut"].includes(moment?.links?.[way]) || numberOf(moment?.oldest?.[way]) > 2e6;

/** The name of a region by its place; null where nobody knows which one it was. */
export const nameOf = (film, region) => film.regions[region]?.name ?? "an unknown region";

/** For how long the oldest change has waited, at least; 0 where none does. */
export const oldestOf = (moment) => Math.max(0, ...(moment?.oldest ?? []).map(numberOf));

/** 0:41, 12:05, 1:02:03 */
export function clock(time) {
  const seconds = Math.max(0, Math.floor(time / 1e6));
  const parts = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60];
  const [first, ...rest] = parts[0] ? parts : parts.slice(1);
  return [first, ...rest.map((part) => String(part).padStart(2, "0"))].join(":");
}

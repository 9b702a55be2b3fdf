// Plain words for backlogs and items, and the explanation of what is uncertain about them. Pure.

import { countText, isKnown, numberOf, sharesTable } from "atoll/film.js";

const isUpperBound = (count) => String(count).startsWith("≤");
const isLowerBound = (count) => String(count).startsWith("≥");
/** A lower bound of zero says nothing. */
export const isCounted = (count) => isKnown(count) && count !== "≥0";

export const plural = (count, noun) => `${countText(count)} ${noun}${count === 1 ? "" : "s"}`;

/** "12", "about 130" for an upper bound, "at least 12" for a lower bound, or "unknown". */
export function amountText(count) {
  if (!isCounted(count)) return "unknown";
  const number = numberOf(count);
  if (isUpperBound(count)) return `about ${countText(Number(number.toPrecision(2)))}`;
  return `${isLowerBound(count) ? "at least " : ""}${countText(number)}`;
}

/** "about 130 writes waiting for us-east-1"; without a destination, "… waiting to replicate". */
export function waitingText(count, destination) {
  const amount = isCounted(count) ? amountText(count) : "an unknown number of";
  return `${amount} ${numberOf(count) === 1 ? "write" : "writes"} waiting ${destination ? `for ${destination}` : "to replicate"}`;
}

/** Explains why the backlog of one direction of a link is uncertain; empty if it is exact. */
export function uncertainty(film, moment, way) {
  const count = moment?.behind?.[way];
  if (typeof count === "number" || !sharesTable(moment, way)) return "";
  const [from, to] = film.ways[way].map((region) => film.regions[region].name);
  if (!isCounted(count)) return `${from} has not reported its backlog for ${to}, so it may hold writes that ${to} lacks.`;
  const writes = plural(numberOf(count), "write");
  return isUpperBound(count)
    ? `At most ${writes} from ${from}: ${to} has not confirmed them, but may have received some.`
    : `${to} lacks ${writes} that ${from} last reported. ${from} may have accepted more since.`;
}

/**
 * Sums the backlogs of these directions: `{count, destination, explanation}`, where the destination is set if there is
 * only one. A region's queues all end with its latest writes, so the longest of them contains the others.
 */
export function backlog(film, moment, ways = film.ways.map((_, way) => way)) {
  const used = ways.filter((way) => sharesTable(moment, way));
  const counts = used.map((way) => moment?.behind?.[way]);
  const waiting = used.filter((_, i) => numberOf(counts[i]) > 0);
  const longest = (region) =>
    Math.max(0, ...waiting.filter((way) => film.ways[way][0] === region).map((way) => numberOf(moment.behind[way])));
  const sum = film.regions.reduce((total, _, region) => total + longest(region), 0);
  const isExact = counts.every((count) => typeof count === "number");
  const destinations = new Set(waiting.map((way) => film.regions[film.ways[way][1]].name));
  return {
    count: isExact ? sum : `${sum > 0 && counts.some(isUpperBound) ? "≤" : "≥"}${sum}`,
    destination: destinations.size === 1 ? [...destinations][0] : null,
    explanation: used.map((way) => uncertainty(film, moment, way)).filter(Boolean).slice(0, 6).join("\n"),
  };
}

const attributeMax = 60;

/** Attributes in DynamoDB JSON as one line, such as "id=page hits=3". */
export function attributesText(attributes) {
  return attributes.map(([name, typed]) => {
    const [value] = Object.values(typed);
    const text = "NULL" in typed ? "null" : typeof value === "object" ? JSON.stringify(value) : String(value);
    return `${name}=${text.length > attributeMax ? `${text.slice(0, attributeMax)}…` : text}`;
  }).join(" ");
}

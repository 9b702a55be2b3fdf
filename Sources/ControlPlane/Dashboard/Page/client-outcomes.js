// How the clients' requests ended in one sample of the timeline. Pure.

import { countText, isKnown } from "atoll/film.js";

export const closedPortNote = "A region's port is closed, so more requests may fail than Atoll can count.";

/** The rate of the router's calls that fail in a region. */
export const failedCallsOf = (moment, region) =>
  (moment?.application?.router?.flows ?? []).reduce((sum, { to, failures }) => sum + (to === region ? failures : 0), 0);

/** A region's rates, or null if they are unknown. With `isPartial`, more requests may have failed. */
export function outcomesOf(moment, region) {
  const [reads, writes, errors] = ["reads", "writes", "errors"].map((name) => moment?.[name]?.[region]);
  if (!isKnown(reads) || !isKnown(writes)) return null;
  // Simulations and older recordings do not count rejections separately.
  return {
    succeeded: moment.succeeded?.[region] ?? reads + writes, rejected: moment.rejected?.[region] ?? 0,
    // A dead copy fails its customers without sending a request. A sum would count other failures twice.
    errors: Math.max(errors ?? 0, failedCallsOf(moment, region)),
    isPartial: !isKnown(errors) || Boolean(moment.portClosed?.[region]),
  };
}

/** The rates of all regions together, or null if those of any region are unknown. */
export function totalOutcomes(film, moment) {
  const all = film.regions.map((_, region) => outcomesOf(moment, region));
  if (!all.every(isKnown)) return null;
  const sum = (name) => all.reduce((total, each) => total + each[name], 0);
  return { succeeded: sum("succeeded"), rejected: sum("rejected"), errors: sum("errors"), isPartial: all.some((each) => each.isPartial) };
}

/** "12", or for a lower bound "12+"; a lower bound of zero is unknown. */
export const rateText = (rate, isPartial) => !isPartial ? countText(rate) : rate > 0 ? `${countText(rate)}+` : "unknown";

/** The share that succeeded, rounded down so that 100% means all. */
export function successText(outcomes) {
  if (!outcomes) return "unknown";
  const { succeeded, rejected, errors, isPartial } = outcomes;
  const total = succeeded + rejected + errors;
  if (isPartial && (succeeded > 0 || total === 0)) return "unknown";
  return total === 0 ? "idle" : `${Math.floor(100 * succeeded / total)}%`;
}

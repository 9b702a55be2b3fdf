// What can be done to a line, a region or a node, as requests to the cluster; and how a fault is shown with its proof.

import { make } from "atoll/elements.js";
import { clock, faultsOfLine } from "atoll/state.js";

const ofLine = (a, b) => [
  ["Cut", "network partition", { kind: "partition", a, b }],
  ["Slow", "200 ms more each way", { kind: "slow", a, b, latencyUs: 200_000 }],
  ["Lossy", "10% loss, with retransmission", { kind: "slow", a, b, lossPpm: 100_000 }],
  ["Pause replication", "deliver by hand", { kind: "pause-replication", a, b }],
];
const ofRegion = (region) => [
  ["Dead", "all its processes are killed", { kind: "region-down", region, shape: "dead" }],
  ["Cut", "running, but unreachable", { kind: "region-down", region, shape: "cut" }],
  ["Silent", "accepts connections, never responds", { kind: "region-down", region, shape: "silent" }],
  ["Errors", "its endpoint returns 503", { kind: "endpoint", region, shape: "errors" }],
  ["Skew clocks", "2 s behind", { kind: "clock", target: region, offsetNs: -2_000_000_000 }],
];
const ofProcess = (target) => [
  ["Kill", "kill -9", { kind: "kill", target }],
  ["Freeze", "SIGSTOP", { kind: "freeze", target }],
  ["Restart", "kill -9, and start again", { kind: "restart", target }],
];
const ofNode = (target) => [
  ...ofProcess(target),
  ["Isolate", "cut from all other nodes", { kind: "partition", a: target, b: "rest" }],
  ["Skew clock", "2 s behind", { kind: "clock", target, offsetNs: -2_000_000_000 }],
  ["Slow disk", "100 ms per commit", { kind: "disk", target, shape: "slow" }],
  ["Full disk", "no space left", { kind: "disk", target, shape: "full" }],
];

/** The pauses of global indexes and streams in a region, for the first tables of `GET /v1/tables`. */
export const pauseOffers = (tables, region) => tables
  .filter(({ replicas }) => replicas.some((replica) => replica.region === region))
  .flatMap(({ name: table, indexes, stream }) => [
    ...indexes.some(({ kind }) => kind !== "local") ? [["Pause indexes", table, { kind: "pause-index", table, region }]] : [],
    ...stream ? [["Pause stream", table, { kind: "pause-stream", table, region }]] : [],
  ]).slice(0, 12);

/**
 * A target is `{line: [a, b]}`, `{region}` or `{node}`, by their places in the film; `{triggers}` are those of a region, to be
 * looked at, and `{cacheNode}` is the name of a node of DAX. `{copy, home}` is a copy of a service, and its region.
 */
export function aim(film, { line, region, node, triggers, cacheNode, copy, home }) {
  const name = (place) => film.regions[place].name;
  if (triggers !== undefined) return { title: `Functions called in ${name(triggers)}`, offers: [], touching: () => [] };
  if (copy) {
    const touches = ({ kind, processes, regions }) => kind === "region-down" ? regions.includes(home) : processes?.includes(copy);
    return { title: copy, offers: ofProcess(copy), touching: (faults) => faults.filter(touches) };
  }
  if (cacheNode) {
    const touches = ({ processes }) => processes?.includes(cacheNode);
    return { title: cacheNode, offers: ofProcess(cacheNode), touching: (faults) => faults.filter(touches) };
  }
  if (line) {
    const [a, b] = line.map(name);
    return { title: `${a} ⇄ ${b}`, offers: ofLine(a, b), touching: (faults) => faultsOfLine(faults, ...line) };
  }
  const title = node === undefined ? name(region) : film.nodes[node].name;
  const touches = (fault) => node === undefined ? fault.regions.includes(region) : fault.nodes.includes(node);
  return { title, offers: node === undefined ? ofRegion(title) : ofNode(title), touching: (faults) => faults.filter(touches) };
}

const words = {
  measuring: "active, verifying …", "in force": "active", healing: "healing …", healed: "healed",
};

const isOverAt = (fault, at) => fault.to !== null && fault.to <= at;

/** What of a fault is drawn anew when it changes; its countdown changes each second, and is text alone. */
export const faultKey = (fault, at) =>
  [fault.id, fault.state, fault.to, fault.until, fault.from > at, isOverAt(fault, at), fault.proof?.length, fault.healProof?.length].join();

/** How a fault is at a time; before its end nothing tells that it was healed. */
export function faultText(fault, at) {
  if (fault.from > at) return "";
  const isOver = isOverAt(fault, at);
  const rest = !isOver && fault.until ? `, heals in ${clock(fault.until - at)}` : "";
  return isOver ? `healed after ${clock(fault.to - fault.from)}` : `${words[fault.state === "healed" ? "in force" : fault.state]}${rest}`;
}

/** What a probe saw before and after. Only a difference proves something. */
export function makeProof({ proof = [] }, most = 3) {
  const rows = proof.slice(0, most).map(({ what, before, after, ok, isAsExpected = ok, unproved }) => {
    const change = [`${before} → `, make("b", {}, after), unproved && ` (not verified: ${unproved})`];
    const tone = unproved ? "unknown" : isAsExpected ? "held" : "broken";
    return make("li", { class: tone }, make("span", {}, what), make("span", { class: "soft" }, change));
  });
  const rest = proof.length - rows.length;
  return make("ul", { class: "proof" }, rows, rest > 0 && make("li", { class: "soft" }, `and ${rest} more like these`));
}

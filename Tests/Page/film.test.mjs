// node --test Tests/Page

import assert from "node:assert/strict";
import { test } from "node:test";
import "./modules.mjs";

const { Film, countText, lagText } = await import("atoll/film.js");
const { sentence } = await import("atoll/sentence.js");

const second = 1e6;
const moment = (at, more = {}) => ({ at: at * second, lag: [38_500, null], oldest: [0, null], ...more });
const film = (more = {}) => new Film({
  format: 1, kind: "cluster", title: "two", beganAtMs: null, end: 3 * second,
  regions: [{ name: "here" }, { name: "there" }], nodes: [], ways: [[0, 1], [1, 0]],
  moments: [1, 2, 3].map((at) => moment(at)), faults: [], events: [], experiment: null, ...more,
});

test("a moment lasts until the next one", () => {
  assert.equal(film().momentAt(0.5 * second), null);
  assert.equal(film().momentAt(2 * second).at, 2 * second);
  assert.equal(film().momentAt(2.9 * second).at, 2 * second);
  assert.equal(film({ kind: "run" }).momentAt(99 * second).at, 3 * second);
});

test("a cluster that has been silent for long is not known", () => {
  assert.equal(film().momentAt(7 * second).at, 3 * second);
  assert.equal(film().momentAt(9 * second), null);
});

test("a fault is there from its beginning until it is healed", () => {
  const faults = [{ id: "f1", from: second, to: 2 * second }, { id: "f2", from: 1.5 * second, to: null }];
  const idsAt = (time) => film({ faults }).faultsAt(time * second).map(({ id }) => id);
  assert.deepEqual(idsAt(0.9), []);
  assert.deepEqual(idsAt(1.5), ["f1", "f2"]);
  assert.deepEqual(idsAt(2), ["f2"]);
});

test("a fault that changes stays one fault, in its place by beginning", () => {
  const live = film({ faults: [{ id: "f2", from: 2 * second, to: null }] });
  live.take("fault", { id: "f1", from: second, to: null });
  live.take("fault", { id: "f2", from: 2 * second, to: 9 * second });
  assert.deepEqual(live.faults.map(({ id, to }) => [id, to]), [["f1", null], ["f2", 9 * second]]);
  assert.equal(live.end, 9 * second);
});

test("a film that is watched for a day stays small", () => {
  const live = film({ faults: [{ id: "f0", from: 0, to: second }, { id: "f1", from: 0, to: null }] });
  for (let at = 4; at < 86_400; at += 1) {
    live.take("moment", moment(at));
    live.take("event", { at: at * second, kind: "note", text: "" });
  }
  assert.ok(live.moments.length <= 602);
  assert.equal(live.events.length, 500);
  assert.deepEqual(live.faults.map(({ id }) => id), ["f1"]);
  assert.equal(live.start, live.moments[0].at);
});

test("conflict events add up to the total, even after old ones are dropped", () => {
  const live = film();
  for (let at = 1; at <= 600; at += 1) live.take("event", { at, kind: "conflict", count: 2 });
  assert.equal(live.events.length, 500);
  assert.equal(live.unlistedConflicts({ at: 600, conflicts: 1200 }), 0);
  assert.equal(live.unlistedConflicts({ at: 600, conflicts: 1207 }), 7);
});

test("a replay displays times from its report's time zero", () => {
  const replay = film({ kind: "run", origin: 2.8 * second });
  assert.deepEqual([4.9, 1.8].map((at) => replay.timeText(at * second)), ["2.1\u00a0s", "−1.0\u00a0s"]);
});

test("a reconnection begins again, and is a new version", () => {
  const live = film();
  const { version } = live;
  live.take("film", { kind: "cluster", moments: [moment(7)], end: 7 * second });
  assert.equal(live.moments.length, 1);
  assert.equal(live.end, 7 * second);
  assert.ok(live.version > version);
});

test("ways are found by their regions, and are late by what arrived or what waits unusually long", () => {
  const live = film();
  assert.equal(live.wayOf(1, 0), 1);
  assert.equal(live.wayOf(0, 0), undefined);
  assert.equal(live.wayName(1), "there → here");
  assert.equal(live.delayOf(moment(1), 0), 38_500);
  assert.equal(live.delayOf(moment(1), 1), null);
  assert.equal(live.delayOf(moment(1, { oldest: [5 * second, 0] }), 0), 5 * second);
  assert.equal(live.delayOf(moment(1, { oldest: [5 * second, 0] }), 1), 0);
  // A change waits for its confirmation when it has arrived already.
  assert.equal(live.delayOf(moment(1, { oldest: [77_000, 0] }), 0), 38_500);
});

test("unknown is never written as zero, and a bound stays one", () => {
  assert.equal(countText(null), "unknown");
  assert.equal(countText("≥1200"), "≥1,200");
  assert.equal(countText(0), "0");
  assert.equal(lagText(null), "unknown");
  assert.deepEqual([38_500, 999_900, 12.34e6, 125e6, 7320e6].map((time) => lagText(time).replaceAll("\u00a0", " ")),
    ["39 ms", "1 s", "12.3 s", "2 min 5 s", "2 h 2 min"]);
});

test("a replay opens shortly before it breaks, not where the long way to it began", () => {
  const path = [2, 8.5, 9].map((at) => ({ at: at * second, text: "", node: null }));
  const verdict = { at: 9 * second, text: "", path };
  assert.equal(film({ kind: "simulation", messages: [], verdict }).opening, 8.5 * second - 5000);
  assert.equal(film({ kind: "simulation", messages: [], verdict: { ...verdict, path: [] } }).opening, 9 * second - 5000);
  assert.equal(film({ kind: "run", faults: [{ from: 20 * second }] }).opening, 15 * second);
  assert.equal(film({ kind: "run" }).opening, 0);
});

test("a region without a majority is partly down while it leads partitions", () => {
  const states = ["dead", "dead", "leaderless", "leaderless"];
  const said = (leads) => sentence(film({
    regions: [{ name: "here" }], ways: [], nodes: states.map(() => ({ region: 0 })), moments: [{ at: second, states, leads }],
  }), second).text;
  assert.equal(said([null, null, 4, 6]), "0 of 1 regions up, here partly down.");
  assert.equal(said([null, null, 0, 0]), "0 of 1 regions up, here down.");
});

test("a region whose endpoint fails only some requests is up, while its nodes serve", () => {
  const said = (failure, ...states) => sentence(film({
    regions: [{ name: "here" }], ways: [], nodes: states.map(() => ({ region: 0 })),
    moments: [{ at: second, failures: [failure], states }],
  }), second);
  const partial = { shape: "errors", isPartial: true };
  assert.deepEqual(said(partial, "ready"), { text: "1 region up, here fails some requests.", tone: "undecided" });
  assert.equal(said(partial, "ready", "dead", "dead").text, "0 of 1 regions up, here without a majority.");
  assert.equal(said({ shape: "errors" }, "ready").tone, "broken");
  assert.equal(said({ shape: "cut" }, "ready").text, "0 of 1 regions up, here cut off.");
});

test("an earlier time has the members, samples and fault targets of that time", () => {
  const before = {
    regions: [{ name: "gone" }, { name: "here" }, { name: "there" }], nodes: [], ways: [[0, 1], [1, 2], [2, 1]],
    moments: [moment(1, { lag: [7, 38_500, null] })], faults: { f1: { regions: [0, 1], nodes: [] } },
  };
  const live = film({
    membershipChanges: [{ at: 1.5 * second, joined: [], left: ["gone"], before }], faults: [{ id: "f1", from: 0, to: null, regions: [0] }],
  });
  // The sample of the first second lasts beyond the change.
  const then = live.asOf(1.9 * second);
  assert.equal(live.asOf(2 * second), live);
  assert.equal(then.asOf(2 * second), live);
  assert.equal(then.delayOf(then.momentAt(1.9 * second), then.wayOf(0, 1)), 7);
  assert.deepEqual([then.sameWay(live, 0), live.sameWay(then, 0)], [1, undefined]);
  assert.deepEqual(live.samplesIn({ from: 0, to: 9 * second }).map(({ film }) => film.regions.length), [3, 2, 2]);
  live.take("fault", { id: "f1", from: 0, to: 3 * second, regions: [0] });
  assert.deepEqual(then.faultsAt(second).map(({ regions, to }) => [regions, to]), [[[0, 1], 3 * second]]);
  live.take("moment", moment(900));
  assert.deepEqual(live.membershipChanges, []);
});

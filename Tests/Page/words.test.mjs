// node --test Tests/Page

import assert from "node:assert/strict";
import { test } from "node:test";
import "./modules.mjs";

const { Film } = await import("atoll/film.js");
const { wayWords } = await import("atoll/line.js");
const { sentence } = await import("atoll/sentence.js");
const { missingPrerequisite, blockingCondition } = await import("atoll/demo-run.js");
const { backlog, waitingText } = await import("atoll/words.js");

const second = 1e6;
const film = (moment, faults = []) => new Film({
  kind: "run", regions: [{ name: "here" }, { name: "there" }], nodes: [{ region: 0 }, { region: 1 }], ways: [[0, 1], [1, 0]], faults,
  moments: [{ at: second, states: ["ready", "ready"], links: ["open", "open"], lag: [null, null], behind: [0, 0], oldest: [0, 0], ...moment }],
});
const words = (timeline, way) => {
  const { state, waiting } = wayWords(timeline, timeline.moments[0], way);
  return [state, waiting].filter(Boolean).join(", ").replaceAll("\u00a0", " ");
};

test("a backlog is exact, about, at least or unknown", () => {
  assert.deepEqual([1, 1234, "≤134", "≥12", "≥0", null].map((count) => waitingText(count, "there")), [
    "1 write", "1,234 writes", "about 130 writes", "at least 12 writes", "an unknown number of writes", "an unknown number of writes",
  ].map((amount) => `${amount} waiting for there`));
});

test("an outage reports the known backlog, and explains both uncertainties", () => {
  const outage = film({ states: ["ready", "dead"], behind: ["≤134", "≥0"], oldest: ["≤9000000", null] });
  const { text, explanation } = sentence(outage, second);
  assert.equal(text, "1 of 2 regions up, there down, about 130 writes waiting for there.");
  assert.match(explanation, /^At most 134 writes from here: .*\nthere has not reported its backlog for here/);
  assert.deepEqual([0, 1].map((way) => words(outage, way)), ["about 130 writes waiting for there", "backlog unknown"]);
});

test("an unknown backlog makes a total a lower bound, and never zero", () => {
  const total = (...behind) => backlog(film({ behind }), film({ behind }).moments[0]).count;
  assert.deepEqual([total(3, 4), total(3, null), total(0, null)], [7, "≥3", "≥0"]);
});

test("a healthy link shows its lag, without the changes in flight", () => {
  const healthy = film({ lag: [38_000, null], behind: [2, 0], oldest: [20_000, 0] });
  assert.deepEqual([0, 1].map((way) => words(healthy, way)), ["38 ms lag", "caught up"]);
});

test("a link without a table has no lag", () => {
  const unused = film({ links: ["no table", "no table"] });
  assert.equal(unused.delayOf(unused.moments[0], 0), null);
  assert.equal(words(unused, 0), "no shared table");
});

test("a faulted link without a table has no lag either", () => {
  const slow = film({ links: ["slow", "no table"], unshared: [0] });
  assert.equal(slow.delayOf(slow.moments[0], 0), null);
  assert.equal(words(slow, 0), "slow, no shared table");
  assert.equal(sentence(slow, second).text, "2 regions up, no global tables.");
});

test("a pause of some keys is not called a cut", () => {
  const fault = { id: "f1", kind: "pause-replication", regions: [0, 1], from: 0, to: null };
  const paused = film({ links: ["partly cut", "partly cut"], behind: [2, 0] }, [fault]);
  assert.equal(words(paused, 0), "partly paused, 2 writes waiting for there");
  assert.equal(sentence(paused, second).text, "2 regions up, replication partly paused, 2 writes waiting for there.");
});

test("a repeating fault is shown between its occurrences, and not after the last", () => {
  const flapping = film({}, [{ id: "f1", from: 0, to: second }, { id: "f1.2", from: 3 * second, to: 4 * second }]);
  const idsAt = (time) => flapping.repeatingAt(time * second).map(({ id }) => id);
  assert.deepEqual([0.5, 2, 3.5, 5].map(idsAt), [[], ["f1"], [], []]);
  flapping.listed = [{ id: "f1", everyMs: 3000 }];
  assert.deepEqual(idsAt(5), ["f1.2"]);
});

test("a demo names what the cluster lacks", () => {
  assert.equal(blockingCondition({ regions: 2 }, film({})), null);
  assert.deepEqual(missingPrerequisite({ regions: 3 }, film({}), "off"),
    { text: "Needs 3 regions; this cluster has 2.", command: "atoll up --regions 3" });
  assert.equal(blockingCondition({ regions: 2 }, film({ states: ["ready", "dead"] })), "Needs there to be up.");
  assert.equal(blockingCondition({ regions: 1 }, film({ states: ["ready", "dead"] })), null);
});

// node --test Tests/Page

import assert from "node:assert/strict";
import { test } from "node:test";
import "./modules.mjs";

const { outcomesOf, successText, totalOutcomes } = await import("atoll/client-outcomes.js");
const { Film } = await import("atoll/film.js");
const { arcBetween, clientsIn } = await import("atoll/load-clients.js");
const { strandedWords } = await import("atoll/stranded.js");

const film = new Film({ kind: "run", regions: [{ name: "here" }, { name: "there" }] });
const success = (columns) => successText(outcomesOf({ reads: [0], writes: [0], errors: [0], ...columns }, 0));

test("100% means that every request succeeded", () => {
  assert.equal(success({ writes: [999] }), "100%");
  assert.equal(success({ writes: [999], errors: [1] }), "99%");
  assert.equal(success({ writes: [10], succeeded: [0], rejected: [10] }), "0%");
  assert.equal(success({}), "idle");
});

test("at a closed port, only a total failure is known", () => {
  assert.equal(success({ errors: [5], portClosed: [true] }), "0%");
  assert.equal(success({ errors: [5], writes: [5], portClosed: [true] }), "unknown");
  assert.equal(success({ errors: [null], portClosed: [true] }), "unknown");
});

test("one unknown region makes the total unknown", () => {
  assert.equal(totalOutcomes(film, { reads: [1, null], writes: [1, null], errors: [0, null] }), null);
});

test("stranded writes are never shown as zero", () => {
  const amounts = [7, 0, null].map((writes) => strandedWords(film, { region: 0, writes, knownAt: 0 }).amount);
  assert.deepEqual(amounts, ["7 writes", "none known", "unknown"]);
});

test("clients that have moved appear in both regions, and an unknown target stays unknown", () => {
  const clients = [{ region: "a", servedBy: "b" }, { region: "b", servedBy: "b" }, { region: "c" }];
  const rows = ["a", "b", "c", "d"].map((name) => clientsIn({ clients }, name).map(({ text }) => text));
  assert.deepEqual(rows, [["clients → b"], ["clients", "from a"], ["clients → unknown"], []]);
});

test("the arrow of a move passes the link's label on the outside, in both directions", () => {
  const [left, right] = [100, 700].map((x) => ({ x, y: 80, width: 200, height: 160 }));
  for (const [from, to] of [[left, right], [right, left]]) {
    const points = arcBetween(from, to, { width: 200, height: 60 }, { x: 400, y: 300 });
    assert.ok(Math.abs(points.at(-1)[0] - to.x) < 110);
    assert.ok(points.every(([x, y]) => x > 200 && x < 600 && (Math.abs(x - 400) > 100 || y < 50)));
  }
});

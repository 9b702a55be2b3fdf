// node --test Tests/Page

import assert from "node:assert/strict";
import { test } from "node:test";
import "./modules.mjs";

const { outcomesOf, successText, totalOutcomes } = await import("atoll/client-outcomes.js");
const { Film } = await import("atoll/film.js");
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

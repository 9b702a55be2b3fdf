// node --test Tests/Page

import assert from "node:assert/strict";
import { test } from "node:test";
import "./modules.mjs";

// Its elements are not made here.
const { linesOf, triggerState, troubleOf } = await import("atoll/triggers.js");

const trigger = (more = {}) => ({ region: 0, table: "orders", function: "mailer", enabled: true, oldest: 0, taken: 0, error: null, ...more });
const wordOf = (more) => triggerState(trigger(more)).word.replaceAll("\u00a0", " ");

test("unknown is not up to date", () => {
  assert.equal(wordOf({ oldest: null }), "unknown");
  assert.equal(wordOf({ oldest: 0 }), "up to date");
  assert.equal(wordOf({ oldest: 0.3e6 }), "300 ms behind");
  assert.equal(wordOf({ enabled: false }), "disabled");
});

test("a function that fails is in trouble, also where some partition is unknown", () => {
  const failing = trigger({ oldest: null, error: "KeyError: 'price'" });
  assert.deepEqual(triggerState(failing), { word: "blocked: KeyError: 'price'", tone: "broken" });
  assert.equal(troubleOf({ triggers: [trigger(), failing] }), "mailer failing on changes to orders");
  assert.equal(troubleOf({ triggers: [failing, failing] }), "2 functions failing");
  assert.equal(troubleOf({}), null);
});

test("a box has lines for its own triggers, and not for too many", () => {
  assert.equal(linesOf({ triggers: [trigger(), trigger({ region: 1 })] }, 0), 1);
  assert.equal(linesOf({ triggers: Array(9).fill(trigger()) }, 0), 3);
  assert.equal(linesOf(null, 0), 0);
});

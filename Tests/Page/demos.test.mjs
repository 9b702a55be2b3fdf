// node --test Tests/Page

import assert from "node:assert/strict";
import { test } from "node:test";
import "./modules.mjs";

const { ActionRunner } = await import("atoll/demo-actions.js");
const { fill } = await import("atoll/demo-scope.js");

test("a path maps over lists, filters them and sums them", () => {
  const scope = { who: "b", items: [{ id: { S: "a" }, n: "1" }, { id: { S: "b" }, n: "2" }] };
  const template = { sum: "$items.n.sum()", one: "$items.id/S={who}.0.n", no: "$absent.count()" };
  assert.deepEqual(fill(template, scope), { sum: 3, one: "2" });
});

test("a check fails on a wrong value, and on an absent one", async () => {
  for (const action of [
    { value: 1, is: 2 }, { value: 1, isNot: 1 }, { value: 1, above: 1 }, { value: 1, below: 1 },
    { value: "$absent", isNot: 1 }, { value: 1, isNot: "$absent" }, { value: "$absent", is: [] },
  ]) await assert.rejects(new ActionRunner({}).run([action], {}), /the demo expects/);
});

test("a wait logs its last attempt, and an undo request is sent once", async () => {
  const sent = [];
  const runner = new ActionRunner({}, async (method, target) => sent.push(`${method} ${target}`));
  const action = { http: "GET /", is: 2, waits: true, log: "{it}", undo: { http: "DELETE /{it}" } };
  assert.deepEqual((await runner.run([action, { revert: "all" }], {})).log, ["2"]);
  runner.abandon();
  assert.deepEqual(sent, ["GET /", "GET /", "DELETE /2"]);
});

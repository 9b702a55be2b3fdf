// node --test Tests/Page

import assert from "node:assert/strict";
import { test } from "node:test";
import "./modules.mjs";

const { describeRoles, describeSteps, pointsOf, spread, stepsOf } = await import("atoll/ring-model.js");

const node = (name, ...points) => ({ name: `here-${name}`, zone: name[0], points });
const points = pointsOf([node("a", "10", "30", "f0"), node("a2", "20"), node("b", "40", "50"), node("c", "60")]);
function words(position, replicas) {
  const walk = { position, replicas: Object.entries(replicas).map(([name, point]) => ({ node: `here-${name}`, point })) };
  return describeSteps(stepsOf(points, walk), "here");
}

test("a walk passes the top of the ring, and names the zones that it skips", () => {
  assert.deepEqual(words("e0", { a: "f0", b: "40", c: "60" }),
    ["take a (zone a)", "skip 3 points (zone a is used)", "take b (zone b)", "skip b (zone b is used)", "take c (zone c)"]);
  assert.deepEqual(words("f8", { a: "10" }), ["take a (zone a)"]);
});

test("a walk takes a zone again if there are too few", () => {
  assert.equal(words("10", { a: "10", b: "40", c: "60", a2: "20" })[1], "take a2 (zone a again, for lack of zones)");
});

test("a node that is down is no follower", () => {
  const nodes = [["a", "dead"], ["b", "up"], ["c", "up"], ["d", "frozen"]].map(([name, state]) => ({ name: `here-${name}`, state }));
  const partition = { nodes: ["here-a", "here-b", "here-c"], leader: "here-c" };
  assert.equal(describeRoles(partition, nodes, "here"), "leader c, follower b, a is dead");
});

test("labels move apart only where they overlap, and stay within bounds", () => {
  assert.deepEqual(spread([0, 1, 50, 52, 80, 99, 100], 10, 0, 100), [0, 10, 46, 56, 80, 90, 100]);
});

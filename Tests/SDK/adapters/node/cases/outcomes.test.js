const assert = require("node:assert");
const { after, before, describe, it } = require("../test/support");
const styles = require("./styles");

describe("outcome", () => {
  it("twin", () => {});
  it("twin", () => assert.fail("wrong"));
  it.skip("skipped", () => {});
  it("raises", () => styles.raising());
});

describe("outcome of setup", () => {
  before(() => assert.fail("no setup"));
  it("never runs", () => {});
});

describe("outcome of teardown", () => {
  after(() => assert.fail("no teardown"));
  it("passes", () => {});
});

describe("calls", () => {
  it("in every style", async () => {
    for (const style of [styles.awaiting, styles.chaining, styles.parallel]) {
      for (const value of [1, 2]) await style(value);
      await Promise.all([3, 4].map((value) => style(value)));
    }
    await new Promise((resolve) => styles.callback(() => styles.callback(resolve)));
  });
});

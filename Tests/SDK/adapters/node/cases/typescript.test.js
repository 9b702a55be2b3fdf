const { describe, it, useTable } = require("../test/support");
const { like } = require("./likes.ts");

describe("TypeScript", () => {
  useTable();
  it("likes", () => like("post"));
});

import { countView } from "../bug/views.js";
import { describe, it, useTable } from "../test/support.js";

describe("ES module", () => {
  useTable();
  it("views", () => countView("home"));
});

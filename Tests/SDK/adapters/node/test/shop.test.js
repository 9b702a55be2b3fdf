const assert = require("node:assert");
const { describe, get, it, put, useTable } = require("./support");

const program = (name) => require(`../${process.env.VARIANT ?? "bug"}/${name}`);

describe("shop", () => {
  useTable();

  it("views", async () => {
    for (const view of ["a", "b"]) await program("views").countView("home", view);
    assert.ok(await get("home"));
  });

  it("orders", async () => {
    for (const id of ["order-a", "order-b", "order-c"]) await put({ id, buyer: "ann" });
    assert.equal((await program("orders").ordersOf("ann")).length, 3);
  });

  it("profile", async () => {
    await put({ id: "ann", email: "old@example.com" });
    const profile = await program("profile").changeEmail("ann", "new@example.com");
    assert.equal(profile.email, "new@example.com");
  });

  it("seats", async () => {
    const results = [];
    for (const guest of ["ann", "bob"]) results.push(await program("seats").book("aisle", guest));
    assert.deepEqual(results, [true, false]);
  });

  it("payments", async () => {
    await program("payments").recordPayment("payment", "invoice");
    assert.equal((await get("invoice")).isPaid, true);
  });
});

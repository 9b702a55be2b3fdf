// node --test Tests/Page

import assert from "node:assert/strict";
import { test } from "node:test";
import "./modules.mjs";

const { cacheTrouble, clustersOf, hitText, staleState } = await import("atoll/caches.js");

const film = { regions: [{ name: "us-east-1" }, { name: "eu-west-1" }] };
const cache = (more = {}) => ({ region: 1, nodes: ["eu-west-1-dax-a"], states: ["primary"], compared: 40, stale: 0, left: null, ...more });

test("unknown is neither fresh nor idle", () => {
  assert.equal(staleState(cache({ stale: null, compared: null })).tone, "unknown");
  assert.equal(staleState(cache()).word, "0 of the 40 recently used are stale");
  assert.equal(hitText({ hits: null, misses: null }), "hits unknown");
  assert.equal(hitText({ hits: 0, misses: 0 }), "no reads");
  assert.equal(hitText({ hits: 999, misses: 1 }), "99\u00a0% hits");
});

test("the sentence tells for how long what is stale is served", () => {
  const said = (...caches) => cacheTrouble(film, { caches });
  assert.equal(said(cache()), null);
  assert.equal(said(cache({ stale: 2, left: 252e6 })), "DAX in eu-west-1 serves stale items for another 4:12");
  assert.equal(said(cache({ stale: 2, left: 252e6 }), cache({ stale: 1 })), "2 caches serve stale items until evicted");
  assert.equal(said(cache({ states: ["dead"] })), "eu-west-1-dax-a dead");
});

test("films from before DAX have none", () => {
  assert.equal(cacheTrouble(film, {}), null);
  assert.equal(clustersOf(undefined, 0), 0);
});

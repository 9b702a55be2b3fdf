// Waits for 20 s in each of the ways of Node.js, and prints the way's name.
const { once } = require("events");
const { spawnSync } = require("child_process");
const http = require("http");
const timers = require("timers/promises");
const { Worker } = require("worker_threads");
const { DynamoDB } = require("aws-sdk");

const endpoint = `http://127.0.0.1:${process.argv[2]}/`;
const client = new DynamoDB({ endpoint, maxRetries: 0, httpOptions: { timeout: 20000 } });
const waits = {
  start: () => fetch("data:,"),
  setTimeout: () => timers.setTimeout(20000),
  atomics: () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20000),
  worker: () => once(new Worker("setTimeout(() => {}, 20000)", { eval: true }), "exit"),
  child: () => spawnSync("sleep", ["99"], { timeout: 20000 }),
  http: () => once(http.get(endpoint, { timeout: 20000 }), "timeout"),
  fetch: () => fetch(endpoint, { signal: AbortSignal.timeout(20000) }).catch(() => {}),
  SDK: () => client.listTables().promise().catch(() => {}),
};

(async () => {
  for (const [name, wait] of Object.entries(waits)) {
    await wait();
    console.log(name);
  }
  process.exit(0);
})();

// Runs a Node.js handler with Lambda's Runtime API.
"use strict";

const fs = require("fs");
const http = require("http");
const path = require("path");
const { pathToFileURL } = require("url");

const environment = process.env;
const agent = new http.Agent({ keepAlive: true, maxSockets: 1 });
// Tracing libraries replace this function, and must not see the runtime's own requests.
const request = http.request;
// The path that reports an error of the current phase.
let errorPath = "init/error";

function call(method, target, body) {
  const url = `http://${environment.AWS_LAMBDA_RUNTIME_API}/2018-06-01/runtime/${target}`;
  return new Promise((resolve, reject) => {
    request(url, { method, agent }, (response) => {
      const chunks = [];
      response.on("data", (chunk) => chunks.push(chunk));
      response.on("end", () => resolve({ headers: response.headers, body: Buffer.concat(chunks) }));
    }).on("error", reject).end(body);
  });
}

function reportError(error, type) {
  console.error(error);
  const isError = error instanceof Error;
  return call("POST", errorPath, JSON.stringify({
    errorType: type || (isError ? error.name : typeof error),
    errorMessage: isError ? error.message : String(error),
  }));
}

function namedError(name, message) {
  return Object.assign(new Error(message), { name });
}

async function loadHandler() {
  const [file, ...names] = path.basename(environment._HANDLER).split(".");
  const base = path.resolve(environment.LAMBDA_TASK_ROOT, path.dirname(environment._HANDLER), file);
  const found = [".js", ".mjs", ".cjs", "/index.js"].map((end) => base + end).find(fs.existsSync);
  if (!found) {
    const hint = fs.existsSync(`${base}.ts`) ? "; compile its TypeScript first" : "";
    throw namedError("Runtime.ImportModuleError", `there is no ${base}.js${hint}`);
  }
  const loaded = await import(pathToFileURL(found));
  // The default export of a CommonJS module has all its exports.
  const handler = [loaded, loaded.default]
    .map((root) => names.reduce((object, name) => object && object[name], root))
    .find((value) => typeof value === "function");
  if (handler) return handler;
  const message = `${environment._HANDLER} is not an exported function`;
  throw namedError("Runtime.HandlerNotFound", message);
}

function invoke(handler, event, headers) {
  return new Promise((resolve, reject) => {
    const done = (error, result) =>
      (error === null || error === undefined ? resolve(result) : reject(error));
    const context = {
      awsRequestId: headers["lambda-runtime-aws-request-id"],
      invokedFunctionArn: headers["lambda-runtime-invoked-function-arn"],
      functionName: environment.AWS_LAMBDA_FUNCTION_NAME,
      functionVersion: environment.AWS_LAMBDA_FUNCTION_VERSION,
      memoryLimitInMB: environment.AWS_LAMBDA_FUNCTION_MEMORY_SIZE,
      logGroupName: environment.AWS_LAMBDA_LOG_GROUP_NAME,
      logStreamName: environment.AWS_LAMBDA_LOG_STREAM_NAME,
      callbackWaitsForEmptyEventLoop: true,
      getRemainingTimeInMillis: () => Number(headers["lambda-runtime-deadline-ms"]) - Date.now(),
      done,
      succeed: resolve,
      fail: reject,
    };
    // A handler that returns no promise and never calls back ends with its event loop.
    process.removeAllListeners("beforeExit");
    process.once("beforeExit", () => resolve(null));
    const result = handler(event, context, done);
    if (result && typeof result.then === "function") result.then(resolve, reject);
  });
}

async function serve() {
  const handler = await loadHandler();
  for (;;) {
    const { headers, body } = await call("GET", "invocation/next");
    const prefix = `invocation/${headers["lambda-runtime-aws-request-id"]}/`;
    errorPath = `${prefix}error`;
    environment._X_AMZN_TRACE_ID = headers["lambda-runtime-trace-id"];
    let result;
    try {
      result = JSON.stringify(await invoke(handler, JSON.parse(body), headers)) || "null";
    } catch (error) {
      await reportError(error);
      continue;
    }
    await call("POST", `${prefix}response`, result);
  }
}

serve().catch((error) => {
  const isMissing = /MODULE_NOT_FOUND$/.test(error && error.code);
  return reportError(error, isMissing && "Runtime.ImportModuleError")
    .finally(() => process.exit(1));
});

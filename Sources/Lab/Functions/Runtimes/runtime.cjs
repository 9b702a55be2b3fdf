// Runs a Node.js handler with Lambda's Runtime API.
"use strict";

const fs = require("fs");
const http = require("http");
const Module = require("module");
const path = require("path");
const { pathToFileURL } = require("url");
const vm = require("vm");

const environment = process.env;
const agent = new http.Agent({ keepAlive: true, maxSockets: 1 });
// Tracing libraries replace this function, and must not see the runtime's own requests.
const request = http.request;
// The path that reports an error of the current phase.
let errorPath = "init/error";
// The action for the moment at which the event loop is empty.
let onEmptyLoop = () => {};
process.on("beforeExit", () => onEmptyLoop());

const STREAMING = Symbol.for("aws.lambda.runtime.handler.streaming");
globalThis.awslambda = {
  streamifyResponse: (handler) => Object.assign(handler, { [STREAMING]: "response" }),
  HttpResponseStream: { from: (stream) => stream },
};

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

function findPackage(folder) {
  const file = path.join(folder, "package.json");
  if (fs.existsSync(file)) return file;
  return folder === path.dirname(folder) ? undefined : findPackage(path.dirname(folder));
}

// Only the code's folder is deployed, so a package.json above it cannot make CommonJS a module.
// Returns a test for the files that this concerns.
function ignoreOuterPackage(root) {
  const outer = findPackage(root);
  const isModule = () => /"type"\s*:\s*"module"/.test(fs.readFileSync(outer, "utf8"));
  if (!outer || path.dirname(outer) === root || !isModule()) return () => false;
  const isCommonJS = (file) => {
    if (!file.endsWith(".js") || findPackage(path.dirname(file)) !== outer) return false;
    try {
      return Boolean(vm.compileFunction(fs.readFileSync(file, "utf8").replace(/^#!/, "//")));
    } catch {
      return false;
    }
  };
  const load = Module._extensions[".js"];
  Module._extensions[".js"] = (module, file) =>
    (isCommonJS(file) ? module._compile(fs.readFileSync(file, "utf8"), file) : load(module, file));
  return isCommonJS;
}

function findModule(root, name) {
  const base = path.resolve(root, path.dirname(environment._HANDLER), name);
  const found = [".js", ".mjs", ".cjs", "/index.js"].map((end) => base + end).find(fs.existsSync);
  if (found) return found;
  try {
    // A handler may be in a dependency or a layer.
    return require.resolve(path.join(path.dirname(environment._HANDLER), name), { paths: [root] });
  } catch {
    const hint = fs.existsSync(`${base}.ts`) ? "; compile its TypeScript first" : "";
    throw namedError("Runtime.ImportModuleError", `there is no ${base}.js${hint}`);
  }
}

async function loadHandler() {
  const [file, ...names] = path.basename(environment._HANDLER).split(".");
  const root = fs.realpathSync(environment.LAMBDA_TASK_ROOT);
  const found = findModule(root, file);
  const isCommonJS = ignoreOuterPackage(root);
  const loaded = isCommonJS(found) ? require(found) : await import(pathToFileURL(found));
  // The default export of a CommonJS module has all its exports.
  const handler = [loaded, loaded.default]
    .map((top) => names.reduce((object, name) => object && object[name], top))
    .find((value) => typeof value === "function");
  if (handler && handler[STREAMING]) {
    throw namedError("Runtime.Unsupported", "Atoll does not run a streaming handler");
  }
  if (handler) return handler;
  const message = `${environment._HANDLER} is not an exported function`;
  throw namedError("Runtime.HandlerNotFound", message);
}

function invoke(handler, event, headers) {
  return new Promise((resolve, reject) => {
    // Only the first of these calls counts.
    let hasResult = false;
    const finish = (error, result, waits) => {
      if (hasResult) return;
      hasResult = true;
      if (error !== null && error !== undefined) reject(error);
      else if (waits) onEmptyLoop = () => resolve(result);
      else resolve(result);
    };
    const succeed = (result) => finish(null, result);
    const fail = (error) => finish(error ?? "handled");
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
      done: (error, result) => finish(error, result),
      succeed,
      fail,
    };
    const callback = (error, result) =>
      finish(error, result, context.callbackWaitsForEmptyEventLoop);
    onEmptyLoop = () => (handler.constructor.name === "AsyncFunction"
      ? fail(namedError("Runtime.NodeJsExit", "the handler's promise never settled"))
      : succeed(null));
    try {
      const result = handler(event, context, callback);
      if (result && typeof result.then === "function") result.then(succeed, fail);
    } catch (error) {
      fail(error);
    }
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

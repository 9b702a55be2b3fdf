// Keeps a Node.js function on this machine, and finds the files of its layers.
//
// Node.js ignores the proxy variables, and older AWS SDKs ignore the endpoint variables.
"use strict";

const fs = require("fs");
const http = require("http");
const https = require("https");
const Module = require("module");
const net = require("net");
const { pathToFileURL } = require("url");

const environment = process.env;
const runtime = new URL(`http://${environment.AWS_LAMBDA_RUNTIME_API}`);
const { request: sendPlain } = http;
const { request: sendSecure } = https;
// The first labels of AWS's hosts that differ from the names of their endpoint variables.
const VARIABLES = { streams: "DYNAMODB_STREAMS", monitoring: "CLOUDWATCH" };

// Sends a request for an AWS host to the endpoint that a current SDK would use.
https.request = function request(options, ...rest) {
  const host = (options && !(options instanceof URL) && (options.hostname || options.host)) || "";
  if (!/\.amazonaws\.com$/.test(host)) return sendSecure.call(this, options, ...rest);
  const label = /(^|\.)s3[.-]/.test(host) ? "s3" : host.split(".")[0];
  const variable = `AWS_ENDPOINT_URL_${VARIABLES[label] || label.toUpperCase().replace(/-/g, "_")}`;
  const { protocol, hostname, port } = new URL(environment[variable] || runtime);
  const send = protocol === "https:" ? sendSecure : sendPlain;
  return send({ ...options, protocol, host: hostname, hostname, port, agent: undefined }, ...rest);
};

// Fails a connection to any other host, and reports it as a proxied request would.
const { connect } = net.Socket.prototype;
const isProxied = environment.HTTPS_PROXY === runtime.origin;
const exempt = [environment.no_proxy, environment.NO_PROXY].join(",").split(",")
  .map((name) => name.trim().replace(/^\./, "").replace(/^([^:]*):\d+$/, "$1").toLowerCase())
  .filter(Boolean);

function isAllowed(host) {
  if (/^(localhost|127\.0\.0\.1|::1?|0\.0\.0\.0)$/.test(host)) return true;
  if (/\.amazonaws\.com\.?$/.test(host)) return false;
  return !isProxied || exempt.some((name) => name === "*" || `.${host}`.endsWith(`.${name}`));
}

net.Socket.prototype.connect = function guardedConnect(...given) {
  const [first, second] = Array.isArray(given[0]) ? given[0] : given;
  const named = typeof first === "object" ? first && first.host : second;
  const host = (typeof named === "string" && named) || "localhost";
  if (isAllowed(host.toLowerCase())) return connect.apply(this, given);
  const fail = () => this.destroy(new Error(`Atoll does not let a function connect to ${host}`));
  this.connecting = true;
  const path = encodeURI(host);
  sendPlain({ host: runtime.hostname, port: runtime.port, method: "CONNECT", path })
    .on("connect", (response, socket) => {
      socket.destroy();
      fail();
    })
    .on("error", fail)
    .end();
  return this;
};

// Lambda unpacks all layers into /opt.
const layers = (environment.ATOLL_LAYERS || "").split(":").filter(Boolean);
const resolveFilename = Module._resolveFilename;
Module._resolveFilename = function resolveInLayers(name, ...rest) {
  const candidates = name.startsWith("/opt/")
    ? layers.flatMap((layer) => [layer + name.slice(4), layer + name.replace(/^\/opt\/nodejs/, "")])
    : [];
  const exists = (file) => ["", ".js", ".json"].some((end) => fs.existsSync(file + end));
  const found = candidates.find(exists);
  return resolveFilename.call(this, found || name, ...rest);
};

// An import ignores NODE_PATH and the function above, but not on Lambda.
if (layers.length > 0 && Module.register && require("worker_threads").isMainThread) {
  Module.register(pathToFileURL(`${__dirname}/layer_imports.mjs`));
}

Module.syncBuiltinESMExports();

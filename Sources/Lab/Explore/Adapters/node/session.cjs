// The runner's side of Sources/Lab/Explore/README.md.
"use strict";

const { post } = require("./channel.cjs");
const { stopTracking } = require("./context.cjs");
const { relativePath } = require("./frames.cjs");

/** @typedef {import("./file-run.cjs").Job} Job */
/** @typedef {import("./file-run.cjs").Report} Report */

const PROTOCOL = 2;

/** Keeps the processes that this one starts from acting as runners. */
function hideProtocol(url) {
  process.env.ATOLL_EXPLORE = url.origin;
}

/** @returns {string} A regular expression that matches only this text. */
function exactPattern(text) {
  return `^${text.replace(/[\\^$.*+?()[\]{}|/]/g, "\\$&")}$`;
}

class Session {
  /**
   * @param {URL} url
   * @param {string} runner
   * @param {(titles: string[]) => string[]} filter The runner's arguments that select a test.
   */
  constructor(url, runner, filter) {
    this.url = url.href;
    this.runner = runner;
    this.filter = filter;
    this.units = new Map();
    this.tests = [];
    this.files = {};
    this.brokenFiles = 0;
    this.result = undefined;
    hideProtocol(url);
    stopTracking();
  }

  /**
   * @param {Report} listing The tests of one file.
   * @param {unknown} handle What the runner needs to run that file.
   */
  add({ file, tests, result }, handle) {
    if (result.failure) {
      this.brokenFiles += 1;
      process.stderr.write(`atoll: cannot load ${file}: ${result.failure.text}\n`);
      return;
    }
    if (tests.length === 0) return;
    const path = relativePath(file);
    const whole = this.addUnit(path, handle);
    if (process.env.ATOLL_UNIT === "file") {
      this.tests.push(whole);
      return;
    }
    this.files[whole] = tests.map((test) => this.addUnit(path, handle, test));
    this.tests = this.tests.concat(this.files[whole]);
  }

  /** @returns {string} The ID of the test, or of the whole file if there is no `test`. */
  addUnit(path, handle, test) {
    const name = test ? `${path}::${test.name}` : path;
    // Several projects of one configuration can share a file.
    let id = name;
    for (let copy = 2; this.units.has(id); copy++) id = `${name} [${copy}]`;
    const rerun = [...(test ? this.filter(test.titles) : []), path];
    this.units.set(id, { handle, rerun, job: { url: this.url, test } });
    return id;
  }

  /**
   * Yields the explorer's orders. The caller sets `result` after each.
   * @returns {Generator<{handle: any, job: Job}>}
   */
  *trials() {
    const { url, runner, brokenFiles, units, tests, files } = this;
    let order = post(url, { protocol: PROTOCOL, runner, brokenFiles, tests, files });
    while (order.test) {
      const unit = units.get(order.test);
      const message = "a new process collected other tests";
      this.result = { failure: { message, isRaisedByProgram: false } };
      post(url, { phase: "setup" });
      if (unit) yield unit;
      order = post(url, { ...this.result, rerun: unit?.rerun });
    }
  }
}

module.exports = { Session, exactPattern, hideProtocol };

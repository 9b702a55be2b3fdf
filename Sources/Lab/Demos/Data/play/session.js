// The page's place in a play: it moves through time, sends actions, and tells the views when a frame has arrived.
// Playground+Frames.swift defines a frame. Times are virtual microseconds since the setup.

import { request } from "atoll/live.js";

/** At normal speed, the page asks for this much real time at once, and animates it. */
const stretchMs = 100;
/** In slow motion, each hop of a message takes this long. */
const hopMs = 450;
/** "Next message" gives up after this much silence. */
const silenceUs = 10e6;

export const call = (name, body) => request("POST", `/v1/play/${name}`, body);

export const formatTime = (us) => `${(us / 1e6).toFixed(4)} s`;

export const formatDuration = (us) => us < 1e6 ? `${Number((us / 1e3).toPrecision(3))} ms` : `${(us / 1e6).toFixed(2)} s`;

/** Branches are A, B, …, Z, A2, and so on. */
export const branchName = (id) => String.fromCharCode(65 + id % 26) + (id < 26 ? "" : Math.floor(id / 26) + 1);

export class Session {
  /** `draw()` shows the session, and `animate(messages, from, to, ms)` resolves when a stretch has been shown. */
  constructor({ draw, animate }) {
    Object.assign(this, { draw, animate, frame: null, isPlaying: false, problem: "" });
    /** What the user has chosen: a speed, whether messages slow time down, whether time stands still after an action, and a node, region or message. */
    Object.assign(this, { speed: 1, followsMessages: true, isStepping: false, selection: { region: 0 } });
    this.view = { panel: "item", region: 0, showsHeartbeats: false };
    this.queue = Promise.resolve();
  }

  get position() {
    return this.frame?.position ?? { branch: 0, atUs: 0, done: 0 };
  }

  get branch() {
    return this.frame.branches.find(({ id }) => id === this.position.branch);
  }

  /** The messages that are still on their way. */
  get inFlight() {
    const now = this.position.atUs;
    return this.frame.messages.filter(({ sentUs, arrivesUs }) => arrivesUs === null ? sentUs >= now - 1 : arrivesUs > now);
  }

  nodeAt(id) {
    return this.frame.regions.flatMap(({ nodes }) => nodes).find((node) => node.id === id);
  }

  /** Runs tasks one after the other, so that each starts from the frame of the one before. Resolves to false on an error. */
  run(task) {
    this.queue = this.queue.then(task).then(() => true, (error) => {
      [this.problem, this.isPlaying] = [error.message, false];
      return false;
    }).finally(() => this.frame && this.draw());
    return this.queue;
  }

  #load(position, more = {}) {
    return call("frame", { ...this.view, position, ...more });
  }

  refresh() {
    return this.run(async () => { this.frame = await this.#load(this.position); });
  }

  seek(position) {
    this.isPlaying = false;
    return this.run(async () => {
      this.frame = await this.#load({ branch: this.position.branch, ...position });
      [this.problem, this.selection.message] = ["", null];
    });
  }

  /** Runs a step of a demo file now. */
  act(step) {
    return this.run(async () => {
      this.frame = await this.#load(await call("act", { position: this.position, step }));
      [this.problem, this.selection.message] = ["", null];
    });
  }

  /** Plays until it is paused, or until a condition on the frame holds. `isHurried` omits the slow motion. */
  async play(until = () => false, { isHurried = false } = {}) {
    const turn = this.turn = Symbol("turn");
    [this.isPlaying, this.problem, this.selection.message] = [true, "", null];
    this.draw();
    while (this.isPlaying && this.turn === turn) {
      await this.run(async () => {
        if (until(this.frame)) this.isPlaying = false;
        if (this.isPlaying) await this.#advance(this.#planStretch(isHurried));
      });
    }
  }

  pause() {
    this.isPlaying = false;
    this.draw();
  }

  /** Plays up to the next arrival of a message, or else until the next one is sent. */
  step() {
    this.isPlaying = false;
    return this.run(() => this.#advance(this.#planHop() ?? { forUs: silenceUs, stopsAtMessage: true, ms: 0 }));
  }

  #planHop() {
    const waits = this.inFlight.filter(({ arrivesUs }) => arrivesUs).map(({ arrivesUs }) => arrivesUs - this.position.atUs);
    if (!waits.length) return null;
    // Messages that arrive at almost the same time share one hop.
    const soonest = Math.min(...waits);
    return { forUs: Math.max(...waits.filter((wait) => wait <= 1.5 * soonest)), ms: hopMs };
  }

  #planStretch(isHurried) {
    const usual = { forUs: Math.round(stretchMs * 1000 * this.speed), ms: stretchMs };
    // Generated load and heartbeats never leave the links empty, so slow motion would never end.
    if (isHurried || !this.followsMessages || this.frame.rate || this.view.showsHeartbeats) return usual;
    const hop = this.#planHop();
    return hop && hop.forUs < usual.forUs * hopMs / stretchMs ? hop : { ...usual, stopsAtMessage: true };
  }

  async #advance({ forUs, stopsAtMessage, ms }) {
    const from = this.position.atUs;
    const frame = await this.#load(this.position, { forUs, stopsAtMessage });
    await this.animate(frame.messages, from, frame.position.atUs, ms * (frame.position.atUs - from) / forUs);
    this.frame = frame;
  }

  /** Downloads the current branch as a demo file. */
  save() {
    return this.run(async () => {
      const { text } = await call("save", { branch: this.position.branch });
      const link = document.createElement("a");
      link.href = URL.createObjectURL(new Blob([text], { type: "application/yaml" }));
      link.download = `play-${branchName(this.position.branch)}.yaml`;
      link.click();
      URL.revokeObjectURL(link.href);
    });
  }
}

// One run of a demo on the user's cluster: its prerequisites, and the requests that play it.

import { regionState } from "atoll/state.js";

/** The prefix of the local storage keys of abandoned tables. */
const leftoverPrefix = "atoll-demo:";

/**
 * Returns what the cluster lacks for a demo and the command that starts a suitable one, or null.
 * `capacity` is the cluster's setting, such as "off".
 */
export function missingPrerequisite({ regions, nodes, hasCache, capacity: needed }, film, capacity) {
  const lacks = (text, topology) => ({ text, command: `atoll up ${topology}` });
  if (needed && capacity !== needed) {
    return lacks(`Needs capacity ${needed}; this cluster's is ${capacity}.`, "throttled");
  }
  if (film.regions.length < regions) {
    const topology = hasCache ? "cached" : regions > 2 ? `--regions ${regions}` : "two-small";
    return lacks(`Needs ${regions} regions; this cluster has ${film.regions.length}.`, topology);
  }
  if (film.nodes.filter(({ region }) => region === 0).length < nodes) {
    return lacks(`Needs ${nodes} nodes in ${film.regions[0].name}.`, `--nodes ${nodes}`);
  }
  const cached = (film.momentAt(film.end)?.caches ?? []).map(({ region }) => region);
  const uncached = film.regions.slice(0, regions).find((_, index) => !cached.includes(index));
  if (!hasCache || !uncached) return null;
  return lacks(`Needs a DAX cache in ${uncached.name}.`, "cached");
}

/** Returns the reason why a demo cannot start right now, or null. */
export function blockingCondition({ regions }, film) {
  if (film.experiment) return "An experiment is using this cluster.";
  if (film.faultsAt(film.end).length || film.repeatingAt(film.end).length) {
    return "Heal the active faults first.";
  }
  const isDown = (_, index) => regionState(film, film.momentAt(film.end), index).tone !== "held";
  const down = film.regions.slice(0, regions).find(isDown);
  return down ? `Needs ${down.name} to be up.` : null;
}

const regionNames = (film, count) => film.regions.slice(0, count).map(({ name }) => name);

/** Has the cluster delete a table. That continues if the page closes meanwhile. */
const deleteTable = (request, table, regions) =>
  request("POST", "/v1/demos/cleanup", { table, regions }, { keepalive: true });

/** Repeats the cleanup of abandoned demos, whose cluster may have been down. */
export async function removeLeftovers({ request }, film) {
  for (const key of Object.keys(localStorage).filter((key) => key.startsWith(leftoverPrefix))) {
    const regions = regionNames(film, Number(localStorage.getItem(key)));
    await deleteTable(request, key.slice(leftoverPrefix.length), regions)
      .then(() => localStorage.removeItem(key), () => {});
  }
}

/**
 * Groups a demo's steps into the scenes that one click runs. Each narration and each delivery starts a scene, but a
 * narration that no action follows concludes the scene before it.
 */
export function groupScenes(steps) {
  const scenes = [];
  steps.forEach(({ say, button, deliversAll }, index) => {
    const [last, next] = [scenes.at(-1), steps[index + 1]];
    const concludes = say && last?.button && !last.conclusion && (!next || next.say);
    const interrupts = button === "Deliver" && ["Run", "Show"].includes(steps[index - 1]?.button);
    if (concludes) last.conclusion = say;
    else if (say || !last || interrupts) scenes.push({ text: say ?? (last ? "Deliver the pending changes." : ""), count: 0 });
    const scene = scenes.at(-1);
    if (!scene.button && button) Object.assign(scene, { button, deliversAll });
    scene.count += 1;
  });
  return scenes;
}

export class DemoRun {
  /** `file` is `{name}` for a built-in demo, and also has the `text` of a user's file. */
  constructor(demo, file, { film, request }) {
    const id = crypto.getRandomValues(new Uint16Array(1))[0].toString(16).padStart(4, "0");
    Object.assign(this, { demo, file, request, id, regions: regionNames(film, demo.regions), events: [] });
    this.tables = demo.tables.map((name) => this.storedName(name));
    this.isCanceled = false;
  }

  /** Returns the name that a table of the file has on the cluster. */
  storedName(table) {
    return `atoll-demo-${table}-${this.id}`;
  }

  /** Sends one of the requests of DemoRoutes.swift. */
  send(name, body, options) {
    return this.request("POST", `/v1/demos/${name}`, { id: this.id, ...body }, options);
  }

  /** Creates the tables, and returns the scenes with the names of this cluster's regions. */
  async prepare() {
    const { steps } = await this.send("start", { file: this.file, regions: this.regions });
    await this.playStep();
    return groupScenes(steps);
  }

  /** Returns the next step's slide. Throws if its result is not the expected one. */
  async playStep() {
    if (this.isCanceled) throw new Error("The demo was ended.");
    const slide = await this.send("play");
    if (slide.failure) throw new Error(slide.failure);
    this.events.push(...slide.events);
    return slide;
  }

  /** Has the cluster stop the step in flight, undo the demo's changes and delete its tables. */
  async cleanUp() {
    this.isCanceled = true;
    await this.send("end", {}, { keepalive: true }).catch((error) => {
      if (error.cause !== 404) throw error;
      // A cluster that has restarted no longer has the run, but still has its tables.
      return Promise.all(this.tables.map((name) => deleteTable(this.request, name, this.regions)));
    });
  }

  /** Cleans up for a page that is closing, and therefore cannot wait for responses. */
  abandon() {
    for (const name of this.tables) localStorage.setItem(leftoverPrefix + name, this.demo.regions);
    this.cleanUp().catch(() => {});
  }
}

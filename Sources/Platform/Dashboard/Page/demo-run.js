// One run of a demo on the user's cluster: its prerequisites, its tables and their cleanup.

import { ActionRunner } from "atoll/demo-actions.js";
import { fill, fillText } from "atoll/demo-scope.js";
import { regionState } from "atoll/state.js";

/** The prefix of the local storage keys of abandoned tables, which earlier versions wrote too. */
const leftoverPrefix = "atoll-story:";

/**
 * Returns what the cluster lacks for a demo and the command that starts a suitable one, or null.
 * `capacity` is the cluster's setting, such as "off".
 */
export function missingPrerequisite({ regions, nodes, needs }, film, capacity) {
  const lacks = (text, topology) => ({ text, command: `atoll up ${topology}` });
  if (needs === "capacity" && capacity !== "×0.01") {
    return lacks(`Needs capacity ×0.01; this cluster's is ${capacity}.`, "throttled");
  }
  if (film.regions.length < regions) {
    const topology = needs === "dax" ? "cached" : regions > 2 ? "three-regions" : "two-small";
    return lacks(`Needs ${regions} regions; this cluster has ${film.regions.length}.`, topology);
  }
  if (film.nodes.filter(({ region }) => region === 0).length < nodes) {
    return lacks(`Needs ${nodes} nodes in ${film.regions[0].name}.`, "three-regions");
  }
  const cached = (film.momentAt(film.end)?.caches ?? []).map(({ region }) => region);
  const uncached = film.regions.slice(0, regions).find((_, index) => !cached.includes(index));
  if (needs !== "dax" || !uncached) return null;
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
  request("POST", "/v1/stories/cleanup", { table, regions }, { keepalive: true });

/** Repeats the cleanup of abandoned demos, whose table may still have been in creation. */
export async function removeLeftovers({ request }, film) {
  for (const key of Object.keys(localStorage).filter((key) => key.startsWith(leftoverPrefix))) {
    const regions = regionNames(film, Number(localStorage.getItem(key)));
    await deleteTable(request, key.slice(leftoverPrefix.length), regions)
      .then(() => localStorage.removeItem(key), () => {});
  }
}

export class DemoRun {
  constructor(demo, sharedActions, { film, request }) {
    const regions = regionNames(film, demo.regions);
    const table = `atoll-demo-${demo.name}-${crypto.randomUUID().slice(0, 4)}`;
    const second = demo.second && `${table}-${demo.second}`;
    const [a, b] = regions;
    Object.assign(this, { demo, request, regions, table, tables: [table, second].filter(Boolean) });
    this.scope = { regions, in: a, a, b, table, second, number: demo.number };
    this.runner = new ActionRunner({ ...sharedActions, ...demo.actions }, request);
    /** The annotation of one reading by the latest step: `{reading, in, text}`. */
    this.mark = null;
  }

  text(template) {
    return fillText(template, this.scope);
  }

  /** Runs a step, and passes each line of its log to `onLog`. Throws if a check fails. */
  async perform({ run, mark }, onLog = () => {}) {
    this.mark = null;
    for (const action of run) {
      if (this.runner.isCanceled) throw new Error("The demo was ended.");
      for (const line of (await this.runner.run([action], this.scope)).log) onLog(line);
    }
    this.mark = fill(mark, this.scope);
  }

  /** Returns an action's value in a region, and leaves the demo's variables as they are. */
  async read(action, region) {
    return (await this.runner.run([action], { ...this.scope, in: region })).value;
  }

  async cleanUp() {
    await this.runner.revert();
    await this.#deleteTables();
  }

  /** Cleans up for a page that is closing, and therefore cannot wait for responses. */
  abandon() {
    for (const name of this.tables) localStorage.setItem(leftoverPrefix + name, this.demo.regions);
    this.runner.abandon();
    this.#deleteTables().catch(() => {});
  }

  #deleteTables() {
    return Promise.all(this.tables.map((table) => deleteTable(this.request, table, this.regions)));
  }
}

// Executes a story of storylist.js against the cluster, and removes its table and faults afterwards.

import { lagText } from "atoll/film.js";
import { regionState } from "atoll/state.js";
import { plural } from "atoll/words.js";

const waitMaxMs = 60_000;
/** A story's faults end by themselves after an hour, in case the browser dies before it can heal them. */
const faultMaxMs = 3_600_000;
const leftoverPrefix = "atoll-story:";

/**
 * What the cluster lacks for a story, and the command that starts a cluster that has it; null if nothing.
 * `capacity` is the cluster's setting, such as "off".
 */
export function missingPrerequisite({ regions = 2, needs }, film, capacity) {
  const lacks = (text, topology) => ({ text, command: `atoll up ${topology}` });
  if (needs === "capacity" && capacity !== "×0.01") return lacks(`Needs capacity ×0.01; this cluster's is ${capacity}.`, "throttled");
  if (film.regions.length < regions) {
    const topology = needs === "dax" ? "cached" : regions > 2 ? "three-regions" : "two-small";
    return lacks(`Needs ${regions} regions; this cluster has ${film.regions.length}.`, topology);
  }
  const caches = film.momentAt(film.end)?.caches ?? [];
  const bare = needs === "dax" && film.regions.slice(0, regions).find((_, place) => !caches.some(({ region }) => region === place));
  return bare ? lacks(`Needs a DAX cache in ${bare.name}.`, "cached") : null;
}

/** Why a story cannot start right now; null if it can. */
export function obstacle(story, film) {
  const needed = story.regions ?? 2;
  if (film.experiment) return "An experiment is using this cluster.";
  if (film.faultsAt(film.end).length || film.repeatingAt(film.end).length) return "Heal the active faults first.";
  const moment = film.momentAt(film.end);
  const down = film.regions.slice(0, needed).find((_, region) => regionState(film, moment, region).tone !== "held");
  return down ? `Needs ${down.name} to be up.` : null;
}

const sleep = (ms) => new Promise((resume) => setTimeout(resume, ms));

/** Calls `attempt` until it returns without an error, and throws its last error after a minute. */
async function retry(attempt, isCanceled) {
  for (let pause = 20, deadline = performance.now() + waitMaxMs; ; await sleep(pause), pause = Math.min(pause * 1.5, 200)) {
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > deadline || isCanceled()) throw error;
    }
  }
}

const send = (actions, region, operation, request, options) =>
  actions.request("POST", "/v1/dynamodb", { region, operation, request, ...options });

function errorText({ status, error, body }) {
  const message = body?.message ?? body?.Message;
  return status === null ? error : `${status} ${error}${message ? `: ${message}` : ""}`;
}

/** Has the cluster delete a table. That continues if the page closes meanwhile. */
const deleteTable = (actions, table, regions) => actions.request("POST", "/v1/stories/cleanup", { table, regions }, { keepalive: true });

/** Repeats the cleanup of stories whose page was closed, in case a table was still being created or the request was lost. */
export async function removeLeftovers(actions, film) {
  for (const key of Object.keys(localStorage).filter((key) => key.startsWith(leftoverPrefix))) {
    const regions = film.regions.slice(0, Number(localStorage.getItem(key))).map(({ name }) => name);
    await deleteTable(actions, key.slice(leftoverPrefix.length), regions).then(() => localStorage.removeItem(key), () => {});
  }
}

export class StoryRun {
  constructor(story, film, actions) {
    Object.assign(this, { story, actions, faults: [], isCanceled: false, burstEndedAt: -Infinity });
    this.regions = film.regions.slice(0, story.regions ?? 2).map(({ name }) => name);
    this.table = `atoll-story-${story.id}-${crypto.randomUUID().slice(0, 4)}`;
    this.tables = story.second ? [this.table, `${this.table}-${story.second}`] : [this.table];
    const [a, b] = this.regions;
    this.values = { a, b, table: this.table, accepted: 0 };
  }

  /** Replaces each {name} in a text, or in all texts of a JSON value. */
  fill(value) {
    return JSON.parse(JSON.stringify(value), (_, part) =>
      typeof part === "string" ? part.replace(/{(\w+)}/g, (_, name) => this.values[name]) : part);
  }

  #retry(attempt) {
    return retry(attempt, () => this.isCanceled);
  }

  #tableOf({ second }) {
    return this.tables[second ? 1 : 0];
  }

  /** Returns the response's body, or throws an error whose `cause` is the response. */
  async #call(region, operation, request, options) {
    const response = await send(this.actions, region, operation, { TableName: this.table, ...request }, options);
    if (response.status !== 200) throw new Error(`${operation} in ${region} failed: ${errorText(response)}`, { cause: response });
    return response.body;
  }

  #item(id, number, more = {}) {
    const strings = Object.entries({ id, ...more }).map(([name, S]) => [name, { S }]);
    return { ...Object.fromEntries(strings), [this.story.number]: { N: String(number) } };
  }

  // ---- Setup and cleanup ----

  async prepare() {
    const { items, second } = this.story;
    const [home] = this.regions;
    await this.#create(this.table);
    if (second === "strong") {
      await this.#create(this.tables[1], { MultiRegionConsistency: "STRONG" });
      // The first strongly consistent request waits for an election, which would distort the latency that the story shows.
      await this.#check({ read: { total: "count", second: true }, is: 0, waits: true }, home, () => {});
    }
    if (second === "restored") {
      await this.#call(home, "UpdateContinuousBackups", { PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true } });
    }
    for (const [id, number] of Object.entries(items)) await this.#retry(() => this.#call(home, "PutItem", { Item: this.#item(id, number) }));
    const seeded = { read: { total: "count" }, is: Object.keys(items).length, waits: true };
    for (const region of this.regions) await this.#check(seeded, region, () => {});
    // A pause would hold the first items too until the other region has confirmed them.
    await this.#check({ read: { pending: true }, is: 0, waits: true }, home, () => {});
  }

  async #create(TableName, replication) {
    const { index, stream } = this.story;
    const key = (AttributeName) => [{ AttributeName, KeyType: "HASH" }];
    await this.#call(this.regions[0], "CreateTable", {
      TableName, BillingMode: "PAY_PER_REQUEST", KeySchema: key("id"),
      AttributeDefinitions: ["id", index].filter(Boolean).map((AttributeName) => ({ AttributeName, AttributeType: "S" })),
      ...index && { GlobalSecondaryIndexes: [{ IndexName: `by-${index}`, KeySchema: key(index), Projection: { ProjectionType: "ALL" } }] },
      ...stream && { StreamSpecification: { StreamEnabled: true, StreamViewType: "NEW_AND_OLD_IMAGES" } },
    });
    await this.#waitUntilActive(TableName, this.regions.slice(0, 1));
    await this.#replicate(TableName, replication);
  }

  async #replicate(TableName, replication) {
    const [home, ...others] = this.regions;
    if (!others.length) return;
    const creates = others.map((RegionName) => ({ Create: { RegionName } }));
    // An MRSC table gets all its replicas in one request, and any other table one in each.
    for (const ReplicaUpdates of replication ? [creates] : creates.map((each) => [each])) {
      await this.#call(home, "UpdateTable", { TableName, ReplicaUpdates, ...replication });
      await this.#waitUntilActive(TableName, [home, ...ReplicaUpdates.map(({ Create }) => Create.RegionName)]);
    }
  }

  async #waitUntilActive(TableName, regions) {
    for (const region of regions) {
      await this.#retry(async () => {
        const { TableStatus, Replicas = [], GlobalSecondaryIndexes = [] } = (await this.#call(region, "DescribeTable", { TableName })).Table;
        const states = [TableStatus, ...Replicas.map((each) => each.ReplicaStatus), ...GlobalSecondaryIndexes.map((each) => each.IndexStatus)];
        if (states.some((state) => state !== "ACTIVE")) throw new Error(`The table did not become active in ${region}.`);
      });
    }
  }

  /** Heals the story's faults that are still listed; the user may have healed some. */
  async #heal() {
    const { faults } = await this.actions.request("GET", "/v1/faults");
    for (const { id } of faults.filter(({ id }) => this.faults.includes(id)).reverse()) await this.actions.request("DELETE", `/v1/faults/${id}`);
    this.faults = [];
  }

  async cleanUp() {
    await this.#heal();
    await this.#deleteTables();
  }

  #deleteTables() {
    return Promise.all(this.tables.map((table) => deleteTable(this.actions, table, this.regions)));
  }

  /** Cleans up for a page that is closing, and therefore cannot wait for responses. */
  abandon() {
    this.isCanceled = true;
    for (const table of this.tables) localStorage.setItem(leftoverPrefix + table, this.regions.length);
    for (const id of this.faults) this.actions.request("DELETE", `/v1/faults/${id}`, undefined, { keepalive: true }).catch(() => {});
    this.#deleteTables().catch(() => {});
  }

  // ---- Steps ----

  /** Runs a step, passes a line to `log` for each request, and returns its result. Throws if the cluster behaves otherwise. */
  async perform({ run, result }, log) {
    for (const template of run) {
      if (this.isCanceled) throw new Error("The demo was ended.");
      const action = this.fill(template);
      const region = this.values[action.in];
      if (action.fault) {
        const { id, title } = await this.actions.request("POST", "/v1/faults", { ...action.fault, forMs: faultMaxMs, isUnscaled: true });
        this.faults.push(id);
        log(`fault ${title.replace(this.table, "this table")}`);
      } else if (action.heal) {
        await this.#heal();
        log("healed the demo's faults");
      } else if (action.read) await this.#check(action, region, log);
      else if ("deliver" in action) await this.#deliver(action.deliver, log);
      else if (action.burst) await this.#burst(action, region, log);
      else if (action.noteTime || action.restore || action.replicate || action.copyMissing) await this.#recover(action, log);
      else if (action.flush) {
        const { flushed } = await this.actions.request("POST", "/v1/dax/flush", { table: this.table, region });
        log(`${region} flushed ${plural(flushed.length, "DAX node")}`);
      } else {
        for (const write of this.#writes(action)) {
          const attempt = () => this.#write(write, action, region, log);
          await (action.waits ? this.#retry(attempt) : attempt());
        }
      }
    }
    return this.fill(result);
  }

  /** The requests of a write action: `[operation, request, description]`. */
  #writes({ put = {}, add = {}, transact, token, with: more, second }) {
    const [TableName, name] = [this.#tableOf({ second }), this.story.number];
    const update = ([id, number]) => ({
      TableName, Key: { id: { S: id } }, UpdateExpression: "ADD #n :n",
      ExpressionAttributeNames: { "#n": name }, ExpressionAttributeValues: { ":n": { N: String(number) } },
    });
    const text = ([id, number]) => `${id} ${number < 0 ? "−" : "+"}${Math.abs(number)}`;
    if (transact) {
      const entries = Object.entries(transact);
      const request = { TransactItems: entries.map((entry) => ({ Update: update(entry) })), ...token && { ClientRequestToken: TableName.slice(-36) } };
      return [["TransactWriteItems", request, entries.map(text).join(", ")]];
    }
    return [
      ...Object.entries(put).map(([id, number]) => ["PutItem", { TableName, Item: this.#item(id, number, more) }, `${id} ${name}=${number}`]),
      ...Object.entries(add).map((entry) => ["UpdateItem", update(entry), text(entry)]),
    ];
  }

  async #write([operation, request, description], { fails = false, cached, second, timeAs }, region, log) {
    const response = await send(this.actions, region, operation, request, { asClient: true, viaDax: cached });
    const { status, error, latencyUs } = response;
    log(`${region} ${operation} ${description}${this.#target({ cached, second })} → ${[status, error].filter(Boolean).join(" ")} in ${lagText(latencyUs)}`);
    if (fails && status === 200) throw new Error(`${operation} succeeded, but the demo expects an error.`);
    if (!fails && status !== 200) throw new Error(`${operation} in ${region} failed: ${errorText(response)}`);
    if (timeAs) this.values[timeAs] = lagText(latencyUs);
  }

  /** Names a request's destination in the log, unless that is the story's first table. */
  #target({ cached, second }) {
    return cached ? " (DAX)" : second ? ` (${this.story.second} table)` : "";
  }

  /** Sends concurrent additions. A busy machine may spread them over too much time, so each miss is logged and repeated. */
  async #burst({ burst, shards, as, above = -1, below = Infinity }, region, log) {
    await this.#retry(async () => {
      // Capacity refills within a second.
      await sleep(this.burstEndedAt + 1000 - performance.now());
      const writes = Array.from({ length: burst }, (_, i) => this.#writes({ add: { [shards > 1 ? `song#${i % shards}` : "song"]: 1 } })[0]);
      const responses = await Promise.all(writes.map(([operation, request]) => send(this.actions, region, operation, request, { asClient: true })));
      this.burstEndedAt = performance.now();
      const failed = responses.filter(({ status }) => status !== 200);
      const throttled = failed.filter(({ error }) => error === "ThrottlingException").length;
      this.values.accepted += burst - failed.length;
      this.values[as] = throttled;
      log(`${region} ${burst} × UpdateItem, ${plural(shards, "key")} → ${burst - failed.length} × 200, ${throttled} × ThrottlingException`);
      if (throttled < failed.length) throw new Error(`UpdateItem in ${region} failed: ${errorText(failed.find(({ error }) => error !== "ThrottlingException"))}`);
      if (throttled <= above || throttled >= Number(below)) {
        throw new Error(`${throttled} writes were throttled, but the demo expects ${throttled <= above ? `more than ${above}` : `fewer than ${below}`}.`);
      }
    });
  }

  /** Runs an action that prepares or fills the second table. */
  async #recover({ noteTime, restore, replicate }, log) {
    const [[home], TableName] = [this.regions, this.tables[1]];
    if (noteTime) {
      const { ContinuousBackupsDescription } = await this.#call(home, "DescribeContinuousBackups");
      this.restoreTime = ContinuousBackupsDescription.PointInTimeRecoveryDescription.LatestRestorableDateTime;
    } else if (restore) {
      const time = restore === "noted" ? { RestoreDateTime: this.restoreTime } : { UseLatestRestorableTime: true };
      await this.#call(home, "RestoreTableToPointInTime", { TableName: undefined, SourceTableName: this.table, TargetTableName: TableName, ...time });
      await this.#waitUntilActive(TableName, [home]);
      log(`${home} RestoreTableToPointInTime → ACTIVE`);
    } else if (replicate) {
      await this.#replicate(TableName);
      log(`${home} UpdateTable, add ${this.regions[1]}${this.#target({ second: true })} → ACTIVE`);
    } else {
      const [items, copies] = await this.#scanBoth(home);
      for (const Item of items.filter(({ id }) => !copies.has(id.S))) {
        const request = { TableName, Item, ConditionExpression: "attribute_not_exists(id)" };
        await this.#write(["PutItem", request, Item.id.S], { second: true }, home, log);
      }
    }
  }

  async #deliver(left, log) {
    const changes = await this.#pendingChanges();
    const ids = changes.slice(0, Math.max(0, changes.length - left)).map(({ id }) => id);
    if (ids.length) log(`delivered ${plural((await this.actions.request("POST", "/v1/deliver", { ids })).count, "change")}`);
  }

  async #check({ read, as, is, isNot, waits, fails }, region, log) {
    const name = read.pending ? "pending changes" : read.indexed ? `${region} Query ${read.indexed}, count`
      : read.differing ? `${region} Scan of both tables, differences`
        : `${region} ${read.total ? `Scan, ${read.total}` : `GetItem ${read.item}`}${this.#target(read)}`;
    if (fails) {
      const outcome = await this.measure(read, region).catch((error) => error);
      if (!(outcome instanceof Error)) throw new Error(`${name} returned ${outcome}, but the demo expects an error.`);
      // Only a server error or a timeout shows that the region is unavailable.
      if (!outcome.cause || (outcome.cause.status ?? 500) < 500) throw outcome;
      return log(`${name} → ${errorText({ ...outcome.cause, body: null })}`);
    }
    const attempt = async () => {
      const value = await this.measure(read, region);
      if (is === undefined ? value !== isNot : String(value) === String(is)) return value;
      throw new Error(`${name} returned ${value}, but the demo expects ${is ?? `a value other than ${isNot}`}.`);
    };
    const value = await (waits ? this.#retry(attempt) : attempt());
    if (!read.pending || as) log(`${name} → ${value}`);
    if (as) this.values[as] = value;
  }

  // ---- Measures ----

  async #pendingChanges() {
    const { changes, unknown } = await this.actions.request("GET", `/v1/pending?table=${this.table}`);
    if (unknown.length) throw new Error(`The pending changes are unknown: ${unknown[0]}`);
    return changes;
  }

  /** Returns the first table's items, and the second table's items by key. */
  async #scanBoth(region) {
    const [first, second] = await Promise.all(this.tables.map((TableName) => this.#call(region, "Scan", { TableName, ConsistentRead: true })));
    return [first.Items, new Map(second.Items.map((item) => [item.id.S, item]))];
  }

  /** Reads a number in a region; "no item" if the item does not exist. */
  async measure({ item, total, indexed, pending, differing, cached, second }, region) {
    const { number, index } = this.story;
    const TableName = this.#tableOf({ second });
    if (pending) return (await this.#pendingChanges()).length;
    if (differing) {
      const [items, copies] = await this.#scanBoth(region);
      return items.filter((each) => copies.get(each.id.S)?.[number]?.N !== each[number]?.N).length;
    }
    if (item) {
      const { Item } = await this.#call(region, "GetItem", { TableName, Key: { id: { S: item } }, ConsistentRead: !cached }, { viaDax: cached });
      return Item ? Number(Item[number]?.N) : "no item";
    }
    const { Items } = await (total ? this.#call(region, "Scan", { TableName, ConsistentRead: true }) : this.#call(region, "Query", {
      IndexName: `by-${index}`, KeyConditionExpression: "#k = :v",
      ExpressionAttributeNames: { "#k": index }, ExpressionAttributeValues: { ":v": { S: indexed } },
    }));
    return total === "sum" ? Items.reduce((sum, each) => sum + Number(each[number]?.N), 0) : Items.length;
  }
}

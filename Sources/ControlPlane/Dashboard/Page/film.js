// What happened to a cluster, as ../README.md describes it. Pure: nothing here knows of a page.

const kept = { time: 600e6, events: 500 };
/** A cluster tells of itself every second: after so long without a word nothing is known of it. */
const silence = 6e6;
/** Changes that are on their way are no older. */
const usualMax = 1e6;
/** How long a moment that somebody looks at is kept. */
const heldFor = 3600e6;

const isConflict = ({ kind }) => kind === "conflict";

const indexWays = (ways) => new Map(ways.map(([from, to], way) => [`${from} ${to}`, way]));
const membershipOf = ({ regions, nodes }) => [...regions, ...nodes].map(({ name }) => name).join();

export const isKnown = (value) => value !== null && value !== undefined;

/** Whether a table may have replicas at both ends of a link. Without one, the link has no lag or backlog. */
export const sharesTable = (moment, way) => moment?.links?.[way] !== "no table" && !moment?.unshared?.includes(way);

/** The place of the last item that is not after a time, or -1. Items ascend by time. */
export function placeAt(items, time, timeOf = (item) => item.at) {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (timeOf(items[middle]) <= time) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}

export class Film {
  constructor(json) {
    /** The faults that a live cluster lists now, as `GET /v1/faults` returns them. */
    this.listed = [];
    /** Grows whenever a fault may have started or ended. */
    this.faultVersion = 0;
    this.take("film", json);
  }

  /** One update of a live cluster, as the event stream names them. */
  take(name, data) {
    if (name === "film") this.#begin(data);
    else if (name === "moment") this.#takeMoment(data);
    // A conflict is heard of after it was decided.
    else if (name === "event") this.events.splice(placeAt(this.events, data.at) + 1, 0, data);
    else if (name === "fault") this.#takeFault(data);
    else if (name === "experiment" || name === "sample") this[name] = data;
    else return;
    this.version += 1;
    if (name === "film" || name === "fault") this.faultVersion += 1;
    if (name === "film") return;
    this.end = Math.max(this.end, data?.at ?? 0);
    this.#forget();
  }

  #begin(json) {
    const lists = ["regions", "nodes", "ways", "moments", "faults", "events"];
    Object.assign(this, { origin: 0, experiment: null, verdict: null, sample: this.sample ?? null }, json);
    for (const name of lists) this[name] = [...json[name] ?? []];
    this.end = Math.max(json.end ?? 0, this.moments.at(-1)?.at ?? 0, this.events.at(-1)?.at ?? 0);
    /** Grows with every change: who drew this version need not draw it again. */
    this.version ??= 0;
    /** In the order of a moment's clocks; none on one machine. */
    this.hosts = [...new Set(this.nodes.map(({ host }) => host).filter(isKnown))];
    this.wayPlaces = indexWays(this.ways);
    /** The timeline with the current members, also where `asOf` has returned another. */
    this.whole = this;
    /** The names of the members as one value, to detect a change. */
    this.membership = membershipOf(this);
    this.membershipChanges = (json.membershipChanges ?? []).map(({ before, ...change }) => ({ ...change, before: this.#makeFormer(before) }));
  }

  /** Makes a timeline with former members and their samples. It inherits everything else, and takes no updates. */
  #makeFormer({ regions, nodes, ways, moments, faults: targets }) {
    const former = Object.assign(Object.create(this), { regions, nodes, ways, moments, wayPlaces: indexWays(ways) });
    former.membership = membershipOf(former);
    let [faults, version] = [[], null];
    return Object.defineProperty(former, "faults", {
      get: () => {
        if (version !== this.version) faults = this.faults.map((fault) => ({ ...fault, regions: [], nodes: [], ...targets[fault.id] }));
        version = this.version;
        return faults;
      },
    });
  }

  /** Returns the timeline with the regions and nodes of the sample at a time. A former one has only its own samples. */
  asOf(time) {
    const { whole } = this;
    const sampledAt = whole.moments[placeAt(whole.moments, time)]?.at ?? time;
    return whole.membershipChanges.find(({ at }) => sampledAt < at)?.before ?? whole;
  }

  /** Returns the samples of a period, each as `{film, moment}` with the members of its time. */
  samplesIn({ from, to }) {
    return this.whole.moments.filter(({ at }) => at >= from && at <= to).map(({ at }) => {
      const film = this.asOf(at);
      return { film, moment: film.moments[placeAt(film.moments, at)] };
    });
  }

  /** Returns the index here of another membership's way; undefined if one of its regions is no member. */
  sameWay(other, way) {
    if (other === this) return way;
    return this.wayOf(...other.ways[way].map((end) => this.regions.findIndex(({ name }) => name === other.regions[end].name)));
  }

  /** Of each second the newest tells of all of it. */
  #takeMoment(moment) {
    const second = ({ at }) => Math.floor(at / 1e6);
    if (this.moments.length && second(this.moments.at(-1)) === second(moment)) this.moments.pop();
    this.moments.push(moment);
  }

  #takeFault(fault) {
    const place = this.faults.findIndex(({ id }) => id === fault.id);
    if (place >= 0) this.faults[place] = fault;
    else this.faults.splice(placeAt(this.faults, fault.from, ({ from }) => from) + 1, 0, fault);
    this.end = Math.max(this.end, fault.from, fault.to ?? 0);
  }

  /** A page stays open for days. */
  #forget() {
    // What somebody looks at stays under his eyes.
    const oldest = Math.min(this.end - kept.time, Math.max(this.held ?? Infinity, this.end - heldFor));
    this.moments.splice(0, placeAt(this.moments, oldest));
    // Conflicts come in storms, which must not carry away what explains them.
    if (this.events.length > kept.events) this.#dropEvent();
    this.faults = this.faults.filter(({ to }) => !isKnown(to) || to >= oldest);
    this.membershipChanges = this.membershipChanges.filter(({ at }) => at > this.start);
  }

  /** Drops the oldest conflict, whose count passes to the next one, or else the oldest event. */
  #dropEvent() {
    const [dropped] = this.events.splice(Math.max(0, this.events.findIndex(isConflict)), 1);
    const next = this.events.find(isConflict);
    if (next) next.count = (next.count ?? 1) + (dropped.count ?? 1);
  }

  /** Counts the conflicts in a sample's total that are older than all listed events. */
  unlistedConflicts({ at, conflicts }) {
    const listed = this.eventsUntil(at).filter(isConflict).reduce((sum, { count }) => sum + (count ?? 1), 0);
    return Math.max(0, (conflicts ?? 0) - listed);
  }

  /** Where this film begins: a cluster that runs for long no longer has its first moments. */
  get start() {
    return this.kind === "cluster" ? this.whole.moments[0]?.at ?? 0 : 0;
  }

  /** Where somebody who has never seen this film should begin: shortly before it breaks, or before the first fault. */
  get opening() {
    const { verdict, faults } = this;
    const step = verdict?.path?.find(({ at }) => verdict.at - at < 1e6) ?? verdict;
    const first = step?.at ?? faults[0]?.from;
    const before = this.isSimulation ? 5e3 : 5e6;
    return isKnown(first) ? Math.max(first - before, Math.min(first, this.origin), this.start) : this.start;
  }

  get isSimulation() {
    return Boolean(this.messages);
  }

  /** What was known last at a time; null before the first moment, and in a gap. */
  momentAt(time) {
    const moment = this.moments[placeAt(this.moments, time)];
    return moment && (this.kind !== "cluster" || time - moment.at < silence) ? moment : null;
  }

  /** The faults that were there at a time, those that were healing among them. */
  faultsAt(time) {
    return this.faults.filter(({ from, to }) => from <= time && (!isKnown(to) || to > time));
  }

  /** The latest occurrence of each repeating fault that is between two occurrences at a time. */
  repeatingAt(time) {
    const baseOf = ({ id }) => id.split(".")[0];
    const latest = new Map(this.faults.filter(({ from }) => from <= time).map((fault) => [baseOf(fault), fault]));
    const listed = this.listed.filter(({ everyMs, healing }) => everyMs && !healing && time >= this.end);
    const repeating = new Set([...listed, ...this.faults.filter(({ from }) => from > time)].map(baseOf));
    return [...latest.values()].filter((fault) => isKnown(fault.to) && fault.to <= time && repeating.has(baseOf(fault)));
  }

  eventsUntil(time) {
    return this.events.slice(0, placeAt(this.events, time) + 1);
  }

  /** The place of a way in `ways`, and so in every moment's `links`, `lag`, `behind` …; undefined: there is none. */
  wayOf(from, to) {
    return this.wayPlaces.get(`${from} ${to}`);
  }

  wayName(way) {
    const [from, to] = this.ways[way];
    return `${this.regions[from].name} → ${this.regions[to].name}`;
  }

  /** A node's name within its region. */
  nodeName(node) {
    const { name, region } = this.nodes[node];
    return name.replace(`${this.regions[region].name}-`, "");
  }

  /** How far a way was behind: by what arrived, or by what waits for longer than usual. Null: unknown, or no shared table. */
  delayOf(moment, way) {
    if (!sharesTable(moment, way)) return null;
    const [lag, age] = [moment?.lag?.[way], numberOf(moment?.oldest?.[way])];
    // What has arrived counts as waiting until that was confirmed, for one more trip.
    return isKnown(age) && (!isKnown(lag) || age > Math.max(lag, usualMax)) ? age : lag ?? null;
  }

  /** What a way's lag is too long by, and the error of that. Null: not known. */
  offsetOf(moment, way) {
    const [from, to] = this.ways[way].map((region) => moment?.clocks?.regions[region]);
    return from && to ? [to[0] - from[0], to[1] + from[1]] : null;
  }

  /** A time as people name it: by the clock on the wall for a cluster, with its day if that is over; else since `origin`, as in a report. */
  timeText(time, places = 1) {
    if (this.kind === "cluster" && isKnown(this.beganAtMs)) {
      const [date, last] = [time, this.end].map((time) => new Date(this.beganAtMs + time / 1000));
      const day = date.toDateString() === last.toDateString() ? "" : `${date.toLocaleDateString("en-GB", { day: "numeric", month: "short" })} `;
      return day + date.toLocaleTimeString("en-GB");
    }
    return `${((time - this.origin) / 1e6).toFixed(places).replace("-", "−")}\u00a0s`;
  }
}

// ---- Words for numbers ----

// Made once: they are asked for figures in every frame.
const formats = [0, 1].map((places) => new Intl.NumberFormat("en", { maximumFractionDigits: places }));
const digits = (value, places = 0) => formats[places].format(value);

/** The lag of these directions, marked as a lower bound if one of them may lack samples. */
export function linkLagText(time, moment, ...ways) {
  const hasGap = isKnown(time) && ways.some((way) => moment?.lagGaps?.includes(way));
  return `${hasGap ? "at least " : ""}${lagText(time)}`;
}

/** A length of time in microseconds, with two or three digits. */
export function lagText(time) {
  if (!isKnown(time)) return "unknown";
  if (time === 0) return "0\u00a0ms";
  if (time < 1000) return `${digits(time)}\u00a0µs`;
  if (time < 999.5e3) return `${digits(time / 1e3, time < 10e3 ? 1 : 0)}\u00a0ms`;
  if (time < 119.5e6) return `${digits(time / 1e6, time < 99.95e6 ? 1 : 0)}\u00a0s`;
  const seconds = Math.round(time / 1e6);
  if (seconds < 7200) return `${Math.floor(seconds / 60)}\u00a0min ${seconds % 60}\u00a0s`;
  return `${Math.floor(seconds / 3600)}\u00a0h ${Math.floor(seconds % 3600 / 60)}\u00a0min`;
}

/** Whether two clocks differ for certain. */
export const isOff = (offset) => isKnown(offset) && Math.abs(offset[0]) > offset[1];

/** "+0.1 ± 0.4 ms", "−3,000 ± 11 ms"; what rounding loses is within the error. */
export function offsetText(offset) {
  if (!isKnown(offset)) return "unknown";
  const [size, error] = [Math.abs(offset[0]), offset[1]];
  const most = Math.max(size, error);
  const [step, unit, per] = most < 10e3 ? [100, "ms", 1e3] : most < 10e6 ? [1e3, "ms", 1e3] : [1e6, "s", 1e6];
  const shown = Math.round(size / step) * step;
  const bound = Math.ceil((error + Math.abs(size - shown)) / step) * step;
  const sign = shown === 0 ? "" : offset[0] < 0 ? "−" : "+";
  return [sign + digits(shown / per, 1), "±", digits(bound / per, 1), unit].join("\u00a0");
}

/** A count, or a bound like "≥1200" as it is. */
export function countText(value) {
  if (!isKnown(value)) return "unknown";
  return typeof value === "number" ? digits(value) : value.replace(/\d+/, (number) => digits(Number(number)));
}

/** The number in a count or bound, to draw or to compare; null: not known. */
export const numberOf = (value) => isKnown(value) ? Number(String(value).replace(/^[≥≤]/, "")) : null;

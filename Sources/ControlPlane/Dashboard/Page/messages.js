// The messages of a simulation, so that those of any moment are found at once among hundreds of thousands.

import { isKnown, placeAt } from "atoll/film.js";

const dot = (radius) => `M${-radius},0a${radius},${radius} 0 1 0 ${2 * radius},0a${radius},${radius} 0 1 0 ${-2 * radius},0`;

/**
 * What people tell apart, each with a sign of its own: colours alone tell some people nothing.
 * A kind of message belongs to the first family whose words it has.
 */
export const families = [
  { id: "greeting", name: "Heartbeats", words: /greet|heartbeat|probe/i, sign: dot(2) },
  { id: "replicate", name: "Cross-region replication", words: /replicat|global ?table/i, sign: dot(5) },
  { id: "vote", name: "Elections", words: /vote|timeout|resign/i, sign: "M0-6L6,5H-6Z" },
  { id: "append", name: "Raft log", words: /append|match|reject|snapshot|raft/i, sign: "M-4-4H4V4H-4Z" },
  { id: "request", name: "Forwarded requests", words: /operation|work|request/i, sign: "M0-6L5,0L0,6L-5,0Z" },
  { id: "other", name: "Others", words: /./, sign: dot(3) },
];

export class Messages {
  constructor({ messages, messageKinds, nodes }) {
    const count = messages.length;
    this.all = messages;
    this.familyOfKind = messageKinds.map((kind) => families.findIndex(({ words }) => words.test(kind)));
    /** When a message is there, or as far as it came. */
    this.gone = new Float64Array(count);
    /** The latest of these so far: behind it nobody needs to look. */
    this.latest = new Float64Array(count);
    const pairs = usualTimes(messages, nodes);
    let latest = 0;
    messages.forEach(([sent, arrived, from, to], index) => {
      this.gone[index] = arrived ?? sent + pairs(from, to);
      this.latest[index] = latest = Math.max(latest, this.gone[index]);
    });
  }

  /** Calls for each message that is on its way at a time, or has arrived not longer than `after` before. */
  each(time, after, call) {
    for (let index = placeAt(this.all, time, ([sent]) => sent); index >= 0 && this.latest[index] >= time - after; index -= 1) {
      if (this.gone[index] < time - after) continue;
      const [sent, arrived, from, to, kind] = this.all[index];
      const part = Math.min((time - sent) / (this.gone[index] - sent || 1), 1);
      const age = Math.max(time - this.gone[index], 0);
      call({ index, part, age, isLost: !isKnown(arrived), from, to, family: this.familyOfKind[kind] });
    }
  }

  /** How many of each family there are. */
  get counts() {
    const counts = families.map(() => 0);
    for (const message of this.all) counts[this.familyOfKind[message[4]]] += 1;
    return counts;
  }
}

/** How long a message takes between the regions of two nodes: how far a lost one might have come. */
function usualTimes(messages, nodes) {
  const sums = new Map();
  const key = (from, to) => nodes[from].region * nodes.length + nodes[to].region;
  for (const [sent, arrived, from, to] of messages) {
    if (!isKnown(arrived)) continue;
    const sum = sums.get(key(from, to)) ?? { time: 0, count: 0 };
    // The first hundred are enough, and a slow link later on does not count.
    if (sum.count < 100) sums.set(key(from, to), { time: sum.time + arrived - sent, count: sum.count + 1 });
  }
  return (from, to) => {
    const { time, count } = sums.get(key(from, to)) ?? { time: 1e3, count: 1 };
    return time / count;
  };
}

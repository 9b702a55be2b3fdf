// Reads the response of `GET /v1/ring?layout=1`. The cluster supplies every point and every choice of a walk,
// so nothing here hashes a name or selects a replica.

const heatLevels = 10;

/** Converts a hexadecimal position or key boundary to a share of all hashes; null is the end. */
export const shareOf = (boundary) => boundary === null ? 1 : parseInt(boundary.slice(0, 13), 16) / 2 ** 52;
export const percent = (share) => `${(100 * share).toFixed(1)}%`;
/** The clockwise distance between two shares of the circle. */
export const distance = (from, to) => ((to - from) % 1 + 1) % 1;
export const shortName = (name, region) => name.replace(`${region}-`, "");
export const unitsOf = (partition) => (partition.readUnitsMin ?? 0) + (partition.writeUnitsMin ?? 0);

/** Lists the points of a layout's nodes in clockwise order. */
export const pointsOf = (nodes) => nodes
  .flatMap(({ name, zone, points }) => points.map((token) => ({ token, at: shareOf(token), node: name, zone })))
  .sort((a, b) => a.token < b.token ? -1 : Number(a.token > b.token));

/** Lists the points that a walk meets, each with `isTaken`. */
export function stepsOf(points, { position, replicas }) {
  const start = Math.max(0, points.findIndex(({ token }) => token >= position));
  const steps = [];
  for (let left = replicas.length; left > 0 && steps.length < points.length;) {
    const point = points[(start + steps.length) % points.length];
    const isTaken = replicas.some((replica) => replica.point === point.token && replica.node === point.node);
    steps.push({ ...point, isTaken });
    if (isTaken) left -= 1;
  }
  return steps;
}

/** Puts a walk into words: a clause for each point that it takes, and one for each run of skipped points. */
export function describeSteps(steps, region) {
  const runs = [];
  for (const step of steps) {
    if (!step.isTaken && runs.at(-1)?.[0].isTaken === false) runs.at(-1).push(step);
    else runs.push([step]);
  }
  const used = new Set();
  return runs.map((run) => {
    const [{ node, zone, isTaken }] = run;
    if (isTaken) {
      const again = used.has(zone) ? " again, for lack of zones" : "";
      used.add(zone);
      return `take ${shortName(node, region)} (zone ${zone}${again})`;
    }
    const zones = [...new Set(run.map((step) => step.zone))].sort();
    const reason = zones.length > 1 ? `zones ${zones.join(", ")} are used` : `zone ${zone} is used`;
    return `skip ${run.length > 1 ? `${run.length} points` : shortName(node, region)} (${reason})`;
  });
}

/** Lists the replicas of `partitions` that the latest change moves. `from` is absent for an additional replica. */
export function movesOf({ layout, change }, partitions) {
  const holders = ({ walks }) => new Map(walks.map(({ partition, replicas }) => [partition, replicas.map(({ node }) => node)]));
  const [before, after] = [holders(change.formerLayout), holders(layout)];
  return partitions.filter(({ id }) => before.has(id)).flatMap(({ id, place }) => {
    const lost = before.get(id).filter((node) => !after.get(id).includes(node));
    return after.get(id).filter((node) => !before.get(id).includes(node)).map((to, i) => ({ id, place, from: lost[i], to }));
  });
}

/** Names a partition's leader and followers. A node that does not respond is neither. */
export function describeRoles({ nodes: holders, leader }, nodes, region) {
  const down = nodes.filter(({ name, state }) => state !== "up" && holders.includes(name));
  const followers = holders.filter((holder) => holder !== leader && !down.some(({ name }) => name === holder))
    .map((name) => shortName(name, region)).sort();
  return [
    leader === null ? "no leader" : `leader ${shortName(leader, region)}`,
    followers.length > 0 && `${followers.length > 1 ? "followers" : "follower"} ${followers.join(", ")}`,
    ...down.map(({ name, state }) => `${shortName(name, region)} is ${state}`),
  ].filter(Boolean).join(", ");
}

/** Keeps what the drawing needs. A partition is hot near its limit, or with three times the others' average load. */
export function withHeat(partitions) {
  const loads = partitions.map(unitsOf);
  const [most, total] = [Math.max(1, ...loads), loads.reduce((sum, load) => sum + load, 0)];
  return partitions.map(({ id, place, from, to, nodes, leader, hotForNs }, i) => ({
    id, place, from, to, nodes, leader, heat: Math.ceil(heatLevels * loads[i] / most),
    isHot: hotForNs !== null || loads[i] >= 10 && loads[i] * (loads.length - 1) > 3 * (total - loads[i]),
  }));
}

/** Moves ascending positions as little as possible, so that they are `gap` apart and between `min` and `max`. */
export function spread(positions, gap, min, max) {
  const groups = [];
  const startOf = ({ sum, count }) => Math.max(min, Math.min(max - (count - 1) * gap, sum / count - (count - 1) * gap / 2));
  for (const position of positions) {
    let group = { sum: position, count: 1 };
    while (groups.length && startOf(groups.at(-1)) + groups.at(-1).count * gap > startOf(group)) {
      const previous = groups.pop();
      group = { sum: previous.sum + group.sum, count: previous.count + group.count };
    }
    groups.push(group);
  }
  return groups.flatMap((group) => Array.from({ length: group.count }, (_, i) => startOf(group) + i * gap));
}

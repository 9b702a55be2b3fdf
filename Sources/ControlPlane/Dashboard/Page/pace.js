// How fast a film plays: as chosen, or slowly where something happens.

const speeds = [1 / 1000, 1 / 300, 1 / 100, 1 / 30, 1 / 10, 1 / 3, 1, 4, 16];

/** What people can choose from for a film, and what it begins with. */
export function pacesOf({ isSimulation, verdict, faults }) {
  const offered = speeds.filter((speed) => isSimulation || speed >= 1)
    .map((speed) => ({ id: String(speed), text: speed < 1 ? `1/${Math.round(1 / speed)} speed` : `${speed} × speed` }));
  if (!isSimulation) return { offered, usual: "1" };
  if (!verdict?.path?.length && !faults.length) return { offered, usual: String(1 / 30) };
  const text = verdict?.path?.length ? "Slow at each step" : "Slow at each fault";
  return { offered: [{ id: "slow", text }, ...offered], usual: "slow" };
}

/** What led to a verdict, or else each fault: there a simulation plays slowly. */
export function slowTimesOf({ verdict, faults }) {
  const times = verdict?.path?.length ? verdict.path.map(({ at }) => at) : faults.map(({ from }) => from);
  return times.sort((a, b) => a - b);
}

/** So slow at first that every message within a region can be seen, then those between regions; in a hurry between. */
export function slowRate(times, at) {
  const since = at - (times.findLast((time) => time <= at) ?? -Infinity);
  const until = (times.find((time) => time > at) ?? Infinity) - at;
  if (since < 1500) return 1 / 1000;
  return since < 60e3 || until < 10e3 ? 1 / 30 : 1 / 2;
}

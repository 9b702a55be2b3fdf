// Where a time and a delay lie in a chart.

const second = 1e6;
/** A line of the grid each: tenfold as far as people count so. */
const delays = [1e3, 10e3, 100e3, second, 10 * second, 60 * second, 600 * second, 3600 * second, 86400 * second];
const shortSteps = [1, 10, 100, 1e3, 1e4, 1e5].flatMap((power) => [power, 2 * power, 5 * power]);
const longSteps = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21600, 86400].map((step) => step * second);

/** Room at the bottom for what is not late at all: a tenfold scale has no zero. */
const ground = 0.09;

/** Tenfold, so that 40 ms and 40 s can both be read. */
export function delayScale(values) {
  const known = values.filter((value) => value > 0);
  const least = known.reduce((low, value) => Math.min(low, value), 10e3);
  const most = known.reduce((high, value) => Math.max(high, value), second);
  const bottom = Math.max(delays.findLastIndex((delay) => delay <= least), 0);
  const top = delays.findIndex((delay) => delay >= most);
  const ticks = delays.slice(bottom, top < 0 ? undefined : top + 1);
  const [low, high] = [Math.log(ticks[0]), Math.log(ticks.at(-1))];
  const share = (value) => Math.min(Math.max((Math.log(value) - low) / (high - low), 0), 1);
  return { ticks: [0, ...ticks], part: (value) => value > 0 ? ground + (1 - ground) * share(value) : 0 };
}

const liveSpan = 300e6;
const youngSpan = 60e6;

/** The last minutes while live. Else all of a film that is short, or a window that stays until the playhead leaves it. */
export function viewOf(film, at, isLive, view) {
  // A cluster that has just begun has no five minutes to show.
  const span = Math.min(liveSpan, Math.max(youngSpan, film.end - film.start));
  if (isLive) return { from: film.end - span, to: film.end };
  const isShort = film.end - film.start <= 2 * liveSpan && film.kind !== "cluster";
  if (isShort) return { from: film.start, to: Math.max(film.end, film.start + 1) };
  if (view && at >= view.from && at <= view.to) return view;
  const from = Math.max(Math.min(at - liveSpan / 2, film.end - liveSpan), film.start);
  return { from, to: Math.max(Math.min(from + liveSpan, film.end), from + 1) };
}

/** Round times between two, at most so many: round on the clock on the wall where there is one. */
export function timeTicks(film, { from, to }, most) {
  const step = [...shortSteps, ...longSteps].find((step) => (to - from) / step <= most) ?? longSteps.at(-1);
  const clock = film.kind === "cluster" ? (film.beganAtMs ?? 0) * 1000 % step : -(film.origin ?? 0) % step;
  const places = Math.max(0, 6 - Math.floor(Math.log10(step)));
  const ticks = [];
  for (let time = Math.ceil((from + clock) / step) * step - clock; time <= to; time += step) {
    ticks.push({ time, text: film.timeText(time, places) });
  }
  return ticks;
}

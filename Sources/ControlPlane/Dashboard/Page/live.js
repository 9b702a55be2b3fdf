// The way to a running cluster: what it tells, and what it is asked for.

const names = ["film", "moment", "event", "fault", "experiment", "sample"];

/** Moments come once a second. Who misses three says so rather than show an old one as if it were now. */
const patience = 3500;
/** A cluster that is busy looks more seldom, every six seconds at most. */
const pauseMax = 6000;

/** Off loopback, the page's URL has the API token. A cookie would also go to every other port of the host. */
export const apiToken = new URLSearchParams(globalThis.location?.search).get("token");

/** Adds the API token to the path of a link or an event stream, which cannot send headers. */
export const withToken = (path) => apiToken ? `${path}${path.includes("?") ? "&" : "?"}token=${encodeURIComponent(apiToken)}` : path;

/**
 * Hands each update to `take(name, data)`, and tells `notice(seconds)` every second that nothing has been heard for
 * so long, and once that it is over, with null.
 */
export function listen(take, notice) {
  let source;
  let heardAt = performance.now();
  let triedAt = heardAt;
  let isLost = false;
  let [momentAt, pause] = [heardAt, 1000];

  function hear(event) {
    heardAt = performance.now();
    if (event.type === "moment") [momentAt, pause] = [heardAt, Math.min(heardAt - momentAt, pauseMax)];
    if (isLost) notice(null);
    isLost = false;
    take(event.type, JSON.parse(event.data));
  }

  function connect() {
    source?.close();
    source = new EventSource(withToken("/v1/film/live"));
    for (const name of names) source.addEventListener(name, hear);
    triedAt = performance.now();
  }

  function look() {
    const now = performance.now();
    if (document.hidden || now - heardAt < patience + 2 * pause) return;
    isLost = true;
    notice((now - heardAt) / 1000);
    // A browser does not come back by itself from an answer that was an error, nor from a connection that died unnoticed.
    if (now - triedAt > patience) connect();
  }

  /** A browser gives all tabs of one server six connections together: who is not seen needs none. */
  function rest() {
    if (document.hidden) return source.close();
    heardAt = performance.now();
    connect();
  }

  connect();
  setInterval(look, 1000);
  document.addEventListener("visibilitychange", rest);
}

/** Asks the cluster to do something; throws what it says against it, with a hint if there is one. */
export async function request(method, path, body, options = {}) {
  const token = document.querySelector("meta[name=atoll-token]")?.content ?? "";
  const headers = { "x-atoll-control": "1", "x-atoll-token": token, "content-type": "application/json" };
  if (apiToken) headers.authorization = `Bearer ${apiToken}`;
  const response = await fetch(path, { method, headers, body: body && JSON.stringify(body), ...options }).catch(() => {
    throw new Error("The cluster is not responding.");
  });
  const answer = await response.json().catch(() => ({}));
  if (response.ok) return answer;
  throw new Error(reasonOf(answer) ?? `The cluster returned status ${response.status}.`, { cause: response.status });
}

/**
 * Polls `load()`, and passes each outcome to `take(result, error)`.
 *
 * - `run()` loads once, unless a load is in flight or has started within the last 0.9 s.
 * - `refresh()` waits for a load that starts after the call.
 * - `start()` loads at once, and again `intervalMs` after each load while the tab is visible.
 * - `stop()` ends that. It and `start()` discard the outcome of a load in flight.
 */
export function makePoll(load, take = rethrow, intervalMs = 1000) {
  let [running, startedAt, timer, generation] = [null, -Infinity, 0, 0];
  async function settle(own) {
    const outcome = await load().then((result) => [result, null], (error) => [null, error]);
    if (own !== generation) return;
    running = null;
    take(...outcome);
  }
  function loadOnce() {
    startedAt = performance.now();
    return running = settle(generation);
  }
  function stop() {
    clearTimeout(timer);
    [running, generation] = [null, generation + 1];
  }
  async function start() {
    stop();
    const own = generation;
    try {
      if (!document.hidden) await loadOnce();
    } finally {
      if (own === generation) timer = setTimeout(start, intervalMs);
    }
  }
  return {
    start, stop,
    run() { if (!running && performance.now() - startedAt > 900) loadOnce(); },
    async refresh() {
      await running;
      await (running ?? loadOnce());
    },
  };
}

function rethrow(_, error) {
  if (error) throw error;
}

/** An error with its hint, or what healing left behind. */
function reasonOf({ error, hint, message, left = [], healed = [] }) {
  if (error) return hint ? `${error}. ${hint}` : error;
  const problems = [...healed.map(({ problem }) => problem), ...left].filter(Boolean);
  return message ?? (problems.length ? problems.join("; ") : null);
}

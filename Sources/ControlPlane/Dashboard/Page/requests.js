// The view Requests: charts, the active request faults, and a live log of recent requests.

import { make, put } from "atoll/elements.js";
import { lagText } from "atoll/film.js";
import { shorten } from "atoll/item-json.js";
import { makePoll } from "atoll/live.js";
import { chartSeconds, makeRequestCharts } from "atoll/request-charts.js";
import { openFaultDialog } from "atoll/request-fault.js";
import {
  button, clockText, field, headRow, makeRenderer, regionLabel, report, scrollBox,
  select, setOptions, textInput,
} from "atoll/widgets.js";
import { plural } from "atoll/words.js";

const rowsMax = 200;
/** The number of requests that one poll reads, and that a new filter searches. */
const keptMax = 1000;
const tablesMax = 200;
const outcomes = {
  all: () => true, failed: ({ status }) => status !== 200, "hit by a fault": ({ fault, effect }) => fault || effect,
};

export function makeRequests(root, actions) {
  const [charts, log] = [makeRequestCharts(actions), makeLog(actions)];
  const faults = make("ul", { class: "data-faults", "aria-label": "Active request faults" });
  const renderFaults = makeRenderer(faults, (active) => active.map(({ id, title }) =>
    make("li", {}, make("span", {}, make("b", {}, id), " ", shorten(title, 300)),
      button("Heal", () => { log.focus(); actions.heal(id); }, { "aria-label": `Heal ${id}`, "data-id": id }))));
  root.setAttribute("role", "main");
  root.append(charts.box, faults, log.box);
  const metrics = makePoll(() => actions.request("GET", `/v1/requests/metrics?last=${chartSeconds}`), charts.draw);
  return {
    show() {
      metrics.start();
      log.start();
    },
    hide() {
      metrics.stop();
      log.stop();
    },
    draw(film) {
      renderFaults(film.faults.filter(({ kind, to }) => to === null && ["request", "endpoint"].includes(kind))
        .map(({ id, title }) => ({ id, title })));
    },
  };
}

function makeLog(actions) {
  const search = textInput({ type: "search", placeholder: "operation, key, error or fault", oninput: refilter });
  const region = select([["", "all"], ...actions.film.regions.map(({ name }) => name)], { onchange: changeSource });
  const table = select([["", "all"]], { onchange: changeSource });
  const outcome = select(Object.keys(outcomes), { onchange: refilter });
  const pause = button("Pause", () => setPaused(!isPaused));
  const newest = button("Show the newest", () => { pause.focus(); render(true); }, { hidden: true });
  const [problem, note, rows] = [make("p", { role: "status" }), make("p", { class: "soft" }), makeLogRows(actions)];
  const box = make("div", {}, make("h2", {}, "Recent requests"),
    make("div", { class: "data-form" }, field("Find", search), field("Region", region), field("Table", table),
      field("Outcome", outcome), pause, newest), problem, note, rows.box);
  const tables = new Set();
  /** The latest requests, and the latest that match the filter; both oldest first. */
  let [kept, matching] = [[], []];
  /** The position in the gateway's log; null: read it from the start. */
  let cursor = null;
  let [isPaused, missed] = [false, 0];

  function load() {
    const query = { after: cursor?.next, limit: keptMax, region: region.value, table: table.value };
    return actions.request("GET", `/v1/requests?${new URLSearchParams(Object.entries(query).filter(([, value]) => value))}`);
  }

  const poller = makePoll(load, (page, error) => {
    report(problem, error ? `Cannot read the log: ${error.message}` : "", true);
    if (error) return;
    // A restarted gateway numbers its requests from the start again.
    if (cursor && cursor.epoch !== page.epoch) return changeSource();
    if (cursor) missed += page.missed;
    else [kept, matching, missed] = [[], [], 0];
    const requests = page.requests.map((request) => ({ ...request, id: `${page.epoch} ${request.seq}` }));
    cursor = { next: page.next, epoch: page.epoch };
    kept = [...kept, ...requests].slice(-keptMax);
    matching = [...matching, ...requests.filter(matches)].slice(-rowsMax);
    for (const request of requests) if (request.table && tables.size < tablesMax) tables.add(request.table);
    setOptions(table, [["", "all"], ...[...tables].sort()]);
    render(false);
  });

  function matches(request) {
    const text = ["operation", "table", "index", "key", "status", "error", "fault", "effect"]
      .map((name) => request[name] ?? "").join(" ").toLowerCase();
    return [request.region, ""].includes(region.value) && [request.table, ""].includes(table.value)
      && outcomes[outcome.value](request) && search.value.toLowerCase().split(/\s+/).every((word) => text.includes(word));
  }

  function refilter() {
    matching = kept.filter(matches).slice(-rowsMax);
    render(true);
  }

  /** The gateway filters by region and table, so that other traffic does not displace their requests. */
  function changeSource() {
    cursor = null;
    refilter();
    start();
  }

  function setPaused(value) {
    isPaused = value;
    put(pause, isPaused ? "Resume" : "Pause");
    if (isPaused) poller.stop();
    else poller.start();
    render(false);
  }

  function render(toTop) {
    newest.hidden = rows.show(matching, toTop);
    const state = isPaused ? "Paused. " : newest.hidden ? "" : "Stopped at the rows that you are reading. ";
    const empty = kept.length || region.value || table.value ? "No recent request matches."
      : "No requests yet. The dashboard's own are not listed.";
    const count = `${plural(rows.count(), "request")}, newest first.`;
    const gap = missed ? ` The log skipped ${plural(missed, "request")} to keep up.` : "";
    put(note, state + (rows.count() ? count : empty) + gap);
  }

  const start = () => isPaused || poller.start();
  return { box, start, stop: poller.stop, focus: () => pause.focus() };
}

/** Returns the log's table, which adds and removes single rows and leaves the others in place. */
function makeLogRows(actions) {
  const body = make("tbody");
  const labels = ["Time", "Region", "Operation", "Table", "Key", "Status", "Latency", "Fault", "Action"];
  const box = scrollBox("Request log", make("table", { class: "data-grid data-log" }, headRow(labels), body));
  let rows = new Map();

  /** Shows the requests, unless that would remove a row that the user is reading; returns whether they are shown. */
  function show(requests, toTop) {
    if (toTop) box.scrollTop = 0;
    const bottom = box.getBoundingClientRect().bottom;
    const focused = [...body.rows].find((row) => row.contains(document.activeElement));
    const lastVisible = box.scrollTop > 0 && [...body.rows].findLast((row) => row.getBoundingClientRect().top < bottom);
    const pinned = toTop ? [] : [lastVisible, focused].filter(Boolean);
    const ids = new Set(requests.map(({ id }) => id));
    if (pinned.some((row) => !ids.has(row.dataset.request))) return false;

    const anchor = lastVisible || focused?.querySelector(":focus-visible");
    const anchorTop = anchor?.getBoundingClientRect().top;
    for (const [id, row] of rows) if (!ids.has(id)) row.remove();
    let older = null;
    rows = new Map(requests.map((request) => {
      older = rows.get(request.id) ?? body.insertBefore(logRow(request, actions), older);
      return [request.id, older];
    }));
    box.hidden = !rows.size;
    if (anchor && !toTop) box.scrollTop += anchor.getBoundingClientRect().top - anchorTop;
    return true;
  }
  box.hidden = true;
  return { box, show, count: () => rows.size };
}

function logRow(request, actions) {
  const { id, atMs, region, operation, table, index, key, status, error, latencyUs, fault, effect } = request;
  const tone = status === 200 ? null : `tone ${status >= 400 && status < 500 ? "undecided" : "broken"}`;
  const result = status === null ? "no response" : `${status} ${error?.replace(/Exception$/, "") ?? ""}`;
  const cells = [
    clockText(atMs), regionLabel(actions.film, region), shorten(operation ?? "", 40),
    shorten([table, index].filter(Boolean).join(" / "), 80), key && make("code", { title: key }, shorten(key, 80)),
    make("span", { class: tone, title: error }, result), lagText(latencyUs), [fault, effect].filter(Boolean).join(" "),
    operation && button("Aim a fault", () => openFaultDialog(request, actions)),
  ];
  return make("tr", { "data-request": id, class: (fault || effect) && "is-hit" }, cells.map((cell) => make("td", {}, cell)));
}

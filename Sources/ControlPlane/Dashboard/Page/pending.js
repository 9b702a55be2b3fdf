// Changes that wait under a pause, as buttons that deliver them: on their link, or at their region for indexes and streams.

import { make, put } from "atoll/elements.js";
import { makePoll } from "atoll/live.js";
import { explain } from "atoll/tips.js";
import { attributesText, plural } from "atoll/words.js";

/** The most changes that are loaded from one region. */
export const loadedMax = 50;

/** Polls the regions that a pause affects, each on its own so that a frozen region delays no other. */
export function makePending(actions) {
  /** By region: `{poll, list}`. */
  const sources = [];
  let [film, pauses] = [null, []];

  function draw(newFilm, at, isLive) {
    film = newFilm;
    pauses = isLive ? film.faultsAt(at).filter(({ kind }) => kind.startsWith("pause-")) : [];
    film.regions.forEach(({ name }, region) => {
      const source = sources[region] ??= {
        poll: makePoll(async () => {
          source.list = await actions.request("GET", `/v1/pending?${new URLSearchParams({ source: name, limit: loadedMax })}`)
            .catch((error) => ({ changes: [], unknown: [error.message] }));
          actions.redraw();
        }),
      };
      if (pauses.some(({ regions }) => regions.includes(region))) source.poll.run();
      else source.list = null;
    });
  }

  /** What waits on `{line: [a, b]}` or at `{region}`: `{changes, more, unknown}`, or null if nothing is paused there. */
  function at({ line, region }) {
    const places = line ?? [region];
    const isHere = (kind) => kind.endsWith("replication") === Boolean(line);
    if (!pauses.some(({ kind, regions }) => isHere(kind) && places.every((place) => regions.includes(place)))) return null;
    const lists = places.map((place) => sources[place].list);
    if (!lists.every(Boolean)) return null;
    const names = places.map((place) => film.regions[place].name);
    const changes = lists.flatMap((list) => list.changes)
      .filter(({ kind, destination }) => isHere(kind) && (!line || names.includes(destination)));
    return {
      changes: changes.sort((a, b) => a.writtenAtNs - b.writtenAtNs),
      more: lists.some(({ more }) => more), unknown: lists.flatMap(({ unknown }) => unknown),
    };
  }

  const refresh = () => Promise.all(sources.filter(({ list }) => list).map(({ poll }) => poll.refresh()));

  /** Sends each request to `/v1/deliver`, and returns once the lists show the result. */
  async function deliver(requests) {
    try {
      let count = 0;
      for (const request of requests) count += (await actions.request("POST", "/v1/deliver", request)).count;
      actions.say(`Delivered ${plural(count, "change")}.`);
    } catch (error) {
      actions.say(error.message, true);
    }
    await refresh();
  }
  return { draw, at, deliver, refresh };
}

const destinationText = ({ kind, destination }) =>
  kind === "index" ? `index ${destination}` : kind === "stream" ? "the stream" : destination;

function changeText({ key, item }) {
  const values = item ? attributesText(Object.entries(item).filter(([name]) => !Object.hasOwn(key, name)).slice(0, 8)) : "deleted";
  return `${attributesText(Object.entries(key))} ${values}`.trim();
}

/**
 * Shows at most `most` changes. The buttons stay the same elements, so that Enter, pressed repeatedly, steps through
 * the queue. When the focused button disappears, the focus moves to another one, or else to `fallback`.
 */
export function makeTray(most, actions, fallback) {
  const note = make("span");
  const all = make("button", { type: "button", onclick: () => send(routes()) }, "Deliver all");
  const rows = Array.from({ length: most }, (_, i) => {
    const [title, table, text] = [make("b"), make("small"), make("code")];
    const button = make("button", { type: "button", class: "pending", onclick: () => send([{ ids: [shown[i].id] }]) }, title, table, text);
    return { button, title, table, text };
  });
  const box = make("div", { class: "pending-tray", role: "group", "aria-label": "Pending changes", hidden: true },
    rows.map(({ button }) => button), make("div", { class: "row" }, note, all));
  let shown = [];

  const routes = () => [...new Map(shown.map(({ source, destination }) =>
    [`${source} ${destination}`, { all: true, source, destination }])).values()];

  async function send(requests) {
    if (box.ariaBusy) return;
    box.ariaBusy = "true";
    await actions.pending.deliver(requests);
    // After the next frame the buttons name the remaining changes.
    requestAnimationFrame(() => { box.ariaBusy = null; });
  }

  function draw(list) {
    const focused = box.contains(document.activeElement) && document.activeElement;
    shown = list?.changes ?? [];
    box.hidden = !list;
    rows.forEach(({ button, title, table, text }, i) => {
      const change = shown[i];
      button.hidden = !change;
      if (!change) return;
      put(title, `Deliver to ${destinationText(change)}`);
      put(text, changeText(change));
      put(table, change.table);
      explain(button, text.scrollWidth > text.clientWidth ? `Table ${change.table}: ${text.textContent}` : "");
    });
    const isPartial = list?.more || list?.unknown.length > 0;
    put(note, shown.length ? `${isPartial ? "at least " : ""}${shown.length} pending`
      : isPartial ? "pending changes unknown" : "paused, nothing pending");
    explain(note, list?.unknown.join("\n") || (list?.more ? `Only the oldest ${loadedMax} changes of each region are loaded.` : ""));
    all.hidden = shown.length < 2;
    if (focused && (focused.hidden || box.hidden)) (rows.findLast(({ button }) => !button.hidden)?.button ?? fallback).focus();
  }
  return { box, draw };
}

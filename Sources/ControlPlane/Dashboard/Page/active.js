// The list of active faults. Unlike the timeline, it also has a repeating fault between two occurrences.

import { make, makeRows, put, putWhole } from "atoll/elements.js";
import { lagText } from "atoll/film.js";
import { makePoll } from "atoll/live.js";
import { clock } from "atoll/state.js";
import { plural } from "atoll/words.js";

/** Keeps `film.listed`, the response of `GET /v1/faults`, up to date while there are faults. */
export function makeActiveFaults(root, actions) {
  const list = make("ul", { class: "in-force" });
  const show = makeRows(list, () => makeRow(actions));
  root.append(make("h2", {}, "Active faults"), list);
  let [film, polledVersion] = [null, null];
  const poll = makePoll(async () => {
    const version = film.faultVersion;
    const response = await actions.request("GET", "/v1/faults").catch(() => null);
    if (response) [film.listed, polledVersion] = [response.faults, version];
    actions.redraw();
  });

  function draw(newFilm, at, isLive) {
    film = newFilm.whole;
    if (isLive && (film.listed.length || polledVersion !== film.faultVersion)) poll.run();
    root.hidden = !isLive || !film.listed.length;
    show(film.listed);
  }
  return { draw };
}

function makeRow(actions) {
  const [title, state] = [make("b"), make("span")];
  const heal = make("button", { type: "button" }, "Heal");

  function draw(fault) {
    putWhole(title, fault.title);
    put(state, statusText(fault));
    heal.ariaLabel = `Heal ${fault.id}`;
    heal.onclick = () => actions.heal(fault.id);
  }
  return { box: make("li", {}, title, make("div", { class: "row" }, state, heal)), draw };
}

export function statusText({ active, healing, problem, everyMs, occurrence, count, remainingMs, requests }) {
  if (healing) return problem ? `healing failed: ${problem}` : "healing …";
  return [
    everyMs && !active ? "waiting to repeat" : "active",
    everyMs && `every ${lagText(everyMs * 1000).replace(/ 0\s(s|min)$/, "")}, occurrence ${occurrence}${count ? ` of ${count}` : ""}`,
    requests && (requests.hitCount === null ? "hits unknown" : `hit ${plural(requests.hitCount, "request")}`),
    requests?.skipped > 0 && `skipped ${requests.skipped} (${requests.skipReason})`,
    remainingMs && `heals in ${clock(remainingMs * 1000)}`,
  ].filter(Boolean).join(", ");
}

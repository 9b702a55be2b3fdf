// The menu of a line, a region or a node: what is in force there, what can be broken, and what came of it.

import { make, put } from "atoll/elements.js";
import { aim, faultKey, faultText, makeProof, pauseOffers } from "atoll/faults.js";
import { loadedMax, makeTray } from "atoll/pending.js";
import { makeTriggerDetails, triggersOf } from "atoll/triggers.js";

const durations = [["until healed", ""], ["for 10 s", 10_000], ["for 30 s", 30_000], ["for 2 min", 120_000]];

export function makeMenu(root, actions) {
  const title = make("h2", { id: "menu-title" });
  const close = make("button", { type: "button", class: "plain", "aria-label": "Close", onclick: () => root.hidePopover() }, "✕");
  const duration = make("select", { "aria-label": "Duration" }, durations.map(([text, value]) => make("option", { value }, text)));
  const status = make("p", { role: "status" });
  const inForce = make("ul", { class: "in-force" });
  const list = make("div", { class: "offers" });
  const choice = make("div", { class: "choice" }, make("h3", {}, "Inject a fault"), duration);
  const functions = make("ul", { class: "in-force" });
  const showFunctions = makeTriggerDetails(functions);
  const tray = makeTray(loadedMax, actions, root);
  root.append(make("div", { class: "head" }, title, close), functions, inForce, tray.box, choice, list, status);
  root.setAttribute("role", "dialog");
  root.setAttribute("aria-labelledby", title.id);
  let [target, drawn, film, states] = [null, "", null, []];

  function open(where, anchor) {
    // A copy, so that a late response can tell this opening from the next.
    target = { ...where };
    drawn = "";
    put(status, "");
    const { title: name, offers } = aim(film, target);
    put(title, name);
    list.replaceChildren(...offers.map(makeOffer));
    if (actions.isLivePage && "region" in where) offerPauses(target, name);
    root.showPopover();
    root.focus();
    actions.redraw();
    stand(anchor);
  }

  const makeOffer = ([label, note, body]) =>
    make("button", { type: "button", onclick: (event) => press(event.currentTarget, label, body) },
      make("b", {}, label), make("span", { class: "soft" }, note));

  async function offerPauses(where, region) {
    const { tables } = await actions.request("GET", "/v1/tables").catch(() => ({ tables: [] }));
    if (isSeen(where)) list.append(...pauseOffers(tables, region).map(makeOffer));
  }

  /** Below what it belongs to, else beside it; on a narrow screen page.css lays it at the bottom. */
  function stand(anchor) {
    const at = (anchor.closest(".region") ?? anchor).getBoundingClientRect();
    // With room for a fault and its proof, which come in a moment.
    const lowest = Math.max(8, innerHeight - root.offsetHeight - 130);
    const widest = innerWidth - root.offsetWidth - 8;
    const isBelow = at.bottom + 8 <= lowest;
    const beside = at.right + 8 <= widest ? at.right + 8 : at.left - root.offsetWidth - 8;
    const left = isBelow ? at.left + (at.width - root.offsetWidth) / 2 : beside;
    root.style.setProperty("--left", `${Math.max(8, Math.min(left, widest))}px`);
    root.style.setProperty("--top", `${isBelow ? at.bottom + 8 : Math.max(8, Math.min(at.top, lowest))}px`);
  }

  async function press(button, label, body) {
    // Not disabled, or the keyboard would lose its place.
    if (button.ariaBusy) return;
    button.ariaBusy = "true";
    const mine = target;
    status.className = "soft";
    put(status, `${label}: applied, verifying …`);
    try {
      const forMs = Number(duration.value);
      const fault = await actions.request("POST", "/v1/faults", forMs ? { ...body, forMs } : body);
      const proof = (fault.proof ?? fault.measurements ?? [])[0];
      // What lasts is listed above with its proof.
      const isListed = film.faults.some(({ id, to }) => id === fault.id && to === null);
      // The menu would cover the pending changes on the map.
      if (isSeen(mine) && body.kind.startsWith("pause-")) root.hidePopover();
      if (isSeen(mine)) put(status, isListed ? "" : proof ? `${proof.what}: ${proof.before} → ${proof.after}` : `${label}: done.`);
    } catch (error) {
      const text = `${label}: ${error.message}`;
      // Measuring took its time: by now people look elsewhere.
      if (!isSeen(mine)) actions.say(text, true);
      else [status.className, status.textContent] = ["broken", text];
    }
    button.ariaBusy = null;
  }

  const isSeen = (where) => where === target && root.matches(":popover-open");

  function makeRow(fault, at, isLive) {
    const state = make("span", { class: "soft" });
    states.push({ fault, state });
    const canHeal = isLive && fault.state !== "healing";
    const heal = canHeal && make("button", { type: "button", onclick: () => actions.heal(fault.id) }, "Heal");
    return make("li", {}, make("b", {}, fault.title), make("div", { class: "row" }, state, heal), makeProof(fault, 1));
  }

  function draw(newFilm, at, isLive) {
    // The target is an index, which means another node or region among other members.
    if (film?.membership !== newFilm.membership && root.matches(":popover-open")) root.hidePopover();
    film = newFilm;
    if (!root.matches(":popover-open")) return;
    const { offers, touching } = aim(film, target);
    const repeating = film.repeatingAt(at);
    const faults = touching([...film.faultsAt(at), ...repeating]);
    tray.draw(target.line || "region" in target ? actions.pending.at(target) : null);
    showFunctions(triggersOf(film.momentAt(at), target.triggers));
    choice.hidden = list.hidden = !isLive || !offers.length;
    const key = [isLive, ...faults.map((fault) => faultKey(fault, at))].join();
    if (key !== drawn) {
      [drawn, states] = [key, []];
      inForce.replaceChildren(...faults.map((fault) => makeRow(fault, at, isLive)));
    }
    for (const { fault, state } of states) put(state, repeating.includes(fault) ? "waiting to repeat" : faultText(fault, at));
    if (!faults.length && !isLive && offers.length) inForce.replaceChildren(make("li", { class: "soft" }, "No fault was active here at this time."));
  }
  return { draw, open };
}

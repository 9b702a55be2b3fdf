// An experiment's application: the copies of its services inside each region, and where its router sends customers.

import { failedCallsOf } from "atoll/client-outcomes.js";
import { make, makeRows, put } from "atoll/elements.js";
import { countText, isKnown } from "atoll/film.js";
import { nameOf } from "atoll/state.js";
import { explain } from "atoll/tips.js";
import { plural } from "atoll/words.js";

const tones = { running: "held", starting: "undecided", frozen: "undecided" };
const copiesOf = (moment) => moment?.application?.copies ?? [];
const routerOf = (moment) => moment?.application?.router;
const copyName = (film, { service, region }) => `${service}@${nameOf(film, region)}`;

/** The number of rows that a region's box needs. */
export const applicationRows = (moment, region) =>
  copiesOf(moment).filter((copy) => copy.region === region).length + (routerOf(moment) ? 1 : 0);

/** The regions that get customers' calls. Weighted and latency routing have several. */
function targetsOf({ policy, regions, target }) {
  const busy = policy !== "failover" ? regions.flatMap((state, region) => state?.calls > 0 ? [region] : []) : [];
  return busy.length ? busy : isKnown(target) ? [target] : [];
}

/** Such as "eu-west-1 → us-east-1 5/s (2/s fail)". */
const flowText = (film, { from, to, calls, failures }) =>
  `${nameOf(film, from)} → ${nameOf(film, to)} ${countText(calls)}/s${failures ? ` (${countText(failures)}/s fail)` : ""}`;

/** The regions that get customers although their copy cannot serve them. Such a copy sends no failing DynamoDB request. */
export function unservedTargets(film, moment) {
  const router = routerOf(moment);
  const isUp = (region) => router.regions[region]?.healthy
    && copiesOf(moment).some((copy) => copy.region === region && copy.service === router.service && copy.state === "running");
  return router ? targetsOf(router).filter((region) => !isUp(region)).map((region) => nameOf(film, region)) : [];
}

/** The headline's clauses. It omits the copies of a region that it already reports as down. */
export function applicationTrouble(film, moment, isServed) {
  const down = copiesOf(moment).filter(({ state, region }) => state !== "running" && isServed(region));
  const off = (routerOf(moment)?.regions ?? []).flatMap((state, region) => state?.on === false ? nameOf(film, region) : []);
  const failing = film.regions.filter((_, region) => failedCallsOf(moment, region) > 0).map(({ name }) => name);
  return [
    down.length > 1 ? `${down.length} service copies not running` : down.length && `${copyName(film, down[0])} ${down[0].state}`,
    off.length && `routing to ${off.join(" and ")} switched off`,
    failing.length && `customers' calls fail in ${failing.join(" and ")}`,
  ];
}

/** The router as an entry of standings.js, or nothing. */
export function routerStandings(film, moment) {
  const router = routerOf(moment);
  if (!router) return [];
  const targets = targetsOf(router).map((region) => nameOf(film, region));
  const flows = router.flows ?? [];
  return [{
    title: `Router of ${router.service}, ${router.policy} routing, at ${router.url}`,
    gist: `Customers go to ${targets.join(", ") || "no region"}${flows.length ? ": " : ""}${flows.map((flow) => flowText(film, flow)).join(", ")}`,
    isBad: !targets.length || flows.some(({ failures }) => failures > 0),
    rows: router.regions.flatMap((state, region) => !state ? [] : {
      name: nameOf(film, region), note: state.on ? "" : "switched off", word: state.healthy ? "healthy" : "unhealthy",
    }),
  }];
}

export function makeApplication(film, region, actions) {
  const [customers, list] = [makeCustomers(film, region, actions), make("div")];
  const show = makeRows(list, () => makeCopy(film, actions));

  function draw(moment) {
    customers.draw(routerOf(moment), failedCallsOf(moment, region));
    show(copiesOf(moment).filter((copy) => copy.region === region));
  }
  return { box: make("div", { class: "application" }, customers.box, list), draw };
}

function makeCopy(film, actions) {
  const [label, state] = [make("b"), make("span")];
  let target;
  const box = make("button", { type: "button", class: "copy", "aria-haspopup": "dialog", onclick: () => actions.open(target, box) }, label, state);

  function draw(copy) {
    target = { copy: copyName(film, copy), home: copy.region };
    put(label, copy.service);
    put(state, copy.state);
    box.dataset.tone = tones[copy.state] ?? "broken";
    state.className = `tone ${box.dataset.tone}`;
    box.ariaLabel = `${target.copy} ${copy.state}`;
    explain(box, `${target.copy}: ${copy.state}, ${plural(copy.restarts, "restart")}. Click for its faults.`);
  }
  return { box, draw };
}

/** A region's share of the customers, and its routing control. */
function makeCustomers(film, region, actions) {
  const [text, name] = [make("span"), nameOf(film, region)];
  let isOn = true;
  const toggle = () => actions.request("POST", "/v1/route", { region: name, on: !isOn })
    .catch((error) => actions.say(error.message, true));
  const button = make("button", { type: "button", onclick: toggle });
  const box = make("div", { class: "customers" }, text, button);

  function draw(router, failures) {
    const state = router?.regions[region];
    box.hidden = !state;
    if (!state) return;
    isOn = state.on;
    const isTarget = targetsOf(router).includes(region);
    explain(text, (router.flows ?? []).filter(({ to }) => to === region).map((flow) => flowText(film, flow)).join(", ") || "No calls.");
    text.className = failures > 0 ? "tone broken" : "";
    put(text, failures > 0 ? `${countText(failures)} calls/s fail` : isTarget || state.calls > 0 ? `customers ${countText(state.calls)}/s` : !isOn ? "switched off" : state.healthy ? "standby" : "unhealthy");
    box.classList.toggle("is-target", isTarget);
    button.hidden = !actions.isLivePage || !actions.isAtEnd();
    put(button, isOn ? "Switch off" : "Switch on");
    button.ariaLabel = `${button.textContent} routing to ${name}`;
  }
  return { box, draw };
}

// The line between two regions: a stroke each way, and a label that is also the button to break it.

import { make, put, shape } from "atoll/elements.js";
import { countText, isKnown, lagText, numberOf } from "atoll/film.js";
import { pointOn } from "atoll/layout.js";

const arrows = ["→", "↘", "↓", "↙", "←", "↖", "↑", "↗"];
const inStep = "in sync";
const worst = ["no table", "open", "lossy", "slow", "partly cut", "paused", "cut"];

export function makeLine(film, a, b, actions) {
  const names = [a, b].map((region) => film.regions[region].name);
  const ways = [makeWay(film.wayOf(a, b)), makeWay(film.wayOf(b, a))];
  const act = make("span", { class: "act" });
  const brief = make("span", { class: "brief" });
  const label = make("button", { type: "button", class: "line", onclick: () => actions.pull(a, b, label) },
    make("span", { class: "aloud" }, `${names[0]} ⇄ ${names[1]}: `), act, brief, ways.map((way) => way.text));
  const strokes = shape("g", {}, ways.map((way) => way.stroke));

  function place(layout) {
    const routes = [layout.route(a, b), layout.route(b, a)];
    ways.forEach((way, i) => way.place(routes[i]));
    const part = layout.labelAt(a, b);
    const [there, back] = [pointOn(routes[0], part), pointOn(routes[1], 1 - part)];
    label.style.left = `${(there[0] + back[0]) / 2}px`;
    label.style.top = `${(there[1] + back[1]) / 2}px`;
  }

  function draw(film, moment) {
    ways.forEach((way) => way.draw(moment));
    const states = ways.map(({ way }) => moment?.links?.[way]).filter(isKnown);
    const state = states.sort((one, other) => worst.indexOf(other) - worst.indexOf(one))[0] ?? "unknown";
    // Taken as soon as it shows; its proof takes longer.
    if (label.dataset.state !== state) label.ariaBusy = null;
    label.dataset.state = state;
    const isWaiting = ways.some(({ way }) => numberOf(moment?.oldest?.[way]) > 2e6);
    label.classList.toggle("is-well", ["open", "no table"].includes(state) && !isWaiting);
    const lags = ways.map(({ way }) => moment?.lag?.[way]).filter(isKnown);
    const isInStep = ways.every(({ way }) => moment?.behind?.[way] === 0);
    put(brief, state !== "open" ? state : lags.length ? lagText(Math.max(...lags)) : isInStep ? inStep : "–");
    const [word, doing] = state === "cut" ? ["heal", "healing …"] : ["cut", "cutting …"];
    put(act, label.ariaBusy ? doing : word);
  }
  return { a, b, label, strokes, ways, place, draw };
}

function makeWay(way) {
  const arrow = make("span", { "aria-hidden": "true" });
  const lag = make("span", { class: "lag" });
  const waiting = make("span", { class: "wait" });
  const text = make("span", { class: "way" }, arrow, lag, waiting);
  const stroke = shape("polyline", { class: "stroke" });
  const self = { way, text, stroke, route: [] };

  self.place = (route) => {
    self.route = route;
    stroke.setAttribute("points", route.map((point) => point.map((value) => value.toFixed(1)).join(",")).join(" "));
    const middle = Math.floor(route.length / 2);
    const [[x, y], [toX, toY]] = [route[middle - 1], route[middle]];
    put(arrow, arrows[(Math.round(Math.atan2(toY - y, toX - x) / Math.PI * 4) + 8) % 8]);
  };
  self.draw = (moment) => {
    const behind = moment?.behind?.[way] === "≥0" ? null : moment?.behind?.[way];
    // Of a line that is well, and at whose ends nobody speaks, nothing is known.
    const isSilent = !isKnown(moment?.lag?.[way]) && typeof behind !== "number";
    const link = moment?.links?.[way] ?? "unknown";
    const state = link === "open" && isSilent ? "unknown" : link;
    stroke.dataset.state = state;
    text.dataset.state = state;
    put(lag, lagOf(moment, way, state));
    put(waiting, behind === 0 || state === "no table" ? "" : isKnown(behind) ? `${countText(behind)} queued` : "? queued");
    waiting.title = isKnown(behind) ? "" : "The number of queued changes is unknown";
    text.classList.toggle("is-idle", lag.textContent === inStep || state === "no table");
    text.classList.toggle("is-late", numberOf(moment?.oldest?.[way]) > 2e6 || numberOf(behind) > 0 && state !== "open");
  };
  return self;
}

function lagOf(moment, way, state) {
  if (["cut", "paused", "no table"].includes(state)) return state;
  const lag = moment?.lag?.[way];
  if (isKnown(lag)) return lagText(lag);
  return moment?.behind?.[way] === 0 ? inStep : "–";
}

// The link between two regions: a stroke each way, a label that opens its faults, and its pending changes.

import { make, put, putWhole, shape } from "atoll/elements.js";
import { isKnown, linkLagText, numberOf, sharesTable } from "atoll/film.js";
import { pointOn } from "atoll/layout.js";
import { makeTray } from "atoll/pending.js";
import { isLate, linkState } from "atoll/state.js";
import { explain } from "atoll/tips.js";
import { isCounted, uncertainty, waitingText } from "atoll/words.js";

const arrows = ["→", "↘", "↓", "↙", "←", "↖", "↑", "↗"];
const worst = ["no table", "open", "lossy", "slow", "partly paused", "partly cut", "paused", "cut"];
const noTable = "no shared table";

export function makeLine(film, a, b, actions) {
  const names = [a, b].map((region) => film.regions[region].name);
  const ways = [makeWay(film.wayOf(a, b)), makeWay(film.wayOf(b, a))];
  const act = make("span", { class: "act" });
  const brief = make("span", { class: "brief" });
  const label = make("button", { type: "button", class: "line", "aria-haspopup": "dialog", onclick: () => actions.pull(a, b, label) },
    make("span", { class: "aloud" }, `${names[0]} ⇄ ${names[1]}: `), act, brief, ways.map((way) => way.text));
  const tray = makeTray(3, actions, label);
  const box = make("div", { class: "link" }, label, tray.box);
  const strokes = shape("g", {}, ways.map((way) => way.stroke));

  function place(layout) {
    const routes = [layout.route(a, b), layout.route(b, a)];
    ways.forEach((way, i) => way.place(routes[i]));
    const part = layout.labelAt(a, b);
    const [there, back] = [pointOn(routes[0], part), pointOn(routes[1], 1 - part)];
    box.style.left = `${(there[0] + back[0]) / 2}px`;
    box.style.top = `${(there[1] + back[1]) / 2}px`;
  }

  function draw(film, moment) {
    const shown = ways.map((way) => way.draw(film, moment));
    const state = shown.map(({ link }) => link).sort((one, other) => worst.indexOf(other) - worst.indexOf(one))[0];
    // The button is ready again as soon as the fault shows; its verification takes longer.
    if (label.dataset.state !== state) label.ariaBusy = null;
    label.dataset.state = state;
    const isWaiting = ways.some(({ way }) => numberOf(moment?.oldest?.[way]) > 2e6);
    label.classList.toggle("is-well", ["open", "no table"].includes(state) && !isWaiting);
    const lags = ways.map(({ way }) => moment?.lag?.[way]).filter(isKnown);
    const isCaughtUp = ways.every(({ way }) => moment?.behind?.[way] === 0);
    put(brief, state === "no table" ? noTable : state !== "open" ? state
      : isWaiting ? "behind" : lags.length ? linkLagText(Math.max(...lags), moment, ...ways.map(({ way }) => way))
      : isCaughtUp ? "caught up" : "unknown");
    const [word, doing] = state === "cut" ? ["heal", "healing …"] : ["cut this link", "cutting …"];
    put(act, label.ariaBusy ? doing : word);
    const sentences = !ways.some(({ way }) => sharesTable(moment, way))
      ? ["No table has replicas in both regions, so there is no lag."] : shown.map(({ sentence }) => sentence);
    explain(label, document.body.classList.contains("is-beginning") ? "" : sentences.join("\n"));
    tray.draw(actions.pending.at({ line: [a, b] }));
  }
  return { a, b, box, label, strokes, ways, place, draw };
}

/** One direction in words: its state or lag, and its backlog if that is more than the changes in flight. */
export function wayWords(film, moment, way) {
  const link = linkState(film, moment, way);
  if (!sharesTable(moment, way)) return { link, state: link === "no table" ? noTable : `${link}, ${noTable}`, waiting: "" };
  const [lag, behind] = [moment?.lag?.[way], moment?.behind?.[way]];
  const isWaiting = numberOf(behind) > 0 && (isLate(moment, way) || !isKnown(lag));
  const hasLag = isKnown(lag) && !["cut", "paused"].includes(link);
  const state = [!["open", "unknown"].includes(link) && link, hasLag && `${linkLagText(lag, moment, way)} lag`]
    .filter(Boolean).join(", ");
  const waiting = isWaiting ? waitingText(behind, film.regions[film.ways[way][1]].name)
    : !isCounted(behind) ? hasLag ? "" : "backlog unknown" : state ? "" : "caught up";
  return { link, state, waiting };
}

function makeWay(way) {
  const arrow = make("span", { "aria-hidden": "true" });
  const [lag, wait] = [make("span", { class: "lag" }), make("span", { class: "wait" })];
  const text = make("span", { class: "way" }, arrow, make("span", {}, lag, wait));
  const stroke = shape("polyline", { class: "stroke" });
  const self = { way, text, stroke, route: [] };

  self.place = (route) => {
    self.route = route;
    stroke.setAttribute("points", route.map((point) => point.map((value) => value.toFixed(1)).join(",")).join(" "));
    const middle = Math.floor(route.length / 2);
    const [[x, y], [toX, toY]] = [route[middle - 1], route[middle]];
    put(arrow, arrows[(Math.round(Math.atan2(toY - y, toX - x) / Math.PI * 4) + 8) % 8]);
  };
  self.draw = (film, moment) => {
    const { link, state, waiting } = wayWords(film, moment, way);
    const isSilent = !isKnown(moment?.lag?.[way]) && typeof moment?.behind?.[way] !== "number";
    stroke.dataset.state = text.dataset.state = link === "open" && isSilent ? "unknown" : link;
    put(lag, state && waiting ? `${state}, ` : state);
    putWhole(wait, waiting);
    text.classList.toggle("is-late", isLate(moment, way) && numberOf(moment?.behind?.[way]) > 0);
    return { link, sentence: uncertainty(film, moment, way) || `${film.wayName(way)}: ${lag.textContent}${waiting}.` };
  };
  return self;
}

// Plays a film, from slow motion to many times as fast, and steps from event to event.

import { isKnown, lagText } from "atoll/film.js";
import { make, shape } from "atoll/elements.js";
import { pacesOf, slowRate, slowTimesOf } from "atoll/pace.js";

const icons = {
  play: "M7 4l13 8-13 8z", pause: "M6 4h4v16H6zM14 4h4v16h-4z",
  back: "M18 5v14L8 12zM5 5h2v14H5z", on: "M6 5v14l10-7zM17 5h2v14h-2z",
};
const isCalm = matchMedia("(prefers-reduced-motion: reduce)");

export function makePlayer(root, actions) {
  return new Player(root, actions);
}

class Player {
  #film = null;
  #at = 0;
  #isLive = true;
  #marked = -1;
  /** The last frame's time while it plays, else null. */
  #frame = null;
  #next = 0;

  constructor(root, actions) {
    this.root = root;
    this.actions = actions;
    const button = (icon, text, onclick) => make("button", { type: "button", "aria-label": text, title: text, onclick }, symbol(icon));
    this.back = button("back", "Previous event (←)", () => this.#step(-1));
    this.play = button("play", "Play (space)", () => this.#toggle());
    this.on = button("on", "Next event (→)", () => this.#step(1));
    this.time = make("span", { class: "time" });
    this.speed = make("select", { "aria-label": "Speed" });
    this.live = make("button", { type: "button", class: "live", onclick: () => this.#goLive() }, "Back to live ", make("kbd", {}, "l"));
    this.marks = shape("svg", { "aria-hidden": "true", preserveAspectRatio: "none", viewBox: "0 0 1000 20" });
    this.slider = make("input", { type: "range", "aria-label": "Time", step: 1,
      oninput: () => this.#moveTo(Number(this.slider.value)), onkeydown: (event) => this.#nudge(event) });
    root.classList.add("player");
    root.hidden = true;
    root.append(make("div", { class: "controls" }, this.back, this.play, this.on), this.time,
      make("div", { class: "track" }, this.marks, this.slider), this.speed, this.live);
    document.addEventListener("keydown", (event) => this.#press(event));
    /** Goes to a time and shows what happens then. */
    actions.play = (at) => {
      actions.go(at);
      this.#at = at;
      this.#show();
    };
  }

  draw(film, at, isLive) {
    [this.#film, this.#at, this.#isLive] = [film, at, isLive];
    this.root.hidden = isLive;
    if (isLive) return this.#stop();
    if (!this.speed.options.length) this.#begin();
    this.live.hidden = !this.actions.isLivePage || isEnded(film, this.actions);
    this.#showMarks();
    this.#showTime();
  }

  /** A simulation begins to play by itself: nobody has to know what to press first. */
  #begin() {
    const { offered, usual } = pacesOf(this.#film);
    this.speed.replaceChildren(...offered.map(({ id, text }) => make("option", { value: id }, text)));
    this.speed.value = usual;
    this.slowTimes = slowTimesOf(this.#film);
    if (this.#film.isSimulation) this.#show();
  }

  /** Plays, unless somebody wants nothing to move by itself. */
  #show() {
    if (this.#frame === null && !isCalm.matches) this.#start();
  }

  /** How much faster than the film's time. */
  get #rate() {
    return this.speed.value === "slow" ? slowRate(this.slowTimes, this.#at) : Number(this.speed.value);
  }

  #showTime() {
    const film = this.#film;
    const places = film.isSimulation ? 4 : 1;
    const isLiving = this.actions.isLivePage && !isEnded(film, this.actions);
    const ago = isLiving ? `, ${lagText(film.end - this.#at)} ago` : "";
    const text = film.timeText(this.#at, places) + ago;
    if (this.time.textContent === text) return;
    this.time.textContent = text;
    this.slider.value = this.#at;
    this.slider.setAttribute("aria-valuetext", text);
  }

  /** Faults and events under the slider. */
  #showMarks() {
    const film = this.#film;
    if (this.#marked === film.version) return;
    this.#marked = film.version;
    Object.assign(this.slider, { min: film.start, max: film.end });
    const x = (time) => (Math.min(Math.max(time, film.start), film.end) - film.start) / (film.end - film.start || 1) * 1000;
    const faults = film.faults.map(({ from, to }) =>
      shape("rect", { class: "fault", x: x(from), width: Math.max(x(to ?? film.end) - x(from), 2), y: 0, height: 20 }));
    const events = eventsOf(film).map(({ at }) => shape("rect", { class: "told", x: x(at) - 0.75, width: 1.5, y: 13, height: 7 }));
    const verdict = film.verdict && shape("rect", { class: "verdict", x: x(film.verdict.at) - 1.5, width: 3, y: 0, height: 20 });
    this.marks.replaceChildren(...faults, ...events, ...verdict ? [verdict] : []);
  }

  // ---- Playing ----

  #toggle() {
    if (this.#frame !== null) return this.#stop();
    if (this.#isLive) return;
    if (this.#at >= this.#film.end) this.actions.go(this.#film.opening);
    this.#start();
  }

  #start() {
    this.#frame = performance.now();
    this.#showButton("pause", "Pause (space)");
    this.#next = requestAnimationFrame((now) => this.#tick(now));
  }

  #stop() {
    if (this.#frame === null) return;
    this.#frame = null;
    cancelAnimationFrame(this.#next);
    this.#showButton("play", "Play (space)");
  }

  #tick(now) {
    // After a pause of the browser, as in a hidden tab, the film goes on where it was.
    const passed = Math.min(Math.max(now - this.#frame, 0), 100) * 1000 * this.#rate;
    this.#frame = now;
    const next = this.#at + passed;
    const { verdict } = this.#film;
    // The story ends where it breaks; who wants to see on presses play again.
    if (verdict && this.#at < verdict.at && next >= verdict.at) return this.#moveTo(verdict.at);
    if (next >= this.#film.end) return this.#finish();
    this.actions.go(next);
    this.#next = requestAnimationFrame((now) => this.#tick(now));
  }

  #finish() {
    this.#stop();
    if (this.actions.isLivePage) this.actions.live();
    else this.actions.go(this.#film.end);
  }

  #showButton(icon, text) {
    this.play.replaceChildren(symbol(icon));
    this.play.setAttribute("aria-label", text);
    this.play.title = text;
  }

  // ---- Going elsewhere ----

  #moveTo(time) {
    this.#stop();
    this.actions.go(time);
  }

  /** To the next moment at which something is told, or to the one before. */
  #step(by) {
    const film = this.#film;
    const path = film.verdict?.path ?? [];
    const times = [...eventsOf(film), ...path, film.verdict].map((item) => item?.at).filter(isKnown).sort((a, b) => a - b);
    const next = by > 0 ? times.find((time) => time > this.#at + 1) : times.findLast((time) => time < this.#at - 1);
    if (isKnown(next)) this.#moveTo(next);
  }

  /** An arrow key moves the slider by what plays in half a second. */
  #nudge(event) {
    const by = { ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1, PageUp: 10, PageDown: -10 }[event.key];
    if (!by) return;
    event.preventDefault();
    event.stopPropagation();
    this.#moveTo(this.#at + by * 500e3 * this.#rate);
  }

  #goLive() {
    this.#stop();
    this.actions.live();
  }

  #press(event) {
    const isTaken = event.defaultPrevented || event.altKey || event.ctrlKey || event.metaKey
      || event.target.closest("input:not([type=range], [type=checkbox]), select, textarea, dialog, #menu, .scroller");
    if (isTaken || !this.#film || this.root.closest("main").hidden) return;
    const action = {
      " ": !event.target.closest("button, a, summary, [type=checkbox]") && !this.#isLive && (() => this.#toggle()),
      ArrowLeft: () => this.#step(-1),
      ArrowRight: () => !this.#isLive && this.#step(1),
      l: () => this.#goLive(),
    }[event.key];
    if (!action) return;
    event.preventDefault();
    action();
  }
}

/** The cluster was stopped: there is nothing live to go back to. */
const isEnded = (film, { silence }) => silence !== null && film.events.at(-1)?.kind === "end";

const symbol = (name) => shape("svg", { class: "symbol", viewBox: "0 0 24 24", "aria-hidden": "true" }, shape("path", { d: icons[name] }));

/** What is worth a stop: a simulation has hundreds of conflicts. */
const eventsOf = ({ events, isSimulation }) => isSimulation ? events.filter(({ kind }) => kind !== "conflict") : events;

// How late each region's changes arrive in the others, over time. Stands still under the pointer.

import { isKnown, isOff, lagText, linkLagText, offsetText, sharesTable } from "atoll/film.js";
import { make, put, putWhole, regionColour, shape, wayDash } from "atoll/elements.js";
import { drawPlot, gutter } from "atoll/plot.js";
import { viewOf } from "atoll/scales.js";
import { explain } from "atoll/tips.js";
import { choicesOf, worstWays } from "atoll/ways.js";
import { amountText, uncertainty } from "atoll/words.js";

export function makeChart(root, actions) {
  return new Chart(root, actions);
}

class Chart {
  /** What `draw` was given last; what is on the page, which is older while somebody points at it. */
  #given = null;
  #plot = null;
  #width = 0;
  #drawn = "";
  #view = null;
  /** Where somebody points, in time; null: nowhere. */
  #pointed = null;
  #picked = null;
  #choice = "";

  constructor(root, actions) {
    this.root = root;
    this.actions = actions;
    this.select = make("select", { "aria-label": "Links in the chart", onchange: () => this.#choose() });
    this.state = make("span", { class: "soft" });
    this.place = make("div", {
      class: "plot", tabindex: 0, role: "slider", "aria-label": "Replication lag over time", "aria-valuemin": 0,
      onpointermove: (event) => this.#follow(event), onpointerleave: () => this.#leave(), onblur: () => this.#leave(),
      onclick: (event) => { this.#follow(event); this.#go(); }, onkeydown: (event) => this.#press(event),
    });
    this.figures = make("div", { class: "figures" });
    root.classList.add("lag-chart");
    root.append(
      make("div", { class: "bar" }, make("h2", {}, "Replication lag"), this.state, this.select),
      make("div", { class: "both" }, this.place, this.figures));
    new ResizeObserver(([{ contentRect }]) => {
      this.#width = contentRect.width;
      this.#show(true);
    }).observe(this.place);
  }

  draw(film, at, isLive) {
    // The plot, the choice and the picked link all refer to regions by index.
    if (film.membership !== this.#given?.film.membership) {
      [this.#plot, this.#drawn, this.#choice, this.#picked] = [null, "", "", null];
      this.select.replaceChildren();
    }
    this.#given = { film, at, isLive };
    // A single region has no replication lag.
    this.root.hidden = !film.ways.length && !film.membershipChanges.some(({ before }) => before.ways.length);
    if (this.root.hidden) return;
    this.root.classList.toggle("has-hosts", film.hosts.length > 0);
    this.#show();
  }

  // ---- Drawing ----

  #show(isNew = false) {
    const { film, at, isLive } = this.#given ?? {};
    if (!film || !this.#width) return;
    if (this.#pointed === null || !this.#plot || isNew) this.#drawPlot(film, at, isLive);
    this.#showPlayhead(at, isLive);
    this.#showFigures();
  }

  #drawPlot(film, at, isLive) {
    const width = this.#width;
    const view = viewOf(film, at, isLive, this.#view);
    // While a replay plays only the playhead moves.
    const state = [film.version, view.from, view.to, width, this.#choice].join();
    if (state === this.#drawn) return;
    this.#drawn = state;
    this.#view = view;
    this.#offer(film);
    const chosen = choicesOf(film).find(({ id }) => id === this.#choice);
    this.ways = chosen?.ways ?? worstWays(film, view);
    this.#plot = drawPlot(film, view, this.ways, { width, height: 220 });
    this.place.replaceChildren(this.#plot.svg);
    this.rows = null;
  }

  #showPlayhead(at, isLive) {
    const { x, playhead, hair, view } = this.#plot;
    const isSeen = !isLive && at >= view.from && at <= view.to;
    moveTo(playhead, isSeen ? x(at) : -99);
    moveTo(hair, this.#pointed === null ? -99 : x(this.#pointed));
    const wait = this.#given.film.end - view.to;
    put(this.state, this.#pointed === null || !isLive ? ""
      : `Paused while you hover${wait > 0 ? `, ${lagText(wait)} behind` : ""}`);
  }

  /** Many ways are a tangle: people choose. */
  #offer(film) {
    const choices = choicesOf(film);
    this.select.hidden = choices.length < 2;
    if (this.select.options.length === choices.length) return;
    this.select.replaceChildren(...choices.map(({ id, text }) => make("option", { value: id }, text)));
  }

  #choose() {
    this.#choice = this.select.value;
    this.#show(true);
  }

  // ---- Figures beside it ----

  #showFigures() {
    const { film, at, isLive } = this.#given;
    const time = this.#pointed ?? (isLive ? film.end : at);
    const then = this.#pointed === null ? film : film.asOf(time);
    const moment = then.momentAt(time);
    this.rows ??= this.#makeRows(film);
    put(this.rows.caption, isLive && this.#pointed === null ? "Now" : `At ${film.timeText(time)}`);
    this.ways.forEach((shown, index) => {
      const { row, delay, behind, clocks } = this.rows.ways[index];
      const way = then.sameWay(film, shown);
      const isUsed = isKnown(way) && sharesTable(moment, way);
      const unused = isKnown(way) ? "no shared table" : "not in the cluster";
      show(delay, then.delayOf(moment, way), (lag) => isUsed ? linkLagText(lag, moment, way) : unused);
      explain(delay, moment?.lagGaps?.includes(way) ? "Lag samples may be missing or too low. For the causes, run atoll lag." : "");
      show(behind, moment?.behind?.[way], amountText);
      explain(behind, isUsed ? uncertainty(then, moment, way) : "");
      [delay.colSpan, behind.hidden] = [isUsed ? 1 : 2, !isUsed];
      if (clocks) {
        show(clocks, film.offsetOf(moment, way), offsetText);
        clocks.classList.toggle("is-off", isOff(film.offsetOf(moment, way)));
      }
      row.classList.toggle("picked", shown === this.#picked);
      this.#plot.lines[index].classList.toggle("faint", this.#picked !== null && shown !== this.#picked);
    });
    const ways = (this.#picked === null ? this.ways : [this.#picked]).map((way) => then.sameWay(film, way)).filter(isKnown);
    put(this.rows.note, film.hosts.length ? clocksNote(film, moment) : overheadNote(then, moment, ways));
    this.#tell(then, time, moment, ways);
  }

  #makeRows(film) {
    const hasHosts = film.hosts.length > 0;
    const caption = make("caption");
    const ways = this.ways.map((way) => {
      const [delay, behind] = [make("td", { class: "number" }), make("td", { class: "number" })];
      const clocks = hasHosts && make("td", { class: "number" });
      const stroke = { stroke: regionColour(film.ways[way][0]), "stroke-dasharray": wayDash(film.ways[way]) };
      const key = shape("svg", { class: "key", "aria-hidden": "true" }, shape("path", { class: "series", style: stroke, d: "M0,5H16" }));
      const name = make("span");
      putWhole(name, film.wayName(way));
      const row = make("tr", { onpointerenter: () => this.#pick(way), onpointerleave: () => this.#pick(null) },
        make("th", { scope: "row" }, key, name), delay, behind, clocks);
      return { row, delay, behind, clocks };
    });
    const head = ["Link", "Lag", "Waiting", ...hasHosts ? ["Clocks"] : []]
      .map((title, index) => make("th", { scope: "col", class: index && "number" }, title));
    this.figures.replaceChildren(make("table", {}, caption, make("thead", {}, make("tr", {}, head)),
      make("tbody", {}, ways.map(({ row }) => row))));
    const note = this.figures.appendChild(make("p", { class: "soft" }));
    return { caption, ways, note };
  }

  #pick(way) {
    this.#picked = way;
    if (this.#plot) this.#showFigures();
  }

  /** What a screen reader says of the chart. */
  #tell(film, time, moment, ways) {
    const way = ways.reduce((worst, way) =>
      (film.delayOf(moment, way) ?? 0) > (film.delayOf(moment, worst) ?? 0) ? way : worst, ways[0]);
    const faults = film.faultsAt(time).map(({ title }) => title);
    const text = [film.timeText(time), isKnown(way) && sharesTable(moment, way)
      && `${film.wayName(way)} ${linkLagText(film.delayOf(moment, way), moment, way)}`, ...faults];
    const { from, to } = this.#plot.view;
    this.place.setAttribute("aria-valuemax", Math.round((to - from) / 1e6));
    this.place.setAttribute("aria-valuenow", Math.round((Math.min(time, to) - from) / 1e6));
    this.place.setAttribute("aria-valuetext", text.filter(Boolean).join(", "));
  }

  // ---- Pointer and keys ----

  #follow(event) {
    if (!this.#plot) return;
    const box = this.place.getBoundingClientRect();
    const { from, to } = this.#plot.view;
    const part = (event.clientX - box.left - gutter) / (box.width - gutter);
    this.#pointed = from + Math.min(Math.max(part, 0), 1) * (to - from);
    this.#picked = this.#nearest(event.clientY - box.top);
    this.#show();
  }

  #nearest(y) {
    const { film } = this.#given;
    const then = film.asOf(this.#pointed);
    const moment = then.momentAt(this.#pointed);
    const distances = this.ways.map((way) => {
      const value = then.delayOf(moment, then.sameWay(film, way));
      return isKnown(value) ? Math.abs(this.#plot.y(value) - y) : Infinity;
    });
    const least = Math.min(...distances);
    return least < 40 ? this.ways[distances.indexOf(least)] : null;
  }

  #leave() {
    if (this.#pointed === null) return;
    this.#pointed = this.#picked = null;
    this.#show();
  }

  #go() {
    const time = this.#pointed;
    this.#leave();
    this.actions.go(time);
  }

  #press(event) {
    if (event.altKey || event.ctrlKey || event.metaKey || !this.#plot) return;
    const { film, at, isLive } = this.#given;
    const { from, to } = this.#plot.view;
    const time = this.#pointed ?? (isLive ? film.end : at);
    const move = (by) => () => {
      this.#pointed = Math.min(Math.max(time + by * (to - from) / 100, from), to);
      this.#show();
    };
    const action = {
      ArrowRight: move(1), ArrowLeft: move(-1), PageUp: move(10), PageDown: move(-10), Home: move(-100), End: move(100),
      Enter: this.#pointed !== null && (() => this.#go()), Escape: this.#pointed !== null && (() => this.#leave()),
    }[event.key];
    if (!action) return;
    event.preventDefault();
    event.stopPropagation();
    action();
  }
}

/** In slow motion most frames move it by less than can be seen. */
function moveTo(mark, x) {
  const place = `translate(${Math.round(x * 2) / 2})`;
  if (mark.getAttribute("transform") !== place) mark.setAttribute("transform", place);
}

function show(cell, value, write) {
  put(cell, write(value));
  cell.classList.toggle("unknown", !isKnown(value));
}

/** What the column means, and the host whose time of day is furthest off: that is another thing. */
function clocksNote(film, moment) {
  const meaning = "Clocks: error in the lag from the clock offset between two hosts.";
  const [worst, ...others] = film.hosts.map((host, place) => ({ host, offset: moment?.clocks?.hosts[place] }))
    .filter(({ offset }) => isOff(offset)).sort((a, b) => Math.abs(b.offset[0]) - Math.abs(a.offset[0]));
  if (!worst) return meaning;
  const more = others.length ? `, and by less on ${others.length} more` : "";
  return `${meaning} The wall clock, which decides conflicts but not lag, is off by ${offsetText(worst.offset)} on ${worst.host}${more}.`;
}

/** Splits the lag of the link with the most overhead. Simulations and older recordings have no split. */
function overheadNote(film, moment, ways) {
  const measured = ways.filter((way) => moment?.configuredLag && isKnown(moment.lag?.[way]));
  if (!measured.length) return "";
  const overhead = (way) => Math.max(0, moment.lag[way] - moment.configuredLag[way][1]);
  const [worst] = measured.filter((way) => moment.configuredLag[way]).sort((a, b) => overhead(b) - overhead(a));
  if (!isKnown(worst)) return "Atoll's overhead is unknown. For the reason, run atoll lag.";
  const bounds = [...new Set(moment.configuredLag[worst].map(lagText))];
  const configured = `${film.wayName(worst)}: ${bounds.join(" to ")} configured`;
  // Where the configured delay varies, only the lag above its maximum is certain to be overhead.
  if (bounds.length > 1 && overhead(worst) === 0) return `${configured}, and the lag does not exceed that.`;
  return `${configured}, ${bounds.length > 1 ? "at least " : ""}${lagText(overhead(worst))} Atoll's overhead.`;
}

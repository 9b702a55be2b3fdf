// Shows the scenes of a running demo, and runs one at a time.

import { makeFigure } from "atoll/demo-figure.js";
import { make, put, putWhole } from "atoll/elements.js";
import { makePoll } from "atoll/live.js";
import { drawSpaceTime } from "atoll/space-time.js";
import { button, drawGrid } from "atoll/widgets.js";

function makeStep(scene) {
  const [text, log] = [make("p", { class: "demo-text" }), make("ul", { class: "demo-log" })];
  putWhole(text, scene.text);
  const result = make("p", { class: "demo-result", role: "status" });
  const hint = scene.deliversAll &&
    make("p", { class: "demo-hint soft" }, "You can also click a pending change on the map.");
  return { scene, box: make("li", { hidden: true }, text, hint, log, result), log, result };
}

export class DemoPlayer {
  /** Calls `onEnd` when the demo has cleaned up. */
  constructor(run, actions, onEnd) {
    const { demo, tables } = run;
    // `index` is the next step, and `work` is the promise of the task in flight.
    Object.assign(this, { run, demo, actions, onEnd, index: -1, work: null, hasFailed: false });
    [this.steps, this.list] = [[], make("ol", { class: "demo-steps" })];
    this.figure = makeFigure(run, actions);
    this.deliveries = makePoll(() => this.#followDeliveries());
    this.status = make("p", { role: "status", class: "broken" });
    this.picture = make("div", { class: "demo-picture" });
    this.diagram = make("div", { class: "demo-diagram" });
    this.progress = make("span", { class: "soft" });
    this.next = button("", () => this.advance(), { class: "primary" });
    this.stop = button("End the demo", () => this.end());
    this.box = make("div", { class: "demo-player" },
      make("h2", {}, demo.title),
      make("p", { class: "demo-table soft" },
        "Tables: ", tables.map((table, i) => [i > 0 && ", ", make("a", { href: `#tables?table=${table}` }, table)]),
        demo.affects.length > 0 && `. This demo also ${demo.affects.join(" and ")}.`),
      this.figure.box, this.picture, this.diagram, this.list,
      this.status, make("div", { class: "demo-actions" }, this.next, this.stop, this.progress));
  }

  begin() {
    this.#start("Creating the tables …", async () => {
      this.steps = (await this.run.prepare()).map(makeStep);
      this.list.append(...this.steps.map(({ box }) => box));
      await this.#refresh();
      this.index = 0;
    });
    this.next.focus();
  }

  /** Runs the next step, or cleans up after the last. Does nothing while a task is in flight. */
  advance() {
    if (this.work) return;
    if (this.#isOver()) return this.end();
    this.#start("Running …", async () => {
      await this.#playScene(this.steps[this.index]);
      this.index += 1;
    });
  }

  async #playScene({ scene, log, result }) {
    const slides = [];
    while (slides.length < scene.count) {
      slides.push(await this.run.playStep());
      log.append(...slides.at(-1).log.map((line) => make("li", {}, line)));
    }
    await this.#refresh();
    const sentences = [...slides.map((slide) => slide.result), scene.conclusion].filter(Boolean);
    // The presenter layout hides the log, so a scene without a conclusion repeats its last line.
    putWhole(result, sentences.join(" ") || (log.lastChild?.textContent ?? ""));
    const { table, ring } = slides.at(-1);
    this.picture.replaceChildren(table.length && !ring ? drawGrid(table) : "");
    const { regions, events } = this.run;
    if (events.length) this.diagram.replaceChildren(drawSpaceTime(regions, events));
    this.diagram.firstChild?.scrollTo(1e6, 0);
    this.box.classList.toggle("shows-diagram", slides.some((slide) => slide.events.some(({ loser }) => loser)));
  }

  async end() {
    if (this.isEnding) return;
    this.isEnding = true;
    const cleanup = this.run.cleanUp();
    // The task below shows a failure, once the step in flight has stopped.
    cleanup.catch(() => {});
    await this.work;
    this.figure.remove();
    this.#start("Cleaning up …", () =>
      cleanup.then(this.onEnd).finally(() => { this.isEnding = false; }));
  }

  draw(film, isLive) {
    if (!isLive || this.index < 0 || this.run.isCanceled) return;
    this.figure.draw(film);
    for (const poll of this.figure.polls) poll.run();
    if (this.work || this.#isOver() || !this.steps[this.index].scene.deliversAll) return;
    // A tray is still busy in the frame after its delivery, so check then and not a second later.
    if (document.querySelector(".pending-tray[aria-busy]")) this.deliveries.refresh();
    else this.deliveries.run();
  }

  #isOver() {
    return this.hasFailed || this.index === this.steps.length;
  }

  /** Updates the picture, so that it never contradicts the result that appears next. */
  #refresh() {
    if (this.run.isCanceled) return null;
    return Promise.all([this.actions.pending, ...this.figure.polls].map((poll) => poll.refresh()));
  }

  /** Completes a step whose changes the user has delivered by hand. */
  async #followDeliveries() {
    const { index, run } = this;
    const lists = await Promise.all(run.tables.map((table) =>
      run.request("GET", `/v1/pending?table=${table}`).catch(() => null)));
    if (index !== this.index || this.#isOver() || run.isCanceled) return;
    if (lists.every((list) => list?.changes.length === 0 && !list.unknown.length)) this.advance();
  }

  #start(activity, task) {
    put(this.status, "");
    this.#show(activity);
    this.work = task().catch((error) => {
      this.hasFailed = true;
      put(this.status, `The demo cannot continue. ${error.message}`);
    }).finally(() => {
      this.work = null;
      this.#show();
      this.actions.redraw();
    });
  }

  #show(activity) {
    const { next, index, steps } = this;
    const step = this.#isOver() ? null : steps[index]?.scene;
    // Disabling the button would drop the keyboard focus.
    next.ariaBusy = next.ariaDisabled = activity ? "true" : null;
    put(next, activity ?? (step ? step.button ?? "Next" : "Clean up and finish"));
    put(this.progress, step ? `Step ${index + 1} of ${steps.length}` : "");
    this.stop.hidden = this.#isOver() || this.run.isCanceled;
    steps.forEach(({ box }, i) => {
      box.hidden = i > index;
      box.ariaCurrent = i === index ? "step" : null;
      box.classList.toggle("is-latest", i === index - 1 && !activity && !this.hasFailed);
    });
    if (this.box.contains(document.activeElement)) next.scrollIntoView({ block: "nearest" });
  }
}

// Shows the steps of a running demo, and runs one at a time.

import { makeFigure } from "atoll/demo-figure.js";
import { make, put, putWhole } from "atoll/elements.js";
import { makePoll } from "atoll/live.js";
import { drawSpaceTime } from "atoll/space-time.js";
import { button } from "atoll/widgets.js";

function makeStep(step) {
  const [text, log] = [make("p", { class: "demo-text" }), make("ul", { class: "demo-log" })];
  const result = make("p", { class: "demo-result", role: "status" });
  const hint = "pendingLeft" in step &&
    make("p", { class: "demo-hint soft" }, "You can also click a pending change on the map.");
  return { box: make("li", { hidden: true }, text, hint, log, result), text, log, result };
}

export class DemoPlayer {
  /** Calls `onEnd` when the demo has cleaned up. */
  constructor(run, actions, onEnd) {
    const { demo, table } = run;
    // `index` is the next step, and `work` is the promise of the task in flight.
    Object.assign(this, { run, demo, actions, onEnd, index: -1, work: null, hasFailed: false });
    this.steps = demo.steps.map(makeStep);
    this.figure = makeFigure(run, actions);
    this.deliveries = makePoll(() => this.#followDeliveries());
    this.status = make("p", { role: "status", class: "broken" });
    this.affects = make("span");
    this.diagram = make("div", { class: "demo-diagram" });
    this.progress = make("span", { class: "soft" });
    this.next = button("", () => this.advance(), { class: "primary" });
    this.stop = button("End the demo", () => this.end());
    this.box = make("div", { class: "demo-player" },
      make("h2", {}, demo.title),
      make("p", { class: "demo-table soft" },
        "Table ", make("a", { href: `#tables?table=${table}` }, table), this.affects),
      this.figure.box, this.diagram,
      make("ol", { class: "demo-steps" }, this.steps.map(({ box }) => box)),
      this.status, make("div", { class: "demo-actions" }, this.next, this.stop, this.progress));
  }

  begin() {
    this.#start("Creating the table …", async () => {
      const { affects } = await this.run.send("start", { regions: this.run.regions });
      put(this.affects, affects && `. This demo also affects ${affects}.`);
      await this.run.perform();
      await this.#refresh();
      this.index = 0;
    });
    this.next.focus();
  }

  /** Runs the next step, or cleans up after the last. Does nothing while a task is in flight. */
  advance() {
    if (this.work) return;
    if (this.#isOver()) return this.end();
    const { log, result } = this.steps[this.index];
    this.#start("Running …", async () => {
      const text = await this.run.perform((line) => log.append(make("li", {}, line)));
      await this.#refresh();
      putWhole(result, text);
      const { regions, events } = this.run;
      if (events.length) this.diagram.replaceChildren(drawSpaceTime(regions, events));
      this.diagram.firstChild?.scrollTo(1e6, 0);
      this.box.classList.toggle("shows-diagram", "showsDiagram" in this.demo.steps[this.index]);
      this.index += 1;
    });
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
    if (this.work || this.#isOver() || !("pendingLeft" in this.demo.steps[this.index])) return;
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
    const { changes, unknown } =
      await run.request("GET", `/v1/pending?table=${run.table}`).catch(() => ({}));
    if (index !== this.index || this.#isOver() || run.isCanceled || unknown?.length) return;
    if (changes?.length <= this.demo.steps[index].pendingLeft) this.advance();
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
    const step = this.#isOver() ? null : this.demo.steps[index];
    // Disabling the button would drop the keyboard focus.
    next.ariaBusy = next.ariaDisabled = activity ? "true" : null;
    put(next, activity ?? step?.button ?? "Clean up and finish");
    put(this.progress, step ? `Step ${index + 1} of ${steps.length}` : "");
    this.stop.hidden = this.#isOver() || this.run.isCanceled;
    if (step) putWhole(steps[index].text, this.run.nextText);
    steps.forEach(({ box }, i) => {
      box.hidden = i > index;
      box.ariaCurrent = i === index ? "step" : null;
      box.classList.toggle("is-latest", i === index - 1 && !activity && !this.hasFailed);
    });
    if (this.box.contains(document.activeElement)) next.scrollIntoView({ block: "nearest" });
  }
}

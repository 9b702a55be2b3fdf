// The steps that led to a verdict. Each goes to its moment.

import { make } from "atoll/elements.js";

export class Path {
  constructor(film, actions) {
    this.steps = film.verdict.path ?? [];
    this.buttons = this.steps.map(({ at, text }, index) => make("button", { type: "button", onclick: () => this.#show(index, actions) },
      make("span", { class: "ordinal" }, index + 1), make("span", {}, make("bdi", {}, text), make("small", {}, film.timeText(at, 4)))));
    this.list = make("ol", {}, this.buttons.map((button) => make("li", {}, button)));
    /** For those who do not see the list beside the nodes: on a narrow screen, or with a screen reader. */
    this.caption = make("p", { class: "caption", role: "status" });
    this.root = make("div", { class: "path" }, make("h3", {}, "Steps to the failure"), this.list);
  }

  #show(index, actions) {
    this.chosen = this.steps[index];
    actions.play(this.chosen.at);
  }

  /** The step that a time belongs to: the last one that has begun. Of several at one instant it is the one that was asked for. */
  stepAt(at) {
    const last = this.steps.findLast((step) => step.at <= at) ?? null;
    return last && last.at === this.chosen?.at ? this.chosen : last;
  }

  draw(at) {
    const current = this.steps.indexOf(this.stepAt(at));
    if (current === this.current) return;
    this.buttons[this.current]?.removeAttribute("aria-current");
    this.buttons[current]?.setAttribute("aria-current", "step");
    // Only the list moves, never the page under somebody who reads on.
    this.list.scrollTop = (this.buttons[current]?.offsetTop ?? 0) - this.list.clientHeight / 3;
    this.caption.textContent = this.steps[current]?.text ?? "";
    this.current = current;
  }
}

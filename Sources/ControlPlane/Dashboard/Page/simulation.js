// A simulation: its nodes, every message between them, what each replica holds, and what led to a broken check.

import { lagText } from "atoll/film.js";
import { make, shape } from "atoll/elements.js";
import { Holdings } from "atoll/holdings.js";
import { Messages, families } from "atoll/messages.js";
import { Path } from "atoll/path.js";
import { Stage } from "atoll/stage.js";
import { Tag, UnderWay } from "atoll/underway.js";

export function makeSimulation(root, actions) {
  let view = null;
  return {
    draw(film, at) {
      if (!film.isSimulation) return;
      view ??= new Simulation(root, film, actions);
      view.draw(at);
    },
  };
}

class Simulation {
  #at = 0;
  /** How much of the film passes from one drawing to the next, while it plays. */
  #pace = 500;

  constructor(root, film, actions) {
    this.film = film;
    this.messages = new Messages(film);
    this.stage = new Stage(() => this.draw(this.#at));
    this.holdings = film.keys?.length ? new Holdings(film) : null;
    this.path = film.verdict?.path?.length ? new Path(film, actions) : null;
    // Greetings are half of all messages and say that nothing is wrong.
    this.shown = families.map(({ id }) => id !== "greeting");
    this.tag = new Tag(this.stage.root);
    this.stage.root.append(this.tag.root);
    this.underWay = new UnderWay();
    root.classList.add("simulation");
    root.append(make("h2", {}, "Every message"), make("p", { class: "watch" }, whatToWatch(film)),
      make("div", { class: "both" },
        make("div", {}, this.path?.caption ?? [], this.stage.root, this.#filters(), this.underWay.root),
        this.path?.root ?? [], this.holdings?.root ?? []));
  }

  draw(at) {
    const passed = at - this.#at;
    // A jump says nothing about the pace.
    if (passed > 0 && passed < 300e3) this.#pace += (passed - this.#pace) / 8;
    this.#at = at;
    const step = this.path?.stepAt(at);
    const isNear = step && at - step.at < 60e3;
    // A message within a region is there before anybody sees it: its way stays for some frames.
    const after = Math.min(this.#pace * 25, 20e3);
    const seen = this.stage.draw(this.film, at, this.messages, { shown: this.shown, after, marked: isNear ? step.node ?? null : null });
    this.tag.draw(this.film, at, seen);
    this.underWay.draw(this.film, at, seen);
    this.path?.draw(at);
    this.holdings?.draw(at);
  }

  #filters() {
    const counts = this.messages.counts;
    return make("fieldset", { class: "filters" }, make("legend", { class: "aloud" }, "Messages shown"),
      families.map((kin, family) => {
        if (!counts[family]) return null;
        const box = make("input", { type: "checkbox", onchange: () => { this.shown[family] = box.checked; this.draw(this.#at); } });
        box.checked = this.shown[family];
        const kinds = this.film.messageKinds.filter((_, kind) => this.messages.familyOfKind[kind] === family);
        return make("label", { title: kinds.join(", ") }, box, signOf(kin), kin.name);
      }), make("span", {}, signOf({ id: "lost", sign: "M-5-5L5,5M5-5L-5,5" }), "Lost"));
  }
}

const signOf = ({ id, sign }) =>
  shape("svg", { class: `sign ${id}`, viewBox: "-7 -7 14 14", "aria-hidden": "true" }, shape("path", { d: sign }));

/** For somebody who has never seen this: what happens, and where to look. */
function whatToWatch(film) {
  const { verdict, faults: [fault] } = film;
  if (verdict) {
    const first = verdict.path?.[0];
    const where = first && `. It began ${lagText(verdict.at - first.at)} earlier: watch the marked node, or go from step to step.`;
    return [make("strong", { class: "broken" }, "FAIL: ", make("bdi", {}, verdict.text)), where];
  }
  if (!fault) return "This run has no faults. Watch one change: from its leader to the followers, then to the other regions.";
  const names = fault.regions.map((region) => film.regions[region].name).join(" and ");
  const what = /cut|partition|crash|power|loss|silence/.test(fault.kind)
    ? "lost messages stop halfway, marked with a cross" : "which messages still arrive, and where replicas begin to differ";
  return [make("strong", {}, make("bdi", {}, fault.title)), ` begins at ${film.timeText(fault.from)}. Watch ${names}: ${what}.`];
}

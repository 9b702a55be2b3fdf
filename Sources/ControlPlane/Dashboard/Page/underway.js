// The messages on their way, in words: the one under the pointer, and all of them as a list.

import { isKnown, lagText } from "atoll/film.js";
import { make, put } from "atoll/elements.js";

const most = 40;

/** `{kind, way, fate}` of one message at a time. */
function describe(film, index, at) {
  const [sent, arrived, from, to, kind] = film.messages[index];
  const end = isKnown(arrived) ? `arrives ${lagText(arrived - at)} later` : "is lost";
  return {
    kind: film.messageKinds[kind], way: `${film.nodes[from].name} → ${film.nodes[to].name}`,
    fate: `sent ${lagText(at - sent)} ago, ${end}`,
  };
}

/** A name tag that stays with the message that somebody pointed at. */
export class Tag {
  #held = null;

  constructor(stage) {
    this.stage = stage;
    this.root = make("div", { class: "tag", hidden: true });
    stage.addEventListener("pointermove", (event) => this.#point(event));
    stage.addEventListener("pointerdown", (event) => this.#point(event));
    stage.addEventListener("pointerleave", () => this.#show(null));
  }

  /** `seen` are the dots as they were just drawn: `{index, x, y}`. */
  draw(film, at, seen) {
    Object.assign(this, { film, at, seen });
    if (this.#held !== null) this.#show(seen.find(({ index }) => index === this.#held) ?? null);
  }

  #point(event) {
    const box = this.stage.getBoundingClientRect();
    const [x, y] = [event.clientX - box.left, event.clientY - box.top];
    const distance = (dot) => Math.hypot(dot.x - x, dot.y - y);
    const nearest = (this.seen ?? []).reduce((near, dot) => distance(dot) < (near ? distance(near) : 14) ? dot : near, null);
    this.#show(nearest);
  }

  #show(dot) {
    this.#held = dot?.index ?? null;
    this.root.hidden = !dot;
    if (!dot) return;
    const { kind, way, fate } = describe(this.film, dot.index, this.at);
    put(this.root, `${kind}: ${way}, ${fate}`);
    const room = this.stage.clientWidth - this.root.offsetWidth;
    this.root.style.left = `${Math.max(0, Math.min(dot.x + 10, room))}px`;
    this.root.style.top = `${dot.y < 40 ? dot.y + 12 : dot.y - 34}px`;
  }
}

/** How many there are; opened, which. What moves cannot be read, so it is written a few times a second at most. */
export class UnderWay {
  constructor() {
    this.count = make("summary");
    this.list = make("ul");
    this.root = make("details", { class: "underway", ontoggle: () => this.#write() }, this.count, this.list);
  }

  draw(film, at, seen) {
    Object.assign(this, { film, at, seen });
    this.due ??= setTimeout(() => this.#write(), 200);
  }

  #write() {
    this.due = null;
    const { film, at, seen } = this;
    put(this.count, seen.length === 1 ? "1 message in flight" : `${seen.length} messages in flight`);
    if (!this.root.open) return;
    const lines = seen.slice(0, most).map(({ index }) => {
      const { kind, way, fate } = describe(film, index, at);
      return make("li", {}, make("b", {}, kind), ` ${way} `, make("small", {}, fate));
    });
    if (seen.length > most) lines.push(make("li", {}, `and ${seen.length - most} more`));
    if (film.messageNote) lines.push(make("li", {}, make("small", {}, film.messageNote)));
    this.list.replaceChildren(...lines);
  }
}

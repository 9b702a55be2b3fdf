// The view Demos: the list of demos, the running one, and the presenter layout with its keys.

import { DemoPlayer } from "atoll/demo-player.js";
import { blockingCondition, DemoRun, missingPrerequisite } from "atoll/demo-run.js";
import { make, put } from "atoll/elements.js";
import { makePoll } from "atoll/live.js";
import { button, report } from "atoll/widgets.js";

/** A presentation remote sends PageDown and PageUp. */
const directions = {
  ArrowRight: 1, ArrowDown: 1, PageDown: 1, ArrowLeft: -1, ArrowUp: -1, PageUp: -1,
};

const fileBytesMax = 1 << 20;

export const makeDemos = (root, actions) => new DemosView(root, actions);

function makeRow(demo, onStart) {
  const [note, command] = [make("span", { class: "undecided" }), make("code")];
  const start = button("Start", () => onStart(start), { "aria-label": `Start: ${demo.title}` });
  const box = make("li", { "data-demo": demo.name },
    make("div", {}, make("b", {}, demo.title), make("p", { class: "soft" }, demo.summary),
      make("p", {}, note, " ", command)),
    start);
  return { demo, note, command, start, box };
}

class DemosView {
  constructor(root, actions) {
    Object.assign(this, { root, actions, rows: [], player: null, isPresenting: false });
    this.notice = make("p", { class: "undecided" });
    this.items = make("ul", { class: "demo-list" });
    this.problem = make("p", { role: "status" });
    const picker = make("input", { type: "file", accept: ".yaml,.yml,.json", onchange: () => this.#open(picker) });
    this.list = make("div", {}, make("h2", {}, "Demos"),
      make("p", { class: "demo-table" },
        "Each demo runs on this cluster, with tables of its own that it deletes afterwards."),
      make("label", { class: "demo-table" }, "Add a demo file of your own: ", picker),
      this.problem, this.notice, this.items);
    this.toggle = button("Present", () => this.#togglePresenter(), { "aria-keyshortcuts": "p" });
    this.keys = make("span", { class: "soft" });
    root.append(make("p", { class: "demo-tools" }, this.keys, this.toggle), this.list);
    this.poll = makePoll(() => this.#load(), actions.redraw);
    addEventListener("pagehide", () => this.player?.run.abandon());
    // Capturing takes the arrow keys before the timeline does.
    addEventListener("keydown", (event) => this.#onKey(event), { capture: true });
  }

  show(parameters) {
    this.#setPresenting("present" in parameters);
    this.poll.run();
  }

  hide() {
    this.#setPresenting(false);
  }

  draw(film, at, isLive) {
    put(this.keys, !this.isPresenting ? "" : this.player ? "→ next step" : "↓ choose, Enter start");
    if (this.player) return this.player.draw(film, isLive);
    if (isLive && !this.capacity) this.poll.run();
    // A reason that applies to all demos is shown once.
    const common = isLive ? blockingCondition({ regions: 1 }, film) : "Demos need a live cluster.";
    for (const { demo, note, command, start } of this.rows) {
      const missing = missingPrerequisite(demo, film, this.capacity ?? "not known yet");
      const reason = missing ? `${missing.text} Stop this cluster and run`
        : common ? null : blockingCondition(demo, film);
      put(note, reason ?? "");
      put(command, missing?.command ?? "");
      start.disabled = Boolean(reason ?? common);
    }
    const hidesReasons = this.isPresenting && this.rows.some(({ start }) => start.disabled);
    put(this.notice, common ?? (hidesReasons ? "Press Esc to see what the gray demos need." : ""));
  }

  /** Loads the demos once, and the cluster's capacity setting each time. */
  async #load() {
    if (!this.items.querySelector("[data-demo]")) {
      const demos = await this.actions.request("GET", "/v1/demos");
      this.items.append(...demos.map((demo) => this.#addRow(demo, { name: demo.name })));
    }
    this.capacity = (await this.actions.request("GET", "/v1/capacity?last=1")).capacity;
  }

  /** Lists a user's file first, with its errors if it has any. */
  async #open(picker) {
    const [chosen] = picker.files;
    if (!chosen) return;
    // Choosing the same file again, after an edit, must be a change too.
    picker.value = "";
    try {
      if (chosen.size > fileBytesMax) throw new Error("A demo file has at most 1 MB.");
      const file = { name: chosen.name, text: await chosen.text() };
      this.items.prepend(this.#addRow(await this.actions.request("POST", "/v1/demos/open", file), file));
      report(this.problem, "");
    } catch (error) {
      report(this.problem, error.message, true);
    }
    this.actions.redraw();
  }

  #addRow(demo, file) {
    const row = makeRow(demo, (start) => this.#start(demo, file, start));
    row.start.disabled = true;
    this.rows.push(row);
    return row.box;
  }

  #start(demo, file, startButton) {
    const { actions } = this;
    actions.deferReload(true);
    this.player = new DemoPlayer(new DemoRun(demo, file, actions), actions, () => {
      this.player.box.remove();
      [this.player, this.list.hidden, startButton.disabled] = [null, false, false];
      startButton.focus();
      actions.deferReload(false);
    });
    this.list.hidden = true;
    this.root.append(this.player.box);
    this.player.begin();
  }

  #togglePresenter() {
    this.#setPresenting(!this.isPresenting);
    this.actions.navigate("demos", this.isPresenting ? { present: 1 } : {}, { replace: true });
    this.player?.next.focus();
  }

  #setPresenting(isOn) {
    this.isPresenting = isOn;
    document.body.classList.toggle("is-presenting", isOn);
    put(this.toggle, isOn ? "Exit (Esc)" : "Present");
    if (isOn) this.actions.live();
    this.actions.redraw();
  }

  #onKey(event) {
    const { key, target } = event;
    const isTaken = event.ctrlKey || event.metaKey || event.altKey ||
      target.closest?.("input, select, dialog") || document.querySelector(":popover-open");
    if (this.root.hidden || isTaken) return;
    const direction = key === " " && !target.closest?.("button") ? 1 : directions[key];
    if (key === "p" || key === "Escape" && this.isPresenting) this.#togglePresenter();
    else if (!this.isPresenting || !direction) return;
    else if (!this.player) this.#moveFocus(direction);
    // A step changes the cluster, so there is no step back, and a held key must not run several.
    else if (direction > 0 && !event.repeat) this.player.advance();
    event.preventDefault();
  }

  #moveFocus(direction) {
    const buttons = [...this.items.querySelectorAll("button:enabled")];
    const index = buttons.indexOf(document.activeElement);
    buttons.at(index < 0 ? 0 : (index + direction) % buttons.length)?.focus();
  }
}

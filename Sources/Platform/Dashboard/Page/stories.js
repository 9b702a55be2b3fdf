// The view "Stories": a list of guided stories, and the steps of the running one. Each region's box shows its data.

import { make, put, putWhole } from "atoll/elements.js";
import { makePoll } from "atoll/live.js";
import { stories } from "atoll/storylist.js";
import { missingPrerequisite, obstacle, StoryRun } from "atoll/storyrunner.js";

export function makeStories(root, actions) {
  const rows = stories.map((story) => {
    const [note, command] = [make("span", { class: "undecided" }), make("code")];
    const button = make("button", { type: "button", "aria-label": `Start: ${story.title}`, onclick: () => start(story, button) }, "Start");
    const box = make("li", { "data-story": story.id },
      make("div", {}, make("b", {}, story.title), make("p", { class: "soft" }, story.summary), make("p", {}, note, " ", command)), button);
    return { story, note, command, button, box };
  });
  const general = make("p", { class: "undecided" });
  const list = make("div", {}, make("h2", {}, "Demos"),
    make("p", {}, "Each demo runs on this cluster, with tables of its own that it deletes afterwards."), general,
    make("ul", { class: "story-list" }, rows.map(({ box }) => box)));
  root.append(list);
  /** `capacity` is the cluster's setting, which the timeline lacks. It is read again whenever the view is opened. */
  let [player, capacity] = [null, null];
  const capacityPoll = makePoll(() => actions.request("GET", "/v1/capacity?last=1").then((response) => {
    ({ capacity } = response);
    actions.redraw();
  }, () => {}));

  function start(story, button) {
    player = makePlayer(new StoryRun(story, actions.film, actions), actions, () => {
      player.box.remove();
      [player, list.hidden, button.disabled] = [null, false, false];
      button.focus();
      actions.redraw();
    });
    list.hidden = true;
    root.append(player.box);
    player.begin();
  }

  function draw(film, at, isLive) {
    if (player) return player.draw(isLive);
    if (isLive && !capacity) capacityPoll.run();
    // A reason that applies to all stories is shown once.
    const common = isLive ? obstacle({ regions: 1 }, film) : "Demos need the live cluster.";
    put(general, common ?? "");
    for (const { story, note, command, button } of rows) {
      const missing = missingPrerequisite(story, film, capacity ?? "not known yet");
      const reason = missing ? `${missing.text} Stop this cluster and run` : common ? null : obstacle(story, film);
      put(note, reason ?? "");
      put(command, missing?.command ?? "");
      button.disabled = Boolean(reason ?? common);
    }
  }
  addEventListener("pagehide", () => player?.abandon());
  return { draw, show: () => capacityPoll.run() };
}

/** Fills the regions' boxes with the story's readings, which are polled from each region on its own. */
function makeReadings(run) {
  const readings = Object.entries(run.story.readings);
  const lists = [...document.querySelectorAll("#map .readings")];
  const polls = lists.flatMap((list, place) => {
    const region = run.regions[place];
    const cells = readings.map(() => make("dd", { class: "unknown" }, region ? "unknown" : "no replica"));
    list.replaceChildren(...readings.map(([label], i) => make("div", {}, make("dt", {}, label), cells[i])));
    // Each reading has its own poll, so that one that hangs does not hold up the others.
    return !region ? [] : readings.map(([, measure], i) => makePoll(async () => {
      const value = await run.measure(measure, region).catch(({ cause }) =>
        cause?.error === "ResourceNotFoundException" ? "no table" : cause?.status ? `error ${cause.status}` : "no response");
      put(cells[i], String(value));
      cells[i].classList.toggle("unknown", typeof value !== "number");
    }));
  });
  return { polls, remove: () => lists.forEach((list) => list.replaceChildren()) };
}

function makeStep(run, step) {
  const [text, log, result] = [make("p"), make("ul", { class: "story-log" }), make("p", { class: "story-result", role: "status" })];
  putWhole(text, run.fill(step.text));
  return { box: make("li", { hidden: true }, text, log, result), log, result };
}

function makePlayer(run, actions, onEnd) {
  const { story } = run;
  const steps = story.steps.map((step) => makeStep(run, step));
  const status = make("p", { role: "status" });
  const next = make("button", { type: "button", class: "primary", onclick: () => isOver() ? end() : advance() });
  const stop = make("button", { type: "button", onclick: () => end() }, "End the story");
  const box = make("div", {}, make("h2", {}, story.title),
    make("p", { class: "soft" }, "Table ", make("a", { href: `#tables?table=${run.table}` }, run.table),
      story.affects && `. This story also affects ${run.fill(story.affects)}.`),
    make("ol", { class: "story-steps" }, steps.map((step) => step.box)), status, make("div", { class: "story-actions" }, next, stop));
  /** `place` is the next step, and `work` the promise of whatever runs now. */
  let [place, work, hasFailed, readings] = [-1, null, false, null];
  const isOver = () => hasFailed || place === steps.length;

  function show(doing) {
    // Not disabled, which would drop the keyboard focus.
    next.ariaBusy = next.ariaDisabled = doing ? "true" : null;
    put(next, doing ?? (isOver() ? "Clean up and finish" : story.steps[place].button));
    stop.hidden = isOver() || run.isCanceled;
    steps.forEach((step, i) => {
      step.box.hidden = i > place;
      step.box.ariaCurrent = i === place ? "step" : null;
    });
    if (box.contains(document.activeElement)) next.scrollIntoView({ block: "nearest" });
  }

  function attempt(doing, task) {
    put(status, "");
    show(doing);
    work = task().catch((error) => {
      hasFailed = true;
      status.className = "broken";
      put(status, `The demo cannot continue. ${error.message}`);
    }).finally(() => {
      work = null;
      show();
      actions.redraw();
    });
  }

  const advance = () => work ?? attempt("Running …", async () => {
    const { log, result } = steps[place];
    const text = await run.perform(story.steps[place], (line) => log.append(make("li", {}, line)));
    for (const poll of readings.polls) poll.refresh();
    await actions.pending.refresh();
    putWhole(result, text);
    // `work` admits one step at a time.
    // eslint-disable-next-line require-atomic-updates
    place += 1;
  });

  let isEnding = false;
  async function end() {
    if (isEnding) return;
    isEnding = run.isCanceled = true;
    await work;
    readings?.remove();
    attempt("Cleaning up …", () => run.cleanUp().then(onEnd).finally(() => { isEnding = false; }));
  }

  /** Completes a step whose changes the user has delivered by hand. */
  const deliveries = makePoll(async () => {
    const step = place;
    const count = await run.measure({ pending: true }).catch(() => Infinity);
    if (step === place && !isOver() && !run.isCanceled && count <= story.steps[step].pendingLeft) advance();
  });

  function draw(isLive) {
    if (!isLive || !readings || run.isCanceled) return;
    for (const poll of readings.polls) poll.run();
    if (work || isOver() || !("pendingLeft" in story.steps[place])) return;
    // A tray is still busy in the frame that follows its delivery, so check then and not up to a second later.
    if (document.querySelector(".pending-tray[aria-busy]")) deliveries.refresh();
    else deliveries.run();
  }

  function begin() {
    attempt("Creating the table …", async () => {
      await run.prepare();
      [readings, place] = [makeReadings(run), 0];
    });
    next.focus();
  }
  return { box, draw, begin, abandon: () => run.abandon() };
}

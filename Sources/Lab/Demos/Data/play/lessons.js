// Three things to try. Each button does what the user could do by hand, and the engine decides what happens.

import { make } from "atoll/elements.js";
import { button, makeRenderer } from "atoll/widgets.js";
import { killLeader, suggestStatements } from "play/statements.js";

/** A lesson plays for at most this long at each step, in case the user's own faults keep it from its end. */
const waitUsMax = 20e6;

function listLessons(session, compare) {
  const { item, counter, regions } = session.frame;
  const [first, second] = regions.map(({ name }) => name);
  const add = (region) => session.act({ in: region, sql: suggestStatements(item, counter ?? undefined)["Add 1"] });
  const nodes = () => session.frame.regions[0].nodes;
  function playUntil(holds, options) {
    const limit = session.position.atUs + waitUsMax;
    return session.play((frame) => frame.position.atUs > limit || holds(frame), options);
  }
  const hasResponses = ({ steps, position }) =>
    steps.slice(0, position.done).every(({ result, tookUs }) => !result || tookUs !== undefined);
  const hasSettled = (frame) => frame.pending === 0 && session.inFlight.length === 0 && hasResponses(frame);
  async function show(panel) {
    Object.assign(session.view, { panel, region: 0 });
    session.selection = { region: 0 };
    await session.refresh();
  }
  let fork;
  return [
    regions.length > 1 && !session.frame.hasDeliveries && counter && {
      title: "Lose a write, then save it",
      steps: [
        [`Add 1 in ${first} and in ${second}`, "Both succeed. Watch the counter.", async () => {
          await show("item");
          await add(first);
          await playUntil(hasResponses);
          fork = session.position;
          await add(second);
          await playUntil(hasSettled);
        }],
        ["Go back, and wait before the second write", `One increment was lost. What if ${second} had waited?`, async () => {
          await session.seek(fork);
          // Without an action, the old future would simply repeat.
          await session.act({ say: "Wait until the first write has arrived." });
          await playUntil(hasSettled);
          await add(second);
          await playUntil(hasSettled);
        }],
        ["Compare the two futures", "This time both increments count.", () => compare(fork.branch, session.position.branch)],
      ],
    },
    nodes().length > 2 && {
      title: "Kill a leader",
      steps: [
        [`Kill the item's leader in ${first}`, "Watch its followers notice, and vote.", async () => {
          await show("raft");
          await session.act({ fault: killLeader(item, first) });
          await playUntil(() => nodes().some(({ role }) => role === "leader") && session.inFlight.length === 0);
        }],
        ["Restart the node", "The new leader has a higher term.", async () => {
          await session.act({ heal: "all" });
          const end = session.position.atUs + 1e6;
          await playUntil(({ position }) => position.atUs > end);
        }],
      ],
    },
    {
      title: "Add a node",
      steps: [[`Add a node to ${first}`, "See on the ring what moves.", async () => {
        await show("ring");
        await session.act({ do: `node add ${first}` });
        // The copies take hundreds of messages, which would be tedious in slow motion.
        const hasMoved = ({ panel: { ring } }) => !ring?.ring.change?.isInProgress;
        await playUntil(hasMoved, { isHurried: true });
        document.getElementById("play-panels").scrollIntoView({ block: "nearest" });
      }]],
    },
  ].filter(Boolean);
}

export function makeLessons(root, session, compare) {
  let [lessons, isBusy] = [null, false];
  function advance(lesson) {
    if (isBusy) return;
    isBusy = true;
    session.draw();
    lesson.steps[lesson.next][2]().then(() => {
      [isBusy, lesson.next] = [false, session.problem ? 0 : (lesson.next + 1) % lesson.steps.length];
      session.draw();
    });
  }
  const render = makeRenderer(root, () => lessons.map((lesson, index) => {
    const [label, hint] = lesson.steps[lesson.next];
    return make("div", { class: "play-lesson" }, make("h2", {}, lesson.title), make("p", { class: "soft" }, hint),
      button(label, () => advance(lesson), { "data-id": `lesson-${index}`, "aria-disabled": isBusy && "true" }));
  }));
  return ({ frame }) => {
    // A file that has its own steps is its own lesson.
    lessons ??= frame.steps.length || !frame.item ? [] : listLessons(session, compare).map((lesson) => ({ ...lesson, next: 0 }));
    root.hidden = lessons.length === 0;
    render([isBusy, lessons.map(({ next }) => next)]);
  };
}

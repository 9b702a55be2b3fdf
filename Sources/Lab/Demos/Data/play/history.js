// Lists the branches, the actions of the current one, and the messages in flight.

import { make } from "atoll/elements.js";
import { button, makeRenderer } from "atoll/widgets.js";
import { branchName, call, formatDuration, formatTime } from "play/session.js";

/** More would push the page's other parts around while time passes. */
const listedMessagesMax = 5;

export const describeResult = ({ result, tookUs }) =>
  result && make("b", {}, ` → ${result}`, tookUs !== undefined && make("span", { class: "soft" }, ` (${formatDuration(tookUs)})`));

function drawBranch({ id, parent, forkUs }, current, session, compare) {
  const name = branchName(id);
  const open = () => session.seek({ branch: id, atUs: session.frame.branches.find((branch) => branch.id === id).endUs });
  const remove = () => session.run(() => call("delete", { branch: id })).then(() => session.refresh());
  return make("li", { class: "play-buttons" },
    button(`Branch ${name}`, open, { "aria-pressed": String(id === current), "data-id": `open-${id}` }),
    parent !== null && make("span", { class: "soft" }, `left ${branchName(parent)} at ${formatTime(forkUs)}`),
    id !== current && [
      button("Compare", () => compare(id, current), { class: "plain", "data-id": `compare-${id}`, "aria-label": `Compare with ${name}` }),
      button("Delete", remove, { class: "plain", "data-id": `delete-${id}`, "aria-label": `Delete ${name}` }),
    ]);
}

function drawStep(step, index, done, session) {
  const time = formatTime(step.atUs);
  return make("li", { class: index >= done && "soft" },
    button(time, () => session.seek({ atUs: step.atUs, done: index }),
      { class: "plain", "data-id": `step-${index}`, "aria-label": `Go to before action ${index + 1}, at ${time}` }),
    make("span", { class: step.say ? "play-say" : "play-code" }, step.say ?? step.text, describeResult(step)));
}

/** `compare(left, right)` shows two branches side by side. */
export function makeHistory(root, session, compare) {
  const render = makeRenderer(root, ({ branches, steps, branch, done }) => [
    make("h2", {}, "What you did"),
    make("ul", { class: "play-branches" }, branches.map((each) => drawBranch(each, branch, session, compare))),
    make("ol", { class: "play-steps" }, steps.map((step, index) => drawStep(step, index, done, session))),
    make("p", { class: "soft" }, steps.length ? "Click a time to go back. An action in the past starts a branch." : "Nothing yet."),
  ]);
  return ({ frame: { branches, steps, position: { branch, done } } }) =>
    render({ branches: branches.map(({ id, parent, forkUs }) => ({ id, parent, forkUs })), steps, branch, done });
}

export function makeMessageList(root, session) {
  const render = makeRenderer(root, ({ messages, count, chosen, isPlaying }) => [
    make("h2", {}, "Messages in flight"),
    make("ul", { class: "play-steps" }, messages.map(({ from, to, text, kind, arrivesUs }, index) => {
      const disturb = (label, step) =>
        button(label, () => session.act(step), { "data-id": `${label}-${index}`, "aria-label": `${label} message ${index + 1}` });
      return make("li", { class: index === 0 && chosen && "is-chosen" },
        make("span", { class: `play-dot is-${arrivesUs === null ? "lost" : kind}` }),
        make("span", {}, make("b", {}, `${from} → ${to}: `), text, arrivesUs === null ? ". A cut has dropped it." : [
          make("span", { class: "play-buttons" }, disturb("Drop", { drop: { from, to } }), disturb("Delay", { delay: { from, to, for: "1s" } })),
        ]));
    })),
    make("p", { class: "soft" }, isPlaying ? "Pause to read, drop or delay them."
      : count === 0 ? "None." : `${count > messages.length ? `And ${count - messages.length} more. ` : ""}`
        + "Nodes use TCP, so dropping or delaying a message does the same to the others on its connection."),
  ]);
  return ({ inFlight, isPlaying, selection: { message } }) => {
    const isChosen = (other) => ["from", "to", "sentUs", "text"].every((key) => other[key] === message?.[key]);
    const ordered = isPlaying ? [] : [...inFlight.filter(isChosen), ...inFlight.filter((other) => !isChosen(other))];
    const nameOf = (id) => session.nodeAt(id)?.name ?? "a former node";
    const messages = ordered.slice(0, listedMessagesMax).map((each) => ({ ...each, from: nameOf(each.from), to: nameOf(each.to) }));
    render({ messages, count: ordered.length, chosen: ordered.some(isChosen), isPlaying });
  };
}

// Shows two branches side by side: their requests, final items, lost writes and lag.

import { make, regionColour } from "atoll/elements.js";
import { drawSpaceTime } from "atoll/space-time.js";
import { button } from "atoll/widgets.js";
import { describeResult } from "play/history.js";
import { branchName, call, formatDuration, formatTime } from "play/session.js";

const differs = (one, other) => JSON.stringify(one) !== JSON.stringify(other);

function drawFuture(future, other, regions) {
  const { branch, steps, rows, lost, events, lagMaxUs, pending } = future;
  const summary = (step) => step && [step.atUs, step.text, step.result];
  return make("div", { class: "play-future" },
    make("h3", {}, `Branch ${branchName(branch)}`),
    make("p", { class: `tone ${lost.length ? "broken" : "held"}` },
      lost.length ? `${lost.length} ${lost.length > 1 ? "writes" : "write"} lost to last writer wins` : "No write lost to last writer wins"),
    make("ul", { class: "play-ends" }, rows.map((items, index) =>
      make("li", { class: differs(items, other.rows[index]) && "is-different", style: { "--region": regionColour(index) } },
        make("span", {}, regions[index]), make("b", {}, items.join(", ") || "no items")))),
    make("div", {}, events.length > 0 && drawSpaceTime(regions, events)),
    make("ol", { class: "play-steps" }, steps.map((step, index) => !step.say &&
      make("li", { class: differs(summary(step), summary(other.steps[index])) && "is-different" },
        make("span", { class: "soft" }, formatTime(step.atUs)), make("span", { class: "play-code" }, step.text, describeResult(step))))),
    make("div", {}, lost.map((sentence) => make("p", {}, sentence)),
      make("p", { class: "soft" }, lagMaxUs !== null && `Longest lag in the last minute: ${formatDuration(lagMaxUs)}. `,
        `Changes still pending: ${pending ?? "unknown"}.`)));
}

/** Returns the function that compares two branches. */
export function makeFutures(root, session) {
  return (left, right) => {
    session.pause();
    return session.run(async () => {
      const { endUs, futures: [one, other] } = await call("compare", { left, right });
      const regions = session.frame.regions.map(({ name }) => name);
      const close = button("Close", () => {
        root.hidden = true;
        document.getElementById("play-history").focus();
      });
      root.replaceChildren(
        make("div", { class: "head" }, make("h2", {}, `Two futures, both at ${formatTime(endUs)}`), close),
        make("div", { class: "play-pair" }, drawFuture(one, other, regions), drawFuture(other, one, regions)));
      root.hidden = false;
      root.focus();
    });
  };
}

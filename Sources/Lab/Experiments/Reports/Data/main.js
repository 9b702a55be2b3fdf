// Assembles the page.
import { applicationFolds, outsideFold, showVerify } from "report/application.js";
import { charts } from "report/charts.js";
import { report } from "report/data.js";
import { showFigures, showSteps, showWrites } from "report/details.js";
import { fill, make, result, verdictLabels } from "report/elements.js";
import { showExpectations, showFailover, showPhases } from "report/expectations.js";
import { count } from "report/format.js";
import { journeyFold } from "report/journeys.js";
import { showKinds } from "report/modes.js";
import { showRepeat, showSettings } from "report/settings.js";
import { causeList, causesTitle, metric, plural, showSummary } from "report/summary.js";
import { showTimeline } from "report/timeline.js";
import { trialFolds } from "report/trials.js";
import { showNotices, showVerdict } from "report/verdict.js";

/** Counts results for the heading of a section: `2 FAIL, 5 PASS`. */
const tally = (rows) => ["broken", "undecided", "held", "notApplicable"]
  .map((kind) => [rows.filter((row) => row.result === kind).length, verdictLabels[kind] ?? "N/A"])
  .filter(([number]) => number > 0).map((words) => words.join(" ")).join(", ");

/** The sections that fold, in their order. `note` follows the title. */
function folds() {
  const expectations = {
    id: "expectations", title: "Expectations", show: showExpectations, note: tally(report.expectations),
    isOpen: report.verdict !== "held",
  };
  const repeat = { id: "repeat", title: "Run it again", show: showRepeat };
  const settings = { id: "settings", title: "Versions and settings", show: showSettings };
  if (report.trials) return [...trialFolds(tally(report.trials)), ...applicationFolds(), repeat, settings].filter(Boolean);
  if (report.kinds) return [expectations, { id: "kinds", title: "Side by side", show: showKinds, isOpen: true }, repeat];
  const failover = metric(report, "failover");
  const { late, overwritten, vanished, abandoned = 0 } = report.writes;
  const writes = [[overwritten + vanished + abandoned, "lost"], [late, "unreplicated"]]
    .filter(([number]) => number > 0).map(([number, word]) => make("span", { class: word === "lost" && "result broken" }, `${count(number)} ${word}`));
  return [
    report.verify && { id: "verify", title: "Verify", show: showVerify, note: result(report.verify.result), isOpen: report.verify.result !== "held" },
    outsideFold(),
    journeyFold(),
    { id: "timeline", title: "Timeline", show: showTimeline, note: charts.length > 0 && plural(charts.length, "chart"), isOpen: true },
    { id: "causes", title: causesTitle(report), show: () => fill("causes", causeList(report, 3)), isOpen: true },
    expectations,
    ...applicationFolds(),
    report.phases?.length > 0 && { id: "phases", title: "Phases", show: showPhases, note: report.phases.map((row) => row.name).join(", ") },
    failover && { id: "failover", title: "Failover time by phase", show: showFailover, note: failover.text },
    { id: "writes", title: "Unreplicated and lost writes", show: showWrites, note: writes.map((part, index) => [index > 0 && ", ", part]) },
    { id: "figures", title: "All metrics", show: showFigures },
    { id: "steps", title: "Steps", show: showSteps, note: plural(report.steps.length, "step") },
    repeat,
    settings,
  ].filter(Boolean);
}

/** Adds the button that opens or closes all sections, and opens them for printing. */
function controlFolds(all) {
  const button = make("button", { type: "button" }, "Expand all");
  const areOpen = () => all.every((fold) => fold.open);
  const set = (list, isOpen) => list.forEach((fold) => { fold.open = isOpen; });
  button.addEventListener("click", () => set(all, !areOpen()));
  for (const fold of all) {
    fold.addEventListener("toggle", () => { button.textContent = areOpen() ? "Collapse all" : "Expand all"; });
  }
  let closed = [];
  addEventListener("beforeprint", () => { closed = all.filter((fold) => !fold.open); set(closed, true); });
  addEventListener("afterprint", () => set(closed, false));
  fill("tools", button);
}

/** A part that fails must not hide the others. */
function attempt(id, show) {
  try { show(); } catch (error) { fill(id, `This part cannot be shown: ${error.message}`); }
}

attempt("verdict", showVerdict);
if (!report.trials) attempt("summary", showSummary);
attempt("notices", showNotices);
controlFolds(folds().map(({ id, title, note, show, isOpen }) => {
  const fold = make("details", { id, class: "fold", open: Boolean(isOpen) || location.hash === `#${id}` },
    make("summary", {}, make("h2", {}, title), " ", note && make("span", { class: "soft" }, note)));
  document.querySelector("main").append(fold);
  attempt(id, show);
  return fold;
}));
// The results of `--all-orders` are its findings and trials.
document.getElementById("trials")?.after(document.getElementById("notices"));

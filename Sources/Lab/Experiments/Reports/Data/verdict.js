// The header: the verdict, its cause, the warnings and the assumptions.
import { report, whole } from "report/data.js";
import { abridged, fill, make, result, verdictLabels, visible } from "report/elements.js";
import { count, date, duration, isKnown } from "report/format.js";

export function showVerdict() {
  // A comparison with a baseline decides the exit status, so it is the headline.
  const { baseline, warnings } = report;
  // The findings below tell more than a cause.
  const cause = report.findings?.length ? null : report.cause;
  const verdict = baseline?.verdict ?? report.verdict;
  const reason = baseline ? `compared with ${baseline.source}: ${baseline.reason}` : report.reason;
  const word = verdictLabels[verdict];
  document.title = `${word}: ${report.title}`;
  const facts = [
    date(report.startedAt),
    isKnown(report.end) && `${duration(report.end)} long`,
    isKnown(report.traffic?.requests) && `${count(report.traffic.requests)} requests`,
    report.host === "simulation" ? `simulated, seed ${report.seed}` : "real processes",
    report.runs && `${count(report.runs.length)} runs`,
  ];
  const header = document.getElementById("verdict");
  const losses = warnings.find(({ kind }) => kind === "losses");
  header.className = losses && verdict === "held" ? "late" : verdict;
  header.textContent = "";
  fill("verdict",
    make("p", {}, make("bdi", {}, abridged(report.title, 110))),
    make("h1", {}, result(verdict, `${word}: `), make("bdi", {}, abridged(reason, report.trials ? 400 : 150))),
    baseline && comparison(baseline),
    cause && !unexplained.includes(cause.kind)
      && make("p", { class: "story" }, make("strong", {}, "Cause: "), make("bdi", {}, `${abridged(cause.sentence, 500)}.`)),
    cause?.remedy && make("p", { class: "story" }, make("strong", {}, "Fix: "), visible(cause.remedy)),
    losses && make("p", { class: "story warning" }, result("broken", losses.text, "warning")),
    report.summary && make("p", { class: "story" }, make("bdi", {}, abridged(report.summary, 220))),
    make("p", { class: "soft" }, facts.filter(Boolean).join(" · ")),
    previousRun(),
    report !== whole && make("a", { href: "#both" }, `On ${report.consistency.kind} tables; back to both side by side`));
}

/** The notices follow the results. The header already has the warning about losses. */
export function showNotices() {
  const { warnings, assumptions } = report;
  const losses = warnings.find(({ kind }) => kind === "losses");
  fill("notices",
    warnings.filter((warning) => warning !== losses)
      .map(({ text }) => make("p", {}, result("late", "Warning: ", "warning"), visible(text))),
    assumptions.length > 0 && make("p", { class: "soft" }, "Assumed: ", assumptions.map(({ text }) => `${visible(text)} `)));
}

/** The kinds of cause that only repeat the reason of the verdict. */
const unexplained = ["expectation", "audit", "crash", "inconclusive"];

/** Lists the changes that exclude a pass, and then the run's own verdict. */
function comparison({ rows, notes, isSingleRun }) {
  const labels = { regression: ["broken", "Regression: "], unknown: ["undecided", "Possible regression: "] };
  return [
    rows.map(({ name, changes }) => changes.filter(({ kind }) => labels[kind]).map(({ kind, text }) =>
      make("p", { class: "story" }, result(...labels[kind]), visible(isSingleRun ? text : `${name}: ${text}`)))),
    notes.map((note) => make("p", { class: "soft" }, visible(note))),
    make("p", {}, `Without the baseline: ${verdictLabels[report.verdict]}: `, make("bdi", {}, abridged(report.reason, 150))),
  ];
}

function previousRun() {
  const previous = report.previousRun;
  if (!previous) return null;
  // Only a path beside this file is followed: an address with a scheme could run a script.
  const isPath = previous.report && !/^\s*([a-z][a-z\d+.-]*:|[/\\]{2})/i.test(previous.report);
  return make("p", { class: "soft" }, `Previous run, on ${date(previous.startedAt)}: `, result(previous.verdict), " ",
    isPath && make("a", { href: previous.report, class: "screen" }, "open its report"));
}

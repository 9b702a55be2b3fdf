// The findings and the trials of `--all-orders`.
import { drawSpaceTime } from "page/space-time.js";
import { report } from "report/data.js";
import { code, fill, listing, make, result, table, verdictLabels, visible } from "report/elements.js";
import { commandBox } from "report/settings.js";

/** The words of `Finding.Class.summary`. */
const classSummaries = {
  lasting: "a lasting result that one copy never gives",
  transient: "a response differs from one copy, and leaves no lasting effect",
  refusal: "a call gets an error and leaves no effect",
  drift: "a result changes while only time passes",
};

const isLasting = (finding) => finding.class === "lasting";
const text = (value) => make("bdi", {}, visible(value));

function requestText({ operation, table: name, index, key, region, error }) {
  const target = [operation, name, index, key].filter(Boolean).join(" ");
  return make("small", {}, text(`${target} in ${region}`), error && [": ", text(error)]);
}

function callTable({ trial, calls }) {
  const status = (call) => `${call.status ?? "no response"}${call.isResponseLost ? " (lost)" : ""}`;
  return table(`Calls of ${visible(trial)}`, [
    { title: "Customer", cell: (call) => [visible(`${call.customer} in ${call.region}`), call.isFinal && make("small", {}, "at the end")] },
    { title: "Call", kind: "text", cell: (call) => code(visible(call.request)) },
    { title: "Result", kind: "text", cell: (call) => [
      make("span", { class: call.oneCopy && "differs" }, status(call), call.difference && [", ", text(call.difference)]),
      call.body && make("small", {}, code(visible(call.body)))] },
    { title: "On one copy", kind: "text", cell: (call) => call.oneCopy && make("strong", {}, text(call.oneCopy)) },
    { title: "DynamoDB requests", kind: "text", cell: (call) => call.requests.map(requestText) },
  ], calls);
}

/** A diagram that cannot be drawn must not hide its finding. */
function diagram({ events }) {
  if (events.length === 0) return null;
  try {
    return drawSpaceTime(report.regions.map(visible), events.map((event) => ({ ...event, label: visible(event.label) })));
  } catch (error) {
    return make("p", { class: "soft" }, `The diagram cannot be shown: ${error.message}`);
  }
}

function showFinding(id, finding) {
  const others = finding.trials.filter((name) => name !== finding.trial);
  fill(id, make("div", { class: "finding" },
    make("p", {}, "Trial ", make("strong", {}, visible(finding.trial)), ": ", text(finding.title), "."),
    callTable(finding), diagram(finding),
    finding.observations.map((sentence) => make("p", {}, text(sentence))),
    make("p", {}, make("strong", {}, "Fix: "), visible(finding.fix)),
    others.length > 0 && make("p", { class: "soft" }, `Also in ${visible(others.join(", "))}.`),
    commandBox([visible(finding.command)])));
}

function showTrials() {
  const order = ["broken", "undecided"];
  const rank = (trial) => order.includes(trial.result) ? order.indexOf(trial.result) : order.length;
  // The filter searches a row's values, so they are the words that the table shows.
  const rows = report.trials.toSorted((one, other) => rank(one) - rank(other)).map((trial) => {
    const finding = report.findings?.find((one) => one.trial === trial.finding);
    const note = trial.reason ?? (finding && `${isLasting(finding) ? "" : "warning: "}${finding.anomaly}`);
    return { name: trial.name, title: trial.title, note, label: verdictLabels[trial.result] ?? "N/A" };
  });
  const kindOf = (label) => Object.keys(verdictLabels).find((kind) => verdictLabels[kind] === label);
  fill("trials", listing("Trials", [
    { title: "Trial", cell: (row) => visible(row.name) },
    { title: "Result", cell: ({ label }) => kindOf(label) ? result(kindOf(label)) : make("span", { class: "soft" }, label) },
    { title: "Description", kind: "text", cell: (row) => visible(row.title) },
    { title: "Note", kind: "text", cell: (row) => row.note && text(row.note) },
  ], rows, "Find a trial"));
}

/** One section for each finding, and then the trials. `note` counts their results. */
export function trialFolds(note) {
  const findings = (report.findings ?? []).map((finding, index) => {
    const id = `finding-${index + 1}`;
    const label = isLasting(finding) ? result("broken") : result("late", "Warning", "warning");
    return {
      id, title: visible(finding.anomaly.replace(/^./, (letter) => letter.toUpperCase())),
      note: [label, ` ${classSummaries[finding.class]}`],
      show: () => showFinding(id, finding), isOpen: isLasting(finding),
    };
  });
  return [...findings, report.trials.length > 0 && { id: "trials", title: "Trials", note, show: showTrials, isOpen: true }];
}

// The metrics, the writes and the steps.
import { report } from "report/data.js";
import { code, fill, listing, make, nameText, result, table, visible } from "report/elements.js";
import { count, digits, duration, isKnown } from "report/format.js";
import { lossDiagram } from "report/loss-diagram.js";
import { causeSummary, exportNote, severities } from "report/summary.js";
import { momentButton } from "report/timeline.js";

// Plain wording for values that report.json keeps as they were released.
const wordings = new Map([
  ["spoilt", "corrupt items"],
  ["refused writes", "rejected writes"],
  ["fracture window", "partial visibility"],
  ["old reads", "stale strong reads"],
  ["global again", "replicas ready"],
  ["stopped when all was over", "stopped by Atoll at the end of the run"],
  ["attempts as the gateway saw them", "at the gateway, including retries"],
  ["from their intended starts", "from each request's scheduled start"],
]);
export const worded = (value) => wordings.get(value) ?? value;

export function showFigures() {
  if (!report.figures.length) return fill("figures", "Nothing was measured.");
  const isFirst = (row) => report.figures.find((other) => other.name === row.name) === row;
  const columns = [
    { title: "Metric", cell: (row) => worded(row.name) },
    { title: "Scope", cell: (row) => row.scope },
    { title: report.runs ? "Median" : "This run", kind: "number", cell: (row) => row.text },
    { title: "Worst", kind: "number", cell: (row) => row.worst },
    { title: "Previous run", kind: "number", cell: (row) => row.previous },
    { title: "Change", kind: "number", cell: change },
    { title: "Meaning", kind: "text", cell: (row) =>
      [isFirst(row) && row.definition, row.why && make("small", {}, `${row.text}: ${row.why}`)] },
  ];
  const isObjective = (row) => ["rpo", "exposure", "rto"].includes(row.name);
  const rows = [...report.figures].sort((a, b) => isObjective(b) - isObjective(a));
  fill("figures", listing("Metrics", columns, rows));
}

function change({ value, previousValue, unit, why }) {
  if (why || !isKnown(value) || !isKnown(previousValue)) return null;
  const difference = value - previousValue;
  if (difference === 0) return "same";
  const sign = difference > 0 ? "+" : "";
  if (unit === "share") return `${sign}${digits(difference * 100, 2)} points`;
  if (unit === "ratio") return sign + digits(difference, 1);
  return sign + (unit === "seconds" ? duration(difference) : count(difference));
}

export const fates = {
  vanished: ["broken", "acknowledged, but missing in every region at the end"],
  overwritten: ["broken", "replaced by a concurrent write in another region"],
  abandoned: ["broken", "only in a table that clients no longer use"],
  late: ["late", "not yet applied in another region when their own region failed"],
};

const fateWord = (fate) => fate === "late" ? "unreplicated" : fate;

function showCauses() {
  const causes = report.causes ?? [];
  if (!causes.length) return;
  const columns = [
    { title: "Keys", cell: (row) => nameText(row.keyPattern, 32) },
    { title: "Table", cell: (row) => nameText(row.table, 20) },
    { title: "Severity", cell: (row) => result(severities[row.severity], row.severity) },
    { title: "Items", kind: "number", cell: (row) => count(row.items) },
    { title: "Cause", kind: "text", cell: (row) => [make("bdi", {}, visible(causeSummary(row))),
      row.operation && code([row.operation, row.updateExpression].filter(Boolean).join(" ")),
      row.conditionExpression && code(`if ${row.conditionExpression}`)] },
  ];
  fill("writes", listing("Causes", columns, causes),
    causes.map((cause, index) => lossDiagram(cause, index === 0)),
    report.causeCount > causes.length && make("p", {}, `Only ${count(causes.length)} of ${count(report.causeCount)} causes are listed.`));
}

export function showWrites() {
  // Nothing listed means nothing was lost only where that was measured.
  const unknown = report.figures.filter((row) => /^(lost|late)\b/.test(row.name) && row.why);
  fill("writes", unknown.map((row) => make("p", {}, `${row.name}: ${row.text}, because ${row.why}.`)));
  showCauses();
  const { listed, isCut, ...counts } = report.writes;
  const kinds = Object.keys(fates).filter((fate) => counts[fate] > 0);
  const none = report.traffic.requests ? "None were found." : "No request was made.";
  if (!kinds.length) return fill("writes", !unknown.length && none);
  const rank = (row) => kinds.indexOf(row.fate);
  const rows = [...listed].sort((a, b) => rank(a) - rank(b) || a.at - b.at);
  const columns = [
    { title: "Key", cell: (row) => nameText(row.key, 32) },
    { title: "Table", cell: (row) => nameText(row.table, 20) },
    { title: "Result", cell: (row) => result(fates[row.fate][0], fateWord(row.fate)) },
    { title: "Written at", kind: "number", cell: (row) => momentButton(row.at) },
    { title: "Region", cell: (row) => row.region },
    { title: "Service", cell: (row) => row.service && [visible(row.service),
      row.winningService && make("small", {}, `lost to ${visible(row.winningService)}`)] },
    { title: "Phase", cell: (row) => row.phase },
    { title: "Write", cell: (row) => row.write },
    { title: "Lost value", kind: "text", cell: (row) => row.value && code(visible(row.value)) },
    { title: "Winning value", kind: "text", cell: (row) => row.winningValue && code(visible(row.winningValue)) },
    { title: "Details", kind: "text", cell: (row) => make("bdi", {}, row.detail) },
  ];
  fill("writes",
    make("ul", {}, kinds.map((fate) =>
      make("li", {}, result(fates[fate][0], `${count(counts[fate])} ${fateWord(fate)}`), `: ${fates[fate][1]}.`))),
    isCut && make("p", {}, `There were too many to list: here are ${count(listed.length)} of them.`),
    exportNote(report),
    listing("Writes", columns, rows, "Find a key, table or region"));
}

export function showSteps() {
  if (!report.steps.length) return fill("steps", "No fault was injected.");
  const columns = [
    { title: "Step", kind: "ordinal", cell: (row) => String(report.steps.indexOf(row) + 1) },
    { title: "From", kind: "number", cell: (row) => isKnown(row.from) ? momentButton(row.from) : "never" },
    { title: "Until", kind: "number", cell: (row) => momentButton(row.until) },
    { title: "Action", kind: "text", cell: (row) => [code(row.text), lateness(row)] },
    { title: "Verification", kind: "text", cell: proof },
  ];
  fill("steps", table("Steps", columns, report.steps));
}

function lateness({ startDelay, endDelay }) {
  const parts = [["started", startDelay], ["ended", endDelay]].filter(([, delay]) => isKnown(delay))
    .map(([verb, delay]) => `${verb} ${Math.round(delay * 1000)} ms late`);
  return parts.length > 0 && make("small", {}, parts.join(", "));
}

function proof(step) {
  const seen = (step.proof ?? []).map(({ what, before, after, unproved }) => make("div", {},
    `${what}: ${before}, then `, make("strong", {}, after), unproved && make("small", {}, `not verified: ${unproved}`)));
  const status = step.exitStatus > 0 && `exited with status ${step.exitStatus}`;
  const problem = step.problem ?? status;
  return [seen, step.outcome, problem && result("broken", problem), step.exitStatus === 0 && "succeeded"];
}

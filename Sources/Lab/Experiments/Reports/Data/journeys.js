// The counts of the journeys, and one customer's calls for each way in which journeys went wrong.
import { report } from "report/data.js";
import { code, fill, make, result, table, visible } from "report/elements.js";
import { count } from "report/format.js";
import { plural } from "report/summary.js";
import { momentButton } from "report/timeline.js";

function showRequests(call) {
  return call.requests?.map((request) => make("div", {}, visible(request.text)));
}

function showTrace(title, trace) {
  const columns = [
    { title: "Time", kind: "number", cell: (call) => call.at === null ? "recheck" : momentButton(call.at) },
    { title: "Call", kind: "text", cell: (call) => code(visible(call.request)) },
    { title: "Region", cell: (call) => call.region && visible(call.region) },
    { title: "Result", kind: "text", cell: (call) => call.problem ? result("broken", visible(call.problem)) : `HTTP ${call.status}` },
    { title: "Response", kind: "text", cell: (call) => call.body && code(visible(call.body.trim())) },
    { title: "DynamoDB requests", kind: "text", cell: showRequests },
  ];
  return trace && [make("h3", {}, `${title}: number ${trace.number}, of a customer in ${trace.location}`), table(title, columns, trace.calls)];
}

function showJourneys() {
  const { started, failed, wrong, lostToRivals, failedExample, wrongExample, rivalExample, staleExample, recheck } = report.journeys;
  const missing = Object.entries(recheck?.missingByRegion ?? {}).map(([region, number]) => `${count(number)} in ${region}`);
  fill("journeys", make("p", {}, `${count(started)} started, and ${count(failed)} failed. `,
    wrong > 0 && `${count(wrong)} got a wrong answer. `,
    lostToRivals > 0 && `${count(lostToRivals)} lost to a rival. `,
    recheck && `${count(recheck.confirmed)} were confirmed, with ${plural(recheck.staleReads, "stale read")}. Found missing: ${missing.join(", ")}.`),
  showTrace("The first winner", rivalExample), showTrace(rivalExample ? "The second winner" : "A wrong answer", wrongExample),
  showTrace("A missing journey", recheck?.example), showTrace("A failed journey", failedExample), showTrace("A stale read", staleExample));
}

export const journeyFold = () => report.journeys && {
  id: "journeys", title: "Journeys", show: showJourneys, note: plural(report.journeys.started, "journey"), isOpen: report.verdict !== "held",
};

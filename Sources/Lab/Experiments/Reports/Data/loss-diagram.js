// Draws one lost write of a cause.
import { drawConflict } from "page/space-time.js";
import { report } from "report/data.js";
import { make, visible } from "report/elements.js";

/** Whether a fault separated the two regions during both writes. */
function wasCut({ region, at, winningRegion, winnerAt }) {
  const joins = ({ sources, destinations }) =>
    sources.includes(winningRegion) && destinations.includes(region);
  return report.faults.some(({ from, until, effect }) =>
    effect?.shape === "cut" && effect.links?.some(joins) &&
    [at, winnerAt].every((time) => from <= time && time <= (until ?? Infinity)));
}

export function lossDiagram({ table, sample }, isOpen) {
  if (!sample) return null;
  const { key, region, at, timestamp, winningRegion, winnerAt, winningTimestamp } = sample;
  const listed = report.writes.listed.find((write) =>
    write.fate !== "late" && write.table === table && write.key === key && write.at === at);
  const side = (name, value, nanoseconds) => ({
    region: name, label: visible(value ?? key),
    timestamp: new Date(Number(nanoseconds) / 1e6).toISOString().slice(11, 23),
  });
  return make("details", isOpen ? { open: "" } : {},
    make("summary", { style: "overflow-wrap: anywhere" }, "Why a write to ",
      make("bdi", {}, visible(key.length > 40 ? `${key.slice(0, 40)}…` : key)), " was lost"),
    drawConflict({
      loser: side(region, listed?.value, timestamp),
      winner: winningRegion && side(winningRegion, listed?.winningValue, winningTimestamp),
      isLoserLater: at > (winnerAt ?? at), isCut: wasCut(sample),
    }));
}

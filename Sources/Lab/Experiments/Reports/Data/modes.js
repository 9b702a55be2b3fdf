// Both consistency modes, side by side.
import { report } from "report/data.js";
import { block, shorten, textWidth } from "report/drawing.js";
import { abridged, fill, label, make, shape, table } from "report/elements.js";
import { duration, isKnown, moment } from "report/format.js";
import { kindName } from "report/summary.js";

/** The left edge of a drawing, which moves outward if a region's name needs more than 92 units. */
const leftEdge = (regions) => Math.min(0, ...regions.map((region) => 84 - textWidth(region) * 13 / 12));

/** A message from one region to another. */
function arrow(x1, y1, x2, y2) {
  const angle = Math.atan2(y2 - y1, x2 - x1);
  const barb = (turn) => `M${x2},${y2}l${-8 * Math.cos(angle + turn)},${-8 * Math.sin(angle + turn)}`;
  return shape("path", { class: "message", d: `M${x1},${y1}L${x2},${y2}${barb(0.4)}${barb(-0.4)}` });
}

/** A write in one region, and after its answer a read in another; in their order, and not to scale. */
function drawRequests({ writer, reader, write, read, gap }, isStrong, isOld) {
  const [top, middle, low] = [46, 104, 162];
  const [begin, answer, ask, end] = isStrong ? [100, 250, 290, 440] : [100, 130, 250, 280];
  const edge = leftEdge([writer, reader]);
  const lane = (y, name, kind) => [label(edge, y + 4, name, kind), shape("line", { class: "grid", x1: 92, x2: 520, y1: y, y2: y })];
  const bar = (from, until, y, kind) => shape("rect", { class: kind, x: from, width: until - from, y: y - 7, height: 14, rx: 3 });
  const trip = (from, until, y, side) =>
    [arrow(from + 4, y + side * 8, (from + until) / 2, middle), arrow((from + until) / 2, middle, until - 4, y + side * 9)];
  return shape("svg", { viewBox: `${edge} 0 ${520 - edge} 214`, role: "img", "aria-label": "A write, and a read after it" },
    lane(top, writer, "name"), lane(low, reader, "name"), isStrong && lane(middle, "other regions", "soft"),
    shape("line", { class: "hair", x1: answer, x2: answer, y1: top, y2: low + 7 }),
    bar(begin, answer, top, "request"), bar(ask, end, low, isOld ? "failed" : "equal"),
    label(begin, 14, "write the new item"), label(begin, 31, `acknowledged after ${write}${gap ? "" : " (p50)"}`, "name"),
    label(ask - 20, 187, `strong read, takes ${read}${gap ? "" : " (p50)"}`),
    label(ask - 20, 204, isOld ? "✕ returns the old item" : "✓ returns the new item", isOld ? "broken" : "held"),
    isStrong ? [trip(begin, answer, top, 1), trip(ask, end, low, -1)]
      : [arrow(answer, top + 8, 440, low - 2), label(310, 100, "the write is still in flight", "soft")],
    gap && label((answer + ask) / 2, low - 8, `${gap} later`, "name", "middle"),
    label(520, 14, "time → (not to scale)", "soft", "end"));
}

/** Each region through the whole run: when it served, when it did not, and when it answered with old items. */
function drawService({ consistency, windows, steps, end }, longest) {
  const x = (time) => 92 + Math.min(Math.max(time, 0), longest) / longest * 428;
  const bottom = 22 + consistency.regions.length * 26;
  const faults = steps.filter((step) => step.kind === "fault" && isKnown(step.from));
  const key = (left, kind, text) =>
    [shape("rect", { class: kind, x: left, y: bottom + 25, width: 14, height: 10 }), label(left + 19, bottom + 34, text, "soft")];
  const edge = leftEdge(consistency.regions.map(({ region }) => region));
  const title = ({ from, title }, left = Math.min(x(from) + 4, 260)) => label(left, 14, shorten(title, 520 - left), "soft");
  return shape("svg", { viewBox: `${edge} 0 ${520 - edge} ${bottom + 40}`, role: "img", "aria-label": "Availability by region" },
    faults.map(({ from, until }) => block("fault band", from, until ?? end, x, 0, bottom)),
    faults.length > 0 && title(faults[0]),
    consistency.regions.map(({ region, oldReads }, index) => {
      const y = 22 + index * 26;
      return [label(edge, y + 14, region, "name"), block("served", 0, end, x, y, 18),
        windows.filter((one) => one.region === region).map(({ from, until }) =>
          [block("unknown", from, until, x, y, 18), block("waiting", from, until, x, y, 18)]),
        oldReads.map((time) => block("failed", time, time, x, y, 18))];
    }),
    label(92, bottom + 12, "0 s", "soft"), label(520, bottom + 12, duration(longest), "soft", "end"),
    key(92, "served", "served"), key(172, "failed", "a strong read missed a write"), key(400, "waiting", "not served"));
}

/** One kind. The strong side is drawn with the regions of the eventual side's example, and its own medians. */
function side(one, model, longest) {
  const { kind, example, regions, rows, witness } = one.consistency;
  const [isStrong, isOne] = [kind === "strong", rows[0].tone === "good"];
  const usual = (region, what) => regions.find((each) => each.region === region)?.[what] ?? "unknown";
  const fine = isStrong && isOne && model
    && { ...model, gap: null, write: usual(model.writer, "write"), read: usual(model.reader, "read") };
  const title = example ? (isStrong ? "a stale read violated strong consistency" : "fast, but reads can be stale")
    : isOne ? (isStrong ? "never stale, but slower" : "no stale read in this run") : `linearizable: ${rows[0].text}`;
  const story = example
    ? [`At ${moment(example.at)} ${example.writer} acknowledged a write of item `, make("bdi", {}, `“${abridged(example.key, 40)}”`),
      `. ${example.gap} later a strongly consistent read in ${example.reader} did not see it.`,
      example.isCalm && " No fault was active."]
    : isOne && ["Every strongly consistent read saw all acknowledged writes from every region.",
      isStrong && " The price: each request waits for a second region, and fails in an isolated region.",
      witness && ` ${witness} is the witness.`];
  return make("div", { class: "side" },
    make("h3", {}, `${kindName(one)}: ${title}`), make("p", {}, story),
    (example || fine) && drawRequests(example ?? fine, isStrong, Boolean(example)),
    make("h4", {}, "The whole run"), drawService(one, longest));
}

export function showKinds() {
  const model = report.kinds[0].consistency.example;
  const longest = Math.max(...report.kinds.map((one) => one.end));
  const tones = { good: "held", bad: "broken", unknown: "undecided" };
  const columns = report.kinds.map((one, index) => ({
    title: one.consistency.kind + (one.shownRun ? ", worst run" : ""),
    kind: "number",
    cell: ({ cells }) => {
      const tone = tones[cells[index].tone];
      return make("span", { class: tone && `result ${tone}` }, cells[index].text);
    },
  }));
  fill("kinds", make("div", { class: "sides" }, report.kinds.map((one) => side(one, model, longest))),
    table("Side by side", [{ title: "Metric", cell: (row) => row.title ?? row.label }, ...columns], report.comparison),
    make("small", {}, "Medians (p50) cover only the time without faults, except in a failover region."));
}

// Draws a space-time diagram: one line for each region, with the events in their order from left
// to right. Handouts and reports include this file too, so it imports nothing.
// DiagramEvent.swift defines the events.

const laneHeight = 104;
const letterWidth = 7.9;
const labelMax = 36;
const [ink, soft, broken] = ["var(--ink)", "var(--soft)", "var(--broken)"];

function shape(tag, attributes, style, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const name in attributes) element.setAttribute(name, attributes[name]);
  Object.assign(element.style, style);
  element.append(...children);
  return element;
}

const colorOf = (region) => `var(--region-${region % 5})`;
const shorten = (text) => text.length > labelMax ? `${text.slice(0, labelMax - 1)}…` : text;
const stroke = (d, color, strokeWidth = 2) =>
  shape("path", { d }, { stroke: color, strokeWidth, fill: "none", strokeLinecap: "round" });
const label = (x, y, text, fill, textAnchor = "middle") => shape("text", { x, y },
  { fill, textAnchor, stroke: "var(--paper)", strokeWidth: 3, paintOrder: "stroke" }, text);

/** Returns the lines of text at an event. */
function captionOf(event, writes) {
  if (!event.loser) return [event.label, event.timestamp].filter(Boolean).map(shorten);
  const [loser, winner] = [writes.get(event.loser), writes.get(event.winner)];
  if (!loser.timestamp) return [`${shorten(loser.label)} lost`];
  const reason = loser.timestamp === winner.timestamp ? "by less than 1 ms"
    : `${loser.timestamp} < ${winner.timestamp}`;
  return [`${shorten(loser.label)} lost`, reason];
}

/** Gives each event a position at which its caption overlaps no other. */
function layOut(regions, events) {
  const start = Math.max(...regions.map(({ length }) => length)) * letterWidth + 10;
  const ends = regions.map(() => 0);
  const writes = new Map();
  let x = start - 24;
  const placed = events.map((event) => {
    const caption = event.cutOff ? [] : captionOf(event, writes);
    const half = Math.max(0, ...caption.map(({ length }) => length)) * letterWidth / 2 + 7;
    x = Math.max(x + 44, caption.length ? ends[event.region] + half : 0);
    if (caption.length) ends[event.region] = x + half;
    const spot = { ...event, caption, x, y: laneY(event.region), source: writes.get(event.id) };
    if (event.kind === "write") writes.set(event.id, spot);
    return spot;
  });
  return { placed, start, width: Math.max(x + 50, start + 200, ...ends) };
}

const laneY = (region) => 50 + region * laneHeight;

/** A change that waited for a heal stays beside its own line until then. */
function drawArrow({ x, y, source }, placed) {
  const heal = placed.findLast((one) => one.kind === "heal" && source.x < one.x && one.x < x);
  const bend = heal ? { x: heal.x, y: source.y + 20 * Math.sign(y - source.y) } : source;
  const angle = Math.atan2(y - bend.y, x - bend.x);
  const back = (length, turn) =>
    `${x - length * Math.cos(angle + turn)} ${y - length * Math.sin(angle + turn)}`;
  const head = `M${back(18, 0.26)}L${back(8, 0)}L${back(18, -0.26)}`;
  const shaft = `M${source.x} ${source.y}L${bend.x} ${bend.y}L${back(8, 0)}`;
  return stroke(shaft + head, colorOf(source.region));
}

/** A cut is a band between two lines, and any other fault is a band on one. */
function drawBands({ x, y, region, cutOff }, until, regions) {
  const band = (middle, fill) => shape("rect",
    { x, y: middle - 9, width: until - x, height: 18, rx: 4 }, { fill, opacity: 0.25 });
  if (!cutOff) return [band(y, "var(--fault)")];
  return cutOff.flatMap((other) => {
    const isNeighbor = Math.abs(other - region) === 1;
    const top = laneY(Math.min(region, other));
    const middle = top + (regions.length < 3 ? laneHeight / 2 : isNeighbor ? 44 : 22);
    const text = isNeighbor ? "cut" : `cut to ${regions[Math.max(region, other)]}`;
    return [band(middle, broken), shape("text", { x: x + 5, y: middle + 4 }, { fill: ink }, text)];
  });
}

function drawMark({ kind, x, y, region, loser, caption }, isBottom) {
  const isLoss = loser || kind === "vanish";
  const top = isBottom ? y + 26 : y - 17 * caption.length;
  const texts = caption.map((text, line) =>
    label(x, top + 17 * line, text, isLoss ? broken : line ? soft : ink));
  if (isLoss) return [stroke(`M${x - 6} ${y - 6}l12 12m0 -12l-12 12`, broken, 3), ...texts];
  if (kind === "fault" || kind === "heal") return texts;
  const fill = kind === "read" ? "var(--paper)" : colorOf(region);
  return [shape("circle", { cx: x, cy: y, r: kind === "deliver" ? 2 : 5 },
    { fill, stroke: colorOf(region), strokeWidth: 2 }), ...texts];
}

function describe(placed, regions) {
  return placed.map(({ kind, region, caption, source, cutOff }) => {
    if (kind === "heal") return "The faults end";
    if (cutOff) return `${regions[region]} is cut off from ${cutOff.map((one) => regions[one])}`;
    const action = kind === "deliver" ? `receives ${source.label}` : kind === "write" && "writes";
    return [regions[region], action, ...caption].filter(Boolean).join(", ");
  }).join(". ");
}

/** Returns the diagram, which takes the size of the text around it and scrolls if it must. */
export function drawSpaceTime(regions, events) {
  const { placed, start, width } = layOut(regions, events);
  const height = laneY(regions.length - 1) + 50;
  const healAfter = (x) => placed.find((one) => one.kind === "heal" && one.x > x)?.x ?? width;
  const svg = shape("svg", { viewBox: `0 0 ${width} ${height}`, "aria-hidden": true },
    { display: "block", width: "100%", maxHeight: "100%" },
    shape("g", {}, { font: "13px ui-monospace, Menlo, Consolas, monospace" },
      ...placed.filter(({ kind }) => kind === "fault")
        .flatMap((fault) => drawBands(fault, healAfter(fault.x), regions)),
      ...regions.flatMap((name, region) => [
        label(0, laneY(region) + 4, name, colorOf(region), "start"),
        stroke(`M${start} ${laneY(region)}H${width - 2}m-6 -4l6 4l-6 4`, soft, 1),
      ]),
      ...placed.filter(({ kind }) => kind === "deliver").map((event) => drawArrow(event, placed)),
      ...placed.flatMap((event) =>
        drawMark(event, event.region > 0 && event.region === regions.length - 1))));
  Object.assign(svg.style, { maxWidth: `${width / 14}em`, minWidth: `${width / 27}em` });
  const box = document.createElement("div");
  Object.assign(box, { className: "space-time", role: "img", tabIndex: 0 });
  box.ariaLabel = `Space-time diagram. ${describe(placed, regions)}`;
  box.style.overflowX = "auto";
  box.append(svg);
  return box;
}

/**
 * Draws one conflict. Each side has `region`, `label` and `timestamp`. Without a winner, the loser
 * never left its region.
 */
export function drawConflict({ loser, winner, isLoserLater, isCut }) {
  const writes = [loser, winner].filter(Boolean)
    .map((side, region) => ({ ...side, kind: "write", region, id: `v${region}` }));
  if (!winner) {
    const end = { kind: "vanish", region: 0, label: "in no region at the end" };
    return uncolored(drawSpaceTime([loser.region], [...writes, end]));
  }
  return uncolored(drawSpaceTime([loser.region, winner.region], [
    isCut && { kind: "fault", region: 0, cutOff: [1] },
    ...isLoserLater ? writes.reverse() : writes,
    isCut && { kind: "heal", region: 0 },
    { kind: "deliver", region: 0, id: "v1", winner: "v1", loser: "v0" },
  ].filter(Boolean)));
}

/** A conflict orders its regions by role, so their usual colors would name the wrong ones. */
function uncolored(box) {
  for (const region of [0, 1]) box.style.setProperty(`--region-${region}`, ink);
  return box;
}

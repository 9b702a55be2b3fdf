// Draws a space-time diagram: one line for each region, with the events in their order from left
// to right. Handouts and reports include this file too, so it imports nothing.
// DiagramEvent.swift defines the events.
//
// No arrow covers a caption. Each line has a row for its captions: the last one below it, and the
// others above it. An arrow slants only in the gaps between the regions. It crosses a row of
// captions vertically, at a position that the layout keeps free.

const letterWidth = 7.9;
const lineHeight = 17;
const gapHeight = 68;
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
/** East Asian letters and emoji take two columns. */
const columnsOf = (text) => text.length + (text.match(/[\u2e80-\ud7ff\uf900-\uffef]/g) ?? []).length;
const widthOf = (texts) => Math.max(0, ...texts.map(columnsOf)) * letterWidth;
const cross = (x, y) => stroke(`M${x - 6} ${y - 6}l12 12m0 -12l-12 12`, broken, 3);
const named = (className, element) => (element.classList.add(className), element);

/** Joins the writes of a transaction into one mark, and gives each mark its lines of text. */
function makeMarks(regions, events) {
  const [marks, writes] = [[], new Map()];
  for (const event of events) {
    const isJoined = event.joinsPrevious && marks.at(-1)?.kind === "write";
    const mark = isJoined ? marks.at(-1) : { ...event, writes: [], source: writes.get(event.id) };
    if (!isJoined) marks.push(mark);
    if (event.kind === "write") {
      writes.set(event.id, { ...event, mark });
      mark.writes.push(writes.get(event.id));
    }
    if (!event.loser) continue;
    const loser = writes.get(event.loser);
    // Every region decides the same conflict, and only the first decision needs the explanation.
    if (!loser.isLost) mark.conflict = explainConflict(loser, writes.get(event.winner));
    loser.isLost = true;
  }
  return marks.map((mark) => Object.assign(mark, { caption: captionOf(mark, regions) }));
}

function explainConflict(loser, winner) {
  const reason = loser.timestamp === winner.timestamp ? "by less than 1 ms"
    : `${loser.timestamp} < ${winner.timestamp}`;
  return [`${shorten(loser.label)} lost`, loser.timestamp && reason].filter(Boolean);
}

function captionOf({ kind, region, label, writes, conflict, cutOff }, regions) {
  const line = (text, fill, isStruck) => text && { text: shorten(text), fill, isStruck };
  if (conflict) return conflict.map((text) => ({ text, fill: broken }));
  if (cutOff) {
    // A band shows a cut between neighbors.
    const distant = cutOff.filter((other) => Math.abs(other - region) > 1);
    return distant.map((other) => line(`cut from ${regions[other]}`, broken));
  }
  if (kind !== "write") return [line(label, kind === "vanish" ? broken : ink)].filter(Boolean);
  return [
    writes.length > 1 && line("one transaction:", soft),
    ...writes.map((write) => line(write.label, ink, write.isLost && writes.length > 1)),
    line(writes.at(-1).timestamp, soft),
  ].filter(Boolean);
}

/** Returns each region's `y`, and the `top` and `bottom` of its line with its row of captions. */
function makeLanes(regions, marks) {
  let top = 2;
  return regions.map((_, region) => {
    const lines = marks.filter((mark) => mark.region === region).map(({ caption }) => caption.length);
    const height = Math.max(1, ...lines) * lineHeight + 12;
    const isLast = region > 0 && region === regions.length - 1;
    const lane = { top, y: isLast ? top : top + height, bottom: top + height, isLast };
    top = lane.bottom + gapHeight;
    return { ...lane, isInner: region > 0 && !isLast, freeX: 0 };
  });
}

/** Returns the lanes that a delivery crosses, in its direction. */
function lanesBetween(lanes, from, to) {
  const between = lanes.slice(Math.min(from, to) + 1, Math.max(from, to));
  return from < to ? between : between.reverse();
}

/** Gives each mark its position, and returns the width of the diagram. */
function layOut(lanes, marks) {
  let x = -28;
  for (const mark of marks) {
    const lane = lanes[mark.region];
    const crossed = mark.kind === "deliver" ? lanesBetween(lanes, mark.source.region, mark.region) : [];
    x += 44;
    if (crossed.length) {
      mark.passX = Math.max(x, ...crossed.map(({ freeX }) => freeX));
      x = mark.passX + 30;
    }
    if (mark.caption.length || lane.isInner && mark.kind !== "heal") x = Math.max(x, lane.freeX);
    Object.assign(mark, { x, y: lane.y, textX: x + (lane.isInner ? 9 : -6) });
    if (mark.caption.length) lane.freeX = mark.textX + widthOf(mark.caption.map(({ text }) => text)) + 20;
  }
  return Math.max(x + 50, 200, ...lanes.map(({ freeX }) => freeX));
}

/** A change that waited for a heal stays beside its own line until then. */
function drawArrow({ x, y, region, source, passX }, lanes, marks) {
  const { mark: origin } = source;
  const isDown = region > source.region;
  const [exit, entry] = isDown ? ["bottom", "top"] : ["top", "bottom"];
  const points = [[origin.x, origin.y], [origin.x, lanes[source.region][exit]]];
  const last = marks.findLast((one) => origin.x < one.x && one.x < x && one.kind === "heal");
  const isCut = marks.some((one) => one.cutOff && one.x < x && x < one.until);
  const waitY = points[1][1] + (isDown ? 13 : -13);
  // An arrow that passes a cut of two other regions does so at one position, where the band is open.
  const until = isCut && passX ? passX : last?.x;
  if (until) points.push([origin.x + 12, waitY], [until, waitY]);
  for (const lane of lanesBetween(lanes, source.region, region)) {
    points.push([passX, lane[entry]], [passX, lane[exit]]);
  }
  if (isCut && passX) points.push([passX, lanes[region][entry] + (isDown ? -20 : 20)]);
  if (lanes[region][entry] !== y) points.push([x, lanes[region][entry]]);
  const [fromX, fromY] = points.at(-1);
  const angle = Math.atan2(y - fromY, x - fromX);
  const back = (length, turn) =>
    `${x - length * Math.cos(angle + turn)} ${y - length * Math.sin(angle + turn)}`;
  const head = `M${back(18, 0.26)}L${back(8, 0)}L${back(18, -0.26)}`;
  const shaft = `M${points.map((point) => point.join(" ")).join("L")}L${back(8, 0)}`;
  return named("arrow", stroke(shaft + head, colorOf(source.region)));
}

/** A cut between neighbors is a band between their lines. Any other fault is a band on a line. */
function drawBands({ x, until, region, cutOff }, lanes, marks) {
  const band = (from, to, middle, fill, height) => shape("rect",
    { x: from, y: middle - height / 2, width: to - from, height, rx: 4 }, { fill, opacity: 0.25 });
  if (!cutOff) return [band(x, until, lanes[region].y, "var(--fault)", 14)];
  return cutOff.flatMap((other) => {
    if (Math.abs(other - region) > 1) {
      return [region, other].map((one) => band(x, until, lanes[one].y, broken, 10));
    }
    const middle = lanes[Math.min(region, other)].bottom + gapHeight / 2;
    const openings = marks.filter(({ passX }) => x < passX && passX < until);
    const edges = [x, ...openings.flatMap(({ passX }) => [passX - 7, passX + 7]), until];
    const parts = openings.concat([null]).map((_, index) =>
      named("cut", band(edges[2 * index], edges[2 * index + 1], middle, broken, 18)));
    return [...parts, shape("text", { x: x + 5, y: middle + 4 }, { fill: ink }, "cut")];
  });
}

function drawMark({ kind, x, y, textX, region, id, loser, writes, caption }, lanes) {
  const top = lanes[region].isLast ? y + 24 : y + 3 - lineHeight * caption.length;
  const texts = caption.map(({ text, fill, isStruck }, line) =>
    shape("text", { x: textX, y: top + lineHeight * line }, isStruck
      ? { fill: broken, textDecoration: "line-through" } : { fill }, text));
  if (kind === "fault" || kind === "heal") return texts;
  // A cross marks the write that lost, and its arrival. It never marks the winner.
  const isLost = kind === "write" ? writes.every((write) => write.isLost) : loser && loser === id;
  if (isLost || kind === "vanish") return [named("cross", cross(x, y)), ...texts];
  const fill = kind === "read" ? "var(--paper)" : colorOf(region);
  return [named(kind, shape("circle", { cx: x, cy: y, r: kind === "deliver" ? 2 : 5 },
    { fill, stroke: colorOf(region), strokeWidth: 2 })), ...texts];
}

function describe(marks, regions) {
  return marks.map(({ kind, region, caption, source, cutOff }) => {
    if (kind === "heal") return "The faults end";
    if (cutOff) return `${regions[region]} is cut off from ${cutOff.map((one) => regions[one])}`;
    const action = kind === "deliver" ? `receives ${source.label}` : kind === "write" && "writes";
    return [regions[region], action, ...caption.map(({ text }) => text)].filter(Boolean).join(", ");
  }).join(". ");
}

/**
 * Returns the diagram, which takes the size of the text around it and scrolls if it must. The names
 * of the regions do not scroll. A page can set `--diagram-height` to a limit, and `--diagram-least`
 * to the smallest size of the text.
 */
export function drawSpaceTime(regions, events) {
  const marks = makeMarks(regions, events);
  const lanes = makeLanes(regions, marks);
  const [namesWidth, width] = [widthOf(regions) + 14, layOut(lanes, marks)];
  const height = lanes.at(-1).bottom + (regions.length > 1 ? 4 : 14);
  const faults = marks.filter(({ kind }) => kind === "fault");
  for (const fault of faults) {
    fault.until = marks.find(({ kind, x }) => kind === "heal" && x > fault.x)?.x ?? width;
  }
  const fit = `min(99.5cqw / ${namesWidth + width}, var(--diagram-height, 999em) / ${height})`;
  const unit = `clamp(var(--diagram-least, .65em) / 13, ${fit}, 1em / 14)`;
  const panel = (units, style, children) => shape("svg",
    { viewBox: `0 0 ${units} ${height}`, "aria-hidden": true },
    { flex: "none", width: `calc(${units} * ${unit})`, height: `calc(${height} * ${unit})`, ...style },
    shape("g", {}, { font: "13px ui-monospace, Menlo, Consolas, monospace" }, ...children));
  const row = document.createElement("div");
  Object.assign(row.style, { display: "flex", width: "max-content" });
  row.append(
    panel(namesWidth, { position: "sticky", left: 0, background: "var(--paper)" }, regions.map(
      (name, region) => shape("text", { x: 4, y: lanes[region].y + 4 }, { fill: colorOf(region) }, name))),
    panel(width, {}, [
      ...faults.flatMap((fault) => drawBands(fault, lanes, marks)),
      ...lanes.map(({ y }) => stroke(`M0 ${y}H${width - 2}m-6 -4l6 4l-6 4`, soft, 1)),
      ...marks.filter(({ kind }) => kind === "deliver").map((mark) => drawArrow(mark, lanes, marks)),
      ...marks.flatMap((mark) => drawMark(mark, lanes)),
    ]));
  const box = document.createElement("div");
  Object.assign(box, { className: "space-time", role: "img", tabIndex: 0 });
  box.ariaLabel = `Space-time diagram. ${describe(marks, regions)}`;
  Object.assign(box.style, { overflowX: "auto", containerType: "var(--diagram-container, inline-size)" });
  box.append(row);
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

// The view Ring: where a table's partitions and keys are, and which nodes lead them.

import { make, shape } from "atoll/elements.js";
import { makePoll } from "atoll/live.js";
import { drawnNodesMax, drawRing, followersOf, makeNodeColors, percent, shareOf } from "atoll/ring-drawing.js";
import { makeLoadForm } from "atoll/ring-load.js";
import { makeRingNodes } from "atoll/ring-nodes.js";
import { regionState } from "atoll/state.js";
import { field, makeRenderer, report, select, setOptions, textInput } from "atoll/widgets.js";

const heatLevels = 10;
const legend = "A key's hash picks an arc, its partition. The wide band is the leader, and the thin ones are followers. " +
  "The rim shows load, and glows where it is hot.";
/** Replaces the outdated state of a partition whose region does not respond. */
const unled = { leader: null, readUnitsMin: null, writeUnitsMin: null, hotForNs: null };

const nameOf = ({ table, index }) => index ? `${table}/${index}` : table;
const unitsOf = (partition) => (partition.readUnitsMin ?? 0) + (partition.writeUnitsMin ?? 0);
const loadOf = ({ partitions }) => partitions.reduce((sum, partition) => sum + unitsOf(partition), 0);

/** The table with the most load, or the first among equals; never an index. */
const busiest = (tables) => tables.filter(({ index }) => !index).sort((a, b) => loadOf(b) - loadOf(a))[0];

export function makeRing(root, actions) {
  const [region, table] = [select([], { onchange: choose }), select([], { onchange: () => chooseTable(table.value) })];
  const key = textInput({ type: "search", placeholder: "partition key", maxlength: 2048, oninput: choose });
  const picture = shape("svg", { viewBox: "-320 -320 640 640", role: "img", "aria-label": "The partitions of the table", onclick });
  const [problem, path] = [make("p", { role: "status" }), make("ul", { class: "ring-path", "aria-label": "Path" })];
  const renderPicture = makeRenderer(picture, drawRing);
  const renderPath = makeRenderer(path, (lines) => lines.map((line) => make("li", {}, line)));
  const nodeList = makeRingNodes(actions, () => region.value);
  const traffic = makeLoadForm(actions, chooseTable);
  const colorOf = makeNodeColors();
  /** Each region's tables as last listed, to draw while none of its nodes responds. */
  const lastTables = new Map();
  const poll = makePoll(load, draw);
  let clicked = null;
  /** The table to show; null until the user chooses one or some table has load. */
  let wanted = null;
  root.setAttribute("role", "main");
  root.append(make("figure", {}, picture, make("figcaption", { class: "soft" }, legend)), make("div", {},
    make("section", {}, make("div", { class: "data-form" }, field("Region", region), field("Table", table), field("Key", key)), problem, path),
    nodeList.box, traffic.box));

  function chooseTable(name) {
    wanted = name;
    choose();
  }

  function choose() {
    if (root.hidden) return;
    wanted ??= table.value || null;
    actions.navigate("ring", { region: region.value, table: wanted ?? "", key: key.value }, { replace: true });
    poll.start();
  }

  function onclick({ target }) {
    [clicked, key.value] = [Number(target.closest("[data-partition]")?.dataset.partition), ""];
    choose();
  }

  async function load() {
    const get = (route, query = {}) => actions.request("GET",
      `/v1/${route}?${Object.entries(query).map((pair) => pair.map(encodeURIComponent).join("=")).join("&")}`);
    const [ring, change, status] = await Promise.all([get("ring", { region: region.value }), get("change"), get("load")]);
    if (ring.tables) lastTables.set(ring.region, ring.tables);
    const tables = lastTables.get(ring.region) ?? [];
    const shown = tables.find((each) => nameOf(each) === wanted) ?? busiest(tables);
    const query = ring.tables && shown && key.value && { table: shown.table, key: key.value, ...shown.index && { index: shown.index } };
    const location = query ? await get("ring/locate", query).catch(({ message }) => ({ message })) : {};
    return { ring, tables, shown, location, change, status };
  }

  function draw(result, error) {
    root.classList.toggle("is-outdated", Boolean(error));
    if (error) return report(problem, error.message, true);
    const { ring, tables, shown, location } = result;
    setOptions(table, tables.map(nameOf));
    if (shown && table.value !== nameOf(shown)) table.value = nameOf(shown);
    if (shown && loadOf(shown) > 0) wanted ??= nameOf(shown);
    const outage = outageText(actions.film, ring, shown);
    root.classList.toggle("is-region-down", Boolean(outage));
    const failure = outage ?? location.message;
    report(problem, failure ?? (shown ? "" : "This region has no tables. Start traffic to create one."), Boolean(failure));
    const nodes = ring.nodes.map((node) => {
      const short = node.name.replace(`${ring.region}-`, "");
      return { ...node, short, color: colorOf(short), isUp: node.state === "up" };
    });
    const partitions = (shown?.partitions ?? []).map((partition) => ring.tables ? partition : { ...partition, ...unled });
    const selected = key.value ? location.regions?.find((each) => each.region === ring.region)?.partitions[0]?.id : clicked;
    renderPicture({ nodes, partitions: withHeat(partitions), selected, hash: location.hash, isUnknown: !ring.tables && !shown });
    const chosen = partitions.find(({ id }) => id === selected);
    renderPath(location.hash ? pathOf(location) : chosen ? [describe(ring.region, chosen, partitions.length)] : []);
    // A long list starts with the nodes of the selected partition.
    const first = nodes.filter(({ name }) => nodes.length > drawnNodesMax && chosen?.nodes.includes(name));
    nodeList.draw([...new Set([...first, ...nodes])], result.change);
    traffic.draw(result.status);
  }

  return {
    show(parameters) {
      setOptions(region, actions.film.regions.map(({ name }) => name));
      if (actions.film.regions.some(({ name }) => name === parameters.region)) region.value = parameters.region;
      wanted = parameters.table || null;
      key.value = parameters.key ?? "";
      poll.start();
    },
    hide: poll.stop,
    draw: (film) => setOptions(region, film.regions.map(({ name }) => name)),
  };
}

/** Explains why the ring's region serves no clients; null if it serves some. */
function outageText(film, ring, shown) {
  if (!ring.tables) return `${ring.region} is down. No node responds, so the partitions are ${shown ? "as last known" : "unknown"}.`;
  const { word, tone } = regionState(film, film.momentAt(film.end), film.regions.findIndex(({ name }) => name === ring.region));
  // While some partitions may have a leader, the colors show which ones.
  const isServing = tone !== "broken" || ["partly down", "no majority"].includes(word);
  return isServing ? null : `${ring.region} is down for clients${word === "down" ? "" : ` (${word})`}.`;
}

/** Keeps what the drawing needs. A partition is hot near its limit, or with three times the others' average load. */
function withHeat(partitions) {
  const loads = partitions.map(unitsOf);
  const [most, total] = [Math.max(1, ...loads), loads.reduce((sum, load) => sum + load, 0)];
  return partitions.map(({ id, place, from, to, nodes, leader, hotForNs }, i) => ({
    id, place, from, to, nodes, leader, heat: Math.ceil(heatLevels * loads[i] / most),
    isHot: hotForNs !== null || loads[i] >= 10 && loads[i] * (loads.length - 1) > 3 * (total - loads[i]),
  }));
}

function describe(region, partition, count) {
  const short = (name) => name.replace(`${region}-`, "");
  const followers = followersOf(partition).map(short).join(", ");
  const roles = partition.leader === null ? `no leader, replicas ${followers}`
    : `leader ${short(partition.leader)}${followers && `, followers ${followers}`}`;
  return `${region}: partition ${partition.place} of ${count} → ${roles}`;
}

const pathOf = ({ hash, regions, silent }) => [
  `The key's hash is ${hash}, at ${percent(shareOf(hash))} of the circle.`,
  ...regions.flatMap(({ region, partitions, partitionCount }) => partitions.map((each) => describe(region, each, partitionCount))),
  ...silent.map((region) => `${region}: no node responds`),
];

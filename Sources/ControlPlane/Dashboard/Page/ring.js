// The view Ring: where a table's partitions and keys are, and which nodes lead them.

import { make } from "atoll/elements.js";
import { makePoll } from "atoll/live.js";
import { RingFigure } from "atoll/ring-figure.js";
import { makeLoadForm } from "atoll/ring-load.js";
import { describeRoles, percent, shareOf, shortName, unitsOf } from "atoll/ring-model.js";
import { makeRingNodes } from "atoll/ring-nodes.js";
import { regionState } from "atoll/state.js";
import { field, makeRenderer, report, select, setOptions, textInput } from "atoll/widgets.js";

/** A longer list of nodes starts with those of the selected partition. */
const unsortedNodesMax = 12;
/** Replaces the outdated state of a partition whose region does not respond. */
const unled = { leader: null, readUnitsMin: null, writeUnitsMin: null, hotForNs: null };

const nameOf = ({ table, index }) => index ? `${table}/${index}` : table;
const loadOf = ({ partitions }) => partitions.reduce((sum, partition) => sum + unitsOf(partition), 0);

/** The table with the most load, or the first among equals; never an index. */
const busiest = (tables) => tables.filter(({ index }) => !index).sort((a, b) => loadOf(b) - loadOf(a))[0];

export function makeRing(root, actions) {
  const [region, table] = [select([], { onchange: choose }), select([], { onchange: () => chooseTable(table.value) })];
  const key = textInput({ type: "search", placeholder: "partition key", maxlength: 2048, oninput: choose });
  const figure = new RingFigure({ onSelect });
  const [problem, path] = [make("p", { role: "status" }), make("ul", { class: "ring-path", "aria-label": "Path" })];
  const renderPath = makeRenderer(path, (lines) => lines.map((line) => make("li", {}, line)));
  const nodeList = makeRingNodes(actions, () => region.value);
  const traffic = makeLoadForm(actions, chooseTable);
  /** Each region's last response with tables, to draw while none of its nodes responds. */
  const lastRings = new Map();
  const poll = makePoll(load, draw);
  /** The table to show; null until the user chooses one or some table has load. */
  let wanted = null;
  root.setAttribute("role", "main");
  root.append(make("section", { class: "ring-choice" },
    make("div", { class: "data-form" }, field("Region", region), field("Table", table), field("Key", key)), make("div", {}, problem, path)),
  figure.box, nodeList.box, traffic.box);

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

  function onSelect() {
    key.value = "";
    choose();
  }

  async function load() {
    const get = (route, query = {}) => actions.request("GET",
      `/v1/${route}?${Object.entries(query).map((pair) => pair.map(encodeURIComponent).join("=")).join("&")}`);
    const [ring, change, status] = await Promise.all([get("ring", { region: region.value, layout: 1 }), get("change"), get("load")]);
    if (ring.tables) lastRings.set(ring.region, ring);
    const tables = lastRings.get(ring.region)?.tables ?? [];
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
      const short = shortName(node.name, ring.region);
      return { ...node, short, color: figure.colorOf(short), isUp: node.state === "up" };
    });
    const partitions = (shown?.partitions ?? []).map((partition) => ring.tables ? partition : { ...partition, ...unled });
    figure.draw({ ring: { ...lastRings.get(ring.region) ?? ring, nodes: ring.nodes }, partitions, location });
    renderPath(location.hash ? pathOf(location) : []);
    const chosen = partitions.find(({ id }) => id === figure.selected);
    const first = nodes.filter(({ name }) => nodes.length > unsortedNodesMax && chosen?.nodes.includes(name));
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

const pathOf = ({ hash, regions, silent }) => [
  `The key's hash is ${hash}, at ${percent(shareOf(hash))} of all hashes.`,
  ...regions.flatMap(({ region, partitions, partitionCount, nodes }) => partitions.map((partition) =>
    `${region}: partition ${partition.place} of ${partitionCount} → ${describeRoles(partition, nodes, region)}`)),
  ...silent.map((region) => `${region}: no node responds`),
];

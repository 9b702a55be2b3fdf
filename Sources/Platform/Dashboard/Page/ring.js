// The view Ring: where a table's partitions and keys are, and which nodes lead them.

import { make, shape } from "atoll/elements.js";
import { makePoll } from "atoll/live.js";
import { drawnNodesMax, drawRing, followersOf, percent, shareOf } from "atoll/ring-drawing.js";
import { makeLoadForm } from "atoll/ring-load.js";
import { makeRingNodes } from "atoll/ring-nodes.js";
import { field, makeRenderer, report, select, setOptions, textInput } from "atoll/widgets.js";

/** Consecutive hues at this angle stay far apart. */
const goldenAngle = 137.5;
const heatLevels = 10;
const legend = "A key's hash picks an arc, its partition. The wide band is the leader, and the thin ones are followers. " +
  "The rim shows load, and glows where it is hot.";

const nameOf = ({ table, index }) => index ? `${table}/${index}` : table;
const unitsOf = (partition) => (partition.readUnitsMin ?? 0) + (partition.writeUnitsMin ?? 0);

export function makeRing(root, actions) {
  const [region, table] = [select([], { onchange: choose }), select([], { onchange: choose })];
  const key = textInput({ type: "search", placeholder: "partition key", maxlength: 2048, oninput: choose });
  const picture = shape("svg", { viewBox: "-320 -320 640 640", role: "img", "aria-label": "The partitions of the table", onclick });
  const [problem, path] = [make("p", { role: "status" }), make("ul", { class: "ring-path", "aria-label": "Path" })];
  const renderPicture = makeRenderer(picture, drawRing);
  const renderPath = makeRenderer(path, (lines) => lines.map((line) => make("li", {}, line)));
  const nodeList = makeRingNodes(actions, () => region.value);
  const traffic = makeLoadForm(actions, (name) => { setOptions(table, [name]); choose(); });
  const colors = new Map();
  const poll = makePoll(load, draw);
  let clicked = null;
  root.setAttribute("role", "main");
  root.append(make("figure", {}, picture, make("figcaption", { class: "soft" }, legend)), make("div", {},
    make("section", {}, make("div", { class: "data-form" }, field("Region", region), field("Table", table), field("Key", key)), problem, path),
    nodeList.box, traffic.box));

  function choose() {
    if (root.hidden) return;
    actions.navigate("ring", { region: region.value, table: table.value, key: key.value }, { replace: true });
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
    const shown = ring.tables?.find((each) => nameOf(each) === table.value) ?? ring.tables?.[0];
    const query = shown && key.value && { table: shown.table, key: key.value, ...shown.index && { index: shown.index } };
    const location = query ? await get("ring/locate", query).catch(({ message }) => ({ message })) : {};
    return { ring, shown, location, change, status };
  }

  function draw(result, error) {
    root.classList.toggle("is-outdated", Boolean(error));
    if (error) return report(problem, error.message, true);
    const { ring, shown, location } = result;
    if (ring.tables) setOptions(table, ring.tables.map(nameOf));
    const failure = ring.tables ? location.message : "No node responds, so the partitions are unknown.";
    report(problem, failure ?? (shown ? "" : "This region has no tables. Start traffic to create one."), Boolean(failure));
    const nodes = ring.nodes.map((node) => {
      const short = node.name.replace(`${ring.region}-`, "");
      if (!colors.has(short)) colors.set(short, `hsl(${(215 + colors.size * goldenAngle) % 360} 55% var(--node-lightness))`);
      return { ...node, short, color: colors.get(short), isUp: node.state === "up" };
    });
    const partitions = shown?.partitions ?? [];
    const selected = key.value ? location.regions?.find((each) => each.region === ring.region)?.partitions[0]?.id : clicked;
    renderPicture({ nodes, partitions: withHeat(partitions), selected, hash: location.hash });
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
      if (parameters.table) setOptions(table, [parameters.table]);
      key.value = parameters.key ?? "";
      poll.start();
    },
    hide: poll.stop,
    draw: (film) => setOptions(region, film.regions.map(({ name }) => name)),
  };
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

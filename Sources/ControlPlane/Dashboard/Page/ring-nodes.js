// The nodes of the view Ring, with the controls that add, drain, kill and restart them.

import { make, put } from "atoll/elements.js";
import { percent } from "atoll/ring-model.js";
import { button, headRow, makeRenderer, scrollBox } from "atoll/widgets.js";

export function makeRingNodes(actions, currentRegion) {
  const [rows, progress] = [make("tbody"), make("p", { role: "status" })];
  async function send(path, body) {
    try {
      await actions.request("POST", path, body);
    } catch (error) {
      actions.say(error.message, true);
    }
  }
  function restart(name) {
    const kill = actions.film.faults.find(({ title, to }) => to === null && title === `kill ${name}`);
    return kill ? actions.heal(kill.id) : send("/v1/faults", { kind: "restart", target: name });
  }
  const controls = {
    Kill: (target) => send("/v1/faults", { kind: "kill", target }),
    Restart: restart,
    Drain: (node) => send("/v1/change", { kind: "remove", node }),
  };
  const render = makeRenderer(rows, (nodes) => nodes.map((node) => make("tr", {},
    make("th", { scope: "row", class: "whole" }, make("i", { class: "swatch", style: { background: node.color } }), node.short),
    make("td", {}, node.zone),
    make("td", { class: node.isUp ? "held" : "broken" }, node.isUp && node.membership !== "member" ? node.membership : node.state),
    [percent(node.partsPerMillion / 1e6), node.replicas, node.leads].map((value) => make("td", {}, value ?? "unknown")),
    make("td", { class: "whole" }, Object.entries(controls).map(([verb, run]) => button(verb, () => run(node.name), {
      "aria-label": `${verb} ${node.name}`, "data-id": `${verb} ${node.name}`, disabled: verb === "Kill" && node.state === "dead",
    }))))));
  const box = make("section", {},
    make("div", { class: "data-heading" }, make("h2", {}, "Nodes"),
      button("Add a node", () => send("/v1/change", { kind: "add", region: currentRegion() }))),
    scrollBox("Nodes", make("table", { class: "data-grid" }, headRow(["node", "zone", "state", "ring", "replicas", "leads", "actions"]), rows)),
    progress);
  function draw(nodes, change) {
    render(nodes);
    put(progress, changeText(change, currentRegion()));
  }
  return { box, draw };
}

function changeText(change, region) {
  const moves = change?.moves.find((each) => each.region === region);
  if (!moves) return "";
  const share = moves.replicas > 0 ? ` (${percent(moves.moved / moves.replicas)})` : "";
  const state = { done: "done", unproved: "done, not verified", failed: "failed" }[change.state] ?? "in progress";
  return [`${change.title}: ${state}`, `${moves.moved} of ${moves.replicas} replicas moved${share}`, ...change.failures, ...change.waitsFor].join("; ");
}

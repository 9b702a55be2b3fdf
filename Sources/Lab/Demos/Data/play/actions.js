// The buttons that act on the selected region or node, and the form that sends a statement.

import { make } from "atoll/elements.js";
import { button, field, makeRenderer, select, textInput } from "atoll/widgets.js";
import { suggestStatements } from "play/statements.js";

const rates = [0, 20, 100, 200];

/** Each entry is a label and a step of a demo file. */
function listSteps({ regions, region, node, hasFaults, hasDeliveries }) {
  const own = node ? [
    ["Kill", { fault: `kill ${node}` }], ["Freeze", { fault: `freeze ${node}` }],
    ["Isolate", { fault: `partition ${node} rest` }], ["Clock +30 s", { fault: `clock ${node} --offset +30s` }],
    ["Remove", { do: `node remove ${node}` }],
  ] : [
    ...regions.filter((other) => other !== region).map((other) => [`Cut from ${other}`, { fault: `partition ${region} ${other}` }]),
    regions.length > 1 && ["Slow links", { fault: `slow ${region} rest --latency 1s` }],
    ["Take down", { fault: `region-down ${region}` }], ["Clock +30 s", { fault: `clock ${region} --offset +30s` }],
    ["Add a node", { do: `node add ${region}` }],
  ];
  return [...own, hasDeliveries && ["Deliver all changes", { deliver: "all" }], hasFaults && ["Heal all faults", { heal: "all" }]]
    .filter(Boolean);
}

export function makeActions(root, session) {
  const [target, suggestions] = [make("p", { class: "play-buttons" }), make("span", { class: "play-buttons" })];
  const statement = textInput({ required: true, maxlength: 2000 });
  const read = select(["strong", "eventual"]);
  const rate = select(rates.map((each) => [each, each ? `${each} requests/s` : "none"]), {
    onchange: () => act({ load: rate.value === "0" ? "stop" : `${rate.value}/s` }),
  });
  const send = make("button", { class: "primary" });
  const regionName = () => session.frame.regions[session.selection.region].name;
  /** An action sets the cluster in motion, unless the user is stepping through it. */
  const act = async (step) => await session.act(step) && !session.isStepping && session.play();

  function onsubmit(event) {
    event.preventDefault();
    const isEventual = read.value === "eventual" && /^\s*select/i.test(statement.value);
    act({ in: regionName(), sql: statement.value, ...isEventual && { read: "eventual" } });
  }

  root.append(target, make("form", { class: "play-form", onsubmit },
    make("div", { class: "play-statement" }, field("Statement", statement)), send, suggestions, field("Reads", read), field("Load", rate)));
  const renderTarget = makeRenderer(target, (data) => [
    make("b", {}, data.node ?? data.region),
    listSteps(data).map(([label, step]) => button(label, () => act(step), { "data-id": label })),
  ]);
  const renderSuggestions = makeRenderer(suggestions, ({ item, counter }) => {
    const statements = item ? suggestStatements(item, counter) : {};
    statement.value = statements["Add 1"] ?? "";
    return Object.entries(statements).map(([label, text]) =>
      button(label, () => { statement.value = text; }, { class: "plain", "data-id": label }));
  });

  let counter;
  return ({ frame, selection }) => {
    const { nodes } = frame.regions[selection.region];
    // With one node, the node is its region.
    const node = nodes.length > 1 ? session.nodeAt(selection.node)?.name : undefined;
    const [regions, hasFaults] = [frame.regions.map(({ name }) => name), frame.faults.length > 0];
    renderTarget({ regions, region: regionName(), node, hasFaults, hasDeliveries: frame.hasDeliveries });
    counter = frame.counter ?? counter;
    renderSuggestions({ item: frame.item, counter });
    send.textContent = `Send to ${regionName()}`;
    rate.value = frame.rate;
  };
}

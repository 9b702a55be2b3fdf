// Lets the reader walk through every order of a demo. OrderReport+Graph.swift defines the data.
import { demo, diagram, list, make, paragraph, regionCards } from "handout/parts.js";

const standards = [
  "Linearizable: one copy gives this result in the same order.",
  "Sequentially consistent: one copy gives it only in another order.",
  "Anomaly: one copy gives it in no order.",
];

/** Returns the tone and the name of the standard that an outcome meets in one order, or in all. */
function judge({ anomaly }, isLinearizable) {
  if (isLinearizable) return { tone: "normal", name: "linearizable" };
  if (anomaly === null) return { tone: "stale", name: "not linearizable, and undecided" };
  return anomaly ? { tone: "anomaly", name: "ANOMALY" }
    : { tone: "stale", name: "only sequentially consistent" };
}

const table = (className, headings, rows) => make("div", { className: "table", tabIndex: 0 },
  make("table", { className }, make("thead", {}, make("tr", {}, headings)), make("tbody", {}, rows)));
const cells = (tag, texts, className = "") => texts.map((text) => make(tag, { className }, text));
const anchorOf = (kind) => kind.replaceAll(" ", "-");

/** The rows of the manual's table of anomalies for the kinds that occur. */
const drawKinds = (kinds) => kinds.length > 0 && table("kinds",
  cells("th", ["Kind", "What happens", "Usual fix", "In the manual"]),
  kinds.map(({ kind, meaning, fix, link }) => make("tr", { id: anchorOf(kind), tabIndex: -1 },
    make("th", {}, kind), cells("td", [meaning, fix, link]))));

function describeProspect({ tones }, hasAllOrders) {
  if (!hasAllOrders) return "This page has one order for each outcome.";
  const [tone, ending] = tones.has("anomaly") ? ["anomaly", "an anomaly"]
    : ["stale", "a result that is not linearizable"];
  if (!tones.has(tone)) return "Every order from here is linearizable.";
  return `${tones.size > 1 ? "Some orders from here end" : "Every order from here ends"} in ${ending}.`;
}

/** Returns the two views `walk` and `outcomes`; `show(view)` draws one. */
export function makeOrderViews(show) {
  const { nodes, parts, outcomes, statements, kinds, warnings, assumptions } = demo.orders;
  const hasAllOrders = demo.orders.complete && !demo.orders.pruned;
  /** The moves so far, each as `[part, node]`. */
  let path = [];
  // A move always leads to a later node.
  for (const node of [...nodes].reverse()) {
    node.tones = new Set(node.moves.length ? node.moves.flatMap(([, next]) => [...nodes[next].tones])
      : [judge(outcomes[node.outcome], node.linearizable).tone]);
    for (const move of node.moves) nodes[move[1]].arrival = { from: node, move };
  }
  const pathTo = ({ arrival }) => arrival ? [...pathTo(arrival.from), arrival.move] : [];
  const choice = (makePath, text) => make("button", {
    onclick() {
      path = makePath();
      show(walk);
      (document.querySelector(".choices button") ?? document.getElementById("back")).focus();
    },
  }, text);

  const kindLink = (kind) => make("a", {
    href: `#${anchorOf(kind)}`,
    onclick(event) {
      event.preventDefault();
      show(overview);
      document.getElementById(anchorOf(kind)).focus();
    },
  }, kind);

  function describeVerdict(outcome, isLinearizable) {
    const { tone, name } = judge(outcome, isLinearizable);
    const kind = isLinearizable ? [] : [" (", kindLink(outcome.kind), ")"];
    return make("span", { className: tone }, name, kind);
  }

  function drawWalk() {
    const node = nodes[path.at(-1)?.[1] ?? 0];
    const outcome = outcomes[node.outcome];
    const standard = node.linearizable ? 0 : { false: 1, true: 2 }[outcome?.anomaly];
    return [
      outcome ? make("p", {}, `Outcome ${node.outcome + 1}: `, describeVerdict(outcome, node.linearizable))
        : paragraph("", `What happens next? ${describeProspect(node, hasAllOrders)}`),
      paragraph("soft", standards[standard]),
      make("div", { className: "choices" },
        node.moves.map((move) => choice(() => [...path, move], parts[move[0]].label))),
      outcome && list("log", outcome.lines),
      regionCards(node.rows.map((row) => parts[row])),
      diagram(path.flatMap(([part]) => parts[part].events)),
    ];
  }

  function drawRow(index) {
    const outcome = outcomes[index];
    const { linearizable, orders, linearizableOrders } = outcome;
    const isEnd = (node) => node.outcome === index && node.linearizable === linearizable;
    const share = !linearizable && linearizableOrders > 0 &&
      ` in ${orders - linearizableOrders} of ${orders} orders, and linearizable in the others`;
    return make("tr", {},
      make("th", {}, choice(() => pathTo(nodes.find(isEnd)), `Outcome ${index + 1}`)),
      make("td", {}, describeVerdict(outcome, linearizable), share),
      cells("td", outcome.cells.slice(-1), "end"), cells("td", outcome.cells.slice(0, -1)));
  }

  function drawOutcomes() {
    const rank = ({ anomaly, linearizable }) => linearizable ? 3 : { true: 0, null: 1, false: 2 }[anomaly];
    const indexes = [...outcomes.keys()].sort((a, b) => rank(outcomes[a]) - rank(outcomes[b]));
    const headings = [
      ...cells("th", ["Outcome", "Verdict", "At the end"]), ...cells("th", statements, "statement"),
    ];
    return [
      !demo.orders.complete && paragraph("stale", warnings.join(" ")),
      table("outcomes", headings, indexes.map(drawRow)), list("soft", standards), drawKinds(kinds),
      paragraph("soft", [...demo.orders.complete ? warnings : [], ...assumptions].join(" ")),
    ];
  }

  const walk = {
    name: "Choose an order", draw: drawWalk, place: () => "↑ ↓ choose, Enter confirm",
    canMove: (direction) => direction < 0 && path.length > 0, move: () => path.pop(),
  };
  const overview = {
    name: "Outcomes", draw: drawOutcomes, place: walk.place, canMove: () => false,
    print: () => [[make("h2", {}, "The outcomes of all orders"), ...drawOutcomes()]],
  };
  return [walk, overview];
}

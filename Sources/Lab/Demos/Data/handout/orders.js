// Lets the reader walk through every order of a demo. OrderReport+Graph.swift defines the data.
import { demo, diagram, list, make, paragraph, regionCards } from "handout/parts.js";

const verdictOf = ({ anomaly }) => anomaly ? "ANOMALY" : "as on one copy";
const toneOf = ({ anomaly }) => anomaly ? "anomaly" : "normal";

/** Returns the two views `walk` and `outcomes`; `show(view)` draws one. */
export function makeOrderViews(show) {
  const { nodes, parts, outcomes, warnings, assumptions } = demo.orders;
  /** The moves so far, each as `[part, node]`. */
  let path = [];
  // A move always leads to a later node.
  for (const node of [...nodes].reverse()) {
    const ends = node.moves.length ? node.moves.map(([, next]) => nodes[next])
      : [{ canFail: outcomes[node.outcome].anomaly, canPass: !outcomes[node.outcome].anomaly }];
    node.canFail = ends.some(({ canFail }) => canFail);
    node.canPass = ends.some(({ canPass }) => canPass);
    for (const move of node.moves) nodes[move[1]].arrival = { from: node, move };
  }
  const pathTo = ({ arrival }) => arrival ? [...pathTo(arrival.from), arrival.move] : [];
  const choice = (makePath, ...content) => make("button", {
    onclick() {
      path = makePath();
      show(walk);
      (document.querySelector(".choices button") ?? document.getElementById("back")).focus();
    },
  }, ...content);

  function drawWalk() {
    const node = nodes[path.at(-1)?.[1] ?? 0];
    const outcome = outcomes[node.outcome];
    const prospect = !node.canFail ? "No order from here ends in an anomaly."
      : node.canPass ? "Some orders from here end in an anomaly."
      : "Every order from here ends in an anomaly.";
    return [
      outcome ? paragraph(toneOf(outcome), `Outcome ${node.outcome + 1}: ${verdictOf(outcome)}`)
        : paragraph("", `What happens next? ${prospect}`),
      make("div", { className: "choices" },
        node.moves.map((move) => choice(() => [...path, move], parts[move[0]].label))),
      outcome && list("log", outcome.lines),
      regionCards(node.rows.map((row) => parts[row])),
      diagram(path.flatMap(([part]) => parts[part].events)),
    ];
  }

  const drawOutcomes = () => [
    paragraph("", "An anomaly is an outcome that a single copy could never give."),
    make("div", { className: "choices" }, outcomes.map((outcome, index) =>
      choice(() => pathTo(nodes.find((node) => node.outcome === index)),
        make("b", { className: toneOf(outcome) }, `Outcome ${index + 1}: ${verdictOf(outcome)}`),
        [...outcome.lines, ...outcome.causes].flatMap((line) => [line, make("br")])))),
    paragraph("soft", [...warnings, ...assumptions].join(" ")),
  ];

  const walk = {
    name: "Choose an order", draw: drawWalk, place: () => "↑ ↓ choose, Enter confirm",
    canMove: (direction) => direction < 0 && path.length > 0, move: () => path.pop(),
  };
  return [walk, { name: "Outcomes", draw: drawOutcomes, place: walk.place, canMove: () => false }];
}

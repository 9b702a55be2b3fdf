// The details beside the cluster: the selected item, the Raft groups, the ring, lag and conflicts.

import { make } from "atoll/elements.js";
import { RingFigure } from "atoll/ring-figure.js";
import { button, drawGrid, makeRenderer, scrollBox, select, setOptions } from "atoll/widgets.js";

const panels = { item: "Item", raft: "Raft", ring: "Ring", lag: "Lag", conflicts: "Conflicts" };

export function makePanels(root, session) {
  function change(view) {
    Object.assign(session.view, view);
    session.refresh();
  }
  const tabs = Object.entries(panels).map(([panel, label]) => button(label, () => change({ panel }), { "data-panel": panel }));
  const items = select([], { "aria-label": "Selected item", onchange: () => change({ item: JSON.parse(items.value) }) });
  const [content, figure] = [make("div", { class: "data-stack" }), new RingFigure({ isDemo: true })];
  root.append(make("p", { class: "play-buttons" }, tabs, items), figure.box, content);
  const render = makeRenderer(content, ({ table, notes }) => [
    table.length > 0 && scrollBox("Table", drawGrid(table)), notes.map((note) => make("p", {}, note)),
  ]);
  return ({ frame, view }) => {
    for (const tab of tabs) tab.ariaPressed = tab.dataset.panel === view.panel;
    // A deleted item stays selected, so that its deletion can be followed.
    const options = frame.items.map(({ name, key }) => [JSON.stringify(key), name]);
    const selected = JSON.stringify(frame.item);
    if (frame.item && !options.some(([key]) => key === selected)) options.push([selected, "the deleted item"]);
    setOptions(items, options).value = selected;
    items.hidden = options.length === 0;
    const { table, notes, ring } = frame.panel;
    figure.box.hidden = !ring;
    if (ring) figure.draw(ring);
    render({ table: ring ? [] : table, notes: ring ? [] : notes });
  };
}

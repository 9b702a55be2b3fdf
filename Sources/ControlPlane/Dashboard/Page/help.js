// Keys for all that the page does most, and the dialog that lists them.

import { build, make } from "atoll/elements.js";

const rows = [
  ["?", "this help"], ["Esc", "close, or back to live"], ["h", "heal all"], ["s", "save a replay file"], ["/", "find in events"],
  ["← →", "step back or forward"], ["space", "play or pause"], ["l", "back to live"], ["1–5", "switch the view"],
  ["p", "present, in the view Demos"],
];
const notes = [
  "Click a region, a node or a link to inject a fault. Click an event to see the cluster's state at that time.",
  "Pause a link's replication to see its pending changes, and click one to deliver it.",
  "Dots are replicated changes: the larger ones stand for 10, 100 and 1,000.",
  "Under generated traffic, a colored arrow shows the clients that have left their region.",
  "★ marks the primary DAX node. The hit rate covers the last ten seconds.",
  "“About” and “at least” mark uncertain counts. Hover over one, or focus it, for the reason.",
  "Stripes, and a rate such as 50+, mean that a region's port is closed, so more requests may have failed.",
];

export function makeHelp(dialog, keys) {
  build(dialog, {}, make("h2", {}, "Keys"),
    make("dl", {}, rows.map(([key, text]) => make("div", {}, make("dt", {}, make("kbd", {}, key)), make("dd", {}, text)))),
    notes.map((text) => make("p", {}, text)),
    make("button", { type: "button", onclick: () => dialog.close() }, "Close"));

  addEventListener("keydown", (event) => {
    // Who types, and an open menu, take keys for themselves.
    if (event.target.closest?.("input, select, textarea, dialog") || document.querySelector(":popover-open")) return;
    if (event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented) return;
    const act = event.key === "?" ? () => dialog.showModal() : keys[event.key];
    if (!act) return;
    event.preventDefault();
    act();
  });
}

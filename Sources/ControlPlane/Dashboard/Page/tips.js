// The tooltip: it explains a figure on hover and on keyboard focus, and Escape dismisses it.

import { make, put } from "atoll/elements.js";

/** Gives an element an explanation, or removes it. An element that has one can be focused. */
export function explain(element, text) {
  if ((element.dataset.tip ?? "") === text) return;
  if (text) element.dataset.tip = text;
  else delete element.dataset.tip;
  if (element.matches("button")) return;
  if (text) element.tabIndex = 0;
  else element.removeAttribute("tabindex");
}

export function makeTip() {
  const tip = make("div", { id: "tip", role: "tooltip", "aria-label": "Explanation", hidden: true });
  document.querySelector("header").append(tip);
  let owner = null;

  function choose(element) {
    owner?.removeAttribute("aria-describedby");
    owner = element?.closest?.("[data-tip]") ?? null;
    owner?.setAttribute("aria-describedby", tip.id);
    draw();
  }

  /** Runs after the other components, so that the text follows its figure. */
  function draw() {
    tip.hidden = !owner?.dataset.tip || !owner.offsetParent || document.querySelector(":popover-open") !== null;
    if (tip.hidden) return;
    put(tip, owner.dataset.tip);
    const { left, width, top, bottom } = owner.getBoundingClientRect();
    const x = Math.min(left + (width - tip.offsetWidth) / 2, document.documentElement.clientWidth - tip.offsetWidth - 8);
    tip.style.left = `${Math.max(8, x)}px`;
    // Pending changes are below a link's label, and must stay visible.
    const isAbove = owner.matches(":has(+ .pending-tray:not([hidden]))") || bottom + tip.offsetHeight + 12 > innerHeight;
    tip.style.top = `${isAbove ? Math.max(4, top - tip.offsetHeight - 6) : bottom + 6}px`;
  }

  addEventListener("pointerover", ({ target }) => choose(target));
  addEventListener("focusin", ({ target }) => choose(target.matches(":focus-visible") ? target : null));
  addEventListener("focusout", () => choose(null));
  addEventListener("keydown", ({ key }) => key === "Escape" && choose(null));
  addEventListener("scroll", draw, { passive: true });
  return { draw };
}

// Elements of the page. Names and keys are strangers' text: they only ever become text nodes and attributes, never markup.

import { isKnown } from "atoll/film.js";

/**
 * Gives an element attributes and children. `on…` is a listener, `style` an object of properties (the page's policy
 * forbids the attribute); what is null or false is left out.
 */
export function build(element, attributes, ...children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
    else if (name === "style") for (const key in value) element.style.setProperty(key, value[key]);
    else if (isKnown(value) && value !== false) element.setAttribute(name, value === true ? "" : value);
  }
  element.append(...children.flat(Infinity).filter((child) => child || child === 0));
  return element;
}

export const make = (tag, attributes = {}, ...children) =>
  build(document.createElement(tag), attributes, ...children);

export const shape = (tag, attributes = {}, ...children) =>
  build(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, ...children);

/** The colour of a region's lines, everywhere the same. From the sixth region on they repeat. */
export const regionColour = (region) => `var(--region-${region % 5})`;
/** The ways out of a region have its colour: where they lead their strokes tell. */
export const wayDash = ([, to]) => ["none", "7 3", "2 3"][to % 3];

/** Text in which names like us-east-1 stay on one line. */
export function putWhole(node, text) {
  if (node.textContent === text) return;
  const parts = text.split(/(\w+(?:-\w+)+)/);
  node.replaceChildren(...parts.map((part, i) => i % 2 ? make("span", { class: "whole" }, part) : part));
}

/** Changes a text only where it differs: most figures are the same a second later. */
export function put(node, text) {
  if (node.textContent !== text) node.textContent = text;
}

/** Rows that stay the same elements while they show the same things, so that focus and selections stay. */
export function makeRows(root, makeRow) {
  let rows = [];
  return (items) => {
    if (rows.length !== items.length) {
      rows = items.map(makeRow);
      root.replaceChildren(...rows.map(({ box }) => box));
    }
    rows.forEach(({ draw }, i) => draw(items[i]));
  };
}

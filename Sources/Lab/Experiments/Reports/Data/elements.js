// Builds the elements of the page.
import { count, isKnown } from "report/format.js";

// Users' text only becomes text nodes and attributes, never markup.

export function build(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (isKnown(value) && value !== false) element.setAttribute(name, value);
  }
  element.append(...children.flat(Infinity).filter((child) => child || child === 0));
  return element;
}

export const make = (tag, attributes = {}, ...children) => build(document.createElement(tag), attributes, children);

export const shape = (tag, attributes = {}, ...children) =>
  build(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);

/** Adds to a part of the page. */
export const fill = (id, ...children) => build(document.getElementById(id), {}, children);

/** Shows control characters as escapes, so that a key cannot break a line or reorder other text. */
export const visible = (text) => text.replace(/[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu, (character) =>
  ({ "\n": "\\n", "\t": "\\t" })[character] ?? `\\u{${character.codePointAt(0).toString(16)}}`);

/** Shortens text in the middle, because keys often differ only at their ends. */
export function abridged(text, most) {
  const letters = [...visible(text)];
  if (letters.length > most) letters.splice(most * 2 / 3, letters.length - most + 1, "…");
  return letters.join("");
}

/** A key or table name on one line. A long one opens to its full text. */
export function nameText(text, most = 40) {
  const [short, full] = [abridged(text, most), visible(text)];
  if (short === full) return make("code", { class: "name-text", dir: "ltr", title: full }, full);
  return make("details", { class: "name-text" },
    make("summary", {}, make("code", { dir: "ltr" }, short)), make("code", { dir: "ltr" }, full));
}

/** Opens a section and scrolls to it. */
export function reveal(id) {
  const fold = document.getElementById(id);
  fold.open = true;
  fold.scrollIntoView();
}

/** Text in its own direction, so that a Hebrew key does not turn the words around it. */
export const code = (text) => make("code", { dir: "auto" }, text);

const icons = {
  held: "M4 13l5 5L20 6",
  broken: "M5 5l14 14M19 5L5 19",
  undecided: "M7.5 8a4.5 4.5 0 1 1 6.5 4c-1.5.8-2 1.5-2 3M12 20.5v.1",
  late: "M12 3a9 9 0 1 0 .1 0M12 8v5l3 2",
  warning: "M12 3L2 21h20zM12 10v4M12 17.5v.1",
};

export const verdictLabels = { held: "PASS", broken: "FAIL", undecided: "INCONCLUSIVE" };

/** A word with a symbol: colour alone tells some people nothing. */
export function result(kind, word = verdictLabels[kind], symbol = kind) {
  const icon = shape("path", { d: icons[symbol] });
  return make("span", { class: `result ${kind}` },
    shape("svg", { class: "icon", viewBox: "0 0 24 24", "aria-hidden": "true" }, icon), word);
}

/**
 * A table that narrow screens show as cards. A column is `{ title, cell(row), kind }`; the first one names its row,
 * and one that says nothing of any row is left out.
 * The roles are said aloud because cards are no longer a table to some browsers.
 */
export function table(label, allColumns, rows) {
  const columns = allColumns.filter(({ cell }) => rows.some((row) => [cell(row)].flat(2).some(Boolean)));
  const head = columns.map(({ title, kind }) => make("th", { scope: "col", role: "columnheader", class: kind }, title));
  const cell = (row) => ({ title, kind, cell }, index) => make(index ? "td" : "th",
    { role: index ? "cell" : "rowheader", class: kind, "data-title": title }, cell(row));
  return make("table", { role: "table", class: "cards", "aria-label": label },
    make("thead", { role: "rowgroup" }, make("tr", { role: "row" }, head)),
    make("tbody", { role: "rowgroup" }, rows.map((row) => make("tr", { role: "row" }, columns.map(cell(row))))));
}

/** A table of which 50 rows are shown until somebody asks for all. */
export function listing(label, columns, rows, filter) {
  const field = make("input", { type: "search", placeholder: filter, "aria-label": filter });
  const status = make("span", { class: "soft", role: "status" });
  const button = make("button", { type: "button" });
  const place = make("div");
  let isWhole = false;
  const show = () => {
    const wanted = field.value.trim().toLowerCase();
    const found = rows.filter((row) => Object.values(row).join(" ").toLowerCase().includes(wanted));
    const shown = isWhole ? found : found.slice(0, 50);
    place.replaceChildren(table(label, columns, shown));
    status.textContent = shown.length < rows.length ? `${count(shown.length)} of ${count(rows.length)} shown` : "";
    button.textContent = `Show all ${count(found.length)}`;
    button.hidden = shown.length === found.length;
  };
  field.addEventListener("input", show);
  button.addEventListener("click", () => { isWhole = true; show(); });
  show();
  return make("div", {}, filter && rows.length > 10 && make("div", { class: "tools screen" }, field), place,
    make("div", { class: "tools" }, status, button));
}

export const label = (x, y, text, kind, anchor) => shape("text", { x, y, class: kind, "text-anchor": anchor }, text);

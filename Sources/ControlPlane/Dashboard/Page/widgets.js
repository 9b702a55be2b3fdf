// Form controls and dialogs, shared by the views Tables and Requests.

import { make, put, regionColour } from "atoll/elements.js";

export const button = (label, onclick, attributes = {}) =>
  make("button", { type: "button", onclick, ...attributes }, label);

let fieldCount = 0;
/** Returns a control with a visible label. */
export function field(label, control) {
  control.id ||= `data-field-${fieldCount++}`;
  return make("div", { class: "data-field" }, make("label", { for: control.id }, label), control);
}

export const textInput = (attributes = {}) =>
  make("input", { spellcheck: "false", autocomplete: "off", autocapitalize: "off", ...attributes });

/** Replaces a select's options, each a value or `[value, label]`, and keeps its value if it can. */
export function setOptions(select, options) {
  const pairs = options.map((option) => Array.isArray(option) ? option : [option, option]);
  if (select.dataset.options === JSON.stringify(pairs)) return select;
  select.dataset.options = JSON.stringify(pairs);
  const kept = select.value;
  select.replaceChildren(...pairs.map(([value, label]) =>
    make("option", { value, selected: String(value) === kept }, label)));
  return select;
}

export const select = (options, attributes = {}) => setOptions(make("select", attributes), options);

/** Returns a region's name with its color. */
export function regionLabel(film, name) {
  const index = film.regions.findIndex((region) => region.name === name);
  const style = { background: index < 0 ? "var(--soft)" : regionColour(index) };
  return make("span", { class: "whole" }, make("i", { class: "swatch", style }), name);
}

/** Formats a time of day with milliseconds. */
export function clockText(ms) {
  const date = new Date(ms);
  return `${date.toTimeString().slice(0, 8)}.${String(date.getMilliseconds()).padStart(3, "0")}`;
}

/** Shows a result or, in red, an error in a status line. */
export function report(line, text, isError = false) {
  line.classList.toggle("broken", isError);
  put(line, text);
}

/** Returns a scrollable box for a table. The up and down arrows move between its rows' buttons. */
export function scrollBox(label, ...children) {
  function onkeydown(event) {
    const sibling = { ArrowDown: "nextElementSibling", ArrowUp: "previousElementSibling" }[event.key];
    let row = sibling && event.target.closest("tr")?.[sibling];
    while (row && !row.querySelector("button")) row = row[sibling];
    if (!row) return;
    event.preventDefault();
    row.querySelector("button").focus();
  }
  return make("div", { class: "data-scroll", role: "group", "aria-label": label, tabindex: 0, onkeydown },
    children);
}

export const headRow = (labels) =>
  make("thead", {}, make("tr", {}, labels.map((label) => make("th", { scope: "col" }, label))));

/** Returns a table of text, whose first row has the headings. */
export const drawGrid = ([headings, ...rows]) => make("table", { class: "data-grid" }, headRow(headings),
  make("tbody", {}, rows.map((row) => make("tr", {}, row.map((cell) => make("td", {}, cell))))));

/**
 * Returns a function that renders `root` again when its data has changed. Elements with a `data-id`
 * keep their focus and whether they are open.
 */
export function makeRenderer(root, render) {
  let rendered;
  return (data) => {
    const json = JSON.stringify(data);
    if (json === rendered) return;
    rendered = json;
    const identified = () => [...root.querySelectorAll("[data-id]")];
    const states = new Map(identified().map((element) =>
      [element.dataset.id, [element === document.activeElement, element.closest("details")?.open]]));
    if (root.contains(document.activeElement)) root.closest("[tabindex]")?.focus({ preventScroll: true });
    root.replaceChildren(...[render(data)].flat(Infinity).filter(Boolean));
    for (const element of identified()) {
      const [hasFocus, isOpen] = states.get(element.dataset.id) ?? [];
      if (isOpen) element.closest("details").open = true;
      if (hasFocus) element.focus({ preventScroll: true });
    }
  };
}

/**
 * Opens a modal form. Submitting it calls `submit()`: the dialog closes when that succeeds, and
 * shows the error otherwise. `submit` may return a function to call after the dialog has closed.
 */
export function openDialog(actions, { title, content, action, isDestructive = false, submit }) {
  const status = make("p", { role: "alert" });
  const cancel = button("Cancel", () => dialog.close(), { autofocus: isDestructive });
  const confirm = make("button", { class: isDestructive ? "danger" : "primary" }, action);
  async function onsubmit(event) {
    event.preventDefault();
    if (confirm.hasAttribute("aria-busy")) return;
    confirm.setAttribute("aria-busy", "true");
    report(status, "");
    try {
      const then = await submit();
      const isWatched = dialog.open;
      dialog.close();
      if (isWatched) then?.();
    } catch (error) {
      report(status, error.message, true);
      // Closing the dialog does not cancel its request, so a late error is shown on the page.
      if (!dialog.open) actions.say(error.message, true);
    }
    confirm.removeAttribute("aria-busy");
  }
  const container = document.activeElement.closest("[tabindex]");
  function onclose() {
    dialog.remove();
    // A live update may have replaced the button that opened the dialog.
    if (document.activeElement === document.body) container?.focus({ preventScroll: true });
  }
  const dialog = make("dialog", { class: "data-dialog", "aria-label": title, onclose },
    make("form", { onsubmit, onkeydown: submitOnControlEnter },
      make("h2", {}, title), content, status, make("div", { class: "data-actions" }, cancel, confirm)));
  document.body.append(dialog);
  dialog.showModal();
  return { status };
}

export function submitOnControlEnter(event) {
  if (event.key !== "Enter" || !(event.ctrlKey || event.metaKey)) return;
  event.preventDefault();
  // A key that is held down must not repeat a write.
  if (!event.repeat) event.currentTarget.requestSubmit();
}

/** Runs a DynamoDB operation in a region. An error's `code` is the exception's name, if any. */
export async function callDynamoDB(actions, region, operation, request) {
  const { status, body, error } =
    await actions.request("POST", "/v1/dynamodb", { region, operation, request });
  if (status === 200) return body;
  if (status === null) throw new Error(`No response from ${region}: ${error}`);
  const message = [error ?? `Status ${status}`, body?.message ?? body?.Message].filter(Boolean);
  throw Object.assign(new Error(message.join(": ")), { code: error });
}

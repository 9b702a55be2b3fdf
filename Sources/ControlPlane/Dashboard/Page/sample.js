// The sample item in one region: everybody can read its value, and write another one.

import { make, put } from "atoll/elements.js";

export function makeField(film, region, actions) {
  const { name } = film.regions[region];
  const note = make("p", { class: "note", id: `note-${region}` });
  const lost = make("s");
  const input = make("input", {
    "aria-label": `Value in ${name}`, "aria-describedby": note.id, autocomplete: "off", spellcheck: "false", maxlength: 40,
    oninput: () => edit(input.value),
    onkeydown: (event) => { if (event.key === "Escape") edit(shown); },
  });
  const button = make("button", { disabled: true }, "Write");
  const box = make("form", { class: "sample", onsubmit: write }, make("div", {}, input, lost, button), note);
  let [shown, told, toldAt] = ["", null, -Infinity];

  function edit(value) {
    if (input.value !== value) input.value = value;
    button.disabled = value === shown;
  }

  async function write(event) {
    event.preventDefault();
    const { value } = input;
    if (value === shown) return;
    button.disabled = true;
    told = { text: "writing …" };
    try {
      const { status, tookUs } = await actions.request("PUT", "/v1/sample", { region: name, value });
      told = { value, text: `returned ${status} after ${(tookUs / 1000).toFixed(1)} ms` };
      [shown, toldAt] = [value, performance.now()];
    } catch (error) {
      told = { text: error.message, isBad: true };
    }
    edit(input.value);
    actions.redraw();
  }

  /** What came from elsewhere replaces the text, but not under somebody's hands. */
  function show(value) {
    // A look that began before a write may tell of what was there before.
    if (value === shown || performance.now() < toldAt + 1000) return;
    const isEdited = input.value !== shown;
    shown = value;
    if (told?.value !== value) told = null;
    edit(isEdited ? input.value : value);
  }

  function draw({ value, isKnown }, { hint, lostValue, isOpen }) {
    if (isKnown) show(value ?? "");
    input.placeholder = isKnown ? "" : "unknown";
    input.readOnly = !isOpen || !isKnown;
    put(lost, lostValue ?? "");
    put(note, told?.text ?? hint ?? "");
    note.classList.toggle("broken", told?.isBad === true);
    box.classList.toggle("is-next", isOpen && Boolean(hint) && !told);
  }
  return { box, draw };
}

// The dialog that aims a fault at requests like one in the log.

import { make, put } from "atoll/elements.js";
import { effectsFor, faultCommand } from "atoll/request-effects.js";
import { button, field, openDialog, select, textInput } from "atoll/widgets.js";

const amounts = {
  "the next request": { times: 1 }, "the next 10 requests": { times: 10 },
  "10% of requests, until healed": { sharePpm: 100_000 }, "every request, until healed": {},
};

export function openFaultDialog(request, actions) {
  const effects = effectsFor(request);
  const effect = select(effects.map(({ name }) => name));
  const amount = select(Object.keys(amounts));
  const [description, command] = [make("p", { class: "soft" }), make("code")];
  const selectors = ["region", "table", "index"].filter((name) => request[name])
    .map((name) => ({ name, box: make("input", { type: "checkbox", checked: true }) }));
  const key = textInput({ value: request.key, placeholder: "any key" });
  // An input drops line breaks, so the logged pattern is used until the user edits it.
  const initialKey = key.value;

  function fault() {
    const pattern = key.value === initialKey ? request.key : key.value;
    const chosen = selectors.filter(({ box }) => box.checked).map(({ name }) => [name, request[name]]);
    return {
      kind: "request", effect: effect.value, operations: [request.operation],
      ...Object.fromEntries(chosen), ...pattern && { key: pattern }, ...amounts[amount.value],
    };
  }

  function update() {
    put(description, effects.find(({ name }) => name === effect.value).description);
    put(command, faultCommand(fault()));
    put(copy, "Copy");
  }

  async function submit() {
    const { id } = await actions.request("POST", "/v1/faults", fault());
    actions.say(`${id} is active.`);
  }

  const copy = button("Copy", async () => {
    getSelection().selectAllChildren(command);
    put(copy, await (navigator.clipboard?.writeText(command.textContent) ?? Promise.reject()).then(() => "Copied", () => "Press Ctrl+C"));
  });
  update();
  openDialog(actions, {
    title: `Aim a fault at ${request.operation} requests`, action: "Inject", submit,
    content: make("div", { class: "data-stack", oninput: update },
      make("div", { class: "data-form" }, field("Effect", effect), field("Hit", amount)), description,
      make("div", { class: "data-form" }, selectors.map(({ name, box }) =>
        make("label", {}, box, ` Only ${name} `, make("b", {}, request[name])))),
      request.key && [field("Key pattern", key), make("small", {}, "* matches any text, and \\ makes the next character literal.")],
      make("div", { class: "data-command" }, command, copy)),
  });
}

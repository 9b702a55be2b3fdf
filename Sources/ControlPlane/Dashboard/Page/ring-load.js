// The form that starts and stops generated traffic, like `atoll load --failover`.

import { make, put } from "atoll/elements.js";
import { button, field, report, select } from "atoll/widgets.js";

/** Calls `onStart(table)` when traffic has started. */
export function makeLoadForm(actions, onStart) {
  const number = (value, min, max) => make("input", { type: "number", value, min, max, required: true });
  const [rate, reads, hot] = [number(100, 1, 5000), number(50, 0, 100), number(0, 0, 100)];
  const region = select([["", "all regions"], ...actions.film.regions.map(({ name }) => name)]);
  const failover = select([["on", "fail over"], ["off", "stay"]]);
  const start = make("button", { class: "primary" }, "Start traffic");
  const stop = button("Stop traffic", () => send("DELETE"), { hidden: true });
  const counts = make("p", { class: "soft" });
  let shownSettings;
  async function send(method, body) {
    start.disabled = true;
    try {
      const status = await actions.request(method, "/v1/load", body);
      draw(status);
      if (status.isRunning) onStart(status.settings.table);
    } catch (error) {
      actions.say(error.message, true);
    }
    start.disabled = false;
  }
  function onsubmit(event) {
    event.preventDefault();
    const shares = { readPercent: reads.valueAsNumber, hotPercent: hot.valueAsNumber };
    const regions = region.value && { regions: [region.value] };
    send("POST", { rate: rate.valueAsNumber, failover: failover.value === "on", ...shares, ...regions });
  }
  function draw({ isRunning, settings, regions }) {
    if (settings && JSON.stringify(settings) !== shownSettings) {
      shownSettings = JSON.stringify(settings);
      [rate.value, reads.value, hot.value] = [settings.rate, settings.readPercent, settings.hotPercent];
      region.value = settings.regions.length === 1 ? settings.regions[0] : "";
      if (isRunning) failover.value = settings.failover ? "on" : "off";
    }
    put(start, isRunning ? "Apply" : "Start traffic");
    stop.hidden = !isRunning;
    const sum = (name) => regions.reduce((total, each) => total + each[name], 0).toLocaleString("en");
    report(counts, settings === null ? "" : `${isRunning ? `${settings.rate} requests/s` : "Stopped"} on ${settings.table}: ` +
      `${sum("reads")} reads, ${sum("writes")} writes, ${sum("failed")} failed, ${sum("skipped")} not sent`);
  }
  const box = make("section", {}, make("h2", {}, "Traffic"), make("form", { class: "data-form", onsubmit },
    field("Requests/s", rate), field("Reads %", reads), field("Hot key %", hot), field("Send to", region),
    field("In an outage", failover), start, stop), counts);
  return { box, draw };
}

// The bar that plays, pauses, steps and rewinds, and its keys.

import { make, put } from "atoll/elements.js";
import { button, select } from "atoll/widgets.js";
import { formatTime } from "play/session.js";

const speeds = [0.01, 0.1, 1, 10];
/** The button Back goes this far. */
const backUs = 1e6;

export function makeControls(root, session) {
  function toggle() {
    session.isStepping = session.isPlaying;
    return session.isPlaying ? session.pause() : session.play();
  }
  function step() {
    session.isStepping = true;
    return session.step();
  }
  const goBack = () => session.seek({ atUs: Math.max(0, session.position.atUs - backUs) });
  const checkbox = (label, onchange, checked) => {
    const input = make("input", { type: "checkbox", checked, onchange: () => onchange(input.checked) });
    return make("label", {}, input, ` ${label}`);
  };
  const play = button("Play", toggle, { class: "primary", "aria-keyshortcuts": "p" });
  const speed = select(speeds.map((each) => [each, `×${each}`]), { "aria-label": "Speed", onchange: () => { session.speed = Number(speed.value); } });
  speed.value = session.speed;
  const [time, problem] = [make("span", { class: "play-time" }), make("p", { class: "broken", role: "alert" })];
  const slider = make("input", {
    type: "range", min: 0, step: 1000, "aria-label": "Time",
    oninput() {
      session.isPlaying = false;
      put(time, formatTime(Number(slider.value)));
    },
    onchange: () => session.seek({ atUs: Number(slider.value) }),
  });
  root.append(play, button("Next message", step, { "aria-keyshortcuts": "n" }), button("Back 1 s", goBack, { "aria-keyshortcuts": "b" }),
    slider, time, speed,
    checkbox("Slow motion", (isOn) => { session.followsMessages = isOn; }, true),
    checkbox("Heartbeats", (isOn) => {
      session.view.showsHeartbeats = isOn;
      session.refresh();
    }),
    button("Save", () => session.save()), problem);
  addEventListener("keydown", (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey || event.target.closest("select, input:not([type])")) return;
    ({ p: toggle, n: step, b: goBack })[event.key]?.();
  });
  return ({ frame, isPlaying, position, branch }) => {
    put(play, isPlaying ? "Pause" : "Play");
    put(time, formatTime(position.atUs));
    time.title = `${position.atUs} µs`;
    if (!slider.matches(":active")) [slider.max, slider.value] = [branch.endUs, position.atUs];
    slider.ariaValueText = formatTime(position.atUs);
    put(problem, frame.violations.length ? `This is a bug in Atoll; please save the play and report it: ${frame.violations[0]}` : session.problem);
  };
}

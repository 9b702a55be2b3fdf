// Where regions disagree: writes that lost to another region's, and writes that some region still lacks.

import { makeComparison } from "atoll/compare.js";
import { make, put } from "atoll/elements.js";
import { countText, lagText } from "atoll/film.js";
import { isUnlinked, oldestOf } from "atoll/state.js";
import { explain } from "atoll/tips.js";
import { amountText, backlog, isCounted } from "atoll/words.js";

export function makeStrip(root, actions) {
  const conflicts = makeFigure("Conflicts", "Writes that lost to a write in another region; counted only once both have replicated");
  const waiting = makeFigure("Writes waiting", "Writes that at least one other region lacks now");
  const comparison = makeComparison(actions);
  root.append(make("dl", {}, conflicts.box, waiting.box), comparison.box);
  conflicts.note.onclick = () => actions.go(latest.at);
  let latest = null;

  function draw(film, at, isLive) {
    const moment = film.momentAt(at);
    latest = film.eventsUntil(moment?.at ?? at).findLast(({ conflict }) => conflict);
    const none = moment?.conflicts ? "all of them earlier" : moment?.conflicts === 0 ? "none detected" : "a region has not reported";
    // Of tables that are gone the regions remember nothing.
    const isTold = latest && moment?.conflicts !== 0;
    const unlisted = moment ? film.unlistedConflicts(moment) : 0;
    const earlier = unlisted ? `; ${countText(unlisted)} before the listed events` : "";
    conflicts.show(moment?.conflicts, isTold ? `last ${film.timeText(latest.at)}${earlier}` : none);
    conflicts.note.disabled = !isTold;
    const oldest = oldestOf(moment);
    const age = oldest ? `oldest ${lagText(oldest)}` : isUnlinked(film, moment) ? "no global tables" : "replication has caught up";
    const { count, explanation } = backlog(film, moment);
    waiting.show(count, isCounted(count) ? age : "a region has not reported", oldest > 2e6, explanation);
    comparison.draw(film, at, isLive);
  }
  return { draw };
}

function makeFigure(title, meaning) {
  const value = make("dd", { class: "figure" });
  const note = make("button", { type: "button", class: "plain", disabled: true });
  const box = make("div", { title: meaning }, make("dt", {}, title), value, make("dd", {}, note));

  function show(count, text, isLate = false, explanation = "") {
    put(value, amountText(count));
    explain(value, explanation);
    value.classList.toggle("undecided", isLate);
    put(note, text);
  }
  return { box, note, show };
}

// The top of the page: the state in one sentence, which moment this is, and what can be done with all of it.

import { put, putWhole } from "atoll/elements.js";
import { makeHelp } from "atoll/help.js";
import { apiToken, withToken } from "atoll/live.js";
import { sentence, spoken } from "atoll/sentence.js";
import { clock } from "atoll/state.js";
import { explain } from "atoll/tips.js";

const part = (id) => document.getElementById(id);

export function makeHeader(actions, keys) {
  const press = (id) => () => part(id).hidden || part(id).disabled || part(id).click();
  part("when").onclick = actions.live;
  part("heal").onclick = () => actions.heal();
  part("help").onclick = () => part("keys").showModal();
  makeHelp(part("keys"), { ...keys, Escape: press("when"), h: press("heal"), s: press("save") });

  function draw(film, at, isLive) {
    const isPast = !isLive && actions.isLivePage && !actions.isAtEnd();
    const isLost = actions.silence !== null;
    const { text, tone, explanation = "" } = isLost && !isPast ? lost(film, actions.silence) : sentence(film, at);
    putWhole(part("state"), text);
    explain(part("state"), explanation);
    put(part("aloud"), spoken(text));
    put(part("title"), film.title);
    document.title = `${isLive && tone !== "held" ? "● " : ""}${film.title} – Atoll`;
    document.body.dataset.tone = tone;
    document.body.classList.toggle("is-lost", isLost);
    const time = film.timeText(at);
    put(part("when"), isLive ? "live" : isPast ? `${time} · back to live` : isLost ? "not connected" : time);
    part("when").disabled = !isPast;
    part("save").hidden = !actions.isLivePage || isLost;
    part("save").href = withToken(isPast ? `/v1/moment?at=${Math.round(at)}` : "/v1/moment");
    part("heal").hidden = !isLive || !(film.faultsAt(at).length || film.repeatingAt(at).length);
  }
  return { draw };
}

function over({ experiment }) {
  const restart = apiToken ? "After a restart, open the link in its log." : "The dashboard reconnects when it restarts.";
  const next = experiment?.again ? `To replay it: ${experiment.again}` : restart;
  return `${experiment ? "The run is over." : "The cluster was stopped."} ${next}`;
}

function lost(film, silence) {
  const lastKnown = `Showing its last known state, from ${film.timeText(film.end)}.`;
  if (film.events.at(-1)?.kind === "end") return { text: over(film), tone: "unknown" };
  return { text: `No response from the cluster for ${clock(silence * 1e6)}. ${lastKnown}`, tone: "unknown" };
}

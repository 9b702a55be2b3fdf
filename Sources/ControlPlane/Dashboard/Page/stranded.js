// The data that only an unresponsive region has, as that region last reported it.

import { make } from "atoll/elements.js";
import { isKnown } from "atoll/film.js";
import { makeRenderer } from "atoll/widgets.js";
import { plural } from "atoll/words.js";

/** Describes one entry of a sample's `stranded`. */
export function strandedWords(film, { region, writes, knownAt, regionalTables }) {
  const known = isKnown(knownAt) ? `Last known, at ${film.timeText(knownAt)}` : "Last known";
  return {
    title: `Unreplicated in ${film.regions[region].name}`,
    amount: !isKnown(writes) ? "unknown" : writes > 0 ? plural(writes, "write") : "none known",
    tone: writes > 0 ? "broken" : "unknown",
    note: isKnown(writes) ? `${known}. Later writes may be unreplicated too.` : "Too few nodes have reported to count its unreplicated writes.",
    tables: regionalTables > 0 ? `${plural(regionalTables, "table")} without a replica elsewhere` : "",
  };
}

export function makeStranded(root) {
  const render = makeRenderer(root, (regions) => regions.map(({ title, amount, tone, note, tables }) => make("dl", {},
    make("dt", {}, title), make("dd", { class: `figure ${tone}` }, amount), make("dd", { class: "soft" }, note),
    tables && make("dd", { class: "broken" }, tables))));

  function draw(film, at) {
    const { stranded = [], outageResult } = film.momentAt(at) ?? {};
    // "None known" would seem to contradict the stranded writes that the generated clients have counted.
    const isMeasured = outageResult?.state === "active";
    const regions = stranded.filter(({ writes, regionalTables }) => !isMeasured || writes !== 0 || regionalTables > 0);
    root.hidden = regions.length === 0;
    render(regions.map((region) => strandedWords(film, region)));
  }
  return { draw };
}

// The global endpoint and strong tables, beside the map: where the name leads, who leads a table, and how each region stands.

import { routerStandings } from "atoll/application.js";
import { make, makeRows, put, putWhole } from "atoll/elements.js";
import { isKnown } from "atoll/film.js";
import { nameOf } from "atoll/state.js";

/** Every other word is of something in between. */
const tones = {
  healthy: "held", level: "held", alone: "held", unhealthy: "broken", recovering: "broken", "no quorum": "broken", unknown: "unknown",
};

const lacksQuorum = ({ state }) => state === "no quorum";
const names = (film, regions) => regions.length > 2 ? `${regions.length} regions` : regions.map((region) => nameOf(film, region)).join(", ");

/** What the sentence on top says of strong tables; null while no region lacks a quorum. */
export function quorumTrouble(film, moment) {
  const tables = (moment?.strong ?? []).filter(({ voters }) => voters.some(lacksQuorum));
  const regions = [...new Set(tables.flatMap(({ voters }) => voters.filter(lacksQuorum).map(({ region }) => region)))];
  if (!tables.length) return null;
  const place = regions.length > 1 ? `${regions.length} regions` : nameOf(film, regions[0]);
  return `no quorum for ${tables.length > 1 ? "MRSC tables" : tables[0].table} in ${place}`;
}

function ofRoute(film, { policy, targets, health, off }) {
  return {
    title: `Global endpoint, ${policy} routing`,
    gist: !targets ? "no data from the gateway" : targets.length ? `routes to ${names(film, targets)}` : "has no address",
    isBad: targets?.length === 0,
    rows: film.regions.map(({ name }, region) => ({ name, note: off[region] ?? "", word: health[region] ?? "unknown" })),
  };
}

function ofStrong(film, { table, voters }) {
  const leaders = voters.filter(({ leads }) => leads > 0).map(({ region }) => region);
  const alone = voters.find(({ state }) => state === "alone");
  const nobody = voters.every(({ leads }) => isKnown(leads)) ? "led by no region" : "no leader is known";
  return {
    title: `MRSC table ${table}`,
    gist: alone ? `stays in ${nameOf(film, alone.region)}` : leaders.length ? `led by ${names(film, leaders)}` : nobody,
    isBad: false,
    rows: voters.map(({ region, witness, state }) => ({ name: nameOf(film, region), note: witness ? "witness" : "", word: state })),
  };
}

export function makeStandings(root) {
  const [list, more] = [make("ul"), make("p", { class: "soft" })];
  const show = makeRows(list, makeStanding);
  root.append(list, more);

  function draw(film, at) {
    const { route, strong = [], strongUnshown = 0 } = film.momentAt(at) ?? {};
    const all = [...routerStandings(film, film.momentAt(at)),
      ...route ? [ofRoute(film, route)] : [], ...strong.map((table) => ofStrong(film, table))];
    root.hidden = !all.length;
    show(all);
    put(more, strongUnshown ? `and ${strongUnshown} more: atoll status` : "");
  }
  return { draw };
}

function makeStanding() {
  const [title, gist, list] = [make("p", { class: "soft" }), make("b"), make("ul")];
  const show = makeRows(list, makeRegionRow);

  function draw(standing) {
    put(title, standing.title);
    putWhole(gist, standing.gist);
    gist.classList.toggle("broken", standing.isBad);
    show(standing.rows);
  }
  return { box: make("li", {}, title, gist, list), draw };
}

function makeRegionRow() {
  const [name, note, word] = [make("span"), make("small"), make("span")];

  function draw(row) {
    put(name, row.name);
    put(note, row.note);
    put(word, row.word === "level" ? "caught up" : row.word);
    word.className = `tone ${tones[row.word] ?? "undecided"}`;
  }
  return { box: make("li", { class: "head" }, name, note, word), draw };
}

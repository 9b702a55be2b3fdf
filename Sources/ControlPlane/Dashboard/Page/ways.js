// Ten regions have ninety ways: which of them a chart shows.

const readable = 6;

const all = (film) => film.ways.map((_, way) => way);

/** What people can choose from; the first is what they see unasked. */
export function choicesOf(film) {
  if (film.ways.length <= readable) return [{ id: "", text: "All links" }];
  const side = (end, word) => film.regions.map(({ name }, region) => ({
    id: `${word} ${region}`, text: `${word} ${name}`, ways: all(film).filter((way) => film.ways[way][end] === region),
  }));
  return [{ id: "", text: `The ${readable} slowest links` }, ...side(0, "from"), ...side(1, "to")];
}

/** The ways that were furthest behind in a view, in their usual order. */
export function worstWays(film, view) {
  const ways = all(film);
  if (ways.length <= readable) return ways;
  const worst = ways.map(() => 0);
  for (const moment of film.moments) {
    if (moment.at < view.from || moment.at > view.to) continue;
    for (const way of ways) worst[way] = Math.max(worst[way], film.delayOf(moment, way) ?? 0);
  }
  return ways.sort((a, b) => worst[b] - worst[a]).slice(0, readable).sort((a, b) => a - b);
}

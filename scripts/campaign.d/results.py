"""The one file of results, which is also all that a driver remembers: SQLite."""
import collections
import json
import shlex
import sqlite3

import shards
import worker

FAILED = ("wrong", "crashed", "hung", "abandoned")
VERDICTS = ("good", *FAILED, "undecided")

SCHEMA = """
PRAGMA journal_mode = WAL;
PRAGMA synchronous = NORMAL;
CREATE TABLE IF NOT EXISTS cells (
    cell INTEGER PRIMARY KEY, experiment TEXT, topology TEXT, variables TEXT, command TEXT);
CREATE TABLE IF NOT EXISTS runs (
    cell INTEGER, seed INTEGER, verdict TEXT NOT NULL, cause TEXT, detail TEXT, seconds REAL,
    host TEXT, trace TEXT, figures TEXT, PRIMARY KEY (cell, seed));
CREATE INDEX IF NOT EXISTS by_cause ON runs (cause, cell, seed) WHERE cause IS NOT NULL;
CREATE TABLE IF NOT EXISTS examples (
    cause TEXT PRIMARY KEY, cell INTEGER, seed INTEGER, is_due INTEGER, file TEXT);
CREATE VIEW IF NOT EXISTS results AS
    SELECT cell, experiment, topology, variables, seed, verdict, cause, detail, seconds, host,
        trace, figures, replace(command, '{seed}', CAST(seed AS TEXT)) AS command
    FROM runs JOIN cells USING (cell);
"""


class Results:
    """Changes are made inside `with results.database:`, so that they count whole or not at all."""

    def __init__(self, folder):
        self.database = sqlite3.connect(folder.results, timeout=60)
        self.database.executescript(SCHEMA)
        with self.database:
            # Each time, since the folder may have moved.
            for number, cell in enumerate(folder.tasks["cells"]):
                if cell["kind"] == shards.KIND:
                    command = [shards.command_line(folder.kit, cell, folder.tasks["seeds"][1])]
                else:
                    command = [shlex.join(worker.words(cell, folder.kit)),
                               *worker.seed_words(cell, "{seed}")]
                self.database.execute("REPLACE INTO cells VALUES (?, ?, ?, ?, ?)", (
                    number, cell["experiment"], cell["topology"], json.dumps(cell["variables"]),
                    " ".join(command)))
            # It may have been the machines' fault: who goes on gives these seeds another chance.
            self._forget("abandoned")

    def _forget(self, verdict):
        self.database.execute("DELETE FROM runs WHERE cause IS NOT NULL AND verdict = ?", (verdict,))
        self.database.execute(
            "DELETE FROM examples WHERE NOT EXISTS "
            "(SELECT 1 FROM runs WHERE cell = examples.cell AND seed = examples.seed)")

    def _one(self, query, *values):
        return self.database.execute(query, values).fetchone()

    def add(self, cell, host, row):
        """A seed that is there already is an error."""
        figures = row.get("figures") and json.dumps(row["figures"], separators=(",", ":"))
        self.database.execute("INSERT INTO runs VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)", (
            cell, row["seed"], row["verdict"], row["cause"], row["detail"], row.get("seconds"),
            host, row.get("trace"), figures or None))

    def gaps(self, cell, first, last):
        """The ranges of seeds that have no row."""
        for seed, in self.database.execute(
                "SELECT seed FROM runs WHERE cell = ? ORDER BY seed", (cell,)):
            if seed > first:
                yield first, seed - 1
            first = seed + 1
        if first <= last:
            yield first, last

    def counts(self):
        """For each cell, how many runs had each verdict."""
        counts = collections.defaultdict(collections.Counter)
        for cell, verdict, count in self.database.execute(
                "SELECT cell, verdict, count(*) FROM runs GROUP BY cell, verdict"):
            counts[cell][verdict] = count
        return counts

    def knows(self, cause):
        return bool(self._one("SELECT 1 FROM runs WHERE cause = ?", cause))

    def command(self, cell, seed):
        return self._one("SELECT command FROM results WHERE cell = ? AND seed = ?", cell, seed)[0]

    def lacks_example(self, cause, most):
        return (self._one("SELECT count(*) FROM examples")[0] < most
                and not self._one("SELECT 1 FROM examples WHERE cause = ?", cause))

    def set_example(self, cause, cell, seed, is_due=False, file=None):
        self.database.execute(
            "REPLACE INTO examples VALUES (?, ?, ?, ?, ?)", (cause, cell, seed, is_due, file))

    def examples_due(self):
        return self.database.execute("SELECT cause, cell, seed FROM examples WHERE is_due").fetchall()

    def causes(self, most):
        """How many there are; and the most frequent, each with a run and perhaps its file."""
        told = []
        for cause, count in self.database.execute(
                "SELECT cause, count(*) FROM runs WHERE cause IS NOT NULL GROUP BY cause "
                "ORDER BY 2 DESC, 1 LIMIT ?", (most,)).fetchall():
            cell, seed, file = (
                self._one("SELECT cell, seed, file FROM examples WHERE cause = ?", cause)
                or self._one("SELECT cell, seed, NULL FROM runs WHERE cause = ? "
                             "ORDER BY cell, seed", cause))
            verdict, detail, command = self._one(
                "SELECT verdict, detail, command FROM results WHERE cell = ? AND seed = ?",
                cell, seed)
            told.append({"cause": cause, "runs": count, "verdict": verdict, "cell": cell,
                         "seed": seed, "detail": detail, "repeat": command, "file": file})
        return self._one("SELECT count(DISTINCT cause) FROM runs WHERE cause IS NOT NULL")[0], told

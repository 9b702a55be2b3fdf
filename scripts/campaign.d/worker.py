"""One task, on whichever machine and engine: some seeds of a cell, or the shrinking of one.

Tasks and answers are plain JSON. An answer has `rows` for the first seeds of its task, not always
for all: what is left is the driver's to give out again. This side needs no package.
"""
import functools
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import tempfile
import time

import causes
import kit
from child import Child, Hung
from trouble import CampaignError

DETAIL_MAX = 4000
END_OF_OBJECT = b"\n}\n"
# Whoever sends these is outside: an operator, a scheduler, a kernel that is out of memory.
FROM_OUTSIDE = {-signal.SIGKILL, -signal.SIGTERM, -signal.SIGINT, -signal.SIGHUP}
NOT_UNDERSTOOD = 2
VERDICTS = {"good": "good", "held": "good", "wrong": "wrong", "broken": "wrong"}


class Killed(Exception):
    """Somebody ended the process of a seed, which says nothing of that seed yet."""


def perform(folder, task):
    answer = {"host": socket.gethostname(), "rows": []}
    try:
        work = Work(proved(os.path.abspath(folder), task["kit"]), task)
        if "shrink" in task:
            answer["kept"] = work.shrunk(task["shrink"])
            return answer
        began = time.monotonic()
        rows = work.simulations() if task["cell"]["kind"] == "sim" else work.experiments()
        for row in rows:
            answer["rows"].append(row)
            # Seeds differ a hundredfold: a batch that turns out long is handed back.
            if time.monotonic() - began > task["seconds"]:
                rows.close()
    except Killed:
        answer["isKilled"] = True
    except (CampaignError, OSError) as error:
        answer["refusal"] = str(error)
    return answer


@functools.lru_cache
def proved(path, name):
    """The kit's folder, once it is known to be the driver's and to run here."""
    folder = pathlib.Path(path)
    kit.verify(folder, name)
    started = subprocess.run(
        [folder / "atoll", "version"], env=kit.environment(folder), capture_output=True, text=True)
    if started.returncode in FROM_OUTSIDE:
        raise Killed
    if started.returncode != 0:
        raise CampaignError(f"the binary does not start: {started.stderr.strip()}")
    return folder


def words(cell, folder):
    """The command of a cell but for its seeds, with the kit in that folder."""
    return [str(folder / "atoll"), "sim" if cell["kind"] == "sim" else "run",
            *([str(folder / cell["file"])] if cell["file"] else []), *cell["options"]]


def seed_words(cell, seed):
    """Real runs have no seeds: they are only counted."""
    return {"sim": ["--seed", str(seed)], "run": ["--seeds", str(seed)], "real": []}[cell["kind"]]


def outcome(verdict, cause=None, detail=None, **more):
    return {"verdict": verdict, "cause": cause, "detail": detail and detail[:DETAIL_MAX], **more}


def figures_of(report, kind=None):
    """What an experiment measured, by name; one on both kinds of table has each twice."""
    figures = {" ".join(filter(None, [kind, figure["name"], figure["scope"]])): figure["value"]
               for figure in report.get("figures") or [] if figure["value"] is not None}
    for one in report.get("kinds") or []:
        figures.update(figures_of(one, one["consistency"]["kind"]))
    return figures


class Work:
    def __init__(self, folder, task):
        self.folder, self.task, self.cell = folder, task, task["cell"]
        self.environment = kit.environment(folder)

    def simulations(self):
        """A row for each seed, all from one process, until one of them takes that with it."""
        first, last = self.task["first"], self.task["last"]
        command = [*words(self.cell, self.folder), "--seeds", f"{first}..{last}", "--json",
                   "--keep-going"]
        with Child(command, self.environment) as child:
            for seed in range(first, last + 1):
                began = time.monotonic()
                try:
                    record = child.read_through(END_OF_OBJECT, self.task["timeout"])
                    row = self.judged(seed, json.loads(record)) if record else self.ended(child)
                except Hung:
                    record, row = None, self.hung()
                yield {"seed": seed, "seconds": time.monotonic() - began, **row}
                if not record:
                    return

    @staticmethod
    def judged(seed, run):
        if run.pop("seed") != seed:
            raise CampaignError(f"atoll sim did not tell of seed {seed} in its turn")
        verdict, failures = VERDICTS.get(run.pop("verdict"), "undecided"), run.pop("failures")
        cause = "a check could not decide" if verdict == "undecided" else None
        return outcome(
            verdict, causes.of_failure(failures[0]) if failures else cause,
            "\n".join(failures) or None, trace=run.pop("traceHash"), figures=run)

    def hung(self):
        return outcome("hung", "it does not end", f"no verdict within {self.task['timeout']} s")

    @staticmethod
    def ended(child):
        """Of a process that ended without a verdict."""
        if child.status in FROM_OUTSIDE:
            raise Killed
        if child.status == NOT_UNDERSTOOD:
            raise CampaignError(child.complaints)
        return outcome("crashed", causes.of_crash(child.status, child.complaints), child.complaints)

    def experiments(self):
        """A row for each seed, each from a process and a directory of its own."""
        for seed in range(self.task["first"], self.task["last"] + 1):
            began = time.monotonic()
            with tempfile.TemporaryDirectory(prefix="atoll-campaign-") as scratch:
                row = self.experiment(seed, pathlib.Path(scratch))
            yield {"seed": seed, "seconds": time.monotonic() - began, **row}

    def experiment(self, seed, scratch):
        # Programs begin in the folder of their file, and may write there.
        files = pathlib.Path(*pathlib.Path(self.cell["file"]).parts[:2])
        shutil.copytree(self.folder / files, scratch / files)
        command = [self.folder / "atoll", *words(self.cell, scratch)[1:],
                   *seed_words(self.cell, seed), "--json"]
        with Child(command, dict(self.environment, ATOLL_DIR=str(scratch)), scratch) as child:
            if not child.finish(self.task["timeout"]):
                return self.hung()
        if child.unread.endswith(END_OF_OBJECT):
            return self.reported(json.loads(child.unread), seed, scratch / "runs")
        if child.status == NOT_UNDERSTOOD:
            last = child.complaints.rpartition("atoll: ")[2]
            if "the cluster itself went wrong" in last:
                return outcome("wrong", causes.of_failure(last), child.complaints)
            # It was understood, and its cluster did not start or did not last.
            if self.cell["kind"] == "real" and (scratch / "runs").exists():
                return outcome("undecided", causes.of_failure(last), child.complaints)
        return self.ended(child)

    def reported(self, report, seed, runs):
        if report.get("isInterrupted"):
            raise Killed
        figures = figures_of(report)
        verdict = VERDICTS.get(report["verdict"], "undecided")
        if verdict == "good":
            return outcome(verdict, figures=figures)
        # `atoll run` has shrunk a seed by itself; of a real run its report is all that lasts.
        name = "report.html" if self.cell["kind"] == "real" else f"seed-{seed}.json"
        kept = {path.suffix: path.read_text() for path in sorted(runs.glob(f"*/{name}"))[:1]}
        return outcome(verdict, causes.of_report(report), report["reason"], figures=figures,
                       kept=kept)

    def shrunk(self, seed):
        """The smallest scenario found in time and its story, by suffix; none that does not fail."""
        command = [*words(self.cell, self.folder), "--seed", str(seed), "--shrink", "--output",
                   "small.json"]
        with tempfile.TemporaryDirectory(prefix="atoll-campaign-") as scratch:
            with Child(command, self.environment, scratch) as search:
                if search.finish(self.task["seconds"]) and search.status in FROM_OUTSIDE:
                    raise Killed
            small = pathlib.Path(scratch, "small.json")
            if not small.exists():
                return {}
            with Child([command[0], "sim", "--replay", small], self.environment) as replay:
                if not replay.finish(self.task["timeout"]) or replay.status in (0, NOT_UNDERSTOOD):
                    return {}
            # The story ends with commands, which name a file that is about to go.
            story = search.unread.decode(errors="replace").partition("\n  replay: ")[0]
            return {".json": small.read_text(), ".txt": story}

"""Seeds an hour of `scripts/campaign` on a Ray of its own, beside `atoll sim --jobs`."""
import contextlib
import ctypes
import json
import os
import pathlib
import re
import resource
import sqlite3
import subprocess
import tempfile
import time

from cluster import BenchError
from figures import Targets, median, table, text

SCRIPTS = pathlib.Path(__file__).resolve().parents[1]
WORKERS = [1, 2]
# Seeds much shorter than the usual ones, so that the last of them does not decide.
SEEDS = ["--for", "5s", "--shape", "2x3", "--rate", "100"]
PR_SET_CHILD_SUBREAPER = 36


def used():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def measured(words):
    """What it printed, its seconds, and those of the processor for all that it started."""
    prctl = ctypes.CDLL(None).prctl
    # Ray does not wait for all its processes; this way they are counted all the same.
    prctl(PR_SET_CHILD_SUBREAPER, 1)
    before, began = used(), time.monotonic()
    done = subprocess.run(list(map(str, words)), capture_output=True, text=True)
    seconds = time.monotonic() - began
    with contextlib.suppress(ChildProcessError):
        while True:
            os.wait()
    prctl(PR_SET_CHILD_SUBREAPER, 0)
    if done.returncode != 0:
        raise BenchError(f"{words[0]} ended with {done.returncode}: {done.stderr}{done.stdout[-2000:]}")
    return done.stdout, seconds, used() - before


def plain(binary, seeds, workers):
    output, seconds, processor = measured(
        [binary, "sim", "--seeds", f"1..{seeds}", "--jobs", workers, "--json", *SEEDS])
    simulating = sum(map(int, re.findall(r'"processorNanoseconds": (\d+)', output))) / 1e9
    return {"seconds": seconds, "working": seconds, "processor": processor, "simulating": simulating}


def on_ray(binary, seeds, workers):
    with tempfile.TemporaryDirectory(prefix="atoll-bench-") as folder:
        output, seconds, processor = measured(
            [SCRIPTS / "campaign", "--binary", binary, "--seeds", f"1..{seeds}", "--address", "local",
             "--workers", workers, "--output", folder, "--json", "--", *SEEDS])
        told = json.loads(output)
        with contextlib.closing(sqlite3.connect(told["results"])) as results:
            simulating, = results.execute(
                "SELECT sum(figures ->> 'processorNanoseconds') / 1e9 FROM results").fetchone()
    return {"seconds": seconds, "working": told["sitting"]["seconds"], "processor": processor,
            "simulating": simulating}


def percent_more(ours, theirs, start, figure):
    """How much more of it a second of simulating takes, once the campaign has started.

    The same seeds take a few percent more or less each time: by their own time that cancels out.
    """
    steady = (ours[figure] - start[figure]) / (ours["simulating"] - start["simulating"])
    return (steady / (theirs[figure] / theirs["simulating"]) - 1) * 100


def run(settings):
    started = time.monotonic()
    subprocess.run([SCRIPTS / "prepare", "campaign"], check=True)
    targets, results, rows = Targets(), {}, []
    pace = plain(settings.binary, 10, 1)["simulating"] / 10
    for workers in WORKERS:
        seeds = max(4 * workers, round(settings.seconds * workers / pace))
        settings.progress(f"campaign: {seeds} seeds, {workers} at a time")
        # A seed for each worker: all that a campaign costs only once.
        start = on_ray(settings.binary, workers, workers)
        pairs = [(on_ray(settings.binary, seeds, workers), plain(settings.binary, seeds, workers))
                 for _ in range(settings.rounds)]
        one = results[f"{workers} workers"] = {
            "seeds": seeds, "start": start, "pairs": pairs,
            "anHour": median([seeds / ours["working"] * 3600 for ours, _ in pairs]),
            "plainAnHour": median([seeds / theirs["working"] * 3600 for _, theirs in pairs]),
            "timePercent": median([percent_more(*pair, start, "working") for pair in pairs]),
            "processorPercent": median([percent_more(*pair, start, "processor") for pair in pairs])}
        rows.append([workers, text(one["plainAnHour"], "", 0), text(one["anHour"], "", 0),
                     text(one["timePercent"], "%"), text(one["processorPercent"], "%"),
                     text(start["seconds"], "s"), text(start["processor"], "s")])
        for name, key in (("time", "timePercent"), ("processor time", "processorPercent")):
            targets.at_most(f"campaign: {name} over plain processes, {workers} at a time", one[key], 3, "%")
    print(table(["workers", "plain, seeds/h", "campaign, seeds/h", "more time", "more processor",
                 "start and end", "their processor"], rows))
    return results, targets, time.monotonic() - started

"""Seeds an hour of `scripts/campaign` on a Ray of its own, beside `atoll sim --jobs`."""
import collections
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
    """Seconds of the processor for all that this program has started, ended or not."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    children, ticks = collections.defaultdict(list), {}
    for file in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            fields = file.read_text().rpartition(")")[2].split()
            children[int(fields[1])].append(int(file.parent.name))
            ticks[int(file.parent.name)] = sum(map(int, fields[11:15]))
    family = children[os.getpid()]
    for pid in family:
        family += children[pid]
    return usage.ru_utime + usage.ru_stime + sum(map(ticks.get, family)) / os.sysconf("SC_CLK_TCK")


def measured(words, is_started=None):
    """What it printed; and its times, before and after the line of its log that `is_started`."""
    prctl = ctypes.CDLL(None).prctl
    # Ray does not wait for its processes; this way they are counted all the same.
    prctl(PR_SET_CHILD_SUBREAPER, 1)
    first = start = time.monotonic(), used()
    with tempfile.TemporaryFile("w+") as output:
        with subprocess.Popen(
                list(map(str, words)), stdout=output, stderr=subprocess.PIPE, text=True) as process:
            said = ""
            for line in process.stderr:
                said += line
                if is_started and is_started(line):
                    start = time.monotonic(), used()
        seconds = time.monotonic() - start[0]
        with contextlib.suppress(ChildProcessError):
            while True:
                os.wait()
        prctl(PR_SET_CHILD_SUBREAPER, 0)
        output.seek(0)
        printed = output.read()
    if process.returncode != 0:
        raise BenchError(f"{words[0]} ended with {process.returncode}: {said}{printed[-2000:]}")
    return printed, {"seconds": seconds, "processor": used() - start[1],
                     "startSeconds": start[0] - first[0], "startProcessor": start[1] - first[1]}


def plain(binary, seeds, workers):
    output, times = measured(
        [binary, "sim", "--seeds", f"1..{seeds}", "--jobs", workers, "--json", *SEEDS])
    simulating = sum(map(int, re.findall(r'"processorNanoseconds": (\d+)', output))) / 1e9
    return {**times, "simulating": simulating}


def on_ray(binary, seeds, workers):
    with tempfile.TemporaryDirectory(prefix="atoll-bench-") as folder:
        output, times = measured(
            [SCRIPTS / "campaign", "--binary", binary, "--seeds", f"1..{seeds}", "--address", "local",
             "--workers", workers, "--output", folder, "--json", "--", *SEEDS],
            is_started=lambda line: line.startswith("on a Ray"))
        told = json.loads(output)
        with contextlib.closing(sqlite3.connect(told["results"])) as results:
            simulating, = results.execute(
                "SELECT sum(figures ->> 'processorNanoseconds') / 1e9 FROM results").fetchone()
    return {**times, "simulating": simulating}


def percent_more(ours, theirs, figure):
    """How much more of it a second of simulating takes, once Ray has started.

    The same seeds take some percent more or less each time: by their own time that cancels out.
    """
    return (ours[figure] / ours["simulating"] / (theirs[figure] / theirs["simulating"]) - 1) * 100


def run(settings):
    started = time.monotonic()
    subprocess.run([SCRIPTS / "prepare", "campaign"], check=True)
    targets, results, rows = Targets(), {}, []
    pace = plain(settings.binary, 10, 1)["simulating"] / 10
    for workers in WORKERS:
        seeds = max(4 * workers, round(settings.seconds * workers / pace))
        settings.progress(f"campaign: {seeds} seeds, {workers} at a time")
        pairs = [(on_ray(settings.binary, seeds, workers), plain(settings.binary, seeds, workers))
                 for _ in range(settings.rounds)]
        # A worker that Ray ends without waiting for it takes its processor time along.
        counted = [pair for pair in pairs if pair[0]["processor"] >= pair[0]["simulating"]]
        if not counted:
            raise BenchError("the processor time of Ray's workers was lost in every round: add --rounds")
        one = results[f"{workers} workers"] = {
            "seeds": seeds, "pairs": pairs,
            "anHour": median([seeds / ours["seconds"] * 3600 for ours, _ in pairs]),
            "plainAnHour": median([seeds / theirs["seconds"] * 3600 for _, theirs in pairs]),
            "timePercent": median([percent_more(*pair, "seconds") for pair in pairs]),
            "processorPercent": median([percent_more(*pair, "processor") for pair in counted])}
        rows.append([workers, text(one["plainAnHour"], "", 0), text(one["anHour"], "", 0),
                     text(one["timePercent"], "%"), text(one["processorPercent"], "%"),
                     *(text(median([ours[key] for ours, _ in pairs]), "s")
                       for key in ("startSeconds", "startProcessor"))])
        for name, key in (("time", "timePercent"), ("processor time", "processorPercent")):
            targets.at_most(f"campaign: {name} over plain processes, {workers} at a time", one[key], 3, "%")
    print(table(["workers", "plain, seeds/h", "campaign, seeds/h", "more time", "more processor",
                 "start", "its processor"], rows))
    return results, targets, time.monotonic() - started

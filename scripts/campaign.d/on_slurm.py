"""Slurm as an engine: one array, whose elements take the same tasks as Ray's workers do.

A job for each batch would be a million jobs, and a fixed share for each element would wait for the
one that never starts.
"""
import contextlib
import json
import os
import pathlib
import shlex
import shutil
import subprocess
import tempfile
import time

from janitor import REMOVE, at_the_end
from spool import DRIVER, PULSE_SECONDS, Pulse, Pulses, put
from trouble import CampaignError

PATIENCE_SECONDS = 20
QUEUE_SECONDS = 10
SCRIPT = """#!/bin/sh
#SBATCH --job-name=atoll-campaign
#SBATCH --array=1-{workers}
#SBATCH --cpus-per-task={cpus}
#SBATCH --output=%A_%a.log
exec python3 -B {pilot} {spool}
"""


@contextlib.contextmanager
def engine(folder, workers, cpus):
    if not shutil.which("sbatch"):
        raise CampaignError("--slurm: there is no sbatch on the PATH")
    home = folder.path / "slurm"
    home.mkdir(exist_ok=True)
    # A new one each time: elements of an earlier array must find nothing.
    spool = pathlib.Path(tempfile.mkdtemp(prefix="spool-", dir=home))
    with at_the_end(REMOVE, spool):
        for name in ("todo", "taken", "done", "alive"):
            (spool / name).mkdir()
        pulse = Pulse(spool, DRIVER)
        (home / "array.sbatch").write_text(SCRIPT.format(
            workers=workers, cpus=cpus, pilot=shlex.quote(str(folder.kit / "pilot.py")),
            spool=shlex.quote(str(spool))))
        submitted = subprocess.run(
            ["sbatch", "--parsable", "array.sbatch"], cwd=home, capture_output=True, text=True)
        if submitted.returncode != 0:
            raise CampaignError(submitted.stderr.strip())
        job = submitted.stdout.strip().partition(";")[0]
        with at_the_end('scancel "$1"', job):
            yield Engine(spool, pulse, job)


class Engine:
    def __init__(self, spool, pulse, job):
        self.spool, self.pulse, self.job = spool, pulse, job
        self.where = f"Slurm, as job {job}"
        self.pulses = Pulses(spool, PATIENCE_SECONDS)
        self.pilots = set()
        self.beaten_at = self.asked_at = time.monotonic()

    def width(self):
        return len(self.pilots)

    def send(self, ticket, task):
        put(self.spool / "todo" / str(ticket), task)

    def receive(self, seconds):
        if not os.listdir(self.spool / "done"):
            time.sleep(seconds / 5)
        # In this order: a pilot has a pulse before it takes a task, and answers before it goes.
        taken = os.listdir(self.spool / "taken")
        self.pilots = self.pulses.alive() - {DRIVER}
        answers = []
        for file in (self.spool / "done").iterdir():
            answers.append((int(file.name), json.loads(file.read_text())))
            file.unlink()
        for name in taken:
            ticket, pilot = name.split(".")
            if pilot in self.pulses.seen and pilot not in self.pilots:
                answers.append((int(ticket), None))
                (self.spool / "taken" / name).unlink(missing_ok=True)
        if time.monotonic() - self.beaten_at > PULSE_SECONDS:
            self.beaten_at = time.monotonic()
            self.pulse.beat()
        if not self.pilots and not answers:
            self._check_the_queue()
        return answers

    def _check_the_queue(self):
        if time.monotonic() - self.asked_at < QUEUE_SECONDS:
            return
        self.asked_at = time.monotonic()
        listed = subprocess.run(
            ["squeue", "--noheader", "--jobs", self.job], capture_output=True, text=True)
        # A controller that does not answer may come back; one that has forgotten the job says so.
        if not listed.stdout.strip() and (listed.returncode == 0 or "Invalid job" in listed.stderr):
            raise CampaignError(
                f"all elements of job {self.job} have ended; their logs: {self.spool.parent}")

    def withdraw(self, ticket):
        (self.spool / "todo" / str(ticket)).unlink(missing_ok=True)

"""Runs the set of `atoll run --ray` as a campaign: each run is a cell with one seed.

Atoll sends lines of JSON on a socket: the settings, then batches of runs. It receives progress
and an event for each run. Atoll stores the results, so this campaign keeps no folder.
"""

# mypy: allow-untyped-calls
from __future__ import annotations

import contextlib
import json
import math
import os
import select
import shutil
import socket
import tempfile
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import on_ray
import set_task
from driver import TASKS_A_WORKER, Driver
from janitor import REMOVE, at_the_end
from kit import Kit
from results import Results
from schedule import LOSSES_MAX
from set_files import Application

DESCRIPTOR = 3


class Channel:
    """The connection to Atoll, which is also the driver's progress display."""

    def __init__(self) -> None:
        self.socket = socket.socket(fileno=DESCRIPTOR)
        self.socket.setblocking(True)
        self.lines = self.socket.makefile("rb")

    def receive(self) -> Any:
        """Returns the next message, or None at the end of the set."""
        return json.loads(self.lines.readline() or "null")

    def is_closed(self) -> bool:
        """Atoll sends nothing during a batch, so a readable socket is a closed one."""
        return bool(select.select([self.socket], [], [], 0)[0])

    def send(self, **event: Any) -> None:
        line = json.dumps(event, ensure_ascii=False).encode(errors="replace")
        with contextlib.suppress(BrokenPipeError):
            self.socket.sendall(line + b"\n")

    def say(self, text: str) -> None:
        self.send(log=text)

    def show(self, _counts: object, _total: int, width: int) -> None:
        self.send(jobs=width)


class SetDriver(Driver):
    """Drives one batch, and passes each result to Atoll."""

    def __init__(
        self, runs: list[dict[str, Any]], jobs: int | None, kit: str, channel: Channel
    ) -> None:
        blank: dict[str, Any] = {"topology": None, "variables": {}, "file": None, "options": []}
        cells = [{**blank, "kind": "real", "experiment": run["key"], "run": run} for run in runs]
        tasks = {"kit": kit, "seeds": [1, 1], "cells": cells}
        folder = SimpleNamespace(tasks=tasks, kit=Path(), results=":memory:")
        timeout = max(run["timeoutSeconds"] for run in runs)
        limits = SimpleNamespace(timeout=timeout, shrink_for=0)
        super().__init__(folder, Results(folder), limits, channel)
        self.runs, self.jobs, self.channel = runs, jobs or math.inf, channel
        self.repeated: set[int] = set()

    def _send(self, engine: on_ray.Engine, width: int) -> None:
        # Ray starts every task for which it has room, so --jobs limits those that are sent.
        super()._send(engine, min(width, self.jobs / TASKS_A_WORKER))
        spans = [span for span, _ in self.sent.values()]
        self.repeated.update(span.cell for span in spans if span.losses)
        self.channel.send(running=[self.runs[span.cell]["key"] for span in spans[:width]])

    def _take_row(self, cell: int, host: str, row: dict[str, Any]) -> None:
        key, directory = self.runs[cell]["key"], Path(self.runs[cell]["directory"])
        shutil.rmtree(directory, ignore_errors=True)
        if row.get("verdict") == "abandoned":
            problem = f"abandoned: the run or its worker was killed {LOSSES_MAX} times"
            self.channel.send(key=key, problem=f"{problem}; check the workers' memory")
            return
        # Atoll writes the output itself, without the values that it withholds.
        output = set_task.decode(row["files"].pop("output.log")).decode(errors="replace")
        directory.mkdir(mode=0o700, parents=True, exist_ok=True)
        set_task.write_files(row["files"], directory)
        notes = []
        if cell in self.repeated:
            notes.append(f"{key} was repeated, because it or its worker was killed.")
        if row["omitted"]:
            notes.append(
                f"{key} exceeded {set_task.RESULT_BYTES_MAX >> 20} MiB or "
                f"{set_task.RESULT_FILES_MAX:,} files; not brought back: {row['omitted']:,}."
            )
        problem = row["problem"] and f"{row['problem']} (on {host}); see {directory}/output.log"
        self.channel.send(
            key=key, status=row["status"], problem=problem, notes=notes, output=output
        )


def serve(binary: Path, cpus: int) -> None:
    """Runs batches on one Ray connection until Atoll closes the socket."""
    channel = Channel()
    settings, batch = channel.receive(), channel.receive()
    if not batch:
        return
    address, _ = on_ray.running(settings["address"])
    application = Application(settings, [run["arguments"] for run in batch["runs"]])
    channel.say(application.describe())
    kit = Kit(binary, {set_task.ARCHIVE: application.archive()})
    folder = SimpleNamespace(kit=Path(tempfile.mkdtemp(prefix="kit-", dir=settings["directory"])))
    # A private Ray starts a process for each of its processors.
    jobs = settings.get("jobs")
    workers = min(jobs, 2 * len(os.sched_getaffinity(0))) if jobs and not address else None
    with at_the_end(REMOVE, folder.kit):
        kit.write(folder.kit)
        with on_ray.engine(folder, address or settings["address"], workers, cpus) as engine:
            remark = "; programs get the workers' environment variables" if address else ""
            where = engine.where.replace("--address", "--ray")
            channel.say(f"on {where}, with room for {engine.width()} at a time{remark}")
            if engine.width() > engine.slots:
                channel.say(f"waiting for a node with {cpus} processors, which each run needs")
            while batch:
                runs = [application.place(run) for run in batch["runs"]]
                SetDriver(runs, batch.get("jobs"), kit.name, channel).run(engine, channel.is_closed)
                batch = channel.receive()

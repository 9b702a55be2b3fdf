"""Runs the commands of a test tier, and records the time and the result of each."""

from __future__ import annotations

import os
import re
import subprocess
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from enum import Enum
from pathlib import Path

import time_limit

ROOT = Path(__file__).resolve().parents[2]
LOGS = ROOT / ".build" / "test-logs"
LOG_LINES_SHOWN = 120


class StepFailed(Exception):
    """A command failed, so the steps that depend on it cannot run."""


class StepUnfinished(StepFailed):
    """A command was stopped at the deadline, before any of its tests had failed."""


class Result(Enum):
    """The values are the suffixes in the table of steps."""

    PASSED = ""
    FAILED = ": FAILED"
    UNFINISHED = ": UNFINISHED"


@dataclass(frozen=True)
class Step:
    name: str
    # Seconds from the start of the tier.
    start: float
    seconds: float
    # Includes the descendants that the command waited for.
    cpu_seconds: float
    result: Result


def clock(seconds: float) -> str:
    return "{}:{:02}".format(*divmod(round(seconds), 60))


def failure_text(log: Path) -> str:
    """Returns the end of a log, without Swift Testing's lines about tests that passed."""
    lines = log.read_text(errors="replace").splitlines()
    kept = [line for line in lines if not line.startswith(("◇", "✔"))]
    return "\n".join([*kept[-LOG_LINES_SHOWN:], f"The whole log: {log}"])


class Steps:
    def __init__(self) -> None:
        self.began = time.monotonic()
        self.finished: list[Step] = []
        self.is_interrupted = False
        # The value of time.monotonic() at which running commands are stopped.
        self.deadline: float | None = None

    @property
    def has_failed(self) -> bool:
        return any(step.result is Result.FAILED for step in self.finished)

    def run(
        self,
        name: str,
        command: Sequence[str | Path],
        variables: Mapping[str, str] | None = None,
        *,
        is_shown: bool = False,
    ) -> str:
        """Runs a command. Returns its output, or prints it as it arrives if `is_shown` is set."""
        if self.is_interrupted:
            raise StepFailed(name)
        LOGS.mkdir(parents=True, exist_ok=True)
        log = LOGS / (re.sub(r"\W+", "-", name) + ".log")
        start = time.monotonic()
        print(f"[{clock(start - self.began)}] {name}", flush=True)
        if self.deadline is not None:
            limit = [time_limit.__file__, str(self.deadline - start), str(log)]
            command = [sys.executable, *limit, *command]
            variables = {**(variables or {}), "ATOLL_TEST_FAILURE_LOG": str(log)}
        with log.open("w") as file:
            # The kernel stops the command if this process is killed.
            process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "TERM", *command],
                cwd=ROOT,
                env={**os.environ, **(variables or {})},
                stdout=None if is_shown else file,
                stderr=None if is_shown else file,
            )
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        seconds, cpu_seconds = time.monotonic() - start, usage.ru_utime + usage.ru_stime
        result = Result.PASSED if status == 0 else Result.FAILED
        if self.deadline is not None and process.returncode == time_limit.UNFINISHED:
            result = Result.UNFINISHED
        self.finished.append(Step(name, start - self.began, seconds, cpu_seconds, result))
        if result is Result.UNFINISHED:
            raise StepUnfinished(name)
        if result is Result.FAILED:
            if (not is_shown or log.stat().st_size) and not self.is_interrupted:
                print(f"\nFAILED: {name}\n{failure_text(log)}", flush=True)
            raise StepFailed(name)
        return log.read_text(errors="replace")

    def together(self, *tasks: Callable[[], object]) -> None:
        """Runs tasks at the same time. All of them finish, even if one fails."""
        with ThreadPoolExecutor(len(tasks)) as pool:
            try:
                futures = [pool.submit(task) for task in tasks]
                for future in futures:
                    future.exception()
            except KeyboardInterrupt:
                self.is_interrupted = True
                raise
        # A failure takes precedence over an unfinished task.
        futures.sort(key=lambda future: isinstance(future.exception(), StepUnfinished))
        for future in futures:
            future.result()

    def table(self) -> str:
        rows = [f"{'start':>6} {'time':>6} {'CPU':>6}  step"]
        for step in sorted(self.finished, key=lambda step: step.start):
            times = (f"{clock(value):>6}" for value in (step.start, step.seconds, step.cpu_seconds))
            rows.append(f"{' '.join(times)}  {step.name}{step.result.value}")
        return "\n".join(rows)

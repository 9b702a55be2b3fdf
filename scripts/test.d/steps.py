"""Runs the commands of a test tier, and records the time and the result of each."""

from __future__ import annotations

import contextlib
import os
import re
import signal
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LOGS = ROOT / ".build" / "test-logs"
LOG_LINES_SHOWN = 120
# Linux shares the processors among sessions first, and each cluster has one. So a command yields
# to the clusters only through the niceness of its session, which a kernel may lack. A niceness of
# 10 still leaves it a tenth of a share, so that its own timeouts do not expire.
IN_BACKGROUND = ["sh", "-c", 'echo 10 2>/dev/null >/proc/self/autogroup; exec nice "$@"', "sh"]


class StepFailed(Exception):
    """A command failed, so the steps that depend on it cannot run."""


@dataclass(frozen=True)
class Step:
    name: str
    # Seconds from the start of the tier.
    start: float
    seconds: float
    # Includes the descendants that the command waited for.
    cpu_seconds: float
    has_passed: bool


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
        self.background: set[int] = set()

    @property
    def has_failed(self) -> bool:
        return not all(step.has_passed for step in self.finished)

    def run(
        self,
        name: str,
        command: Sequence[str | Path],
        variables: Mapping[str, str] | None = None,
        *,
        is_shown: bool = False,
        is_background: bool = False,
    ) -> None:
        """Runs a command. Its output goes to a log, or to the terminal if `is_shown` is set."""
        if self.is_interrupted:
            raise StepFailed(name)
        LOGS.mkdir(parents=True, exist_ok=True)
        log = LOGS / (re.sub(r"\W+", "-", name) + ".log")
        start = time.monotonic()
        # One write keeps the lines of concurrent steps apart.
        print(f"[{clock(start - self.began)}] {name}\n", end="", flush=True)
        priority = IN_BACKGROUND if is_background else []
        with log.open("w") as file:
            # The kernel stops the command if this process is killed.
            process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "TERM", *priority, *command],
                cwd=ROOT,
                env={**os.environ, **(variables or {})},
                stdout=None if is_shown else file,
                stderr=None if is_shown else file,
                start_new_session=is_background,
            )
        if is_background:
            self.background.add(process.pid)
        _, status, usage = os.wait4(process.pid, 0)
        self.background.discard(process.pid)
        process.returncode = os.waitstatus_to_exitcode(status)
        seconds, cpu_seconds = time.monotonic() - start, usage.ru_utime + usage.ru_stime
        self.finished.append(Step(name, start - self.began, seconds, cpu_seconds, status == 0))
        if status != 0:
            if not is_shown and not self.is_interrupted:
                print(f"\nFAILED: {name}\n{failure_text(log)}", flush=True)
            raise StepFailed(name)
        if is_background and (lines := log.read_text(errors="replace").splitlines()):
            print(f"\n{name}: {lines[-1]}", flush=True)

    def in_turn(self, *tasks: Callable[[], object]) -> None:
        """Runs tasks one after the other. All of them run, even if one fails."""
        failures = []
        for task in tasks:
            try:
                task()
            except StepFailed as failure:
                failures.append(failure)
        if failures:
            raise failures[0]

    def together(self, *tasks: Callable[[], object]) -> None:
        """Runs tasks at the same time. All of them finish, even if one fails."""
        with ThreadPoolExecutor(len(tasks)) as pool:
            try:
                futures = [pool.submit(task) for task in tasks]
                for future in futures:
                    future.exception()
            except KeyboardInterrupt:
                self.interrupt()
                raise
        for future in futures:
            future.result()

    def interrupt(self) -> None:
        """Passes Ctrl-C on to the commands in the background, which have no terminal."""
        self.is_interrupted = True
        for group in list(self.background):
            with contextlib.suppress(ProcessLookupError):
                os.killpg(group, signal.SIGINT)

    def table(self) -> str:
        rows = [f"{'start':>6} {'time':>6} {'CPU':>6}  step"]
        for step in sorted(self.finished, key=lambda step: step.start):
            times = (f"{clock(value):>6}" for value in (step.start, step.seconds, step.cpu_seconds))
            result = "" if step.has_passed else ": FAILED"
            rows.append(f"{' '.join(times)}  {step.name}{result}")
        return "\n".join(rows)

"""The test tiers. scripts/test has the usage."""

from __future__ import annotations

import argparse
import contextlib
import fcntl
import os
import shlex
import signal
import sys
import time
from collections.abc import Callable, Sequence
from functools import partial

import groups
import progress
import recent
from groups import Group, UsageError
from steps import ROOT, StepFailed, Steps, clock
from swift import SwiftTests

# Most SDK tests wait for timeouts or replication, so there are more workers than cores.
WORKERS = 4
# More than two unoptimized clusters on two cores make requests time out.
UNOPTIMIZED_WORKERS = 2

LEFT_OUT_OF_QUICK = """\
The quick tier covers the core of the database, and one cluster, experiment and demo.
'scripts/test ci' adds the other features. 'scripts/test groups' lists the slow groups."""


class Tiers:
    def __init__(self, is_optimized: bool) -> None:
        self.is_optimized = is_optimized
        self.steps = Steps()
        self.swift = SwiftTests(self.steps, is_optimized)
        self.group_report = ""
        self.groups_without_result = 0

    def build(self) -> None:
        command = ["scripts/build"] + ([] if self.is_optimized else ["--quick"])
        self.steps.run("build atoll", command, is_shown=True)

    def install(self, what: str) -> None:
        # scripts/prepare uses sudo only on a terminal.
        name = f"install the packages for '{what}'"
        self.steps.run(name, ["scripts/prepare", what], is_shown=True)

    def pytest(
        self,
        name: str,
        arguments: Sequence[str],
        environment: str = ".venv",
    ) -> None:
        workers = WORKERS if self.is_optimized else UNOPTIMIZED_WORKERS
        search_path = [str(ROOT / "Tests" / "Tiers"), os.environ.get("PYTHONPATH", "")]
        # SwiftPM replaces the folder's symbolic link after it builds the Swift tests.
        binary = self.swift.folder.resolve() / "atoll"
        variables = {
            "PYTHONPATH": os.pathsep.join(filter(None, search_path)),
            "ATOLL_BINARY": os.environ.get("ATOLL_BINARY") or str(binary),
        }
        if not self.is_optimized:
            variables["ATOLL_QUICK"] = "1"
        command = [f"{environment}/bin/python", "-m", "pytest", "Tests/SDK", "-p", "sdk_tiers"]
        command += ["-ra", f"--numprocesses={workers}", "--dist=loadfile", "--no-loadscope-reorder"]
        self.steps.run(name, [*command, *arguments], variables, is_shown=True)

    def quick(self) -> None:
        self.build()
        self.steps.together(self.quick_sdk_tests, self.swift.run_quick)

    def quick_sdk_tests(self) -> None:
        # An environment of its own shows when a quick test needs a package of another tier.
        self.install("quick")
        self.pytest("quick SDK tests", ["--tier=quick"], environment=".venv-quick")

    def rest(self, arguments: Sequence[str] = ()) -> None:
        """Runs what the CI tier adds to the quick tier."""

        def sdk_tests() -> None:
            self.install("ci")
            try:
                self.pytest("SDK tests", ["--tier=rest", *arguments])
            finally:
                # These tests run experiments in real time, which the busier tests would disturb.
                options = ["--tier=always", "--dist=load", "--maxschedchunk=1"]
                self.pytest("core SDK tests", options)

        self.build()
        slow_targets = [target for group in groups.read() for target in group.swift]
        self.steps.together(
            sdk_tests,
            lambda: self.swift.run_rest(slow_targets),
            lambda: self.steps.run("lint", ["nice", "scripts/lint"]),
        )

    def group(self, group: Group) -> None:
        print(f"\nThe slow group {group.name}: {group.about}", flush=True)
        for number, line in enumerate(group.prepare, 1):
            self.steps.run(f"{group.name}: preparation {number}", shlex.split(line))
        if group.sdk or group.swift:
            self.build()
        self.steps.together(
            lambda: self.group_sdk_tests(group) if group.sdk else None,
            lambda: self.swift.run_targets(group.swift) if group.swift else None,
        )
        for line in group.run:
            self.steps.run(f"{group.name}: {line}", shlex.split(line), is_shown=True)

    def group_sdk_tests(self, group: Group) -> None:
        self.install("ci")
        arguments = [f"--slow-group={group.name}", *group.pytest]
        self.pytest(f"{group.name}: SDK tests", arguments)

    def groups(self, selected: Sequence[Group]) -> None:
        for group in selected:
            # The groups are independent, and the table of steps shows a failure.
            with contextlib.suppress(StepFailed):
                self.group(group)

    def recent(self, selected: Sequence[Group], seconds: float) -> None:
        result = recent.run(selected, seconds, self.steps, self.group)
        self.group_report, self.groups_without_result = result

    def full(self, words: Sequence[str]) -> None:
        arguments = [word for word in words if word not in ("--continue", "--skip-quick")]
        if "--continue" not in words:
            progress.reset()
        print("After an interruption, add --continue to skip the parts that passed.", flush=True)
        if "--skip-quick" not in words:
            progress.run_unless_passed("quick", self.quick)
        progress.run_unless_passed("ci", partial(self.rest, arguments), arguments)
        for group in groups.read():
            if not group.is_in_ci_tier:
                with contextlib.suppress(StepFailed):
                    progress.run_unless_passed(group.name, partial(self.group, group))

    def verdict(self) -> str:
        if self.steps.has_failed:
            return "FAILED"
        if count := self.groups_without_result:
            return f"left {count} of its groups without a result, and found no failure"
        return "passed"


def wait_for_other_runs() -> None:
    """Takes a lock until this process exits. Runs in one checkout share builds, logs and ports."""
    if os.environ.get("ATOLL_TESTS_LOCKED") == str(ROOT):
        return
    (ROOT / ".build").mkdir(exist_ok=True)
    lock = os.open(ROOT / ".build" / "test.lock", os.O_CREAT | os.O_WRONLY, 0o644)
    try:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        print("Waiting for another scripts/test in this checkout.", flush=True)
        fcntl.flock(lock, fcntl.LOCK_EX)
    os.environ["ATOLL_TESTS_LOCKED"] = str(ROOT)


def plan_recent(words: list[str]) -> list[Callable[[Tiers], object]]:
    parser = argparse.ArgumentParser(prog="scripts/test recent")
    parser.add_argument("base", nargs="?", help="use the changes since this commit")
    parser.add_argument("--minutes", type=float, default=20, help="the time budget (default: 20)")
    parser.add_argument("--dry-run", action="store_true", help="print the plan and run nothing")
    options = parser.parse_args(words)
    selected, seconds = recent.select(options.base), options.minutes * 60
    if options.dry_run:
        print(recent.preview(selected, seconds))
        return []
    return [lambda tiers: tiers.recent(selected, seconds)]


def plan(command: str, words: list[str]) -> list[Callable[[Tiers], object]]:
    """Returns what a command line runs, in order."""
    quick: list[Callable[[Tiers], object]] = [Tiers.quick]
    if command == "ci" and words[:1] == ["--skip-quick"]:
        quick, words = [], words[1:]
    if command == "quick" and not words:
        return quick
    if command == "quick" and words == ["--sdk-only"]:
        return [Tiers.build, Tiers.quick_sdk_tests]
    if command == "ci" and not words:
        return [*quick, Tiers.rest]
    if command in ("full", "all"):
        return [lambda tiers: tiers.full(words)]
    if command == "recent":
        return plan_recent(words)
    if command == "build" and not words:
        return [Tiers.build, lambda tiers: tiers.install("ci"), lambda tiers: tiers.swift.build()]
    if command == "sdk":
        return [
            Tiers.build,
            lambda tiers: tiers.install("ci"),
            lambda tiers: tiers.pytest("SDK tests", words),
        ]
    if command == "group" and len(words) == 2 and words[0] == "--of":
        selected = [groups.of_commit(words[1])]
    elif command == "group" and words:
        selected = groups.named(words)
    elif command == "changed" and len(words) == 1:
        selected = groups.changed_since(words[0])
        names = ", ".join(group.name for group in selected) or "none"
        print(f"Slow groups that the changes since {words[0]} touch: {names}")
    else:
        raise UsageError(f"cannot understand '{shlex.join([command, *words])}'; try --help")
    return [lambda tiers: tiers.groups(selected)]


def main(command: str = "quick", *words: str) -> int:
    if command == "groups":
        for group in groups.read():
            note = "always in CI" if group.is_in_ci_tier else "" if group.ci else "not in CI"
            notes = "; ".join(filter(None, [f"estimated {group.minutes:g} min", note]))
            print(f"{group.name:18} {group.about} ({notes})")
        return 0
    tasks = plan(command, list(words))
    if not tasks:
        return 0
    wait_for_other_runs()
    # Without bytecode, each of hundreds of Python processes compiles its modules again.
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
    is_forced = os.environ.pop("ATOLL_QUICK", None) is not None
    has_build = (ROOT / ".build" / "release" / "atoll").exists()
    tiers = Tiers(is_optimized=command != "quick" or (has_build and not is_forced))
    with contextlib.suppress(StepFailed):
        for task in tasks:
            task(tiers)
    steps = tiers.steps
    total = clock(time.monotonic() - steps.began)
    parts = [tiers.swift.slowest(), steps.table(), tiers.group_report]
    parts.append(f"'{command}' {tiers.verdict()} in {total}.")
    if command == "quick" and not steps.has_failed:
        parts.append(LEFT_OUT_OF_QUICK)
    print("\n" + "\n\n".join(filter(None, parts)))
    return 1 if steps.has_failed else 0


if __name__ == "__main__":
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    try:
        sys.exit(main(*sys.argv[1:]))
    except UsageError as error:
        print(f"scripts/test: {error}", file=sys.stderr)
        sys.exit(2)
    except KeyboardInterrupt:
        sys.exit(130)

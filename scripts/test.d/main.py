"""The test tiers. scripts/test has the usage, and Tests/README.md says what belongs where."""

from __future__ import annotations

import contextlib
import fcntl
import os
import shlex
import signal
import sys
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from steps import ROOT, StepFailed, Steps, clock
from swift import SwiftTests

# Most SDK tests wait for timeouts or replication, and need a fifth of a core on average. This
# many leave half a core to the steps in the background, which then end at about the same time.
WORKERS = 7
# Browsers, emulators and compilers need about half a core each.
FEW_WORKERS = 4
# More than two unoptimized clusters on two cores make requests time out.
UNOPTIMIZED_WORKERS = 2

IN_CI = "(ci or not release)"
PACKAGE = ROOT / ".build" / "tested-package"

RELEASE_PREPARATIONS = [
    "scripts/prepare test",
    "scripts/prepare-load-tools",
    *(f"scripts/prepare.d/{runtime}" for runtime in ("go", "java", "node", "ruby")),
    "scripts/release --arch aarch64",
]
RELEASE_COMMANDS = [
    "scripts/check-meters check 1 20000",
    "scripts/check-meters check 1 1000 --routed",
    "scripts/check-meters check 1 1000 --all-faults",
    "scripts/check-meters check 1 5000 --answers",
    "scripts/pictures --output .build/pictures",
    "scripts/test sanitizers",
    # A debug build gives the recursive parsers their largest stack frames.
    "scripts/test one PartiQL",
    "scripts/test one Expressions",
    "env ATOLL_QUICK=1 scripts/test",
    "swift build",
    "swift run atoll version",
    "swift test",
    "scripts/container/test",
]

LEFT_OUT_OF_QUICK = """\
The quick tier covers the core of the database, and one cluster, experiment and demo.
'scripts/test ci' tests the other features too."""


def files_with(mark: str) -> list[str]:
    """Returns the SDK test files that use a mark, so that pytest need not import the others."""
    files = sorted((ROOT / "Tests" / "SDK").glob("*/test_*.py"))
    return [str(file) for file in files if f"mark.{mark}" in file.read_text()]


class Tiers:
    def __init__(self, is_optimized: bool) -> None:
        self.is_optimized = is_optimized
        self.steps = Steps()
        self.swift = SwiftTests(self.steps, is_optimized)
        self.binary = Path()

    def build(self) -> None:
        command = ["scripts/build"] + ([] if self.is_optimized else ["--quick"])
        self.steps.run("build atoll", command, is_shown=True)
        # SwiftPM replaces the folder's symbolic link after each later build.
        built = self.swift.folder.resolve() / "atoll"
        self.binary = Path(os.environ.get("ATOLL_BINARY") or built)

    def command(self, line: str) -> None:
        # scripts/prepare uses sudo only on a terminal.
        self.steps.run(line, shlex.split(line), is_shown=True)

    def prepare_sdk_tests(self) -> None:
        self.build()
        self.steps.together(self.install, self.build_meter_check)

    def build_meter_check(self) -> None:
        command = ["scripts/swiftpm", "optimized", "build", "--product", "MeterCheck"]
        self.steps.run("build MeterCheck", command)

    def install(self) -> None:
        self.command("scripts/prepare ci")
        self.command("scripts/prepare.d/lambda")

    def pytest(
        self,
        name: str,
        arguments: Sequence[str],
        workers: int = WORKERS,
        *,
        binary: Path | None = None,
        environment: str = ".venv",
        is_background: bool = False,
    ) -> None:
        variables = {
            "ATOLL_BINARY": str(binary or self.binary),
            "ATOLL_METER_CHECK": str(self.swift.folder.resolve() / "MeterCheck"),
        }
        if not self.is_optimized:
            variables["ATOLL_QUICK"] = "1"
        command = [f"{environment}/bin/python", "-m", "pytest", "-ra", "--strict-markers"]
        command += [f"--numprocesses={workers}", "--dist=loadfile", "--no-loadscope-reorder"]
        self.steps.run(
            name,
            [*command, *arguments],
            variables,
            is_shown=not is_background,
            is_background=is_background,
        )

    def quick(self) -> None:
        self.build()
        self.steps.together(self.quick_sdk_tests, self.swift.run_quick)

    def quick_sdk_tests(self) -> None:
        # An environment of its own shows when a quick test needs a package of another tier.
        self.command("scripts/prepare quick")
        workers = FEW_WORKERS if self.is_optimized else UNOPTIMIZED_WORKERS
        selection = [*files_with("quick"), "-m", "quick"]
        self.pytest("quick SDK tests", selection, workers, environment=".venv-quick")

    def ci(self) -> None:
        """Overlaps the tests that wait with those that compute, which run in the background."""
        self.build()
        with ThreadPoolExecutor(1) as pool:
            installation = pool.submit(self.install)

            def once_installed(*tasks: Callable[[], object]) -> None:
                installation.result()
                self.steps.in_turn(*tasks)

            def swift_tests() -> None:
                self.swift.build()
                # SigV4Tests reads AWS's examples, which come with the SDK tests' packages.
                once_installed(self.swift.run_all)

            self.build_meter_check()
            self.steps.together(
                lambda: once_installed(self.dynamic_sdk_tests, self.packaged_sdk_tests),
                lambda: once_installed(self.lint, self.computing_sdk_tests),
                swift_tests,
            )

    def packaged_sdk_tests(self) -> None:
        """Tests the static binary that users install, which also starts three times as fast."""
        command = ["scripts/release", "--tree", str(PACKAGE)]
        self.steps.run("link the package", command, {"ATOLL_BINARY": str(self.binary)})
        selection = ["Tests/SDK", "-m", f"{IN_CI} and not dynamic and not computes"]
        self.pytest("SDK tests", selection, binary=PACKAGE / "atoll" / "bin" / "atoll")

    def dynamic_sdk_tests(self) -> None:
        selection = [*files_with("dynamic"), "-m", f"{IN_CI} and dynamic"]
        self.pytest("SDK tests of the dynamic binary", selection, FEW_WORKERS)

    def computing_sdk_tests(self) -> None:
        selection = [*files_with("computes"), "-m", f"{IN_CI} and computes and not dynamic"]
        self.pytest("SDK tests that compute", selection, 0, is_background=True)

    def lint(self) -> None:
        self.steps.run("lint", ["scripts/lint"], is_background=True)

    def release(self) -> None:
        """Runs every step, even after a failure, because a whole run takes hours."""
        self.prepare_sdk_tests()
        selection = ["Tests/SDK", "-m", f"not {IN_CI}"]
        self.steps.in_turn(
            *(partial(self.command, line) for line in RELEASE_PREPARATIONS),
            partial(self.pytest, "SDK tests", selection, FEW_WORKERS),
            *(partial(self.command, line) for line in RELEASE_COMMANDS),
        )

    def sdk(self, arguments: Sequence[str]) -> None:
        self.prepare_sdk_tests()
        self.pytest("SDK tests", ["Tests/SDK", *arguments], FEW_WORKERS)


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


def main(command: str = "quick", *words: str) -> int:
    tasks = {"quick": Tiers.quick, "ci": Tiers.ci, "release": Tiers.release}
    if command != "sdk" and (words or command not in tasks):
        line = shlex.join([command, *words])
        print(f"scripts/test: cannot understand '{line}'; try --help", file=sys.stderr)
        return 2
    wait_for_other_runs()
    # Without bytecode, each of hundreds of Python processes compiles its modules again.
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
    is_forced = os.environ.pop("ATOLL_QUICK", None) is not None
    has_build = (ROOT / ".build" / "release" / "atoll").exists()
    tiers = Tiers(is_optimized=command != "quick" or (has_build and not is_forced))
    with contextlib.suppress(StepFailed):
        if command == "sdk":
            tiers.sdk(words)
        else:
            tasks[command](tiers)
    steps = tiers.steps
    verdict = "FAILED" if steps.has_failed else "passed"
    total = clock(time.monotonic() - steps.began)
    parts = [tiers.swift.slowest(), steps.table(), f"'{command}' {verdict} in {total}."]
    if command == "quick" and not steps.has_failed:
        parts.append(LEFT_OUT_OF_QUICK)
    print("\n" + "\n\n".join(filter(None, parts)))
    return 1 if steps.has_failed else 0


if __name__ == "__main__":
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    try:
        sys.exit(main(*sys.argv[1:]))
    except KeyboardInterrupt:
        sys.exit(130)

"""Builds and runs the Swift tests."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from ctypes.util import find_library
from pathlib import Path
from xml.etree import ElementTree

from steps import LOGS, ROOT, Steps


def read_patterns(name: str) -> list[str]:
    lines = (ROOT / "Tests" / "Tiers" / name).read_text().splitlines()
    return [line for line in lines if line and not line.startswith("#")]


def targets_of(patterns: Sequence[str]) -> list[str]:
    return [pattern.split("\\")[0] for pattern in patterns]


def any_of(patterns: Sequence[str]) -> str:
    return f"^({'|'.join(patterns)})"


QUICK_TESTS = read_patterns("swift-quick.txt")
ALWAYS_TESTS = read_patterns("swift-always.txt")
ALL_TARGETS = [
    folder.name for pattern in ("*Tests", "*/*Tests") for folder in (ROOT / "Tests").glob(pattern)
]


class SwiftTests:
    def __init__(self, steps: Steps, is_optimized: bool) -> None:
        self.steps = steps
        self.milliseconds: Counter[str] = Counter()
        self.variant = "optimized" if is_optimized else "quick"
        self.folder = ROOT / (".build" if is_optimized else ".build/quick") / "release"

    def build(self, targets: Sequence[str] = ALL_TARGETS) -> None:
        """Builds the tests. It does not link `atoll` again, which other tests may be running."""
        variables = {"ATOLL_TEST_TARGETS": " ".join(targets)}
        command = ["scripts/swiftpm", self.variant, "build", "--product", "atollPackageTests"]
        self.steps.run("build the Swift tests", ["nice", *command], variables)

    def run_quick(self) -> None:
        self.build(targets_of(QUICK_TESTS))
        self.run_serially("quick Swift tests", ["--filter", any_of(QUICK_TESTS)])

    def run_rest(self, slow_targets: Sequence[str]) -> None:
        left_out = set(slow_targets) - set(targets_of(ALWAYS_TESTS))
        self.build([target for target in ALL_TARGETS if target not in left_out])
        # SigV4Tests reads AWS's examples, which come with the SDK tests' packages.
        self.steps.run("wait for the packages", ["scripts/prepare", "ci"])
        skipped = [*QUICK_TESTS, *(rf"{target}\." for target in slow_targets)]
        self.steps.together(
            lambda: self.run_serially("Swift tests", ["--skip", any_of(skipped)]),
            lambda: self.run_serially("core Swift tests", ["--filter", any_of(ALWAYS_TESTS)]),
        )

    def run_targets(self, targets: Sequence[str]) -> None:
        """Runs whole targets on all cores."""
        self.build(targets)
        self.run(" ".join(targets[:2]) + (" and others" if targets[2:] else ""), [])

    def run(self, name: str, options: Sequence[str | Path]) -> None:
        program = self.folder / "atollPackageTests.xctest"
        # Swift Testing exits with an error if the options select no test.
        command = ["nice", str(program), "--testing-library", "swift-testing", *options]
        # The simulations allocate a lot, which is faster with mimalloc and huge pages.
        allocator = {"LD_PRELOAD": find_library("mimalloc") or "", "MIMALLOC_LARGE_OS_PAGES": "1"}
        output = self.steps.run(name, command, allocator)
        print(f"\n{name}:\n{output.splitlines()[-1]}", flush=True)

    def run_serially(self, name: str, selection: Sequence[str]) -> None:
        """Runs one test at a time, so that the time of a suite does not include other suites."""
        report = LOGS / f"{name.replace(' ', '-')}.xml"
        self.run(name, [*selection, "--no-parallel", "--xunit-output", report])
        for case in ElementTree.parse(report).iter("testcase"):
            self.milliseconds[case.attrib["classname"]] += round(float(case.attrib["time"]) * 1e3)

    def slowest(self) -> str:
        rows = [f"{ms / 1e3:7.1f} s  {name}" for name, ms in self.milliseconds.most_common(10)]
        return "\n".join(["The slowest Swift suites:", *rows]) if rows else ""

"""Builds and runs the Swift tests."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Mapping, Sequence
from ctypes.util import find_library
from xml.etree import ElementTree

from steps import LOGS, ROOT, Steps

QUICK_MARK = "// Tier: quick\n"
# These take half of the time, so a second process runs them.
SIMULATED = r"^(SimulationTests|NodeCoreTests)\."


def quick_files() -> list[tuple[str, str]]:
    """Returns the target and the name of each file that starts with the mark."""
    files = sorted((ROOT / "Tests").glob("*/*Tests/*.swift"))
    marked = [file for file in files if file.read_text().startswith(QUICK_MARK)]
    return [(file.parent.name, file.name) for file in marked]


class SwiftTests:
    def __init__(self, steps: Steps, is_optimized: bool) -> None:
        self.steps = steps
        self.milliseconds: Counter[str] = Counter()
        self.variant = "optimized" if is_optimized else "quick"
        self.folder = ROOT / (".build" if is_optimized else ".build/quick") / "release"

    def run_quick(self) -> None:
        files = quick_files()
        self.build({"ATOLL_TEST_TARGETS": " ".join(sorted({target for target, _ in files}))})
        # A test's identifier starts with its target, and ends with its file and position.
        patterns = [rf"^{target}\..*/{re.escape(name)}:" for target, name in files]
        self.run("quick Swift tests", ["--filter", "|".join(patterns)])

    def run_all(self) -> None:
        self.steps.together(
            lambda: self.run("simulated Swift tests", ["--filter", SIMULATED]),
            lambda: self.run("other Swift tests", ["--skip", SIMULATED]),
        )

    def build(self, variables: Mapping[str, str] | None = None) -> None:
        """Builds the tests. It does not link `atoll` again, which other tests may be running."""
        command = ["scripts/swiftpm", self.variant, "build", "--product", "atollPackageTests"]
        self.steps.run("build the Swift tests", command, variables, is_background=True)

    def run(self, name: str, selection: Sequence[str]) -> None:
        """Runs one test at a time, so that the time of a suite does not include other suites."""
        report = LOGS / f"{name.replace(' ', '-')}.xml"
        program = self.folder / "atollPackageTests.xctest"
        # Swift Testing exits with an error if the options select no test.
        command = [str(program), "--testing-library", "swift-testing", *selection]
        command += ["--no-parallel", "--xunit-output", str(report)]
        # The simulations allocate a lot, which is faster with mimalloc and huge pages.
        allocator = {"LD_PRELOAD": find_library("mimalloc") or "", "MIMALLOC_LARGE_OS_PAGES": "1"}
        self.steps.run(name, command, allocator, is_background=True)
        for case in ElementTree.parse(report).iter("testcase"):
            self.milliseconds[case.attrib["classname"]] += round(float(case.attrib["time"]) * 1e3)

    def slowest(self) -> str:
        rows = [f"{ms / 1e3:7.1f} s  {name}" for name, ms in self.milliseconds.most_common(10)]
        return "\n".join(["The slowest Swift suites:", *rows]) if rows else ""

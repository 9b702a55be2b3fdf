"""Spends a time budget on the slow groups that recent changes touch."""

from __future__ import annotations

import hashlib
import time
from collections.abc import Callable, Iterable, Sequence

import groups
from groups import Group, git
from steps import StepFailed, Steps, StepUnfinished, clock

# A fresh clone does not record which commits are new, so their dates decide.
RECENT_HOURS = 6


def recent_paths() -> set[str] | None:
    """Returns the files that changed in the hours before HEAD or since, or None without history."""
    date, *parents = git("log", "-1", "--format=%ct %P").split()
    if not parents:
        return None
    since = f"--max-age={int(date) - RECENT_HOURS * 3600}"
    # The oldest commit of a shallow clone has no parent, and appears to add every file.
    listed = git("log", since, "--min-parents=1", "--format=", "-z", "--name-only", "--no-renames")
    # The commits that HEAD merges can be older than the window.
    return set(listed.split("\0")) | groups.changed_paths(parents[0])


def rank(candidates: Sequence[Group], paths: Iterable[str]) -> list[Group]:
    """Returns the touched groups, with the most specifically touched first.

    A file that touches N groups has a weight of 1/N for each. A group's largest weight decides.
    Among equals, the shorter group comes first, and then the one with the larger sum of weights.
    """
    weights: dict[Group, list[float]] = {group: [] for group in candidates}
    for path in sorted(paths):
        touched = [group for group in candidates if group.is_touched_by(path)]
        for group in touched:
            weights[group].append(1 / len(touched))
    touched = [group for group in candidates if weights[group]]
    return sorted(
        touched, key=lambda group: (-max(weights[group]), group.minutes, -sum(weights[group]))
    )


def select(base: str | None) -> list[Group]:
    # The commit's hash breaks ties, so that equally ranked groups take turns.
    head = groups.commit("HEAD")
    candidates = [group for group in groups.read() if not group.is_in_ci_tier]
    candidates.sort(key=lambda group: hashlib.sha256(f"{head}{group.name}".encode()).digest())
    paths = groups.changed_paths(base) if base else recent_paths()
    if paths is None:
        print("This checkout has no history, so every slow group counts as touched.")
    else:
        candidates = rank(candidates, paths)
    # A false PASS is the worst bug, so the groups that guard against it get the time first.
    return sorted(candidates, key=lambda group: not group.guards_verdicts)


def reason_to_leave_out(group: Group, seconds_left: float) -> str | None:
    if not group.ci:
        return "never runs in CI"
    if group.minutes * 60 > seconds_left:
        return f"{clock(max(seconds_left, 0))} remained"
    return None


def row(group: Group, result: str) -> str:
    return f"  {group.name:18} {group.minutes:4g} min  {result}"


def report(rows: Sequence[str], remaining: Sequence[Group]) -> str:
    if not rows:
        return "The changes touch no slow group."
    lines = [f"  {'touched group':18} estimate  result", *rows]
    if remaining:
        names = " ".join(group.name for group in remaining)
        lines.append(f"To run the groups without a result: scripts/test group {names}")
    return "\n".join(lines)


def preview(selected: Sequence[Group], seconds: float) -> str:
    """Returns what `run` would do if every estimate were exact."""
    rows = []
    for group in selected:
        reason = reason_to_leave_out(group, seconds)
        rows.append(row(group, f"left out: {reason}" if reason else "would run"))
        seconds -= 0 if reason else group.minutes * 60
    return report(rows, [])


def run(
    selected: Sequence[Group], seconds: float, steps: Steps, run_group: Callable[[Group], None]
) -> tuple[str, int]:
    """Runs each group whose estimate fits into the remaining time.

    Returns the report, and the number of groups that were left out or unfinished.
    """
    steps.deadline = time.monotonic() + seconds
    rows, remaining = [], []
    for group in selected:
        start = time.monotonic()
        if reason := reason_to_leave_out(group, steps.deadline - start):
            rows.append(row(group, f"left out: {reason}"))
            remaining.append(group)
            continue
        try:
            run_group(group)
            result = "passed in"
        except StepUnfinished:
            result = "UNFINISHED: stopped after"
            remaining.append(group)
        except StepFailed:
            result = "FAILED after"
        rows.append(row(group, f"{result} {clock(time.monotonic() - start)}"))
    return report(rows, remaining), len(remaining)

"""Mutation tests: the simulation's checks find every bug that can be injected into the core."""

import os
import re
import subprocess
import warnings

import pytest
from conftest import BINARY
from preloading import ALLOCATOR
from sweeps import sweep

pytestmark = pytest.mark.computes


def injected_bugs():
    """The error for an unknown bug lists the known ones."""
    command = [BINARY, "sim", "--bug", "unknown"]
    error = subprocess.run(command, capture_output=True, text=True, check=False).stderr
    return error.partition("Available bugs: ")[2].splitlines()[0].split(", ")


BUGS = injected_bugs()
# Some checks exist for particular bugs. Another check must not hide that one of them is broken.
BUGS_BY_CHECK = {
    "index": "index-entry-left index-backfill-skips local-entry-left snapshot-without-entries",
    "stream": """stream-misses-remote stream-forgotten-by-leader stream-misses-expiry
        shard-begins-late log-dropped-before-shard place-before-function open-shard-lost
        call-without-lease call-after-stall""",
    "^invariant:": """votes-before-learning old-copy-dropped-early demoted-before-promoted
        name-used-again""",
    "a request got no response": "commit-awaited-forever",
    "^tables:": "namesake-fed change-half-made scan-ends-with-table",
    "^restore:": """archive-cursor-early heirs-forget-archive parts-count-apart
        watermark-passes-marks late-load-overwrites""",
    "older than a write through": "cache-fill-overwrites-write cache-last-answer-wins",
    "a value that the database never returned": "cache-stores-refused-write",
    "^checker: staleness": "cache-hit-renews",
    "^checker: linearizability": "cache-answers-strong-reads",
    "differs from its primary": "cache-misses-gap",
}
CHECKS = {bug: check for check, bugs in BUGS_BY_CHECK.items() for bug in bugs.split()}
ROW = re.compile(r"\S+ +seed (?P<seed>\d+) +(?P<tried>\d+) tried +[\d.]+ s  (?P<check>.*)")


def zoo(bug, *options):
    return subprocess.run(
        [BINARY, "sim", "--zoo", "--bug", bug, *options],
        env=os.environ | ALLOCATOR,
        capture_output=True,
        text=True,
        timeout=1800,
    )


def test_the_list_of_bugs_is_complete():
    assert len(BUGS) >= 120 and set(CHECKS) < set(BUGS)


@pytest.mark.parametrize(("seeds", "tried"), [([], 1 + 600), (["--seeds", "1..2"], 2)])
def test_a_search_follows_the_known_seed_unless_seeds_are_given(seeds, tried):
    # These runs send no PartiQL statement, so none of them exposes the bug.
    options = "--requests single --tables plain --faults none --shape 1x1 --rate 1 --for 1s"
    done = zoo("insert-replaces", *options.split(), *seeds)
    assert done.returncode == 1 and re.search(f"NOT FOUND +{tried} tried", done.stdout), done.stdout


@pytest.mark.parametrize("bug", sweep(BUGS, in_ci=30))
def test_a_check_finds_the_bug(bug):
    done = zoo(bug)
    row = ROW.match(done.stdout)
    assert done.returncode == 0 and row, done.stdout + done.stderr
    assert re.search(CHECKS.get(bug, ""), row["check"]), done.stdout
    if row["tried"] != "1":
        warnings.warn(
            f"the known seed misses {bug}; update InjectedBug+KnownSeed.swift with the seed that "
            f"'atoll sim --zoo --bug {bug} --for 10s' prints",
            stacklevel=1,
        )

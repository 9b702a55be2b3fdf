"""Simulates seeds that derive from the commit, so that each commit tries new ones."""

import os
import subprocess

import pytest
from conftest import BINARY
from preloading import ALLOCATOR
from sweeps import SEED, release_only

pytestmark = pytest.mark.computes


def simulate(count, options):
    words = ["sim", "--seeds", f"{SEED}..{SEED + count - 1}", *options.split()]
    line = " ".join(["atoll", *words])
    done = subprocess.run(
        [BINARY, *words], env=os.environ | ALLOCATOR, capture_output=True, text=True, timeout=900
    )
    assert done.returncode == 0, f"{line}\n{done.stdout}{done.stderr}"
    assert f"{count} seeds: {count} passed" in done.stdout


def test_short_runs():
    simulate(10, "--for 3s")


@pytest.mark.parametrize(
    "options",
    [
        "--for 60s --rate 20",
        "--for 10s",
        "--for 5s --wild",
        "--for 10s --rate 50 --splits",
        "--for 10s --rate 50 --strong",
        "--for 10s --rate 50 --backups",
        "--for 10s --rate 50 --caches",
        "--for 10s --rate 50 --targeted",
        "--for 5s --rate 50 --power-cut",
        "--for 5s --rate 50 --power-cut --strong",
    ],
)
@pytest.mark.parametrize("count", [2, release_only(20)])
def test_long_runs(options, count):
    simulate(count, options)


def test_an_index_deletion_that_takes_effect_after_its_timeout():
    # A silenced node delivers the deletion after an index of that name was created again.
    words = ["sim", "--seed", "700131", "--for", "10s", "--rate", "50", "--situation", "clocks"]
    done = subprocess.run([BINARY, *words], capture_output=True, text=True, timeout=900)
    assert done.returncode == 0, done.stdout


@pytest.mark.parametrize(
    "seed",
    ["2469123057", "3000185", "3000031 --strong"],
    ids=["rejoined", "deleted segment", "late entry"],
)
def test_a_power_cut_may_change_the_log_of_a_catalog_that_survives(seed):
    words = ["sim", "--seed", *seed.split(), "--for", "5s", "--rate", "50", "--power-cut"]
    done = subprocess.run([BINARY, *words], capture_output=True, text=True, timeout=900)
    assert done.returncode == 0, done.stdout

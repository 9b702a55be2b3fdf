"""Seeds and samples that change with the commit. ATOLL_TEST_SEED repeats those of another one."""

import os
import pathlib
import random
import subprocess
import zlib

import pytest


def commit_seed():
    """Derives a seed from HEAD. Every checkout without git's history has the same one."""
    if given := os.environ.get("ATOLL_TEST_SEED"):
        return int(given)
    folder = pathlib.Path(__file__).parent
    head = subprocess.run(["git", "rev-parse", "HEAD"], cwd=folder, capture_output=True)
    return zlib.crc32(head.stdout)


SEED = commit_seed()
# The workers of one run must collect the same tests, even if HEAD moves while they start.
os.environ["ATOLL_TEST_SEED"] = str(SEED)


def sweep(cases, in_ci):
    """Returns a parameter for each case. CI runs `in_ci` of them, and the release tier the rest."""
    chosen = random.Random(SEED).sample(range(len(cases)), in_ci)
    return [
        case if index in chosen else release_only(*(case if isinstance(case, tuple) else [case]))
        for index, case in enumerate(cases)
    ]


def release_only(*values, **options):
    """Returns a parameter whose test belongs to the release tier."""
    return pytest.param(*values, marks=pytest.mark.release, **options)

"""A pytest plugin that divides the SDK tests into the quick tier and the rest.

pytest's own --deselect matches prefixes, so it would drop tests from both tiers.
"""

import pathlib

import pytest

LIST = pathlib.Path(__file__).with_name("sdk-quick.txt")
ENTRIES = {line for line in LIST.read_text().splitlines() if line and not line.startswith("#")}
FILES = {entry.partition("::")[0] for entry in ENTRIES}


def pytest_addoption(parser):
    parser.addoption("--tier", choices=["quick", "rest"], help=f"select tests by {LIST.name}")


def pytest_ignore_collect(collection_path, config):
    """Skips files outside the quick tier, which import packages that it does not install."""
    if config.getoption("tier") == "quick" and collection_path.suffix == ".py":
        return True if collection_path.name not in FILES else None
    return None


def entries_for(item):
    """Returns the lines of the list that select a test: by file, by function or by case."""
    file = item.path.name
    return ENTRIES & {file, f"{file}::{item.originalname}", f"{file}::{item.name}"}


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    tier = config.getoption("tier")
    if tier is None:
        return
    if unused := ENTRIES.difference(*map(entries_for, items)):
        raise pytest.UsageError(f"{LIST} names tests that were not collected: {sorted(unused)}")
    items[:] = [item for item in items if bool(entries_for(item)) == (tier == "quick")]

"""Twelve applications that a model wrote without knowing the search, each flawed and sound.

The docstring of each app.py names its flaw and its fix. The expected fixes are model-labelled.
"""

import json
import shutil
import subprocess
from pathlib import Path

import pytest
from conftest import BINARY
from experiments.test_run import environment

pytestmark = pytest.mark.release

# The anomaly of each flaw, and a part of a fix that would remove it.
FLAWS = {
    "albums": ("read your writes", "each customer in one region"),
    "apikeys": ("regions differ", "cache expire"),
    "deliveries": ("read your writes", "each customer in one region"),
    "licences": ("half a transaction", "in one item"),
    "logins": ("lost update", "in one region"),
    "loyalty": ("half a transaction", "one transaction"),
    "newsletter": ("lost update", "an item of its own"),
    "oncall": ("write skew", "to one region"),
    "playlists": ("lost update", "each element as an item"),
    "reminders": ("repeated call", "only the writes of its own region"),
    "settings": ("lost update", "when a read finds no item"),
    "wallets": ("lost update", "home region is unreachable"),
}


def search(place, name, variant):
    shutil.copytree(Path(__file__).with_name("apps"), place / "apps")
    done = subprocess.run(
        [BINARY, "run", "atoll.yaml", "--all-orders", "--json", "--set", f"VARIANT={variant}"],
        cwd=place / "apps" / name,
        env=environment(place),
        capture_output=True,
        text=True,
        timeout=600,
    )
    report = json.loads(done.stdout)
    fixes = {one["anomaly"]: one["fix"] for one in report["findings"] if one["class"] == "lasting"}
    return done.returncode, fixes


@pytest.mark.parametrize("name", FLAWS)
def test_the_flaw_is_found_with_a_fix_that_fits(tmp_path, name):
    anomaly, fix = FLAWS[name]
    status, fixes = search(tmp_path, name, "flawed")
    assert status == 1 and fix in fixes.get(anomaly, ""), fixes


@pytest.mark.parametrize("name", FLAWS)
def test_the_sound_variant_passes(tmp_path, name):
    assert search(tmp_path, name, "sound") == (0, {})

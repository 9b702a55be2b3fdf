"""Runs experiments with recovery_client.py, and reads the client's own record."""

import json
import shlex
import sys
from itertools import pairwise
from pathlib import Path

import pytest

from experiments.test_run import TABLE, run

CLIENT = shlex.join([sys.executable, str(Path(__file__).with_name("recovery_client.py"))])
OUTAGE = "region-down us-east-1 --shape silent"


def experiment(place, client, *options, fault=f"{OUTAGE} --for 5s", at="2s", **keys):
    """Returns the exit status and the report of a run on two small regions."""
    (place / "shop.json").write_text(json.dumps(TABLE))
    keys = {
        "topology": "two-small",
        "tables": ["shop.json"],
        "program": f"{CLIENT} {client}",
        "steps": [{"at": at, "fault": fault}],
        "expect": ["rto < 3s"],
        **keys,
    }
    return run(place, json.dumps(keys), *options)


def record_of(place):
    return json.loads((place / "record.json").read_text())


def own_rto(place):
    """The client's longest time without a successful read, or without a successful write."""
    record = record_of(place)
    series = [[*record[kind], record["end"]] for kind in ("reads", "writes")]
    longest = max(later - earlier for times in series for earlier, later in pairwise(times))
    return pytest.approx(longest, rel=0.1, abs=0.3)

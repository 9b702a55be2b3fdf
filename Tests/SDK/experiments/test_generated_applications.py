"""The meters against the ledgers of generated applications, on real clusters."""

import json
import math
import os
import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest
from conftest import ROOT
from sweeps import sweep

from experiments.test_run import figure, run

METER_CHECK = os.environ.get("ATOLL_METER_CHECK", str(ROOT / ".build/release/MeterCheck"))
PROGRAM = [sys.executable, str(Path(__file__).with_name("generated_program.py"))]
UNITS = {"%": 0.01, "s": 1, "ms": 1e-3, "µs": 1e-6}


def template(tables):
    def resource(name, is_global):
        regions = ["us-east-1", "eu-west-1"] if is_global else ["us-east-1"]
        properties = {
            "TableName": name,
            "BillingMode": "PAY_PER_REQUEST",
            "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
            "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
            "StreamSpecification": {"StreamViewType": "NEW_AND_OLD_IMAGES"},
            "Replicas": [{"Region": region} for region in regions],
        }
        return {"Type": "AWS::DynamoDB::GlobalTable", "Properties": properties}

    return {"Resources": {name: resource(name, is_global) for name, is_global in tables.items()}}


def bounds(report, name):
    """Returns the least and the greatest value that a figure's text allows."""
    text = next(row["text"] for row in report["figures"] if row["name"] == name)
    found = re.findall(r"([\d.]+)(?: (%|s|ms|µs))?", text)
    values = [float(number) * UNITS.get(unit, 1) for number, unit in found]
    is_open = text == "unknown" or text.startswith("≥")
    return min(values, default=0), math.inf if is_open else max(values)


@pytest.mark.parametrize("seed", sweep(range(1, 35), in_ci=4))
def test_the_report_agrees_with_the_ledger(tmp_path, seed):
    plan = json.loads(subprocess.check_output([METER_CHECK, "plan", str(seed)]))
    (tmp_path / "tables.json").write_text(json.dumps(template(plan["isGlobal"])))
    is_lost = any("--for" not in step["fault"] for step in plan["steps"])
    survivor = "eu-west-1" if is_lost else "us-east-1"
    experiment = {
        "topology": "two-small",
        "replication": plan["replication"],
        "tables": ["tables.json"],
        "program": shlex.join([*PROGRAM, survivor, METER_CHECK, "run", str(seed)]),
        "steps": plan["steps"] or [{"at": "3s", "run": "true"}],
        "expect": ["rto < 5s"],
    }
    _, report = run(tmp_path, json.dumps(experiment))
    oracle = json.loads((tmp_path / "oracle.json").read_text())["bounds"]
    least, most = bounds(report, "availability")
    measured = {
        "rto": bounds(report, "rto"),
        "unavailability": (1 - most, 1 - least),
        "lost": bounds(report, "lost"),
    }
    print(f"seed {seed}: measured {measured}, oracle {oracle}")
    assert report["traffic"]["requests"] > 0 and len(report["faults"]) == len(plan["steps"])
    for name, (low, high) in measured.items():
        assert high >= oracle[name][0], f"false PASS of {name}"
        assert low <= oracle[name][1], f"false FAIL of {name}"
    assert figure(report, "rto") is not None or re.search("no (request|fault)", report["reason"])

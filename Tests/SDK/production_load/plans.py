"""The experiments of the tests in this folder."""

import json
import shlex
from pathlib import Path

from applications.test_services import PYTHON
from experiments.test_run import run

from production_load.queueing_model import FAULT

US, EU = "us-east-1", "eu-west-1"
ROUTING = {"policy": "latency", "interval": "1s", "timeout": "1s", "threshold": 2, "ttl": "1s"}
API = f"{PYTHON} {shlex.quote(str(Path(__file__).with_name('order_api.py')))}"
CLUSTER = {"regions": [{"name": US, "nodes": 1}, {"name": EU, "nodes": 1}], "replication": "aws"}


def outage(seconds, shape="dead"):
    return {"at": f"{FAULT:.0f}s", "fault": f"region-down {US} --shape {shape} --for {seconds}s"}


def service_plan(place, api=None, env=None, retries=3, customers=None, **keys):
    """Two regions that each serve 1,000 of production's 1,200 calls a second."""
    variables = {"LEDGER": str(place / "ledger"), **(env or {})}
    service = {"command": API, "health": "/health", "env": variables, "capacity": "1000/s"}
    journey = [{"call": "PUT /orders/{n}", "retries": retries}]
    return CLUSTER | {
        "clock": "skip",
        "tables": [{"name": "orders", "key": "id"}],
        "production": "1200/s",
        "services": {"api": without_nones(service | (api or {}))},
        "router": {"service": "api", **ROUTING},
        "customers": {"regions": "all", "journey": journey, **(customers or {})},
        "steps": [outage(20)],
        "expect": ["rto < 10s"],
        **keys,
    }


def load_plan(load=None, **keys):
    """The same with generated load."""
    rates = {US: "10/s", EU: "10/s", "reads": "80%", "capacity": "1000/s", "retries": 3}
    return CLUSTER | {
        "production": "1200/s",
        "global-endpoint": ROUTING,
        "load": without_nones(rates | (load or {})),
        "steps": [outage(20, "refuse")],
        "expect": ["recovered < 10m", "lost >= 0"],
        **keys,
    }


def without_nones(keys):
    return {key: value for key, value in keys.items() if value is not None}


def play(place, plan, *options):
    return run(place, json.dumps(without_nones(plan), indent=1), *options)


def bounds(report, name):
    return next(row for row in report["figures"] if row["name"] == name)["bounds"]

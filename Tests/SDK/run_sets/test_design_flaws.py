"""The sound shop survives the standard scenarios, and each patch in flaws/ makes it fail one."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest
from clocks import clock_options
from conftest import BINARY, ROOT
from sweeps import sweep

PATCHES = Path(__file__).with_name("flaws")
# Each flaw has a scenario that exposes it, and the cause that its run must report.
FLAWS = {
    "static-health": ("region-errors", "checks-passed"),
    "read-only-health": ("writes-fail", "checks-passed"),
    "no-timeout": ("dynamodb-down", "hanging-requests"),
    "shared-counter": ("region-dead", "concurrent-updates"),
    "regional-table": ("region-errors", "missing-table"),
    "eventual-lock": ("partition", "condition-race"),
    "early-failback": ("early-failback", "stale-failback"),
    "hard-coded-region": ("region-errors", "cross-region-dependency"),
    "crash-on-error": ("region-errors", "crash"),
    "long-ttl": ("region-errors", "slow-redirection"),
}
TWO_FAULT_FLAW = "last-region-guard"


def copy_shop(folder, flaw=None):
    """Copies the example with its sound design, and then plants the flaw."""
    subprocess.run([BINARY, "example", "shop", "--output", folder], check=True)
    plan = folder / "shop.yaml"
    plan.write_text(plan.read_text().replace("COUNTER: shared", "COUNTER: regional"))
    if flaw:
        subprocess.run(["patch", "-p1", "-i", PATCHES / f"{flaw}.patch"], cwd=folder, check=True)


def run_shop(folder, *options):
    """Returns the exit status and the report."""
    path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    with clock_options() as clock:
        done = subprocess.run(
            [BINARY, "run", "shop.yaml", *options, *clock, "--output", "out"],
            cwd=folder,
            env={"PATH": path, "HOME": str(folder)},
        )
    return done.returncode, json.loads((folder / "out/report.json").read_text())


def run_scenarios(folder, selection):
    """Returns the exit status, and the rows by scenario."""
    status, report = run_shop(folder, "--scenarios", selection)
    return status, {row["scenario"]: row for row in report["rows"]}


def verdicts(rows):
    return {name: row["verdict"] for name, row in rows.items()}


@pytest.mark.release
def test_the_sound_shop_survives_every_built_in_scenario(tmp_path):
    copy_shop(tmp_path)
    status, rows = run_scenarios(tmp_path, "standard")
    files = (ROOT / "scripts/experiments/scenarios").glob("*.yaml")
    # The shop serves and writes in one region until its customers fail over.
    unnoticed = ["standby-down", "partition", "one-way-cut", "slow-replication", "clock-skew"]
    expected = {path.stem: "held" for path in files} | dict.fromkeys(unnoticed, "notTested")
    under_load = ["failover-with-surge", "short-outage", "throttled-replica"]
    assert verdicts(rows) == expected | dict.fromkeys(under_load, "notApplicable")
    assert status == 0
    runs = {name: row["runs"][0] for name, row in rows.items() if row["runs"]}
    assert {run["audit"] for run in runs.values()} == {"held"}
    assert [name for name, run in runs.items() if run["ownExpectations"]] == ["region-lost"]
    page = (ROOT / "docs/how-to/scenarios.md").read_text()
    assert re.findall(r"^\| `([a-z-]+)` \|", page, re.MULTILINE) == list(rows)


def test_the_sound_shop_survives_errors_in_its_primary_region(tmp_path):
    copy_shop(tmp_path)
    status, rows = run_scenarios(tmp_path, "region-errors")
    assert verdicts(rows) == {"no-fault": "held", "region-errors": "held"}
    assert status == 0


@pytest.mark.parametrize("flaw", sweep(list(FLAWS), in_ci=4))
def test_a_flaw_fails_under_its_scenario_with_its_cause(tmp_path, flaw):
    scenario, cause = FLAWS[flaw]
    copy_shop(tmp_path, flaw)
    status, report = run_shop(tmp_path, "--scenario", scenario)
    assert (status, report["verdict"], report["cause"]["kind"]) == (1, "broken", cause)


def write_two_faults(folder):
    steps = [
        {"at": "3s", "fault": "partition ${primary} rest --for 12s"},
        {"at": "5s", "fault": "region-down ${primary} --shape errors --for 10s"},
    ]
    (folder / "both.yaml").write_text(json.dumps({"title": "Both faults", "steps": steps}))


def test_a_flaw_that_needs_two_faults_fails_under_both(tmp_path):
    copy_shop(tmp_path, TWO_FAULT_FLAW)
    write_two_faults(tmp_path)
    status, report = run_shop(tmp_path, "--scenario", "both.yaml")
    assert (status, report["cause"]["kind"]) == (1, "checks-passed")


@pytest.mark.release
def test_a_flaw_that_needs_two_faults_survives_each_alone(tmp_path):
    copy_shop(tmp_path, TWO_FAULT_FLAW)
    _, rows = run_scenarios(tmp_path, "partition,region-errors")
    assert verdicts(rows) == {"no-fault": "held", "partition": "notTested", "region-errors": "held"}

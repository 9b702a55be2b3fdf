"""A fault is recorded as data, so its spelling changes no verdict."""

import json
from pathlib import Path

import pytest
from conftest import regions_text

from experiments import test_run
from experiments.test_run import run

place = test_run.place
US, EU = "us-east-1", "eu-west-1"
SIMULATED = ("--seeds", "1", "--no-shrink")


def failed_rpo(folder: Path, targets: list[str], *options: str, nodes: int = 1) -> float:
    """Kills the targets during a pause of replication, and returns the RPO that fails the run."""
    (folder / "small.yaml").write_text(regions_text(US, EU, nodes=nodes))
    steps = [{"at": "1s", "fault": f"pause-replication {US} {EU} --for 6s"}]
    steps += [{"at": "4s", "fault": f"kill {target} --for 2s"} for target in targets]
    if not options:
        # A run deletes its history when it ends.
        steps.append({"at": "7s", "run": f"cp {folder}/atoll/runs/*/record/clients.jsonl {folder}"})
    plan = {"topology": "small.yaml", "load": {US: "20/s"}, "steps": steps, "expect": ["rpo < 1s"]}
    status, report = run(folder, json.dumps(plan), *options)
    (rpo,) = (line for line in report["expectations"] if line["figure"] == "rpo")
    assert (status, rpo["result"]) == (1, "broken")
    return float(rpo["value"])


@pytest.mark.parametrize("target", [US, f"{US}-a"])
def test_rpo_is_the_same_for_a_region_and_its_only_node(place: Path, target: str) -> None:
    failed_rpo(place, [target])
    lines = [json.loads(line) for line in (place / "clients.jsonl").read_text().split("\n")[:-1]]
    pause, kill = (line["injected"] for line in lines if line["type"] == "fault")
    assert (pause["regions"], pause["downRegions"]) == ([US, EU], [])
    assert (kill["kind"], kill["nodes"], kill["downRegions"]) == ("kill", [f"{US}-a"], [US])


@pytest.mark.parametrize("zones", ["a", "abc"])
def test_simulated_rpo_is_the_same_for_a_region_its_nodes_and_its_zones(
    place: Path, zones: str
) -> None:
    spellings = [[US], [f"{US}-{zone}" for zone in zones], [US + zone for zone in zones]]
    (rpo,) = {failed_rpo(place, targets, *SIMULATED, nodes=len(zones)) for targets in spellings}
    assert 2.8 < rpo < 4.5

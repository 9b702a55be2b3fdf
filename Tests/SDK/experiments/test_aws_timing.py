"""Latency and lag in virtual time, against the network's round trips and the manual's table."""

import json
import re

import pytest
from conftest import ROOT, one_way_delays

from experiments.test_run import run

PAGE = (ROOT / "docs/reference/fidelity.md").read_text()
TIMING = PAGE.split("\n## Timing\n")[1].partition("\n## ")[0]
ROWS = [line.strip("| ").split(" | ") for line in TIMING.splitlines() if line.startswith("| ")][1:]
AMERICA = ["us-east-1", "us-east-2", "us-west-2"]
ATLANTIC = ["us-east-1", "eu-central-1", "eu-west-1"]
WORLD = ["ap-northeast-1", "eu-west-1", "us-east-1"]


def measure(place, regions, writer, seconds, metrics, **keys):
    """Returns the metrics of a simulated load in one region, in milliseconds."""
    fault = f"endpoint {writer} --shape slow --latency 1ms --for 1s"
    plan = {
        "regions": regions,
        "load": {writer: "20/s", "reads": "0%"},
        "steps": [{"at": f"{seconds}s", "fault": fault}],
        "expect": [f"{metric} < 10s" for metric in metrics],
    }
    status, report = run(place, json.dumps(plan | keys), "--simulate")
    assert status == 0
    return [1000 * one["value"] for one in report["expectations"]]


@pytest.mark.parametrize("members", [AMERICA, ATLANTIC, WORLD], ids=lambda names: names[1])
@pytest.mark.parametrize("creator", range(3))
@pytest.mark.parametrize("has_witness", [False, True])
def test_a_strong_write_takes_the_nearest_round_trip(tmp_path, members, creator, has_witness):
    regions = members[creator:] + members[:creator]
    (tmp_path / "network.yaml").write_text(json.dumps({"regions": regions}))
    delays = one_way_delays(str(tmp_path / "network.yaml"))
    keys = {"consistency": "strong"} | ({"witness": regions[2]} if has_witness else {})
    for writer in regions[: 2 if has_witness else 3]:
        trip = min(delays[writer, to] + delays[to, writer] for to in regions if to != writer)
        [median] = measure(tmp_path, regions, writer, 6, ["latency p50"], **keys)
        assert 0.9 * trip <= median <= 1.2 * trip + 10, writer


@pytest.mark.parametrize("row", ROWS, ids=lambda row: row[0])
def test_the_table_shows_what_a_simulation_measures(tmp_path, row):
    regions = re.findall(r"\b[a-z]{2}-[a-z]+-\d", row[0])
    if preset := re.search("`(.+)`", row[0]):
        metrics = ["lag p50", "lag max"]
        measured = measure(tmp_path, regions, regions[0], 120, metrics, replication=preset[1])
    else:
        measured = measure(tmp_path, regions, regions[0], 6, ["latency p50"], consistency="strong")
    shown = [int(text.replace(",", "")) for text in re.findall(r"([\d,]+) ms", row[2])]
    assert shown[0] == pytest.approx(measured[0], rel=0.1)
    # The maximum of a tail depends on the few slowest writes of the seed.
    assert shown[1:] == pytest.approx(measured[1:], rel=0.35)

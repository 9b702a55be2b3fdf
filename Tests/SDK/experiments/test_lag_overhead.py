"""Reports and `atoll lag` separate the configured delay from Atoll's overhead."""

import json

import pytest

from experiments.test_run import run

TOPOLOGY = """
regions: [us-east-1, eu-west-1]
replication: none
network:
  links: [{from: us-east-1, to: eu-west-1, latency: 200ms}]
"""

# The second step keeps the load running while the cluster reports its lag.
EXPERIMENT = """
topology: link.yaml
load: {us-east-1: 50/s}
steps:
  - {at: 1s, fault: clock us-east-1 --offset 1ms --for 3s}
  - at: 3s
    run: until atoll lag | grep -q 'p99 overhead'; do sleep 1; done; atoll lag --json > lag.json
expect: [lag max <= 200ms, lag max < 100ms, lag max < 100s]
"""


@pytest.mark.real_time
def test_only_a_limit_that_the_link_meets_is_inconclusive(tmp_path):
    (tmp_path / "link.yaml").write_text(TOPOLOGY)
    _, report = run(tmp_path, EXPERIMENT)
    lines = report["expectations"]
    assert [line["result"] for line in lines] == ["undecided", "broken", "held"]
    assert "depends on Atoll's overhead" in lines[0]["reason"]
    assert lines[0]["failure"] is None
    route = next(r for r in report["lagOverhead"]["routes"] if r["from"] == "us-east-1")
    assert (route["configuredMin"], route["configuredMax"]) == (0.2, 0.2)

    entries = json.loads((tmp_path / "lag.json").read_text())["lag"]
    entry = next(e for e in entries if e["source"] == "us-east-1" and e["count"])
    assert entry["configuredUsMin"] == entry["configuredUsMax"] == 200_000
    assert entry["overheadP99UsMin"] == max(0, entry["p99Us"] - 200_000)


def test_a_simulated_run_has_no_overhead(tmp_path):
    text = """
regions: [us-east-1, eu-west-1]
load: {us-east-1: 20/s}
steps: [{at: 1s, fault: partition us-east-1 eu-west-1 --for 1s}]
expect: [lag max < 10s]
"""
    status, report = run(tmp_path, text, "--seeds", "1")
    assert status == 0 and "lagOverhead" not in report

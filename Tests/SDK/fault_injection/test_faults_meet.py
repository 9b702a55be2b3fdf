"""Faults that meet: what is in force is listed and true, whatever the order in which they came."""
import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import process_state

US, EU = "us-east-1", "eu-west-1"


def test_a_fault_is_listed_while_it_is_measured(healthy):
    """Also when whoever asked for it does not wait for the proof, which takes up to ten seconds."""
    asked = time.monotonic()
    with pytest.raises(subprocess.TimeoutExpired):
        healthy.atoll("fault", "slow", US, EU, "--latency", "12s", "--for", "10m", timeout=2)
    (fault,) = healthy.json("faults")["faults"]
    assert fault["measuring"] and fault["measurements"] == []
    assert fault["ageMs"] <= (time.monotonic() - asked) * 1_000
    assert healthy.json("status")["faults"][0]["id"] == fault["id"]
    listed = rf"{fault['id']} +slow {US} ⇄ {EU} \+12 ?s .*9m \d+s +being measured"
    assert re.search(listed, healthy.atoll("faults").stdout), healthy.atoll("faults").stdout
    report = healthy.json("heal", fault["id"])
    assert [healed["id"] for healed in report["healed"]] == [fault["id"]]
    assert healthy.json("faults")["faults"] == []


def test_of_two_who_heal_at_once_one_is_told_of_the_other(healthy):
    # The slow link makes the first heal's probe last until the second command has arrived.
    healthy.fault("slow", US, EU, "--latency", "1s")
    fault = healthy.fault("partition", US, EU)
    with ThreadPoolExecutor(2) as pool:
        heals = [pool.submit(healthy.atoll, "heal", fault["id"]) for _ in range(2)]
    said = sorted(heal.result().stdout.splitlines()[0] for heal in heals)
    title = f"{fault['id']} {fault['title']}"
    assert said == [f"already healed by another command: {title}", f"healed {title}"]


def test_a_dead_node_that_a_fault_pauses_is_not_restarted(healthy):
    pause = healthy.fault("freeze", "us-east-1-a")
    kill = healthy.fault("kill", "us-east-1-a")
    refused = healthy.atoll("fault", "restart", "us-east-1-a", check=False)
    assert refused.returncode == 1 and refused.stdout == ""
    assert f"us-east-1-a would immediately be frozen by {pause['id']}" in refused.stderr
    assert [fault["id"] for fault in healthy.json("faults")["faults"]] == [pause["id"], kill["id"]]
    healthy.atoll("heal", pause["id"])
    healthy.fault("restart", "us-east-1-a")
    assert healthy.json("faults")["faults"] == []


@pytest.mark.parametrize("words, measured", [
    (["partition", US, EU], f"links of {US}"),
    (["slow", US, EU, "--latency", "100ms"], f"links of {US}"),
    (["region-down", US, "--shape", "cut"], f"links of {US}"),
    (["pause-replication", US, EU, "--one-way"], f"replication of {US}"),
    (["clock", "us-east-1-a", "--offset", "-1s"], "clock of us-east-1-a"),
])
def test_what_meets_the_dead_is_in_force_and_says_why_nothing_shows_it(healthy, words, measured):
    kill = healthy.fault("kill", US)
    fault = healthy.fault(*words)
    told = {m["what"]: (m["before"], m["unproved"]) for m in fault["measurements"]}
    assert told[measured] == ("not measured", "no node there responds")
    assert [f["id"] for f in healthy.json("faults")["faults"]] == [kill["id"], fault["id"]]
    healthy.heal(kill)
    if "partition" in words or "cut" in words:
        assert healthy.probe("us-east-1-b", "eu-west-1-c") == ([], 3)
    elif "slow" in words:
        assert min(healthy.probe("us-east-1-b", "eu-west-1-c")[0]) > 200
    else:
        report = healthy.reports()["us-east-1-a"]
        wrong = report["clock"]["offsetNs"] == -1_000_000_000
        assert (report["pausedReplication"], wrong) == (
            ([], True) if "clock" in words else ([EU], False))


def test_a_dead_node_is_paused_once_it_runs(healthy):
    kill = healthy.fault("kill", "us-east-1-a")
    pause = healthy.fault("freeze", "us-east-1-a")
    reason = "the node is down and will be frozen when it starts"
    assert [m["unproved"] for m in pause["measurements"]] == [reason]
    healthy.heal(kill)
    assert process_state(healthy.node("us-east-1-a")["pid"]) == "T"
    healthy.heal(pause)
    assert healthy.reports()["us-east-1-a"]["ready"]

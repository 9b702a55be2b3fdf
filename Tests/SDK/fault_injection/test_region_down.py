"""`atoll fault region-down`: each shape for clients outside, clients inside and replication."""
import re
import time

import pytest
from botocore.exceptions import ClientError, ConnectionClosedError, EndpointConnectionError, \
    ReadTimeoutError
from conftest import process_state, unique, wait_until
from rawhttp import get

REGIONS = ["us-east-1", "eu-west-1", "ap-northeast-1"]
US, EU, AP = REGIONS


@pytest.fixture(scope="module")
def table(three_regions):
    name = unique("down")
    three_regions.create_table(name, US, regions=[EU, AP])
    return name


def outside(cluster):
    """What a client at the region's endpoint meets."""
    endpoint = f"http://127.0.0.1:{cluster.region_port(US)}"
    return outcome(cluster.client(US, endpoint=endpoint, retries=0, timeout=2))


def inside(cluster, node="us-east-1-b"):
    """What a client at a node's own port meets."""
    endpoint = f"http://127.0.0.1:{cluster.node(node)['port']}"
    return outcome(cluster.client(US, endpoint=endpoint, retries=0, timeout=2))


def outcome(client):
    try:
        client.list_tables()
        return "served"
    except ClientError as error:
        return error.response["Error"]["Code"]
    except (EndpointConnectionError, ConnectionClosedError):
        return "refused"
    except ReadTimeoutError:
        return "no answer"


def states(cluster):
    regions = cluster.json("status")["regions"]
    return {node["name"]: node["state"] for region in regions for node in region["nodes"]}


@pytest.mark.parametrize("shape, seen_outside, seen_inside, state", [
    ("dead", "refused", "refused", "dead"),
    ("cut", "no answer", "served", "ready"),
    ("refuse", "refused", "served", "ready"),
    ("silent", "no answer", "no answer", "frozen"),
    ("errors", "ServiceUnavailableException", "served", "ready"),
])
def test_a_shape(healthy, table, shape, seen_outside, seen_inside, state):
    fault = healthy.fault("region-down", US, "--shape", shape)
    assert outside(healthy) == seen_outside
    assert inside(healthy) == seen_inside
    # However well its nodes are, nobody may take the cluster for ready.
    assert healthy.json("status")["phase"] == "degraded"
    wait_until(lambda: {shown for name, shown in states(healthy).items() if US in name} == {state},
               10, f"three nodes that are {state}")
    if seen_inside != "served":
        # What it has is unknown, and not left out.
        assert re.search(rf"^{table} +{US} +unknown", healthy.atoll("status").stdout, re.MULTILINE)
    # The others are served, and go on without it.
    healthy.put(table, EU, shape, by="eu")
    healthy.wait_for_item(table, AP, shape, {"by": "eu"})
    if seen_inside == "served":
        writer = healthy.client(US, endpoint=healthy.node_endpoint("us-east-1-b"))
        writer.put_item(TableName=table, Item={"pk": {"S": shape + " us"}, "by": {"S": "us"}})
        if shape == "errors":
            healthy.wait_for_item(table, EU, shape + " us", {"by": "us"})
        else:
            def counted():
                """Nothing while a partition changes its leader."""
                pair = [*map(healthy.backlog(table).get, [(US, EU), (EU, US)])]
                return None not in pair and pair

            assert wait_until(counted, 20, "exact backlogs") == [1, 1]
    healed = healthy.heal(fault)
    assert all(m["ok"] for m in healed["healed"][0]["measurements"])
    assert (outside(healthy), inside(healthy)) == ("served", "served")
    wait_until(lambda: healthy.json("status")["phase"] == "ready", 10, "a cluster that is ready")
    healthy.wait_for_item(table, US, shape, {"by": "eu"})
    healthy.converged(table)


def test_slow(healthy, table):
    fault = healthy.fault("region-down", US, "--shape", "slow", "--latency", "300ms")
    began = time.monotonic()
    assert outside(healthy) == "served" and time.monotonic() - began >= 0.3
    trips, lost = healthy.probe("us-east-1-a", "eu-west-1-a")
    assert lost == 0 and min(trips) >= 600
    healthy.heal(fault)
    trips, _ = healthy.probe("us-east-1-a", "eu-west-1-a")
    assert min(trips) < 600


def test_a_node_that_two_faults_killed_returns_with_the_last(healthy):
    node = healthy.fault("kill", "us-east-1-a")
    region = healthy.fault("region-down", US)
    healed = healthy.heal(node)
    (measured,) = healed["healed"][0]["measurements"]
    assert measured["after"] == f"connection refused (by {region['id']})"
    assert {states(healthy)[f"us-east-1-{zone}"] for zone in "abc"} == {"dead"}
    healthy.heal(region)
    assert {states(healthy)[f"us-east-1-{zone}"] for zone in "abc"} == {"ready"}


def test_what_other_faults_hold_stays_when_the_region_returns(healthy):
    dead = healthy.fault("kill", "us-east-1-a")
    paused = healthy.fault("freeze", "us-east-1-b")
    cut = healthy.fault("partition", "us-east-1-c", EU)
    locked = healthy.fault("endpoint", US, "--shape", "errors", "--error", "AccessDenied")
    region = healthy.fault("region-down", US)
    healthy.heal(region)
    found = states(healthy)
    assert [found[f"us-east-1-{zone}"] for zone in "ab"] == ["dead", "frozen"]
    assert process_state(healthy.node("us-east-1-b")["pid"]) == "T"
    assert healthy.probe("us-east-1-c", "eu-west-1-a") == ([], 3)
    assert outside(healthy) == "AccessDeniedException"
    assert [f["id"] for f in healthy.json("faults")["faults"]] == [
        f["id"] for f in (dead, paused, cut, locked)]
    done = healthy.atoll("heal", "--all")
    assert "No active faults." in done.stdout
    assert set(states(healthy).values()) == {"ready"}


def test_a_node_without_a_majority_is_not_called_ready(healthy):
    for zone in "ab":
        healthy.fault("kill", f"us-east-1-{zone}")
    wait_until(lambda: states(healthy)["us-east-1-c"] == "leaderless", 20, "its lease's end")
    (measured,) = healthy.fault("restart", "us-east-1-c")["measurements"]
    assert ", not ready, up in " in measured["after"]
    assert healthy.heal()["left"] == []
    wait_until(lambda: set(states(healthy).values()) == {"ready"}, 20, "the region's return")


def test_a_partition_outlives_a_region_that_was_cut(healthy):
    cut = healthy.fault("partition", US, EU)
    region = healthy.fault("region-down", US, "--shape", "cut")
    assert healthy.probe("us-east-1-a", "ap-northeast-1-a") == ([], 3)
    healthy.heal(region)
    assert healthy.probe("us-east-1-a", "ap-northeast-1-a")[1] == 0
    assert healthy.probe("us-east-1-a", "eu-west-1-a") == ([], 3)
    assert outside(healthy) == "served"
    healthy.heal(cut)


def test_a_region_returns_by_itself(healthy):
    fault = healthy.fault("region-down", US, "--for", "2s")
    assert fault["remainingMs"] <= 2000 and outside(healthy) == "refused"
    wait_until(lambda: healthy.json("faults")["faults"] == [], 20, "the fault's end")
    assert outside(healthy) == "served"
    assert get(healthy.region_port(US)).status == 200


def test_what_people_see(healthy):
    text = healthy.atoll("fault", "region-down", EU, "--shape", "cut").stdout
    first, *rest = text.splitlines()
    assert first.endswith("region-down eu-west-1 cut")
    assert "no answer" in text and "nothing arrives" in text and "✗" not in text
    assert rest[-1].strip().startswith("heal it: atoll heal f")
    healthy.heal()

"""The commands and the pytest calls that aim faults at requests, pauses, disks and leaders."""

import json
import os
import signal
import subprocess
import sys

import pytest
from botocore.exceptions import ClientError, ConnectionClosedError
from conftest import BINARY, ROOT, Cluster, end_with_parent, regions_text, wait_until
from control_api import request

EAST, WEST = "us-east-1", "eu-west-1"

TOPOLOGY = regions_text(EAST, WEST, network="{latency: none}")
KEY = {"TableName": "shop", "Key": {"pk": {"S": "tea"}}}


@pytest.fixture(scope="module")
def shared():
    cluster = Cluster(text=TOPOLOGY)
    try:
        cluster.create_table("shop", regions=[WEST])
        cluster.client(EAST).create_table(
            TableName="orders",
            BillingMode="PAY_PER_REQUEST",
            KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": n, "AttributeType": "S"} for n in ("pk", "by")],
            GlobalSecondaryIndexes=[
                {
                    "IndexName": "by-user",
                    "KeySchema": [{"AttributeName": "by", "KeyType": "HASH"}],
                    "Projection": {"ProjectionType": "ALL"},
                }
            ],
            StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"},
        )
        wait_until(lambda: cluster.status("orders", EAST) == "ACTIVE", what="the table")
        yield cluster
    finally:
        cluster.close()


@pytest.fixture
def cluster(shared):
    yield shared
    for fault in shared.json("faults")["faults"]:
        shared.heal(fault)


def rejection(cluster, line):
    done = cluster.atoll(*line.split(), check=False)
    assert done.returncode == 1, done
    return done.stderr


def requests_of(cluster):
    (fault,) = cluster.json("faults")["faults"]
    return fault["requests"]


def test_bad_input_is_explained(cluster):
    cluster.create_table("plain")
    for line, message in {
        "fault request": "requires --effect",
        "fault request --effect lost-respons": "Did you mean lost-response?",
        "fault request --effect lost-response --operation GetItem": "applies only to writes",
        "fault request --effect error --operation PutIten": "unknown operation PutIten",
        "fault request --effect error --nth first": "--nth first is not a whole number",
        "fault request --effect error --seed 1": "--seed requires --share",
        "fault request --effect error --table a --table b": "only once",
        f"fault pause-replication {EAST} --key tea": "NAME=VALUE",
        "fault pause-index order": "Did you mean orders?",
        "fault pause-index orders by-day": "Its indexes: by-user.",
        "fault pause-stream plain": "plain has no stream",
        "fault disk all --shape ful": "Did you mean full?",
        "fault kill leader": "requires a table",
        "fault kill leader --table shop --key id=tea": "NAME=VALUE for pk.",
        f"fault kill leader --table orders --region {WEST}": f"no table orders in {WEST}",
        f"fault kill {EAST} --table shop": "only to the target leader",
        "fault random --for 10ms": "from 1s to 24h",
        "pending --limit 0": "from 1 to 1000",
        "pending --from moon": "there is no region moon",
        "deliver": "exactly one of",
        "pending --to eu-west1": "Did you mean eu-west-1?",
        "deliver --all --table nothing": "there is no table nothing",
        "deliver --next --table plain": "no change is pending",
    }.items():
        assert message in rejection(cluster, line), line
    assert cluster.json("faults")["faults"] == []


def test_hits_and_skips_are_listed_until_the_heal(cluster):
    words = "request --effect lost-response --operation PutItem,DeleteItem --operation UpdateItem"
    fault = cluster.fault(*words.split(), "--key", "pk=te*", "--times", 1)
    assert fault["requests"]["hitCount"] == 0
    client = cluster.client(EAST, retries=0)
    with pytest.raises(client.exceptions.ConditionalCheckFailedException):
        client.delete_item(**KEY, ConditionExpression="attribute_exists(nothing)")
    with pytest.raises(client.exceptions.InternalServerError):
        client.put_item(TableName="shop", Item={"pk": {"S": "tea\x1b[2J"}})
    text = cluster.atoll("faults").stdout
    assert f"{fault['id']} hit 1 of " in text and "skipped 1 request: " in text
    assert "PutItem" in text and "\x1b" not in text
    final = cluster.heal(fault)["healed"][0]["requests"]
    assert (final["hitCount"], final["skipped"], final["unknown"]) == (1, 1, None)
    assert [(hit["region"], hit["table"]) for hit in final["hits"]] == [(EAST, "shop")]
    ended = json.loads(request(cluster, "GET", f"/v1/faults/{fault['id']}")[1])
    assert ended["ended"] and ended["requests"] == final


def test_the_printed_seed_repeats_a_share(cluster):
    def choice(*options):
        fault = cluster.fault("request", "--effect", "delay", "--latency", "1ms", *options)
        for _ in range(30):
            cluster.client(EAST).get_item(**KEY)
        hits = cluster.heal(fault)["healed"][0]["requests"]["hits"]
        return fault, [hit["number"] for hit in hits]

    fault, numbers = choice("--share", "50%")
    seed = fault["requests"]["seed"]
    assert f"(seed {seed})" in fault["title"] and 0 < len(numbers) < 30
    assert choice("--share", "50%", "--seed", seed)[1] == numbers


def test_an_endpoint_fails_only_selected_requests(cluster):
    cluster.fault("endpoint", WEST, "--shape", "refuse", "--key", "pk=tea", "--nth", 2)
    west = cluster.client(WEST, retries=0)
    cluster.client(EAST, retries=0).get_item(**KEY)
    west.get_item(**KEY)
    with pytest.raises(ConnectionClosedError):
        west.get_item(**KEY)
    west.get_item(**KEY)
    assert [hit["number"] for hit in requests_of(cluster)["hits"]] == [2]


def test_a_restarted_gateway_keeps_the_rule_but_not_its_counters(cluster):
    cluster.fault("request", "--effect", "error", "--error", "503", "--operation", "GetItem")
    former = cluster.state["gatewayPid"]
    os.kill(former, signal.SIGKILL)

    def is_back():
        gateway = cluster.json("status")["gateway"]
        return gateway["state"] == "ready" and gateway["pid"] != former

    wait_until(is_back, 60, "the gateway")
    with pytest.raises(ClientError, match="ServiceUnavailable"):
        cluster.client(EAST, retries=1).get_item(**KEY)
    counters = requests_of(cluster)
    assert counters["hitCount"] is None and counters["hits"]
    assert "unknown number of requests (the gateway exited" in cluster.atoll("faults").stdout


def test_paused_keys_are_listed_and_delivered(cluster):
    cluster.converged("shop")
    cluster.fault("pause-replication", EAST, "--key", "pk=held*")
    for region, key in ((EAST, "held-1"), (WEST, "held-2"), (EAST, "held-3"), (EAST, "held-4")):
        cluster.put("shop", region, key, v=1)
    changes = cluster.json("pending")["changes"]
    assert [change["key"]["pk"]["S"] for change in changes] == [f"held-{n}" for n in (1, 2, 3, 4)]
    assert cluster.json("pending", "--to", EAST)["changes"] == [changes[1]]
    _, row, more, _ = cluster.atoll("pending", "--limit", 1).stdout.splitlines()
    assert row.split() == [changes[0]["id"], EAST, WEST, "shop", "pk=held-1", "v=1"]
    assert more.startswith("More changes are pending")

    assert cluster.json("deliver", changes[2]["id"])["count"] == 1
    assert cluster.get("shop", WEST, "held-3") and not cluster.get("shop", WEST, "held-1")
    assert "it has been delivered" in rejection(cluster, f"deliver {changes[2]['id']}")
    assert "no-such-id" in rejection(cluster, "deliver no-such-id")
    assert cluster.json("deliver", "--next")["delivered"] == [changes[0]]
    assert cluster.atoll("deliver", "--all").stdout.endswith("delivered 2 changes\n")
    assert cluster.get("shop", EAST, "held-2") and cluster.get("shop", WEST, "held-4")
    assert cluster.atoll("pending").stdout == "No pending changes.\n"


def test_an_index_and_a_stream_are_paused(cluster):
    cluster.fault("pause-index", "orders", "by-user", "--region", EAST)
    cluster.fault("pause-stream", "orders")
    cluster.put("orders", EAST, "1", by="ada")
    changes = cluster.json("pending", "--table", "orders")["changes"]
    assert sorted(change["destination"] for change in changes) == ["by-user", "stream"]
    index = {"TableName": "orders", "IndexName": "by-user"}
    assert cluster.client(EAST).scan(**index)["Count"] == 0
    assert cluster.json("deliver", "--all", "--to", "by-user")["count"] == 1
    assert cluster.client(EAST).scan(**index)["Count"] == 1


def test_a_frozen_leader_makes_its_changes_unknown(cluster):
    (node,) = (node["name"] for node in cluster.nodes(WEST))
    fault = cluster.fault("freeze", "leader", "--table", "shop", "--key", "pk=a", "--region", WEST)
    assert fault["title"] == f"freeze leader {node}"
    assert any(node in reason for reason in cluster.json("pending")["unknown"])
    assert "more may be pending" in rejection(cluster, "deliver --all")


@pytest.mark.parametrize("shape", ["slow", "failing", "full"])
def test_a_disk_fault_is_measured_and_heals(cluster, shape):
    fault = cluster.fault("disk", "leader", "--table", "shop", "--key", "pk=a", "--shape", shape)
    (measured,) = fault["measurements"]
    assert measured["unproved"] is None
    assert measured["after"].startswith("done in") == (shape == "slow")
    assert cluster.heal(fault)["healed"][0]["measurements"][0]["after"].startswith("done in")
    cluster.put("shop", EAST, "disk", shape=shape)


def test_the_nemesis_repeats_its_schedule_and_heals_on_ctrl_c(cluster):
    def schedule(seed):
        return cluster.atoll("fault", "random", "--seed", seed, "--for", "20s", "--dry-run").stdout

    assert schedule(3).partition("steps:")[2] != schedule(4).partition("steps:")[2]
    assert cluster.json("faults")["faults"] == []
    with subprocess.Popen(
        [BINARY, "fault", "random", "--seed", "3", "--for", "20s"],
        cwd=cluster.directory,
        env=cluster.environment,
        text=True,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        preexec_fn=end_with_parent,
    ) as nemesis:
        wait_until(lambda: cluster.json("faults")["faults"], 60, "a fault")
        nemesis.send_signal(signal.SIGINT)
        printed, progress = nemesis.communicate(timeout=200)
    assert printed == schedule(3) and "No active faults." in progress, progress
    assert cluster.json("faults")["faults"] == []


SUITE = """
import pytest

KEY = {"pk": "tea"}


@pytest.fixture(scope="module")
def table(atoll):
    atoll.tables.made_at_once = 1
    return atoll.resource().Table(atoll.table())


def test_a_hit_passes(atoll, table):
    with atoll.fault("request --effect lost-response --nth 1") as fault:
        assert fault.hits == []
        table.put_item(Item=KEY)
        assert len(fault.hits) == 1
    assert [hit["operation"] for hit in fault.hits] == ["PutItem"]


def test_a_skipped_request_fails(atoll, table):
    with atoll.fault("request --effect stale-read"):
        table.get_item(Key=KEY, ConsistentRead=True)


def test_no_match_fails_at_the_end(atoll):
    atoll.fault("request --effect throttle --table other")


def test_an_expired_fault_fails(atoll):
    with atoll.fault("request --effect throttle --table brief --for 1ms"):
        while atoll.faults():
            pass


def test_no_hit_may_be_allowed(atoll):
    atoll.fault("request --effect throttle", must_hit=False)
    with atoll.fault("endpoint us-east-1 --shape errors --share 5%"):
        pass


def test_its_own_error_comes_first(atoll, table):
    atoll.fault("request --effect delay --latency 1ms --operation GetItem")
    with atoll.fault("request --effect throttle --table unused"):
        table.get_item(Key=KEY)
        raise KeyError("mine")


def test_changes_are_stepped(atoll, table):
    atoll.converged()
    atoll.fault("pause-replication us-east-1")
    for name in "abcde":
        table.put_item(Item={"pk": name})
    a, b, c, d, e = atoll.pending(table=table.name)
    assert atoll.deliver([]) == []
    assert atoll.deliver(d, b["id"]) == [d, b]
    assert atoll.deliver() == [a]
    assert atoll.deliver(all=True) == [c, e]
    assert atoll.pending() == []
"""


def test_the_plugin_checks_hits_and_steps_changes(tmp_path):
    (tmp_path / "test_suite.py").write_text(SUITE)
    (tmp_path / "small.yaml").write_text(TOPOLOGY)
    variables = {"ATOLL_BINARY": str(BINARY), "PYTHONPATH": str(ROOT / "scripts/python")}
    done = subprocess.run(
        [sys.executable, "-Bm", "pytest", "-pno:cacheprovider", "-ppytest_atoll.plugin", "-q"]
        + ["--atoll-topology", "small.yaml"],
        cwd=tmp_path,
        env=os.environ | variables | {"COLUMNS": "300"},
        capture_output=True,
        text=True,
        timeout=300,
    )
    failures = [line for line in done.stdout.splitlines() if line.startswith("FAILED")]
    assert "4 failed, 3 passed" in done.stdout and len(failures) == 4, done.stdout + done.stderr
    skipped, unmatched, expired, own = failures
    assert "hit no request: 1 skipped: a strongly consistent read" in skipped
    assert "on other) hit no request: none matched its selectors" in unmatched
    assert "on brief) hit no request" in expired
    assert "KeyError" in own and "unused) hit no request" not in done.stdout
    assert " hit GetItem test-1 pk=tea in us-east-1: " in done.stdout

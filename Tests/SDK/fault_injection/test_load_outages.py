"""The results of outages under `atoll load`, beside ledgers that share no code with the meters.

Two ledgers check a result. A client of docs/recipes/failover.py runs beside the load, and gives the
RTO and the RPO as times. The gateway's record of the load's requests gives the counts of writes.
"""

import contextlib
import json
import os
import runpy
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import ROOT, Cluster, is_running, regions_text, wait_until
from sweeps import sweep

US, EU, AP = "us-east-1", "eu-west-1", "ap-northeast-1"
RECIPE = runpy.run_path(ROOT / "docs" / "recipes" / "failover.py")
# The two clients sample an outage at different moments, on a machine that can be busy.
TOLERANCE = 0.7
DATA = [("rpo", "by time"), ("rpo", "writes"), ("lost", None), ("converged", None)]


@pytest.fixture
def small(cluster_factory):
    return cluster_factory(text=regions_text(US, EU))


def status(cluster):
    return cluster.json("load", "status")


def served_by(cluster):
    return {
        one["region"]: one["servedBy"] for one in status(cluster)["regions"] if "servedBy" in one
    }


def wait_for_writes(cluster, count):
    """Waits until the clients of each region have made `count` more writes."""
    before = {one["region"]: one["writes"] for one in status(cluster)["regions"]}
    wait_until(
        lambda: all(
            one["writes"] >= before.get(one["region"], 0) + count
            for one in status(cluster)["regions"]
        ),
        90,
        "the load's writes",
    )


def wait_for_outage(cluster, condition, number=1):
    def find():
        outages = [one for one in status(cluster)["outages"] if one["number"] == number]
        return outages and condition(outages[0]) and outages[0]

    return wait_until(find, 150, f"outage {number}")


def final(cluster, number=1):
    outage = wait_for_outage(cluster, lambda one: one["state"] == "final", number)
    print(json.dumps(outage))
    return outage


def figure(outage, name, scope=None):
    (found,) = (one for one in outage["figures"] if (one["name"], one["scope"]) == (name, scope))
    return found


def exact(outage, name, scope=None):
    found = figure(outage, name, scope)
    assert found["why"] is None and found["bounds"]["max"] == found["value"], found
    return found["value"]


def moves(outage):
    return [(move["clients"], move["from"], move["to"]) for move in outage["moves"]]


class RecipeClient:
    """Writes a new key every 50 ms through the failover recipe, and keeps a ledger."""

    def __init__(self, cluster, monkeypatch):
        cluster.create_table("ledger", regions=[EU])
        for name, value in cluster.client_environment().items():
            monkeypatch.setenv(name, value)
        self.client = RECIPE["Failover"]([US, EU], rest=600)
        self.calls = []
        self.stopped = threading.Event()
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def put(self, call):
        with contextlib.suppress(Exception):
            item = {"pk": {"S": call["key"]}}
            self.client.call("put_item", TableName="ledger", Item=item)
            call["end"] = time.time()

    def run(self):
        with ThreadPoolExecutor(100) as pool:
            while not self.stopped.wait(0.05):
                self.calls.append({"key": str(len(self.calls)), "start": time.time()})
                pool.submit(self.put, self.calls[-1])

    def close(self):
        self.stopped.set()
        self.thread.join()

    def downtime(self, since):
        """The longest run of calls that were not served within a second."""
        longest, first = 0, None
        for call in (call for call in self.calls if call["start"] >= since):
            if call.get("end", float("inf")) - call["start"] > 1:
                first = first or call["start"]
            elif first:
                longest, first = max(longest, call["start"] - first), None
        return longest

    def recovery_point(self, survivor_keys, fault_time):
        """The age of the oldest confirmed write that the surviving region lacked."""
        ends = [
            call.get("end", fault_time) for call in self.calls if call["key"] not in survivor_keys
        ]
        return fault_time - min([*ends, fault_time])


def recorded_writes(cluster):
    """The load's writes as the gateway saw them, and the time of the first fault."""
    writes, fault_time = {}, None
    for line in (cluster.directory / "history" / "clients.jsonl").read_text().splitlines()[:-1]:
        event = json.loads(line)
        if event["type"] == "invoke" and (event["table"], event["operation"]) == (
            "atoll-load",
            "put",
        ):
            writes[event["id"]] = event
        elif event["type"] == "fault":
            fault_time = fault_time or event["monotonic"]
        elif write := writes.get(event.get("id")):
            write[event["type"]] = event
    return list(writes.values()), fault_time


def is_confirmed(write):
    return "ok" in write and not {"left", "unheard"} & write.keys()


def scan(cluster, table, region, attribute):
    pages = (
        cluster.client(region).get_paginator("scan").paginate(TableName=table, ConsistentRead=True)
    )
    return {item[attribute]["S"] for page in pages for item in page["Items"]}


def replaced_by(writes):
    return {write["ok"].get("previous") for write in writes if "ok" in write}


def count_stranded(writes, fault_time, survivor_names):
    """The confirmed writes to us-east-1 of which eu-west-1 had neither them nor a later version."""
    seen = survivor_names | replaced_by(write for write in writes if write["region"] == EU)
    for write in reversed(writes):
        if write["write"] in seen and "ok" in write:
            seen.add(write["ok"].get("previous"))
    return sum(
        write["region"] == US
        and is_confirmed(write)
        and write["ok"]["monotonic"] <= fault_time
        and write["write"] not in seen
        for write in writes
    )


@pytest.mark.parametrize(
    "fault, moves_clients",
    sweep(
        [
            (f"region-down {US}", True),
            (f"region-down {US} --shape silent", True),
            (f"partition {US} rest", False),
        ],
        in_ci=1,
    ),
    ids=["dead", "silent", "partitioned"],
)
def test_a_regional_outage_agrees_with_the_ledgers(monkeypatch, fault, moves_clients):
    text = regions_text(US, EU, partitions_per_table=1, replication="{delay: 2s}")
    with contextlib.closing(Cluster(text=text, options=("--record", "history"))) as cluster:
        with contextlib.closing(RecipeClient(cluster, monkeypatch)) as client:
            cluster.atoll("load", "--failover", "--rate", "200", "--reads", "10")
            wait_for_writes(cluster, 300)
            cluster.atoll("fault", *fault.split())
            wait_for_outage(cluster, lambda one: one["measuredUntil"] > 3)
            assert served_by(cluster) == {US: EU if moves_clients else US, EU: EU}
            wait_for_writes(cluster, 300)
        live = status(cluster)["outages"][0]
        assert live["state"] == "active" and figure(live, "converged")["value"] is None
        survivor_names = scan(cluster, "atoll-load", EU, "w")
        survivor_keys = scan(cluster, "ledger", EU, "pk")
        before_heal, fault_time = recorded_writes(cluster)
        cluster.heal()
        outage = final(cluster)
        cluster.atoll("load", "--stop")
        cluster.converged("atoll-load")
        kept = scan(cluster, "atoll-load", EU, "w")
        writes, _ = recorded_writes(cluster)

    assert moves(outage) == [(US, US, EU), (US, EU, US)] * moves_clients
    if moves_clients:
        assert (
            exact(outage, "detection")
            <= outage["moves"][0]["noticedAt"]
            <= outage["moves"][0]["at"]
        )
    start = outage["startedAt"]
    # The worse of the two groups of clients counts, and the recipe's pauses can make it a range.
    rto = figure(outage, "rto")["bounds"]
    assert rto["min"] - TOLERANCE <= client.downtime(start) <= rto["max"] + TOLERANCE
    assert (rto["min"] > 0.8) == ("silent" in fault)
    rpo = exact(outage, "rpo", "by time")
    assert rpo > 1 and rpo == pytest.approx(
        client.recovery_point(survivor_keys, start), abs=TOLERANCE
    )
    # Writes that were on the wire at the fault count as stranded, but some still arrive.
    stranded = count_stranded(before_heal, fault_time, survivor_names)
    stranded += sum(
        call["key"] not in survivor_keys and call.get("end", start + 1) <= start
        for call in client.calls
    )
    assert stranded > 50 and exact(outage, "rpo", "writes") == pytest.approx(stranded, rel=0.2)
    kept |= replaced_by(writes)
    lost = sum(is_confirmed(write) and write["write"] not in kept for write in writes)
    unsure = sum("ok" not in write and "fail" not in write for write in writes)
    assert (lost > 10) == moves_clients
    assert exact(outage, "lost") == pytest.approx(lost, abs=min(unsure, 3))
    assert exact(outage, "converged") >= 0


@pytest.mark.parametrize("is_crash", [False, True], ids=["fault", "crash"])
def test_a_stopped_leader_is_replaced(cluster_factory, monkeypatch, is_crash):
    cluster = cluster_factory(text=regions_text(US, EU, nodes=3))
    with contextlib.closing(RecipeClient(cluster, monkeypatch)) as client:
        cluster.atoll("load", "--failover")
        wait_for_writes(cluster, 50)
        before = leaders(cluster)
        node = before[1]
        if is_crash:
            cluster.expect_errors()
            os.kill(cluster.node(node)["pid"], signal.SIGKILL)
        else:
            cluster.atoll("fault", "kill", node)
        live = wait_for_outage(
            cluster, lambda one: one["elections"] and all(row["to"] for row in one["elections"])
        )
        wait_for_writes(cluster, 50)
    if is_crash:
        cluster.atoll("fault", "restart", node)
    else:
        cluster.heal()
    outage = final(cluster)
    assert (outage["causes"][0]["fault"] is None) == is_crash
    assert {row["table"] for row in live["elections"]} <= {"atoll-load", "ledger"}
    elections = [row for row in live["elections"] if row["table"] == "atoll-load"]
    assert {row["partition"] for row in elections} == {n for n in before if before[n] == node}
    for row in elections:
        assert row["from"] == node != row["to"] and row["to"].startswith(US)
        assert row["unavailable"] > 0
    downtime = client.downtime(outage["startedAt"])
    assert figure(outage, "rto")["value"] == pytest.approx(downtime, abs=TOLERANCE)
    assert {call["key"] for call in client.calls if "end" in call} <= scan(
        cluster, "ledger", US, "pk"
    )
    assert exact(outage, "lost") == 0 or moves(outage)


def leaders(cluster):
    """The leader of each partition of the load's table in us-east-1, by its number."""
    ring = cluster.json("ring", "--table", "atoll-load", "--region", US)
    return {one["place"]: one["leader"] for one in ring["tables"][0]["partitions"]}


def test_plain_load_stays_in_its_region_and_is_down_until_the_heal(small):
    small.atoll("load")
    wait_for_writes(small, 30)
    small.atoll("fault", "region-down", US)
    live = wait_for_outage(small, lambda one: one["measuredUntil"] > 2)
    rto = figure(live, "rto")
    assert rto["bounds"]["max"] is None and rto["why"] and rto["value"] > 1
    small.heal()
    outage = final(small)
    assert not outage["moves"] and exact(outage, "lost") == 0
    assert exact(outage, "rto") == pytest.approx(outage["causes"][0]["until"], abs=1.5)
    assert exact(outage, "detection") < exact(outage, "rto")


def test_overlapping_faults_have_one_result_and_clients_skip_a_failed_fallback(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, EU, AP, replication="{delay: 1s}"))
    cluster.atoll("load", "--failover", "--region", US)
    wait_for_writes(cluster, 100)
    for region, fallback in [(US, EU), (EU, AP)]:
        cluster.atoll("fault", "region-down", region)
        wait_until(lambda fallback=fallback: served_by(cluster) == {US: fallback}, 60)
        wait_for_writes(cluster, 100)
    cluster.heal()
    outage = final(cluster)
    assert [cause["regions"] for cause in outage["causes"]] == [[US], [EU]]
    assert moves(outage)[:2] == [(US, US, EU), (US, EU, AP)] and moves(outage)[-1][2] == US
    assert all(0 <= move["noticedAt"] <= move["at"] for move in outage["moves"][:2])
    assert exact(outage, "rpo", "writes") > 10 and len(status(cluster)["outages"]) == 1


def test_an_outage_that_was_not_watched_whole_has_no_exact_result(small):
    small.atoll("load")
    wait_for_writes(small, 30)
    small.atoll("fault", "region-down", US)
    wait_for_outage(small, lambda one: one["measuredUntil"] > 0.5)
    small.atoll("load", "--stop")
    small.heal()
    stopped = final(small)
    assert figure(stopped, "rto")["why"] == "some clients have not recovered"
    assert exact(stopped, "lost") == 0

    small.atoll("load", "--failover")
    wait_for_writes(small, 30)
    small.atoll("fault", "region-down", US)
    processes = small.processes()
    small.stop(signal.SIGKILL)
    wait_until(lambda: not any(map(is_running, processes)))
    small.start()
    assert status(small)["outages"][0] == stopped
    killed = final(small, 2)
    assert all(figure(killed, name)["why"] == "the cluster stopped" for name in ("rto", "lost"))
    small.stop()
    assert not (small.cluster_directory / "replica-trace").exists()


def test_the_first_load_begins_without_a_failed_region(small):
    small.atoll("fault", "region-down", EU, "--shape", "silent")
    with ThreadPoolExecutor(3) as pool:
        list(pool.map(lambda _: small.atoll("load", "--failover"), range(3)))
    assert served_by(small) == {US: US}
    wait_for_writes(small, 10)
    small.heal()
    wait_until(lambda: served_by(small) == {US: US, EU: EU}, 90)
    assert "The load began during the outage." in final(small)["notes"]


def test_a_region_that_leaves_is_owed_no_writes_and_has_no_clients(cluster_factory):
    south = "sa-east-1"
    cluster = cluster_factory(text=regions_text(US, EU, AP, south))
    cluster.atoll("load", "--failover")
    wait_for_writes(cluster, 30)
    cluster.atoll("region", "remove", south)
    cluster.atoll("fault", "region-down", US, "--shape", "silent")
    with ThreadPoolExecutor(1) as pool:
        removal = pool.submit(cluster.atoll, "region", "remove", EU)
        wait_until(lambda: served_by(cluster) == {US: AP, AP: AP}, 60)
        wait_for_writes(cluster, 150)
        cluster.heal()
        removal.result()
    outage = final(cluster)
    # Only the writes on the wire were unreplicated, and only a timeout passed without service.
    assert exact(outage, "rpo", "writes") < 30 and exact(outage, "converged") >= 0
    assert exact(outage, "rto") < outage["causes"][0]["until"] / 2


def test_a_missing_trace_makes_the_data_figures_unknown(small):
    small.atoll("load", "--failover")
    wait_for_writes(small, 30)
    for segment in (small.cluster_directory / "replica-trace").glob(f"{EU}-a.*"):
        segment.unlink()
    small.atoll("fault", "region-down", US, "--for", "2s")
    outage = final(small)
    assert all(figure(outage, *name)["value"] is None for name in DATA)
    assert f"{EU}-a" in figure(outage, "lost")["why"] and figure(outage, "rto")["value"] is not None


def test_clients_follow_a_global_endpoint(cluster_factory):
    routing = "{policy: failover, interval: 500ms, ttl: 1s}"
    cluster = cluster_factory(text=regions_text(US, EU, global_endpoint=routing))
    cluster.atoll("load", "--failover")
    wait_until(lambda: served_by(cluster) == {US: US, EU: US}, 60)
    wait_for_writes(cluster, 30)
    cluster.atoll("fault", "region-down", US)
    wait_until(lambda: served_by(cluster) == {US: EU, EU: EU}, 60)
    wait_for_writes(cluster, 50)
    cluster.heal()
    outage = final(cluster)
    assert {(US, US, EU), (EU, US, EU), (US, EU, US)} <= set(moves(outage))
    moved = max(move["at"] for move in outage["moves"] if move["to"] == EU)
    assert exact(outage, "rto") == pytest.approx(moved, abs=TOLERANCE)
    assert exact(outage, "rpo", "by time") >= 0


def test_clients_use_a_region_that_is_added_later(cluster_factory):
    cluster = cluster_factory(text=regions_text(US))
    cluster.atoll("load", "--failover")
    grown = cluster.directory / "grown.yaml"
    grown.write_text(regions_text(US, EU))
    cluster.atoll("cluster", "apply", str(grown))
    wait_until(lambda: served_by(cluster) == {US: US, EU: EU}, 90)
    wait_for_writes(cluster, 30)
    cluster.atoll("fault", "region-down", US)
    wait_until(lambda: served_by(cluster) == {US: EU, EU: EU}, 60)
    cluster.heal()
    assert exact(final(cluster), "converged") >= 0

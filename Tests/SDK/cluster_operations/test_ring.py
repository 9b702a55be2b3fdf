"""`atoll ring` against the items that the nodes hold, and what a partial failure looks like."""

import contextlib
import json
import re
import urllib.error
import urllib.parse

import pytest
from conftest import regions_text, wait_until
from control_api import request

US, EU = "us-east-1", "eu-west-1"


def locate(cluster, key, table="shop"):
    query = urllib.parse.urlencode({"table": table, "key": key}, quote_via=urllib.parse.quote)
    status, text = request(cluster, "GET", f"/v1/ring/locate?{query}")
    assert status == 200, text
    return json.loads(text)


def stored(cluster):
    """The replicas that store each key: the leader that lists it, and those with its digest."""
    replicas = [
        (node["name"], partition)
        for node in cluster.nodes()
        for partition in cluster.control(node["name"], "digest?table=shop")["partitions"]
    ]
    holders = {}
    for node, led in replicas:
        equal = {(name, one["id"]) for name, one in replicas if one["digest"] == led["digest"]}
        start, end = led["leader"] and led["from"], f"&to={led['to']}" if led["to"] else ""
        # A node rejects the request if it has just handed over its leadership.
        with contextlib.suppress(urllib.error.HTTPError):
            while start:
                query = f"table=shop&partition={led['id']}&from={start}{end}"
                page = cluster.control(node, f"digest?{query}")
                holders.update((entry["key"]["pk"]["S"], equal) for entry in page["keys"])
                start = page["next"]
    return holders


def test_locate_names_the_nodes_that_hold_each_key(cluster_factory):
    cluster = cluster_factory("one-region")
    cluster.create_table("shop")
    keys = [f"key {number}" for number in range(1000)]
    with cluster.resource(US).Table("shop").batch_writer() as batch:
        for key in keys:
            batch.put_item({"pk": key})

    def check():
        located = {}
        for key in keys:
            [partition] = locate(cluster, key)["regions"][0]["partitions"]
            located[key] = {(node, partition["id"]) for node in partition["nodes"]}
        wait_until(lambda: stored(cluster) == located, 60, "the nodes to hold what locate says")
        return located

    before = check()
    cluster.atoll("partition", "split", "shop", "--partition", "2")
    split = check()
    cluster.atoll("node", "replace", f"{US}-b")
    assert before != split != check()


@pytest.fixture
def small(cluster_factory):
    return cluster_factory(text=regions_text(US, EU, network="{latency: 5ms}"))


@pytest.mark.quick
def test_locate_covers_every_region_and_every_part_of_a_split_collection(small):
    assert "There are no tables" in small.atoll("ring").stdout
    small.create_table("shop", sort=True, regions=[EU])
    small.atoll("partition", "split", "shop", "--at", "ann|5")
    east, west = (region["partitions"] for region in locate(small, "ann")["regions"])
    assert (len(east), len(west)) == (2, 1)
    for key, expected in zip(["ann|1", "ann|7"], east):
        assert [one["id"] for one in locate(small, key)["regions"][0]["partitions"]] == [
            expected["id"]
        ]
    for words, error in [("shop a|1|2", "is not a key"), ("absent a", "there is no table absent")]:
        assert error in small.atoll("ring", "locate", *words.split(), check=False).stderr

    small.fault("kill", EU)
    assert f"No node in {EU} responds" in small.atoll("ring", "locate", "shop", "ann").stdout
    ring = small.json("ring", "--region", EU)
    assert (ring["tables"], ring["nodes"][0]["state"], ring["nodes"][0]["leads"]) == (
        None,
        "dead",
        None,
    )


def test_a_region_without_a_majority_shows_the_partitions_that_serve(cluster_factory):
    cluster = cluster_factory(text=f"regions: [{US}]\npartitions-per-table: 16\n")
    cluster.create_table("shop")
    cluster.atoll("node", "add", US)
    partitions = wait_until(lambda: cluster.json("ring")["tables"])[0]["partitions"]
    serving = sum(f"{US}-a2" in partition["nodes"] for partition in partitions)
    assert 0 < serving < 16
    for zone in "ab":
        cluster.fault("kill", f"{US}-{zone}")
    wait_until(lambda: f"{US} partly down" in cluster.atoll("top", "--once").stdout)
    wait_until(
        lambda: (
            "the catalog" in (text := cluster.atoll("status").stdout)
            and f" {serving} of 16" in text
        )
    )
    wait_until(lambda: sum(node["leads"] or 0 for node in cluster.json("ring")["nodes"]) == serving)


def test_no_view_calls_a_dead_node_a_follower_or_an_uneven_ring_balanced(cluster_factory):
    region = "ap-northeast-1"
    cluster = cluster_factory(text=f"regions: [{region}]\npartitions-per-table: 8\n")
    cluster.create_table("shop", region=region)
    assert "balanced" not in cluster.atoll("node", "add", region).stdout
    cluster.fault("kill", f"{region}-b")
    wait_until(lambda: all(p["leader"] for p in cluster.json("ring")["tables"][0]["partitions"]))
    ring, location = (
        cluster.atoll("ring", *words).stdout for words in ([], ["locate", "shop", "k"])
    )
    for text, count in ((ring, 8), (location, 1)):
        rows = [line for line in text.splitlines() if "% to " in line]
        assert [re.findall(r" b\b\S*(?: \(\w+\))?", row) for row in rows] == [[" b (dead)"]] * count
        assert max(map(len, text.splitlines())) <= 100
    least = min(node["replicas"] for node in cluster.json("ring")["nodes"])
    assert f"uneven, {least} to 8 per node" in ring
    assert re.search(r"last change: added a2\n.*\n.*new first node +\d+\.\d% +75\.0%", ring)


def test_a_large_cluster_lists_partitions_with_and_without_a_catalog_leader(cluster_factory):
    regions = f"[{{name: {US}, nodes: 3}}, {{name: {EU}, nodes: 10}}]"
    cluster = cluster_factory(text=f"regions: {regions}\n")
    cluster.create_table("shop")

    def leaders():
        [table] = wait_until(lambda: cluster.json("ring")["tables"])
        return [bool(partition["leader"]) for partition in table["partitions"]]

    wait_until(lambda: leaders() == [True] * 16)
    for zone in "ab":
        cluster.fault("kill", f"{US}-{zone}")
    wait_until(lambda: leaders() == [False] * 16)


def counts(cluster, name):
    return [region[name] for region in cluster.json("load", "status")["regions"]]


def test_load_runs_in_its_own_table_until_it_is_stopped(small):
    assert "No traffic" in small.atoll("load", "--stop").stdout
    small.atoll("load")
    wait_until(lambda: min(counts(small, "reads") + counts(small, "writes")) > 5)
    for words, error in [
        ("--rate 0", "from 1 to"),
        ("--reads x", "whole"),
        ("--table nope", "no table"),
    ]:
        assert error in small.atoll("load", *words.split(), check=False).stderr
    small.fault("endpoint", EU, "--shape", "refuse")
    wait_until(lambda: counts(small, "failed")[1] > 0)
    small.heal()
    final = small.json("load", "--stop")
    assert small.client(US).scan(TableName="atoll-load")["Count"] > 0
    # The result of the outage may still be measured after the load has stopped.
    assert not final["isRunning"] and small.json("load", "status")["regions"] == final["regions"]


def test_load_never_replaces_an_item_of_the_user(small):
    small.create_table("shop")
    small.put("shop", US, "load-hot", price=3)
    mine = small.get("shop", US, "load-hot")
    status = small.json("load", "--table", "shop", "--reads", "0", "--hot-key", "50%")
    assert (status["hotKey"], status["settings"]["regions"]) == ("load-hot", [US])
    wait_until(lambda: min(counts(small, "failed") + counts(small, "writes")) > 0)
    assert counts(small, "reads") == [0] and small.get("shop", US, "load-hot") == mine


def test_load_needs_no_key_and_no_certificate(cluster_factory):
    security = "{policies: enforced, tls: required}"
    cluster = cluster_factory(text=regions_text(US, EU, security=security))
    cluster.atoll("load")
    wait_until(lambda: min(counts(cluster, "reads") + counts(cluster, "writes")) > 5)


def test_a_shortened_list_has_the_busiest_partition(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, partitions_per_table=64))
    cluster.atoll("load", "--hot-key", "100")
    [hot] = locate(cluster, "load-hot", "atoll-load")["regions"][0]["partitions"]
    assert hot["place"] > 16
    wait_until(lambda: f" {hot['place']}  " in cluster.atoll("ring").stdout)


def test_a_plan_names_the_replicas_of_deleted_tables(cluster_factory):
    cluster = cluster_factory(text=regions_text(US))
    client = cluster.client(US)
    for table in ("shop", "gone"):
        cluster.create_table(table)
    stream = {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}
    client.update_table(TableName="gone", StreamSpecification=stream)
    wait_until(lambda: cluster.status("gone", US) == "ACTIVE")
    assert "deleted" not in cluster.atoll("node", "add", US).stdout
    client.delete_table(TableName="gone")
    wait_until(lambda: client.list_tables()["TableNames"] == ["shop"])
    output = cluster.atoll("node", "add", US).stdout
    assert "of 8 replicas" in output
    assert "includes 4 replicas kept for the streams or exports of deleted tables" in output

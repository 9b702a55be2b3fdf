"""Today's binary in one cluster with the binary of a release.

ATOLL_EARLIER_BINARY names that binary. By default it is the release that scripts/earlier builds.
"""

import json
import os
import pathlib
import subprocess
import zlib

import pytest
from change_streams.test_stream_metadata import numbers, write_transactions
from change_streams.test_streams import Stream
from closed import iterators
from conftest import BINARY, ROOT, regions_text, wait_until
from workload import NamedLoad

from compatibility.test_versions import about, refusal, running, upgrade

US, EU = "us-east-1", "eu-west-1"
# The outcomes that clients of shared keys get from a healthy cluster.
HARMLESS = {
    "acknowledged",
    "ConditionalCheckFailedException",
    "TransactionCanceledException",
    "TransactionConflictException",
}


@pytest.fixture(scope="module")
def earlier():
    binary = (
        os.environ.get("ATOLL_EARLIER_BINARY")
        or subprocess.check_output([ROOT / "scripts" / "earlier"], text=True).strip()
    )
    assert about(binary)["build"] != about(BINARY)["build"]
    return pathlib.Path(binary).resolve()


def failures(load):
    return sum(count for (_, how), count in dict(load.outcomes).items() if how not in HARMLESS)


def make_table(cluster, regions):
    """Creates a table with an index and a stream, which produce most kinds of log entry."""
    cluster.client(US).create_table(
        TableName="mixed",
        BillingMode="PAY_PER_REQUEST",
        KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
        AttributeDefinitions=[
            {"AttributeName": name, "AttributeType": "S"} for name in ("pk", "w")
        ],
        GlobalSecondaryIndexes=[
            {
                "IndexName": "by-w",
                "KeySchema": [{"AttributeName": "w", "KeyType": "HASH"}],
                "Projection": {"ProjectionType": "ALL"},
            }
        ],
        StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"},
    )
    wait_until(lambda: cluster.status("mixed", US) == "ACTIVE", 60, "the table being active")
    for region in regions[1:]:
        cluster.add_replica("mixed", US, region)


def check_agreements(cluster):
    """Asserts that each pair of nodes uses the newest common format; returns those formats."""

    def programs():
        found = {name: report and report["program"] for name, report in cluster.reports().items()}
        return all(p and len(p["agreed"]) == len(found) - 1 for p in found.values()) and found

    found = wait_until(programs, 60, "every node having agreed with every other")
    for program in found.values():
        assert program["refusals"] == 0, program
        for peer in program["agreed"]:
            both = (program, found[peer["node"]])
            assert peer["format"] == min(one["formats"]["newest"] for one in both)
    return {peer["format"] for program in found.values() for peer in program["agreed"]}


@pytest.mark.parametrize("starter, regions", [("earlier", [US, EU]), ("today", [US])])
def test_two_versions_serve_side_by_side_there_and_back(cluster_factory, earlier, starter, regions):
    first, second = (earlier, BINARY) if starter == "earlier" else (BINARY, earlier)
    builds = [about(binary)["build"] for binary in (first, second)]
    cluster = cluster_factory(
        text=regions_text(*regions, nodes=3, partitions_per_table=3),
        binary=first,
        options=["--record", "recording"],
    )
    make_table(cluster, regions)
    with NamedLoad(cluster, "mixed", regions, rate=15) as load:
        load.go_on(20)
        steps = upgrade(cluster, second, "--only", f"{US}-a")["steps"]
        assert [*running(cluster).values()] == [builds[1]] + [builds[0]] * (3 * len(regions) - 1)
        assert "the nodes run different binaries" in cluster.atoll("status").stdout
        newest = [about(binary)["formats"]["newest"] for binary in (first, second)]
        assert check_agreements(cluster) == {newest[0], min(newest)}
        # The only node of its version is given everything by those of the other.
        before = failures(load)
        cluster.fault("restart", f"{US}-a", "--wipe", timeout=300)
        load.go_on(20)
        by_the_wipe = failures(load) - before
        # Both follow a split, and a move to a node of the first.
        cluster.atoll("partition", "split", "mixed", "--partition", 1, "--region", US, timeout=300)
        cluster.atoll("node", "replace", f"{US}-b", timeout=300, check=False)
        assert f"{US}-b" not in running(cluster) and running(cluster)[f"{US}-b2"] == builds[0]
        load.go_on(20)
        steps += upgrade(cluster, second)["steps"]
        assert set(running(cluster).values()) == {builds[1]}
        load.go_on(20)
        steps += upgrade(cluster, first)["steps"]
        assert set(running(cluster).values()) == {builds[0]}
        load.go_on(20)
    check_agreements(cluster)
    assert len(steps) == 6 * len(regions) and sum(step["handedOver"] for step in steps) > 0
    print(f"{failures(load)} failed, {by_the_wipe} of them by the wipe:", dict(load.outcomes))
    # Upgrades fail none, but a machine that stalls loses leases.
    assert failures(load) - by_the_wipe < len(steps), load.outcomes
    if len(regions) > 1:
        cluster.converged("mixed")
    expected = cluster.items("mixed", US)

    def indexed():
        entries = cluster.client(US).scan(TableName="mixed", IndexName="by-w")["Items"]
        return {(entry["pk"]["S"], entry["w"]["S"]) for entry in entries}

    wait_until(lambda: indexed() == {(key, item["w"]) for key, item in expected.items()}, 60)
    cluster.stop()
    assert json.loads(cluster.atoll("history", "check", "recording", "--json").stdout)["finals"]
    # The other one starts on what both have written.
    cluster.binary, cluster.options = second, []
    cluster.start()
    assert cluster.items("mixed", US) == expected
    assert set(running(cluster).values()) == {builds[1]}


def test_what_a_later_binary_has_written_the_earlier_one_keeps(cluster_factory, earlier):
    cluster = cluster_factory(text=regions_text(US, nodes=3))
    cluster.create_table("kept")
    client = cluster.client(US)
    client.update_contributor_insights(TableName="kept", ContributorInsightsAction="ENABLE")
    upgrade(cluster, earlier, "--only", f"{US}-a")
    assert check_agreements(cluster) == {about(b)["formats"]["newest"] for b in (earlier, BINARY)}
    upgrade(cluster, earlier)
    client.update_table(TableName="kept", DeletionProtectionEnabled=True)
    upgrade(cluster, BINARY)
    assert client.describe_table(TableName="kept")["Table"]["DeletionProtectionEnabled"]
    told = client.describe_contributor_insights(TableName="kept")
    assert told["ContributorInsightsStatus"] == "ENABLED"


def test_a_binary_without_immediate_mode_cannot_join_a_cluster_that_uses_it(
    cluster_factory, earlier
):
    cluster = cluster_factory("one-region", options=["--immediate"])
    assert "does not support 'immediate'" in refusal(cluster, earlier)


def test_data_of_a_later_format_bar_the_way_back(cluster_factory, earlier):
    """As if a binary that writes today's newest format had run on one node."""
    cluster = cluster_factory(text=regions_text(US, nodes=3))
    newest = about(BINARY)["formats"]["newest"]
    cluster.stop()
    identity = cluster.data(f"{US}-a") / "identity"
    lines = identity.read_text().splitlines(keepends=True)
    text = "".join([lines[0], f"format {newest}\n", *lines[2:-1]])
    identity.write_text(f"{text}checksum {zlib.crc32(text.encode())}\n")
    cluster.start()
    # The others may have been given its entries.
    for letter in "bc":
        marked = cluster.data(f"{US}-{letter}") / "identity"
        wait_until(lambda marked=marked: f"\nformat {newest}\n" in marked.read_text())
    assert f"is in format {newest}, and it reads" in refusal(cluster, earlier)
    cluster.stop()
    cluster.binary = earlier
    with pytest.raises(AssertionError, match=f"is of a newer Atoll \\(format {newest},"):
        cluster.start()


def test_checkpoints_survive_an_upgrade_and_a_rollback(cluster_factory, earlier):
    cluster = cluster_factory(text=regions_text(US, nodes=1), binary=earlier)
    stream = Stream(cluster)

    def restart(binary):
        cluster.stop()
        cluster.binary = binary
        cluster.start()

    write_transactions(stream, 0)
    old = {shard: numbers(stream, shard) for shard in stream.shards}
    restart(BINARY)
    for shard, own in old.items():
        assert numbers(stream, shard, own[1]) == own[2:]
    cluster.json("stream", "roll", stream.table)
    write_transactions(stream, 1)
    new = {shard: numbers(stream, shard) for shard in stream.shards if shard not in old}
    assert sum(map(len, new.values())) == 60
    restart(earlier)
    for shard, own in new.items():
        # The earlier release repeats the checkpoint's transaction, but skips nothing.
        assert len(numbers(stream, shard, own[0])) == len(own)
        assert len(numbers(stream, shard, own[-1])) < len(own)


def test_shard_iterators_work_in_a_mixed_cluster(cluster_factory, earlier):
    """An iterator has no ARN in front while the gateway or a node of the region is older."""
    for first, second in ((BINARY, earlier), (earlier, BINARY)):
        cluster = cluster_factory(text=regions_text(US, nodes=3), binary=first)
        cluster.create_table("streamed").update_table(
            TableName="streamed",
            StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"},
        )
        wait_until(lambda c=cluster: c.status("streamed", US) == "ACTIVE", 20, "the stream")
        upgrade(cluster, second, *(["--only", f"{US}-a"] if second == earlier else []))
        stream = cluster.describe("streamed", US)["LatestStreamArn"]
        clients = [
            cluster.client(US, cluster.node_endpoint(node["name"]), service="dynamodbstreams")
            for node in cluster.nodes()
        ]
        for iterator in iterators(clients[1], stream):
            for client in clients:
                assert "|" not in iterator
                iterator = client.get_records(ShardIterator=iterator)["NextShardIterator"]
        cluster.stop()

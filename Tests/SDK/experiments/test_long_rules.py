"""Rules of hours and days in seconds. When exactly they take effect: experiments in virtual time."""

import pytest
from conftest import Cluster, error_of, regions_text, unique, wait_until
from experiments.test_run import figure, place, run  # noqa: F401

US, EU, AP = "us-east-1", "eu-west-1", "ap-northeast-1"
DENIED = "REPLICATION_NOT_AUTHORIZED"
TEXT = regions_text(US, EU, AP, network="{latency: 2ms}", partitions_per_table=1, shard_age="1h")


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=TEXT)
    yield cluster
    cluster.close()


def scale(cluster, time):
    """Changes the scale while the cluster runs, so that no test races with a deadline."""
    (cluster.directory / "next.yaml").write_text(TEXT + f"time: {time}\n")
    cluster.atoll("cluster", "apply", "next.yaml")


def test_a_denied_replica_catches_up_in_time_and_goes_on_alone_after_20_hours(cluster):
    name = unique("orders")
    cluster.create_table(name, regions=[EU, AP])
    scale(cluster, "x10")
    fault = cluster.fault("deny-replication", EU, "--table", name, "--for", "19h")
    assert 6_000_000 < fault["remainingMs"] <= 6_840_000
    assert fault["measurements"][-1]["after"] == f"not authorized: {name}"
    assert cluster.status(name, EU) == DENIED

    def denial():
        replica = next(r for r in cluster.describe(name, US)["Replicas"] if r["RegionName"] == EU)
        return replica["ReplicaStatus"] == DENIED and replica["ReplicaInaccessibleDateTime"]

    since = wait_until(denial)
    cluster.put(name, EU, "held")
    cluster.fault("restart", EU)
    said = cluster.atoll("status").stdout
    assert "time ×10" in said and f"{name} in {EU} will be a single-Region table in 19h" in said
    cluster.cross()
    assert denial() == since and cluster.get(name, US, "held") is None
    cluster.heal(fault)
    cluster.wait_for_item(name, US, "held", {})
    cluster.wait_for_replica(name, US, EU)

    fault = cluster.fault("deny-replication", EU)
    cluster.put(name, EU, "here")
    cluster.put(name, US, "there")
    scale(cluster, "×100000")
    wait_until(lambda: cluster.replicas(name, AP) == {US: "ACTIVE", AP: "ACTIVE"})
    cluster.heal(fault)
    assert (cluster.status(name, EU), cluster.replicas(name, EU)) == ("ACTIVE", {})
    cluster.cross()
    assert set(cluster.items(name, EU)) == {"held", "here"}
    cluster.wait_for_item(name, AP, "there", {})
    assert set(cluster.items(name, AP)) == {"held", "there"}
    wait_until(lambda: not any(cluster.backlog(name).values()))


def test_a_denied_replica_of_a_strong_table_refuses_and_is_lost_after_7_days(cluster):
    name = unique("accounts")
    scale(cluster, "real")
    cluster.create_table(name)
    cluster.client(US).update_table(
        TableName=name, MultiRegionConsistency="STRONG",
        ReplicaUpdates=[{"Create": {"RegionName": region}} for region in (EU, AP)])
    for region in (EU, AP):
        cluster.wait_for_replica(name, US, region)
    cluster.put(name, EU, "old")

    def is_refused():
        batch = {name: [{"PutRequest": {"Item": {"pk": {"S": "never"}}}}]}
        errors = [error_of(call, *words, **more)[0] for call, words, more in [
            (cluster.put, (name, EU, "never"), {}), (cluster.get, (name, EU, "old"), {}),
            (cluster.items, (name, EU), {}),
            (cluster.client(EU).batch_write_item, (), {"RequestItems": batch})]]
        return set(errors) == {"AccessDeniedException"} and cluster.status(name, EU) == DENIED

    fault = cluster.fault("deny-replication", EU)
    cluster.put(name, AP, "new")
    assert is_refused() and cluster.get(name, EU, "old", consistent=False) == {"pk": "old"}
    assert f"{name} in {EU} will be permanently lost in 6d 23h" in cluster.atoll("status").stdout
    cluster.heal(fault)
    assert cluster.get(name, EU, "new") == {"pk": "new"}

    fault = cluster.fault("deny-replication", EU)
    scale(cluster, "×1000000")
    wait_until(lambda: cluster.replicas(name, US) == {US: "ACTIVE", AP: "ACTIVE"})
    assert f"permanently lost: {name}" in cluster.atoll("heal", fault["id"]).stdout
    cluster.fault("restart", EU)
    assert is_refused() and f"in {EU} is permanently lost\n" in cluster.atoll("status").stdout
    assert "permanently lost MRSC replica" in cluster.atoll("diff", name).stdout
    cluster.client(EU).delete_table(TableName=name)
    cluster.put(name, US, "last")
    assert set(cluster.items(name, AP)) == {"old", "new", "last"}


def test_a_key_of_the_topology_goes_over_the_scale(cluster):
    (cluster.directory / "fast.yaml").write_text(TEXT + "time: x1000\nglobal-endpoint: {table: orders}\n")
    shown = cluster.json("topology", "show", "fast.yaml")
    assert (shown["time"], shown["globalEndpoint"]["table"]) == ("×1000", "orders")
    assert (shown["shardAgeNs"], shown["streamRetentionNs"]) == (3600e9, 86.4e9)
    refused = cluster.atoll("up", "fast.yaml", "--time", "x0.5", check=False)
    assert refused.returncode and "--time x1000" in refused.stderr


def test_a_real_consumer_is_not_refused_before_24_hours_and_then_is(place):  # noqa: F811
    (place / "one.yaml").write_text(regions_text(US))
    text = ("topology: one.yaml\nload: {us-east-1: 10/s}\nexpect: [took effect > 24h]\n"
            "steps: [{at: 0s, do: watch orders for stream}]\n")
    status, report = run(place, text, "--time", "x40000")
    assert status == 0 and figure(report, "took effect") > 86_400
    assert "here)" in report["steps"][0]["outcome"]

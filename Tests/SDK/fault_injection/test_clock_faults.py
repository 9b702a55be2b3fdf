"""Tombstones, TTL and streams under clock errors that exceed their timeouts."""

import time

import pytest
from change_streams.test_streams import EU, US, Stream
from conftest import regions_text, wait_until
from preloading import fake_time


def test_a_slow_clock_cannot_write_before_a_collected_tombstone(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, EU, nodes=1, stamps="wall", time="x100000"))
    cluster.create_table("carts", US, regions=[EU])
    cluster.put("carts", US, "cart", state="old")
    cluster.wait_for_item("carts", EU, "cart", {"state": "old"})
    cluster.client(US).delete_item(TableName="carts", Key={"pk": {"S": "cart"}})
    wait_until(lambda: cluster.get("carts", EU, "cart") is None)
    # The paused region cannot query the other, so it keeps its tombstone.
    cluster.fault("pause-replication", US, EU, "--one-way")
    cluster.fault("clock", EU, "--offset", "-1h")

    def write_survives():
        cluster.put("carts", EU, "cart", state="new")
        return cluster.get("carts", EU, "cart")

    wait_until(write_survives, 20, "a write that beats the tombstone")
    cluster.heal()
    cluster.wait_for_item("carts", US, "cart", {"state": "new"})


def test_immediate_mode_expires_items_after_a_fast_clock(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, nodes=1, immediate="true") + "ttl-sweep: 1s\n")
    cluster.create_table("sessions").update_time_to_live(
        TableName="sessions", TimeToLiveSpecification={"Enabled": True, "AttributeName": "until"}
    )
    cluster.fault("clock", US, "--offset", "+1h")
    cluster.put("sessions", US, "lasting")
    cluster.heal()
    cluster.put("sessions", US, "expired", until=int(time.time()) - 60)
    wait_until(lambda: cluster.get("sessions", US, "expired") is None, 20, "the TTL delete")


def test_a_fast_clock_expires_no_stream(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, nodes=1))
    live, deleted = Stream(cluster), Stream(cluster)
    for stream in (live, deleted):
        stream.put("a", 1)
    deleted.items.delete_table(TableName=deleted.table)
    wait_until(lambda: deleted.describe()["StreamStatus"] == "DISABLED")
    cluster.json("stream", "roll", live.table)
    cluster.fault("clock", US, "--offset", "+25h")
    # A rollover also trims expired shards.
    cluster.json("stream", "roll", live.table)
    assert len(live.all()) == len(deleted.all()) == 1


@pytest.mark.dynamic
def test_a_frozen_clock_is_rejected(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, nodes=1))
    cluster.environment.update(fake_time("2024-05-01 12:00:00"))
    done = cluster.atoll("up", cluster.topology, "--port-offset", cluster.offset, check=False)
    del cluster.environment["LD_PRELOAD"]
    assert done.returncode == 1 and "stopped the monotonic clock" in done.stderr

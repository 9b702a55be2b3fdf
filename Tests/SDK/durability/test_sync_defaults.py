"""Clusters that keep their data sync it, also on a slow disk; temporary clusters do not."""

import pathlib
import shutil
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import ROOT, regions_text
from preloading import preloading
from user_project import Project

from durability.test_power_cuts import EU, US, write

AP = "ap-northeast-1"
# A watermark has no boot ID if its node syncs every turn.
BOOT_ID = slice(8, 16)


def syncs_every_turn(watermark):
    return not any(watermark.read_bytes()[BOOT_ID])


@pytest.fixture
def slow_syncs(tmp_path, monkeypatch):
    library, source = tmp_path / "slow.so", pathlib.Path(__file__).with_name("slow_syncs.c")
    subprocess.check_call(["clang", "-shared", "-fPIC", "-o", library, source])
    monkeypatch.setenv("LD_PRELOAD", preloading(library)["LD_PRELOAD"])


@pytest.mark.dynamic
def test_an_outage_ends_although_a_node_was_killed_during_a_sync(slow_syncs, cluster_factory):
    cluster = cluster_factory(text=regions_text(US, EU))
    # At this rate a node nearly always syncs, and about half of its turns apply a change.
    cluster.atoll("load", "--rate", "400", "--reads", "0")
    for _ in range(4):
        cluster.fault("region-down", US)
        outage = cluster.json("heal", "--all", "--wait", "100s")["outage"]
        assert outage["state"] == "final" and "incomplete" not in " ".join(outage["notes"])


@pytest.mark.dynamic
def test_slow_syncs_cause_no_election_and_no_error(slow_syncs, cluster_factory):
    cluster = cluster_factory()
    cluster.create_table("orders", US, regions=[EU, AP])
    assert syncs_every_turn(cluster.data(f"{US}-a") / "watermark")

    def terms():
        return {
            (region, number): max(report["term"] for report in reports.values())
            for region in (US, EU, AP)
            for number, reports in cluster.partitions("orders", region).items()
        }

    before, started = terms(), time.monotonic()
    clients = [cluster.client(region) for region in (US, EU, AP)]

    def put(number):
        time.sleep(max(0, started + number / 100 - time.monotonic()))
        clients[number % 3].put_item(TableName="orders", Item={"pk": {"S": str(number)}})

    with ThreadPoolExecutor(10) as pool:
        list(pool.map(put, range(500)))
    assert terms() == before


@pytest.mark.parametrize(
    ("settings", "is_synced"), [({}, False), ({"durability": "disk"}, True)], ids=["plain", "disk"]
)
def test_a_temporary_cluster_syncs_only_on_request(tmp_path, settings, is_synced):
    project = Project(tmp_path)
    project.write({"one.yaml": regions_text(US, **settings)})
    copy = 'cp "$ATOLL_DIR"/*/nodes/*/data/watermark .'
    project.atoll("exec", "one.yaml", "--", "sh", "-c", copy, check=True)
    assert syncs_every_turn(tmp_path / "watermark") == is_synced


@pytest.mark.parametrize("adds_region", [False, True])
@pytest.mark.parametrize("names_topology", [False, True])
def test_a_cluster_of_an_earlier_shipped_topology_syncs_and_keeps_its_regions(
    cluster_factory, adds_region, names_topology
):
    shipped = (ROOT / "topologies" / "two-small.yaml").read_text()
    cluster = cluster_factory(text=regions_text(US))
    cluster.stop()
    shutil.rmtree(cluster.cluster_directory)
    file = cluster.directory / "two-small.yaml"
    file.write_text(shipped + "durability: process\n")
    cluster.topology = str(file)
    cluster.start()
    assert not syncs_every_turn(cluster.data(f"{US}-a") / "watermark")
    region = AP if adds_region else EU
    if adds_region:
        cluster.atoll("region", "add", AP, "--nodes", 1)
    cluster.create_table("orders", region)
    keys = write(cluster, region, "old")
    cluster.stop()

    file.write_text(shipped)
    selection = [file] if names_topology else ["--cluster", "two-small"]
    cluster.atoll("up", *selection, "--port-offset", cluster.offset, "--detach")
    try:
        assert syncs_every_turn(cluster.data(f"{US}-a") / "watermark")
        assert set(cluster.items("orders", region)) == keys
    finally:
        cluster.atoll("down")

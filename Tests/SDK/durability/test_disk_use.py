"""`atoll status` accounts for the cluster's directory, and retained logs are released."""

import os
import random
import subprocess

import pytest
from conftest import Cluster, regions_text, unique, wait_until

US, EU = "us-east-1", "eu-west-1"
MB = 1_000_000


@pytest.fixture
def cluster(cluster_factory) -> Cluster:
    return cluster_factory(text=regions_text(US, EU, stream_limit="8MiB"))


def parts(cluster: Cluster) -> dict:
    return cluster.json("status")["disk"]["parts"]


def write(cluster: Cluster, table: str, megabytes: int) -> None:
    """Puts the same items of 100 KB in each call."""
    client = cluster.client(US, retries=10)
    for number in range(10 * megabytes):
        value = random.Random(number).randbytes(100_000)
        client.put_item(TableName=table, Item={"pk": {"S": str(number)}, "v": {"B": value}})


def disk_that_matches_du(cluster: Cluster) -> dict:
    """Repeats both measurements, because a file can change between them."""

    def measure() -> dict | None:
        disk = cluster.json("status")["disk"]
        du = subprocess.run(
            ["du", "-sB1", cluster.cluster_directory], capture_output=True, check=False
        )
        return disk if int(du.stdout.split()[0]) == disk["totalBytes"] else None

    disk = wait_until(measure, what="the total of du")
    assert disk["complete"]
    assert sum(size or 0 for size in disk["parts"].values()) == disk["totalBytes"]
    return disk


def assert_log_is_mostly(part: str, size: int, found: dict) -> None:
    """The segment in which a part starts is divided by the number of entries, not their sizes."""
    print(found)
    log = sum(found[name] for name in ("replicationBacklog", "stream", "followers"))
    assert log == pytest.approx(size, rel=0.05)
    assert found[part] > 0.7 * log


def test_a_backlog_becomes_stream_data_and_then_items(cluster: Cluster) -> None:
    table = unique("disk")
    cluster.create_table(table, US, regions=[EU])
    cluster.fault("pause-replication", US, EU)
    write(cluster, table, megabytes=5)
    paused = disk_that_matches_du(cluster)["parts"]
    assert_log_is_mostly("replicationBacklog", 5 * MB, paused)
    assert "MB  journal: replication backlog" in cluster.atoll("status").stdout
    cluster.heal()
    wait_until(lambda: parts(cluster)["replicationBacklog"] < MB / 10, 60, "no backlog")
    wait_until(lambda: 10 * MB <= parts(cluster)["items"] < 10.1 * MB, 90, "flushed items")
    streams = sum(stream["bytes"] for stream in cluster.json("streams")["streams"])
    assert streams > 5 * MB
    assert_log_is_mostly("stream", streams, parts(cluster))


def test_other_files_are_named_and_dead_nodes_are_unknown(cluster: Cluster) -> None:
    name = "large\x1b[2J"
    folder = cluster.cluster_directory / name
    folder.mkdir()
    (folder / "file").write_bytes(random.Random(1).randbytes(3 * MB))
    os.link(folder / "file", folder / "same")
    (folder / "loop").symlink_to(folder)
    disk = disk_that_matches_du(cluster)
    assert disk["largestOther"] == [{"path": name, "bytes": pytest.approx(3 * MB, rel=0.05)}]
    assert disk["parts"]["unknown"] == 0
    text = cluster.atoll("status").stdout
    assert "MB  large" in text and "\x1b" not in text
    for region in (US, EU):
        cluster.fault("kill", region)
    dead = disk_that_matches_du(cluster)["parts"]
    data = [
        path
        for part in ("db", "journal")
        for path in cluster.cluster_directory.glob(f"nodes/*/data/{part}")
    ]
    du = subprocess.run(["du", "-csB1", *data], capture_output=True, check=True)
    assert dead["unknown"] == int(du.stdout.split()[-2])
    assert dead["items"] is None and dead["stream"] is None

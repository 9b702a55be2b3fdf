"""Journals that lose their ends: nodes refuse to start, and `atoll up --repair` keeps the data."""

import os
import pathlib
import shutil
import signal
import struct
import subprocess
import threading
import zlib

import pytest
from botocore.exceptions import BotoCoreError, ClientError
from conftest import Cluster, is_running, regions_text, wait_until

US, EU = "us-east-1", "eu-west-1"


def unsynced(*regions: str, **settings: object) -> str:
    """Returns a topology whose nodes can lose their last writes in a power cut."""
    return regions_text(*regions, durability="process", **settings)


def kill_everything(cluster: Cluster) -> None:
    pids = cluster.processes()
    for number in (signal.SIGSTOP, signal.SIGKILL):
        for pid in reversed(pids):
            os.kill(pid, number)
    cluster.process.wait()
    wait_until(lambda: not any(map(is_running, pids)))


def cut_journal(cluster: Cluster, node: str, key: str) -> None:
    """Removes the write of `key` and all later ones."""
    newest = max((cluster.data(node) / "journal").glob("*.log"))
    os.truncate(newest, newest.read_bytes().index(key.encode()))


def change_boot(watermark: pathlib.Path) -> None:
    """Changes the boot ID in a watermark, if it has one."""
    start, boot, _, turn = struct.unpack("<4Q", watermark.read_bytes())
    header = struct.pack("<2Q", start, boot and boot ^ 2)
    watermark.write_bytes(header + struct.pack("<2Q", zlib.crc32(header), turn))


def pretend_reboot(cluster: Cluster, loses_power: bool = False) -> None:
    """With `loses_power`, the turn table goes back to the cluster's first start."""
    paths = list(cluster.cluster_directory.glob("nodes/*/data/watermark"))
    assert paths
    for path in paths:
        change_boot(path)
    if loses_power:
        (cluster.cluster_directory / "turns").write_bytes(bytes(4096))


def failed_start(cluster: Cluster) -> str:
    cluster.process = cluster.spawn_up(stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    text = cluster.process.communicate(timeout=60)[0]
    assert cluster.process.returncode == 1, text
    return text


def write(cluster: Cluster, region: str, prefix: str) -> set[str]:
    keys = [f"{prefix}-{number:02}" for number in range(20)]
    for key in keys:
        cluster.put("orders", region, key)
    return set(keys)


def enable_stream(cluster: Cluster) -> str:
    cluster.client(US).update_table(
        TableName="orders",
        StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"},
    )
    wait_until(lambda: cluster.status("orders", US) == "ACTIVE")
    return cluster.describe("orders", US)["LatestStreamArn"]


def streamed_keys(cluster: Cluster, arn: str) -> set[str]:
    streams, keys = cluster.client(US, service="dynamodbstreams"), set()
    for shard in streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]:
        start = streams.get_shard_iterator(
            StreamArn=arn, ShardId=shard["ShardId"], ShardIteratorType="TRIM_HORIZON"
        )
        records = streams.get_records(ShardIterator=start["ShardIterator"])["Records"]
        keys |= {record["dynamodb"]["Keys"]["pk"]["S"] for record in records}
    return keys


def enable_pitr(cluster: Cluster) -> None:
    cluster.client(US).update_continuous_backups(
        TableName="orders", PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True}
    )


def restore(cluster: Cluster, target: str) -> set[str]:
    cluster.client(US).restore_table_to_point_in_time(
        SourceTableName="orders", TargetTableName=target, UseLatestRestorableTime=True
    )
    wait_until(lambda: cluster.status(target, US) == "ACTIVE")
    return set(cluster.items(target, US))


def test_encrypted_data_stays_encrypted(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, security="{at-rest: encrypted}"))
    cluster.create_table("orders", US)
    keys = write(cluster, US, "old")
    kill_everything(cluster)
    cluster.start("--repair")
    assert set(cluster.items("orders", US)) == keys
    assert b"MANIFEST" not in (cluster.data(f"{US}-a") / "db" / "CURRENT").read_bytes()


def test_a_repair_recovers_lost_writes_from_another_region(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, EU))
    cluster.create_table("orders", US, regions=[EU])
    keys = write(cluster, US, "old")
    cluster.converged("orders")
    kill_everything(cluster)
    cut_journal(cluster, f"{US}-a", "old-10")
    text = failed_start(cluster)
    assert "has lost its end" in text and "--repair" in text
    cluster.start("--repair")
    keys |= write(cluster, US, "new") | write(cluster, EU, "other")
    cluster.converged("orders")
    assert set(cluster.items("orders", US)) == set(cluster.items("orders", EU)) == keys
    assert (cluster.cluster_directory / "nodes.before-repair").is_dir()


@pytest.mark.parametrize("damage", ["truncated", "deleted"])
def test_one_node_with_a_short_journal_stays_down_until_it_is_rebuilt(cluster_factory, damage):
    cluster, node = cluster_factory(text=regions_text(US, nodes=3)), f"{US}-b"
    cluster.create_table("orders", US)
    cluster.stop()
    cluster.start()
    keys = write(cluster, US, "old")
    cluster.converged("orders")
    kill = cluster.fault("kill", node)
    if damage == "truncated":
        cut_journal(cluster, node, "old-10")
    else:
        max((cluster.data(node) / "journal").glob("*.log")).unlink()
    healed = cluster.atoll("heal", kill["id"], check=False)
    assert healed.returncode == 1 and "its data is corrupt" in healed.stdout
    cluster.fault("restart", node, "--wipe")
    assert set(cluster.items("orders", US)) == keys


@pytest.mark.parametrize("durability, end", [("process", Cluster.stop), ("disk", kill_everything)])
def test_synced_data_starts_after_a_reboot(cluster_factory, durability, end):
    cluster = cluster_factory(text=regions_text(US, durability=durability))
    cluster.create_table("orders", US)
    keys = write(cluster, US, "old")
    end(cluster)
    pretend_reboot(cluster)
    cluster.start()
    assert set(cluster.items("orders", US)) == keys


def test_a_repair_after_a_reboot_keeps_transactions_whole(cluster_factory):
    cluster = cluster_factory(text=unsynced(US, nodes=3, partitions_per_table=4))
    cluster.create_table("orders", US)
    client, done = cluster.client(US, retries=0), [0] * 8

    def transact(worker: int) -> None:
        while True:
            items = [
                {"pk": {"S": f"{worker}-{part}"}, "n": {"N": str(done[worker] + 1)}}
                for part in range(6)
            ]
            try:
                client.transact_write_items(
                    TransactItems=[{"Put": {"TableName": "orders", "Item": i}} for i in items]
                )
                done[worker] += 1
            except ClientError:
                continue
            except BotoCoreError:
                return

    threads = [threading.Thread(target=transact, args=[n], daemon=True) for n in range(len(done))]
    for thread in threads:
        thread.start()
    wait_until(lambda: min(done) >= 3)
    kill_everything(cluster)
    for thread in threads:
        thread.join()
    pretend_reboot(cluster, loses_power=True)
    assert "the machine restarted" in failed_start(cluster)
    cluster.start("--repair")
    for worker, count in enumerate(done):
        values = {cluster.get("orders", US, f"{worker}-{part}")["n"] for part in range(6)}
        assert values in ({count}, {count + 1})


def test_streams_and_backups_work_after_a_repair(cluster_factory):
    cluster = cluster_factory(text=regions_text(US))
    cluster.create_table("orders", US)
    arn = enable_stream(cluster)
    enable_pitr(cluster)
    old = write(cluster, US, "old")
    restore(cluster, "before")
    kill_everything(cluster)
    cluster.start("--repair")
    assert "point-in-time recovery of table orders ends" in cluster.output()
    new = write(cluster, US, "new")
    assert streamed_keys(cluster, arn) == new
    enable_pitr(cluster)
    assert restore(cluster, "after") == old | new
    assert set(cluster.items("before", US)) == old


def test_a_copy_of_a_cluster_that_did_not_stop_gets_a_warning(cluster_factory):
    cluster = cluster_factory(text=regions_text(US))
    home = cluster.cluster_directory
    kill_everything(cluster)
    shutil.copytree(home.rename(cluster.directory / "original"), home)
    cluster.start()
    assert "is a copy of a cluster that was not stopped" in cluster.output()


def test_an_unattended_cluster_repairs_itself_only_after_a_power_cut(cluster_factory):
    cluster = cluster_factory(text=unsynced(US), options=["--restart-nodes"])
    cluster.create_table("orders", US)
    keys = write(cluster, US, "old")
    for reboots, loses_power in [(False, False), (True, False), (True, True)]:
        kill_everything(cluster)
        if reboots:
            pretend_reboot(cluster, loses_power)
        cluster.start()
        assert ("Repair complete" in cluster.output()) == loses_power
        assert set(cluster.items("orders", US)) == keys

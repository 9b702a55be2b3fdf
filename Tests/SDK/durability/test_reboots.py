"""After a reboot, killed nodes start unrepaired exactly if all disks show the same instant."""

import os
import pathlib
import random
import shutil
import signal
import struct
import threading

import pytest
from botocore.exceptions import BotoCoreError, ClientError
from conftest import Cluster, process_state, wait_until

from durability.test_power_cuts import (
    EU,
    US,
    enable_pitr,
    enable_stream,
    failed_start,
    kill_everything,
    pretend_reboot,
    restore,
    streamed_keys,
    unsynced,
    write,
)


def save_image(cluster: Cluster, name: str) -> pathlib.Path:
    """Copies the cluster's files at one instant."""
    pids = cluster.processes()
    for pid in pids:
        os.kill(pid, signal.SIGSTOP)
    wait_until(lambda: all(process_state(pid) == "T" for pid in pids))
    image = cluster.directory / name
    shutil.copytree(cluster.cluster_directory, image, ignore=shutil.ignore_patterns("programs"))
    for pid in pids:
        os.kill(pid, signal.SIGCONT)
    return image


def cut_power(cluster: Cluster, images: dict[str, pathlib.Path]) -> None:
    """Takes each part of the cluster's directory from its own image, then reboots."""
    for part, image in images.items():
        target = cluster.cluster_directory / part
        if target.is_dir():
            shutil.rmtree(target)
            shutil.copytree(image / part, target)
        else:
            shutil.copy(image / part, target)
    pretend_reboot(cluster)


@pytest.mark.parametrize("settings", [{}, {"security": "{at-rest: encrypted}"}])
def test_a_kill_under_load_and_a_reboot_keep_streams_and_pitr(cluster_factory, settings):
    cluster = cluster_factory(text=unsynced(US, nodes=3, **settings))
    cluster.create_table("orders", US)
    arn = enable_stream(cluster)
    enable_pitr(cluster)
    keys, client = write(cluster, US, "old"), cluster.client(US, retries=0)
    assert restore(cluster, "before") == keys

    def load(worker: int) -> None:
        while True:
            key = f"{worker}-{len(keys)}"
            try:
                client.put_item(TableName="orders", Item={"pk": {"S": key}})
                keys.add(key)
            except ClientError:
                continue
            except BotoCoreError:
                return

    threads = [threading.Thread(target=load, args=[n], daemon=True) for n in range(8)]
    for thread in threads:
        thread.start()
    wait_until(lambda: len(keys) > 100)
    kill_everything(cluster)
    for thread in threads:
        thread.join()
    pretend_reboot(cluster)
    cluster.start()
    assert "no repair is needed" in cluster.output()
    keys |= write(cluster, US, "new")
    items = set(cluster.items("orders", US))
    assert keys <= items == streamed_keys(cluster, arn) == restore(cluster, "after")


def test_wiped_and_long_dead_nodes_start_after_a_reboot(cluster_factory):
    cluster = cluster_factory(text=unsynced(US, nodes=3))
    cluster.create_table("orders", US)
    keys = write(cluster, US, "old")
    cluster.fault("restart", f"{US}-b", "--wipe")
    cluster.fault("kill", f"{US}-c")
    keys |= write(cluster, US, "new")
    kill_everything(cluster)
    pretend_reboot(cluster)
    # This directory fails the check after it has accepted the first node.
    blocker = cluster.data(f"{US}-b") / "watermark.new"
    blocker.mkdir()
    assert "cannot check" in failed_start(cluster)
    blocker.rmdir()
    cluster.start()
    cluster.converged("orders")
    assert "no repair is needed" in cluster.output()
    assert set(cluster.items("orders", US)) == keys


def test_a_resized_cluster_from_a_snapshot_starts_on_another_machine(cluster_factory):
    cluster = cluster_factory(text=unsynced(US))
    cluster.create_table("orders", US)
    keys = write(cluster, US, "old")
    cluster.atoll("snapshot", "save", "early")
    write(cluster, US, "dropped")
    cluster.atoll("snapshot", "load", "early")
    for change in (["add", US], ["remove", f"{US}-a"]):
        cluster.atoll("node", *change)
        cluster.atoll("cluster", "wait")
    home = cluster.cluster_directory
    kill_everything(cluster)
    shutil.copytree(home.rename(cluster.directory / "original"), home)
    pretend_reboot(cluster)
    cluster.start()
    assert "no repair is needed" in cluster.output()
    assert set(cluster.items("orders", US)) == keys


def test_a_kill_inside_a_commit_allows_one_more_turn(cluster_factory):
    cluster = cluster_factory(text=unsynced(US))
    cluster.create_table("orders", US)
    keys = write(cluster, US, "old")
    path = cluster.cluster_directory / "turns"
    # An odd slot is inside a commit, where the journal's end is not known.
    while True:
        kill_everything(cluster)
        (slot,) = struct.unpack_from("<I", path.read_bytes())
        if slot % 2 == 0:
            break
        cluster.start()
    pretend_reboot(cluster)
    for contents in [b"", b"\1", *(struct.pack("<I", slot + step) for step in (-3, -2, 2))]:
        path.write_bytes(contents)
        assert "does not end at the recorded commit" in failed_start(cluster)
    path.write_bytes(struct.pack("<I", slot - 1))
    cluster.start()
    assert set(cluster.items("orders", US)) == keys


def test_only_disks_of_one_instant_start_after_a_power_cut(cluster_factory):
    seed = int(os.environ.get("ATOLL_SEED") or random.getrandbits(32))
    print(f"ATOLL_SEED={seed}")
    draw = random.Random(seed)
    cluster = cluster_factory(text=unsynced(US, EU))
    cluster.create_table("orders", US, regions=[EU])
    keys, images = set(), {}
    for name in ("first", "second", "third"):
        keys = keys | write(cluster, draw.choice([US, EU]), name)
        cluster.converged("orders")
        images[save_image(cluster, name)] = keys
    kill_everything(cluster)
    parts = ["turns", f"nodes/{US}-a", f"nodes/{EU}-a"]
    for odd in parts * 2:
        common, other = draw.sample(list(images), 2)
        cut_power(cluster, dict.fromkeys(parts, common) | {odd: other})
        text = failed_start(cluster)
        assert "inconsistent after the reboot" in text and "--repair" in text
    image = draw.choice(list(images)[:-1])
    cut_power(cluster, dict.fromkeys(parts, image))
    cluster.start()
    keys = images[image] | write(cluster, US, "new") | write(cluster, EU, "other")
    cluster.converged("orders")
    assert set(cluster.items("orders", US)) == set(cluster.items("orders", EU)) == keys


@pytest.mark.parametrize("settings", [{}, {"security": "{at-rest: encrypted}"}])
def test_an_archive_that_is_ahead_of_the_journals_needs_a_repair(cluster_factory, settings):
    cluster = cluster_factory(text=unsynced(US, **settings))
    cluster.create_table("orders", US)
    enable_pitr(cluster)
    restore(cluster, "empty")
    image = save_image(cluster, "image")
    assert write(cluster, US, "lost") == restore(cluster, "full")
    kill_everything(cluster)
    cut_power(cluster, dict.fromkeys(["turns", "nodes"], image))
    assert "has writes that the journals lost" in failed_start(cluster)

"""Data written by each released commit opens whole. released_data.py makes the fixtures."""

import json
import resource
import shutil
import subprocess
import sys
import time
import zlib

import pytest
from conftest import BINARY, Cluster, wait_until
from preloading import fake_time
from released_archives import unpack
from released_clusters import order_key, put_order
from released_contents import (
    EU,
    OHIO,
    US,
    contents,
    scan,
    stream_records,
    table_contents,
    without_new_fields,
)
from released_format_17 import (
    RELEASES,
    features,
    searches,
    wait_until_recovered,
    wait_until_settled,
)
from released_local import Local

from compatibility import format_1_store


class Released(Cluster):
    """A cluster in an unpacked fixture. It does not run until the test starts it."""

    def __init__(self, name):
        self.expected = None
        self.log_start = 0
        super().__init__("two-small")
        self.expected = unpack(name, self.directory)
        self.home = self.cluster_directory
        self.original = self.files("nodes")
        if self.home.name != "two-small":
            self.topology = shutil.copy(self.home / "topology.yaml", self.directory)

    def start(self, *options):
        if self.expected:
            super().start(*options)

    def files(self, folder):
        root = self.home / folder
        paths = (path for path in root.rglob("*") if path.is_file())
        return {path.relative_to(root): zlib.crc32(path.read_bytes()) for path in paths}

    def failed_start(self, **options):
        """Returns the error of an `atoll up` that must fail without changing the data."""
        before = self.files("nodes")
        command = [BINARY, "up", self.topology, "--port-offset", str(self.offset)]
        done = subprocess.run(
            command,
            cwd=self.directory,
            env=self.environment,
            capture_output=True,
            text=True,
            timeout=60,
            check=False,
            **options,
        )
        assert done.returncode == 1 and "--fresh" not in done.stderr, done.stderr
        assert self.files("nodes") == before
        assert [path.name for path in self.home.glob("nodes*")] == ["nodes"]
        return done.stderr

    def assert_starts_complete(self, *options):
        self.start(*options)
        assert contents(self) == self.expected["tables"]


@pytest.fixture
def released(cluster_factory):
    def make(name="5563df2-stopped"):
        cluster_factory.clusters.append(Released(name))
        return cluster_factory.clusters[-1]

    return make


@pytest.mark.parametrize("ending", ["stopped", "killed"])
def test_format_1_is_migrated_and_keeps_working(released, ending):
    cluster = released(f"5563df2-{ending}")
    cluster.assert_starts_complete()
    assert f"{EU} orders: 20 items" in cluster.output()
    assert cluster.files("nodes.format-1") == cluster.original
    # One conflict was recorded by the old release. The migration decides the other.
    assert len(cluster.conflicts("orders")) == 2

    put_order(cluster, US, 11, "after")
    cluster.client(EU).delete_item(TableName="orders", Key=order_key(110))
    cluster.converged("orders")
    items = scan(cluster, EU, "orders", ConsistentRead=True)
    states = {item["sk"]["N"]: item["state"]["S"] for item in items}
    assert states["11"] == "after" and "110" not in states
    wait_until(
        lambda: all(scan(cluster, r, "orders", IndexName="by-state") == items for r in (US, EU))
    )
    wait_until(
        lambda: sorted(r["eventName"] for r in stream_records(cluster)) == ["INSERT", "REMOVE"]
    )
    cluster.add_replica("late", US, EU)
    assert cluster.items("late", EU) == {"last": {"pk": "last"}}

    cluster.stop()
    cluster.start()
    assert "Migrating" not in cluster.output()
    assert [entry["Item"] for entry in table_contents(cluster, US, "orders")["items"]] == items


def test_a_delete_survives_if_its_tombstone_was_collected_before_it_replicated(released):
    cluster = released()
    folders = [cluster.data(node["name"]) for node in cluster.nodes()]
    subprocess.run([sys.executable, format_1_store.__file__, *folders], check=True)
    cluster.assert_starts_complete()


def test_a_migration_that_is_killed_is_tried_again(released):
    cluster = released()
    for step in ("Migrating", "[1/5]", "[3/5]", "[5/5]"):
        with cluster.spawn_up(stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as up:
            # If the previous kill came too late, this start has nothing left to migrate.
            assert any(step in line or "Ctrl-C" in line for line in up.stdout)
            up.kill()
        assert cluster.original in (cluster.files("nodes"), cluster.files("nodes.format-1"))
    cluster.assert_starts_complete()


def test_an_interrupted_switch_is_finished_only_after_its_commit_point(released):
    cluster = released()
    cluster.start()
    cluster.stop()
    (cluster.home / "nodes").rename(cluster.home / "nodes.migrated")
    cluster.assert_starts_complete()
    assert "Migrating" not in cluster.output()

    put_order(cluster, US, 0, "only in the copy")
    cluster.stop()
    (cluster.home / "nodes").rename(cluster.home / "nodes.migrated")
    shutil.copytree(cluster.home / "nodes.format-1", cluster.home / "nodes")
    cluster.assert_starts_complete()
    assert cluster.files("nodes.format-1") == cluster.files("nodes.format-1.2") == cluster.original


def test_a_migration_without_disk_space_leaves_the_original(released):
    cluster = released()
    for size in (0, 1_000, 100_000):
        error = cluster.failed_start(
            preexec_fn=lambda size=size: resource.setrlimit(resource.RLIMIT_FSIZE, (size, size))
        )
        assert "Free enough disk space" in error
    cluster.assert_starts_complete()


def test_only_one_of_two_starts_migrates(released):
    cluster = released()
    starts = [cluster.spawn_up(), cluster.spawn_up()]
    [loser] = wait_until(lambda: [up for up in starts if up.poll() is not None], 60)
    [cluster.process] = [up for up in starts if up is not loser]
    wait_until(cluster.is_up, 60)
    assert loser.returncode == 1 and cluster.output().count("Migrating") == 1
    assert contents(cluster) == cluster.expected["tables"]


def test_a_store_that_is_in_use_is_not_migrated(released):
    cluster = released()
    hold = "import fcntl; f = open('db/LOCK', 'r+'); fcntl.lockf(f, fcntl.LOCK_EX); input('\\n')"
    with subprocess.Popen(
        [sys.executable, "-c", hold],
        cwd=cluster.data(f"{EU}-a"),
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
    ) as node:
        node.stdout.readline()
        assert f"in use by process {node.pid}" in cluster.failed_start()
        node.communicate(b"\n")


def test_a_corrupt_replica_is_named_and_the_others_suffice(released):
    cluster = released("5563df2-killed")
    data = cluster.data(f"{US}-b")
    with max(data.glob("db/*.log")).open("r+b") as log:
        log.seek(5_000)
        log.write(b"corrupt")
    error = cluster.failed_start()
    assert f"cannot read {data}" in error and "move it elsewhere" in error
    data.rename(cluster.directory / "corrupt")
    cluster.assert_starts_complete()
    assert f"warning: {US}-b has no data" in cluster.output()


@pytest.mark.parametrize("count", [2, 8])
def test_a_wrong_partition_count_is_an_error(released, count):
    cluster = released()
    with (cluster.home / "topology.yaml").open("a") as file:
        file.write(f"partitions-per-table: {count}\n")
    assert "check that partitions-per-table" in cluster.failed_start()


@pytest.mark.parametrize(("number", "age"), [(5, "an older"), (999, "a newer")])
def test_an_unsupported_format_is_explained(released, number, age):
    cluster = released()
    for path in cluster.home.glob("nodes/*/data/identity"):
        text = path.read_text().partition("checksum")[0].replace("format 1", f"format {number}")
        path.write_text(f"{text}checksum {zlib.crc32(text.encode())}\n")
    error = cluster.failed_start()
    assert f"{age} Atoll (format {number}); this version reads formats 10 to " in error
    assert "migrates format 1" in error and "--cluster NAME" in error


def test_be2ffc7d_tables_and_backup(released):
    cluster = released("be2ffc7d")
    cluster.assert_starts_complete()
    cluster.put("strong", US, "after")
    assert cluster.get("strong", EU, "after") == {"pk": "after"}
    cluster.client(US).restore_table_from_backup(
        TargetTableName="restored", BackupArn=cluster.expected["backup"]
    )
    wait_until(lambda: cluster.status("restored", US) == "ACTIVE", 60)
    assert scan(cluster, US, "restored") == scan(cluster, US, "orders")


@pytest.mark.dynamic
def test_be2ffc7d_stream(released):
    cluster = released("be2ffc7d")
    # Stream records expire after 24 hours, so the cluster runs an hour after they were written.
    offset = round(cluster.expected["time"] + 3600 - time.time())
    cluster.environment.update(fake_time(f"{offset:+}s"))
    cluster.assert_starts_complete()
    records = stream_records(cluster)
    assert len(records) == 20 and records == cluster.expected["stream"]


def test_be2ffc7d_snapshot_file(released):
    cluster = released("be2ffc7d")
    shutil.rmtree(cluster.directory / ".atoll")
    cluster.assert_starts_complete("--snapshot", "./saved.snapshot")


def test_be2ffc7d_history(released):
    cluster = released("be2ffc7d")
    then = json.loads((cluster.directory / "history-check.json").read_text())
    now = cluster.json("history", "check", "history")
    for field in ("verdict", "operations", "keys", "decisions", "finals"):
        assert now[field] == then[field]
    checks = {check["check"]: (check["verdict"], check["judged"]) for check in now["checks"]}
    for check in then["checks"]:
        assert checks[check["check"]] == (check["verdict"], check["judged"])


def assert_has_format_17_features(cluster):
    wait_until_recovered(cluster)
    assert contents(cluster) == cluster.expected["tables"]
    then = cluster.expected["features"]
    assert without_new_fields(features(cluster), then) == then


@pytest.mark.parametrize("release", RELEASES)
def test_format_17_tables_and_backup(released, release):
    cluster = released(release)
    cluster.start()
    assert_has_format_17_features(cluster)

    # The remaining replicas still replicate, and the departed one receives nothing.
    cluster.put("left", US, "after")
    cluster.wait_for_item("left", OHIO, "after", {})
    assert cluster.get("left", EU, "after") is None
    cluster.client(US).restore_table_from_backup(
        TargetTableName="restored", BackupArn=cluster.expected["backup"]
    )
    wait_until_settled(cluster)
    then = cluster.expected["features"][f"{US}/vectors"]["searches"]
    assert without_new_fields(searches(cluster, US, "restored"), then) == then

    # A vector index still follows the writes of another region.
    cluster.client(US).delete_item(TableName="vectors", Key={"pk": {"S": "0"}})
    wait_until(lambda: '"pk": {"S": "0"}' not in json.dumps(searches(cluster, EU, "vectors")))


@pytest.mark.parametrize("release", RELEASES)
def test_format_17_snapshot_file(released, release):
    cluster = released(release)
    shutil.rmtree(cluster.directory / ".atoll")
    cluster.start("--snapshot", "./saved.snapshot")
    assert_has_format_17_features(cluster)


@pytest.mark.parametrize("release", RELEASES)
def test_folder_of_atoll_local(tmp_path, release):
    expected = unpack(f"{release}-local", tmp_path)["databases"]
    with Local(BINARY, tmp_path) as local:
        # In reverse, because the first request would claim the main database if it had no owner.
        for owner, then in reversed(expected.items()):
            assert without_new_fields(local.contents(owner), then) == then
            local.client(owner).put_item(TableName="things", Item={"pk": {"S": "after"}})
    with Local(BINARY, tmp_path, "-sharedDb", "-optimizeDbBeforeStartup") as local:
        items = local.contents("another/local")["things"]["items"]
        assert items == [{"pk": {"S": "after"}}, *expected["first/local"]["things"]["items"]]

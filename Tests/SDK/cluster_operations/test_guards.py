"""At its known limits, Atoll warns or refuses instead of reporting a wrong result."""

import contextlib
import json
import os
import random
import shutil
import signal
import subprocess
import time
import types
import urllib.request

import pytest
from closed import ClosedCluster, policy
from conftest import BINARY, Cluster, is_running, port_offset, regions_text, typed, wait_until
from durability.test_power_cuts import EU, US, cut_journal, kill_everything, pretend_reboot, write
from local_testing.test_local import ITEM, Local
from preloading import fake_time

from cluster_operations.test_host_limits import LoopbackHosts

DIVERGENCE = "regions can diverge on deleted items"


def timeline(cluster: Cluster) -> dict:
    with urllib.request.urlopen(f"http://127.0.0.1:{8090 + cluster.offset}/v1/film") as response:
        return json.load(response)


@pytest.mark.parametrize("others", [[EU], [EU, "ap-south-1"]], ids=["two", "three"])
def test_only_a_delete_that_the_writer_had_not_received_is_a_conflict(cluster_factory, others):
    seed = int(os.environ.get("ATOLL_SEED", random.randrange(2**32)))
    print(f"seed {seed}")
    rng = random.Random(seed)
    # The region that deletes each key. Only the "seen" deletes reach US before it writes.
    seen, unseen, replaced = (
        {f"{kind}-{n}": rng.choice(others) for n in range(rng.randint(2, 5))}
        for kind in ("seen", "unseen", "replaced")
    )
    keys, lost = [*seen, *unseen, *replaced], unseen | replaced
    rng.shuffle(keys)
    cluster = cluster_factory(text=regions_text(US, *others, time="x10000"))
    cluster.create_table("carts", US, regions=others)

    def delete(regions: dict[str, str]) -> None:
        for key, region in regions.items():
            cluster.client(region).delete_item(TableName="carts", Key=typed({"pk": key}))

    def tombstones(region: str) -> int:
        partitions = cluster.reports()[f"{region}-a"]["tables"][0]["partitions"]
        return sum(partition.get("tombstones", 0) for partition in partitions)

    for key in keys:
        cluster.put("carts", rng.choice([US, *others]), key)
    cluster.converged("carts")
    delete(seen)
    cluster.converged("carts")
    # A paused region cannot query US, so it keeps its tombstones.
    for region in others:
        cluster.fault("pause-replication", region, US, "--one-way")
    wait_until(lambda: tombstones(US) == 0)
    assert all(tombstones(region) == len(seen) for region in others)
    delete(lost)
    # By their timestamps, all writes could follow a collection.
    half_retention_later = time.time() + 4.4
    wait_until(lambda: time.time() > half_retention_later)
    for key in keys:
        cluster.put("carts", US, key, state="new")
        for region in others:
            cluster.wait_for_item("carts", region, key, {"state": "new"})
    assert "uncertain conflict" in cluster.atoll("conflicts").stdout
    wait_until(lambda: "uncertain conflict on carts" in json.dumps(timeline(cluster)))
    # These writes replace the deletes in their batches, so US never receives those.
    for key, region in replaced.items():
        cluster.put("carts", region, key, state="newer")
    cluster.heal()
    cluster.converged("carts")
    report = cluster.json("conflicts")
    conflicts = {conflict["key"]["pk"]["S"]: conflict for conflict in report["conflicts"]}
    assert {key: conflict["loser"]["region"] for key, conflict in conflicts.items()} == lost
    assert report["total"] == len(lost)
    # With a third region, even the winner's region cannot confirm a loss.
    assert all(("uncertainty" in conflicts[key]) == (len(others) > 1) for key in unseen)
    assert "uncertain: " in cluster.atoll("conflicts", conflicts["replaced-0"]["id"]).stdout


def test_only_a_start_after_a_kill_warns_of_missing_counts(cluster_factory):
    cluster = cluster_factory(text=regions_text(US))
    for end in (kill_everything, Cluster.stop):
        end(cluster)
        cluster.start()
        assert ("counts may be missing" in cluster.output()) == (end is kill_everything)


def test_a_node_restored_from_a_live_copy_is_named(cluster_factory):
    cluster, node = cluster_factory(text=regions_text(US, nodes=3)), f"{US}-b"
    cluster.create_table("orders", US)
    cluster.fault("freeze", node)
    shutil.copytree(cluster.data(node), cluster.directory / "copy")
    cluster.heal()
    write(cluster, US, "new")

    def is_caught_up() -> bool:
        groups = cluster.partitions("orders", US).values()
        return all(len({replica["commit"] for replica in group.values()}) == 1 for group in groups)

    wait_until(is_caught_up)
    cluster.fault("kill", node)
    shutil.rmtree(cluster.data(node))
    (cluster.directory / "copy").rename(cluster.data(node))
    cluster.heal()
    assert not is_caught_up()
    wait_until(lambda: f"{node} is not catching up" in cluster.output(), 60)
    assert f"atoll fault restart {node} --wipe" in cluster.atoll("status").stdout
    assert cluster.output().count("is not catching up") == 1
    cluster.fault("restart", node, "--wipe")
    wait_until(is_caught_up)


def test_a_snapshot_is_refused_while_a_journal_is_short(cluster_factory):
    cluster, node = cluster_factory(text=regions_text(US, nodes=3)), f"{US}-b"
    cluster.create_table("orders", US)
    write(cluster, US, "old")
    cluster.converged("orders")
    kill = cluster.fault("kill", node)
    cut_journal(cluster, node, "old-10")
    assert "its data is corrupt" in cluster.atoll("heal", kill["id"], check=False).stdout
    saved = cluster.atoll("snapshot", "save", "short", check=False)
    assert saved.returncode == 1 and f"the data of {node} is corrupt" in saved.stderr
    cluster.fault("restart", node, "--wipe")
    cluster.atoll("snapshot", "save", "rebuilt")


def test_no_database_of_atoll_local_needs_a_repair_after_a_power_cut(tmp_path):
    command, port = [BINARY, "local", "-dbPath", "."], 8000 + port_offset()
    server = Local(command, port, tmp_path / "first.log")
    try:
        for key in ("one", "other"):
            server.ready().fill(key=key)
        pids = {server.process.pid, *server.pids()}
        for number in (signal.SIGSTOP, signal.SIGKILL):
            for pid in sorted(pids, reverse=True):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, number)
        server.process.wait()
        wait_until(lambda: not any(map(is_running, pids)))
        databases = [file.parent for file in server.directory.glob("**/cluster.json")]
        assert len(databases) == 2
        for database in databases:
            pretend_reboot(types.SimpleNamespace(cluster_directory=database), loses_power=True)
        server = Local(command, port, tmp_path / "second.log")
        for key in ("one", "other"):
            assert server.ready().items(key=key) == [ITEM]
        for database in databases:
            assert not (database / "nodes.before-repair").exists()
    finally:
        server.stop()


def test_a_deny_that_is_not_enforced_gets_a_warning():
    with contextlib.closing(ClosedCluster("{policies: enforced}")) as cluster:
        for effect, resource, warns in [
            ("Deny", "*", False),
            ("Deny", "arn:aws:dynamodb:*:*:table/orders", False),
            ("Allow", "arn:aws:cloudwatch:*:*:alarm:errors", False),
            ("Deny", "arn:aws:cloudwatch:*:*:alarm:errors", True),
        ]:
            document = policy({"Effect": effect, "Action": "*", "Resource": resource})
            added = cluster.atoll("key", "add", "ann", "--policy", cluster.file(document, "ann"))
            assert ("does not stop CloudWatch calls" in added.stderr) == warns


def test_the_key_of_a_system_backup_is_named(cluster_factory):
    cluster = cluster_factory(text=regions_text(US))
    key = cluster.client(US, service="kms").create_key()["KeyMetadata"]["Arn"]
    client = cluster.create_table("orders", US)
    client.update_table(
        TableName="orders",
        SSESpecification={"Enabled": True, "SSEType": "KMS", "KMSMasterKeyId": key},
    )
    wait_until(lambda: cluster.status("orders", US) == "ACTIVE")
    client.update_continuous_backups(
        TableName="orders", PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True}
    )
    client.delete_table(TableName="orders")
    wait_until(lambda: client.list_backups(BackupType="SYSTEM")["BackupSummaries"])
    wait_until(lambda: f"needs the KMS key {key}" in cluster.output())


def test_status_explains_a_blocked_deletion(cluster_factory):
    text = regions_text(US, nodes=3, partitions_per_table=16)
    cluster = cluster_factory(text=text.replace("replication-factor: 3", "replication-factor: 1"))
    for table in ("orders", "stock"):
        cluster.create_table(table, US)
    hosts = [set(cluster.leaders(table, US).values()) for table in ("orders", "stock")]
    catalog = cluster.reports()[f"{US}-a"]["catalog"]["leader"]
    cluster.fault("kill", min((hosts[0] & hosts[1]) - {catalog}))
    cluster.client(US).delete_table(TableName="orders")
    assert cluster.status("orders", US) == "DELETING"
    wait_until(lambda: "or also delete stock" in cluster.atoll("status").stdout)
    cluster.client(US).delete_table(TableName="stock")
    wait_until(lambda: cluster.client(US).list_tables()["TableNames"] == [])
    assert "DELETING" not in cluster.atoll("status").stdout


def test_a_slow_clock_after_a_larger_time_scale_gets_a_warning(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, EU), options=["--time", "x100000"])
    cluster.create_table("carts", US, regions=[EU])
    cluster.stop()
    cluster.options = []
    cluster.start()
    assert DIVERGENCE not in cluster.output()
    cluster.fault("clock", EU, "--offset", "-1h")
    wait_until(lambda: f"{DIVERGENCE}: the clock of {EU}-a" in cluster.output())


class SkewedHosts(LoopbackHosts):
    """Runs the second region's agent with a clock that is 20 seconds slow."""

    def start_agent(self, region: str) -> "subprocess.Popen[bytes]":
        skew = {**fake_time("-20s"), "FAKETIME_DONT_FAKE_MONOTONIC": "1"} if region == EU else {}
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(self, "environment", {**self.environment, **skew})
            return super().start_agent(region)


@pytest.mark.dynamic
def test_hosts_with_distant_clocks_get_a_warning():
    hosts = f"{{{US}: 127.0.0.1, {EU}: localhost}}"
    cluster = SkewedHosts(text=regions_text(US, EU, hosts=hosts, time="x100000"))
    try:
        assert cluster.json("status")["hosts"][1]["clockOffsetNs"] < -10e9
        wait_until(lambda: f"{DIVERGENCE}: the clock of localhost" in cluster.output())
    finally:
        cluster.stop()
        for agent in cluster.agents.values():
            agent.terminate()
            agent.wait()
        cluster.close()


def test_the_timeline_marks_lag_that_lacks_samples(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, EU, nodes=3))
    cluster.create_table("orders", US, regions=[EU])

    def shows_lag(gaps: list[int]) -> bool:
        write(cluster, US, "key")
        sample = timeline(cluster)["moments"][-1]
        return sample["lag"][0] is not None and sample.get("lagGaps", []) == gaps

    wait_until(lambda: shows_lag([]))
    cluster.fault("freeze", f"{EU}-b")
    wait_until(lambda: shows_lag([0]))
    cluster.heal()
    wait_until(lambda: shows_lag([]))

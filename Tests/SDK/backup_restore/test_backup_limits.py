"""Backups, jobs and snapshots report the limits that they reach."""

import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess

import pytest
from conftest import BINARY, Cluster, error_of, regions_text, unique, wait_until
from preloading import preloading

from backup_restore.test_backups import ended, filled, job_of, keep, report, window

US, EU, AP = "us-east-1", "eu-west-1", "ap-northeast-1"


@pytest.fixture(scope="module")
def cluster():
    text = regions_text(US, EU, AP, partitions_per_table=2, network="{latency: 1ms}")
    with contextlib.closing(Cluster(text=text)) as started:
        yield started


@pytest.fixture
def preload(tmp_path, monkeypatch):
    """Returns a function that enables one effect of system_calls.c in new processes."""
    library, source = tmp_path / "calls.so", pathlib.Path(__file__).with_name("system_calls.c")
    subprocess.check_call(["clang", "-shared", "-fPIC", "-o", library, source])
    monkeypatch.setenv("LD_PRELOAD", preloading(library)["LD_PRELOAD"])
    return lambda name, value=1: monkeypatch.setenv(name, str(value))


def system_backup(cluster, table, region=US):
    def find():
        return [
            one
            for one in report(cluster, table)["backups"]
            if (one["region"], one["type"], one["status"]) == (region, "SYSTEM", "AVAILABLE")
        ]

    return wait_until(find, 120, "the system backup")[0]


def run_job(cluster, table, spec):
    """Runs a job on a table's archive, as the supervisor does, and returns its result."""
    (found,) = report(cluster, table)["windows"]
    archive = {"folder": found["folder"], "region": US}
    archive["archive"] = int(pathlib.Path(found["folder"]).name)
    common = {
        "table": table,
        "tableId": found["tableId"],
        "nodes": {US: [node["port"] for node in cluster.nodes(US)]},
        "source": {**archive, "moment": found["latestNs"]},
    }
    path = cluster.directory / "job.json"
    path.write_text(json.dumps(archive | common | spec))
    output = subprocess.check_output([BINARY, "job", path], text=True)
    return json.loads(output.splitlines()[-1])["result"]


def make_strong_table(cluster):
    table = unique("strong")
    cluster.create_table(table).update_table(
        TableName=table,
        MultiRegionConsistency="STRONG",
        ReplicaUpdates=[{"Create": {"RegionName": region}} for region in (EU, AP)],
    )
    for region in (EU, AP):
        cluster.wait_for_replica(table, US, region)
    cluster.atoll("backup", "on", table, "--region", EU)
    cluster.put(table, US, "first")
    return table


def test_complete_system_backups_have_no_warning(cluster):
    strong, eventual = make_strong_table(cluster), filled(cluster, 1, regions=[EU])
    cluster.atoll("backup", "on", eventual)
    cluster.converged(eventual)
    for table, regions in ((strong, (EU, AP)), (eventual, (EU,))):
        updates = [{"Delete": {"RegionName": region}} for region in regions]
        cluster.client(US).update_table(TableName=table, ReplicaUpdates=updates)
        backup = system_backup(cluster, table, EU)
        assert (backup["items"], backup["warnings"]) == (1, [])
    wait_until(lambda: cluster.status(eventual, US) == "ACTIVE")
    cluster.client(US).delete_table(TableName=eventual)
    assert system_backup(cluster, eventual)["warnings"] == []


def test_the_backup_of_a_replica_without_a_quorum_warns(cluster_factory):
    text = regions_text(US, EU, AP, partitions_per_table=1, time="x1000000")
    cluster = cluster_factory(text=text)
    table = make_strong_table(cluster)
    assert cluster.get(table, EU, "first")
    cluster.atoll("fault", "deny-replication", EU)
    wait_until(lambda: EU not in cluster.replicas(table, US))
    cluster.put(table, US, "second")
    for command in ("backup create", "table export", "backup restore --to now"):
        assert "lost its quorum" in cluster.atoll(*command.split(), table, "--region", EU).stdout
    cluster.client(EU).delete_table(TableName=table)
    backup = system_backup(cluster, table, EU)
    assert backup["items"] == 1
    for command in (["backups"], ["backup", "restore", "--from", backup["arn"]]):
        assert "lost its quorum" in cluster.atoll(*command).stdout
    assert "lost its quorum" in cluster.output()


def test_the_backup_of_a_replica_removed_while_cut_off_is_complete_or_warns(cluster):
    table = make_strong_table(cluster)
    assert cluster.get(table, EU, "first")
    fault = cluster.fault("partition", EU, "rest")
    cluster.put(table, US, "second")
    updates = [{"Delete": {"RegionName": region}} for region in (EU, AP)]
    cluster.client(US).update_table(TableName=table, ReplicaUpdates=updates)
    wait_until(lambda: table not in cluster.client(AP).list_tables()["TableNames"])
    cluster.heal(fault)
    backup = system_backup(cluster, table, EU)
    assert backup["items"] == 2 or "quorum" in backup["warnings"][0]


def test_a_latest_time_restore_states_the_time_that_it_restores(cluster):
    table, name = make_strong_table(cluster), unique("again")
    window(cluster, table, EU)
    fault = cluster.fault("partition", EU, "rest")
    response = cluster.client(EU, timeout=60).restore_table_to_point_in_time(
        SourceTableName=table, TargetTableName=name, UseLatestRestorableTime=True
    )
    stated = response["TableDescription"]["RestoreSummary"]["RestoreDateTime"]
    job = ended(cluster, name)
    cluster.heal(fault)
    assert stated.timestamp() == pytest.approx(job["result"]["moment"] / 1e9, abs=0.002)
    assert "where the PITR window ends" in job["result"]["warnings"][0]


def test_the_backup_of_a_table_whose_last_writes_were_not_archived_warns(cluster):
    table = filled(cluster, 3)
    keep(cluster, table)
    log = pathlib.Path(report(cluster, table)["windows"][0]["folder"]) / "log"
    # Nodes cannot append while a file has the folder's name.
    moved = log.rename(log.with_name("moved"))
    log.touch()
    cluster.put(table, US, "unarchived")
    # A folder is removed after a listing of archives, which shows the table still in service.
    other = filled(cluster, 0)
    for _ in range(2):
        keep(cluster, other)
        folder = pathlib.Path(report(cluster, other)["windows"][0]["folder"])
        keep(cluster, other, False)
        wait_until(lambda folder=folder: not folder.exists())
    cluster.client(US).delete_table(TableName=table)
    cluster.process.send_signal(signal.SIGSTOP)
    try:
        wait_until(lambda: table not in cluster.client(US).list_tables()["TableNames"], 60)
        log.unlink()
        moved.rename(log)
    finally:
        cluster.process.send_signal(signal.SIGCONT)
    backup = system_backup(cluster, table)
    assert backup["items"] == 3
    assert "archiving failed before the table was deleted" in backup["warnings"][0]


def test_pruning_keeps_what_a_job_reads(cluster):
    table = filled(cluster, 3)
    keep(cluster, table)
    needed = report(cluster, table)["windows"][0]["latestNs"]
    prune = {"kind": "tend", "keptFor": 10**14, "bytesMax": 1 << 12}
    for _ in range(2):
        kept = run_job(cluster, table, prune | {"neededFrom": needed})
        assert kept["copies"] == 2 and kept["earliest"] <= needed
    assert run_job(cluster, table, prune | {"neededFrom": kept["latest"]})["earliest"] > needed


@pytest.mark.dynamic
def test_an_export_syncs_its_files_and_folders(cluster, tmp_path, preload, capfd):
    table, buckets = filled(cluster, 3), tmp_path / "buckets"
    keep(cluster, table)
    (buckets / "out").mkdir(parents=True)
    spec = {"kind": "export", "buckets": str(buckets), "exportArn": "export/1"}
    preload("PRINT_SYNCS")
    result = run_job(cluster, table, spec | {"request": {"S3Bucket": "out"}})
    assert result["ItemCount"] == 3
    synced = {pathlib.Path(path) for path in re.findall("synced (.*)", capfd.readouterr().err)}
    folders = {tmp_path, buckets, *filter(pathlib.Path.is_dir, buckets.rglob("*"))}
    assert folders <= synced
    # Files are synced under temporary names.
    assert len(synced - folders) == sum(path.is_file() for path in buckets.rglob("*"))


def test_an_interrupted_bulk_put_does_not_overwrite_newer_writes(cluster):
    client, table = cluster.client(US), filled(cluster, 0)
    bucket = cluster.cluster_directory / "buckets" / table
    bucket.mkdir(parents=True)
    lines = (json.dumps({"Item": {"pk": {"S": f"k{n}"}}}) for n in range(100_000))
    (bucket / "in").write_text("\n".join(lines))
    arn = client.start_bulk_put_items(
        TableName=table,
        MaxWriteRequestUnits=1024,
        InputS3Configuration={
            "S3Bucket": table,
            "S3KeyPrefix": "in",
            "InputFormat": "DYNAMODB_JSON",
        },
        OutputS3Configuration={"S3Bucket": table, "S3KeyPrefix": "out", "OutputType": ["ERROR"]},
    )["BulkOperationDescription"]["BulkOperationArn"]
    wait_until(lambda: cluster.get(table, US, "k0"))
    cluster.put(table, US, "k0", by="client")
    os.kill(job_of(cluster, table), signal.SIGKILL)
    assert "was interrupted" in ended(cluster, table)["failure"]["message"]
    assert cluster.get(table, US, "k0")["by"] == "client"
    description = client.describe_bulk_operation(BulkOperationArn=arn)["BulkOperationDescription"]
    assert description["BulkOperationStatus"] == "FAILED"
    assert "ProcessedItemCount" not in description


@contextlib.contextmanager
def in_background(cluster, *arguments):
    with subprocess.Popen(
        [BINARY, *arguments],
        cwd=cluster.directory,
        env=cluster.environment,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    ) as process:
        try:
            yield process
        finally:
            process.kill()


def test_an_export_keeps_pitr_that_another_client_enabled(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, control_plane_delay="3s"))
    table = filled(cluster, 1)
    with in_background(cluster, "table", "export", table) as export:
        wait_until(lambda: report(cluster, table)["windows"])
        export.send_signal(signal.SIGSTOP)
        keep(cluster, table)
        export.send_signal(signal.SIGCONT)
        assert "PITR stays on" in export.communicate(timeout=60)[0]
    assert window(cluster, table)["PointInTimeRecoveryStatus"] == "ENABLED"


def test_a_backup_of_a_removed_region_can_be_deleted(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, EU, partitions_per_table=1))
    table = filled(cluster, 1, regions=[EU])
    backup = cluster.json("backup", "create", table, "--region", EU)
    pathlib.Path(cluster.topology).write_text(regions_text(US, partitions_per_table=1))
    cluster.atoll("cluster", "apply")
    cluster.atoll("backup", "delete", backup["arn"])
    assert report(cluster, table)["backups"] == [] and not os.path.exists(backup["folder"])


@pytest.mark.dynamic
def test_a_snapshot_warns_of_a_long_pause_and_of_omitted_databases(cluster_factory, preload):
    preload("SLOW_STOP")
    cluster = cluster_factory(text=regions_text(US))
    (cluster.cluster_directory / "databases" / "db-1").mkdir(parents=True)
    warnings = cluster.atoll("snapshot", "save", "slow").stderr
    assert "other access keys and regions are not saved" in warnings
    for text in (warnings, cluster.output()):
        assert "warning: the snapshot paused all nodes for" in text


@pytest.mark.dynamic
def test_a_clock_that_was_set_back_rejects_backups_and_restores(cluster_factory, preload, tmp_path):
    fast = tmp_path / "fast"
    fast.touch()
    preload("FAST_CLOCK", fast)
    cluster = cluster_factory(text=regions_text(US))
    table, other = filled(cluster, 1), filled(cluster, 1)
    keep(cluster, table)
    cluster.atoll("backup", "create", other)
    archives = cluster.cluster_directory / "vault" / US / "archives"
    wait_until(lambda: len(list(archives.iterdir())) == 1)
    fast.unlink()
    cluster.put(table, US, "later")
    client = cluster.client(US, retries=0, timeout=60)
    latest = {"TargetTableName": "again", "UseLatestRestorableTime": True}
    for call, members in [
        (client.restore_table_to_point_in_time, {"SourceTableName": table, **latest}),
        (client.create_backup, {"TableName": table, "BackupName": "never"}),
        (client.create_backup, {"TableName": other, "BackupName": "never"}),
    ]:
        assert "clock was set back" in error_of(call, **members)[1]

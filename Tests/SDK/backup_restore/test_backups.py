"""Backups and restores by boto3, also while nodes, disks, a region and the supervisor fail."""
import contextlib
import datetime
import json
import os
import pathlib
import shutil
import signal
import urllib.request

import pytest
import response_shapes
from conftest import (
    Cluster, error_of, is_running, process_state, regions_text, typed, unique, wait_until,
)

US, EU = "us-east-1", "eu-west-1"
ARN = "arn:aws:dynamodb:us-east-1:000000000000:"
ID = "01700000000000-aaaaaaaa"
PATIENCE = 120


@pytest.fixture(scope="module")
def shared():
    cluster = Cluster(text=regions_text(
        US, EU, nodes=3, partitions_per_table=2, network="{latency: 5ms}"))
    for region in (US, EU):
        response_shapes.watch(client_of(cluster, region).meta.events)
    yield cluster
    cluster.close()


@pytest.fixture
def cluster(shared):
    yield shared
    if shared.json("faults")["faults"]:
        assert shared.heal()["left"] == []


def client_of(cluster, region=US):
    """An answer may wait for a copy, and a retry would make another backup."""
    return cluster.client(region, timeout=60)


def report(cluster, table):
    port = cluster.state["controlPort"]
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/v1/backups?table={table}") as answer:
        return json.load(answer)


def fill(cluster, table, count, **values):
    for first in range(0, count, 25):
        puts = [{"PutRequest": {"Item": typed({"pk": f"k{n}", "n": n, **values})}}
                for n in range(first, min(count, first + 25))]
        assert not client_of(cluster).batch_write_item(
            RequestItems={table: puts})["UnprocessedItems"]


def filled(cluster, count=50, regions=(), **values):
    table = unique("orders")
    cluster.create_table(table, regions=regions)
    fill(cluster, table, count, **values)
    return table


def back_up(cluster, table):
    client = client_of(cluster)
    details = client.create_backup(TableName=table, BackupName="evening")["BackupDetails"]
    assert details["BackupStatus"] == "CREATING"
    arn = details["BackupArn"]
    wait_until(lambda: client.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"][
        "BackupStatus"] == "AVAILABLE", PATIENCE, "the backup")
    return arn


def window(cluster, table, region=US):
    return client_of(cluster, region).describe_continuous_backups(TableName=table)[
        "ContinuousBackupsDescription"]["PointInTimeRecoveryDescription"]


def keep(cluster, table, is_on=True):
    client_of(cluster).update_continuous_backups(
        TableName=table, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": is_on})
    wait_until(lambda: ("EarliestRestorableDateTime" in window(cluster, table)) == is_on, PATIENCE)


def now():
    return datetime.datetime.now(datetime.timezone.utc)


def restore(cluster, region=US, **members):
    """Begins a restore; the new table's name."""
    client, name = client_of(cluster, region), unique("again")
    call = client.restore_table_from_backup if "BackupArn" in members \
        else client.restore_table_to_point_in_time
    table = call(TargetTableName=name, **members)["TableDescription"]
    assert table["TableStatus"] == "CREATING" and table["RestoreSummary"]["RestoreInProgress"]
    return name


def ended(cluster, table):
    """The job of a new table, once it has ended."""
    return wait_until(
        lambda: [job for job in report(cluster, table)["jobs"] if job["endedNs"]], PATIENCE,
        f"the end of the restore into {table}")[0]


def restored(cluster, table, region=US):
    job = ended(cluster, table)
    assert job["status"] == "done", job
    assert "RestoreSummary" not in cluster.describe(table, region)
    return cluster.items(table, region)


def test_a_backup_has_its_moment_and_a_restore_leaves_out_what_the_service_does(cluster):
    client, table = client_of(cluster), unique("orders")
    key = lambda *names: [
        {"AttributeName": n, "KeyType": t} for n, t in zip(names, ("HASH", "RANGE"))]
    units = {"ReadCapacityUnits": 7, "WriteCapacityUnits": 9}
    index = {"IndexName": "by-n", "KeySchema": key("n"), "Projection": {"ProjectionType": "ALL"},
             "ProvisionedThroughput": units}
    client.create_table(
        TableName=table, KeySchema=key("pk"), ProvisionedThroughput=units,
        AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"},
                              {"AttributeName": "n", "AttributeType": "N"}],
        GlobalSecondaryIndexes=[index], DeletionProtectionEnabled=True,
        StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"},
        SSESpecification={"Enabled": True}, Tags=[{"Key": "team", "Value": "a"}])
    wait_until(lambda: cluster.status(table, US) == "ACTIVE")
    client.update_time_to_live(
        TableName=table, TimeToLiveSpecification={"Enabled": True, "AttributeName": "until"})
    fill(cluster, table, 50)
    before, arn = cluster.items(table, US), back_up(cluster, table)
    fill(cluster, table, 60, spoilt="yes")
    told = client.describe_backup(BackupArn=arn)["BackupDescription"]
    assert told["SourceTableDetails"]["ItemCount"] == 50
    assert told["SourceTableFeatureDetails"]["GlobalSecondaryIndexes"] == [index]
    assert told["SourceTableFeatureDetails"]["TimeToLiveDescription"]["AttributeName"] == "until"

    again = restore(cluster, BackupArn=arn)
    assert restored(cluster, again) == before
    new = cluster.describe(again, US)
    assert units.items() <= new["ProvisionedThroughput"].items()
    assert new["SSEDescription"] == cluster.describe(table, US)["SSEDescription"]
    assert "StreamSpecification" not in new and not new["DeletionProtectionEnabled"]
    assert client.list_tags_of_resource(ResourceArn=new["TableArn"])["Tags"] == []
    assert client.describe_time_to_live(TableName=again)["TimeToLiveDescription"] == {
        "TimeToLiveStatus": "DISABLED"}
    assert client.scan(TableName=again, IndexName="by-n")["Count"] == 50
    assert error_of(client.restore_table_from_backup, TargetTableName=again, BackupArn=arn) == (
        "TableAlreadyExistsException", f"Table already exists: {again}")

    bare = restore(cluster, BackupArn=arn, GlobalSecondaryIndexOverride=[],
                   BillingModeOverride="PAY_PER_REQUEST")
    assert restored(cluster, bare) == before
    assert "GlobalSecondaryIndexes" not in cluster.describe(bare, US)

    later = back_up(cluster, table)
    pages = client.get_paginator("list_backups").paginate(TableName=table, Limit=1)
    assert [[b["BackupArn"] for b in page["BackupSummaries"]] for page in pages] == [[arn], [later]]
    folder = pathlib.Path(report(cluster, table)["backups"][0]["folder"])
    assert folder.is_dir()
    assert client.delete_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"][
        "BackupStatus"] == "DELETED"
    assert not folder.exists()
    assert error_of(client.describe_backup, BackupArn=arn) == (
        "BackupNotFoundException", f"Backup not found: {arn}")
    archives = cluster.cluster_directory / "vault" / US / "archives"
    wait_until(lambda: not any(archives.iterdir()), PATIENCE, "the end of the archives")


def test_points_in_time_outlive_a_split_a_lost_disk_and_their_table(cluster):
    client, table = client_of(cluster), filled(cluster)
    keep(cluster, table)
    states = []
    for round, mishap in enumerate([
        lambda: cluster.atoll("partition", "split", table, "--partition", 1, "--region", US),
        lambda: cluster.fault("restart", "us-east-1-a", "--wipe"),
        lambda: None,
    ]):
        fill(cluster, table, 55 + round, round=round)
        client.delete_item(TableName=table, Key=typed({"pk": f"k{round}"}))
        states.append((now(), cluster.items(table, US)))
        mishap()
    fill(cluster, table, 10, spoilt="yes")
    names = [restore(cluster, SourceTableName=table, RestoreDateTime=time) for time, _ in states]
    assert [restored(cluster, name) for name in names] == [items for _, items in states]
    assert window(cluster, names[0]) == {"PointInTimeRecoveryStatus": "DISABLED"}
    for time in (now() - datetime.timedelta(hours=1), now() + datetime.timedelta(hours=1)):
        assert error_of(
            client.restore_table_to_point_in_time, SourceTableName=table, RestoreDateTime=time,
            TargetTableName="never")[0] == "InvalidRestoreTimeException"

    cluster.put(table, US, "last", word="before the end")
    last = cluster.items(table, US)
    client.delete_table(TableName=table)
    [system] = wait_until(lambda: [
        backup for backup in client.list_backups(TableName=table, BackupType="SYSTEM")[
            "BackupSummaries"] if backup["BackupStatus"] == "AVAILABLE"], PATIENCE)
    assert system["BackupName"] == f"{table}$DeletedTableBackup"
    assert (system["BackupExpiryDateTime"] - system["BackupCreationDateTime"]).days == 35
    assert restored(cluster, restore(cluster, BackupArn=system["BackupArn"])) == last


def test_a_global_table_comes_back_in_another_region_while_its_own_is_down(cluster):
    table = filled(cluster, regions=[EU])
    keep(cluster, table)
    assert window(cluster, table, EU) == {"PointInTimeRecoveryStatus": "DISABLED"}
    cluster.put(table, EU, "far", word="from the other region")
    cluster.wait_for_item(table, US, "far", {"word": "from the other region"})
    good, time = cluster.items(table, US), now()
    fill(cluster, table, 50, spoilt="yes")
    spoilt, end = cluster.items(table, US), now()
    wait_until(lambda: window(cluster, table)["LatestRestorableDateTime"] > end, PATIENCE)
    source = {"SourceTableArn": f"{ARN}table/{table}", "SSESpecificationOverride": {}}

    down = cluster.fault("region-down", US)
    again = restore(cluster, EU, **source, RestoreDateTime=time)
    latest = restore(cluster, EU, **source, UseLatestRestorableTime=True)
    assert restored(cluster, again, EU) == good and restored(cluster, latest, EU) == spoilt
    assert cluster.replicas(again, EU) == {}
    cluster.heal(down)
    cluster.add_replica(again, EU, US)
    assert cluster.items(again, US) == good


def job_of(cluster, table):
    """The process that fills a table, if one runs."""
    pid = cluster.process.pid
    for child in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
        with contextlib.suppress(OSError):
            words = pathlib.Path(f"/proc/{child}/cmdline").read_text().split("\0")
            if words[1:2] == ["job"] and table in pathlib.Path(words[2]).read_text():
                return int(child)


def caught(cluster, arn):
    """A restore whose job is stopped in its course: the table's name, and the process."""
    def attempt():
        table = restore(cluster, BackupArn=arn)
        if pid := job_of(cluster, table):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGSTOP)
            if wait_until(lambda: {"T": "stopped", "Z": "gone", None: "gone"}.get(
                    process_state(pid))) == "stopped":
                return table, pid
        ended(cluster, table)

    return wait_until(attempt, PATIENCE, "a restore under way")


def test_a_restore_ends_though_nodes_its_job_or_the_supervisor_are_killed(cluster):
    table = filled(cluster, 500, text="x" * 4_000)
    before, arn = cluster.items(table, US), back_up(cluster, table)

    again, job = caught(cluster, arn)
    for node in ("us-east-1-a", "us-east-1-b"):
        os.kill(cluster.node(node)["pid"], signal.SIGKILL)
    os.kill(job, signal.SIGCONT)
    cluster.heal()
    assert restored(cluster, again) == before

    again, job = caught(cluster, arn)
    os.kill(job, signal.SIGKILL)
    assert restored(cluster, again) == before and ended(cluster, again)["attempts"] > 1

    keep(cluster, table)
    cluster.put(table, US, "k0", word="before the end")
    changed, time = cluster.items(table, US), now()
    again, job = caught(cluster, arn)
    left = [job, *cluster.processes()]
    cluster.stop(signal.SIGKILL)
    wait_until(lambda: not any(map(is_running, left)), PATIENCE, "the end of all processes")
    cluster.start()
    assert restored(cluster, again) == before
    cluster.put(table, US, "k0", word="after the start")
    assert restored(cluster, restore(cluster, SourceTableName=table, RestoreDateTime=time)) == changed
    keep(cluster, table, False)


def test_a_rotten_byte_fails_a_restore_which_says_so(cluster):
    table = filled(cluster, 0)
    # What does not shrink, so that it is most of the files.
    for n in range(20):
        cluster.put(table, US, f"k{n}", text=os.urandom(30_000).hex())
    before, arn = cluster.items(table, US), back_up(cluster, table)
    folder = pathlib.Path(report(cluster, table)["backups"][0]["folder"])
    whole = {path: path.read_bytes() for path in folder.rglob("*.sst")}
    # The files also have what is of no concern to this table; rot there changes nothing.
    for eighth in (4, 2, 6, 1, 3, 5, 7, 0):
        for path, content in whole.items():
            rotten = bytearray(content)
            rotten[len(rotten) * eighth // 8] ^= 0x10
            # Not in place: a node has the same file.
            path.unlink()
            path.write_bytes(rotten)
        again = restore(cluster, BackupArn=arn)
        if failure := ended(cluster, again)["failure"]:
            break
        assert cluster.items(again, US) == before
    assert failure and failure["code"] == "Damaged"
    assert f"the restore into {again} in {US} has failed: Damaged" in cluster.output()
    wait_until(lambda: again not in client_of(cluster).list_tables()["TableNames"], PATIENCE)


def test_faults_of_the_endpoint_reach_these_operations(cluster):
    cluster.fault("endpoint", US, "--shape", "errors", "--error", 500)
    assert error_of(cluster.client(US, retries=0).list_backups)[0] == "InternalServerError"
    assert client_of(cluster, EU).list_exports()["ExportSummaries"] == []


def test_refusals(cluster):
    client, table = client_of(cluster), filled(cluster, 0)
    arn = f"{ARN}table/{table}"
    export = {"TableArn": arn, "S3Bucket": "bucket"}
    again = {"SourceTableName": table, "TargetTableName": "never"}
    load = {"S3BucketSource": {"S3Bucket": "bucket"}, "InputFormat": "ION"}
    keys = {"KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
            "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}]}
    wrong = []
    for operation, members, code, text in [
        ("create_backup", {"TableName": "nowhere", "BackupName": "abc"},
         "TableNotFound", "Table not found: nowhere"),
        ("describe_backup", {"BackupArn": arn}, "Validation", "Invalid Backup ARN"),
        ("delete_backup", {"BackupArn": f"{arn}/backup/123"},
         "Validation", "Invalid Request: BackupArn is not valid"),
        ("describe_backup", {"BackupArn": f"{arn}/backup/{ID}".replace(":000", ":111")},
         "AccessDenied", "Access is denied"),
        ("restore_table_from_backup",
         {"BackupArn": f"{arn}/backup/{ID}".replace(US, EU), "TargetTableName": "never"},
         "Validation", "sseSpecificationOverride must be provided for cross-region restores"),
        ("update_continuous_backups", {"TableName": table, "PointInTimeRecoverySpecification": {
            "PointInTimeRecoveryEnabled": False, "RecoveryPeriodInDays": 3}},
         "Validation", "Cannot specify RecoveryPeriodInDays when disabling"),
        ("restore_table_to_point_in_time", again, "Validation", "Either one of RestoreDateTime"),
        ("restore_table_to_point_in_time", {**again, "SourceTableArn": arn},
         "Validation", "exactly one of: sourceTableArn, sourceTableName"),
        ("restore_table_to_point_in_time", {**again, "UseLatestRestorableTime": True},
         "PointInTimeRecoveryUnavailable", f"not enabled for table '{table}'"),
        ("export_table_to_point_in_time", export, "PointInTimeRecoveryUnavailable", table),
        ("export_table_to_point_in_time", {**export, "TableArn": table},
         "Validation", "tableArn is not a valid ARN"),
        ("export_table_to_point_in_time", {**export, "S3Bucket": "../up"},
         "Validation", "at 's3Bucket' failed to satisfy constraint: Member must satisfy regular"),
        ("export_table_to_point_in_time", {**export, "ExportTime": 1},
         "InvalidExportTime", "Export Time is invalid"),
        ("export_table_to_point_in_time", {**export, "ExportType": "INCREMENTAL_EXPORT"},
         "Validation", "Incremental Export Specification expected"),
        ("export_table_to_point_in_time",
         {**export, "FilterSpecification": {"FilterExpression": "a = :b"}},
         "Validation", "Invalid FilterExpression: An expression attribute value used"),
        ("describe_export", {"ExportArn": f"{arn}/export/{ID}"}, "ExportNotFound", ID),
        ("list_exports", {"NextToken": "x"}, "Validation", "Provided nextToken is invalid: x"),
        ("import_table", {**load, "TableCreationParameters": {"TableName": "never", **keys}},
         "Validation", "ReadCapacityUnits and WriteCapacityUnits must both be specified"),
        ("import_table", {**load, "TableCreationParameters": {
            "TableName": table, "BillingMode": "PAY_PER_REQUEST", **keys}},
         "ResourceInUse", f"Table already exists: {table}"),
        ("describe_import", {"ImportArn": f"{arn}/export/{ID}"}, "Validation", "Invalid Import ARN"),
        ("cancel_bulk_operation", {"BulkOperationArn": f"{ARN}bulk-operation/{ID}"},
         "ResourceNotFound", ID),
    ]:
        told = error_of(getattr(client, operation), **members)
        if told[0] != code + "Exception" or text not in told[1]:
            wrong.append((operation, members, told))
    assert wrong == []
    assert client.list_imports()["ImportSummaryList"] == []


def test_an_archive_that_outgrows_its_limit_gives_up_its_oldest_moments(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, partitions_per_table=1, backup_limit="1MiB"))
    table = filled(cluster, count=1)
    keep(cluster, table)
    early = now()
    for number in range(30):
        fill(cluster, table, 1, text=f"{number:05}" * 20_000)
    # The second look puts on record that the vault has all: the next leader repeats none of it.
    for _ in range(2):
        assert window(cluster, table)["EarliestRestorableDateTime"] <= early
    (before,) = report(cluster, table)["windows"]
    assert before["bytes"] > 3_000_000 and before["limitedBy"] == "time"
    # Archives are looked after once a minute, and at each start.
    cluster.stop()
    cluster.start()
    (after,) = wait_until(
        lambda: [one for one in report(cluster, table)["windows"] if one["limitedBy"] == "bytes"],
        PATIENCE, "the limit")
    assert after["copies"] == 1 and after["bytes"] < 1 << 20
    assert error_of(restore, cluster=cluster, SourceTableName=table, RestoreDateTime=early)[0] \
        == "InvalidRestoreTimeException"
    again = restore(cluster, SourceTableName=table, UseLatestRestorableTime=True)
    assert restored(cluster, again) == cluster.items(table, US)
    # What else a node has does not count against a small table.
    filled(cluster, count=25, text="x" * 300_000)
    arn = back_up(cluster, table)
    (backup,) = report(cluster, table)["backups"]
    files = [path for path in pathlib.Path(backup["folder"]).glob("copies/**/*") if path.is_file()]
    assert 100_000 < sum(path.stat().st_size for path in files) < 1 << 20
    assert restored(cluster, restore(cluster, BackupArn=arn)) == cluster.items(table, US)


def test_a_lost_index_is_rebuilt_and_deletes_nothing(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, partitions_per_table=1, durability="disk"))
    table = filled(cluster, count=5)
    keep(cluster, table)
    arn, early, items = back_up(cluster, table), now(), cluster.items(table, US)
    fill(cluster, table, 5, changed="yes")
    home = cluster.cluster_directory
    index = home / "services" / "backups.json"
    for damage in (lambda: index.write_text(""), lambda: index.write_text("{}"), index.unlink):
        cluster.stop()
        damage()
        cluster.start()
        wait_until(lambda: "rebuilt from the backup store: 2" in cluster.output(), PATIENCE)
        wait_until(index.exists, PATIENCE)
        assert [backup["arn"] for backup in report(cluster, table)["backups"]] == [arn]
    assert (home / "services" / "backups.json.corrupt-1").exists()
    again = restore(cluster, SourceTableName=table, RestoreDateTime=early)
    assert restored(cluster, again) == items
    # Without its membership file and its nodes, the cluster starts empty but keeps its backups.
    cluster.stop()
    for path in (home / "charter", index):
        path.unlink()
    shutil.rmtree(home / "nodes")
    cluster.start()
    assert restored(cluster, restore(cluster, BackupArn=arn)) == items

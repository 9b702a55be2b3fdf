"""`atoll backup`, `backups`, `table export` and `table import`, on one cluster of two regions."""
import csv
import gzip
import json
import re
import signal
import sqlite3
import subprocess

import pytest
from conftest import BINARY, Cluster, regions_text, unique, wait_until

US, EU = "us-east-1", "eu-west-1"


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=regions_text(US, EU, export_period="1ms"))
    yield cluster
    cluster.close()


def failure(cluster, *arguments):
    done = cluster.atoll(*arguments, check=False)
    assert done.returncode == 1, done
    return done.stderr


def scan(cluster, table, region=US):
    pages = cluster.client(region).get_paginator("scan").paginate(
        TableName=table, ConsistentRead=True)
    return {item["pk"]["S"]: item for page in pages for item in page["Items"]}


def staged(cluster):
    return [path for path in (cluster.cluster_directory / "buckets" / "atoll-staging").rglob("*")
            if path.is_file()]


def test_a_backup_comes_back_in_another_region(cluster):
    table, name = unique("kept"), unique("before")
    client = cluster.create_table(table)
    client.update_time_to_live(
        TableName=table, TimeToLiveSpecification={"Enabled": True, "AttributeName": "until"})
    cluster.put(table, US, "a", n=1)
    assert f"atoll backup restore --from {name}\n" in cluster.atoll("backup", "create", table, "--name", name).stdout
    cluster.put(table, US, "a", n=2)
    assert re.search(rf"^{name} +{table} +{US} .* 1 ", cluster.atoll("backups").stdout, re.M)

    told = cluster.atoll("backup", "restore", "--from", name, "--target-region", EU).stdout
    assert cluster.items(f"{table}-restored", EU) == {"a": {"pk": "a", "n": 1}}
    assert re.search(r"its TTL +aws dynamodb update-time-to-live .*=until", told)
    assert f"table {table} already exists" in failure(cluster, "backup", "restore", "--from", name, "--name", table)
    assert "(PITR) is not enabled" in failure(cluster, "backup", "restore", table, "--to", "1s ago")

    second = cluster.json("backup", "create", table, "--name", name)
    assert "2 backups are called" in failure(cluster, "backup", "delete", name)
    cluster.atoll("backup", "delete", second["arn"].rsplit("/")[-1])
    cluster.atoll("backup", "delete", name)
    assert client.list_backups(TableName=table)["BackupSummaries"] == []


def test_a_table_goes_back_to_a_printed_time_and_gets_its_replicas(cluster):
    table = unique("orders")
    cluster.create_table(table, regions=[EU])
    windows = cluster.json("backup", "on", table, "--days", 7)["windows"]
    assert sorted((w["region"], w["days"]) for w in windows) == [(EU, 7), (US, 7)]
    cluster.put(table, US, "a", state="good")
    cluster.converged(table)
    (time,) = re.findall(r"writes before (.+?) reached", cluster.atoll("diff", table).stdout)
    cluster.put(table, EU, "a", state="bad")
    cluster.converged(table)

    report = cluster.json("backup", "restore", table, "--to", time, "--with-replicas")
    assert [replica["region"] for replica in report["replicas"]] == [EU]
    assert [left["what"] for left in report["notRestored"]] == ["continuous backups"]
    for region in (US, EU):
        assert cluster.get(report["table"], region, "a")["state"] == "good"
    latest = cluster.json("backup", "restore", table, "--to", "now", "--region", EU)
    assert cluster.get(latest["table"], EU, "a")["state"] == "bad"

    assert f"{EU} can restore from" in failure(cluster, "backup", "restore", table, "--to", "2 days ago")
    assert "in the future" in failure(cluster, "backup", "restore", table, "--to", "2100-01-01")
    assert cluster.json("backup", "off", table)["windows"] == []


def test_before_a_conflict_whose_first_write_has_the_later_stamp(cluster):
    table = unique("notes")
    cluster.create_table(table, regions=[EU])
    cluster.atoll("backup", "on", table)
    cluster.put(table, US, "a", text="agreed")
    cluster.converged(table)
    try:
        cluster.fault("partition", US, EU)
        cluster.fault("clock", EU, "--offset", "+20s")
        cluster.put(table, EU, "a", text="first, and stamped ahead")
        cluster.put(table, US, "a", text="second")
    finally:
        cluster.heal()
    cluster.converged(table)
    (conflict,) = cluster.conflicts(table)
    assert conflict["winner"]["region"] == EU
    for region in (US, EU):
        report = cluster.json("backup", "restore", "--before-conflict", conflict["id"], "--region", region)
        assert report["item"]["text"] == {"S": "agreed"}
        assert cluster.get(report["table"], region, "a")["text"] == "agreed"


def test_exports_need_no_preparation_and_come_back_as_they_were(cluster):
    table = unique("music")
    client = cluster.create_table(table)
    client.put_item(TableName=table, Item={
        "pk": {"S": "a"}, "year": {"N": "1965"}, "name": {"S": 'I, "me"\n'}, "b": {"B": b"\xff"},
        "set": {"NS": ["1"]}, "map": {"M": {"list": {"L": [{"NULL": True}]}}}})
    cluster.put(table, US, "b", year=1980, name="x")
    for place, copy in (("all.jsonl.gz", "file"), ("folder/", "folder"), ("s3://lake/a", "bucket")):
        report = cluster.json("table", "export", table, place)
        cluster.atoll("table", "import", report["path"], "--key", "pk", "--name", f"{table}-{copy}")
        assert scan(cluster, f"{table}-{copy}") == scan(cluster, table)
    next((cluster.directory / "folder").rglob("*.json.gz")).unlink()
    assert "is incomplete" in failure(cluster, "table", "import", "folder", "--dry-run")
    assert len(gzip.decompress((cluster.directory / "all.jsonl.gz").read_bytes()).splitlines()) == 2
    assert "--force" in failure(cluster, "table", "export", table, "all.jsonl.gz")

    cluster.atoll("table", "export", table, "all.csv")
    with open(cluster.directory / "all.csv", newline="") as file:
        assert {row["pk"]: row["name"] for row in csv.DictReader(file)} == {"a": 'I, "me"\n', "b": "x"}
    piped = cluster.atoll("table", "export", table, "-", "--format", "json").stdout
    assert {"pk": "b", "year": 1980, "name": "x"} in map(json.loads, piped.splitlines())
    failure(cluster, "table", "export", table, "none.jsonl", "--at", "1h ago")
    assert list(cluster.directory.glob("none*")) == [] and staged(cluster) == []
    assert cluster.json("backups", table)["windows"] == []

    (window,) = cluster.json("backup", "on", table)["windows"]
    cluster.put(table, US, "b", year=1981)
    since = "%d.%06d" % divmod(window["earliestNs"] // 1000 + 1, 1_000_000)
    change = json.loads(cluster.atoll("table", "export", table, "-", "--since", since).stdout)
    assert (change["OldImage"]["year"], change["NewImage"]["year"]) == ({"N": "1980"}, {"N": "1981"})


def test_a_database_becomes_one_table_by_an_edited_mapping(cluster):
    with sqlite3.connect(cluster.directory / "shop.db") as database:
        database.executescript("""
            CREATE TABLE customers(id INTEGER PRIMARY KEY, name TEXT, password TEXT);
            CREATE TABLE orders(id INTEGER PRIMARY KEY, customer INT NOT NULL REFERENCES customers);
            CREATE TABLE lines(of INT REFERENCES orders, n INT, price REAL, PRIMARY KEY(of, n));
            INSERT INTO customers VALUES (1, 'Ada', 'secret');
            INSERT INTO orders VALUES (9, 1), (10, 1);
            INSERT INTO lines VALUES (9, 10, 0.1), (9, 2, 5);""")
    cluster.atoll("table", "import", "shop.db", "--write-mapping", "shop.yaml")
    mapping = cluster.directory / "shop.yaml"
    mapping.write_text(mapping.read_text().replace("password: string", "password: skip"))
    assert "shop.yaml already exists" in failure(cluster, "table", "import", "shop.db", "--write-mapping", "shop.yaml")
    assert cluster.json("table", "import", "shop.db", "--mapping", "shop.yaml")["items"] == 5

    def query(name, value, **more):
        return cluster.client(US).query(
            TableName="shop", KeyConditionExpression=f"{name} = :v",
            ExpressionAttributeValues={":v": {"S": value}}, **more)["Items"]

    assert [item.get("price") for item in query("PK", "orders#9")] == [{"N": "5"}, {"N": "0.1"}, None]
    assert set(query("PK", "customers#1")[0]) == {"PK", "SK", "entity", "id", "name"}
    wait_until(
        lambda: [i["id"]["N"] for i in query("GSI1PK", "customers#1", IndexName="GSI1")] == ["9", "10"],
        what="the customer's orders in the index")
    assert "--into shop" in failure(cluster, "table", "import", "shop.db")


def test_rows_are_put_into_a_table_and_what_is_refused_is_told(cluster):
    table = unique("people")
    cluster.create_table(table)
    cluster.put(table, US, "1", name="old")
    cluster.put(table, US, "stays")
    (cluster.directory / "people.csv").write_text("pk,name\n1,Ada\n,Nobody\n2,Bo,x\n3,Cy\n3,Cy\n")
    done = cluster.atoll("table", "import", "people.csv", "--into", table, check=False)
    assert done.returncode == 2, done
    for line in ("3 of 5 rows not imported", r"pk of the key is missing +line 3",
                 r"expected 2 fields.* line 4", r"duplicate key.* line 6", "2 items written"):
        assert re.search(line, done.stdout), done.stdout
    assert cluster.items(table, US) == {
        "1": {"pk": "1", "name": "Ada"}, "3": {"pk": "3", "name": "Cy"}, "stays": {"pk": "stays"}}
    assert staged(cluster) == []


def test_csv_formulas_are_reported_or_escaped_and_restored(cluster):
    table = unique("formulas")
    cluster.create_table(table)
    cluster.put(table, US, "a", text="=1+1")
    (warning,) = cluster.json("table", "export", table, "raw.csv")["warnings"]
    assert "--escape-formulas" in warning
    cluster.atoll("table", "export", table, "safe.csv", "--escape-formulas")
    assert (cluster.directory / "safe.csv").read_text() == "pk,text\na,'=1+1\n"
    cluster.put(table, US, "a", text="other")
    done = cluster.json("table", "import", "safe.csv", "--into", table, "--unescape-formulas")
    assert done["warnings"] == []
    assert cluster.items(table, US) == {"a": {"pk": "a", "text": "=1+1"}}


def test_ctrl_c_tells_what_goes_on(cluster):
    table = unique("waiting")
    cluster.create_table(table)
    cluster.put(table, US, "a")
    cluster.atoll("backup", "on", table)
    # No replica is filled meanwhile, so the command cannot end by itself.
    cluster.fault("pause-replication", US, EU)
    try:
        process = subprocess.Popen(
            [BINARY, "backup", "restore", table, "--to", "now", "--replica", EU], cwd=cluster.directory,
            env=cluster.environment, text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        assert process.stdout.readline().startswith("restoring")
        assert process.stdout.readline().startswith(f"{table}-restored in {US}: 1 item")
        process.send_signal(signal.SIGINT)
        told = process.communicate(timeout=120)[1]
    finally:
        cluster.heal()
    assert process.returncode == 1
    assert f"is restored, but its replica in {EU} is not ready: interrupted" in told
    cluster.wait_for_replica(f"{table}-restored", US, EU)


def test_a_mapping_may_name_csv_columns_as_the_header_spells_them(cluster):
    (cluster.directory / "padded.csv").write_text("id, name\n1, Ada\n")
    (cluster.directory / "typed.csv").write_text("id (N),name (S)\n1,Ada\n")
    for file, key in [("padded.csv", " name"), ("typed.csv", "name (S)")]:
        done = cluster.json("table", "import", file, "--key", key, "--dry-run")
        assert done["items"] == 1 and key in done["mapping"]

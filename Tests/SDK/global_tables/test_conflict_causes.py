"""`atoll conflicts` and the reports group lost writes by cause."""

import json

import pytest
from conftest import Cluster, regions_text, wait_until

US, EU = "us-east-1", "eu-west-1"
ESCAPE = "\x1b[2J\u009b\u202e"


def key(text):
    return {"pk": {"S": text}}


def write_shop(client, region):
    """The same program runs in both regions; us-east-1 runs first and loses."""
    for name in ["stock#1"] * 3 + ["stock#2"] * 2:
        client.update_item(
            TableName="shop",
            Key=key(name),
            UpdateExpression="ADD #q :n",
            ExpressionAttributeNames={"#q": "qty"},
            ExpressionAttributeValues={":n": {"N": "1"}},
        )
    for name in ("ann", "bob", "cy"):
        client.put_item(
            TableName="shop",
            Item=key(f"email#{name}@example.com") | {"owner": {"S": region}},
            ConditionExpression="attribute_not_exists(pk)",
        )
    client.batch_write_item(
        RequestItems={
            "shop": [
                {"PutRequest": {"Item": key(f"cache#{number}") | {"v": {"S": "same"}}}}
                for number in range(6)
            ]
        }
    )
    client.put_item(
        TableName="shop",
        Item=key("cart#7")
        | {
            "lines": {"L": [{"S": region}, {"M": {"n": {"N": "2"}}}]},
            "tags": {"SS": [region]},
            "raw": {"B": region[:2].encode()},
        },
    )
    client.put_item(
        TableName="shop",
        Item=key("note#1")
        | {
            "text": {"S": "x" * 100 + region},
            ESCAPE: {"S": ESCAPE + region},
            "log": {"L": [{"N": str(n)} for n in range(40)] + [{"S": region}]},
        },
    )


def write_work(client, region):
    """Holds a lock, and counts by reading and putting."""
    client.put_item(
        TableName="work", Item=key("lock"), ConditionExpression="attribute_not_exists(pk)"
    )
    client.delete_item(TableName="work", Key=key("lock"))
    for _ in range(43 if region == US else 1):
        item = client.get_item(TableName="work", Key=key("count"), ConsistentRead=True).get("Item")
        count = int(item["n"]["N"]) + 1 if item else 1
        client.put_item(TableName="work", Item=key("count") | {"n": {"N": str(count)}})


def write_misc(client, region):
    """Other ways to write, on a table with a binary and a numeric key."""

    def item(number):
        return {"z": {"B": b"\x00|\xff"}, "a": {"N": f"{number}.50"}}

    def update(number, expression, value):
        return {
            "TableName": "misc",
            "Key": item(number),
            "UpdateExpression": expression,
            "ExpressionAttributeValues": {":v": value},
        }

    client.transact_write_items(
        TransactItems=[{"Update": update(1, "SET n = if_not_exists(n, :v) + :v", {"N": "1"})}]
    )
    client.update_item(**update(2, "ADD tags :v", {"SS": [region]}))
    client.update_item(**update(3, "SET tags = :v", {"SS": sorted("ab", reverse=region == US)}))
    client.update_item(**update(4, "SET home = :v", {"S": region}))
    client.update_item(
        TableName="misc",
        Key=item(5),
        AttributeUpdates={"hits": {"Action": "ADD", "Value": {"N": "1"}}},
    )
    client.execute_statement(
        Statement="INSERT INTO misc VALUE {'z': ?, 'a': ?}", Parameters=list(item(6).values())
    )
    client.update_item(
        **update(7, "SET #n = :v", {"S": region}), ExpressionAttributeNames={"#n": "é" * 400}
    )


def cluster_with_conflicts(*options):
    cluster = Cluster(text=regions_text(US, EU, network="{latency: none}"), options=options)
    try:
        cluster.create_table("shop", regions=[EU])
        cluster.create_table("work", regions=[EU])
        cluster.client(US).create_table(
            TableName="misc",
            BillingMode="PAY_PER_REQUEST",
            KeySchema=[
                {"AttributeName": "z", "KeyType": "HASH"},
                {"AttributeName": "a", "KeyType": "RANGE"},
            ],
            AttributeDefinitions=[
                {"AttributeName": "z", "AttributeType": "B"},
                {"AttributeName": "a", "AttributeType": "N"},
            ],
        )
        wait_until(lambda: cluster.status("misc", US) == "ACTIVE", what="the table")
        cluster.add_replica("misc", US, EU)
        wait_until(lambda: cluster.status("misc", EU) == "ACTIVE", what="the replica")
        cluster.fault("partition", US, EU)
        for region in (US, EU):
            write_shop(cluster.client(region), region)
            write_misc(cluster.client(region), region)
            write_work(cluster.client(region), region)
        cluster.heal()
        for table in ("shop", "misc", "work"):
            cluster.converged(table)
        yield cluster
    finally:
        cluster.close()


@pytest.fixture(scope="module")
def cluster():
    yield from cluster_with_conflicts("--record", "history")


@pytest.fixture
def plain():
    yield from cluster_with_conflicts()


def conflicts(cluster, *options):
    def complete():
        report = cluster.json("conflicts", *options)
        return None if report["silent"] else report

    return wait_until(complete, what="every region's ledger")


def texts(report):
    return [
        (cause["severity"], cause["text"]) for cause in report["causes"] if cause["table"] == "shop"
    ]


CAUSES = [
    ("loss", "stock#*: UpdateItem ADD lost 5 increments"),
    ("loss", "email#*: attribute_not_exists passed in both regions 3 times"),
    ("loss", "cart#*: PutItem lost 1 write"),
    ("loss", "note#*: PutItem lost 1 write"),
    ("harmless", "cache#*: both regions wrote the same value 6 times"),
]


def test_conflicts_are_grouped_by_cause(cluster):
    report = conflicts(cluster, "--table", "shop", "--limit", 1)
    assert texts(report) == CAUSES and report["causeCount"] == len(CAUSES)
    assert len(report["conflicts"]) == 1 and report["notes"] == []
    stock = report["causes"][0]
    assert (stock["updateExpression"], stock["items"]) == ("ADD qty :n", 2)
    assert cluster.json("conflicts", stock["example"])["key"]["pk"]["S"].startswith("stock#")
    assert conflicts(cluster)["total"] == report["total"] + 9
    missing = cluster.atoll("conflicts", "--table", "other")
    assert "no write to other " in missing.stdout and "there is no table other" in missing.stderr


def test_a_plain_cluster_finds_the_causes_of_a_recording(cluster, plain):
    def summary(report):
        causes = [(cause["table"], cause["kind"], cause["text"]) for cause in report["causes"]]
        return causes, report["discarded"], report["isDiscardedExact"], report["notes"]

    assert summary(conflicts(plain)) == summary(conflicts(cluster))
    assert CAUSES[0][1] in plain.atoll("conflicts").stdout


def test_every_kind_of_request_is_explained(cluster):
    found = {
        (cause["kind"], cause["operation"], cause["updateExpression"])
        for cause in conflicts(cluster, "--table", "misc")["causes"]
    }
    assert found == {
        ("increment", "TransactWriteItems", "SET n = if_not_exists(n, :v) + :v"),
        ("append", "UpdateItem", "ADD tags :v"),
        ("same-value", "UpdateItem", "SET tags = :v"),
        ("update", "UpdateItem", "SET home = :v"),
        ("increment", "UpdateItem", "ADD hits :v0"),
        ("condition", "ExecuteStatement", None),
        ("update", "UpdateItem", "SET " + "é" * 254 + "…"),
    }


def test_rows_show_values_of_every_type_as_text(cluster):
    listed = conflicts(cluster, "--table", "shop")["conflicts"]
    printed = cluster.atoll("conflicts", "--table", "shop").stdout
    for text in [
        *(text for _, text in CAUSES),
        f"{US} qty=3",
        f'lines=["{US}",{{"n":2}}]',
        f'tags=<<"{US}">>',
        "raw=0x7573",
        f'text="…xxxx{US}"',
        f'log=[…,"{US}"]',
    ]:
        assert text in printed
    (note,) = (conflict["id"] for conflict in listed if conflict["key"] == key("note#1"))
    assert not set("\x1b\u009b\u202e") & set(printed + cluster.atoll("conflicts", note).stdout)


def test_reports_have_the_same_causes(cluster):
    command = ("report", "--since", "1h", "--expect", "lost = 0")
    assert texts(json.loads(cluster.atoll(*command, "--json", check=False).stdout)) == CAUSES
    assert CAUSES[0][1] in cluster.atoll(*command, "--verbose", check=False).stdout


def test_replaced_versions_count_as_discarded(cluster):
    report = conflicts(cluster, "--table", "work")
    assert (report["total"], report["discarded"], report["isDiscardedExact"]) == (2, 43 + 2, True)
    assert [cause["kind"] for cause in report["causes"]] == ["condition", "put", "delete"]
    count = conflicts(cluster)["discarded"]
    printed = cluster.atoll(
        "report", "--since", "1h", "--expect", "discarded = 0", "--verbose", check=False
    )
    assert f"{count} versions were discarded (expected 0)" in printed.stdout
    assert f"{count - 43} lost writes ({count} discarded versions)" in printed.stdout


def test_without_its_requests_no_expression_is_claimed(cluster):
    """Restarts the cluster, whose ledger outlasts the recording; no later test may use it."""
    cluster.stop()
    cluster.options = ()
    cluster.start()
    report = conflicts(cluster, "--table", "shop")
    kinds = {(cause["keyPattern"], cause["severity"], cause["kind"]) for cause in report["causes"]}
    assert kinds >= {
        ("email#*", "loss", "write"),
        ("stock#*", "unknown", "equal-items"),
        ("cache#*", "unknown", "equal-items"),
    }
    assert ("loss", "email#*: lost 3 writes that differed in owner") in texts(report)
    assert not any(cause["operation"] or cause["conditionExpression"] for cause in report["causes"])
    printed = cluster.atoll("conflicts").stdout
    assert not report["isDiscardedExact"] and "harmless" not in printed
    assert "no acknowledged request" in printed and not set("\x1b\u009b\u202e") & set(printed)


def test_the_total_survives_a_split_and_a_restart():
    text = regions_text(US, EU, time="x100000", **{"partitions-per-table": 1})
    cluster = Cluster(text=text)
    try:
        cluster.create_table("shop", regions=[EU])
        cluster.fault("pause-replication", US)
        for region in (US, EU):
            for number in range(5):
                cluster.client(region).put_item(TableName="shop", Item=key(f"k{number}"))
        cluster.heal()
        cluster.converged("shop")
        assert conflicts(cluster)["total"] == 5
        for region in (US, EU):
            cluster.atoll("partition", "split", "shop", "--partition", 1, "--region", region)
        wait_until(lambda: not conflicts(cluster)["conflicts"], what="the end of the retention")
        cluster.stop()
        cluster.start()
        report = conflicts(cluster)
        assert (report["total"], report["available"], report["forgotten"]) == (5, 0, True)
        assert "5 conflicts in total, 5 without details" in cluster.atoll("conflicts").stdout
    finally:
        cluster.close()

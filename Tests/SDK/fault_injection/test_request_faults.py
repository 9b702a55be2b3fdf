"""Faults aimed at single requests, on a recorded cluster that checks signatures and policies."""

import contextlib
import gzip
import json
import select
import uuid

import boto3
import pytest
import rawhttp
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from botocore.exceptions import ClientError, ConnectionClosedError
from closed import US, ClosedCluster, allow, arn, iterators
from conftest import error_of, plain, typed, unique, wait_until

STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}


class FaultedCluster(ClosedCluster):
    def spawn_up(self, *options, **redirections):
        self.recording = self.directory / "recording"
        return super().spawn_up("--record", self.recording, *options, **redirections)

    def events(self):
        lines = (self.recording / "clients.jsonl").read_text().splitlines(keepends=True)
        return [json.loads(line) for line in lines if line.endswith("\n")]

    @contextlib.contextmanager
    def aim(self, line, hits=1):
        """Runs a fault around a block; yields a function that returns its counters."""
        fault = self.json("fault", *line.split())

        def counters():
            [own] = [entry for entry in self.json("faults")["faults"] if entry["id"] == fault["id"]]
            return own["requests"]

        try:
            yield counters
            assert counters()["hitCount"] == hits
        finally:
            self.heal(fault)
        remarks = [e["text"].split() for e in self.events() if e["type"] == "fault" and e["hit"]]
        assert sum(words[0] == fault["id"] and words[2] == US for words in remarks) == hits


@pytest.fixture(scope="module")
def cluster():
    """Whichever tests have run, their history must pass the checkers."""
    with contextlib.closing(FaultedCluster("{policies: enforced, tls: offered}")) as cluster:
        yield cluster
        cluster.stop()
        cluster.atoll("history", "check", cluster.recording)


@pytest.fixture(scope="module")
def table(cluster):
    def keys(partition):
        return [
            {"AttributeName": partition, "KeyType": "HASH"},
            {"AttributeName": "sk", "KeyType": "RANGE"},
        ]

    return cluster.new_table(
        KeySchema=keys("pk"),
        StreamSpecification=STREAM,
        AttributeDefinitions=[
            {"AttributeName": name, "AttributeType": "S"} for name in ("pk", "sk", "tag")
        ],
        GlobalSecondaryIndexes=[
            {
                "IndexName": "by-tag",
                "KeySchema": keys("tag"),
                "Projection": {"ProjectionType": "ALL"},
            }
        ],
    )


class Items:
    """The items of one partition key, through a client that does not retry."""

    def __init__(self, cluster, table):
        self.db, self.table, self.pk = cluster.root.db, table, unique("pk")

    def key(self, sk="a"):
        return typed({"pk": self.pk, "sk": sk})

    def item(self, sk="a", **values):
        return self.key(sk) | typed({"w": uuid.uuid4().hex, **values})

    def put(self, sk="a", **values):
        return self.db.put_item(TableName=self.table, Item=self.item(sk, **values))

    def add(self, db=None, **more):
        return (db or self.db).update_item(
            TableName=self.table,
            Key=self.key(),
            UpdateExpression="ADD n :one",
            ExpressionAttributeValues=typed({":one": 1}),
            **more,
        )

    def n(self, consistent=True):
        found = self.db.get_item(TableName=self.table, Key=self.key(), ConsistentRead=consistent)
        return plain(found["Item"])["n"] if "Item" in found else None

    @property
    def query(self):
        return {
            "TableName": self.table,
            "KeyConditionExpression": "pk = :pk",
            "ExpressionAttributeValues": typed({":pk": self.pk}),
            "ConsistentRead": True,
        }

    def stored(self):
        return sort_keys(self.db.query(**self.query)["Items"])

    def puts(self, names):
        return [{"PutRequest": {"Item": self.item(sk)}} for sk in names]


@pytest.fixture
def items(cluster, table):
    return Items(cluster, table)


def sort_keys(found):
    return "".join(item["sk"]["S"] for item in found)


def response_of(call, **arguments):
    with pytest.raises(ClientError) as caught:
        call(**arguments)
    return caught.value.response


def send(cluster, operation, body, query=""):
    """Sends a signed request with a compressed body; returns its connection."""
    port, payload = cluster.state["gatewayPort"], gzip.compress(json.dumps(body).encode())
    request = AWSRequest(
        "POST",
        f"{cluster.endpoint}/{query}",
        data=payload,
        headers={
            "Host": f"127.0.0.1:{port}",
            "Content-Type": "application/x-amz-json-1.0",
            "X-Amz-Target": f"DynamoDB_20120810.{operation}",
            "Content-Encoding": "gzip",
            "Accept-Encoding": "gzip",
        },
    )
    SigV4Auth(Credentials(cluster.root.id, cluster.root.secret), "dynamodb", US).add_auth(request)
    lines = [
        f"POST /{query} HTTP/1.1",
        f"Content-Length: {len(payload)}",
        *(f"{name}: {value}" for name, value in request.headers.items()),
    ]
    connection = rawhttp.Connection(port, timeout=30)
    connection.send("\r\n".join(lines).encode() + b"\r\n\r\n" + payload)
    return connection


def ask(cluster, fault, operation, body):
    """Returns the status, the confirmed effect and the body of a request that faults itself."""
    with send(cluster, operation, body, f"?atoll-fault={fault}") as connection:
        answer = connection.answer()
    assert answer.has_correct_checksum
    return answer.status, answer.headers.get("x-atoll-fault"), answer.json


def begin_put(cluster, items, counters):
    """Sends a put, and returns its connection once a fault has hit it."""
    connection = send(cluster, "PutItem", {"TableName": items.table, "Item": items.item(n=1)})
    wait_until(lambda: counters()["hitCount"])
    return connection


def is_reset(connection, wait):
    return bool(select.select([connection.socket], [], [], 30 if wait else 0)[0])


def outcomes(cluster, items):
    """The types of the history events of each write to the items."""
    events = cluster.events()
    writes = [
        e["id"]
        for e in events
        if e["type"] == "invoke" and "write" in e and e["key"].startswith(items.pk)
    ]
    return [[e["type"] for e in events if e.get("id") == id][1:] for id in writes]


# Writes with an unknown outcome


def test_a_lost_response_makes_the_sdk_apply_an_increment_twice(cluster, items):
    selectors = f"--operation UpdateItem --key pk={items.pk[:-1]}* --nth 2"
    with cluster.aim(f"request --effect lost-response {selectors}") as counters:
        for _ in range(2):
            items.add(cluster.client(US))
        assert items.n() == 3
        [hit] = counters()["hits"]
    assert hit == {
        "number": 2,
        "region": US,
        "operation": "UpdateItem",
        "table": items.table,
        "key": f"pk={items.pk},sk=a",
        "outcome": "applied; returned 500",
    }
    assert outcomes(cluster, items) == [["ok"], ["unheard", "left", "ok"], ["ok"]]


@pytest.mark.parametrize("error", ["reset", "timeout"])
def test_a_lost_response_can_be_no_response_at_all(cluster, items, error):
    with cluster.aim(f"request --effect lost-response --error {error} --nth 1") as counters:
        connection = begin_put(cluster, items, counters)
        assert items.n() == 1
        assert is_reset(connection, wait=error == "reset") == (error == "reset")
    with connection:
        assert connection.is_ended()


def test_a_failed_condition_is_no_lost_response(cluster, items):
    with cluster.aim("request --effect lost-response --operation UpdateItem --times 1") as counters:
        failed = error_of(items.add, ConditionExpression="attribute_exists(pk)")
        assert failed[0] == "ConditionalCheckFailedException"
        assert error_of(items.add)[0] == "InternalServerError"
        assert "ConditionalCheckFailed" in counters()["skipReason"]


def test_a_late_write_overwrites_the_next_write_to_its_item(cluster, items):
    with cluster.aim("request --effect late-write --error 503 --nth 1") as counters:
        # The SDK's retry would repeat a name in `w`, so the recorder names these two writes.
        cluster.client(US).put_item(TableName=items.table, Item=items.key() | typed({"n": 1}))
        items.put("other")
        assert counters()["hits"][0]["outcome"] == "returned 503; not yet applied"
        items.put(n=2)
        assert items.n() == 1
        assert counters()["hits"][0]["outcome"] == "returned 503; applied late"
    assert outcomes(cluster, items)[0] == ["unheard", "left", "ok"]


def test_a_late_write_is_applied_by_the_heal_or_after_its_latency(cluster, items):
    with cluster.aim("request --effect late-write --nth 1") as counters:
        begin_put(cluster, items, counters).close()
        assert items.n() is None
    assert items.n() == 1
    with cluster.aim("request --effect late-write --error reset --latency 20ms --nth 1"):
        with pytest.raises(ConnectionClosedError):
            items.put(n=2)
        wait_until(lambda: items.n() == 2)


# Errors and delays


def test_selectors_match_within_one_statement(cluster, items):
    other = cluster.new_table()

    def insert(table, pk):
        return {
            "Statement": f"INSERT INTO \"{table}\" VALUE {{'pk': ?, 'sk': 'a', 'w': ?}}",
            "Parameters": [{"S": pk}, {"S": uuid.uuid4().hex}],
        }

    with cluster.aim(
        f"request --effect error --error 503 --table {items.table} --key pk={items.pk}"
        " --operation ExecuteTransaction"
    ):
        items.db.execute_transaction(
            TransactStatements=[insert(other, items.pk), insert(items.table, unique("pk"))]
        )
        failed = error_of(
            items.db.execute_transaction,
            TransactStatements=[insert(other, "b"), insert(items.table, items.pk)],
        )
        assert (failed[0], items.stored()) == ("ServiceUnavailableException", "")


def test_a_seed_repeats_its_share(cluster, items):
    def failures():
        fault = cluster.json("fault", "request", "--effect", "error", "--share", "50%", "--seed", 7)
        failed = []
        for number in range(16):
            try:
                items.n()
            except ClientError:
                failed.append(number)
        cluster.heal(fault)
        return failed

    first = failures()
    assert 0 < len(first) < 16 and failures() == first


@pytest.mark.parametrize(
    ("operation", "error"),
    [
        ("PutItem", "ItemCollectionSizeLimitExceeded"),
        ("PutItem", "ReplicatedWriteConflict"),
        ("ListTables", "ProvisionedThroughputExceeded"),
        ("ListTables", "LimitExceeded"),
    ],
)
def test_an_error_that_dynamodb_cannot_return_is_skipped(cluster, items, operation, error):
    line = f"request --effect error --operation {operation} --error {error}"
    with cluster.aim(line, hits=0) as counters:
        items.put()
        items.db.list_tables()
        assert error in counters()["skipReason"]


def test_a_throttle_has_the_reason_of_the_billing_mode(cluster, items):
    provisioned = cluster.new_table(
        BillingMode="PROVISIONED",
        ProvisionedThroughput={"ReadCapacityUnits": 5, "WriteCapacityUnits": 5},
    )
    with cluster.aim("request --effect throttle --operation PutItem", hits=2):
        on_demand = response_of(items.put)
        limited = response_of(items.db.put_item, TableName=provisioned, Item=typed({"pk": "a"}))
        assert (
            error_of(items.db.put_item, TableName="absent", Item=items.item())[0]
            == "ResourceNotFoundException"
        )
    assert (on_demand["Error"]["Code"], items.stored()) == ("ThrottlingException", "")
    assert limited["Error"]["Code"] == "ProvisionedThroughputExceededException"
    assert limited["ThrottlingReasons"] == [
        {"reason": "TableWriteProvisionedThroughputExceeded", "resource": arn(provisioned)}
    ]
    assert outcomes(cluster, items) == [["fail"]]


def test_a_delayed_write_executes_after_its_client_has_left(cluster, items):
    with cluster.aim("request --effect delay --latency 1s --operation PutItem") as counters:
        begin_put(cluster, items, counters).close()
        wait_until(lambda: items.n() == 1)


def test_a_conflict_cancels_the_selected_action(cluster, items):
    with cluster.aim(f"request --effect transaction-conflict --key pk={items.pk},sk=b", hits=2):
        canceled = response_of(
            items.db.transact_write_items,
            TransactItems=[
                {"Put": {"TableName": items.table, "Item": items.item(sk)}} for sk in "abc"
            ],
        )
        assert error_of(items.put, "b")[0] == "TransactionConflictException"
    assert [reason["Code"] for reason in canceled["CancellationReasons"]] == [
        "None",
        "TransactionConflict",
        "None",
    ]
    assert items.stored() == ""


def test_an_iterator_expires_only_on_the_selected_table(cluster, table):
    streams, other = cluster.root.streams, cluster.new_table(StreamSpecification=STREAM)
    own, others = (iterators(streams, cluster.stream(name))[0] for name in (table, other))
    with cluster.aim(f"request --effect expired-iterator --table {table} --nth 1"):
        streams.get_records(ShardIterator=others)
        assert error_of(streams.get_records, ShardIterator=own)[0] == "ExpiredIteratorException"
        streams.get_records(ShardIterator=own)


@pytest.mark.parametrize(
    "shape, stored",
    [
        ("refuse", "b"),
        ("errors", "b"),
        ("silent --in-flight drop", "b"),
        ("silent --in-flight deliver", "ab"),
    ],
)
def test_endpoint_faults_take_selectors(cluster, items, shape, stored):
    with cluster.aim(f"endpoint {US} --shape {shape} --key pk={items.pk},sk=a") as counters:
        connection = begin_put(cluster, items, counters)
        items.put("b")
        assert items.stored() == "b"
    with connection:
        assert connection.answer().status >= 500 if shape == "errors" else connection.is_ended()
    assert items.stored() == stored


# Reads


def test_a_stale_read_returns_an_earlier_version(cluster, items):
    with cluster.aim(f"request --effect stale-read --key pk={items.pk} --times 1") as counters:
        assert items.n(consistent=False) is None
        items.put(n=1)
        items.put(n=2)
        assert [items.n(), items.n(consistent=False), items.n(consistent=False)] == [2, 1, 2]
        items.put(n=3)
        status = counters()
    assert status["skipped"] == 5 and "strongly consistent" in status["skipReason"]


def test_a_stale_index_lacks_the_latest_entry(cluster, items):
    def tagged():
        return sort_keys(
            items.db.query(
                TableName=items.table,
                IndexName="by-tag",
                KeyConditionExpression="tag = :tag",
                ExpressionAttributeValues=typed({":tag": items.pk}),
            )["Items"]
        )

    items.put(tag=items.pk)
    wait_until(lambda: tagged() == "a")
    with cluster.aim("request --effect stale-index --index by-tag --nth 1"):
        assert [tagged(), tagged()] == ["", "a"]


def test_short_pages_add_up_to_the_whole_result(cluster, items):
    items.db.batch_write_item(RequestItems={items.table: items.puts("abc")})
    statement = {
        "Statement": f'SELECT * FROM "{items.table}" WHERE pk = ?',
        "Parameters": [{"S": items.pk}],
        "ConsistentRead": True,
    }

    def pages(call, arguments, given="LastEvaluatedKey", taken="ExclusiveStartKey"):
        with cluster.aim("request --effect short-page --nth 1"):
            first = call(**arguments)
            second = call(**arguments, **{taken: first[given]})
        assert given not in second
        return first["Items"], second["Items"]

    assert [*map(sort_keys, pages(items.db.query, items.query))] == ["a", "bc"]
    found = pages(items.db.execute_statement, statement, "NextToken", "NextToken")
    assert [*map(sort_keys, found)] == ["a", "bc"]
    items.put("d", n=1)
    filtered = items.query | {"FilterExpression": "attribute_exists(n)"}
    assert [*map(sort_keys, pages(items.db.query, filtered))] == ["", "d"]
    scan = {"TableName": items.table, "ConsistentRead": True}
    first, rest = pages(items.db.scan, scan)
    assert len(first) == 1 and first + rest == items.db.scan(**scan)["Items"]


# Batches


def test_exactly_the_unprocessed_items_are_not_applied(cluster, items):
    with cluster.aim(f"request --effect unprocessed --key pk={items.pk},sk=b", hits=3):
        puts = items.puts("abc")
        left = items.db.batch_write_item(RequestItems={items.table: puts})["UnprocessedItems"]
        assert (left, items.stored()) == ({items.table: [puts[1]]}, "ac")
        assert error_of(items.db.batch_write_item, RequestItems=left)[0] == "ThrottlingException"
        read = items.db.batch_get_item(
            RequestItems={
                arn(items.table): {"Keys": [items.key(sk) for sk in "ab"], "ConsistentRead": True}
            }
        )
    assert sort_keys(read["Responses"][arn(items.table)]) == "a"
    assert read["UnprocessedKeys"] == {
        arn(items.table): {"Keys": [items.key("b")], "ConsistentRead": True}
    }
    assert outcomes(cluster, items) == [["ok"], ["fail"], ["ok"], ["fail"]]


def test_an_invalid_item_fails_the_batch_although_it_would_be_unprocessed(cluster, items):
    other = cluster.new_table()
    with cluster.aim("request --effect unprocessed", hits=0):
        for bad in (items.item("a"), typed({"pk": "no sort key"}), items.item("b", tag=1)):
            batch = {items.table: [*items.puts("a"), {"PutRequest": {"Item": bad}}]}
            failed = error_of(items.db.batch_write_item, RequestItems=batch)
            assert failed[0] == "ValidationException"
        assert (
            error_of(
                items.db.batch_get_item,
                RequestItems={
                    items.table: {"Keys": [items.key()]},
                    other: {"Keys": [typed({"pk": "a"})], "ProjectionExpression": "a b"},
                },
            )[0]
            == "ValidationException"
        )
    assert items.stored() == ""


# Security, and a client's own faults


def test_a_policy_sees_the_whole_batch_first(cluster, items):
    only_own = {"ForAllValues:StringEquals": {"dynamodb:LeadingKeys": [items.pk]}}
    user = cluster.user(allow("BatchWriteItem", condition=only_own))
    secure = boto3.client(
        "dynamodb",
        region_name=US,
        endpoint_url=cluster.endpoint.replace("http:", "https:"),
        aws_access_key_id=user.id,
        aws_secret_access_key=user.secret,
        verify=str(cluster.cluster_directory / "tls" / "ca.pem"),
    )
    mixed = items.puts("x") + Items(cluster, items.table).puts("z")
    with cluster.aim("request --effect unprocessed"):
        denied = error_of(secure.batch_write_item, RequestItems={items.table: mixed})
        assert denied[0] == "AccessDeniedException"
        secure.batch_write_item(RequestItems={items.table: items.puts("abcd")})
    assert items.stored() == "ab"


def test_a_client_can_fault_its_own_request(cluster, items):
    def put(n):
        return {"TableName": items.table, "Item": items.item(n=n)}

    get = {"TableName": items.table, "Key": items.key()}
    assert ask(cluster, "lost-response", "PutItem", put(1))[:2] == (500, "lost-response")
    assert ask(cluster, "delay&latencyUs=1", "PutItem", put(2))[:2] == (200, "delay")
    assert ask(cluster, "delay&latencyUs=1", "ListTables", {})[:2] == (200, "delay")
    assert ask(cluster, "short-page", "ListBackups", {})[:2] == (200, None)
    for query, header, n in [
        ("stale-read", "stale-read", 1),
        ("stale-read&table=other", None, 2),
        ("lost-response", None, 2),
    ]:
        _, confirmed, body = ask(cluster, query, "GetItem", get)
        assert (confirmed, plain(body["Item"])["n"]) == (header, n)
    puts = items.puts("bc")
    assert ask(cluster, "unprocessed", "BatchWriteItem", {"RequestItems": {items.table: puts}}) == (
        200,
        "unprocessed",
        {"UnprocessedItems": {items.table: puts[1:]}},
    )
    late = "late-write&error=500&latencyUs=600000000"
    assert ask(cluster, late, "PutItem", put(3))[:2] == (500, "late-write")
    items.put(n=4)
    status, _, body = ask(cluster, "explode", "PutItem", put(5))
    assert status == 400 and "unknown effect explode" in body["message"]
    assert items.n() == 3

"""Vector indexes and SearchVectors through the gateway, compared with a brute-force search."""

import json
import math
import random
import struct

import pytest
import response_shapes
from botocore.exceptions import ClientError
from conftest import Cluster, error_of, regions_text, unique, wait_until

US, EU, AP = "us-east-1", "eu-west-1", "ap-northeast-1"
INVALID = "One or more parameter values were invalid"
SCHEMA = [
    {"AttributeName": "tenant", "SearchSchemaElementType": "HASH"},
    {"AttributeName": "tier", "SearchSchemaElementType": "INLINE_FILTER"},
]
TYPES = {"pk": "S", "tenant": "S", "tier": "N"}


@pytest.fixture(scope="module")
def cluster():
    made = Cluster(text=regions_text(US, EU, AP))
    yield made
    made.close()


@pytest.fixture(scope="module")
def db(cluster):
    client = cluster.client(US)
    response_shapes.watch(client.meta.events)
    return client


def index(name="near", function="EUCLIDEAN", dimensions=2, **more):
    return {
        "IndexName": name,
        "VectorAttribute": {"AttributeName": "emb"},
        "Dimensions": dimensions,
        "DistanceFunction": function,
        "Projection": {"ProjectionType": "ALL"},
        **more,
    }


def definitions(*names):
    return [{"AttributeName": name, "AttributeType": TYPES[name]} for name in names]


def creation(*indexes, **more):
    used = {each["AttributeName"] for one in indexes for each in one.get("SearchSchema", ())}
    return {
        "TableName": unique("vectors"),
        "BillingMode": "PAY_PER_REQUEST",
        "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
        "AttributeDefinitions": definitions("pk", *sorted(used)),
        **({"VectorIndexes": list(indexes)} if indexes else {}),
        **more,
    }


def wait_for_indexes(db, table, *names):
    """Waits until the table has exactly these vector indexes, all active, and returns it."""

    def is_ready():
        try:
            found.update(db.describe_table(TableName=table))
        except db.exceptions.ResourceNotFoundException:
            return False
        indexes = found["Table"].get("VectorIndexes", [])
        return found["Table"]["TableStatus"] == "ACTIVE" and [
            (each["IndexName"], each["IndexStatus"]) for each in indexes
        ] == [(name, "ACTIVE") for name in names]

    found = {}
    wait_until(is_ready, 60, f"the indexes {names} of {table}")
    return found["Table"]


def create(db, *indexes):
    table = db.create_table(**creation(*indexes))["TableDescription"]["TableName"]
    wait_for_indexes(db, table, *(each["IndexName"] for each in indexes))
    return table


def numbers(vector):
    return [{"N": str(value)} for value in vector]


def item(key, vector, **more):
    typed = {
        name: {"S" if isinstance(value, str) else "N": str(value)} for name, value in more.items()
    }
    return {"pk": {"S": key}, "emb": {"L": numbers(vector)}, **typed}


def search(db, table, vector, name="near", top=10, **more):
    return db.search_vectors(
        TableName=table, IndexName=name, SearchVector=numbers(vector), TopK=top, **more
    )


def keys(response):
    return [result["Item"]["pk"]["S"] for result in response["SearchResults"]]


def wait_for_keys(db, table, expected, **more):
    wait_until(lambda: keys(search(db, table, [0, 0], **more)) == expected, 60, f"{expected}")


def rejection(call, *arguments, **options):
    code, message = error_of(call, *arguments, **options)
    assert code == "ValidationException", message
    return message


def score(function, one, other):
    one, other = ([struct.unpack("f", struct.pack("f", x))[0] for x in v] for v in (one, other))
    if function == "EUCLIDEAN":
        return math.dist(one, other)
    product = math.fsum(x * y for x, y in zip(one, other))
    return (
        product
        if function == "DOT_PRODUCT"
        else (1 - product / (math.hypot(*one) * math.hypot(*other)))
    )


def test_searches_equal_brute_force_across_pages_and_a_split(cluster, db):
    functions = ["COSINE", "DOT_PRODUCT", "EUCLIDEAN"]
    keys_only = {"Projection": {"ProjectionType": "KEYS_ONLY"}}
    table = create(
        db,
        index("COSINE", "COSINE", 8, SearchSchema=SCHEMA),
        *(index(name, name, 8, **keys_only) for name in functions[1:]),
    )
    dice = random.Random(1)
    stored = {}

    def draw():
        return [dice.uniform(-1, 1) for _ in range(8)]

    # The padding makes tenant "a" larger than one turn of a search, which reads 4 MB.
    for number in range(120):
        key = f"k{number % 100}"
        stored[key] = (draw(), dice.choice("ab"), dice.randrange(2))
        vector, tenant, tier = stored[key]
        padding = "x" * (100_000 if tenant == "a" else 1)
        db.put_item(TableName=table, Item=item(key, vector, tenant=tenant, tier=tier, pad=padding))
    db.delete_item(TableName=table, Key={"pk": {"S": "k1"}})
    db.update_item(TableName=table, Key={"pk": {"S": "k2"}}, UpdateExpression="REMOVE emb")
    del stored["k1"], stored["k2"]
    assert sum(tenant == "a" for _, tenant, _ in stored.values()) > 43

    def check(function, top, tenant=None, tier=None):
        vector, more = draw(), {"ProjectionExpression": "pk"}
        if tenant:
            more["SearchConditionExpression"] = "tenant = :t" + (" AND :n = tier" if tier else "")
            more["ExpressionAttributeValues"] = {
                ":t": {"S": tenant},
                **({":n": {"N": str(tier)}} if tier else {}),
            }
        expected = sorted(
            (
                (score(function, vector, other), key)
                for key, (other, its_tenant, its_tier) in stored.items()
                if tenant in (None, its_tenant) and tier in (None, its_tier)
            ),
            reverse=function == "DOT_PRODUCT",
        )[:top]
        wanted = [
            {"Item": {"pk": {"S": key}}, "Score": pytest.approx(value, rel=1e-6)}
            for value, key in expected
        ]
        wait_until(
            lambda: search(db, table, vector, function, top, **more)["SearchResults"] == wanted,
            60,
            f"the closest {top} by {function}",
        )

    for is_split in (False, True):
        if is_split:
            cluster.atoll(
                "partition",
                "split",
                table,
                "--index",
                "EUCLIDEAN",
                "--partition",
                1,
                "--region",
                US,
            )
        for top in (7, 100):
            check("COSINE", top, "a")
            check("COSINE", top, "b", 1)
            check("DOT_PRODUCT", top)
            check("EUCLIDEAN", top)


def test_projections_and_consumed_capacity(db):
    include = {"ProjectionType": "INCLUDE", "NonKeyAttributes": ["note"]}
    table = create(db, index(), index("some", Projection=include, SearchSchema=SCHEMA[1:]))

    def put(**more):
        return db.put_item(
            TableName=table,
            ReturnConsumedCapacity="INDEXES",
            Item=item("a", ["0.1", 16777217], tier=1, note="n", **more),
        )["ConsumedCapacity"]

    def metered(**sizes):
        return {name: {"VectorWriteRequestBytes": size} for name, size in sizes.items()}

    size = len("pkatiernotenembother") + 2 + 2 * 4 + 2_000
    assert put(other="x" * 2_000) == {
        "TableName": table,
        "CapacityUnits": 2,
        "Table": {"CapacityUnits": 2},
        "VectorIndexes": metered(near=size, some=1_024),
    }
    assert put(other="y")["VectorIndexes"] == metered(near=1_024)
    assert "VectorIndexes" not in put(other="y")
    plain = {"pk": {"S": "a"}, "tier": {"N": "1"}, "note": {"S": "n"}}
    for name, expected in (("some", plain), ("near", {**plain, "other": {"S": "y"}})):
        wait_until(
            lambda name=name, expected=expected: (
                [each["Item"] for each in search(db, table, [0, 0], name)["SearchResults"]]
                == [expected]
            ),
            60,
            f"the entry in {name}",
        )
    response = search(
        db,
        table,
        [0, 0],
        "some",
        ProjectionExpression="emb, #o",
        ExpressionAttributeNames={"#o": "other"},
        ReturnConsumedCapacity="TOTAL",
    )
    assert response["SearchResults"][0]["Item"] == {"emb": {"L": numbers(["0.1", 16777216])}}
    assert response["ConsumedCapacity"] == {"VectorSearchRequestBytes": 1_024}
    batch = [{"PutRequest": {"Item": item(key, [1, 1])}} for key in "bc"]
    actions = [{"Put": {"TableName": table, "Item": item(key, [1, 1])}} for key in "de"]
    for response in (
        db.batch_write_item(RequestItems={table: batch}, ReturnConsumedCapacity="INDEXES"),
        db.transact_write_items(TransactItems=actions, ReturnConsumedCapacity="INDEXES"),
    ):
        assert response["ConsumedCapacity"][0]["VectorIndexes"] == metered(near=2_048, some=2_048)


def test_a_write_is_billed_at_four_bytes_per_dimension(db):
    table = create(db, index(dimensions=200))
    response = db.put_item(
        TableName=table, Item=item("a", ["0.123456789012"] * 200), ReturnConsumedCapacity="TOTAL"
    )
    assert response["ConsumedCapacity"] == {"TableName": table, "CapacityUnits": 1}


@pytest.mark.parametrize(
    ("request_", "message"),
    [
        (creation(index(dimensions=4097)), "Number of dimensions must be between 1 and 4096"),
        (creation(*(index(f"near{n}") for n in range(6))), "exceeds the per-table limit of 5"),
        (creation(index(), index()), "Duplicate index name: near"),
        (creation(index(), index("far", dimensions=3)), "must use the same dimensions"),
        (
            creation(index(VectorAttribute={"AttributeName": "pk"})),
            "Conflicting attribute definition",
        ),
        (creation(index(SearchSchema=SCHEMA[:1] * 2)), "HASH count less than or equal to 1"),
        (
            creation(index(SearchSchema=SCHEMA[1:] * 19)),
            "INLINE_FILTER count less than or equal to 18",
        ),
        (creation(index(SearchSchema=SCHEMA[1:] * 2)), "Duplicate attribute in SearchSchema: tier"),
        (
            creation(index(SearchSchema=SCHEMA), AttributeDefinitions=definitions("pk")),
            "One element in SearchSchema is not defined",
        ),
        (creation(index(), AttributeDefinitions=definitions("pk", "tier")), "are not used"),
        (
            creation(
                index(),
                BillingMode="PROVISIONED",
                ProvisionedThroughput={"ReadCapacityUnits": 1, "WriteCapacityUnits": 1},
            ),
            "only supported for PAY_PER_REQUEST tables",
        ),
    ],
)
def test_an_invalid_index_is_rejected(db, request_, message):
    assert message in rejection(db.create_table, **request_)


def test_invalid_writes_and_reads_are_rejected(db):
    table = create(db, index(SearchSchema=SCHEMA))
    number = "Expected: 32-bit floating point number"
    for name, value, reason in [
        ("emb", {"L": numbers([1])}, "Invalid size for parameter emb, Expected: 2, Actual: 1"),
        ("emb", {"NS": ["1", "2"]}, f"Invalid type for parameter emb, {number} list"),
        (
            "emb",
            {"L": [{"N": "1"}, {"S": "2"}]},
            f"Invalid type for parameter emb[1], {number}, Actual: S.",
        ),
        (
            "emb",
            {"L": numbers([1, "1e39"])},
            f"Invalid value for parameter emb[1], Value: {10**39} "
            "is outside valid range [-3.4028235E38, 3.4028235E38].",
        ),
        ("tier", {"S": "1"}, "Attribute 'tier' type mismatch. Expected: N, Actual: S."),
    ]:
        message = f"{INVALID}. {reason} IndexName: near"
        invalid = {"pk": {"S": "a"}, name: value}
        assert rejection(db.put_item, TableName=table, Item=invalid) == message
        assert (
            rejection(
                db.batch_write_item, RequestItems={table: [{"PutRequest": {"Item": invalid}}]}
            )
            == message
        )
        assert (
            rejection(
                db.update_item,
                TableName=table,
                Key={"pk": {"S": "a"}},
                UpdateExpression=f"SET {name} = :v",
                ExpressionAttributeValues={":v": value},
            )
            == message
        )
    assert db.scan(TableName=table, ConsistentRead=True)["Items"] == []

    values = {"ExpressionAttributeValues": {":t": {"S": "a"}}}
    for condition, reason in [
        ("tenant > :t", "Invalid comparator used"),
        ("tenant = :t OR tier = :t", "Invalid operator used"),
        ("tenant = :t AND tenant = :t", "only contain one condition per attribute"),
        ("tenant.a = :t", "conditions on nested attributes"),
        ("tier = :t", "must have all HASH attributes"),
        ("tenant = :t AND color = :t", "not in SearchSchema. Invalid attribute: color"),
        ("tenant = :t AND tier = :t", "(S) does not match type in search schema (N)"),
    ]:
        assert reason in rejection(
            search, db, table, [0, 0], SearchConditionExpression=condition, **values
        )
    assert "must be provided when SearchSchema has a HASH" in rejection(search, db, table, [0, 0])
    assert "dimension 1 does not match vector index dimension 2" in rejection(
        search, db, table, [0]
    )
    assert "contains invalid values" in rejection(search, db, table, [0, "1e39"])
    assert "TopK value '101' is out of valid range" in rejection(search, db, table, [0, 0], top=101)
    assert "does not have the specified index: far" in rejection(search, db, table, [0, 0], "far")
    assert error_of(search, db, "nowhere", [0, 0])[0] == "ResourceNotFoundException"
    wrong_type = "operation not supported on this index type"
    assert (
        rejection(
            db.query,
            TableName=table,
            IndexName="near",
            KeyConditionExpression="tenant = :t",
            **values,
        )
        == f"Query {wrong_type}."
    )
    assert rejection(db.scan, TableName=table, IndexName="near") == f"Scan {wrong_type}"
    assert (
        rejection(db.execute_statement, Statement=f'SELECT * FROM "{table}"."near"')
        == f"Scan {wrong_type}"
    )
    assert "only supported for PAY_PER_REQUEST" in rejection(
        db.update_table,
        TableName=table,
        BillingMode="PROVISIONED",
        ProvisionedThroughput={"ReadCapacityUnits": 1, "WriteCapacityUnits": 1},
    )
    assert "not a GlobalSecondaryIndex" in rejection(
        db.update_table,
        TableName=table,
        GlobalSecondaryIndexUpdates=[{"Delete": {"IndexName": "near"}}],
    )


def test_an_added_index_backfills_in_every_replica_and_can_be_deleted(cluster, db):
    table, other = create(db), cluster.client(EU)
    for each in (item("a", [1, 0], tier=1), item("short", [1]), item("mistyped", [1, 0], tier="1")):
        db.put_item(TableName=table, Item=each)
    cluster.add_replica(table, US, EU)
    added = index(SearchSchema=SCHEMA[1:])
    # The SDK would retry this error.
    once = cluster.client(US, retries=0)
    assert (
        error_of(
            once.update_table,
            TableName=table,
            VectorIndexUpdates=[{"Create": index("one")}, {"Create": index("two")}],
        )[0]
        == "LimitExceededException"
    )
    db.update_table(
        TableName=table,
        AttributeDefinitions=definitions("tier"),
        VectorIndexUpdates=[{"Create": added}],
    )
    for client in (db, other):
        described = wait_for_indexes(client, table, "near")
        assert described["VectorIndexes"] == [
            {
                **added,
                "IndexStatus": "ACTIVE",
                "IndexArn": described["TableArn"] + "/index/near",
                "ItemCount": 1,
                "IndexSizeBytes": len("pkatieremb") + 2 + 2 * 4,
            }
        ]
        assert described["AttributeDefinitions"] == definitions("pk", "tier")
        assert "GlobalSecondaryIndexes" not in described
    other.put_item(TableName=table, Item=item("b", [0.5, 0]))
    wait_for_keys(db, table, ["b", "a"])
    assert (
        error_of(
            db.update_table, TableName=table, VectorIndexUpdates=[{"Delete": {"IndexName": "far"}}]
        )[0]
        == "ResourceNotFoundException"
    )
    db.update_table(TableName=table, VectorIndexUpdates=[{"Delete": {"IndexName": "near"}}])
    for client in (db, other):
        assert wait_for_indexes(client, table)["AttributeDefinitions"] == definitions("pk")
    assert "does not have the specified index" in rejection(search, other, table, [0, 0])


def test_a_strongly_consistent_table_indexes_in_each_region(cluster, db):
    table = create(db, index())
    db.update_table(
        TableName=table,
        MultiRegionConsistency="STRONG",
        ReplicaUpdates=[{"Create": {"RegionName": region}} for region in (EU, AP)],
    )
    for region in (EU, AP):
        cluster.wait_for_replica(table, US, region)
    other = cluster.client(AP)
    wait_for_indexes(other, table, "near")
    assert "Invalid size" in rejection(db.put_item, TableName=table, Item=item("a", [1]))
    db.put_item(TableName=table, Item=item("a", [1, 0]))
    wait_for_keys(other, table, ["a"])


def test_faults_pause_the_index_and_fail_searches(cluster, db):
    table = create(db, index())
    pause = cluster.fault("pause-index", table, "near")
    db.put_item(TableName=table, Item=item("a", [1, 0]))
    wait_until(
        lambda: any(
            row["table"] == f"{table}/near" and row["backlogChanges"] == 1
            for row in cluster.json("lag", "--indexes")["lag"]
        ),
        60,
        "the index's backlog",
    )
    assert keys(search(db, table, [0, 0])) == []
    cluster.heal(pause)
    wait_for_keys(db, table, ["a"])
    rule = cluster.json(
        "fault",
        "request",
        "--effect",
        "throttle",
        "--table",
        table,
        "--index",
        "near",
        "--operation",
        "SearchVectors",
    )
    with pytest.raises(ClientError, match="Thro"):
        search(cluster.client(US, retries=0), table, [0, 0])
    cluster.heal(rule)


def test_a_restore_rebuilds_the_chosen_indexes(db):
    indexes = [index(), index("tenants", SearchSchema=SCHEMA)]
    table = create(db, *indexes)
    db.put_item(TableName=table, Item=item("a", [1, 0]))
    arn = db.create_backup(TableName=table, BackupName="vectors")["BackupDetails"]["BackupArn"]

    def backup():
        return db.describe_backup(BackupArn=arn)["BackupDescription"]

    wait_until(lambda: backup()["BackupDetails"]["BackupStatus"] == "AVAILABLE", 60, "the backup")
    assert backup()["SourceTableFeatureDetails"]["VectorIndexes"] == indexes
    assert "does not match a vector index" in rejection(
        db.restore_table_from_backup,
        BackupArn=arn,
        TargetTableName=unique("restored"),
        VectorIndexOverride=[index(function="COSINE")],
    )
    for override, names in (
        ({}, ["near", "tenants"]),
        ({"VectorIndexOverride": [index()]}, ["near"]),
    ):
        restored = unique("restored")
        db.restore_table_from_backup(BackupArn=arn, TargetTableName=restored, **override)
        wait_for_indexes(db, restored, *names)
        wait_for_keys(db, restored, ["a"])


def test_a_template_creates_the_indexes_of_a_description(cluster, db):
    table = create(db, index(SearchSchema=SCHEMA))
    described = db.describe_table(TableName=table)["Table"]
    copy = unique("copy")
    path = cluster.directory / "vectors.json"
    path.write_text(json.dumps({"Table": {**described, "TableName": copy}}, default=str))
    cluster.atoll("table", "create", path, "--regions", US)
    created = wait_for_indexes(db, copy, "near")["VectorIndexes"][0]
    assert {**created, "IndexArn": ""} == {**described["VectorIndexes"][0], "IndexArn": ""}

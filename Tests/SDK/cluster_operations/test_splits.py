"""Partitions split and merge while clients go on: by hand, by size, by heat, and when cold."""

import itertools
import random
import threading

import pytest
from conftest import Cluster, plain, regions_text, typed, unique, wait_until
from change_streams.test_streams import Stream
from change_streams.test_triggers import Function

US, EU = "us-east-1", "eu-west-1"


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=regions_text(
        US, EU, nodes=3, partitions_per_table=2, network="{latency: 5ms}"))
    yield cluster
    cluster.close()


@pytest.fixture(scope="module")
def eager():
    """A region with small limits."""
    cluster = Cluster(text=regions_text(
        US, nodes=3, partitions_per_table=1, split_size=200_000, split_read_units=20,
        split_write_units=20, split_after="2s", merge_after="3s"))
    yield cluster
    cluster.close()


class Load:
    """Calls each function again and again with a rising number, in a thread of its own."""

    def __init__(self, *functions):
        self.counts = [0] * len(functions)
        self.errors = []
        self.is_over = False
        self.threads = [threading.Thread(target=self.run, args=one) for one in enumerate(functions)]

    def run(self, place, function):
        try:
            while not self.is_over:
                function(self.counts[place])
                self.counts[place] += 1
        except Exception as error:  # told by the test's own thread
            self.errors.append(error)

    def go_on(self, count=5):
        goals = [done + count for done in self.counts]
        wait_until(
            lambda: self.errors or all(a >= b for a, b in zip(self.counts, goals)), 60, "the load")
        if self.errors:
            raise self.errors[0]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.is_over = True
        for thread in self.threads:
            thread.join()
        if self.errors:
            raise self.errors[0]


def cut(cluster, table, region=US, index=None):
    """What `atoll partitions` says of a table or an index."""
    tables = cluster.json("partitions", table, "--region", region)["tables"]
    return next(entry for entry in tables if entry["index"] == index)


def split(cluster, table, *options):
    return cluster.json("partition", "split", table, *options)


def merge(cluster, table, *options):
    return cluster.json("partition", "merge", table, *options)


def fill(client, table, items):
    items = list(items)
    for start in range(0, len(items), 25):
        left = {table: [{"PutRequest": {"Item": typed(item)}} for item in items[start:start + 25]]}
        while left:
            left = client.batch_write_item(RequestItems=left)["UnprocessedItems"]


def pages(call, **request):
    """The items of each page, read only when it is wanted."""
    while True:
        page = call(**request)
        yield [plain(item) for item in page["Items"]]
        if "LastEvaluatedKey" not in page:
            return
        request["ExclusiveStartKey"] = page["LastEvaluatedKey"]


def rest(pages):
    return [item for page in pages for item in page]


def create_indexed(cluster, table, kind):
    """A table with a sort key, and an index `by-rank`: local, or global under `team`."""
    def schema(partition, sort):
        return [{"AttributeName": partition, "KeyType": "HASH"},
                {"AttributeName": sort, "KeyType": "RANGE"}]

    types = {"pk": "S", "sk": "S", "rank": "N", **({"team": "S"} if kind == "Global" else {})}
    index = {
        "IndexName": "by-rank", "Projection": {"ProjectionType": "ALL"},
        "KeySchema": schema("team" if kind == "Global" else "pk", "rank"),
    }
    cluster.client(US).create_table(
        TableName=table, KeySchema=schema("pk", "sk"), BillingMode="PAY_PER_REQUEST",
        AttributeDefinitions=[{"AttributeName": n, "AttributeType": t} for n, t in types.items()],
        **{f"{kind}SecondaryIndexes": [index]})
    wait_until(lambda: cluster.status(table, US) == "ACTIVE", 30, "the table")
    return cluster.client(US)


# By hand


def test_every_kind_of_request_goes_on_through_splits_and_merges(cluster):
    table = unique("busy")
    cluster.create_table(table)
    # It repeats nothing: no request may fail.
    client = cluster.client(US, retries=0)
    fill(client, table, ({"pk": f"still-{n}", "v": n} for n in range(300)))
    accounts = [f"account-{n}" for n in range(12)]
    fill(client, table, ({"pk": name, "v": 100} for name in accounts))

    def add(name, amount):
        return {
            "TableName": table, "Key": typed({"pk": name}), "UpdateExpression": "ADD v :n",
            "ExpressionAttributeValues": typed({":n": amount}),
        }

    def count(n):
        name = f"counter-{n % 7}"
        client.update_item(**add(name, 1))
        item = client.get_item(TableName=table, Key=typed({"pk": name}), ConsistentRead=True)
        assert plain(item["Item"])["v"] == n // 7 + 1

    def transfer(n):
        one, other = random.Random(n).sample(accounts, 2)
        client.transact_write_items(
            TransactItems=[{"Update": add(one, -1)}, {"Update": add(other, 1)}])
        gets = [{"Get": {"TableName": table, "Key": typed({"pk": name})}} for name in accounts]
        answers = client.transact_get_items(TransactItems=gets)["Responses"]
        assert sum(int(answer["Item"]["v"]["N"]) for answer in answers) == 1200

    def batch(n):
        fill(client, table, ({"pk": f"batch-{k}", "v": n} for k in range(20)))
        left = {table: {"Keys": [typed({"pk": f"batch-{k}"}) for k in range(20)],
                        "ConsistentRead": True}}
        values = []
        while left:
            answer = client.batch_get_item(RequestItems=left)
            values += [plain(item)["v"] for item in answer["Responses"].get(table, [])]
            left = answer["UnprocessedKeys"]
        assert values == [n] * 20

    def is_whole(items):
        still = sorted(item["v"] for item in items if item["pk"].startswith("still"))
        return still == list(range(300))

    def scan(_):
        assert is_whole(rest(pages(client.scan, TableName=table, Limit=70, ConsistentRead=True)))

    with Load(count, transfer, batch, scan) as load:
        load.go_on()
        slow = pages(client.scan, TableName=table, Limit=20)
        seen = next(slow)
        done = split(cluster, table, "--partition", 1)
        low, high = (heir["items"] for heir in done["heirs"])
        assert done["partitions"] == 3 and 0.5 < low / high < 2, done
        load.go_on()
        seen += rest(itertools.islice(slow, 5))
        split(cluster, table, "--key", "counter-0")
        load.go_on()
        assert merge(cluster, table, "--partition", 2)["partitions"] == 3
        load.go_on()
        assert is_whole(seen + rest(slow))

    entry = cut(cluster, table)
    assert [(e["kind"], e["cause"]) for e in entry["history"]] == [
        ("split", "hand"), ("split", "hand"), ("merge", "hand")]
    assert [p["from"] for p in entry["partitions"][1:]] == [p["to"] for p in entry["partitions"][:-1]]
    assert len(cluster.items(table, US)) == 339
    wait_until(
        lambda: sum(p["items"] or 0 for p in cut(cluster, table)["partitions"]) == 339, 30, "counts")
    assert "3 partitions, initially 2" in cluster.atoll("partitions", table).stdout
    wait_until(lambda: f"{table} in {US}: merge of" in cluster.output(), 30, "the event")


def test_queries_cross_a_split_item_collection_and_a_split_index(cluster):
    table = unique("teams")
    client = create_indexed(cluster, table, "Global")
    fill(client, table, ({"pk": "big", "sk": f"{n:03}", "team": "a", "rank": n} for n in range(60)))

    def ranks(forward, limit, **request):
        name, value = ("team", "a") if request else ("pk", "big")
        return (item["rank"] for page in pages(
            client.query, TableName=table, KeyConditionExpression=f"{name} = :key", Limit=limit,
            ExpressionAttributeValues=typed({":key": value}), ScanIndexForward=forward,
            ConsistentRead=not request, **request) for item in page)

    begun = ranks(False, 7)
    first = next(begun)
    assert split(cluster, table, "--at", "big|030")["succession"]["atKey"] == "big|030"
    assert [first, *begun] == list(range(59, -1, -1))
    done = split(cluster, table, "--index", "by-rank", "--at", "a|20")
    assert done["succession"]["atKey"] == "a|20"
    # Each entry moves to the other partition of the index.
    fill(client, table, (
        {"pk": "big", "sk": f"{n:03}", "team": "a", "rank": 59 - n} for n in range(60)))
    up = list(range(60))
    for limit in (7, 30, 100):
        assert list(ranks(True, limit)) == up[::-1] and list(ranks(False, limit)) == up

    def is_indexed():
        items = rest(pages(client.scan, TableName=table, IndexName="by-rank"))
        return [int(item["sk"]) for item in items] == up[::-1]

    wait_until(is_indexed, 30, "the index")
    for forward, wanted in ((True, up), (False, up[::-1])):
        wait_until(lambda: list(ranks(forward, 7, IndexName="by-rank")) == wanted, 30, "its order")
    assert [p["items"] for p in cut(cluster, table, index="by-rank")["partitions"] if p["items"]] \
        == [20, 40]

    def backlogs():
        lag = cluster.json("lag", "--indexes")["lag"]
        return {entry["backlogChanges"] for entry in lag if entry["table"] == f"{table}/by-rank"}

    wait_until(lambda: backlogs() == {0}, 30, "an index that is known to have all")


def test_refusals_say_why(cluster):
    table = unique("local")
    create_indexed(cluster, table, "Local")
    for arguments, words in [
        (["split", table, "--at", "big|m"], "local index"),
        (["split", table, "--partition", 3], "there is no partition 3"),
        (["split", table, "--at", "a|b|c"], "pk or pk|sk"),
        (["split", table, "--index", "by-rank", "--partition", 1], "no global secondary index by-rank"),
        (["split", table], "--partition, --key and --at"),
        (["split", table, "--partition", 1, "--region", EU], f"no table {table} in {EU}"),
        (["merge", table, "--partition", 2], "is the last"),
    ]:
        done = cluster.atoll("partition", *arguments, check=False)
        assert done.returncode == 1 and words in done.stderr, (arguments, done.stderr)
    assert cut(cluster, table)["history"] == []


def test_a_split_closes_a_shard_and_triggers_keep_the_order(cluster):
    stream = Stream(cluster)
    table, function = stream.table, Function()
    keys = [f"k{n}" for n in range(8)]
    cluster.atoll("trigger", "add", table, "--url", function.address, "--from-start")
    before = {shard["ShardId"] for shard in stream.describe()["Shards"]}
    with Load(lambda n: stream.put(keys[n % 8], n)) as load:
        load.go_on(16)
        split(cluster, table, "--key", "k0")
        load.go_on(16)
    wanted = {key: list(range(place, load.counts[0], 8)) for place, key in enumerate(keys)}

    def by_key(records):
        images = [plain(record["dynamodb"]["NewImage"]) for record in records]
        return {key: [image["v"] for image in images if image["pk"] == key] for key in keys}

    shards = stream.describe()["Shards"]
    (closed,) = [s["ShardId"] for s in shards if "EndingSequenceNumber" in s["SequenceNumberRange"]]
    children = [shard for shard in shards if shard["ShardId"] not in before]
    assert closed in before and [child["ParentShardId"] for child in children] == [closed] * 2
    in_order = sorted(shards, key=lambda shard: "ParentShardId" in shard)
    assert by_key([r for shard in in_order for r in stream.read(shard["ShardId"])]) == wanted
    wait_until(lambda: len(function.records) >= load.counts[0], 60, "the trigger")
    assert by_key(function.records) == wanted

    def heard():
        (told,) = cluster.json("streams", table)["streams"]
        return told["status"] and told

    told = wait_until(heard, 30, "a word of every partition")
    assert (told["status"], told["openShards"], told["partitions"]) == ("ENABLED", 3, 3), told

    def is_counted():
        (trigger,) = [t for t in cluster.json("triggers")["triggers"] if t["table"] == table]
        return trigger["known"] and trigger["oldestAgeNs"] is None

    wait_until(is_counted, 30, "the trigger's figures")
    assert cluster.json("stream", "roll", table)["rolled"][0]["shards"] == 3

    # Shards never merge: each of the two goes on in a child of its own, with its own keys.
    before = {shard["ShardId"] for shard in stream.describe()["Shards"]}
    merge(cluster, table, "--partition", 1)
    for key in keys:
        stream.put(key, 10**6)
    shards = stream.describe()["Shards"]
    parents = {s["ParentShardId"] for s in shards if s["ShardId"] not in before}
    assert len(parents) == 2 and parents <= before
    wanted = {key: values + [10**6] for key, values in wanted.items()}
    assert by_key([r for shard in shards for r in stream.read(shard["ShardId"])]) == wanted
    wait_until(lambda: by_key(function.records) == wanted, 60, "the trigger")
    function.server.shutdown()


def test_what_a_trigger_gives_up_after_a_merge_is_found_where_its_report_says(cluster):
    stream, function, lost = Stream(cluster), Function(), Function()
    function.handler = lambda event: 1 / 0
    merge(cluster, stream.table, "--partition", 1)
    keys = {f"k{n}" for n in range(20)}
    for key in keys:
        stream.put(key, 1)
    cluster.client(US, service="lambda").create_event_source_mapping(
        EventSourceArn=stream.arn, FunctionName=function.address, StartingPosition="TRIM_HORIZON",
        MaximumRetryAttempts=0, DestinationConfig={"OnFailure": {"Destination": lost.address}})

    def reports():
        told = [event["DDBStreamBatchInfo"] for event in lost.events]
        return sum(report["batchSize"] for report in told) == len(keys) and told

    found = [
        record["dynamodb"]["Keys"]["pk"]["S"] for report in wait_until(reports, 30, "the reports")
        for record in stream.read(
            report["shardId"], "AT_SEQUENCE_NUMBER", SequenceNumber=report["startSequenceNumber"],
        )[:report["batchSize"]]]
    assert sorted(found) == sorted(keys)
    function.server.shutdown()
    lost.server.shutdown()


def test_regions_that_are_cut_differently_hold_the_same(cluster):
    table = unique("uneven")
    cluster.create_table(table)
    cluster.add_replica(table, US, EU)

    def write(region):
        return lambda n: cluster.put(table, region, f"{region}-{n % 150}", v=n)

    fill(cluster.client(US), table, ({"pk": f"still-{n}"} for n in range(200)))
    with Load(write(US), write(EU)) as load:
        merge(cluster, table, "--partition", 1)
        split(cluster, table, "--partition", 1)
        split(cluster, table, "--partition", 1, "--region", EU)
        split(cluster, table, "--partition", 3, "--region", EU)
        load.go_on(20)
        report = cluster.converged(table)
    assert [region["partitions"] for region in report["tables"][0]["regions"]] == [2, 4]
    cluster.converged(table)
    assert cluster.items(table, US) == cluster.items(table, EU)
    wait_until(lambda: set(cluster.backlog(table).values()) == {0}, 30, "no backlog")


def test_a_split_while_regions_are_apart_loses_no_change_and_no_count(cluster):
    table = unique("apart")
    cluster.create_table(table, regions=[EU])
    cluster.fault("partition", US, EU)
    try:
        for n in range(30):
            cluster.put(table, US, f"before-{n}", v=n)
        cluster.put(table, EU, "before-0", v=-1)
        split(cluster, table, "--key", "before-0")
        split(cluster, table, "--at", "before-1", "--region", EU)
        for n in range(10):
            cluster.put(table, US, f"after-{n}", v=n)
        wait_until(lambda: cluster.backlog(table) == {(US, EU): 40, (EU, US): 1}, 30, "the counts")
        assert "other regions" in cut(cluster, table)["retired"][0]["waitsFor"]
        report = cluster.json("diff", table, check=False)
        assert report["result"] == "different" and report["backlogChanges"] == 41, report
        assert report["tables"][0]["differencesFound"] == 40

        cluster.fault("freeze", US)
        (stranded,) = [s for s in cluster.json("lag")["stranded"] if s["region"] == US]
        assert stranded["backlogChangesMin"] == 40, stranded
    finally:
        cluster.heal()
    cluster.converged(table)
    assert len(cluster.items(table, EU)) == 40 and cluster.get(table, US, "before-0")["v"] == "-1"
    # The conflict outlives the partition that decided it.
    wait_until(lambda: len(cluster.conflicts(table)) == 1, 30, "the conflict")
    for region in (US, EU):
        split(cluster, table, "--key", "before-0", "--region", region)
    assert len(cluster.conflicts(table)) == 1


# By themselves


def causes(cluster, table):
    return [entry["cause"] for entry in cut(cluster, table)["history"]]


def test_a_large_partition_is_split_in_the_middle_of_its_bytes(eager):
    table = unique("large")
    client = eager.create_table(table, sort=True)
    # In the order of the sort key, which no split for heat would follow.
    fill(client, table, ({"pk": "one", "sk": f"{n:03}", "v": "x" * 3000} for n in range(90)))
    wait_until(lambda: causes(eager, table) == ["size"], 60, "the split")
    assert 28 <= int(cut(eager, table)["history"][0]["atKey"].removeprefix("one|")) <= 55
    assert len(rest(pages(client.scan, TableName=table, ConsistentRead=True))) == 90


def test_heat_splits_what_can_be_split_and_cold_merges_it_again(eager):
    spread, single = unique("spread"), unique("single")
    client = eager.create_table(spread)
    eager.create_table(single)
    # Large items, so that few requests are hot: a read takes 4 units, a write 30.
    fill(client, spread, ({"pk": f"k{n}", "v": "x" * 30_000} for n in range(6)))

    def read(n):
        client.get_item(TableName=spread, Key=typed({"pk": f"k{n % 6}"}), ProjectionExpression="pk")

    def stuck():
        (partition,) = cut(eager, single)["partitions"]
        return partition["obstacle"] and partition["hottestKeys"] and partition

    with Load(read, lambda _: eager.put(single, US, "star", v="x" * 30_000)):
        wait_until(lambda: "heat" in causes(eager, spread), 90, "the split")
        partition = wait_until(stuck, 90, "the obstacle")
    assert "one item" in partition["obstacle"] and causes(eager, single) == []
    (key,) = partition["hottestKeys"]
    assert key["key"] == "star" and key["unitsMin"] <= partition["writeUnits"] <= key["unitsMax"]

    for n in range(1, 6):
        client.delete_item(TableName=spread, Key=typed({"pk": f"k{n}"}))
    wait_until(lambda: len(cut(eager, spread)["partitions"]) == 1, 120, "the merges")
    assert causes(eager, spread)[-1] == "cold" and list(eager.items(spread, US)) == ["k0"]

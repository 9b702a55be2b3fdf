"""Valid requests with long expressions on large items are cheap, and return the right result."""

import os
import random

import pytest
from conftest import unique

from dynamodb_api.capped import CappedCluster

SEED = int(os.environ.get("SEED") or random.randrange(1 << 32))


@pytest.fixture(scope="module")
def cluster():
    cluster = CappedCluster()
    yield cluster
    cluster.close()


@pytest.fixture
def table(cluster):
    name = unique("costly")
    cluster.create_table(name, sort=True)
    return name


def key(number):
    return {"pk": {"S": "p"}, "sk": {"S": f"{number:05}"}}


def put(cluster, table, items):
    """Stores the items under the keys from 0 on."""
    writes = [{"PutRequest": {"Item": {**key(n), **item}}} for n, item in enumerate(items)]
    step = 1 if len(writes) <= 100 else 25
    for start in range(0, len(writes), step):
        answer = cluster.succeed(
            "BatchWriteItem", {"RequestItems": {table: writes[start : start + step]}}, "setup"
        )
        assert not answer["UnprocessedItems"]


def pages(cluster, operation, request):
    found = [cluster.succeed(operation, request)]
    while "LastEvaluatedKey" in found[-1]:
        found.append(
            cluster.succeed(
                operation, {**request, "ExclusiveStartKey": found[-1]["LastEvaluatedKey"]}
            )
        )
    return found


def terms(term, separator=" OR "):
    """As many terms as an expression has room for."""
    parts = []
    while len(parts) < (100 if separator == " OR " else 2000):
        if len(separator.join([*parts, term(len(parts))])) > 4000:
            break
        parts.append(term(len(parts)))
    return separator.join(parts), len(parts)


TEXT = {"v": {"S": "a" * 390_000}}
LIST = {"v": {"L": [{"S": ""}] * 390_000}}
SET = {"v": {"SS": [f"{n:05}" for n in range(78_000)]}}
WIDE = {f"{n:05}": {"S": ""} for n in range(78_000)}
HALVES = {"a": {"S": "a" * 199_999 + "a"}, "b": {"S": "a" * 199_999 + "b"}}
# Each is an item, a term that is false for it, and the term's value.
CONDITIONS = {
    "substrings": (TEXT, "contains(v,:{})", lambda n: {"S": "a" * 1000 + f"b{n}"}),
    "elements": (LIST, "contains(v,:{})", lambda n: {"S": str(n)}),
    "set members": (SET, "contains(v,:{})", lambda n: {"S": f"z{n}"}),
    "sizes": (TEXT, "size(v)=:{}", lambda n: {"N": str(n)}),
    "last elements": (LIST, "v[389999]=:{}", lambda n: {"N": str(n)}),
    "last attributes": (
        WIDE,
        "z IN(y,y,y,y,y,y,:{0}) OR pk IN(y,y,y,y,y,y,y,y,y,y,y,y)",
        lambda n: {"N": "1"},
    ),
    "long operands": (HALVES, "a IN(" + "b," * 90 + ":{})", lambda n: {"N": "1"}),
}


@pytest.mark.parametrize("name", CONDITIONS)
def test_conditions_on_large_items(cluster, table, name):
    item, term, value = CONDITIONS[name]
    put(cluster, table, [item] * 4)
    text, count = terms(term.format)
    values = {"ExpressionAttributeValues": {f":{n}": value(n) for n in range(count)}}
    found = pages(cluster, "Scan", {"TableName": table, "FilterExpression": text, **values})
    assert (
        sum(page["Count"] for page in found) == 0
        and sum(page["ScannedCount"] for page in found) == 4
    )
    check = {"TableName": table, "ConditionExpression": text, **values}
    actions = [{"ConditionCheck": {**check, "Key": key(n)}} for n in range(4)]
    # A transaction cannot end early, so each item must be cheap.
    with cluster.limited(name, share=0.3):
        answer = cluster.call("TransactWriteItems", {"TransactItems": actions}, name)
    assert [reason["Code"] for reason in answer.json["CancellationReasons"]] == [
        "ConditionalCheckFailed"
    ] * 4


@pytest.mark.parametrize("operation", ["Scan", "Query"])
def test_pages_of_a_costly_filter_end_early_and_lose_nothing(cluster, table, operation):
    count = 400
    filler = {f"a{n:02}": {"S": ""} for n in range(40)}
    put(cluster, table, [{**filler, "n": {"N": str(n % 2)}} for n in range(count)])
    text = " OR ".join(["n IN(" + "z," * 99 + "z)"] * 18 + ["n = :one"])
    request = {
        "TableName": table,
        "FilterExpression": text,
        "ExpressionAttributeValues": {":one": {"N": "1"}},
    }
    if operation == "Query":
        request["KeyConditionExpression"] = "pk = :p"
        request["ExpressionAttributeValues"][":p"] = key(0)["pk"]
    found = pages(cluster, operation, request)
    assert len(found) > 1 and sum(page["ScannedCount"] for page in found) == count
    assert [item["sk"] for page in found for item in page["Items"]] == [
        key(n)["sk"] for n in range(1, count, 2)
    ]
    # An ordinary filter still gets a whole page.
    request["FilterExpression"] = "n IN(" + ":one," * 99 + ":one)"
    assert len(pages(cluster, operation, request)) == 1


def test_projections_of_large_items(cluster, table):
    put(cluster, table, [LIST] * 4)
    text, count = terms(lambda n: f"v[{389_000 + n}]", ",")
    request = {"Keys": [key(n) for n in range(4)], "ProjectionExpression": text}
    answer = cluster.succeed("BatchGetItem", {"RequestItems": {table: request}})
    assert answer["Responses"][table] == [{"v": {"L": [{"S": ""}] * count}}] * 4


def test_updates_of_large_items(cluster, table):
    def update(item, **members):
        put(cluster, table, [item])
        request = {"TableName": table, "Key": key(0), "ReturnValues": "ALL_NEW", **members}
        new = cluster.succeed("UpdateItem", request, str(members)[:40])["Attributes"]
        return {name: value for name, value in new.items() if name not in key(0)}

    text, count = terms(lambda n: f"v[{n * 900}]", ",")
    assert len(update(LIST, UpdateExpression="REMOVE " + text)["v"]["L"]) == 390_000 - count
    text, count = terms(lambda n: f"s{n} :v", ",")
    sets = {f"s{n}": {"SS": ["77777", "kept"]} for n in range(count)}
    new = update(
        sets, UpdateExpression="DELETE " + text, ExpressionAttributeValues={":v": SET["v"]}
    )
    assert new == dict.fromkeys(sets, {"SS": ["kept"]})
    removals = {name: {"Action": "DELETE"} for name in list(WIDE)[-10_000:]}
    assert update(WIDE, AttributeUpdates=removals) == {
        name: WIDE[name] for name in list(WIDE)[:-10_000]
    }


@pytest.mark.parametrize(
    "item", [TEXT, {"v": {"L": [{"N": "1"}] * 130_000}}], ids=["text", "numbers"]
)
def test_a_batch_of_16_megabytes(cluster, table, item):
    put(cluster, table, [item] * 42)
    left, found = {table: {"Keys": [key(n) for n in range(42)]}}, []
    while left:
        answer = cluster.succeed("BatchGetItem", {"RequestItems": left})
        assert answer["Responses"][table]
        found += [item["sk"]["S"] for item in answer["Responses"][table]]
        left = answer["UnprocessedKeys"]
    assert sorted(found) == [key(n)["sk"]["S"] for n in range(42)]


def test_many_searches_agree_with_python(cluster, table):
    """One condition holds only if each of its searches has the expected result."""
    print("SEED", SEED)
    rng = random.Random(SEED)

    def word(longest):
        return "".join(rng.choices("abc", k=rng.randint(0, longest)))

    for _ in range(20):
        wholes = {"t": "".join(rng.choices("abc", k=20_000)), "l": [word(7) for _ in range(300)]}
        wholes["s"] = sorted({word(7) for _ in range(300)})
        item = {
            "t": {"S": wholes["t"]},
            "l": {"L": [{"S": part} for part in wholes["l"]]},
            "s": {"SS": wholes["s"]},
        }
        put(cluster, table, [item])
        searches = [(name, word(14 if name == "t" else 7)) for name in rng.choices("ttls", k=90)]
        text = " AND ".join(
            f"{'' if part in wholes[name] else 'NOT '}contains({name},:{n})"
            for n, (name, part) in enumerate(searches)
        )
        values = {f":{n}": {"S": part} for n, (_, part) in enumerate(searches)}
        page = cluster.succeed(
            "Scan",
            {
                "TableName": table,
                "FilterExpression": text,
                "ExpressionAttributeValues": values,
                "Select": "COUNT",
            },
        )
        assert page["Count"] == 1, searches


def test_many_nested_paths_agree_with_python(cluster, table):
    print("SEED", SEED)
    rng = random.Random(SEED)

    def document(depth):
        if depth == 0 or depth < 3 and rng.random() < 0.2:
            return rng.randrange(1000)
        children = [document(depth - 1) for _ in range(rng.randint(4 if depth > 2 else 0, 6))]
        if rng.random() < 0.5:
            return children
        return dict(zip(rng.sample("abcdefgh", len(children)), children))

    def typed(value):
        if isinstance(value, list):
            return {"L": [typed(child) for child in value]}
        if isinstance(value, dict):
            return {"M": {name: typed(child) for name, child in value.items()}}
        return {"N": str(value)}

    def edit(old, path, sets, removals):
        """Draws changes inside `old`, and returns its new value and the parts that they replace."""
        is_list = isinstance(old, list)
        new, replaced = {}, {}
        for step in range(len(old) + 2) if is_list else "abcdefgh":
            child_path = f"{path}[{step}]" if is_list else f"{path}.{step}"
            exists = step < len(old) if is_list else step in old
            draw = rng.random() if len(sets) + len(removals) < 100 else 1
            if draw < 0.2 and exists:
                replaced[step] = old[step]
            if draw < 0.1:
                sets.append(child_path)
                new[step] = -1
            elif draw < 0.2:
                removals.append(child_path)
            elif exists and isinstance(old[step], int):
                new[step] = old[step]
            elif exists:
                new[step], parts = edit(old[step], child_path, sets, removals)
                replaced.update({step: parts} if parts else {})
        return (list(new.values()), list(replaced.values())) if is_list else (new, replaced)

    for _ in range(40):
        old, sets, removals = document(4), ["mark"], ["absent"]
        new, replaced = edit(old, "v", sets, removals)
        put(cluster, table, [{"v": typed(old)}])
        request = {"TableName": table, "Key": key(0)}
        projection = ",".join(rng.sample(sets + removals, len(sets + removals)))
        item = cluster.succeed(
            "GetItem", {**request, "ProjectionExpression": projection, "ConsistentRead": True}
        )
        assert item["Item"] == ({"v": typed(replaced)} if replaced else {}), projection
        text = (
            "SET "
            + ",".join(f"{path}=:v" for path in reversed(sets))
            + " REMOVE "
            + ",".join(removals)
        )
        answer = cluster.succeed(
            "UpdateItem",
            {
                **request,
                "UpdateExpression": text,
                "ExpressionAttributeValues": {":v": typed(-1)},
                "ReturnValues": "ALL_NEW",
            },
        )
        assert answer["Attributes"]["v"] == typed(new), text

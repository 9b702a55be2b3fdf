"""Reads of local and global indexes, and the units that reads use up."""
from facts.fact import ABSENT, COUNTED, INVALID, answered, refused
from facts.reads import (
    SCHEMA_TYPE, START, equal, index, item, operand, put, query, scan, table)

BY_FOUR, BY_TWO = {"IndexName": "by-four"}, {"IndexName": "by-two"}
TABLES = {
    "made": table(
        "pk:S sk:S", "gh:S gr:S lsk:S lsn:N",
        GlobalSecondaryIndexes=[
            index("gsi-all", "gh", "gr"), index("gsi-keys", "gh", projection="KEYS_ONLY"),
            index("gsi-some", "gh", projection="INCLUDE", NonKeyAttributes=["kept"])],
        LocalSecondaryIndexes=[
            index("lsi-all", "pk", "lsk"), index("lsi-keys", "pk", "lsk", projection="KEYS_ONLY"),
            index("lsi-some", "pk", "lsk", projection="INCLUDE", NonKeyAttributes=["kept"]),
            index("lsi-number", "pk", "lsn")]),
    "hashed": table("pk:S", "a:S b:S c:S d:S", GlobalSecondaryIndexes=[
        index("by-all", "a", "b", "c", "d", partition=4)]),
    "wide": table(
        "pk:S", "gpk:S gsk1:S gsk2:S gsk3:S gsk4:S tenant:S area:S ts:S",
        GlobalSecondaryIndexes=[
            index("by-four", "gpk", "gsk1", "gsk2", "gsk3", "gsk4"),
            index("by-two", "tenant", "area", "ts", partition=2)]),
}


def of(name, condition="gh = :g", **more):
    """A query of an index; local ones are read consistently."""
    if name.startswith("lsi"):
        more.setdefault("ConsistentRead", True)
    return query(condition, "@made", IndexName=name, **more)


def in_filter(key):
    return "Filter Expression can only contain non-primary key attributes: Primary key " \
        f"attribute: {key}"


def equality(open_keys, key):
    return f"RANGE key attributes {open_keys} must have equality conditions specified in the " \
        f"query because a condition is present on key attribute {key}"


WHOLE = item(pk="p", sk="s", gh="g", gr="r")
LOCAL = item(pk="p", sk="s", lsk="l")
BOTH = item(pk="p", ts="1", tenant="t", area="a")
REFUSED = [
    refused("global indexes are not read consistently", "Query",
            of("gsi-all", g="g", ConsistentRead=True),
            "Consistent reads are not supported on global secondary indexes"),
    refused("global indexes are not scanned consistently", "Scan",
            {**scan("@made", IndexName="gsi-all"), "ConsistentRead": True},
            "Consistent reads are not supported on global secondary indexes"),
    refused("AttributesToGet with all projected attributes", "Scan",
            scan("@made", IndexName="gsi-some", Select="ALL_PROJECTED_ATTRIBUTES",
                 AttributesToGet=["kept"]),
            COUNTED + "Cannot specify the AttributesToGet when choosing to get "
            "ALL_PROJECTED_ATTRIBUTES"),
    refused("an index's own partition key in a filter", "Query",
            of("gsi-all", g="g", h="g", FilterExpression="gh = :h"), in_filter("gh")),
    refused("an index's own sort key in a filter", "Query",
            of("gsi-all", g="g", k="k", FilterExpression="gr = :k"), in_filter("gr")),
    refused("an index's own key in a filter, behind a placeholder", "Query",
            of("gsi-all", g="g", h="g", FilterExpression="#h = :h",
               ExpressionAttributeNames={"#h": "gh"}), in_filter("gh")),
    refused("a path into an index's own key in a filter", "Query",
            of("gsi-all", g="g", v="z", FilterExpression="gr.x = :v"), in_filter("gr")),
    refused("a local index's own sort key in a filter", "Query",
            of("lsi-all", "pk = :p", p="p", l="l", FilterExpression="lsk = :l"), in_filter("lsk")),
    *(refused(f"all attributes of {name}, {operation}", operation, body,
              INVALID + "Select type ALL_ATTRIBUTES is not supported for global secondary index "
              f"{name} because its projection type is not ALL")
      for name in ("gsi-keys", "gsi-some")
      for operation, body in (
          ("Query", of(name, g="g", Select="ALL_ATTRIBUTES")),
          ("Scan", scan("@made", IndexName=name, Select="ALL_ATTRIBUTES")))),
    refused("a projection with all projected attributes", "Query",
            of("gsi-keys", g="g", Select="ALL_PROJECTED_ATTRIBUTES", ProjectionExpression="body"),
            COUNTED + "Cannot specify the ProjectionExpression when choosing to get "
            "ALL_PROJECTED_ATTRIBUTES"),
    *(refused(f"three KeyConditions of {what} with two key attributes", "Query",
              scan("@made", KeyConditions={name: equal("g") for name in names}, **more),
              "Conditions can be of length 1 or 2 only")
      for what, names, more in (
          ("a table", ("pk", "sk", "gh"), {}),
          ("an index", ("gh", "gr", "pk"), {"IndexName": "gsi-all"}))),
    *(refused(f"AttributesToGet of a global index, {what}", "Query",
              scan("@made", IndexName="gsi-some", KeyConditions={"gh": equal("g")},
                   AttributesToGet=names), message)
      for what, names, message in (
          ("none", [],
           COUNTED + "Value at 'AttributesToGet' failed to satisfy constraint: Member must have "
           "length greater than or equal to 1"),
          ("one twice", ["kept", "kept"], INVALID + "Duplicate value in attribute name: kept"),
          ("one not projected", ["dropped"],
           INVALID + "Global secondary index gsi-some does not project [dropped]"))),
    refused("a local sort key equal to a value of another type", "Query",
            of("lsi-number", "pk = :p AND lsn = :l", p="p", l="5"), SCHEMA_TYPE),
    refused("a local sort key that begins with a number", "Query",
            of("lsi-all", "pk = :p AND begins_with(lsk, :l)", p="p", l=1),
            operand("begins_with", "N")),
    *(refused(f"a filter of what {name} does not hold", "Query",
              of(name, condition, **{value: value}, d="d", FilterExpression="dropped = :d"),
              INVALID + f"Secondary index {name} does not project one or more filter attributes: "
              "[dropped]")
      for name, condition, value in (
          ("gsi-some", "gh = :g", "g"), ("gsi-keys", "gh = :g", "g"), ("lsi-keys", "pk = :p", "p"),
          ("lsi-some", "pk = :p", "p"))),
    refused("a condition on the key of another index", "Query",
            of("gsi-all", "gh = :g AND lsk = :l", g="g", l="l"),
            "Query condition missed key schema element: gr"),
    refused("an unused value in an index's scan", "Scan",
            scan("@made", IndexName="gsi-all", FilterExpression="a = :v", v="v", unused="x"),
            "Value provided in ExpressionAttributeValues unused in expressions: keys: {:unused}"),
    *(refused(f"a start key of a global index without {name}", "Query",
              of("gsi-all", g="g",
                 ExclusiveStartKey={key: v for key, v in WHOLE.items() if key != name}), START)
      for name in WHOLE),
    refused("a start key of a global index with another attribute", "Query",
            of("gsi-all", g="g", Select="ALL_ATTRIBUTES",
               ExclusiveStartKey={**WHOLE, **item(extra="x")}), START),
    *(refused(f"a start key of a local index's scan without {name}", "Scan",
              scan("@made", IndexName="lsi-all", ConsistentRead=True,
                   ExclusiveStartKey={key: v for key, v in LOCAL.items() if key != name}), START)
      for name in LOCAL),
    *(refused(f"a start key of an index by two without {name}", "Query",
              query("tenant = :t AND area = :a", "@wide", t="t", a="a", **BY_TWO,
                    ExclusiveStartKey={key: v for key, v in BOTH.items() if key != name}), START)
      for name in BOTH),
    refused("one of two partition attributes", "Query",
            query("tenant = :t", "@wide", t="t", **BY_TWO),
            "HASH key attributes area must have equality conditions specified in the query"),
    refused("the other of two partition attributes", "Query",
            query("area = :a", "@wide", a="a", **BY_TWO),
            "HASH key attributes tenant must have equality conditions specified in the query"),
    *(refused(f"sort attributes left out: {condition}", "Query",
              query(f"gpk = :g AND {condition}", "@wide", g="g", **BY_FOUR,
                    **{f"v{n}": "v" for n in range(1, 5) if f":v{n}" in condition}),
              equality(open_keys, key))
      for condition, open_keys, key in (
          ("gsk2 = :v2", "gsk1", "gsk2"), ("gsk1 = :v1 AND gsk3 = :v3", "gsk2", "gsk3"),
          ("gsk1 > :v1 AND gsk2 = :v2", "gsk1", "gsk2"),
          ("gsk1 = :v1 AND gsk4 = :v4", "gsk2, gsk3", "gsk4"),
          ("gsk4 = :v4", "gsk1, gsk2, gsk3", "gsk4"))),
]

MADE = put(
    "@made",
    item(pk="m", sk="1", gh="m", gr="a", lsk="y", lsn=2, kept="k", body="b"),
    item(pk="m", sk="2", gh="m", gr="b", lsk="x", lsn=10, body="b"),
    item(pk="m", sk="3", gh="m", body="only in indexes by gh alone"))
ROWS = ("eng api ic 2023", "eng api ic 2024", "eng api mgr 2023", "eng web ic 2023",
        "ops api ic 2023")
WIDE = put("@wide", *(
    item(pk=f"p{n}", gpk="g1", **{f"gsk{place}": key for place, key in enumerate(row.split(), 1)})
    for n, row in enumerate(ROWS)))
PAIRS = put("@wide", item(pk="t1", tenant="acme", area="eu", ts="1"),
            item(pk="t2", tenant="acme", area="eu", ts="2"), item(pk="t3", tenant="acme", ts="3"))
SHORT = put("@wide", item(pk="short", gpk="short", gsk1="x", gsk2="x", gsk3="x"),
            item(pk="whole", gpk="short", gsk1="x", gsk2="x", gsk3="x", gsk4="x"))
# 1.1 MB of items, of which an index of keys holds little.
PAGES = put("@made", *(item(pk="pages", sk=f"{n:02}", gh="pages", payload="x" * 48_000)
                       for n in range(23)))


def keys(name, *values):
    return {"Items": [item(**{name: value}) for value in values], "Count": len(values)}


def wide(what, condition, *rows, **values):
    return answered(what, "Query", query(condition, "@wide", **BY_FOUR, g="g1", **values,
                                         ProjectionExpression="pk"),
                    keys("pk", *(f"p{row}" for row in rows)), before=(WIDE,), later=True)


READ = [
    answered("KeyConditions take every attribute of an index's key", "Query",
             scan("@wide", **BY_FOUR, AttributesToGet=["pk"], KeyConditions={
                 "gpk": equal("g1"), "gsk1": equal("eng"), "gsk2": equal("api"),
                 "gsk3": equal("ic"), "gsk4": equal("2024")}),
             keys("pk", "p1"), before=(WIDE,), later=True),
    answered("an item without an index's sort key is not in it", "Query",
             of("gsi-all", g="m", ProjectionExpression="sk"), keys("sk", "1", "2"),
             before=(MADE,), later=True),
    answered("an item without a local index's sort key is not in it", "Query",
             of("lsi-all", "pk = :p", p="m", ProjectionExpression="sk"), keys("sk", "2", "1"),
             before=(MADE,)),
    answered("a filter may name the table's keys in an index", "Query",
             of("gsi-all", g="m", s="2", FilterExpression="sk = :s", ProjectionExpression="sk"),
             keys("sk", "2"), before=(MADE,), later=True),
    answered("another index's key is an attribute like others in a filter", "Query",
             query("pk = :p", "@made", p="m", v="z", FilterExpression="gh.x = :v"),
             {"Count": 0, "ScannedCount": 3}, before=(MADE,)),
    answered("an index of keys gives the table's and its own", "Query",
             of("lsi-keys", "pk = :p AND lsk = :l", p="m", l="y"),
             {"Items": [item(pk="m", sk="1", lsk="y")]}, before=(MADE,)),
    answered("an index gives the attributes that it includes", "Query",
             of("gsi-some", g="m", s="1", FilterExpression="sk = :s"),
             {"Items": [item(pk="m", sk="1", gh="m", kept="k")]}, before=(MADE,), later=True),
    answered("a scan may filter by what an index does not hold", "Scan",
             scan("@made", IndexName="gsi-some", d="b", FilterExpression="body = :d"),
             {"Items": [], "Count": 0}, before=(MADE,)),
    answered("a local index gives the attributes that it includes", "Query",
             of("lsi-some", "pk = :p AND lsk = :l", p="m", l="y"),
             {"Items": [item(pk="m", sk="1", lsk="y", kept="k")]}, before=(MADE,)),
    answered("a page of an index is as large as what the index holds", "Query",
             of("gsi-keys", g="pages"), {"Count": 23, "LastEvaluatedKey": ABSENT},
             before=(PAGES,), later=True),
    answered("an item without one of an index's sort attributes is not in it", "Query",
             query("gpk = :g", "@wide", g="short", ProjectionExpression="pk", **BY_FOUR),
             keys("pk", "whole"), before=(SHORT,), later=True),
    answered("the last key of a global index has the table's and its own", "Query",
             of("gsi-all", g="m", Limit=1),
             {"LastEvaluatedKey": item(pk="m", sk="1", gh="m", gr="a")}, before=(MADE,),
             later=True),
    answered("the last key of an index by two", "Query",
             query("tenant = :t AND area = :a", "@wide", t="acme", a="eu", Limit=1, **BY_TWO),
             {"LastEvaluatedKey": item(pk="t1", tenant="acme", area="eu", ts="1")},
             before=(PAIRS,), later=True),
    answered("both partition attributes and a range", "Query",
             query("tenant = :t AND area = :a AND ts > :x", "@wide", t="acme", a="eu", x="1",
                   ProjectionExpression="pk", **BY_TWO), keys("pk", "t2"), before=(PAIRS,),
             later=True),
    *(answered(f"an index by four partition attributes: {condition}", "Query",
               query(condition, "@hashed", IndexName="by-all", ProjectionExpression="pk",
                     v="v", w="w"), keys("pk", *found), later=True,
               before=(put("@hashed", item(pk="1", a="w", b="v", c="v", d="v"),
                           item(pk="2", a="v", b="v", c="v", d="w")),
                       put("@hashed", item(pk="1", a="v", b="w", c="v", d="v"))))
      for condition, found in (
          ("d = :v AND c = :v AND b = :w AND a = :v", "1"),
          ("c = :v AND a = :v AND d = :w AND b = :v", "2"),
          ("a = :w AND b = :v AND c = :v AND d = :v", ""))),
    wide("sort attributes order one after the other", "gpk = :g", 0, 1, 2, 3, 4),
    wide("a range on the second sort attribute", "gpk = :g AND gsk1 = :a AND gsk2 < :b", 0, 1, 2,
         a="eng", b="web"),
    wide("the order of conditions does not matter",
         "gsk4 BETWEEN :l AND :h AND gsk3 = :c AND gpk = :g AND gsk2 = :b AND gsk1 = :a", 0,
         l="2020", h="2023", c="ic", b="api", a="eng"),
]

TOTAL, INDEXES = {"ReturnConsumedCapacity": "TOTAL"}, {"ReturnConsumedCapacity": "INDEXES"}


def sized(size, **keys_):
    """An item of so many bytes."""
    used = sum(len(name) + len(value) for name, value in keys_.items())
    return item(**keys_, payload="x" * (size - used - len("payload")))


def units(total, **parts):
    return {"ConsumedCapacity": {
        "CapacityUnits": total, "Table": ABSENT, "GlobalSecondaryIndexes": ABSENT,
        "LocalSecondaryIndexes": ABSENT, **parts}}


def part(value):
    return {"CapacityUnits": value}


def got(key, **more):
    return {"TableName": "@wide", "Key": item(pk=key), **TOTAL, **more}


EDGE = put("@wide", sized(4_096, pk="edge"), sized(4_097, pk="over"), sized(9_216, pk="nine"))
THREE = put("@made", *(sized(1_000, pk="three", sk=key) for key in "abc"))
LARGE = put("@made", *(sized(3_000, pk=f"large{key}", sk=key, gh="large", gr=key) for key in "ab"))
SIZES = put("@made", *(sized(size, pk="sizes", sk=str(n), lsk=str(n))
                       for n, size in enumerate((1_024, 5_120, 9_216))))
UNITS = [
    *(answered(f"units of {key} 4 KB, {'consistent' if consistent else 'eventual'}", "GetItem",
               got(key, ConsistentRead=consistent), units(total), before=(EDGE,), later=True)
      for key, consistent, total in (
          ("edge", True, 1.0), ("edge", False, 0.5), ("over", True, 2.0), ("over", False, 1.0))),
    answered("a projection saves no units", "GetItem",
             got("nine", ConsistentRead=True, ProjectionExpression="pk"),
             {"Item": item(pk="nine"), **units(3.0)}, before=(EDGE,)),
    answered("a query rounds what it read in all", "Query",
             query("pk = :p", "@made", p="three", **TOTAL), {"Count": 3, **units(1.0)},
             before=(THREE,)),
    answered("a filter saves no units", "Query",
             query("pk = :p", "@made", p="sizes", FilterExpression="attribute_exists(nothing)",
                   **TOTAL),
             {"Count": 0, "ScannedCount": 3, **units(4.0)}, before=(SIZES,)),
    answered("units of a global index with all attributes", "Query",
             of("gsi-all", g="large", Select="COUNT", **INDEXES),
             {"Count": 2, **units(1.0, Table=part(0.0),
                                  GlobalSecondaryIndexes={"gsi-all": part(1.0)})},
             before=(LARGE,), later=True),
    answered("units of a global index of keys", "Query", of("gsi-keys", g="large", **INDEXES),
             {"Count": 2, **units(0.5, Table=part(0.0),
                                  GlobalSecondaryIndexes={"gsi-keys": part(0.5)})},
             before=(LARGE,), later=True),
    answered("the total of an index's units alone", "Query", of("gsi-keys", g="large", **TOTAL),
             {"Count": 2, **units(0.5)}, before=(LARGE,), later=True),
    answered("no units are told unless asked for", "Query",
             of("gsi-keys", g="large", ReturnConsumedCapacity="NONE"),
             {"ConsumedCapacity": ABSENT}),
    answered("a local index of keys reads no items", "Query",
             of("lsi-keys", "pk = :p", p="sizes", **INDEXES),
             {"Count": 3, **units(1.0, Table=part(0.0),
                                  LocalSecondaryIndexes={"lsi-keys": part(1.0)})},
             before=(SIZES,)),
    answered("a local index that fetches items rounds each of them", "Query",
             of("lsi-keys", "pk = :p", p="sizes", Select="ALL_ATTRIBUTES", **INDEXES),
             {"Count": 3, **units(7.0, Table=part(6.0),
                                  LocalSecondaryIndexes={"lsi-keys": part(1.0)})},
             before=(SIZES,)),
]

FACTS = [*REFUSED, *READ, *UNITS]

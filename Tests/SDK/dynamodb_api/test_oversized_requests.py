"""A request with too many members gets its 400 within a cap on memory and processor time."""

import functools
import gzip
import json
import socket

import botocore.session
import pytest
from conftest import regions_text

from dynamodb_api.capped import REGION, CappedCluster

TABLE = "things"
KEY = {"pk": {"S": "a"}}
# Just below the limit of a body, and below that of the other services.
BODY_BYTES, SERVICE_BODY_BYTES = 15_000_000, 4_000_000
# The other operations share one decoder, so a tenth of the length tests each of their members.
ITEM_OPERATIONS = {
    "GetItem",
    "PutItem",
    "UpdateItem",
    "DeleteItem",
    "Query",
    "Scan",
    "BatchGetItem",
    "BatchWriteItem",
    "TransactGetItems",
    "TransactWriteItems",
    "ExecuteStatement",
    "BatchExecuteStatement",
    "ExecuteTransaction",
    "SearchVectors",
}
HOLE = "<hole>"
MODELS = botocore.session.get_session()


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    cluster = CappedCluster(
        regions_text(REGION, security="{audit: all}").replace(
            "nodes: 1}", "nodes: 1, dax: {nodes: 1}}"
        ),
        ["--record", str(tmp_path_factory.mktemp("history"))],
    )
    cluster.create_table(TABLE)
    yield cluster
    cluster.close()


def compact(value):
    return json.dumps(value, separators=(",", ":"))


def smallest(shape):
    """A value of the shape with only its required members."""
    if shape.name == "AttributeValue":
        return {"S": "a"}
    if shape.type_name == "structure":
        return {name: smallest(shape.members[name]) for name in shape.required_members}
    if shape.type_name == "list":
        return [smallest(shape.member)]
    if shape.type_name == "map":
        return {entry_name(shape): smallest(shape.value)}
    if shape.type_name == "string":
        return shape.enum[0] if shape.enum else TABLE
    return {"boolean": True, "blob": "YQ=="}.get(shape.type_name, 1)


def entry_name(shape):
    return TABLE if shape.key.name in ("TableArn", "TableName") else "pk"


def members(shape, kinds, outer=()):
    """Yields the path and shape of each member of `kinds`, and a value with a hole in its place."""
    if shape.type_name in kinds:
        yield "", shape, HOLE
    if shape.name in outer:
        return
    outer += (shape.name,)
    if shape.type_name == "structure":
        rest = {} if shape.name == "AttributeValue" else smallest(shape)
        for name, member in shape.members.items():
            for path, found, value in members(member, kinds, outer):
                yield f".{name}{path}", found, {**rest, name: value}
    elif shape.type_name == "list":
        for path, found, value in members(shape.member, kinds, outer):
            yield f"[]{path}", found, [value]
    elif shape.type_name == "map":
        for path, found, value in members(shape.value, kinds, outer):
            yield f"{{}}{path}", found, {entry_name(shape): value}


@functools.lru_cache(maxsize=32)
def distinct_entries(value, size):
    count = size // (len(value) + 10)
    return "{" + f":{value},".join(f'"{n:06x}"' for n in range(count)) + f":{value}}}"


def repeated(element, size):
    return "[" + f"{element}," * (size // (len(element) + 1)) + element + "]"


def filler(shape, size):
    """The text of a list, map or string of about `size` bytes."""
    if shape.type_name == "list":
        return repeated(compact(smallest(shape.member)), size)
    if shape.type_name == "map":
        return distinct_entries(compact(smallest(shape.value)), size)
    return '"' + "a" * size + '"'


def filled(request, text):
    return compact(request).replace(f'"{HOLE}"', text).encode()


def operations(service):
    model = MODELS.get_service_model(service)
    return [model.operation_model(name) for name in model.operation_names]


def test_every_list_and_map_of_the_model(cluster):
    tested, seen = 0, set()
    for operation in operations("dynamodb"):
        size = BODY_BYTES if operation.name in ITEM_OPERATIONS else BODY_BYTES // 10
        for path, shape, request in members(operation.input_shape, ("list", "map")):
            # One reader serves all attribute values, so each of their types is filled once.
            is_type = path.rpartition(".")[2] in ("SS", "NS", "BS", "M", "L")
            if is_type and shape.name in seen:
                continue
            seen.add(shape.name)
            answer = cluster.call(operation.name, filled(request, filler(shape, size)), path)
            # BatchExecuteStatement reports an invalid parameter in its statement's result.
            is_rejected = answer.status == 400 or b'"ValidationError"' in answer.body
            assert is_rejected, (operation.name, path, answer.body[:300])
            assert len(answer.body) < 2 << 20
            tested += 1
    assert tested > 100


def test_errors_do_not_echo_megabytes(cluster):
    seen = set()
    for operation in operations("dynamodb"):
        for path, shape, request in members(operation.input_shape, ("string",)):
            if shape.name in seen or operation.name not in ITEM_OPERATIONS | {"CreateTable"}:
                continue
            seen.add(shape.name)
            answer = cluster.call(operation.name, filled(request, filler(shape, 3 << 20)), path)
            assert answer.status < 500 and len(answer.body) < 2 << 20, (operation.name, path)
    assert len(seen) > 20
    # Each missing member's message names the table.
    answer = cluster.call(
        "BatchWriteItem", {"RequestItems": {"t" * BODY_BYTES: [{"PutRequest": {}}] * 1000}}
    )
    assert answer.error == "ValidationException" and len(answer.body) < 2 << 20


def oversized_batch():
    write = compact({"PutRequest": {"Item": KEY}})
    return filled({"RequestItems": {TABLE: HOLE}}, repeated(write, BODY_BYTES))


def test_long_lists_get_the_errors_of_short_ones(cluster):
    def message(operation, request, element, size):
        answer = cluster.call(operation, filled(request, repeated(compact(element), size)))
        assert answer.error == "ValidationException"
        return answer.json["message"]

    for operation, request, element in [
        ("BatchWriteItem", {"RequestItems": {TABLE: HOLE}}, {"PutRequest": {"Item": KEY}}),
        ("BatchGetItem", {"RequestItems": {TABLE: {"Keys": HOLE}}}, KEY),
        ("TransactGetItems", {"TransactItems": HOLE}, {"Get": {"TableName": TABLE, "Key": KEY}}),
        ("BatchExecuteStatement", {"Statements": HOLE}, {"Statement": "a"}),
    ]:
        assert message(operation, request, element, BODY_BYTES) == message(
            operation, request, element, 10_000
        )
    put = {"TableName": TABLE, "Item": {**KEY, "v": {"L": HOLE}}}
    assert message("PutItem", put, {"S": "a"}, BODY_BYTES) == message(
        "PutItem", put, {"S": "a"}, 2_500_000
    )


def test_the_item_with_the_most_members_fits(cluster):
    # The key and the list take 7 bytes, and each empty string 1.
    for count, status in [(409_600 - 7, 200), (409_600 - 6, 400)]:
        item = {**KEY, "v": {"L": [{"S": ""}] * count}}
        assert cluster.call("PutItem", {"TableName": TABLE, "Item": item}).status == status


def test_unknown_members(cluster):
    get = {"TableName": TABLE, "Key": KEY}
    assert cluster.call("GetItem", {**get, "Unknown": [0] * 100_000}).status == 200
    for operation, request in [
        ("GetItem", {**get, "Unknown": HOLE}),
        ("GetItem", {**get, "Key": {"pk": {"S": "a", "Unknown": HOLE}}}),
        ("ListTables", {"Unknown": HOLE}),
    ]:
        answer = cluster.call(operation, filled(request, repeated("[]", BODY_BYTES)))
        assert answer.error == "ValidationException" and "JSON values" in answer.json["message"]


def test_a_compressed_batch(cluster):
    body = gzip.compress(oversized_batch(), 1)
    answer = cluster.call("BatchWriteItem", body, headers={"Content-Encoding": "gzip"})
    assert answer.error == "ValidationException"


def test_the_gateway_builds_no_tree_of_an_oversized_request(cluster):
    """It parses bodies for the history, the audit trail and the rules of faults."""
    nested = filled(
        {"TableName": TABLE, "Key": KEY, "Unknown": HOLE}, repeated("[[[[0]]]]", BODY_BYTES)
    )
    cluster.create_table("other")
    cluster.fault("request", "--effect", "throttle", "--table", "other")
    cluster.fault("endpoint", REGION, "--shape", "errors", "--table", "other")
    for operation, body in [
        ("BatchWriteItem", oversized_batch()),
        ("GetItem", nested),
        ("ImportTable", nested),
    ]:
        # On an overloaded machine, the gateway can give up on a node that gets no processor.
        for _ in range(5):
            answer = cluster.call(operation, body, port=cluster.gateway_port())
            if b"was lost" not in answer.body:
                break
        assert answer.status == 413 or answer.error == "ValidationException", answer.body[:300]
    cluster.heal()


def test_dax(cluster):
    def string(content):
        return b"\x5a" + len(content).to_bytes(4, "big") + content

    answer = cluster.call("BatchWriteItem", oversized_batch(), port=cluster.dax_port())
    assert answer.error == "ValidationException"
    # In CBOR, an empty member of a string set takes one byte.
    members = b"\xd9\x0c\xf9\x9a" + BODY_BYTES.to_bytes(4, "big") + b"\x60" * BODY_BYTES
    cluster.gateway_port()
    with (
        socket.create_connection(("127.0.0.1", cluster.dax_port()), timeout=120) as raw,
        cluster.limited("DAX"),
    ):
        # The handshake, and the definition of the attribute list ["v"].
        raw.sendall(
            b"gJ7yne5G\0\xf6\xa0\0" + b"\1\x3a" + (1_230_579_643).to_bytes(4, "big") + b"\x81\x61v"
        )
        answers = raw.makefile("rb")
        no_error, list_id = answers.read(1), answers.read(9)
        assert no_error == b"\x80"
        put = b"\1\x3a" + (2_106_490_454).to_bytes(4, "big")
        raw.sendall(
            put + string(TABLE.encode()) + string(b"a") + string(list_id + members) + b"\xf6"
        )
        raw.shutdown(socket.SHUT_WR)
        assert b"Item size has exceeded" in answers.read()


def test_other_services(cluster):
    zeros = filled({"MetricData": HOLE}, repeated("{}", SERVICE_BODY_BYTES))
    count = SERVICE_BODY_BYTES
    cbor = b"\xa1\x6aMetricData\x9a" + count.to_bytes(4, "big") + b"\xa0" * count
    form = b"Action=PutMetricData" + b"&a.b.c" * (count // 6)
    signed = (
        f"AWS4-HMAC-SHA256 Credential=local/20260101/{REGION}/monitoring/aws4_request, Signature=0"
    )
    port = cluster.gateway_port()
    call = functools.partial(cluster.call, port=port)
    post = functools.partial(cluster.post, port=port)
    answers = [
        call("PutMetricData", zeros, prefix="GraniteServiceVersion20100801"),
        call("RegisterScalableTarget", zeros, prefix="AnyScaleFrontendService"),
        call("CreateCluster", zeros, prefix="AmazonDAXV3"),
        call("CreateKey", zeros, prefix="TrentService"),
        call("CreateBackup", zeros),
        post("FIS", zeros, {}, "/experimentTemplates"),
        post("CBOR", cbor, {}, "/service/GraniteServiceVersion20100801/operation/PutMetricData"),
        post("query", form, {"Authorization": signed}),
        cluster.post(
            "Lambda", zeros, {"Authorization": signed}, "/2015-03-31/event-source-mappings/"
        ),
    ]
    for answer in answers:
        assert answer.status == 400 and b"values" in answer.body, answer.body[:300]

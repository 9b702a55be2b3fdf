"""The control API rejects what it would otherwise ignore, and changes nothing."""

import contextlib
import http.client
import json
import re

import pytest
from conftest import Cluster, regions_text

EAST = "us-east-1"


@pytest.fixture(scope="module")
def cluster():
    text = regions_text(EAST, "eu-west-1", network="{latency: none}")
    with contextlib.closing(Cluster(text=text)) as made:
        yield made


def request(cluster, method, target, body=None):
    port = 8090 + cluster.offset
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as link:
        link.request(method, target, body, {"x-atoll-control": "1"})
        response = link.getresponse()
        return response.status, response.read().decode()


def test_a_mistaken_heal_heals_nothing(cluster):
    cluster.fault("pause-replication", EAST)
    (fault,) = [fault["id"] for fault in cluster.json("faults")["faults"]]
    for method, path, body, message in [
        ("POST", "/v1/heal", {"idd": fault}, 'field "idd"; did you mean "id"?'),
        ("POST", "/v1/heal", {"fault": fault}, 'field "fault"; valid names: id'),
        ("POST", "/v1/heal", [fault], "must be a JSON object"),
        ("POST", f"/v1/heal?id={fault}", None, 'query parameter "id"'),
        ("DELETE", f"/v1/faults?id={fault}", None, 'query parameter "id"'),
        ("DELETE", "/v1/faults", {"id": fault}, 'field "id"'),
        ("DELETE", f"/v1/faults/{fault}?id=f99", None, 'query parameter "id"'),
        ("GET", "/v1/conflicts?limit=1&limit=2", None, "given twice"),
        ("GET", "/v1/film?last=soon", None, '"last" must be'),
    ]:
        status, text = request(cluster, method, path, body and json.dumps(body))
        assert status == 400 and message in json.loads(text)["error"], (path, text)
    assert [each["id"] for each in cluster.json("faults")["faults"]] == [fault]
    cluster.heal()


def bodies_with_unknown_field(schema, schemas):
    """Yields a body for each object that the schema describes, at any depth."""
    if "$ref" in schema:
        schema = schemas[schema["$ref"].rpartition("/")[2]]
    for choice in schema.get("oneOf", []) + schema.get("anyOf", []):
        yield from bodies_with_unknown_field(choice, schemas)
    if "items" in schema:
        yield from ([body] for body in bodies_with_unknown_field(schema["items"], schemas))
    if "properties" in schema:
        kinds = schema["properties"].get("kind", {}).get("enum", [])
        kind = {"kind": kinds[0]} if kinds else {}
        yield kind | {"surplus": 1}
        for name, inner in schema["properties"].items():
            yield from (kind | {name: body} for body in bodies_with_unknown_field(inner, schemas))


def test_every_route_rejects_an_unknown_field_at_any_depth(cluster):
    description = json.loads(request(cluster, "GET", "/v1/openapi.json")[1])
    schemas, depths = description["components"]["schemas"], set()
    routes = [
        (method.upper(), path, operation)
        for path, item in description["paths"].items()
        for method, operation in item.items()
    ]
    for method, path, operation in routes:
        content = operation.get("requestBody", {}).get("content", {}).get("application/json", {})
        bodies = [{"surplus": 1}, *bodies_with_unknown_field(content.get("schema", {}), schemas)]
        target = path.replace("{id}", "1")
        for query, body in [("?surplus=1", None), *(("", json.dumps(body)) for body in bodies)]:
            status, text = request(cluster, method, target + query, body)
            assert status == 400 and re.search(r"unknown .*surplus", text), (method, path, body)
            depths.add((body or "").count("{"))
    assert depths >= {0, 1, 2}
    heal = description["paths"]["/v1/heal"]["post"]["requestBody"]["content"]["application/json"]
    assert schemas[heal["schema"]["$ref"].rpartition("/")[2]]["additionalProperties"] is False

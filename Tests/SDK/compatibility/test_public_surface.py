"""Fails when an entry of the lists in surface/ disappears; see docs/reference/compatibility.md."""

import hashlib

import pytest
from surface import FOLDER, entry, missing, names, openapi, promised, runs, tour

# The list of a release never changes. New entries belong in unreleased.txt.
RELEASES = {
    "5563df2": "45f298c8ce5939c26339953e494860653bcead222047b2de36da42fb10e54249",
    "be2ffc7d": "1708f6484398f63160c9c1aae3f63942e8525a5f03ddc6dc73d95772b3a9ba8a",
    "1d7b5777": "43ee040144d9f1b0b706e817b1315bb53d12b74823620837a36ae48019da88fc",
    "b521cd32": "ac912edddb2ff5cfecd39a4f96c424c5eea469338946caf64ae793c531e4eb15",
    "60046176": "4fa58dd7d238a84a664914ba4f3e2b8bc3316239091ca1ad551e56b9b58706ea",
    "15a87f462": "2ec662b6a2b284f72d6f724a6854d91a32a356e394bc15b33cccd09954a72b72",
}
PROBES = {
    ("command", "option", "arguments", "documented exit"): lambda: names.commands(
        promised("command", "option")
    ),
    ("key", "name"): names.keys,
    ("python",): names.plugin,
    (
        "json",
        "value",
        "exit",
        "status",
        "route",
        "openapi",
        "metric",
        "label",
        "variable",
        "file",
    ): tour.observe,
}


@pytest.mark.parametrize("kinds", PROBES, ids=lambda kinds: kinds[0])
def test_no_entry_has_disappeared(kinds):
    assert all(promised(kind) for kind in kinds)
    gone = missing(promised(*kinds), PROBES[kinds]())
    assert not gone, f"{len(gone)} entries are gone; keep them as aliases:\n" + "\n".join(gone)


def test_every_entry_has_a_probe():
    # test_released_runs.py probes the entries of runs.
    assert promised() == promised(*runs.KINDS, *(kind for kinds in PROBES for kind in kinds))


@pytest.mark.parametrize("release", RELEASES)
def test_a_released_list_is_unchanged(release):
    content = (FOLDER / f"{release}.txt").read_bytes()
    assert hashlib.sha256(content).hexdigest() == RELEASES[release]


def test_absent_commands_and_options_are_detected():
    absent = {
        entry("command", "explode"),
        entry("command", "partitions explode"),
        entry("option", "status", "--explode"),
        entry("option", "status", "--json=VALUE"),
        entry("option", "lag", "--window"),
    }
    assert missing(absent, names.commands(absent)) == sorted(absent)


def test_removed_retyped_and_renamed_json_is_detected():
    before = {"rows": [{"gone": None, "time": 1, "kind": "pause", "optional": 1}]}
    after = {"rows": [{"time": "1", "kind": "freeze", "optional": None, "new": 1}]}
    assert missing(set(tour.fields("x", before)), set(tour.fields("x", after))) == [
        entry("json", "x", ".rows[].gone", "null"),
        entry("json", "x", ".rows[].time", "number"),
        entry("value", "x", ".rows[].kind", "pause"),
    ]


def test_incompatible_changes_of_the_openapi_description_are_detected():
    def entries(name, required, **properties):
        schema = {"type": "object", "properties": properties, "required": required}
        body = {"content": {"application/json": {"schema": {"$ref": f"#/schemas/{name}"}}}}
        operation = {"operationId": "postX", "requestBody": body, "responses": {}}
        return openapi.entries({"paths": {"/x": {"post": operation}}, "schemas": {name: schema}})

    text = {"type": "string"}
    before = entries("Old", [], gone=text, kind=text | {"enum": ["a", "b"]}, size=text)
    after = entries("New", ["size"], new=text, kind=text | {"enum": ["a", "c"]}, size=text)
    assert missing(before, after) == [
        entry("openapi", "POST /x", "request.gone", "optional"),
        entry("openapi", "POST /x", "request.gone", "string"),
        entry("openapi", "POST /x", "request.kind", "= b"),
        entry("openapi", "POST /x", "request.size", "optional"),
    ]

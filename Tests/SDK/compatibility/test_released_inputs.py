"""Inputs that an earlier release handled correctly still work, with a warning."""

import http.client
import json
from collections.abc import Iterator
from contextlib import closing

import pytest
from conftest import Cluster, regions_text, wait_until

US = "us-east-1"
INCLUDE = "Fn::Transform: {Name: 'AWS::Include', Parameters: {Location: '%s'}}"
TEMPLATE = """
Resources:
  %s
  Orders:
    Type: AWS::DynamoDB::Table
    Properties:
      BillingMode: PAY_PER_REQUEST
      KeySchema: [{AttributeName: id, KeyType: HASH}]
      AttributeDefinitions: [{AttributeName: id, AttributeType: S}]
      StreamSpecification: {StreamViewType: KEYS_ONLY}
      %s
"""


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    with closing(Cluster(text=regions_text(US))) as started:
        yield started


def write_template(cluster: Cluster, resource: str = "", setting: str = "") -> str:
    path = cluster.directory / "stack.yml"
    path.write_text(TEMPLATE % (resource, setting))
    return str(path)


def send(cluster: Cluster, path: str, body: object = None) -> tuple[int, list[str]]:
    """Returns the status and the warnings of a control request."""
    with closing(http.client.HTTPConnection("127.0.0.1", 8090 + cluster.offset, 30)) as connection:
        method, text = ("GET", None) if body is None else ("POST", json.dumps(body))
        connection.request(method, path, text, {"x-atoll-control": "1"})
        response = connection.getresponse()
        return response.status, response.headers.get_all("x-atoll-warning", [])


@pytest.mark.parametrize(
    "resource, setting, part",
    [
        (
            "C: {Type: 'AWS::CloudFormation::Stack', Properties: {TemplateURL: 's3://b/c.yml'}}",
            "",
            "the nested stack C",
        ),
        (INCLUDE % "s3://b/c.yml", "", "Fn::Transform"),
        ("M: {Type: 'My::Own::Queue::MODULE'}", "", "M"),
        ("S: {Type: 'Custom::AWS', Properties: {Create: DynamoDB putItem}}", "", "S"),
        ("", "ImportSourceSpecification: {InputFormat: CSV}", "ImportSourceSpecification"),
    ],
)
def test_an_external_part_of_a_template_is_skipped_with_a_note(
    cluster: Cluster, resource: str, setting: str, part: str
) -> None:
    report = cluster.json("table", "create", write_template(cluster, resource, setting))
    assert any(note.startswith(f"skipped {part}") for note in report["notes"])
    assert len(report["tables"]) == 1


@pytest.mark.parametrize("parts", [(INCLUDE % "missing.yml", ""), ("", INCLUDE % "s3://b/c.yml")])
def test_a_missing_local_file_or_an_incomplete_table_is_an_error(
    cluster: Cluster, parts: tuple[str, str]
) -> None:
    done = cluster.atoll("table", "create", write_template(cluster, *parts), check=False)
    assert done.returncode == 1 and "cannot read Fn::Transform" in done.stderr


@pytest.mark.parametrize(
    "path, body, warning",
    [
        ("/v1/conflicts?limt=1", None, 'did you mean "limit"'),
        ("/v1/conflicts?limit%0A=1", None, '"limit%0A"'),
        ("/v1/conflicts?limit=abc", None, '"limit" must be a whole number'),
        ("/v1/conflicts?limit=", None, '"limit" must be a whole number'),
        ("/v1/heal", {"idd": "f1"}, 'did you mean "id"'),
    ],
)
def test_an_unusable_field_is_ignored_with_a_warning(
    cluster: Cluster, path: str, body: object, warning: str
) -> None:
    status, warnings = send(cluster, path, body)
    assert status == 200 and len(warnings) == 1 and warning in warnings[0]


def test_a_valid_request_has_no_warning(cluster: Cluster) -> None:
    assert send(cluster, "/v1/conflicts?limit=1") == (200, [])


def test_a_value_of_the_wrong_type_in_a_body_is_rejected(cluster: Cluster) -> None:
    assert send(cluster, "/v1/faults", {"kind": "freeze", "target": US, "forMs": "1"}) == (409, [])


def test_a_mapping_takes_ten_filters_with_a_warning(cluster: Cluster) -> None:
    cluster.atoll("table", "create", write_template(cluster))
    cluster.atoll("trigger", "add", "Orders", "--exec", "true")
    client = cluster.client(US, service="lambda")
    (mapping,) = client.list_event_source_mappings()["EventSourceMappings"]
    criteria = {"Filters": [{"Pattern": f'{{"eventID":["{n}"]}}'} for n in range(10)]}
    updated = client.update_event_source_mapping(UUID=mapping["UUID"], FilterCriteria=criteria)
    assert updated["FilterCriteria"] == criteria
    wait_until(lambda: "5 filters" in str(cluster.json("triggers")), 20, "the warning")

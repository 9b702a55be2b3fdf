"""Tables get the replicas that their files declare, and Atoll reports any that it adds."""

import json
import pathlib
from collections.abc import Callable

import pytest
from conftest import Cluster, regions_text

from experiments.test_run_ends import HEAD, atoll, prepared

US, EU, OHIO = "us-east-1", "eu-west-1", "us-east-2"
TABLE = {
    "BillingMode": "PAY_PER_REQUEST",
    "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
}
NOTE = "Added undeclared replicas of shop in "


def template(name: str, replicas: list[str]) -> str:
    """Returns a template with a regional table, followed by a global one if it has replicas."""
    resources = {"A": {"Type": "AWS::DynamoDB::Table", "Properties": TABLE | {"TableName": name}}}
    if replicas:
        own = {"TableName": f"{name}-global", "Replicas": [{"Region": one} for one in replicas]}
        resources["B"] = {"Type": "AWS::DynamoDB::GlobalTable", "Properties": TABLE | own}
    return json.dumps({"Resources": resources})


def test_table_create_places_regional_tables(cluster_factory: Callable[..., Cluster]) -> None:
    cluster = cluster_factory(text=regions_text(US, EU, immediate="true"))
    cases = [
        ([US, EU], "", [US], []),
        ([EU], "", [EU], []),
        ([US, EU], f"--parameter AWS::Region={EU}", [EU], []),
        ([US, EU], "--add-replicas always", [US, EU], [EU]),
        ([US, EU], "--regions all", [US, EU], []),
        ([], "", [US, EU], [EU]),
        ([], "--add-replicas never", [US], []),
    ]
    for number, (replicas, options, regions, added) in enumerate(cases):
        name = f"table{number}"
        (cluster.directory / "stack.json").write_text(template(name, replicas))
        words = ["table", "create", "stack.json", *options.split()]
        assert ("Added undeclared" in cluster.atoll(*words).stdout) == bool(added)
        table = json.loads(cluster.atoll(*words, "--json").stdout)["tables"][0]
        found = [one for one in (US, EU) if name in cluster.client(one).list_tables()["TableNames"]]
        assert (found, table["addedReplicas"]) == (regions, added), name


@pytest.mark.parametrize(
    ("replicas", "keys", "options", "is_added"),
    [
        ([], "", "", True),
        ([], "add-replicas: never", "", False),
        ([US, EU], "", "", False),
        ([US, EU], "add-replicas: never", "--add-replicas always", True),
        ([US, EU, OHIO], "consistency: strong", "", False),
        ([], "consistency: strong", "", True),
    ],
)
def test_a_run_reports_the_replicas_that_it_adds(
    tmp_path: pathlib.Path, replicas: list[str], keys: str, options: str, is_added: bool
) -> None:
    setup = f"setup: atoll sql --region {EU} 'SELECT * FROM shop' && touch found; true\n"
    head = HEAD.replace("two-small", "three.yaml")
    prepared(tmp_path, f"{head}{setup}program: python3 writer.py\n{keys}\n")
    (tmp_path / "three.yaml").write_text(regions_text(US, EU, OHIO))
    (tmp_path / "shop.json").write_text(template("shop", replicas))
    done = atoll(tmp_path, "run", "x.yaml", *options.split())
    assert "report.html" in done.stdout, done.stdout + done.stderr
    assert (NOTE in done.stdout, (tmp_path / "found").exists()) == (is_added, is_added)


@pytest.mark.parametrize("policy", ["auto", "never"])
def test_the_tables_of_an_fis_template(tmp_path: pathlib.Path, policy: str) -> None:
    target = {
        "resourceType": "aws:dynamodb:global-table",
        "resourceArns": [f"arn:aws:dynamodb:{US}:000000000000:table/shop"],
        "selectionMode": "ALL",
    }
    action = {
        "actionId": "aws:dynamodb:global-table-pause-replication",
        "parameters": {"duration": "PT1M"},
        "targets": {"Tables": "shop"},
    }
    fis = {
        "description": "pause",
        "stopConditions": [{"source": "none"}],
        "targets": {"shop": target},
        "actions": {"pause": action},
    }
    (tmp_path / "fis.json").write_text(json.dumps(fis))
    done = atoll(tmp_path, "run", "fis.json", "--minute", "2s", "--add-replicas", policy)
    expected = (0, True) if policy == "auto" else (2, False)
    assert (done.returncode, NOTE in done.stdout) == expected, done.stdout + done.stderr

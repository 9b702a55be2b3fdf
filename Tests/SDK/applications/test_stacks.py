"""`atoll run` takes an FIS template's tables, regions, alarms and parameters from its stack."""

import json
import pathlib
import sys

import pytest
from aws_services.test_fis import run

REGIONS = ["eu-west-2", "eu-west-3"]


def table(**more: object) -> dict:
    """Returns a global table whose key is a number and a binary value."""
    return {
        "Type": "AWS::DynamoDB::GlobalTable",
        "Properties": {
            "TableName": {"Fn::Sub": "${Stage}-ledger"},
            "BillingMode": "PAY_PER_REQUEST",
            "KeySchema": [
                {"AttributeName": "id", "KeyType": "HASH"},
                {"AttributeName": "at", "KeyType": "RANGE"},
            ],
            "AttributeDefinitions": [
                {"AttributeName": "id", "AttributeType": "N"},
                {"AttributeName": "at", "AttributeType": "B"},
            ],
            "Replicas": [{"Region": region} for region in REGIONS],
            **more,
        },
    }


def alarm(namespace: str, metric: str, period: int) -> dict:
    return {
        "Type": "AWS::CloudWatch::Alarm",
        "Properties": {
            "Namespace": namespace,
            "MetricName": metric,
            "Statistic": "Sum",
            "Period": period,
            "EvaluationPeriods": 1,
            "Threshold": 0,
            "ComparisonOperator": "GreaterThanThreshold",
            "AlarmActions": [{"Fn::ImportValue": "pager"}],
        },
    }


def write_stack(folder: pathlib.Path, ledger: dict, **alarms: dict) -> None:
    """Writes a stack that pauses its table for two minutes, or until one of `alarms` fires."""
    stops = ["<ALARM>", *({"Fn::GetAtt": [name, "Arn"]} for name in alarms)]
    drill = {
        "Type": "AWS::FIS::ExperimentTemplate",
        "Properties": {
            "Description": "pause",
            "StopConditions": [{"Source": "aws:cloudwatch:alarm", "Value": stop} for stop in stops],
            "Targets": {
                "t": {
                    "ResourceType": "aws:dynamodb:global-table",
                    "SelectionMode": "ALL",
                    "ResourceArns": [{"Fn::GetAtt": ["Ledger", "Arn"]}],
                }
            },
            "Actions": {
                "a": {
                    "ActionId": "aws:dynamodb:global-table-pause-replication",
                    "Parameters": {"duration": "PT2M"},
                    "Targets": {"Tables": "t"},
                }
            },
        },
    }
    (folder / "stack.json").write_text(
        json.dumps(
            {
                "Parameters": {"Stage": {"Type": "String"}},
                "Resources": {"Ledger": ledger, "Drill": drill, **alarms},
            }
        )
    )


def run_stack(folder: pathlib.Path, *options: str) -> tuple[int, dict, str]:
    return run(folder, "stack.json", "--parameter", "Stage=prod", *options)


def test_a_pass_names_what_was_not_evaluated(tmp_path: pathlib.Path) -> None:
    write_stack(tmp_path, table(), Gateway=alarm("AWS/ApiGateway", "5XXError", 60))
    status, _, said = run(tmp_path, "stack.json")
    assert status == 2 and "--parameter Stage=VALUE" in said
    status, report, said = run_stack(tmp_path, "--minute", "1s")
    assert (status, report["regions"]) == (0, REGIONS)
    assert "of prod-ledger" in said and "AWS/ApiGateway" in said
    assert "not evaluated: stop condition <ALARM>, stop condition Gateway" in report["reason"]


def test_a_strong_table_keeps_its_witness(tmp_path: pathlib.Path) -> None:
    write_stack(
        tmp_path,
        table(MultiRegionConsistency="STRONG", GlobalTableWitnesses=[{"Region": "eu-west-1"}]),
    )
    _, report, _ = run_stack(tmp_path, "--minute", "2s")
    assert report["regions"] == [*REGIONS, "eu-west-1"]
    mode = report["consistency"]
    assert (mode["kind"], mode["witness"]) == ("strong", "eu-west-1")


def test_a_fault_too_short_for_its_alarm_is_inconclusive(tmp_path: pathlib.Path) -> None:
    write_stack(tmp_path, table(), Errors=alarm("AWS/DynamoDB", "SystemErrors", 60))
    status, report, _ = run_stack(tmp_path, "--minute", "1s")
    assert status == 2 and "the alarm Errors needs up to 2m" in report["reason"]


def test_a_template_that_runs_only_in_part_is_inconclusive(tmp_path: pathlib.Path) -> None:
    write_stack(tmp_path, table())
    stack = json.loads((tmp_path / "stack.json").read_text())
    stack["Resources"]["Drill"]["Properties"]["Actions"]["b"] = {"ActionId": "aws:ecs:stop-task"}
    (tmp_path / "stack.json").write_text(json.dumps(stack))
    status, report, said = run_stack(tmp_path, "--minute", "1s")
    assert status == 2 and "only some of its actions" in report["reason"]
    assert "a: completed" in said and "b: skipped" in said


# The program reports errors once a write has stayed unreplicated for 50 reads.
PROGRAM = """
import boto3, itertools
home, away = (boto3.client("dynamodb", region_name=r) for r in ("eu-west-2", "eu-west-3"))
watch = boto3.client("cloudwatch")
for number in itertools.count():
    key = {"id": {"N": str(number)}, "at": {"B": b"1"}}
    home.put_item(TableName="prod-ledger", Item=key)
    if not any("Item" in away.get_item(TableName="prod-ledger", Key=key) for _ in range(50)) \\
            and boto3.client("fis").list_experiments()["experiments"]:
        watch.put_metric_data(Namespace="Shop", MetricData=[
            {"MetricName": "Errors", "Value": 1, "StorageResolution": 1}])
"""


@pytest.mark.release
def test_the_stacks_composite_alarm_halts_the_template(tmp_path: pathlib.Path) -> None:
    composite = {
        "Type": "AWS::CloudWatch::CompositeAlarm",
        "Properties": {"AlarmRule": {"Fn::Sub": 'ALARM("${Errors.Arn}")'}},
    }
    write_stack(tmp_path, table(), Any=composite)
    stack = json.loads((tmp_path / "stack.json").read_text())
    stack["Resources"]["Errors"] = alarm("Shop", "Errors", 10)
    (tmp_path / "stack.json").write_text(json.dumps(stack))
    status, report, _ = run_stack(
        tmp_path, "--minute", "30s", "--tables", "stack.json", "--", sys.executable, "-c", PROGRAM
    )
    assert (status, report["expectations"][-1]["measured"]) == (1, "halted by a stop condition")


def test_an_experiments_parameters_reach_nested_tables(tmp_path: pathlib.Path) -> None:
    write_stack(tmp_path, table())
    (tmp_path / "parent.json").write_text(
        json.dumps(
            {
                "Parameters": {"Stage": {}, "Team": {}},
                "Resources": {
                    name: {
                        "Type": "AWS::CloudFormation::Stack",
                        "Properties": {
                            "TemplateURL": "stack.json",
                            "Parameters": {"Stage": {"Fn::Sub": "${Team}-${Stage}-" + name}},
                        },
                    }
                    for name in "ab"
                },
            }
        )
    )
    (tmp_path / "plan.yaml").write_text(
        json.dumps(
            {
                "regions": REGIONS,
                "tables": ["stack.json", "parent.json"],
                "program": "true",
                "template-parameters": {"Stage": "dev", "Team": "shop"},
            }
        )
    )
    _, _, said = run(tmp_path, "plan.yaml", "--parameter", "Stage=prod")
    assert "table shop-prod-a-ledger" in said and "table shop-prod-b-ledger" in said


def test_a_program_with_its_own_tables_keeps_the_default_regions(tmp_path: pathlib.Path) -> None:
    write_stack(tmp_path, table())
    _, report, said = run_stack(tmp_path, "--", "true")
    assert report["regions"] == ["us-east-1", "eu-west-1"] and "--tables stack.json" in said


def test_an_empty_experiment_with_a_number_sign_runs_a_program(tmp_path: pathlib.Path) -> None:
    folder = tmp_path / "scripts" / "experiments"
    folder.mkdir(parents=True)
    (folder / "bug#12.yaml").touch()
    run(tmp_path, "bug#12", "--", "touch", "started")
    assert (tmp_path / "started").exists()

"""Each setting of a template is applied, harmless, or named; a named one excludes a pass."""

import fnmatch
import json
import re

import pytest
import yaml
from command_line.test_init import atoll
from conftest import ROOT
from experiments.test_run import notices

from applications.test_deployed_tables import check, function, stack, table, write
from applications.test_function_host import ENV, FOLDER
from applications.test_functions import arn, resource
from applications.test_lost_write_export import US
from applications.test_services import rehearse
from applications.test_terraform_plans import region_resources, write_plan

TABLE_FILE = ROOT / "Sources/Lab/TableTemplates/Settings/HarmlessSettings+Table.swift"
EMULATOR = {"command": "true", "provides": ["sqs", "sns", "s3", "events", "ssm", "secretsmanager"]}
# These properties are alternatives to ones that every_type.yaml has.
ALTERNATIVES = {
    "AWS::Serverless::Function": "InlineCode Role",
    "AWS::Serverless::Api": "Auth DefinitionBody DefinitionUri",
    "AWS::Serverless::HttpApi": "Auth DefinitionBody DefinitionUri",
    "AWS::ApiGateway::RestApi": "Body BodyS3Location",
    "AWS::ApiGatewayV2::Api": "Body BodyS3Location RouteKey Target",
    "AWS::Scheduler::Schedule": "EndDate StartDate",
    "AWS::SecretsManager::Secret": "SecretString",
}


@pytest.fixture
def template(tmp_path):
    for name in ("code", "layer"):
        (tmp_path / name).symlink_to(FOLDER / name)
    return yaml.safe_load((FOLDER / "every_type.yaml").read_text())


def unapplied(place, content, name="app.json", services=None, **keys):
    """Returns the settings that --check names, by their names."""
    if content is not None:
        text = content if isinstance(content, str) else json.dumps(content, indent=1)
        (place / name).write_text(text)
    api = {"template": name, "env": ENV}
    found = check(place, services={"api": api, "aws": EMULATOR} | (services or {}), **keys)
    assert isinstance(found, dict), found
    return {setting["name"]: setting for setting in found["unapplied"]}


def read_table():
    patterns = {}
    for types, entries in yaml.safe_load(TABLE_FILE.read_text().split('"""')[1]).items():
        for name in types.split():
            patterns.setdefault(name, []).extend(entries)
    return patterns


@pytest.fixture(scope="module")
def schemas():
    from cfnlint.schema import PROVIDER_SCHEMA_MANAGER

    class Schemas:
        types = PROVIDER_SCHEMA_MANAGER.get_resource_types(US)

        def __getitem__(self, name):
            return PROVIDER_SCHEMA_MANAGER.get_resource_schema(US, name).schema

    return Schemas()


def alternatives(schema, node):
    """Yields a schema's node, and those that it refers to or consists of."""
    yield node
    if node.get("$ref", "").startswith("#/definitions/"):
        yield from alternatives(schema, schema["definitions"][node["$ref"].split("/")[2]])
    parts = [part for key in ("allOf", "anyOf", "oneOf") for part in node.get(key, [])]
    for part in [*parts, node.get("items")]:
        if part:
            yield from alternatives(schema, part)


def has_path(schema, node, keys):
    if not keys:
        return True
    for part in alternatives(schema, node):
        members = part.get("properties", {})
        found = [members[name] for name in fnmatch.filter(members, keys[0])]
        if keys[0] == "*" and isinstance(part.get("additionalProperties"), dict):
            found.append(part["additionalProperties"])
        if any(has_path(schema, member, keys[1:]) for member in found):
            return True
        if "Properties" in members and has_path(schema, members["Properties"], keys):
            return True
    return False


def test_the_table_names_only_what_aws_has(schemas):
    patterns = read_table()
    # SAM's schema leaves these open, and the reader of tables merges the kinds of table.
    untyped = ("GatewayResponses.", "DefaultRouteSettings.", "Events.*.RouteSettings.")
    untyped += ("Events.*.DestinationConfig.", "KMSMasterKeyId", "ReplicaStreamSpecification")
    unknown = [
        (name, entry)
        for name, entries in patterns.items()
        for entry in entries
        if name.startswith("AWS::")
        and entry[0].isupper()
        and not entry.startswith(untyped)
        and not has_path(schemas[name], schemas[name], entry.split("=")[0].split("."))
    ]
    assert unknown == []
    resources = [entry for entry in patterns["resources"] if entry.startswith("AWS::")]
    missing = [entry for entry in resources if not fnmatch.filter(schemas.types, entry)]
    assert set(missing) <= {"AWS::CDK::Metadata"}


def test_every_property_of_aws_is_applied_harmless_or_named(tmp_path, template, schemas):
    assert unapplied(tmp_path, template) == {}
    patterns, expected = read_table(), set()
    for name, definition in template["Resources"].items():
        kind, properties = definition["Type"], definition.get("Properties")
        if not properties or kind == "AWS::DynamoDB::Table":
            continue
        outputs = {path.split("/")[-1] for path in schemas[kind].get("readOnlyProperties", [])}
        others = {*schemas[kind]["properties"]} - outputs - {*properties}
        for key in others - {*ALTERNATIVES.get(kind, "").split()}:
            properties[key] = "set"
            harmless = patterns.get(kind, []) + patterns["all"]
            if not any(fnmatch.fnmatchcase(key, pattern) for pattern in harmless):
                expected.add(f"{name}.{key}")
    assert {"Front.VpcConfig", "Worker.PermissionsBoundary", "Copy.RedrivePolicy"} < expected
    assert set(unapplied(tmp_path, template)) == expected


def find_structures(node, key=None):
    """Yields each mapping whose keys are AWS's, and not the user's or a function's."""
    if isinstance(node, list):
        for element in node:
            yield from find_structures(element, key)
    elif isinstance(node, dict) and not any(re.match("Ref$|Fn::", name) for name in node):
        if key not in ("Variables", "StageVariables", "Events", "Statement", "Policies"):
            yield node
        if key != "Statement":
            for name, member in list(node.items()):
                yield from find_structures(member, name)


def test_a_new_property_is_named_with_its_line_at_any_depth(tmp_path, template):
    orders = template["Resources"].pop("Orders")
    owners = [*template["Resources"].values(), *template["Globals"].values()]
    structures = [*find_structures(owners), orders["Properties"]]
    template["Resources"]["Orders"] = orders
    for number, structure in enumerate(structures):
        structure[f"Future{number}x"] = {"Level": 1}
    found = unapplied(tmp_path, template)
    lines = (tmp_path / "app.json").read_text().splitlines()
    written = {
        match[1]: number
        for number, line in enumerate(lines, 1)
        if (match := re.search(r'"(Future\d+x)"', line))
    }
    assert len(written) > 80
    assert {name.split(".")[-1]: setting["line"] for name, setting in found.items()} == written
    assert {setting["file"] for setting in found.values()} == {"app.json"}


def test_a_value_that_cannot_be_evaluated_is_named(tmp_path, template):
    resources, unknown = template["Resources"], {"Fn::ImportValue": "elsewhere"}
    resources["Jobs"]["Properties"]["VisibilityTimeout"] = unknown
    resources["Jobs"]["Properties"]["DelaySeconds"] = 901
    resources["Stage"]["Properties"]["Variables"]["a"] = unknown
    resources["Plain"]["Properties"]["Environment"]["Variables"]["LEVEL"] = unknown
    resources["Plain"]["Properties"]["Layers"] = ["arn:aws:lambda:us-east-1:1:layer:tools:7"]
    resources["Worker"]["Properties"]["ManagedPolicyArns"] += ["arn:aws:iam::aws:policy/Unheard"]
    resources["Copy"]["Properties"]["TopicArn"] = unknown
    resources["Plain"]["Properties"]["Tags"] = unknown
    found = unapplied(tmp_path, template)
    assert set(found) == {
        "Jobs.VisibilityTimeout",
        "Jobs.DelaySeconds",
        "Stage.Variables.a",
        "Plain.Environment.Variables.LEVEL",
        "Plain.Layers",
        "Worker.ManagedPolicyArns",
        "Copy",
    }
    assert "--parameter elsewhere=VALUE" in found["Jobs.VisibilityTimeout"]["reason"]


def test_only_what_the_run_uses_counts(tmp_path):
    def helper(**properties):
        return resource("Lambda::Function", VpcConfig={"SubnetIds": ["a"]}, **properties)

    resources = stack(table())["Resources"] | {
        "Helper": helper(),
        "Skipped": helper(FunctionName="skipped"),
        "Users": resource("Cognito::UserPool", Policies={"PasswordPolicy": {}}),
        "Files": resource("S3::Bucket", VersioningConfiguration={"Status": "Enabled"}),
        "Alarm": resource("CloudWatch::Alarm", Dimensions=[{"Value": {"Ref": "Cart"}}]),
        "Setup": {"Type": "Custom::Setup", "Properties": {"ServiceToken": arn("Helper")}},
        "Flow": resource("Serverless::StateMachine", Definition={"Fn::Sub": "${Cart.Arn}"}),
    }
    resources["Api"]["Properties"]["VpcConfig"] = {"Ref": "AWS::NoValue"}
    api = {"api": {"template": "app.json", "skip": ["Skipped"]}}
    found = unapplied(tmp_path, {"Resources": resources}, services=api)
    assert set(found) == {"Flow", "Files.VersioningConfiguration"}
    without = api | {"aws": {"command": "true"}}
    assert set(unapplied(tmp_path, None, services=without)) == {"Flow"}


@pytest.mark.parametrize(
    ("entries", "rest"),
    [
        (["VpcConfig", "AWS::Pipes::Pipe"], set()),
        (["Api.VpcConfig", "Pipe"], {"Other.VpcConfig"}),
        (["Api", "Config", "Other.Vpc"], {"Other.VpcConfig", "Pipe"}),
    ],
)
def test_ignore_takes_a_name_a_part_of_it_or_a_type(tmp_path, entries, rest):
    resources = stack(table())["Resources"]
    resources["Other"] = function(event={"Type": "HttpApi"})
    for name in ("Api", "Other"):
        resources[name]["Properties"]["VpcConfig"] = {"SubnetIds": ["a"]}
    resources["Pipe"] = resource("Pipes::Pipe", Target=arn("Api"))
    assert set(unapplied(tmp_path, {"Resources": resources}, ignore=entries)) == rest


def test_a_run_passes_only_with_the_entries_that_it_suggests(tmp_path):
    content = stack(table())
    content["Resources"]["Api"]["Properties"]["VpcConfig"] = {"SubnetIds": ["a"]}
    write(tmp_path / "app.json", content)
    plan = {
        "topology": "one-region",
        "tables": None,
        "services": {"api": {"template": "app.json", "env": ENV}},
        "router": {"service": "api", "checks": "none"},
        "probe": {"url": "/{n}", "rate": 5, "timeout": "30s"},
        "steps": [{"at": "1s", "run": "true"}],
        "expect": ["availability > 50%"],
    }
    status, report = rehearse(tmp_path, plan)
    assert status == 2 and "app.json:1: Api.VpcConfig" in notices(report)
    shown = atoll(tmp_path, "run", "experiment.yaml", "--check").stdout
    assert "cannot pass" in shown and "app.json:1: Api.VpcConfig" in shown
    suggested = yaml.safe_load(re.search(r"ignore: \[.*\]", report["reason"])[0])
    status, report = rehearse(tmp_path, plan | suggested)
    assert status == 0 and "accepts that Atoll does not apply Api.VpcConfig" in notices(report)


SERVERLESS = """\
service: shop
plugins: [serverless-offline, serverless-step-functions]
provider:
  name: aws
  runtime: python3.12
  logRetentionInDays: 7
  vpc: {subnetIds: [a]}
  environment: {LEVEL: "${ssm:/level, 'low'}"}
functions:
  front:
    handler: app.handler
    tags: {team: shop}
    future: 1
    events:
      - http: {path: a, method: get, cors: true, authorizer: aws_iam, future: 1}
resources:
  Resources:
    Jobs:
      Type: AWS::SQS::Queue
      Properties: {Future: 1}
"""


def test_serverless_shares_the_mechanism(tmp_path):
    (tmp_path / "app.py").write_text("")
    found = unapplied(tmp_path, SERVERLESS, "serverless.yml")
    assert {name: setting["line"] for name, setting in found.items()} == {
        "plugins.serverless-step-functions": 2,
        "provider.vpc": 7,
        "ssm:/level": 8,
        "functions.front.future": 13,
        "http.future": 15,
        "FrontLambdaFunction.Events.Api1.Auth.Authorizer": 15,
        "Jobs.Future": 20,
    }


def test_terraform_shares_the_mechanism(tmp_path):
    unset = {"image_config": [{"command": []}], "future": False}
    harmless = {"architectures": ["arm64"], "source_code_hash": "a", "tags": {"team": "shop"}}
    resources = region_resources(vpc_config=[{"subnet_ids": ["a"]}], **unset, **harmless) + [
        ("aws_sqs_queue.other", {"name": "other"}, {"future": ["aws_sqs_queue.q.arn"]}),
        ("aws_sfn_state_machine.flow", {}, {"definition": ["aws_sqs_queue.q.url"]}),
        ("aws_cognito_user_pool.users", {"name": "users"}, {}),
    ]
    for address, known, _ in resources:
        if address == "aws_api_gateway_integration.m":
            known |= {"integration_http_method": "POST", "tls_config": [{"insecure": True}]}
    write_plan(tmp_path, resources)
    found = {
        name.replace("module.eu", "module.us") for name in unapplied(tmp_path, None, "plan.json")
    }
    assert found == {
        "a.vpc_config",
        "b.vpc_config",
        "module.us.aws_sqs_queue.other.future",
        "module.us.aws_sfn_state_machine.flow",
        "module.us.aws_api_gateway_method.m.integration.tls_config",
        "module.us.aws_api_gateway_rest_api.open.body",
    }


@pytest.mark.parametrize(
    ("queue", "mapping", "cause"),
    [
        ({}, {}, None),
        ({"VisibilityTimeout": 29}, {}, "29 s is less than the function's Timeout of 30 s"),
        ({}, {"BatchSize": 11}, "needs MaximumBatchingWindowInSeconds"),
        ({"FifoQueue": True}, {"MaximumBatchingWindowInSeconds": 1}, "allows no batching window"),
    ],
)
def test_a_mapping_that_lambda_refuses_is_an_error(tmp_path, queue, mapping, cause):
    event = {"Type": "SQS", "Properties": {"Queue": arn("Jobs"), **mapping}}
    resources = {"Jobs": resource("SQS::Queue", **queue), "Work": function(event=event)}
    write(tmp_path / "app.json", {"Resources": resources})
    found = check(tmp_path, services={"work": {"template": "app.json"}})
    if cause:
        assert cause in " ".join(found.split())
    else:
        assert "provides: [sqs]" in " ".join(found["notes"])

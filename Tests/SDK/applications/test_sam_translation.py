"""Atoll reads a generated SAM template as it reads what AWS's translator makes of it."""

import contextlib
import json
import os
import random
import subprocess
from pathlib import Path

import boto3
import pytest
from aws_lambda_powertools.utilities.parser import models
from conftest import wait_until
from sweeps import sweep

from applications.test_deployed_tables import table
from applications.test_function_host import ADDRESSES, ENV, FOLDER, Deployment
from applications.test_functions import resource
from applications.test_lost_write_export import US
from applications.test_services import holding

FIRST_SEED = int(os.environ.get("ATOLL_SAM_SEED", "0"))
SEEDS = range(FIRST_SEED, FIRST_SEED + 16)
TRANSLATE = """
import json, sys
from samtranslator.parser.parser import Parser
from samtranslator.translator.translator import Translator
print(json.dumps([Translator({}, Parser()).translate(each, {}) for each in json.load(sys.stdin)]))
"""
CODE = """
import json, os
def handler(event, context):
    with open(os.environ["NOTES"] + "/events", "a") as file: file.write(json.dumps(event) + "\\n")
"""
PATHS = ["/", "/a", "/a/{id}", "/a/{id}/b", "/c/", "/d/{rest+}", "/{proxy+}", "/e/f"]
VALUES = [
    "text",
    7,
    True,
    {"Ref": "Level"},
    {"Fn::Sub": "${Level}-${AWS::Region}"},
    {"Ref": "Table"},
]
VALUES += [{"Fn::If": ["Never", "a", {"Ref": "AWS::NoValue"}]}, {"Fn::GetAtt": ["F0", "Arn"]}]
OWN = {"FunctionArn": {"Fn::GetAtt": ["F0", "Arn"]}}
READS = {"Effect": "Allow", "Action": "dynamodb:GetItem", "Resource": "*"}
TOKENS = {"JwtConfiguration": {"issuer": "a", "audience": ["b"]}, "IdentitySource": "$request.a"}
AUTHORIZERS = {
    "Api": {"Own": OWN, "Users": {"UserPoolArn": "arn:aws:cognito-idp:::userpool/a"}},
    "HttpApi": {
        "Own": OWN | {"AuthorizerPayloadFormatVersion": "2.0"},
        "Tokens": TOKENS,
        "Scoped": TOKENS | {"AuthorizationScopes": ["read"]},
    },
}


def when(condition, value):
    return {"Fn::If": [condition, value, {"Ref": "AWS::NoValue"}]}


class Generator(random.Random):
    def some(self, **choices):
        """Returns about half of the keys, each with one of its choices."""
        return {key: self.choice(each) for key, each in choices.items() if self.random() < 0.5}

    def function_settings(self):
        variables = {"Variables": self.some(A=VALUES, B=VALUES, C=VALUES)}
        return self.some(
            Timeout=[5, 20, {"Ref": "Seconds"}, when("Never", 8)],
            MemorySize=[256, 512],
            ReservedConcurrentExecutions=[3, 9],
            AutoPublishAlias=["live"],
            Environment=[
                variables,
                variables,
                when("Always", variables),
                {"Variables": when("Always", variables["Variables"])},
            ],
        )

    def api_settings(self, kind):
        variables = [self.some(a=["1", {"Ref": "Level"}], b=["2", "3"])]
        variables.append(when("Always", variables[0]))
        if kind == "HttpApi":
            return self.some(StageVariables=variables)
        types = [["image~1png"], ["image/gif", "*~1*"]]
        return self.some(Variables=variables, BinaryMediaTypes=types, OpenApiVersion=["3.0.1"])

    def route(self, kind, path):
        own = {"Path": path, "Method": self.choice(["get", "POST", "any", "ANY"])}
        own |= self.some(**{"RestApiId" if kind == "Api" else "ApiId": [{"Ref": kind}]})
        own |= self.some(TimeoutInMillis=[900, 5000])
        auth = [{"Authorizer": name} for name in [*AUTHORIZERS[kind], "NONE"]]
        if kind == "HttpApi":
            auth.append({"Authorizer": "Tokens", "AuthorizationScopes": ["write"]})
            own |= self.some(PayloadFormatVersion=["1.0", "2.0"])
            if path == "/{proxy+}" and self.random() < 0.5:
                del own["Path"], own["Method"]
        return {"Type": kind, "Properties": own | self.some(Auth=auth)}

    def definition(self, kind):
        """Returns an OpenAPI definition with one route of its own."""
        uri = "arn:aws:apigateway:::lambda:path/2015-03-31/functions/${F0.Arn}/invocations"
        integration = {"type": "aws_proxy", "httpMethod": "POST", "uri": {"Fn::Sub": uri}}
        operation = {"x-amazon-apigateway-integration": integration} | self.some(
            security=[[{"Own": []}]]
        )
        version = {"swagger": "2.0"} if kind == "Api" else {"openapi": "3.0.1"}
        paths = {f"/{kind}": {self.choice(["get", "x-amazon-apigateway-any-method"]): operation}}
        merge = {"MergeDefinitions": True} if kind == "Api" else {}
        return {"DefinitionBody": version | {"info": {"title": "a"}, "paths": paths}} | merge

    def stream(self):
        own = {"Stream": {"Fn::GetAtt": ["Table", "StreamArn"]}, "StartingPosition": "TRIM_HORIZON"}
        own |= self.some(
            BatchSize=[1, {"Ref": "Seconds"}],
            MaximumRetryAttempts=[0, 4],
            BisectBatchOnFunctionError=[True, False],
            FunctionResponseTypes=[["ReportBatchItemFailures"]],
            FilterCriteria=[{"Filters": [{"Pattern": '{"eventName": ["INSERT", "REMOVE"]}'}]}],
        )
        return {"Type": "DynamoDB", "Properties": own}

    def template(self, name):
        resources = {"Table": table(name)}
        resources["Table"]["Properties"]["StreamSpecification"] = {
            "StreamViewType": "NEW_AND_OLD_IMAGES"
        }
        shared = {"Function": self.function_settings() | {"Runtime": "python3.12"}}
        for kind, authorizers in AUTHORIZERS.items():
            defaults = [{"DefaultAuthorizer": name} for name in authorizers]
            auth = {"Authorizers": authorizers} | self.choice(defaults)
            shared[kind] = self.api_settings(kind) | {"Auth": auth}
            own = self.api_settings(kind) | self.some(Auth=defaults)
            stage = {"StageName": self.choice(["live", {"Ref": "Level"}])}
            own |= stage if kind == "Api" or self.random() < 0.5 else {}
            own |= self.definition(kind) if self.random() < 0.4 else {}
            resources[kind] = resource("Serverless::" + kind, **own)
        paths = self.sample(PATHS, 6)
        for index in range(2):
            events = [self.route(self.choice(list(AUTHORIZERS)), path) for path in paths[index::2]]
            events += [self.stream()] * (index == 0)
            own = self.function_settings() | self.some(FunctionName=[f"{name}-{index}"])
            own["Events"] = {f"E{n}": event for n, event in enumerate(events)}
            own |= {"Policies": [{"Statement": [READS]}]} if index == 0 else {}
            code = {"Handler": "index.handler", "InlineCode": CODE}
            resources[f"F{index}"] = resource("Serverless::Function", **own, **code)
        functions = [resources[name]["Properties"] for name in ("F0", "F1")]
        if any(
            event["Type"] == "Api" and "RestApiId" not in event["Properties"]
            for event in functions[0]["Events"].values()
        ):
            url = {"Fn::Sub": "${ServerlessRestApi}/${ServerlessRestApi.Stage}/${Api.Stage}"}
            functions[1]["Environment"] = {"Variables": {"URL": url}}
        resources["F1"] |= self.some(Condition=["Always", "Never"])
        level, seconds = {"Type": "String", "Default": "dev"}, {"Type": "Number", "Default": 12}
        return {
            "Transform": "AWS::Serverless-2016-10-31",
            "Parameters": {"Level": level, "Seconds": seconds},
            "Conditions": {
                "Always": {"Fn::Equals": [{"Ref": "Level"}, "dev"]},
                "Never": {"Fn::Not": [{"Condition": "Always"}]},
            },
            "Globals": shared,
            "Resources": resources,
        }


@pytest.fixture(scope="module")
def api(tmp_path_factory):
    place = tmp_path_factory.mktemp("translation")
    templates = [Generator(seed).template(f"table{seed}") for seed in SEEDS]
    command = [FOLDER.parents[3] / ".venv-lambda/bin/python", "-c", TRANSLATE]
    output = subprocess.check_output(
        command, input=json.dumps(templates), text=True, env={"AWS_DEFAULT_REGION": US}
    )
    services = {}
    for seed, *pair in zip(SEEDS, templates, json.loads(output), strict=True):
        for name, template in zip((f"sam{seed}", f"aws{seed}"), pair, strict=True):
            # Each service has a table of its own, which identifies its stream events.
            text = json.dumps(template, indent=1).replace(f'"table{seed}"', f'"table-{name}"')
            (place / f"{name}.json").write_text(text)
            env = ENV | {"NOTES": str(place)}
            services[name] = {"template": f"{name}.json", "regions": [US], "env": env}
    command = f"echo $AWS_ENDPOINT_URL_DYNAMODB > endpoint; {ADDRESSES}"
    plan = {"tables": None, "services": services, "after-start": command}
    with holding(place, plan) as process:
        yield Deployment(place, process)


def connect(api, service):
    keys = {"aws_access_key_id": "local", "aws_secret_access_key": "local"}
    url = (api.place / "endpoint").read_text().strip()
    return boto3.client(service, US, endpoint_url=url, **keys)


def read_manifest(api, name):
    """Returns the manifest from the environment with which a service's host was started."""
    (folder,) = api.place.rglob(f"{name}@{US}.functions")
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (process / "cmdline").read_text().endswith(f"function-host\0{folder}\0"):
                lines = (process / "environ").read_text().split("\0")
                variables = dict(line.split("=", 1) for line in lines if line)
                parts = (
                    variables.get(f"ATOLL_MANIFEST_{index}", "") for index in range(len(lines))
                )
                return "".join(parts)
    pytest.fail(f"{name} has no host")


def describe(api, name):
    """Returns the functions, routes and stream events of a service, without its name and ports."""
    manifest = json.loads(read_manifest(api, name).replace(name, "SERVICE"))
    for function in manifest["functions"]:
        variables = function["variables"].items()
        function["variables"] = {key: text for key, text in variables if "ENDPOINT" not in key}
    for route in manifest["routes"]:
        route["binaryMediaTypes"] = sorted(set(route["binaryMediaTypes"]))
    arn = connect(api, "dynamodb").describe_table(TableName=f"table-{name}")["Table"][
        "LatestStreamArn"
    ]
    mappings = connect(api, "lambda").list_event_source_mappings(EventSourceArn=arn)
    (mapping,) = mappings["EventSourceMappings"]
    own = ("UUID", "Arn", "LastModified", "LastProcessingResult", "State")
    return {
        "functions": {function["id"]: function for function in manifest["functions"]},
        "routes": {f"{route['method']} {route['path']}": route for route in manifest["routes"]},
        "stream": {key: value for key, value in mapping.items() if not key.endswith(own)},
    }


def flatten(value, path=""):
    """Returns each leaf of a value with its path, so that a failure shows only the differences."""
    if not isinstance(value, dict):
        return {f"{path} = {value}"}
    return set().union(*(flatten(member, f"{path}.{key}") for key, member in value.items()))


@pytest.mark.parametrize("seed", sweep(SEEDS, in_ci=4))
def test_a_template_and_its_translation_deploy_alike(api, seed):
    own, translated = describe(api, f"sam{seed}"), describe(api, f"aws{seed}")
    assert len(own["routes"]) >= 3
    assert sorted(flatten(own) - flatten(translated)) == sorted(flatten(translated) - flatten(own))


def test_powertools_accepts_the_stream_events(api):
    db, key = connect(api, "dynamodb"), {"id": {"S": "a"}}
    values = {"n": {"N": "1.5"}, "b": {"B": b"\xff"}, "l": {"L": [{"NULL": True}, {"SS": ["x"]}]}}
    db.put_item(TableName=f"table-sam{FIRST_SEED}", Item=key | values)
    db.delete_item(TableName=f"table-sam{FIRST_SEED}", Key=key)
    path = api.place / "events"
    wait_until(lambda: path.exists() and "REMOVE" in path.read_text(), 60)
    events = map(models.DynamoDBStreamModel.model_validate_json, path.read_text().splitlines())
    inserted, removed = (record.dynamodb for event in events for record in event.Records)
    assert inserted.NewImage == removed.OldImage
    assert (inserted.Keys, inserted.NewImage["l"]) == ({"id": "a"}, [None, {"x"}])

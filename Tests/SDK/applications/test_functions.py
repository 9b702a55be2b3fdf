"""Templates as services: their formats, their errors, their streams and their verdicts."""

import json
import textwrap

import pytest
from experiments.test_run import notices, run

from applications.test_function_host import ENV, FOLDER, deployed
from applications.test_lost_write_export import EU, US
from applications.test_services import rehearse

ECHO = "def handler(event, context): return {'statusCode': 200, 'body': %s}"


def counter(place, consumer="all", fault=None, **variables):
    env = ENV | {"NOTES": str(place), **variables}
    return {
        "tables": None,
        "template-parameters": {"Consumer": consumer},
        "services": {"api": {"template": str(FOLDER / "counter.yaml"), "env": env}},
        "router": {"service": "api", "interval": "1s", "threshold": 2, "ttl": "1s"},
        "probe": {"url": "/orders/{n}", "method": "POST", "rate": 5, "timeout": "5s"},
        "steps": [{"at": "2s", "fault": fault}],
        "expect": ["lost = 0"],
    }


def notes(place, name, region=None):
    rows = [line.split() for line in (place / name).read_text().splitlines()]
    return [row[1:] for row in rows if region in (None, row[0])]


def test_a_lost_write_names_its_function(tmp_path):
    plan = counter(tmp_path, fault=f"partition {US} rest --for 3s", COUNTS="yes")
    plan["router"]["policy"] = "latency"
    status, _ = rehearse(tmp_path, plan)
    (export,) = tmp_path.rglob("lost-writes.jsonl")
    writers = {json.loads(line)["service"] for line in export.read_text().splitlines()}
    assert status == 1 and writers
    assert writers <= {f"atoll-trigger/Count@{region}" for region in (US, EU)}


def test_a_stream_event_has_its_settings_and_outlasts_its_function(tmp_path):
    # Without retries, one invocation of the killed copy would discard a batch.
    plan = counter(tmp_path, consumer=EU, fault=f"kill api@{EU} --for 2s")
    plan["router"]["policy"] = "latency"
    # Enough changes must wait during the fault to fill a batch of one shard.
    plan["probe"]["rate"] = 15
    status, report = rehearse(tmp_path, plan)
    batches = notes(tmp_path, "batches", EU)
    assert status == 0, report["reason"]
    confirmed, attempted = (
        {key for (key,) in notes(tmp_path, name)} for name in ("confirmed", "attempted")
    )
    # The kill can come between a write and its confirmation.
    assert confirmed and confirmed <= {key for batch in batches for key in batch} <= attempted
    assert max(map(len, batches)) == 3 and not notes(tmp_path, "batches", US)


def test_a_timeout_in_front_of_the_sdk_fails_the_run(tmp_path):
    plan = counter(tmp_path, "none", f"endpoint {US} --shape silent --for 6s")
    plan["services"]["api"]["health"] = "/health"
    plan["probe"]["rate"] = 2
    status, report = rehearse(tmp_path, plan | {"expect": ["rto < 3s"]})
    assert status == 1 and "Order exceeded its timeout of 3" in notices(report)


def function(name, **properties):
    base = {"Runtime": "python3.12", "Handler": "index.handler"}
    code = {"Code": {"ZipFile": ECHO % repr(name)}}
    return {"Type": "AWS::Lambda::Function", "Properties": base | code | properties}


def resource(kind, **properties):
    return {"Type": f"AWS::{kind}", "Properties": properties}


def invocation(name):
    prefix = "arn:aws:apigateway:us-east-1:lambda:path/2015-03-31/functions/"
    return {"Fn::Join": ["", [prefix, name, "/invocations"]]}


def arn(name):
    return {"Fn::GetAtt": [name, "Arn"]}


def test_the_stacks_of_a_cdk_folder(tmp_path):
    rest, http = {"Ref": "Rest"}, {"Ref": "Http"}
    table = resource("Serverless::SimpleTable", TableName="orders")
    data = {
        "Resources": {"Table": table},
        "Outputs": {"Name": {"Value": {"Ref": "Table"}, "Export": {"Name": "data:Table"}}},
    }
    variables = {"Variables": {"TABLE": {"Fn::ImportValue": "data:Table"}}}
    proxy = {"type": "aws_proxy", "uri": invocation(arn("Described"))}
    paths = {"/described": {"get": {"x-amazon-apigateway-integration": proxy}}}

    def method(verb, **integration):
        return resource(
            "ApiGateway::Method",
            RestApiId=rest,
            ResourceId={"Ref": "Child"},
            HttpMethod=verb,
            Integration=integration,
        )

    root = {"Fn::GetAtt": ["Rest", "RootResourceId"]}
    resources = {
        "Child": resource("ApiGateway::Resource", ParentId={"Ref": "Parent"}, PathPart="{id}"),
        "Parent": resource("ApiGateway::Resource", ParentId=root, PathPart="orders"),
        "Rest": resource("ApiGateway::RestApi", Body={"paths": paths}),
        "Get": method("GET", Type="AWS_PROXY", Uri=invocation({"Ref": "Live"})),
        "Put": method("PUT", Type="AWS", Uri=invocation(arn("Asset"))),
        "Live": resource("Lambda::Alias", FunctionName={"Ref": "Asset"}, Name="live"),
        "Asset": function("", Code={"S3Key": "abc.zip"}, Environment=variables),
        "Described": function("described", FunctionName="other-name"),
        "Helper": function("", Code={"S3Key": "absent.zip"}),
        "Http": resource("ApiGatewayV2::Api", ProtocolType="HTTP"),
        "Proxy": resource(
            "ApiGatewayV2::Integration",
            IntegrationType="AWS_PROXY",
            IntegrationUri=arn("Old"),
            PayloadFormatVersion="1.0",
        ),
        "Route": resource(
            "ApiGatewayV2::Route",
            ApiId=http,
            RouteKey="POST /old",
            Target={"Fn::Join": ["", ["integrations/", {"Ref": "Proxy"}]]},
        ),
        "Old": function("", Code={"ZipFile": ECHO % "event['version']"}),
        "Url": resource("Lambda::Url", TargetFunctionArn=arn("Rest2"), AuthType="NONE"),
        "Rest2": function("default"),
    }
    out = tmp_path / "cdk.out"
    (out / "asset.abc").mkdir(parents=True)
    (out / "asset.abc/index.py").write_text("import os\n" + ECHO % "os.environ['TABLE']")
    stacks = {"app": {"Resources": resources}, "data": data}
    for name, template in stacks.items():
        (out / f"{name}.template.json").write_text(json.dumps(template))
    artifacts = {name: {"properties": {"templateFile": f"{name}.template.json"}} for name in stacks}
    (out / "manifest.json").write_text(json.dumps({"artifacts": artifacts}))
    with deployed(tmp_path, api={"template": "cdk.out", "regions": [US]}) as api:
        assert api.call("/orders/7")[:2] == (200, b"orders")
        assert api.call("/orders/7", "PUT")[0] == 501
        assert api.call("/described")[1] == b"described"
        assert api.call("/old", "POST")[1] == b"1.0"
        assert api.call("/anything/else")[1] == b"default"
        listed = notices(api.finish())
    assert "the mapping templates of PUT /orders/{id}" in listed and "function Helper" in listed


TEMPLATE = """\
Parameters: {Stage: {Type: String}}
Resources:
  Shop:
    Type: AWS::Serverless::Function
    Properties:
      Events: {All: {Type: HttpApi}}
"""


def refusal(place, properties, service="template: template.yaml"):
    (place / "template.yaml").write_text(TEMPLATE + textwrap.indent(properties, " " * 6))
    text = f"topology: one-region\nservices:\n  api: {{{service}}}\n"
    status, error = run(place, text, "--scenario", "no-fault")
    assert status != 0 and isinstance(error, str)
    return error


PYTHON_APP = "Runtime: python3.12\nHandler: app.main\n"


@pytest.mark.parametrize(
    ("properties", "message"),
    [
        (PYTHON_APP + "CodeUri: absent/", "template.yaml:9:16: the code of Shop"),
        (PYTHON_APP + "CodeUri: s3://bucket/key", "the code of Shop is in S3"),
        (PYTHON_APP + "Timeout: soon", "Timeout is 'soon'"),
        (PYTHON_APP + "Environment: {Variables: {A: !Ref Stage}}", "--parameter Stage=VALUE"),
        ("Runtime: python3.12\nHandler: main", "expected FILE.FUNCTION"),
        ("Runtime: java21\nHandler: a.B::c", "Shop (java21) needs an executable named bootstrap"),
        ("PackageType: Image", "skip: [Shop]"),
    ],
)
def test_a_bad_function_is_refused_before_the_cluster_starts(tmp_path, properties, message):
    error = refusal(tmp_path, properties)
    assert message in error and "starting" not in error


@pytest.mark.parametrize(
    ("service", "message"),
    [
        ("template: template.yaml, interpreter: python0", "Shop of api needs python0"),
        ("template: template.yaml, skip: [Shopp]", "Its functions are Shop"),
        ("template: template.yaml, skip: [Shop]", "no function in us-east-1"),
        ("template: template.yaml, timeout: 3s", "timeout needs handler"),
        ("template: template.yaml, command: ls", "use command or template"),
        ("template: absent.yaml", "absent.yaml"),
        ("handler: absent.main", "no file for the handler absent.main"),
        ("command: ls, provides: [dynamodb]", "other than DynamoDB"),
    ],
)
def test_a_bad_service_is_refused_before_the_cluster_starts(tmp_path, service, message):
    error = refusal(tmp_path, PYTHON_APP, service)
    assert message in error and "starting" not in error


@pytest.mark.parametrize(
    ("file", "code", "message"),
    [
        ("app.py", "print('own output')\nimport absent", "No module named 'absent'"),
        ("app.py", "print('own output')", "Runtime.HandlerNotFound"),
        ("app.js", "console.log('own output'); require('absent')", "Cannot find module 'absent'"),
        ("app.js", "console.log('own output'); process.exit(7)", "exit status 7"),
    ],
)
def test_a_function_that_cannot_start_stops_the_run(tmp_path, file, code, message):
    (tmp_path / file).write_text(code)
    runtime = "python3.12" if file == "app.py" else "nodejs20.x"
    error = refusal(tmp_path, f"Runtime: {runtime}\nHandler: app.main")
    assert "the function Shop did not start" in error and message in error
    assert "own output" in next(tmp_path.rglob("api@us-east-1.log")).read_text()


def test_settings_from_globals_definitions_and_stages(tmp_path):
    """The expected merges are those of aws-sam-translator."""
    shown = "__import__('json').dumps([event.get('stageVariables'), event['isBase64Encoded']])"
    code = {"Runtime": "python3.12", "Handler": "index.handler", "InlineCode": ECHO % shown}

    def event(kind, path, **api):
        return {"Type": kind, "Properties": {"Path": path, "Method": "post", **api}}

    events = {
        "Rest": event("Api", "/rest", RestApiId={"Ref": "Rest"}),
        "Http": event("HttpApi", "/http", ApiId={"Ref": "Http"}),
    }
    proxy = {"type": "aws_proxy", "uri": invocation(arn("Show"))}
    body = {
        "paths": {"/plain": {"post": {"x-amazon-apigateway-integration": proxy}}},
        "x-amazon-apigateway-binary-media-types": ["image/jpeg"],
    }
    stage = {"StageName": "live", "Variables": {"c": "4"}}
    resources = {
        "Show": resource("Serverless::Function", Events=events, **code),
        "Rest": resource("Serverless::Api", BinaryMediaTypes=["image~1gif"], Variables={"b": "2"}),
        "Http": resource("Serverless::HttpApi", StageVariables={"h": "3"}),
        "Plain": resource("ApiGateway::RestApi", Body=body),
        "Stage": resource("ApiGateway::Stage", RestApiId={"Ref": "Plain"}, **stage),
    }
    shared = {"Api": {"BinaryMediaTypes": ["image~1png"], "Variables": {"a": "1", "b": "1"}}}
    (tmp_path / "api.json").write_text(json.dumps({"Globals": shared, "Resources": resources}))
    variables = {"A": "https://{{resolve:ssm:a}}/v1", "B": "https://{{resolve:ssm:b}}/v1"}
    code |= {"InlineCode": "import os\n" + ECHO % "os.environ['A'] + ' ' + os.environ['B']"}
    url = {
        "Globals": {"Function": {"FunctionUrlConfig": {"AuthType": "NONE"}}},
        "Resources": {
            "Show": resource("Serverless::Function", Environment={"Variables": variables}, **code)
        },
    }
    (tmp_path / "url.json").write_text(json.dumps(url))
    services = {name: {"template": f"{name}.json", "regions": [US]} for name in ("api", "url")}
    with deployed(tmp_path, **services) as api:

        def post(path, kind):
            return api.value(path, "POST", b"x", [("Content-Type", kind)])

        for kind, is_binary in [("image/png", True), ("image/gif", True), ("image/jpeg", False)]:
            assert post("/rest", kind) == [{"a": "1", "b": "2"}, is_binary]
        assert post("/plain", "image/jpeg") == [{"c": "4"}, True]
        assert post("/http", "text/plain") == [{"h": "3"}, False]
        assert api.call("/any", service="url")[:2] == (200, b"unknown-A unknown-B")
        assert "Show.Environment.Variables.A: it gets a placeholder" in notices(api.finish())

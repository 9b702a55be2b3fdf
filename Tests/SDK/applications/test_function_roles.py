"""A function's role decides which requests it may send, in every kind of template."""

import json

import pytest
from conftest import ROOT
from experiments.test_run import notices

from applications.test_deployed_tables import table, write
from applications.test_function_host import ADDRESSES, Deployment
from applications.test_functions import arn, resource
from applications.test_lost_write_export import EU, US
from applications.test_services import holding

# Returns the operations that are allowed in each region. It imports no SDK, to start quickly.
TRY_ALL = """
import json, os, urllib.request as web
KEY = {"id": {"S": "a"}}
def is_allowed(url, region, service, body, target=""):
    scope = f"Credential=local/20270101/{region}/{service}/aws4_request"
    headers = {"Authorization": f"AWS4-HMAC-SHA256 {scope}, SignedHeaders=host, Signature=0"}
    headers |= {"X-Amz-Target": target, "Content-Type": "application/x-amz-json-1.0"}
    try: return bool(web.urlopen(web.Request(url, json.dumps(body).encode(), headers)))
    except web.HTTPError as error:
        assert "is not authorized" in error.read().decode()
def handler(event, context):
    if not event: return
    bodies = {
        "GetItem": {"Key": KEY}, "PutItem": {"Item": KEY}, "DeleteItem": {"Key": KEY}, "Scan": {},
        "UpdateItem": {"Key": {"id": {"S": "b"}}}, "DescribeTable": {}}
    url = os.environ["AWS_ENDPOINT_URL_DYNAMODB"]
    found = {
        region: [name for name, body in bodies.items() if is_allowed(
            url, region, "dynamodb", body | {"TableName": "cart"}, "DynamoDB_20120810." + name)]
        for region in ("us-east-1", "eu-west-1")}
    url = os.environ["AWS_ENDPOINT_URL"] + "/2015-03-31/functions/callee/invocations"
    if "CALLS" in os.environ and is_allowed(url, "us-east-1", "lambda", {}):
        found["us-east-1"].append("InvokeFunction")
    return {"statusCode": 200, "body": json.dumps(found)}
"""
ALL = ["GetItem", "PutItem", "DeleteItem", "Scan", "UpdateItem", "DescribeTable"]
HOME = f"arn:aws:dynamodb:{US}:111111111111:table/cart"
SERVERLESS = """
service: shop
plugins: [serverless-iam-roles-per-function]
provider:
  name: aws
  runtime: python3.12
  timeout: 30
  iam:
    role:
      statements:
        - {Effect: Allow, Action: "dynamodb:GetItem", Resource: "arn:aws:dynamodb:*:*:table/cart"}
functions:
  shared: {handler: index.handler, events: [httpApi: GET /shared]}
  own:
    handler: index.handler
    events: [httpApi: GET /own]
    iamRoleStatements:
      - Effect: Allow
        Action: dynamodb:Scan
        Resource: arn:aws:dynamodb:${aws:region}:${aws:accountId}:table/cart
"""
BARE = """
service: bare
provider: {name: aws, runtime: python3.12, timeout: 30}
functions: {bare: {handler: index.handler, events: [httpApi: GET /bare]}}
"""


def statement(actions, resources, effect="Allow", **more):
    return {"Effect": effect, "Action": actions, "Resource": resources, **more}


def policy(*statements):
    return {"Version": "2012-10-17", "Statement": list(statements)}


def sam_data(path):
    (file,) = ROOT.glob(".venv-lambda/lib/*/site-packages/samtranslator/" + path)
    return json.loads(file.read_text())


def allowed_by(statements):
    """Returns the result for statements of SAM, which name the function's own region."""
    actions = {action.split(":")[1] for part in statements for action in part["Action"]}
    return {US: [name for name in [*ALL, "InvokeFunction"] if name in actions], EU: []}


def define_functions():
    """Returns each function's members, and the operations that it may use."""
    templates = sam_data("policy_templates_data/policy_templates.json")["Templates"]
    connectors = sam_data("model/connector_profiles/profiles.json")["Permissions"]
    connectors = connectors["AWS::Lambda::Function"]["AWS::DynamoDB::Table"]["Properties"]
    cases = {}
    for name in ["DynamoDBCrud", "DynamoDBRead", "DynamoDBWrite", "LambdaInvoke"]:
        values = {"FunctionName": "callee"} if "Lambda" in name else {"TableName": {"Ref": "Cart"}}
        allowed = allowed_by(templates[name + "Policy"]["Definition"]["Statement"])
        cases[name] = {"Policies": [{name + "Policy": values}]}, allowed
    for name, profile in connectors["AccessCategories"].items():
        connector = {"Destination": {"Id": "Cart"}, "Permissions": [name]}
        members = {"Connectors": {"Cart": {"Properties": connector}}}
        cases[name] = members, allowed_by(profile["Statement"])
    first_key = {"ForAllValues:StringEquals": {"dynamodb:LeadingKeys": ["b"]}}
    logs = statement("logs:*", {"Fn::ImportValue": "unknown"})
    writes = ["dynamodb:PutItem", "dynamodb:UpdateItem"]
    everything = {US: [*ALL, "InvokeFunction"], EU: ALL}
    return cases | {
        "Forgotten": ({}, {US: [], EU: []}),
        "Managed": ({"Policies": "AmazonDynamoDBFullAccess"}, {US: ALL, EU: ALL}),
        "Wildcard": (
            {"Policies": policy(statement("dynamodb:*", HOME + "*"), logs)},
            {US: ALL, EU: []},
        ),
        "Conditional": (
            {"Policies": policy(statement(writes, "*", Condition=first_key))},
            {US: ["UpdateItem"], EU: ["UpdateItem"]},
        ),
        "Attached": ({"Role": arn("Role")}, {US: ["GetItem", "Scan"], EU: ["GetItem"]}),
        "Foreign": ({"Role": "arn:aws:iam::111111111111:role/elsewhere"}, everything),
        "Ignored": ({}, everything),
    }


@pytest.fixture(scope="module")
def api(tmp_path_factory):
    place = tmp_path_factory.mktemp("roles")
    code = {"Runtime": "python3.12", "Handler": "index.handler", "CodeUri": ".", "Timeout": 30}
    reads = statement(["dynamodb:GetItem", "dynamodb:Scan"], "*")
    denial = statement("dynamodb:Scan", HOME.replace(US, EU), "Deny")
    resources = {
        "Cart": table("cart", [US, EU]),
        "Callee": resource("Serverless::Function", FunctionName="callee", **code),
        "Role": resource("IAM::Role", Policies=[{"PolicyDocument": policy(reads)}]),
        "Limit": resource("IAM::Policy", Roles=[{"Ref": "Role"}], PolicyDocument=policy(denial)),
    }
    code["Environment"] = {"Variables": {"CALLS": "callee"}}
    for name, (members, _) in define_functions().items():
        route = {"Type": "HttpApi", "Properties": {"Path": "/" + name, "Method": "get"}}
        attributes = {key: members.pop(key) for key in ["Connectors"] if key in members}
        resources[name] = attributes | resource(
            "Serverless::Function", Events={"Call": route}, **code, **members
        )
    write(place / "app.json", {"Resources": resources})
    (place / "index.py").write_text(TRY_ALL)
    (place / "serverless.yml").write_text(SERVERLESS)
    (place / "bare.yml").write_text(BARE)
    files = {"api": "app.json", "framework": "serverless.yml", "bare": "bare.yml"}
    services = {name: {"template": path, "regions": [US]} for name, path in files.items()}
    plan = {"tables": None, "services": services, "ignore": ["Ignored.Role"]}
    with holding(place, plan | {"after-start": ADDRESSES}) as process:
        yield Deployment(place, process)


def test_each_spelling_of_a_policy_allows_what_it_does_on_aws(api):
    expected = {name: allowed for name, (_, allowed) in define_functions().items()}
    assert {name: api.value("/" + name) for name in expected} == expected


def test_the_framework_has_a_shared_role_and_own_ones(api):
    assert api.value("/shared", service="framework") == {US: ["GetItem"], EU: ["GetItem"]}
    assert api.value("/own", service="framework") == {US: ["Scan"], EU: []}


def test_a_template_without_any_policy_allows_nothing(api):
    assert api.value("/bare", service="bare") == {US: [], EU: []}


def test_the_report_names_denials_and_unknown_roles(api):
    api.value("/Attached")
    text = notices(api.finish())
    assert f"The role of api/Attached@{US} denied a request" in text
    assert "Foreign.Role: the templates do not define this role" in text
    assert "the role of Ignored" in text

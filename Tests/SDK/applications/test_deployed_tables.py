"""The tables of deployed templates, consumers that do not run, `provides` and parameters."""

import json
import re

import botocore.session
import pytest
from command_line.test_init import atoll
from experiments.test_run import notices

from applications.test_function_host import ADDRESSES, ENV, Deployment, deployed
from applications.test_functions import arn, resource
from applications.test_lost_write_export import EU, US
from applications.test_services import PYTHON, holding, rehearse

REGION = {"Ref": "AWS::Region"}
# Stores the path, and returns the table's name and regions.
STORE = """
import json, os, boto3
def handler(event, context):
    db, name = boto3.client("dynamodb"), os.environ["TABLE"]
    db.put_item(TableName=name, Item={"id": {"S": event["path"]}})
    replicas = db.describe_table(TableName=name)["Table"].get("Replicas", [])
    return {"statusCode": 200, "body": json.dumps([name, bool(replicas)])}
"""
SEND = """
import os, boto3
def handler(event, context):
    boto3.client("sqs").send_message(QueueUrl=os.environ["QUEUE"], MessageBody="order")
    boto3.client("events").describe_event_bus(Name=os.environ["BUS"])
    boto3.client("secretsmanager").list_secrets()
    return {"statusCode": 200, "body": "true"}
"""
# Logs each write in a second table. Its keys hide a region's items from the others.
LOGGED = """
import os, boto3
db = boto3.client("dynamodb")
def handler(event, context):
    key = {"id": {"S": os.environ["AWS_REGION"] + event["path"]}}
    for name in ("LOG", "CART") if event["httpMethod"] == "PUT" else ():
        db.put_item(TableName=os.environ[name], Item=key)
    found = db.get_item(TableName=os.environ["CART"], Key=key, ConsistentRead=True)
    return {"statusCode": 200 if "Item" in found else 404}
"""
WARM = """
import sys, urllib.request as web
for url in sys.argv[1:]:
    web.urlopen(web.Request(url + "/warm", method="PUT"))
"""
ROUTE = {"Type": "Api", "Properties": {"Path": "/{key}", "Method": "any"}}


def table(name=None, replicas=()):
    properties = {
        "BillingMode": "PAY_PER_REQUEST",
        "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
        "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}],
    } | ({"TableName": {"Fn::Sub": name}} if name else {})
    if not replicas:
        return resource("DynamoDB::Table", **properties)
    places = [{"Region": region} for region in replicas]
    return resource("DynamoDB::GlobalTable", Replicas=places, **properties)


def function(code=STORE, event=ROUTE, **variables):
    return resource(
        "Serverless::Function",
        Runtime="python3.12",
        Handler="index.handler",
        InlineCode=code,
        Timeout=30,
        Policies="AmazonDynamoDBFullAccess",
        Environment={"Variables": variables},
        Events={"Event": event},
    )


def stack(cart, **sections):
    return {"Resources": {"Cart": cart, "Api": function(TABLE={"Ref": "Cart"})}, **sections}


def write(path, content):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps(content))


def write_assembly(place, **stacks):
    """Writes a cdk.out from pairs of a region and a template."""
    artifacts = {}
    for name, (region, template) in stacks.items():
        write(place / f"cdk.out/{name}.template.json", template)
        artifacts[name] = {
            "environment": f"aws://123456789012/{region}",
            "properties": {"templateFile": f"{name}.template.json"},
        }
    write(place / "cdk.out/manifest.json", {"artifacts": artifacts})


def check(place, *options, **keys):
    plan = {"regions": [US, EU], "program": "true", "expect": ["lost = 0"]}
    plan["steps"] = [{"at": "1s", "fault": f"region-down {US} --for 1s"}]
    (place / "it.yaml").write_text(json.dumps(plan | keys, indent=1))
    done = atoll(place, "run", "it.yaml", "--check", "--json", *options)
    return json.loads(done.stdout) if done.returncode == 0 else done.stderr


def test_functions_get_the_tables_that_their_stacks_create(tmp_path):
    shared = stack(table(replicas=[US, EU]))
    write_assembly(tmp_path, Blue=(US, shared), Green=(EU, shared))
    write(tmp_path / "local.json", stack(table("${AWS::StackName}-${AWS::Region}")))
    services = {"api": "cdk.out", "local": "local.json"}
    services = {name: {"template": path, "env": ENV} for name, path in services.items()}
    with deployed(tmp_path, **services) as api:
        assert api.value("/a") == ["Cart", True]
        assert api.value("/a", region=EU) == ["Green-Cart", True]
        for region in (US, EU):
            assert api.value("/a", region=region, service="local") == [f"local-{region}", False]
        assert "--parameter Cart=Cart" in notices(api.finish())


@pytest.mark.parametrize("name", ["cart-${AWS::Region}", "cart"])
def test_different_tables_are_the_cause_only_if_they_hold_the_missing_data(tmp_path, name):
    api = function(LOGGED, CART={"Ref": "Cart"}, LOG={"Ref": "Log"})
    resources = {"Cart": table(name), "Log": table("log-${AWS::Region}"), "Api": api}
    write(tmp_path / "app.json", {"Resources": resources})
    step = {"timeout": "30s"}
    journey = [step | {"call": "PUT /{n}"}, step | {"call": "GET /{n}", "recheck": True}]
    plan = {
        "tables": None,
        "services": {"api": {"template": "app.json", "env": ENV}},
        "after-start": f"{PYTHON} warm.py $ATOLL_API_US_EAST_1_URL $ATOLL_API_EU_WEST_1_URL",
        "router": {"service": "api", "policy": "latency", "checks": "none"},
        "customers": {"rate": "4/s", "journey": journey},
        "expect": ["missing = 0"],
    }
    (tmp_path / "warm.py").write_text(WARM)
    status, report = rehearse(tmp_path, plan, "--scenario", "no-fault")
    kind, tables = (
        report["cause"]["kind"],
        re.findall(r"uses ([\w-]+)", report["cause"]["sentence"]),
    )
    separate = ("separate-tables", [f"cart-{EU}", f"cart-{US}"])
    assert status == 1
    assert (kind, sorted(tables)) == (("missing-journeys", []) if name == "cart" else separate)


IN_EU = {"Conditions": {"Here": {"Fn::Equals": [REGION, EU]}}}
ROLE = {"Parameters": {"Role": {"Type": "String", "Default": "main"}}}


@pytest.mark.parametrize(
    ("template", "options", "names"),
    [
        (stack(table()), [], ["Cart"]),
        (stack(table("cart", [US, EU])), [], ["cart"]),
        (stack(table("${AWS::StackName}-cart")), [], ["shop-cart"]),
        (stack(table("cart-${AWS::Region}")), [], [f"cart-{US}", f"cart-{EU}"]),
        (stack(table("cart-${Role}"), **ROLE), [], ["cart-main", "cart-spare"]),
        (stack(table("cart-${Role}"), **ROLE), ["--parameter", "Role=one"], ["cart-one"]),
        (stack(table(replicas=[US, EU])), [], ["Cart", f"shop-{EU}-Cart"]),
        (stack(table(replicas=[US, EU])), ["--parameter", "Cart=Cart"], ["Cart"]),
        (stack(table(replicas=[US, EU]) | {"Condition": "Here"}, **IN_EU), [], ["Cart"]),
    ],
)
@pytest.mark.parametrize("keys", [{}, {"tables": ["./template.yaml"]}])
def test_a_template_is_evaluated_in_each_region(tmp_path, template, options, names, keys):
    write(tmp_path / "shop/template.yaml", template)
    api = {"template": "template.yaml", "template-parameters": {EU: {"Role": "spare"}}}
    found = check(tmp_path / "shop", *options, services={"api": api}, **keys)
    assert found["tables"] == names
    assert "no tables in" not in " ".join(found["notes"])


def test_the_output_of_sam_build_gets_the_tables_of_its_source(tmp_path):
    place, built = tmp_path / "shop", ".aws-sam/build/template.yaml"
    for path in ("template.yaml", built):
        write(place / path, stack(table("${AWS::StackName}-${AWS::Region}")))
    plan = {"tables": ["template.yaml"], "services": {"api": {"template": built, "env": ENV}}}
    with holding(place, plan | {"after-start": ADDRESSES}) as process:
        api = Deployment(place, process)
        assert [api.value("/a", region=at)[0] for at in (US, EU)] == [f"shop-{US}", f"shop-{EU}"]


def test_a_template_that_no_service_runs_is_evaluated_once(tmp_path):
    write(tmp_path / "shop/template.yaml", stack(table("${AWS::StackName}-${AWS::Region}")))
    assert check(tmp_path / "shop", tables=["template.yaml"])["tables"] == [f"shop-{US}"]


@pytest.mark.parametrize(
    ("cart", "warning"),
    [
        (table(replicas=[US, EU]), "without a TableName. It is one table here, but on AWS"),
        (table("cart"), "in different regions. As on AWS, they are two"),
    ],
)
def test_a_table_that_two_stacks_define_is_a_warning(tmp_path, cart, warning):
    write_assembly(tmp_path, Blue=(US, stack(cart)), Green=(EU, stack(cart)))
    assert warning in " ".join(check(tmp_path, tables=["cdk.out"])["notes"])


def consumer(queue):
    return function(event={"Type": "SQS", "Properties": {"Queue": queue, "Enabled": False}})


def test_a_consumer_is_a_warning_unless_its_queue_stayed_empty(tmp_path):
    resources = {
        "Orders": resource("SQS::Queue"),
        "Refunds": resource("SQS::Queue"),
        "Bus": resource("Events::EventBus", Name="shop"),
        "Api": function(SEND, QUEUE={"Ref": "Orders"}, BUS={"Ref": "Bus"}),
        "Ship": consumer(arn("Orders")),
        "Refund": consumer(arn("Refunds")),
        "Import": consumer(f"arn:aws:sqs:{US}:123456789012:partner"),
        "Sweep": function(event={"Type": "Schedule"}),
        "Audit": function(event={"Type": "Schedule"}),
        "Mapping": resource(
            "Lambda::EventSourceMapping",
            FunctionName=arn("Audit"),
            EventSourceArn=arn("Orders"),
            Enabled=False,
        ),
    }
    write(tmp_path / "app.json", {"Resources": resources})
    provided = ["sqs", "events", "secretsmanager"]
    moto = {"command": f"{PYTHON} -m moto.server -p $PORT", "provides": provided, "regions": [US]}
    service = {"template": "app.json", "env": ENV, "regions": [US]}
    with deployed(tmp_path, api=service, aws=moto) as api:
        assert api.value("/a") is True
        warnings = " ".join(warning["text"] for warning in api.finish()["warnings"])
    assert re.findall(
        r"function (\w+) of api never ran for its queue (\w+), which (\w+)", warnings
    ) == [
        ("Audit", "Orders", "received"),
        ("Import", "partner", "may"),
        ("Ship", "Orders", "received"),
    ]
    assert warnings.count("never ran") == 3 and "nothing provides" not in warnings


def test_after_start_finds_the_buses_of_the_template(tmp_path):
    resources = stack(table())["Resources"] | {"Bus": resource("Events::EventBus", Name="shop")}
    write(tmp_path / "app.json", {"Resources": resources})
    moto = {"command": f"{PYTHON} -m moto.server -p $PORT", "provides": ["events"], "regions": [US]}
    find = f"{PYTHON} -c \"import boto3; boto3.client('events').describe_event_bus(Name='shop')\""
    services = {"api": {"template": "app.json", "env": ENV, "regions": [US]}, "aws": moto}
    plan = {"tables": None, "services": services, "after-start": f"{find} && {ADDRESSES}"}
    with holding(tmp_path, plan) as process:
        assert Deployment(tmp_path, process).value("/a")


def test_an_empty_queue_proves_nothing_if_a_topic_feeds_it(tmp_path):
    targets = [{"Endpoint": arn(name)} for name in ("Orders", "Mail")]
    resources = stack(table())["Resources"] | {
        "Orders": resource("SQS::Queue"),
        "News": resource("SNS::Topic", Subscription=targets),
        "Ship": consumer(arn("Orders")),
        "Mail": function(event={"Type": "Schedule"}),
    }
    write(tmp_path / "app.json", {"Resources": resources})
    moto = {"command": f"{PYTHON} -m moto.server -p $PORT", "provides": ["sqs"], "regions": [US]}
    with deployed(tmp_path, api={"template": "app.json", "regions": [US]}, aws=moto) as api:
        notes = notices(api.finish())
    assert "Ship of api never ran for its queue Orders, which may" in notes
    assert "Mail of api never ran for its topic News" in notes


def test_provides_takes_signing_names_and_reports_an_unknown_name(tmp_path):
    session = botocore.session.get_session()
    clients = ["stepfunctions", "logs", "cloudwatch", "cognito-idp", "sesv2", "ssm", "events"]
    names = {session.get_service_model(client).signing_name for client in clients} | {*clients}
    names |= {"AWSCognitoIdentityProviderService", "secrets_manager", "queues"}
    notes = check(tmp_path, services={"aws": {"command": "true", "provides": sorted(names)}})[
        "notes"
    ]
    assert re.findall(r"provides (\S+), which is no AWS service", " ".join(notes)) == ["queues"]


def test_a_parameter_can_refer_to_others(tmp_path):
    keys = {"tables": [{"name": "${table}", "key": "id"}]}
    keys["parameters"] = {"table": "${prefix}-cart", "prefix": "${stage}.${stage}", "stage": "dev"}
    assert check(tmp_path, **keys)["tables"] == ["dev.dev-cart"]
    assert check(tmp_path, "--set", "stage=qa", **keys)["tables"] == ["qa.qa-cart"]
    cycle = {"a": "${b}", "b": "${c}", "c": "${b}"}
    assert "the parameter b depends on itself (b → c → b)" in check(tmp_path, parameters=cycle)
    assert "(a → a)" in check(tmp_path, parameters={"a": "${a}"})
    assert check(tmp_path, "--set", "c=x", parameters=cycle)["valid"]
    doubling = {f"p{n}": f"${{p{n + 1}}}" * 2 for n in range(60)} | {"p60": "x"}
    assert "over 1 MiB" in check(tmp_path, parameters=doubling)

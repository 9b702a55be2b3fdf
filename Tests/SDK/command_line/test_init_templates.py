"""`atoll init` on generated serverless projects."""

import json
import random

import pytest
from applications.test_deployed_tables import REGION, stack, table, write, write_assembly
from applications.test_functions import arn, resource

from command_line.test_init import atoll

REGIONS = ["us-east-1", "eu-west-1", "us-west-2", "eu-north-1", "ap-southeast-2"]
NAMES = [None, "cart", "${AWS::StackName}-cart", "cart-${AWS::Region}"]
EVENTS = {
    "SQS": {"Queue": arn("Jobs")},
    "SNS": {"Topic": {"Ref": "News"}},
    "EventBridgeRule": {"Pattern": {"source": ["app"]}},
    "DynamoDB": {"Stream": {"Fn::GetAtt": "Cart.StreamArn"}, "StartingPosition": "LATEST"},
    "Schedule": {"Schedule": "rate(1 minute)"},
}
WORK = """
import boto3
cart = boto3.resource("dynamodb").Table("cart")
def handler(event, context):
    cart.put_item(Item={"id": context.aws_request_id})
"""


def generate_template(place, choose):
    home, other = choose.sample(REGIONS, 2)
    parameters = {
        name: {"Type": "String"}
        | choose.choice([{}, {"Default": region}, {"AllowedValues": [home, other]}])
        for name, region in (("Main", home), ("Spare", other))
    }
    conditions = {"IsMain": {"Fn::Equals": choose.sample([REGION, {"Ref": "Main"}], 2)}}
    cart = choose.choice(
        [
            table(choose.choice(NAMES)),
            table(choose.choice(NAMES), [home, other]),
            table("cart", [{"Ref": "Main"}, {"Ref": "Spare"}]) | {"Condition": "IsMain"},
        ]
    )
    path = choose.choice(["template.yaml", "infra/template.yaml", "shop.json"])
    write(place / path, stack(cart, Parameters=parameters, Conditions=conditions))


def generate_assembly(place, choose):
    regions = choose.sample([*REGIONS, "unknown-region"], choose.randint(1, 3))
    if "unknown-region" in regions:
        regions = ["unknown-region"]
    cart = table(choose.choice(NAMES))
    stacks = {f"Shop{index}": (region, stack(cart)) for index, region in enumerate(regions)}
    if choose.random() < 0.4:
        stacks["Data"] = (choose.choice(REGIONS), {"Resources": {"Log": table("log")}})
    write_assembly(place, **stacks)
    write(place / "cdk.json", {"app": "python3 app.py"})
    (place / "app.py").write_text("import aws_cdk\n")


def generate_serverless(place, choose):
    home = choose.choice(REGIONS)
    regions = [{}, {"region": home}, {"region": "${opt:region}"}]
    provider = choose.choice([*regions, {"region": f"${{opt:region, '{home}'}}"}])
    provider |= choose.choice([{}, {"stage": "${opt:stage}"}, {"stage": "${opt:stage, 'test'}"}])
    names = [None, "cart", "${sls:stage}-cart", "cart-${aws:region}", "${param:team}-cart"]
    replicas = choose.choice([(), (), (home, "eu-west-1" if home != "eu-west-1" else "us-east-1")])
    resources = {"Resources": {"Cart": table(choose.choice(names), replicas)}}
    folder = place / choose.choice([".", "services/cart"])
    if choose.random() < 0.5:
        write(folder / "data.yml", resources)
        resources = ["${file(data.yml)}"]
    variables = {"TABLE": {"Ref": "Cart"}, "KEY": choose.choice(["${ssm:/key}", "${opt:key}"])}
    event = {choose.choice(["http", "httpApi"]): "POST /cart"}
    functions = {"add": {"handler": "cart.add", "environment": variables, "events": [event]}}
    provider |= {"name": "aws", "runtime": "python3.12"}
    parts = {"provider": provider, "functions": functions, "resources": resources}
    write(folder / "serverless.yml", {"service": "shop"} | parts)


def generate_consumer(place, choose):
    """Writes a template without routes, in any place, with parameters that lack a default."""
    cart = table("cart")
    cart["Properties"]["StreamSpecification"] = {"StreamViewType": "KEYS_ONLY"}
    kind, event = choose.choice(list(EVENTS.items()))
    sizes = {"MemorySize": {"Ref": "Memory"}, "Timeout": {"Ref": "Timeout"}}
    sizes = dict(choose.sample(sorted(sizes.items()), choose.randint(0, 2)))
    template = consumer(kind, event, cart, **sizes)
    template["Parameters"] = {size["Ref"]: {"Type": "Number"} for size in sizes.values()}
    if choose.random() < 0.4:
        template["Conditions"] = {"IsHome": {"Fn::Equals": [REGION, REGIONS[0]]}}
        template["Resources"]["Work"]["Condition"] = "IsHome"
    folder = place / choose.choice([".", "infra", "services/cart/infra"])
    write(folder / "template.yaml", template)
    (folder / "work.py").write_text(WORK)


def consumer(kind, event, cart, **settings):
    events = {"Event": {"Type": kind, "Properties": event}}
    code = {"Runtime": "python3.12", "Handler": "work.handler", "Events": events}
    code["Policies"] = [{"DynamoDBWritePolicy": {"TableName": {"Ref": "Cart"}}}]
    resources = {
        "Cart": cart,
        "Work": resource("Serverless::Function", **code, **settings),
        "Jobs": resource("SQS::Queue", VisibilityTimeout=900),
        "News": resource("SNS::Topic"),
    }
    return {"Transform": "AWS::Serverless-2016-10-31", "Resources": resources}


@pytest.mark.parametrize(
    "generate", [generate_template, generate_assembly, generate_serverless, generate_consumer]
)
@pytest.mark.parametrize("seed", range(30))
def test_the_check_accepts_the_draft_of_a_complete_project(tmp_path, generate, seed):
    generate(tmp_path, random.Random(seed))
    printed = atoll(tmp_path, "init").stdout
    assert "none found" not in printed and "app.py" not in printed
    draft = (tmp_path / "atoll.yaml").read_text()
    done = atoll(tmp_path, "run", "atoll.yaml", "--check", "--json")
    assert done.returncode == 0 and "Not used" not in draft, draft
    found = json.loads(done.stdout)
    assert "cart" in " ".join(found["tables"]).lower()
    assert set(found["regions"]) <= set(REGIONS)


@pytest.mark.parametrize("kind", ["SQS", pytest.param("SNS", marks=pytest.mark.release)])
def test_the_draft_for_a_consumer_meets_its_fault_and_gets_duplicates(tmp_path, kind):
    write(tmp_path / "template.yaml", consumer(kind, EVENTS[kind], table("cart"), Timeout=30))
    (tmp_path / "work.py").write_text(WORK)
    assert "atoll test" not in atoll(tmp_path, "init").stdout
    path = tmp_path / "atoll.yaml"
    step = "  - {at: 0s, fault: request --effect duplicate-delivery --times 2 --for 4s}\n"
    path.write_text(path.read_text().replace("steps:\n", "steps:\n" + step))
    report = json.loads(atoll(tmp_path, "run", "atoll.yaml", "--json").stdout)
    assert report["verdict"] == "held" and report["steps"][0]["outcome"] == "hit 2 requests"
    assert len(report["steps"]) == 2
    first = report["messages"][0]
    assert first["deliveries"] >= first["processed"] + 2 and first["processed"] > 5


def test_the_draft_for_a_consumer_that_hides_its_failed_writes_does_not_pass(tmp_path):
    write(tmp_path / "template.yaml", consumer("SQS", EVENTS["SQS"], table("cart"), Timeout=30))
    hiding = WORK.replace("    cart.put", "    try: cart.put") + "    except Exception: pass\n"
    (tmp_path / "work.py").write_text(hiding)
    atoll(tmp_path, "init")
    report = json.loads(atoll(tmp_path, "run", "atoll.yaml", "--json").stdout)
    assert report["verdict"] == "undecided" and report["messages"][0]["lastError"] is None
    assert "reported success while its writes to cart failed" in report["reason"]


@pytest.mark.release
@pytest.mark.parametrize("kind", ["DynamoDB", "EventBridgeRule", "Schedule"])
def test_the_draft_for_another_input_reaches_its_function(tmp_path, kind):
    cart = table("cart")
    cart["Properties"]["StreamSpecification"] = {"StreamViewType": "KEYS_ONLY"}
    write(tmp_path / "template.yaml", consumer(kind, EVENTS[kind], cart, Timeout=30))
    # A stream function that wrote to its own table would never end.
    code = "def handler(event, context): pass" if kind == "DynamoDB" else WORK
    (tmp_path / "work.py").write_text(code)
    atoll(tmp_path, "init")
    done = atoll(tmp_path, "run", "atoll.yaml")
    # Each region's stream has every change.
    assert "delivered twice" in done.stdout if kind == "DynamoDB" else done.returncode == 0


@pytest.mark.release
def test_a_consumer_that_postpones_its_messages_gets_the_time_that_it_would_on_aws(tmp_path):
    template = consumer("SQS", EVENTS["SQS"], table("cart"), Timeout=10)
    redrive = {"deadLetterTargetArn": arn("Dead"), "maxReceiveCount": 2}
    template["Resources"] |= {
        "Jobs": resource("SQS::Queue", VisibilityTimeout=40, RedrivePolicy=redrive),
        "Dead": resource("SQS::Queue"),
    }
    write(tmp_path / "template.yaml", template)
    (tmp_path / "work.py").write_text(
        "import time\n"
        "def handler(event, context):\n"
        "    for record in event['Records']:\n"
        "        assert time.time() - int(record['attributes']['SentTimestamp']) / 1000 > 30\n"
    )
    atoll(tmp_path, "init")
    report = json.loads(atoll(tmp_path, "run", "atoll.yaml", "--json").stdout)
    first = report["messages"][0]
    assert first["processed"] > 5 and first["deadLetters"] == 0
    assert "without AWS's delay" not in json.dumps(report["assumptions"])


def test_a_cdk_program_is_no_server(tmp_path):
    (tmp_path / "cdk.json").write_text('{"//": "one", "//": "two", "app": "uv run ./main.py"}')
    (tmp_path / "main.py").write_text("import aws_cdk\n")
    printed = atoll(tmp_path, "init").stdout
    assert "cdk synth" in printed and "No server was found" in printed

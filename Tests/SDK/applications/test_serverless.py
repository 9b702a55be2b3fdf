"""Services from `serverless.yml`, from its package, and from zip archives."""

import json
import zipfile

import pytest
from command_line.test_init import atoll
from conftest import wait_until
from experiments.test_run import notices

from applications.test_deployed_tables import STORE, check, table, write
from applications.test_function_host import ENV, deployed
from applications.test_functions import resource
from applications.test_lost_write_export import EU, US
from applications.test_messages import MOTO, notes

CODE = """
import json, os, boto3
def echo(event, context):
    import greeting
    seen = {"event": event, "env": dict(os.environ), "word": greeting.WORD}
    return {"statusCode": 200, "body": json.dumps(seen)}
def note(event, context):
    db, ids = boto3.client("dynamodb"), [r["dynamodb"]["Keys"]["id"] for r in event["Records"]]
    for id in ids:
        db.put_item(TableName=os.environ["LOCAL"], Item={"id": id})
def notes(event, context):
    items = boto3.client("dynamodb").scan(TableName=os.environ["LOCAL"])["Items"]
    return {"statusCode": 200, "body": json.dumps([item["id"]["S"] for item in items])}
"""
SERVICE = """
service: shop
plugins: [serverless-offline]
custom: {cart: "cart-${sls:stage}", local: {Ref: Local}}
provider:
  name: aws
  runtime: python3.12
  region: us-east-1
  timeout: 30
  vpc: {subnetIds: [one]}
  iamRoleStatements: [{Effect: Allow, Action: "dynamodb:*", Resource: "*"}]
  environment:
    TABLE: ${self:custom.cart}
    LOCAL: ${self:custom.local}
    PLACE: ${opt:region}
    LEVEL: low
    TOKEN: ${ssm:/shop/token}
layers:
  shared-words: {package: {artifact: words.zip}}
functions:
  - ${file(more.yml)}
  - echo-all:
      handler: shop.echo
      layers: [{Ref: SharedDashwordsLambdaLayer}]
      environment: {LEVEL: high}
      events:
        - http: {method: get, path: "rest/{id}/", authorizer: guard}
        - httpApi: "* /http/{id}"
        - http: {method: post, path: mapped, integration: lambda}
        - s3: uploads
    note:
      handler: shop.note
      events:
        - stream:
            type: dynamodb
            arn: !GetAtt Cart.StreamArn
            filterPatterns: [{dynamodb: {Keys: {id: {S: [{prefix: /put/b}]}}}}]
resources:
  - ${file(tables.json)}
  - Resources:
      ApiGatewayRestApi: {Type: AWS::ApiGateway::RestApi, Properties: {Name: shop}}
      NoteLambdaFunction: {Type: AWS::Lambda::Function, DependsOn: Local}
  - extensions: {EchoDashallLambdaFunction: {Properties: {MemorySize: 256}}}
"""
MORE = """
store: {handler: store.handler, events: [http: "GET put/{id}"]}
notes: {handler: shop.notes, url: true}
"""
CONSUMERS = """
service: post
provider: {name: aws, runtime: python3.12, timeout: 30, environment: {QUEUE: !Ref Jobs}}
custom: {jobs: !GetAtt Jobs.Arn}
functions:
  send: {handler: post.send, events: [httpApi: "*"]}
  take:
    handler: post.take
    events:
      - sqs: {arn: "${self:custom.jobs}", batchSize: 1, filterPatterns: [body: {n: [2, "3"]}]}
      - sns: news
      - eventBridge: {eventBus: shop, pattern: {source: [shop]}, input: {from: bus}}
      - eventBridge:
          eventBus: shop
          pattern: {source: [shop]}
          inputTransformer: {inputPathsMap: {s: $.source}, inputTemplate: '{"from": "<s>"}'}
      - sqs: !GetAtt Failed.Arn
      - schedule: rate(1 day)
      - schedule: {rate: [rate(2 days)], enabled: False}
  fail:
    handler: post.fail
    maximumRetryAttempts: 0
    destinations: {onFailure: {type: sqs, arn: !GetAtt Failed.Arn}}
    events: [sns: news]
resources: {Resources: {Jobs: {Type: AWS::SQS::Queue}, Failed: {Type: AWS::SQS::Queue}}}
"""
POST = """
import json, os, boto3
def send(event, context):
    for n in (1, 2, 3):
        body = json.dumps({"n": n})
        boto3.client("sqs").send_message(QueueUrl=os.environ["QUEUE"], MessageBody=body)
    sns = boto3.client("sns")
    sns.publish(TopicArn=sns.list_topics()["Topics"][0]["TopicArn"], Message="topic")
    entry = {"Source": "shop", "DetailType": "order", "Detail": "{}", "EventBusName": "shop"}
    return boto3.client("events").put_events(Entries=[entry])["FailedEntryCount"]
def fail(event, context):
    raise ValueError()
def take(event, context):
    record = event.get("Records", [{}])[0]
    text = record.get("body") or record.get("Sns", {}).get("Message") or event["from"]
    with open(os.environ["NOTES"] + "/take.jsonl", "a") as file:
        file.write(json.dumps(text) + "\\n")
"""
LINK, PROGRAM = 0o120777, 0o100755


def write_archive(path, members, method=zipfile.ZIP_DEFLATED):
    """Writes members, each of which is a text or a pair of a mode and a text."""
    path.parent.mkdir(parents=True, exist_ok=True)
    with zipfile.ZipFile(path, "w") as archive:
        for name, member in members.items():
            mode, text = member if isinstance(member, tuple) else (0o100644, member)
            entry = zipfile.ZipInfo(name)
            entry.external_attr = mode << 16
            archive.writestr(entry, text, method)


def write_package(folder, members, region=US, name="${AWS::StackName}-cart"):
    code = {"S3Bucket": {"Ref": "Bucket"}, "S3Key": "serverless/shop/dev/17/shop.zip"}
    settings = {"Runtime": "python3.12", "Handler": "app.handler", "Timeout": 30}
    resources = {
        "Cart": table(name),
        "App": resource("Lambda::Function", Code=code, **settings),
        "Url": resource("Lambda::Url", TargetFunctionArn={"Ref": "App"}, AuthType="NONE"),
    }
    write(folder / "cloudformation-template-update-stack.json", {"Resources": resources})
    state = {"service": "packed", "provider": {"stage": "dev", "region": region}}
    package = {"artifactDirectoryName": "serverless/packed/live/17"}
    write(folder / "serverless-state.json", {"service": state, "package": package})
    write_archive(folder / "shop.zip", members)


def write_service(place, text=SERVICE):
    cart = table("${self:custom.cart}")
    cart["Properties"]["StreamSpecification"] = {"StreamViewType": "KEYS_ONLY"}
    write(place / "tables.json", {"Resources": {"Cart": cart, "Local": table("in-${opt:region}")}})
    files = {"serverless.yml": text, "more.yml": MORE, "shop.py": CODE, "store.py": STORE}
    for name, content in files.items():
        (place / name).write_text(content)
    words = {"python/greeting.py": "WORD = 'hello'"}
    write_archive(place / "words.zip", words, zipfile.ZIP_STORED)


def test_a_service_and_a_package_run_in_each_region(tmp_path):
    write_service(tmp_path)
    app = """
import json, os
def handler(event, context):
    found = [os.access(name, os.X_OK) for name in ("bin/tool", "data/a.txt")]
    return {"statusCode": 200, "body": json.dumps(found + [open("latest").read()])}
"""
    files = {"bin/tool": (PROGRAM, ""), "latest": (LINK, "data/a.txt"), "./data/a.txt": "a" * 999}
    write_package(tmp_path / ".serverless", files | {"app.py": app})
    services = {"api": "serverless.yml", "packed": ".serverless"}
    services = {name: {"template": path, "env": ENV} for name, path in services.items()}
    with deployed(tmp_path, **services) as api:
        rest, http = api.value("/rest/1"), api.value("/http/2", "DELETE", region=EU)
        assert rest["event"]["resource"] == "/rest/{id}" and rest["word"] == "hello"
        assert rest["event"]["requestContext"]["stage"] == "dev"
        assert http["event"]["routeKey"] == "ANY /http/{id}"
        names = "PLACE LOCAL LEVEL AWS_LAMBDA_FUNCTION_NAME AWS_LAMBDA_FUNCTION_MEMORY_SIZE"
        expected = [EU, f"in-{EU}", "high", "shop-dev-echo-all", "256"]
        assert [http["env"][name] for name in names.split()] == expected
        assert api.call("/mapped", "POST")[0] == 501
        for key in "ab":
            assert api.value(f"/put/{key}", region=EU) == ["cart-dev", True]
        wait_until(lambda: api.value("/notes", region=EU), 120, "the stream function")
        assert api.value("/notes", region=EU) == ["/put/b"]
        assert api.value("/", service="packed") == [True, False, "a" * 999]
        assert list(tmp_path.glob("**/archives/*/app.py"))
        report = json.dumps(api.finish())
    for part in [
        "serverless.yml:10: provider.vpc",
        "the authorizer guard",
        "the mapping templates of POST /mapped",
        "the s3 event of EchoDashallLambdaFunction",
        "Variables.TOKEN: it gets a placeholder",
        f"a package for {EU}",
        "packed-live-cart",
    ]:
        assert part in report
    assert not list(tmp_path.glob("**/archives"))


def test_queues_topics_buses_and_schedules_reach_their_function(tmp_path):
    (tmp_path / "serverless.yml").write_text(CONSUMERS)
    (tmp_path / "post.py").write_text(POST)
    api = {"template": "serverless.yml", "env": ENV | {"NOTES": str(tmp_path)}, "regions": [US]}
    with deployed(tmp_path, api=api, aws=MOTO | {"regions": [US]}) as run:
        assert run.value("/") == 0
        wait_until(lambda: len(notes(tmp_path, "take")) >= 5, 120, "five events")
        text = notices(run.finish())
    failures = [json.loads(note) for note in notes(tmp_path, "take") if "requestContext" in note]
    assert [failure["requestContext"]["approximateInvokeCount"] for failure in failures] == [1]
    others = [note for note in notes(tmp_path, "take") if "requestContext" not in note]
    assert sorted(others) == ["bus", "shop", "topic", '{"n": 2}']
    assert "schedule rate(1 day)" in text and "rate(2 days)" not in text


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("timeout: 30", "timeout: soon", "serverless.yml:9:12: Timeout is 'soon'"),
        ('"* /http/{id}"', "/http", "serverless.yml:28:20: an httpApi event needs a method"),
        ("LEVEL: low", "MORE: ${opt:more}", "${opt:more} has no value"),
        ("more.yml", "less.yml", "${file(less.yml)} has no value"),
        ("s3: uploads", "s3:\n          bucket: uploads", "an event has one key; indent"),
        ("service: shop", "name: shop", "is no template"),
        ("words.zip", "shop.zip", "shop.zip, does not exist"),
        ("words.zip", "tables.json", "is no zip archive"),
    ],
)
def test_an_error_names_its_place(tmp_path, old, new, message):
    write_service(tmp_path, SERVICE.replace(old, new))
    error = check(tmp_path, services={"api": {"template": "serverless.yml"}})
    assert message in " ".join(error.split())


def test_a_file_that_only_defines_tables_keeps_its_own_region(tmp_path):
    cart = table("cart-${opt:region, self:provider.region}")
    parts = {"service": "shop", "provider": {"region": EU}, "resources": {"Resources": {"C": cart}}}
    write(tmp_path / "serverless.yml", parts | {"functions": "${file(missing.yml)}"})
    assert check(tmp_path, tables=["serverless.yml"])["tables"] == [f"cart-{EU}"]


def test_a_package_that_names_its_region_runs_only_there(tmp_path):
    for region in (US, EU):
        write_package(tmp_path / "packages" / region, {"app.py": ""}, region, f"cart-{region}")
    error = check(tmp_path, services={"api": {"template": f"packages/{US}"}})
    assert f"Cart names {US}, so this package cannot run in {EU}" in " ".join(error.split())
    found = check(tmp_path, services={"api": {"template": "packages"}})
    assert found["tables"] == [f"cart-{EU}", f"cart-{US}"]
    (tmp_path / "packages" / US / "serverless-state.json").write_text("")
    error = check(tmp_path, services={"api": {"template": f"packages/{US}"}})
    assert "serverless-state.json: is damaged" in " ".join(error.split())


@pytest.mark.parametrize("name", ["../app.py", "a/../../app.py", "/app.py", "a/" * 600])
def test_an_archive_stays_in_its_folder(tmp_path, name):
    write_package(tmp_path / ".serverless", {name: ""})
    error = check(tmp_path, services={"api": {"template": ".serverless"}})
    assert "leaves its folder" in " ".join(error.split())


def test_an_archive_has_lambdas_size_limit(tmp_path):
    write_package(tmp_path / ".serverless", {"app.py": ""})
    path = tmp_path / ".serverless/shop.zip"
    content = bytearray(path.read_bytes())
    size = content.index(b"PK\x01\x02") + 24
    content[size : size + 4] = (251 << 20).to_bytes(4, "little")
    path.write_bytes(content)
    error = check(tmp_path, services={"api": {"template": ".serverless"}})
    assert "more than 250 MiB" in " ".join(error.split())


def test_nothing_is_written_through_a_link(tmp_path):
    (tmp_path / "outside").mkdir()
    write_package(
        tmp_path / ".serverless", {"door": (LINK, str(tmp_path / "outside")), "door/app.py": ""}
    )
    check(tmp_path, services={"api": {"template": ".serverless"}})
    done = atoll(tmp_path, "run", "it.yaml")
    assert done.returncode != 0 and "cannot create the link" in done.stdout + done.stderr
    assert not list((tmp_path / "outside").iterdir())

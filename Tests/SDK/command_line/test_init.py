"""`atoll init` and `atoll run --check`, on small projects of several kinds."""

import json
import shutil
import subprocess

import pytest
from applications.test_function_host import FOLDER
from conftest import BINARY
from experiments.test_run import TABLE, environment, figure

ITEMS = """
import json, boto3, os
table = boto3.resource("dynamodb").Table(os.environ["TABLE"])
def put(event, context):
    table.put_item(Item=json.loads(event["body"]))
    return {"statusCode": 200}
def get(event, context):
    item = table.get_item(Key={"sku": event["pathParameters"]["sku"]}, ConsistentRead=True)
    return {"statusCode": 200 if "Item" in item else 404, "body": json.dumps(item.get("Item"))}
"""
TEMPLATE = """
Transform: AWS::Serverless-2016-10-31
Parameters: {Origin: {Type: String}}
Globals:
  Function: {Runtime: python3.11, Environment: {Variables: {TABLE: !Ref Items, FROM: !Ref Origin}}}
Resources:
  Items:
    Type: AWS::Serverless::SimpleTable
    Properties: {PrimaryKey: {Name: sku, Type: String}}
  Put:
    Type: AWS::Serverless::Function
    Properties:
      Handler: items.put
      Policies: [DynamoDBWritePolicy: {TableName: !Ref Items}]
      Events: {Call: {Type: Api, Properties: {Path: /stock, Method: post}}}
  Get:
    Type: AWS::Serverless::Function
    Properties:
      Handler: items.get
      Policies: [DynamoDBReadPolicy: {TableName: !Ref Items}]
      CodeUri: items.py
      Events: {Call: {Type: Api, Properties: {Path: "/stock/{sku}", Method: get}}}
"""


def atoll(place, *arguments):
    done = subprocess.run(
        [BINARY, *arguments], cwd=place, env=environment(place), capture_output=True, text=True
    )
    print(done.stdout[-3000:], done.stderr[-3000:])
    return done


def outline(place):
    assert atoll(place, "init").returncode == 0
    return json.loads(atoll(place, "run", "atoll.yaml", "--check", "--json").stdout)


@pytest.mark.release
def test_the_draft_for_a_template_passes_unchanged_with_route_53s_timings(tmp_path):
    (tmp_path / "items.py").write_text(ITEMS)
    (tmp_path / "template.yaml").write_text(TEMPLATE)
    assert outline(tmp_path)["services"] == ["api"]
    assert not (tmp_path / "atoll").exists()
    done = atoll(tmp_path, "run", "atoll.yaml", "--json")
    assert "GET /stock/item-{n}" in done.stderr
    report = json.loads(done.stdout)
    assert (report["verdict"], report["clock"]) == ("held", "skip")
    # Three checks, 30 s apart, must fail before the first customer moves.
    assert figure(report, "rto") > 60
    routing = "failover, checks of the connection every 30s, threshold 3, TTL 60s, keep-alive 1h"
    assert {"kind": "routing", "text": f"Routing: {routing}."} in report["assumptions"]


def test_a_template_without_its_code_is_used_and_the_check_names_the_code(tmp_path):
    (tmp_path / "template.yaml").write_text(TEMPLATE)
    printed = atoll(tmp_path, "init").stdout
    assert "api (from template.yaml)" in printed
    assert "Next: atoll test\n" in printed
    done = atoll(tmp_path, "run", "atoll.yaml", "--check")
    assert done.returncode == 2 and "items" in done.stderr


def test_a_procfile_gives_the_services_and_tables_give_the_regions(tmp_path):
    command = """sh -c 'echo "a: #b"' {x}"""
    lines = ["# web: none", f"my_worker: {command}", "web: ./serve $PORT ", "release: ./seed"]
    (tmp_path / "Procfile").write_bytes("\r\n".join(lines).encode("utf-8-sig"))
    replicas = [{"RegionName": name} for name in ("us-west-2", "ap-south-1")]
    arn = "arn:aws:dynamodb:us-west-2:111122223333:table/shop"
    for folder in ("infra", "node_modules"):
        (tmp_path / folder).mkdir()
        table = TABLE["Table"] | {"Replicas": replicas, "TableArn": arn}
        (tmp_path / folder / "a [table].json").write_text(json.dumps({"Table": table}))
    found = outline(tmp_path)
    assert (found["services"], found["tables"]) == (["web", "my-worker"], ["shop"])
    assert sorted(found["regions"]) == ["ap-south-1", "us-west-2"]
    text = (tmp_path / "atoll.yaml").read_text()
    assert json.dumps(command) in text and "./seed" in text and "Not used" not in text


@pytest.mark.parametrize(
    ("path", "line", "expected"),
    [
        ("src/api/web.py", "app = FastAPI(", ["uvicorn api.web:app --port", "directory: src"]),
        ("shop.py", "site = Flask(__name__)", ["flask --app shop:site run --port"]),
        ("shop.py", "app=flask.Flask(__name__)", ["flask --app shop:app run --port"]),
        ("shop.py", "api: FastAPI\t= FastAPI(title='a=b')", ["uvicorn shop:api --port"]),
        ("shop.py", "try: app = Flask(__name__)", ["No server was found"]),
        ("shop.py", "# app = Flask(__name__)", ["No server was found"]),
        ("shop.py", "docs = FlaskSwagger(app)", ["No server was found"]),
        ("shop.py", "    app = Flask(__name__)", ["No server was found"]),
        ("a;b.py", "app = Flask(__name__)", ["No server was found"]),
    ],
)
def test_a_python_server_is_guessed_from_its_source(tmp_path, path, line, expected):
    (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
    (tmp_path / path).write_text(f"import os\r\n{line}\r\ndb.create_table(KeySchema=keys)\r\n")
    assert atoll(tmp_path, "init").returncode == 0
    text = (tmp_path / "atoll.yaml").read_text()
    assert all(part in text for part in [*expected, f"The code in {path} defines one"])


def test_what_was_not_found_is_marked_and_fails_the_check(tmp_path):
    (tmp_path / "broken.json").write_text('{"KeySchema": [')
    printed = atoll(tmp_path, "init").stdout
    lines = (tmp_path / "atoll.yaml").read_text().splitlines()
    marked = [number for number, line in enumerate(lines, 1) if "TODO" in line]
    assert len(marked) == 5 and all(f"atoll.yaml:{number} " in printed for number in marked)
    assert printed.endswith("Next: atoll run atoll.yaml --check\n")
    assert lines[-1].startswith("# Not used: broken.json")
    done = atoll(tmp_path, "run", "atoll.yaml", "--check")
    assert done.returncode == 2 and "command" in done.stderr


def test_a_file_is_never_replaced_even_by_a_race(tmp_path):
    shutil.copytree(FOLDER, tmp_path, dirs_exist_ok=True)
    racers = [subprocess.Popen([BINARY, "init"], cwd=tmp_path) for _ in range(4)]
    assert sorted(racer.wait() for racer in racers) == [0, 1, 1, 1]
    (tmp_path / "atoll.yaml").write_text("mine")
    assert "was not changed" in atoll(tmp_path, "init").stderr
    assert [path.read_text() for path in tmp_path.glob("atoll.yaml*")] == ["mine"]


@pytest.mark.parametrize(
    ("keys", "options", "message"),
    [
        ({"tables": ["absent.json"]}, [], "absent.json"),
        ({"tables": [{"name": "users"}]}, [], "{name: orders, key: id}"),
        ({"tables": [{"name": "users", "key": "id:number"}]}, [], "id:N"),
        ({"services": {"api": {"command": "./api", "directory": "gone"}}}, [], "not a folder"),
        ({}, ["--scenarios", "partitoin"], "partition"),
        ({}, ["--repeat", "0"], "--repeat"),
    ],
)
def test_the_check_finds_a_mistake_and_starts_nothing(tmp_path, keys, options, message):
    plan = {
        "regions": ["us-east-1", "eu-west-1"],
        "program": "touch started",
        "steps": [{"at": "1s", "fault": "region-down us-east-1 --for 1s"}],
        "expect": ["lost = 0"],
    }
    (tmp_path / "it.yaml").write_text(json.dumps(plan))
    assert atoll(tmp_path, "run", "it.yaml", "--check", "--scenarios", "partition").returncode == 0
    (tmp_path / "it.yaml").write_text(json.dumps(plan | keys))
    done = atoll(tmp_path, "run", "it.yaml", "--check", *options)
    assert done.returncode == 2 and message in done.stderr
    assert [path.name for path in tmp_path.iterdir()] == ["it.yaml"]

"""Makes projects with the experiments that `atoll init` and `atoll example` wrote."""

import tempfile

from released_archives import create, pack, pack_expected
from released_runs import read
from surface import runs
from surface.programs import Project

RELEASES = ("15a87f462",)
FUNCTIONS = """\
import json, os
import boto3

table = boto3.resource("dynamodb").Table(os.environ["TABLE"])


def main(event, context):
    if event["httpMethod"] == "POST":
        table.put_item(Item=json.loads(event["body"]))
        return {"statusCode": 201}
    item = table.get_item(Key=event["pathParameters"], ConsistentRead=True).get("Item")
    return {"statusCode": 200 if item else 404, "body": json.dumps(item)}
"""
TEMPLATE = """\
Transform: AWS::Serverless-2016-10-31
Parameters: {Origin: {Type: String}}
Resources:
  Items:
    Type: AWS::Serverless::SimpleTable
    Properties: {PrimaryKey: {Name: sku, Type: String}}
  Stock:
    Type: AWS::Serverless::Function
    Properties:
      Runtime: python3.11
      Handler: stock.main
      Environment: {Variables: {TABLE: !Ref Items, ORIGIN: !Ref Origin}}
      Events:
        Put: {Type: Api, Properties: {Path: /stock, Method: post}}
        Get: {Type: Api, Properties: {Path: "/stock/{sku}", Method: get}}
"""
PROCFILE = """\
web: ./serve $PORT
my_worker: sh -c 'echo "a: #b"' {x}
release: ./seed
"""
# Each project makes `init` write another form of the draft.
PROJECTS = {
    "template": {"template.yaml": TEMPLATE, "stock.py": FUNCTIONS},
    "procfile": {"Procfile": PROCFILE, "table.json": (runs.SOURCES / "table.json").read_text()},
    "fastapi": {"src/web.py": "app = FastAPI()\ndb.create_table(KeySchema=keys)\n"},
    "node": {"package.json": '{"scripts": {"start": "node ."}}', "bad.json": '{"KeySchema": ['},
}
EXAMPLES = ("shop", "write-modes")


def check(project, experiment):
    """The result of `run --check`. Its steps and notes are text for people."""
    result = read(project, "run", experiment, "--check")
    outline = result["json"]
    members = {name: outline[name] for name in ("valid", "regions", "tables", "services", "expect")}
    return {"status": result["status"], "steps": len(outline["steps"]), **members}


def make_fixture(release, binary):
    with tempfile.TemporaryDirectory() as folder, create(f"{release}-drafts") as archive:
        project = Project(folder, binary)
        for name, files in PROJECTS.items():
            for file, text in files.items():
                path = project.folder / name / file
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(text)
            project.run("sh", "-c", f"cd {name} && atoll init").check_returncode()
        experiments = [f"{name}/atoll.yaml" for name in PROJECTS]
        for name in EXAMPLES:
            project.atoll("example", name, check=True)
            paths = sorted((project.folder / name).glob("*.yaml"))
            experiments += [f"{name}/{path.name}" for path in paths]
        pack(archive, project.folder, *PROJECTS, *EXAMPLES)
        checks = {experiment: check(project, experiment) for experiment in experiments}
        pack_expected(archive, project.folder, checks=checks)

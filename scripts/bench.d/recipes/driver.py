"""Writes by boto3 or the AWS CLI as each line of its input says; see Client in ../fallback.py."""
import json
import os
import pathlib
import subprocess
import sys

RECIPES = pathlib.Path(__file__).resolve().parents[3] / "docs" / "recipes"
sys.path.insert(0, str(RECIPES))
sys.dont_write_bytecode = True
REST = os.environ.get("FAILOVER_REST")


def by_boto3():
    import boto3
    from failover import Failover, UnknownFate
    plain = boto3.client("dynamodb")
    recipe = REST and Failover(["us-east-1", "eu-west-1"], rest=float(REST))

    def write(repeatable, table, item):
        try:
            if recipe:
                recipe.call("put_item", repeatable=repeatable, TableName=table, Item=item)
            else:
                plain.put_item(TableName=table, Item=item)
            return "ok"
        except Exception as error:
            return "unknown" if isinstance(error, UnknownFate) else "failed"
    return write


def by_cli(repeatable, table, item):
    recipe = [RECIPES / "failover.sh", *["--repeatable"] * repeatable]
    words = ["put-item", "--table-name", table, "--item", json.dumps(item)]
    done = subprocess.run([*(recipe if REST else ["aws", "dynamodb"]), *words], capture_output=True)
    return {0: "ok", 75: "unknown"}.get(done.returncode, "failed")


write = by_boto3() if sys.argv[1] == "boto3" else by_cli
for line in sys.stdin:
    kind, table, key = line.split()
    print(write(kind == "repeatable", table, {"pk": {"S": key}}), flush=True)

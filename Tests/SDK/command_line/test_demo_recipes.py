"""Runs the "Try it yourself" of every demo, and checks that it shows what it promises.

The commands come from the fixtures, which test_demo.py compares with the demos' real output.
"""

import json
import re

import pytest
from conftest import wait_until
from manual.test_pages import Clone

from command_line.test_demo import FIXTURES, NAMES
from command_line.test_demo_files import FILES, KINDS, demo

pytestmark = pytest.mark.release

PASS = r"(?m)^PASS"
# For each demo, the start of a command and what that command must show.
PROMISES = {
    "stale-read": {"lag": r"us-east-1 +eu-west-1 .* 1\.\d+ s"},
    "cut-and-heal": {"run": PASS, "lag": r"(?m)us-east-1 +eu-west-1 .*\d s$", "diff": "equal"},
    "lose-a-region": {"run": PASS, "heal": r"RTO +\d(?s:.*)RPO +\d(?s:.*)moved to"},
    "double-email": {"triggers": r"(?s)(cat .* 1 +0.*){2}"},
    "hot-partition": {"capacity": "KeyRangeThroughputExceeded"},
    "bad-deploy": {"run": PASS, "backup restore": "atoll-load-restored"},
    "migration": {"run": PASS, "backup restore": r"(?s)atoll-load-restored.*eu-west-1"},
    "stale-cache": {"run": PASS, "dax flush": "flushed", "dax": "hits"},
    "lost-response": {"run": PASS, "faults": "PutItem"},
    "index-lag": {"pending": "by-writer", "deliver": "delivered 1"},
    "strong-or-fast": {"run": r"(?s)PASS: .*eventual: lost > 0.*strong: "},
    "node-joins": {"ring locate": "leader", "node add": r"\d+ of \d+ replicas"},
    "leader-dies": {"ring": r"dead"},
    "retry-storm": {"run": PASS},
    "hot-key": {"ring": r"(?m)% to .* [5-9]\d$"},
}
# These commands change nothing, and a reader repeats them until the traffic shows.
LOOKS = ("lag", "triggers", "capacity", "faults", "pending", "ring")
TABLE = {
    "TableName": "orders",
    "BillingMode": "PAY_PER_REQUEST",
    "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": name, "AttributeType": "S"} for name in ("pk", "w")],
    "GlobalSecondaryIndexes": [
        {
            "IndexName": "by-writer",
            "KeySchema": [{"AttributeName": "w", "KeyType": "HASH"}],
            "Projection": {"ProjectionType": "ALL"},
        }
    ],
}


def read_recipe(output):
    return re.findall(r"^ +atoll (.*?) +# ", output.split("Try it yourself")[1], re.MULTILINE)


@pytest.fixture
def clone(tmp_path):
    (tmp_path / "orders.json").write_text(json.dumps(TABLE))
    clone = Clone(tmp_path)
    yield clone
    clone.run("atoll down --all")


def run(clone, command):
    output = clone.run(f"atoll {command}; echo status $?")
    print(f"$ atoll {command}\n{output}")
    assert output.endswith("status 0\n")
    return output


def follow(clone, commands, promises):
    kept = set()
    for command in commands:
        start = next((start for start in promises if command.startswith(start)), None)
        output = run(clone, command)
        if command.startswith("load"):
            wait_until(lambda: sum(one["writes"] for one in clone.load()["regions"]) > 50, 60)
        if command.startswith("fault pause-index"):
            run(clone, """sql "INSERT INTO orders VALUE {'pk': '1', 'w': 'Ada'}" """)
        if command.startswith("fault region-down"):
            wait_until(lambda: clone.load()["outages"][-1]["measuredUntil"] > 3, 60)
        if start and command.startswith(LOOKS):
            pattern = promises[start]
            wait_until(lambda c=command, p=pattern: re.search(p, run(clone, c)), 60, pattern)
        elif start:
            assert re.search(promises[start], output)
        kept.add(start)
    assert kept >= set(promises)


def test_every_demo_has_a_promise():
    assert set(PROMISES) | set(KINDS) >= set(NAMES)


@pytest.mark.parametrize("name", PROMISES)
def test_a_lessons_recipe_keeps_its_promise(clone, name):
    follow(clone, read_recipe((FIXTURES / f"{name}.txt").read_text()), PROMISES[name])


@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_a_files_recipe_finds_its_anomaly_and_copies_the_same_demo(clone, path):
    status, output, errors = demo(clone.directory, path.stem)
    assert status == 0, errors
    promises = {f"demo {path.stem} --all": KINDS[path.stem], f"demo {path.stem} --copy": "Copied"}
    follow(clone, read_recipe(output), promises)
    assert (clone.directory / "my.yaml").read_text() == path.read_text()

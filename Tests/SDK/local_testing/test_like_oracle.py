"""Compares `--like moto` with real releases of moto, on generated requests that have flaws.

Atoll without `--like` stands for DynamoDB; Tests/SDK/facts checks its validation.
ATOLL_SEED and ATOLL_MOTO_VERSIONS select other runs, and `pytest -rP` shows the counts.
"""

import collections
import contextlib
import http.client
import importlib.metadata
import json
import os
import re
import subprocess
import sys

import pytest
from conftest import ROOT

from local_testing import doubtful_requests, request_outcomes, test_like

pytestmark = pytest.mark.release

servers = test_like.servers
INSTALLED = importlib.metadata.version("moto")
VERSIONS = os.environ.get("ATOLL_MOTO_VERSIONS", f"4.2.14 5.0.28 5.1.22 {INSTALLED}").split()
SEED = int(os.environ.get("ATOLL_SEED") or 2)
COMBINATIONS = 700

# The flaws that moto may accept and Atoll does not repair, as patterns of "ACTION FLAW".
UNREPAIRED = {
    "DynamoDB cannot store it": r" (empty-set|false-null|long-number|(index-)?key-type"
    r"|zero-throughput|invalid-(backup-name|period|tag))$",
    "no clear meaning": r" (overlapping-update|malformed-arn|lone-segment|legacy-filter)$"
    r"|Scan select-count|ConditionCheck empty-condition|Items.Get reserved-projection",
    "no rule": r" (large-batch|key-filter|extra-key|legacy-condition)$"
    r"|UpdateTable.* disabled-stream",
}
# moto ignores projections in transactions, and enables a disabled stream that has a view type.
# Its PartiQL finds no item by a literal.
MOTO_BUGS = {
    "TransactGetItems": "Responses",
    "CreateTable": "stream",
    "ExecuteStatement": "Items",
    "BatchExecuteStatement": "Responses",
    "ExecuteTransaction": "Responses",
}


def install(version):
    """Returns a folder with this release and the PartiQL parser that it pins."""
    folder = ROOT / ".build" / "moto" / version
    if version != INSTALLED and not (folder / "installed").exists():
        pip = [sys.executable, "-m", "pip", "install", "--quiet", "--disable-pip-version-check"]
        pip += ["--no-deps", "--no-compile", "--upgrade", "--target", folder]
        subprocess.run([*pip, f"moto=={version}"], check=True)
        metadata = (folder / f"moto-{version}.dist-info" / "METADATA").read_text()
        if pinned := re.search(r"py-partiql-parser\W*==([\d.]+)", metadata):
            subprocess.run([*pip, f"py-partiql-parser=={pinned[1]}"], check=True)
        (folder / "installed").touch()
    return folder


def on_moto(version, cases):
    output = subprocess.check_output(
        [sys.executable, "-m", request_outcomes.__name__],
        input=json.dumps(cases).encode(),
        env={"PYTHONPATH": f"{install(version)}:{ROOT / 'Tests' / 'SDK'}"},
    )
    report = json.loads(output)
    assert report["version"] == version
    return report["outcomes"]


def on_atoll(port, cases, version=None):
    extra = {"x-atoll-moto-version": version} if version else {}
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, 60)) as connection:

        def send(operation, body):
            headers = request_outcomes.headers(operation) | extra
            connection.request("POST", "/", json.dumps(body).encode(), headers)
            response = connection.getresponse()
            assert response.status < 500, (operation, body)
            return response.status, json.loads(response.read() or "{}")

        return request_outcomes.outcomes(send, cases)


def classify(case, moto, dynamodb, like):
    """Names the relation between the outcomes. The names of failures start with WRONG."""
    if dynamodb["ok"]:
        return "valid" if like["effect"] == dynamodb["effect"] else "WRONG: changed a valid request"
    if not moto["ok"]:
        return "WRONG: accepted what both reject" if like["ok"] else "rejected by all"
    if like["ok"]:
        differences = {
            name for name, part in like["effect"].items() if part != moto["effect"][name]
        }
        if not differences:
            return "repaired"
        if differences == {MOTO_BUGS.get(case["operation"])}:
            return "repaired, without a bug of moto"
        return "WRONG: repaired with another effect"
    if moto["message"]:
        return "rejected, where moto fails a condition before it has validated everything"
    if "must be the only operation" in like["message"]:
        return "only moto accepts: no rule"
    flaws = [f"{action} {edit}" for action, edits in case["parts"] for edit in edits]
    for reason, pattern in UNREPAIRED.items():
        if any(re.search(pattern, flaw) for flaw in flaws):
            return f"only moto accepts: {reason}"
    return "WRONG: rejected what moto accepts"


def generate(seed):
    return [*doubtful_requests.single_flaws(), *doubtful_requests.combinations(seed, COMBINATIONS)]


@pytest.fixture(scope="module")
def strict(servers):
    return on_atoll(servers[None].port, generate(SEED))


@pytest.mark.parametrize("version", VERSIONS)
def test_the_rules_agree_with_moto(servers, strict, version):
    print(f"ATOLL_SEED={SEED}")
    cases, groups = generate(SEED), collections.defaultdict(list)
    like = on_atoll(servers["moto"].port, cases, version)
    for row in zip(cases, on_moto(version, cases), strict, like, strict=True):
        groups[classify(*row)].append(row)
    for name, rows in sorted(groups.items()):
        print(f"{len(rows):5} {name}")
    wrong = {name: rows[:3] for name, rows in groups.items() if name.startswith("WRONG")}
    assert not wrong, f"ATOLL_SEED={SEED} {json.dumps(wrong)}"
    assert min(len(groups["repaired"]), len(groups["rejected by all"])) > 100

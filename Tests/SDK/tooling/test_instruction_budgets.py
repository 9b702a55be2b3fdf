"""Budgets of instructions, so that a slowdown fails in the commit that causes it.

callgrind's counts do not depend on the machine's speed. Each budget is a tenth above the measured
count. Lower it after an optimization; raise it only for a cost that is worth paying.
"""

import json
import re
import subprocess
import sys
import types

import pytest
from conftest import BINARY, ROOT, port_offset, wait_until

sys.path.append(str(ROOT / "scripts" / "bench.d"))

import instructions
from client import ServiceError
from cluster import table_definition

pytestmark = pytest.mark.dynamic

REQUEST_BUDGETS = {"GetItem": 47_500, "PutItem": 77_500}
EVENT_BUDGET = 8_500
REQUESTS_PER_ROUND = 200


@pytest.fixture(scope="module")
def binary(tmp_path_factory):
    """A copy without symbols, which valgrind would take many seconds to load."""
    path = tmp_path_factory.mktemp("stripped") / "atoll"
    subprocess.run(["strip", "-o", path, BINARY], check=True)
    return path


@pytest.fixture(scope="module")
def node(binary, tmp_path_factory):
    folder = tmp_path_factory.mktemp("counted")
    (folder / "topology.yaml").write_text(instructions.TOPOLOGY.replace("nodes: 2", "nodes: 1"))
    settings = types.SimpleNamespace(binary=binary, port_offset=port_offset())
    node = instructions.CountedNode(instructions.NODES[0], settings, folder)
    try:
        wait_until(lambda: "DynamoDB requests on" in node.log.read_text(), 300, "the node's start")
        with node.connection() as connection:
            for operation, body in [
                ("CreateTable", table_definition("counted")),
                ("PutItem", instructions.REQUESTS["PutItem"]),
            ]:
                wait_until(lambda o=operation, b=body: succeeds(connection, o, b), 120)
        yield node
    finally:
        node.close()


def succeeds(connection, operation, body):
    try:
        connection.call(operation, body, instructions.REGION)
    except ServiceError as error:
        return error.name == "ResourceInUseException"
    return True


@pytest.mark.parametrize("operation, budget", REQUEST_BUDGETS.items(), ids=REQUEST_BUDGETS)
def test_a_request_stays_within_its_budget(node, operation, budget):
    # Timers and writes to RocksDB add to some rounds, but a slowdown adds to all of them.
    counts = []
    with node.connection() as connection:
        while len(counts) < 20 and min(counts, default=budget + 1) > budget:
            node.taken()
            for _ in range(REQUESTS_PER_ROUND):
                connection.call(operation, instructions.REQUESTS[operation], instructions.REGION)
            counts.append(sum(node.taken().values()) // REQUESTS_PER_ROUND)
    print(operation, counts)
    assert budget / 2 < min(counts) <= budget


def test_a_simulated_event_stays_within_its_budget(binary, tmp_path):
    words = """sim --seed 1 --shape 3x3 --rate 100 --reads 50 --for 10s --faults none --check none
        --tables plain --requests single --json"""
    done = subprocess.run(
        ["valgrind", "--tool=callgrind", binary, *words.split()],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=True,
    )
    total = int(re.search(r"Collected : (\d+)", done.stderr)[1])
    count = total // json.loads(done.stdout)["events"]
    print("simulated event", count)
    assert EVENT_BUDGET / 2 < count <= EVENT_BUDGET

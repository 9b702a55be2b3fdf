"""What the build's optimization levels cost at run time, as ratios to a release."""

# The shared benchmark modules have no type annotations.
# mypy: allow-untyped-calls

import contextlib
import pathlib
import statistics
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace
from typing import Any

import instructions
from analysis import find_release, measure_scenario
from client import Connection, ServiceError
from cluster import die_with_parent, table_definition, wait_until
from figures import Targets, table, text

RELEASE = "15a87f462"
OPERATIONS = ("GetItem", "PutItem")


class CountedGateway(instructions.CountedNode):
    """The gateway under callgrind, in front of a counted node."""

    def __init__(self, settings: SimpleNamespace, directory: pathlib.Path) -> None:
        self.directory, self.name = directory, "gateway"
        self.log = directory / "gateway.log"
        command = ["valgrind", "--tool=callgrind"]
        command += [f"--callgrind-out-file={directory}/gateway.count", str(settings.binary)]
        command += ["gateway", "--topology", str(directory / "topology.yaml")]
        command += ["--port-offset", str(settings.port_offset)]
        with open(self.log, "w") as log:
            self.process = subprocess.Popen(
                command, stdout=log, stderr=subprocess.STDOUT, preexec_fn=die_with_parent
            )


def succeeds(port: int, operation: str, body: dict[str, Any]) -> bool:
    try:
        with Connection(port, 60) as connection:
            connection.call(operation, body, instructions.REGION)
    except ServiceError as error:
        return bool(error.name == "ResourceInUseException")
    except OSError:
        return False
    return True


def count_instructions(binary: pathlib.Path, settings: SimpleNamespace) -> dict[str, float]:
    """Returns the instructions of each process for each operation that enters at the gateway."""
    with (
        tempfile.TemporaryDirectory(prefix="atoll-bench-") as name,
        contextlib.ExitStack() as stack,
    ):
        folder = pathlib.Path(name)
        (folder / "topology.yaml").write_text(instructions.TOPOLOGY.replace("nodes: 2", "nodes: 1"))
        # Valgrind loads symbols slowly, and cannot read every kind of debug information.
        subprocess.run(["strip", "-o", folder / "atoll", binary], check=True)
        own = SimpleNamespace(binary=folder / "atoll", port_offset=settings.port_offset)
        processes: dict[str, Any] = {}
        processes["node"] = instructions.CountedNode(instructions.NODES[0], own, folder)
        stack.callback(processes["node"].close)
        processes["gateway"] = CountedGateway(own, folder)
        stack.callback(processes["gateway"].close)
        port = 8000 + settings.port_offset
        definition = table_definition("counted")
        wait_until(lambda: succeeds(port, "CreateTable", definition), 120, "the table", 0.5)
        put = instructions.REQUESTS["PutItem"]
        wait_until(lambda: succeeds(port, "PutItem", put), 120, "the first write", 0.5)
        connection = stack.enter_context(Connection(port, 60))
        counts: dict[str, float] = {}
        # Timers and writes to RocksDB add to some rounds, so the cheapest round counts.
        for operation in OPERATIONS * settings.rounds:
            for process in processes.values():
                process.taken()
            for _ in range(settings.requests):
                connection.call(operation, instructions.REQUESTS[operation], instructions.REGION)
            for label, process in processes.items():
                key, count = f"{operation}, {label}", process.taken().total() / settings.requests
                counts[key] = min(count, counts.get(key, count))
        return counts


def time_scenario(binary: pathlib.Path) -> float:
    """Returns the processor time of one scenario of the shop, in milliseconds."""
    with tempfile.TemporaryDirectory(prefix="atoll-bench-") as name:
        subprocess.run([binary, "example", "shop"], cwd=name, check=True, capture_output=True)
        return measure_scenario(binary, pathlib.Path(name)) * 1e3


def run(settings: SimpleNamespace) -> tuple[dict[str, Any], Targets, float]:
    binaries = {"release": find_release(settings, RELEASE), "this": settings.binary}
    started = time.monotonic()
    results = {label: count_instructions(binary, settings) for label, binary in binaries.items()}
    limits = dict.fromkeys(results["this"], 1.02) | {"one scenario, milliseconds": 1.05}
    # A virtual machine's speed drifts, so both binaries run their scenario at the same time.
    with ThreadPoolExecutor(len(binaries)) as pool:
        rounds = [
            dict(zip(binaries, pool.map(time_scenario, binaries.values()), strict=True))
            for _ in range(settings.repetitions)
        ]
    for label in binaries:
        results[label]["one scenario, milliseconds"] = statistics.mean(one[label] for one in rounds)
    rows = [[key, *(text(results[label][key], "", 0) for label in binaries)] for key in limits]
    print(table(["instructions, or processor time", *binaries], rows))
    targets = Targets()
    for key, limit in limits.items():
        targets.at_most(key, results["this"][key] / results["release"][key], limit, "× release", 3)
    return {**results, "scenarios": rounds}, targets, time.monotonic() - started

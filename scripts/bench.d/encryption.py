"""What a closed inside and encryption at rest cost the nodes, above a cluster that has neither.

Three clusters of three nodes run side by side, and each round drives the leader of each once. A page
is read from RocksDB, so each of its items is decrypted; an item that was read lately is not.
"""
import contextlib
import pathlib
import tempfile
import time
import types

from client import Connection
from cluster import Cluster
from figures import Targets, median, table, text
from throughput import KEY, TABLE, Target, fill, run_once, workloads, write_script

REGION = "us-east-1"
KINDS = {"open": "{}", "inside": "{inside: closed}", "at-rest": "{at-rest: encrypted}"}


def start(stack, settings, folder, works, place, name):
    """The port of the node that leads what is driven, and the processes of all."""
    topology = folder / f"{name}.yaml"
    topology.write_text(f"regions: [{{name: {REGION}, nodes: 3}}]\nsecurity: {KINDS[name]}\n")
    own = types.SimpleNamespace(binary=settings.binary, port_offset=settings.port_offset + 1000 * place)
    cluster = stack.enter_context(Cluster(own, str(topology)))
    cluster.create_table(TABLE, sort=True)
    cluster.wait_led(TABLE, REGION)
    partition = cluster.place(TABLE, REGION, {"pk": {"S": KEY}, "sk": {"S": "place"}})
    leader = cluster.led(TABLE, REGION)[partition]["node"]
    port = next(node.port for node in cluster.nodes if node.name == leader)
    with Connection(port) as connection:
        fill(connection, REGION, works)
    pids = [node.pid for node in cluster.nodes]
    return name, port, lambda: pids


def run(settings):
    began = time.monotonic()
    works = [
        work for work in workloads(settings)
        if work.operation in ("GetItem", "Query") or work.operation == "PutItem" and work.note]
    results = []
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="atoll-bench-")))
        leaders = [start(stack, settings, folder, works, *kind) for kind in enumerate(KINDS)]
        for work in works:
            settings.progress(f"encryption: {work.name}")
            script = write_script(folder / "request.lua", work.operation, work.bodies, REGION)
            targets = [Target(*leader, script) for leader in leaders]
            for _ in range(settings.rounds):
                for target in targets:
                    target.rounds.append(run_once(settings, target, settings.seconds))
            results += [{
                "operation": work.name, "cluster": target.name,
                "ratio": median([one["rate"] / base["rate"] for one, base in zip(target.rounds, targets[0].rounds)]),
                "cpu": median([one["cpu"] for one in target.rounds]),
            } for target in targets]
    print("Straight to the leader, items of 1 KB; processor time is that of all three nodes")
    print(table(["operation", "cluster", "ratio to open", "CPU"], [
        [one["operation"], one["cluster"], text(one["ratio"], digits=2), text(one["cpu"], "µs")]
        for one in results]))
    return results, Targets(), time.monotonic() - began

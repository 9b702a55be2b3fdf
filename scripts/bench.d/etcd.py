"""PutItem beside etcd's put: three nodes each, 1 KB, HTTP and JSON, in turn in one run.

Once as a topology has it by default, with etcd's data in memory (/dev/shm), and once with every
write synced to the same disk on both sides.
"""
import base64
import json
import pathlib
import shutil
import signal
import socket
import subprocess
import tempfile
import time

import throughput
from client import Connection, item_of_size
from cluster import HOME, BenchError, Cluster, die_with_parent, wait_until
from figures import Targets, table, text

# Ratio of rates that PutItem has to reach.
TARGETS = {"process": 6, "disk": 3}


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


class Etcd:
    """Three members on loopback."""

    def __init__(self, parent):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="atoll-bench-etcd-", dir=parent))
        ports = [(free_port(), free_port()) for _ in range(3)]
        members = ",".join(
            f"m{number}=http://127.0.0.1:{peer}" for number, (_, peer) in enumerate(ports))
        self.ports = [client for client, _ in ports]
        self.processes = []
        for number, (client, peer) in enumerate(ports):
            urls = [f"http://127.0.0.1:{port}" for port in (client, peer)]
            with open(self.directory / f"m{number}.log", "wb") as log:
                self.processes.append(subprocess.Popen(
                    ["etcd", "--name", f"m{number}", "--data-dir", self.directory / f"m{number}",
                     "--listen-client-urls", urls[0], "--advertise-client-urls", urls[0],
                     "--listen-peer-urls", urls[1], "--initial-advertise-peer-urls", urls[1],
                     "--initial-cluster", members, "--log-level", "error",
                     # Large enough for the run, and no snapshot in the middle of it.
                     "--quota-backend-bytes", str(6 << 30), "--snapshot-count", "10000000"],
                    stdout=log, stderr=log, preexec_fn=die_with_parent))

    def __enter__(self):
        try:
            self.leader = wait_until(self.find_leader, 30, "a leader of etcd", pause=0.1)
        except BaseException:
            self.close()
            raise
        return self

    def find_leader(self):
        for process in self.processes:
            if process.poll() is not None:
                raise BenchError("etcd ended: " + (self.directory / "m0.log").read_text()[-500:])
        for port in self.ports:
            try:
                with Connection(port, 2) as connection:
                    status, _, answer = connection.exchange(
                        f"POST /v3/maintenance/status HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\n"
                        "Content-Length: 2\r\n\r\n{}".encode())
            except OSError:
                continue
            fields = json.loads(answer) if status == 200 else {}
            if fields.get("leader") and fields["leader"] == fields["header"]["member_id"]:
                return port
        return None

    def pids(self):
        return [process.pid for process in self.processes]

    def __exit__(self, *_):
        self.close()

    def close(self):
        for process in self.processes:
            process.send_signal(signal.SIGTERM)
        for process in self.processes:
            process.wait(10)
        shutil.rmtree(self.directory, ignore_errors=True)


def etcd_script(path, keys):
    """Puts the same amount of data under as many keys."""
    value = base64.b64encode(b"x" * throughput.ITEM_BYTES).decode()
    bodies = [
        json.dumps({"key": base64.b64encode(f"item-{number:06d}".encode()).decode(), "value": value})
        for number in range(keys)]
    texts = [throughput.lua(body) for body in bodies]
    script = throughput.SCRIPT.format(
        headers='["Content-Type"] = "application/json"', body=texts[0],
        rotation=throughput.ROTATION.format(bodies=", ".join(texts)), check="")
    path.write_text(script.replace('wrk.path = "/"', 'wrk.path = "/v3/kv/put"'))
    return path


def compare(settings, durability):
    """Rounds of both, each driven in turn."""
    with tempfile.TemporaryDirectory(prefix="atoll-bench-") as name:
        directory = pathlib.Path(name)
        topology = directory / "topology.yaml"
        text = (HOME / "topologies" / "one-region.yaml").read_text()
        topology.write_text(f"{text}\ndurability: {durability}\n")
        parent = "/dev/shm" if durability == "process" else None
        with Cluster(settings, str(topology)) as cluster, Etcd(parent) as etcd:
            region = cluster.regions[0]
            cluster.create_table(throughput.TABLE, sort=True)
            id = cluster.place(
                throughput.TABLE, region, {"pk": {"S": throughput.KEY}, "sk": {"S": "place"}})
            name = cluster.led(throughput.TABLE, region)[id]["node"]
            leader = next(node for node in cluster.nodes if node.name == name)
            bodies = [
                {"TableName": throughput.TABLE, "Item": item_of_size(
                    throughput.ITEM_BYTES, pk=throughput.KEY, sk=f"item-{number:06d}")}
                for number in range(settings.keys)]
            nodes = [node.pid for node in cluster.nodes]
            targets = [
                throughput.Target(
                    "etcd", etcd.leader, etcd.pids, etcd_script(directory / "e.lua", settings.keys)),
                throughput.Target(
                    "Atoll", leader.port, lambda: nodes,
                    throughput.write_script(directory / "a.lua", "PutItem", bodies, region)),
            ]
            for target in targets:
                throughput.run_once(settings, target, 1)
            for _ in range(settings.rounds):
                for target in targets:
                    target.rounds.append(throughput.run_once(settings, target, settings.seconds))
    return throughput.summary(f"durability: {durability}", "put", targets)


def run(settings):
    start = time.monotonic()
    entries = []
    for durability in TARGETS:
        settings.progress(f"etcd: durability {durability}")
        entries += compare(settings, durability)
    print(f"Puts of 1 KB to three nodes, {settings.keys:,} keys in turn, {settings.rounds} rounds, "
          f"wrk -c{throughput.CONNECTIONS}.")
    print(table(["", "driven", "requests", "× etcd", "CPU", "p50", "p99"], [
        [one["topology"], one["target"], text(one["rate"], "/s", 0), text(one["ratio"], "", 2),
         text(one["cpu"], "µs"), text(one["p50"], "ms", 2), text(one["p99"], "ms", 2)]
        for one in entries]))
    targets = Targets()
    for one in entries:
        if one["target"] == "Atoll":
            durability = one["topology"].split()[-1]
            targets.at_least(
                f"PutItem, × etcd, durability {durability}", one["ratio"], TARGETS[durability])
    return {"entries": entries}, targets, time.monotonic() - start

"""What a DAX cache costs: a hit against GetItem at a node, a miss, a write, memory, a new primary.

Hits and the node are driven by `repeat.c`, which sends any bytes and holds each answer against the
item; the cache's own counters must say that all were hits; `answer.c` shows what the sockets alone
cost. Misses and writes go by `wrk` to the
plain endpoint, and are held against the same requests to the gateway, which the cache asks.
"""
import contextlib
import json
import os
import pathlib
import signal
import socket
import struct
import subprocess
import tempfile
import time

from client import Connection, ServiceError, encode, item_of_size
from cluster import BenchError, Cluster, Node, cpu_seconds, proportional_bytes, wait_until
from figures import Targets, median, table, text
from throughput import BATCH, CONNECTIONS, ITEM_BYTES, Target, run_once, write_script

TABLE = "cached"
REGION = "us-east-1"
KEY = "key-000000"
GET = {"TableName": TABLE, "Key": {"pk": {"S": KEY}}}
GET_ITEM = 263244906
# So many times what the cache may hold is written through it.
OVERFLOW = 4

TOPOLOGY = """
regions: [{region}]
replication-factor: 3
durability: process
dax: {{nodes: 3, item-ttl: 1h, memory: {megabytes}MB}}
"""


def item(number):
    return item_of_size(ITEM_BYTES, pk=f"key-{number:06d}")


def cbor(value):
    """Whole numbers, and short texts and bytes."""
    if isinstance(value, int):
        return bytes([value]) if value < 24 else b"\x1a" + struct.pack(">I", value)
    if isinstance(value, str):
        return bytes([0x60 + len(value)]) + value.encode()
    return bytes([0x40 + len(value)]) + value


GREETING = cbor("J7yne5G") + cbor(0) + cbor("1") + b"\xa1" + cbor("UserAgent") + cbor("bench") + cbor(0)
# No options: a map of indefinite length that ends at once.
DAX_GET = cbor(1) + cbor(GET_ITEM) + cbor(TABLE.encode()) + cbor(KEY.encode()) + b"\xbf\xff"


class Cache:
    """The region's DAX cluster, as it is at this moment."""

    def __init__(self, cluster):
        self.cluster = cluster

    @property
    def nodes(self):
        self.cluster.read_state()
        return [Node(fields) for fields in self.cluster.state["dax"][0]["nodes"]]

    def pids(self):
        return [node.pid for node in self.nodes]

    @staticmethod
    def status(node):
        try:
            with Connection(node.port) as connection:
                return connection.get("/_atoll/status")
        except OSError:
            return {}

    def settled(self):
        """The primary, then the replicas; waits until all have their roles."""
        def ordered():
            nodes = self.nodes
            roles = {node.name: self.status(node).get("role", "") for node in nodes}
            is_whole = sorted(roles.values()) == ["primary"] + ["replica"] * (len(nodes) - 1)
            return is_whole and sorted(nodes, key=lambda node: roles[node.name])

        return wait_until(ordered, 30, "a primary and its replicas", pause=0.05)

    def counted(self, name):
        return sum(one[name] for node in self.nodes for one in self.status(node)["tables"])


# Hits

def dax_answer(port, data):
    """The answer to one GetItem, which has no length: it is whole when nothing follows the item."""
    with socket.create_connection(("127.0.0.1", port), 5) as connection:
        connection.sendall(GREETING + DAX_GET)
        answer = b""
        try:
            while chunk := connection.recv(65_536):
                answer += chunk
                connection.settimeout(0.3 if data in answer else 5)
        except TimeoutError:
            pass
    # It begins with the errors, which are none.
    if not answer.startswith(b"\x80") or data not in answer:
        raise BenchError(f"the cache's answer is not the item: {answer[:200]!r}")
    return answer


def http_answer(port):
    with Connection(port) as connection:
        status, _, answer = connection.exchange(encode("GetItem", GET, REGION))
    if status != 200 or json.loads(answer).get("Item") != item(0):
        raise BenchError(f"the answer is not the item: {answer[:200]!r}")
    return answer


def repeat(program, port, pids, parts, seconds):
    """One run of `repeat.c`; `parts` are the contents of its files."""
    paths = [program.with_name(f"part-{number}") for number in range(len(parts))]
    for path, part in zip(paths, parts):
        path.write_bytes(part)
    before = sum(map(cpu_seconds, pids))
    done = subprocess.run([program, str(port), str(CONNECTIONS), str(seconds), *paths],
                          capture_output=True, text=True, check=False)
    spent = sum(map(cpu_seconds, pids)) - before
    if done.returncode != 0:
        raise BenchError(f"port {port}: {done.stderr.strip()}")
    result = json.loads(done.stdout)
    return {
        "requests": result["requests"], "rate": result["requests"] / (result["microseconds"] / 1e6),
        "cpu": spent * 1e6 / result["requests"], "p50": result["p50"] / 1e3, "p99": result["p99"] / 1e3,
    }


def compiled(name, directory):
    # clang comes with Swift.
    source = pathlib.Path(__file__).with_name(f"{name}.c")
    subprocess.run(["clang", "-O2", "-o", directory / name, source], check=True)
    return directory / name


@contextlib.contextmanager
def bare_server(answer, directory):
    """Port and process of a server that does nothing but send `answer`."""
    (directory / "answer.bin").write_bytes(answer)
    command = [compiled("answer", directory), directory / "answer.bin"]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as server:
        try:
            yield int(server.stdout.readline()), [server.pid]
        finally:
            server.kill()


def hits(settings, cluster, cache, directory):
    program = compiled("repeat", directory)
    cluster.wait_led(TABLE, REGION)
    id = cluster.place(TABLE, REGION, item(0))
    name = cluster.led(TABLE, REGION)[id]["node"]
    leader = next(node for node in cluster.nodes if node.name == name)
    port = cache.settled()[0].port
    with Connection(port) as connection:
        connection.call("PutItem", {"TableName": TABLE, "Item": item(0)}, REGION)
    get, data = encode("GetItem", GET, REGION), item(0)["data"]["S"].encode()
    nodes = [node.pid for node in cluster.nodes]
    driven = {
        "GetItem at the node": (leader.port, nodes, [b"", get, b" 200 OK", http_answer(leader.port)]),
        "a hit, DAX protocol": (port, cache.pids(), [GREETING, DAX_GET, b"\x80", dax_answer(port, data)]),
        "a hit, plain endpoint": (port, cache.pids(), [b"", get, b"x-atoll-cache: hit", http_answer(port)]),
    }
    hit = dax_answer(port, data)
    with bare_server(hit, directory) as bare:
        driven["the sockets alone"] = (*bare, [b"", DAX_GET, b"\x80", hit])
        rounds = {name: [] for name in driven}
        for number in range(settings.rounds + 1):
            for name, target in driven.items():
                before = cache.counted("itemHits")
                result = repeat(program, *target, settings.seconds if number else 1)
                counted = cache.counted("itemHits") - before
                if counted != (result["requests"] if target[0] == port else 0):
                    raise BenchError(f"{name}: {counted} hits in {result['requests']} requests")
                # The first round warms up.
                if number:
                    rounds[name].append(result)
    return compared(rounds)


def compared(rounds):
    """Medians of each, and of its ratios to the first, round by round."""
    base = next(iter(rounds.values()))
    entries = []
    for name, results in rounds.items():
        entry = {"name": name, "rounds": results}
        for key in ("rate", "cpu", "p50", "p99"):
            entry[key] = median([one[key] for one in results])
            entry[f"{key}Ratio"] = median([one[key] / two[key] for one, two in zip(results, base)])
        entries.append(entry)
    return entries


# What goes on to the table

def overflow(settings, cache):
    """Writes more than the cache holds; what the primary has after each time its size."""
    primary = cache.settled()[0]
    count = settings.megabytes * 1_000_000 // ITEM_BYTES // BATCH * BATCH
    marks = []
    with Connection(primary.port, 30) as connection:
        for times in range(OVERFLOW + 1):
            for first in range(max(0, times - 1) * count, times * count, BATCH):
                puts = [{"PutRequest": {"Item": item(first + place)}} for place in range(BATCH)]
                answer = connection.call("BatchWriteItem", {"RequestItems": {TABLE: puts}}, REGION)
                if answer.get("UnprocessedItems"):
                    raise BenchError("a batch was not written whole")
            status = cache.status(primary)
            marks.append({"written": times * count, "pss": proportional_bytes(primary.pid)}
                         | {key: status[key] for key in ("items", "bytes", "bytesMax", "evicted")})
    return marks


def through(settings, cluster, cache, directory, name, operation, bodies, counter):
    """Requests at the gateway, and through the cache, whose `counter` must count them all."""
    script = write_script(directory / "through.lua", operation, bodies, REGION)
    pids = [node.pid for node in cluster.nodes] + [cluster.state["gatewayPid"]] + cache.pids()
    direct = Target(f"{operation} at the gateway", cluster.region_port(REGION), lambda: pids, script)
    cached = Target(name, cache.settled()[0].port, lambda: pids, script)
    for _ in range(settings.rounds):
        direct.rounds.append(run_once(settings, direct, settings.seconds))
        # wrk begins with the same items each time.
        cluster.atoll("dax", "flush")
        before = cache.counted("itemHits"), cache.counted(counter)
        cached.rounds.append(run_once(settings, cached, settings.seconds))
        if cache.counted("itemHits") > before[0] or cache.counted(counter) == before[1]:
            raise BenchError(f"{name}: the cache counts something else")
    return compared({target.name: target.rounds for target in (direct, cached)})


def without_primary(cluster, cache):
    """Seconds from kill -9 of the primary until a write through another node succeeds."""
    primary, *_, other = cache.settled()
    with Connection(other.port) as connection:
        def writes():
            try:
                connection.call("PutItem", {"TableName": TABLE, "Item": item(0)}, REGION)
            except (ServiceError, OSError):
                return False
            return True

        wait_until(writes, 30, "a write before the kill")
        os.kill(primary.pid, signal.SIGKILL)
        killed = time.monotonic()
        wait_until(writes, 30, "a write after the kill", pause=0.001)
        seconds = time.monotonic() - killed
    cluster.atoll("fault", "restart", primary.name)
    return seconds


def measure(settings, cluster, directory):
    cache = Cache(cluster)
    cluster.create_table(TABLE)
    settings.progress("hits")
    entries = hits(settings, cluster, cache, directory)
    settings.progress("more items than the cache holds")
    memory = overflow(settings, cache)
    settings.progress("misses and writes")
    # In turn, so that each has been evicted before it is asked for again.
    gets = [{"TableName": TABLE, "Key": {"pk": item(number)["pk"]}}
            for number in range(memory[-1]["written"])]
    puts = [{"TableName": TABLE, "Item": item(number)} for number in range(settings.keys)]
    entries += through(settings, cluster, cache, directory, "a miss", "GetItem", gets, "itemMisses")
    entries += through(settings, cluster, cache, directory, "a write-through", "PutItem", puts, "writes")
    settings.progress("kills of the primary")
    gaps = [without_primary(cluster, cache) for _ in range(settings.repetitions)]
    return entries, memory, gaps


def run(settings):
    start = time.monotonic()
    with tempfile.TemporaryDirectory(prefix="atoll-bench-") as name:
        directory = pathlib.Path(name)
        topology = directory / "cached.yaml"
        topology.write_text(TOPOLOGY.format(region=REGION, megabytes=settings.megabytes))
        with Cluster(settings, str(topology)) as cluster:
            entries, memory, gaps = measure(settings, cluster, directory)
    print(f"DAX: three nodes and three of the cache, driven at the leader and the primary; {CONNECTIONS} "
          f"connections, {settings.rounds} rounds of {settings.seconds} s, interleaved, medians; items of 1 KB.")
    print("CPU is per request: of all nodes, or of all of the cache; from the gateway on, of all together. "
          "Ratios are to the last line above that has 1.00.")
    print(table(["", "requests", "×", "CPU", "×", "p50", "p99"], [
        [one["name"], text(one["rate"], "/s", 0), text(one["rateRatio"], "", 2), text(one["cpu"], "µs"),
         text(one["cpuRatio"], "", 2), text(one["p50"], "ms", 2), text(one["p99"], "ms", 2)]
        for one in entries]))
    print(f"\nThe primary, which may hold {settings.megabytes} MB:")
    print(table(["items written", "held", "evicted", "counted", "pss"], [
        [text(one["written"], "", 0), text(one["items"], "", 0), text(one["evicted"], "", 0),
         text(one["bytes"] / 1e6, "MB"), text(one["pss"] / 1e6, "MB")] for one in memory]))
    print(f"\nFrom kill -9 of the primary until a write succeeds, {len(gaps)} times: "
          f"p50 {median(gaps) * 1e3:.0f} ms, max {max(gaps) * 1e3:.0f} ms")
    targets = Targets()
    for one in entries[1:3]:
        targets.at_most(f"{one['name']}: CPU, × GetItem at the node", one["cpuRatio"], 0.5, "", 2)
    node, hit, _, bare = (one["cpu"] for one in entries[:4])
    targets.at_most("a hit, DAX protocol: the same without the sockets' share", (hit - bare) / (node - bare), 0.5, "", 2)
    targets.at_most("memory that a full cache has taken, × its limit",
                    (memory[-1]["pss"] - memory[0]["pss"]) / memory[-1]["bytesMax"], 2, "", 2)
    targets.below("without a primary after kill -9, p50", median(gaps), 1, "s", 3)
    return {"entries": entries, "memory": memory, "withoutPrimary": gaps}, targets, time.monotonic() - start

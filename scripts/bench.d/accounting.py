"""What counting and throttling cost a request, by callgrind; and the memory of many keys."""
import contextlib
import itertools
import pathlib
import re
import statistics
import subprocess
import tempfile
import time
import types

from client import Connection, ServiceError, item_of_size
from cluster import BenchError, die_with_parent, proportional_bytes, table_definition, wait_until
from figures import Targets, table, text
from instructions import REGION, CountedNode

TOPOLOGY = f"name: counted\nregions:\n  - name: {REGION}\n    nodes: 1\nreplication-factor: 1\n"
NODE = f"{REGION}-a"
# The last commit that counts nothing but the heat of partitions.
BEFORE = "004dafe8"
KEYS = 500


class Collector:
    """Asks a node what it has counted, as the supervisor does."""

    def __init__(self, connection):
        self.connection, self.mark = connection, ""

    def ask(self, with_keys):
        answer = self.connection.get(f"/_atoll/usage?keys={int(with_keys)}{self.mark}")
        if answer["pages"]:
            self.mark = f"&boot={answer['boot']}&through={answer['pages'][-1]['number']}"
        return answer["pages"]


def indexed_definition():
    """A table with a global index that has the keys and one more attribute."""
    definition = table_definition("indexed")
    definition["AttributeDefinitions"].append({"AttributeName": "group", "AttributeType": "S"})
    definition["GlobalSecondaryIndexes"] = [{
        "IndexName": "by-group", "KeySchema": [{"AttributeName": "group", "KeyType": "HASH"}],
        "Projection": {"ProjectionType": "INCLUDE", "NonKeyAttributes": ["turn"]}}]
    return definition


def serve(connection):
    def succeeds(operation, body):
        try:
            connection.call(operation, body, REGION)
        except ServiceError as error:
            return error.name == "ResourceInUseException"
        return True

    for definition, body in [(table_definition("counted"), put), (indexed_definition(), indexed)]:
        wait_until(lambda: succeeds("CreateTable", definition), 60, "the table", 0.2)
        wait_until(lambda: succeeds("PutItem", body(0)), 60, "the table serves", 0.2)


def put(number):
    return {"TableName": "counted", "Item": item_of_size(1024, pk=f"key-{number % KEYS}")}


def indexed(number):
    """It changes its entry each time."""
    return {"TableName": "indexed", "Item": item_of_size(
        1024, pk=f"key-{number % KEYS}", group=f"group-{number % 50}", turn=str(number))}


def get(number):
    return {"TableName": "counted", "Key": {"pk": {"S": f"key-{number % KEYS}"}},
            "ConsistentRead": True}


REQUESTS = {
    "GetItem": ("GetItem", get), "PutItem": ("PutItem", put),
    "PutItem, an index": ("PutItem", indexed)}


class Subject:
    """One binary at one capacity, beneath valgrind: too slow there to meet a limit."""

    def __init__(self, binary, capacity, port_offset, stack):
        directory = pathlib.Path(
            stack.enter_context(tempfile.TemporaryDirectory(prefix="atoll-bench-")))
        (directory / "topology.yaml").write_text(
            TOPOLOGY + f"capacity: {capacity or 'off'}\n")
        self.node = CountedNode(
            NODE, types.SimpleNamespace(binary=binary, port_offset=port_offset), directory)
        stack.callback(self.node.close)
        self.connection = self.node.connection()
        self.collector, self.numbers = Collector(self.connection), itertools.count(1)
        serve(self.connection)
        for name in REQUESTS:
            self.send(name, KEYS)
        self.idle = 0
        self.idle = statistics.median(self.rate() for _ in range(3))

    def send(self, name, count):
        operation, body = REQUESTS[name]
        for number in itertools.islice(self.numbers, count):
            self.connection.call(operation, body(number), REGION)

    def spent(self, work):
        """Instructions beyond those of an idle node, and the seconds from count to count."""
        self.node.dump()
        start = time.monotonic()
        list(self.node.dumps())
        work()
        self.node.dump()
        seconds = time.monotonic() - start
        counts = b"".join(path.read_bytes() for path in self.node.dumps())
        total = sum(map(int, re.findall(rb"^totals: (\d+)", counts, re.M)))
        return total - self.idle * seconds, seconds

    def rate(self):
        instructions, seconds = self.spent(lambda: time.sleep(1))
        return instructions / seconds

    def request(self, name, count):
        return self.spent(lambda: self.send(name, count))[0] / count

    def question(self, with_keys):
        """What the supervisor's question costs when all keys were read since the last."""
        self.collector.ask(True)
        self.send("GetItem", KEYS)
        return self.spent(lambda: self.collector.ask(with_keys))[0]


def built_baseline():
    script = pathlib.Path(__file__).parents[1] / "earlier"
    built = subprocess.run([script, "--optimised", BEFORE], stdout=subprocess.PIPE, text=True)
    if built.returncode:
        raise BenchError("there is no binary to compare with; name one: --baseline FILE")
    return built.stdout.strip()


def costs(settings):
    """By request and way, the instructions of each round; and those of questions."""
    ways = {"before": (settings.baseline or built_baseline(), None), "off": (settings.binary, None),
            "real": (settings.binary, "real")}
    rounds = {name: {way: [] for way in ways} for name in REQUESTS}
    with contextlib.ExitStack() as stack:
        settings.progress("accounting: three nodes start beneath valgrind")
        subjects = {
            way: Subject(binary, capacity, settings.port_offset + 10 * place, stack)
            for place, (way, (binary, capacity)) in enumerate(ways.items())}
        for name, (way, subject) in itertools.product(REQUESTS, subjects.items()):
            settings.progress(f"accounting: {name}, {way}")
            rounds[name][way] = [
                subject.request(name, settings.requests) for _ in range(settings.rounds)]
        return rounds, [subjects["off"].question(with_keys) for with_keys in (False, True)]


def memory(settings):
    """By how much a node grows while so many keys are read and nobody takes them."""
    settings.progress("accounting: memory of keys")
    with tempfile.TemporaryDirectory(prefix="atoll-bench-") as name:
        directory = pathlib.Path(name)
        (directory / "topology.yaml").write_text(TOPOLOGY)
        with open(directory / "log", "w") as log:
            process = subprocess.Popen([
                settings.binary, "node", "--topology", directory / "topology.yaml", "--node", NODE,
                "--data", directory / NODE, "--bootstrap", "--port-offset",
                str(settings.port_offset)], stdout=log, stderr=log, preexec_fn=die_with_parent)
        try:
            port = wait_until(lambda: re.search(
                r"requests on 127\.0\.0\.1:(\d+)", (directory / "log").read_text()), 60, "the node")
            connection = Connection(int(port[1]), 60)
            serve(connection)
            collector = Collector(connection)

            def read(start):
                keys = [{"pk": {"S": f"absent-{number:09}"}} for number in range(start, start + 100)]
                connection.call("BatchGetItem", {"RequestItems": {"counted": {"Keys": keys}}}, REGION)

            for _ in range(100):
                read(0)
            collector.ask(True)
            before, grown = proportional_bytes(process.pid), {}
            for count in (10_000, settings.items):
                for start in range(0, count, 100):
                    read(start)
                grown[count] = proportional_bytes(process.pid) - before
                [ranking] = collector.ask(True)[-1]["rankings"]
                if count == 10_000 and ranking["keyCount"] != count:
                    raise BenchError(f"of {count} keys {ranking['keyCount']} were tracked")
            return grown
        finally:
            process.terminate()
            process.wait(60)


def span(rounds):
    return f"{text(min(rounds), digits=0)} to {text(max(rounds), digits=0)}"


def run(settings):
    start = time.monotonic()
    rounds, questions = costs(settings)
    grown = memory(settings)
    verdict, rows = Targets(), []
    for (name, ways), way in itertools.product(rounds.items(), ["off", "real"]):
        before, now = ways["before"], ways[way]
        # The store is written by the clock; that round and the next cost a tenth more or so.
        more = 100 * (min(now) / min(before) - 1)
        rows.append([name, way, span(before), span(now), f"{more:.1f} %"])
        verdict.at_most(f"accounting of a {name}, capacity {way}", more, 2, "%")
    print(f"Instructions of one node, one request at a time, {KEYS} items of 1 KB in turn.\n"
          "The cheapest rounds are compared.")
    print(table(["a request", "capacity", "before", "now", "more"], rows))
    read = min(rounds["GetItem"]["off"])
    print(f"  The supervisor's question, once a second, costs as much as {questions[0] / read:.0f} "
          f"GetItems; with the keys, every tenth time, as {questions[1] / read:.0f}.")
    for count, size in grown.items():
        verdict.at_most(f"memory while {count:,} keys are counted", size / 1e6, 16, "MB")
    return {"instructions": rounds, "questions": questions, "bytes": grown}, verdict, (
        time.monotonic() - start)

"""Real clusters for SDK tests: processes, sockets and disks, on ports of their own."""
import ctypes
import functools
import gc
import json
import os
import pathlib
import select
import shutil
import signal
import socket
import subprocess
import tempfile
import time
import urllib.request
import uuid

import boto3
import pytest
from botocore.config import Config
from botocore.exceptions import ClientError
from sweeps import SEED

pytest_plugins = ["clocks", "timing"]

# The models that botocore loads are millions of objects, which each collection would walk.
gc.set_threshold(50_000)

ROOT = pathlib.Path(__file__).resolve().parents[2]
# Another build can be tested by naming it, such as one with a sanitizer.
BINARY = pathlib.Path(os.environ.get("ATOLL_BINARY", ROOT / ".build" / "release" / "atoll"))
# Other tests run these under `atoll explore`.
collect_ignore = ["adapters", "corpus"]
# The commands that inject faults, or that restart nodes or move their data.
DISRUPTIVE = {"fault", "node", "cluster", "snapshot"}
RETRIES_UNDER_FAULTS = 8
MARKS = {
    "quick": "also runs in the quick tier",
    "release": "runs in the release tier, and not in CI",
    "ci": "runs in CI although its file is marked for the release tier",
    "computes": "needs neither ports nor prompt scheduling, so CI runs it in the background",
    "real_time": "runs its experiments on the real clock, and not on the skipping one",
    "dynamic": "needs the dynamically linked binary, as LD_PRELOAD does",
}
# These folders have the longest files, which would run alone if they started last.
FIRST_FOLDERS = ("run_sets", "applications", "experiments", "durability")


def pytest_configure(config):
    for name, meaning in MARKS.items():
        config.addinivalue_line("markers", f"{name}: {meaning}")


def pytest_report_header():
    return f"ATOLL_TEST_SEED={SEED}"


def pytest_collection_modifyitems(items):
    ranks = {name: rank for rank, name in enumerate(FIRST_FOLDERS)}
    items.sort(key=lambda item: ranks.get(item.path.parent.name, len(ranks)))


def wait_until(condition, seconds=30, what="the condition"):
    """Polls until `condition()` is truthy and returns its value."""
    deadline = time.monotonic() + seconds
    pause = 0.01
    while True:
        value = condition()
        if value:
            return value
        if time.monotonic() > deadline:
            raise AssertionError(f"{what} did not come true within {seconds} s")
        # The poll interval of a condition, not a wait for time to pass.
        select_pause(pause)
        pause = min(pause * 1.5, 0.25)


def select_pause(seconds):
    select.select([], [], [], seconds)


def unique(name):
    return f"{name}-{uuid.uuid4().hex[:8]}"


def port_offset():
    """An offset at which the ports of a default cluster are free; all below the ephemeral ones."""
    used = [8000, 8001, 8002, 8003, 8050, 8053, 8090, *range(8100, 8110), *range(8200, 8210),
            *range(8300, 8304), *range(8312, 8316)]
    # Tests run side by side: each worker has offsets of its own, since free ports are not yet taken.
    workers = int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", 1))
    worker = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
    own = range(worker, 40, workers)
    first = os.getpid() % len(own)
    for slot in [*own[first:], *own[:first]]:
        # Beside the multiples of 500, which `atoll run` takes whenever they are free.
        offset = 1030 + slot * 500
        if all(is_free(port + offset) for port in used):
            return offset
    raise AssertionError("no free ports")


def is_free(port):
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("127.0.0.1", port))
            return True
        except OSError:
            return False


def process_state(pid):
    """The letter of /proc: R, S, T (stopped), Z (zombie); None when there is no such process."""
    try:
        stat = pathlib.Path(f"/proc/{pid}/stat").read_text()
    except (FileNotFoundError, ProcessLookupError):
        return None
    return stat.rsplit(")", 1)[1].split()[0]


def is_running(pid):
    return process_state(pid) not in (None, "Z", "X")


def regions_text(*regions, nodes=1, **settings):
    """A topology as YAML; each region has as many nodes as replicas."""
    lines = ["name: made-for-a-test", "regions:"]
    lines += [f"  - {{name: {region}, nodes: {nodes}}}" for region in regions]
    lines.append(f"replication-factor: {nodes}")
    lines += [f"{key.replace('_', '-')}: {value}" for key, value in settings.items()]
    return "\n".join(lines) + "\n"


def end_with_parent():
    """Asks the kernel to stop this process when the tests are killed (Linux: PR_SET_PDEATHSIG)."""
    ctypes.CDLL(None).prctl(1, signal.SIGTERM)
    # A shell that runs the tests in the background has them ignore Ctrl-C, and nohup a hang-up.
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    signal.signal(signal.SIGHUP, signal.SIG_DFL)


class Cluster:
    """A cluster started by `atoll up`; ends with the test, and leaves no process behind."""

    # What `atoll up` is, and is always told; commands are those of BINARY.
    binary = BINARY
    options = ()
    # Whether clients retry by default. On a healthy cluster, a single 500 must fail the test.
    expects_errors = False
    # Whether Atoll treats the cluster as temporary, and so does not sync it.
    is_temporary = False
    # Whether the cluster has no added lag and no throttling, unless its topology sets them.
    is_instant = True

    def __init__(self, topology="three-regions", text=None, binary=BINARY, options=(), is_instant=True):
        self.binary, self.options, self.is_instant = binary, options, is_instant
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="atoll-test-"))
        self.offset = port_offset()
        self.environment = dict(os.environ, ATOLL_HOME=str(ROOT), NO_COLOR="1")
        self.environment.pop("ATOLL_DIR", None)
        if self.is_temporary:
            self.environment["ATOLL_SCRATCH"] = str(self.directory)
        if text is not None:
            topology = str(self.directory / "topology.yaml")
            pathlib.Path(topology).write_text(text)
        self.topology = topology
        self.log = open(self.directory / "up.log", "a+")
        self.process = None
        self.clients = {}
        self.start()

    def start(self, *options):
        """Runs `atoll up` and returns once it serves."""
        self.log_start = self.log.seek(0, os.SEEK_END)
        self.process = self.spawn_up(*options)
        try:
            wait_until(self.is_up, 60, "the cluster's start")
        except AssertionError as error:
            self.stop()
            raise AssertionError(f"{error}\n{self.output()}\n{self.node_logs()}") from None

    def spawn_up(self, *options, **redirections):
        """`atoll up` in a session of its own, so that signals can go to its whole group."""
        command = [self.binary, "up", self.topology, "--port-offset", str(self.offset)]
        command += [*self.options, *options]
        if self.is_instant and self.binary == BINARY:
            command.append("--instant")
        redirections = redirections or {"stdout": self.log, "stderr": subprocess.STDOUT}
        return subprocess.Popen(
            command, cwd=self.directory, env=self.environment, stdin=subprocess.DEVNULL,
            start_new_session=True, preexec_fn=end_with_parent, **redirections,
        )

    def is_up(self):
        if self.process.poll() is not None:
            raise AssertionError("atoll up ended")
        # The last words of its greeting, which comes line by line.
        return "Ctrl-C stops it" in self.output() and self.state["phase"] != "starting"

    def output(self):
        """What the latest `atoll up` has printed."""
        return (self.directory / "up.log").read_bytes()[self.log_start:].decode()

    def node_logs(self):
        logs = []
        found = [*self.directory.glob(".atoll/*/*.log"), *self.directory.glob(".atoll/*/nodes/*/*.log")]
        for path in sorted(found):
            text = path.read_text(errors="replace") if path.is_file() else ""
            logs.append(f"--- {path.name} of {path.parent.name}\n{text[-1500:]}")
        return "\n".join(logs)

    def expect_errors(self):
        """Lets clients retry from now on, including those that exist already.

        `stop` and the commands in DISRUPTIVE call this. Call it before any other fault.
        """
        self.expects_errors = True

    def stop(self, number=signal.SIGTERM):
        self.expect_errors()
        if self.process and self.process.poll() is None:
            self.process.send_signal(number)
            try:
                self.process.wait(30)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()

    def close(self):
        self.stop()
        self.log.close()
        shutil.rmtree(self.directory, ignore_errors=True)

    # Commands

    def atoll(self, *arguments, check=True, timeout=120):
        if arguments and arguments[0] in DISRUPTIVE:
            self.expect_errors()
        done = subprocess.run(
            [BINARY, *map(str, arguments)], cwd=self.directory, env=self.environment,
            capture_output=True, text=True, timeout=timeout,
        )
        if check and done.returncode != 0:
            raise AssertionError(
                f"atoll {' '.join(map(str, arguments))} gave {done.returncode}:\n"
                f"{done.stdout}{done.stderr}\n{self.node_logs()}"
            )
        return done

    def json(self, *arguments, **options):
        return json.loads(self.atoll(*arguments, "--json", **options).stdout)

    def fault(self, *arguments, **options):
        """Injects a fault and returns its report, whose every measurement must be as expected."""
        report = self.json("fault", *arguments, **options)
        assert report["measurements"] and all(m["ok"] for m in report["measurements"]), report
        return report

    def heal(self, fault=None):
        """Heals, and does not wait for the outage's result."""
        return self.json("heal", fault["id"] if fault else "--all", "--wait", "0s")

    def converged(self, table, wait="60s"):
        """Waits until all regions hold the same; the report."""
        report = self.json("diff", table, "--wait", wait)
        assert report["equal"] and report["drained"], report
        return report

    # What runs

    @property
    def cluster_directory(self):
        directories = list(self.directory.glob(".atoll/*/cluster.json"))
        assert len(directories) == 1, directories
        return directories[0].parent

    def show_state(self, place, state):
        """Makes commands read another state file, because the supervisor restores its own."""
        view = place / state["name"]
        view.mkdir(parents=True)
        state = state | {"directory": str(view), "owner": None}
        (view / "cluster.json").write_text(json.dumps(state))
        for path in self.cluster_directory.iterdir():
            if path.name != "cluster.json":
                (view / path.name).symlink_to(path)
        self.environment["ATOLL_DIR"] = str(place)

    def data(self, node):
        return self.cluster_directory / "nodes" / node / "data"

    @property
    def state(self):
        return json.loads((self.cluster_directory / "cluster.json").read_text())

    def nodes(self, region=None):
        """Names, ports and process ids of the nodes, in the topology's order."""
        return [n for n in self.state["nodes"] if region is None or n["region"] == region]

    def node(self, name):
        return next(node for node in self.state["nodes"] if node["name"] == name)

    def processes(self):
        """The process ids of supervisor, gateway, nodes and DAX nodes."""
        state = self.state
        found = [state["pid"], state["gatewayPid"], *(node["pid"] for node in state["nodes"])]
        found += [node["pid"] for cache in state.get("dax", []) for node in cache["nodes"]]
        return [pid for pid in found if pid]

    def reports(self):
        """What each node says of itself, by name; None for one that does not answer."""
        regions = self.json("status")["regions"]
        return {node["name"]: node["report"] for region in regions for node in region["nodes"]}

    def partitions(self, table, region):
        """Per partition, the reports of the nodes that hold it: {id: {node: report}}."""
        found = {}
        for name, report in self.reports().items():
            if report is None or report["region"] != region:
                continue
            for entry in report["tables"]:
                for partition in entry["partitions"] if entry["name"] == table else []:
                    found.setdefault(partition["id"], {})[name] = partition
        return found

    def leaders(self, table, region):
        """The leader of each partition as it sees itself: {id: node}."""
        return {
            id: name for id, reports in self.partitions(table, region).items()
            for name, partition in reports.items() if partition["role"] == "leader"
        }

    def control(self, node, path, body=None):
        """A node's own control endpoint."""
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(
            f"http://127.0.0.1:{self.node(node)['port']}/_atoll/{path}", data,
            {"x-atoll-control": "1"},
        )
        with urllib.request.urlopen(request, timeout=10) as answer:
            return json.load(answer)

    def metrics(self):
        """What Prometheus is told."""
        with urllib.request.urlopen(f"http://127.0.0.1:{8090 + self.offset}/metrics") as answer:
            return answer.read().decode()

    def cross(self, source="us-east-1", target="eu-west-1"):
        """Returns when messages went there and back between two regions, and back and there.

        What was ready to be sent before, and is not held up, has arrived by then.
        """
        for one, other in ((source, target), (target, source)):
            trips, lost = self.probe(f"{one}-a", f"{other}-a", 20)
            assert len(trips) == 20 and lost == 0

    def probe(self, source, target, count=3):
        """Round trips between two nodes in milliseconds, and how many probes were lost."""
        answer = self.control(source, "probe", {"to": target, "count": count})
        return [trip / 1000 for trip in answer["roundTripsUs"]], answer["lost"]

    # Clients

    @property
    def endpoint(self):
        return f"http://127.0.0.1:{8000 + self.offset}"

    def region_port(self, region):
        return next(r["port"] for r in self.state["regions"] if r["name"] == region)

    def node_endpoint(self, node):
        return f"http://127.0.0.1:{self.node(node)['port']}"

    def client(self, region, endpoint=None, retries=None, timeout=10, service="dynamodb"):
        """Returns the same client for the same arguments. By default it does not retry."""
        key = (region, endpoint, retries, timeout, service)
        if key not in self.clients:
            attempts = 1 + (RETRIES_UNDER_FAULTS if retries is None else retries)
            self.clients[key] = boto3.client(
                service, region_name=region, endpoint_url=endpoint or self.endpoint,
                aws_access_key_id="local", aws_secret_access_key="local",
                config=Config(
                    retries={"total_max_attempts": attempts, "mode": "standard"},
                    read_timeout=timeout, connect_timeout=timeout, max_pool_connections=50,
                ),
            )
            if retries is None:
                self.retry_only_under_faults(self.clients[key])
        return self.clients[key]

    def resource(self, region):
        resource = boto3.resource(
            "dynamodb", region_name=region, endpoint_url=self.endpoint,
            aws_access_key_id="local", aws_secret_access_key="local",
        )
        self.retry_only_under_faults(resource.meta.client)
        return resource

    def retry_only_under_faults(self, client):
        # botocore follows the first handler that returns a value. False means no retry.
        event = f"needs-retry.{client.meta.service_model.service_id.hyphenize()}"
        client.meta.events.register_first(event, lambda **_: None if self.expects_errors else False)

    def client_environment(self, region="us-east-1", **more):
        """The environment in which any AWS client finds this cluster, and no other setting."""
        kept = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        nothing = str(self.directory / "no-such-file")
        return {
            **kept, "AWS_ENDPOINT_URL_DYNAMODB": self.endpoint, "AWS_REGION": region,
            "AWS_DEFAULT_REGION": region, "AWS_ACCESS_KEY_ID": "local",
            "AWS_SECRET_ACCESS_KEY": "local", "AWS_EC2_METADATA_DISABLED": "true",
            "AWS_CONFIG_FILE": nothing, "AWS_SHARED_CREDENTIALS_FILE": nothing, **more,
        }

    # DAX

    def dax(self):
        """The DAX clusters, with their nodes and what each says of itself."""
        with urllib.request.urlopen(f"http://127.0.0.1:{8090 + self.offset}/v1/dax") as answer:
            return json.load(answer)["clusters"]

    def dax_port(self, region="us-east-1", name="cache"):
        return next(c["port"] for c in self.state["dax"] if (c["region"], c["name"]) == (region, name))

    def dax_url(self, region="us-east-1", name="cache"):
        return f"dax://127.0.0.1:{self.dax_port(region, name)}"

    def dax_endpoint(self, region="us-east-1", name="cache"):
        return f"http://127.0.0.1:{self.dax_port(region, name)}"

    def cached(self, region="us-east-1", name="cache", **options):
        """A plain client that goes through a DAX cluster, to any of its nodes."""
        return self.client(region, self.dax_endpoint(region, name), **options)

    # Tables

    def create_table(self, name, region="us-east-1", sort=False, regions=()):
        client = self.client(region)
        keys = [{"AttributeName": "pk", "KeyType": "HASH"}]
        attributes = [{"AttributeName": "pk", "AttributeType": "S"}]
        if sort:
            keys.append({"AttributeName": "sk", "KeyType": "RANGE"})
            attributes.append({"AttributeName": "sk", "AttributeType": "S"})
        client.create_table(
            TableName=name, KeySchema=keys, AttributeDefinitions=attributes,
            BillingMode="PAY_PER_REQUEST",
        )
        wait_until(lambda: self.status(name, region) == "ACTIVE", 20, f"{name} being active")
        for other in regions:
            self.add_replica(name, region, other)
        # Those that joined earlier hear of the last one a little later than the region that asked.
        for other in regions:
            wait_until(lambda: self.status(name, other) == "ACTIVE", 20, f"{name} in {other}")
        return client

    def describe(self, name, region):
        return self.client(region).describe_table(TableName=name)["Table"]

    def status(self, name, region):
        return self.describe(name, region)["TableStatus"]

    def replicas(self, name, region):
        """The statuses of a table's replicas by region; empty for a table of one region."""
        table = self.describe(name, region)
        replicas = {
            replica["RegionName"]: replica["ReplicaStatus"] for replica in table.get("Replicas", [])
        }
        # The region that answers is not among them: there the table's own status tells.
        own = "ACTIVE" if table["TableStatus"] == "UPDATING" else table["TableStatus"]
        return {region: own, **replicas} if replicas else {}

    def add_replica(self, name, region, other):
        self.client(region).update_table(
            TableName=name, ReplicaUpdates=[{"Create": {"RegionName": other}}]
        )
        self.wait_for_replica(name, region, other)

    def wait_for_replica(self, name, region, other, seconds=60):
        """Until both regions call the replica active."""
        def is_active():
            return self.replicas(name, region).get(other) == "ACTIVE" \
                and self.status(name, region) == "ACTIVE"

        wait_until(is_active, seconds, f"the replica in {other}")
        wait_until(
            lambda: self.replicas(name, other).get(other) == "ACTIVE", seconds,
            f"{other} knowing that it is active")

    # Items

    def get(self, table, region, key, consistent=True):
        """An item as plain values, or None; `key` is the partition key."""
        answer = self.client(region).get_item(
            TableName=table, Key={"pk": {"S": key}}, ConsistentRead=consistent)
        return plain(answer["Item"]) if "Item" in answer else None

    def put(self, table, region, key, /, **values):
        self.client(region).put_item(TableName=table, Item=typed({"pk": key, **values}))

    def wait_for_item(self, table, region, key, expected, seconds=20):
        """Until a region holds exactly this item, None for its absence."""
        if expected is not None:
            expected = {"pk": key, **expected}
        wait_until(
            lambda: self.get(table, region, key) == expected, seconds,
            f"{key} being {expected} in {region}")

    def items(self, table, region):
        """Every item of a table by partition key, strongly consistent."""
        pages = self.client(region).get_paginator("scan").paginate(
            TableName=table, ConsistentRead=True)
        return {item["pk"]["S"]: plain(item) for page in pages for item in page["Items"]}

    def backlog(self, table, source=None):
        """The changes of a table that have not arrived everywhere."""
        lag = self.json("lag")["lag"]
        routes = {
            (e["source"], e["destination"]): e["backlogChanges"] for e in lag
            if e["table"] == table and source in (None, e["source"])
        }
        return routes

    def conflicts(self, table, limit=40_000):
        """The ledger's entries of one table, the latest first."""
        def whole():
            """Nothing where a region's ledger could not be read: a leader may just change."""
            report = self.json("conflicts", "--limit", limit)
            return report if not report["silent"] else None

        report = wait_until(whole, 20, "every region's ledger")
        assert report["total"] < limit, "the ledger holds more than one call shows"
        return [entry for entry in report["conflicts"] if entry["table"] == table]


def error_of(call, *arguments, **options):
    """Name and message of the service's error that a call must end with."""
    with pytest.raises(ClientError) as caught:
        call(*arguments, **options)
    error = caught.value.response["Error"]
    return error["Code"], error["Message"]


def typed(values):
    """Strings and whole numbers as attribute values."""
    return {
        name: {"N": str(value)} if isinstance(value, int) else {"S": value}
        for name, value in values.items()
    }


def plain(item):
    """The reverse of `typed`; other types stay as the SDK has them."""
    return {
        name: int(value["N"]) if "N" in value and value["N"].isdigit()
        else next(iter(value.values()))
        for name, value in item.items()
    }


@functools.cache
def one_way_delays(topology="three-regions"):
    """Milliseconds from region to region, as `atoll topology show` tells them."""
    done = subprocess.run(
        [BINARY, "topology", "show", topology, "--json"], check=True, capture_output=True,
        text=True, env=dict(os.environ, ATOLL_HOME=str(ROOT)),
    )
    links = json.loads(done.stdout)["links"]
    return {(link["from"], link["to"]): link["latencyNs"] / 1e6 for link in links}


@pytest.fixture
def cluster_factory():
    """Makes clusters that end with the test."""
    clusters = []

    def make(*arguments, **options):
        cluster = Cluster(*arguments, **options)
        clusters.append(cluster)
        return cluster

    make.clusters = clusters
    yield make
    for cluster in clusters:
        cluster.close()


class TemporaryCluster(Cluster):
    is_temporary = True


@pytest.fixture(scope="module")
def three_regions():
    """One default cluster for the tests of a module, which use tables of their own."""
    cluster = TemporaryCluster()
    yield cluster
    cluster.close()


@pytest.fixture
def healthy(three_regions):
    """The module's cluster without faults, before the test and after it."""
    assert three_regions.json("faults")["faults"] == []
    yield three_regions
    assert three_regions.heal()["left"] == []


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    """A failed test shows what its clusters said."""
    report = (yield).get_result()
    if not report.failed:
        return
    values = list(getattr(item, "funcargs", {}).values())
    clusters = [value for value in values if isinstance(value, Cluster)]
    for value in values:
        clusters += getattr(value, "clusters", []) if callable(value) else []
    for cluster in dict.fromkeys(clusters):
        if cluster.directory.exists():
            report.sections.append(("atoll up", cluster.output()[-4000:]))
            report.sections.append(("node logs", cluster.node_logs()[-12000:]))

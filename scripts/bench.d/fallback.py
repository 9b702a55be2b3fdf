"""Time without service of real clients when their region fails: as they come, through the global
endpoint, and by the recipes of docs/recipes."""
import contextlib
import os
import pathlib
import signal
import subprocess
import tempfile
import threading
import time

from cluster import HOME, BenchError, Cluster, wait_until
from figures import Targets, median, table, text

DRIVERS = pathlib.Path(__file__).resolve().parent / "recipes"
PYTHON = HOME / ".venv" / "bin" / "python"
TABLE = "fallback"
WAYS = ["default", "global endpoint", "recipe"]
# Seconds between two writes; the CLI takes a processor for each.
PAUSES = {"boto3": 0.05, "Go": 0.05, "CLI": 0.5}
REST = 30
TOPOLOGY = """
regions: [us-east-1, eu-west-1]
network: {{latency: aws}}
global-endpoint: {{policy: failover, interval: {interval}s, threshold: 3, ttl: {interval}s}}
"""


def commands(directory):
    """What starts each client; that of Go is compiled into `directory`."""
    # Debian's Go libraries are sources below one GOPATH, without modules.
    environment = dict(
        os.environ, GO111MODULE="off", GOPATH="/usr/share/gocode", GOFLAGS="", CGO_ENABLED="0")
    subprocess.run(
        ["go", "build", "-o", directory / "driver", "."], cwd=DRIVERS, env=environment, check=True)
    driver = [PYTHON, DRIVERS / "driver.py"]
    return {"boto3": [*driver, "boto3"], "Go": [directory / "driver"], "CLI": [*driver, "cli"]}


class Client(contextlib.AbstractContextManager):
    """A process that puts items: by its recipe if there is a `rest`, else with default settings."""

    def __init__(self, command, port, rest=None):
        self.memory = tempfile.TemporaryDirectory()
        kept = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        self.process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
            start_new_session=True, env=dict(
                kept, AWS_ENDPOINT_URL_DYNAMODB=f"http://127.0.0.1:{port}", AWS_REGION="us-east-1",
                AWS_DEFAULT_REGION="us-east-1", AWS_ACCESS_KEY_ID="local",
                AWS_SECRET_ACCESS_KEY="local", AWS_CONFIG_FILE=os.devnull,
                PATH=f"{PYTHON.parent}:{os.environ['PATH']}", FAILOVER_MEMORY=self.memory.name,
                FAILOVER_REST=str(rest or "")))

    def put(self, table, key, kind="repeatable"):
        """ok, unknown or failed; nothing once the process has ended."""
        print(kind, table, key, file=self.process.stdin, flush=True)
        return self.process.stdout.readline().strip()

    def __exit__(self, *_):
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        self.memory.cleanup()


def follow(client, key, pause, successes):
    """Writes one item again and again, and notes when that has succeeded."""
    with contextlib.suppress(BrokenPipeError):
        while outcome := client.put(TABLE, key):
            if outcome == "ok":
                successes.append(time.monotonic())
            time.sleep(pause)


def waits(successes, begin, end):
    """By how much the pauses between two successes were longer than they had been before."""
    before = [moment for moment in successes if moment < begin]
    usual = median([later - earlier for earlier, later in zip(before, before[1:])])
    moments = [before[-1], *(moment for moment in successes if begin <= moment < end), end]
    gaps = [max(0, later - earlier - usual) for earlier, later in zip(moments, moments[1:])]
    # Less than half a second is the noise of a machine that nine clients share.
    return {"longest": max(gaps), "sum": sum(gap for gap in gaps if gap > 0.5),
            "isOver": gaps[-1] < max(gaps) or gaps[-1] < 0.5}


def outage(settings, topology, programs, shape):
    """All clients meet one outage together."""
    with Cluster(settings, str(topology)) as cluster, contextlib.ExitStack() as stack:
        cluster.create_table(TABLE, regions=["eu-west-1"])
        ports = [cluster.gateway_port, cluster.state["globalPort"], cluster.gateway_port]
        successes = {}
        for name, command in programs.items():
            for way, port, rest in zip(WAYS, ports, [None, None, REST]):
                client = stack.enter_context(Client(command, port, rest))
                moments = successes[name, way] = []
                arguments = (client, f"item-{len(successes)}", PAUSES[name], moments)
                threading.Thread(target=follow, args=arguments, daemon=True).start()
        wait_until(lambda: min(map(len, successes.values())) >= 5, 120, "all clients writing", 0.1)
        begin = time.monotonic()
        cluster.atoll("fault", "region-down", "us-east-1", "--shape", shape)
        time.sleep(max(0, begin + settings.seconds - time.monotonic()))
        return {key: waits(moments, begin, time.monotonic()) for key, moments in successes.items()}


def cell(result):
    if not result["isOver"]:
        return "never served"
    return f"{text(result['longest'], 's')} ({text(max(result['sum'], result['longest']), 's')})"


def run(settings):
    start = time.monotonic()
    if not PYTHON.exists():
        raise BenchError("the clients are those of the tests: scripts/prepare test")
    results = {}
    with tempfile.TemporaryDirectory() as directory:
        topology = pathlib.Path(directory) / "fallback.yaml"
        topology.write_text(TOPOLOGY.format(interval=settings.interval))
        programs = commands(topology.parent)
        for shape in ("silent", "dead"):
            settings.progress(f"us-east-1 is {shape} for {settings.seconds} s")
            for (name, way), result in outage(settings, topology, programs, shape).items():
                results.setdefault(f"{name}, {shape}", {})[way] = result
    print(f"Time without service in {settings.seconds} s of an outage: the longest wait (all waits). "
          f"Global endpoint: 3 checks {settings.interval} s apart, time to live {settings.interval} s.")
    print(table(
        ["client, region", *WAYS],
        [[row, *(cell(ways[way]) for way in WAYS)] for row, ways in sorted(results.items())]))
    targets = Targets()
    worst = max(ways["recipe"]["longest"] for ways in results.values())
    targets.below("longest wait of a recipe when its region fails", worst, 3, "s")
    return results, targets, time.monotonic() - start

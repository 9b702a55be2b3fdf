"""What every process of a cluster uses, sampled while it runs."""
import collections
import contextlib
import os
import threading
import time
import traceback

from client import Connection, ServiceError

# A process to look at: its files below `path`, and the port at which it tells about itself.
Process = collections.namedtuple("Process", ["name", "pid", "path", "port"], defaults=[None, None])

# `memory` is what the process has for itself, `kept` is that without the caches of its database:
# they fill up to their limits for a quarter of an hour, and would hide what only grows. So would
# the supervisor's film, which fills up for an hour, its index of the ledgers' conflicts, and
# CloudWatch's metrics, which fill up for a day.
# Likewise `disk` is all its files, and `stored` is that without the journal's garbage and spare files.
Sample = collections.namedtuple(
    "Sample", ["at", "memory", "kept", "descriptors", "threads", "disk", "stored"])


def processes(cluster):
    """Every process of a cluster at this moment."""
    cluster.read_state()
    state = cluster.state
    yield Process("supervisor", state["pid"], port=state["controlPort"])
    yield Process("gateway", state["gatewayPid"])
    for node in state["nodes"]:
        path = cluster.directory / cluster.name / "nodes" / node["name"]
        yield Process(node["name"], node["pid"], path, node["port"])


def anonymous_bytes(pid):
    """Memory that is the process's own: heap and stacks, without files that are mapped."""
    with open(f"/proc/{pid}/smaps_rollup") as file:
        for line in file:
            if line.startswith("Anonymous:"):
                return int(line.split()[1]) * 1024
    raise OSError(f"the kernel reports no memory usage for process {pid}")


def node_bytes(port):
    """What a node's database holds in its caches, and what its logs need of the journal.

    It has no database until its region has let it in.
    """
    with Connection(port, timeout=1) as connection:
        status = connection.get("/_atoll/status")
    store = status["storeBytes"]
    return store["memtables"] + store["blockCache"] if store else 0, status["logBytes"]


def film_bytes(port):
    with Connection(port, timeout=1) as connection:
        size = connection.get("/v1/film/size")
    return size["bytes"] + size["conflictBytes"] + size.get("metricBytes", 0)


def directory_bytes(path):
    """What the files below a directory take; those that vanish meanwhile take nothing."""
    total = 0
    for place, _, names in os.walk(path):
        for name in names:
            with contextlib.suppress(OSError):
                total += os.lstat(os.path.join(place, name)).st_blocks * 512
    return total


def sample(process):
    """One look at a process; OSError or ServiceError when it is gone or does not answer."""
    caches = logs = disk = journal = 0
    if process.name == "supervisor":
        caches = film_bytes(process.port)
    elif process.port:
        caches, logs = node_bytes(process.port)
    if process.path:
        disk = directory_bytes(process.path)
        journal = directory_bytes(process.path / "data" / "journal")
    memory = anonymous_bytes(process.pid)
    return Sample(
        at=time.monotonic(), memory=memory, kept=memory - caches,
        descriptors=len(os.listdir(f"/proc/{process.pid}/fd")),
        threads=len(os.listdir(f"/proc/{process.pid}/task")),
        disk=disk, stored=disk - journal + logs)


class Sampler:
    """Looks at every process again and again, in a thread, until the `with` block ends.

    `lives` has, by name, a list of samples for each process that had the name: one that was killed
    and started again begins anew. `names` are those of all processes, and `failure` tells why it
    looks at them no more.
    """

    def __init__(self, cluster, period):
        self.cluster = cluster
        self.period = period
        self.names = [process.name for process in processes(cluster)]
        self.lives = {}
        self.pids = {}
        self.failure = None
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self._run, daemon=True)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        self.thread.join()

    def _run(self):
        try:
            while not self.ended.wait(self.period):
                self._look()
        except Exception:  # whatever it is: nothing that follows would be judged
            self.failure = traceback.format_exc()

    def _look(self):
        for process in processes(self.cluster):
            # What is dead, paused or just ending has no sample.
            with contextlib.suppress(OSError, ServiceError):
                if process.pid is not None:
                    self._add(process, sample(process))

    def _add(self, process, taken):
        former = self.lives.get(process.name, [])
        if self.pids.get(process.name) == process.pid:
            former[-1].append(taken)
        else:
            self.pids[process.name] = process.pid
            # At once: others read it meanwhile, and no life is empty.
            self.lives[process.name] = former + [[taken]]

    def total(self, measure):
        """The sum over all processes, of their latest samples."""
        return sum(getattr(lives[-1][-1], measure) for lives in list(self.lives.values()))

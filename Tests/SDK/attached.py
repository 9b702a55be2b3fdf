"""A cluster whose nodes are kept by agents on other hosts, with `atoll up --attach` on this one."""
import os
import pathlib
import secrets
import shutil
import signal
import subprocess
import tempfile

from conftest import BINARY, ROOT, Cluster, end_with_parent, port_offset
from hosts import Network

EAST, WEST = "us-east-1", "eu-west-1"
# Seconds: the real way to the west and back, what the topology adds, and how wrong its clock is.
REAL_TRIP, ASKED_TRIP, WEST_CLOCK = 0.02, 0.06, 3


class Attached(Cluster):
    """Each node of the east has a host; the west is on one that is far away.

    No two hosts were switched on at the same time. The tests play the part of systemd.
    """

    options = ("--attach",)

    def __init__(self):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="atoll-test-"))
        self.offset = port_offset()
        self.environment = dict(
            os.environ, ATOLL_HOME=str(ROOT), NO_COLOR="1", ATOLL_HOSTS_KEY=secrets.token_hex(32)
        )
        self.environment.pop("ATOLL_DIR", None)
        self.log = open(self.directory / "up.log", "a+")
        self.process, self.clients, self.agents = None, {}, {}
        self.network = Network(self.offset // 500)
        self.hosts = {
            f"{EAST}-{zone}": self.network.add(uptime=uptime)
            for zone, uptime in (("a", 90_000), ("b", 0), ("c", 7_000_000))
        }
        west = self.network.add(uptime=4_000, wrong_by=WEST_CLOCK, distance=REAL_TRIP / 2)
        named = [f"  {node}: {host.address}\n" for node, host in self.hosts.items()]
        self.hosts |= {f"{WEST}-{zone}": west for zone in "abc"}
        self.topology = str(self.directory / "far.yaml")
        pathlib.Path(self.topology).write_text(
            f"regions: [{EAST}, {WEST}]\npartitions-per-table: 2\n"
            f"network: {{round-trip: {{{EAST}: {{{WEST}: {ASKED_TRIP}s}}}}}}\n"
            f"hosts:\n{''.join(named)}  {WEST}: {west.address}\n"
        )

    def folder(self, node):
        return self.directory / "hosts" / node

    def start_agent(self, node, *options, **environment):
        host = self.hosts[node]
        with open(self.directory / f"{node}.log", "a") as log:
            self.agents[node] = subprocess.Popen(
                host.inside(BINARY, "agent", self.topology, "--node", node, "--data", self.folder(node),
                            "--port-offset", self.offset, "--heal-after", "6s", *options),
                env=self.environment | host.environment | environment, stdin=subprocess.DEVNULL,
                stdout=log, stderr=log, start_new_session=True, preexec_fn=end_with_parent,
            )

    def stop_agent(self, node, number=signal.SIGTERM):
        """Its exit status."""
        self.agents[node].send_signal(number)
        return self.agents[node].wait(30)

    def agent_log(self, node):
        return (self.directory / f"{node}.log").read_text()

    def serves(self, node):
        return (self.folder(node) / "ready").exists()

    def is_up(self):
        assert self.process.poll() is None, "atoll up ended"
        return "leaves the nodes running" in self.output() and self.state["phase"] != "starting"

    def node_logs(self):
        return "".join(f"--- {node}\n{self.agent_log(node)[-1500:]}" for node in self.agents)

    def standing(self):
        """What `atoll status` says of each node."""
        return {node["name"]: node for r in self.json("status")["regions"] for node in r["nodes"]}

    def close(self):
        self.stop()
        for agent in self.agents.values():
            agent.kill()
            agent.wait()
        self.network.close()
        self.log.close()
        shutil.rmtree(self.directory, ignore_errors=True)

"""A cluster that belongs to this process and ends with it, however that comes about."""
import contextlib
import json
import os
import pathlib
import random
import subprocess
import time

from . import api, environment, like, program, supervisor
from .program import AtollError

__tracebackhide__ = True

# Clusters run side by side: the ports of a topology lie within 300 as a rule, from 8000 on, and all
# of these stay below those that the kernel gives to clients.
PORT_OFFSETS = range(1_000, 24_000, 300)


class Cluster:
    """`atoll up` as a child, with fresh data in a directory of its own."""

    process = None
    # The number of regions that `regions` lists; None for all.
    region_limit = None
    # The names that `regions` lists, if the cluster adds regions in the order of their use.
    _listed_regions = None

    def __init__(self, directory, topology="three-regions", immediate=False, options=(),
                 while_starting=lambda: None):
        self.while_starting = while_starting
        self.options = ["--immediate", *options] if immediate else [*options]
        self.keeps_credentials = "--keep-credentials" in options
        self.directory = pathlib.Path(directory)
        self.program = self._find_program()
        self.settings = {**os.environ, "ATOLL_DIR": str(self.directory), "NO_COLOR": "1"}
        if home := program.project():
            self.settings.setdefault("ATOLL_HOME", str(home))
        self.build()
        try:
            self.start(topology)
        except BaseException:
            self.stop()
            raise
        self.variables = environment.variables(self.endpoint, self.regions[0])

    def _find_program(self):
        return program.find()

    def build(self):
        """scripts/atoll builds first where sources have changed, and says so on the terminal."""
        if subprocess.run([self.program, "version"], stdout=subprocess.DEVNULL).returncode:
            raise AtollError(f"{self.program} failed to run; see its output above")

    def start(self, topology):
        """Tries other ports until nobody else has them."""
        for offset in random.SystemRandom().sample(PORT_OFFSETS, len(PORT_OFFSETS)):
            self.launch(topology, offset)
            self.while_starting()
            while self.process.poll() is None:
                if self.state.get("phase") == "ready":
                    # From now on the very build that runs, whatever becomes of the file.
                    self.program = supervisor.find_program(self.state)
                    return
                time.sleep(0.01)
            # The output of a project's setup says nothing about ports.
            if "in use" not in self.log or (self.directory / "tests" / "setup").exists():
                break
            if "--extra-port" in self.options:
                # Another offset does not help if the fixed port is the one in use.
                like.check_free(int(self.options[self.options.index("--extra-port") + 1]))
        raise AtollError(f"atoll up {topology} exited:\n{self.log}")

    def launch(self, topology, offset):
        """From the main thread: the kernel ends the cluster with the thread that started it."""
        # A suite that was written for moto asks for no verdict, so it needs no recording.
        record = [] if like.MOTO in self.options else ["--record", str(self.directory / "record")]
        with open(self.directory / "up.log", "wb") as log:
            self.process = subprocess.Popen(
                [self.program, "up", topology, "--cluster", "tests", "--fresh",
                 *record, "--die-with-parent", "--port-offset", str(offset), *self.options],
                env={**self.settings, "ATOLL_SCRATCH": str(self.directory)},
                stdin=subprocess.PIPE, stdout=log, stderr=subprocess.STDOUT,
                # Ctrl-C is for the tests, which may want to tidy up.
                start_new_session=True)

    def stop(self):
        if self.process is None:
            return
        self.process.terminate()
        try:
            self.process.wait(30)
        except subprocess.TimeoutExpired:
            # Its nodes end with it.
            self.process.kill()
        # Closes the input and waits.
        self.process.communicate()

    # Commands

    def call(self, *words):
        """Any command of `atoll` on this cluster, with its exit status and all that it printed."""
        self._check_running()
        return subprocess.run(
            [self.program, *words], env=self.settings, stdin=subprocess.DEVNULL,
            capture_output=True, text=True)

    def run(self, *words):
        """What a command prints; raises when it fails."""
        done = self.call(*words)
        if done.returncode:
            raise AtollError((done.stderr or done.stdout).strip())
        return done.stdout

    def json(self, *words):
        return json.loads(self.run(*words, "--json"))

    def _request(self, method, target, body=None, wait=0):
        """The response of a route of the HTTP API; raises when it fails."""
        self._check_running()
        return api.request(self.state["controlPort"], method, target, body, wait)

    def _check_running(self):
        if self.process.poll() is not None:
            raise AtollError(f"the cluster has stopped:\n{self.log}")

    # Facts

    def __repr__(self):
        """With these words `atoll status` finds it, and people its logs."""
        return f"<ATOLL_DIR={self.directory}>"

    @property
    def log(self):
        return (self.directory / "up.log").read_text(errors="replace")[-4000:]

    @property
    def state(self):
        """Who runs where, as `atoll up` writes it down; nothing before it has begun."""
        with contextlib.suppress(OSError, ValueError):
            return json.loads((self.directory / "tests" / "cluster.json").read_text())
        return {}

    @property
    def regions(self):
        names = self._listed_regions or [region["name"] for region in self.state["regions"]]
        return names[:self.region_limit]

    @property
    def ports(self):
        """Of each region's own endpoint."""
        return {region["name"]: region["port"] for region in self.state["regions"]}

    @property
    def endpoint(self):
        """Serves all regions: the one that a client is made for answers."""
        return f"http://127.0.0.1:{self.state['gatewayPort']}"

    def environment(self, region=None):
        """The variables with which any AWS program finds this cluster, and that region in it."""
        chosen = dict.fromkeys(environment.REGION, region) if region else {}
        key = {} if self.keeps_credentials else environment.DUMMY_KEY
        return {**self.variables, **key, "ATOLL_DIR": str(self.directory), **chosen}

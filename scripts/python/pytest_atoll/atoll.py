"""What tests are given: a cluster that they read, write, break and compare."""
import contextlib
import functools
import json
import re
import shlex
import time
import urllib.parse
import warnings

from .cluster import Cluster
from .program import AtollError
from .tables import Tables, kind_of, takes_long

# Lines of `atoll diff` about tables that are as they should be.
ALIKE = re.compile(r" (equal|one region only|a table of its own, .*)$")
# Maps the results in a JSON report to the verdicts that Atoll prints.
VERDICTS = {"held": "PASS", "broken": "FAIL", "undecided": "INCONCLUSIVE"}
# Whose call fails is shown his own line, not these.
__tracebackhide__ = True


class Atoll(Cluster):
    """The cluster of a session of tests."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.tables = Tables(self.ports)
        # Faults that last until the end of their `with`, which may be around several tests.
        self.held = set()
        # When the running test began, for whatever tells of this test alone.
        self.since = time.time()

    @functools.cached_property
    def born(self):
        """The beginning of the clock by which the cluster tells what happened."""
        # An answer is older than it is read, never younger: the earliest is the nearest.
        return min(
            -self._request("GET", "/v1/status")["uptimeMs"] / 1000 + time.time() for _ in range(3))

    def run(self, *words):
        """What a command prints, given as a line or word by word; raises when it fails."""
        return super().run(*(shlex.split(words[0]) if len(words) == 1 else words))

    # Clients

    def client(self, region=None, **options):
        """A client of boto3 for a region, by default the first; more goes to boto3."""
        import boto3
        return boto3.client("dynamodb", **self.place(region), **options)

    def resource(self, region=None, **options):
        import boto3
        return boto3.resource("dynamodb", **self.place(region), **options)

    def place(self, region):
        return {
            "region_name": region or self.regions[0], "endpoint_url": self.endpoint,
            "aws_access_key_id": "local", "aws_secret_access_key": "local"}

    # Tables

    def table(self, keys=None, regions=None, **definition):
        """The name of a new table, which is there until it is deleted or the cluster ends.

        `keys` are names with types, the partition key first: {"artist": "S", "year": "N"}; more of
        them are for indexes, and what else CreateTable takes may follow. By default the table is
        replicated in all regions.
        """
        return self.tables.take(self.kind(keys, regions, **definition))

    def kind(self, keys=None, regions=None, **definition):
        return kind_of(list(regions or self.regions), keys, **definition)

    def expect_tables(self, wanted):
        """Makes tables ahead; each of `wanted` has the arguments of a call of `table`."""
        for arguments, options in wanted:
            # Who asks for what cannot be is told so, and nobody else.
            with contextlib.suppress(AtollError, TypeError):
                kind = self.kind(*arguments, **options)
                self.tables.expected += [kind] if takes_long(kind) else []
        self.tables.stock_up()

    # Snapshots

    def save(self, snapshot):
        """Keeps the whole cluster as it is now, under a name or in a file."""
        self.run("snapshot", "save", str(snapshot))

    def load(self, snapshot, trust=False):
        """Puts the whole cluster back to a snapshot; its endpoint stays, and so do clients.

        With `trust` the triggers of one that was saved elsewhere run the commands that it names.
        """
        report = self.json("snapshot", "load", str(snapshot), *(["--trust"] if trust else []))
        if report["withheld"]:
            warnings.warn(
                f"the trigger functions of {snapshot} are disabled; pass trust=True to enable: "
                + "; ".join(report["withheld"]), stacklevel=2)
        vars(self).pop("born", None)
        self.held.clear()
        self.since = time.time()
        self.tables.begin_anew(self.ports)

    # Faults

    def fault(self, line):
        """Breaks what `atoll fault LINE` would; heals after the `with`, or after the test."""
        if self.tables.missing() and not self.faults():
            self.tables.stock_up()
        words = shlex.split(line)
        if "/v1/faults/parse" in self._request("GET", "/v1")["POST"]:
            request = self._request("POST", "/v1/faults/parse", {"words": words})
            if not (request["kind"] == "restart" and request.get("wipe")):
                return Fault(self, self._request("POST", "/v1/faults", request))
        # The command waits until erased nodes are rebuilt, and works with earlier binaries.
        return Fault(self, self.json("fault", *words))

    def faults(self):
        """The ids of all that are in force."""
        return [fault["id"] for fault in self._request("GET", "/v1/faults")["faults"]]

    def heal(self, id):
        """Heals one fault, unless it is over."""
        faults = self._request("GET", "/v1/faults")["faults"]
        if not any(fault["id"] == id and fault["wipes"] for fault in faults):
            with contextlib.suppress(AtollError):
                self._request("POST", "/v1/heal", {"id": id})
            if id not in self.faults():
                return
        # The command waits until erased nodes are rebuilt, and explains why a heal fails.
        done = self.call("heal", id)
        if done.returncode and id in self.faults():
            raise AtollError(done.stdout + done.stderr)

    def heal_leftovers(self):
        """Heals all but what a `with` still holds, and starts nodes that a test has killed."""
        for id in self.faults():
            if id not in self.held:
                self.heal(id)
        if not self.held and any(node["pid"] is None for node in self.state["nodes"]):
            self._request("DELETE", "/v1/faults")

    # Regions

    def converged(self, table=None, timeout=30):
        """Waits until all regions hold the same; raises with the keys that differ."""
        query = {"waitMs": round(float(timeout) * 1000), **({"table": table} if table else {})}
        target = "/v1/diff?" + urllib.parse.urlencode(query)
        with contextlib.suppress(AtollError):
            if self._request("GET", target, wait=float(timeout))["result"] == "equal":
                return
        # The command compares once more, and puts the difference into words.
        done = self.call("diff", *([table] if table else []), "--wait", "0s")
        if done.returncode:
            lines = (done.stdout + done.stderr).splitlines()
            told = [line for line in lines if not ALIKE.search(line)]
            raise AssertionError("the regions have not converged\n" + "\n".join(told))

    def verdict(self, *expectations):
        """Measures what happened since this test began; raises when an expectation does not hold.

        They are those of an experiment's file, such as "unavailable < 2s"; by default no write is
        lost. The report, with all figures, is returned.
        """
        milliseconds = round((time.time() - self.since) * 1000)
        limits = [word for text in expectations or ["lost = 0"] for word in ("--expect", text)]
        done = self.call("report", "--since", f"{milliseconds}ms", *limits, "--json")
        if not done.stdout.startswith("{"):
            raise AtollError(done.stdout + done.stderr)
        report = json.loads(done.stdout)
        if report["verdict"] != "held":
            lines = [f"{VERDICTS[line['result']]}: {line['text']}, measured {line['measured']}"
                     + (f" ({line['reason']})" if line["reason"] else "")
                     for line in report["expectations"]]
            raise AssertionError("\n".join([report["reason"], *lines]))
        return report


class Fault:
    """Something that is broken."""

    def __init__(self, atoll, report):
        self.atoll = atoll
        self.id = report["id"]

    def heal(self):
        self.atoll.heal(self.id)

    def __enter__(self):
        self.atoll.held.add(self.id)
        return self

    def __exit__(self, _, error, __):
        if error is not None:
            # Healing takes a moment: the report shows that this came first.
            vars(error).setdefault("raised_at", time.time())
        self.atoll.held.discard(self.id)
        self.heal()

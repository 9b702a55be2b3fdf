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
ALIKE = re.compile(r" (equal|one region only|a separate table, .*)$")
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
        # The faults that select requests, of the running test or of a wider fixture.
        self._rules = []
        self._parse_fault = functools.lru_cache(maxsize=256)(self._parse_fault_uncached)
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
        self._rules.clear()
        self.since = time.time()
        self.tables.begin_anew(self.ports)

    # Faults

    def fault(self, line, must_hit=True):
        """Starts `atoll fault LINE`, and heals it after the `with` block or after the test.

        A fault that selects requests fails the test if it hits none, unless `must_hit` is false.
        """
        if self.tables.missing() and not self.faults():
            self.tables.stock_up()
        request = self._parse_fault(line)
        if request["kind"] == "restart" and request.get("wipe"):
            # The command waits until erased nodes are rebuilt.
            return Fault(self, self.json("fault", *shlex.split(line)))
        fault = Fault(self, self._request("POST", "/v1/faults", request))
        if fault._requests is not None:
            self._rules.append(fault)
            fault._must_hit = must_hit and is_aimed(request)
        return fault

    def _parse_fault_uncached(self, line):
        return self._request("POST", "/v1/faults/parse", {"words": shlex.split(line)})

    def check_hits(self):
        """Fails if a fault that no `with` block checks has hit no request."""
        for fault in self._rules:
            if fault.id not in self.held:
                fault._check()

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
        self._rules = [fault for fault in self._rules if fault.id in self.held]
        for id in self.faults():
            if id not in self.held:
                self.heal(id)
        if not self.held and any(node["pid"] is None for node in self.state["nodes"]):
            self._request("DELETE", "/v1/faults")

    # Pending changes

    def pending(self, table=None, source=None, destination=None, limit=1000):
        """The changes that wait for a region, an index or a stream, as in `atoll pending --json`.

        They are the oldest `limit`, oldest first. It raises if a node's changes are unknown.
        """
        query = selection(table=table, source=source, destination=destination, limit=limit)
        report = self._request(
            "GET", "/v1/pending?" + urllib.parse.urlencode(query, quote_via=urllib.parse.quote))
        if report["unknown"]:
            raise AtollError(f"cannot list all pending changes: {'; '.join(report['unknown'])}")
        return report["changes"]

    def deliver(self, *changes, all=False, table=None, source=None, destination=None):
        """Lets changes through a pause, and returns them (at most 100) once they are applied.

        Each argument is a change from `pending`, its ID, or a list of those. Without arguments it
        delivers the oldest change that matches the keywords, or with `all` every one.
        """
        listed = [one for given in changes
                  for one in ([given] if isinstance(given, (dict, str)) else given)]
        if changes and not listed:
            return []
        body = selection(table=table, source=source, destination=destination)
        body["ids"] = [change["id"] if isinstance(change, dict) else change for change in listed]
        body["all"], body["next"] = bool(all), not changes and not all
        return self._request("POST", "/v1/deliver", body)["delivered"]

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
        limits = [word for text in expectations or ["lost = 0"] for word in ("--expect", text)]
        # A duration would count from the start of the command, and miss the test's first requests.
        done = self.call("report", "--since", f"{self.since:.6f}", *limits, "--json")
        if not done.stdout.startswith("{"):
            raise AtollError(done.stdout + done.stderr)
        report = json.loads(done.stdout)
        if report["verdict"] != "held":
            lines = [f"{VERDICTS[line['result']]}: {line['text']}, measured {line['measured']}"
                     + (f" ({line['reason']})" if line["reason"] else "")
                     for line in report["expectations"]]
            raise AssertionError("\n".join([report["reason"], *lines]))
        return report


def is_aimed(request):
    """Whether a fault must hit a request; errors for an operation, a table or a share need not."""
    return (request["kind"] == "request" or request.get("shape") != "errors"
            or any(name in request for name in ("index", "key", "nth", "times")))


def selection(**members):
    return {name: value for name, value in members.items() if value is not None}


class Fault:
    """An injected fault."""

    def __init__(self, atoll, report):
        self.atoll = atoll
        self.id = report["id"]
        self.title = report["title"]
        self._wipes = report["wipes"]
        # The latest counters of a fault that selects requests, and whether they can still change.
        self._requests = report.get("requests")
        self._is_over = False
        self._must_hit = False

    @property
    def hits(self):
        """The latest 100 requests that the fault has hit, oldest first, as in `atoll faults`."""
        return self._counters()["hits"] if self._requests is not None else []

    def _counters(self):
        if not self._is_over:
            try:
                status = self.atoll._request("GET", f"/v1/faults/{self.id}")
                self._requests, self._is_over = status["requests"], status["ended"]
            except AtollError as error:
                return {**self._requests, "hitCount": None, "unknown": str(error)}
        return self._requests

    def _check(self):
        """Fails, at most once, if the fault had to hit a request and did not."""
        must_hit, self._must_hit = self._must_hit, False
        if not must_hit or (counters := self._counters())["hits"] or counters["hitCount"]:
            return
        name = f"{self.id} ({self.title})"
        if counters["hitCount"] is None:
            warnings.warn(
                f"cannot tell whether {name} hit a request: {counters['unknown']}", stacklevel=3)
            return
        reasons = []
        if counters["skipped"]:
            reasons.append(f"{counters['skipped']} skipped: {counters['skipReason']}")
        if counters["matched"]:
            reasons.append(f"{counters['matched']} matched")
        raise AssertionError(
            f"{name} hit no request: {'; '.join(reasons) or 'none matched its selectors'}")

    def heal(self):
        if self._is_over:
            return
        if not self._wipes:
            with contextlib.suppress(AtollError):
                (status,) = self.atoll._request("POST", "/v1/heal", {"id": self.id})["healed"]
                self._requests, self._is_over = status.get("requests"), True
                return
        self.atoll.heal(self.id)

    def __enter__(self):
        self.atoll.held.add(self.id)
        return self

    def __exit__(self, _, error, __):
        if error is not None:
            # The report must show this before the heal, so both times come from the cluster's
            # clock, which rounds to a millisecond.
            with contextlib.suppress(AtollError):
                uptime = self.atoll._request("GET", "/v1/status")["uptimeMs"] - 1
                vars(error).setdefault("raised_at", self.atoll.born + uptime / 1000)
            self._must_hit = False
        self.atoll.held.discard(self.id)
        self.heal()
        self._check()

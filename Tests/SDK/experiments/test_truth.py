"""Every figure that Atoll shows, held against one that is found another way.

The other way is the raw history (truth.py), or what the test's own clients did.
"""
import contextlib
import json
import re
import subprocess
import time
import urllib.request

import pytest
import truth
from botocore.exceptions import ClientError
from conftest import BINARY, Cluster, regions_text, typed, wait_until
from experiments.test_run import environment, run

US, EU, AP = "us-east-1", "eu-west-1", "ap-northeast-1"


class Recorded(Cluster):
    """Two regions; each start has a record of its own."""
    starts = 0

    def __init__(self, nodes=1):
        super().__init__(text=regions_text(US, EU, nodes=nodes))

    def start(self, *options):
        self.starts += 1
        self.clients = {}
        super().start("--record", f"record-{self.starts}", *options)

    def once(self, region):
        """A client of which each call is one request."""
        return self.client(region, retries=0, timeout=60)

    def history(self):
        return truth.History(self.directory / f"record-{self.starts}")

    def report(self):
        """Reports a period that begins before any machine's boot."""
        return self.json("report", "--since", "100000h", check=False)

    def get_json(self, port, page):
        with urllib.request.urlopen(f"http://127.0.0.1:{port + self.offset}{page}") as answer:
            return json.load(answer)

    def moments(self):
        return self.get_json(8090, "/v1/film")["moments"]

    def lag(self, source, *options, window=60):
        return next((entry for entry in self.json("lag", *options)["lag"]
                     if entry["source"] == source and entry["window"] in (0, window)), None)

    def row(self, command, first):
        """The cells of the line of a command's table that begins so."""
        lines = self.atoll(*command.split()).stdout.splitlines()
        cells = [re.split(r"\s{2,}", line.strip()) for line in lines]
        return next((row for row in cells if row[:len(first)] == first), None)

    def make_table(self, regions=(EU,)):
        """`things`, with an index and a stream."""
        self.client(US).create_table(
            TableName="things", BillingMode="PAY_PER_REQUEST",
            KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": n, "AttributeType": "S"} for n in ("pk", "g")],
            GlobalSecondaryIndexes=[{
                "IndexName": "by-g", "Projection": {"ProjectionType": "ALL"},
                "KeySchema": [{"AttributeName": "g", "KeyType": "HASH"}]}],
            StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
        wait_until(lambda: self.status("things", US) == "ACTIVE")
        for region in regions:
            self.add_replica("things", US, region)

    def write(self, region, key, **values):
        """Returns when it began and when it was acknowledged."""
        began = time.monotonic_ns()
        self.once(region).put_item(TableName="things", Item=typed({"pk": key, **values}))
        return began, time.monotonic_ns()

    def trigger(self):
        (trigger,) = self.json("triggers")["triggers"]
        return trigger


@pytest.fixture
def recorded(cluster_factory):
    def make(nodes=1):
        cluster_factory.clusters.append(Recorded(nodes))
        return cluster_factory.clusters[-1]

    make.clusters = cluster_factory.clusters
    return make


def figure(report, name, scope=None):
    return next(f for f in report["figures"] if (f["name"], f["scope"]) == (name, scope))


def figures_of_checks(text):
    checks = json.loads(text)["checks"]
    return {name: value for check in checks for name, value in check["figures"].items()}


def eventually(read, expected):
    """Followers, films and functions come a little later."""
    with contextlib.suppress(AssertionError):
        wait_until(lambda: read() == expected)
        return
    assert read() == expected


# Reports

EXPERIMENTS = {
    "cut-then-silent": f"""
        regions: [{US}, {EU}, {AP}]
        load: {{{US}: 60/s, {EU}: 30/s, items: shared}}
        steps:
          - {{at: 1s, fault: partition {US} rest --for 3s}}
          - {{at: 2s, fault: region-down {US} --shape silent --for 3s}}
        """,
    "errors-and-a-dead-node": f"""
        regions: [{US}, {EU}]
        load: {{{US}: 250/s, reads: 90%, triggers: [{US}, {EU}]}}
        steps:
          - {{at: 2s, fault: region-down {US} --shape errors --for 1s}}
          - {{at: 3s, fault: kill {US}-a --for 1s}}
        """,
    "wrong-clocks-and-a-dead-region": f"""
        regions: [{US}, {EU}]
        load: {{{US}: 40/s, {EU}: 40/s, items: shared}}
        steps:
          - {{at: 1s, fault: clock {EU} --offset +2s --for 2s}}
          - {{at: 2s, fault: region-down {US} --shape dead --for 2s}}
        """,
}


@pytest.mark.parametrize("name", EXPERIMENTS)
def test_a_report_of_virtual_time_is_exact(tmp_path, name):
    _, report = run(tmp_path, EXPERIMENTS[name], "--seeds", "3")
    (scenario,) = tmp_path.glob("atoll/runs/*/scenario.json")
    subprocess.run([BINARY, "sim", "--replay", scenario, "--record", "record"], cwd=tmp_path,
                   env=environment(tmp_path), check=True, capture_output=True)
    history = truth.History(tmp_path / "record")
    # The report's times count from when clients began, and its timeline from the first request.
    origin = history.requests[0].start - round(report["timeline"]["start"] * truth.SECOND)

    def at(seconds):
        return origin + round(seconds * truth.SECOND)

    faults = [truth.Fault(s["text"], at(s["from"]), at(s["until"])) for s in report["steps"]]
    measured = truth.Run(history, origin, faults)
    assert truth.differences(report, measured) == []
    assert report["traffic"]["requests"] == len(history.requests)
    late = {write.name for _, writes in measured.at_stake() for write in writes}
    assert report["writes"]["late"] == len(late)
    assert report["writes"]["overwritten"] == len(measured.lost())
    windows = [edge for region in history.regions for pair in measured.windows(region)
               for edge in pair]
    shown = [at(window[edge]) for window in report["windows"] for edge in ("from", "until")]
    assert shown == pytest.approx(windows, abs=2_000)
    timeline = report["timeline"]
    for traffic in timeline["traffic"]:
        requests = measured.of(traffic["region"])
        assert sum(traffic["succeeded"]) == sum(r.is_good for r in requests)
        assert sum(traffic["failed"]) == sum(r.is_answered and not r.is_served for r in requests)
    for way in timeline["behind"]:
        ends = [min(measured.start + (place + 1) * truth.BIN, measured.end)
                for place in range(len(way["changes"]))]
        assert way["changes"] == [len(measured.behind((way["from"], way["to"]), t)) for t in ends]

    checked = subprocess.run(
        [BINARY, "history", "check", "record", "--lww", "--staleness", "1h", "--json"], cwd=tmp_path,
        capture_output=True)
    found = figures_of_checks(checked.stdout)
    assert found["true conflicts"] == len(history.conflicts())
    assert found["acknowledged writes overwritten"] == len(history.lost())
    reads = history.staleness(is_consistent=False)
    spans = [span for span, _ in reads]
    assert found["eventual stale"] == sum(count > 0 for _, count in reads)
    for share, thousandths in (("p50", 500), ("p99", 990), ("max", 1000)):
        assert found[f"eventual {share} ns"] == truth.percentile(spans, thousandths)


def test_no_answer_of_a_region_that_is_well_is_an_outage(recorded):
    cluster = recorded()
    cluster.make_table(regions=())
    client = cluster.once(US)
    cluster.write(US, "a", g="x")
    key = {"pk": {"S": "a"}}
    query = {"KeyConditionExpression": "pk = :a", "ExpressionAttributeValues": {":a": key["pk"]}}
    put = {"Put": {"TableName": "things", "Item": typed({"pk": "b"})}}
    reads = [
        ("query", {"TableName": "things", "Select": "COUNT", **query}),
        ("query", {"TableName": "things", "ProjectionExpression": "g", **query}),
        ("scan", {"TableName": "things", "IndexName": "by-g", "ConsistentRead": True}),
        ("get_item", {"TableName": "no-such-table", "Key": key}),
        ("execute_statement", {"Statement": "\n select * FROM things WHERE pk = 'a'"}),
        ("batch_execute_statement",
         {"Statements": [{"Statement": "SELECT * FROM things WHERE pk = 'a'"}]}),
    ]
    writes = [
        ("put_item", {**put["Put"], "ConditionExpression": "attribute_exists(pk)"}),
        ("transact_write_items", {"TransactItems": [put], "ClientRequestToken": "twice"}),
        ("transact_write_items", {"TransactItems": [put], "ClientRequestToken": "twice"}),
        ("transact_write_items",
         {"TransactItems": [{"Delete": {"TableName": "things", "Key": typed({"pk": "none"})}}]}),
        ("batch_execute_statement", {"Statements": [
            {"Statement": "INSERT INTO things VALUE {'pk': 'a'}"},
            {"Statement": "UPDATE things SET w = 'select' WHERE pk = 'none'"}]}),
    ]
    for operation, request in reads + writes:
        with contextlib.suppress(ClientError):
            getattr(client, operation)(**request)
    report = cluster.report()
    assert report["traffic"]["requests"] == 1 + len(reads) + len(writes)
    assert sum(report["timeline"]["traffic"][0]["failed"]) == 0
    # Nothing was broken, and nothing went to another region: that is no zero.
    assert [figure(report, name)["value"] for name in ("converged", "detection")] == [None, None]
    assert figure(report, "lag", "p99")["value"] is None

    # Who goes to a region that lacks his table is not served there, nor is who is throttled.
    cluster.fault("endpoint", US, "--shape", "errors", "--error", "ThrottlingException")

    def counted():
        (region, _) = cluster.get_json(8000, "/_atoll/status")["regions"]
        return region["reads"], region["writes"], region["errors"]

    errors = counted()[2]
    for region in (US, EU):
        with pytest.raises(ClientError):
            cluster.once(region).get_item(TableName="things", Key=key)
    assert counted() == (len(reads), 1 + len(writes), errors + 1)
    failed = {t["region"]: sum(t["failed"]) for t in cluster.report()["timeline"]["traffic"]}
    assert failed == {US: 1, EU: 1}


WRITER = """
import boto3, itertools, threading
client = boto3.client("dynamodb", region_name="us-east-1")
def write(name):
    for number in itertools.count():
        client.put_item(TableName="things", Item={"pk": {"S": f"{name}-{number}"}})
for name in "abcd": threading.Thread(target=write, args=name).start()
"""


def test_who_writes_until_he_is_ended_has_lost_nothing(tmp_path):
    """The run ends the program while it waits for answers, and while its writes travel."""
    (tmp_path / "writer.py").write_text(WRITER)
    (tmp_path / "cluster.yaml").write_text(regions_text(
        US, EU, nodes=2, network="{zones: 50ms}", replication="{delay: 700ms}"))
    (tmp_path / "things.json").write_text(json.dumps({
        "TableName": "things", "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
        "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}]}))
    _, report = run(tmp_path, """
        topology: cluster.yaml
        tables: [things.json]
        program: exec python3 writer.py
        """)
    assert figure(report, "lost")["text"] == "0"
    assert figure(report, "unavailable")["why"] is None, "its end is no outage that goes on"


# Commands, and the film that page and terminal show

def check_counts(cluster, items):
    """Items and bytes, wherever they are told."""
    size = sum(len(name) + len(value) for item in items.values() for name, value in item.items())
    indexed = sum("g" in item for item in items.values())
    (table,) = cluster.converged("things")["tables"]
    assert [region["items"] for region in table["regions"]] == [len(items)] * 2
    for region in (US, EU):
        def described():
            table = cluster.describe("things", region)
            index = table["GlobalSecondaryIndexes"][0]
            return table["ItemCount"], table["TableSizeBytes"], index["ItemCount"]

        eventually(described, (len(items), size, indexed))
        eventually(lambda: cluster.row("status", ["things", region])[4:6],
                   [str(len(items)), f"{size} B"])


def check_lag(cluster):
    """Each lag lies between the acknowledgement and the first copy there, and between the
    request and the last copy, whose time the leader estimates from its followers' responses."""
    history = cluster.history()
    asked = {event["write"]: event["at"] for event in history.of("invoke") if "write" in event}
    copies = [event for event in history.of("apply") if event["region"] == EU]
    least, most = [], []
    for write in history.writes:
        times = [copy["at"] for copy in copies if tuple(copy["stamp"]) == write.stamp]
        least.append(min(times) - write.at)
        most.append(max(times) - asked[write.name])
    eventually(lambda: cluster.lag(US)["count"], len(history.writes))
    shown = cluster.lag(US)
    assert (shown["count"], shown["isWhole"]) == (len(history.writes), True)
    for name, thousandths in (("p50Us", 500), ("p90Us", 900), ("p99Us", 990), ("maxUs", 1000)):
        low, high = (truth.percentile(spans, thousandths) / 1000 for spans in (least, most))
        # A leader that is descheduled reads those responses late. LagOracleTests has exact bounds.
        assert 0.99 * low <= shown[name], name
        assert name != "p50Us" or shown[name] <= 1.5 * high
    assert cluster.lag(EU, "--indexes")["backlogBytes"] is None, "nobody counts them"
    # The six items of transactions are in no index.
    eventually(lambda: cluster.lag(EU, "--indexes")["count"], len(history.writes) - 6)


def check_backlog(cluster, source, times, made):
    """`times` are those of the writes that wait, as their client saw them; `made` the table's."""
    eventually(lambda: cluster.lag(source)["backlogChanges"], len(times))
    before = time.monotonic_ns()
    shown = wait_until(lambda: (lag := cluster.lag(source))["watermarkAgeUsMax"] and lag)
    began, acknowledged = times[0]
    # A new leader lacks the receipts of the former one's last second: then it tells a bound.
    earliest = made if shown["watermarkAgeUs"] is None else began
    age = (shown["watermarkAgeUsMax"] + 1) * 1000
    assert before - acknowledged <= age <= time.monotonic_ns() - earliest + 1000


def test_commands_tell_what_clients_did(recorded):
    cluster = recorded(nodes=3)
    cluster.make_table()
    made = time.monotonic_ns()
    cluster.atoll("trigger", "add", "things", "--exec", "cat")
    items = {f"k{n}": {"pk": f"k{n}", "g": "x"} for n in range(20)}
    for key in items:
        cluster.write(US, key, g="x")
    for pair in range(3):
        parts = {key: {"pk": key} for key in (f"left-{pair}", f"right-{pair}")}
        items.update(parts)
        cluster.once(US).transact_write_items(TransactItems=[
            {"Put": {"TableName": "things", "Item": typed(item)}} for item in parts.values()])
    check_counts(cluster, items)
    check_lag(cluster)
    eventually(lambda: cluster.trigger()["taken"], len(items))
    transactions = cluster.json("transactions")
    assert [(t["committed"], t["cancelled"]) for t in transactions["tables"]] == [(3, 0)]
    (way,) = transactions["ways"]
    assert way["count"] == 3 and way["p99Us"] == way["maxUs"], "of three, the longest"

    # Both sides of a cut write; the oldest change stays as old under another leader.
    cluster.fault("partition", US, EU)
    waiting = {US: [cluster.write(US, f"k{n}", g="us") for n in range(9)],
               EU: [cluster.write(EU, f"k{n}", g="eu") for n in range(4)]}
    items.update({f"k{n}": {"pk": f"k{n}", "g": "eu" if n < 4 else "us"} for n in range(9)})
    cluster.fault("kill", cluster.leaders("things", US).popitem()[1])
    for region in (US, EU):
        check_backlog(cluster, region, waiting[region], made)
        cluster.get("things", region, "k0", consistent=False)
    difference = cluster.json("diff", "things", check=False)
    assert (difference["backlogChanges"], difference["tables"][0]["differencesFound"]) == (13, 9)
    eventually(lambda: cluster.moments()[-1]["behind"], [9, 4])
    assert "13 writes waiting to replicate" in " ".join(cluster.atoll("top", "--once").stdout.split())
    compared = cluster.atoll("sql", r"\regions SELECT * FROM things", check=False).stdout
    for text in (f"4 pending from {EU} since ", f"9 pending from {US} since ",
                 f"9 of {len(items)} items differ"):
        assert text in compared
    assert cluster.lag(EU)["isWhole"] is False, "the dead node's last samples may be missing"

    cluster.heal()
    check_counts(cluster, items)
    history = cluster.history()
    assert len(cluster.conflicts("things")) == len(history.conflicts()) == len(history.lost()) == 4
    eventually(lambda: cluster.moments()[-1]["conflicts"], 4)
    arrived = cluster.lag(US)
    assert arrived["maxUs"] >= arrived["untilSentP50Us"]
    index = cluster.lag(EU, "--indexes")
    assert index["maxUs"] < arrived["maxUs"], "the cut held up no index"
    eventually(lambda: [cluster.trigger()[name] for name in ("known", "waiting")], [True, 0])
    # Should the reads behind the kill have failed, that outage has an end.
    for region in (US, EU):
        cluster.get("things", region, "k0", consistent=False)
    report = cluster.report()
    assert truth.differences(report, truth.Run(cluster.history())) == []

    # The judge counts alike, and what is on disk does not begin again with the cluster.
    cluster.stop()
    found = figures_of_checks(cluster.atoll("history", "check", "record-1", "--json", check=False).stdout)
    assert (found["true conflicts"], found["acknowledged writes overwritten"]) == (4, 4)
    cluster.start()
    check_counts(cluster, items)
    eventually(lambda: cluster.moments()[-1]["conflicts"], 4)
    assert cluster.trigger()["taken"] != 0 and cluster.lag(US)["isWhole"] is False


def test_lag_counts_overwritten_writes_and_survives_restarts(recorded) -> None:
    cluster = recorded()
    cluster.make_table()
    cluster.fault("partition", US, EU)
    acknowledged = [cluster.write(US, "hot", g=str(n))[1] for n in range(20)]
    healed = time.monotonic_ns()
    cluster.heal()
    eventually(lambda: cluster.lag(US)["count"], 20)
    before = cluster.lag(US)
    assert before["maxUs"] * 1000 >= healed - acknowledged[0]
    assert before["p50Us"] * 1010 >= healed - acknowledged[10]

    cluster.fault("kill", f"{EU}-a")
    cluster.heal()
    names = ("count", "p50Us", "p99Us", "maxUs")
    eventually(lambda: [cluster.lag(US)[name] for name in names], [before[name] for name in names])
    cluster.write(US, "hot", g="later")
    eventually(lambda: cluster.lag(US)["count"], 21)


def test_what_nobody_can_tell_is_not_zero(recorded):
    cluster = recorded()
    cluster.make_table()
    cluster.atoll("trigger", "add", "things", "--exec", "cat")
    cluster.write(US, "a", g="x")
    eventually(lambda: cluster.trigger()["taken"], 1)
    name = cluster.trigger()["id"]
    functions = cluster.client(US, service="lambda")
    functions.update_event_source_mapping(UUID=name, Enabled=False)
    eventually(lambda: cluster.row("triggers", [name[:8]])[4:], ["disabled", "–", "–"])
    functions.update_event_source_mapping(UUID=name, Enabled=True)
    eventually(lambda: cluster.row("triggers", [name[:8]])[4:], ["0 s", "1", "0"])

    cluster.converged("things")
    cluster.fault("kill", US)
    assert cluster.row("triggers", [name[:8]])[4:] == ["unknown", "–", "–"]
    assert f"no node of {US} responds" in cluster.atoll("lag", "--indexes").stdout
    assert cluster.row("status", ["things", US])[2:] == ["unknown", "–", "–", "–"]
    assert cluster.json("streams")["silent"] == cluster.json("transactions")["silent"] == [US]
    assert cluster.json("conflicts")["silent"] == [US]
    assert cluster.lag(US)["backlogChanges"] is None and cluster.lag(EU)["count"] is None
    eventually(lambda: cluster.moments()[-1]["behind"][0], "≥0")


def test_a_change_of_a_clocks_future_waits_all_the_same(recorded):
    cluster = recorded()
    cluster.make_table(regions=())
    cluster.atoll("trigger", "add", "things", "--exec", "false")
    cluster.fault("clock", US, "--offset", "+1h")
    began, _ = cluster.write(US, "a")
    cluster.heal()
    age = wait_until(lambda: cluster.trigger()["oldestAgeNs"], 10, "an age")
    assert age < time.monotonic_ns() - began

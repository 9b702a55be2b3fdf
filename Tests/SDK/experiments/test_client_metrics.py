"""Metrics compared with what independent clients measured.

A closed-loop client uses us-east-1 and an open-loop client uses eu-west-1. Each keeps its own log,
and every expected value comes from those logs or from what the clients read back.
"""

import collections
import concurrent.futures
import itertools
import json
import re
import subprocess
import threading
import time

import pytest
from botocore.exceptions import BotoCoreError, ClientError
from conftest import BINARY, regions_text, typed, wait_until

from experiments.test_run import environment, run
from experiments.test_truth import EU, US, Recorded, eventually

Call = collections.namedtuple("Call", "key start end is_ok")


class Client:
    """Writes numbered items in the background and logs every call, in seconds."""

    pause = 0.01

    def __init__(self, cluster, region, prefix, timeout=60, endpoint=None):
        self.region, self.prefix, self.calls, self.errors = region, prefix, [], []
        self.sdk = cluster.client(region, endpoint, retries=0, timeout=timeout)
        self.stopped = threading.Event()
        self.thread = threading.Thread(
            target=self.closed_loop if region == US else self.open_loop, daemon=True
        )
        self.thread.start()

    def send(self, key):
        self.sdk.put_item(TableName="things", Item=typed({"pk": key, "by": self.region}))

    def put(self, number):
        key, start, is_ok = f"{self.prefix}{number}", time.monotonic(), True
        try:
            self.send(key)
        except (BotoCoreError, ClientError) as error:
            self.errors.append(type(error).__name__)
            is_ok = False
        self.calls.append(Call(key, start, time.monotonic(), is_ok))

    def closed_loop(self):
        for number in itertools.count():
            self.put(number)
            if self.stopped.wait(self.pause):
                return

    def open_loop(self):
        start = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(200) as pool:
            for number in itertools.count():
                if self.stopped.wait(start + number / 25 - time.monotonic()):
                    return
                pool.submit(self.put, number)

    def stop(self):
        self.stopped.set()
        self.thread.join()
        self.calls.sort(key=lambda call: call.start)

    @property
    def failures(self):
        """The calls that were not served within a second."""
        return [call for call in self.calls if not call.is_ok or call.end - call.start > 1]


@pytest.fixture
def cluster(cluster_factory):
    made = Recorded()
    cluster_factory.clusters.append(made)
    made.make_table()
    return made


@pytest.fixture
def clients():
    """Starts clients, and stops them even if the test fails."""
    started = []

    def start(*arguments, kind=Client, **options):
        started.append(kind(*arguments, **options))
        return started[-1]

    yield start
    for client in started:
        client.stopped.set()


def await_successes(clients, count):
    since = time.monotonic()
    wait_until(
        lambda: all(
            sum(c.is_ok and c.start > since for c in client.calls) >= count for client in clients
        ),
        90,
        f"{count} successful calls",
    )


def measure(cluster, *metrics):
    """Returns the value of each metric, which is written with a limit, and the whole report."""
    limits = [word for metric in metrics for word in ("--expect", metric)]
    report = cluster.json("report", "--since", "1h", *limits, check=False)
    return [line["value"] for line in report["expectations"]], report


def fault_times(report):
    origin = report["originNs"] / 1e9
    return [(origin + fault["from"], origin + fault["until"]) for fault in report["faults"]]


def covered(spans):
    """The length of the union of (start, end) pairs."""
    total = reached = 0
    for start, end in sorted(spans):
        total += max(0, end - max(start, reached))
        reached = max(reached, end)
    return total


def impaired(client, gap):
    """The time in failed calls, and between those that are consecutive or under `gap` apart."""
    failures = client.failures
    between = [
        (one.start, other.end)
        for one, other in itertools.pairwise(failures)
        if other.start - one.end < gap or client.calls.index(other) == client.calls.index(one) + 1
    ]
    return covered([(call.start, call.end) for call in failures] + between)


def longest_pause(client):
    """The longest time without a call in flight, as when the test's own process stalls."""
    ends = itertools.accumulate((call.end for call in client.calls), max)
    return max(0, *(call.start - end for end, call in zip(ends, client.calls[1:], strict=False)))


def slack(client):
    """The gateway's times differ from a client's by up to the duration of a normal call.

    A pause of the client may count as downtime, although none of its calls failed.
    """
    slowest = max(call.end - call.start for call in client.calls if call.is_ok)
    return 0.25 + 2 * slowest + longest_pause(client)


def check_outage(cluster, client):
    names = ["availability", "unavailable", "error window", "rto", "detection"]
    names += ["latency max", "latency p90"]
    (availability, unavailable, window, rto, detection, slowest, p90), report = measure(
        cluster,
        *(
            f"{name} in {client.region} < {'1%' if name == 'availability' else '1s'}"
            for name in names
        ),
    )
    faults, failures, error = fault_times(report), client.failures, slack(client)
    outage = covered((call.start, call.end) for call in failures)
    assert unavailable == pytest.approx(outage, abs=error)
    assert window == pytest.approx(outage, abs=error)
    # The RTO also includes a slow start after the heal; test_recovery.py checks its value.
    assert rto > outage - error
    noticed = min(min(call.end, call.start + 1) for call in failures)
    assert any(abs(noticed - start - detection) < error for start, _ in faults)
    assert slowest == pytest.approx(max(c.end - c.start for c in client.calls), abs=error)

    # Both loops must report the share of time in which they were served.
    first, last = faults[0][0], min(max(end for _, end in faults) + 2, client.calls[-1].end)
    if client.region == EU:
        made = [call for call in client.calls if call.end >= first and call.start <= last]
        lost_share = sum(call in failures for call in made) / len(made)
    else:
        last = max(last, failures[-1].end)
        lost_share = outage / (last - first)
    assert availability == pytest.approx(1 - lost_share, abs=error / (last - first))
    if outage - error > 0.2 * (client.calls[-1].end - client.calls[0].start):
        assert p90 > 1 - error, "the outage lasted for well over a tenth of the run"


def check_deliveries(cluster):
    """Functions in both regions log their events; no key was written twice."""
    cluster.heal()
    cluster.converged("things")
    logs = [cluster.directory / f"{region}.jsonl" for region in (US, EU)]
    for log in logs:
        log.touch()
        options = ("--region", log.stem, "--from-start", "--exec", f"sh -c 'cat >> {log}'")
        cluster.atoll("trigger", "add", "things", *options, "--batch-size", "1000")
    stored = set(owners(cluster, US))
    wait_until(
        lambda: all(set(re.findall(r'"S": ?"([^"]+)"', log.read_text())) == stored for log in logs)
    )
    eventually(lambda: measure(cluster, "delivered twice = 0")[0], [len(stored)])


def test_outages_weigh_as_long_as_they_last(cluster, clients):
    both = [clients(cluster, US, "us", timeout=3), clients(cluster, EU, "eu", timeout=1.5)]
    await_successes(both, 25)
    for client in both:
        cluster.fault("endpoint", client.region, "--shape", "silent")
    wait_until(lambda: all(client.failures for client in both))
    cluster.heal()
    await_successes(both, 50)
    for client in both:
        client.stop()
    for client in both:
        check_outage(cluster, client)


def test_errors_weigh_as_long_as_they_last(cluster, clients):
    """The cluster has had no clients, whose pause after an outage would count as downtime."""
    metrics = [
        f"{name} in {region} < 1s" for region in (US, EU) for name in ("unavailable", "degraded")
    ]
    for region in (US, EU):
        cluster.fault("endpoint", region, "--shape", "errors", "--share", "20%")
    both = [clients(cluster, region, region) for region in (US, EU)]
    await_successes(both, 40)
    for client in both:
        client.stop()
    values, _ = measure(cluster, *metrics)
    for client, down, degraded in zip(both, values[::2], values[1::2], strict=True):
        error = slack(client)
        # Each metric bridges only its own gaps, so neither has those between down and degraded.
        gaps = [b.start - a.end for a, b in itertools.pairwise(client.failures)]
        unbridged = sum(sorted(gap for gap in gaps if gap < 1 - error)[-2:]) if down else 0
        # If backoff halves a client's rate, that time is both degraded and without service.
        assert impaired(client, 1 - error) - error - unbridged <= down + degraded
        assert max(down, degraded) <= impaired(client, 1 + error) + 2 * error
    # Downtime needs intervals in which most calls fail, which the open loop rarely has.
    if len(both[1].failures) >= 8 and slack(both[1]) < 0.5:
        assert values[3] > 0
    check_deliveries(cluster)


def owners(cluster, region):
    """Maps each key to the region whose write a scan returns."""
    pages = (
        cluster.client(region)
        .get_paginator("scan")
        .paginate(TableName="things", ConsistentRead=True)
    )
    return {item["pk"]["S"]: item["by"]["S"] for page in pages for item in page["Items"]}


def check_conflict_tile(film):
    """Returns the last total, after checking that every sample matches the events up to it."""
    events = [event for event in film["events"] if event["kind"] == "conflict"]
    for moment in film["moments"]:
        listed = sum(event.get("count", 1) for event in events if event["at"] <= moment["at"])
        assert (moment["conflicts"] or 0) == listed
    return film["moments"][-1]["conflicts"]


def test_replication_metrics_match_what_clients_read_back(cluster, clients):
    cluster.fault("partition", US, EU)
    # Both clients write the same keys, once each.
    closed, opened = both = [clients(cluster, region, "k") for region in (US, EU)]
    await_successes(both, 20)
    for client in both:
        client.stop()
    assert all(call.is_ok for client in both for call in client.calls)
    cluster.write(US, "unseen", by=US)
    old_reads = sum(cluster.get("things", region, "unseen") is None for region in (US, EU, EU))
    asked = time.monotonic()
    cluster.fault("endpoint", US, "--shape", "errors")
    injected = time.monotonic()
    with pytest.raises(ClientError):
        cluster.write(US, "rejected")
    healing = time.monotonic()
    cluster.heal()
    keys = {call.key for client in both for call in client.calls} | {"unseen"}
    wait_until(
        lambda: keys == set(owners(cluster, US)) and owners(cluster, US) == owners(cluster, EU)
    )
    cluster.converged("things")
    converged, final = time.monotonic(), owners(cluster, EU)

    gone = sum(final[call.key] != client.region for client in both for call in client.calls)
    counts, _ = measure(
        cluster,
        "lost = 0",
        "overwritten = 0",
        "conflicts = 0",
        "rpo < 1",
        "late < 1",
        "old reads = 0",
        "anomalies = 0",
        "rejected writes = 0",
    )
    assert gone >= 20 and old_reads == 2
    # No single order explains the old reads, or an item that both clients created.
    anomalies = len({c.key for c in closed.calls} & {c.key for c in opened.calls}) + 1
    assert counts == [gone] * 3 + [len(closed.calls) + 1] * 2 + [old_reads, anomalies, 0]
    (rpo, late, catching_up, *lags), _ = measure(
        cluster,
        "rpo < 1s",
        "late < 1s",
        "converged < 1s",
        *(f"lag max from {region} < 1s" for region in (US, EU)),
    )
    assert asked - closed.calls[0].end <= rpo == late <= injected - closed.calls[0].start
    assert 0 <= catching_up <= converged - healing
    for client, lag in zip(both, lags, strict=True):
        assert healing - client.calls[0].end <= lag <= converged - client.calls[0].start
    eventually(lambda: check_conflict_tile(cluster.get_json(8090, "/v1/film")), gone)

    # A region is lost permanently, with the writes that only it had.
    cluster.fault("partition", US, EU)
    doomed, spared = both = [clients(cluster, region, region) for region in (US, EU)]
    await_successes(both, 10)
    cluster.fault("kill", US, "--wipe", "--force")
    with pytest.raises((BotoCoreError, ClientError)):
        cluster.write(US, "rejected")
    for client in both:
        client.stop()
    final = owners(cluster, EU)
    missing = sum(call.is_ok and call.key not in final for call in doomed.calls + spared.calls)
    values, report = measure(cluster, f"lost = {gone + missing}", f"overwritten = {gone}")
    assert missing >= 10 and values == [gone + missing, gone]
    assert (report["verdict"], report["writes"]["vanished"]) == ("held", missing)


@pytest.mark.parametrize("options", [(), ("--seeds", "1")], ids=["real", "simulated"])
def test_a_replay_agrees_with_its_report(tmp_path, options):
    (tmp_path / "small.yaml").write_text(regions_text(US, EU))
    _, report = run(
        tmp_path,
        f"""
        topology: small.yaml
        load: {{{US}: 30/s, {EU}: 30/s, items: shared, keys: 3, reads: 0%}}
        steps: [{{at: 500ms, fault: partition {US} {EU} --for 1s}}]
        """,
        *options,
    )
    replayed = subprocess.run(
        [BINARY, "replay", "--output", "film.json"],
        cwd=tmp_path,
        env=environment(tmp_path),
        check=True,
        capture_output=True,
    )
    # Only the report has a verdict, since a replay does not check the expectations.
    assert b"PASS" not in replayed.stdout + replayed.stderr
    film = json.loads((tmp_path / "film.json").read_text())
    (step,), (band,) = report["steps"], film["faults"]
    events = [event["at"] for event in film["events"] if event.get("fault") == band["id"]]
    for times in ([band["from"], band["to"]], events):
        shown = [(at - film["origin"]) / 1e6 for at in times]
        assert shown == pytest.approx([step["from"], step["until"]], abs=2e-6)
    # A real run's timeline can end before its last conflicts have been read.
    assert check_conflict_tile(film) or not options


def test_a_permanent_loss_is_not_simulated(tmp_path):
    status, error = run(
        tmp_path,
        f"""
        regions: [{US}, {EU}]
        load: {{{US}: 10/s}}
        steps: [{{at: 1s, fault: restart {US} --wipe --force}}]
        """,
        "--seeds",
        "1",
    )
    assert status == 2 and "permanent data loss (--force) is not simulated" in error

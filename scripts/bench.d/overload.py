"""What clients and the disk see when three regions get more large writes than they can store."""

# mypy: allow-untyped-calls
import collections
import itertools
import time
import types
from typing import Any

import disk
from client import Connection, ServiceError, encode, item_of_size
from cluster import Cluster, in_parallel
from figures import Targets, quantile, table, text

TABLE = "overload"
ITEM_BYTES = 100_000
ACCEPTED = "200"
THROTTLED = "400 ThrottlingException"
# The shortest read timeout of the AWS SDKs.
TIMEOUT = 30
KEY_MARK = "#" * 8


def write(port: int, region: str, keys: range, until: float) -> list[tuple[str, float]]:
    """Overwrites items without pause or retries; returns each outcome and its latency."""
    item = item_of_size(ITEM_BYTES, pk=KEY_MARK)
    request = encode("PutItem", {"TableName": TABLE, "Item": item}, region)
    head, _, tail = request.partition(KEY_MARK.encode())
    # A put that changes nothing would cost less, so each pass over the keys changes all the data.
    data = item["data"]["S"].encode()
    tails = [tail, tail.replace(data, data[::-1])]
    results: list[tuple[str, float]] = []
    with Connection(port, TIMEOUT) as connection:
        for rest, key in itertools.cycle(itertools.product(tails, keys)):
            start = time.monotonic()
            if start >= until:
                break
            try:
                status, _, body = connection.exchange(b"%b%08d%b" % (head, key, rest))
                is_ok = status == 200
                outcome = ACCEPTED if is_ok else f"{status} {ServiceError(status, body).name}"
            except OSError as error:
                outcome = type(error).__name__
            results.append((outcome, time.monotonic() - start))
    return results


def sample_disk(cluster: Cluster, until: float) -> list[dict[str, int]]:
    """Returns the bytes of all nodes' items and journals, once a second."""
    samples = [disk.parts(cluster)]
    while time.monotonic() < until:
        time.sleep(1)
        samples.append(disk.parts(cluster))
    return samples


def measure(settings: types.SimpleNamespace, cluster: Cluster) -> dict[str, Any]:
    start = time.monotonic()
    until = start + settings.seconds

    def work(number: int) -> list[Any]:
        if number == settings.clients:
            return sample_disk(cluster, until)
        region = cluster.regions[number % len(cluster.regions)]
        keys = range(number, settings.items, settings.clients)
        return write(cluster.region_port(region), region, keys, until)

    *clients, samples = in_parallel(work, range(settings.clients + 1))
    elapsed = time.monotonic() - start
    results = [result for client in clients for result in client]
    outcomes = collections.Counter(outcome for outcome, _ in results)
    drained = cluster.wait_drained(TABLE)
    samples.append(disk.parts(cluster))
    stored = sum(one["items"] for one in cluster.wait_led(TABLE, cluster.regions[0]).values())
    return {
        "outcomes": dict(outcomes),
        "acceptedPerSecond": outcomes[ACCEPTED] / elapsed,
        "p99Seconds": quantile([seconds for _, seconds in results], 0.99),
        "drainSeconds": drained,
        "tableBytes": stored * ITEM_BYTES,
        "disk": samples,
    }


def run(settings: types.SimpleNamespace) -> tuple[dict[str, Any], Targets, float]:
    start = time.monotonic()
    with Cluster(settings, "three-regions") as cluster:
        cluster.create_table(TABLE, regions=cluster.regions)
        settings.progress(f"overload for {settings.seconds} s")
        result = measure(settings, cluster)
    outcomes = result["outcomes"]
    total = sum(outcomes.values())
    print(f"Overload, three-regions: {settings.clients} clients put 100 KB items at the gateway.")
    print(
        table(
            ["outcome", "writes", "share"],
            [
                [name, f"{count:,}", text(100 * count / total, "%", 2)]
                for name, count in sorted(outcomes.items())
            ],
        )
    )
    print(
        f"{result['acceptedPerSecond']:,.0f} writes/s accepted; p99 {result['p99Seconds']:.1f} s; "
        f"replication drained in {result['drainSeconds']:.1f} s"
    )
    peak = max(result["disk"], key=lambda sample: sum(sample.values()))
    copies = disk.COPIES * result["tableBytes"]
    print(
        f"Peak disk: {peak['items'] / 1e6:,.0f} MB of items and {peak['journals'] / 1e6:,.0f} MB "
        f"of journals, {text(sum(peak.values()) / copies if copies else None)} times the nine "
        f"copies of a {result['tableBytes'] / 1e6:,.0f} MB table"
    )
    targets = Targets()
    unknown = total - outcomes.get(ACCEPTED, 0) - outcomes.get(THROTTLED, 0)
    targets.at_most("writes neither accepted nor throttled under overload", unknown, 0, "", 0)
    return result, targets, time.monotonic() - start

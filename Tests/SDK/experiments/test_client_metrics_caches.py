"""Cache metrics, compared with the log of a proxy between the load and the cache.

These metrics need generated load, which is an open loop, so there is no closed-loop case.
"""

import collections
import http.client
import http.server
import json
import threading
import time

import pytest
from conftest import regions_text, wait_until
from gated_run import gated  # noqa: F401

from experiments.test_truth import EU, US

Read = collections.namedtuple("Read", "at is_hit has_item")


class Proxy(http.server.BaseHTTPRequestHandler):
    """Forwards and logs reads. It fails writes, which would refresh the cache."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_POST(self):
        at, request = time.monotonic(), self.rfile.read(int(self.headers["Content-Length"]))
        status, outcome, body = 503, "none", b"{}"
        if self.headers["X-Amz-Target"].endswith("GetItem"):
            cache = http.client.HTTPConnection("127.0.0.1", self.server.cache_port, timeout=60)
            headers = {name: value for name, value in self.headers.items() if name != "Host"}
            cache.request("POST", "/", request, headers)
            response = cache.getresponse()
            status, body = response.status, response.read()
            outcome = response.getheader("x-atoll-cache")
            cache.close()
            if status == 200:
                self.server.reads.append(Read(at, outcome == "hit", "Item" in json.loads(body)))
        self.send_response_only(status)
        self.send_header("x-atoll-cache", outcome)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


@pytest.fixture
def cluster(cluster_factory):
    text = regions_text(US, EU, dax="{nodes: 1, item-ttl: 1h}")
    return cluster_factory(text=text, options=["--record", "record"])


@pytest.fixture
def reads(cluster, tmp_path):
    """The reads of the cache in eu-west-1, whose port in the state file becomes the proxy's."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Proxy) as server:
        server.cache_port, server.reads = cluster.dax_port(EU), []
        threading.Thread(target=server.serve_forever, daemon=True).start()
        state = cluster.state
        next(cache for cache in state["dax"] if cache["region"] == EU)["port"] = server.server_port
        cluster.show_state(tmp_path, state)
        yield server.reads
        server.shutdown()


def test_cache_metrics_match_the_responses_that_the_load_got(cluster, reads, gated):  # noqa: F811
    def await_reads(count):
        total = len(reads) + count
        wait_until(lambda: len(reads) >= total, 90, f"{count} reads")

    # The cache in eu-west-1 remembers that the only item is absent, until it is flushed.
    load = {US: "20/s", EU: "20/s", "reads": "50%", "items": "shared", "keys": 1, "writers": [US]}
    metrics = [f"hits in {EU} > 1%", f"stale reads in {EU} = 0", f"staleness in {EU} < 1s"]
    metrics += ["stale after failover < 1s", "latency max < 1s"]
    setup = f"atoll fault pause-replication {US}"
    run = gated(cluster, [f"fail-over {US} to {EU}"], metrics, load=load, setup=setup)
    run.wait()
    # These hits are not stale, because their region's table lacks the item too.
    await_reads(30)
    healing = time.monotonic()
    cluster.heal()
    wait_until(lambda: cluster.get("atoll-load", EU, "0"), what="the item's arrival")
    arrived = time.monotonic()
    await_reads(30)
    moving, moved = run.advance(), run.wait()
    await_reads(30)
    cluster.converged("atoll-load")
    cluster.atoll("dax", "flush", "--region", EU)
    wait_until(lambda: reads[-1].has_item, what="a read from the table")
    (hits, stale, staleness, after_failover, slowest), report = run.finish()

    # The load ignores responses after its timeout. It times a read from its scheduled start, which
    # precedes the proxy's time by at most the longest latency.
    ignored = sum(sum(region["unanswered"]) for region in report["timeline"]["traffic"])
    old = sorted(read.at for read in reads if read.is_hit and not read.has_item)
    early = [at - slowest for at in old[: len(old) - ignored]] or [0]
    share = sum(read.is_hit for read in reads) / len(reads)
    assert share < 1 and hits == pytest.approx(share, abs=ignored / len(reads) + 1e-6)
    assert sum(at > arrived for at in early) <= stale <= sum(at > healing for at in old)
    assert early[-1] - arrived <= staleness <= old[-1] - healing
    assert early[-1] - moved <= after_failover <= old[-1] - moving

"""The dashboard, `atoll top` and Prometheus count the failures that clients saw."""

import contextlib
import json
import re
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from botocore.exceptions import BotoCoreError, ClientError
from conftest import Cluster, regions_text, wait_until

US, EU = "us-east-1", "eu-west-1"


@pytest.fixture(scope="module")
def shared() -> Iterator[Cluster]:
    text = regions_text(US, EU, network="{latency: 1ms}", partitions_per_table=1)
    with contextlib.closing(Cluster(text=text)) as cluster:
        yield cluster


@pytest.fixture
def cluster(shared: Cluster) -> Iterator[Cluster]:
    yield shared
    shared.atoll("load", "--stop")
    shared.heal()


def get(cluster: Cluster, path: str) -> Any:
    url = f"http://127.0.0.1:{cluster.state['controlPort']}/v1/{path}"
    with urllib.request.urlopen(url) as response:
        return json.load(response)


def counted(cluster: Cluster, outcome: str = "error") -> int:
    sample = rf'atoll_client_requests_total{{region="{US}",outcome="{outcome}"}} (\d+)'
    [count] = re.findall(sample, cluster.metrics())
    return int(count)


def charted(cluster: Cluster, name: str) -> Any:
    return get(cluster, "requests/metrics?last=300")["regions"][0][name]


def latest(cluster: Cluster) -> Any:
    return get(cluster, "film")["moments"][-1]


def errors_in_top(cluster: Cluster) -> str:
    lines: list[str] = cluster.atoll("top").stdout.splitlines()
    return next(line for line in lines if line.startswith(f"  {US} ")).split()[-2]


@pytest.mark.parametrize("shape", ["dead", "cut", "refuse", "silent", "errors", "slow"])
def test_every_failed_request_counts_once(cluster: Cluster, shape: str) -> None:
    cluster.atoll("load", "--rate", "40")
    before, is_closed = counted(cluster), shape in ("dead", "refuse")
    cluster.fault("region-down", US, "--shape", shape, *["--latency", "3s"] * (shape == "slow"))
    wait_until(lambda: get(cluster, "load")["regions"][0]["failed"] >= 30)
    wait_until(lambda: latest(cluster)["errors"][0] and latest(cluster)["succeeded"][0] == 0)
    wait_until(lambda: re.match("(≥|>=)" * is_closed + "[1-9]", errors_in_top(cluster)))
    failed = cluster.json("load", "--stop")["regions"][0]["failed"]
    # A request can still be unread in its socket when the port closes.
    wait_until(lambda: failed - 5 * is_closed <= counted(cluster) - before <= failed)

    before = counted(cluster)
    with pytest.raises((BotoCoreError, ClientError)):
        cluster.client(US, retries=0, timeout=0.5).list_tables()
    wait_until(lambda: sum(charted(cluster, "errors")) == counted(cluster) == before + 1)


def test_the_errors_at_a_closed_port_are_unknown_and_not_zero(cluster: Cluster) -> None:
    cluster.fault("endpoint", US, "--shape", "refuse")
    wait_until(
        lambda: latest(cluster)["errors"] == [None, 0] and charted(cluster, "portClosed")[-1]
    )
    assert errors_in_top(cluster) in ("–", "-")
    assert f'atoll_region_port_closed{{region="{US}"}} 1' in cluster.metrics()
    cluster.heal()
    wait_until(
        lambda: latest(cluster)["errors"] == [0, 0] and not charted(cluster, "portClosed")[-1]
    )
    assert any(charted(cluster, "portClosed"))


def test_a_rejected_request_is_no_success(cluster: Cluster) -> None:
    def counts() -> list[int]:
        return [counted(cluster, outcome) for outcome in ("success", "rejected", "error")]

    success, rejected, error = counts()
    with pytest.raises(ClientError):
        cluster.put("missing", US, "key")
    assert counts() == [success, rejected + 1, error]


def test_the_load_of_an_experiment_counts_too(cluster_factory: Any, tmp_path: Path) -> None:
    cluster = cluster_factory(text=regions_text(US), options=("--record", tmp_path / "history"))
    plan = tmp_path / "refused.yaml"
    step = f"{{at: 1s, fault: endpoint {US} --shape refuse --for 2s}}"
    plan.write_text(f"load: {{{US}: 30/s}}\nsteps: [{step}]\n")
    before = counted(cluster)
    report = cluster.json("run", plan, "--cluster", cluster.state["name"], check=False)
    failed = sum(phase["failed"] for phase in report["phases"])
    assert failed > 20 and counted(cluster) - before == pytest.approx(failed, abs=5)


def test_a_request_that_the_global_endpoint_cannot_route_counts(cluster_factory: Any) -> None:
    cluster = cluster_factory(text=regions_text(US, EU, global_endpoint="{interval: 1h, ttl: 0s}"))
    cluster.fault("empty-dns", US)
    client = cluster.client(US, f"http://127.0.0.1:{cluster.state['globalPort']}", retries=0)
    with pytest.raises(BotoCoreError):
        client.list_tables()
    assert counted(cluster) == 1


@pytest.mark.parametrize(
    ("shape", "word"), [("dead", "down"), ("refuse", "refuse"), ("cut", "cut")]
)
def test_an_outage_has_its_shape(cluster: Cluster, shape: str, word: str) -> None:
    cluster.fault("region-down", US, "--shape", shape)
    failure = {"shape": shape, "isPartial": False}
    assert get(cluster, "status")["regions"][0]["failure"] == failure
    wait_until(lambda: latest(cluster).get("failures") == [failure, None])
    assert re.search(rf"^  {US} +{word} ", cluster.atoll("top").stdout, re.M)
    assert f'atoll_region_outage{{region="{US}"}} 1' in cluster.metrics()


def test_every_terminal_view_shows_the_result_of_an_outage(cluster: Cluster) -> None:
    def shown(*command: str) -> str:
        return " ".join(cluster.atoll(*command, check=False).stdout.split())

    cluster.atoll("load", "--rate", "40", "--failover")
    wait_until(lambda: get(cluster, "load")["regions"][0]["writes"] >= 20)
    down = cluster.fault("region-down", US)["id"]
    slow = cluster.fault("slow", US, EU, "--latency", "5ms")["id"]
    views = [("status",), ("top",), ("load", "status")]
    for view in views:
        wait_until(lambda view=view: f"Clients of {US} moved to {EU}" in shown(*view))
    assert f"{US} {EU} " in shown("load", "status")

    # Another fault keeps the outage open, so this heal has only the figures so far.
    text = shown("heal", slow)
    assert "(ongoing, " in text and "For the final result, run: atoll status" in text

    healed = shown("heal", down)
    is_final = "(final, " in healed
    assert is_final != ("For the final result" in healed), healed
    wait_until(lambda: get(cluster, "load")["outages"][-1]["state"] == "final", 90)
    outage = get(cluster, "status")["latestOutage"]
    labels = {"detection": "Noticed", "rto": "RTO", "lost": "Lost", "converged": "Converged"}
    labels["exposure"] = "Backlog"
    rpo = {"count": "Unreplicated", "seconds": "RPO"}
    rows = [
        f"{labels.get(row['name'], rpo.get(row['unit']))} {row['text']} "
        for row in outage["figures"]
    ]
    assert len(rows) == 7
    wait_until(lambda: latest(cluster)["outageResult"]["state"] == "final")
    for text in [shown(*view) for view in views] + [healed] * is_final:
        # Without a UTF-8 locale, top writes bounds in ASCII.
        text = re.sub(r"-(?=[\d.]+ m?s )", "–", text.replace(">=", "≥"))
        assert f"Outage {outage['number']} (final, " in text
        assert all(row in text for row in rows), text

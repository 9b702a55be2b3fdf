"""Customers in several regions, their connections, the operator, and calls between copies."""

import json
import random
import re
import shlex
import socket
import subprocess
from pathlib import Path

import pytest
from conftest import BINARY, port_offset, wait_until
from experiments.test_run import environment, notices, run
from sweeps import sweep

from applications.test_lost_write_export import EU, US
from applications.test_router import ECHO, receive, request, running
from applications.test_services import PYTHON, rehearse

PROGRAM = f"{PYTHON} {shlex.quote(str(Path(__file__).with_name('customer_shop.py')))}"
API = {"command": PROGRAM, "health": "/health"}
ROUTER = {"service": "api", "interval": "1s", "threshold": 2, "ttl": "1s"}
MANUAL = {"service": "api", "checks": "none", "ttl": "1s"}
SHOP = {
    "services": {"api": API},
    "router": ROUTER,
    "probe": {"url": "/orders/{n}", "method": "POST", "rate": 10},
    "expect": ["rto < 8s", "lost = 0"],
}
ERRORS = ["--scenario", "region-errors"]


def client(kind):
    return {"probe": None, "program": f"exec {PROGRAM} {kind}"}


def ledger(place):
    return [line.split() for line in (place / "ledger").read_text().splitlines()]


def assert_rto_covers_the_ledger(place, report):
    failures = [float(start) for start, _, _, status in ledger(place) if status != "200"]
    (rto,) = [row["bounds"] for row in report["figures"] if row["name"] == "rto"]
    assert rto["min"] >= failures[-1] - failures[0] - 0.3
    assert report["failedCalls"] >= len(failures)


def test_a_shared_counter_fails_a_partition_under_latency_routing(tmp_path):
    plan = SHOP | {"router": ROUTER | {"policy": "latency"}, "expect": ["lost = 0"]}
    plan["probe"] = plan["probe"] | {"url": "/sold"}
    status, report = rehearse(tmp_path, plan, "--scenario", "partition")
    assert (status, report["cause"]["kind"]) == (1, "concurrent-updates")
    assert report["servingRegions"] == report["writingRegions"] == [US, EU]
    assert re.search(
        r"Routing: latency, checks .* \(faster than Route 53", str(report["assumptions"])
    )


def test_a_single_customer_uses_one_region(tmp_path):
    plan = SHOP | {"router": MANUAL | {"policy": "latency"}, "customers": "single"}
    report = rehearse(tmp_path, plan, "--scenario", "no-fault")[1]
    assert report["servingRegions"] == [US]


def test_the_rto_lasts_until_the_last_customer_has_moved(tmp_path):
    router = ROUTER | {"policy": "weighted", "weights": {US: 1, EU: 4}, "ttl": "5s"}
    steps = [{"at": "3s", "fault": f"region-down {US} --shape errors --for 9s"}]
    plan = SHOP | client("new") | {"router": router, "steps": steps, "expect": ["rto < 2s"]}
    status, report = rehearse(tmp_path, plan)
    assert status == 1
    assert [region for _, _, region, _ in ledger(tmp_path)[:10]].count(US) == 2
    assert_rto_covers_the_ledger(tmp_path, report)


def test_a_probe_sees_a_tenth_of_its_customers_without_service(tmp_path):
    plan = SHOP | {
        "router": MANUAL | {"policy": "weighted", "weights": {US: 1, EU: 9}},
        "steps": [{"at": "3s", "fault": f"region-down {US} --shape errors --for 6s"}],
        "expect": ["rto < 2s", "rto of probe < 2s", "rto of router < 2s"],
    }
    report = rehearse(tmp_path, plan)[1]
    assert [check["result"] for check in report["expectations"]] == ["broken"] * 3


@pytest.mark.parametrize("limit", [None, "1s"])
def test_a_connection_stays_in_its_region_until_it_ends(tmp_path, limit):
    router = ROUTER | ({"keep-alive": limit} if limit else {})
    status, report = rehearse(tmp_path, SHOP | client("reuse") | {"router": router}, *ERRORS)
    links = {(port, region) for _, port, region, _ in ledger(tmp_path)}
    assert len(links) == len(dict(links))
    assert_rto_covers_the_ledger(tmp_path, report)
    if limit:
        assert status != 1 and set(dict(links).values()) == {US, EU}
    else:
        assert (status, report["cause"]["kind"], len(links)) == (1, "stuck-connections", 1)


@pytest.mark.parametrize(
    ("operator", "cause"),
    sweep(
        [
            (None, "no-failover"),
            ({"after": "2s", "failback": {"after": "1s"}}, None),
            ({"after": "2s", "run": "atoll route off $ATOLL_FAILED_REGION"}, None),
            ({"after": "2s", "run": "exit 3"}, "runbook-failed"),
        ],
        in_ci=2,
    ),
    ids=["none", "failback", "runbook", "broken"],
)
def test_without_checks_only_the_operator_moves_customers(tmp_path, operator, cause):
    plan = SHOP | {"router": MANUAL, "operator": operator}
    status, report = rehearse(tmp_path, plan, "--scenario", "region-dead")
    assert (status, (report["cause"] or {}).get("kind")) == (int(bool(cause)), cause)
    assert report["servingRegions"] == ([US] if cause else [US, EU])
    actions = [action["isFailback"] for action in report["router"]["operatorActions"]]
    assert actions == ([False, True][: 1 + ("failback" in operator)] if operator else [])


@pytest.mark.parametrize("kind", ["new", "reuse"])
def test_a_failover_in_a_partition_must_move_the_customers(tmp_path, kind):
    plan = SHOP | client(kind) | {"expect": ["lost = 0"]}
    status, report = rehearse(tmp_path, plan, "--scenario", "failover-in-partition")
    assert (status, report["writingRegions"]) == ((0, [US, EU]) if kind == "new" else (2, [US]))
    assert ("Open connections kept" in str(report["warnings"])) == (kind == "reuse")


def test_a_partition_stops_calls_between_copies(tmp_path):
    plan = SHOP | {
        "services": {"api": API | {"env": {"FORWARD": "${ATOLL_API_EU_WEST_1_URL}"}}},
        "steps": [{"at": "3s", "fault": f"partition {US} {EU} --for 4s"}],
        "expect": ["rto < 2s"],
    }
    status, report = rehearse(tmp_path, plan)
    assert (status, report["writingRegions"]) == (1, [EU])


def test_a_fixed_port_is_no_way_around_the_network(tmp_path):
    port = 8000 + port_offset()
    api = API | {"port": {EU: port}, "env": {"FORWARD": f"http://127.0.0.1:{port}"}}
    # Atoll samples the connections, so each call lasts long enough to be seen.
    api["env"]["DELAY"] = "0.2"
    status, report = rehearse(
        tmp_path, SHOP | {"services": {"api": api}}, "--scenario", "partition"
    )
    assert status == 2 and "$ATOLL_API_EU_WEST_1_URL" in report["reason"]


def connect(url):
    return socket.create_connection(("127.0.0.1", int(url.rsplit(":", 1)[1])), 60)


def test_locations_paths_and_relays_lead_to_their_copies(tmp_path):
    (tmp_path / "cart").mkdir()
    services = {
        "api": f"echo $ATOLL_API_EU_WEST_1_URL > $AWS_REGION.url; exec {ECHO}",
        "cart": {"command": ECHO, "directory": "cart"},
    }
    routes = {
        "/a": "cart",
        "/a/b": "api",
        "/u/*/cart": "cart",
        "/u/0/cart": "api",
        "/u/1234": "api",
    }
    router = {"policy": "latency", "checks": "none", "routes": routes}
    carts = ["/a", "/a?x", "/a/bc", "/u/7/cart?x", "/u/1234/cart/1"]
    others = ["/ab", "/a/b/c", "/u/0/cart", "/u/7/8/cart", "/u//cart", "/u/7?/cart", "/u/7/carts"]
    with running(tmp_path, router, services=services) as app:
        with connect(app.variables["ATOLL_SERVICE_EU_WEST_1_URL"]) as customer:
            for path in carts + others:
                customer.sendall(request(path))
                assert receive(customer).headers["X-Atoll-Region"] == EU
        assert (tmp_path / "cart/ledger").read_text().split() == carts

        relay, body = (tmp_path / f"{US}.url").read_text(), random.Random(1).randbytes(2_000_000)
        with connect(relay) as caller:
            caller.sendall(request("/large", body=body))
            is_whole = receive(caller).body == body
            assert is_whole
            app.atoll(f"fault partition {US} {EU} --services-only")
            caller.sendall(request("/held"))
            with connect(relay) as impatient:
                impatient.sendall(request("/given-up"))
                impatient.settimeout(1)
                with pytest.raises(TimeoutError):
                    impatient.recv(1)
            wait_until(app.region)
            assert "/held" not in app.received()
            app.atoll("heal --all")
            assert receive(caller).status == 200
        app.finish()
        assert "/given-up" not in app.received()


@pytest.mark.parametrize("mode", sweep(["any-region", "one-region", "your-region"], in_ci=1))
def test_each_write_mode_fails_until_it_is_fixed(tmp_path, mode):
    place = tmp_path / "example"
    command = [BINARY, "example", "write-modes", "--output", place]
    subprocess.run(command, env=environment(tmp_path), check=True)
    text = (place / f"{mode}.yaml").read_text().replace("python3", PYTHON)
    status, report = run(place, text)
    assert status == 1 and report["writes"]["overwritten"] > 0
    status, report = run(place, text, "--set", "FIX=yes")
    assert (status, report["writingRegions"]) == (0, [US, EU]), report["reason"]
    assert "undeclared" not in notices(report)


@pytest.mark.parametrize(("limit", "moves"), [("follow-dns", True), ("1s", True), (None, False)])
@pytest.mark.parametrize("host", [["--simulate", "--no-shrink"], []], ids=["simulated", "real"])
def test_the_global_endpoint_keeps_connections(tmp_path, host, limit, moves):
    plan = {
        "regions": [US, EU],
        "global-endpoint": {"ttl": "1s"} | ({"keep-alive": limit} if limit else {}),
        "load": {US: "2/s"},
        "steps": [{"at": "2s", "do": f"route off {US}"}, {"at": "6s", "do": f"route on {US}"}],
        "expect": ["rto = 0"],
    }
    status, report = run(tmp_path, json.dumps(plan), *host)
    assert (status, "no client followed" in report["reason"]) == (
        (0, False) if moves else (2, True)
    )
    assert f"TTL 1s, keep-alive {limit or '1h'}." in str(report["assumptions"])


@pytest.mark.parametrize("host", [["--simulate", "--no-shrink"], []], ids=["simulated", "real"])
def test_generated_load_reconnects_after_errors(tmp_path, host):
    plan = {
        "regions": [US, EU],
        "global-endpoint": {"interval": "1s", "threshold": 1, "ttl": "1s"},
        # A failover that is faster than the lag would lose increments.
        "replication": "none",
        "load": {US: "20/s"},
        "steps": [{"at": "2s", "fault": f"endpoint {US} --shape errors --for 9s"}],
        "expect": [f"unavailable in {US} < 7s", "rpo < 1m"],
    }
    assert run(tmp_path, json.dumps(plan), *host)[0] == 0


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ({"customers": {"regions": ["mars-1"]}}, "expected one of us-east-1, eu-west-1"),
        ({"customers": {"regions": "all", "count": 1}}, "count"),
        ({"router": ROUTER | {"checks": "none"}}, "interval configures health checks"),
        ({"router": ROUTER | {"keep-alive": "25h"}}, "follow-dns"),
        ({"router": ROUTER | {"routes": {"/a/*": "api"}}}, "expected a path such as /cart"),
        ({"router": ROUTER | {"routes": {"/a/b*/c": "api"}}}, "or /users/*/cart"),
        ({"router": ROUTER | {"routes": {"/a": "cart"}}}, "unknown service"),
        ({"operator": {"run": "true"}}, "needs its reaction time"),
        ({"router": None, "operator": {"after": "1s"}}, "operator needs a router"),
    ],
)
def test_a_bad_file_is_refused(tmp_path, keys, message):
    status, text = rehearse(tmp_path, SHOP | keys, *ERRORS)
    assert status == 2 and message in str(text)

"""A strong table behind a global endpoint whose health checks read it, and what the views say of both."""
import contextlib

from conftest import regions_text, wait_until
from dashboard.test_page import Page, address, browser  # noqa: F401
from endpoints.test_routing import client, route
from global_tables.test_strong import FAR, HOME, NEAR, REGIONS, create, make_strong, members, states

CHECKS = "{table: orders, interval: 400ms, threshold: 2, ttl: 0s}"


def test_clients_leave_a_region_without_a_quorum(cluster_factory, browser):  # noqa: F811
    cluster = cluster_factory(
        text=regions_text(*REGIONS, partitions_per_table=2, network="{latency: 5ms}"),
        options=("--record", "recording", "--global-endpoint", CHECKS))

    def served_by():
        return client(cluster).describe_table(TableName="orders")["Table"]["TableArn"].split(":")[3]

    def wait_for(region, *healthy):
        wait_until(lambda: tuple(each["healthy"] for each in route(cluster)["regions"]) == healthy
                   and served_by() == region, 30, f"clients in {region}")

    make_strong(cluster, create(cluster, "orders"), witness=True)
    # A witness has no table to read.
    wait_for(HOME, True, True, False)
    fault = cluster.fault("pause-replication", HOME)
    wait_for(NEAR, False, True, False)

    sentence = f"no quorum for orders in {HOME}"
    lines = [sentence, f"GLOBAL failover routes to {NEAR} {HOME} unhealthy",
             "STRONG orders led by us-", f"{HOME} no quorum"]
    wait_until(lambda: all(line in " ".join(cluster.atoll("top", "--once").stdout.split())
                           for line in lines), 30, f"{lines}")
    page = Page(browser, address(cluster))
    with contextlib.closing(page.context):
        page.shows(sentence, f"routes to {NEAR}", "led by us-", "unhealthy", "witness")
        page.check()

    cluster.heal(fault)
    wait_for(HOME, True, True, False)
    assert "Scan" not in (cluster.directory / "recording" / "clients.jsonl").read_text()

    # With a region away, dissolving does not get to its end.
    cluster.fault("region-down", FAR)
    cluster.client(HOME).update_table(TableName="orders", **members("Delete", witness=True))
    wait_until(lambda: [states(cluster, "orders")[region] for region in (HOME, FAR)] == ["alone", "leaving"],
               30, "a region that serves alone")
    cluster.put("orders", HOME, "alone")
    assert f" --global-endpoint '{CHECKS}'\n" in cluster.atoll("down").stdout

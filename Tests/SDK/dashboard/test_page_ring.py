"""The dashboard's view of the ring, in a browser and on a real cluster."""

import re

import pytest
from conftest import Cluster
from playwright.sync_api import expect

from dashboard import test_page_data
from dashboard.test_page_data import HOSTILE, control, press, visit

shared_page, bare_page = test_page_data.shared_page, test_page_data.bare_page
US = "us-east-1"


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster("one-region")
    try:
        cluster.create_table("shop")
        yield cluster
    finally:
        cluster.close()


def test_a_key_is_followed_to_its_leader_and_to_the_next_one(cluster, bare_page):
    view = visit(cluster, bare_page, "ring", table="shop")
    control(view, "Key").fill(HOSTILE)
    location = cluster.json("ring", "locate", "shop", HOSTILE)
    path, [partition] = control(view, "Path"), location["regions"][0]["partitions"]
    expect(path).to_contain_text(location["hash"])
    expect(path).to_contain_text(f"partition {partition['place']} of 4 → leader")
    leader = re.search(r"leader (\w+)", path.inner_text())[1]
    press(view, f"Kill {US}-{leader}")
    expect(path).to_contain_text(re.compile(f"→ leader (?!{leader},)"))
    expect(view.locator("circle.is-down")).to_have_count(1)
    press(view, f"Restart {US}-{leader}")
    expect(view.locator("circle.is-down")).to_have_count(0)


def test_a_node_joins_and_is_drained(cluster, bare_page):
    view = visit(cluster, bare_page, "ring")
    expect(view.locator("circle")).to_have_count(3)
    press(view, "Add a node")
    expect(view).to_contain_text(f"add 1 node to {US}: done", timeout=90_000)
    expect(view.locator("circle")).to_have_count(4)
    [moves] = cluster.json("cluster", "wait")["change"]["moves"]
    expect(view).to_contain_text(f"{moves['moved']} of {moves['replicas']} replicas moved")
    press(view, f"Drain {US}-a2")
    expect(view).to_contain_text(f"remove {US}-a2: done", timeout=90_000)
    expect(view.locator("circle")).to_have_count(3)


def test_a_hot_partition_glows_and_its_split_appears(cluster, bare_page):
    view = visit(cluster, bare_page, "ring")
    control(view, "Hot key %").fill("90")
    press(view, "Start traffic")
    expect(view.locator(".is-hot")).to_have_count(1)
    assert cluster.json("load", "status")["settings"]["failover"]
    [hot] = cluster.json("ring", "locate", "atoll-load", "load-hot")["regions"][0]["partitions"]
    expect(view.locator(f"[data-partition='{hot['id']}'] .is-hot")).to_have_count(1)
    cluster.atoll("partition", "split", "atoll-load", "--at", "load-hot")
    expect(view.locator("[data-partition]")).to_have_count(5)
    press(view, "Stop traffic")
    expect(view).to_contain_text("Stopped on atoll-load")

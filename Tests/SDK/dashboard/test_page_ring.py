"""The dashboard's view of the ring, in a browser and on a real cluster."""

import json
import re

import pytest
from conftest import Cluster
from control_api import request
from playwright.sync_api import expect

from dashboard import test_page_data
from dashboard.test_page_data import HOSTILE, check_narrow, control, press, visit

pytestmark = pytest.mark.release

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
    expect(path).to_contain_text(re.compile(rf"follower \w+, {leader} is dead"))
    expect(view.locator(".node .is-down")).to_have_count(1)
    press(view, f"Restart {US}-{leader}")
    expect(view.locator(".node .is-down")).to_have_count(0)


def read_ring(cluster, query="layout=1"):
    status, text = request(cluster, "GET", f"/v1/ring?table=shop&{query}")
    assert status == 200, text
    return json.loads(text)


def walk(layout, position):
    """Walks clockwise over a layout's points until three zones are used."""
    points = sorted(
        ((int(point, 16) - int(position, 16)) % 2**64, point, node["name"], node["zone"])
        for node in layout["nodes"]
        for point in node["points"]
    )
    steps, used = [], set()
    for _, point, name, zone in points:
        if len(used) < 3:
            steps.append((point, name, "skip" if zone in used else "take"))
            used.add(zone)
    return steps


def check_walks(view, layout, partitions):
    """Requires that each drawn walk is the true one, and ends on the partition's real nodes."""
    for partition in partitions:
        steps = walk(layout, partition["position"])
        assert {name for _, name, verdict in steps if verdict == "take"} == set(partition["nodes"])
        control(view, "Partition").select_option(str(partition["id"]))
        drawn = view.locator("[data-verdict]").evaluate_all(
            "(all) => all.map(({ dataset }) => [dataset.point, dataset.verdict])"
        )
        expected = [[point, verdict] for point, _, verdict in steps]
        # A long walk has room to name only some of the points that it skips.
        assert drawn == [step for step in expected if step in drawn or step[1] == "take"]
        assert len(drawn) >= min(len(expected), 12)


def test_a_node_joins_and_is_drained(cluster, bare_page):
    view = visit(cluster, bare_page, "ring", table="shop")
    expect(view.locator(".node")).to_have_count(3)
    before = read_ring(cluster, "layout=1&nextJoin=1")
    press(view, "Add a node")
    expect(view).to_contain_text(f"add 1 node to {US}: done", timeout=90_000)
    expect(view.locator(".ring-change")).to_contain_text("a2 joined")
    assert view.locator(".points.joined").get_attribute("d").count("M") == 256
    [moves] = cluster.json("cluster", "wait")["change"]["moves"]
    expect(view).to_contain_text(f"{moves['moved']} of {moves['replicas']} replicas moved")

    after = read_ring(cluster)
    old, new = (ring["tables"][0]["partitions"] for ring in (before, after))
    assert after["change"]["ring"] == before["nextJoin"]["ring"]
    # With hash mod 4, a partition's replicas miss the new node only if they start at node 0.
    by_modulo = sum(int(partition["position"], 16) % 4 != 0 for partition in new)
    share = (after["nodes"][3]["partsPerMillion"] / 10_000, 75)
    expect(view.locator(".ring-change td")).to_have_text(
        [f"{share[0]:.1f}%", f"{share[1]:.1f}%", f"{moves['moved']} of 12", f"{by_modulo} of 12"]
    )
    expect(view.locator(".is-moved")).to_have_count(moves["moved"])
    check_walks(view, after["layout"], new)
    press(view, "Before")
    check_walks(view, before["layout"], old)
    check_narrow(bare_page)

    bare_page.tab.emulate_media(reduced_motion="no-preference")
    animations = view.get_by_role("button", name="After").evaluate(
        "(after) => (after.click(), document.getAnimations().map((each) => each.animationName))"
    )
    bare_page.tab.emulate_media(reduced_motion="reduce")
    assert "ring-arrive" in animations and animations.count("ring-travel") == moves["moved"]

    press(view, f"Drain {US}-a2")
    expect(view).to_contain_text(f"remove {US}-a2: done", timeout=90_000)
    expect(view.locator(".ring-change")).to_contain_text("a2 left")
    expect(view.locator(".node:not(.left)")).to_have_count(3)
    check_walks(view, before["layout"], old)


def test_the_zoom_goes_from_a_walk_to_the_whole_ring_and_back(cluster, bare_page):
    view = visit(cluster, bare_page, "ring", table="shop")
    taken = view.locator("[data-verdict=take]")
    expect(taken).to_have_count(3)
    for _ in range(9):
        press(view, "Zoom out")
    expect(view).to_contain_text("100% of the ring")
    press(view, "Fit the walk")
    for _ in range(3):
        press(view, "Move clockwise")
    expect(taken).to_have_count(0)
    press(view, "Fit the walk")
    expect(taken).to_have_count(3)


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

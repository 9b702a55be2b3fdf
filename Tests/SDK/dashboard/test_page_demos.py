"""The presenter layout, with the demos that need more than two plain regions of one node."""

import contextlib
import json
import re
import urllib.error
import urllib.request

import pytest
from conftest import Cluster, regions_text, wait_until
from control_api import request
from playwright.sync_api import Error, expect

from dashboard.test_page import EU, US, Page, address, browser  # noqa: F401
from dashboard.test_page_steps import TIMEOUT_MS, appears, leftovers

pytestmark = pytest.mark.release

DEMOS = {
    "A hot partition": r"^[1-9]\d? of 30 votes were throttled.* \d+ votes in all",
    "A bad deployment": f"{EU} has 0 rings.* It has 3 rings.* all 4 rings",
    "A migration": "has 3 orders.* 1 order differs.* 0 orders differ.* all 6 orders",
    "A stale cache": "has 12, but its cache returns 10.* The cache returns 12",
    "Strong or fast": r"took \d.* took \d.* the stale 10.* Both tables return 12",
    "Half a transaction": f"{EU} returns 60, 0",
}
RING_DEMOS = {
    "A node joins": r"hash [0-9a-f]{16}.* [1-4] of 12 replicas moved.* mod N, 75.0%.* all 4 items",
    "A leader dies": r"resumed within \d.* acknowledged 100.* alice has 120",
    "A hot key": r"All 4 partitions.* one of 5 partitions still takes \d+ of \d+",
}
# Lists the visible texts that are outside the window or smaller than 20 px.
UNREADABLE = """() => [...document.querySelectorAll("#demos :not(svg *)")].filter((element) => {
    if (!element.checkVisibility() || !element.innerText) return false;
    const { left, top, right, bottom } = element.getBoundingClientRect();
    return left < 0 || top < 0 || right > innerWidth || bottom > innerHeight
        || parseFloat(getComputedStyle(element).fontSize) < 20;
}).map((element) => element.innerText)"""


@contextlib.contextmanager
def open_page(browser, url):  # noqa: F811
    page = Page(browser, url)
    page.tab.set_viewport_size({"width": 1024, "height": 768})
    page.tab.set_default_timeout(TIMEOUT_MS)
    try:
        yield page
    finally:
        # Closing a context can hang and has no timeout, so the browser's exit closes this one.
        # One test closes its tab, which Playwright notices only in the next call.
        with contextlib.suppress(Error):
            page.tab.goto("about:blank")


def present(page, title):
    """Steps through a demo by key, checks that each step is readable, and returns the results."""
    page.button(f"Start: {title}").click()
    label, results = None, []
    while label != "Clean up and finish":
        label = appears(page, "#demos .primary:not([aria-busy])")
        assert "cannot continue" not in page.text, page.text
        assert page.tab.evaluate(UNREADABLE) == []
        results += page.tab.locator(".demo-result:visible").all_inner_texts()
        page.tab.keyboard.press("ArrowRight")
    expect(page.tab.locator(".demo-list")).to_be_visible()
    return " ".join(results)


@pytest.fixture(scope="module")
def cluster():
    settings = {"network": "{latency: 1ms}", "dax": "{nodes: 1}", "capacity": "x0.01"}
    cluster = Cluster(text=regions_text(US, EU, "ap-northeast-1", **settings))
    yield cluster
    cluster.close()


@pytest.fixture(scope="module")
def page(cluster, browser):  # noqa: F811
    with open_page(browser, address(cluster) + "#demos?present") as page:
        yield page


@pytest.mark.parametrize("title", DEMOS)
def test_a_demo_runs_and_cleans_up(cluster, page, title):
    results = present(page, title)
    assert re.search(DEMOS[title], results), results
    assert leftovers(cluster) == []
    assert cluster.client(US).list_backups(BackupType="ALL")["BackupSummaries"] == []
    assert not page.complaints


def test_the_link_of_the_quorum_stays_connected(page):
    for name in ("Start: Strong or fast", "Write to both", "Cut, write and read"):
        page.button(name).click()
    expect(page.tab.locator(".demo-link")).to_have_text(["cut", "cut"])
    expect(page.tab.locator(".demo-outer-link")).to_have_text("connected")
    page.button("End the demo").click()
    expect(page.tab.locator(".demo-list")).to_be_visible()


def test_cleanup_deletes_only_the_tables_of_demos(cluster):
    body = f'{{"table": "orders", "regions": ["{US}"]}}'
    status, text = request(cluster, "POST", "/v1/demos/cleanup", body)
    assert status == 400 and "atoll-demo-" in text
    own = body.replace("orders", "atoll-demo-orders")
    assert request(cluster, "POST", "/v1/demos/cleanup", own)[0] == 200


def test_the_routes_play_only_built_in_demos_and_limit_their_number(cluster):
    def post(name, table, **body):
        text = json.dumps({"table": table, **body})
        return request(cluster, "POST", f"/v1/demos/{name}", text)[0]

    tables = [f"atoll-demo-stale-read-{number:04x}" for number in range(17)]
    for table in ("", "orders", "atoll-demo-mine-0000", "atoll-demo-stale-read-a b&"):
        assert post("start", table, regions=[US, EU]) == 400
    for regions in ([], [US], [US, US], [US, "nowhere"]):
        assert post("start", tables[0], regions=regions) in (400, 404)
    assert post("play", tables[0]) == 404
    assert [post("start", table, regions=[US, EU]) for table in tables] == [200] * 16 + [409]
    assert post("read", tables[0], reading="put", region=US) == 400
    with pytest.raises(urllib.error.HTTPError, match="403"):
        url = f"http://127.0.0.1:{8090 + cluster.offset}/v1/demos/play"
        urllib.request.urlopen(url, json.dumps({"table": tables[0]}).encode(), timeout=60)
    assert [post("end", table) for table in tables] == [200] * 16 + [404]


def test_keys_choose_a_demo_and_switch_the_layout(page):
    expect(page.button("Start: A lost update")).to_be_enabled()
    page.tab.keyboard.press("Escape")
    expect(page.tab).to_have_url(re.compile("#demos$"))
    expect(page.tab.locator("#map")).to_be_visible()
    page.tab.keyboard.press("p")
    expect(page.tab.locator("#map")).to_be_hidden()
    expect(page.button("Start: A lost update")).to_be_enabled()
    page.button("Start: A stale read").focus()
    page.tab.keyboard.press("ArrowDown")
    expect(page.button("Start: A lost update")).to_be_focused()
    assert page.tab.evaluate(UNREADABLE) == []
    page.tab.keyboard.press("Enter")
    expect(page.button("Run", page.tab.locator("#demos"))).to_be_visible()
    page.tab.keyboard.press("PageDown")
    expect(page.tab.locator(".is-latest")).to_contain_text("Every write is acknowledged")
    expect(page.tab.locator(".demo-link")).to_have_text("cut2 pending")
    page.check()
    page.button("Deliver", page.tab.locator("#demos")).click()
    expect(page.tab.locator(".shows-diagram .space-time")).to_contain_text("home hits=2 lost")
    page.button("Clean up and finish").click()
    expect(page.tab.locator(".demo-list")).to_be_visible()


@pytest.mark.parametrize("title", RING_DEMOS)
def test_a_ring_demo_leaves_the_cluster_as_it_was(cluster_factory, browser, title):  # noqa: F811
    cluster = cluster_factory("one-region")
    with open_page(browser, address(cluster) + "#demos?present") as page:
        results = present(page, title)
    assert re.search(RING_DEMOS[title], results), results
    assert leftovers(cluster) == [] and not cluster.json("load", "status")["isRunning"]
    assert len(cluster.json("ring")["nodes"]) == 3


def test_a_node_joins_moves_a_replica_of_a_table_that_the_node_would_miss(cluster_factory):
    """A new node misses every second table of one partition."""
    cluster = cluster_factory(text=f"regions: [{US}]\npartitions-per-table: 1\n")

    def call(method, target, **body):
        status, text = request(cluster, method, target, json.dumps(body) if body else None)
        assert status == 200, text
        return json.loads(text)

    def play_step(table):
        while (progress := call("POST", "/v1/demos/play", table=table))["result"] is None:
            assert not progress["failure"], progress
        return progress["result"]

    def predicted_moves(table):
        return call("GET", f"/v1/ring?table={table}&nextJoin=1")["nextJoin"]["ring"]["replicas"]

    for number in range(8):
        table = f"atoll-demo-node-joins-{number:04x}"
        call("POST", "/v1/demos/start", table=table, regions=[US])
        play_step(table)
        assert predicted_moves(table) == 1
        if number == 7:
            play_step(table)
            assert play_step(table).startswith("1 of 3 replicas moved")
        call("POST", "/v1/demos/end", table=table)


def test_ending_early_removes_the_added_node(cluster_factory, browser):  # noqa: F811
    cluster = cluster_factory("one-region")
    with open_page(browser, address(cluster) + "#demos") as page:
        for name in ("Start: A node joins", "Locate the key", "Add a node"):
            page.button(name).click()
        page.shows("atoll node add", seconds=90)
        page.button("End the demo").click()
        expect(page.tab.locator(".demo-list")).to_be_visible()
    wait_until(lambda: len(cluster.json("ring")["nodes"]) == 3, 90, "the node's removal")
    assert leftovers(cluster) == []


def test_closing_the_page_cleans_up(cluster, page):
    """This is the last test because it closes the file's tab."""
    page.button("Start: A migration").click()
    page.button("Create the new table").click()
    expect(page.button("Start dual writes")).to_be_visible()
    assert len(leftovers(cluster)) == 4
    page.tab.close(run_before_unload=True)
    wait_until(lambda: not leftovers(cluster), 90, "the cleanup")
    assert cluster.client(US).list_backups(BackupType="ALL")["BackupSummaries"] == []

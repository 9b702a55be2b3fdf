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
from dashboard.test_page_steps import TIMEOUT_MS, appears, leftovers, next_scene

pytestmark = pytest.mark.release

DEMOS = {
    "A hot partition": r"are served and [1-9]\d fail.* are served\.",
    "A bad deployment": f"{EU} has 0 rings.* {EU} has both rings",
    "A migration": "has 1 order.* 1 order differs.* No order differs.* all 4 orders",
    "A stale cache": "has 12, but its cache returns 10.* The cache returns 12",
    "Strong or fast": "the stale 10.* Both tables return 12",
    "Half a transaction": "money=60, money=0",
}
RING_DEMOS = {
    "A node joins": r"hash [0-9a-f]{16}.* 2\d% of all hashes.* mod N, 75%.* still has her 100",
    "A leader dies": "acknowledged 100.* alice has 120",
    "A hot key": r"share the writes.* takes \d+ of \d+ writes.* cannot be split",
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
    page.button("Start: Strong or fast").click()
    next_scene(page)
    next_scene(page)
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


def test_the_routes_check_their_requests_and_limit_the_demos(cluster):
    def post(name, run, **body):
        return request(cluster, "POST", f"/v1/demos/{name}", json.dumps({"id": run, **body}))[0]

    runs, file = [f"{number:04x}" for number in range(17)], {"name": "stale-read"}
    for run in ("", "orders", "a b&"):
        assert post("start", run, file=file, regions=[US, EU]) == 400
    for regions in ([], [US], [US, US], [US, "a: b"]):
        assert post("start", runs[0], file=file, regions=regions) == 400
    assert post("start", runs[0], file={"name": "mine"}, regions=[US, EU]) == 400
    assert post("play", runs[0]) == 404
    assert [post("start", run, file=file, regions=[US, EU]) for run in runs] == [200] * 16 + [409]
    with pytest.raises(urllib.error.HTTPError, match="403"):
        url = f"http://127.0.0.1:{8090 + cluster.offset}/v1/demos/play"
        urllib.request.urlopen(url, json.dumps({"id": runs[0]}).encode(), timeout=60)
    assert [post("end", run) for run in runs] == [200] * 16 + [404]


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
    expect(page.tab.locator(".is-latest")).to_contain_text("hits + 1 WHERE")
    expect(page.tab.locator(".demo-link")).to_have_text("cut2 pending")
    page.check()
    page.button("Heal", page.tab.locator("#demos")).click()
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


def test_ending_early_removes_the_added_node(cluster_factory, browser):  # noqa: F811
    cluster = cluster_factory("one-region")
    with open_page(browser, address(cluster) + "#demos") as page:
        page.button("Start: A node joins").click()
        next_scene(page)
        next_scene(page)
        wait_until(lambda: len(cluster.json("ring")["nodes"]) == 4, 90, "the new node")
        page.button("End the demo").click()
        expect(page.tab.locator(".demo-list")).to_be_visible()
    wait_until(lambda: len(cluster.json("ring")["nodes"]) == 3, 90, "the node's removal")
    assert leftovers(cluster) == []


def test_closing_the_page_cleans_up(cluster, page):
    """This is the last test because it closes the file's tab."""
    page.button("Start: A migration").click()
    next_scene(page)
    page.shows("has 1 order in both regions", seconds=90)
    assert len(leftovers(cluster)) == 4
    page.tab.close(run_before_unload=True)
    wait_until(lambda: not leftovers(cluster), 90, "the cleanup")
    assert cluster.client(US).list_backups(BackupType="ALL")["BackupSummaries"] == []

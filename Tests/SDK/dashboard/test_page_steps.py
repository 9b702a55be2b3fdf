"""The dashboard's navigation, outage labels, pending changes and demos, in Chromium."""

import itertools
import json
import re

import pytest
from conftest import Cluster, regions_text, wait_until
from control_api import request
from playwright.sync_api import expect

from dashboard.test_page import EU, US, Page, address, browser  # noqa: F401

pytestmark = pytest.mark.release

TABLE = "shop"
TIMEOUT_MS = 90_000
expect.set_options(timeout=TIMEOUT_MS)


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=regions_text(US, EU, network="{latency: 1ms}", partitions_per_table=1))
    yield cluster
    cluster.close()


@pytest.fixture(scope="module")
def shared_page(cluster, browser):  # noqa: F811
    page = Page(browser, address(cluster) + "#demos")
    page.tab.set_default_timeout(TIMEOUT_MS)
    yield page
    page.context.close()


@pytest.fixture
def page(cluster, shared_page):
    """The file's one tab, at the list of demos; loading it takes longer than most tests."""
    shared_page.tab.get_by_role("link", name="Demos").click()
    expect(shared_page.tab.locator(".demo-list")).to_be_visible()
    yield shared_page
    cluster.heal()


@pytest.fixture(scope="module")
def shop(cluster):
    cluster.create_table(TABLE, regions=[EU])


def overview(page):
    page.tab.get_by_role("link", name="Overview").click()
    # Until the page has seen a table, a click on the link cuts it instead of opening its menu.
    expect(page.tab.get_by_role("heading", name="Replication lag", exact=True)).to_be_visible()
    expect(page.tab.locator("body.is-beginning")).to_have_count(0)
    return page.tab.locator("button.line")


def leftovers(cluster):
    """The demos' tables, once per region, and the active faults."""
    regions = [region["name"] for region in cluster.state["regions"]]
    names = [name for each in regions for name in cluster.client(each).list_tables()["TableNames"]]
    faults = json.loads(request(cluster, "GET", "/v1/faults")[1])["faults"]
    return [name for name in names if name.startswith("atoll-demo")] + faults


def test_an_empty_cluster_shows_how_to_connect(cluster, page):
    expect(page.tab.locator("button.line")).to_contain_text("no shared table")
    page.tab.keyboard.press("1")
    expect(page.tab).to_have_url(re.compile("#overview$"))
    connect = page.tab.get_by_role("region", name="Connect")
    expect(connect).to_contain_text(f"export AWS_ENDPOINT_URL_DYNAMODB={cluster.endpoint}")
    connect.get_by_label("Client").select_option("Python")
    expect(connect).to_contain_text("import boto3")
    snippet = {}
    exec(connect.locator("pre").inner_text(), snippet)
    assert snippet["dynamodb"].meta.endpoint_url == cluster.endpoint
    page.tab.go_back()
    expect(page.tab.get_by_role("link", name="Demos")).to_have_attribute("aria-current", "page")
    expect(connect).to_be_hidden()


def test_a_click_delivers_one_pending_change(cluster, shop, page):
    overview(page).click()
    page.button("Pause replication", page.tab.locator("#menu")).click()
    link = page.tab.locator(".link")
    # The hidden tray has the same text before the pause has started.
    expect(link.get_by_text("nothing pending")).to_be_visible()
    expect(page.tab.get_by_role("region", name="Active faults")).not_to_contain_text("verifying")
    for key in ("first", "<b>second</b>", "third"):
        cluster.put(TABLE, US, key)
    expect(link).to_contain_text("3 pending")
    expect(page.tab.locator("h1")).to_contain_text(f"3 writes waiting for {EU}")
    page.button("pk=<b>second</b>", link).press("Enter")
    expect(link).to_contain_text("2 pending")
    assert cluster.get(TABLE, EU, "<b>second</b>") is not None
    assert cluster.get(TABLE, EU, "first") is None
    expect(page.button("pk=third", link)).to_be_focused()
    expect(link.locator("[aria-busy]")).to_have_count(0)
    page.button("Deliver all", link).click()
    expect(link).to_contain_text("nothing pending")
    assert None not in [cluster.get(TABLE, EU, key) for key in ("first", "third")]


def test_an_outage_is_in_plain_words(cluster, shop, page):
    line = overview(page)
    cluster.fault("region-down", US)
    for number in range(3):
        cluster.put(TABLE, EU, f"order-{number}")
    expect(page.tab.locator("h1")).to_contain_text(f"about 3 writes waiting for {US}")
    expect(line).to_contain_text("backlog unknown")
    # An outage's figures are bounds until it ends, and each stands beside its reason.
    parts = page.tab.evaluate(
        "['main', '#outage'].map((name) => document.querySelector(name).innerText)"
    )
    assert not re.search("[≤≥–]|leads ", parts[0].replace(parts[1], ""))
    tip = page.tab.get_by_role("tooltip")
    line.hover()
    expect(tip).to_contain_text(f"At most 3 writes from {EU}")
    page.tab.keyboard.press("Escape")
    expect(tip).to_be_hidden()
    page.tab.locator("h1").focus()
    expect(tip).to_contain_text(f"{US} has not reported its backlog")


def test_request_disk_and_repeating_faults_are_shown(cluster, shop, page):
    overview(page)
    cluster.fault("request", "--effect", "throttle", "--table", TABLE, "--nth", "1")
    cluster.fault("disk", f"{EU}-a", "--latency", "5ms")
    cluster.fault("pause-replication", US, "--for", "100ms", "--every", "1h")
    cluster.put(TABLE, US, "throttled")
    active = page.tab.get_by_role("region", name="Active faults")
    expect(active).to_contain_text("hit 1 request")
    expect(page.button(f"{EU}-a", page.tab.locator("#map"))).to_contain_text("slow disk")
    expect(page.tab.locator("h1")).to_contain_text("waiting to repeat")
    page.button("Heal", active.locator("li", has_text="waiting to repeat")).click()
    expect(active.locator("li")).to_have_count(2)
    assert [fault["kind"] for fault in cluster.json("faults")["faults"]] == ["request", "disk"]
    page.tab.get_by_role("link", name="Demos").click()
    expect(page.tab.locator("#demos")).to_contain_text("Heal the active faults first.")
    expect(page.button("Start: A lost update")).to_be_disabled()


def appears(page, selector):
    """Returns the text of an element as soon as it exists; Playwright polls up to 1 s apart."""
    script = """([selector, timeoutMs]) => new Promise((resolve, reject) => {
        const observer = new MutationObserver(look);
        function look() {
            const element = document.querySelector(selector);
            if (element) { observer.disconnect(); resolve(element.textContent); }
        }
        observer.observe(document, {subtree: true, childList: true, attributes: true});
        setTimeout(() => reject(new Error(`${selector}: ${document.body.innerText}`)), timeoutMs);
        look();
    })"""
    return page.tab.evaluate(script, [selector, TIMEOUT_MS])


def play(page, title, by_hand=False):
    """Runs a demo by keyboard, and returns its results; `by_hand` clicks the pending changes."""
    start = f"[aria-label='Start: {title}']:enabled"
    appears(page, start)
    page.tab.press(start, "Enter")
    for step in itertools.count(1):
        label = appears(page, "#demos .primary:not([aria-busy])")
        if label == "Clean up and finish":
            assert "cannot continue" not in page.text, page.text
            return " ".join(page.tab.locator(".demo-result").all_inner_texts())
        if by_hand and label.startswith("Deliver"):
            appears(page, "body:not(:has(.pending-tray[aria-busy]))")
            page.tab.locator("#map .pending:visible").first.click()
            appears(page, f".demo-steps > :nth-child({step}) .demo-result:not(:empty)")
        else:
            page.tab.press("#demos .primary", "Enter")


def next_scene(page):
    appears(page, "#demos .primary:not([aria-busy])")
    page.tab.press("#demos .primary", "Enter")


def finish(page):
    page.tab.press("#demos .primary", "Enter")
    appears(page, "#demos:not(:has(.demo-steps))")


DEMOS = {
    "A lost update": (False, "home hits=2 .* lost to home hits=1"),
    "Half a transaction": (False, f"{EU}: SELECT .* money=60, money=0.* The usual fix"),
    "A stale index": (True, "the query finds 0.* The query finds 1 order"),
    "A lost response": (False, "already 5.* The stock is 10, not 5.* The stock is 5"),
    "A stale read": (True, f"{US} returns 12, and {EU} returns 10"),
    "Cut and heal": (False, "only its own orders.* all 3 orders"),
    "Lose a region": (False, "had 1 of 3.* all 4 orders"),
    "Two e-mails for one order": (False, "made 2 stream records.* 1 of the watch's 2 records"),
    "A later write loses to clock skew": (False, "ring price=12 .* lost to ring price=99"),
}


def test_the_terminal_and_the_dashboard_list_the_same_demos(cluster, page):
    demos = re.findall(r"^  ([a-z-]+)  ", cluster.atoll("demo").stdout, re.M)
    rows = page.tab.locator(".demo-list li[data-demo]")
    assert sorted(rows.evaluate_all("rows => rows.map(row => row.dataset.demo)")) == sorted(demos)


def test_a_demo_names_what_the_cluster_lacks(page):
    for demo, text, topology in (
        ("hot-partition", "Needs capacity ×0.01; this cluster's is off.", "throttled"),
        ("stale-cache", f"Needs a DAX cache in {US}.", "cached"),
        ("strong-or-fast", "Needs 3 regions; this cluster has 2.", "--regions 3"),
        ("leader-dies", f"Needs 3 nodes in {US}.", "--nodes 3"),
    ):
        row = page.tab.locator(f"[data-demo={demo}]")
        expect(row).to_contain_text(f"{text} Stop this cluster and run atoll up {topology}")
        expect(row.locator("button")).to_be_disabled()


def test_each_demo_runs_and_cleans_up(cluster, page):
    """test_page_demos.py runs the other demos."""
    for title, (by_hand, results) in DEMOS.items():
        assert re.search(results, play(page, title, by_hand)), page.text
        finish(page)
        assert leftovers(cluster) == []
    assert not page.complaints


def test_a_demo_reports_what_really_happened(cluster, page):
    """Without the demo's pause the read is not stale, and the page must not claim that it is."""
    page.button("Start: A stale read").click()
    next_scene(page)
    page.shows("The change waits on the link.", seconds=90)
    cluster.heal()
    expect(
        page.tab.get_by_role("region", name=EU, exact=True).locator(".readings dd")
    ).to_have_text("price=12")
    next_scene(page)
    page.shows("the result is not the expected one: price=12", seconds=90)
    page.check()
    finish(page)


@pytest.mark.ci
def test_a_users_file_plays_in_this_clusters_regions_beside_a_table_of_its_name(
    cluster, shop, page, tmp_path
):
    insert = {"in": "sa-east-1", "sql": f"INSERT INTO {TABLE} VALUE {{'pk': 'from the demo'}}"}
    read = {"in": US, "sql": f'SELECT * FROM "{TABLE}"', "expect": "1 item"}
    steps = [
        {"say": "Write."},
        insert,
        {"deliver": "all"},
        read,
        {"say": f"<b>It</b> went to {US}."},
    ]
    file = {"title": "Mine", "regions": ["sa-east-1", US], "tables": [{"name": TABLE, "key": "pk"}]}
    picker, path = page.tab.get_by_label("Add a demo file"), tmp_path / "mine.yaml"
    path.write_text(json.dumps(file | {"steps": steps}))
    picker.set_input_files(path)
    assert f"<b>It</b> went to {EU}." in play(page, "Mine")
    finish(page)
    assert leftovers(cluster) == [] and cluster.get(TABLE, US, "from the demo") is None
    path.write_text(json.dumps(file | {"steps": [{"in": US, "sql": "SELECT * FROM other"}]}))
    picker.set_input_files(path)
    page.shows("mine.yaml:1: unknown table 'other'")
    page.complaints.clear()


def test_a_reload_cleans_up_a_running_demo(cluster, page):
    page.button("Start: A stale index").click()
    next_scene(page)
    page.shows("Its index entry waits", seconds=90)
    assert leftovers(cluster)
    page.tab.reload()
    wait_until(lambda: not leftovers(cluster), 90, "the cleanup")

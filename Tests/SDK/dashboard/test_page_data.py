"""The dashboard's views of tables, requests and pauses, in a browser and on a real cluster."""

import json
import re
import shlex
import urllib.parse

import pytest
from chromium import BROWSER
from conftest import Cluster, error_of, regions_text, wait_until
from playwright.sync_api import expect, sync_playwright

from dashboard.test_page import EU, US, Page, address

pytestmark = pytest.mark.release

HOSTILE = "<img src=x onerror=alert(1)>'\"*,\\ $(x) &#"
DIGITS = "12345678901234567890123456789012345678"
TIMEOUT_MS = 30_000


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=regions_text(US, EU, network="{latency: 5ms}"))
    try:
        create_orders(cluster)
        yield cluster
    finally:
        cluster.close()


@pytest.fixture(scope="module")
def notes(cluster):
    cluster.create_table("notes", regions=[EU])


def create_orders(cluster):
    """Creates 30 orders of the customer `ann`, and 2 of `bob`."""
    client = cluster.client(US)
    types = {"customer": "S", "number": "N", "state": "S"}
    client.create_table(
        TableName="orders",
        BillingMode="PAY_PER_REQUEST",
        AttributeDefinitions=[{"AttributeName": n, "AttributeType": t} for n, t in types.items()],
        KeySchema=[
            {"AttributeName": "customer", "KeyType": "HASH"},
            {"AttributeName": "number", "KeyType": "RANGE"},
        ],
        StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"},
        GlobalSecondaryIndexes=[
            {
                "IndexName": "by-state",
                "KeySchema": [{"AttributeName": "state", "KeyType": "HASH"}],
                "Projection": {"ProjectionType": "ALL"},
            }
        ],
    )
    wait_until(lambda: cluster.status("orders", US) == "ACTIVE")
    with cluster.resource(US).Table("orders").batch_writer() as batch:
        for number in range(32):
            customer, state = ("ann", "paid") if number < 30 else ("bob", "open")
            batch.put_item({"customer": customer, "number": number, "state": state})
    wait_until(lambda: client.scan(TableName="orders", IndexName="by-state")["Count"] == 32)


@pytest.fixture(scope="module")
def shared_page(cluster):
    expect.set_options(timeout=TIMEOUT_MS)
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=BROWSER, args=["--no-sandbox"])
        yield Page(browser, "about:blank")


@pytest.fixture
def page(notes, bare_page):
    return bare_page


@pytest.fixture
def bare_page(cluster, shared_page):
    """A tab that does not need the global table `notes`."""
    yield shared_page
    injected = shared_page.tab.locator("#views img").count()
    shared_page.tab.goto("about:blank")
    complaints, shared_page.complaints[:] = list(shared_page.complaints), []
    cluster.heal()
    assert not injected and not complaints


def visit(cluster, page, view, **parameters):
    page.tab.goto(f"{address(cluster)}#{view}?{urllib.parse.urlencode(parameters)}")
    return page.tab.locator(f"#view-{view}")


def visit_item(cluster, page, key):
    return visit(cluster, page, "tables", table="notes", key=json.dumps({"pk": {"S": key}}))


def control(within, label):
    return within.get_by_label(label, exact=True)


def press(within, name):
    """Activates a button by keyboard."""
    within.get_by_role("button", name=name, exact=True).press("Enter")


def stored(cluster, key):
    request = {"TableName": "notes", "Key": {"pk": {"S": key}}, "ConsistentRead": True}
    return cluster.client(US).get_item(**request).get("Item")


def check_narrow(page):
    """At 390 px nothing sticks out of the page, and axe finds nothing."""
    page.tab.set_viewport_size({"width": 390, "height": 800})
    wait_until(lambda: page.tab.evaluate("document.documentElement.scrollWidth") <= 390)
    page.check()
    page.tab.set_viewport_size({"width": 1280, "height": 800})


def test_a_faulted_link_without_a_shared_table_has_no_lag(cluster, bare_page):
    """This test comes first, because the later ones create a global table."""
    cluster.fault("slow", US, EU, "--latency", "10ms")
    visit(cluster, bare_page, "overview")
    expect(bare_page.tab.locator(".way .lag")).to_have_text(["slow, no shared table"] * 2)
    expect(bare_page.tab.locator("#chart tbody td:visible")).to_have_text(["no shared table"] * 2)
    expect(bare_page.tab.locator("h1")).to_contain_text("no global tables")


def test_scan_query_filter_and_page(cluster, page):
    view = visit(cluster, page, "tables", table="notes")
    expect(view).to_contain_text("eventual (MREC)")
    expect(view.locator(".data-settings")).to_contain_text(EU)
    view.get_by_role("link", name="orders").press("Enter")
    expect(view).to_contain_text("global, state (string), projection all")
    numbers = control(view, "Items").locator("tbody td:nth-child(2)")
    expect(view).to_contain_text(f"Scan in {US}, page 1: 25 items. More may follow.")
    first = numbers.all_inner_texts()
    press(view, "Next")
    expect(view).to_contain_text("page 2: 7 items. This is the last page.")
    assert sorted(map(int, first + numbers.all_inner_texts())) == list(range(32))
    press(view, "Previous")
    expect(numbers).to_have_text(first)

    control(view, "Partition key customer").fill("ann")
    control(view, "Condition").select_option("between")
    control(view, "and").fill("x")
    press(view, "Run")
    expect(view).to_contain_text('The condition "between" needs two values for number.')
    control(view, "Sort key number").fill("8")
    press(view, "Run")
    expect(view).to_contain_text("The value for number must be a number.")
    control(view, "and").fill("11")
    control(view, "Order").select_option("descending")
    control(view, "and").press("Enter")
    expect(numbers).to_have_text(["11", "10", "9", "8"])

    # The arrow keys move between rows, and the way back from an item returns to its row.
    press(view, "Open customer=ann, number=11")
    expect(view).to_contain_text("The table has one region.")
    press(view, "Back to items")
    expect(view.get_by_role("button", name="number=11")).to_be_focused()
    page.tab.keyboard.press("ArrowDown")
    expect(view.get_by_role("button", name="number=10")).to_be_focused()

    control(view, "Read from").select_option("by-state")
    control(view, "Partition key state").fill("open")
    press(view, "Add filter")
    page.tab.keyboard.type("number")
    control(view, "Operator").select_option(">")
    control(view, "Type").select_option("number")
    control(view, "Value").fill("30")
    press(view, "Run")
    expect(view).to_contain_text(f"Query in {US}, page 1: 1 of 2 items matched.")
    expect(numbers).to_have_text(["31"])
    check_narrow(page)


def test_a_filter_fills_its_page_and_continues_after_the_last_row(cluster, page):
    view = visit(cluster, page, "tables", table="orders")
    numbers = control(view, "Items").locator("tbody td:nth-child(2)")
    press(view, "Add filter")
    page.tab.keyboard.type("state")
    control(view, "Value").fill("paid")
    for source in ("", "by-state"):
        control(view, "Read from").select_option(source)
        expect(view).to_contain_text("page 1: 25 items. More may follow.")
        first = numbers.all_inner_texts()
        press(view, "Next")
        expect(view).to_contain_text(re.compile("page 2: 5 .* This is the last page."))
        assert sorted(map(int, first + numbers.all_inner_texts())) == list(range(30))


def test_partiql(cluster, page):
    view = visit(cluster, page, "tables", table="notes")
    press(view, "PartiQL")
    for statement, result in [
        ("INSERT INTO notes VALUE {'pk': 'sql', 'text': '<img src=x>'}", "The statement succeeded"),
        ("SELEC", "ValidationException"),
        ("SELECT * FROM notes WHERE pk = 'sql'", "page 1: 1 item."),
    ]:
        control(view, "Statement").fill(statement)
        control(view, "Statement").press("Control+Enter")
        expect(view).to_contain_text(result)
    expect(control(view, "Results").locator("td")).to_have_text(["sql", "<img src=x>"])


@pytest.mark.ci
def test_create_edit_and_delete_without_loss(cluster, page):
    view, dialog = visit(cluster, page, "tables", table="notes"), page.tab.get_by_role("dialog")
    text = control(dialog, "Item")
    source = (
        f'{{"pk": {json.dumps(HOSTILE)}, {json.dumps(HOSTILE)}: {DIGITS}, "b": {{"$B": "AP8="}}, '
        f'"set": {{"$NS": [{DIGITS}]}}, "__proto__": {{"list": [null, true, ""]}}, "old": 1}}'
    )
    item = {
        "pk": {"S": HOSTILE},
        HOSTILE: {"N": DIGITS},
        "b": {"B": b"\x00\xff"},
        "set": {"NS": [DIGITS]},
        "__proto__": {"M": {"list": {"L": [{"NULL": True}, {"BOOL": True}, {"S": ""}]}}},
    }
    press(view, "Create item")
    text.fill(source)
    text.press("Control+Enter")
    expect(view).to_contain_text("The item is the same in all regions.")
    expect(view.get_by_role("heading", name=f"pk={HOSTILE}")).to_be_focused()
    assert stored(cluster, HOSTILE) == {**item, "old": {"N": "1"}}

    press(view, f"Edit in {US}")
    control(dialog, "Format").select_option("DynamoDB JSON")
    text.fill(text.input_value().replace('"old"', '"new"'))
    press(dialog, "Save")
    # A poll can show the write while the dialog still waits for its response.
    expect(dialog).to_have_count(0)
    expect(view.get_by_role("rowheader", name="new")).to_be_visible()
    assert stored(cluster, HOSTILE) == {**item, "new": {"N": "1"}}

    press(view, "Back to items")
    press(view, "Create item")
    text.fill(json.dumps({"pk": {"S": HOSTILE}}))
    press(dialog, "Save")
    expect(dialog).to_contain_text("An item with this key exists.")
    page.tab.keyboard.press("Escape")
    expect(page.tab.locator(".data-dialog")).to_have_count(0)

    # Enter alone cancels a delete.
    press(view, f"Open pk={HOSTILE}")
    press(view, f"Delete in {US}")
    page.tab.keyboard.press("Enter")
    expect(dialog).to_have_count(0)
    assert stored(cluster, HOSTILE) == {**item, "new": {"N": "1"}}
    press(view, f"Delete in {US}")
    press(dialog, "Delete")
    expect(view).to_contain_text("No region has this item.")
    assert stored(cluster, HOSTILE) is None


@pytest.mark.ci
def test_a_concurrent_change_is_not_overwritten(cluster, page):
    cluster.put("notes", US, "shared", mine="old", theirs="old")
    view, dialog = visit_item(cluster, page, "shared"), page.tab.get_by_role("dialog")
    press(view, f"Edit in {US}")
    cluster.put("notes", US, "shared", mine="old", theirs="new")
    control(dialog, "Item").fill('{"pk": "shared", "mine": "new", "theirs": "old"}')
    press(dialog, "Save")
    expect(dialog).to_contain_text('theirs was "old" and is "new"')
    assert cluster.get("notes", US, "shared")["mine"] == "old"
    press(dialog, "Apply my changes to the current item")
    cluster.put("notes", US, "shared", mine="old", theirs="new", added="kept")
    press(dialog, "Save")
    expect(dialog).to_have_count(0)
    expected = {"pk": "shared", "mine": "new", "theirs": "new", "added": "kept"}
    assert cluster.get("notes", US, "shared") == expected

    press(view, f"Delete in {US}")
    cluster.put("notes", US, "shared", mine="newer")
    press(dialog, "Delete")
    expect(dialog).to_contain_text("Not deleted: the item has changed.")
    assert cluster.get("notes", US, "shared")


def test_an_item_in_all_regions(cluster, page):
    cluster.put("notes", US, "tea", price=10, name=HOSTILE)
    view = visit_item(cluster, page, "tea")
    expect(view).to_contain_text("The item is the same in all regions.")
    cluster.json("fault", "pause-replication", US)
    cluster.put("notes", US, "tea", price=11, name=HOSTILE)
    cluster.put("notes", EU, "tea", price=12, name=HOSTILE)
    marked = view.get_by_role("row").filter(has=control(page.tab, "differs"))
    expect(marked.get_by_role("cell")).to_have_text(["11", "12"])
    expect(view).to_contain_text("The regions differ in 1 attribute.")
    expect(view.get_by_role("columnheader", name=f"{US} behind")).to_be_visible()

    cluster.heal()
    lost = view.locator(".data-lost")
    expect(lost).to_contain_text(re.compile(f"The write in {US} at .* lost to the write in {EU}"))
    expect(lost.get_by_role("cell")).to_have_text(["11", "12"])
    versions = view.locator(".data-versions ol").first.locator("summary")
    expect(versions).to_contain_text(["price = 12", "price = 11", "price = 10"])
    expect(marked).to_have_count(0)
    check_narrow(page)


def test_a_fault_is_aimed_at_requests_like_one_in_the_log(cluster, page):
    view, dialog = visit(cluster, page, "requests"), page.tab.get_by_role("dialog")
    client = cluster.client(US, retries=0, timeout=60)

    def update(key):
        # Unlike a put, an update names its key, so the log needs no lookup that could time out.
        client.update_item(TableName="notes", Key={"pk": {"S": key}})

    key = f"aim{HOSTILE}"
    update(key)
    control(view, "Find").fill("updateitem pk=aim")
    rows = view.locator("tbody tr")
    expect(rows).to_have_count(1)
    expect(rows).to_contain_text(re.compile(f"{US}UpdateItemnotespk=aim<img.*200"))
    press(rows, "Aim a fault")
    expect(control(dialog, "Effect").locator("option")).to_have_text(
        ["error", "throttle", "delay", "lost-response", "late-write", "transaction-conflict"]
    )
    control(dialog, "Effect").select_option("throttle")
    control(dialog, "Hit").select_option("every request, until healed")
    command = shlex.split(dialog.locator("code").inner_text())
    press(dialog, "Inject")
    expect(dialog).to_have_count(0)

    # The key's `*` is literal, so a key with other text in its place is not hit.
    update(key.replace("*", "other"))
    error_of(update, key)
    [fault] = cluster.json("faults")["faults"]
    expect(rows).to_have_count(3)
    control(view, "Outcome").select_option("hit by a fault")
    expect(rows).to_have_text([re.compile(f"400 Thr.*{fault['id']} throttle")])
    errors = control(view, "Errors/s").locator("path").first
    wait_until(lambda: len(set(re.findall(r",([\d.]+)", errors.get_attribute("d")))) > 1)
    check_narrow(page)

    press(view, f"Heal {fault['id']}")
    wait_until(lambda: not cluster.json("faults")["faults"])
    assert cluster.json(*command[1:])["title"] == fault["title"]


def test_the_log_is_bounded_and_keeps_its_place(cluster, page):
    view = visit(cluster, page, "requests")
    # A retry would add a row.
    log, client = view.locator(".data-scroll"), cluster.client(EU, retries=0, timeout=60)
    rows, form = log.locator("tbody tr"), view.locator(".data-form")

    def read(first, last):
        for number in range(first, last + 1):
            client.get_item(TableName="notes", Key={"pk": {"S": f"row{number}."}})

    control(view, "Region").select_option(EU)
    control(view, "Find").fill("pk=row")
    read(1, 40)
    expect(rows).to_have_count(40)
    button = rows.filter(has_text="row10.").locator("button")
    button.focus()
    # Both edges are read in one call, because the charts above can move the log at any time.
    offset = """button => button.getBoundingClientRect().top
        - button.closest(".data-scroll").getBoundingClientRect().top"""
    top = button.evaluate(offset)
    assert log.evaluate("log => log.scrollTop") > 0
    read(41, 45)
    expect(rows).to_have_count(45)
    expect(button).to_be_focused()
    assert button.evaluate(offset) == pytest.approx(top, abs=1)

    # The rows in view are not dropped to make room.
    read(46, 215)
    expect(view).to_contain_text("Stopped at the rows that you are reading.")
    expect(button).to_be_focused()
    press(form, "Show the newest")
    expect(rows.first).to_contain_text("row215.")
    expect(rows).to_have_count(200)

    # The charts poll as often as the log, so two of their responses outlast one poll of the log.
    press(form, "Pause")
    read(216, 216)
    for _ in range(2):
        with page.tab.expect_response(re.compile("/metrics")):
            pass
    expect(rows.first).to_contain_text("row215.")
    press(form, "Resume")
    expect(rows.first).to_contain_text("row216.")


@pytest.mark.parametrize(
    "offer, kind, destination",
    [("indexes", "index", "index by-state"), ("stream", "stream", "the stream")],
)
def test_a_region_pauses_and_delivers(cluster, page, offer, kind, destination):
    def pending():
        return [change["key"]["number"]["N"] for change in cluster.json("pending")["changes"]]

    visit(cluster, page, "overview")
    region, menu = page.tab.locator(f'.region[aria-label="{US}"]'), page.tab.locator("#menu")
    press(region, US)
    menu.locator("button", has_text=f"Pause {offer}").filter(has_text="orders").press("Enter")
    expect(menu).to_be_hidden()
    [fault] = cluster.json("faults")["faults"]
    assert fault["title"] == f"pause-{kind} orders in {US}"

    for number in range(3):
        item = {"customer": kind, "number": number, "state": "held", "constructor": "Ada"}
        cluster.resource(US).Table("orders").put_item(Item=item)
    expect(region).to_contain_text("3 pending")
    first = region.locator("button.pending").first
    expect(first).to_contain_text(re.compile(f"to {destination}orders.*number=0.*constructor=Ada"))
    first.press("Enter")
    expect(region).to_contain_text("2 pending")
    assert pending() == ["1", "2"]
    expect(region.locator("[aria-busy]")).to_have_count(0)
    press(region, "Deliver all")
    expect(region).to_contain_text("paused, nothing pending")
    assert pending() == []


@pytest.mark.ci
def test_a_region_that_is_down_is_unknown(cluster, page):
    cluster.put("notes", US, "alone", price=1)
    cluster.fault("kill", EU)
    view = visit_item(cluster, page, "alone")
    expect(view).to_contain_text(f"The regions cannot all be compared. No response from {EU}.")
    price = view.get_by_role("row").filter(has_text="price").get_by_role("cell")
    expect(price).to_have_text(["1", "unknown"])

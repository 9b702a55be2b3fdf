"""The live page as people have it: in a browser, on a real cluster."""
import http.server
import json
import re
import subprocess
import threading
import urllib.request

import pytest
from chromium import Page, browser  # noqa: F401
from conftest import ROOT, Cluster, regions_text, unique, wait_until
from playwright._impl._driver import compute_driver_executable

pytestmark = pytest.mark.release

US, EU = "us-east-1", "eu-west-1"
LINE = f"{US} ⇄ {EU}"


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=regions_text(US, EU, network="{latency: 5ms}"))
    yield cluster
    cluster.close()


@pytest.fixture
def page(cluster, browser):
    page = Page(browser, address(cluster))
    yield page
    page.context.close()
    cluster.heal()


def address(cluster):
    return f"http://127.0.0.1:{cluster.state['controlPort']}/"


@pytest.mark.ci
def test_the_first_ten_seconds(cluster, page):
    """On an empty cluster: cut, write on both sides, heal, and see who lost."""
    fields = [page.tab.get_by_label(f"Value in {region}") for region in (US, EU)]
    wait_until(lambda: [field.input_value() for field in fields] == ["hello"] * 2, 20, "the sample")
    page.check()
    page.button(f"{LINE}: cut this link").click()
    page.shows(f"replication cut {US} ↔ {EU}")
    for field, value in zip(fields, ("bonjour", "moin")):
        field.fill(value)
        field.press("Enter")
        wait_until(lambda: "returned 200" in field.locator("xpath=ancestor::form").inner_text(), 10)
    page.button(f"{LINE}: heal").click()
    page.shows(f"{US} returned 200; {EU} wrote", "later and won")
    wait_until(lambda: [field.input_value() for field in fields] == ["moin"] * 2, 10, "one value")
    assert page.tab.locator("s", has_text="bonjour").count() > 0
    page.check()


def test_the_sample_goes_when_somebody_has_tables(cluster, page):
    cluster.create_table("notes", regions=[EU])
    page.shows("Events")
    for region in (US, EU):
        wait_until(
            lambda: cluster.client(region).list_tables()["TableNames"] == ["notes"], 30, "its end")
    # Nor is it made again for the next who looks.
    again = Page(page.context.browser, address(cluster))
    again.shows("reads/s")
    again.context.close()
    assert cluster.client(US).list_tables()["TableNames"] == ["notes"]


def test_a_cut_is_shown_before_it_is_proved(cluster):
    """A probe takes its time to say that nothing arrives: until then people see it, too."""
    # The longer the line, the longer it takes.
    cluster.fault("slow", US, EU, "--latency", "500ms")
    told = []
    with urllib.request.urlopen(f"{address(cluster)}v1/film/live", timeout=30) as stream:
        cutting = threading.Thread(target=lambda: told.append(cluster.fault("partition", US, EU)))
        cutting.start()
        name, states, links = None, [], []
        while not told or not states:
            line = stream.readline().decode().strip()
            if line.startswith("event: "):
                name = line.removeprefix("event: ")
            elif line.startswith("data: ") and name in ("fault", "moment"):
                data = json.loads(line.removeprefix("data: "))
                states += [data["state"]] if name == "fault" else []
                links += data["links"] if name == "moment" and not told else []
        cutting.join()
    assert states[0] == "measuring" and "cut" in links
    cluster.heal()


def test_the_lag_chart_separates_the_overhead(cluster, page):
    """The line shows the link's delay and the overhead, unless packet loss hides the split."""
    table = unique("lag")
    cluster.create_table(table, regions=[EU])
    client = cluster.client(US)
    key = client.describe_table(TableName=table)["Table"]["KeySchema"][0]["AttributeName"]
    page.open_all()

    def write_and_find(pattern):
        client.put_item(TableName=table, Item={key: {"S": "a"}})
        return re.search(pattern, page.text)

    split = rf"{US} → {EU}: 5(\.0)?\sms configured, [\d.]+\s[µm]?s Atoll's overhead\."
    wait_until(lambda: write_and_find(split), 30, "the split")
    cluster.fault("slow", US, EU, "--loss", "1%")
    wait_until(lambda: write_and_find("Atoll's overhead is unknown"), 30, "an unknown split")
    assert page.complaints == []


OFFERS = {
    "line": {
        "Cut": f"partition {LINE}", "Slow": f"slow {LINE} +200ms",
        "Lossy": f"slow {LINE} loss 10%", "Pause replication": f"pause-replication {LINE}"},
    "region": {
        "Dead": f"region-down {EU} dead", "Cut": f"region-down {EU} cut",
        "Silent": f"region-down {EU} silent", "Errors": f"endpoint {EU} errors",
        "Skew clocks": f"clock {EU} -2s"},
    "node": {
        "Kill": f"kill {EU}-a", "Freeze": f"freeze {EU}-a", "Restart": f"restart {EU}-a",
        "Isolate": f"partition {EU}-a ⇄ rest", "Skew clock": f"clock {EU}-a -2s",
        "Slow disk": f"disk {EU}-a slow", "Full disk": f"disk {EU}-a full"},
}


@pytest.mark.parametrize("target", OFFERS)
def test_each_control_does_what_it_says(cluster, page, target):
    """Every offer of every menu is taken, proved, listed and healed."""
    page.open_all()
    box = page.tab.get_by_role("region", name=EU, exact=True)
    opener = {
        "line": page.tab.locator("button.line"), "region": page.button(EU, box),
        "node": page.button(f"{EU}-a", box)}[target]
    for offer, title in OFFERS[target].items():
        before = len(faults(cluster, page))
        opener.click()
        menu = page.tab.locator("#menu")
        menu.get_by_role("button", name=offer).first.click()
        fault = wait_until(
            lambda: next(iter(faults(cluster, page)[before:]), None), 20, f"{offer}: {menu.inner_text()}")
        fault = wait_until(lambda: proved(cluster, page, fault["id"]), 30, f"the proof of {offer}")
        assert fault["title"].startswith(title), fault["title"]
        assert all(proof["ok"] for proof in fault["proof"]), fault
        if offer == "Pause replication":
            # A pause closes the menu, which would cover the pending changes.
            menu.wait_for(state="hidden")
            opener.click()
        if fault["to"] is None:
            menu.get_by_role("button", name="Heal").first.click()
            wait_until(lambda: not cluster.json("faults")["faults"], 30, f"the end of {offer}")
        page.tab.keyboard.press("Escape")
    page.check()


def faults(cluster, page):
    with urllib.request.urlopen(f"{address(cluster)}v1/film?last=600", timeout=10) as answer:
        return json.load(answer)["faults"]


def proved(cluster, page, name):
    fault = next(fault for fault in faults(cluster, page) if fault["id"] == name)
    return fault if fault["proof"] and fault["state"] in ("in force", "healed") else None


def test_an_event_leads_to_its_moment(cluster, page):
    page.open_all()
    cluster.fault("partition", US, EU)
    page.shows("replication cut")
    page.check()
    cluster.heal()
    page.shows("healed f")
    page.tab.locator("[data-kind=fault] > .event").first.click()
    page.shows("replication cut", "back to live")
    page.button("back to live").click()
    wait_until(lambda: "replication cut" not in page.tab.inner_text("h1"), 10, "the way back")


def test_a_region_shows_the_functions_that_its_tables_call(cluster, page, tmp_path):
    """How far one is, that it holds up its shard, and for how long; unknown where nobody answers."""
    page.open_all()
    assert "triggers" not in cluster.control(f"{US}-a", "changes")
    table, function = unique("orders"), tmp_path / "mailer.sh"
    function.write_text("echo no price >&2; exit 1")
    cluster.create_table(table)
    cluster.atoll("trigger", "add", table, "--exec", f"sh {function}")
    line = page.button(f"{table} → mailer", page.tab.get_by_role("region", name=US, exact=True))
    wait_until(lambda: "up to date" in line.inner_text(), 20, "a trigger that has all")
    cluster.put(table, US, "a")
    wait_until(lambda: "blocked: no price" in line.inner_text(), 20, "a trigger that waits")
    page.shows("mailer failing on changes to", f"{table} → mailer is blocked in {US}: no price")
    line.click()
    page.shows(f"Functions called in {US}", "Changes processed per second")
    page.check()
    page.tab.keyboard.press("Escape")
    cluster.fault("freeze", f"{US}-a")
    wait_until(lambda: "unknown" in line.inner_text(), 20, "a trigger that nobody knows of")
    cluster.heal()
    function.write_text("exit 0")
    wait_until(lambda: "up to date" in line.inner_text(), 30, "a trigger that goes on")
    page.shows(f"{table} → mailer resumed in {US} after")
    cluster.atoll("trigger", "remove", "mailer")
    wait_until(lambda: not page.tab.locator(".trigger").count(), 10, "a box without triggers")


def test_a_saved_moment_plays_without_anything_else(cluster, browser, page, tmp_path):
    page.open_all()
    cluster.fault("partition", US, EU)
    cluster.heal()
    page.shows("healed f")
    with page.tab.expect_download() as download:
        page.tab.locator("#save").click()
    file = tmp_path / "moment.html"
    download.value.save_as(file)
    saved = Page(browser, file.as_uri(), offline=True)
    saved.shows("Events", "healed f")
    saved.check()
    assert not saved.tab.locator("#heal").is_visible()
    saved.context.close()


ATTACK = """
async (target) => {
  const body = JSON.stringify({kind: "kill", target: "us-east-1-a"});
  const control = {"x-atoll-control": "1", "x-atoll-token": "guess"};
  const ways = [
    {method: "POST", body, mode: "no-cors"}, {method: "POST", body, headers: control},
    {method: "POST", body, mode: "cors", headers: {"content-type": "application/json"}},
  ];
  const told = [];
  for (const way of ways)
    told.push(await fetch(target + "v1/faults", way).then((answer) => answer.type, () => "refused"));
  told.push(await fetch(target + "v1/film").then((answer) => answer.text(), () => "refused"));
  return told;
}
"""


def test_another_page_changes_nothing(cluster, browser):
    """A page of another server, in the same browser, on the same machine."""
    handler = type("Quiet", (http.server.SimpleHTTPRequestHandler,), {"log_message": lambda *_: None})
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        other = Page(browser, f"http://127.0.0.1:{server.server_port}/")
        told = other.tab.evaluate(ATTACK, address(cluster))
        other.context.close()
        server.shutdown()
    # What is opaque was sent, and not one bit of the answer is told.
    assert told == ["opaque", "refused", "refused", "refused"]
    assert cluster.json("faults")["faults"] == []


@pytest.mark.ci
def test_its_modules():
    """What the page is made of, without a browser; Playwright brings a node."""
    node = compute_driver_executable()[0]
    done = subprocess.run(
        [node, "--test", "Tests/Page/"], cwd=ROOT, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-1000:]

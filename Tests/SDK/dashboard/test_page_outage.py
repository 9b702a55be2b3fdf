"""The overview, the ring and a report of a region that fails, in Chromium."""

import colorsys
import contextlib
import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from chromium import Page
from conftest import Cluster, regions_text, wait_until
from playwright.sync_api import Locator, expect
from report_page import ReportPage

from dashboard import test_page_data
from dashboard.test_page_data import check_narrow, control, visit

pytestmark = pytest.mark.release

shared_page, bare_page = test_page_data.shared_page, test_page_data.bare_page
US, EU = "us-east-1", "eu-west-1"
CONFLICTS = f"""
regions: [{US}, {EU}]
load: {{{US}: 20/s, {EU}: 20/s, items: shared, keys: 3}}
steps: [{{at: 1s, fault: partition {US} {EU} --for 2s}}]
expect: [converged < 1m, rpo < 1m]
"""


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    text = regions_text(US, EU, network="{latency: 1ms}", partitions_per_table=2)
    with contextlib.closing(Cluster(text=text)) as cluster:
        cluster.create_table("accounts")
        cluster.create_table("shop", regions=[EU])
        yield cluster


def color_name(css: str) -> str:
    channels = [int(value) / 255 for value in re.findall(r"\d+", css)]
    hue = 360 * colorsys.rgb_to_hsv(*channels)[0]
    if max(channels) - min(channels) < 0.1:
        return "gray"
    return "red" if not 25 < hue < 320 else "green" if 70 < hue < 180 else "other"


def colors(elements: Locator, name: str) -> set[str]:
    script = "(all, name) => all.map((element) => getComputedStyle(element)[name])"
    return {color_name(css) for css in elements.evaluate_all(script, name)}


def test_stranded_writes_are_shown_as_last_known(cluster: Cluster, bare_page: Page) -> None:
    cluster.fault("pause-replication", US, EU)
    for number in range(7):
        cluster.put("shop", US, f"order-{number}")
    cluster.fault("region-down", US)
    visit(cluster, bare_page, "overview")
    panel = control(bare_page.tab, "Unreplicated writes")
    expect(panel.locator("dt, dd")).to_contain_text(
        [f"Unreplicated in {US}", "7 writes", "Last known, at ", "1 table without a replica"]
    )
    cluster.heal()
    expect(panel).to_be_hidden()


def test_the_overview_charts_client_success(cluster: Cluster, bare_page: Page) -> None:
    cluster.atoll("load", "--table", "shop", "--rate", "20")
    visit(cluster, bare_page, "overview")
    chart = control(bare_page.tab, "Client success")
    failing, serving = (chart.locator("tr", has_text=name).locator("td") for name in (US, EU))
    expect(failing).to_have_text(["100%", "0", "0"])
    cluster.fault("region-down", US)
    expect(failing).to_have_text(["0%", "0", re.compile(r"^[1-9]\d*\+$")])
    expect(serving).to_have_text(["100%", "0", "0"])
    for layer in ("succeeded", "errors", "uncounted"):
        expect(chart.locator(f"path.{layer}")).to_be_visible()
    cluster.atoll("load", "--stop")
    expect(failing).to_have_text(["unknown", "0", "unknown"])
    expect(bare_page.tab.locator(".rates .errors dd")).to_have_text(["unknown", "0"])
    check_narrow(bare_page)


def test_the_map_shows_where_clients_go_beside_the_result(
    cluster: Cluster, bare_page: Page
) -> None:
    cluster.atoll("load", "--table", "shop", "--rate", "20", "--failover")
    visit(cluster, bare_page, "overview")
    tab = bare_page.tab
    home, other = (control(tab, name).locator(".load-clients span") for name in (US, EU))
    expect(home).to_have_text(["clients"])
    expect(tab.locator(".client-move")).to_have_count(0)
    cluster.fault("region-down", US)
    expect(home).to_have_text([f"clients → {EU}"])
    expect(other).to_have_text(["clients", f"from {US}"])
    expect(tab.locator(".client-move path")).to_be_visible()
    panel = control(tab, "Outage")
    expect(panel).to_contain_text("ongoing")
    expect(panel).to_contain_text(f"Clients of {US} moved to {EU}")
    bare_page.check()
    cluster.heal()
    expect(panel).to_contain_text("final, ", timeout=90_000)
    figures = cluster.json("load", "--stop")["outages"][-1]["figures"]
    expect(panel.locator(".figure")).to_have_text([figure["text"] for figure in figures])
    expect(home).to_have_count(0)
    check_narrow(bare_page)


def test_the_ring_opens_on_the_busiest_table_and_turns_gray(
    cluster: Cluster, bare_page: Page
) -> None:
    cluster.atoll("load", "--table", "shop", "--rate", "20")
    view = visit(cluster, bare_page, "ring")
    expect(control(view, "Table")).to_have_value("shop")
    control(view, "Table").select_option("accounts")
    for shape, text in (("errors", "down for clients"), ("dead", "as last known")):
        wait_until(lambda: colors(view.locator(".band"), "stroke") == {"other"})
        cluster.fault("region-down", US, "--shape", shape)
        expect(view).to_contain_text(text)
        expect(view.locator("[data-partition]")).to_have_count(2)
        assert colors(view.locator(".band, .heat, circle"), "stroke") == {"gray"}
        cluster.heal()
    expect(control(view, "Table")).to_have_value("accounts")
    cluster.atoll("load", "--stop")


def test_no_node_has_a_color_of_health(cluster: Cluster, bare_page: Page) -> None:
    visit(cluster, bare_page, "ring")
    bare_page.tab.evaluate("""async () => {
      const colorOf = (await import("atoll/ring-drawing.js")).makeNodeColors();
      for (let node = 0; node < 6; node++) {
        document.body.appendChild(document.createElement("samp")).style.color = colorOf(node);
      }
    }""")
    for scheme in ("dark", "light"):
        bare_page.tab.emulate_media(color_scheme=scheme)
        assert colors(bare_page.tab.locator("samp"), "color") == {"other"}


@pytest.mark.ci
def test_a_report_that_passes_shows_its_losses(
    cluster: Cluster, bare_page: Page, tmp_path: Path
) -> None:
    (tmp_path / "lossy.yaml").write_text(CONFLICTS)
    report = cluster.json("run", tmp_path / "lossy.yaml", "--simulate")
    # Without a revision, the reader derives the warnings again, as a new run does.
    del report["revision"]
    [stored] = cluster.directory.rglob("report.json")
    others = [
        row for row in report["figures"] if row["name"] not in ("lost", "discarded", "exposure")
    ]

    @contextlib.contextmanager
    def shown(*rows: dict[str, Any]) -> Iterator[tuple[str, ReportPage]]:
        """Renders the report with these figures, for the terminal and the browser."""
        stored.write_text(json.dumps({**report, "figures": [*others, *rows]}))
        text = cluster.atoll("report", "lossy", "--verbose").stdout
        page = ReportPage(bare_page.context.browser, stored.with_suffix(".html").as_uri())
        with contextlib.closing(page.context):
            yield text, page

    def count(name: str, value: int, **more: str) -> dict[str, Any]:
        return {"name": name, "value": value, "text": str(value), "unit": "count", **more}

    report["downtime"] = [{"of": "writes", "table": "orders", "from": 1, "until": 3}]
    exposure = (
        count("exposure", 9, text="9.0 s", unit="seconds"),
        count("exposure", 85, scope="writes"),
    )
    with shown(count("lost", 1), count("discarded", 43), *exposure) as (text, page):
        warning = "Passed with losses: 1 acknowledged write lost, 43 versions discarded."
        assert f"  ! {warning}" in text.splitlines() and "lost 1, discarded 43" in text
        assert page.tab.inner_text(".warning") == warning
        reason = page.tab.locator(".space-time text", has_text="<").first
        lost, won = reason.text_content().split(" < ")
        assert lost < won
        assert colors(page.tab.locator(".warning span, .tile.loss strong"), "color") == {"red"}
        expect(control(page.tab, "Lost writes")).to_contain_text("43 versions discarded")
        expect(control(page.tab, "RPO")).to_contain_text("peak exposure: 9.0 s, 85 writes")
        expect(page.tab.get_by_role("slider").first).to_be_in_viewport(ratio=0.9)
        expect(page.tab.locator(".strip")).to_contain_text("orders: writes down 2")
        page.check_layout()
        page.check()
    with shown(count("lost", 0, worst="5")) as (text, page):
        assert all("up to 5 acknowledged writes lost." in view for view in (text, page.text))
    with shown(count("lost", 0)) as (text, page):
        assert "with losses" not in text + page.text and not page.tab.locator(".tile.loss").count()

"""What people see of DAX: `atoll dax`, the page, `top`, `/metrics` and the bill. The rules are in Swift tests."""
import contextlib
import subprocess

import pytest
from conftest import Cluster, regions_text, typed, wait_until
from dashboard.test_page import Page, address, browser  # noqa: F401

US, EU = "us-east-1", "eu-west-1"
HITS = 6


@pytest.fixture(scope="module")
def cluster():
    """eu-west-1 has cached three items and the lack of one; then us-east-1 has changed two of the four."""
    text = regions_text(US, EU, network="{latency: 5ms}").replace(
        f"{EU}, nodes: 1", f"{EU}, nodes: 1, dax: {{nodes: 2, item-ttl: 1h}}")
    with contextlib.closing(Cluster(text=text)) as cluster:
        cluster.create_table("prices", regions=[EU])
        for name in ("tea", "rice", "salt"):
            cluster.cached(EU).put_item(TableName="prices", Item=typed({"pk": name, "price": 10}))
        assert read(cluster, "milk") is None
        cluster.converged("prices")
        for name, price in (("tea", 12), ("rice", 10), ("milk", 3)):
            cluster.put("prices", US, name, price=price)
        cluster.converged("prices")
        assert [read(cluster, "tea") for _ in range(HITS)] == ["10"] * HITS
        yield cluster


def read(cluster, name):
    item = cluster.cached(EU).get_item(TableName="prices", Key=typed({"pk": name})).get("Item")
    return item and item["price"]["N"]


def cache(cluster):
    """Once all of its entries could be compared."""
    def look():
        found, = cluster.json("dax")["clusters"]
        return found["stale"] and found["stale"]["compared"] == found["stale"]["sampled"] and found
    return wait_until(look)


def test_the_command_tells_hits_and_what_is_stale(cluster):
    found = cache(cluster)
    assert [found["totals"][name] for name in ("hits", "misses", "savedReadUnits")] == [HITS, 1, HITS / 2]
    assert {(entry["key"], entry["cached"], entry["stored"], entry["writtenIn"]) for entry in found["stale"]["entries"]} == {
        ("pk=tea", "price=10", "price=12", US), ("pk=milk", "no item", "price=3", US)}
    text = cluster.atoll("dax").stdout
    for words in (found["url"], "primary", "85 %", "stale: 2 of the 4 most recently used items", "price=12"):
        assert words in text
    assert "there is no DAX" in cluster.atoll("dax", "--region", US).stdout


def test_the_bill_has_the_hits_and_not_the_comparisons(cluster):
    cache(cluster)
    bill = cluster.json("cost")
    seen, = [use for use in bill["observation"]["resources"] if use["region"] == EU]
    assert (seen["units"]["reads"], seen["cachedReadUnits"]) == pytest.approx((0.5, HITS / 2))
    assert bill["caches"][0]["cost"]["dollars"] == pytest.approx(2 * 730 * 0.045)
    assert "for 2 nodes, included in the total; its hits save" in cluster.atoll("cost").stdout


def test_prometheus_and_top_tell_the_same(cluster):
    wait_until(lambda: f'atoll_dax_stale_items{{region="{EU}",cache="cache"}} 2' in cluster.metrics())
    checked = subprocess.run(["promtool", "check", "metrics"], input=cluster.metrics(), capture_output=True, text=True)
    assert checked.returncode == 0, checked.stdout + checked.stderr
    wait_until(lambda: "2 of 4, for another" in cluster.atoll("top", "--once").stdout)


@pytest.mark.release
def test_the_page_shows_it_until_a_flush_and_then_a_new_primary(cluster, browser):  # noqa: F811
    page = Page(browser, address(cluster))
    page.shows(f"DAX in {EU} serves stale items for another", "prices pk=tea", f"replicated from {US}")
    page.check()

    assert "did you mean" in cluster.atoll("dax", "flush", "price", check=False).stderr.lower()
    assert len(cluster.json("dax", "flush", "prices")["flushed"]) == 2
    assert read(cluster, "tea") == "12"
    page.shows("none of the most recently used items is stale any more")

    primary = wait_until(lambda: cache(cluster)["primary"])
    page.button(f"{primary}: primary").click()
    page.button("Kill", within=page.tab.locator("#menu")).click()
    page.shows(f"is the new primary of DAX cache in {EU}, replacing {primary}", f"{primary} dead")
    assert f"counters are missing for {primary}" in cluster.atoll("dax").stdout
    assert not page.complaints

"""A demo's handout in a real browser, by keyboard."""

import pytest
from chromium import Page, browser  # noqa: F401
from command_line.test_demo_files import US, demo, write

pytestmark = pytest.mark.release

FITS = "document.documentElement.scrollWidth <= innerWidth"


@pytest.fixture
def open_handout(browser, tmp_path):  # noqa: F811
    def open_page(*words):
        status, output, errors = demo(tmp_path, *words, "--output", "lesson.html")
        assert status == 0 and "\x1b" not in output, errors
        return Page(browser, (tmp_path / "lesson.html").as_uri())

    return open_page


def press(page, *keys):
    for key in keys:
        page.tab.keyboard.press(key)
        assert page.tab.evaluate(FITS)


@pytest.mark.parametrize("size", [(1024, 768), (360, 700)], ids=["projector", "phone"])
def test_a_reader_steps_back_and_chooses_an_order(open_handout, size):
    page = open_handout("lost-update", "--all-orders")
    page.tab.set_viewport_size({"width": size[0], "height": size[1]})
    press(page, *["ArrowRight"] * 6)
    page.shows("home hits=2 lost", "later timestamp")
    page.check()
    press(page, "ArrowLeft")
    assert "hits=2 lost" not in page.text
    press(page, "Tab", "Tab", "Enter", "ArrowDown", "Enter", "Enter")
    page.shows("Every order from here ends in an anomaly")
    press(page, "ArrowLeft", "ArrowDown", "ArrowDown", "Enter", "Enter", "Enter")
    page.shows("Outcome 1: linearizable", "at the end: home hits=3")
    page.button("Outcomes").press("Enter")
    page.check()
    rows = page.tab.locator(".outcomes tbody tr").all_inner_texts()
    assert ["ANOMALY (lost update)" in row for row in rows] == [True, True, False]
    assert page.tab.locator(".outcomes th.statement").count() == 2
    page.button("Outcome 3").press("Enter")
    page.shows("Outcome 3: ANOMALY", "t1 < t2")


def test_a_stale_read_is_judged_by_its_order(open_handout):
    page = open_handout("read-after-write", "--all-orders")
    for label in ("Choose an order", "UPDATE", "SELECT", "deliver"):
        page.button(label).click()
    page.shows("price=10", "only sequentially consistent (stale read)")
    page.check()
    page.tab.get_by_role("link", name="stale read").click()
    assert page.tab.evaluate("document.activeElement.id") == "stale-read"
    page.button("Choose an order").click()
    press(page, *["ArrowLeft"] * 3)
    for label in ("SELECT", "UPDATE", "deliver"):
        page.button(label).click()
    page.shows("price=10", "Outcome 1: linearizable")


def test_one_handout_has_several_demos(open_handout):
    page = open_handout("stale-read", "leader-dies")
    press(page, *["PageDown"] * 10)
    assert page.tab.locator(".space-time .arrow").count() == 1
    press(page, *["PageDown"] * 3)
    page.shows("A leader dies", "follower", "3 of 16")
    page.check()
    page.tab.get_by_label("Demo").select_option("0")
    page.shows("A stale read", "11 of 11")
    page.tab.emulate_media(media="print")
    page.shows("A stale read", "Step 11 of 11", "A leader dies", "Step 16 of 16")


def test_a_printout_has_every_step(open_handout):
    page = open_handout("half-a-transaction", "--all-orders")
    page.tab.emulate_media(media="print")
    page.shows(*[f"Step {step} of 7" for step in range(1, 8)], "The outcomes of all orders")
    assert "Next" not in page.text
    assert page.tab.evaluate(
        "[...document.querySelectorAll('#paper .space-time')]"
        ".every((one) => one.scrollWidth <= one.clientWidth)"
    )


def test_a_joining_node_is_drawn_on_the_ring(open_handout):
    page = open_handout("node-joins")
    press(page, "PageDown")
    page.shows("Walk clockwise", "256 points")
    assert page.tab.locator("[data-node]").count() == 3
    page.tab.set_viewport_size({"width": 360, "height": 700})
    press(page, *["PageDown"] * 4)
    page.shows("a2 joined", "hash mod N", "take a2 (zone a)")
    assert "Replicas to copy" not in page.text
    page.check()
    press(page, *["PageDown"] * 5)
    page.shows("a2 left")


@pytest.mark.ci
def test_the_text_of_a_file_stays_text(open_handout, tmp_path):
    text = "</script><img src=x>\x1b[31m ATOLL_INSERT"
    steps = [{"say": text}, {"in": US, "sql": f"INSERT INTO data VALUE {{'id': '{text}'}}"}]
    page = open_handout(write(tmp_path, *steps, title=text))
    press(page, "ArrowRight")
    assert page.text.count("</script><img src=x>") == 5
    assert not page.tab.locator("img").count() and not page.complaints

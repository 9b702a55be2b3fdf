"""The page of `atoll play` in Chromium, by mouse and by keyboard."""

import chromium
import pytest
from command_line.test_demo_files import demo_json

from playground.plays import playing

browser = chromium.browser
pytestmark = pytest.mark.release

US, EU = "us-east-1", "eu-west-1"
FITS = "document.documentElement.scrollWidth <= innerWidth"
SECONDS = 120


@pytest.fixture
def page(browser, tmp_path):
    with playing(tmp_path) as play:
        page = chromium.Page(browser, play.url)
        page.tab.set_default_timeout(SECONDS * 1000)
        page.shows("Lose a write, then save it", "0.0000 s")
        yield page
        page.tab.goto("about:blank")


def lesson(page, label):
    """Runs one step of a lesson to its end."""
    page.button(label).click()
    page.tab.locator("#play-lessons button:not([aria-disabled])").first.wait_for()


def tab_to(page, name):
    focused = "document.activeElement.ariaLabel ?? document.activeElement.textContent"
    for _ in range(120):
        page.tab.keyboard.press("Tab")
        if page.tab.evaluate(focused).startswith(name):
            return
    raise AssertionError(f"the keyboard cannot reach {name}\n{page.text}")


def press(page, name):
    tab_to(page, name)
    page.tab.keyboard.press("Enter")


def step_until(page, text):
    for _ in range(40):
        if text in page.text:
            return
        time = page.tab.get_attribute(".play-time", "title")
        page.tab.keyboard.press("n")
        page.tab.locator(f".play-time:not([title='{time}'])").wait_for()
    raise AssertionError(f"{text} has not appeared\n{page.text}")


@pytest.mark.ci
def test_a_write_is_lost_and_then_saved_and_the_play_becomes_a_demo(page, tmp_path):
    lesson(page, f"Add 1 in {US} and in {EU}")
    page.shows(f"hits=1 ({US}) lost to hits=1 ({EU})")
    lesson(page, "Go back, and wait")
    lesson(page, "Compare the two futures")
    lost, saved = page.tab.locator(".play-future").all_inner_texts()
    assert "1 write lost" in lost and lost.count("home hits=1\n") >= 3
    assert "No write lost" in saved and saved.count("home hits=2\n") >= 3
    page.check()
    with page.tab.expect_download() as download:
        page.tab.get_by_role("button", name="Save", exact=True).click()
    download.value.save_as(tmp_path / "saved.yaml")
    assert demo_json(tmp_path, "saved.yaml")["slides"][-1]["rows"] == [["home hits=2"]] * 3


@pytest.mark.parametrize("size", [(1024, 768), (360, 700)], ids=["projector", "phone"])
def test_a_leader_dies_and_a_node_joins(page, size):
    page.tab.set_viewport_size({"width": size[0], "height": size[1]})
    lesson(page, "Kill the item's leader")
    roles = page.tab.locator(".play-region").first.locator(".play-role").all_inner_texts()
    assert sorted(roles) == ["dead", "follower", "leader"]
    lesson(page, "Restart the node")
    lesson(page, f"Add a node to {US}")
    page.shows("a2 joined", "hash mod N")
    for panel in ("Ring", "Item", "Raft", "Lag", "Conflicts"):
        page.tab.get_by_role("button", name=panel, exact=True).click()
        page.tab.locator(f"[data-panel={panel.lower()}][aria-pressed=true]").wait_for()
        assert page.tab.evaluate(FITS)
        page.check()


def test_the_keyboard_drops_a_message_and_goes_back(page):
    page.tab.keyboard.press("n")
    page.shows("10.0000 s")
    press(page, f"Send to {US}")
    step_until(page, "append entry")
    press(page, "Drop message 1")
    page.shows("dropped the messages from")
    page.check()
    step_until(page, "home hits=1")
    press(page, "Go to before action 1")
    press(page, EU)
    press(page, f"Cut from {US}")
    page.shows("Branch B", f"Cut off from {US}")
    press(page, "Compare with A")
    page.shows("Two futures")
    assert not page.complaints


def test_a_click_on_a_message_shows_it_first(page):
    page.button("Next message").click()
    page.shows("10.0000 s")
    page.button(f"Send to {US}").click()
    step_until(page, "a change of pages")
    page.tab.locator(".play-dots .is-replication:visible").last.click(force=True)
    assert "a change of pages" in page.tab.inner_text(".is-chosen")


@pytest.mark.ci
def test_an_item_stays_text_and_an_error_names_its_cause(page):
    text = "<img src=x></script>"
    statement = page.tab.get_by_label("Statement")
    statement.fill(f"INSERT INTO pages VALUE {{'id': '{text}', 'hits': 1}}")
    statement.press("Enter")
    page.tab.locator(".play-items", has_text=text).first.wait_for()
    statement.fill("SELECT * FROM nowhere")
    statement.press("Enter")
    page.shows("unknown table 'nowhere'")
    assert page.tab.locator("img").count() == 0


def test_load_sets_the_cluster_in_motion(page):
    page.tab.get_by_label("Load").select_option("20")
    page.tab.get_by_role("button", name="Lag", exact=True).click()
    page.shows("Pause", "requests are served")
    assert not page.complaints

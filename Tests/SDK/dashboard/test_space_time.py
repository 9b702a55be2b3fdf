"""The layout of the space-time diagram, measured in a real browser on generated programs."""

import json
import random

import pytest
from chromium import Page, browser  # noqa: F401
from command_line.order_model import REGIONS, SQL
from command_line.test_demo_files import demo
from sweeps import sweep

# Returns what covers a text, and the arrows that cross a cut. It samples each arrow's real path.
COLLISIONS = """() => {
    const svg = document.querySelector("main .space-time svg:last-child");
    const all = (selector) => [...svg.querySelectorAll(selector)];
    const overlap = (a, b) => a.x < b.x + b.width && b.x < a.x + a.width
        && a.y < b.y + b.height && b.y < a.y + a.height;
    const texts = all("text").map((one) => ({ name: one.textContent, box: one.getBBox() }));
    const cuts = all(".cut").map((one) => ({ name: "a cut", box: one.getBBox() }));
    const marks = all("circle, .cross").map((one) => ({ name: "a mark", box: one.getBBox() }));
    const { width, height } = svg.viewBox.baseVal;
    const found = new Set();
    for (const { name, box } of texts) {
        if (box.x < 0 || box.y < 0 || box.x + box.width > width || box.y + box.height > height) {
            found.add(`${name} is outside the picture`);
        }
        for (const other of [...texts, ...marks]) {
            if (other.box !== box && overlap(box, other.box)) found.add(`${other.name} on ${name}`);
        }
    }
    for (const arrow of all(".arrow")) {
        for (let length = 0; length < arrow.getTotalLength(); length += 2) {
            const { x, y } = arrow.getPointAtLength(length);
            for (const { name, box } of [...texts, ...cuts]) {
                if (overlap(box, { x: x - 1, y: y - 1, width: 2, height: 2 })) {
                    found.add(`an arrow on ${name}`);
                }
            }
        }
    }
    return [...found];
}"""


def generate(seed):
    """Draws writes, reads, transactions, cuts, clock faults and deliveries."""
    draw = random.Random(seed)
    regions, steps = REGIONS[: draw.choice([2, 3, 3, 3])], []
    for index in range(draw.randint(8, 14)):
        kind = draw.choice(["add", "add", "set", "read", "both", "deliver", "deliver", "fault"])
        one, other = draw.sample(regions, 2)
        if kind == "deliver":
            steps.append({"deliver": "all"})
        elif kind == "fault":
            cuts = [f"partition {one} {other}", f"partition {one} rest"]
            fault = {"fault": draw.choice([*cuts, *cuts, f"clock {one} --offset +2s"])}
            is_active = [step for step in steps if "fault" in step or "heal" in step][-1:]
            steps.append({"heal": "all"} if is_active and "fault" in is_active[0] else fault)
        elif kind == "both":
            both = [SQL["add"].format(key=key, n=index) for key in "ab"]
            steps.append({"in": one, "transaction": both})
        else:
            n = 10 ** draw.choice([0, 0, 25]) + index
            steps.append({"in": one, "sql": SQL[kind].format(key=draw.choice("ab"), n=n)})
    return {
        "regions": regions,
        "tables": [{"name": "data", "key": "id"}],
        "setup": [SQL["insert"].format(key=key, n=0) for key in "ab"],
        "steps": [*steps, {"heal": "all"}, {"deliver": "all"}],
    }


def open_handout(browser, folder, name):  # noqa: F811
    status, _, errors = demo(folder, name, "--output", "lesson.html")
    assert status == 0, errors
    return Page(browser, (folder / "lesson.html").as_uri())


@pytest.mark.parametrize("seed", sweep(range(16), in_ci=1))
def test_nothing_covers_a_label_or_crosses_a_cut(browser, tmp_path, seed):  # noqa: F811
    program = generate(seed)
    (tmp_path / "my.yaml").write_text(json.dumps(program))
    page = open_handout(browser, tmp_path, "my.yaml")
    for step in range(len(program["steps"])):
        assert page.tab.evaluate(COLLISIONS) == [], f"seed {seed}, step {step + 1}"
        page.tab.keyboard.press("ArrowRight")
    writes = [step for step in program["steps"] if "UPDATE" in json.dumps(step)]
    items = len(writes) + sum("transaction" in step for step in writes)
    assert page.tab.locator(".arrow").count() == items * (len(program["regions"]) - 1)
    assert not page.complaints


def test_a_transaction_is_one_event(browser, tmp_path):  # noqa: F811
    page = open_handout(browser, tmp_path, "half-a-transaction")
    for _ in range(6):
        page.tab.keyboard.press("ArrowRight")
    assert page.tab.locator("circle.write").count() == 1
    assert page.tab.locator(".arrow").count() == 2


def test_a_phone_keeps_the_names_and_only_the_loser_has_a_cross(browser, tmp_path):  # noqa: F811
    page = open_handout(browser, tmp_path, "lost-update")
    page.tab.set_viewport_size({"width": 390, "height": 844})
    for _ in range(7):
        page.tab.keyboard.press("ArrowRight")
    assert page.tab.locator(".space-time").evaluate("(box) => box.scrollLeft") > 0
    for region in REGIONS[:2]:
        assert page.tab.locator("svg text", has_text=region).bounding_box()["x"] >= 0

    def centers(selector):
        boxes = [one.bounding_box() for one in page.tab.locator(selector).all()]
        return [(box["x"] + box["width"] / 2, round(box["y"] + box["height"] / 2)) for box in boxes]

    # The write in the first region loses, and is discarded when it reaches the second region.
    (winner,), (arrival,) = centers("circle.write"), centers("circle.deliver")
    loser, discarded = centers(".cross")
    assert loser[0] < winner[0] < discarded[0]
    assert abs(loser[1] - arrival[1]) <= 1 and abs(discarded[1] - winner[1]) <= 1

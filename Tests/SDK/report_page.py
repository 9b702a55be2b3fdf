"""Checks of a run's report.html in Chromium, for the tests that already have a run."""

import contextlib

from chromium import Page

# The pairs of labels that overlap within one drawing.
COLLISIONS = """() => [...document.querySelectorAll("svg")].flatMap((svg) => {
  const labels = [...svg.querySelectorAll("text")]
    .map((text) => [text.textContent, text.getBoundingClientRect()]);
  const overlap = (a, b) => Math.min(a.right, b.right) - Math.max(a.left, b.left) > 1
    && Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 3;
  return labels.flatMap(([one, box], index) => labels.slice(index + 1)
    .filter(([, other]) => overlap(box, other)).map(([other]) => [one, other]));
})"""

# True once the charts are drawn for the current width.
DRAWN = """() => [...document.querySelectorAll(".plot")].every(
  (plot) => plot.querySelector("svg")?.viewBox.baseVal.width === plot.clientWidth)"""


class ReportPage(Page):
    def tiles(self, title):
        """The lines of each tile with this title, without the title and the related metric."""
        tiles = self.tab.get_by_role("group", name=title, exact=True).all()
        return [tile.locator("> :not(.beside)").all_inner_texts() for tile in tiles]

    @property
    def summary(self):
        texts = self.tab.locator("#summary, #causes").all_inner_texts()
        return " ".join(" ".join(texts).split())

    @property
    def open_sections(self):
        return self.tab.locator(".fold[open] > summary h2").all_inner_texts()

    def check_layout(self):
        """Opens every section: nothing overlaps or widens the page, on a desktop or a phone."""
        self.button("Expand all").click()
        assert self.tab.locator(".fold:not([open])").count() == 0
        assert "cannot be shown" not in self.text
        for width in (390, 1280):
            self.tab.set_viewport_size({"width": width, "height": 800})
            self.tab.wait_for_function(DRAWN)
            assert self.tab.evaluate("document.documentElement.scrollWidth") <= width
            assert self.tab.evaluate(COLLISIONS) == []


@contextlib.contextmanager
def report_page(browser, place, name="experiment-1"):
    """Opens the report of a run, whose verdict and summary must fit on the first screen."""
    page = ReportPage(browser, (place / "atoll" / "runs" / name / "report.html").as_uri())
    with contextlib.closing(page.context):
        box = page.tab.locator("#summary").bounding_box()
        assert box["y"] + box["height"] <= 800
        yield page
        assert not page.complaints

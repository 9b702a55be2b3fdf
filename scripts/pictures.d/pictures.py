"""Takes the manual's screenshots. Each function prepares one picture, and waits for its content."""

import argparse
import json
import os
import signal
import subprocess
import tempfile
import urllib.parse
from pathlib import Path
from typing import Any

from playwright.sync_api import expect, sync_playwright  # type: ignore[import-not-found]

US, EU = "us-east-1", "eu-west-1"
# The pictures must not meet a cluster that runs on the default ports.
PORT_OFFSET = 21_000
TIMEOUT_MS = 90_000


class Studio:
    """An empty folder for a cluster, and a browser's tab."""

    def __init__(self, folder: Path, tab: Any) -> None:
        self.folder, self.tab = folder, tab

    def atoll(self, *words: str, check: bool = True) -> None:
        subprocess.run(
            [os.environ["ATOLL_BINARY"], *words],
            cwd=self.folder,
            env=os.environ | {"ATOLL_DIR": str(self.folder / ".atoll")},
            check=check,
            stdout=subprocess.DEVNULL,
            stderr=None if check else subprocess.DEVNULL,
        )

    def start(self, topology: str) -> None:
        self.atoll("up", topology, "--detach", "--port-offset", str(PORT_OFFSET))

    def sql(self, region: str, statement: str) -> None:
        self.atoll("sql", "--region", region, statement)

    def visit(self, view: str, **parameters: str) -> None:
        query = urllib.parse.urlencode(parameters)
        self.tab.goto(f"http://127.0.0.1:{8090 + PORT_OFFSET}/#{view}?{query}")

    def click(self, name: str) -> None:
        self.tab.get_by_role("button", name=name).first.click()

    def wait_for(self, text: str) -> None:
        expect(self.tab.locator("body")).to_contain_text(text, use_inner_text=True)

    def crop(self, height: int) -> bytes:
        self.tab.mouse.move(0, 0)
        self.tab.evaluate("document.activeElement.blur()")
        box = {"x": 0, "y": 0, "width": self.tab.viewport_size["width"], "height": height}
        return bytes(self.tab.screenshot(clip=box, full_page=True))


def first_screen(studio: Studio) -> bytes:
    studio.start("three-regions")
    studio.visit("overview")
    expect(studio.tab.get_by_label(f"Value in {EU}")).to_have_value("hello")
    studio.click("cut this link")
    studio.wait_for("replication cut")
    for region, value in ((US, "howdy"), (EU, "bonjour")):
        field = studio.tab.get_by_label(f"Value in {region}")
        field.fill(value)
        field.press("Enter")
        expect(field.locator("xpath=ancestor::form")).to_contain_text("returned 200")
    return studio.crop(610)


def outage(studio: Studio) -> bytes:
    studio.start("three-regions")
    studio.atoll("load", "--failover")
    studio.visit("overview")
    studio.wait_for("Client success")
    # The chart needs some healthy seconds before the outage.
    studio.tab.wait_for_timeout(8_000)
    studio.atoll("fault", "region-down", US)
    studio.wait_for(f"moved to {EU}")
    studio.tab.wait_for_timeout(5_000)
    return studio.crop(748)


def ring(studio: Studio) -> bytes:
    (studio.folder / "six-nodes.yaml").write_text(
        f"regions: [{{name: {US}, nodes: 6}}]\npartitions-per-table: 12\n"
    )
    studio.start("six-nodes.yaml")
    studio.atoll("load", "--hot-key", "80")
    studio.atoll("node", "add", US)
    studio.visit("ring", table="atoll-load")
    studio.tab.locator("#view-ring").get_by_label("Key", exact=True).fill("load-hot")
    studio.wait_for("a3 joined")
    studio.wait_for("The key's hash")
    return studio.crop(740)


def item(studio: Studio) -> bytes:
    studio.start("two-small")
    studio.atoll("table", "create", "products", "--key", "pk")
    studio.sql(US, "INSERT INTO products VALUE {'pk': 'tea', 'price': 10, 'stock': 40}")
    studio.atoll("diff", "--wait", "30s")
    studio.atoll("fault", "pause-replication", US)
    studio.sql(US, "UPDATE products SET stock = 39 WHERE pk = 'tea'")
    studio.sql(EU, "UPDATE products SET price = 12 WHERE pk = 'tea'")
    studio.atoll("deliver", "--all")
    studio.sql(US, "UPDATE products SET stock = 35 WHERE pk = 'tea'")
    studio.visit("tables", table="products", key=json.dumps({"pk": {"S": "tea"}}))
    studio.wait_for("Writes that lost")
    return studio.crop(1_030)


def demo(studio: Studio) -> bytes:
    studio.start("two-small")
    studio.tab.set_viewport_size({"width": 1_024, "height": 768})
    studio.visit("demos", present="1")
    for name in ("Start: Half a transaction", "Run", "Deliver"):
        studio.click(name)
    studio.wait_for("money=60, money=0")
    studio.wait_for("1 pending")
    return studio.crop(768)


def replay(studio: Studio) -> bytes:
    bug = ["--seed", "2", "--for", "10s", "--bug", "acknowledged-before-commit"]
    studio.atoll("replay", *bug, "--output", "replay.html", check=False)
    studio.tab.set_viewport_size({"width": 1_280, "height": 1_250})
    studio.tab.goto((studio.folder / "replay.html").as_uri())
    studio.wait_for("Steps to the failure")
    return studio.crop(1_250)


def space_time(studio: Studio) -> bytes:
    studio.atoll("demo", "lost-update", "--output", "lesson.html")
    studio.tab.set_viewport_size({"width": 690, "height": 800})
    studio.tab.goto((studio.folder / "lesson.html").as_uri())
    for _ in range(6):
        studio.click("Next")
    studio.wait_for("hits=2 lost")
    return bytes(studio.tab.locator(".space-time").screenshot())


def futures(studio: Studio) -> bytes:
    command = [os.environ["ATOLL_BINARY"], "play"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        try:
            assert process.stdout is not None
            studio.tab.set_viewport_size({"width": 1_100, "height": 900})
            studio.tab.goto(process.stdout.readline().split()[1])
            for name in ("Add 1 in", "Go back, and wait", "Compare the two"):
                studio.click(name)
            studio.wait_for("Two futures, both")
            return bytes(studio.tab.locator("#play-futures").screenshot())
        finally:
            process.terminate()


PICTURES = {
    take.__name__.replace("_", "-"): take
    for take in (first_screen, outage, ring, item, demo, replay, space_time, futures)
}


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/pictures", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help=", ".join(PICTURES))
    parser.add_argument("--output", type=Path, default=Path("docs/images"), metavar="FOLDER")
    arguments = parser.parse_args()
    if unknown := set(arguments.names) - set(PICTURES):
        parser.error(f"there is no picture {min(unknown)}; choose from {', '.join(PICTURES)}")
    arguments.output.mkdir(parents=True, exist_ok=True)
    # A terminated script must stop its cluster too.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    expect.set_options(timeout=TIMEOUT_MS)
    with sync_playwright() as playwright:
        # Chromium cannot use its sandbox as root.
        browser = playwright.chromium.launch(
            executable_path="/usr/bin/chromium", args=["--no-sandbox"]
        )
        for name in arguments.names or PICTURES:
            tab = browser.new_page(
                viewport={"width": 1_280, "height": 800}, reduced_motion="reduce"
            )
            tab.set_default_timeout(TIMEOUT_MS)
            with tempfile.TemporaryDirectory(prefix="atoll-pictures-") as folder:
                studio = Studio(Path(folder), tab)
                try:
                    path = arguments.output / f"{name}.png"
                    path.write_bytes(PICTURES[name](studio))
                    print(f"wrote {path}")
                finally:
                    studio.atoll("down", "--all", check=False)
                    tab.close()


if __name__ == "__main__":
    main()

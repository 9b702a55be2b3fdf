"""An application on the dashboard, in its replay, in report.html and in the terminal."""

import contextlib
import json
import os
import re
import shlex
import subprocess
import sys
from collections import Counter
from pathlib import Path
from typing import Any

import chromium
import pytest
from chromium import Page
from conftest import BINARY, end_with_parent, wait_until
from playwright.sync_api import expect
from report_page import report_page

from applications.test_lost_write_export import EU, US, define_table, read_export

pytestmark = pytest.mark.release

browser = chromium.browser
HOSTILE = "</script><img src=x>\x1b[2J"
API = """
import http.server, os, boto3
client = boto3.client("dynamodb")

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/hit":
            client.update_item(
                TableName="shop", Key={"pk": {"S": "page"}}, UpdateExpression="ADD hits :n",
                ExpressionAttributeValues={":n": {"N": "1"}})
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
"""
WAIT = "until test -e {}; do sleep 0.1; done"
PLAN = {
    "topology": "two-small",
    "tables": ["shop.json"],
    "services": {
        "api": {"command": f"{shlex.quote(sys.executable)} api.py", "health": "/health"},
        "mailer": {"command": f"{WAIT.format('crash')}; cat output; exit 3", "regions": [EU]},
    },
    "router": {"service": "api", "interval": "1s", "threshold": 2, "ttl": "1s"},
    "probe": {"url": "/hit", "rate": "5/s"},
    "steps": [
        {"at": "1s", "run": f"atoll fault partition {US} {EU}"},
        {"after": "2s", "run": f"touch begun; {WAIT.format('done')}"},
    ],
    "verify": "echo 7 hits are missing; cat output; exit 1",
    "expect": ["lost = 0"],
}


def is_recorded(page: Page, text: str) -> bool:
    """Whether the recording has a final sample after an event. The last one can be replaced."""
    film = page.tab.evaluate("fetch('/v1/film').then((response) => response.json())")
    at = next(event["at"] for event in film["events"] if text in event["text"])
    return sum(moment["at"] > at for moment in film["moments"]) >= 2


def present(page: Page, place: Path) -> None:
    """Evacuates a region, and kills its copy."""
    us, eu = (page.tab.get_by_role("region", name=name, exact=True) for name in (US, EU))
    page.shows(f"Customers go to {US}")
    expect(us.locator(".copy b")).to_have_text(["api"])
    expect(eu.locator(".copy b")).to_have_text(["api", "mailer"])
    page.button(f"Switch off routing to {US}").click()
    page.shows(f"Customers go to {EU}", f"routing to {US} switched off")
    expect(eu.locator(".is-target")).to_contain_text(re.compile("customers [1-9]"), timeout=20_000)
    page.button(f"Switch off routing to {EU}").click()
    page.shows("at least one region must stay on")
    page.complaints[:] = [text for text in page.complaints if "409" not in text]
    page.button(f"api@{US} running", us).click()
    page.button("Kill", page.tab.locator("#menu")).click()
    page.shows(f"api@{US} killed")
    page.tab.keyboard.press("Escape")
    (place / "crash").touch()
    page.button(f"mailer@{EU} exited", eu).wait_for()
    page.shows(f"mailer@{EU} exited by itself", "is served")
    page.check()
    # The replay shows the first sample after an event, which must not include the next fault.
    wait_until(lambda: is_recorded(page, "exited by itself"), 60)
    page.button(f"api@{EU} running", eu).click()
    page.button("Freeze", page.tab.locator("#menu")).click()
    page.shows(f"is not served in {EU}")


def test_a_presenter_breaks_an_application(browser: Any, tmp_path: Path) -> None:
    define_table(tmp_path, "shop", pk="S")
    files = {"api.py": API, "output": HOSTILE, "experiment.yaml": json.dumps(PLAN)}
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    options = {"cwd": tmp_path, "env": {**os.environ, "ATOLL_DIR": str(tmp_path / "atoll")}}
    log = tmp_path / "terminal"
    with log.open("w") as output, contextlib.ExitStack() as stack:
        command = [BINARY, "run", "experiment.yaml", "--verbose"]
        run = subprocess.Popen(
            command, stdout=output, stderr=output, preexec_fn=end_with_parent, **options
        )
        stack.callback(run.kill)
        wait_until(lambda: (tmp_path / "begun").exists() or run.poll() is not None, 120)
        assert run.poll() is None, log.read_text()
        page = Page(browser, re.findall(r"dashboard +(\S+)", log.read_text())[0])
        with contextlib.closing(page.context):
            present(page, tmp_path)
        (tmp_path / "done").touch()
        assert run.wait(timeout=200) == 1

    report = json.loads((tmp_path / "atoll/runs/experiment-1/report.json").read_text())
    export = report["lostWriteExport"]
    lines = read_export(export)
    assert export["services"] == Counter(f"api@{line['region']}" for line in lines) != {}
    assert all(line["winner"]["service"] == f"api@{line['winner']['region']}" for line in lines)
    assert all(region["calls"] > 0 for region in report["router"]["regions"])
    terminal = log.read_text()
    for text in (f"api in {US}: killed at", f"api in {EU}: frozen at", "| 7 hits are missing"):
        assert text in terminal
    assert export["path"] in terminal
    assert "\x1b[2J" not in terminal
    check_pages(browser, tmp_path, options)


def check_pages(browser: Any, place: Path, options: dict[str, Any]) -> None:
    with report_page(browser, place) as page:
        for section in ("#verify", "#services"):
            expect(page.tab.locator(section)).to_contain_text(HOSTILE.replace("\x1b", "\\u{1b}"))
        for kind in ("copy-killed", "copy-exited", "customers"):
            expect(page.tab.locator(f".plot .{kind}").first).to_be_visible()
        links = page.tab.locator("a:has(code)").evaluate_all("all => all.map((a) => a.href)")
        files = {path.as_uri() for path in (place / "atoll").rglob("*")}
        assert len(set(links)) == 5
        assert set(links) <= files
        page.check_layout()
    subprocess.run([BINARY, "replay", "--output", "replay.html"], check=True, **options)
    replay = Page(browser, (place / "replay.html").as_uri())
    with contextlib.closing(replay.context):
        replay.button(f"mailer@{EU} exited by itself").click()
        replay.shows(f"Customers go to {EU}", f"the router sends customers to {EU}")
        expect(replay.tab.locator(".copy .tone")).to_have_text(["killed", "running", "exited"])
        expect(replay.button("Switch off")).to_be_hidden()
        assert not replay.complaints

"""The shop example as a new user meets it, and the repair of docs/reference/reports.md."""

import json
import os
import re
import subprocess
import sys

import chromium
import pytest
from conftest import BINARY
from experiments.test_run import environment as isolated_environment

browser = chromium.browser


@pytest.mark.release
def test_the_exported_writes_repair_the_shop(tmp_path):
    (tmp_path / "atoll").symlink_to(BINARY)
    environment = {
        "PATH": f"{tmp_path}:{os.path.dirname(sys.executable)}:{os.environ['PATH']}",
        "HOME": str(tmp_path),
        "AWS_EC2_METADATA_DISABLED": "true",
        "AWS_DEFAULT_REGION": "us-east-1",
        "AWS_ACCESS_KEY_ID": "local",
        "AWS_SECRET_ACCESS_KEY": "local",
    }

    def shell(*lines):
        return subprocess.run(
            ["bash", "-ec", "\n".join(lines)],
            cwd=tmp_path,
            env=environment,
            text=True,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
        )

    shell("atoll example shop")
    done = shell("atoll run shop/shop.yaml --keep")
    audit = re.search(r"(\d+) orders, but the counter shows (\d+)", done.stdout)
    assert done.returncode == 1 and audit, done.stdout

    run = max(tmp_path.glob(".atoll/runs/shop-*"))
    lost = [json.loads(line) for line in (run / "lost-writes.jsonl").read_text().splitlines()]
    # The killed worker may have had one write in flight, which was never acknowledged.
    assert int(audit[1]) - int(audit[2]) - len(lost) in (0, 1)
    assert {write["service"].partition("@")[0] for write in lost} == {"worker"}

    _, *start, _ = (run / "kept-cluster.txt").read_text().splitlines()
    repaired = shell(
        "trap 'atoll down' EXIT",
        *start,
        f"python3 shop/repair.py < {run}/lost-writes.jsonl",
        "python3 shop/audit.py",
    )
    assert f"all {audit[1]} orders are counted" in repaired.stdout, repaired.stdout


@pytest.mark.release
def test_a_first_set_has_working_links_and_only_its_own_lesson(tmp_path, browser):
    def atoll(*words):
        options = {"cwd": tmp_path, "env": isolated_environment(tmp_path), "text": True}
        return subprocess.run([BINARY, *words], capture_output=True, **options).stdout

    atoll("example", "shop")
    file = tmp_path / "shop/shop.yaml"
    file.write_text(file.read_text().replace("python3", sys.executable))
    output = atoll("run", "shop/shop.yaml", "--scenarios", "region-dead", "--set", "outage=5s")
    assert "Assumed" in output
    assert "release" not in output and "undeclared" not in output
    (report,) = tmp_path.rglob("runs/region-dead/report.html")
    page = chromium.Page(browser, report.as_uri())
    links = page.tab.locator("a:has(code)").evaluate_all("all => all.map((a) => a.href)")
    assert links and set(links) <= {path.as_uri() for path in report.parent.rglob("*")}
    tops = [page.tab.locator(part).bounding_box()["y"] for part in ("#summary", "#notices")]
    assert tops == sorted(tops)
    overview = (report.parents[2] / "report.html").read_text()
    assert overview.index("<table>") < overview.index("Assumed:")

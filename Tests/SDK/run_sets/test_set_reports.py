"""The table, the ranking and the comparison of sets.

The generators draw the truth first and add noise to it, so the oracles need none of the thresholds.
"""

import json
import random
import subprocess
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import chromium
import pytest
from conftest import BINARY
from experiments.test_run import environment

browser = chromium.browser
Json = dict[str, Any]


def atoll(folder: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [BINARY, *arguments],
        cwd=folder,
        env=environment(folder),
        capture_output=True,
        text=True,
        timeout=300,
        check=False,
    )


def save(folder: Path, *reports: Any) -> list[str]:
    for index, content in enumerate(reports):
        (folder / f"{index}.json").write_text(json.dumps(content))
    return [f"{index}.json" for index in range(len(reports))]


def report(folder: Path, *reports: Json) -> Any:
    done = atoll(folder, "report", *save(folder, *reports), "--json")
    assert done.stdout, done.stderr
    result = json.loads(done.stdout)
    assert done.returncode == ["held", "broken", "undecided"].index(result["verdict"])
    return result


def make_run(verdict: str = "held", **metrics: Any) -> Json:
    checks = [{"text": "rto of worker < 4s", "result": verdict, "unit": "seconds", "value": 5}]
    checks.append({"text": "verify succeeds", "result": "held"})
    known = {"rto": 2, "rpo": 0.5, "lost": 0, "availability": 0.9, "latency": 0.01}
    rest = {"verdict": verdict, "writeLatency": None, "resolution": 0.2, "expectations": checks}
    return known | rest | metrics


def make_row(name: object, runs: list[Json]) -> Json:
    return {"key": str(name), "values": {"x": str(name)}, "plannedRuns": len(runs), "runs": runs}


def make_set(*rows: Json) -> Json:
    return {"format": 1, "kind": "vary", "title": "shop", "rows": list(rows)}


def test_the_leaders_are_the_true_pareto_front_of_the_passing_settings(tmp_path: Path) -> None:
    sizes = set()
    for seed in range(80):
        rng = random.Random(seed)
        repeats, rows, truth, is_final = rng.choice([1, 3, 5]), [], {}, True
        for index in range(rng.randint(2, 6)):
            rto, latency = rng.choice([1, 5, 12]), rng.choice([0.01, 0.15])
            # The noise is below the resolution, or the repeats show it: their ranges overlap.
            noise = [rng.uniform(0, 0.19)] + [rng.uniform(-0.7, 0.7) for _ in range(repeats - 1)]
            verdict = rng.choice(["held"] * 6 + ["broken", "undecided"])
            runs = [
                make_run(
                    "held" if i else verdict, rto=rto + n, latency=latency * rng.uniform(1, 1.5)
                )
                for i, n in enumerate(noise)
            ]
            rows.append(make_row(index, rng.sample(runs, repeats)))
            is_final &= verdict != "undecided"
            if verdict == "held":
                truth[f"x={index}"] = (rto, latency)
        # Latency decides only between repeated runs.
        deciding = 1 if repeats == 1 else 2
        front = [
            name
            for name, own in truth.items()
            if not any(o[:deciding] < own[:deciding] and o[1] <= own[1] for o in truth.values())
        ]
        ranking = report(tmp_path, make_set(*rows))["ranking"]
        details = " ".join(ranking["details"])
        assert ranking["leaders"] == front, f"seed {seed}"
        assert ranking["best"] == (front[0] if len(front) == 1 and is_final else None), seed
        assert ("is unknown" in details) == (repeats == 1), seed
        assert "Trade-off" in details or len({truth[name] for name in front}) < 2, seed
        sizes.add(len(front))
    assert sizes >= {1, 2, 3}


@pytest.mark.parametrize(
    "runs",
    [
        [make_run(rto={"min": 1, "max": None})],
        [make_run(rto={"min": 1, "max": 9})],
        [make_run(rto=1, lost=None)],
        [make_run(rto=1), make_run(rto=None)],
        [make_run(rto=6, resolution=4)],
        [make_run(rto=1), make_run(rto=6), make_run(rto=7)],
    ],
)
def test_an_uncertain_lead_is_not_best(tmp_path: Path, runs: list[Json]) -> None:
    result = report(tmp_path, make_set(make_row("a", runs), make_row("b", [make_run(rto=8)])))
    assert result["ranking"]["leaders"] == ["x=a", "x=b"]


def noisy_row(name: int, rng: random.Random, verdict: str, rto: float, lost: int) -> Json:
    runs = [
        make_run(
            verdict,
            rto=rto + rng.random(),
            rpo=rng.uniform(0.3, 0.9),
            lost=round(lost * rng.uniform(0.7, 1.4)),
            availability=rng.uniform(0.8, 0.9),
            latency=rng.uniform(0.005, 0.06),
        )
        for _ in range(rng.randint(1, 3))
    ]
    return make_row(name, runs)


def plant_change(row: Json, rng: random.Random) -> str:
    """Changes one run of a row, and returns the verdict that the comparison must give."""
    run = rng.choice(row["runs"])
    worker, audit = run["expectations"]
    crash = {"text": "api keeps running", "result": "broken"}
    failed = {"verdict": "broken"}
    slow = worker | {"result": "broken", "value": 40}
    unsure = {"verdict": "broken" if run["verdict"] == "broken" else "undecided"}
    changes: list[tuple[str, Json, Json]] = [
        *[("held", run, {})] * 6,
        ("held", run, make_run(rto=0)),
        ("broken", run, {"rto": run["rto"] * 3 + 5}),
        ("broken", run, {"rto": {"min": 1, "max": None, "never": True}}),
        ("broken", run, {"lost": run["lost"] * 10 + 10}),
        ("broken", run, {"rpo": {"min": 8, "max": None}}),
        ("broken", run, {"availability": 0.3}),
        ("broken", run, {"latency": 0.9}),
        ("broken", run, failed | {"expectations": [worker, audit | {"result": "broken"}]}),
        ("broken", run, failed | {"expectations": [worker, audit, crash]}),
        ("broken", run, failed | {"expectations": [slow, audit]}),
        ("undecided", run, unsure | {"expectations": [worker, audit | {"result": "undecided"}]}),
        ("undecided", run, make_run("undecided", rto=0)),
        ("undecided", run, unsure | {"isPartial": True}),
        ("undecided", run, {"lost": None}),
        ("undecided", run, {"rto": {"min": 0, "max": None}}),
        ("undecided", row, {"runs": [r | {"expectations": [worker]} for r in row["runs"]]}),
        ("undecided", row, {"plannedRuns": 4}),
        ("undecided", row, {"runs": []}),
        ("undecided", row, {"runs": [], "notApplicableReason": "one region"}),
        ("undecided", row, {"values": {"renamed": row["key"]}}),
    ]
    verdict, target, change = rng.choice(changes)
    target.update(change)
    return verdict


@pytest.mark.parametrize("seed", range(3))
def test_planted_regressions_are_found_and_noise_is_not(tmp_path: Path, seed: int) -> None:
    rng = random.Random(seed)
    before, after = [], []
    for index in range(600):
        truth = rng.choice(["held", "broken"]), rng.uniform(0, 20), rng.choice([0, 3, 20, 400])
        before.append(noisy_row(index, rng, *truth))
        after.append(noisy_row(index, rng, *truth))
    assert report(tmp_path, make_set(*before), make_set(*after))["verdict"] == "held"
    expected = [plant_change(row, rng) for row in after]
    result = report(tmp_path, make_set(*before), make_set(*rng.sample(after, len(after))))
    rows = {row["name"]: row for row in result["rows"]}
    for index, verdict in enumerate(expected):
        assert rows[f"x={index}"]["verdict"] == verdict, (before[index], after[index])
    assert result["verdict"] == "broken"
    assert report(tmp_path, make_set(*before), make_set(*before[1:]))["verdict"] == "undecided"


def single_run(**rto: Any) -> Json:
    figures = [{"name": "rto", "text": "2.0 s", "value": 2} | rto]
    return {"format": 1, "verdict": "held", "expectations": [], "figures": figures}


@pytest.mark.parametrize(
    ("rto", "verdict"),
    [
        ({"text": "2.4 s", "value": 2.4}, "held"),
        ({"text": "≥ 2.0 s"}, "undecided"),
        ({"text": "≥ 2.0 s", "why": "writes never recovered"}, "broken"),
        ({"text": "500.0 ms to 9.0 s", "value": 9}, "undecided"),
        ({"text": "unknown", "value": None}, "undecided"),
        ({"worst": "2.3 s"}, "held"),
        ({"worst": "2m 5s"}, "broken"),
        ({"worst": "2.0 s", "why": "unknown in 1 of 3 runs"}, "undecided"),
    ],
)
def test_bounds_and_repeats_of_a_run_count(tmp_path: Path, rto: Json, verdict: str) -> None:
    assert report(tmp_path, single_run(), single_run(**rto))["verdict"] == verdict


ROW = make_row("a", [make_run()])


@pytest.mark.parametrize(
    ("baseline", "message"),
    [
        ([], "not the report of a run or a set"),
        (make_set(), "no rows"),
        (make_set(ROW, ROW), "two rows are named x=a"),
        (make_set(ROW) | {"format": 2}, "format 2"),
        (make_set(ROW) | {"kind": "random"}, "random search"),
        (make_set(make_row("b", [make_run()])), "no row in common"),
        (make_set(make_row("a", [make_run(rto="2s")])), "rows[0].runs[0].rto must be"),
        (make_set(make_row("a", [make_run(lost=1e300)])), "lost must be"),
        (make_set(make_row("a", [make_run("PASS")])), "verdict must be"),
        (single_run(), "a single run cannot be compared"),
    ],
)
def test_a_bad_baseline_is_refused(tmp_path: Path, baseline: Any, message: str) -> None:
    done = atoll(tmp_path, "report", *save(tmp_path, baseline, make_set(ROW)))
    assert done.returncode == 2 and message in done.stderr


def test_the_table_fits_and_its_command_can_be_pasted(tmp_path: Path) -> None:
    row = make_row("long" * 15, [make_run("broken", reason="\x1b[2J why " * 40)])
    row["command"] = "printf %s, " + r"'it'\''s  here' " * 20
    text = atoll(tmp_path, "report", *save(tmp_path, make_set(row, ROW))).stdout
    assert max(map(len, text.splitlines())) <= 100 and "\x1b" not in text
    command = text.split("$ ")[1].split("\n\n")[0]
    assert subprocess.check_output(["sh", "-c", command], text=True) == "it's  here," * 20


def test_a_real_set_has_every_view_and_is_its_own_baseline(tmp_path: Path, browser: Any) -> None:
    (tmp_path / "app.yaml").write_text("""title: <i>shop</i> & co
regions: [us-east-1]
parameters: {MODE: good}
load: {us-east-1: 20/s}
steps: [{at: 1s, run: "true"}]
verify: test "$MODE" = good
expect: [lost = 0]
""")
    line = ["run", "app.yaml", "--vary", "MODE=good,<u>#bad"]
    done = atoll(tmp_path, *line, "--output", "first")
    assert done.returncode == 1 and "Best: MODE=good" in done.stdout, done.stderr
    assert atoll(tmp_path, "report", "first").stdout.split("  report  ")[0] in done.stdout
    moved = (tmp_path / "first").rename(tmp_path / "moved")
    assert len(ElementTree.parse(moved / "junit.xml").findall(".//failure")) == 1
    assert str(tmp_path) not in (moved / "baseline.json").read_text()

    page = chromium.Page(browser, (moved / "report.html").as_uri())
    page.shows("<i>shop</i> & co", "MODE=<u>#bad", "atoll run app.yaml")
    page.check()
    page.tab.get_by_role("link").last.click()
    page.shows("verify succeeds")

    # Times depend on the machine's load, so this baseline leaves them out.
    baseline = json.loads((moved / "baseline.json").read_text())
    for row in baseline["rows"]:
        row["runs"][0].update(dict.fromkeys(["rto", "rpo", "availability", "latency"]))
    done = atoll(tmp_path, *line, "--output", "second", "--baseline", *save(tmp_path, baseline))
    assert done.returncode == 0 and "still failing in 1 of 2 rows" in done.stdout, done.stdout
    suite = ElementTree.parse(tmp_path / "second/junit.xml").getroot()[0]
    assert (suite.get("failures"), suite.get("skipped")) == ("0", "1")

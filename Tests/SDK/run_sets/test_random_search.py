"""`--scenarios random` on real clusters. Swift tests cover the generator and the shrinker."""

import json
import signal
import subprocess
from pathlib import Path

import pytest
from conftest import BINARY, regions_text, wait_until
from experiments import test_run

pytestmark = pytest.mark.release

place = test_run.place

# The audit passes only in the first run, which has no faults.
EXPERIMENT = """topology: small.yaml
tables: [../shop.json]
parameters: {MARK: ""}
verify: test -z "$MARK" || mkdir "$MARK"
expect: [rto < 1s]
"""


def test_an_interrupted_search_continues_and_saves_its_failure(place: Path) -> None:
    (place / "app").mkdir()
    (place / "app/small.yaml").write_text(regions_text("us-east-1", "eu-west-1"))
    (place / "app/app.yaml").write_text(EXPERIMENT)
    (place / "app/app-seed-1.yaml").write_text("mine")
    env = test_run.environment(place)
    command = [BINARY, "run", "app/app.yaml", "--scenarios", "random", "--seed", "1", "--json"]
    command += ["--output", "out", "--set", f"MARK={place}/out/mark"]
    command += ["--expect", "conflicts < 9999", "--", "python3", "shop.py", "600"]
    with subprocess.Popen(command, cwd=place, env=env, stdout=subprocess.PIPE) as first:
        try:
            wait_until(lambda: (place / "out/runs/random-1_1").exists(), seconds=200)
        finally:
            first.send_signal(signal.SIGINT)
        assert json.loads(first.communicate(timeout=100)[0])["verdict"] == "undecided"

    done = subprocess.run(command, cwd=place, env=env, stdout=subprocess.PIPE, timeout=900)
    report = json.loads(done.stdout)
    failure = report["search"]["failure"]
    assert (done.returncode, report["rows"][0]["verdict"]) == (1, "held")
    # The first schedule loses increments. Its clock fault has no part in that.
    assert failure["failures"] >= 2 and len(failure["steps"]) <= 2
    assert (place / "app/app-seed-1.yaml").read_text() == "mine"

    assert "out/mark" not in Path(report["search"]["experiment"]).read_text()
    saved = subprocess.run(
        [
            BINARY,
            "run",
            report["search"]["experiment"],
            "--json",
            "--set",
            f"MARK={place}/out/mark",
        ],
        cwd=place / "app",
        env=env,
        capture_output=True,
        text=True,
        timeout=200,
    )
    repeated = json.loads(saved.stdout)
    assert [step["text"] for step in repeated["steps"]] == failure["steps"]
    assert repeated["verdict"] == "broken" and "verify" in repeated["reason"]
    assert repeated["expectations"][0]["text"] == "conflicts < 9999"

"""A report says so if an unoptimized binary measured it."""

import json
import os
import subprocess

from conftest import BINARY

from experiments.test_run import environment

EXPERIMENT = """
topology: two-small
load: {us-east-1: 5/s}
steps: [{at: 1s, fault: pause-replication us-east-1 --for 1s}]
expect: [lost = 0]
"""


def test_only_a_real_run_of_an_unoptimized_binary_gets_the_notice(tmp_path):
    def atoll(*words):
        return subprocess.check_output(
            [BINARY, *words], cwd=tmp_path, env=environment(tmp_path), text=True
        )

    (tmp_path / "x.yaml").write_text(EXPERIMENT)
    report = json.loads(atoll("run", "x.yaml", "--simulate", "--json"))
    assert report["isOptimized"] is ("ATOLL_QUICK" not in os.environ)
    assert json.loads(atoll("version", "--json"))["isOptimized"] is report["isOptimized"]
    path = next(tmp_path.rglob("report.json"))
    # Without a revision, the reader derives the warnings again, as a new run does.
    del report["revision"]
    for host, is_optimized, has_notice in [
        ("real", False, True),
        ("real", True, False),
        ("simulation", False, False),
    ]:
        path.write_text(json.dumps({**report, "host": host, "isOptimized": is_optimized}))
        assert ("unoptimized build" in atoll("report")) is has_notice

"""Every kind of timeout of each supported runtime keeps its length on the skipping clock."""

import json
import sys
from pathlib import Path

import pytest
from conftest import ROOT

from skipping_clock.test_clock_hazards import on_clock

pytestmark = pytest.mark.release

PROGRAMS = Path(__file__).with_name("programs")
ADAPTERS = ROOT / ".build" / "adapters"
RUNTIMES = {
    "python": (13, [sys.executable, PROGRAMS / "waits.py"]),
    "node": (7, ["env", f"NODE_PATH={ADAPTERS}/node/node_modules", "node", PROGRAMS / "waits.cjs"]),
    "ruby": (7, ["ruby", PROGRAMS / "waits.rb"]),
    "java": (8, ["java", "-cp", ADAPTERS / "java" / "sdk-v2.jar", PROGRAMS / "Waits.java"]),
}


@pytest.mark.parametrize("runtime", RUNTIMES)
def test_timeouts_keep_their_length(runtime):
    count, command = RUNTIMES[runtime]
    done = on_clock(sys.executable, PROGRAMS / "witness.py", *command)
    assert done.returncode == 0, done.stderr
    seconds = json.loads(done.stdout)
    del seconds["start"]
    assert len(seconds) == count
    # These are virtual seconds. The first call of an SDK also takes processor time.
    assert {name: time for name, time in seconds.items() if not 19.5 < time < 26} == {}

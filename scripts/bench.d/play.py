"""The start, the rewinding and the memory of `atoll play`, on three regions of three nodes."""

# The shared benchmark modules have no type annotations.
# mypy: allow-untyped-calls

import json
import pathlib
import subprocess
import time
import urllib.request
from types import SimpleNamespace
from typing import Any

from figures import Targets, table

PLAY_US = 120_000_000
BRANCHES = 20


def call(url: str, name: str, **body: object) -> Any:
    request = urllib.request.Request(
        f"{url}/v1/play/{name}", json.dumps(body).encode(), {"x-atoll-control": "1"}
    )
    with urllib.request.urlopen(request, timeout=60) as response:
        return json.load(response)


def slowest_rewind(url: str) -> float:
    """Plays two minutes of load, and goes back in steps of a tenth of that."""
    call(url, "act", position={"branch": 0, "atUs": 0}, step={"load": "20/s"})
    call(url, "frame", position={"branch": 0, "atUs": PLAY_US})
    times = []
    for at in range(PLAY_US - 1, 0, -PLAY_US // 10):
        started = time.monotonic()
        call(url, "frame", position={"branch": 0, "atUs": at}, panel="item")
        times.append(time.monotonic() - started)
    return max(times)


def peak_megabytes(url: str, pid: int) -> float:
    for number in range(1, BRANCHES):
        position = call(
            url, "act", position={"branch": 0, "atUs": number * 1000}, step={"say": "A branch."}
        )
        call(url, "frame", position={"branch": position["branch"], "atUs": PLAY_US})
    call(url, "compare", left=0, right=BRANCHES - 1)
    status = pathlib.Path(f"/proc/{pid}/status").read_text()
    return int(status.split("VmHWM:")[1].split()[0]) / 1024


def run(settings: SimpleNamespace) -> tuple[dict[str, Any], Targets, float]:
    settings.progress("play")
    started = time.monotonic()
    command = [str(settings.binary), "play"]
    with subprocess.Popen(
        command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True
    ) as process:
        try:
            assert process.stdout is not None
            url = process.stdout.readline().split()[1]
            call(url, "frame", position={"branch": 0, "atUs": 0}, panel="item")
            start = time.monotonic() - started
            rewind, memory = slowest_rewind(url), peak_megabytes(url, process.pid)
        finally:
            process.terminate()
    targets = Targets()
    targets.at_most("play: until the first frame", start, 0.5, "s", 2)
    targets.at_most("play: rewinding two minutes at 20 requests/s", rewind, 0.3, "s", 2)
    targets.at_most(f"play: memory with {BRANCHES} branches", memory, 300, "MB", 0)
    row = [f"{start:.2f} s", f"{rewind:.2f} s", f"{memory:.0f} MB"]
    print(table(["first frame", "slowest rewind", "peak memory"], [row]))
    figures = {"startSeconds": start, "rewindSeconds": rewind, "megabytes": memory}
    return figures, targets, time.monotonic() - started

"""The result of a program that `atoll run` stops, for every combination of wrapper, load and audit.

The matrix drives the run's program supervisor without a cluster. Each audit leaves a file, which
is the independent evidence that it ran.
"""

import itertools
import json
import pathlib
import socket
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import BINARY, is_running, wait_until
from sweeps import sweep

from experiments.test_run import environment
from experiments.test_run_ends import HEAD, atoll, prepared

PASS, FAIL, INCONCLUSIVE = "PASS", "FAIL", "INCONCLUSIVE"
LOAD = """\
import os, signal, sys, time
if sys.argv[1] != "dies":
    signal.signal(signal.SIGTERM, lambda *_: (time.sleep(0.2), os._exit(int(sys.argv[1]))))
open("load.pid", "w").write(f"{os.getpid()}\\n")
time.sleep(300)
"""
# Each wrapper is a command and the text of its file, in which LINE stands for a shell line.
WRAPPERS = {
    "line": ("LINE", ""),
    "sh": ("sh start", "LINE"),
    "bash with cleanup": ("bash start", "trap 'rm -f none' EXIT\nLINE"),
    "timeout": ("timeout 300 sh start", "LINE"),
    "make": ("make -sf start", "all:\n\tLINE"),
    "npm": ("npm --offline --no-update-notifier start", ""),
    "node": ("node start", "require('child_process').execSync('LINE')"),
    "python": ("python3 start", "import subprocess as s\ns.run('LINE', shell=True, check=True)"),
}
# Lines with an audit, and the result if it fails.
AUDITED = {
    "LOAD && AUDIT": FAIL,
    "LOAD; AUDIT": FAIL,
    "LOAD | AUDIT reads": FAIL,
    "LOAD | cat && AUDIT": FAIL,
    "LOAD & wait; AUDIT": FAIL,
    "LOAD; AUDIT | cat": INCONCLUSIVE,
}
PLAIN = ["cd . && LOAD", "LOAD | cat", "LOAD & wait"]
PYTHON = 'exec python3 -c "import subprocess as s, os, time; '
# Further lines, with their results if the audit succeeds and if it fails.
SPECIAL = {
    "set -e; LOAD; exec AUDIT": (PASS, FAIL),
    "(LOAD) && (AUDIT)": (PASS, FAIL),
    "LOAD && LOAD && AUDIT": (PASS, FAIL),
    "timeout 300 LOAD && AUDIT": (PASS, FAIL),
    "LOAD; (sleep 1; AUDIT) &": (PASS, FAIL),
    "(LOAD && AUDIT) &": (PASS, FAIL),
    "LOAD; AUDIT; true": (PASS, INCONCLUSIVE),
    "sleep 300 & LOAD && kill -0 $! && AUDIT": (PASS, FAIL),
    "LOAD & while kill -0 $!; do sleep 0.1; done; AUDIT": (PASS, FAIL),
    "trap 'AUDIT; exit $?' TERM; LOAD & wait": (PASS, FAIL),
    "trap 'kill $!' TERM; LOAD & wait; AUDIT": (PASS, FAIL),
    "bash -c \"trap : EXIT; trap 'exec AUDIT' TERM; LOAD & wait\"": (PASS, FAIL),
    "trap 'exit 0' TERM; LOAD && AUDIT": (INCONCLUSIVE, INCONCLUSIVE),
    "LOAD && sleep 300 && AUDIT": (INCONCLUSIVE, INCONCLUSIVE),
    PYTHON + "s.check_call('LOAD'.split(), timeout=300); exit(s.call('AUDIT'.split()))\"": (
        PASS,
        FAIL,
    ),
    PYTHON + "s.check_output('LOAD'.split()); exit(s.call('AUDIT'.split()))\"": (PASS, FAIL),
    PYTHON + "s.Popen('LOAD'.split()); time.sleep(300); os.system('AUDIT')\"": (INCONCLUSIVE,) * 2,
}
UNAUDITED = [
    "exec LOAD",
    "LOAD &",
    "while :; do LOAD; done",
    "echo $$ > load.pid; while :; do sleep 0.1; done",
    "trap 'kill $!' TERM; LOAD & wait",
    PYTHON + "os.fork() or print(os.getpid(), file=open('load.pid', 'w')); time.sleep(300)\"",
]
Shape = tuple[str, str, str, int]


def stop_program(folder: pathlib.Path, shape: Shape, delay: float | None = None) -> tuple[str, str]:
    """Starts and stops a program. A `delay` is the time from the first step to its start."""
    wrapper, line, load, audit = shape
    line = line.replace("LOAD", f"python3 -S load.py {load}").replace("AUDIT", "sh audit.sh")
    command, script = (text.replace("LINE", line) for text in WRAPPERS[wrapper])
    folder.mkdir()
    (folder / "start").write_text(script + "\n")
    (folder / "load.py").write_text(LOAD)
    (folder / "audit.sh").write_text(f'[ -z "$1" ] || cat; : > audited; exit {audit}\n')
    (folder / "package.json").write_text(json.dumps({"scripts": {"start": line}}))
    channel, other = socket.socketpair(type=socket.SOCK_SEQPACKET)
    words = ["sh", "-c", 'exec "$@" 3<&0 </dev/null', "sh", BINARY, "program-supervisor"]
    started = time.monotonic()
    with other:
        process = subprocess.Popen(
            [*words, "sh", "-c", command], stdin=other.fileno(), cwd=folder, env=environment(folder)
        )
    with process, channel:
        path = folder / "load.pid"
        wait_until(lambda: path.exists() and path.read_text().endswith("\n"), 120, "the load")
        pid = int(path.read_text())
        # This is the length of the experiment.
        time.sleep(1)
        channel.settimeout(120)
        age = 1 if delay is None else time.monotonic() - started + delay
        channel.send(f"stop {age}".encode())
        reports = dict(
            text.decode().split(" ", 1) for text in iter(lambda: channel.recv(4096), b"")
        )
    assert "finished" in reports and not is_running(pid), (shape, reports)
    result = FAIL if "failure" in reports else INCONCLUSIVE if "problem" in reports else PASS
    if result == PASS and "AUDIT" in shape[1]:
        assert (folder / "audited").exists() and audit == 0, f"false PASS: {shape}"
    return result, str(reports)


def assert_results(folder: pathlib.Path, expected: dict[Shape, str]) -> None:
    folders = (folder / str(number) for number in itertools.count())
    with ThreadPoolExecutor(6) as pool:
        results = dict(zip(expected, pool.map(stop_program, folders, expected), strict=True))
    wrong = [f"{shape}: {found}" for shape, found in results.items() if found[0] != expected[shape]]
    assert not wrong, "\n".join(wrong)


@pytest.mark.parametrize("wrapper", sweep(list(WRAPPERS), in_ci=2))
def test_an_audit_decides_behind_every_wrapper(tmp_path: pathlib.Path, wrapper: str) -> None:
    expected = {
        (wrapper, line, load, audit): AUDITED[line] if audit else PASS
        for line, load, audit in itertools.product(AUDITED, ("dies", "0"), (0, 1))
    }
    for line, load in itertools.product(PLAIN, ("dies", "0", "143", "1")):
        expected[wrapper, line, load, 0] = FAIL if load == "1" else PASS
    assert_results(tmp_path, expected)


def test_handlers_loops_and_background_processes(tmp_path: pathlib.Path) -> None:
    expected = {
        ("line", line, load, audit): SPECIAL[line][audit]
        for line, load, audit in itertools.product(SPECIAL, ("dies", "0"), (0, 1))
    }
    expected |= {("line", line, "dies", 0): PASS for line in UNAUDITED}
    assert_results(tmp_path, expected | {("line", "LOAD &", "1", 0): FAIL})


@pytest.mark.parametrize(("load", "result"), [("dies", INCONCLUSIVE), ("0", PASS), ("1", FAIL)])
@pytest.mark.parametrize("line", ["cd . && LOAD", "sleep 2; exec LOAD"])
def test_a_command_that_began_late_needs_its_own_status(
    tmp_path: pathlib.Path, line: str, load: str, result: str
) -> None:
    shape = ("line", line, load, 0)
    assert stop_program(tmp_path / "late", shape, delay=1000)[0] == result


@pytest.mark.parametrize("wrapper", ["line", "timeout"])
def test_a_command_that_began_late_is_unknown_behind_a_wrapper(tmp_path, wrapper):
    shape = (wrapper, "sleep 3; LOAD && AUDIT", "dies", 1)
    assert stop_program(tmp_path / "late", shape, delay=0)[0] == INCONCLUSIVE


def test_an_audit_that_another_process_stops_is_no_pass(tmp_path):
    # The command before the audit signals its own process group, as a slow `timeout` would.
    expected = {
        ("timeout", f"LOAD; sh -c 'kill 0; sleep 5' && AUDIT{rest}", "dies", 1): INCONCLUSIVE
        for rest in ("", "; true")
    }
    expected["line", "LOAD; sh -c 'kill $$' && AUDIT", "dies", 1] = INCONCLUSIVE
    # A script may stop a helper of its own, and a forwarded signal may end one turn of a loop.
    for wrapper, audit in itertools.product(("line", "timeout", "npm"), (0, 1)):
        line = "LOAD; sleep 300 & sleep 0.2; kill $!; wait; AUDIT"
        expected[wrapper, line, "dies", audit] = FAIL if audit else PASS
    expected["timeout", "echo $$ > load.pid; while :; do sleep 0.1; done", "dies", 0] = PASS
    assert_results(tmp_path, expected)


@pytest.mark.parametrize(
    ("script", "status", "text"),
    [
        ("python3 writer.py && sh -c 'exit 4'", 1, "the program failed (exit 4)"),
        ("python3 writer.py 1", 1, "the program failed (exit 1)"),
        ("python3 writer.py 0; sh -c 'exit 4' | cat", 2, "pipefail"),
        ("python3 writer.py && echo audited", 0, "audited"),
    ],
    ids=["audit", "handler", "ignored", "passes"],
)
def test_the_verdict_of_a_run(tmp_path: pathlib.Path, script: str, status: int, text: str) -> None:
    (prepared(tmp_path, HEAD + "program: sh start.sh\n") / "start.sh").write_text(script)
    done = atoll(tmp_path, "run", "x.yaml")
    assert done.returncode == status and text in done.stdout, done.stdout + done.stderr

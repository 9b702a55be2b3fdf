"""`scripts/campaign`: each seed exactly once, whatever dies; and commands that repeat failures."""
import contextlib
import errno
import json
import os
import pathlib
import random
import re
import shlex
import shutil
import signal
import sqlite3
import subprocess
import sys
import types

import pytest
from conftest import BINARY, ROOT, end_with_parent, is_running, port_offset, wait_until

sys.path.append(str(ROOT / "scripts" / "campaign.d"))

import causes  # noqa: E402
import matrix  # noqa: E402
import on_ray  # noqa: E402
import pilot  # noqa: E402
import schedule  # noqa: E402
import telling  # noqa: E402
import worker  # noqa: E402
from driver import LOSSES_IN_A_ROW, Driver  # noqa: E402
from folder import Folder  # noqa: E402
from kit import Kit  # noqa: E402
from results import Results  # noqa: E402
from trouble import CampaignError  # noqa: E402

pytestmark = pytest.mark.release

SMALL = ["--for", "2s", "--shape", "2x3", "--rate", "20", "--tables", "plain", "--requests", "single"]

# Answers as `atoll sim --seeds A..B` does. Seed 150 waits for as long as there is a file "gate".
MISCHIEF = r"""#!/bin/sh
[ "$1" = version ] && exit
for seed in $(seq "${3%..*}" "${3#*..}"); do
  case $seed in
    11) echo "Raft.swift:7: Fatal error: term $$ is over" >&2; kill -ILL $$ ;;
    22) echo $$ >"$HERE/hung"; exec sleep 600 ;;
    33) kill -KILL $PPID; exec sleep 600 ;;
    44) mkdir "$HERE/once" 2>/dev/null && kill -KILL $$ ;;
    150) [ -e "$HERE/gate" ] && echo $$ >"$HERE/waiting" && exec sleep 600 ;;
  esac
  printf '{\n"seed": %s, "verdict": "good", "traceHash": "0", "failures": []\n}\n' "$seed"
done
"""

# As much of Slurm as it takes to run the script that is submitted.
SLURM = {
    "sbatch": r"""for element in $(seq "$(sed -n 's/^#SBATCH --array=1-//p' "$2")"); do
  SLURM_ARRAY_TASK_ID=$element setsid sh "$2" >"7_$element.log" 2>&1 &
  echo $! >>"$HERE/elements"
done
echo '7;cluster'""",
    "scancel": 'kill $(cat "$HERE/elements"); rm "$HERE/elements"',
    "squeue": "echo 7",
}

EXPERIMENT = """\
regions:
  - us-east-1
  - eu-west-1
load: {us-east-1: 20/s, eu-west-1: 20/s, items: shared, keys: 3}
steps:
  - {at: 500ms, fault: partition us-east-1 rest --for 1s}
expect: ["converged < ${limit} after heal"]
"""
PAIR = """\
regions: [{name: us-east-1, nodes: 1}, {name: eu-west-1, nodes: 1}]
replication-factor: 1
network: {latency: aws}
"""


class Place:
    """A directory in which campaigns run, and where they find no Ray but their own."""

    def __init__(self, path):
        self.path = path
        self.environment = dict(os.environ, HERE=str(path), RAY_TMPDIR=str(path),
                                PATH=f"{path}:{os.environ['PATH']}")
        for name in ("RAY_ADDRESS", "ATOLL_DIR"):
            self.environment.pop(name, None)
        self.processes = []
        for name, text in {"mischief": MISCHIEF, **SLURM}.items():
            (path / name).write_text(text if text.startswith("#!") else f"#!/bin/sh\n{text}\n")
            (path / name).chmod(0o755)

    def spawn(self, *words, **more):
        self.processes.append(subprocess.Popen(
            words, cwd=self.path, env=self.environment, text=True, start_new_session=True,
            preexec_fn=end_with_parent, **more))
        return self.processes[-1]

    def start(self, *words):
        return self.spawn(sys.executable, ROOT / "scripts" / "campaign", "--json", *words,
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def run(self, *words, status):
        return self.end_of(self.start(*words), status)

    @staticmethod
    def end_of(process, status):
        """Its summary, and what it said on the way."""
        output, said = process.communicate(timeout=300)
        assert process.returncode == status, output + said
        return output and json.loads(output), said

    def rows(self, query):
        with contextlib.closing(sqlite3.connect(self.path / "out" / "results.db")) as database:
            return database.execute(query).fetchall()

    def pid_in(self, name):
        file = self.path / name
        return int(wait_until(lambda: file.exists() and file.read_text(), 240, f"a process in {name}"))

    def running(self):
        """All processes that were started here, by whomever."""
        found = []
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if (process / "cwd").resolve().is_relative_to(self.path):
                    found.append(int(process.name))
        return found

    def becomes_empty(self):
        wait_until(lambda: not self.running(), 60, "the end of all processes")


@pytest.fixture
def place(tmp_path):
    place = Place(tmp_path)
    yield place
    for pid in place.running():
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)
    for process in place.processes:
        process.wait()


def again(command):
    """The exit status of a command as a shell runs it, and what it printed for programs."""
    done = subprocess.run(f"{command} --json", shell=True, capture_output=True, text=True)
    return done.returncode, json.loads(done.stdout)


def test_a_million_seeds_are_given_out_once_and_never_listed():
    chance, poison = random.Random(1), 123_456
    plan = schedule.Schedule([schedule.Span(0, 1, 1_000_000)])
    times, given_up, flying, longest = bytearray(1_000_001), [], [], 0
    while plan.left or flying:
        while plan.left and len(flying) < 16:
            flying.append(plan.take(8))
        batch = flying.pop(chance.randrange(len(flying)))
        assert batch.size * 0.02 <= schedule.BATCH_SECONDS * 1.01
        is_lost = batch.first <= poison <= batch.last or (not batch.losses and chance.random() < 0.002)
        done = 0 if is_lost else chance.choice([batch.size] * 9 + [(batch.size + 1) // 2])
        for seed in range(batch.first, batch.first + done):
            times[seed] += 1
        given_up += filter(None, [plan.settle(batch, done, done * 0.02, is_lost)])
        longest = max(longest, len(plan.waiting))
    assert given_up == [poison] and times[poison] == 0
    assert times.count(1) == 999_999
    assert longest < 100


@pytest.mark.parametrize("cause, texts", [
    ("term N is not on disk", ["us-east-1-a: group 0: term 1 is not on disk",
                               "ap-northeast-1-b2-new4: group 13: term 22 is not on disk"]),
    ("linearizability: KEY in REGION: stale read: it began after WRITE had replaced what it saw", [
        f"linearizability: {key} in eu-west-1: stale read: it began after w365 had replaced what it "
        "saw\n  [+0.8 s … open] client 9" for key in ("items/p2|k8", "items/k0")]),
    ("no agreement within Ns after everything was healed: regions hold different items", [
        "no agreement within 60s after everything was healed: regions hold different items; k37: …"]),
])
def test_failures_that_differ_in_particulars_have_one_cause(cause, texts):
    assert {causes.of_failure(text) for text in texts} == {cause}


def test_a_crash_is_known_by_its_innermost_frame_of_atoll():
    stack = ("0 [system] 0x000055d198523ae8 Array.subscript + 4 in atoll at //<compiler-generated>\n"
             "1 [ra] 0x000055d198832161 Census.allows(_:) + 480 in atoll at /a/Sources/S/Census.swift:6:3\n")
    assert causes.of_crash(-signal.SIGILL, stack) == (
        "illegal instruction in S/Census.swift: Census.allows(_:)")


class Here:
    """An engine of one worker in this process, with a shell script for a binary."""

    def __init__(self, path, script, experiments=()):
        (path / "binary").write_text(f'#!/bin/sh\n[ "$1" = version ] && exit\n{script}\n')
        (path / "binary").chmod(0o755)
        cells, files = matrix.cells(experiments, [], {}, [], [], False)
        self.folder = Folder.made(path / "out", Kit(path / "binary", files), cells, (1, 20))
        self.tasks = []

    def width(self):
        return 1

    def send(self, ticket, task):
        self.tasks.append((ticket, task))

    def receive(self, _):
        ticket, task = self.tasks.pop(0)
        return [(ticket, worker.perform(self.folder.kit, task))]

    def run(self):
        self.tasks, self.results = [], Results(self.folder)
        limits = types.SimpleNamespace(timeout=60, shrink=1, shrink_for=60)
        Driver(self.folder, self.results, limits, telling.Progress()).run(self, lambda: False)
        return self.results.counts()[0]


@pytest.mark.parametrize("script", ["exit 127", "echo 'setpriv: no' >&2; exit 1", "kill -KILL $$"])
def test_a_machine_that_loses_all_tasks_stops_the_campaign(tmp_path, monkeypatch, script):
    monkeypatch.setattr(worker, "REST_SECONDS", 0)
    here = Here(tmp_path, script)
    with pytest.raises(CampaignError, match=f"the last {LOSSES_IN_A_ROW} tasks were all lost"):
        here.run()
    assert set(here.results.counts()[0]) == ({"abandoned"} if "KILL" in script else set())


def test_a_mishap_costs_no_seed_and_a_verdict_is_kept(tmp_path, monkeypatch):
    monkeypatch.setattr(worker, "REST_SECONDS", 0)
    monkeypatch.setenv("HERE", str(tmp_path))
    here = Here(tmp_path, 'mkdir "$HERE/mishap" 2>/dev/null && exit 126\n'
                r"""for seed in $(seq "${3%..*}" "${3#*..}"); do
  [ $seed = 7 ] && mkdir "$HERE/crash" 2>/dev/null && exit 3
  printf '{\n"seed": %s, "verdict": "good", "traceHash": "0", "failures": []\n}\n' "$seed"
done""")
    assert here.run() == here.run() == {"good": 19, "crashed": 1}


def test_one_broken_seed_of_an_experiment_is_shrunk_with_only_the_summed_files(tmp_path):
    (tmp_path / "cut.yaml").write_text(EXPERIMENT)
    here = Here(tmp_path, rf"""[ -e cells/0/stray ] && exit 3
[ "$3" = --no-shrink ] || {{ mkdir -p runs/1; echo small >runs/1/seed-$4.json; echo $4 >>{tmp_path}/shrunk; }}
printf '{{\n"name": "cut", "verdict": "broken", "reason": "no"\n}}\n'""", [tmp_path / "cut.yaml"])
    (here.folder.kit / "cells" / "0" / "stray").touch()
    assert here.run() == {"wrong": 20}
    assert (tmp_path / "shrunk").read_text() == "1\n"
    assert (here.folder.failures / "cell-0-seed-1.json").read_text() == "small\n"


def test_the_scratch_of_a_killed_worker_goes():
    killed = subprocess.run(
        [sys.executable, "-Bc", "import os, worker\nwith worker.scratch_folder() as path:\n"
         "  print(path, flush=True); os.kill(os.getpid(), 9)"],
        cwd=ROOT / "scripts" / "campaign.d", capture_output=True, text=True)
    assert "atoll-campaign-" in killed.stdout
    wait_until(lambda: not os.path.exists(killed.stdout.strip()), what="its removal")


@pytest.mark.parametrize("names", [["lock", "results.db"], ["lock", "kit", "notes"], ["kit"]])
def test_a_folder_without_tasks_is_not_taken_over(tmp_path, names):
    for name in names:
        (tmp_path / name).touch()
    with pytest.raises(CampaignError, match="neither empty nor a campaign folder"):
        Folder.made(tmp_path, types.SimpleNamespace(name="kit"), [], (1, 1))


def test_a_pilot_outlasts_a_stale_folder(monkeypatch, capsys):
    monkeypatch.setattr(pilot, "PULSE_SECONDS", 0)
    errors = [errno.ESTALE, errno.EIO]

    def read():
        if errors:
            raise OSError(errors.pop(), "for now")
        return "read"
    assert pilot.patiently(read) == "read"
    assert capsys.readouterr().err.count("for now") == 2


def test_a_ray_that_does_not_answer_is_told_of(tmp_path, monkeypatch):
    monkeypatch.delenv("RAY_ADDRESS", raising=False)
    monkeypatch.setenv("RAY_TMPDIR", str(tmp_path))
    assert "--address HOST:PORT" in on_ray.running("auto")[1]
    (tmp_path / "ray").mkdir()
    (tmp_path / "ray" / on_ray.NOTE).write_text("127.0.0.1:1")
    assert on_ray.running("auto") == (None, " (the one at 127.0.0.1:1 does not respond)")


def test_topologies_replace_all_regions_and_have_their_variables(tmp_path):
    (tmp_path / "pair.yaml").write_text("nodes: ${n}\n")
    (tmp_path / "listed.yaml").write_text("regions:\n  - a\n\n# and\n  - b\nload: x\n")
    (tmp_path / "naming.yaml").write_text("topology: ${which}.yaml\n")
    _, files = matrix.cells([tmp_path / "listed.yaml"], [tmp_path / "pair.yaml"], {}, [], [], False)
    assert files["cells/0/listed.yaml"] == b'load: x\ntopology: "topologies/pair.yaml"\n'
    _, files = matrix.cells([tmp_path / "naming.yaml"], [], {"which": ["pair"], "n": ["1", "2"]}, [], [], False)
    assert [files[f"cells/{cell}/topologies/pair.yaml"] for cell in (0, 1)] == [b"nodes: 1\n", b"nodes: 2\n"]


def test_failures_are_grouped_shrunk_and_repeated_by_their_commands(place):
    words = ["--binary", BINARY, "--output", "out", "--seeds", "1..8", "--workers", "2", "--shrink", "1",
             "--set", "bug=vote-not-persisted,read-without-lease", "--", *SMALL, "--bug", "${bug}"]
    told, said = place.run(*words, status=1)
    assert "on a private Ray cluster" in said
    place.becomes_empty()
    assert place.rows("SELECT cell, seed FROM results ORDER BY 1, 2") == [
        (cell, seed) for cell in (0, 1) for seed in range(1, 9)]
    assert (told["causes"][0]["cause"], told["causes"][0]["runs"]) == ("term N is not on disk", 8)
    assert told["causeCount"] > 1
    for cause in told["causes"]:
        status, run = again(cause["repeat"])
        assert (status, "\n".join(run["failures"])) == (1, cause["detail"])
        assert [(run["traceHash"],)] == place.rows(
            f"SELECT trace FROM results WHERE cell = {cause['cell']} AND seed = {cause['seed']}")
    small, = [cause for cause in told["causes"] if cause["replay"]]
    replayed = subprocess.run(shlex.split(small["replay"]), capture_output=True, text=True)
    assert replayed.returncode == 1
    assert causes.of_failure(re.search(r"FAIL\n.*?: (.*)", replayed.stdout)[1]) == small["cause"]

    # What is done needs no Ray to be told again; and its folder takes no other campaign.
    once_more, said = place.run(*words, status=1)
    assert (once_more["causes"], said) == (told["causes"], "")
    assert "differs in its matrix" in place.run(*words, "--wild", status=2)[1]


def test_no_death_loses_a_seed_or_leaves_a_process(place):
    words = ["--binary", "mischief", "--output", "out", "--seeds", "1..400", "--shrink", "0"]
    driver = place.start(*words, "--workers", "2", "--timeout", "5s")
    hung = place.pid_in("hung")
    driver.send_signal(signal.SIGSTOP)
    listening = [line.split()[3] for line in subprocess.check_output(["ss", "-Hltnp"], text=True).splitlines()
                 if any(f"pid={pid}," in line for pid in place.running())]
    assert listening and all("127.0.0.1" in address for address in listening)
    assert "another driver" in place.run(*words, status=2)[1]
    driver.send_signal(signal.SIGCONT)
    told, _ = place.end_of(driver, status=1)
    assert not is_running(hung)
    place.becomes_empty()
    assert place.rows("SELECT count(*), count(DISTINCT seed) FROM results") == [(400, 400)]
    assert place.rows("SELECT seed, verdict, cause FROM results WHERE cause NOT NULL ORDER BY seed") == [
        (11, "crashed", "Raft.swift:N: Fatal error: term N is over"), (22, "hung", "it does not end"),
        (33, "abandoned", "it is killed, or its worker is")]
    assert told["sitting"]["tasksLost"] >= schedule.LOSSES_MAX


def test_a_driver_killed_on_ray_goes_on_with_slurm(place):
    (place.path / "gate").touch()
    driver = place.start("--binary", "mischief", "--output", "out", "--seeds", "101..5000", "--workers", "1")
    waiting = place.pid_in("waiting")
    temporary = re.search(rb"\0TMPDIR=([^\0]+)", pathlib.Path(f"/proc/{waiting}/environ").read_bytes())[1]
    driver.kill()
    place.becomes_empty()
    wait_until(lambda: not os.path.exists(temporary), what="the removal of Ray's files")
    assert 0 < place.rows("SELECT count(*) FROM results")[0][0] < 4900

    (place.path / "waiting").unlink()
    driver = place.start("--resume", "out", "--slurm", "--workers", "2")
    place.pid_in("waiting")
    os.killpg(driver.pid, signal.SIGINT)
    told, _ = place.end_of(driver, status=130)
    assert told["verdict"] == "undecided" and told["left"] > 0
    place.becomes_empty()

    # An element meets its time limit: the other one does its work.
    (place.path / "waiting").unlink()
    driver = place.start("--resume", "out", "--slurm", "--workers", "2")
    status = pathlib.Path(f"/proc/{place.pid_in('waiting')}/status").read_text()
    (place.path / "gate").unlink()
    os.kill(int(re.search(r"PPid:\s+(\d+)", status)[1]), signal.SIGTERM)
    last, _ = place.end_of(driver, status=0)
    assert (last["sitting"]["runs"], last["sitting"]["tasksLost"]) == (told["left"], 1)
    assert place.rows("SELECT count(*), min(seed), max(seed) FROM results") == [(4900, 101, 5000)]
    place.becomes_empty()


def test_a_matrix_runs_on_a_ray_that_was_there_with_the_kit_sent_to_it(place):
    subprocess.run([ROOT / "scripts" / "prepare", "campaign"], check=True)
    (place.path / "cut.yaml").write_text(EXPERIMENT)
    (place.path / "pair.yaml").write_text(PAIR)
    # Sockets have short paths.
    short = pathlib.Path(f"/tmp/atoll-{os.getpid()}")
    short.symlink_to(place.path)
    try:
        place.environment.update(RAY_TMPDIR=str(short), RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER="0",
                                 RAY_AUTH_MODE="token", RAY_AUTH_TOKEN=os.urandom(16).hex(),
                                 RAY_worker_niceness="0")
        note = place.path / "ray" / "ray_current_cluster"
        head = place.spawn(
            ROOT / ".venv-ray" / "bin" / "python", on_ray.HEAD, "start", "--head", "--block", "--num-cpus=1",
            f"--port={8000 + port_offset()}", "--min-worker-port=0", "--max-worker-port=0",
            "--include-dashboard=false", "--disable-usage-stats", f"--object-store-memory={100 << 20}")
        wait_until(lambda: note.exists() or head.poll() is not None, 120, "Ray")
        assert note.exists(), "Ray did not start"
        told, said = place.run(
            "cut.yaml", "--topology", "pair.yaml", "--set", "limit=1ms,20s", "--seeds", "1..2",
            "--binary", BINARY, "--output", "out", "--address", "auto", status=1)
    finally:
        short.unlink()
    assert "on the Ray cluster at" in said
    sent, = (place.path / "ray").glob("session_2*/runtime_resources/working_dir_files/*/SHA256SUMS")
    assert sent.read_text() == (place.path / "out" / "kit" / "SHA256SUMS").read_text()
    assert place.rows("SELECT topology, variables ->> 'limit', verdict, count(figures ->> 'converged') "
                      "FROM results GROUP BY 1, 2, 3 ORDER BY 1, 2, 3") == [
        ("pair", "1ms", "wrong", 2), ("pair", "20s", "good", 2)]
    cause, = told["causes"]
    assert cause["cause"] == "cut: converged < 1ms after heal is broken" and cause["replay"]
    status, report = again(f"ATOLL_DIR={place.path} {cause['repeat']}")
    assert (status, report["reason"]) == (1, cause["detail"])


def test_a_real_run_has_the_files_that_it_names(place):
    (place.path / "pair.yaml").write_text(PAIR)
    (place.path / "ready.sh").write_text("touch made-here\n")
    (place.path / "cut.yaml").write_text(EXPERIMENT + "setup: sh ready.sh\n")
    told, _ = place.run("cut.yaml", "--topology", "pair.yaml", "--set", "limit=1ms", "--real", "--seeds", "1",
                        "--binary", BINARY, "--output", "out", "--slurm", "--workers", "1", status=1)
    cause, = told["causes"]
    assert "converged" in pathlib.Path(cause["file"]).read_text()
    assert not list(place.path.rglob("made-here"))
    place.becomes_empty()


def test_what_no_seed_is_to_blame_for_stops_the_campaign(place):
    slurm = ["--slurm", "--workers", "1"]
    told, said = place.run(*slurm, "--binary", BINARY, "--output", "out", "--seeds", "1..1000000",
                           "--", "--bug", "none-such", status=2)
    assert 'unknown bug "none-such"' in said and told["left"] == 1_000_000
    with open(place.path / "out" / "kit" / "atoll", "ab") as binary:
        binary.write(b"\0")
    assert "atoll has changed since the campaign started" in place.run(
        *slurm, "--resume", "out", status=2)[1]


def test_the_parts_of_an_exploration_have_their_findings_merged(place):
    corpus = ROOT / "Tests" / "SDK" / "corpus"
    shutil.copy(corpus / "dynamodb.sh", place.path)
    shutil.copytree(corpus / "sh_deploy_lock", place.path / "lock")
    words = ["--binary", BINARY, "--output", "out", "--slurm", "--workers", "1", "--explore", "2",
             "--include", "dynamodb.sh", "--include", "lock", "--"]
    command = ["--", "bash", "lock/test.sh", "lock/bug.sh"]
    assert "--shard is not allowed" in place.run(*words, "--shard=1/2", *command, status=2)[1]
    assert "a second --" in place.run(*words, *command[1:], status=2)[1]

    # The lock is granted in both regions, which each part shows with one of the effects.
    effects = ["--effect", "failover,active-active"]
    told, _ = place.run(*words, *effects, "--timeout", "2m", *command, status=1)
    assert place.rows("SELECT seed, verdict, figures ->> 'trials' FROM results ORDER BY seed") == [
        (1, "wrong", 1), (2, "wrong", 1)]
    finding, = told["exploration"]["findings"]
    assert (finding["class"], finding["table"], told["exploration"]["trials"]) == ("data-loss", "deploys", 2)
    assert json.loads(pathlib.Path(finding["replay"]).read_text())["command"] == command[1:]
    assert f"atoll explore --replay {finding['replay']}" in telling.rendered(told)
    place.becomes_empty()

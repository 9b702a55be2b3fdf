"""`scripts/soak`: a minute of load and faults, and that it tells when something is wrong."""
import contextlib
import json
import os
import re
import signal
import subprocess
import sys
import types
from unittest import mock

import pytest
from conftest import BINARY, ROOT, end_with_parent, is_running, port_offset, wait_until

sys.path += [str(ROOT / "scripts" / folder) for folder in ("soak.d", "bench.d")]

import clients  # noqa: E402
import faults  # noqa: E402
import run  # noqa: E402
import samples  # noqa: E402
import strong_table  # noqa: E402
import trends  # noqa: E402
from client import ServiceError  # noqa: E402

REGIONS = ["us-east-1", "eu-west-1", "ap-northeast-1"]


def in_the_foreground():
    """Tests may run in the background, where Ctrl-C is ignored."""
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    end_with_parent()


class Soak:
    """`scripts/soak` with ports and a directory of its own."""

    def __init__(self, directory, *options, binary=BINARY):
        self.directory = directory
        self.report = directory / "report.json"
        self.log = directory / "soak.log"
        command = [
            sys.executable, ROOT / "scripts" / "soak", "--binary", binary, "--json", self.report,
            "--port-offset", str(port_offset()), *options]
        with open(self.log, "w") as log:
            self.process = subprocess.Popen(
                command, stdout=log, stderr=subprocess.STDOUT, start_new_session=True,
                env=dict(os.environ, TMPDIR=str(directory)), preexec_fn=in_the_foreground)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.process.poll() is None:
            self.process.terminate()
            self.process.wait(60)
        print(self.output())

    def output(self):
        return self.log.read_text()

    def clusters(self):
        """Directories of clusters that are there."""
        return list(self.directory.glob("atoll-soak-*"))

    def pids(self):
        state = json.loads((self.clusters()[0] / "soak" / "cluster.json").read_text())
        return [state["pid"], state["gatewayPid"], *(node["pid"] for node in state["nodes"])]


@pytest.mark.release
def test_a_minute_finds_nothing(tmp_path):
    with Soak(tmp_path, "--for", "1m", "--seed", "1") as soak:
        assert soak.process.wait(600) == 0, soak.output()
    report = json.loads(soak.report.read_text())
    assert report["findings"] == [] and soak.clusters() == []
    assert sum(report["faults"].values()) >= 4
    assert all(report["outcomes"][region]["acknowledged"] > 250 for region in REGIONS)
    judged = {check["check"]: check["judged"] for check in report["history"]["checks"]}
    assert judged["nothing-lost"] > 250 and judged["linearizability"] > 0
    assert report["latencies"] and judged["transactions"] > 0
    assert judged["across-regions"] > 0 and judged["same-order"] > 0
    assert len(report["samples"]) == 11  # Processes.
    last = samples.Sample(*report["samples"]["us-east-1-a"][-1][-1])
    assert 0 < last.stored < last.disk  # Segments are made with all their space.


@pytest.mark.release
def test_a_difference_is_found_and_the_cluster_kept(tmp_path):
    """With an `atoll` whose `diff` says that the regions differ."""
    liar = tmp_path / "liar"
    liar.write_text(
        f'#!/bin/sh\n[ "$1" = diff ] && echo "one key differs" && exit 1\nexec {BINARY} "$@"\n')
    liar.chmod(0o755)
    with Soak(tmp_path, "--for", "5s", binary=liar) as soak:
        assert soak.process.wait(300) == 1
    report = json.loads(soak.report.read_text())
    (finding,) = report["findings"]
    assert "equal" in finding["what"] and "one key differs" in finding["details"]
    assert {"soak-shared", "soak-standing"} <= {way["table"] for way in report["lag"]}
    (kept,) = soak.clusters()
    assert str(kept) in soak.output() and (kept / "recording" / "clients.jsonl").stat().st_size > 0


@pytest.mark.release
def test_ctrl_c_ends_early_and_twice_gives_up(tmp_path):
    with Soak(tmp_path, "--for", "1h") as soak:
        wait_until(lambda: "nodes serve" in soak.output(), 60, "the load")
        pids = soak.pids()
        soak.process.send_signal(signal.SIGINT)
        wait_until(lambda: "stopping early" in soak.output(), 20, "an answer")
        soak.process.send_signal(signal.SIGINT)
        assert soak.process.wait(60) == 130
    assert not any(map(is_running, pids)) and soak.clusters() == []


@pytest.mark.parametrize("change, violations", [
    (lambda items: items, 0),
    (lambda items: items[:50] + items[51:], 1),
    (lambda items: items + items[-1:], 1),
    (lambda items: items[::-1], 1),
    (lambda items: [], 1),
])
def test_readers_know_what_must_be_there(change, violations):
    load = types.SimpleNamespace(seed=1, port=1, violations=[])
    reader = clients.Reader(load, REGIONS[0], 0, 1)
    shelves = [clients.shelf(number) for number in range(clients.SHELVES)]

    def answer(operation, **body):
        if operation == "Scan":
            return {"Items": [item for shelf in shelves for item in change(shelf)]}
        shelf = body["ExpressionAttributeValues"][":pk"]["S"]
        return {"Items": change(shelves[int(shelf.removeprefix("shelf-"))])}

    reader.call = answer
    for _ in range(20):
        reader.act()
    assert len(load.violations) == 20 * violations


@pytest.mark.parametrize("first, second, violations", [
    (1, 2, 0), (1, 1, 1), (1, 3, 1),
    (ServiceError(400, ""), 1, 0), (ServiceError(400, ""), 2, 1),
    (ServiceError(500, ""), 1, 0), (ServiceError(500, ""), 2, 0), (TimeoutError(), 2, 0),
])
def test_adders_know_how_far_they_can_have_counted(first, second, violations):
    load = types.SimpleNamespace(
        seed=1, port=1, global_port=1, violations=[], tally=strong_table.Tally())
    for region, outcome in zip(REGIONS, (first, second)):
        adder = strong_table.Adder(load, region, 0, 1)
        adder.call = mock.Mock(side_effect=[
            {"Attributes": {"n": {"N": str(outcome)}}} if isinstance(outcome, int) else outcome])
        with contextlib.suppress(ServiceError, OSError):
            adder.act()
    assert len(load.violations) == violations


def test_processes_that_end_by_themselves_are_noticed(tmp_path):
    log = tmp_path / "up.log"
    log.write_text(
        "fault f1: kill us-east-1-a\nthe gateway exited: killed by signal 9; restarting\n"
        "us-east-1-b ended: killed by signal 4\n  Fatal error\n  it stays down\nhealed f1\n")
    ended = run.SoakCluster.crashes(types.SimpleNamespace(log_path=log))
    assert ended == ["us-east-1-b ended: killed by signal 4\n  Fatal error\n  it stays down"]


# Faults

def test_every_kind_of_fault_is_drawn_in_words_that_atoll_knows():
    cluster = types.SimpleNamespace(
        regions=REGIONS, nodes_of=lambda region: [
            types.SimpleNamespace(name=f"{region}-{zone}") for zone in "abc"])
    chance = faults.Chance(1, cluster)
    kinds = [kind for kind in faults.known_kinds(BINARY) if kind != "random"]
    assert kinds == list(faults.RECIPES)
    for kind in kinds:
        told = subprocess.run(
            [BINARY, "help", "fault", kind], capture_output=True, text=True, check=True).stdout
        for _ in range(100):
            options = {word for word in faults.RECIPES[kind](chance) if word.startswith("--")}
            assert options <= set(re.findall(r"--[a-z-]+", told)), kind


# Trends

def life(minutes, memory, start=0):
    """A process that is looked at every 3 s, with `memory(minutes)` megabytes."""
    return [
        samples.Sample(
            at=start + second, memory=0, kept=memory(second / 60) * trends.MB, descriptors=40,
            threads=4, disk=0, stored=0)
        for second in range(0, minutes * 60, 3)]


@pytest.mark.parametrize("name, memory, excess", [
    ("gateway", lambda minute: 5, []),
    ("gateway", lambda minute: 5 + minute, ["kept"]),
    # Warms up, and stays so.
    ("gateway", lambda minute: min(60, 20 * minute), []),
    # Collects and flushes.
    ("us-east-1-a", lambda minute: 10 + 8 * minute % 20, []),
    ("us-east-1-a", lambda minute: 10 + 8 * minute % 20 + 5 * minute, ["kept"]),
])
def test_growth_is_told_from_noise(name, memory, excess):
    assert trends.judged(name, [life(12, memory)])[1] == excess


@pytest.mark.parametrize("latency, slows", [
    (lambda minute: 2, False), (lambda minute: 2 + minute / 10, True),
    # Other work now and then.
    (lambda minute: 2 + minute % 3 * minute, False),
])
def test_a_slowdown_is_told_from_noise(latency, slows):
    thirds = trends.thirds([(minute, latency(minute)) for minute in range(60)])
    assert trends.slows_down(thirds) == slows


@pytest.mark.parametrize("minutes, disk, excess", [
    (24, lambda minute: 6 * minute, []), (60, lambda minute: min(150, 6 * minute), []),
    # Peaks that stay, as spare files.
    (60, lambda minute: min(150, 6 * minute) + 8 * (minute // 10), []),
    (60, lambda minute: min(150, 6 * minute) + 2 * minute, ["disk"]),
])
def test_a_journal_that_fills_up_is_told_from_a_disk_that_grows(minutes, disk, excess):
    taken = [one._replace(disk=one.kept, kept=0) for one in life(minutes, disk)]
    assert trends.judged("us-east-1-a", [taken])[1] == excess


@pytest.mark.parametrize("more, excess", [(0, []), (0.5, ["stored"])])
def test_data_that_grow_are_told_from_logs_that_wait_for_a_flush(more, excess):
    waves = life(60, lambda minute: min(60, 9 * minute) + 9 * minute % 32 + more * minute)
    taken = [one._replace(stored=one.kept, kept=0) for one in waves]
    assert trends.judged("us-east-1-a", [taken])[1] == excess


@pytest.mark.parametrize("name", ["supervisor", "gateway", "us-east-1-a"])
@pytest.mark.parametrize("hourly, excess", [(0, []), (1, []), (11, ["memory"])])
def test_a_cache_that_fills_for_hours_is_growth(name, hourly, excess):
    waves = life(60, lambda minute: min(15, minute) + 3 * minute % 4 + hourly * minute / 60)
    taken = [one._replace(memory=one.kept, kept=0) for one in waves]
    assert trends.judged(name, [taken])[1] == excess


def test_restarts_hide_no_growth():
    lives = [life(9, lambda minute: 5 + 4 * minute, start) for start in (0, 600, 1200)]
    growth, excess = trends.judged("us-east-1-a", lives)
    assert excess == ["kept"] and growth["kept"] == pytest.approx(240 * trends.MB)


def test_short_lives_are_not_judged():
    assert trends.judged("us-east-1-a", [life(4, lambda minute: 100 * minute)] * 9) == ({}, [])


@pytest.mark.parametrize("minutes", [10, 25, 60, 180])
def test_processes_live_long_enough_to_be_judged(minutes):
    deadly = "".join(
        "x" if run.is_deadly(second, minutes * 60) else " " for second in range(minutes * 60))
    # The round in which the last ones die goes on for its length, and is healed.
    calm = max(map(len, deadly.split("x"))) - run.ROUND_SECONDS - 10
    assert "x" in deadly and calm >= trends.WARM_UP_SECONDS + trends.LIFE_SECONDS_MIN


# What is not judged is told

class FakeRun(run.Run):
    """A run that has ended after so many seconds, with these samples."""

    def __init__(self, seconds, lives, failure=None, violations=()):
        super().__init__(types.SimpleNamespace(seed=1, topology="none"))
        self.results["seconds"] = seconds
        self.sampler = types.SimpleNamespace(
            lives=lives, names=["gateway", "us-east-1-a"], failure=failure)
        self.load = types.SimpleNamespace(violations=violations)

    @property
    def found_names(self):
        return [finding["what"] for finding in self.findings]


def test_a_long_run_judges_every_process():
    steady = [life(12, lambda minute: 5)]
    known = FakeRun(720, {"gateway": steady, "us-east-1-a": steady})
    known.judge_trends()
    assert known.findings == []
    unknown = FakeRun(720, {"gateway": steady})
    unknown.judge_trends()
    (what,) = unknown.found_names
    assert what.startswith("the trend of us-east-1-a cannot be checked")
    short = FakeRun(120, {})
    short.judge_trends()
    assert short.findings == []


def test_what_load_and_sampler_met_after_the_last_comparison_is_found():
    late = FakeRun(60, {}, failure="TypeError", violations=["a Scan gave 3 items"])
    assert not late.is_well
    late.gather_findings()
    assert late.found_names == [
        "a Scan gave 3 items", "resource sampling stopped early"]


def test_a_history_that_ends_its_judge_is_a_finding(tmp_path):
    judge = tmp_path / "judge"
    judge.write_text("#!/bin/sh\necho '{\"checks\": ['\nkill -9 $$\n")
    judge.chmod(0o755)
    cluster = types.SimpleNamespace(
        directory=tmp_path, binary=judge, recording=tmp_path / "recording")
    cluster.judged_history = lambda: run.SoakCluster.judged_history(cluster)
    judged = FakeRun(60, {})
    judged.judge_history(cluster)
    assert judged.found_names == ["the history cannot be checked"]


def test_the_sampler_bears_nodes_without_a_store_and_tells_why_it_ends(monkeypatch):
    class Answer:
        def __init__(self, *_, **__): pass
        def __enter__(self): return self
        def __exit__(self, *_): pass
        def get(self, _): return {"storeBytes": None, "logBytes": 0}

    monkeypatch.setattr(samples, "Connection", Answer)
    assert samples.node_bytes(1) == (0, 0)
    this = samples.Process("this", os.getpid())
    monkeypatch.setattr(samples, "processes", lambda _: [this])
    with samples.Sampler(None, 0.001) as sampler:
        wait_until(lambda: sampler.lives, 10, "a sample")
        assert sampler.total("threads") >= 1 and sampler.failure is None
        monkeypatch.setattr(samples, "sample", lambda _: {}["no such key"])
        wait_until(lambda: sampler.failure, 10, "its end")
    assert "no such key" in sampler.failure


def test_a_process_is_measured():
    used = samples.sample(samples.Process("this", os.getpid(), ROOT / "docs"))
    assert 1 < used.memory / trends.MB < 1_000 and used.kept == used.memory
    assert used.descriptors > 2 and used.threads >= 1 and used.disk > 10_000

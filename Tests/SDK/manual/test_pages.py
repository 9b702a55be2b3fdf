"""The README, the tour, and the pages on clients, the shell, imports, backups and security, followed as printed.

After a change of what commands print, `REWRITE=1` puts all that this run printed into the pages,
so that their figures fit together; shorten what is new there with lines of `…`.
"""
import json
import os
import re
import subprocess
import sys
import time

import pytest
from conftest import BINARY, ROOT, port_offset, select_pause, wait_until

README = ROOT / "README.md"
DOCS = ROOT / "docs"
PAGES = [README, *sorted(DOCS.rglob("*.md"))]
NAMED = {page.stem: page for page in PAGES if page != DOCS / "README.md"}
TOUR, SQL, IMPORTS, BACKUPS, SECURITY = (
    NAMED[name] for name in ("tour", "sql", "imports", "backups", "security"))
FOLLOWED = [README, TOUR, SQL, IMPORTS, BACKUPS, SECURITY]
CLIENTS = (ROOT / "docs/how-to/clients.md").read_text()

BLOCK = re.compile(r"^```(\w*)\n(.*?)^```$", re.DOTALL | re.MULTILINE)
PROGRAM = re.compile(r"`([\w-]+\.(?:py|json|yaml))`:\n\n```(?:python|json|yaml)\n(.*?)^```$", re.DOTALL | re.MULTILINE)
SECTION = re.compile(r"^## (.+?)\n.*?```(\w+)\n(.*?)```\n\n```\n(.*?)```", re.DOTALL | re.MULTILINE)
PROGRAMS = {name: found for name, *found in SECTION.findall(CLIENTS)}
START = next(block for _, block in BLOCK.findall(CLIENTS) if "atoll env" in block)
# Commands that change nothing, and show what comes about a moment after the command before them.
LOOKS = ("atoll capacity", "atoll conflicts", "atoll dax", "atoll diff", "atoll lag",
         r"atoll sql '\regions SELECT", "atoll status", "atoll streams", "atoll transactions",
         "atoll triggers")
# Consecutive lines of the pytest plugin's event list.
EVENTS = re.compile(r"(?:^ *\d+\.\d\d s  \S.*\n)+", re.MULTILINE)
PYTEST = (f"ATOLL_BINARY={BINARY} PYTHONPATH={ROOT}/scripts/python "
          "python3 -Bm pytest -p pytest_atoll.plugin")
TOOLS = {
    "boto3": [sys.executable],
    "AWS CLI": ["sh", "-e"],
}


class Clone:
    """A directory in which `scripts/atoll` is the build under test, on the path and with ports of its own."""

    def __init__(self, directory):
        self.directory = directory
        self.offset = port_offset()
        atoll = directory / "scripts" / "atoll"
        atoll.parent.mkdir()
        atoll.write_text(
            f'#!/bin/sh\n[ "$1" = up ] && set -- "$@" --port-offset {self.offset}\n'
            f'exec {BINARY} "$@"\n')
        atoll.chmod(0o755)
        kept = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        kept.pop("ATOLL_DIR", None)
        self.environment = {
            **kept, "ATOLL_HOME": str(ROOT), "NO_COLOR": "1", "AWS_EC2_METADATA_DISABLED": "true",
            "PATH": f"{atoll.parent}:{os.path.dirname(sys.executable)}:{os.environ['PATH']}"}

    def on_own_ports(self, text):
        return re.sub(
            r"(?<=127\.0\.0\.1:)8\d{3}", lambda port: str(int(port[0]) + self.offset), text)

    def as_on_the_page(self, text):
        text = re.sub(
            r"(?<=127\.0\.0\.1:)\d+|(?<=-\d :)\d+", lambda port: str(int(port[0]) - self.offset), text)
        return text.replace(str(self.directory), "/tmp/tour")

    def run(self, command):
        """What a command prints; settings that it exports hold for the commands after it."""
        command = self.on_own_ports(command)
        if command.startswith("export "):
            self.environment |= dict(word.split("=", 1) for word in command.split()[1:])
            return ""
        if command.startswith("eval "):
            printed = self.run(f"true; {command}; env | grep ^AWS_")
            return self.run("export " + printed)
        done = subprocess.run(
            ["bash", "-c", command], cwd=self.directory, env=self.environment, text=True,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        # Of a cluster without ports of its own "atoll up" is enough.
        return re.sub(r"to start it again: atoll up .*\n", "", done.stdout)

    def is_level(self):
        """Whether all replicas of each partition have applied the same."""
        applied = {}
        for region in json.loads(self.run("atoll status --json"))["regions"]:
            for node in region["nodes"]:
                if node["report"] is None:
                    return False
                for table in node["report"]["tables"]:
                    for part in table["partitions"]:
                        applied.setdefault((region["name"], part["id"]), set()).add(part["applied"])
        return all(len(counts) == 1 for counts in applied.values())

    def load(self):
        return json.loads(self.run("atoll load status --json"))

    def type(self, command):
        """Runs a command when what earlier ones wrote has spread, as it has when people type."""
        if command.startswith("pytest "):
            command = f"{PYTEST} {command.removeprefix('pytest ')}"
        if command.startswith("atoll explore"):
            plugin = f"PYTHONPATH={ROOT}/scripts/python PYTEST_PLUGINS=pytest_atoll.plugin"
            command = f"{plugin} PYTHONDONTWRITEBYTECODE=1 {command}"
        if command == "atoll load --failover":
            printed = self.run(command)
            wait_until(lambda: all(one["writes"] > 20 for one in self.load()["regions"]), 60)
            return printed
        if command == "atoll heal --all" and self.load()["isRunning"]:
            wait_until(lambda: self.load()["outages"][-1]["measuredUntil"] > 2, 60)
            printed = self.run(command)
            self.run("atoll load --stop")
            return printed
        if command == "atoll lag":
            self.run("atoll diff --wait 30s")
        if command.startswith("atoll sql") and "SELECT" in command:
            wait_until(self.is_level, 20, "replicas that are level")
        return self.run(command)


@pytest.fixture(scope="module")
def clone(tmp_path_factory):
    clone = Clone(tmp_path_factory.mktemp("clone"))
    yield clone
    clone.run("atoll down --all")


# Transcripts

def sessions(text):
    """(command, what it printed) of each line behind a `$`."""
    for language, block in BLOCK.findall(text):
        if not language and block.startswith("$ "):
            for part in re.split(r"^\$ ", block, flags=re.MULTILINE)[1:]:
                command, _, printed = part.partition("\n")
                yield command, printed


def in_any_order(events):
    """Sorts events by their text, since replication can resume before a heal is confirmed."""
    return "".join(sorted(events[0].splitlines(keepends=True), key=lambda line: line.split()[2:]))


def shape(text):
    """The lines of a text without what differs between runs: figures, ids, paths, widths of columns."""
    text = EVENTS.sub(in_any_order, text)
    text = re.sub(r"\S*/\.atoll", "DIRECTORY", text)
    text = re.sub(r"\d+\.[a-z][a-z0-9-]+ #[0-9a-f]+", "VERSION", text)
    text = re.sub(r"\b([0-9a-f]{8}){1,2}\b", "0", text)
    text = re.sub(r"[+–-]?\d[\d.,:]*( ?(ns|µs|ms|s|B|kB|MB)\b)?", "N", text)
    # A call at the edge of a fault can fall on either side of it.
    text = text.replace("while N of N ", "while all N ")
    return [" ".join(line.split()) for line in text.splitlines()]


def is_alike(printed, expected):
    """Line by line; a line `…` in the page stands for any number of lines."""
    pattern = "".join(
        r"(?:.*\n)*?" if line == "…" else re.escape(line) + r"\n" for line in shape(expected))
    found = "".join(line + "\n" for line in shape(printed))
    return re.fullmatch(pattern, found) is not None


def shortened(printed, expected):
    """What was printed, without the lines that the page leaves out."""
    left, wanted, kept = printed.splitlines(), expected.splitlines(), []
    for place, line in enumerate(wanted):
        if line != "…":
            kept.append(left.pop(0))
            continue
        kept.append(line)
        while left and shape(left[0]) != shape("".join(wanted[place + 1:place + 2])):
            left.pop(0)
    return "".join(line + "\n" for line in kept)


def reader_steps(clone, path):
    """Saves the files of a page, and yields its commands with their expected output.

    A tutorial's files are saved where they appear, because one can replace an earlier version.
    """
    page = path.read_text()
    starts = [found.start() for found in PROGRAM.finditer(page) if path.parent.name == "tutorial"]
    for start, end in zip([0, *starts], [*starts, len(page)]):
        for name, program in PROGRAM.findall(page[start:end]):
            (clone.directory / name).write_text(clone.on_own_ports(program))
        yield from sessions(page[start:end])


def follow(clone, path):
    """Runs the commands of a page, and compares what they print."""
    page = path.read_text()
    differences = []
    for command, expected in reader_steps(clone, path):
        # Playing a demo runs at reading speed, and has a test of its own.
        if re.fullmatch(r"atoll demo \S+( --auto)?", command):
            continue
        # `test_scaling.py` compares this one with its page, including the figures.
        if command == "atoll run step-in-load":
            continue
        printed, deadline = clone.type(command), time.monotonic() + 20
        while (command.startswith(LOOKS) and not is_alike(printed, expected)
               and time.monotonic() < deadline):
            select_pause(0.25)
            printed = clone.type(command)
        if is_alike(printed, expected):
            printed = shortened(printed, expected)
        else:
            differences.append(f"$ {command}\n{printed}\nbut the page says\n{expected}")
        page = page.replace(
            f"$ {command}\n{expected}", f"$ {command}\n{clone.as_on_the_page(printed)}")
    if os.environ.get("REWRITE"):
        path.write_text(page)
    assert not differences, "\n".join(differences)


def follow_alone(directory, path):
    """The same in a directory of its own, for a page that starts what it needs."""
    clone = Clone(directory)
    try:
        follow(clone, path)
    finally:
        clone.run("atoll down --all")


def test_events_match_in_any_order_but_none_may_differ():
    healed, lost = "   9.39 s  healed f1\n", "  11.31 s  a write lost a conflict\n"
    assert is_alike(healed + lost, lost + healed)
    assert not is_alike(healed + healed, lost + healed)
    assert not is_alike(f"{healed}end\n{lost}", f"{lost}end\n{healed}")


def test_a_cause_matches_when_one_attempt_succeeded():
    """The line comes from the tutorial, so a new wording cannot make the rule in `shape` stale."""
    (cause,) = re.findall(r".* passed while .*", NAMED["first-experiment"].read_text())
    all_but_one, count = re.subn(r"\ball (\d+)", r"59 of \1", cause)
    assert count == 1
    assert is_alike(all_but_one, cause)
    assert not is_alike(all_but_one.replace("failed", "got no response"), cause)


# The README and the tour

@pytest.mark.release
def test_the_readme_prints_what_it_says(tmp_path):
    follow_alone(tmp_path, README)


def test_the_tour_prints_what_its_page_says(clone):
    assert len(list(sessions(TOUR.read_text()))) > 10
    follow(clone, TOUR)


@pytest.mark.parametrize("page", [README, NAMED["consistency-demo"]], ids=lambda page: page.stem)
def test_a_page_quotes_the_demo(page):
    """`follow` plays no demo, and `test_demo.py` compares the fixture with a run."""
    quoted = dict(sessions(page.read_text()))["atoll demo lost-update"]
    assert is_alike((ROOT / "Tests/SDK/command_line/demonstrations/lost-update.txt").read_text(), quoted)


def test_every_built_in_scenario_is_described():
    described = re.findall(r"^\| `([a-z-]+)` \|", NAMED["scenarios"].read_text(), re.MULTILINE)
    files = (ROOT / "scripts/experiments/scenarios").glob("*.yaml")
    assert sorted(described) == sorted(path.stem for path in files)


# The clients

def test_each_client_has_a_program():
    assert list(PROGRAMS) == list(TOOLS)
    assert re.findall(r"^## (.+)", CLIENTS, re.MULTILINE) == list(TOOLS)
    for name in TOOLS:
        assert f"\n| {name} | " in CLIENTS


def test_the_versions_are_those_installed():
    packages = ROOT / "Tests" / "SDK"
    pinned = dict(re.findall(
        r"^(\w+)==(\S+)", (packages / "requirements.txt").read_text()
        + (packages / "clients" / "aioboto3" / "requirements.txt").read_text(), re.MULTILINE))
    for name, package in (("boto3", "boto3"), ("AWS CLI", "awscli"), ("PynamoDB", "pynamodb"),
                          ("aioboto3", "aioboto3"), ("PyDynamoDB", "pydynamodb"),
                          ("awswrangler", "awswrangler")):
        assert f"\n| {name} | {pinned[package]} " in CLIENTS


def run_program(clone, name):
    language, program, printed = PROGRAMS[name]
    path = clone.directory / f"main.{language.replace('python', 'py')}"
    path.write_text(program)
    done = subprocess.run(
        [*TOOLS[name], path], env=clone.environment, cwd=clone.directory, capture_output=True,
        text=True, stdin=subprocess.DEVNULL)
    assert (done.returncode, done.stdout) == (0, printed), f"{name}: {done.stderr}"


def test_the_programs_print_what_the_page_says(clone):
    """In the page's order: first the cluster is started, then the first program makes the table."""
    for command in START.splitlines():
        clone.run(command)
    run_program(clone, "boto3")
    run_program(clone, "AWS CLI")


# The shell

def test_the_shell_prints_what_its_page_says(clone):
    """On the cluster that the clients' page started."""
    follow(clone, SQL)


# Imports and backups

def test_imports_and_backups_print_what_their_pages_say(clone):
    """On the same cluster; the table of the first page is backed up on the second."""
    follow(clone, IMPORTS)
    follow(clone, BACKUPS)


# Security

def test_the_closed_cluster_prints_what_its_page_says(tmp_path):
    follow_alone(tmp_path, SECURITY)

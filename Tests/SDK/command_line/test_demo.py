"""`atoll demo` prints what the fixtures say, and leaves nothing behind, whenever it is ended.

After a change of what demonstrations print, `REWRITE=1` puts what this run printed into the fixtures
and the page; read the difference.
"""
import fcntl
import os
import pathlib
import pty
import re
import select
import struct
import subprocess
import termios

import pytest
from conftest import BINARY, ROOT, end_with_parent, wait_until

FIXTURES = pathlib.Path(__file__).parent / "demonstrations"
DATA = ROOT / "Sources/Lab/Demos/Data"
# A demo without its own suggestions is a row of the table of anomalies, which has its own tests.
LESSONS = sorted(path.stem for path in DATA.glob("*.yaml") if "\nnext:" in path.read_text())
NAMES = [*LESSONS, "clock-skew", "half-a-transaction", "lost-update"]
MEASURED = re.compile(r"\d\d:\d\d:\d\d\.\d+|\d+(?:\.\d+)? (?:µs|ms|s)\b")


def shape(text, name):
    """The text without what differs from run to run: leaders, rates, times and line breaks."""
    if "\nreplication: none" in (DATA / f"{name}.yaml").read_text():
        # A change may arrive before or after the items are shown. The steps check the results.
        text = re.sub(r"(?m)^    (?!atoll ).*$", "", text)
    if name == "retry-storm":
        text = re.sub(r"served\s+and\s+\d+\s+fail[^.]*", "served", text)
    text = MEASURED.sub("#", " ".join(text.split()))
    text = re.sub(r"\bus-east-1-[abc]\b", "NODE", text)
    if "partition node" in text:
        text = re.sub(r"LEADER|leader\b|follower\b|candidate|dead|silent|·", "ROLE", text)
    # These demos check their own numbers, which depend on timing or on placement.
    if "partition node" in text or "Each second" in text:
        text = re.sub(r"\b\d+\b|–", "#", text)
    return text.split()


def start(name, folder, *options, prepare=end_with_parent, **redirections):
    """A demonstration whose own files lie in a folder of the test."""
    environment = dict(os.environ, TMPDIR=str(folder), TERM="xterm", NO_COLOR="1")
    for variable in ("ATOLL_HOME", "ATOLL_DIR"):
        environment.pop(variable, None)
    return subprocess.Popen([BINARY, "demo", name, *options], env=environment, cwd=folder,
                            preexec_fn=prepare, **redirections)


def processes_of(folder):
    """All that run with a file of the folder, such as a cluster's nodes."""
    found = []
    for path in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        try:
            words = path.read_bytes()
        except (FileNotFoundError, ProcessLookupError):
            continue
        if os.fsencode(str(folder)) in words:
            found.append(words.replace(b"\0", b" ").decode())
    return found


def leaves_nothing(folder):
    return not list(folder.iterdir()) and not processes_of(folder)


# In a terminal

class Terminal:
    """A terminal of 80 columns with a demonstration that waits for keys."""

    def __init__(self, name, folder, *options):
        self.ours, self.theirs = pty.openpty()
        fcntl.ioctl(self.theirs, termios.TIOCSWINSZ, struct.pack("HHHH", 40, 80, 0, 0))
        self.settings = termios.tcgetattr(self.theirs)
        self.output = ""
        self.process = start(name, folder, *options, prepare=self.take, start_new_session=True,
                             stdin=self.theirs, stdout=self.theirs, stderr=self.theirs)

    @staticmethod
    def take():
        """In the new process: its keys come from here, also Ctrl-C."""
        end_with_parent()
        fcntl.ioctl(0, termios.TIOCSCTTY, 0)

    def press(self, key):
        os.write(self.ours, key)

    def shows(self, text):
        """Reads until the text has come."""
        def has_come():
            if select.select([self.ours], [], [], 1)[0]:
                self.output += os.read(self.ours, 100_000).decode(errors="replace")
            return text in self.output
        wait_until(has_come, 60, f"{text!r}")

    def close(self):
        self.process.kill()
        os.close(self.ours)
        os.close(self.theirs)


@pytest.mark.parametrize("moment", ["starting a cluster", "q quit", "fault partition", "healed the"])
def test_it_can_be_ended_at_any_moment(tmp_path, moment):
    options = [] if moment == "q quit" else ["--auto", "--pace", "20"]
    terminal = Terminal("cut-and-heal", tmp_path, *options)
    try:
        terminal.shows(moment)
        assert termios.tcgetattr(terminal.theirs) != terminal.settings
        terminal.press(b"\x03")
        assert terminal.process.wait(20) == 130
        assert leaves_nothing(tmp_path)
        assert termios.tcgetattr(terminal.theirs) == terminal.settings
    finally:
        terminal.close()


def test_it_ends_when_nobody_reads(tmp_path):
    reading, writing = os.pipe()
    process = start("cut-and-heal", tmp_path, "--auto", stdin=subprocess.DEVNULL, stdout=writing)
    os.close(writing)
    os.close(reading)
    assert process.wait(30) == 130
    assert leaves_nothing(tmp_path)


# What they print

@pytest.mark.parametrize("pace", ["fast", "1.5", "-1"])
def test_an_invalid_pace_is_rejected(tmp_path, pace):
    process = start("lost-update", tmp_path, "--pace", pace, text=True, stderr=subprocess.PIPE)
    _, printed = process.communicate(timeout=240)
    assert process.returncode == 2 and f"--pace {pace} is not a whole percentage" in printed


@pytest.mark.parametrize("name", [
    pytest.param(name, marks=pytest.mark.quick if name == "lost-update" else ()) for name in NAMES])
def test_it_prints_what_the_fixture_says(tmp_path, name):
    """At a pace that nobody could read."""
    process = start(name, tmp_path, "--auto", "--pace", "0", text=True, stdin=subprocess.DEVNULL,
                    stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    try:
        printed, _ = process.communicate(timeout=240)
    finally:
        process.kill()
    assert process.returncode == 0, printed
    assert leaves_nothing(tmp_path)
    fixture = FIXTURES / f"{name}.txt"
    if os.environ.get("REWRITE"):
        fixture.write_text(printed)
    assert shape(printed, name) == shape(fixture.read_text(), name)
    assert "\x1b" not in printed
    assert max(map(len, printed.splitlines())) <= 80

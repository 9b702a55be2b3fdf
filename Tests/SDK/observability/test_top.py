"""`atoll top` as people have it: in a terminal, on a cluster that is broken while they look."""
import os
import shlex
import signal

import pytest
from conftest import BINARY, Cluster, regions_text, wait_until
from terminal import Terminal, processes

US, EU = "us-east-1", "eu-west-1"


class TopTerminal(Terminal):
    def top(self, *options):
        self.press(shlex.join([str(BINARY), "top", *options]), "Enter")
        return self.shows("REGIONS", "2 regions up")

    @property
    def view(self):
        """The process id of the view."""
        return processes("top", self.cluster.directory)[0]


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=regions_text(US, EU))
    yield cluster
    cluster.close()


@pytest.fixture
def terminal(cluster, tmp_path):
    terminal = TopTerminal(cluster, tmp_path)
    yield terminal
    terminal.close()


def test_a_cut_is_shown_and_healed_by_a_key(cluster, terminal):
    text = terminal.top()
    assert len(text.splitlines()) <= 24 and "none active" in text
    # Tab: from the regions to the ways between them.
    terminal.press("Tab", "c")
    terminal.shows("f1", "partition us-east-1 ⇄ eu-west-1")
    terminal.shows("replication cut us-east-1 ⇄ eu-west-1 for 0:", "✓ cut us-east-1",
                   "nothing arrives")
    assert [fault["id"] for fault in cluster.json("faults")["faults"]] == ["f1"]
    terminal.press("h")
    terminal.shows("✓ heal f1", "none active", "2 regions up, ")
    assert cluster.json("faults")["faults"] == []
    terminal.press("q")
    terminal.shows("$ ")


@pytest.mark.parametrize("end", ["q", "C-c", signal.SIGTERM, signal.SIGKILL])
def test_the_terminal_is_left_as_it_was_found(terminal, end):
    terminal.press("echo before", "Enter")
    terminal.shows("\nbefore\n$")
    settings = terminal.settings
    terminal.top()
    assert terminal.settings != settings
    if isinstance(end, str):
        terminal.press(end)
    else:
        os.kill(terminal.view, end)
    wait_until(lambda: terminal.settings == settings, 10, "the settings of before")
    terminal.press("echo after", "Enter")
    text = terminal.shows("\nbefore\n$", "\nafter\n$")
    assert "REGIONS" not in text
    directory = terminal.cluster.directory
    wait_until(lambda: not processes("terminal-guardian", directory), 10, "the guardian's end")


def test_it_can_be_stopped_and_brought_back(terminal):
    settings = terminal.settings
    terminal.top()
    terminal.press("C-z")
    terminal.shows("Stopped")
    wait_until(lambda: terminal.settings == settings, 10, "the settings of before")
    terminal.press("fg", "Enter")
    terminal.shows("REGIONS", "2 regions up")
    terminal.press("q")
    wait_until(lambda: terminal.settings == settings, 10, "the settings of before")


def test_it_fits_into_any_size(terminal):
    terminal.top()
    terminal.resize(200, 60)
    text = terminal.shows("requests, last", "LAG  ")
    assert max(map(len, text.splitlines())) <= 200
    terminal.resize(60, 20)
    terminal.shows("needs 80 × 24", "60 × 20")
    terminal.resize(80, 24)
    terminal.shows("REGIONS", "EVENTS")


def test_without_a_terminal_it_prints_once(cluster):
    text = cluster.atoll("top").stdout
    assert "2 regions up" in text and "REPLICATION" in text and "\x1b" not in text


def test_it_tells_when_nobody_answers_and_when_the_cluster_has_ended(cluster, terminal):
    terminal.top()
    os.kill(cluster.state["pid"], signal.SIGSTOP)
    terminal.shows("No response from the cluster since")
    os.kill(cluster.state["pid"], signal.SIGCONT)
    terminal.shows("2 regions up")
    cluster.stop()
    terminal.shows("The cluster has stopped", "Press q")
    terminal.press("q")
    terminal.shows("$ ")

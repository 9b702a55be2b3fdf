"""Every page against the binary: its command lines are understood, and its transcripts followed.

`test_pages.py` has the runner, and the pages that share a cluster. Those here begin with nothing.
"""
import os
import re
import shlex
import subprocess

import pytest
from manual import test_pages
from conftest import BINARY, ROOT
from manual.test_pages import NAMED, PAGES
from sweeps import release_only

# Pages whose transcripts another test runs, and how many commands that test expects.
ELSEWHERE = {
    NAMED["hosts"]: ("cluster_operations/test_hosts.py", 1),
    NAMED["testing"]: ("local_testing/test_plugin.py", 2)}
FOLLOWED = [page for page in PAGES if any(test_pages.sessions(page.read_text()))
            and page not in (*test_pages.FOLLOWED, *ELSEWHERE)]

BLOCK = re.compile(r"^ *```(\w*)\n(.*?)^ *```$", re.DOTALL | re.MULTILINE)
PROMPT = re.compile(r"^ *\$ (.*)", re.MULTILINE)
# Behind `-t`, and before another `atoll`, it is the name of an image or a container.
CALL = re.compile(r"(?:^|(?<=\s)(?<!-t )|\$\(|scripts/|release/)atoll +(?!atoll )(?=(\S.*))")


# Transcripts

# These pages run whole sets of experiments, or wait through an outage.
LONG = [NAMED[name] for name in (
    "first-experiment", "recovery-objectives", "find-a-bug", "watch-a-failover")]


@pytest.mark.parametrize(
    "page", [release_only(page) if page in LONG else page for page in FOLLOWED],
    ids=lambda page: page.stem)
def test_a_page_prints_what_it_says(page, tmp_path):
    test_pages.follow_alone(tmp_path, page)


def test_every_transcript_is_followed():
    shown = {}
    for page in PAGES:
        for language, block in BLOCK.findall(page.read_text()):
            if PROMPT.search(block):
                assert not language and block.startswith("$ "), f"{page.name} hides\n{block}"
                shown[page] = len(list(test_pages.sessions(page.read_text())))
    assert set(shown) == {*test_pages.FOLLOWED, *FOLLOWED, *ELSEWHERE}
    for page, (test, count) in ELSEWHERE.items():
        assert page.name in (ROOT / "Tests" / "SDK" / test).read_text()
        assert shown[page] == count, page.name


def test_page_names_are_unique():
    """The lists of these tests identify a page by its file name; only the index shares one."""
    assert len(NAMED) == len(PAGES) - 1


# Command lines

def code(text):
    """The lines of a page that may be typed: not what commands print, programs, or drawings."""
    for language, block in BLOCK.findall(text):
        if block.startswith("$ "):
            yield from PROMPT.findall(block)
        elif language in ("", "sh") and not re.search("▶|┌", block):
            yield from block.replace("\\\n", " ").splitlines()
    for span in re.findall(r"`([^`]+)`", BLOCK.sub("", text)):
        yield " ".join(span.replace("\\|", "|").split())


def calls(line):
    """The words behind each `atoll` of a line, up to where the shell or another program goes on."""
    for rest in CALL.findall(line.partition(" # ")[0]):
        reader = shlex.shlex(rest, posix=True, punctuation_chars=True)
        reader.whitespace_split = True
        words = []
        for word in reader:
            if word in ("--", "…", "--help") or not word.strip("();<>|&"):
                break
            words.append(word)
        # Capitals stand for any command.
        if words and not words[0].isupper():
            yield tuple(words)


def mistake(words):
    """What the binary has against a command line; `--help` at its end keeps it from being run."""
    done = subprocess.run(
        [BINARY, *words, *([] if words[0] == "help" else ["--help"])], capture_output=True,
        text=True, stdin=subprocess.DEVNULL, env={**os.environ, "NO_COLOR": "1"})
    if done.returncode != 0:
        # Prose may name an option without its value.
        return None if f'"{words[-1]}" needs a value' in done.stderr else done.stderr
    # Help does not count the words before the options, so a wrong verb could pass for one of them.
    usage = re.search(r"^usage: atoll (.*?)( \[options\].*)?$", done.stdout, re.MULTILINE)
    given = next((at for at, word in enumerate(words) if re.match("-.", word)), len(words))
    if usage and "…" not in usage[1] and given > len(usage[1].split()):
        return f"more words than in {usage[0]}"
    return None


def test_every_command_line_is_understood():
    found = {words: page.name for page in PAGES
             for line in code(page.read_text()) for words in calls(line)}
    assert len(found) > 150
    mistakes = [f"{page}: atoll {shlex.join(words)}\n{text}"
                for words, page in found.items() if (text := mistake(words))]
    assert not mistakes, "\n".join(mistakes)


@pytest.mark.parametrize("line", [
    "atoll apply", "echo | scripts/atoll up --detached-from x", 'eval "$(atoll keys env)"',
    "atoll route of us-east-1", "atoll fault murder NODE", "atoll run --sedes 1..2 -- npm test"])
def test_a_wrong_command_line_is_found(line):
    (words,) = calls(line)
    assert mistake(words)

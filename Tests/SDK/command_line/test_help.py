"""Help fits a screen, groups the commands by task, and refers to no file of the repository."""

import re
import subprocess

from conftest import BINARY


def atoll(*words):
    return subprocess.check_output([BINARY, *words], text=True)


def groups(topic="all"):
    """The commands that `atoll help` lists under each heading."""
    sections = re.findall(r"^(\S.*):\n((?:  .*\n)+)", atoll("help", *topic.split()), re.MULTILINE)
    return {
        heading: re.findall(r"^  ([a-z-]+(?: [a-z-]+)?) ", body, re.MULTILINE)
        for heading, body in sections
    }


def completions(*words):
    return [line.split("\t")[0] for line in atoll("complete", "--", *words, "").splitlines()]


def test_every_command_is_in_exactly_one_group():
    listed = groups()
    assert "Other" not in listed, "add the command to a group in HelpGroup.swift"
    commands = [command for group in listed.values() for command in group]
    assert len(commands) == len(set(commands))
    assert {command.split()[0] for command in commands} == set(completions()) - {"help"}


def test_the_overview_shows_the_three_uses_on_one_screen():
    lines = atoll("help").splitlines()
    assert lines == atoll("--help").splitlines() == atoll().splitlines()
    assert len(lines) <= 30 and max(map(len, lines)) <= 80
    shown, listed = groups(""), groups()
    assert len(shown) == 3 and sum(map(len, shown.values())) <= 15
    for heading, commands in shown.items():
        assert set(commands) <= {command.split()[0] for command in listed[heading]}


def test_short_help_fits_a_screen_and_leads_to_the_other_options():
    for command in sum(groups().values(), []):
        brief, full = atoll(*command.split(), "--help"), atoll("help", *command.split())
        lines = brief.splitlines()
        assert len(lines) <= 24 and max(map(len, lines)) <= 100, brief
        assert len(re.findall(r"^  -", brief, re.MULTILINE)) <= 6, brief
        assert brief == full or f'"atoll help {command}"' in lines[-1], brief


def test_help_refers_to_no_file_of_the_repository_and_no_tool_that_tests_atoll_itself():
    assert "--zoo" in atoll("help", "sim")
    for command in sum(groups().values(), []):
        text = atoll("help", *command.split())
        assert not re.search(r"\b(docs|Sources|Tests|scripts)/", text), command
        assert not re.search(r"atoll sim|--zoo|--wild|--bug|swarm|refill|poison", text), command

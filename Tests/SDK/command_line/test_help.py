"""Help groups the commands by task, and refers to no file of the repository."""

import re
import subprocess

from conftest import BINARY


def atoll(*words):
    return subprocess.check_output([BINARY, *words], text=True)


def groups():
    """The commands that `atoll help` lists under each heading."""
    sections = re.findall(r"^(\S.*):\n((?:  .*\n)+)", atoll("help"), re.MULTILINE)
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


def test_the_overview_has_the_same_groups_and_fits_a_screen():
    lines = atoll("--help").splitlines()
    assert len(lines) <= 24 and max(map(len, lines)) <= 80
    shown = {}
    for line in lines[2:-2]:
        if line.startswith(" "):
            shown[next(reversed(shown))].add(line.split()[0])
        else:
            heading, names = re.fullmatch(r"(.*?)(?: \(also)?: (.*?)\)?", line).groups()
            shown[heading] = set(names.split(", "))
    assert shown == {
        heading: {command.split()[0] for command in commands}
        for heading, commands in groups().items()
    }


def test_help_refers_to_no_file_of_the_repository():
    for commands in groups().values():
        for command in commands:
            text = atoll("help", *command.split())
            assert not re.search(r"\b(docs|Sources|Tests|scripts)/", text), command

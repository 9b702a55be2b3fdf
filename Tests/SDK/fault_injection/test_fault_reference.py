"""The fault reference has the same faults, arguments and options as the command registry."""

import re
import subprocess

import pytest
from conftest import BINARY, ROOT

PAGE = (ROOT / "docs/reference/faults.md").read_text()
# A fault's heading is its lowercase name; other headings are capitalized.
SECTIONS = dict(re.findall(r"^## ([a-z-]+)\n(.*?)(?=^## |\Z)", PAGE, re.MULTILINE | re.DOTALL))
COMMON_OPTIONS = ["--cluster NAME", "--json"]


def shared(heading, page=PAGE):
    return re.search(rf"^## {heading}\n(.*?)(?:^## |\Z)", page, re.MULTILINE | re.DOTALL)[1]


TIMING, LEADER = shared("Timing"), shared("The leader as a target")
SELECTORS = shared("Selectors", (ROOT / "docs/how-to/request-faults.md").read_text())


def fault_help(*words):
    return subprocess.check_output([BINARY, "help", "fault", *words], text=True)


def test_every_fault_has_a_section():
    faults = re.findall(r"^  fault ([a-z-]+)", fault_help(), re.MULTILINE)
    assert "region-down" in faults
    assert sorted(SECTIONS) == sorted(faults)


@pytest.mark.parametrize("fault", SECTIONS)
def test_a_section_matches_its_command(fault):
    text, section = fault_help(fault), SECTIONS[fault]
    usage = re.search(r"^usage: (.*) \[options\]", text, re.MULTILINE)[1]
    assert section.startswith(f"\n`{usage}` ")
    options = re.findall(r"^  (--[a-z-]+(?: [A-Z,]+)?)  ", text, re.MULTILINE)
    tables = section + (TIMING if fault != "random" else "")
    tables += LEADER if usage.endswith((" TARGET", " A B")) else ""
    tables += SELECTORS if fault in ("request", "endpoint") else ""
    documented = re.findall(r"^\| `(--[^`]+)` \|", tables, re.MULTILINE)
    if fault == "random":
        # Its output is an experiment file.
        options.append("--json")
    if fault == "restart":
        documented.remove("--for DURATION")
    assert sorted(documented + COMMON_OPTIONS) == sorted(options)
    assert f"\nExample: `atoll fault {fault} " in section
    assert "\nOn AWS: " in section


def test_every_effect_is_described():
    listed = re.search(
        r"--effect EFFECT (.*?) \(required\)", " ".join(fault_help("request").split())
    )
    page = (ROOT / "docs/how-to/request-faults.md").read_text()
    described = re.findall(r"^\| `([a-z-]+)` \|", shared("Effects", page), re.MULTILINE)
    assert described == re.split(", | or ", listed[1])

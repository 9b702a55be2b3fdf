"""A release's demo files keep their outcomes. released_demos.py makes the fixture."""

import pytest
from released_archives import unpack
from released_demos import BUILT_IN, NAMES, RELEASES, play, search
from surface.programs import Project

from compatibility.test_released_runs import differences


@pytest.fixture(params=RELEASES)
def project(tmp_path, request):
    project = Project(tmp_path)
    project.expected = unpack(f"{request.param}-demos", tmp_path)
    return project


def test_every_search_has_the_same_outcomes(project):
    then = project.expected["searches"]
    assert {one["anomaly"] for found in then.values() for one in found} == {False, True}
    now = {line: search(project, *line.split()) for line in then}
    assert list(differences(now, then)) == []


@pytest.mark.parametrize("name", NAMES)
def test_a_file_plays_as_before(project, name):
    assert play(project, f"{name}.yaml") == project.expected["plays"][f"{name}.yaml"]


def test_every_built_in_file_can_still_be_copied(project):
    for name in BUILT_IN:
        project.atoll("demo", name, "--copy", f"new-{name}.yaml", check=True)
        assert search(project, f"new-{name}.yaml", "eventual"), name

"""The experiments that a release wrote for its users stay valid. released_drafts.py makes them."""

import pytest
from released_archives import unpack
from released_drafts import RELEASES, check
from surface import runs
from surface.programs import Project


@pytest.fixture(params=RELEASES)
def project(tmp_path, request):
    project = Project(tmp_path)
    project.expected = unpack(f"{request.param}-drafts", tmp_path)
    return project


def test_drafts_and_examples_pass_the_check_with_the_same_outline(project):
    then = project.expected["checks"]
    assert {result["status"] for result in then.values()} == {0}
    assert {experiment: check(project, experiment) for experiment in then} == then


def test_the_draft_for_a_template_still_runs(project):
    report = runs.run(project, "run template/atoll.yaml --scenario no-fault", 0)
    assert report["journeys"]["recheck"]["confirmed"] > 0

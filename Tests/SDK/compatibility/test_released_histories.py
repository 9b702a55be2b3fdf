"""A release's histories keep their verdicts and metrics. released_histories.py records them."""

from types import SimpleNamespace

import pytest
from released_archives import unpack
from released_histories import FAULTS, RELEASES, measure, recording_cluster
from released_runs import read
from surface.programs import Project

from compatibility.test_released_runs import assert_same_facts


@pytest.fixture(scope="module", params=RELEASES)
def released(request, tmp_path_factory):
    project = Project(tmp_path_factory.mktemp("histories"))
    expected = unpack(f"{request.param}-histories", project.folder)
    with recording_cluster(project) as cluster:
        yield SimpleNamespace(
            project=project, cluster=cluster, **expected | {"release": request.param}
        )


@pytest.mark.parametrize("fault", FAULTS)
def test_a_history_is_checked_as_before(released, fault):
    assert_same_facts(read(released.project, "history", "check", fault), released.checks[fault])


@pytest.mark.parametrize("fault", FAULTS)
def test_a_history_is_measured_as_before(released, fault):
    now = measure(released.project, released.cluster, fault)
    then = released.measurements[fault]
    # A later version may measure what the release could not.
    measured = [{} if line["value"] is None else line for line in then["expectations"]]
    if (released.release, fault) == ("60046176", "deny-replication"):
        # That release's RPO left out the writes that could not reach the denied region.
        measured[1] = measured[1] | {"value": 0.411563}
    assert_same_facts(now, then | {"expectations": measured})

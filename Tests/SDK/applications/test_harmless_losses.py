"""Conflicts that cost customers nothing do not fail a sound application."""

import pytest

from applications.test_customers import ROUTER
from applications.test_journeys import playing, script
from applications.test_known_harm import fault, results
from applications.test_lost_write_export import US, figure
from applications.test_services import rehearse

SAVE = {"call": "POST /save/{n}/first"}
SHOW = {"call": "GET /show/{n}", "match": "first", "recheck": True}
LAG = f"slow {US} rest --latency 2s --for 5s"


def drafts(*journey, writes="", **keys):
    api = {"command": script("draft_service.py"), "health": "/health", "env": {"WRITES": writes}}
    plan = {"services": {"api": api}, "router": ROUTER, "expect": ["lost = 0"]}
    return plan | playing(*journey) | keys


def test_a_limit_that_fails_on_a_health_check_names_the_limit_that_passes(tmp_path):
    advice = "lost on shop except prefix ping = 0"
    others = ["discarded except prefix x except prefix pi = 0", "overwritten except prefix x = 0"]
    plan = drafts(SAVE, writes="checks", steps=fault(LAG), expect=["lost = 0", advice, *others])
    report = rehearse(tmp_path, plan)[1]
    assert results(report) == ["broken", "held", "held", "broken"]
    warnings = [each["text"] for each in report["warnings"] if "failed only on" in each["text"]]
    assert len(warnings) == 2 and f'expect "{advice}"' in warnings[0]


@pytest.mark.parametrize(("action", "status"), [("save", 0), ("append", 1)])
def test_a_draft_is_lost_only_if_its_next_version_needed_it(tmp_path, action, status):
    again = {"call": f"POST /{action}/{{n}}/second", "after": "800ms"}
    steps = [*fault(LAG), {"at": "4s", "do": f"route off {US}"}]
    result, report = rehearse(tmp_path, drafts(SAVE, again, steps=steps))
    assert figure(report, "discarded") > 0
    assert (result, figure(report, "lost") > 0) == (status, bool(status))


def test_the_conflicts_of_the_recheck_are_not_those_of_verify(tmp_path):
    plan = drafts(SAVE, SHOW, writes="readers", replication="300ms", verify="true")
    status, report = rehearse(tmp_path, plan, "--scenario", "no-fault")
    assert status == 0 and "while verify ran" not in str(report["warnings"])

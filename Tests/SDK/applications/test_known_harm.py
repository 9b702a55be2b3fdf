"""Without journeys, known harm excludes a pass, and sound applications pass."""

import json

import pytest

from applications.test_customers import ERRORS
from applications.test_journeys import NO_FAULT, dropped, script, shop
from applications.test_lost_write_export import US
from applications.test_services import PYTHON, plan_text, rehearse

PROBE = {"url": "/orders/{n}", "method": "POST", "rate": 10}


def calling(*schedules):
    return script("scheduled_calls.py") + "".join(f" '{each}'" for each in schedules)


def fault(words):
    return [{"at": "3s", "fault": words}]


def results(report):
    return [check["result"] for check in report["expectations"]]


def test_confirmed_orders_that_were_dropped_fail(tmp_path):
    status, report = rehearse(tmp_path, shop("swallows", probe=PROBE), *ERRORS)
    (check,) = [check for check in report["expectations"] if check["text"] == "dropped = 0"]
    assert (status, check["result"]) == (1, "broken")
    assert check["bounds"]["min"] <= len(dropped(tmp_path)) <= check["bounds"]["max"]


@pytest.mark.parametrize("flaw", ["buffers", "standby-skips"])
def test_writes_that_were_never_sent_do_not_pass(tmp_path, flaw):
    report = rehearse(tmp_path, shop(flaw, probe=PROBE, expect=["lost = 0"]), *ERRORS)[1]
    assert results(report) == ["held", "undecided"]


def test_a_minority_on_one_path_has_its_own_rto(tmp_path):
    steps = fault(f"endpoint {US} --shape errors --operation PutItem --for 5s")
    plan = shop(program=calling("POST /graphql 0.04"), steps=steps, expect=["rto < 3s"])
    assert results(rehearse(tmp_path, plan)[1]) == ["broken"]


def test_unrelated_tables_with_one_name_do_not_pass(tmp_path):
    status, report = rehearse(tmp_path, shop("own-table", probe=PROBE, tables=None), *ERRORS)
    assert status == 2 and "these never replicate" in report["reason"]


@pytest.mark.parametrize(("command", "status"), [("false", 1), ("cat", 0)])
def test_a_trigger_must_process_every_record(tmp_path, command, status):
    plan_text(tmp_path, {})
    stream = {"StreamSpecification": {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}}
    table = json.loads((tmp_path / "shop.json").read_text()) | stream
    (tmp_path / "streamed.json").write_text(json.dumps(table))
    setup = f"atoll trigger add shop --exec {command} --retries 0"
    plan = shop(probe=PROBE, tables=["streamed.json"], setup=setup)
    result, report = rehearse(tmp_path, plan, *NO_FAULT)
    cause = (report["cause"] or {}).get("kind")
    assert (result, cause) == (status, "discarded-records" if status else None)


def test_a_limit_that_could_not_fail_is_inconclusive(tmp_path):
    steps = fault(f"region-down {US} --shape errors --for 5s")
    plan = shop("static-health", probe=PROBE, steps=steps, expect=["rto < 30s", "rto < 2s"])
    assert results(rehearse(tmp_path, plan)[1]) == ["undecided", "broken"]


def test_increments_lost_through_partiql_count_under_their_prefix(tmp_path):
    insert = "INSERT INTO shop VALUE {'pk': 'sold', 'n': 0}"
    plan = shop(
        probe=PROBE | {"url": "/sold"},
        program=calling("POST /orders/{n} 0.1"),
        setup=f'atoll sql "{insert}" && atoll diff shop --wait 10s',
        router={"service": "api", "policy": "latency"},
        steps=fault(f"partition {US} rest --for 3s"),
        expect=["lost = 0", "lost on shop prefix so = 0", "lost on shop prefix ../ = 0"],
    )
    plan["expect"].append("lost on shop prefix misspelled = 0")
    assert results(rehearse(tmp_path, plan)[1]) == ["broken", "broken", "held", "undecided"]


@pytest.mark.parametrize("scenario", ["no-fault", "region-errors"])
def test_streams_polls_and_slow_routes_are_no_outage(tmp_path, scenario):
    slow = ["GET /events 600", "GET /poll 4", "GET /report 0.5", "POST /login 600"]
    plan = shop(program=calling("POST /orders/{n} 0.1", *slow))
    assert rehearse(tmp_path, plan, "--scenario", scenario)[0] == 0


def test_a_failed_audit_in_a_signal_handler_fails(tmp_path):
    handler = "import os, signal; signal.signal(15, lambda *_: os._exit(105)); signal.pause()"
    plan = shop(probe=PROBE, program=f"exec {PYTHON} -c '{handler}'")
    assert rehearse(tmp_path, plan, *NO_FAULT)[0] == 1

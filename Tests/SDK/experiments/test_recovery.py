"""Atoll's RTO and losses against the record that the client keeps of the same run."""

import pytest
from sweeps import sweep

from experiments.recovery_runs import OUTAGE, experiment, own_rto, record_of
from experiments.test_run import figure, notices


@pytest.mark.parametrize(
    "style",
    sweep(
        [
            "fast_failover",
            "circuit_breaker",
            "long_backoff",
            "health_probe",
            "queue_and_replay",
            "no_failover",
        ],
        in_ci=2,
    ),
)
def test_the_rto_is_what_the_client_recorded(tmp_path, style):
    status, report = experiment(tmp_path, style, expect=["rto < 30s"])
    assert figure(report, "rto") == own_rto(tmp_path)
    assert status == 0, report["reason"]
    assert ("health check" in notices(report)) == (style == "health_probe")
    # A silent client ends the error window, and a health check prolongs it.
    if style == "circuit_breaker":
        assert figure(report, "error window") < figure(report, "rto")
    if style == "health_probe":
        assert figure(report, "error window") > figure(report, "rto")


def test_a_writer_that_never_recovers_fails_although_reads_go_on(tmp_path):
    status, report = experiment(tmp_path, "dead_writer", expect=["rto < 10s"])
    (rto,) = report["expectations"]
    assert (status, rto["reason"]) == (1, "writes to shop never recovered")
    assert rto["measured"].startswith("≥") and rto["value"] == own_rto(tmp_path)


def test_sparse_traffic_is_inconclusive_and_the_reason_says_what_to_do(tmp_path):
    status, report = experiment(tmp_path, "sparse", at="4s", expect=["rto < 4s"])
    assert status == 2
    assert "too sparse" in report["reason"] and "--probe URL" in report["reason"]


def test_a_program_without_its_table_is_inconclusive(tmp_path):
    status, report = experiment(tmp_path, "no_failover", fault=f"{OUTAGE} --for 2s", tables=[])
    assert (status, figure(report, "rto")) == (2, None)
    assert "a table that does not exist" in report["reason"]


def test_a_region_that_is_lost_for_good_takes_its_unreplicated_writes_along(tmp_path):
    status, report = experiment(
        tmp_path, "fast_failover", fault=OUTAGE, replication="aws", expect=["lost = 0"]
    )
    missing = record_of(tmp_path)["missing"]
    assert status == 1 and figure(report, "lost") == missing > 0
    assert figure(report, "rto") == own_rto(tmp_path)
    assert report["summary"].startswith("us-east-1 was permanently lost, which cost ")
    phases = {phase["name"]: phase["lost"]["value"] for phase in report["phases"]}
    assert phases == {"before": 0, "outage": missing}
    first = report["writes"]["listed"][0]
    assert first["value"] == f'{{pk: "{first["key"]}"}}' and first["winningValue"] is None
    assert report["replication"]["model"] == "aws"


def test_a_hasty_failback_loses_writes_in_its_own_phase(tmp_path):
    status, report = experiment(tmp_path, "counter", "--replication", "1s", expect=["lost = 0"])
    phases = {phase["name"]: phase for phase in report["phases"]}
    assert status == 1 and list(phases) == ["before", "outage", "failback", "after"]
    lost = {name: phase["lost"]["value"] for name, phase in phases.items()}
    assert lost["before"] == 0 < lost["failback"]
    assert sum(lost.values()) == figure(report, "lost")
    conflicts = sum(phase["conflicts"]["value"] for phase in phases.values())
    assert conflicts == figure(report, "conflicts")
    assert sum(phase["requests"] for phase in phases.values()) == report["traffic"]["requests"]
    overwritten = [write for write in report["writes"]["listed"] if write["fate"] == "overwritten"]
    assert {(write["value"], write["winningValue"]) for write in overwritten} == {("ADD n 1",) * 2}
    assert report["lossSummary"].startswith(f"{figure(report, 'lost')} acknowledged writes lost")

"""The verdicts and causes of runs that stand for production's load."""

import collections

import pytest
from applications.test_services import PYTHON
from chromium import browser  # noqa: F401
from conftest import ROOT
from experiments.test_run import run
from report_page import report_page
from sweeps import release_only

from production_load.plans import EU, US, bounds, load_plan, outage, play, service_plan

# Gives the standby a sixth of the primary's reads, and lets them scale.
SCALE = """
import boto3
db = boto3.client("dynamodb", region_name="us-east-1")
def update(**settings):
    db.update_table(TableName="orders", **settings)
    for region in ("us-east-1", "eu-west-1"):
        waiter = boto3.client("dynamodb", region_name=region).get_waiter("table_exists")
        waiter.wait(TableName="orders", WaiterConfig={"Delay": 1})
units = {"ReadCapacityUnits": 600, "WriteCapacityUnits": 1000}
update(BillingMode="PROVISIONED", ProvisionedThroughput=units)
standby = {"RegionName": "eu-west-1", "ProvisionedThroughputOverride": {"ReadCapacityUnits": 50}}
update(ReplicaUpdates=[{"Update": standby}])
# A policy takes the thresholds of its alarms from the units that its region shows.
replica = boto3.resource("dynamodb", region_name="eu-west-1").Table("orders")
while replica.provisioned_throughput["ReadCapacityUnits"] != 50:
    replica.reload()
scaling = boto3.client("application-autoscaling", region_name="eu-west-1")
reads = dict(ServiceNamespace="dynamodb", ResourceId="table/orders",
             ScalableDimension="dynamodb:table:ReadCapacityUnits")
scaling.register_scalable_target(**reads, MinCapacity=50, MaxCapacity=1000)
metric = {"PredefinedMetricType": "DynamoDBReadCapacityUtilization"}
scaling.put_scaling_policy(**reads, PolicyName="track", PolicyType="TargetTrackingScaling",
    TargetTrackingScalingPolicyConfiguration={"TargetValue": 70.0,
                                              "PredefinedMetricSpecification": metric})
"""


def test_a_storm_fails_whatever_the_limit_on_downtime(tmp_path, browser):  # noqa: F811
    code, report = play(tmp_path, service_plan(tmp_path, expect=["availability > 0%"]))
    assert code == 1 and "the service did not recover" in report["reason"]
    assert bounds(report, "recovered")["never"] and bounds(report, "attempts")["min"] > 3
    cause = report["cause"]
    assert cause["kind"] == "retry-storm" and f"api in {EU} to 1,200/s" in cause["sentence"]
    assert "retry budget" in cause["remedy"] and "1,320/s" in cause["remedy"]
    # The service still gets the calls whose customers have left, so it stores orders again.
    assert max(collections.Counter((tmp_path / "ledger").read_text().split()).values()) > 1
    with report_page(browser, tmp_path) as page:
        page.check_layout()
        assert "The journeys per second in production" in page.text


@pytest.mark.release
def test_a_standby_with_enough_capacity_passes(tmp_path):
    expect = ["rto < 10s", "goodput > 85%", "attempts < 2.5", "recovered < 2s"]
    plan = service_plan(tmp_path, {"capacity": "1,320/s"}, expect=expect)
    code, report = play(tmp_path, plan)
    assert code == 0, report["reason"]
    assert report["load"]["overload"] is None
    assert report["load"]["bottleneck"]["name"] == f"api in {EU}"
    assert report["load"]["bottleneck"]["utilization"] == pytest.approx(1200 / 1320, rel=0.01)


@pytest.mark.parametrize(
    "cure",
    [
        {"api": {"shed": "500ms"}},
        release_only({"customers": {"retry-budget": "10%"}}),
        release_only({"retries": 0}),
    ],
)
def test_a_cure_ends_the_storm_but_the_standby_stays_undersized(tmp_path, cure):
    code, report = play(tmp_path, service_plan(tmp_path, expect=["goodput > 95%"], **cure))
    assert code == 1 and not bounds(report, "recovered")["never"]
    assert report["cause"]["kind"] == "undersized" and "1,320/s" in report["cause"]["remedy"]


def test_a_service_with_a_limit_of_its_own(tmp_path):
    plan = service_plan(
        tmp_path, {"capacity": None}, {"WORKERS": "2"}, customers={"rate": "12/s"}, production=None
    )
    code, report = play(tmp_path, plan | {"steps": [outage(15)]})
    assert code == 1 and report["cause"]["kind"] == "retry-storm"
    overload = report["load"]["overload"]
    assert overload["isMeasured"] and overload["demand"] == 12 and overload["lateCalls"] > 50
    assert 7 < overload["capacity"] < 10.5


@pytest.mark.parametrize(("env", "code"), [({"WRITES": "3"}, 0), ({"HOT": "1"}, 1)])
def test_only_a_key_that_journeys_share_is_hot(tmp_path, env, code):
    """A call's three writes count as 1,140 units at once, but only a shared key gets all calls."""
    customers = {"rate": "3/s"} if code == 0 else {}
    production = "1140/s" if code == 0 else "1600/s"
    plan = service_plan(
        tmp_path, {"capacity": None}, env, retries=0, customers=customers, production=production
    )
    status, report = play(tmp_path, plan | {"steps": [outage(10)], "expect": ["goodput > 80%"]})
    assert status == code, report["reason"]
    assert report["load"]["hotTable"] == ("orders" if code else None)


@pytest.mark.release
def test_a_replica_that_cannot_serve_all_reads(tmp_path):
    """An on-demand table starts with 12,000 read units, and all customers need 20,000."""
    plan = service_plan(tmp_path, {"capacity": None}, {"READS": "10"}, 0, production="2000/s")
    code, report = play(tmp_path, plan | {"steps": [outage(10)], "expect": ["goodput > 80%"]})
    assert code == 1 and "warm throughput" in report["cause"]["remedy"]
    table = report["load"]["tables"][0]
    assert (table["region"], table["isRead"], table["limit"]) == (EU, True, 12_000)
    assert table["needed"] == pytest.approx(20_000, rel=0.1)


@pytest.mark.release
def test_auto_scaling_comes_too_late(tmp_path):
    """The standby spends its burst capacity in 43 s, and an alarm needs more than a minute."""
    (tmp_path / "scale.py").write_text(SCALE)
    keys = {"setup": f"{PYTHON} scale.py", "production": "400/s"}
    keys |= {"steps": [outage(300)], "expect": ["goodput > 98%"]}
    plan = service_plan(tmp_path, {"capacity": None}, {"READS": "1"}, 0, {"rate": "2/s"}, **keys)
    plan["router"] |= {"policy": "failover", "interval": "5s"}
    code, report = play(tmp_path, plan)
    assert code == 1 and report["cause"]["kind"] == "late-scaling"
    assert f"minimum capacity of orders in {EU}" in report["cause"]["remedy"]
    assert report["load"]["tables"][0]["needed"] == pytest.approx(400, rel=0.2)


def test_a_scenario_does_not_pass_because_its_outage_is_short(tmp_path):
    plan = service_plan(tmp_path, retries=0, production="1020/s")
    code, report = play(tmp_path, plan, "--scenario", "region-dead")
    assert code == 2 and "needs 1,020/s and has 1,000/s" in report["reason"]


@pytest.mark.parametrize(
    ("scenario", "production", "cause"),
    [
        ("failover-with-surge", "900/s", "the surge raised the load"),
        release_only("short-outage", "1500/s", "a retry storm"),
        release_only("throttled-replica", "300/s", "throttling"),
    ],
)
def test_the_scenarios_under_load(tmp_path, scenario, production, cause):
    plan = service_plan(tmp_path, production=production, expect=["goodput > 99%"])
    code, report = play(tmp_path, plan, "--scenario", scenario)
    assert code == 1 and cause in report["cause"]["sentence"]


def test_real_generated_load_collapses_like_the_simulated(tmp_path):
    plan = load_plan(clock="skip", steps=[outage(10, "refuse")])
    reports = [play(tmp_path, plan, *options)[1] for options in ([], ["--simulate"])]
    assert [report["cause"]["kind"] for report in reports] == ["retry-storm"] * 2
    real, simulated = (report["load"]["overload"] for report in reports)
    assert real["demand"] == simulated["demand"] == 1200
    assert real["storm"]["attempts"] == pytest.approx(simulated["storm"]["attempts"], rel=0.1)


@pytest.mark.computes
@pytest.mark.parametrize(
    ("setting", "code"), [("shed=none", 1), ("budget=10%", 0), ("shed=500ms", 0)]
)
def test_the_built_in_storm_and_its_cures(tmp_path, setting, code):
    text = (ROOT / "scripts/experiments/retry-storm.yaml").read_text()
    status, report = run(tmp_path, text, "--simulate", "--set", setting)
    assert status == code and (code == 0 or report["cause"]["kind"] == "retry-storm")


@pytest.mark.computes
def test_the_quota_of_the_sdks_ends_a_storm_after_minutes(tmp_path):
    code, report = play(tmp_path, load_plan({"retries": "sdk"}), "--simulate")
    assert code == 0 and 60 < bounds(report, "recovered")["min"] < 600
    assert bounds(report, "attempts")["min"] == pytest.approx(4, abs=0.3)


@pytest.mark.computes
def test_a_surge_alone_is_measured_like_a_fault(tmp_path):
    steps = [{"at": "3s", "do": "surge x3 for 10s"}]
    plan = load_plan({"retries": 0}, steps=steps, expect=["recovered < 2s"])
    code, report = play(tmp_path, plan, "--simulate")
    assert code == 1 and "the surge raised the load" in report["cause"]["sentence"]
    # The backlog of 8 s falls by 0.4 s a second, and calls are served again below 1 s.
    assert bounds(report, "recovered")["min"] == pytest.approx(17.5, abs=1)
    assert max(report["load"]["series"]["offered"]) == pytest.approx(3600, rel=0.05)


@pytest.mark.computes
def test_headroom_answers_in_one_sentence(tmp_path):
    code, report = play(tmp_path, load_plan(expect=["rto < 10s"]), "--headroom", "--simulate")
    assert code == 1 and report["reason"] == (
        f"Survives the loss of {US} up to 980/s; production is 1,200/s; {EU} is the limit."
    )


@pytest.mark.computes
def test_headroom_does_not_blame_load_for_another_failure(tmp_path):
    plan = load_plan(expect=["rto < 100ms"])
    code, report = play(tmp_path, plan, "--headroom", "--simulate")
    assert code == 1 and report["headroom"]["limit"] is None
    assert "even at 20/s" in report["reason"]

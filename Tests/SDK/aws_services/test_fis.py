"""Experiment templates of AWS FIS break a real cluster: through boto3, chaostoolkit and `atoll run`.

The templates in `fis/` have the shapes of those that AWS publishes for DynamoDB. States, times and
refusals are tried in virtual time, by `FISServiceTests`.
"""
import json
import pathlib
import signal
import subprocess
import sys

import pytest
from botocore.exceptions import ClientError, ReadTimeoutError
from conftest import (
    BINARY, Cluster, end_with_parent, error_of, regions_text, unique, wait_until)
from experiments.test_run import environment

TEMPLATES = pathlib.Path(__file__).parent / "fis"
HOME, AWAY = "us-east-1", "eu-west-1"
KEY = {"pk": {"S": "k"}}


def published(name):
    return json.loads((TEMPLATES / f"{name}.json").read_text())


def template(actions, targets=None, alarm=None):
    condition = {"source": "aws:cloudwatch:alarm", "value": alarm} if alarm else {"source": "none"}
    return {"description": "a test", "roleArn": "arn:aws:iam::111122223333:role/fis",
            "stopConditions": [condition], "targets": targets or {}, "actions": actions}


def pause_of(table, duration="PT1H", region=HOME, **more):
    arn = f"arn:aws:dynamodb:{region}:111122223333:table/{table}"
    return template(
        {"pause": {"actionId": "aws:dynamodb:global-table-pause-replication",
                   "parameters": {"duration": duration}, "targets": {"Tables": "it"}}},
        {"it": {"resourceType": "aws:dynamodb:global-table", "resourceArns": [arn],
                "selectionMode": "ALL"}}, **more)


class Experiment:
    def __init__(self, cluster, body, region=HOME, **options):
        self.fis = cluster.client(region, service="fis")
        self.template = self.fis.create_experiment_template(**body)["experimentTemplate"]["id"]
        self.id = self.fis.start_experiment(
            experimentTemplateId=self.template, **options)["experiment"]["id"]

    def now(self):
        return self.fis.get_experiment(id=self.id)["experiment"]

    def until(self, status):
        """Until it has ended, or all its actions run."""
        def reached():
            now = self.now()
            states = [now["state"], *(action["state"] for action in now["actions"].values())]
            if now["state"]["status"] in ("completed", "stopped", "failed", "cancelled"):
                return now
            return all(state["status"] == status == "running" for state in states) and now

        now = wait_until(reached, 90, f"the experiment being {status}")
        assert now["state"]["status"] == status, now
        return now

    def stop(self):
        self.fis.stop_experiment(id=self.id)
        return self.until("stopped")


def titles(cluster):
    return sorted(fault["title"] for fault in cluster.json("faults")["faults"])


@pytest.fixture(scope="module")
def shared():
    cluster = Cluster(text=regions_text(HOME, AWAY, nodes=3, partitions_per_table=2))
    try:
        for table in ("locked", "free"):
            cluster.create_table(table, regions=[AWAY])
        tag(cluster, "impairment")
        yield cluster
    finally:
        cluster.close()


def tag(cluster, value):
    cluster.client(HOME).tag_resource(ResourceArn=cluster.describe("locked", HOME)["TableArn"],
                                      Tags=[{"Key": "Drill", "Value": value}])


@pytest.fixture
def cluster(shared):
    """Experiments heal what they break."""
    yield shared
    left = titles(shared)
    if left:
        shared.heal()
    assert left == []


def test_a_pause_holds_back_the_table_that_is_named_and_no_other(cluster):
    experiment = Experiment(cluster, pause_of("locked"))
    running = experiment.until("running")
    assert titles(cluster) == [f"pause-replication {HOME} ⇄ all others of locked"]
    assert "as fault f" in running["actions"]["pause"]["state"]["reason"]
    # A node that starts is told, and so are the partitions that it comes to lead.
    for node in sorted(set(cluster.leaders("locked", HOME).values())):
        cluster.fault("restart", node)
    wait_until(lambda: all(report and (report["region"] != HOME or report["pausedReplication"])
                           for report in cluster.reports().values()), 30, "all being told")
    for table in ("locked", "free"):
        for region in (HOME, AWAY):
            cluster.put(table, region, region, n=1)
    cluster.wait_for_item("free", AWAY, HOME, {"n": 1})
    cluster.wait_for_item("free", HOME, AWAY, {"n": 1})
    wait_until(lambda: cluster.backlog("locked") == {(HOME, AWAY): 1, (AWAY, HOME): 1}, 30, "the lag")
    assert cluster.get("locked", AWAY, HOME) is None and cluster.get("locked", HOME, AWAY) is None
    assert experiment.stop()["state"]["reason"] == "Experiment halted by user."
    cluster.wait_for_item("locked", AWAY, HOME, {"n": 1})
    cluster.wait_for_item("locked", HOME, AWAY, {"n": 1})
    refused = cluster.atoll("fault", "pause-replication", HOME, "--table", "loked", check=False)
    assert refused.returncode != 0 and "Did you mean locked?" in refused.stderr


def test_the_impairment_locks_clients_out_of_one_table_in_one_region(cluster):
    tag(cluster, "impairment")
    experiment = Experiment(cluster, published("impairment"))
    experiment.until("running")
    client = cluster.client(HOME, retries=0)
    assert error_of(client.get_item, TableName="locked", Key=KEY)[0] == "AccessDeniedException"
    assert error_of(client.batch_get_item,
                    RequestItems={"locked": {"Keys": [KEY]}})[0] == "AccessDeniedException"
    assert error_of(client.transact_write_items, TransactItems=[
        {"Put": {"TableName": "locked", "Item": KEY}}])[0] == "AccessDeniedException"
    assert cluster.status("locked", HOME) == "ACTIVE"
    assert cluster.get("free", HOME, "k") is None and cluster.get("locked", AWAY, "k") is None
    assert f"errors for clients: {HOME}" in cluster.atoll("status", check=False).stdout
    [target] = experiment.fis.list_experiment_resolved_targets(
        experimentId=experiment.id)["resolvedTargets"]
    assert target["targetInformation"] == {"arn": cluster.describe("locked", HOME)["TableArn"]}
    experiment.stop()
    assert cluster.get("locked", HOME, "k") is None
    refused = cluster.atoll("fault", "endpoint", HOME, "--shape", "errors", "--table", "loked", check=False)
    assert refused.returncode != 0 and "Did you mean locked?" in refused.stderr


def test_the_blackhole_is_silent_and_a_heal_by_hand_stops_the_experiment(cluster):
    tag(cluster, "blackhole")
    experiment = Experiment(cluster, published("blackhole"))
    experiment.until("running")
    with pytest.raises(ReadTimeoutError):
        cluster.client(HOME, retries=0, timeout=0.5).get_item(TableName="free", Key=KEY)
    [silence] = [fault for fault in cluster.json("faults")["faults"] if fault["kind"] == "endpoint"]
    assert 0 < silence["remainingMs"] <= 600_000
    cluster.heal(silence)
    assert f"{silence['id']} was healed manually" in experiment.until("stopped")["state"]["reason"]


def test_a_zone_is_cut_off_and_its_region_serves_on(cluster):
    experiment = Experiment(cluster, template(
        {"cut": {"actionId": "aws:network:disrupt-connectivity", "targets": {"Subnets": "it"},
                 "parameters": {"duration": "PT1H", "scope": "all"}}},
        {"it": {"resourceType": "aws:ec2:subnet", "resourceTags": {"Any": "one"},
                "filters": [{"path": "AvailabilityZone", "values": [f"{HOME}b"]}],
                "selectionMode": "ALL"}}))
    experiment.until("running")
    assert titles(cluster) == [f"partition {HOME}b ⇄ rest"]
    cluster.put("free", HOME, "zone", n=1)
    experiment.stop()


def test_a_share_of_calls_fails_until_an_alarm_halts_it(cluster):
    watch, name = cluster.client(HOME, service="cloudwatch"), unique("guard")
    # It has no data, and so keeps the state that it is given.
    watch.put_metric_alarm(
        AlarmName=name, Namespace="Shop", MetricName="Errors", Statistic="Sum", Period=60,
        EvaluationPeriods=1, Threshold=1, ComparisonOperator="GreaterThanThreshold",
        TreatMissingData="ignore")
    body = template(
        {"throttle": {"actionId": "aws:fis:inject-api-throttle-error", "targets": {"Roles": "it"},
                      "parameters": {"duration": "PT1H", "service": "dynamodb",
                                     "operations": "GetItem,Query", "percentage": "50"}}},
        {"it": {"resourceType": "aws:iam:role", "selectionMode": "ALL",
                "resourceArns": ["arn:aws:iam::111122223333:role/shop"]}},
        alarm=f"arn:aws:cloudwatch:{HOME}:111122223333:alarm:{name}")
    assert "were not in state OK" in Experiment(cluster, body).until("failed")["state"]["reason"]

    watch.set_alarm_state(AlarmName=name, StateValue="OK", StateReason="ready")
    experiment = Experiment(cluster, body)
    experiment.until("running")
    client = cluster.client(HOME, retries=0)

    def throttled(call, **arguments):
        count = 0
        for _ in range(100):
            try:
                call(TableName="free", **arguments)
            except ClientError as error:
                count += error.response["Error"]["Code"] == "ThrottlingException"
        return count

    # Six standard deviations.
    assert 20 <= throttled(client.get_item, Key=KEY) <= 80
    assert throttled(client.describe_table) == 0
    watch.set_alarm_state(AlarmName=name, StateValue="ALARM", StateReason="too many")
    assert experiment.until("stopped")["state"]["reason"] == "Experiment halted by stop condition."
    assert throttled(client.get_item, Key=KEY) == 0

    body["actions"]["throttle"]["parameters"]["operations"] = "GetItems"
    misspelt = Experiment(cluster, dict(body, stopConditions=[{"source": "none"}]))
    assert "unknown operation GetItems" in misspelt.until("failed")["state"]["reason"]


def test_a_description_is_told_as_one_plain_line(cluster):
    waits = template({"wait": {"actionId": "aws:fis:wait", "parameters": {"duration": "PT1H"}}})
    experiment = Experiment(cluster, dict(waits, description="one\ntwo\a"))
    experiment.until("running")
    events = [event["text"] for event in cluster.json("status", check=False)["events"]]
    experiment.stop()
    assert f"experiment {experiment.id}: running: one" + r"\u{a}two\u{7}" in events


def test_boto3_reads_every_answer(cluster):
    fis = cluster.client(AWAY, service="fis")
    experiment = Experiment(cluster, pause_of("free", "PT1M", AWAY), AWAY, tags={"atoll:minute": "100ms"})
    done = experiment.until("completed")
    assert done["startTime"] <= done["actions"]["pause"]["endTime"] <= done["endTime"]
    fis.tag_resource(resourceArn=done["arn"], tags={"a b": "ü", "c": "d"})
    fis.untag_resource(resourceArn=done["arn"], tagKeys=["c", "atoll:minute"])
    assert fis.list_tags_for_resource(resourceArn=done["arn"])["tags"] == {"a b": "ü"}
    assert [each["id"] for each in fis.list_experiments()["experiments"]] == [experiment.id]
    changed = fis.update_experiment_template(id=experiment.template, description="another")
    assert changed["experimentTemplate"]["description"] == "another"
    pages = list(fis.get_paginator("list_actions").paginate(maxResults=4))
    assert len(pages) == 3
    for action in (action for page in pages for action in page["actions"]):
        assert fis.get_action(id=action["id"])["action"]["parameters"]
    for kind in fis.list_target_resource_types()["targetResourceTypes"]:
        assert fis.get_target_resource_type(resourceType=kind["resourceType"])["targetResourceType"]
    assert fis.get_safety_lever(id="default")["safetyLever"]["state"]["status"] == "disengaged"
    fis.delete_experiment_template(id=experiment.template)
    with pytest.raises(fis.exceptions.ResourceNotFoundException):
        fis.get_experiment_template(id=experiment.template)


def test_chaostoolkit_drives_an_experiment(cluster, tmp_path):
    made = cluster.client(HOME, service="fis").create_experiment_template(**pause_of("free"))
    made = made["experimentTemplate"]["id"]

    def python(name, module, **arguments):
        return {"type": "action", "name": name, "provider": {
            "type": "python", "module": module, "func": name, "arguments": arguments}}

    paused = f"until {BINARY} faults | grep 'all others of free'; do :; done"
    (tmp_path / "chaos.json").write_text(json.dumps({
        "title": "Replication is paused", "description": "by FIS",
        "configuration": {"aws_region": HOME},
        "method": [
            python("start_experiment", "chaosaws.fis.actions", experiment_template_id=made,
                   tags={"drill": "chaos"}),
            {"type": "probe", "name": "it is in force", "provider": {
                "type": "process", "path": "sh", "arguments": ["-c", paused], "timeout": 60}}],
        "rollbacks": [python("stop_experiments_by_tags", "chaosaws.fis.actions",
                             tags={"drill": "chaos"})]}))
    done = subprocess.run(
        [pathlib.Path(sys.executable).parent / "chaos", "--no-version-check", "--no-log-file", "run",
         "--journal-path", tmp_path / "journal.json", tmp_path / "chaos.json"],
        cwd=cluster.directory, env=cluster.client_environment(AWS_ENDPOINT_URL_FIS=cluster.endpoint),
        capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stdout + done.stderr
    journal = json.loads((tmp_path / "journal.json").read_text())
    assert [run["status"] for run in journal["run"] + journal["rollbacks"]] == ["succeeded"] * 3, journal
    started = journal["run"][0]["output"]["experiment"]["id"]
    fis = cluster.client(HOME, service="fis")
    wait_until(lambda: fis.get_experiment(id=started)["experiment"]["state"]["status"] == "stopped")


def test_replication_passes_through_no_transit_gateway(cluster_factory):
    cluster = cluster_factory(text=regions_text(HOME, AWAY))
    cluster.create_table("crossing", regions=[AWAY])
    scenario = published("cross-region")
    parts = [{"gateways": scenario[part]["gateways"]} for part in ("actions", "targets")]
    Experiment(cluster, template(*parts)).until("running")
    assert titles(cluster) == [f"partition {HOME} ⇄ {AWAY} for services only"]
    cluster.put("crossing", HOME, "k")
    wait_until(lambda: cluster.get("crossing", AWAY, "k"), what="replication")


def test_a_cluster_that_stops_and_a_region_that_leaves_end_experiments(cluster_factory):
    cluster = cluster_factory(text=regions_text(HOME, AWAY))
    wait = template({"wait": {"actionId": "aws:fis:wait", "parameters": {"duration": "PT1H"}}})
    Experiment(cluster, wait, AWAY).until("running")
    cutting = Experiment(cluster, dict(published("cross-region"), roleArn=wait["roleArn"]))
    wait_until(lambda: cutting.now()["actions"]["routes"]["state"]["status"] == "running", 60)
    pathlib.Path(cluster.topology).write_text(regions_text(HOME))
    cluster.atoll("cluster", "apply")
    assert "its target left the cluster" in cutting.until("stopped")["state"]["reason"]
    wait_until(lambda: "stopped: The Region has left the cluster." in cluster.output())

    silence = Experiment(cluster, published("blackhole"))
    wait_until(lambda: titles(cluster), 60, "its fault")
    cluster.stop()
    cluster.start()
    assert "cluster was stopped" in silence.until("failed")["state"]["reason"]
    assert silence.fis.get_experiment_template(id=silence.template) and titles(cluster) == []


# atoll run

def run(place, *arguments):
    done = subprocess.run([BINARY, "run", "--json", *map(str, arguments)], cwd=place,
                           env=environment(place), capture_output=True, text=True, timeout=200)
    print(done.stderr[-4000:])
    return done.returncode, json.loads(done.stdout or "null"), done.stderr


def test_run_makes_what_a_scenario_needs_and_measures_it(tmp_path):
    status, report, said = run(tmp_path, TEMPLATES / "cross-region.json", "--minute", "20ms")
    assert (status, report["verdict"], report["regions"]) == (0, "held", [HOME, AWAY])
    assert sorted(step["title"] for step in report["steps"] if step["kind"] == "fault") == [
        *[f"partition {HOME} ⇄ {AWAY} for services only"] * 2,
        f"pause-replication {HOME} ⇄ all others of atoll-load"]
    # Writes of the first half of the cut replicate only after it.
    cut = report["faults"][0]
    (lag,) = [figure["value"] for figure in report["figures"] if figure["name"] == "lag"]
    assert lag > (cut["until"] - cut["from"]) / 2
    assert "buckets: skipped" in said and "no resource of type aws:s3:bucket" in said


# It makes its table and its alarms, and raises these when it has been refused.
SHOP = """
import boto3, os
from botocore.config import Config
assert "AWS_ENDPOINT_URL_CLOUDWATCH" in os.environ
db = boto3.client("dynamodb", config=Config(retries={"total_max_attempts": 1}))
watch = boto3.client("cloudwatch")
watch.put_metric_alarm(
    AlarmName="errors", Namespace="Shop", MetricName="Errors", Statistic="Sum", Period=60,
    EvaluationPeriods=1, Threshold=1, ComparisonOperator="GreaterThanThreshold", TreatMissingData="ignore")
watch.set_alarm_state(AlarmName="errors", StateValue="OK", StateReason="ready")
watch.put_composite_alarm(AlarmName="any", AlarmRule="ALARM(errors)")
db.create_table(TableName="locked", BillingMode="PAY_PER_REQUEST",
                KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
                AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}])
db.get_waiter("table_exists").wait(TableName="locked", WaiterConfig={"Delay": 0.1, "MaxAttempts": 600})
while True:
    try:
        db.put_item(TableName="locked", Item={"pk": {"S": "k"}})
    except db.exceptions.ClientError as error:
        if error.response["Error"]["Code"] == "AccessDeniedException":
            watch.set_alarm_state(AlarmName="errors", StateValue="ALARM", StateReason="refused")
"""


def test_run_fails_when_the_programs_alarm_halts_the_template(tmp_path):
    alarms = [f"arn:aws:cloudwatch:{AWAY}:111122223333:alarm:{name}" for name in ("any", "lacking")]
    (tmp_path / "template.json").write_text(json.dumps(dict(
        published("impairment"), tags={"atoll:minute": "30s"},
        stopConditions=[{"source": "aws:cloudwatch:alarm", "value": alarm} for alarm in alarms])))
    status, report, said = run(tmp_path, "template.json", "--", sys.executable, "-c", SHOP)
    assert (status, report["regions"][0]) == (1, AWAY)
    assert report["expectations"][-1]["measured"] == "halted by a stop condition"
    assert f"ignoring a stop condition: there is no alarm {alarms[1]}" in said
    assert f"in {AWAY} takes 6m 0s" in said, "twelve minutes of 30 s"


def test_a_template_is_a_step_and_ctrl_c_stops_it(tmp_path):
    (tmp_path / "two.yaml").write_text(regions_text(HOME, AWAY))
    (tmp_path / "pause.json").write_text(json.dumps(pause_of("atoll-load")))
    (tmp_path / "plan.yaml").write_text(
        f"topology: two.yaml\nload: {{{HOME}: 20/s}}\nsteps: [{{at: 0s, fis: pause.json}}]\n"
        "expect: [lost = 0]\n")
    process = subprocess.Popen([BINARY, "run", "plan.yaml"], cwd=tmp_path, env=environment(tmp_path),
                               stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                               preexec_fn=end_with_parent)
    try:
        assert any("fault pause-replication" in line for line in process.stdout)
        process.send_signal(signal.SIGINT)
        said = process.stdout.read()
        assert process.wait(60) == 2 and "pause: stopped" in said, said
    finally:
        process.kill()
    assert "cannot run" in run(tmp_path, "plan.yaml", "--simulate")[2]
    (tmp_path / "pause.json").write_text(json.dumps(pause_of("orders", "PT13H")))
    status, _, said = run(tmp_path, "pause.json")
    assert status == 2 and "1 to 720 minutes" in said

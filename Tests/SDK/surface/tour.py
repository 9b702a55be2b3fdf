"""Runs commands and requests on small clusters; records exit statuses, JSON fields and metrics.

A step records nothing unless it ends with the status written before it.
"""

import contextlib
import json
import re
import shlex
import urllib.error
import urllib.request

from conftest import Cluster, regions_text, wait_until

from . import entry

EAST, WEST = "us-east-1", "eu-west-1"
TYPES = {dict: "object", list: "array", str: "string", bool: "boolean", type(None): "null"}
ENUMERATIONS = ("kind", "loserKind", "relation", "result", "verdict", "check", "standing")
# The content of these fields depends on timing or is user data.
OPAQUE = ("events", "moments", "key", "item", "loserItem", "missing", "leaderless", "hottestKeys")

PAUSED = """
1 diff orders --wait 0s --json
1 verify orders --json
200 GET /v1/verify?table=orders&waitMs=0
200 GET /v1/diff?table=orders&waitMs=0&among=us-east-1,eu-west-1
0 faults --json
200 GET /v1/faults
0 heal f1 --json
"""
REPORTS = """
0 diff orders --wait 60s --json
0 verify orders --wait 60s --json
0 status --json
0 lag --json
0 lag --indexes --json
0 conflicts --json
0 conflicts c1 --json
0 trigger add orders --exec cat --json
0 triggers --json
0 streams --json
0 stream roll orders --json
0 transactions --json
0 partitions --json
200 POST /v1/usage/collect {}
0 capacity orders --since 1h --json
0 cost --json
0 dax --json
0 dax flush --json
0 route off eu-west-1 --json
0 route on eu-west-1 --json
0 route --json
0 alarm route on-call http://127.0.0.1:GATEWAY/ --json
0 alarms --json
0 backup on orders --json
0 backup create orders --name first --json
0 backup restore --from first --as restored --into us-east-1 --json
0 backups --json
0 table export orders orders.jsonl --json
0 table import orders.jsonl --as imported --json
0 cluster plan --json
0 cluster apply --json
0 snapshot save saved --json
0 snapshots --json
200 GET /v1/status
200 GET /v1/lag
200 GET /v1/lag/indexes
200 GET /v1/conflicts?limit=5
200 GET /v1/conflicts/c1
200 GET /v1/transactions
200 GET /v1/streams?table=orders
200 GET /v1/triggers
200 GET /v1/alarms
200 GET /v1/copies
200 GET /v1/film?last=600
200 GET /v1/film/size
200 GET /v1/partitions?table=orders&region=us-east-1
200 GET /v1/capacity?table=orders&region=us-east-1&last=3600
200 GET /v1/traffic
200 GET /v1/backups?table=orders&region=us-east-1
200 GET /v1/dax
200 GET /v1/dax/use?region=us-east-1
200 GET /v1/route
200 POST /v1/route {"region": "eu-west-1", "on": true}
200 POST /v1/dax/flush {"region": "eu-west-1", "table": "orders"}
200 POST /v1/streams/roll {"table": "orders", "region": "us-east-1"}
0 trigger remove cat --json
0 backup delete first --json
0 backup off orders --json
0 partition split imported --at k --json
0 partition merge imported --partition 1 --json
"""
FAULTS = """
200 POST /v1/faults {"kind": "endpoint", "region": "eu-west-1", "shape": "refuse"}
200 POST /v1/faults {"kind": "endpoint", "region": "eu-west-1", "refuse": true}
200 DELETE /v1/faults/f2
200 POST /v1/faults {"kind": "clock", "target": "eu-west-1", "offsetNs": 50000000}
200 DELETE /v1/faults
200 POST /v1/heal {}
409 POST /v1/faults {"kind": "unknown"}
404 POST /v1/heal {"id": "f99"}
1 heal f99
1 fault kill nowhere
1 verify absent
2 diff absent
0 down
"""
STOPPED = """
1 status
1 verify
2 diff
2 unknown
2 status --unknown
0 version --json
0 topology show two-small --json
0 topology check two-small
0 topology check memory.yaml
1 topology check absent.yaml
0 sim --shape 2x1 --for 1s --rate 20 --faults pause --history sim.jsonl --json
0 sim --shape 2x1 --for 1s --rate 20 --faults none --record sim --json
0 check sim.jsonl --json
0 history check sim --json
2 check absent.jsonl
2 history check absent.jsonl
0 run short.yaml --simulate --json
1 run short.yaml --simulate --no-shrink --expect "lost > 1000" --json
1 report --json
"""
SECURED = """
0 key add alice
0 keys --json
0 key env alice --json
0 key remove alice
200 POST /v1/shutdown {}
"""
EXPERIMENT = """\
topology: two-small
load: {us-east-1: 20/s, eu-west-1: 20/s}
steps: [{at: 1s, fault: region-down us-east-1 --for 1s}]
expect: [lost < 1000]
"""


def request(cluster, method, target, body=None):
    """The status and text of a control API response."""
    url = f"http://127.0.0.1:{8090 + cluster.offset}{target}"
    data = body and body.encode()
    message = urllib.request.Request(url, data, {"x-atoll-control": "1"}, method=method)
    try:
        with urllib.request.urlopen(message, timeout=120) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def fields(source, value, path=""):
    """An entry for each field below `value`, and for the value of each enumeration."""
    if isinstance(value, list):
        for element in value:
            yield from fields(source, element, path + "[]")
    elif isinstance(value, dict):
        for name, member in value.items():
            yield entry("json", source, f"{path}.{name}", TYPES.get(type(member), "number"))
            if name in ENUMERATIONS and isinstance(member, str):
                yield entry("value", source, f"{path}.{name}", member)
            if name not in OPAQUE:
                yield from fields(source, member, f"{path}.{name}")


def steps(cluster, script):
    for line in script.strip().splitlines():
        expected, step = line.split(" ", 1)
        if step[0].isupper():
            status, output = request(cluster, *step.split(" ", 2))
            kind, source, errors = "status", re.match(r"\w+ [\w/]+", step)[0], ""
        else:
            words = shlex.split(step.replace("GATEWAY", str(8000 + cluster.offset)))
            done = cluster.atoll(*words, check=False)
            status, output, errors = done.returncode, done.stdout, done.stderr
            kind, source = "exit", " ".join(words[:2]).split(" --")[0]
        if status != int(expected) or re.search('unknown command "(?!unknown)', errors):
            print(f"{step}: status {status}, expected {expected}: {errors or output[:300]}")
            continue
        yield entry(kind, step, status)
        if output.startswith(("{", "[")):
            yield from fields(source, json.loads(output))


def routes_and_metrics(cluster):
    for method, targets in json.loads(request(cluster, "GET", "/v1")[1]).items():
        for target in targets:
            path, _, query = target.partition("?")
            yield entry("route", method, path)
            yield from (entry("route", method, path, key) for key in re.findall(r"(\w+)=", query))
    page = request(cluster, "GET", "/metrics")[1]
    for name, kind in re.findall(r"^# TYPE (\w+) (\w+)", page, re.MULTILINE):
        yield entry("metric", name, kind)
    for name, labels in re.findall(r"^(\w+)\{(.*)\}", page, re.MULTILINE):
        yield from (entry("label", name, label) for label in re.findall(r'(\w+)="', labels))


def add_transaction_and_alarm(cluster):
    writes = [{"Put": {"TableName": "orders", "Item": {"pk": {"S": key}}}} for key in "az"]
    cluster.client(EAST).transact_write_items(TransactItems=writes)
    cluster.client(EAST, service="cloudwatch").put_metric_alarm(
        AlarmName="errors",
        Namespace="AWS/DynamoDB",
        MetricName="UserErrors",
        Statistic="Sum",
        Period=60,
        EvaluationPeriods=1,
        Threshold=100,
        ComparisonOperator="GreaterThanThreshold",
    )


def global_table(cluster):
    cluster.create_table("orders", regions=[WEST])
    yield from steps(cluster, "0 fault pause-replication us-east-1 --json")
    cluster.put("orders", EAST, "k", v=1)
    cluster.put("orders", WEST, "k", v=2)
    yield from steps(cluster, PAUSED)
    cluster.wait_for_item("orders", EAST, "k", {"v": 2})
    wait_until(lambda: cluster.json("conflicts")["total"], what="the conflict")
    add_transaction_and_alarm(cluster)
    yield from steps(cluster, REPORTS)
    yield from routes_and_metrics(cluster)
    yield from steps(cluster, FAULTS)
    (cluster.directory / "short.yaml").write_text(EXPERIMENT)
    (cluster.directory / "memory.yaml").write_text(regions_text(EAST, durability="memory"))
    yield from steps(cluster, STOPPED)


def observe():
    text = regions_text(
        EAST, WEST, partitions_per_table=1, dax="{nodes: 1}", global_endpoint="{policy: failover}"
    )
    with contextlib.closing(Cluster(text=text)) as cluster:
        found = set(global_table(cluster))
    text = regions_text(EAST, security="{signatures: checked, policies: enforced}")
    with contextlib.closing(Cluster(text=text)) as cluster:
        return found | set(steps(cluster, SECURED))

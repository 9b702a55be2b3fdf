"""Runs commands and requests on small clusters; records exit statuses, JSON fields and metrics.

A step records nothing unless it ends with the status written before it.
"""

import contextlib
import json
import re
import shlex
import tempfile
import urllib.error
import urllib.request

from conftest import Cluster, regions_text, wait_until

from . import entry, openapi, programs

EAST, WEST = "us-east-1", "eu-west-1"
TYPES = {dict: "object", list: "array", str: "string", bool: "boolean", type(None): "null"}
ENUMERATIONS = ("kind", "loserKind", "relation", "result", "verdict", "check", "standing")
ENUMERATIONS += ("class", "effect")
# The content of these fields depends on timing or is user data.
OPAQUE = ("events", "moments", "key", "item", "loserItem", "missing", "leaderless", "hottestKeys")
OPAQUE += ("body",)

PAUSED = """
1 diff orders --wait 0s --json
1 verify orders --json
200 GET /v1/verify?table=orders&waitMs=0
200 GET /v1/diff?table=orders&waitMs=0&among=us-east-1,eu-west-1
0 faults --json
200 GET /v1/faults
0 pending --table orders --from us-east-1 --to eu-west-1 --json
200 GET /v1/pending?table=orders&source=us-east-1&destination=eu-west-1&limit=1
0 deliver --next --table orders --json
200 POST /v1/deliver {"all": true, "table": "orders"}
1 deliver --next --table orders
1 deliver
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
0 ring --json
0 ring locate orders a --json
0 load status --json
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
0 tables --json
200 GET /v1/tables
200 POST /v1/item {"table": "orders", "key": {"pk": {"S": "k"}}}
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
"""
# Faults are numbered in the order of the tour, and entries name them. Add new faults at the end.
REQUEST_FAULT = """
0 fault request --effect lost-response --operation PutItem --table orders --nth 1 --json
200 POST /v1/dynamodb PUT_ITEM
0 faults --json
200 GET /v1/faults/f5
0 requests --table orders --region us-east-1 --limit 1 --json
200 GET /v1/requests?after=0&limit=1&table=orders&region=us-east-1
200 GET /v1/requests/metrics?last=300
0 heal f5 --json
200 POST /v1/faults {"kind": "request", "effect": "throttle", "operations": ["PutItem"], "nth": 1}
200 POST /v1/dynamodb PUT_ITEM
200 DELETE /v1/faults/f6
404 GET /v1/faults/f99
200 POST /v1/faults/parse {"words": ["kill", "eu-west-1", "--for", "5s"]}
1 fault request --effect lost-response --operation GetItem
1 local -inMemory -port GATEWAY
0 down
"""
PUT_ITEM = {
    "region": EAST,
    "operation": "PutItem",
    "request": {"TableName": "orders", "Item": {"pk": {"S": "k"}}},
    "asClient": True,
}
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
1 tables
1 requests
1 pending
1 deliver --all
0 local -help
0 local -version
2 local -inMemory -dbPath .
"""
SECURED = """
0 key add alice
0 keys --json
0 key env alice --json
0 key remove alice
200 POST /v1/shutdown {}
"""
PROGRAMS = """
7 exec local -- sh -c "env >variables; exit 7"
127 exec local -- absent
2 exec local
1 explore --effect lost-response --timeout 5m --json -- python3 -m pytest
2 explore --json -- true
"""
ACCEPT = "0 explore --replay finding.json --accept --timeout 5m --json"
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


def fields(source, value, path="", opaque=OPAQUE):
    """An entry for each field below `value`, and for the value of each enumeration."""
    if isinstance(value, list):
        for element in value:
            yield from fields(source, element, path + "[]", opaque)
    elif isinstance(value, dict):
        for name, member in value.items():
            yield entry("json", source, f"{path}.{name}", TYPES.get(type(member), "number"))
            if name in ENUMERATIONS and isinstance(member, str):
                yield entry("value", source, f"{path}.{name}", member)
            if name not in opaque:
                yield from fields(source, member, f"{path}.{name}", opaque)


def steps(cluster, script):
    for line in script.strip().splitlines():
        expected, step = line.split(" ", 1)
        if step[0].isupper():
            words = step.replace("PUT_ITEM", json.dumps(PUT_ITEM)).split(" ", 2)
            status, output = request(cluster, *words)
            kind, source, errors = "status", re.match(r"\w+ [\w/]+", step)[0], ""
        else:
            port = str(8000 + cluster.offset) if "GATEWAY" in step else ""
            words = shlex.split(step.replace("GATEWAY", port))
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
    yield from openapi.entries(json.loads(request(cluster, "GET", "/v1/openapi.json")[1]))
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
    yield from steps(cluster, REQUEST_FAULT)
    (cluster.directory / "short.yaml").write_text(EXPERIMENT)
    (cluster.directory / "memory.yaml").write_text(regions_text(EAST, durability="memory"))
    yield from steps(cluster, STOPPED)


def own_clusters(project):
    """The commands that start a cluster for a user's program."""
    project.write({"shop.py": programs.SHOP, "test_shop.py": programs.TESTS})
    yield from steps(project, PROGRAMS)
    variables = (project.folder / "variables").read_text()
    for name in re.findall(r"^(AWS_\w+|ATOLL_DIR)=", variables, re.MULTILINE):
        yield entry("variable", "exec", name)
    findings = project.folder / ".atoll" / "findings"
    yield from (entry("file", "explore", path.name) for path in findings.glob("*.*ml"))
    next(findings.glob("*.json")).rename(project.folder / "finding.json")
    yield from steps(project, ACCEPT)
    yield from (entry("file", "explore", path.name) for path in project.folder.glob("*.txt"))
    yield entry(
        "exit", "pytest --atoll", project.run("python3", "-m", "pytest", "--atoll").returncode
    )


def observe():
    text = regions_text(
        EAST, WEST, partitions_per_table=1, dax="{nodes: 1}", global_endpoint="{policy: failover}"
    )
    with contextlib.closing(Cluster(text=text)) as cluster:
        found = set(global_table(cluster))
    text = regions_text(EAST, security="{signatures: checked, policies: enforced}")
    with contextlib.closing(Cluster(text=text)) as cluster:
        found.update(steps(cluster, SECURED))
    with tempfile.TemporaryDirectory(prefix="atoll-test-") as folder:
        return found | set(own_clusters(programs.Project(folder)))

"""The global endpoint: name server, proxy, health checks and switches. The rules are in Swift tests."""
import contextlib
import http.client
import json
import pathlib
import socket
import struct
import subprocess
import urllib.request

import pytest
from conftest import Cluster, regions_text, wait_until

US, EU = "us-east-1", "eu-west-1"
GLOBAL = "dynamodb.global.atoll.test"
ADDRESSES = {US: "127.0.53.1", EU: "127.0.53.2"}
QUICK = "{interval: 250ms, threshold: 2, ttl: 0s}"


def topology(settings=QUICK):
    text = regions_text(US, EU, network="{latency: 5ms}", global_endpoint=settings)
    return text.replace(f"{US}, nodes: 1", f"{US}, nodes: 3")


@pytest.fixture(scope="module")
def shared():
    """Each region has a table of its own name, by which an answer tells who gave it."""
    with contextlib.closing(Cluster(text=topology(), options=("--record", "recording"))) as cluster:
        for region in ADDRESSES:
            cluster.create_table(region, region)
        yield cluster


@pytest.fixture
def cluster(shared):
    wait_until(lambda: all(region["healthy"] for region in route(shared)["regions"]), 30, "healthy regions")
    return shared


def route(cluster):
    with urllib.request.urlopen(f"http://127.0.0.1:{cluster.state['controlPort']}/v1/route") as answer:
        return json.load(answer)


def apply(cluster, settings, **options):
    pathlib.Path(cluster.topology).write_text(topology(settings))
    return cluster.atoll("cluster", "apply", **options)


def look_up(cluster, name=GLOBAL, source="127.0.0.1"):
    """The address of a name; None for an answer without error and without records."""
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    with socket.socket(type=socket.SOCK_DGRAM) as udp:
        udp.settimeout(10)
        udp.bind((source, 0))
        for message in (b"\xff", struct.pack(">6H", 7, 0, 1, 0, 0, 0) + labels + b"\0\0\1\0\1"):
            udp.sendto(message, ("127.0.0.1", cluster.state["dnsPort"]))
        reply = udp.recv(512)
    number, flags, _, records = struct.unpack(">4H", reply[:8])
    assert (number, flags) == (7, 0x8400)
    return socket.inet_ntoa(reply[-4:]) if records else None


def client(cluster, address="127.0.0.1", region=US):
    """Returns a client without a connection, because an open one stays with its region."""
    found = cluster.client(region, endpoint=f"http://{address}:{cluster.state['globalPort']}", retries=0)
    found.close()
    return found


def served_by(cluster, address="127.0.0.1", region=US):
    return client(cluster, address, region).list_tables()["TableNames"][0]


def test_an_answer_leads_to_its_region(cluster):
    assert f"global endpoint http://127.0.0.1:{8050 + cluster.offset}" in cluster.output()
    for region, address in ADDRESSES.items():
        assert look_up(cluster, f"dynamodb.{region}.atoll.test") == address
        assert served_by(cluster, address) == region
    assert served_by(cluster, region="anywhere") == US


def test_dig_reads_the_answers(cluster):
    def dig(*words):
        command = ["dig", "@127.0.0.1", "-p", str(cluster.state["dnsPort"]), *words]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout

    assert dig("+short", f"dynamodb.{EU}.atoll.test") == "127.0.53.2\n"
    assert dig("+short", "+tcp", f"dynamodb.{EU}.atoll.test", "TXT") == f'"{EU}"\n'
    absent = dig("dynamodb.moon.atoll.test")
    assert "NXDOMAIN" in absent and "ns.atoll.test. hostmaster.atoll.test." in absent


@pytest.mark.quick
@pytest.mark.parametrize("faults", [
    [("region-down", US, "--shape", "refuse")],
    [("endpoint", US, "--shape", "errors", "--share", "100%")],
    [("endpoint", US, "--shape", "slow", "--latency", "400ms")],
    [("kill", f"{US}-a"), ("kill", f"{US}-b")],
], ids=["refused", "errors", "too late", "no majority"])
def test_clients_leave_a_region_that_fails_and_come_back(cluster, faults):
    assert served_by(cluster) == US
    since = route(cluster)["now"]
    injected = [cluster.fault(*fault) for fault in faults]
    wait_until(lambda: look_up(cluster) == ADDRESSES[EU], 30, "another answer")
    assert served_by(cluster) == EU
    events = [(event["kind"], event["region"]) for event in route(cluster)["events"] if event["at"] > since]
    steps = [("check-failed", US), ("unhealthy", US), ("answer-changed", EU), ("redirected", EU)]
    assert sorted(steps, key=events.index) == steps
    for fault in injected:
        cluster.heal(fault)
    wait_until(lambda: look_up(cluster) == ADDRESSES[US], 30, "the first answer")


def test_switches_by_command_and_by_boto3(cluster):
    arc = cluster.client(US, service="route53-recovery-cluster", retries=0)
    pages = arc.get_paginator("list_routing_controls").paginate(PaginationConfig={"PageSize": 1})
    arns = {c["RoutingControlName"]: c["RoutingControlArn"] for c in pages.search("RoutingControls")}
    assert f"{US} is switched off" in cluster.atoll("route", "off", US).stdout
    assert f"routes to {EU}; switched off: {US}" in cluster.atoll("status").stdout
    assert arc.get_routing_control_state(RoutingControlArn=arns[US])["RoutingControlState"] == "Off"

    client(cluster).put_item(TableName=EU, Item={"pk": {"S": "through the proxy"}})
    history = (cluster.directory / "recording" / "clients.jsonl").read_text()
    assert json.loads(next(line for line in history.splitlines() if "through the proxy" in line))["region"] == EU

    assert "must stay on" in cluster.atoll("route", "off", EU, check=False).stderr
    last = {"RoutingControlArn": arns[EU], "RoutingControlState": "Off"}
    with pytest.raises(arc.exceptions.ConflictException, match="at-least-one-on"):
        arc.update_routing_control_state(**last)
    arc.update_routing_control_states(UpdateRoutingControlStateEntries=[
        last, {"RoutingControlArn": arns[US], "RoutingControlState": "On"}])
    assert served_by(cluster) == US
    rule = arns[US].split("/routingcontrol/")[0] + "/safetyrule/at-least-one-on"
    arc.update_routing_control_state(
        RoutingControlArn=arns[US], RoutingControlState="Off", SafetyRulesToOverride=[rule])
    assert [region["on"] for region in cluster.json("route")["regions"]] == [False, False]
    for region in ADDRESSES:
        cluster.atoll("route", "on", region)


def test_an_open_connection_stays_with_its_region(cluster):
    connected = client(cluster, region=EU)
    assert connected.list_tables()["TableNames"] == [US]
    cluster.atoll("route", "off", US)
    try:
        assert (served_by(cluster), connected.list_tables()["TableNames"]) == (EU, [US])
    finally:
        cluster.atoll("route", "on", US)
    assert (route(cluster)["keepAliveMs"], route(cluster)["negativeTtlMs"]) == (3_600_000, 900_000)


def test_checks_are_no_requests_of_clients(cluster):
    def counts():
        with urllib.request.urlopen(f"{cluster.endpoint}/_atoll/status") as answer:
            region = json.load(answer)["regions"][1]
        return [region[name] for name in ("requests", "failures", "retries")]

    before = counts()
    fault = cluster.fault("kill", f"{EU}-a")
    wait_until(lambda: not route(cluster)["regions"][1]["healthy"], 30, "checks that fail")
    after = counts()
    cluster.heal(fault)
    assert after == before


def test_an_empty_record_spares_open_connections_and_is_remembered(cluster):
    def connect():
        return contextlib.closing(http.client.HTTPConnection("127.0.0.1", cluster.state["globalPort"]))

    def ask(connection):
        connection.request("GET", "/")
        return connection.getresponse().read().decode()

    # No check comes in time to lead anybody elsewhere; the proxy is of no use afterwards.
    apply(cluster, "{interval: 1h, ttl: 0s}")
    with connect() as old, connect() as new, connect() as later:
        assert US in ask(old)
        fault = cluster.fault("empty-dns", US)
        assert [look_up(cluster), look_up(cluster, f"dynamodb.{US}.atoll.test")] == [None, None]
        assert US in ask(old)
        with pytest.raises(ConnectionError):
            ask(new)
        cluster.heal(fault)
        assert look_up(cluster) == ADDRESSES[US]
        with pytest.raises(ConnectionError):
            ask(later)
    assert "nothing for" in cluster.atoll("route").stdout
    refused = apply(cluster, "off", check=False)
    assert "cannot change while the cluster runs" in refused.stdout + refused.stderr


def test_the_option_latency_held_answers_and_switches_that_last(cluster_factory):
    options = ("--global-endpoint", "{policy: latency, ttl: 1h}")
    cluster = cluster_factory(text=regions_text(US, EU, network="{latency: 5ms}"), options=options)
    for region, address in ADDRESSES.items():
        cluster.create_table(region, region)
        assert (served_by(cluster, region=region), look_up(cluster, source=address)) == (region, address)
    cluster.atoll("route", "off", US)
    assert (look_up(cluster), served_by(cluster)) == (ADDRESSES[EU], US)
    cluster.stop()
    cluster.start()
    assert served_by(cluster) == EU


def test_regions_that_join_or_leave_get_no_clients(cluster_factory):
    def begin_change_to(*regions):
        body = {"kind": "file", "path": str(cluster.topology), "text": regions_text(*regions, **settings)}
        url = f"http://127.0.0.1:{cluster.state['controlPort']}/v1/change"
        headers = {"x-atoll-control": "1", "content-type": "application/json"}
        urllib.request.urlopen(urllib.request.Request(url, json.dumps(body).encode(), headers)).close()

    def answer():
        return look_up(cluster, source=address)

    third, address = "us-west-2", "127.0.53.3"
    settings = {"network": "{latency: 5ms}", "global_endpoint": "{policy: latency}"}
    cluster = cluster_factory(text=regions_text(US, EU, **settings))
    cluster.create_table("orders", regions=[EU])
    cluster.atoll("route", "off", EU)
    # Pauses hold for a newcomer too, so nobody can fill it.
    for region in ADDRESSES:
        cluster.fault("pause-replication", region)
    begin_change_to(US, EU, third)
    assert answer() == ADDRESSES[US]
    assert "off while joining" in cluster.atoll("route").stdout
    assert "must stay on" in cluster.atoll("route", "off", US, check=False).stderr
    cluster.atoll("route", "off", US, "--force")
    assert answer() in ADDRESSES.values()
    cluster.atoll("route", "on", US)
    cluster.heal()
    cluster.atoll("cluster", "wait")
    assert answer() == address

    # It cannot hand this over, and so does not get to its end.
    cluster.fault("pause-replication", third)
    cluster.put("orders", third, "last")
    begin_change_to(US, EU)
    assert answer() == ADDRESSES[US]
    assert f"switched off: {EU}; leaving: {third}" in cluster.atoll("status", check=False).stdout

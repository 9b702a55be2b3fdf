"""The gateway's endpoints for service copies, driven through its control routes."""

import concurrent.futures
import contextlib
import json
import os
import random
import signal
import socket
import subprocess
import urllib.error
import urllib.request

import boto3
import pytest
from botocore.exceptions import ConnectionClosedError, ConnectTimeoutError
from closed import EU, US, ClosedCluster
from conftest import BINARY, error_of, is_free, regions_text, typed, unique, wait_until

TABLE = "calls"
HOUR_US = 3_600_000_000


class CallerCluster(ClosedCluster):
    def spawn_up(self, *options, **redirections):
        self.recording = self.directory / "recording"
        return super().spawn_up("--record", self.recording, *options, **redirections)

    def post(self, path, **body):
        request = urllib.request.Request(
            f"{self.endpoint}/_atoll/{path}", json.dumps(body).encode(), {"x-atoll-control": "1"}
        )
        with urllib.request.urlopen(request, timeout=20) as response:
            return json.load(response)

    def open(self, region, service="api", run="test", **more):
        return self.post("callers/open", run=run, service=service, region=region, **more)["port"]

    def links(self, cut=(), slow=(), stopped=(), delay=HOUR_US):
        """`cut` and `slow` name the regions whose outgoing link is affected."""
        links = [
            {"from": one, "to": other, "cut": one in cut, "delayUs": delay * (one in slow)}
            for one, other in ((US, EU), (EU, US))
        ]
        self.post("callers/links", links=links, stoppedRegions=list(stopped))

    def copy(self, home, target, **options):
        return self.client(target, f"http://127.0.0.1:{self.open(home)}", retries=0, **options)

    def start_put(self, home, target):
        key = unique("key")
        put = self.copy(home, target).put_item
        return key, self.pool.submit(put, TableName=TABLE, Item=typed({"pk": key}))

    def events(self, key, operation="put"):
        """The events of the latest such operation on a key."""
        lines = (self.recording / "clients.jsonl").read_text().splitlines(keepends=True)
        events = [json.loads(line) for line in lines if line.endswith("\n")]
        ids = [e["id"] for e in events if (e.get("key"), e.get("operation")) == (key, operation)]
        return [event for event in events if event.get("id") in ids[-1:]]

    def wait_for_request(self, key):
        wait_until(lambda: self.events(key))

    def outcome(self, key):
        wait_until(lambda: {"ok", "fail"} & {event["type"] for event in self.events(key)})
        return [event["type"] for event in self.events(key)]

    def heal_all(self):
        self.links()
        for region in (US, EU):
            self.post("endpoint", region=region)


@pytest.fixture(scope="module")
def running():
    with contextlib.closing(CallerCluster("{signatures: checked, tls: offered}", (US, EU))) as made:
        made.create_table(TABLE, regions=[EU])
        with concurrent.futures.ThreadPoolExecutor() as made.pool:
            yield made


@pytest.fixture
def cluster(running):
    running.heal_all()
    yield running
    running.post("callers/close", run="test")


def assert_closed(call):
    assert isinstance(call.exception(30), ConnectionClosedError)


def test_the_endpoint_serves_what_the_shared_port_serves_except_control(cluster):
    cluster.links(slow=(US, EU), delay=1_000)
    url = f"http://127.0.0.1:{cluster.open(US)}"
    secure = boto3.client(
        "dynamodb",
        region_name=EU,
        endpoint_url=url.replace("http", "https"),
        verify=str(cluster.cluster_directory / "tls" / "ca.pem"),
        aws_access_key_id=cluster.root.id,
        aws_secret_access_key=cluster.root.secret,
    )
    assert EU in secure.describe_table(TableName=TABLE)["Table"]["TableArn"]
    assert "Streams" in cluster.copy(US, EU, service="dynamodbstreams").list_streams()
    assert "Metrics" in cluster.copy(US, EU, service="cloudwatch").list_metrics()
    wrong = cluster.root.but(SecretAccessKey="wrong").client(EU, url)
    assert error_of(wrong.list_tables)[0] == "InvalidSignatureException"
    with pytest.raises(urllib.error.HTTPError, match="404"):
        urllib.request.urlopen(f"{url}/_atoll/status")


def test_an_empty_record_fails_only_new_connections_to_its_region(cluster):
    connected = cluster.copy(EU, US, timeout=30)
    connected.list_tables()
    cluster.post("endpoint", region=US, emptyRecord=True)
    key, call = cluster.start_put(EU, US)
    assert_closed(call)
    assert cluster.outcome(key) == ["invoke", "fail"]
    assert cluster.events(key)[1]["error"] == "UnknownHost"
    assert TABLE in connected.list_tables()["TableNames"]
    assert TABLE in cluster.copy(US, EU).list_tables()["TableNames"]
    assert "Streams" in cluster.copy(US, US, service="dynamodbstreams").list_streams()
    cluster.heal_all()
    assert TABLE in cluster.copy(EU, US).list_tables()["TableNames"]


def test_a_call_completes_exactly_when_its_path_is_whole(cluster):
    seed = random.randrange(1 << 32)
    print("seed", seed)
    rng = random.Random(seed)
    for _ in range(40):
        home, target = rng.choices((US, EU), k=2)
        cut, slow, isolated = ([r for r in (US, EU) if rng.random() < 0.3] for _ in range(3))
        cluster.links(cut=cut, slow=slow, delay=2_000)
        for region in isolated:
            cluster.post("endpoint", region=region, silent=True, servesInside=True)
        key, call = cluster.start_put(home, target)
        completes = home == target or not cut and target not in isolated
        if completes:
            call.result(30)
        else:
            cluster.wait_for_request(key)
            cluster.post("callers/close", run="test")
            assert_closed(call)
        assert cluster.outcome(key)[-1] == ("ok" if completes else "fail")
        cluster.heal_all()
        invoke = cluster.events(key)[0]
        assert (invoke["caller"], invoke["region"]) == (f"api@{home}", target)
        assert (cluster.get(TABLE, target, key) is not None) == completes


def test_a_request_executes_only_after_it_has_crossed(cluster):
    cluster.links(slow=[US])
    key, call = cluster.start_put(US, EU)
    cluster.wait_for_request(key)
    cluster.start_put(US, US)[1].result(30)
    assert cluster.get(TABLE, EU, key) is None and not call.done()
    cluster.post("endpoint", region=EU, refuse=True)
    assert_closed(call)
    assert cluster.outcome(key) == ["invoke", "fail"]


@pytest.mark.parametrize("fault", [{"cut": [US]}, {"cut": [EU]}, {"stopped": [US]}])
def test_a_response_in_flight_is_lost_and_acknowledges_nothing(cluster, fault):
    cluster.links(slow=[EU])
    key, call = cluster.start_put(US, EU)
    wait_until(lambda: cluster.get(TABLE, EU, key))
    cluster.get(TABLE, EU, key)
    [invoke], [read, seen] = cluster.events(key), cluster.events(key, "get")
    assert seen["write"] == invoke["write"] and "caller" not in read
    cluster.links(**fault)
    cluster.links()
    assert_closed(call)
    assert cluster.outcome(key) == ["invoke", "unheard", "left", "ok"]


def test_a_stopped_regions_calls_never_execute(cluster):
    cluster.links(stopped=[US])
    calls = {target: cluster.start_put(US, target) for target in (US, EU)}
    cluster.start_put(EU, EU)[1].result(30)
    for _, call in calls.values():
        assert concurrent.futures.wait([call], 0.5).not_done
    cluster.post("callers/close", run="test")
    cluster.links()
    for target, (key, call) in calls.items():
        assert call.exception(30) and cluster.events(key) == []
        assert cluster.get(TABLE, target, key) is None


def test_an_isolated_regions_copies_meet_its_other_faults(cluster):
    cluster.post("endpoint", region=US, silent=True, servesInside=True, error=500)
    assert error_of(cluster.copy(US, US).list_tables)[0] == "InternalServerError"


def test_an_outage_that_delivers_writes_delivers_those_of_copies(cluster):
    cluster.links(cut=(US, EU))
    cluster.post("endpoint", region=EU, silent=True, servesInside=True, deliversInFlight=True)
    key, call = cluster.start_put(US, EU)
    wait_until(lambda: len(cluster.events(key)) == 2)
    cluster.heal_all()
    assert_closed(call)
    assert cluster.outcome(key) == ["invoke", "unheard", "left", "ok"]


def test_connecting_times_out_until_the_heal(cluster):
    port = cluster.region_port(US)
    url = f"http://127.0.0.1:{port}"
    cluster.client(US, url).list_tables()
    cluster.post("endpoint", region=US, silent=True, connectTimesOut=True)
    with pytest.raises(ConnectTimeoutError):
        cluster.client(US, url, retries=0, timeout=0.3).list_tables()
    cluster.post("endpoint", region=US, silent=True, connectTimesOut=True, refuse=True)
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.1", port), 20)
    cluster.post("endpoint", region=US, silent=True, connectTimesOut=True)
    cluster.heal_all()
    assert cluster.client(US, url, retries=0).list_tables()["TableNames"] == [TABLE]


def test_endpoints_are_limited_and_close_with_their_run(cluster):
    kept = cluster.open(US)
    assert cluster.open(US) == kept
    for bad, status in (
        ({"region": "mars-1"}, "400"),
        ({"region": US, "service": ""}, "400"),
        ({"region": EU, "port": kept}, "409"),
    ):
        with pytest.raises(urllib.error.HTTPError, match=status):
            cluster.open(**bad)
    ports = [cluster.open(US, f"s{number}", "many") for number in range(1_023)]
    with pytest.raises(urllib.error.HTTPError, match="409"):
        cluster.open(EU)
    cluster.post("callers/close", run="many")
    assert is_free(ports[0]) and not is_free(kept)


def test_a_port_returns_after_a_gateway_restart(cluster):
    port, pid = cluster.open(US), cluster.state["gatewayPid"]
    os.kill(pid, signal.SIGKILL)
    wait_until(lambda: "the gateway is back" in cluster.output())
    assert cluster.open(US, port=port) == port
    key, call = cluster.start_put(US, EU)
    cluster.links()
    call.result(30)
    assert cluster.events(key)[0]["caller"] == f"api@{US}"


def test_a_run_says_where_connecting_does_not_time_out(tmp_path):
    (tmp_path / "topology.yaml").write_text(regions_text(US, EU))
    fault = f"endpoint {US} --shape silent --connect-timeout --for 1s"
    (tmp_path / "run.yaml").write_text(
        f"topology: ./topology.yaml\nload: {{{US}: 10/s}}\nsteps: [{{at: 1s, fault: {fault}}}]\n"
    )
    done = subprocess.run(
        [BINARY, "run", "run.yaml"], cwd=tmp_path, capture_output=True, text=True, timeout=120
    )
    assert f"applied only to the own port of {US}" in done.stdout, done.stderr

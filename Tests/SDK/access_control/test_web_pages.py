"""Web pages reach no data on any port, while programs may use any host name.

Chromium resolves every name under `.test` to 127.0.0.1, as it would after DNS rebinding.
"""

import contextlib
import http.client
import http.server
import json
import os
import pathlib
import socket
import threading

import boto3
import pytest
from chromium import BROWSER
from conftest import Cluster, regions_text
from local_testing.test_local import start  # noqa: F401

US, EU = "us-east-1", "eu-west-1"
SIGNATURE = f"AWS4-HMAC-SHA256 Credential=key/20260101/{US}/%s/aws4_request, Signature=0"
NAMES = [
    "dynamodb",
    "dynamodb_local",
    "host.docker.internal",
    "atoll.dev",
    "atoll.dev.svc.cluster.local",
    "dynamodb.global.atoll.test",
    "10.0.0.7",
]
# Returns the status of each request: 0 if the page cannot read the response.
FETCH = """
(requests) => Promise.all(requests.map(([url, options]) =>
  fetch(url, {...options, signal: AbortSignal.timeout(30000)})
    .then((response) => response.status, () => 0)))
"""


@pytest.fixture(scope="module")
def cluster():
    text = regions_text(US, EU, network="{latency: none}", dax="{nodes: 1}")
    with contextlib.closing(Cluster(text=text, options=("--global-endpoint", "failover"))) as made:
        made.create_table("orders")
        yield made


@pytest.fixture(scope="module")
def open_page():
    """Opens an empty page of a host name, on the given port or on that of another server."""
    from playwright.sync_api import sync_playwright

    def open_page(host, port=None):
        tab = browser.new_page()
        url = f"http://{host}:{port or server.server_port}/"
        if port:
            # The page loads before its name is rebound.
            tab.route(url, lambda route: route.fulfill(body="", content_type="text/html"))
        tab.goto(url)
        tab.unroute(url)
        return contextlib.closing(tab)

    class Empty(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_error(404)

        def log_message(self, *_):
            pass

    arguments = [
        "--no-sandbox",
        "--host-resolver-rules=MAP *.test 127.0.0.1",
        # Atoll must not depend on a protection that only some browsers have.
        "--disable-features=LocalNetworkAccessChecks,BlockInsecurePrivateNetworkRequests",
    ]
    with (
        sync_playwright() as playwright,
        http.server.ThreadingHTTPServer(("127.0.0.1", 0), Empty) as server,
    ):
        threading.Thread(target=server.serve_forever, daemon=True).start()
        browser = playwright.chromium.launch(executable_path=BROWSER, args=arguments)
        yield open_page
        server.shutdown()


def listening_ports(cluster):
    """Asks the kernel, so that a port that a later version opens is covered too."""
    sockets, pids = set(), [cluster.process.pid]
    for pid in pids:
        for children in pathlib.Path(f"/proc/{pid}/task").glob("*/children"):
            pids += children.read_text().split()
        for descriptor in pathlib.Path(f"/proc/{pid}/fd").iterdir():
            with contextlib.suppress(FileNotFoundError):
                sockets.add(os.readlink(descriptor))
    rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]]
    own = [row[1] for row in rows if row[3] == "0A" and f"socket:[{row[9]}]" in sockets]
    return sorted({int(address.split(":")[1], 16) for address in own})


def put(url, key, table="orders"):
    headers = {
        "X-Amz-Target": "DynamoDB_20120810.PutItem",
        "Authorization": SIGNATURE % "dynamodb",
    }
    body = json.dumps({"TableName": table, "Item": {"pk": {"S": key}}})
    return [url + "/", {"method": "POST", "headers": headers, "body": body}]


def reads(*more_paths):
    """Every kind of GET, with the headers that could make it pass for an SDK's."""
    paths = ["/_atoll/status", "/2015-03-31/event-source-mappings/", "/actions", *more_paths]
    signed = {"Authorization": SIGNATURE % "lambda", "x-atoll-control": "1"}
    forged = {"Accept": "", "Accept-Encoding": "", "Via": "1.1 atoll", "User-Agent": "Boto3"}
    return [
        [path, {"headers": headers, "referrerPolicy": "no-referrer", "cache": "no-store"}]
        for path in paths
        for headers in ({}, signed | forged, signed | forged | {"Range": "bytes=0-"})
    ]


def test_no_page_reads_or_writes_on_any_port(cluster, open_page):
    ports = listening_ports(cluster)
    state = cluster.state
    known = {
        state["gatewayPort"],
        state["controlPort"],
        cluster.dax_port(),
        cluster.region_port(EU),
    }
    known |= {node["port"] for node in cluster.nodes()} | {8050 + cluster.offset}
    assert known < set(ports)
    # The name server waits for the rest of what it takes for a query.
    silent = 8053 + cluster.offset
    for port in set(ports) - {silent}:
        requests = reads("/", "/v1/conflicts") if port == state["controlPort"] else reads()
        with open_page("rebound.test", port) as tab:
            statuses = tab.evaluate(FETCH, [put("", "rebound"), *requests])
        assert set(statuses) <= ({403, 421} if port in known else {0, 403}), (port, statuses)
    for host in ("other.test", "localhost"):
        with open_page(host) as tab:
            urls = [f"http://127.0.0.1:{port}" for port in ports if port != silent]
            assert set(tab.evaluate(FETCH, [put(url, host) for url in urls])) == {0}
    assert cluster.client(US).scan(TableName="orders", ConsistentRead=True)["Items"] == []


def test_a_page_cannot_speak_the_dax_protocol(cluster):
    get = bytes.fromhex("011a0fb0cc6a") + b"\x46orders\x41a\xf6"

    def is_served(handshake):
        with socket.create_connection(("127.0.0.1", cluster.dax_port()), timeout=30) as raw:
            raw.sendall(handshake + get)
            return raw.recv(1) == b"\x80"

    assert is_served(b"gJ7yne5G\0\xf6\xa0\0")
    # A page may choose the method, and its path can start a string that covers the headers.
    head = b" HTTP/1.1\r\nHost: rebound.test\r\nContent-Length: 17\r\n\r\n"
    assert not is_served(b"gJ7yne5G /x" + bytes([len(head)]) + head + b"\0")


def test_local_serves_pages_on_loopback_and_those_that_cors_names(start, open_page):  # noqa: F811
    default = start("-inMemory", "-sharedDb").ready()
    named = start("-inMemory", "-sharedDb", "-cors", "app.test", offset=1).ready()
    hosts = ["localhost", "127.0.0.1", "app.localhost", "app.test", "localhost.test"]
    for server, allowed in [(default, hosts[:3]), (named, ["app.test"])]:
        client = server.client()
        client.create_table(
            TableName="orders",
            KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}],
            BillingMode="PAY_PER_REQUEST",
        )
        for host in hosts:
            with open_page(host) as tab:
                statuses = tab.evaluate(FETCH, [put(f"http://127.0.0.1:{server.port}", host)])
            assert statuses == [200 if host in allowed else 0], host
        with open_page("rebound.test", server.port) as tab:
            assert set(tab.evaluate(FETCH, [put("", "rebound"), *reads()])) == {403}
        items = client.scan(TableName="orders")["Items"]
        assert {item["pk"]["S"] for item in items} == set(allowed)


@pytest.mark.parametrize("name", NAMES)
def test_programs_may_use_any_host_name(cluster, name):
    def client(service, port):
        keys = {"aws_access_key_id": "key", "aws_secret_access_key": "secret"}
        made = boto3.client(service, US, endpoint_url=f"http://127.0.0.1:{port}", **keys)
        made.meta.events.register(
            "before-send", lambda request, **_: request.headers.update({"Host": f"{name}:{port}"})
        )
        return made

    gateway = cluster.state["gatewayPort"]
    for port in (gateway, cluster.region_port(US), 8050 + cluster.offset, cluster.dax_port()):
        assert client("dynamodb", port).list_tables()["TableNames"] == ["orders"]
    assert client("lambda", gateway).list_event_source_mappings()["EventSourceMappings"] == []

    def get(path, headers):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", gateway, 30)) as link:
            link.request("GET", path, headers={"Host": name, "Accept": "*/*"} | headers)
            return link.getresponse().status

    mappings = "/2015-03-31/event-source-mappings/"
    assert get("/", {}) == 200
    signed = {"Authorization": SIGNATURE % "lambda"}
    statuses = [get(mappings, signed | {"Via": via}) for via in ("1.1 atoll", "1.1 proxy")]
    assert statuses == [200, 403]

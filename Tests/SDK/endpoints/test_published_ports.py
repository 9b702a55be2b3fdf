"""Atoll as its images run it, without a container.

The tests run in a network namespace of their own. A forwarder there stands for a published port:
it listens on loopback, and its connections reach Atoll from another address.
"""

import contextlib
import ctypes
import http.client
import json
import os
import re
import select
import shutil
import socket
import socketserver
import subprocess
import tempfile
import threading
from pathlib import Path

import boto3
import pytest
from chromium import BROWSER, Page
from conftest import BINARY, ROOT, regions_text, wait_until

# An address for documentation (RFC 5737).
ADDRESS = "192.0.2.1"
CLONE_NEWNET = 0x40000000
EAST, WEST = "us-east-1", "eu-west-1"
TOKEN = "a+token&that/needs#escaping%41"
AUTHORIZED = {"Authorization": f"Bearer {TOKEN}", "x-atoll-control": "1"}
UP, LOCAL = ("up", "topology.yaml"), ("local", "-sharedDb")
UNKNOWN_USER = ("setpriv", "--reuid=54321", "--regid=54321", "--clear-groups")


class Forwarder(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        target = (ADDRESS, self.server.server_address[1] - 10_000)
        with contextlib.suppress(OSError), socket.create_connection(target) as upstream:
            peers = {self.request: upstream, upstream: self.request}
            while data := (source := select.select(peers, [], [])[0][0]).recv(65_536):
                peers[source].sendall(data)


@pytest.fixture(autouse=True)
def network():
    """Moves this thread to a new network, with ports 8000 and 8090 published as 18000 and 18090."""
    libc = ctypes.CDLL(None, use_errno=True)
    with open("/proc/thread-self/ns/net") as original, contextlib.ExitStack() as stack:
        assert libc.unshare(CLONE_NEWNET) == 0, os.strerror(ctypes.get_errno())
        stack.callback(libc.setns, original.fileno(), CLONE_NEWNET)
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        subprocess.run(["ip", "address", "add", f"{ADDRESS}/32", "dev", "lo"], check=True)
        for port in (18000, 18090):
            server = socketserver.ThreadingTCPServer(("127.0.0.1", port), Forwarder)
            server.daemon_threads = True
            threading.Thread(target=server.serve_forever, args=[0.05]).start()
            stack.enter_context(server)
            stack.callback(server.shutdown)
        yield


class Container:
    """Runs commands in one folder, with an image's variables and without HOME."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.program, self.process = folder, [BINARY], None
        self.variables = {"PATH": os.environ["PATH"], "ATOLL_HOME": str(ROOT)}
        self.variables |= {"ATOLL_CONTAINER": "1", "ATOLL_API_TOKEN": TOKEN}
        self.variables["ATOLL_DIR"] = str(folder / "data")
        self.write_topology()

    def write_topology(self, extra: str = "") -> None:
        text = regions_text(EAST, WEST, network="{latency: none}")
        (self.folder / "topology.yaml").write_text(f"{text}\n{extra}\n")

    def spawn(self, *words: str, output) -> subprocess.Popen:
        options = {"stdin": subprocess.PIPE, "stdout": output, "stderr": subprocess.STDOUT}
        command = [*self.program, *words]
        return subprocess.Popen(command, cwd=self.folder, env=self.variables, text=True, **options)

    def run(self, *words: str) -> tuple[int, str]:
        process = self.spawn(*words, output=subprocess.PIPE)
        try:
            output, _ = process.communicate(timeout=120)
        finally:
            process.kill()
        return process.returncode, output

    def launch(self, *words: str) -> None:
        with open(self.folder / "log", "w") as log:
            self.process = self.spawn(*words, output=log)

    def start(self, *words: str) -> str:
        """Returns the link to the dashboard, once the cluster is ready."""
        self.launch(*words)
        log = (self.folder / "log").read_text
        wait_until(lambda: "ready after" in log() or self.process.poll() is not None, 120)
        assert self.process.poll() is None, log()
        status, link = self.run("status", "--link")
        assert status == 0, link
        token = link.strip().partition("token=")[2]
        assert ("atoll status --link" if token else link.strip()) in log()
        assert not token or token not in log()
        return link.strip()


@pytest.fixture
def container(network):
    # Other users cannot enter pytest's own folders.
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        container = Container(Path(folder))
        yield container
        if container.process:
            container.process.terminate()
            container.process.communicate(timeout=120)


def send(method: str, path: str, headers=(), body=None, port: int = 18090) -> tuple[int, str]:
    """Returns the status and the body; the status is 0 if nothing serves the port."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=120)) as client:
        try:
            client.request(method, path, None if body is None else json.dumps(body), dict(headers))
            response = client.getresponse()
        except ConnectionError:
            return 0, ""
        return response.status, response.read().decode()


def dynamodb(key: str = "first"):
    keys = {"aws_access_key_id": key, "aws_secret_access_key": "secret"}
    return boto3.client("dynamodb", EAST, endpoint_url="http://127.0.0.1:18000", **keys)


@pytest.mark.parametrize("command", [UP, LOCAL], ids=["up", "local"])
def test_faults_work_once_the_endpoint_responds_and_leave_the_container_healthy(container, command):
    assert container.run("status", "--ready")[0] == 1
    container.launch(*command)
    wait_until(lambda: send("GET", "/", port=18000)[0] in (200, 400), 120)
    by_name = AUTHORIZED | {"Host": "dynamodb_local:8090"}
    status, text = send("POST", "/v1/faults", by_name, {"kind": "kill", "target": EAST})
    assert status == 200, text
    assert container.run("status", "--ready") == (0, "ready\n")
    assert send("GET", "/v1/ready") == (200, '{"ready":true}')
    assert send("DELETE", f"/v1/faults/{json.loads(text)['id']}", by_name)[0] == 200
    assert dynamodb().list_tables()["TableNames"] == []


def test_an_endpoint_fault_of_local_is_verified_and_healed(container):
    container.start(*LOCAL)
    for shape, observed in [("errors", '"503 ServiceUnavailable'), ("slow", '"200 in ')]:
        fault = {"kind": "endpoint", "region": EAST, "shape": shape}
        status, text = send("POST", "/v1/faults", AUTHORIZED, fault)
        assert status == 200 and observed in text, text
        status, text = send("POST", "/v1/heal", AUTHORIZED)
        assert status == 200, text


def test_only_the_token_opens_the_api_and_only_to_its_own_page(container):
    container.variables["ATOLL_API_TOKEN"] = ""
    token = container.start(*LOCAL).removeprefix("http://127.0.0.1:8090/?token=")
    good = AUTHORIZED | {"Authorization": f"Bearer {token}"}
    paths = json.loads(send("GET", "/v1/openapi.json", good)[1])["paths"]
    routes = {(method.upper(), path) for path in paths for method in paths[path]}
    routes |= {("GET", "/"), ("GET", "/page/../v1/status"), ("POST", "/v1/ready")}
    rebound = {"Host": "page.test", "Origin": "http://page.test", "x-atoll-control": "1"}
    admitted = {route for route in routes if send(*route, rebound)[0] != 401}
    assert admitted == {("GET", "/v1/ready")}
    for status, *request in [
        (200, "GET", f"/?token={token}"),
        (401, "GET", f"/?token={token[:-1]}"),
        (401, "POST", f"/v1/heal?token={token}", {"x-atoll-control": "1"}),
        (200, "POST", "/v1/usage/collect", good | {"Origin": "http://127.0.0.1:18090"}),
        (403, "POST", "/v1/usage/collect", good | {"Origin": "http://127.0.0.1:3000"}),
        (403, "GET", f"/v1/film?token={token}", {"Sec-Fetch-Mode": "no-cors"}),
        (403, "POST", "/v1/change", good, {"kind": "file", "text": "", "path": "a.yaml"}),
        (403, "POST", "/v1/shutdown", good),
        (421, "GET", "/v1/status", rebound, None, 8090),
    ]:
        assert send(*request)[0] == status, request


def test_the_token_does_not_replace_an_access_key(container):
    container.write_topology("security: {signatures: checked}")
    container.start(*UP)
    assert send("POST", "/v1/heal", AUTHORIZED)[0] == 200
    for path in ("dynamodb", "item", "load", "sample"):
        assert send("POST", f"/v1/{path}", AUTHORIZED, {})[0] == 403


@pytest.mark.parametrize(
    ("variable", "command", "setting", "endpoint"),
    [
        ("", UP, "", 0),
        ("", (*LOCAL, "--api-port", "8090"), "", 0),
        ("1", (*UP, "--die-with-parent"), "", 0),
        ("1", (*LOCAL, "--listen", "127.0.0.1"), "", 0),
        ("1", (*LOCAL, "--api-listen", "127.0.0.1"), "", 400),
        ("1", UP, "security: {signatures: checked, inside: closed}", 200),
    ],
)
def test_the_api_stays_on_loopback(container, variable, command, setting, endpoint):
    container.variables["ATOLL_CONTAINER"] = variable
    container.write_topology(setting)
    port = int(container.start(*command).removeprefix("http://127.0.0.1:"))
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection((ADDRESS, port))
    assert send("GET", "/", port=18000)[0] == endpoint


def test_the_printed_link_opens_a_working_dashboard(container):
    from playwright.sync_api import sync_playwright

    # Under a name other than localhost, a browser withholds some of its APIs.
    container.variables["ATOLL_DASHBOARD_URL"] = "http://atoll:18090/"
    link = container.start(*UP)
    options = ["--no-sandbox", "--no-proxy-server", "--host-resolver-rules=MAP atoll 127.0.0.1"]
    with sync_playwright() as playwright:
        page = Page(playwright.chromium.launch(executable_path=BROWSER, args=options), link)
        page.shows("http://atoll:8000")
        page.button("Copy").click()
        page.shows("Select the text instead")
        page.tab.get_by_role("link", name="Ring").click()
        page.tab.reload()
        page.button(f"Kill {EAST}-a").click()
        wait_until(lambda: json.loads(send("GET", "/v1/faults", AUTHORIZED)[1])["faults"])
        with page.tab.expect_download() as saved:
            page.tab.click("#save")
        replay = Path(saved.value.path()).read_text()
        assert WEST in replay and TOKEN not in replay
        assert not [line for line in page.complaints if re.search("40[13]|not a function", line)]


def test_local_responds_to_health_checks_and_names_the_address_of_the_request(container):
    container.start("local")
    for method in ("GET", "HEAD"):
        for path, status in {"/": 400, "/health": 400, "/shell": 200, "/shell/": 200}.items():
            assert send(method, path, port=18000)[0] == status, (method, path)
    scope = f"first/20270101/{EAST}/dynamodb/aws4_request"
    signed = {"Authorization": f"AWS4-HMAC-SHA256 Credential={scope}, Signature=0"}
    assert send("GET", "/2015-03-31/event-source-mappings", signed, port=18000)[0] == 200
    for key in ("first", "second"):
        assert dynamodb(key).describe_endpoints()["Endpoints"][0]["Address"] == "127.0.0.1:18000"

    def describe(host: str) -> tuple[int, str]:
        headers = {"Host": host, "X-Amz-Target": "DynamoDB_20120810.DescribeEndpoints"}
        return send("POST", "/", signed | headers, {}, 18000)

    for host in ("db", "dynamodb_local:49000", "[::1]:8000", "[::1]", "A-1.test:65535"):
        assert json.loads(describe(host)[1])["Endpoints"][0]["Address"] == host
    for host in ("a/b", "a@b", 'a"b', "a b", "a:", ":1", "a:0", "a:+1", "a:65536", "[]", "a" * 256):
        assert describe(host)[0] == 400, host


def test_a_taken_api_port_stops_local_only_if_it_was_named(container):
    with socket.create_server(("127.0.0.1", 8090)):
        status, output = container.run(*LOCAL, "--api-port", "8090")
        assert status == 1 and "choose another with --api-port" in output
        port = int(re.search(r":(\d+)/", container.start(*LOCAL))[1])
        assert port != 8090 and send("GET", "/", port=port)[0] == 200


@pytest.mark.parametrize("url", ["localhost:18090", "http://a/b", "http://a\x1b[2J"])
def test_a_bad_dashboard_address_is_explained(container, url):
    container.variables["ATOLL_DASHBOARD_URL"] = url
    status, output = container.run(*UP)
    assert status == 1 and "is not http://HOST:PORT" in output and "\x1b" not in output


@pytest.mark.parametrize("command", [UP, (*LOCAL, "-dbPath", "data")], ids=["up", "local"])
def test_any_user_needs_only_a_writable_volume(container, command):
    binary, volume = shutil.copy(BINARY, container.folder), container.folder / "data"
    volume.mkdir(0o755)
    if "-dbPath" in command:
        # The image atoll-local does not set it.
        del container.variables["ATOLL_DIR"]
    read_only = ["unshare", "--mount", "sh", "-c", 'mount -o bind,ro "$0" "$0" && exec "$@"']
    for prefix, fix in [(UNKNOWN_USER, "--user 0"), ([*read_only, volume], f"--tmpfs {volume}")]:
        container.program = [*prefix, binary]
        status, output = container.run(*command)
        assert status == 1 and fix in output, output
    os.chown(volume, 54321, 54321)
    container.program = [*UNKNOWN_USER, binary]
    container.start(*command)
    assert dynamodb().list_tables()["TableNames"] == []

"""The router as an HTTP proxy, on raw sockets and against an echo service."""

import contextlib
import http.client
import json
import os
import pathlib
import random
import resource
import select
import socket
import subprocess
import sys
import types

import pytest
from conftest import BINARY, end_with_parent, port_offset, wait_until
from experiments.test_run import environment, run

EAST, WEST = "us-east-1", "eu-west-1"
ECHO = f"{sys.executable} {pathlib.Path(__file__).with_name('echo_service.py')}"
GATE = "env -0 > env.new; mv env.new env; until test -e done; do sleep 0.05; done"


class Application:
    """A run that keeps the echo service up until `finish`."""

    def __init__(self, folder, process):
        self.folder, self.process = folder, process
        wait_until(lambda: (folder / "env").exists() or process.poll() is not None, 120)
        assert process.poll() is None, process.stdout.read()
        lines = (folder / "env").read_text().split("\0")[:-1]
        self.variables = dict(line.split("=", 1) for line in lines)
        self.port = int(self.variables["ATOLL_SERVICE_URL"].rsplit(":", 1)[1])

    def send(self, data=b""):
        client = socket.create_connection(("127.0.0.1", self.port), 30)
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        client.sendall(data)
        return client

    def region(self):
        with contextlib.suppress(ConnectionResetError), self.send(request("/where")) as client:
            return receive(client).headers["X-Atoll-Region"]

    def received(self):
        return (self.folder / "ledger").read_text().split()

    def atoll(self, line):
        subprocess.run([BINARY, *line.split()], env=self.variables, check=True, timeout=60)

    def finish(self):
        (self.folder / "done").touch()
        return json.loads(self.process.communicate(timeout=120)[0])


@contextlib.contextmanager
def running(folder, router, **keys):
    regions = [{"name": name, "nodes": 1} for name in (EAST, WEST)]
    (folder / "small.yaml").write_text(json.dumps({"regions": regions, "replication-factor": 1}))
    plan = {
        "topology": "./small.yaml",
        "services": {"api": {"command": ECHO, "health": "/ready"}},
        "router": {"service": "api", "ttl": "0s", **router},
        "probe": {"url": "/ready", "rate": "1/s"},
        "steps": [{"at": "0s", "run": GATE}],
        "expect": ["availability > 1%"],
        **keys,
    }
    (folder / "e.yaml").write_text(json.dumps(plan))
    (folder / "ledger").touch()
    with subprocess.Popen(
        [BINARY, "run", "e.yaml", "--json"],
        cwd=folder,
        env=environment(folder),
        stdout=subprocess.PIPE,
        preexec_fn=end_with_parent,
    ) as process:
        try:
            yield Application(folder, process)
        finally:
            (folder / "done").touch()
            process.terminate()
            if not process.stdout.closed:
                process.communicate(timeout=120)


@pytest.fixture(scope="module")
def app(tmp_path_factory):
    """An application whose router never fails over."""
    with running(tmp_path_factory.mktemp("router"), {"interval": "3600s"}) as application:
        yield application


def head(*lines):
    return "\r\n".join([*lines, "", ""]).encode()


def request(target, *headers, body=b""):
    return head(f"POST {target} HTTP/1.1", *headers, f"Content-Length: {len(body)}") + body


def receive(client, method="POST"):
    """Reads one response with Python's parser, and no byte beyond it."""
    source = types.SimpleNamespace(makefile=lambda mode: client.makefile(mode, buffering=1))
    response = http.client.HTTPResponse(source, method=method)
    response.begin()
    response.body = response.read()
    return response


def pieces(rng, data):
    cuts = sorted({0, len(data), *(rng.randint(0, len(data)) for _ in range(rng.randrange(6)))})
    return [data[start:end] for start, end in zip(cuts, cuts[1:], strict=False)]


def exchange(rng, client, target):
    """Makes one random call, and returns whether the connection stays open."""
    method = rng.choice(["GET", "HEAD", "POST", "PUT"])
    status = rng.choice([200, 200, 200, 204, 304, 404, 503])
    shape = rng.choice(["length", "chunked", "close"])
    is_old, closes, hints, expects, chunks = (rng.random() < 0.25 for _ in range(5))
    body = sent = rng.randbytes(rng.choice([0, 1, 300, 65_536, rng.randrange(1_000_000)]))
    lines = [f"{method} {target} HTTP/1.{int(not is_old)}", f"X-Status: {status}", "X-Hop: 1"]
    lines += [f"x-shape:{shape}", f"Connection: X-Hop, {'close' if closes else 'Keep-Alive'}"]
    lines += ["X-Hints: 1"] * hints + ["Expect: 100-continue"] * expects
    if chunks and not is_old:
        lines.append("Transfer-Encoding: chunked")
        sent = b"".join(b"%x\r\n%s\r\n" % (len(piece), piece) for piece in pieces(rng, body))
        sent += rng.choice([b"0\r\n\r\n", b"0;x\r\nX-Sum: 1\r\n\r\n"])
    else:
        lines.append(f"Content-Length: {len(body)}")
    for piece in pieces(rng, head(*lines)):
        client.sendall(piece)
    if expects and not is_old:
        assert client.recv(12, socket.MSG_PEEK) == b"HTTP/1.1 100", lines
    for piece in pieces(rng, sent):
        client.sendall(piece)
    if hints and not is_old:
        assert receive(client).status == 103, lines
    response = receive(client, method)
    has_body = method != "HEAD" and status not in (204, 304)
    assert (response.status, response.body) == (status, body * has_body), lines
    assert (response.headers["X-Target"], response.headers["X-Folded"]) == (target, "a b")
    assert "X-Hop" not in response.headers["X-Names"] and not (is_old and response.chunked)
    assert shape != "length" or response.headers["Content-Length"] == str(len(body))
    assert response.will_close == (closes or is_old and has_body and shape != "length"), lines
    return not response.will_close


def test_every_shape_of_message_arrives_whole_and_once(app):
    seed = int(os.environ.get("ATOLL_SEED") or random.randrange(2**32))
    print(f"ATOLL_SEED={seed}")
    rng, targets = random.Random(seed), []
    while len(targets) < 400:
        with app.send() as client:
            is_open = True
            while is_open:
                targets.append(f"/shape/{len(targets)}?a=%20")
                is_open = exchange(rng, client, targets[-1])
            assert client.recv(1) == b""
    assert [target for target in app.received() if target.startswith("/shape/")] == targets


def test_pipelined_requests_get_their_responses_after_a_half_close(app):
    bodies = [b"%d" % number for number in range(20)]
    with app.send(b"".join(request("/", body=body) for body in bodies)) as client:
        client.shutdown(socket.SHUT_WR)
        assert [receive(client).body for _ in bodies] == bodies
        assert client.recv(1) == b""


def test_a_request_cannot_name_another_server(app):
    with socket.create_server(("127.0.0.1", 0)) as other:
        host = f"127.0.0.1:{other.getsockname()[1]}"
        with app.send(request(f"http://{host}?a", f"Host: {host}")) as client:
            assert receive(client).headers["X-Target"] == "/?a"
            client.sendall(head(f"CONNECT {host} HTTP/1.1"))
            assert receive(client).status == 501
        assert not select.select([other], [], [], 0)[0]


def test_only_pages_on_loopback_reach_the_application(app):
    browser = "Accept-Encoding: gzip"
    for status, *lines in [
        (403, "Host: localhost", browser, "Origin: https://other.test"),
        (403, "Host: rebound.test", browser, "Accept: */*"),
        (200, "Host: localhost", browser, "Origin: http://localhost:3000"),
        # A probe or a journey may send the headers of production.
        (200, "Host: shop.test", "Origin: https://shop.test"),
    ]:
        with app.send("\r\n".join(["GET / HTTP/1.1", *lines, "", ""]).encode()) as client:
            assert receive(client).status == status, lines


def test_unsupported_messages_get_an_explanation(app):
    for data, status, text in [
        (request("/", "Connection: Upgrade", "Upgrade: WebSocket"), 501, b"WebSockets"),
        (request("/", "Connection: Upgrade", "Upgrade: h2c", body=b"served"), 200, b"served"),
        (b"\x16\x03\x01", 400, b"without TLS"),
        (request("/", "Transfer-Encoding: chunked"), 400, b"both"),
        (request("/", "Content-Length: 1"), 400, b"Content-Length"),
        (head("PUT / HTTP/1.1", "Transfer-Encoding: chunked") + b"-1\r\n", 400, b"chunk"),
        (request("/", "A: " + "a" * 70_000), 431, b"65536 bytes"),
        (request("/", "X-Raw: 1", body=b"hello\n"), 502, b"response from us-east-1"),
    ]:
        with app.send(data) as client:
            response = receive(client)
            assert response.status == status and text in response.body, data[:100]


def test_a_broken_call_is_reset_and_never_resent(app):
    for number, sent in enumerate([b"", head("HTTP/1.1 200 OK", "Content-Length: 9") + b"a"]):
        with app.send(request("/")) as client:
            receive(client)
            client.sendall(request(f"/broken/{number}", "X-Raw: 1", body=sent))
            with pytest.raises(ConnectionResetError):
                receive(client)
        assert app.received().count(f"/broken/{number}") == 1


def test_a_copy_may_close_an_idle_connection_or_respond_early(app):
    with app.send(request("/", "X-Hang-Up: 1")) as client:
        assert not receive(client).will_close
        wait_until((app.folder / "hung-up").exists)
        client.sendall(head("PUT / HTTP/1.1", "X-Early: 1", "X-Status: 413", "Content-Length: 9"))
        assert receive(client).status == 413 and client.recv(1) == b""


def test_a_copy_that_does_not_read_holds_the_sender_back(app):
    body = os.urandom(1 << 20) * 100
    rest = memoryview(request("/large", "X-Await: read-now", body=body))
    with app.send() as client:
        while rest and select.select([], [client], [], 0.5)[1]:
            rest = rest[client.send(rest) :]
        assert rest
        (app.folder / "read-now").touch()
        client.sendall(rest)
        is_whole = receive(client).body == body
        assert is_whole


def test_connections_beyond_the_limit_are_rejected(app):
    resource.setrlimit(resource.RLIMIT_NOFILE, resource.getrlimit(resource.RLIMIT_NOFILE)[1:] * 2)
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(app.send()) for _ in range(4_150)]
        response = receive(clients[-1])
        assert response.status == 503 and b"4096 connections" in response.body
        clients[0].sendall(request("/"))
        assert receive(clients[0]).status == 200
    wait_until(app.region)


def test_calls_to_a_cut_region_wait_for_the_heal(app):
    with app.send(request("/before-cut", "X-Await: cut")) as before:
        wait_until(lambda: "/before-cut" in app.received())
        app.atoll(f"fault region-down {EAST} --shape cut")
        (app.folder / "cut").touch()
        app.send(request("/given-up")).close()
        with app.send(request("/during-cut")) as during:
            assert not select.select([before, during], [], [], 0.5)[0]
            assert "/during-cut" not in app.received()
            app.atoll("heal --all")
            assert (receive(before).status, receive(during).status) == (200, 200)
    assert "/given-up" not in app.received()


def test_calls_to_a_dead_region_are_reset(app):
    with app.send(request("/before-death", "X-Await: never")) as before, app.send() as during:
        wait_until(lambda: "/before-death" in app.received())
        app.atoll(f"fault region-down {EAST} --shape dead")
        during.sendall(request("/"))
        for client in (before, during):
            with pytest.raises(ConnectionResetError):
                client.recv(1)
    app.atoll("heal --all")
    wait_until(app.region)
    assert app.received().count("/before-death") == 1


def test_checks_and_controls_move_the_calls_and_each_call_is_recorded(tmp_path):
    router = {"health": "/active", "interval": "500ms", "threshold": 2}
    with running(tmp_path, router) as app:
        wait_until(lambda: app.region() == EAST)
        (tmp_path / f"standby-{EAST}").touch()
        wait_until(lambda: app.region() == WEST)
        app.atoll(f"route off {WEST}")
        wait_until(lambda: app.region() == EAST)
        with app.send(request("/hanging", "X-Await: never")):
            with app.send(request("/abandoned", "X-Await: never")) as client:
                wait_until(lambda: {"/hanging", "/abandoned"} <= set(app.received()))
                assert not select.select([client], [], [], 1.5)[0]
            report = app.finish()
    routes = {route["route"]: route for route in report["router"]["routes"]}
    assert routes.pop("GET /ready (probe)")
    assert {name: route["calls"] for name, route in routes.items()} == {
        f"POST {target}": app.received().count(target) for target in app.received()
    }
    assert routes["POST /hanging"]["failed"] == routes["POST /abandoned"]["failed"] == 1


def test_a_probe_with_a_bare_path_matches_the_body(tmp_path):
    probe = {"url": "/orders/{n}", "body": "order {n}", "match": "1", "timeout": "20s"}
    port = 8000 + port_offset()
    with running(tmp_path, {"port": port}, probe=probe) as app:
        assert app.port == port
        wait_until(lambda: "/orders/12" in app.received())
        report = app.finish()
    count = sum("1" not in target for target in app.received())
    assert report["probe"]["failures"] == [{"cause": "the body lacks '1'", "count": count}]


def test_a_busy_port_is_named(tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as holder:
        port = holder.getsockname()[1]
        plan = {
            "topology": "local",
            "services": {"api": {"command": ECHO, "health": "/ready"}},
            "router": {"service": "api", "port": port},
            "probe": "/ready",
            "steps": [{"at": "0s", "run": "true"}],
        }
        status, text = run(tmp_path, json.dumps(plan))
    assert status == 2 and str(port) in str(text) and "in use" in str(text)


def test_the_weighted_policy_uses_every_region_that_is_on(tmp_path):
    with running(tmp_path, {"policy": "weighted", "weights": {EAST: 1, WEST: 1}}) as app:
        assert {app.region() for _ in range(40)} == {EAST, WEST}
        app.atoll(f"route off {EAST}")
        wait_until(lambda: {app.region() for _ in range(40)} == {WEST}, 30)


def test_customers_leave_a_silent_region_and_return_after_the_heal(tmp_path):
    def responding_region():
        with app.send(request("/where")) as client:
            if select.select([client], [], [], 1)[0]:
                return receive(client).headers["X-Atoll-Region"]

    with running(tmp_path, {"interval": "1s", "threshold": 2, "ttl": "1s"}) as app:
        app.atoll(f"fault region-down {EAST} --shape silent")
        wait_until(lambda: responding_region() == WEST, 30)
        app.atoll("heal --all")
        wait_until(lambda: responding_region() == EAST, 30)

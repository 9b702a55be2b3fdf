"""`atoll up --listen`: clients of other machines, in a network of the test's own."""
import json
import os
import pathlib
import subprocess
import sys

from conftest import BINARY, ROOT, port_offset, regions_text

# An address for documentation (RFC 5737): whoever asks there is no loopback client.
ADDRESS = "192.0.2.1"

# Run with a network that has this address and the loopback one alone.
ASKS = r"""
import http.client, json, sys

def ask(address, port, method, path, body=None, **headers):
    connection = http.client.HTTPConnection(address, port, timeout=10)
    try:
        connection.request(method, path, body, {name.replace("_", "-"): headers[name] for name in headers})
        return connection.getresponse().status
    except OSError as error:
        return type(error).__name__

def tables(address, port):
    return ask(address, port, "POST", "/", "{}", X_Amz_Target="DynamoDB_20120810.ListTables")

address = sys.argv[1]
fault = '{"region": "us-east-1", "refuse": true}'
print(json.dumps({
    "gateway": tables(address, 8000), "region": tables(address, 8001),
    "here": tables("127.0.0.1", 8000), "node": tables(address, 8100),
    "peers": ask(address, 8200, "GET", "/"), "control": ask(address, 8090, "GET", "/v1"),
    "status": ask(address, 8000, "GET", "/_atoll/status"),
    "fault": ask(address, 8000, "POST", "/_atoll/endpoint", fault, x_atoll_control="1"),
    "metrics": ask(address, 8000, "POST", "/", X_Amz_Target="GraniteServiceVersion20100801.ListMetrics"),
    "experiments": ask(address, 8000, "GET", "/experiments"),
    "status here": ask("127.0.0.1", 8000, "GET", "/_atoll/status"),
}))
"""


# Half-closes a local and a remote connection, and waits for the warning.
HALF_CLOSES = r"""
import json, os, socket, subprocess, sys, time, urllib.request

def atoll(*words):
    return subprocess.check_output([os.environ["ATOLL"], *words], text=True)

def half_close(address):
    with socket.create_connection((address, 8001), timeout=30) as client:
        client.sendall(b"POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n"
                       b"X-Amz-Target: DynamoDB_20120810.ListTables\r\n\r\n{}")
        client.shutdown(socket.SHUT_WR)
        status = int(client.makefile("rb").read().split()[1])
    region = json.load(urllib.request.urlopen("http://127.0.0.1:8000/_atoll/status"))["regions"][0]
    return [status, region["errors"], region.get("assumedTimeouts")]

atoll("fault", "endpoint", "us-east-1", "--shape", "slow", "--latency", "500ms")
found = {"local": half_close("127.0.0.1"), "remote": half_close(sys.argv[1])}
deadline = time.monotonic() + 30
while "half-closed" not in (status := atoll("status")) and time.monotonic() < deadline:
    pass
print(json.dumps({**found, "status": status}))
"""


def asked(directory, listen, program=ASKS):
    """What clients are answered at the outer address, and what `atoll up` said."""
    topology = directory / "topology.yaml"
    topology.write_text(regions_text("us-east-1"))
    script = f"""
        set -e
        ip link set lo up
        ip address add {ADDRESS}/32 dev lo
        "$ATOLL" up topology.yaml --detach {listen} >&2
        trap '"$ATOLL" down >&2' EXIT
        "$PYTHON" -c "$ASKS" {ADDRESS}
    """
    done = subprocess.run(
        ["unshare", "--net", "sh", "-c", script], cwd=directory, capture_output=True, text=True,
        timeout=120, check=False, env=dict(
            os.environ, ATOLL=str(BINARY), ATOLL_HOME=str(ROOT), NO_COLOR="1", ASKS=program,
            ATOLL_DIR=str(directory / "data"), PYTHON=sys.executable))
    assert done.returncode == 0, done.stdout + done.stderr
    return json.loads(done.stdout), done.stderr


def test_only_what_clients_use_is_open(tmp_path: pathlib.Path):
    for address in (ADDRESS, "0.0.0.0"):
        answers, told = asked(tmp_path, f"--listen {address}")
        assert answers == {
            "gateway": 200, "region": 200, "here": 200, "node": "ConnectionRefusedError",
            "peers": "ConnectionRefusedError", "control": "ConnectionRefusedError",
            "status": 403, "fault": 404, "status here": 200, "metrics": 200, "experiments": 403}
        assert f"listening on {address}: any client that can reach these ports" in told


def test_an_assumed_timeout_of_a_remote_client_causes_a_warning(tmp_path: pathlib.Path):
    found, _ = asked(tmp_path, f"--listen {ADDRESS}", HALF_CLOSES)
    assert (found["local"], found["remote"]) == ([200, 0, None], [200, 1, 1])
    assert "the error count of us-east-1 may be too high by 1" in found["status"]


def test_without_it_nothing_is_open(tmp_path: pathlib.Path):
    answers, told = asked(tmp_path, "")
    assert answers.pop("here") == answers.pop("status here") == 200
    assert set(answers.values()) == {"ConnectionRefusedError"} and "listening on" not in told


def test_an_address_of_another_machine_is_told(tmp_path: pathlib.Path):
    for address, text in (("192.0.2.7", "not an address of this"), ("::", "not an IPv4 address")):
        done = subprocess.run(
            [BINARY, "up", "one-region", "--listen", address, "--port-offset", str(port_offset())],
            cwd=tmp_path, capture_output=True, text=True, timeout=60, check=False,
            env=dict(os.environ, ATOLL_HOME=str(ROOT)))
        assert done.returncode == 1 and text in done.stderr, done.stderr

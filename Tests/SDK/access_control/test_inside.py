"""What lies behind the endpoints: other users, peers without the key, pages, and the disk."""
import http.client
import json
import os
import socket
import stat
import subprocess

import pytest
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from closed import EU, US, ClosedCluster
from conftest import BINARY, wait_until

NOBODY = 65534
LIST = {"X-Amz-Target": "DynamoDB_20120810.ListTables", "Content-Type": "application/x-amz-json-1.0"}
KEY, VALUE = "a-key-to-be-hidden", "a-value-to-be-hidden"


@pytest.fixture(scope="module")
def closed():
    cluster = ClosedCluster(
        "{signatures: checked, inside: closed, at-rest: encrypted}", (US, EU),
        network="{latency: 1ms}")
    yield cluster
    cluster.close()


def socket_of(user, make=socket.socket):
    """A socket belongs to whoever has made or accepted it. Only root can be another user."""
    own = os.geteuid()
    os.seteuid(user)
    try:
        return make()
    finally:
        os.seteuid(own)


def ask(port, method="POST", path="/", headers=LIST, user=None):
    """The status, or None when the connection is closed without an answer."""
    connection = http.client.HTTPConnection("127.0.0.1", port)
    with socket.socket() if user is None else socket_of(user) as connection.sock:
        connection.sock.settimeout(20)
        connection.sock.connect(("127.0.0.1", port))
        try:
            connection.request(method, path, "{}" if method == "POST" else None, headers)
            return connection.getresponse().status
        except ConnectionError:
            return None


def peer_port(node):
    listening = subprocess.run(["ss", "-Hltnp"], capture_output=True, text=True, check=True).stdout
    ports = {
        int(line.split()[3].rsplit(":", 1)[1])
        for line in listening.splitlines() if f"pid={node['pid']}," in line}
    (port,) = ports - {node["port"]}
    return port


def telling(cluster):
    """The files in which an item can be read."""
    return [
        path for path in cluster.cluster_directory.rglob("*") if path.is_file()
        and any(word.encode() in path.read_bytes() for word in (KEY, VALUE))]


def put(cluster, table, number):
    cluster.client(US).put_item(
        TableName=table, Item={"pk": {"S": f"{KEY}-{number}"}, "text": {"S": VALUE}})


def count(cluster, table, region=US):
    return cluster.client(region).scan(TableName=table, ConsistentRead=True)["Count"]


def test_ports_and_files_are_their_users_alone(closed):
    node, state = closed.nodes()[0]["port"], closed.state
    tool = {**LIST, "x-atoll-tool": "1"}
    questions = [
        (node,), (state["controlPort"], "GET", "/v1/status"),
        (state["gatewayPort"], "POST", "/", tool), (state["gatewayPort"], "GET", "/_atoll/status")]
    assert [ask(*question) for question in questions] == [200] * 4
    assert stat.S_IMODE(closed.cluster_directory.stat().st_mode) == 0o700
    if os.geteuid() == 0:
        assert [ask(*question, user=NOBODY) for question in questions] == [None, None, 400, 404]


@pytest.mark.parametrize(("service", "path", "target"), [
    ("fis", "/experiments", "AmazonDAXV3.DescribeClusters"),
    ("dax", "/", "AmazonDAXV3.CreateCluster"),
    ("route53-recovery-cluster", "/", "ToggleCustomerAPI.UpdateRoutingControlState")])
def test_services_that_control_the_cluster_accept_only_its_owner(closed, service, path, target):
    port = closed.state["gatewayPort"]
    root = json.loads((closed.cluster_directory / "keys.json").read_text())["root"]

    def call(host, user=None):
        headers = {"Host": host, "X-Amz-Target": target}
        request = AWSRequest("POST", f"http://{host}{path}", headers, "{}")
        SigV4Auth(Credentials(root["key"], root["secret"]), service, US).add_auth(request)
        return ask(port, "POST", path, dict(request.headers), user)

    assert (call("localhost"), call("other.test")) == (400, 403)
    if os.geteuid() == 0:
        assert call("localhost", NOBODY) == 403


def heard(squatter, user):
    """What the next who connects says, before they go or wait for an answer."""
    connection, _ = socket_of(user, squatter.accept)
    with connection:
        connection.settimeout(20)
        try:
            return connection.recv(4096)
        except ConnectionResetError:
            return b""


def test_who_takes_a_port_is_told_nothing(closed, tmp_path):
    """Only root can be the other user; the cluster's own user is talked to."""
    is_other = os.geteuid() == 0
    user = NOBODY if is_other else os.geteuid()
    node = closed.nodes()[-1]
    killed = closed.fault("kill", node["name"])
    with socket_of(user) as squatter:
        squatter.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        squatter.bind(("127.0.0.1", node["port"]))
        squatter.listen()
        squatter.settimeout(20)
        # The gateway and the supervisor ask it how it is.
        closed.atoll("status", check=False)
        if is_other:
            assert [heard(squatter, user) for _ in range(4)] == [b""] * 4
    closed.heal(killed)
    # A command, for which the state names that user's port as the supervisor's.
    with socket_of(user) as squatter:
        squatter.bind(("127.0.0.1", 0))
        squatter.listen()
        squatter.settimeout(20)
        copy = tmp_path / closed.cluster_directory.name
        copy.mkdir()
        (copy / "cluster.key").touch()
        (copy / "cluster.json").write_text(json.dumps(
            {**closed.state, "owner": None, "directory": str(copy),
             "controlPort": squatter.getsockname()[1]}))
        with subprocess.Popen([BINARY, "faults"], env={"ATOLL_DIR": str(tmp_path)}) as command:
            assert (heard(squatter, user) == b"") == is_other
        assert command.returncode == 1


def test_a_page_reaches_no_node_but_a_container_does(closed):
    node = closed.nodes()[0]["port"]
    assert ask(node, headers={**LIST, "Origin": "http://evil.test"}) == 403
    assert ask(node, "GET", "/_atoll/status", {"Host": "evil.test"}) == 403
    client = closed.root.but().db
    client.meta.events.register(
        "before-sign", lambda request, **_: request.headers.add_header("Host", "dynamodb"))
    assert "TableNames" in client.list_tables()


def test_a_peer_without_the_key_is_not_heard(closed):
    node = closed.nodes()[0]
    with socket.create_connection(("127.0.0.1", peer_port(node)), timeout=20) as stranger:
        stranger.sendall(bytes(64))
        while stranger.recv(4096):
            pass
    log = closed.cluster_directory / "nodes" / node["name"] / "node.log"
    wait_until(lambda: "not encrypted with the cluster's key" in log.read_text(), 20, "a word of it")


def test_no_file_tells_an_item_and_all_come_back(closed):
    closed.create_table("hidden", regions=[EU])
    client = closed.client(US)
    client.update_continuous_backups(
        TableName="hidden", PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    put(closed, "hidden", 1)
    assert "are encrypted with key" in closed.atoll("key", "rotate").stdout
    put(closed, "hidden", 2)
    backup = client.create_backup(TableName="hidden", BackupName="kept")["BackupDetails"]["BackupArn"]
    wait_until(lambda: client.describe_backup(BackupArn=backup)["BackupDescription"][
        "BackupDetails"]["BackupStatus"] == "AVAILABLE", 30, "the backup")
    put(closed, "hidden", 3)
    closed.converged("hidden")
    client.restore_table_from_backup(TargetTableName="restored", BackupArn=backup)
    client.restore_table_to_point_in_time(
        SourceTableName="hidden", TargetTableName="latest", UseLatestRestorableTime=True)
    for table in ["restored", "latest"]:
        wait_until(lambda: closed.status(table, US) == "ACTIVE", 40, table)
    assert count(closed, "restored") == 2 and count(closed, "latest") >= 2
    # A snapshot is what a crash leaves: the journal is read back.
    closed.atoll("snapshot", "save", "kept")
    put(closed, "hidden", 4)
    closed.atoll("snapshot", "load", "kept")
    assert [count(closed, "hidden", region) for region in (US, EU)] == [3, 3]
    manifests = list(closed.cluster_directory.glob("vault/**/manifest"))
    assert manifests and all(path.read_bytes().startswith(b"atollenc") for path in manifests)
    closed.stop()
    assert telling(closed) == []
    closed.start()
    assert count(closed, "hidden") == 3


def test_another_key_is_no_damage(closed):
    table = closed.new_table()
    put(closed, table, 1)
    closed.stop()
    keys = closed.cluster_directory / "storage.keys"
    right = keys.read_text()
    keys.write_text("ab" * 32)
    refused = closed.spawn_up(stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    said = refused.communicate(timeout=60)[0].decode()
    assert refused.returncode != 0 and "encrypted with key" in said and "--wipe" not in said
    keys.write_text(right)
    closed.start()
    assert count(closed, table) == 1


def test_keys_that_are_deleted_are_written_again(closed):
    files = {path: path.read_bytes() for path in (
        closed.cluster_directory / name for name in ("storage.keys", "cluster.key"))}
    for path in files:
        path.unlink()
    wait_until(lambda: all(
        path.exists() and path.read_bytes() == held for path, held in files.items()), 20, "the keys")
    assert {stat.S_IMODE(path.stat().st_mode) for path in files} == {0o600}


def test_a_snapshot_whose_keys_are_missing_leaves_the_cluster_as_it_is(closed):
    table = closed.new_table()
    closed.atoll("snapshot", "save", "locked")
    put(closed, table, 1)
    keys = closed.cluster_directory / "storage.keys"
    right = keys.read_text()
    keys.write_text("ab" * 32)
    refused = closed.atoll("snapshot", "load", "locked", check=False)
    keys.write_text(right)
    assert refused.returncode != 0 and "cannot decrypt the snapshot" in refused.stderr
    assert count(closed, table) == 1


def test_nodes_that_are_killed_or_wiped_come_back():
    cluster = ClosedCluster("{inside: closed, at-rest: encrypted}", nodes=3)
    try:
        table = cluster.new_table()
        first, second, third = (node["name"] for node in cluster.nodes())
        for number, fault in enumerate([[first], [second, "--wipe"], [third]]):
            put(cluster, table, number)
            cluster.fault("restart", *fault)
        assert count(cluster, table) == 3
        assert telling(cluster) == []
    finally:
        cluster.close()

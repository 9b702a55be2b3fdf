"""TLS at the endpoints: real clients trust the cluster's authority, hostile ones harm nobody."""
import random
import socket
import ssl
import stat
import subprocess
import sys

import boto3
import botocore.exceptions
import pytest
from botocore.config import Config

from closed import US, ClosedCluster, allow, deny
from conftest import regions_text

HEALTH = b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"


def authority(cluster):
    return cluster.cluster_directory / "tls" / "ca.pem"


def secure(cluster, key=None, host="127.0.0.1", port=None, verify=None):
    return boto3.client(
        "dynamodb", region_name=US, verify=verify or str(authority(cluster)),
        endpoint_url=f"https://{host}:{port or cluster.state['gatewayPort']}",
        aws_access_key_id=key.id if key else "local",
        aws_secret_access_key=key.secret if key else "local",
        config=Config(retries={"total_max_attempts": 1}))


def connect(cluster, version=None):
    context = ssl.create_default_context(cafile=authority(cluster))
    # As Python does by itself from 3.13 on.
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    if version:
        context.set_ciphers("ALL:@SECLEVEL=0")
        context.minimum_version = context.maximum_version = version
    plain = socket.create_connection(("127.0.0.1", cluster.state["gatewayPort"]), 20)
    return context.wrap_socket(plain, server_hostname="localhost", suppress_ragged_eofs=False)


def until_the_end(connection):
    return b"".join(iter(lambda: connection.recv(65_536), b""))


@pytest.fixture(scope="module")
def offered():
    cluster = ClosedCluster("{policies: enforced, tls: offered}")
    yield cluster
    cluster.close()


def test_large_items_pass_both_ways_at_every_endpoint(offered):
    table = offered.new_table()
    item = {"pk": {"S": "a"}, "data": {"B": random.Random(1).randbytes(390_000)}}
    secure(offered, offered.root).put_item(TableName=table, Item=item)
    for host, port in (("localhost", None), ("127.0.0.1", offered.region_port(US))):
        client = secure(offered, offered.root, host, port)
        assert client.get_item(TableName=table, Key={"pk": {"S": "a"}})["Item"] == item


def test_up_says_whom_to_trust_and_the_cli_does(offered):
    assert f"--cacert {authority(offered)}" in offered.output()
    assert stat.S_IMODE(authority(offered).with_name("key.pem").stat().st_mode) == 0o600
    table = offered.new_table()
    environment = offered.client_environment(
        AWS_ENDPOINT_URL_DYNAMODB=offered.endpoint.replace("http:", "https:"),
        AWS_CA_BUNDLE=str(authority(offered)), AWS_ACCESS_KEY_ID=offered.root.id,
        AWS_SECRET_ACCESS_KEY=offered.root.secret)
    done = subprocess.run(
        [sys.executable, "-m", "awscli", "dynamodb", "list-tables"], env=environment,
        capture_output=True, text=True)
    assert table in done.stdout, done.stderr


def test_a_policy_can_ask_for_it(offered):
    user = offered.user(
        allow("ListTables"), deny("*", condition={"Bool": {"aws:SecureTransport": "false"}}))
    assert "TableNames" in secure(offered, user).list_tables()
    with pytest.raises(botocore.exceptions.ClientError, match="explicit deny"):
        user.db.list_tables()


@pytest.mark.filterwarnings("ignore::DeprecationWarning")
def test_versions_before_1_2_are_refused(offered):
    for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
        with connect(offered, version) as connection:
            connection.sendall(HEALTH)
            assert connection.recv(1_000).startswith(b"HTTP/1.1 200")
    with pytest.raises(ssl.SSLError, match="ALERT_PROTOCOL_VERSION"):
        connect(offered, ssl.TLSVersion.TLSv1_1)


def test_requests_sent_ahead_are_all_answered_and_the_end_is_said(offered):
    with connect(offered) as connection:
        connection.sendall(HEALTH * 999 + HEALTH.replace(b"\r\n\r\n", b"\r\nConnection: close\r\n\r\n"))
        assert until_the_end(connection).count(b"healthy:") == 1_000


def test_what_is_no_tls_ends_its_own_connection_alone(offered):
    pid, chance = offered.state["gatewayPid"], random.Random(7)
    with connect(offered) as bystander:
        for _ in range(100):
            with socket.create_connection(("127.0.0.1", offered.state["gatewayPort"]), 20) as hostile:
                body = chance.randbytes(chance.randrange(1, 600))
                hostile.sendall(b"\x16\x03\x01" + len(body).to_bytes(2, "big") + body)
                hostile.shutdown(socket.SHUT_WR)
                assert b"HTTP" not in until_the_end(hostile)
            bystander.sendall(HEALTH)
            assert b"healthy:" in bystander.recv(1_000)
    assert offered.state["gatewayPid"] == pid


def test_where_it_is_required_only_atoll_goes_without(offered, cluster_factory):
    cluster = cluster_factory(text=regions_text(US, security="{tls: required}"))
    with pytest.raises(botocore.exceptions.ClientError, match="AccessDenied.*https://"):
        cluster.client(US).list_tables()
    assert secure(cluster).list_tables()["TableNames"] == []
    assert "TLS" not in cluster.atoll("sql", "SELECT * FROM absent", check=False).stderr
    with pytest.raises(botocore.exceptions.SSLError):
        secure(cluster, verify=str(authority(offered))).list_tables()


def test_the_certificate_stays_and_ones_own_is_not_replaced(offered, cluster_factory):
    cluster = cluster_factory(text=regions_text(US, security="{tls: offered}"))
    folder, first = authority(cluster).parent, authority(cluster).read_bytes()
    cluster.stop()
    cluster.start()
    assert authority(cluster).read_bytes() == first
    cluster.stop()
    (folder / "names").unlink()
    for name in ("cert.pem", "key.pem"):
        (folder / name).write_bytes(authority(offered).with_name(name).read_bytes())
    cluster.start()
    assert secure(cluster, verify=str(authority(offered))).list_tables()["TableNames"] == []
    cluster.stop()
    (folder / "key.pem").write_text("spoilt")
    with pytest.raises(AssertionError, match="cannot use the key"):
        cluster.start()

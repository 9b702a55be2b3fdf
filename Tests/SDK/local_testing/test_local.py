"""`atoll local`: DynamoDB Local's flags, CORS, and the entry points of the container image."""

import contextlib
import http.client
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor

import boto3
import pytest
from botocore.config import Config
from botocore.exceptions import ClientError
from conftest import BINARY, ROOT, end_with_parent, is_running, port_offset, typed, wait_until

from local_testing.test_immediate import create

IMAGE = ROOT / "scripts" / "release.d"
ITEM = typed({"pk": "a", "color": "red"})
LIST_TABLES = {
    "X-Amz-Target": "DynamoDB_20120810.ListTables",
    "Content-Type": "application/x-amz-json-1.0",
    "Authorization": "AWS4-HMAC-SHA256 Credential=key/20260101/local/dynamodb/aws4_request, "
    "SignedHeaders=host, Signature=0",
}
PREFLIGHT = {
    "Access-Control-Request-Method": "POST",
    "Access-Control-Request-Headers": "authorization,x-amz-target",
}


def send(port, method, headers, path="/"):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, 30)) as connection:
        connection.request(method, path, "{}" if method == "POST" else None, headers)
        response = connection.getresponse()
        return response.status, response.headers, response.read()


def send_as_foreign_page(port):
    """The statuses of a form, of images with and without browser headers, and of DNS rebinding."""
    scope = "page/20260101/eu-north-1/dynamodb/aws4_request"
    query = "?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=" + scope.replace("/", "%2F")
    signature = f"AWS4-HMAC-SHA256 Credential={scope}, SignedHeaders=host, Signature=0"
    requests = [
        ("POST", {"Origin": "https://other.test"}, "/" + query),
        ("GET", {"Sec-Fetch-Site": "cross-site"}, "/image" + query),
        ("GET", {}, "/image" + query),
        ("GET", {"Host": "other.test", "Authorization": signature}, "/image"),
    ]
    return [send(port, *request)[0] for request in requests]


class Local:
    """One `atoll local` process, started without ATOLL_HOME."""

    def __init__(self, command, port, log):
        self.port, self.log = port, log
        environment = {k: v for k, v in os.environ.items() if not k.startswith("ATOLL_")}
        environment["PATH"] = f"{BINARY.parent}:{environment['PATH']}"
        with log.open("w") as output:
            self.process = subprocess.Popen(
                [*command, "-port", str(port)],
                cwd=log.parent,
                env=environment,
                stdout=output,
                stderr=output,
                preexec_fn=end_with_parent,
            )

    def output(self):
        return self.log.read_text()

    def ready(self):
        wait_until(lambda: "Ctrl-C stops it" in self.output() or self.process.poll() is not None)
        assert self.process.poll() is None, self.output()
        return self

    def is_listening(self):
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def failure(self):
        return self.process.wait(30), self.output()

    @property
    def directory(self):
        return pathlib.Path(re.search("data in (.*);", self.output())[1])

    def client(self, region="local", key="key"):
        return boto3.client(
            "dynamodb",
            region_name=region,
            endpoint_url=f"http://127.0.0.1:{self.port}",
            aws_access_key_id=key,
            aws_secret_access_key="secret",
            config=Config(retries={"total_max_attempts": 1}),
        )

    def fill(self, **identity):
        client = self.client(**identity)
        assert create(client, "things")["TableStatus"] == "ACTIVE"
        client.put_item(TableName="things", Item=ITEM)

    def items(self, **identity):
        return self.client(**identity).scan(TableName="things", IndexName="by-color")["Items"]

    def tables(self, **identity):
        return self.client(**identity).list_tables()["TableNames"]

    def pids(self, clusters="**"):
        files = self.directory.glob(f"{clusters}/cluster.json")
        states = [json.loads(file.read_text()) for file in files]
        return [pid for s in states for pid in (s["pid"], s["gatewayPid"], s["nodes"][0]["pid"])]

    def stop(self):
        self.process.terminate()
        return self.process.wait(30)


@pytest.fixture
def start(tmp_path):
    servers, first_port = [], 8000 + port_offset()

    def start(*flags, offset=0, program=(BINARY, "local")):
        log = tmp_path / f"{len(servers)}.log"
        servers.append(Local([*program, *flags], first_port + offset, log))
        return servers[-1]

    yield start
    for server in servers:
        server.stop()


def test_the_first_request_after_the_port_opens_succeeds(start):
    server = start("-inMemory", "-disableTelemetry")
    wait_until(server.is_listening)
    status, _, body = send(server.port, "POST", LIST_TABLES)
    assert (status, json.loads(body)) == (200, {"TableNames": []})


def test_all_keys_and_regions_share_tables_with_shared_db(start):
    server = start("-inMemory", "-sharedDb").ready()
    server.fill()
    for region in ("localhost", "ddblocal", "us-west-2", "us-east-1"):
        assert server.items(region=region, key="other") == [ITEM]


def test_each_key_and_region_has_its_own_database_until_ctrl_c(start):
    server = start("-inMemory").ready()
    server.fill()
    assert len(server.pids()) == 3
    clients = [server.client(key="../../other"), server.client(region="us-east-2")]
    with ThreadPoolExecutor(8) as pool:
        assert list(pool.map(lambda c: c.list_tables()["TableNames"], clients * 4)) == [[]] * 8
    assert create(clients[0], "things")["TableStatus"] == "ACTIVE"
    assert (server.items(), server.items(key="../../other")) == ([ITEM], [])
    assert server.tables(region="us-east-2") == []
    clients[0].create_backup(TableName="things", BackupName="backup")
    backups = [c.list_backups()["BackupSummaries"] for c in [*clients, server.client()]]
    assert list(map(len, backups)) == [1, 0, 0]
    assert {path.name for path in (server.directory / "databases").iterdir()} == {"db-1", "db-2"}
    pids = server.pids()
    assert sum(map(is_running, pids)) == 9
    server.process.send_signal(signal.SIGINT)
    assert server.process.wait(30) == 0
    assert not any(map(is_running, pids))
    assert not server.directory.parent.exists()


def test_databases_keep_their_owners_after_kills(start):
    first = start().ready()
    assert first.tables() == []
    first.fill(key="other")
    supervisor = first.pids("databases/db-1")[0]
    os.kill(supervisor, signal.SIGKILL)
    wait_until(lambda: not pathlib.Path(f"/proc/{supervisor}").exists())
    assert first.items(key="other") == [ITEM]
    pids = first.pids()
    first.process.kill()
    first.process.wait()
    second = start("-dbPath", ".", "-optimizeDbBeforeStartup").ready()
    assert second.output().count("compacted from") == 2
    assert second.items(key="other") == [ITEM]
    assert second.tables() == []
    wait_until(lambda: not any(map(is_running, pids)))


def test_crashed_nodes_restart_and_a_dead_node_fails_the_health_check(start):
    server = start("-inMemory").ready()
    server.fill()
    server.fill(key="other")
    nodes = server.pids()[2::3]
    for pid in nodes:
        os.kill(pid, signal.SIGKILL)
    wait_until(lambda: not any(map(is_running, nodes)))

    def has_recovered():
        with contextlib.suppress(ClientError):
            return server.items() == server.items(key="other") == [ITEM]

    wait_until(has_recovered)
    wait_until(lambda: send(server.port, "GET", {})[0] == 400)
    # A fault keeps the node down, so the health check cannot miss the outage.
    name = json.loads((server.directory / "cluster.json").read_text())["nodes"][0]["name"]
    environment = os.environ | {"ATOLL_DIR": str(server.directory.parent)}
    subprocess.check_call([BINARY, "fault", "kill", name], env=environment)
    wait_until(lambda: send(server.port, "GET", {})[0] == 503)


def test_a_database_beyond_the_limit_or_unable_to_start_returns_an_error(start):
    server = start("-inMemory").ready()
    server.fill()
    for number in range(1, 32):
        folder = server.directory / "databases" / f"db-{number}"
        folder.mkdir(parents=True)
        (folder / "owner").write_text(f"key{number}/local")
    with pytest.raises(ClientError, match=r"at most 32 databases.*-sharedDb"):
        server.tables(key="key32")
    (folder / "local.yaml").mkdir()
    with pytest.raises(ClientError, match=r"Cannot open the database.*db-31/supervisor\.log"):
        server.tables(key="key31")
    (folder / "local.yaml").rmdir()
    assert (server.tables(key="key31"), server.items()) == ([], [ITEM])


def test_two_run_at_once_on_adjacent_ports_and_leave_nothing(start, tmp_path):
    one, two = start("-inMemory"), start("-inMemory", offset=1)
    one.ready().fill()
    assert two.ready().client().list_tables()["TableNames"] == []
    status, output = start("-inMemory").failure()
    assert status == 1 and "choose another with -port" in output
    assert one.items() == [ITEM]
    for server in (one, two):
        assert server.directory.exists()
        assert server.stop() == 0
        assert not server.directory.parent.exists()
    assert {path.suffix for path in tmp_path.iterdir()} == {".log"}


def test_down_reports_that_the_data_is_deleted_and_keeps_snapshots(start):
    server = start("-inMemory").ready()
    root = server.directory.parent
    environment = os.environ | {"ATOLL_DIR": str(root)}
    subprocess.check_call([BINARY, "snapshot", "save", "kept"], env=environment)
    assert b"its data was deleted" in subprocess.check_output([BINARY, "down"], env=environment)
    assert not server.directory.exists()
    assert [path.name for path in (root / "snapshots.d").iterdir()] == ["kept.tar.zst"]
    shutil.rmtree(root)


def test_a_snapshot_file_leaves_no_copy_in_memory(start, tmp_path):
    server = start("-inMemory").ready()
    root = server.directory.parent
    environment = os.environ | {"ATOLL_DIR": str(root)}
    subprocess.check_call([BINARY, "snapshot", "save", tmp_path / "seed.snap"], env=environment)
    assert server.stop() == 0
    assert not root.exists()


def test_flags_take_two_dashes_and_down_suggests_the_same_command(start, tmp_path):
    server = start("--sharedDb", "--dbPath=.", "--cors", "*").ready()
    environment = os.environ | {"ATOLL_DIR": str(server.directory.parent)}
    output = subprocess.check_output([BINARY, "down"], env=environment, text=True)
    assert f"atoll local -sharedDb -dbPath {tmp_path} -cors '*' -port {server.port}\n" in output


def test_a_kill_leaves_no_process_and_the_next_start_frees_the_memory(start):
    killed = start("-inMemory").ready()
    killed.fill()
    killed.fill(key="other")
    pids = killed.pids()
    killed.process.kill()
    killed.process.wait()
    wait_until(lambda: not any(map(is_running, pids)))
    assert start("-inMemory").ready().client().list_tables()["TableNames"] == []
    assert not killed.directory.parent.exists()


def test_stored_data_survives_a_kill_a_new_port_and_compaction(start, tmp_path):
    foreign = tmp_path / "shared-local-instance.db"
    foreign.write_text("theirs")
    first = start().ready()
    assert "looks like a database of DynamoDB Local" in first.output()
    first.fill()
    status, output = start(offset=1).failure()
    assert status == 1 and "already running" in output and "-port OTHER_PORT" in output
    first.process.kill()
    first.process.wait()
    second = start("-dbPath", ".", offset=1)
    wait_until(second.is_listening)
    assert second.items() == [ITEM]
    assert second.ready().stop() == 0
    third = start("-dbPath", ".", "-optimizeDbBeforeStartup").ready()
    before, after = re.search(r"compacted from (\d+) to (\d+)", third.output()).groups()
    assert int(after) < int(before)
    assert third.items() == [ITEM]
    assert foreign.read_text() == "theirs"


def test_transient_statuses_can_be_delayed(start):
    server = start("-inMemory", "-delayTransientStatuses").ready()
    for client in (server.client(), server.client(key="other")):
        assert create(client, "slow")["GlobalSecondaryIndexes"][0]["IndexStatus"] == "CREATING"
    wait_until(lambda: client.describe_table(TableName="slow")["Table"]["TableStatus"] == "ACTIVE")


@pytest.mark.parametrize(
    ("flags", "message"),
    [
        ("-inMemory -dbPath .", "cannot be combined"),
        ("-optimizeDbBeforeStartup", "needs -dbPath"),
        ("-dbPath missing", "is not a directory"),
        ("-port 70000", "from 1024 to 65535"),
        ("-cors ,", "not a list of origins"),
        ("-cors -sharedDb", "not a list of origins"),
        ("-shareddb", 'Did you mean "-sharedDb"'),
    ],
)
def test_invalid_flags_are_rejected_before_anything_is_written(tmp_path, flags, message):
    command = [BINARY, "local", *flags.split()]
    done = subprocess.run(
        command, cwd=tmp_path, capture_output=True, text=True, timeout=30, check=False
    )
    assert done.returncode == 2 and message in done.stderr
    assert list(tmp_path.iterdir()) == []


def test_cors_follows_the_allow_list_and_excludes_control_routes(start):
    server = start("-inMemory", "-cors", "http://localhost:3000, app.test").ready()
    port = server.port
    assert send_as_foreign_page(port) == [403] * 4
    assert list(server.directory.rglob("owner")) == []
    for origin in ("http://localhost:3000", "https://app.test:8443"):
        page = {"Origin": origin}
        status, headers, _ = send(port, "OPTIONS", page | PREFLIGHT)
        assert (status, headers["Access-Control-Allow-Origin"]) == (200, origin)
        assert headers["Access-Control-Allow-Headers"] == "authorization,x-amz-target"
        status, headers, body = send(port, "POST", page | LIST_TABLES)
        assert (status, headers["Access-Control-Allow-Origin"]) == (200, origin)
        assert json.loads(body) == {"TableNames": []}
        assert "Access-Control-Allow-Origin" not in send(port, "GET", page, "/_atoll/status")[1]
    for origin in ("http://localhost:3001", "https://app.test.other.test", "null"):
        status, headers, _ = send(port, "OPTIONS", {"Origin": origin} | PREFLIGHT)
        assert (status, headers["Access-Control-Allow-Origin"]) == (403, None)


def test_the_topology_local_is_the_same_without_cors_and_status_400(start, cluster_factory):
    server, cluster = start("-inMemory").ready(), cluster_factory("local")
    origin = "http://localhost:3000"
    for port, expected in [(server.port, (400, origin)), (8000 + cluster.offset, (200, None))]:
        headers = send(port, "OPTIONS", {"Origin": origin} | PREFLIGHT)[1]
        assert (send(port, "GET", {})[0], headers["Access-Control-Allow-Origin"]) == expected
    plan = cluster.json("cluster", "plan", server.directory / "local.yaml", check=False)
    assert [difference["what"] for difference in plan["differences"]] == ["ports"]
    assert create(cluster.client("us-west-2"), "things")["TableStatus"] == "ACTIVE"


@pytest.mark.parametrize(
    ("line", "folder"),
    [
        ("entrypoint -jar DynamoDBLocal.jar -sharedDb -dbPath ./data", "data"),
        ("java -Djava.library.path=./DynamoDBLocal_lib -jar DynamoDBLocal.jar", "."),
        ("entrypoint local", "."),
    ],
    ids=["compose", "testcontainers-go", "atoll"],
)
def test_the_image_accepts_the_command_lines_of_dynamodb_local(start, tmp_path, line, folder):
    (tmp_path / "data").mkdir()
    script, *words = line.split()
    server = start(*words, "--listen", "127.0.0.1", program=[IMAGE / script]).ready()
    server.fill()
    assert server.directory == tmp_path / folder / ".atoll" / "local"
    assert server.stop() == 0

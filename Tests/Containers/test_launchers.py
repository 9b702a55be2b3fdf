"""The images under Compose and Testcontainers."""

import json
import os
import re
import shlex

import pytest
from botocore.exceptions import ClientError
from engine import ROOT, dashboard_link, dynamodb, has_item, run, send, wait_until, write_item
from testcontainers.core.container import DockerContainer
from testcontainers.core.wait_strategies import HttpWaitStrategy, LogMessageWaitStrategy


@pytest.fixture
def compose(tmp_path):
    def compose(line):
        line = line.replace("docker compose", os.environ["COMPOSE"])
        return run(*shlex.split(line, comments=True), cwd=tmp_path).stdout

    return compose


def manual_block(language):
    page = (ROOT / "docs" / "how-to" / "install.md").read_text()
    section = page.split("\n### Three regions and an application\n")[1]
    (block,) = re.findall(rf"```{language}\n(.*?)```", section, re.DOTALL)
    return block


def replica_statuses():
    table = dynamodb("http://127.0.0.1:8000", "eu-west-1").describe_table(TableName="visits")
    return {replica["ReplicaStatus"] for replica in table["Table"]["Replicas"]}


def hits(region):
    client = dynamodb("http://127.0.0.1:8000", region)
    items = client.scan(TableName="visits", ConsistentRead=True)["Items"]
    return sum(int(item["hits"]["N"]) for item in items)


def test_the_compose_file_of_the_manual(compose, tmp_path):
    (tmp_path / "compose.yaml").write_text(manual_block("yaml"))
    up, link, fault, app_log, heal, down = manual_block("sh").splitlines()
    compose(up)
    status, page = send(dashboard_link(compose(link)))
    assert status == 200 and "<html" in page
    wait_until(lambda: compose(app_log).count('"hits"') >= 3)
    wait_until(lambda: replica_statuses() == {"ACTIVE"})
    wait_until(lambda: hits("us-east-1") and hits("ap-northeast-1"))

    compose(fault)
    wait_until(lambda: '"hits"' not in compose(app_log).splitlines()[-1])
    acknowledged = compose(app_log).count('"hits"')
    compose(heal)
    wait_until(lambda: hits("ap-northeast-1") > acknowledged)

    compose(down)
    compose(up + " atoll")
    assert hits("eu-west-1") > acknowledged


def test_health_checks_written_for_dynamodb_local(compose, tmp_path):
    code = "curl -s -o /dev/null -w '%{http_code}'"
    checks = [
        "curl -sf http://localhost:8000/shell",
        f'[ "$$({code} -I http://localhost:8000)" == 400 ]',
        f'[[ "$$({code} http://dynamodb:8000)" == 400 ]]',
        ": >/dev/tcp/127.0.0.1/8000",
    ]
    service = {
        "image": "atoll-local",
        "command": "-jar DynamoDBLocal.jar -sharedDb -inMemory",
        "ports": ["127.0.0.1:8000:8000"],
        "healthcheck": {"test": " && ".join(checks), "retries": 30},
    }
    (tmp_path / "compose.yaml").write_text(json.dumps({"services": {"dynamodb": service}}))
    compose("docker compose up --wait")
    write_item("http://127.0.0.1:8000")
    assert has_item("http://127.0.0.1:8000")


@pytest.mark.parametrize(
    ("image", "command", "strategy"),
    [
        ("atoll-local", None, LogMessageWaitStrategy("CorsParams")),
        ("atoll", "up two-small", HttpWaitStrategy(8090, "/v1/ready")),
    ],
)
def test_testcontainers_injects_a_fault(image, command, strategy):
    token = "a-token-for-this-test"
    container = DockerContainer(f"localhost/{image}", command=command)
    container.with_exposed_ports(8000, 8090).with_env("ATOLL_API_TOKEN", token)
    with container.waiting_for(strategy):
        url, api = (f"http://127.0.0.1:{container.get_exposed_port(p)}" for p in (8000, 8090))
        faults, bearer = api + "/v1/faults", f"Bearer {token}"
        words = {"words": ["endpoint", "us-east-1", "--shape", "errors"]}
        fault = json.loads(send(faults + "/parse", "POST", words, Authorization=bearer)[1])
        status, text = send(faults, "POST", fault, Authorization=bearer)
        assert status in (200, 201), text
        with pytest.raises(ClientError):
            dynamodb(url).list_tables()
        assert send(faults, "DELETE", Authorization=bearer)[0] == 200
        write_item(url)
        assert has_item(url)

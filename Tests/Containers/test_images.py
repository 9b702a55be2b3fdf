"""The images under the options that people pass to `docker run`."""

import os

import pytest
from engine import (
    ROOT,
    Container,
    dashboard_link,
    dynamodb,
    has_item,
    podman,
    run,
    send,
    wait_until,
    write_item,
)

UP = "atoll up two-small"
LOCAL = "atoll-local -jar DynamoDBLocal.jar"
# Unlike Docker, podman mounts a writable /tmp by default.
READ_ONLY = "--read-only --read-only-tmpfs=false"


@pytest.mark.parametrize("line", [UP, "atoll-local"])
def test_published_ports_serve_data_faults_and_the_dashboard(line):
    container = Container.start(line)
    url, api = container.url(), container.url(8090)
    container.ready().shell("cd / && atoll fault kill us-east-1")
    assert container.is_healthy()
    token = dashboard_link(container.shell("atoll status --link")).partition("token=")[2]
    assert token not in container.log()
    status, page = send(f"{api}/?token={token}")
    assert status == 200 and "<html" in page

    faults, bearer = api + "/v1/faults", f"Bearer {token}"
    assert send(faults, "DELETE")[0] == 401
    assert send(faults, "DELETE", Authorization=bearer + "x")[0] == 401
    assert send(faults, "DELETE", Authorization=bearer, Origin="http://other.test")[0] == 403
    assert "kill" in send(faults, Authorization=bearer)[1]
    assert send(faults, "DELETE", Authorization=bearer)[0] == 200

    write_item(url)
    assert has_item(url)
    (endpoint,) = dynamodb(url).describe_endpoints()["Endpoints"]
    assert endpoint["Address"].removeprefix("http://") == url.removeprefix("http://")
    assert "us-east-1" in podman("exec", "--user=root", container.name, "atoll", "status")


def test_a_container_without_a_cluster_is_unhealthy():
    assert not Container.start("--entrypoint sleep atoll infinity").is_healthy()


@pytest.mark.parametrize("line", [UP, f"--entrypoint java {LOCAL}", "--init atoll-local"])
def test_pid_1_reaps_orphans_and_forwards_signals(line):
    container = Container.start(line).ready()
    orphan = int(container.shell("tail -f /dev/null &>/dev/null & echo $!"))
    assert container.shell(f"grep PPid /proc/{orphan}/status").split() == ["PPid:", "1"]
    container.shell(f"kill {orphan}")
    wait_until(lambda: str(orphan) not in container.shell("ls /proc").split())
    podman("kill", "--signal=TERM", container.name)
    assert container.exit_status() == 0


@pytest.mark.parametrize(
    "line",
    [
        f"--user 12345 {READ_ONLY} --cap-drop all {UP}",
        f"--user 12345 {READ_ONLY} -v data:/data {LOCAL} -dbPath /data",
        f"-v data:/home/dynamodblocal/data {LOCAL} -sharedDb -dbPath ./data",
        f"--user root -v 'FOLDER:/any path' {LOCAL} -dbPath '/any path'",
        "--user 12345 atoll -server -jar DynamoDBLocal.jar",
    ],
)
def test_data_survives_a_kill(line, tmp_path):
    container = Container.start(line.replace("FOLDER", str(tmp_path))).ready()
    write_item(container.url())
    podman("kill", container.name)
    assert container.exit_status() == 137
    podman("start", container.name)
    assert has_item(container.ready().url())


@pytest.mark.parametrize("image", ["atoll", "atoll-local"])
def test_any_user_can_write_to_the_data_folders(image):
    # podman gives a new volume to the container's user, but Docker copies the image's modes.
    folders = [".", "/data", "/home/dynamodblocal", "/home/dynamodblocal/data"]
    options = ["--user=12345", "--image-volume=ignore", "--entrypoint=touch"]
    podman("run", *options, image, *(folder + "/file" for folder in folders))


@pytest.mark.parametrize(
    ("line", "fix"),
    [
        (f"{READ_ONLY} atoll-local", "--tmpfs /tmp"),
        (f"-v FOLDER:/db {LOCAL} -dbPath /db", "--user 4321"),
        (f"-v FOLDER:/data {UP}", "--user 4321"),
    ],
)
def test_an_unwritable_folder_names_a_fix_that_works(line, fix, tmp_path):
    os.chown(tmp_path, 4321, 4321)
    tmp_path.chmod(0o755)
    line = line.replace("FOLDER", str(tmp_path))
    failed = Container.start(line)
    assert failed.exit_status() != 0
    assert fix in failed.log()
    write_item(Container.start(f"{fix} {line}").ready().url())


def test_a_second_container_leaves_a_volume_in_use_alone():
    line = f"-v data:/data {LOCAL} -dbPath /data"
    first = Container.start(line).ready()
    write_item(first.url())
    assert Container.start(line).exit_status() != 0
    assert first.is_healthy() and has_item(first.url())


def test_detach_is_rejected():
    container = Container.start(f"{UP} --detach")
    assert container.exit_status() == 2
    assert "docker run --detach" in container.log()


def test_the_wrapper_script_runs_a_cluster(monkeypatch):
    monkeypatch.setenv("ATOLL_ENGINE", "podman")
    script = ROOT / "scripts" / "release.d" / "atoll-in-container"
    output = run(script, "up", "two-small", "--detach").stdout
    write_item("http://127.0.0.1:8000")
    assert "items" in run(script, "tables").stdout
    assert "token=" not in output
    assert send(dashboard_link(run(script, "status", "--link").stdout))[0] == 200

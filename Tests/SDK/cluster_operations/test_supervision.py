"""What the supervisor does when its processes end although nobody asked them to."""
import os
import signal
import socket
import subprocess

import pytest
from conftest import BINARY, Cluster, is_running, regions_text, unique, wait_until
from rawhttp import ask

REGIONS = ["us-east-1", "eu-west-1"]
US, EU = REGIONS


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=regions_text(US, EU))
    yield cluster
    cluster.close()


def gateway(cluster):
    return cluster.json("status")["gateway"]


def kill_gateway(cluster):
    """Kills the gateway's process and returns its id."""
    pid = gateway(cluster)["pid"]
    os.kill(pid, signal.SIGKILL)
    return pid


def wait_for_another(cluster, pid):
    def is_another():
        report = gateway(cluster)
        return report["state"] == "ready" and report["pid"] != pid and report

    return wait_until(is_another, 20, "another gateway")


def test_a_killed_gateway_is_replaced_at_once(cluster):
    table = unique("kept")
    cluster.create_table(table, US)
    cluster.put(table, US, "before", n=1)
    before = gateway(cluster)
    ports = [cluster.state["gatewayPort"], *(cluster.region_port(region) for region in REGIONS)]
    pid = kill_gateway(cluster)
    report = wait_for_another(cluster, pid)
    assert not is_running(pid)
    assert report["restarts"] == before["restarts"] + 1
    assert report["lastEnd"]["how"] == "killed by signal 9" and report["port"] == before["port"]
    assert cluster.get(table, US, "before") == {"pk": "before", "n": 1}
    assert [ask(port, "ListTables", {}).status for port in ports] == [200, 200, 200]
    # Everybody is told: on the terminal, in the state's file, by status.
    wait_until(lambda: "the gateway is back after" in cluster.output(), 10, "the news")
    assert "the gateway exited: killed by signal 9; restarting" in cluster.output()
    assert cluster.state["gatewayPid"] == report["pid"]
    text = cluster.atoll("status").stdout
    assert "ready" in text.split("\n")[0] and "killed by signal 9" in text.split("\n")[0]


def test_faults_of_endpoints_outlive_the_gateway(cluster):
    refusing = cluster.fault("endpoint", EU, "--shape", "refuse")
    failing = cluster.fault("endpoint", US, "--shape", "errors")
    port = cluster.region_port(EU)
    pid = kill_gateway(cluster)
    # Not for a moment does it serve what it must not.
    accepted, statuses = 0, set()
    while gateway(cluster)["state"] != "ready" or gateway(cluster)["pid"] == pid:
        for _ in range(20):
            with socket.socket() as probe:
                accepted += probe.connect_ex(("127.0.0.1", port)) == 0
            try:
                statuses.add(ask(cluster.region_port(US), "ListTables", {}).status)
            except (ConnectionError, AttributeError):
                pass
    statuses.add(ask(cluster.region_port(US), "ListTables", {}).status)
    assert accepted == 0 and statuses == {503}
    cluster.heal(refusing)
    assert ask(port, "ListTables", {}).status == 200
    cluster.heal(failing)
    assert ask(cluster.region_port(US), "ListTables", {}).status == 200


def test_a_gateway_that_does_not_last_is_started_later_and_later(cluster):
    def kill_again():
        status = cluster.json("status")
        report = status["gateway"]
        if report["pid"]:
            try:
                os.kill(report["pid"], signal.SIGKILL)
            except ProcessLookupError:
                pass
        return report["state"] == "dead" and (report["nextStartMs"] or 0) > 800 and status

    status = wait_until(kill_again, 30, "a gateway that waits for its next start")
    assert status["gateway"]["lastEnd"]["inARow"] >= 5 and status["phase"] == "degraded"
    assert " times in a row; restarting in " in cluster.output()
    # Healing does not wait for that, and says "nothing is left" only when it serves.
    assert cluster.heal()["left"] == []
    assert cluster.json("status")["phase"] == "ready"
    assert ask(cluster.region_port(US), "ListTables", {}).status == 200


def test_a_gateway_that_says_nothing_is_not_called_ready(cluster):
    pid = gateway(cluster)["pid"]
    os.kill(pid, signal.SIGSTOP)
    try:
        status = cluster.json("status")
        assert status["gateway"]["state"] == "silent" and status["phase"] == "degraded"
    finally:
        os.kill(pid, signal.SIGCONT)
    assert cluster.json("status")["phase"] == "ready"


def test_healing_starts_nodes_that_ended_by_themselves(cluster):
    pid = cluster.node("eu-west-1-a")["pid"]
    os.kill(pid, signal.SIGKILL)
    wait_until(lambda: cluster.node("eu-west-1-a")["pid"] is None, 10, "the death being noticed")
    assert cluster.json("status")["phase"] == "degraded"
    # A fault that is refused changes nothing, and so there is nothing to undo.
    done = cluster.atoll("fault", "kill", "eu-west-1-a", check=False)
    assert done.returncode == 1 and "the target is not running" in done.stderr
    assert cluster.node("eu-west-1-a")["pid"] is None
    done = cluster.atoll("heal", "--all")
    assert "restarted eu-west-1-a, which had exited: killed by signal 9" in done.stdout
    assert "No active faults." in done.stdout
    assert cluster.node("eu-west-1-a")["pid"] not in (None, pid)


def test_a_cluster_that_stops_starts_nothing_again(cluster):
    """The end comes while `heal --all` brings one killed node after the other back."""
    for region in REGIONS:
        cluster.fault("kill", region)
    command = [BINARY, "heal", "--all"]
    quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
    with subprocess.Popen(command, cwd=cluster.directory, env=cluster.environment, **quiet):
        wait_until(lambda: any(node["pid"] for node in cluster.nodes()), 20, "a node's return")
        cluster.process.send_signal(signal.SIGTERM)
        assert cluster.process.wait(20) == 0
    told = cluster.output().split("\nstopping ")[1]
    assert told.splitlines()[1:] == ["stopped"]
    cluster.start()

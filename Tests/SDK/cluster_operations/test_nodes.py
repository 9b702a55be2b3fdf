"""Nodes come and go while clients write, and nothing is lost, whoever is killed in the middle."""
import json
import os
import signal
import subprocess

import pytest
from conftest import BINARY, is_running, wait_until
from workload import CountedLoad

US = "us-east-1"
A, B, C, A2, B2 = (f"{US}-{name}" for name in ["a", "b", "c", "a2", "b2"])
TOPOLOGY = f"name: elastic\nregions: [{US}]\npartitions-per-table: 8\n"
KEYS = {f"key-{number}" for number in range(200)}


@pytest.fixture
def cluster(cluster_factory):
    cluster = cluster_factory(text=TOPOLOGY)
    cluster.create_table("kept", US)
    with cluster.resource(US).Table("kept").batch_writer() as batch:
        for key in KEYS:
            batch.put_item({"pk": key, "data": "x" * 500})
    return cluster


def change(cluster, *arguments):
    """A change that must end well; its report."""
    report = cluster.json(*arguments, timeout=240)["change"]
    assert report["state"] == "done" and report["proof"], report
    return report


def names(cluster):
    return sorted(node["name"] for node in cluster.nodes(US))


def holders(cluster):
    """The nodes of each partition, as its leader has them."""
    return [
        sorted(report["members"]) for reports in cluster.partitions("kept", US).values()
        for report in reports.values() if report["role"] == "leader"]


def begin(cluster, *arguments):
    """Asks for a change, and kills the command once the cluster is at it."""
    before = cluster.json("status")["change"]
    command = subprocess.Popen(
        [BINARY, *arguments], cwd=cluster.directory, env=cluster.environment, stdout=subprocess.DEVNULL)
    wait_until(
        lambda: (cluster.json("status")["change"] or {}).get("id") != (before or {}).get("id"), 60,
        "the change's beginning")
    command.kill()
    command.wait()


def pid(cluster, name, besides=None):
    def found():
        pids = [node["pid"] for node in cluster.nodes() if node["name"] == name]
        return pids and pids[0] != besides and pids[0]

    return wait_until(found, 60, f"a process of {name}")


def refusal(cluster, *arguments):
    done = cluster.atoll(*arguments, check=False)
    assert done.returncode == 1, done.stdout
    return done.stderr


def test_nodes_are_added_removed_and_replaced_under_load_and_no_request_fails(cluster):
    ports = {node["name"]: node["port"] for node in cluster.nodes()}
    with CountedLoad(cluster, "kept", [US]) as load:
        report = change(cluster, "node", "add", US, "--count", 2)
        assert names(cluster) == [A, A2, B, B2, C]
        moves = report["moves"][0]
        held = sum(node in (A2, B2) for nodes in holders(cluster) for node in nodes)
        assert 0 < held == moves["byRing"] <= moves["moved"] and moves["bytes"] > 0, moves
        assert {A2, B2} <= set(cluster.leaders("kept", US).values())
        load.go_on()

        former = cluster.node(A)["pid"]
        change(cluster, "node", "remove", A)
        assert not is_running(former) and not cluster.data(A).exists()
        load.go_on()

        text = cluster.atoll("node", "replace", C, timeout=240).stdout
        assert f"{C}2 joins" in text and "8 of 24 replicas" in text and "✗" not in text, text
    assert names(cluster) == [A2, B, B2, f"{C}2"] and cluster.node(B)["port"] == ports[B]
    # One copy in each zone, as before.
    assert [[node[len(US) + 1] for node in nodes] for nodes in holders(cluster)] == [list("abc")] * 8
    assert load.failures == []
    assert set(load.check()) == KEYS
    assert cluster.json("status")["phase"] == "ready"
    assert A2 in cluster.atoll("top", "--once").stdout.replace(" a2", f" {A2}")

    # What was done by hand outlives a start with the same file, and a plan tells of it.
    ports = {node["name"]: node["port"] for node in cluster.nodes()}
    cluster.stop()
    cluster.start()
    assert {node["name"]: node["port"] for node in cluster.nodes()} == ports
    assert "keeping 4 from the last run, although the file specifies 3" in cluster.output()
    assert [row["steps"] for row in cluster.json("cluster", "plan")["differences"]] == [f"{B2} leaves"]
    assert set(load.check()) == KEYS


def test_what_zones_forbid_is_refused(cluster):
    assert f"Did you mean {US}?" in refusal(cluster, "node", "add", "us-east-2")
    assert "there is no node" in refusal(cluster, "node", "replace", f"{US}-d")
    change(cluster, "node", "add", US)
    text = refusal(cluster, "node", "remove", B)
    assert "last node of zone b" in text and f"atoll node replace {B}" in text
    for node in (A, B, C):
        cluster.fault("kill", node)
    assert "its catalog has no leader" in refusal(cluster, "node", "replace", A)
    assert names(cluster) == [A, A2, B, C]


def test_a_dead_node_is_replaced(cluster):
    with CountedLoad(cluster, "kept", [US]) as load:
        cluster.fault("kill", B, "--wipe")
        change(cluster, "node", "replace", B)
        load.go_on()
    assert holders(cluster) == [[A, B2, C]] * 8
    assert cluster.json("faults")["faults"] == [] and cluster.heal()["left"] == []
    # The new copies are whole: the region does without another of the old ones.
    cluster.fault("kill", A)
    assert set(load.check()) == KEYS


def hold(cluster, *arguments):
    """Begins a change that cannot end before all is healed: whoever joins zone b is cut off."""
    cluster.fault("partition", f"{US}/b", "rest")
    begin(cluster, *arguments)


def test_a_change_outlives_its_command_the_new_node_the_old_one_and_the_supervisor(cluster):
    with CountedLoad(cluster, "kept", [US]) as load:
        hold(cluster, "node", "replace", B)
        first = pid(cluster, B2)
        os.kill(first, signal.SIGKILL)
        pid(cluster, B2, besides=first)
        os.kill(cluster.node(B)["pid"], signal.SIGKILL)
        processes = cluster.processes()
        cluster.stop(signal.SIGKILL)
        wait_until(lambda: not any(map(is_running, processes)), 30, "the end of all processes")
        assert f"leaving {B} " in (cluster.cluster_directory / "charter").read_text()
        cluster.start()
        assert change(cluster, "cluster", "wait")["resumed"]
        load.go_on()
    assert holders(cluster) == [[A, B2, C]] * 8 and names(cluster) == [A, B2, C]
    assert set(load.check()) == KEYS


def test_a_change_outlives_the_leader_of_the_catalog(cluster):
    with CountedLoad(cluster, "kept", [US]) as load:
        hold(cluster, "node", "add", US, "--zone", "b")

        def leader():
            return next((name for name in (A, C) if cluster.control(name, "ring")["leadsCatalog"]), None)

        killed = wait_until(leader, 60, "a leader outside zone b")
        cluster.atoll("heal", "f1")
        os.kill(cluster.node(killed)["pid"], signal.SIGKILL)
        report = json.loads(cluster.atoll("cluster", "wait", "--json", check=False, timeout=240).stdout)["change"]
        assert report["failures"] == [] and report["moves"][0]["moved"] > 0, report
        load.go_on()
    assert any(B2 in nodes for nodes in holders(cluster)) and set(load.check()) == KEYS


def test_a_new_node_that_does_not_last_is_given_up_and_the_old_one_stays(cluster):
    with CountedLoad(cluster, "kept", [US]) as load:
        hold(cluster, "node", "replace", B)
        killed = pid(cluster, B2)
        os.kill(killed, signal.SIGKILL)
        assert "another change is in progress" in refusal(cluster, "node", "add", US)
        for _ in range(3):
            killed = pid(cluster, B2, besides=killed)
            os.kill(killed, signal.SIGKILL)
        cluster.atoll("heal", "f1")
        done = cluster.atoll("cluster", "wait", "--json", check=False, timeout=240)
        report = json.loads(done.stdout)["change"]
        assert done.returncode == 1 and f"{B2} failed to join" in report["failures"][0], report
        load.go_on()
    assert holders(cluster) == [[A, B, C]] * 8 and names(cluster) == [A, B, C]
    assert set(load.check()) == KEYS


def test_an_add_that_another_command_calls_back_fails(cluster):
    cluster.fault("partition", f"{US}/b", "rest")
    adding = subprocess.Popen(
        [BINARY, "node", "add", US, "--zone", "b"], cwd=cluster.directory, env=cluster.environment,
        stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
    pid(cluster, B2)
    # Done, but not all can be shown while zone b is cut off.
    done = cluster.atoll("node", "remove", B2, check=False, timeout=240)
    assert done.returncode == 2 and f"✗ replicas: {B}: 0 of" in done.stdout, done.stdout
    assert f"command removed {B2}" in adding.communicate(timeout=60)[1] and adding.returncode == 1
    assert names(cluster) == [A, B, C]

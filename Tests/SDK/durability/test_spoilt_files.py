"""A cluster's files, spoilt in every way: it serves all that it had, or says why not."""
import os
import shutil
import signal
import subprocess

import pytest
from conftest import BINARY, Cluster, error_of, is_running, process_state, regions_text, wait_until

US = "us-east-1"
A, B = f"{US}-a", f"{US}-b"
ITEM = {"pk": "key", "n": 1}


def spoil(path, how):
    was = path.read_bytes() if path.is_file() else None
    remove(path)
    if how == "a directory" or how == "empty" and was is None:
        path.mkdir()
    elif how != "gone":
        path.write_bytes({
            "empty": b"", "cut": (was or b"")[:len(was or b"") // 2], "garbage": b"\xff9 z\n" * 99,
            "a great number": b"%d\n" % (2 ** 64 - 1),
        }[how])


def remove(path):
    shutil.rmtree(path) if path.is_dir() else path.unlink(missing_ok=True)


def put_back(copy, path):
    remove(path)
    shutil.copytree(copy, path)


def filled(cluster):
    cluster.create_table("kept", US)
    cluster.put("kept", US, "key", n=1)
    return cluster


def serves(cluster):
    return cluster.get("kept", US, "key") == ITEM


def refusal(cluster, *prefix):
    """What a start in the background says that must fail."""
    words = ["up", cluster.topology, "--detach", "--port-offset", str(cluster.offset)]
    done = subprocess.run(["timeout", "30", *prefix, BINARY, *words], cwd=cluster.directory,
                          env=cluster.environment, capture_output=True, text=True)
    if done.returncode == 0:
        cluster.atoll("down")
    assert done.returncode == 1, done.stdout + done.stderr
    return done.stderr


@pytest.fixture(scope="module")
def young():
    """One node with an item, killed soon after its first start; and a copy of what that left."""
    cluster = filled(Cluster(text=regions_text(US)))
    pids = cluster.processes()
    for pid in reversed(pids):
        os.kill(pid, signal.SIGKILL)
    cluster.process.wait()
    wait_until(lambda: not any(map(is_running, pids)))
    cluster.home = cluster.cluster_directory
    shutil.copytree(cluster.home, cluster.directory / "left")
    yield cluster
    cluster.close()


@pytest.fixture
def killed(young):
    put_back(young.directory / "left", young.home)
    yield young
    young.stop()


# While nothing runs

@pytest.mark.parametrize("how", ["empty", "cut", "garbage", "a great number", "gone"])
def test_no_file_beside_the_data_is_needed(killed, how):
    for name in ["cluster.json", "charter", "starts", "topology.yaml", "conflicts", "clocks",
                 "gateway.log", "nodes/.stray", f"nodes/{A}/node.log", f"nodes/{A}/data/start"]:
        spoil(killed.home / name, how)
    killed.start()
    assert serves(killed)


@pytest.mark.parametrize("name", ["cluster.json", "charter", "topology.yaml", "supervisor.log",
                                  "gateway.log", f"nodes/{A}/node.log"])
def test_a_directory_in_the_place_of_a_file_is_named(killed, name):
    spoil(killed.home / name, "a directory")
    text = refusal(killed)
    assert f"{name}: Is a directory" in text and "Move the conflicting" in text


@pytest.mark.parametrize("pattern", [
    "identity", "db", "db/CURRENT", "db/MANIFEST-*", "db/*.sst", "journal", "journal/*.log"])
def test_whatever_happens_to_a_part_of_the_data_is_damage(killed, pattern):
    data = killed.home / "nodes" / A / "data"
    for how in ["empty", "garbage", "a directory", "gone"]:
        put_back(killed.directory / "left", killed.home)
        spoil(max(data.glob(pattern)), how)
        node = subprocess.run(
            [BINARY, "node", "--topology", killed.topology, "--node", A, "--data", data,
             "--cluster", killed.home.name, "--port-offset", str(killed.offset)],
            capture_output=True, text=True, timeout=20)
        assert node.returncode == 3, (how, node.stderr)


def test_what_is_left_of_data_is_not_taken_for_a_strangers_files(killed):
    for name in ["db", "identity"]:
        remove(killed.data(A) / name)
    assert "its data is corrupt" in refusal(killed)


def test_data_that_cannot_be_read_do_not_pass_for_lost(killed):
    data = killed.data(A)
    powerless = ["setpriv", "--bounding-set=-dac_override,-dac_read_search", "--inh-caps=-all"]
    data.chmod(0)
    try:
        text = refusal(killed, *(powerless if os.geteuid() == 0 else []))
    finally:
        data.chmod(0o755)
    assert "Permission denied" in text and "--fresh" not in text


# Yesterday's data

def test_a_copy_that_is_put_back_is_refused_until_somebody_says_that_it_is_whole(killed):
    killed.start()
    copy = killed.directory / "during-the-last-start"
    # No file comes or goes while they are copied.
    pid = killed.node(A)["pid"]
    os.kill(pid, signal.SIGSTOP)
    wait_until(lambda: process_state(pid) == "T")
    shutil.copytree(killed.data(A), copy)
    os.kill(pid, signal.SIGCONT)
    killed.stop()
    put_back(copy, killed.data(A))
    text = refusal(killed)
    assert "is from an earlier start" in text and f"rm {killed.home}/starts" in text
    (killed.home / "starts").unlink()
    killed.start()
    assert serves(killed)


def test_a_node_that_missed_a_start_is_let_in_and_a_former_disk_is_not(cluster_factory):
    cluster = filled(cluster_factory(text=regions_text(US, nodes=3)))
    cluster.stop()
    whole = cluster.directory / "whole"
    shutil.copytree(cluster.data(B), whole)
    remove(cluster.data(B) / "db" / "CURRENT")
    cluster.start()
    assert "2 of 3" in cluster.output()
    cluster.stop()
    put_back(whole, cluster.data(B))
    cluster.start()
    wait_until(lambda: cluster.json("status")["phase"] == "ready", 20, "all three being ready")
    cluster.fault("restart", B, "--wipe")
    kill = cluster.fault("kill", B)
    put_back(whole, cluster.data(B))
    healed = cluster.atoll("heal", kill["id"], check=False)
    assert healed.returncode == 1 and "is from an earlier start" in healed.stdout
    assert serves(cluster)


# While it runs

def test_a_cluster_mends_the_files_that_it_needs(killed):
    killed.start()
    texts = {killed.home / name: (killed.home / name).read_bytes() for name in ["charter", "topology.yaml"]}
    for how in ["garbage", "gone"]:
        for path in [killed.home / "cluster.json", *texts]:
            spoil(path, how)
        wait_until(lambda: all(path.exists() and path.read_bytes() == texts[path] for path in texts))
        wait_until(lambda: killed.atoll("status", check=False).returncode == 0)
        killed.fault("restart", A)
    assert serves(killed)


@pytest.mark.parametrize("is_replaced", [False, True])
def test_a_cluster_ends_with_its_directory(killed, is_replaced):
    killed.start()
    wait_until(lambda: killed.state["phase"] == "ready")
    pids, moved = killed.processes(), killed.directory / "moved"
    killed.home.rename(moved)
    if is_replaced:
        killed.home.mkdir()
    assert killed.process.wait(20) == 1 and not any(map(is_running, pids))
    assert "was deleted, moved or replaced" in killed.output()
    assert not list(killed.home.glob("*"))
    moved.rename(killed.home)
    killed.start()
    assert serves(killed)


def test_a_node_ends_with_its_data(killed):
    killed.start()
    pid = killed.node(A)["pid"]
    killed.data(A).rename(killed.directory / "deleted")
    wait_until(lambda: not is_running(pid), 10, "the node's end")
    assert f"the data of {A} was deleted while it ran" in killed.output()


def test_a_disk_that_refuses_writes_says_why_and_is_not_called_healed(killed):
    killed.start()
    journal = killed.data(A) / "journal"
    journal.rename(journal.with_name("aside"))
    client = killed.client(US, retries=0)

    def write_more_than_a_segment():
        for _ in range(30):
            client.put_item(TableName="kept", Item={"pk": {"S": "big"}, "b": {"S": "x" * 390_000}})

    assert error_of(write_more_than_a_segment)[0] == "InternalServerError"
    status = killed.atoll("status").stdout
    assert "disk fails" in status and "No such file or directory" in status
    healed = killed.atoll("heal", "--all", check=False)
    assert healed.returncode == 1 and f"{A} cannot write" in healed.stdout
    journal.with_name("aside").rename(journal)
    wait_until(lambda: killed.atoll("heal", "--all", check=False).returncode == 0)
    assert serves(killed)

"""Nodes on many hosts: agents in network namespaces, and `atoll up --attach` beside the clients.

The tests of this file go on with one cluster, in their order.
"""
import json
import os
import secrets
import shutil
import signal
import socket
import subprocess
import urllib.request

import pytest

from attached import ASKED_TRIP, EAST, REAL_TRIP, WEST, WEST_CLOCK, Attached
from conftest import BINARY, ROOT, error_of, is_running, process_state, wait_until
from manual.test_pages import is_alike, sessions, shape

pytestmark = pytest.mark.dynamic

A, B, C, FAR = f"{EAST}-a", f"{EAST}-b", f"{EAST}-c", f"{WEST}-a"
SECOND = 10**9


@pytest.fixture(scope="module")
def far():
    cluster = Attached()
    try:
        for node in cluster.hosts:
            if node != C:
                cluster.start_agent(node)
        wait_until(lambda: f"for the agent of {C} on" in cluster.agent_log(A), what="a word of who lacks")
        assert not (cluster.folder(A) / "data").exists(), "a cluster is founded by all its nodes"
        # Others may found it with the name of a disk whose agent does not hear of that.
        disk = (cluster.folder(A) / "disk.json").read_text()
        assert cluster.stop_agent(A) == 0
        shutil.copytree(cluster.folder(A), cluster.directory / "image")
        cluster.start_agent(A)
        wait_until(lambda: cluster.agent_log(A).count("is listening on") == 2)
        assert (cluster.folder(A) / "disk.json").read_text() == disk
        cluster.start_agent(C)
        # Nobody is attached yet.
        wait_until(lambda: all(map(cluster.serves, cluster.hosts)), 60, "all nodes serving")
        cluster.start()
        cluster.create_table("orders", regions=[WEST])
        yield cluster
    finally:
        cluster.close()


def wait_for(far, node, state):
    def seen():
        standing = far.standing()[node]
        return standing if standing["state"] == state and (state != "ready" or standing["report"]) else None
    return wait_until(seen, 40, f"{node} being {state}")


def is_well(far):
    """Nothing is left of any fault, by the cluster's own probes."""
    return far.atoll("heal", "--all", check=False).returncode == 0


def put_back(far, node, copy):
    shutil.rmtree(far.folder(node))
    (far.directory / copy).rename(far.folder(node))
    far.start_agent(node)


def attach_beside(far, *options, topology=None, **environment):
    """Another supervisor, on a host of its own so that its ports are free."""
    command = [BINARY, "up", topology or far.topology, "--attach", "--port-offset", far.offset, *options]
    return subprocess.Popen(
        far.network.add().inside(*command), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
        env=far.environment | {"ATOLL_DIR": str(far.directory / secrets.token_hex(4))} | environment,
    )


def test_clocks_are_measured_and_lag_is_not_fooled_by_them(far):
    for number in range(20):
        far.put("orders", EAST, f"east{number}")
        far.put("orders", WEST, f"west{number}")
    far.converged("orders")
    report = far.json("lag")
    clocks = {host["host"]: host for host in report["hosts"]}
    for node, wrong_by in ((A, 0), (C, 0), (FAR, WEST_CLOCK)):
        clock = clocks[far.hosts[node].address]
        assert abs(clock["clockOffsetNs"] - wrong_by * SECOND) <= clock["clockErrorNs"] < SECOND, clock
    assert clocks[far.hosts[FAR].address]["clockErrorNs"] >= REAL_TRIP / 2 * SECOND
    routes = [entry for entry in report["lag"] if entry["window"] == 60]
    assert len(routes) == 2
    for route in routes:
        # By the hosts' own clocks one way would take three seconds, and the other less than none.
        least = (REAL_TRIP + ASKED_TRIP) / 2 * SECOND + route["clockOffsetNs"] - route["clockErrorNs"]
        assert route["count"] == 20 and route["p50Us"] * 1000 >= 0.9 * least, route
        assert abs(route["clockOffsetNs"]) + route["clockErrorNs"] < WEST_CLOCK / 2 * SECOND, route
    assert "clocks" in far.atoll("lag").stdout.splitlines()[0]

    west = far.hosts[FAR].address
    with urllib.request.urlopen(f"http://127.0.0.1:{far.state['controlPort']}/v1/film?last=0") as answer:
        film = json.load(answer)
    assert {node["name"]: node["host"] for node in film["nodes"]} == {n: h.address for n, h in far.hosts.items()}
    filmed = film["moments"][-1]["clocks"]
    ahead, error = filmed["hosts"][-1]
    assert abs(ahead - WEST_CLOCK * 10**6) <= error < 10**6, filmed
    ahead, error = filmed["regions"][1]
    assert abs(ahead) < 10**6 and error >= REAL_TRIP / 2 * 10**6, filmed
    top = far.atoll("top", "--once").stdout
    assert "waiting         clocks" in top and f"ms on {west}" in top, top
    samples = dict(line.rsplit(" ", 1) for line in far.metrics().splitlines())
    ahead, error, trip = (
        float(samples[f'atoll_host_{name}_seconds{{host="{west}"}}'])
        for name in ("clock_offset", "clock_error", "round_trip")
    )
    assert abs(ahead - WEST_CLOCK) <= error < 1 and trip >= REAL_TRIP
    assert samples[f'atoll_agent_heard{{host="{west}",node="{FAR}"}}'] == "1"


def test_the_page_shows_what_is_printed(far):
    page = (ROOT / "docs/how-to/hosts.md").read_text()
    printed = far.atoll("lag").stdout
    # Which columns fit depends on the widths of the measured values.
    *table, notes = printed.split("\n", 3)
    *shown_table, shown_notes = dict(sessions(page))["atoll lag"].split("\n", 3)
    assert {"p99", "backlog", "clocks"} <= set(table[0].split()) & set(shown_table[0].split())
    assert is_alike(notes, shown_notes) and max(map(len, table)) <= 100, printed
    (trips,) = [line for line in shape(page) if "round trips measured" in line]
    # A busy machine may take longer than was asked.
    assert trips in shape(far.output().replace("✗ ", "")), far.output()


def test_the_age_of_a_backlog_is_told_on_one_clock(far):
    pause = far.fault("pause-replication", EAST, WEST)
    far.put("orders", EAST, "waits")
    route = next(entry for entry in far.json("lag")["lag"] if entry["source"] == EAST)
    uptime = far.json("status")["uptimeMs"]
    assert route["backlogChanges"] == 1 and 0 < route["watermarkAgeUs"] < uptime * 1000, route
    far.heal(pause)


def test_real_distance_adds_to_that_of_links(far):
    slow = far.fault("slow", EAST, WEST, "--latency", "50ms")
    for measurement in slow["measurements"]:
        _, _, trip, _, real, *_ = measurement["after"].replace("(", "").split()
        assert float(real) >= REAL_TRIP * 1000, measurement
        assert float(trip) >= (REAL_TRIP + ASKED_TRIP) * 1000 + 100, measurement
    far.heal(slow)


def test_faults_on_processes_go_through_the_agents(far):
    pid = far.standing()[FAR]["pid"]
    freeze = far.fault("freeze", FAR)
    assert process_state(pid) == "T" and not far.serves(FAR)
    kill = far.fault("kill", FAR)
    assert not is_running(pid) and far.agents[FAR].poll() is None
    far.heal(kill)
    assert process_state(far.standing()[FAR]["pid"]) == "T", "the other fault is still in force"
    far.heal(freeze)
    far.heal(far.fault("clock", FAR, "--offset", "-1s"))
    down = far.fault("region-down", WEST)
    far.put("orders", EAST, "meanwhile")
    far.heal(down)
    far.wait_for_item("orders", WEST, "meanwhile", {})
    before = wait_for(far, B, "ready")["report"]["incarnation"]
    far.fault("restart", B, "--wipe")
    assert wait_for(far, B, "ready")["report"]["incarnation"] > before


def test_a_node_that_its_host_starts_again_is_told_of_faults(far):
    clock = far.fault("clock", A, "--offset", "+2s")
    os.kill(far.standing()[A]["pid"], signal.SIGKILL)
    assert far.agents[A].wait(30) == 1 and f"{A} exited: killed by signal 9" in far.agent_log(A)
    wait_for(far, A, "dead")
    refusal = far.atoll("fault", "restart", A, check=False)
    assert refusal.returncode == 1 and f"{far.hosts[A].address}:{8700 + far.offset} is not running" in refusal.stderr
    far.start_agent(A)
    wait_for(far, A, "ready")
    wait_until(lambda: (far.reports()[A] or {}).get("clock", {}).get("offsetNs") == 2 * SECOND)
    far.heal(clock)


def test_a_host_that_has_lost_its_disk_does_not_found_the_cluster_again(far):
    before = wait_for(far, C, "ready")["report"]["incarnation"]
    assert far.stop_agent(C) == 0 and not far.serves(C)
    shutil.rmtree(far.folder(C))
    wait_for(far, C, "dead")
    far.start_agent(C)
    assert wait_for(far, C, "ready")["report"]["incarnation"] > before
    wait_until(lambda: is_well(far), 60)
    far.converged("orders")


def test_a_folder_that_is_put_back_counts_as_damaged(far):
    assert far.stop_agent(C) == 0
    shutil.copytree(far.folder(C), far.directory / "copy")
    far.start_agent(C)
    wait_until(lambda: far.serves(C))
    assert [far.stop_agent(node) for node in (C, B, A)] == [0, 0, 0]
    put_back(far, C, "copy")
    wait_until(lambda: "is waiting for a majority of its region" in far.agent_log(C))
    far.start_agent(A)
    far.start_agent(B)
    wait_until(lambda: f"{C} is not running: its data is corrupt" in far.atoll("status").stdout)
    wait_until(lambda: far.serves(A) and far.serves(B))
    far.fault("restart", C, "--wipe")
    wait_for(far, C, "ready")


def test_a_copy_of_the_time_before_the_founding_does_not_found_again(far):
    wait_until(lambda: is_well(far), 60)
    before = wait_for(far, A, "ready")["report"]["incarnation"]
    assert far.stop_agent(A) == 0
    wait_for(far, A, "dead")
    put_back(far, A, "image")
    assert wait_for(far, A, "ready")["report"]["incarnation"] > before
    wait_until(lambda: is_well(far), 60)


def test_a_cut_between_hosts_is_told(far):
    east, west = far.hosts[A], far.hosts[FAR]
    west.cut(east)
    try:
        wait_until(lambda: f"{east.address} cannot reach {west.address}" in far.atoll("status").stdout)
        assert far.json("status")["phase"] == "degraded"
    finally:
        west.mend()
    wait_until(lambda: not far.json("status")["cuts"])


def test_a_host_that_is_cut_off_is_silent_and_catches_up(far):
    far.hosts[FAR].cut()
    try:
        wait_until(lambda: f"the agent of {FAR} does not respond" in far.atoll("status").stdout)
        assert far.standing()[FAR]["state"] == "silent"
        far.put("orders", EAST, "unheard")
        assert "does not respond" in far.atoll("fault", "kill", FAR, check=False).stderr
        clock = far.json("fault", "clock", FAR, "--offset", "+1s")
    finally:
        far.hosts[FAR].mend()
    wait_for(far, FAR, "ready")
    wait_until(lambda: (far.reports()[FAR] or {}).get("clock", {}).get("offsetNs") == SECOND)
    far.heal(clock)
    far.wait_for_item("orders", WEST, "unheard", {})


def test_nodes_learn_of_keys_of_kms(far):
    keys = far.client(EAST, service="kms")
    key = keys.create_key()["KeyMetadata"]["Arn"]
    keys.disable_key(KeyId=key)
    _, message = error_of(
        far.client(EAST).update_table, TableName="orders",
        SSESpecification={"Enabled": True, "SSEType": "KMS", "KMSMasterKeyId": key},
    )
    assert f"{key} is disabled" in message


def test_what_takes_one_machine_is_refused(far):
    for command in ("node add us-east-1", "snapshot save now", "backup create orders"):
        done = far.atoll(*command.split(), check=False)
        assert done.returncode == 1 and "run on other hosts" in done.stderr, done
    recovery = {"PointInTimeRecoveryEnabled": False}
    far.client(EAST).update_continuous_backups(TableName="orders", PointInTimeRecoverySpecification=recovery)
    assert "--attach" in far.atoll("up", far.topology, "--cluster", "b", check=False).stderr
    assert "lists no hosts" in far.atoll("up", "two-small", "--attach", check=False).stderr


def test_nobody_comes_in_without_the_key_nor_beside_the_supervisor(far):
    for port in (8100, 8200, 8700):
        with socket.create_connection((far.hosts[A].address, port + far.offset), 10) as plain:
            plain.sendall(b"GET /_atoll/status HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n")
            assert b"HTTP" not in plain.recv(1000)
    other = far.directory / "other.yaml"
    other.write_text((far.directory / "far.yaml").read_text())
    intruders = {
        "uses a different key": attach_beside(far, "--fresh", ATOLL_HOSTS_KEY=secrets.token_hex(32)),
        "is attached to another supervisor": attach_beside(far, "--fresh"),
        "has a topology with a different name": attach_beside(far, "--fresh", topology=other),
        "ATOLL_HOSTS_KEY is not set": attach_beside(far, ATOLL_HOSTS_KEY=""),
    }
    for reason, intruder in intruders.items():
        output, _ = intruder.communicate(timeout=60)
        assert intruder.returncode == 1 and reason in output, output
    assert far.get("orders", EAST, "east0")


def test_faults_do_not_outlive_their_supervisor_and_come_back_with_it(far):
    def lapses():
        return [far.agent_log(node).count("lost contact with its supervisor") for node in far.hosts]

    def all_lapse(number):
        before = lapses()
        far.process.send_signal(number)
        wait_until(lambda: all(now > then for now, then in zip(lapses(), before)))

    far.fault("clock", B, "--offset", "+1s")
    all_lapse(signal.SIGSTOP)
    far.process.send_signal(signal.SIGCONT)
    wait_until(lambda: (far.reports()[B] or {}).get("clock", {}).get("offsetNs") == SECOND)
    wait_until(lambda: {node["state"] for node in far.standing().values()} == {"ready"})
    far.fault("kill", A)
    far.fault("pause-replication", EAST, WEST)
    far.put("orders", EAST, "left-behind")
    all_lapse(signal.SIGKILL)
    far.process.wait()
    wait_until(lambda: far.serves(A), 60, "the killed node serving again")
    # With nobody attached, only its disk can say that the change has come.
    west = far.folder(FAR) / "data"
    wait_until(lambda: any(b"left-behind" in file.read_bytes() for file in west.rglob("*") if file.is_file()))
    far.start()
    wait_until(lambda: is_well(far), 60)


def test_a_supervisor_that_was_replaced_ends_and_its_keys_stay(far):
    key = far.client(EAST, service="kms").create_key()["KeyMetadata"]["KeyId"]
    keys = far.client(EAST, service="kms").list_keys()["Keys"]
    first, home = far.process, far.directory / "second"
    first.send_signal(signal.SIGSTOP)
    second = attach_beside(far, ATOLL_DIR=str(home))
    try:
        assert any("leaves the nodes running" in line for line in second.stdout)
        assert key in (home / "far/services/kms.json").read_text()
        first.send_signal(signal.SIGCONT)
        assert first.wait(30) == 1 and "This supervisor is exiting" in far.output()
    finally:
        first.send_signal(signal.SIGCONT)
        second.terminate()
        second.communicate(timeout=30)
    far.start()
    assert far.client(EAST, service="kms").list_keys()["Keys"] == keys


def test_nodes_run_on_without_faults_after_a_detach_and_a_fresh_start_empties_them(far):
    pids = {name: node["pid"] for name, node in far.standing().items()}
    far.fault("freeze", B)
    assert "no node was stopped" in far.atoll("down").stdout
    assert all(process_state(pid) in "RS" for pid in pids.values())
    assert far.stop_agent(A) == 0
    shutil.copytree(far.folder(A), far.directory / "former")
    far.start_agent(A)
    far.start("--fresh")
    assert [far.client(region).list_tables()["TableNames"] for region in (EAST, WEST)] == [[], []]
    assert {wait_for(far, node, "ready")["report"]["incarnation"] for node in pids} == {1}


def test_a_disk_of_the_time_before_is_not_let_in(far):
    assert len(far.client(EAST, service="kms").list_keys()["Keys"]) == 1, "only that of AWS"
    assert far.stop_agent(A) == 0
    put_back(far, A, "former")
    wait_until(lambda: "before the cluster was reset" in (far.standing()[A]["lastExit"] or ""))
    assert far.standing()[A]["state"] == "dead"

"""`atoll cluster upgrade` between copies of today's binary."""
import http.server
import json
import os
import pathlib
import shutil
import signal
import subprocess
import threading

import pytest
from conftest import BINARY, ROOT, is_running, regions_text, wait_until

US = "us-east-1"


def about(binary):
    return json.loads(subprocess.check_output([binary, "version", "--json"]))


@pytest.fixture
def twin(tmp_path):
    """Today's binary under another build id."""
    build = bytes.fromhex(about(BINARY)["build"])
    path = tmp_path / "twin"
    path.write_bytes(BINARY.read_bytes().replace(build, bytes(byte ^ 1 for byte in build), 1))
    path.chmod(0o755)
    return path


def pretender(folder, formats=None, node="exit 1"):
    """A script that says what Atoll would of its version, and is no node."""
    told = {**about(BINARY), "build": "badbadbadbad", **({"formats": formats} if formats else {})}
    path = folder / "pretender"
    path.write_text(f"#!/bin/sh\n[ $1 = version ] && exec echo '{json.dumps(told)}'\n{node}\n")
    path.chmod(0o755)
    return path


def running(cluster):
    """The build of each node, as the file says that its process was started from."""
    files = {node["name"]: os.readlink(f"/proc/{node['pid']}/exe") for node in cluster.nodes()}
    builds = {file: about(file)["build"] for file in set(files.values())}
    return {name: builds[file] for name, file in files.items()}


def upgrade(cluster, binary, *options):
    report = cluster.json("cluster", "upgrade", "--binary", binary, *options, timeout=600)
    assert report["done"] and report["program"]["build"] == about(binary)["build"], report
    told = {node: entry["build"] for entry in report["programs"] for node in entry["nodes"]}
    assert told == running(cluster)
    return report


def refusal(cluster, binary):
    """What an upgrade says that touches nothing."""
    before = cluster.processes()
    done = cluster.atoll("cluster", "upgrade", "--binary", binary, check=False)
    assert done.returncode == 1 and cluster.processes() == before, done
    return done.stderr


def test_the_choice_outlives_restarts_and_the_file(cluster_factory, twin):
    cluster = cluster_factory(text=regions_text(US, nodes=3))
    cluster.create_table("kept")
    build = about(twin)["build"]
    others = cluster.processes()[:2]
    told = cluster.atoll("cluster", "upgrade", "--binary", twin).stdout
    assert told.count("✓") == 3 and "may have failed" not in told, told
    assert f"build {build}" in told and ": all nodes\n" in told and ": gateway, supervisor\n" in told
    assert cluster.processes()[:2] == others
    assert upgrade(cluster, twin)["steps"] == []
    twin.unlink()
    cluster.fault("restart", f"{US}-a")
    cluster.heal(cluster.fault("kill", f"{US}-b"))
    os.kill(cluster.node(f"{US}-c")["pid"], signal.SIGKILL)
    wait_until(lambda: cluster.node(f"{US}-c")["pid"] is None)
    cluster.heal()
    cluster.atoll("node", "add", US, timeout=300)
    assert list(running(cluster).values()) == [build] * 4


def test_a_node_is_restarted_with_the_binary_of_the_start_though_its_file_is_another(
        cluster_factory, twin, tmp_path):
    binary = pathlib.Path(shutil.copy(BINARY, tmp_path / "atoll"))
    cluster = cluster_factory(text=regions_text(US, nodes=3), binary=binary)
    twin.replace(binary)
    cluster.fault("restart", f"{US}-a")
    started = os.readlink(f"/proc/{cluster.node(f'{US}-a')['pid']}/exe")
    assert about(started)["build"] == about(BINARY)["build"]


def test_no_change_begins_between_two_steps(cluster_factory, twin):
    cluster = cluster_factory(text=regions_text(US, nodes=3))
    first = cluster.node(f"{US}-a")["pid"]
    upgrading = subprocess.Popen(
        [BINARY, "cluster", "upgrade", "--binary", twin], cwd=cluster.directory, env=cluster.environment,
        stdout=subprocess.DEVNULL)
    wait_until(lambda: not is_running(first), 60, "the first step")
    adding = cluster.atoll("node", "add", US, check=False, timeout=240)
    assert upgrading.wait(240) == 0
    # On a busy machine it may have come too late to be refused.
    assert adding.returncode == 0 or "an upgrade is in progress" in adding.stderr, adding.stderr


def test_what_cannot_go_well_is_refused_before_anything_is_touched(cluster_factory, twin, tmp_path):
    cluster = cluster_factory(text=regions_text(US, nodes=3))
    own = about(BINARY)["formats"]
    assert "there is no file" in refusal(cluster, tmp_path / "absent")
    assert "does not respond to \"version --json\" as Atoll does" in refusal(cluster, "/bin/true")
    assert "cannot be used" in refusal(cluster, ROOT / "Tests" / "SDK" / "requirements.txt")
    later = {**own, "written": 99, "newest": 99}
    assert f"it writes format 99, and {US}-a reads" in refusal(cluster, pretender(tmp_path, later))
    older = {"oldest": 1, "written": 1, "newest": 1}
    told = refusal(cluster, pretender(tmp_path, older))
    assert f"is in format {own['written']}, and it reads format 1" in told
    strict = pretender(tmp_path, node='echo "$3:4: unknown key sqs"; exit 1')
    assert "cannot read this cluster's topology: line 4: unknown key" in refusal(cluster, strict)
    fault = cluster.fault("kill", f"{US}-c")
    assert "atoll heal --all" in refusal(cluster, twin)
    cluster.heal(fault)
    os.kill(cluster.node(f"{US}-c")["pid"], signal.SIGKILL)
    wait_until(lambda: cluster.node(f"{US}-c")["pid"] is None)
    assert f"{US}-c is not running: killed by signal 9" in refusal(cluster, twin)


def test_it_stops_at_the_first_node_that_fails_and_names_the_way_back(cluster_factory, tmp_path):
    cluster = cluster_factory(text=regions_text(US, nodes=3))
    cluster.create_table("kept")
    others = [cluster.node(f"{US}-{letter}")["pid"] for letter in "bc"]
    broken = pretender(tmp_path, node="echo 'I am no node'; exit 1")
    done = cluster.atoll("cluster", "upgrade", "--binary", broken, "--json", check=False)
    report = json.loads(done.stdout)
    assert done.returncode == 1 and not report["done"] and report["steps"] == []
    assert f"{US}-a exited during startup: exit status 1: I am no node" in done.stderr
    assert [entry["nodes"] for entry in report["programs"]] == [[f"{US}-b", f"{US}-c"], [f"{US}-a"]]
    assert all(map(is_running, others))
    cluster.put("kept", US, "key", n=1)
    assert f"{US}-a is not running" in refusal(cluster, broken)
    way_back = report["hint"].partition("To roll back: atoll cluster upgrade --binary ")[2].split()[0]
    assert [step["nodes"] for step in upgrade(cluster, way_back)["steps"]] == [[f"{US}-a"]]
    assert set(running(cluster).values()) == {about(BINARY)["build"]}
    assert cluster.get("kept", US, "key") == {"pk": "key", "n": 1}


def test_a_binary_that_cannot_read_a_feature_in_use_is_rejected(cluster_factory, tmp_path):
    older = pretender(tmp_path, {"oldest": 10, "written": 12, "newest": 12})
    cluster = cluster_factory(text=regions_text(US, nodes=1))
    told = refusal(cluster, older)
    assert "is older than the last release" in told and "atoll down" in told

    cluster.create_table("kept").create_backup(TableName="kept", BackupName="first")
    identity = cluster.data(f"{US}-a") / "identity"
    wait_until(lambda: "\nformat 14\n" in identity.read_text())
    assert "is in format 14, and it reads" in refusal(cluster, older)


def test_a_cluster_of_an_earlier_release_is_refused(cluster_factory, twin, tmp_path):
    cluster = cluster_factory(text=regions_text(US, nodes=1))
    status = cluster.json("status")
    del status["regions"][0]["nodes"][0]["report"]["retainedBytes"]

    class EarlierSupervisor(http.server.BaseHTTPRequestHandler):
        """Reports the status as the releases before 60046176 do, and accepts no upgrade."""

        def do_GET(self):
            body = json.dumps(status).encode()
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    with http.server.HTTPServer(("127.0.0.1", 0), EarlierSupervisor) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        cluster.show_state(tmp_path / "view", cluster.state | {"controlPort": server.server_port})
        try:
            done = cluster.atoll("cluster", "upgrade", "--binary", twin, check=False)
        finally:
            server.shutdown()
    assert done.returncode == 1 and "too old for a rolling upgrade" in done.stderr, done
    assert "atoll down" in done.stderr and "atoll up" in done.stderr

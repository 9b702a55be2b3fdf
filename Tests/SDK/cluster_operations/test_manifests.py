"""`atoll topology export`: what it writes is valid, and its very commands make a cluster.

Real orchestrators take minutes: scripts/container/try. Here their part is played in one sandbox.
"""
import os
import re
import shlex
import subprocess
import sys

import kubernetes_validate
import pytest
import yaml

from conftest import BINARY, ROOT, end_with_parent, wait_until

KEPT = ROOT / "topologies" / "manifests"
KEY = "5e" * 32
# In flow style, with hosts of its own, other ports, and names that YAML 1.1 takes for truth values.
ODD = """{hosts: {"no": one.example, "on": two.example}, capacity: ×0.5, clocks: {},
  regions: [{name: "no", nodes: 2}, {name: "on", nodes: 1}], replication-factor: 1,  # and no name
  kinesis: "http://localhost:4566", network: {latency: none}, ports: {gateway: 7000, agents: 7700}}
"""


def export(*words, status=0):
    done = subprocess.run(
        [BINARY, "topology", "export", *words], capture_output=True, text=True,
        env=dict(os.environ, ATOLL_HOME=str(ROOT), ATOLL_HOSTS_KEY=KEY),
    )
    assert done.returncode == status, done.stderr
    return done.stdout + done.stderr


@pytest.fixture
def odd(tmp_path):
    (tmp_path / "yes.yaml").write_text(ODD)
    return tmp_path / "yes.yaml"


class Sandbox:
    """A network of its own, in which what is written to /etc, /opt and /var is gone afterwards."""

    def __init__(self, folder):
        self.folder, self.processes = folder, []
        (folder / "layers").mkdir()
        script = """ip link set lo up; mount -t tmpfs none "$PWD"; cd "$PWD"
            for d in etc opt var; do
              mkdir $d $d.work; mount -t overlay none -o lowerdir=/$d,upperdir=$d,workdir=$d.work /$d
            done; echo; exec cat"""
        self.holder = subprocess.Popen(
            ["unshare", "--net", "--mount", "sh", "-ec", script], cwd=folder / "layers",
            stdin=subprocess.PIPE, stdout=subprocess.PIPE,
        )
        assert self.holder.stdout.readline()
        self.enter = ["nsenter", "--target", str(self.holder.pid), "--net", "--mount"]

    def run(self, *words, environment={}, **options):
        return subprocess.run(
            [*self.enter, *words], capture_output=True, text=True,
            env={**os.environ, **environment}, **options,
        )

    def resolve(self, names):
        self.run("tee", "/etc/hosts", input=f"127.0.0.1 {' '.join(names)}\n", check=True)

    def start(self, words, environment):
        self.processes.append(subprocess.Popen(
            [*self.enter, *words], env={"PATH": os.environ["PATH"], **environment},
            stdin=subprocess.DEVNULL, preexec_fn=end_with_parent,
        ))

    def passes(self, probe, environment={}):
        def check():
            assert all(process.poll() is None for process in self.processes)
            return self.run(*probe, environment=environment).returncode == 0
        wait_until(check, 60, str(probe))

    def serves(self, state, ports):
        """All nodes are ready, and the ports that were published answer."""
        status = lambda: self.run(BINARY, "status", environment={"ATOLL_DIR": str(state)}).stdout
        wait_until(lambda: "3 of 3 nodes ready" in status(), 60, "all nodes")
        for port in ports:
            self.passes(["bash", "-c", f": </dev/tcp/127.0.0.1/{port}"])

    def stop(self):
        """How they end when they are asked to."""
        for process in self.processes:
            process.terminate()
        return {process.wait(30) for process in self.processes}


@pytest.fixture
def sandbox(tmp_path):
    box = Sandbox(tmp_path)
    yield box
    box.stop()
    box.holder.communicate()


def mounted(words, mounts):
    """The words of a container, with its paths as they are outside."""
    def outside(word):
        for path, source in mounts.items():
            if (word + "/").startswith(path + "/"):
                return str(source) + word.removeprefix(path)
        assert not word.startswith("/"), f"{word} is on no volume"
        return word
    return [outside(word) for word in words]


@pytest.mark.parametrize("kind, topology", [
    ("kubernetes", "three-regions"), ("compose", "three-regions"), ("systemd", "three-hosts"),
])
def test_the_kept_files_are_what_the_export_writes(kind, topology, tmp_path):
    folder = KEPT / kind if os.environ.get("REWRITE") else tmp_path
    export(topology, f"--{kind}", "--output", folder)
    files = lambda folder: {
        path.name: (path.read_text(), os.access(path, os.X_OK)) for path in folder.iterdir()
    }
    assert files(folder) == files(KEPT / kind), "REWRITE=1 scripts/test sdk -k kept_files"
    assert KEY not in str(files(folder))


def test_kubernetes(odd, sandbox, tmp_path):
    objects = list(yaml.safe_load_all(export(odd, "--kubernetes", "--image", "a.b:5/c@sha256:0")))
    for item in objects:
        kubernetes_validate.validate(item, "1.34", strict=True)
    of = lambda kind: {o["metadata"]["name"]: o for o in objects if o["kind"] == kind}
    with pytest.raises(kubernetes_validate.ValidationError, match="replica"):
        wrong = of("StatefulSet")["yes"]
        kubernetes_validate.validate({**wrong, "spec": {**wrong["spec"], "replica": 1}}, "1.34", True)

    pods = {
        f"{name}-{number}": item["spec"] for name, item in of("StatefulSet").items()
        for number in range(item["spec"]["replicas"])
    }
    chosen = lambda selector: [
        name for name, pod in pods.items()
        if selector.items() <= pod["template"]["metadata"]["labels"].items()
    ]
    names, endpoints = of("Service")["yes-nodes"]["spec"], of("Service")["yes"]["spec"]
    assert chosen(endpoints["selector"]) == ["yes-0"]
    budgets = [item["spec"]["selector"]["matchLabels"] for item in of("PodDisruptionBudget").values()]
    assert [chosen(labels) for labels in budgets] == [["yes-no-0", "yes-no-1"], ["yes-on-0"]]
    sandbox.resolve(f"{name}.{pods[name]['serviceName']}" for name in chosen(names["selector"]))
    (tmp_path / "topology").mkdir()
    [(map_name, kept)] = of("ConfigMap").items()
    for pod in pods.values():
        assert {"name": "topology", "configMap": {"name": map_name}} in pod["template"]["spec"]["volumes"]
    for name, text in kept["data"].items():
        (tmp_path / "topology" / name).write_text(text)
        assert {**yaml.safe_load(ODD), "hosts": 0, "name": "yes"}.keys() == yaml.safe_load(text).keys()
        assert yaml.safe_load(text)["capacity"] == "×0.5"

    probes = []
    for name, pod in pods.items():
        [container] = pod["template"]["spec"]["containers"]
        sources = {"topology": tmp_path / "topology", "data": tmp_path / name, "tmp": "/tmp"}
        mounts = {mount["mountPath"]: sources[mount["name"]] for mount in container["volumeMounts"]}
        environment = {"ATOLL_DIR": str(mounts["/data"])} | {
            entry["name"]: name if "fieldRef" in entry["valueFrom"] else KEY for entry in container["env"]
        }
        words = [re.sub(r"\$\((\w+)\)", lambda m: environment[m[1]], w) for w in container["args"]]
        for kind in ("startupProbe", "readinessProbe", "livenessProbe"):
            if command := container.get(kind, {}).get("exec", {}).get("command"):
                probes.append((mounted(command, mounts), environment))
                # Each asks for its own pod, and not for one that runs already.
                assert sandbox.run(*probes[-1][0], environment=environment).returncode != 0
        sandbox.start([BINARY, *mounted(words, mounts)], environment)
        if "livenessProbe" in container:
            sandbox.passes(*probes[-1])
    for probe in probes:
        sandbox.passes(*probe)
    sandbox.serves(tmp_path / "yes-0", [port["port"] for port in endpoints["ports"]])
    assert sandbox.stop() == {0}


def test_compose(odd, sandbox, tmp_path):
    out = tmp_path / "out"
    export(odd, "--compose", "--output", out)
    text = (out / "compose.yaml").read_text()
    (out / "wrong.yaml").write_text(text.replace("start_period", "start_time"))
    judged = subprocess.run(
        [sys.executable, "-m", "check_jsonschema", "--builtin-schema", "vendor.compose-spec",
         "compose.yaml", "wrong.yaml"], cwd=out, capture_output=True, text=True,
    )
    assert "wrong.yaml::" in judged.stdout and "compose.yaml" not in judged.stdout, judged

    project = yaml.safe_load(text)
    sandbox.resolve(project["services"])
    probes = []
    for service in project["services"].values():
        mounts = {}
        for source, path, *_ in (volume.split(":") for volume in service["volumes"]):
            assert source in project["volumes"] or (out / source).is_file()
            mounts[path] = out / source
        environment = dict.fromkeys(service["environment"], KEY) | {"ATOLL_DIR": str(mounts["/data"])}
        sandbox.start([BINARY, *mounted(service["command"], mounts)], environment)
        probes.append(mounted(service["healthcheck"]["test"][1:], mounts))
    for probe in probes:
        sandbox.passes(probe)
    published = [port.split(":") for port in project["services"]["atoll"]["ports"]]
    assert {address for address, _, _ in published} == {"127.0.0.1"}
    sandbox.serves(out / "atoll", [port for _, _, port in published])
    assert sandbox.stop() == {0}


def test_systemd(odd, sandbox, tmp_path):
    export(odd, "--systemd", "--output", tmp_path / "out")
    # Every host is the sandbox.
    (tmp_path / "bin").mkdir()
    for name, text in {
        "ssh": f'echo "$@" >>{tmp_path}/argv; [ "$2" != "$DOWN" ] && HOST=$2 exec sh -c "$3"',
        "systemctl": f'echo "$HOST $*" >>{tmp_path}/calls; [ $1 != try-restart ] || rm -f /var/lib/*/${{2#*@}}/ready',
    }.items():
        (tmp_path / "bin" / name).write_text(f"#!/bin/sh\n{text}\n")
        (tmp_path / "bin" / name).chmod(0o755)
    path = f"{tmp_path}/bin:{os.environ['PATH']}"
    deploy = lambda *words, key=KEY, down="": sandbox.run(
        tmp_path / "out" / "deploy", *words,
        environment=dict(PATH=path, ATOLL_HOSTS_KEY=key, DOWN=down, PATIENCE="1"),
    )
    assert "64 hexadecimal" in deploy("install", BINARY, key="short").stderr
    done = deploy("install", BINARY, down="one.example")
    assert done.returncode == 1 and done.stderr == "deploy: install failed on one.example\n"
    assert deploy("start").returncode == 0
    assert KEY not in (tmp_path / "argv").read_text()
    calls = [line.split() for line in (tmp_path / "calls").read_text().splitlines()]
    started = {call[0]: call[4:] for call in calls if call[2:4] == ["enable", "--now"]}
    assert started == {
        "one.example": ["atoll-yes@no-a", "atoll-yes@no-b"], "two.example": ["atoll-yes@on-a"],
    }

    assert "install failed" in deploy("install", "/usr/bin/false").stderr
    assert sandbox.run("/opt/atoll-yes/atoll", "version").returncode == 0
    (tmp_path / "calls").write_text("")
    sandbox.run("sh", "-ec", """install -D /dev/null /var/lib/atoll-yes/no-a/ready
        cd /etc/systemd/system; mkdir -p multi-user.target.wants
        for node in no-b on-a; do ln -s ../atoll-yes@.service multi-user.target.wants/atoll-yes@$node.service; done
        """, check=True)
    done = deploy("install", BINARY)
    assert done.returncode == 1 and "no-a did not become ready" in done.stderr
    assert (tmp_path / "calls").read_text().splitlines() == [
        f"one.example {call}"
        for call in ("daemon-reload", "disable --now atoll-yes@on-a", "try-restart atoll-yes@no-a")
    ]

    file = "/etc/systemd/system/atoll-yes@.service"
    text = sandbox.run("cat", file).stdout
    verify = lambda: sandbox.run("systemd-analyze", "verify", file.replace("@", "@no-a"))
    done = verify()
    assert (done.returncode, done.stdout, done.stderr) == (0, "", "")
    sandbox.run("sed", "-i", "s/^KillMode/KilMode/", file)
    assert "KilMode" in verify().stderr

    unit = dict(re.findall(r"^(\w+)=(.*)$", text.replace("\\\n", " "), re.M))
    assert sandbox.run("stat", "-c", "%a", unit["EnvironmentFile"]).stdout == "600\n"
    environment = dict([sandbox.run("cat", unit["EnvironmentFile"]).stdout.strip().split("=")])
    sandbox.resolve(started)
    for name in sum(started.values(), []):
        line = unit["ExecStart"].replace("%i", name.split("@")[1]).replace("%S", str(tmp_path))
        sandbox.start(shlex.split(line), environment)
    sandbox.start([BINARY, "up", odd, "--attach"], environment | {"ATOLL_DIR": str(tmp_path / "own")})
    sandbox.serves(tmp_path / "own", [7000])
    assert sandbox.stop() == {0}


@pytest.mark.parametrize("kind, topology", [
    ("kubernetes", "two-small"), ("compose", "two-small"), ("systemd", "three-hosts"),
])
def test_an_export_replaces_files_with_the_header_of_an_earlier_release(kind, topology, tmp_path):
    released = '# Written by "atoll topology export"; Atoll\'s docs/HOSTS.md says more.'
    export(topology, f"--{kind}", "--output", tmp_path)
    current = {path: path.read_text() for path in tmp_path.iterdir()}
    for path, text in current.items():
        path.write_text(re.sub("# Written by .*", released, text))
    assert any(released in path.read_text() for path in current)
    export(topology, f"--{kind}", "--output", tmp_path)
    assert {path: path.read_text() for path in tmp_path.iterdir()} == current


def test_what_cannot_be_exported_is_refused(tmp_path):
    def refused(text, *words):
        (tmp_path / "topology.yaml").write_text(text)
        return export(tmp_path / "topology.yaml", *words, status=1)

    long = "{name: %s, regions: [ap-northeast-1]}"
    assert "a shorter 'name'" in refused(long % ("n" * 38), "--kubernetes")
    assert "at-rest" in refused("{regions: [us-east-1], security: {at-rest: encrypted}}", "--kubernetes")
    assert "names no hosts" in refused(long % "n", "--systemd", "--output", tmp_path / "out")
    assert "not from an earlier export" in refused(long % "n", "--compose", "--output", tmp_path)
    assert (tmp_path / "topology.yaml").read_text() == long % "n"
    for _ in "again", "and again":
        export("--compose", "--output", tmp_path / "out")
    assert "durability" not in (tmp_path / "out" / "topology.yaml").read_text()
    (tmp_path / "out" / "topology.yaml").write_text("# mine")
    assert "not from an earlier export" in export("--compose", "--output", tmp_path / "out", status=1)
    assert "warning: DAX listens only" in export("cached", "--kubernetes")
    assert "one of --kubernetes" in export("--kubernetes", "--compose", status=2)
    assert "needs a folder" in export("--compose", status=2)
    assert "--image" in export("--kubernetes", "--image", 'a"\nb: $c', status=2)

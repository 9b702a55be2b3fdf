"""What `scripts/release` makes, used as it is once installed: without the project, and without Swift."""
import json
import os
import pty
import re
import select
import shlex
import shutil
import signal
import subprocess
import sys
import sysconfig

import boto3
import pytest
from conftest import BINARY, ROOT, port_offset, wait_until

pytestmark = pytest.mark.release

INTERNAL = ["gateway", "dax-node", "job", "terminal-guardian", "complete", "manual", "sim"]


class Installed:
    def __init__(self, folder):
        self.dist, self.usr, self.home = folder / "dist", folder / "root" / "usr", folder / "home"
        subprocess.run([ROOT / "scripts" / "release", self.dist], check=True,
                       env={**os.environ, "ATOLL_BINARY": str(BINARY)})
        [package] = self.dist.glob("*.deb")
        subprocess.run(["dpkg-deb", "--extract", package, folder / "root"], check=True)
        self.home.mkdir()
        self.environment = {
            "PATH": f"{self.usr}/bin:/usr/bin:/bin", "HOME": str(self.home), "LANG": "C.UTF-8"}

    def run(self, *words):
        done = subprocess.run(
            list(map(str, words)), cwd=self.home, env=self.environment, text=True,
            capture_output=True, stdin=subprocess.DEVNULL)
        assert (done.returncode, done.stderr) == (0, ""), done.stdout
        return done.stdout

    def commands(self):
        return re.findall(r"^  ([a-z-]+(?: [a-z-]+)?)(?: |$)", self.run("atoll", "help", "all"), re.MULTILINE)


@pytest.fixture(scope="module")
def installed(tmp_path_factory):
    installed = Installed(tmp_path_factory.mktemp("release"))
    installed.offset = port_offset()
    installed.run("atoll", "up", "two-small", "--detach", "--port-offset", installed.offset)
    yield installed
    installed.run("atoll", "down")


def test_the_binary_runs_where_nothing_else_is(installed, tmp_path):
    (tmp_path / "proc").mkdir()
    os.link(installed.usr / "bin" / "atoll", tmp_path / "atoll")
    alone = ["unshare", "--pid", "--fork", "--mount-proc", f"--root={tmp_path}"]
    assert installed.run(*alone, "/atoll", "version").startswith("atoll ")
    assert "9 nodes" in installed.run(*alone, "/atoll", "topology", "check", "three-regions")


def test_the_binary_resolves_hosts_without_the_machines_modules(installed, tmp_path):
    (tmp_path / "hosts").write_text("127.0.0.1 mine.test\n")
    # This module is part of libc6, and resolves no hosts.
    (tmp_path / "nsswitch.conf").write_text("hosts: compat\npasswd: compat\n")
    (tmp_path / "one.yaml").write_text(
        "{regions: [{name: r, nodes: 1}], replication-factor: 1, hosts: {r: mine.test}}")
    script = "ip link set lo up && mount --bind . /etc && exec atoll up one.yaml --attach"
    with subprocess.Popen(
        ["unshare", "--mount", "--net", "sh", "-c", script], cwd=tmp_path, text=True,
        env=installed.environment | {"HOME": str(tmp_path), "ATOLL_HOSTS_KEY": "1" * 64},
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
    ) as process:
        try:
            assert "is not running" in process.stdout.readline()
            with open(f"/proc/{process.pid}/maps") as maps:
                assert ".so" not in maps.read()
        finally:
            process.terminate()


@pytest.mark.skipif(os.uname().machine != "x86_64", reason="only x86-64 links jemalloc")
def test_the_binary_allocates_with_jemalloc(installed):
    done = subprocess.run(["atoll", "version"], text=True, capture_output=True, check=True,
                          env=installed.environment | {"MALLOC_CONF": "stats_print:true"})
    assert "opt.background_thread: true" in done.stderr
    assert (installed.usr / "share/doc/atoll/linked/libjemalloc").is_file()


@pytest.mark.skipif(os.uname().machine != "x86_64", reason="only x86-64 links GNU libiconv")
@pytest.mark.parametrize("encoding", ["windows-1252", "utf-16"])
def test_the_static_binary_reads_other_encodings(installed, tmp_path, encoding):
    path = tmp_path / "prices.csv"
    path.write_bytes("id,coût\n1,2\n".encode(encoding))
    command = ["atoll", "table", "import", path, "--encoding", encoding]
    installed.run(*command, "--write-mapping", tmp_path / "mapping.yaml")
    assert "coût" in (tmp_path / "mapping.yaml").read_text(encoding="utf-8")


def test_the_archive_holds_what_the_package_does(installed):
    [archive] = installed.dist.glob("*.tar.gz")
    installed.run("tar", "-xf", archive)
    installed.run("diff", "-r", "atoll", installed.usr)
    subprocess.run(["sha256sum", "--check", "SHA256SUMS"], cwd=installed.dist, check=True)


def test_a_release_without_dpkg_makes_the_other_packages(tmp_path):
    programs, dist = tmp_path / "bin", tmp_path / "dist"
    programs.mkdir()
    for name in {*os.listdir("/usr/bin"), "swift", "swiftc"}:
        if not name.startswith(("dpkg", "apt")) and (path := shutil.which(name, path="/usr/bin") or shutil.which(name)):
            (programs / name).symlink_to(path)
    done = subprocess.run(
        [ROOT / "scripts/release", dist], text=True, capture_output=True,
        env={**os.environ, "PATH": str(programs), "ATOLL_BINARY": str(BINARY)})
    assert done.returncode == 0 and "no Debian package" in done.stderr, done.stderr
    checked = subprocess.check_output(["sha256sum", "--check", "SHA256SUMS"], cwd=dist, text=True)
    assert re.findall(r"\.(\w+): OK", checked) == ["gz", "whl"]


def test_missing_licenses_are_named(tmp_path):
    (tmp_path / "usr/share/licenses/libuv").mkdir(parents=True)
    (tmp_path / "usr/share/licenses/libuv/LICENSE").write_text("MIT")
    done = subprocess.run([ROOT / "scripts/packaging/licenses", tmp_path / "out", tmp_path],
                          text=True, capture_output=True, check=True)
    assert (tmp_path / "out/libuv1").read_text() == "MIT"
    for text in (done.stderr, (tmp_path / "out/MISSING").read_text()):
        assert "librocksdb" in text and "libuv" not in text


SUITE = """
import boto3

def test_a_snapshot_restores_an_item(atoll):
    client = boto3.client("dynamodb")
    client.create_table(
        TableName="notes", BillingMode="PAY_PER_REQUEST",
        KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}])
    client.put_item(TableName="notes", Item={"id": {"S": "kept"}})
    atoll.save("./one.tar.zst")
    client.delete_item(TableName="notes", Key={"id": {"S": "kept"}})
    atoll.load("./one.tar.zst")
    assert client.scan(TableName="notes")["Items"] == [{"id": {"S": "kept"}}]
"""
PIP = ["-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--no-index"]


@pytest.mark.parametrize("source", ["wheel", "git", "tarball"])
def test_an_installation_runs_a_suite_outside_the_checkout(installed, tmp_path, source):
    def run(*words, **variables):
        done = subprocess.run(
            words, cwd=tmp_path, env=installed.environment | {"PATH": "/usr/bin:/bin"} | variables,
            text=True, capture_output=True)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    # The environment borrows pip, pytest and boto3 from this one, and is never activated.
    run(sys.executable, "-m", "venv", "--without-pip", "venv")
    [packages] = tmp_path.glob("venv/lib/*/site-packages")
    (packages / "borrowed.pth").write_text(sysconfig.get_path("purelib"))
    python, programs = tmp_path / "venv/bin/python", tmp_path / "venv/bin"
    if source == "wheel":
        run(python, *PIP, *installed.dist.glob("*manylinux*.whl"))
    elif source == "git":
        run(python, *PIP, f"git+{ROOT.as_uri()}", ATOLL_RELEASE_TREE=str(installed.dist / "atoll"))
    else:
        run("tar", "-xf", *installed.dist.glob("*.tar.gz"))
        run(python, *PIP, "--no-build-isolation", "./atoll/share/atoll/python")
        programs = tmp_path / "atoll/bin"
    assert (programs.parent / "share/doc/atoll/docs/how-to/switching.md").is_file()
    (tmp_path / "test_suite.py").write_text(SUITE)
    # No system program, such as tar or zstd, is on this PATH.
    assert "1 passed" in run(python, "-m", "pytest", "--atoll", "-q", PATH=str(tmp_path))
    cut = ["atoll", "fault", "partition", "us-east-1", "eu-west-1"]
    assert "f1" in run(programs / "atoll", "exec", "two-small", "--", *cut)


def test_a_source_install_names_everything_that_is_missing(tmp_path):
    for name in ("bash", "dirname", "realpath", "grep", "id", "mktemp", "rm"):
        (tmp_path / name).symlink_to(shutil.which(name))
    # No compiler or package manager is on the PATH.
    done = subprocess.run(
        [sys.executable, *PIP, "--no-deps", "--no-build-isolation", "--target", tmp_path / "out", ROOT],
        env={"PATH": str(tmp_path)}, text=True, capture_output=True)
    assert done.returncode == 1 and "Install Swift 6.2 or later" in done.stderr, done.stderr
    assert re.search(r"Debian's names are: .*librocksdb-dev.*libsnappy-dev", done.stderr)


def test_a_cluster_serves_and_is_broken_saved_and_healed(installed):
    client = boto3.client(
        "dynamodb", region_name="us-east-1", endpoint_url=f"http://127.0.0.1:{8000 + installed.offset}",
        aws_access_key_id="local", aws_secret_access_key="local")
    client.create_table(
        TableName="notes", BillingMode="PAY_PER_REQUEST", KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}])
    client.get_waiter("table_exists").wait(TableName="notes", WaiterConfig={"Delay": 1})
    client.put_item(TableName="notes", Item={"id": {"S": "kept"}})
    installed.run("atoll", "fault", "kill", "us-east-1")
    installed.run("atoll", "heal", "--all")
    assert "kept" in installed.run("atoll", "sql", "SELECT * FROM notes")
    installed.run("atoll", "snapshot", "save", "once")


def test_the_static_binary_runs_on_the_skipping_clock(installed, tmp_path):
    (tmp_path / "long.yaml").write_text(
        "topology: two-small\nload: {us-east-1: 2/s}\nexpect: [lost = 0, rpo < 2s]\n"
        "steps: [{at: 5s, fault: region-down eu-west-1 --shape silent --for 1m}]\n")
    done = subprocess.run(
        ["atoll", "run", "long.yaml", "--clock", "skip", "--json"], cwd=tmp_path,
        env=installed.environment, text=True, capture_output=True, timeout=300)
    report = json.loads(done.stdout)
    assert report["clock"] == "skip", done.stderr
    assert abs(report["faults"][0]["until"] - report["faults"][0]["from"] - 60) < 1


def test_the_examples_of_help_are_understood(installed):
    commands = installed.commands()
    assert len(set(commands)) == len(commands) > 60
    for command in commands + INTERNAL:
        whole = installed.run("atoll", "help", *command.split())
        examples = re.findall(r"^  atoll (.*?)(?: -- .*)?(?:  +#.*)?$", whole, re.MULTILINE)
        assert examples, command
        for example in examples:
            assert installed.run("atoll", *shlex.split(example), "--help").startswith(f"atoll {command}: ")


def test_a_noun_with_a_verb_is_singular(installed):
    assert {command for command in installed.commands() if re.match(r"\w+s ", command)} == set()


def test_the_manual_has_every_command(installed):
    page = installed.run("env", "MANWIDTH=200", "man", "--warnings", "atoll")
    assert [command for command in installed.commands() if f"   atoll {command}" not in page] == []


# How each shell is started, with the folder in which it looks for completions.
SHELLS = {
    "bash": ("bash --norc", "source {share}/bash-completion/completions/atoll"),
    "zsh": ("zsh -f", "fpath+={share}/zsh/vendor-completions; autoload compinit; compinit -u"),
    "fish": ("fish --no-config", "set fish_complete_path {share}/fish/vendor_completions.d"),
}
TYPED = {
    "atoll fault regi\teu-\t--sha\t": "atoll fault region-down eu-west-1 --shape",
    "atoll run lose-a\t": "atoll run lose-a-region",
    "atoll sql --region=eu\t": "atoll sql --region=eu-west-1",
    "atoll up two-s\t": "atoll up two-small",
    "atoll table import son\t": "atoll table import songs.csv",
}


@pytest.mark.parametrize("shell", SHELLS)
def test_a_shell_completes_commands_regions_options_and_files(installed, shell):
    (installed.home / "songs.csv").touch()
    (start, setup), told = SHELLS[shell], installed.home / f"{shell}.txt"
    pid, terminal = pty.fork()
    if pid == 0:
        os.chdir(installed.home)
        os.execve("/usr/bin/env", ["env", *start.split()], installed.environment | {"TERM": "xterm"})

    def has_told(count):
        while select.select([terminal], [], [], 0)[0]:
            os.read(terminal, 65536)
        return told.exists() and told.read_text().count("\n") == count

    try:
        os.write(terminal, f"{setup.format(share=installed.usr / 'share')}; touch {told}\n".encode())
        for count, typed in enumerate(TYPED):
            wait_until(lambda: has_told(count), what="the prompt")
            # Ctrl-A goes to the line's beginning: it is written down, and not done.
            os.write(terminal, f"{typed}\x01echo >>{told} \n".encode())
        wait_until(lambda: has_told(len(TYPED)), what="the last line")
    finally:
        os.kill(pid, signal.SIGKILL)
        os.waitpid(pid, 0)
        os.close(terminal)
    assert told.read_text().splitlines() == list(TYPED.values())

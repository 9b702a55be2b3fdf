"""The packages of `scripts/release --arch aarch64` under QEMU, beside the x86-64 binary."""

import os
import re
import shlex
import subprocess
import sys
import tarfile
from collections.abc import Callable, Iterator
from pathlib import Path

import conftest
import pytest
from conftest import BINARY, ROOT, Cluster, regions_text, wait_until
from released_contents import EU, US, contents

pytestmark = pytest.mark.release

DIST = ROOT / ".build/dist-aarch64"
ARM_BINARY = DIST / "atoll/bin/atoll"
ELF_AARCH64 = 183


@pytest.fixture(scope="module")
def arm(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """A command that runs the aarch64 binary. All its processes share one user namespace."""
    emulator = [ROOT / "scripts/packaging/cross", "emulate", "sh", "-c", "echo ready; exec cat"]
    with subprocess.Popen(emulator, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        assert holder.stdout.readline() == b"ready\n"
        command = tmp_path_factory.mktemp("arm") / "atoll"
        enter = f"nsenter --user --preserve-credentials --target {holder.pid}"
        command.write_text(f'#!/bin/sh\nexec {enter} {shlex.quote(str(ARM_BINARY))} "$@"\n')
        command.chmod(0o755)
        yield command


@pytest.fixture(autouse=True)
def slow_machine(monkeypatch: pytest.MonkeyPatch) -> None:
    """Emulates a processor without costly extensions, and lets `Cluster` wait five times longer."""
    monkeypatch.setenv("QEMU_CPU", "cortex-a72")
    monkeypatch.setattr(
        conftest,
        "wait_until",
        lambda condition, seconds, what: wait_until(condition, 5 * seconds, what),
    )


def emulated_processes(cluster: Cluster) -> set[bool]:
    return {os.readlink(f"/proc/{pid}/exe").endswith("qemu-aarch64") for pid in cluster.processes()}


def test_every_package_holds_the_aarch64_binary(tmp_path: Path) -> None:
    subprocess.run(["sha256sum", "--check", "SHA256SUMS"], cwd=DIST, check=True)
    listed = (DIST / "SHA256SUMS").read_text().split()[1::2]
    archive, wheel, package = (DIST / name for name in listed)
    binary = ARM_BINARY.read_bytes()
    assert int.from_bytes(binary[18:20], "little") == ELF_AARCH64
    assert not (DIST / "atoll/share/doc/atoll/linked/MISSING").exists()

    assert archive.name.endswith("-linux-aarch64.tar.gz")
    with tarfile.open(archive) as files:
        assert files.extractfile("atoll/bin/atoll").read() == binary

    assert subprocess.check_output(["dpkg-deb", "--field", package, "Architecture"]) == b"arm64\n"
    subprocess.run(["dpkg-deb", "--extract", package, tmp_path], check=True)
    assert (tmp_path / "usr/bin/atoll").read_bytes() == binary

    pip = [sys.executable, "-m", "pip", "install", "--no-index", "--no-deps", "--target", tmp_path]
    assert b"not a supported wheel" in subprocess.run([*pip, wheel], capture_output=True).stderr
    subprocess.run([*pip, "--platform", "manylinux2014_aarch64", wheel], check=True)
    assert (tmp_path / "bin/atoll").read_bytes() == binary


def test_simulations_have_the_same_traces(arm: Path) -> None:
    def traces(binary: Path) -> list[str]:
        options = ["--seeds", "1..3", "--for", "2s", "--shape", "2x3", "--rate", "30", "--json"]
        output = subprocess.check_output([binary, "sim", *options], text=True)
        return re.findall(r'"traceHash": ?"(\w+)"', output)

    native = traces(BINARY)
    assert len(set(native)) == 3
    assert traces(arm) == native


def test_a_region_catches_up_after_an_outage(
    arm: Path, cluster_factory: Callable[..., Cluster], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(conftest, "BINARY", arm)
    cluster = cluster_factory("two-small", binary=arm)
    cluster.create_table("notes", regions=[EU])
    cluster.put("notes", EU, "before")
    cluster.wait_for_item("notes", US, "before", {})

    outage = cluster.fault("kill", EU)
    assert cluster.json("status", check=False)["regions"][1]["nodes"][0]["report"] is None
    cluster.put("notes", US, "during")
    cluster.heal(outage)
    cluster.converged("notes")
    assert set(cluster.items("notes", EU)) == {"before", "during"}
    assert emulated_processes(cluster) == {True}
    cluster.atoll("down")
    assert cluster.process.wait(30) == 0


@pytest.mark.parametrize(("creator", "at_rest"), [("x86_64", "plain"), ("aarch64", "encrypted")])
def test_each_architecture_opens_the_data_of_the_other(
    arm: Path, cluster_factory: Callable[..., Cluster], creator: str, at_rest: str
) -> None:
    first, second = (BINARY, arm) if creator == "x86_64" else (arm, BINARY)
    # With one replica, no peer can replace data that a node fails to read.
    cluster = cluster_factory(
        text=regions_text(US, security=f"{{at-rest: {at_rest}}}"), binary=first
    )
    cluster.create_table("notes")
    tables: set[Path] = set()
    for turn, reader in enumerate([second, first], start=1):
        for number in range(20):
            # Bytes above 127 are negative as x86-64's char, and positive as aarch64's.
            item = {
                "pk": {"S": f"{turn}-{'é' * number}"},
                "bytes": {"B": bytes(range(256))},
                "number": {"N": f"-{number}.{'9' * 36}"},
            }
            cluster.client(US).put_item(TableName="notes", Item=item)
        written = contents(cluster)
        assert len(written[f"{US}/notes"]["items"]) == 20 * turn
        data = cluster.data(f"{US}-a")
        cluster.stop()
        # The builds link different versions of RocksDB, so its files must be read too.
        earlier, tables = tables, set(data.glob("db/*.sst"))
        assert tables - earlier

        cluster.binary = reader
        cluster.start()
        assert emulated_processes(cluster) == {reader == arm}
        assert contents(cluster) == written

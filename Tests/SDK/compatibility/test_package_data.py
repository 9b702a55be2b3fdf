"""A package and a clone link different versions of RocksDB, and each opens the other's data."""

import os
import platform
import random
import re
import shutil
import signal
import subprocess
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

import pytest
from conftest import BINARY, ROOT, Cluster, is_running, regions_text, wait_until
from released_contents import US, contents
from released_format_17 import RELEASES

from compatibility.test_released_data import Released, assert_has_format_17_features

pytestmark = [
    pytest.mark.release,
    pytest.mark.skipif(
        platform.machine() != "x86_64", reason="other packages link the system's RocksDB"
    ),
]
NODE = f"{US}-a"
PACKAGED_VERSION = "9.9.3"
Items = dict[str, dict[str, str]]


def make_package(folder: Path, rocksdb: str) -> Path:
    variables = {**os.environ, "ATOLL_BINARY": str(BINARY), "ATOLL_ROCKSDB": rocksdb}
    subprocess.run([ROOT / "scripts/release", "--tree", folder], env=variables, check=True)
    return folder / "atoll/bin/atoll"


@pytest.fixture(scope="module")
def package(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return make_package(tmp_path_factory.mktemp("package"), "")


def rocksdb_version(cluster: Cluster) -> str:
    """Returns the version that last opened a node's unencrypted store."""
    options = max(cluster.data(NODE).glob("db/OPTIONS-*[0-9]"))
    return re.findall(r"rocksdb_version=(.*)", options.read_text())[0]


def sst_files(cluster: Cluster) -> set[Path]:
    return set(cluster.data(NODE).glob("db/*.sst"))


def restart(cluster: Cluster, binary: Path, *options: str) -> None:
    cluster.stop()
    cluster.binary = binary
    cluster.start(*options)
    assert binary.samefile(f"/proc/{cluster.node(NODE)['pid']}/exe")


def change_items(cluster: Cluster, items: Items, generator: random.Random) -> None:
    """Makes the same puts and deletes in the table and in `items`."""
    for _ in range(30):
        key = str(generator.randrange(60))
        if generator.random() < 0.2:
            cluster.client(US).delete_item(TableName="notes", Key={"pk": {"S": key}})
            items.pop(key, None)
        else:
            text = generator.randbytes(generator.choice([5, 500, 10_000])).hex()
            cluster.put("notes", US, key, text=text)
            items[key] = {"pk": key, "text": text}


def write_until_compacted(cluster: Cluster, items: Items, generator: random.Random) -> None:
    """Each restart flushes a file. The dropped table adds range deletions."""
    cluster.create_table("dropped")
    cluster.put("dropped", US, "gone")
    cluster.client(US).delete_table(TableName="dropped")
    seen: set[Path] = set()

    def has_replaced_a_file() -> bool:
        seen.update(sst_files(cluster))
        change_items(cluster, items, generator)
        restart(cluster, cluster.binary)
        return bool(seen - sst_files(cluster))

    wait_until(has_replaced_a_file, 180, "a compaction")


def back_up(cluster: Cluster) -> str:
    client = cluster.client(US)
    arn = client.create_backup(TableName="notes", BackupName="all")["BackupDetails"]["BackupArn"]

    def is_available() -> bool:
        details = client.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]
        return details["BackupStatus"] == "AVAILABLE"

    wait_until(is_available, 60)
    return arn


@pytest.mark.parametrize("at_rest", ["plain", "encrypted"])
@pytest.mark.parametrize("creator", ["package", "clone"])
def test_each_binary_opens_the_store_and_backup_of_the_other(
    package: Path, cluster_factory: Callable[..., Cluster], creator: str, at_rest: str
) -> None:
    seed = random.randrange(2**32)
    print(f"seed {seed}")
    generator = random.Random(seed)
    first, second = (package, BINARY) if creator == "package" else (BINARY, package)
    # With one replica, no peer can replace data that a node fails to read.
    text = regions_text(US, security=f"{{at-rest: {at_rest}}}")
    cluster = cluster_factory(text=text, binary=first)
    client = cluster.create_table("notes")
    items: Items = {}
    write_until_compacted(cluster, items, generator)
    backup, saved = back_up(cluster), dict(items)
    change_items(cluster, items, generator)

    restart(cluster, second)
    assert cluster.items("notes", US) == items
    client.restore_table_from_backup(TargetTableName="restored", BackupArn=backup)
    wait_until(lambda: cluster.status("restored", US) == "ACTIVE", 60)
    write_until_compacted(cluster, items, generator)
    change_items(cluster, items, generator)
    processes = cluster.processes()
    os.kill(cluster.node(NODE)["pid"], signal.SIGKILL)
    cluster.stop(signal.SIGKILL)
    wait_until(lambda: not any(map(is_running, processes)))

    restart(cluster, first)
    assert cluster.items("notes", US) == items
    assert cluster.items("restored", US) == saved


def test_each_binary_loads_the_snapshot_of_the_other(
    package: Path, cluster_factory: Callable[..., Cluster]
) -> None:
    cluster = cluster_factory(text=regions_text(US), binary=package)
    cluster.create_table("notes")
    items: Items = {}
    for turn, reader in enumerate([BINARY, package]):
        change_items(cluster, items, random.Random(turn))
        restart(cluster, cluster.binary)
        assert sst_files(cluster)
        cluster.atoll("snapshot", "save", f"./{turn}.snapshot")
        cluster.stop()
        shutil.rmtree(cluster.directory / ".atoll")
        restart(cluster, reader, "--snapshot", f"./{turn}.snapshot")
        assert cluster.items("notes", US) == items


@pytest.mark.parametrize("release", ["5563df2-stopped", "5563df2-killed", "be2ffc7d", *RELEASES])
def test_the_package_and_then_a_clone_open_released_data(package: Path, release: str) -> None:
    with closing(Released(release)) as cluster:
        for binary in (package, BINARY):
            restart(cluster, binary)
            if release in RELEASES:
                assert_has_format_17_features(cluster)
            else:
                assert contents(cluster) == cluster.expected["tables"]


def test_a_package_has_the_chosen_library_and_its_license(
    package: Path, cluster_factory: Callable[..., Cluster], tmp_path: Path
) -> None:
    cluster = cluster_factory(text=regions_text(US))
    system_version = rocksdb_version(cluster)
    restart(cluster, package)
    assert rocksdb_version(cluster) == PACKAGED_VERSION
    [notice] = package.parents[1].glob(f"share/doc/atoll/linked/rocksdb-{PACKAGED_VERSION}-*")
    assert "Apache License" in notice.read_text()
    restart(cluster, make_package(tmp_path, "system"))
    assert rocksdb_version(cluster) == system_version

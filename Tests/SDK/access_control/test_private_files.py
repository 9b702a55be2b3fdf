"""Atoll's folders are private to their owner, and the user's own folders keep their modes."""

import os
import stat
import subprocess

import pytest
from conftest import BINARY, port_offset, regions_text
from local_testing.test_local import start  # noqa: F401


def mode(path):
    return stat.S_IMODE(path.stat().st_mode)


def make_public(*folders):
    for folder in folders:
        folder.mkdir(exist_ok=True)
        folder.chmod(0o755)


@pytest.mark.parametrize("exists", [False, True], ids=["new", "existing"])
def test_local_closes_its_folder_but_not_the_users(start, tmp_path, exists):  # noqa: F811
    data = tmp_path / "data"
    own = [data / ".atoll", data / ".atoll" / "local"]
    make_public(data, *own * exists)
    start("-dbPath", data).ready()
    assert [mode(folder) for folder in (data, *own)] == [0o755, 0o700, 0o700]


def test_the_target_of_a_link_keeps_its_mode(start, tmp_path):  # noqa: F811
    shared = tmp_path / "shared"
    make_public(shared)
    (tmp_path / ".atoll").symlink_to(shared)
    start().ready()
    assert (mode(shared), mode(shared / "local")) == (0o755, 0o700)


def test_everything_in_atoll_dir_is_private(tmp_path):
    def atoll(*words):
        variables = os.environ | {"ATOLL_DIR": str(root)}
        return subprocess.run([BINARY, *words], env=variables, cwd=tmp_path, timeout=120).returncode

    root = tmp_path / "clusters"
    make_public(root)
    (tmp_path / "small.yaml").write_text(regions_text("us-east-1"))
    offset = str(port_offset())
    try:
        assert atoll("up", "small.yaml", "--cluster", "c", "--port-offset", offset, "--detach") == 0
        assert atoll("snapshot", "save", "named") == atoll("snapshot", "save", "file.snapshot") == 0
    finally:
        atoll("down")
    atoll("run", "--", "false")
    modes = {path.name: mode(path) for path in root.iterdir() if path.is_dir()}
    assert modes == dict.fromkeys(["c", "snapshots.d", "runs"], 0o700)
    assert (mode(root), mode(tmp_path / "file.snapshot")) == (0o755, 0o600)

"""scripts/prepare on other systems. The compiler is real; Swift and apt-get are mocks."""

import shutil
import subprocess
from pathlib import Path

import pytest
from conftest import ROOT

COMMANDS = ["bash", "dirname", "realpath", "mktemp", "rm", "flock", "pkg-config", "gcc"]
ROCKSDB = "RocksDB 7.8 or later, with headers"


class System:
    """A PATH without dpkg, and a folder of headers that hide the installed ones."""

    def __init__(self, folder):
        self.folder = folder
        self.rocksdb = folder / "rocksdb/version.h"
        self.rocksdb.parent.mkdir()
        for name in COMMANDS:
            (folder / name).symlink_to(shutil.which(name))
        clang = Path(shutil.which("swift")).resolve().with_name("clang")
        clang = clang if clang.exists() else shutil.which("clang")
        self.mock("clang", f'PATH=/usr/bin exec "{clang}" -I "{folder}" "$@"')
        self.mock("swift", "echo Swift Package Manager - Swift 6.2.0")
        self.mock("id", "echo 0")
        self.mock("ldconfig", "")

    def mock(self, name, script):
        path = self.folder / name
        path.unlink(missing_ok=True)
        path.write_text(f"#!/bin/sh\n{script}\n")
        path.chmod(0o755)

    def set_rocksdb(self, major, minor):
        self.rocksdb.write_text(f"#define ROCKSDB_MAJOR {major}\n#define ROCKSDB_MINOR {minor}\n")

    def run(self, script, *arguments, status):
        done = subprocess.run(
            [ROOT / "scripts" / script, *arguments],
            env={"PATH": str(self.folder)},
            text=True,
            capture_output=True,
        )
        assert done.returncode == status, done.stderr
        return done.stdout + done.stderr


@pytest.fixture
def system(tmp_path):
    return System(tmp_path)


def test_newer_libraries_need_no_package_manager_or_mimalloc(system):
    system.set_rocksdb(10, 0)
    assert system.run("prepare", status=0) == ""


def test_an_old_library_is_rejected_even_if_its_package_installs(system):
    system.set_rocksdb(6, 11)
    system.mock("apt-get", "")
    expected = f"missing:\n  {ROCKSDB} (the installed version is too old)\napt-get did not provide"
    assert expected in system.run("prepare", status=1)


def test_only_root_installs_a_missing_library_and_mimalloc_is_optional(system):
    system.rocksdb.write_text("#include <not-installed.h>\n")
    system.mock("apt-get", f'[ "$4" = librocksdb-dev ] && rm "{system.rocksdb}"')
    system.mock("id", "echo 1000")
    expected = f"{ROCKSDB}\nInstall them with: sudo apt-get install librocksdb-dev\n"
    assert expected in system.run("prepare", status=1)
    system.mock("id", "echo 0")
    assert system.run("prepare", status=0) == "atoll: installing librocksdb-dev\n"


@pytest.mark.parametrize(
    "script, problem",
    [
        ("echo Swift Package Manager - Swift 5.10.1", "Swift 5.10 is too old"),
        ("echo Swift Package Manager - Swift 6.0.3", "Swift 6.0 is too old"),
        ("echo cannot open libxml2.so.2 >&2; exit 127", "failed: cannot open libxml2.so.2"),
    ],
)
def test_an_unusable_swift_is_rejected(system, script, problem):
    system.mock("swift", script)
    output = system.run("prepare", status=1)
    oldest = (ROOT / "Package.swift").read_text().splitlines()[0].split()[-1]
    assert problem in output and f"Install Swift {oldest} or later" in output


@pytest.mark.parametrize("absent, status", [("libuv.a", 0), ("libuv_a.a", 0), ("libuv*", 1)])
def test_a_release_needs_the_libuv_archive_under_either_name(system, absent, status):
    # gcc prints the bare name of a file that it cannot find.
    system.mock("gcc", f'case "$1" in *={absent}) echo "${{1#*=}}" ;; *) echo "$0" ;; esac')
    for name in ("curl", "zstd"):
        system.mock(name, "")
    output = system.run("prepare", "release", status=status)
    assert ("missing:\n  libuv.a\nInstall them with your package manager" in output) == bool(status)


@pytest.mark.parametrize(
    "installed, preloaded",
    [("libmimalloc.so.2", "libmimalloc.so.2"), ("libmimalloc.so.3", ""), ("libm.so.6", "")],
)
def test_the_compiler_runs_with_any_mimalloc_or_none(system, installed, preloaded):
    system.mock("ldconfig", f"echo '{installed} (libc6,x86-64) => /lib/{installed}'")
    system.mock("swift", 'echo "preloaded [$LD_PRELOAD]"')
    assert f"preloaded [{preloaded}]" in system.run("swiftpm", "quick", "build", status=0)

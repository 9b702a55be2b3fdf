"""scripts/release warns and uses the system's library if it cannot get the pinned RocksDB."""

import os
import platform
import shutil
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest
from conftest import ROOT


def failed_release(checkout: Path, **variables: str) -> str:
    """Runs a copy of the scripts, which has downloaded nothing, and returns its errors.

    The copy lacks scripts/build, so it fails there at the latest.
    """
    shutil.copytree(ROOT / "scripts/packaging", checkout / "scripts/packaging")
    for name in ("release", "prepare"):
        shutil.copy(ROOT / "scripts" / name, checkout / "scripts")
    done = subprocess.run(
        [checkout / "scripts/release"],
        env={**os.environ, "ATOLL_ROCKSDB": "", "ATOLL_BINARY": "", "no_proxy": "*", **variables},
        text=True,
        capture_output=True,
    )
    assert done.returncode != 0
    assert [path for path in checkout.glob(".build/*") if path.suffix != ".lock"] == []
    return done.stderr


@pytest.mark.skipif(platform.machine() != "x86_64", reason="only x86-64 downloads RocksDB")
@pytest.mark.parametrize(("status", "cause"), [(404, "cannot download"), (200, "the SHA-256")])
def test_a_failed_download_names_its_cause_and_fix(tmp_path: Path, status: int, cause: str) -> None:
    class Mirror(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_response(status)
            self.end_headers()
            self.wfile.write(b"another file")

    with HTTPServer(("127.0.0.1", 0), Mirror) as server:
        threading.Thread(target=server.handle_request, daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}"
        error = failed_release(tmp_path, CONDA_FORGE_MIRROR=url)
    assert cause in error and f"{url}/linux-64/rocksdb-" in error
    assert "ATOLL_ROCKSDB=system" in error and "linking the system's RocksDB" in error
    assert "scripts/build" in error.splitlines()[-1]


def test_an_unknown_library_is_rejected(tmp_path: Path) -> None:
    assert "set it to 'system'" in failed_release(tmp_path, ATOLL_ROCKSDB="debian")

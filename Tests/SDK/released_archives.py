"""Writes and unpacks the archives in released/."""

import io
import json
import pathlib
import re
import tarfile
import tempfile
import time

from conftest import ROOT

FIXTURES = pathlib.Path(__file__).with_name("released")
LOGS = ("node.log", "gateway.log", "supervisor.log")


def create(name):
    # A backup has hard links to the store's files. Each is packed as a file of its own.
    return tarfile.open(FIXTURES / f"{name}.tar.xz", "w:xz", dereference=True)


def unpack(name, folder):
    """Unpacks a fixture, and returns what the released binary returned for it."""
    with tarfile.open(FIXTURES / f"{name}.tar.xz") as archive:
        archive.extractall(folder)
    return json.loads((folder / "expected.json").read_text())


def pack(archive, folder, *names):
    """Adds files and folders, without logs, owners and the path of `folder`."""
    for name in names:
        for path in [folder / name, *sorted((folder / name).rglob("*"))]:
            if path.name.startswith("LOG") or path.name in LOGS:
                continue
            entry = archive.gettarinfo(path, str(path.relative_to(folder)))
            entry.uid, entry.gid, entry.uname, entry.gname = 0, 0, "", ""
            content = path.read_bytes() if path.is_file() else b""
            if path.name == "cluster.json":
                content = content.replace(bytes(folder), b"/released")
                content = re.sub(rb'(?<="program": ")[^"]+', b"/released/atoll", content)
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))


def pack_expected(archive, folder, **expected):
    (folder / "expected.json").write_text(json.dumps({"time": time.time(), **expected}))
    pack(archive, folder, "expected.json")


def files_with_local_paths(fixture):
    """Returns the files of a fixture that name the clone or a temporary folder."""
    paths = (bytes(ROOT), tempfile.gettempdir().encode() + b"/")
    with tarfile.open(fixture) as archive:
        files = {one.name: archive.extractfile(one).read() for one in archive if one.isfile()}
    return [file for file, content in files.items() if any(path in content for path in paths)]

"""The worker's side of one run of a set: unpacks the application, runs it, packs the results.

The application keeps its absolute paths below a scratch folder, so relative paths need no change.
Removing that folder's name from the results makes their paths the user's again.
"""

# mypy: allow-untyped-calls
from __future__ import annotations

import base64
import contextlib
import json
import os
import tarfile
import zlib
from pathlib import Path
from typing import Any

import kit
from child import Child

ARCHIVE = "application.tar"
RESULT_BYTES_MAX = 64 << 20
RESULT_FILES_MAX = 1000


def encode(data: bytes) -> str:
    return base64.b64encode(zlib.compress(data, 1)).decode()


def decode(text: str) -> bytes:
    return zlib.decompress(base64.b64decode(text))


def write_files(files: dict[str, str], folder: Path) -> None:
    """Writes encoded files, whose names cannot lead out of the folder."""
    for name, text in files.items():
        path = folder / os.path.normpath(f"/{name}").lstrip("/")
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(decode(text))


def start(folder: Path, run: dict[str, Any], root: Path) -> Child:
    """Starts the run in its own copy of the application."""
    with tarfile.open(folder / ARCHIVE) as archive:
        # The driver made the archive, and its checksum is verified. It may hold absolute links.
        archive.extraction_filter = lambda member, _: member
        archive.extractall(root)
    write_files(run["files"], root)
    os.makedirs(f"{root}{run['cwd']}", exist_ok=True)
    verb, *words = (
        f"{root}{word}" if word in run["absolute"] else word for word in run["arguments"]
    )
    variables = {k: v for k, v in kit.environment(folder).items() if not k.startswith("RAY_")}
    # Ray adds the kit, whose modules would hide the application's.
    paths = variables.pop("PYTHONPATH", "").split(":")
    if paths := [path for path in paths if path and path != str(folder)]:
        variables["PYTHONPATH"] = ":".join(paths)
    variables |= {"ATOLL_DIR": f"{root}/.atoll", "ATOLL_HOME": f"{root}{run['home']}"}
    variables |= run["variables"]
    command = [folder / "atoll", verb, "--json", "--output", f"{root}{run['directory']}", *words]
    return Child(command, variables, f"{root}{run['cwd']}")


def was_interrupted(child: Child) -> bool:
    with contextlib.suppress(ValueError):
        return bool(json.loads(child.unread).get("isInterrupted"))
    return False


def collect(child: Child, run: dict[str, Any], root: Path, is_hung: bool) -> dict[str, Any]:
    """Returns the exit status and the files of a run that has ended."""
    output, prefix = Path(f"{root}{run['directory']}"), bytes(root)
    files = {"output.log": encode(child.errors.replace(prefix, b""))}
    room, omitted = RESULT_BYTES_MAX, 0
    paths = [path for path in output.rglob("*") if path.is_file() and not path.is_symlink()]
    for path in sorted(paths, key=lambda path: (path.stem != "report", path.stat().st_size)):
        if path.stat().st_size > room or len(files) == RESULT_FILES_MAX:
            omitted += 1
            continue
        data = path.read_bytes()
        room -= len(data)
        is_text = path.suffix in (".json", ".html", ".xml", ".log", ".txt")
        files[str(path.relative_to(output))] = encode(
            data.replace(prefix, b"") if is_text else data
        )
    problem = None
    if is_hung:
        problem = f"the run did not end within its --timeout of {run['timeoutSeconds']} s"
    elif child.status not in (0, 1, 2) or "report.json" not in files:
        lines = child.complaints.replace(str(root), "").splitlines()
        errors = [line.removeprefix("atoll: ") for line in lines if line.startswith("atoll: ")]
        problem = errors[-1][:300] if errors else f"the run gave no result (status {child.status})"
    return {"status": child.status, "problem": problem, "files": files, "omitted": omitted}

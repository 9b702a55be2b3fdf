"""Records the parts of 'scripts/test full' that passed, so that a later run can continue."""

from __future__ import annotations

import hashlib
import os
from collections.abc import Callable, Sequence

from groups import git
from steps import ROOT

FILE = ROOT / ".build" / "test-progress"


def fingerprint(arguments: Sequence[str]) -> str:
    """Returns a hash of the run's settings and of every file that git does not ignore."""
    digest = hashlib.sha256(repr([os.environ.get("ATOLL_BINARY"), *arguments]).encode())
    names = git("ls-files", "-z", "--cached", "--others", "--exclude-standard").split("\0")
    for name in sorted(names):
        if (ROOT / name).is_file():
            digest.update(name.encode() + hashlib.sha256((ROOT / name).read_bytes()).digest())
    return digest.hexdigest()


def reset() -> None:
    FILE.unlink(missing_ok=True)


def run_unless_passed(name: str, task: Callable[[], object], arguments: Sequence[str] = ()) -> None:
    """Runs a task, which raises if it fails, unless it has passed on the same files."""
    entry = f"{name} {fingerprint(arguments)}"
    passed = FILE.read_text().splitlines() if FILE.exists() else []
    if entry in passed:
        print(f"Skipping {name}, which has passed on the same files.", flush=True)
        return
    if any(line.startswith(f"{name} ") for line in passed):
        print(f"Repeating {name}: files or arguments have changed since it passed.", flush=True)
    task()
    with FILE.open("a") as file:
        print(entry, file=file)

"""Where a campaign lives. One driver at a time has it.

    tasks.json    what is to be run: cells, seeds, and the name of the kit. It never changes
    kit/          what that is run with
    results.db    what became of it
    failures/     shrunk scenarios and their stories; reports of real runs
"""
import fcntl
import json
import os
import pathlib

from kit import digest
from trouble import CampaignError

FORMAT = 1
# What a driver leaves that is killed while it makes the folder.
HALF_MADE = {"lock", "kit", "tasks.new"}


class Folder:
    def __init__(self, path):
        self.path = pathlib.Path(os.path.abspath(path))
        self.task_file = self.path / "tasks.json"
        self.kit = self.path / "kit"
        self.results = self.path / "results.db"
        self.failures = self.path / "failures"
        self.tasks = None

    @classmethod
    def made(cls, path, kit, cells, seeds):
        """A new one, or the one that the same command has left."""
        tasks = {"format": FORMAT, "kit": kit.name, "seeds": list(seeds), "cells": cells}
        text = json.dumps(tasks, indent=1) + "\n"
        folder = cls(path or pathlib.Path(
            os.environ.get("ATOLL_DIR", ".atoll"), "campaigns", digest(text.encode())[:12]))
        folder.path.mkdir(0o700, parents=True, exist_ok=True)
        names = set(os.listdir(folder.path))
        # Results without their tasks would count for a binary that never ran.
        if names and not ("lock" in names and ("tasks.json" in names or names <= HALF_MADE)):
            raise CampaignError(f"{folder.path} is neither empty nor a campaign folder")
        folder._lock()
        if not folder.task_file.exists():
            kit.write(folder.kit)
            # Last and at once: with it the folder is whole.
            (folder.path / "tasks.new").write_text(text)
            (folder.path / "tasks.new").replace(folder.task_file)
        folder._read()
        if differing := [key for key in tasks if tasks[key] != folder.tasks[key]]:
            what = {"kit": "binary or files", "cells": "matrix or options"}
            raise CampaignError(
                f"{folder.path} has a campaign that differs in its "
                f"{what.get(differing[0], differing[0])}\n"
                f"  Name another --output, or resume that campaign: --resume {folder.path}")
        return folder

    @classmethod
    def resumed(cls, path):
        folder = cls(path)
        if not folder.task_file.exists():
            raise CampaignError(f"{folder.path} has no campaign: there is no tasks.json")
        folder._lock()
        folder._read()
        return folder

    def _lock(self):
        # Held until this process ends, however it does.
        lock = os.open(self.path / "lock", os.O_RDWR | os.O_CREAT, 0o666)
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise CampaignError(f"another driver is running in {self.path}") from None

    def _read(self):
        try:
            self.tasks = json.loads(self.task_file.read_text())
        except ValueError as error:
            raise CampaignError(f"{self.task_file} cannot be read: {error}") from None
        if self.tasks.get("format") != FORMAT:
            raise CampaignError(f"{self.task_file} is from another version of this script")

    def keep(self, cell, seed, texts):
        """Writes what shows a failure, by suffix; the name of the first file."""
        self.failures.mkdir(exist_ok=True)
        names = [f"cell-{cell}-seed-{seed}{suffix}" for suffix in texts]
        for name, text in zip(names, texts.values()):
            (self.failures / name).write_text(text)
        return names[0] if names else None

"""A user's project, for the commands that start their own cluster: exec, explore and pytest."""

import os
import pathlib
import subprocess
import sys

from conftest import BINARY, ROOT, end_with_parent

PLUGIN = ROOT / "scripts" / "python"


class Project:
    """Runs command lines in a folder. `atoll` and `python3` are the ones under test."""

    def __init__(self, folder, binary=BINARY, plugin=PLUGIN):
        self.folder = pathlib.Path(folder)
        links = self.folder / ".bin"
        links.mkdir()
        (links / "atoll").symlink_to(pathlib.Path(binary).resolve())
        path = [links, pathlib.Path(sys.executable).parent, os.environ["PATH"]]
        self.environment = {
            "PATH": os.pathsep.join(map(str, path)),
            "ATOLL_HOME": str(ROOT),
            "ATOLL_BINARY": str(links / "atoll"),
            "PYTHONPATH": str(plugin),
            "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
            "PYTEST_PLUGINS": "pytest_atoll.plugin",
        }

    def write(self, files):
        for name, text in files.items():
            (self.folder / name).write_text(text)

    def run(self, *words):
        return subprocess.run(
            words,
            cwd=self.folder,
            env=self.environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=600,
            preexec_fn=end_with_parent,
            check=False,
        )

    def atoll(self, *words, check=False):
        done = self.run("atoll", *words)
        assert not check or done.returncode == 0, done.stdout + done.stderr
        return done

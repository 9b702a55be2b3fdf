"""The PEP 517 build backend: builds Atoll from source and packs it as a wheel.

To skip the build, set ATOLL_RELEASE_TREE to the `atoll` folder that scripts/release made.
"""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
from pathlib import Path

import atoll_wheel
from atoll_wheel import ROOT


def prepare_metadata_for_build_wheel(
    metadata_directory: str, config_settings: object = None
) -> str:
    """Lets pip resolve dependencies before the long build starts."""
    folder = Path(metadata_directory, f"{atoll_wheel.release_name()}.dist-info")
    folder.mkdir()
    for name, text in atoll_wheel.metadata_files().items():
        (folder / name).write_text(text, encoding="utf-8")
    return folder.name


def build_wheel(
    wheel_directory: str, config_settings: object = None, metadata_directory: str | None = None
) -> str:
    if sys.platform != "linux":
        sys.exit("atoll: Atoll runs only on Linux; use the container (docs/how-to/install.md)")
    if tree := os.environ.get("ATOLL_RELEASE_TREE"):
        return atoll_wheel.write(Path(tree), Path(wheel_directory))
    # Users set ATOLL_BINARY for the pytest plugin. It must not replace the sources being installed.
    environment = {name: value for name, value in os.environ.items() if name != "ATOLL_BINARY"}
    with tempfile.TemporaryDirectory() as folder:
        if subprocess.run([ROOT / "scripts/release", "--tree", folder], env=environment).returncode:
            sys.exit("atoll: cannot build from source; fix the error above, or install a wheel")
        return atoll_wheel.write(Path(folder, "atoll"), Path(wheel_directory))


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    """Archives the committed sources."""
    name = atoll_wheel.release_name()
    archive = Path(sdist_directory, f"{name}.tar.gz").resolve()
    with tempfile.TemporaryDirectory() as folder:
        info = Path(folder, "PKG-INFO")
        info.write_text(atoll_wheel.metadata_files()["METADATA"], encoding="utf-8")
        options = [f"--prefix={name}/", f"--add-file={info}", f"--output={archive}"]
        subprocess.run(["git", "archive", *options, "HEAD"], cwd=ROOT, check=True)
    return archive.name

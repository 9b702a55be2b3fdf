"""Where Atoll is on this machine."""
import importlib.metadata
import json
import os
import pathlib
import shutil
import urllib.parse
import urllib.request


class AtollError(Exception):
    """What Atoll does not do, in its own words."""


def find():
    """Tries ATOLL_BINARY, the wheel, the PATH, and the clone or package that pip installed from."""
    if named := os.environ.get("ATOLL_BINARY"):
        if not shutil.which(named):
            raise AtollError(f"ATOLL_BINARY is {named}, which is not an executable")
        return named
    here = project()
    found = (in_wheel() or shutil.which("atoll") or (here and str(here / "scripts" / "atoll"))
             or in_package())
    if not found:
        raise AtollError(
            "Atoll was not found. Install its wheel, or add the folder of its binary to PATH:\n"
            "  export PATH=\"$PATH:/path/to/bin\"\n"
            "or set the path of the program: export ATOLL_BINARY=/path/to/bin/atoll")
    return found


def in_wheel():
    """The binary that was installed with this plugin. Its folder need not be on the PATH."""
    site = pathlib.Path(__file__).parents[1]
    for wheel in importlib.metadata.distributions(name="atoll", path=[str(site)]):
        recorded = [file.locate() for file in wheel.files or [] if file.name == "atoll"]
        # `pip install --target` moves scripts to bin after it has recorded their paths.
        for path in (site / "bin" / "atoll", *recorded):
            if shutil.which(path):
                return os.path.realpath(path)
    return None


def in_package():
    """PREFIX/bin/atoll, if the plugin was installed from PREFIX/share/atoll/python."""
    folder = installed_from()
    if folder and folder.parts[-3:] == ("share", "atoll", "python"):
        return shutil.which(str(folder.parents[2] / "bin" / "atoll"))
    return None


def project():
    """The clone of Atoll that this package is in, or was installed from; None when it is gone."""
    folders = [pathlib.Path(__file__).resolve().parents[1], installed_from()]
    for folder in filter(None, folders):
        if (folder.parent.parent / "scripts" / "atoll").is_file():
            return folder.parent.parent
    return None


def installed_from():
    """The folder that pip was given: it writes that down in direct_url.json."""
    try:
        text = importlib.metadata.distribution("pytest-atoll").read_text("direct_url.json")
    except importlib.metadata.PackageNotFoundError:
        return None
    url = urllib.parse.urlsplit(json.loads(text)["url"]) if text else None
    if not url or url.scheme != "file":
        return None
    subdirectory = json.loads(text).get("subdirectory", "")
    return pathlib.Path(urllib.request.url2pathname(url.path), subdirectory)

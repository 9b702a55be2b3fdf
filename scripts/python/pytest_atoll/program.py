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
    """What ATOLL_BINARY names, `atoll` on the PATH, or scripts/atoll of the project."""
    if named := os.environ.get("ATOLL_BINARY"):
        if not shutil.which(named):
            raise AtollError(f"ATOLL_BINARY is {named}, which is not an executable")
        return named
    here = project()
    found = shutil.which("atoll") or (here and str(here / "scripts" / "atoll"))
    if not found:
        raise AtollError(
            "Atoll was not found. Add your clone to PATH:\n"
            "  export PATH=\"$PATH:/path/to/atoll/scripts\"\n"
            "or set the path of the program: export ATOLL_BINARY=/path/to/atoll/scripts/atoll")
    return found


def project():
    """The clone of Atoll that this package is in, or was installed from; None when it is gone."""
    folders = [pathlib.Path(__file__).resolve().parents[1], installed_from()]
    for folder in filter(None, folders):
        if (folder.parents[1] / "scripts" / "atoll").is_file():
            return folder.parents[1]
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
    return pathlib.Path(urllib.request.url2pathname(url.path))

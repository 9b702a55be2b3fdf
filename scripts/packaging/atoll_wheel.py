"""Packs a release tree's programs, the plugin, campaigns and the manual as a wheel (PEP 427).

Usage: python3 atoll_wheel.py TREE FOLDER
"""

import base64
import hashlib
import os
import platform
import re
import stat
import sys
import time
import zipfile
from pathlib import Path

if sys.version_info >= (3, 11):
    import tomllib
else:
    import tomli as tomllib

ROOT = Path(__file__).resolve().parents[2]
PLUGIN = ROOT / "scripts/python"
# The campaign driver, and the files that it finds by name.
CAMPAIGN_FOLDERS = ["scripts/campaign.d", "scripts/experiments", "topologies"]
# The values of e_machine in an ELF header.
ARCHITECTURES = {62: "x86_64", 183: "aarch64"}
# 1980-01-01, the earliest time that a zip file can store.
ZIP_EPOCH = 315_532_800


def version() -> str:
    source = (ROOT / "Sources/CLI/atoll/Atoll.swift").read_text(encoding="utf-8")
    [number] = re.findall(r'static let version = "(.+)"', source)
    return str(number)


def release_name() -> str:
    return f"atoll-{version()}"


def architecture_of(tree: Path) -> str:
    """Returns the architecture of the tree's binary, which may have been cross-compiled."""
    with (tree / "bin/atoll").open("rb") as binary:
        header = binary.read(20)
    machine = int.from_bytes(header[18:], "little")
    if not header.startswith(b"\x7fELF") or machine not in ARCHITECTURES:
        sys.exit(f"atoll: {binary.name} is not an x86_64 or aarch64 binary; run scripts/release")
    return ARCHITECTURES[machine]


def platform_tags(architecture: str) -> list[str]:
    """The binary is static, so the system's C library does not matter."""
    return [f"{name}_{architecture}" for name in ("manylinux2014", "manylinux_2_17")]


def metadata_files(architecture: str = platform.machine()) -> dict[str, str]:
    """The .dist-info files. Requirements and entry points are the plugin's, plus Ray."""
    plugin = tomllib.loads((PLUGIN / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    metadata = [
        "Metadata-Version: 2.2",
        "Name: atoll",
        f"Version: {version()}",
        "Summary: DynamoDB global tables on one machine, with a pytest plugin",
        f"Requires-Python: {plugin['requires-python']}",
        *(f"Requires-Dist: {requirement}" for requirement in plugin["dependencies"]),
    ]
    ray = (ROOT / "scripts/campaign.d/requirements.txt").read_text(encoding="utf-8").split()[-1]
    for extra, requirements in {**plugin["optional-dependencies"], "ray": [ray]}.items():
        metadata.append(f"Provides-Extra: {extra}")
        metadata += [f'Requires-Dist: {each}; extra == "{extra}"' for each in requirements]
    entry_points = []
    for group, entries in plugin["entry-points"].items():
        entry_points += [f"[{group}]", *(f"{name} = {value}" for name, value in entries.items())]
    wheel = ["Wheel-Version: 1.0", "Generator: atoll", "Root-Is-Purelib: false"]
    wheel += [f"Tag: py3-none-{name}" for name in platform_tags(architecture)]
    files = {"METADATA": metadata, "WHEEL": wheel, "entry_points.txt": entry_points}
    return {name: "\n".join(lines) + "\n" for name, lines in files.items()}


def members(tree: Path) -> dict[str, bytes]:
    """The wheel's files by path, with RECORD last."""
    info, scripts = f"{release_name()}.dist-info", f"{release_name()}.data/scripts"
    licences = tree / "share/doc/atoll/linked"
    if not (tree / "bin/atoll").is_file() or not licences.is_dir():
        sys.exit(
            f"atoll: {tree} is not a release tree; "
            "give the absolute path of the folder 'atoll' that scripts/release makes"
        )
    paths = {
        str(path.relative_to(PLUGIN)): path
        for path in sorted((PLUGIN / "pytest_atoll").rglob("*"))
        if path.is_file() and path.suffix != ".pyc"
    }
    paths[f"{scripts}/atoll"] = tree / "bin/atoll"
    manual = f"{release_name()}.data/data/share/doc/atoll"
    for path in [ROOT / "README.md", ROOT / "CHANGELOG.md", *sorted((ROOT / "docs").rglob("*"))]:
        if path.is_file():
            paths[f"{manual}/{path.relative_to(ROOT)}"] = path
    # Not share/atoll: the binary would prefer its topologies to those of the user's directory.
    campaign = f"{release_name()}.data/data/share/atoll-campaign"
    paths[f"{campaign}/scripts/campaign"] = ROOT / "scripts/campaign"
    for path in sorted(path for folder in CAMPAIGN_FOLDERS for path in (ROOT / folder).rglob("*")):
        if path.is_file() and path.suffix != ".pyc":
            paths[f"{campaign}/{path.relative_to(ROOT)}"] = path
    paths |= {f"{info}/licenses/{path.name}": path for path in sorted(licences.iterdir())}
    files = {name: path.read_bytes() for name, path in paths.items()}
    metadata = metadata_files(architecture_of(tree))
    files |= {f"{info}/{name}": text.encode() for name, text in metadata.items()}
    record = ""
    for name, data in files.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).decode().rstrip("=")
        record += f"{name},sha256={digest},{len(data)}\n"
    return files | {f"{info}/RECORD": f"{record}{info}/RECORD,,\n".encode()}


def write(tree: Path, folder: Path, compression_level: int = 1) -> str:
    """Writes the wheel into the folder and returns its file name.

    The default level is the fastest, because pip unpacks the wheel that it builds at once.
    """
    files = members(tree)
    tags = ".".join(platform_tags(architecture_of(tree)))
    wheel = folder / f"{release_name()}-py3-none-{tags}.whl"
    modified = time.gmtime(max(ZIP_EPOCH, int(os.environ.get("SOURCE_DATE_EPOCH", "0"))))
    with zipfile.ZipFile(wheel, "w") as archive:
        for name, data in files.items():
            member = zipfile.ZipInfo(name, modified[:6])
            mode = 0o755 if ".data/scripts/" in name else 0o644
            member.external_attr = (stat.S_IFREG | mode) << 16
            archive.writestr(member, data, zipfile.ZIP_DEFLATED, compression_level)
    return wheel.name


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    print(write(Path(sys.argv[1]), Path(sys.argv[2]), compression_level=6))

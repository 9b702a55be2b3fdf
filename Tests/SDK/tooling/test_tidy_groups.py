"""The lists in Tests/Tiers match the source tree."""

import fnmatch
import importlib
import os
import re
from types import ModuleType

import pytest
from conftest import ROOT


@pytest.fixture
def groups(monkeypatch: pytest.MonkeyPatch) -> ModuleType:
    monkeypatch.syspath_prepend(ROOT / "scripts" / "test.d")
    return importlib.import_module("groups")


@pytest.fixture(scope="module")
def sources() -> list[str]:
    files = (path for path in (ROOT / "Sources").rglob("*") if path.is_file())
    return [str(path.relative_to(ROOT)) for path in files if path.name != "README.md"]


def test_every_source_folder_selects_a_group(groups: ModuleType, sources: list[str]) -> None:
    # The manual's group matches every command, so it would hide a folder without its own tests.
    candidates = [group for group in groups.read() if group.ci and group.name != "manual"]
    missing = {
        os.path.dirname(path)
        for path in sources
        if not any(group.is_touched_by(path) for group in candidates)
    }
    assert sources
    assert not missing, f"add {sorted(missing)} to their tests' groups in {groups.FILE}"


def test_the_swift_tests_that_always_run_exist(groups: ModuleType) -> None:
    slow_targets = {target for group in groups.read() for target in group.swift}
    for pattern in groups.ALWAYS_TESTS:
        target, *names = re.findall(r"\w+", pattern)
        text = "".join(path.read_text() for path in ROOT.glob(f"Tests/*/{target}/**/*.swift"))
        assert text and target in slow_targets, pattern
        assert set(names) <= set(re.findall(r"(?:struct|func) (\w+)", text)), pattern


def test_every_path_of_a_group_matches_a_file(groups: ModuleType) -> None:
    files = groups.git("ls-files", "--cached", "--others", "--exclude-standard").splitlines()
    for group in groups.read():
        assert group.sdk or group.swift or group.run, group.name
        for pattern in group.paths:
            assert fnmatch.filter(files, pattern + "*"), f"{group.name}: {pattern}"


def test_each_test_file_has_a_feature_folder_and_a_unique_name() -> None:
    folder = ROOT / "Tests" / "SDK"
    assert not list(folder.glob("test_*.py")), "move these to a folder; see Tests/SDK/README.md"
    names = [path.name for path in folder.glob("*/test_*.py")]
    repeated = {name for name in names if names.count(name) > 1}
    assert not repeated, "rename these, because Tests/Tiers selects files by base name"

"""scripts/test selects the right slow groups."""

import importlib
import subprocess

import pytest
from conftest import ROOT


@pytest.fixture
def groups(monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "scripts" / "test.d")
    return importlib.import_module("groups")


@pytest.fixture
def git(groups, tmp_path, monkeypatch):
    """Runs git in a new repository, which the selection then reads."""

    def git(*words):
        identity = ["-c", "user.name=test", "-c", "user.email=test@localhost"]
        subprocess.run(["git", *identity, *words], cwd=tmp_path, check=True, capture_output=True)

    monkeypatch.setattr(groups, "ROOT", tmp_path)
    git("init")
    git("commit", "--allow-empty", "-m", "base")
    return git


def test_changes_select_their_groups(groups, git, tmp_path):
    def write(name):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(name)

    def selected(base):
        return {group.name for group in groups.changed_since(base)}

    write("scripts/soak.d/README.md")
    assert selected("HEAD") == set()
    write("scripts/soak")
    assert selected("HEAD") == {"soak"}
    git("add", ".")
    git("commit", "-m", "soak")
    assert (selected("HEAD"), selected("HEAD~1")) == (set(), {"soak"})
    git("mv", "scripts/soak", "scripts/campaign")
    write("Tests/SDK/client_libraries/test_terraform.py")
    assert selected("HEAD") == {"soak", "campaigns", "terraform"}
    with pytest.raises(groups.UsageError, match="nowhere is not a commit"):
        selected("nowhere")


def test_commits_select_every_group_that_fits_into_ci(groups, monkeypatch):
    monkeypatch.setattr(groups, "commit", lambda revision: revision)
    outside_ci = ("swiftpm", "containers", "arm64", "design-flaws", "corpus-seeds")
    every = [group for group in groups.read() if group.name not in outside_ci]
    assert [groups.of_commit(f"{number:040x}") for number in range(len(every))] == every

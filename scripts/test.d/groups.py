"""Reads the slow groups, and selects them by commit or by changed files."""

from __future__ import annotations

import configparser
import fnmatch
import re
import subprocess
from dataclasses import dataclass
from functools import cached_property

from steps import ROOT
from swift import ALWAYS_TESTS

FILE = ROOT / "Tests" / "Tiers" / "slow-groups.ini"


class UsageError(Exception):
    pass


@dataclass(frozen=True)
class Group:
    """One section of FILE, which describes the fields."""

    name: str
    about: str
    minutes: float
    ci: bool = True
    guards_verdicts: bool = False
    prepare: tuple[str, ...] = ()
    sdk: tuple[str, ...] = ()
    pytest: tuple[str, ...] = ()
    swift: tuple[str, ...] = ()
    run: tuple[str, ...] = ()
    paths: tuple[str, ...] = ()

    @property
    def is_in_ci_tier(self) -> bool:
        """Whether the CI tier already runs all of the group's tests."""
        has_only_swift = not self.sdk and not self.run
        return has_only_swift and all(rf"{target}\." in ALWAYS_TESTS for target in self.swift)

    @cached_property
    def path_patterns(self) -> list[re.Pattern[str]]:
        prefixes = [*self.paths, *(f"Tests/SDK/*/{test.partition('::')[0]}" for test in self.sdk)]
        for target in self.swift:
            prefixes += [f"Tests/*{target}/", f"Sources/*/{target.removesuffix('Tests')}/"]
        return [re.compile(fnmatch.translate(prefix + "*")) for prefix in set(prefixes)]

    def is_touched_by(self, path: str) -> bool:
        is_readme = path.endswith("/README.md")
        return not is_readme and any(pattern.match(path) for pattern in self.path_patterns)


def read() -> list[Group]:
    parser = configparser.ConfigParser(interpolation=None)
    parser.read_string(FILE.read_text())
    groups = []
    for name in parser.sections():
        fields = dict(parser[name])
        about = fields.pop("about")
        minutes = float(fields.pop("minutes"))
        ci = parser.getboolean(name, "ci", fallback=True)
        guards_verdicts = parser.getboolean(name, "verdicts", fallback=False)
        for key in ("ci", "verdicts"):
            fields.pop(key, None)
        lists = {
            key: tuple(text.splitlines() if key in ("prepare", "run") else text.split())
            for key, text in fields.items()
        }
        groups.append(Group(name, about, minutes, ci, guards_verdicts, **lists))
    return groups


def named(names: list[str]) -> list[Group]:
    groups = {group.name: group for group in read()}
    for name in names:
        if name not in groups:
            raise UsageError(f"there is no slow group {name}; the groups are {', '.join(groups)}")
    return [groups[name] for name in names]


def git(*words: str) -> str:
    done = subprocess.run(["git", *words], cwd=ROOT, capture_output=True, text=True)
    if done.returncode != 0:
        raise UsageError(f"git {' '.join(words)} failed: {done.stderr.strip()}")
    return done.stdout


def commit(revision: str) -> str:
    try:
        return git("rev-parse", "--verify", "--end-of-options", f"{revision}^{{commit}}").strip()
    except UsageError:
        raise UsageError(f"{revision} is not a commit here; name one, such as HEAD~1") from None


def of_commit(revision: str) -> Group:
    groups = [group for group in read() if group.ci]
    return groups[int(commit(revision), 16) % len(groups)]


def changed_paths(base: str) -> set[str]:
    """Returns the files changed since the branch left `base`, including uncommitted changes."""
    start = git("merge-base", commit(base), "HEAD").strip()
    listed = git("diff", "-z", "--name-only", "--no-renames", start)
    listed += git("ls-files", "-z", "--others", "--exclude-standard")
    return set(listed.split("\0"))


def changed_since(base: str) -> list[Group]:
    paths = changed_paths(base)
    return [group for group in read() if any(map(group.is_touched_by, paths))]

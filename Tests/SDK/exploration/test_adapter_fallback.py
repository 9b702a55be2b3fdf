"""`atoll explore` still finds a bug in each language after its adapter has been damaged.

Atoll unpacks an adapter into the folder of its cluster. The explored command edits that copy.
"""

import json
import shlex
import shutil
from pathlib import Path
from typing import Any

import pytest
from conftest import BINARY

from exploration import test_adapter_go as go
from exploration import test_adapter_java as java
from exploration import test_adapter_node as node
from exploration import test_adapter_ruby as ruby

pytestmark = pytest.mark.release

EXPLORE = [BINARY, "explore", "--json", "--timeout", "2m", "--effect", "lost-response"]
# Java's adapter is compiled before the command starts, so it needs another start.
DAMAGE = """set -e
adapter=${{ATOLL_ADAPTER_WORK%-work}}
if [ ! -e "$adapter/{file}.intact" ]; then
  sed -i.intact {edit} "$adapter/{file}"
  if cmp -s "$adapter/{file}" "$adapter/{file}.intact"; then echo 'outdated edit'; exit 1; fi
  rm -f "$ATOLL_ADAPTER_WORK/atoll-agent.jar"
  sh "$adapter/start.sh" true
fi
exec "$@"
"""


def explore_damaged(folder: Path, adapter: str, file: str, edit: str) -> list[Any]:
    """Returns the words to put before a test command; `edit` is a script for sed."""
    script = folder / "damage.sh"
    script.write_text(DAMAGE.format(file=file, edit=shlex.quote(edit)))
    return [*EXPLORE, "--adapter", adapter, "--", "sh", script]


def assert_falls_back(done: Any, adapter: str, step: str, file: str) -> None:
    report = json.loads(done.stdout)
    assert f"Atoll's {adapter} adapter is the cause" in done.stderr, done.stdout
    assert (report["fallback"]["adapter"], report["fallback"]["step"]) == (adapter, step)
    [finding] = report["findings"]
    assert (finding["class"], finding["file"]) == ("data-loss", file)
    assert (finding["test"] is None) == (step == "command")
    assert "failing-test" not in {note["class"] for note in report["notes"]}


@pytest.mark.parametrize(
    ("file", "edit", "step"),
    [
        ("fork.rb", "s/pid = fork do/&; exit!(1)/", "process"),
        ("rspec_trial.rb", "s/Calls.start/raise 'damaged'/", "command"),
    ],
    ids=["fork", "trial"],
)
def test_a_broken_ruby_adapter_falls_back(tmp_path: Path, file: str, edit: str, step: str) -> None:
    folder = shutil.copytree(ruby.CORPUS, tmp_path / "corpus")
    words = explore_damaged(tmp_path, "ruby", file, edit)
    done = ruby.run(folder, *words, *ruby.VIEWS.split(), status=1, ATOLL_DIR=str(tmp_path))
    assert_falls_back(done, "ruby", step, "lib/bug/views.rb")


@pytest.mark.parametrize(
    "edit",
    ["s/if (unit) yield unit;//", "s/^const PROTOCOL.*//"],
    ids=["trial", "listing"],
)
def test_a_broken_node_adapter_falls_back(tmp_path: Path, edit: str) -> None:
    words = explore_damaged(tmp_path, "node", "session.cjs", edit)
    done = node.Project(tmp_path).run(*words, "mocha", "--grep", "views", node.SHOP)
    assert_falls_back(done, "node", "command", "bug/views.js")


@pytest.mark.parametrize(
    ("edit", "step"),
    [
        ("s/GOMAXPROCS=1/GOMEMLIMIT=damaged/", "process"),
        ('s/exec.Command(unit.binary.Path/exec.Command("false"/', "command"),
    ],
    ids=["settings", "trial"],
)
def test_a_broken_go_adapter_falls_back(tmp_path: Path, edit: str, step: str) -> None:
    words = explore_damaged(tmp_path, "go", "driver_runner.go", edit)
    done = go.Project(tmp_path).run(*words, "go", "test", "-run", "Bug", "./programs/views")
    assert_falls_back(done, "go", step, "programs/views/bug.go")


@pytest.mark.parametrize(
    ("file", "edit", "step"),
    [
        ("TrialLoader.java", "s/0, file.length/0, 1/", "process"),
        ("Worker.java", 's/trial.begin("call");/Integer.parseInt("damaged");/', "command"),
    ],
    ids=["loader", "trial"],
)
def test_a_broken_java_adapter_falls_back(tmp_path: Path, file: str, edit: str, step: str) -> None:
    project = java.Project(tmp_path)
    project.run(*java.MAVEN, "test-compile")
    words = explore_damaged(tmp_path, "java", file, edit)
    done = project.run(*words, *java.CONSOLE, "-m", "buggy.ShopTest#countsViews", status=1)
    assert_falls_back(done, "java", step, "src/main/java/buggy/Views.java")

"""`atoll example` copies files. The RPO how-to's test runs them."""

import shlex
import subprocess

import pytest
from conftest import BINARY, ROOT

EXAMPLES = sorted((ROOT / "scripts/examples").iterdir())


def example(directory, *arguments):
    return subprocess.run(
        [BINARY, "example", *arguments], cwd=directory, capture_output=True, text=True
    )


def contents(folder):
    return {path.name: path.read_bytes() for path in folder.iterdir() if path.is_file()}


@pytest.mark.parametrize("source", EXAMPLES, ids=lambda path: path.name)
def test_an_example_is_listed_and_copied_whole(tmp_path, source):
    assert f"{source.name}: " in example(tmp_path).stdout
    done = example(tmp_path, source.name, "--output", "it's/a copy")
    assert done.returncode == 0, done.stderr
    assert contents(tmp_path / "it's/a copy") == contents(source)
    assert (tmp_path / shlex.split(done.stdout.splitlines()[-1])[-1]).is_file()


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["shop"], "not an empty folder"),
        (["shop", "--output", "shop/worker.py"], "not an empty folder"),
        (["shop", "--output", "shop/worker.py/below"], "Choose another folder"),
        (["shop", "--output", ""], "--output needs"),
        (["../shop"], "there is no example"),
        (["two-small", "--output", "shop/worker.py"], "shop/worker.py exists"),
    ],
)
def test_a_rejected_copy_changes_nothing(tmp_path, arguments, message):
    (tmp_path / "shop").mkdir()
    (tmp_path / "shop/worker.py").write_text("mine")
    done = example(tmp_path, *arguments)
    assert done.returncode != 0 and message in done.stderr
    assert contents(tmp_path / "shop") == {"worker.py": b"mine"}


@pytest.mark.parametrize(
    ("kind", "folder"),
    [
        ("topologies", "topologies"),
        ("experiments", "scripts/experiments"),
        ("scenarios", "scripts/experiments/scenarios"),
    ],
)
def test_every_built_in_file_is_copied_and_valid(tmp_path, kind, folder):
    sources = sorted((ROOT / folder).glob("*.yaml"))
    assert sources
    assert example(tmp_path, "shop").returncode == 0
    # The scenarios of load apply only to a file that has production's rate.
    with (tmp_path / "shop/shop.yaml").open("a") as shop:
        shop.write("production: 100/s\n")
    for source in sources:
        done = example(tmp_path, f"{kind}/{source.stem}", "--output", "mine/")
        assert done.returncode == 0, done.stderr
        copy = f"mine/{source.name}"
        assert (tmp_path / copy).read_bytes() == source.read_bytes()
        check = {
            "topologies": ["topology", "check", copy],
            "experiments": ["run", copy, "--check"],
            "scenarios": ["run", "shop/shop.yaml", "--scenario", copy, "--check"],
        }[kind]
        done = subprocess.run([BINARY, *check], cwd=tmp_path, capture_output=True, text=True)
        assert done.returncode == 0, done.stderr

"""`atoll table import --dry-run` on large JSON files, which needs no cluster."""

import json
import resource
import subprocess

from conftest import BINARY

CAP = 500_000_000


def dry_run(path, *options):
    """Runs the command with its address space capped."""
    return subprocess.run(
        [BINARY, "table", "import", path, "--dry-run", *options],
        capture_output=True,
        text=True,
        timeout=600,
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (CAP, CAP)),
    )


def test_a_large_page_is_streamed_and_its_end_is_checked(tmp_path):
    path = tmp_path / "page.json"
    with path.open("w") as file:
        file.write('{"Items": [')
        for number in range(11_000):
            item = json.dumps({"pk": {"N": str(number)}})
            file.write(("," if number else "") + item[:-1] + " " * 6_500 + "}")
        file.write('], "LastEvaluatedKey": {"pk": {"N": "10999"}}}')
    done = dry_run(path)
    path.unlink()
    assert done.returncode == 0, done
    assert "its last page has a LastEvaluatedKey" in done.stdout
    assert "11000 items would be imported" in done.stdout.replace(",", "")


def test_an_endless_item_is_refused(tmp_path):
    path = tmp_path / "huge.json"
    with path.open("w") as file:
        file.write('[{"a": "' + "x" * (17 << 20))
        file.truncate(3 << 30)
    done = dry_run(path)
    assert done.returncode == 1 and "huge.json:1:2: the value is too large" in done.stderr, done


def test_from_selects_a_table(tmp_path):
    path = tmp_path / "batch.json"
    item = {"pk": {"S": "a"}}
    path.write_text(json.dumps({"Responses": {"One": [item, item], "Two": [item]}}))
    assert "--from One" in dry_run(path).stderr
    assert json.loads(dry_run(path, "--from", "Two", "--json").stdout)["rows"] == 1


def test_a_key_that_loses_its_type_is_reported(tmp_path):
    path = tmp_path / "mixed.jsonl"
    path.write_text('{"_id": "a", "n": 1}\n{"_id": 2, "n": 2}\n{"_id": {"$oid": "f"}, "n": 3}\n')
    (warning,) = json.loads(dry_run(path, "--json").stdout)["warnings"]
    assert "_id is converted to string" in warning and "line 2" in warning
    assert json.loads(dry_run(path, "--key", "n", "--json").stdout)["warnings"] == []

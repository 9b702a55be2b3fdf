"""Demo files: playing them, searching their orders, and the table of anomalies."""

import json
import os
import re
import subprocess

import pytest
from conftest import ROOT
from sweeps import sweep

from command_line import order_model
from command_line.test_demo import DATA, LESSONS, Terminal, leaves_nothing, start

US, EU, AP = order_model.REGIONS
FILES = sorted(path for path in DATA.glob("*.yaml") if path.stem not in LESSONS)
TABLE_PAGE = ROOT / "docs/reference/anomalies.md"
READ = "SELECT n FROM data WHERE id = 'a'"
KINDS = {
    "causal-order": "stale read",
    "clock-skew": "lost update",
    "delete-or-update": "lost update",
    "half-a-transaction": "half a transaction",
    "lost-update": "lost update",
    "monotonic-reads": "stale read",
    "read-after-write": "stale read",
    "read-your-writes": "stale read",
    "two-winners": "two winners",
    "write-skew": "write skew",
}
ADD = "UPDATE data SET n = n + 1 WHERE id = 'a'"


def demo(folder, *words):
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    with start(words[0], folder, *words[1:], text=True, **pipes) as process:
        output, errors = process.communicate(timeout=200)
    return process.returncode, output, errors


def demo_json(folder, *words):
    status, output, errors = demo(folder, *words, "--json")
    assert status == 0, errors
    return json.loads(output)


def write(folder, *steps, **keys):
    """Writes a file whose first step is on line 2."""
    keys |= {"tables": [{"name": "data", "key": "id"}]}
    keys |= {"setup": ["INSERT INTO data VALUE {'id': 'a', 'n': 0}"]}
    lines = ["steps:"] + [f"  - {json.dumps(step)}" for step in steps]
    lines += [f"{key}: {json.dumps(value)}" for key, value in keys.items()]
    (folder / "my.yaml").write_text("\n".join(lines))
    return "my.yaml"


def as_in_the_model(outcome):
    def number(items):
        return int(items[0]["n"]["N"]) if items else None

    results = ["error" if "error" in one else number(one["items"]) for one in outcome["results"]]
    stored = [one["item"] for one in outcome["items"]]
    final = [number([item for item in stored if item["id"]["S"] == key]) for key in "ab"]
    return tuple(results), tuple(final)


@pytest.mark.computes
@pytest.mark.parametrize("first", sweep(range(0, 500, 25), in_ci=1))
def test_generated_programs_have_the_outcomes_of_the_model(tmp_path, first):
    for seed in range(first, first + 25):
        program = order_model.generate(seed)
        print("seed", seed, program)
        (tmp_path / "my.yaml").write_text(json.dumps(order_model.demo_file(program)))
        found = demo_json(tmp_path, "my.yaml", "--all-orders")["outcomes"]
        single = order_model.outcomes(program, 1)
        assert {as_in_the_model(one): (one["orders"], one["anomaly"]) for one in found} == {
            outcome: (orders, outcome not in single)
            for outcome, orders in order_model.outcomes(program, program.regions).items()
        }, f"seed {seed}"
        assert {
            as_in_the_model(one): one["linearizableOrders"] for one in found
        } == order_model.linearizable_orders(program), f"seed {seed}"
        assert all(one["linearizable"] == (one["kind"] is None) for one in found)
        pruned = demo_json(tmp_path, "my.yaml", "--all-orders", "--prune")
        assert pruned["pruned"] and pruned["complete"]
        assert verdicts(pruned["outcomes"]) == verdicts(found), f"seed {seed}"


def verdicts(outcomes):
    return {as_in_the_model(one): (one["anomaly"], one["linearizable"]) for one in outcomes}


def test_the_textbook_stale_read_is_only_sequentially_consistent(tmp_path):
    name = write(tmp_path, {"in": US, "sql": ADD}, {"in": EU, "sql": READ})
    stale, fresh = demo_json(tmp_path, name, "--all-orders")["outcomes"]
    assert (stale["anomaly"], stale["linearizable"], stale["kind"]) == (False, False, "stale read")
    assert (stale["orders"], stale["linearizableOrders"]) == (2, 1)
    assert (fresh["anomaly"], fresh["linearizable"], fresh["kind"]) == (False, True, None)
    output = demo(tmp_path, name, "--all-orders")[1]
    assert "Only sequentially consistent: 1 of 2" in output
    assert "docs/reference/anomalies.md#stale-read" in output


def test_a_large_search_is_pruned_and_still_finds_every_outcome(tmp_path):
    steps = [{"in": order_model.REGIONS[n % 3], "client": str(n), "sql": ADD} for n in range(6)]
    found = demo_json(tmp_path, write(tmp_path, *steps, regions=[US, EU, AP]), "--all-orders")
    assert found["pruned"] and found["complete"]
    # The last region's own two increments always follow each other.
    assert {(one["cells"][-1], one["kind"]) for one in found["outcomes"]} == {
        (f"a n={n}", "lost update" if n < 6 else None) for n in range(2, 7)
    }


def test_the_table_of_anomalies_is_current(tmp_path):
    """REWRITE=1 updates the page."""
    rows, anchors = "", []
    for path in FILES:
        cells = []
        for mode in ("one-region", "eventual", "strong"):
            words = [path.stem, "--all-orders", "--json", "--consistency", mode]
            _, output, errors = demo(tmp_path, *words)
            if "MRSC tables have no transactions" in errors:
                cells.append("no transactions")
                continue
            assert not errors
            found = json.loads(output)
            worst = max(found["outcomes"], key=lambda one: (one["anomaly"], bool(one["kind"])))
            verdict = "not linearizable" if worst["kind"] else "safe"
            cells.append("**anomaly**" if worst["anomaly"] else verdict)
            if mode == "eventual":
                (kind,) = [one for one in found["kinds"] if one["kind"] == worst["kind"]]
        assert kind["kind"] == KINDS[path.stem]
        title, fix = re.search(
            r"title: (.*)(?s:.*)The usual fix: (.*).\"", path.read_text()
        ).groups()
        # A kind links to the row whose fix it quotes.
        if fix + "." == kind["fix"]:
            anchors.append(kind["link"].removeprefix("docs/reference/anomalies.md#"))
            title = f'<a id="{anchors[-1]}"></a>{title}'
        rows += f"| {' | '.join([title, f'`{path.stem}`', kind['kind'], *cells, fix])} |\n"
    assert sorted(anchors) == sorted({kind.replace(" ", "-") for kind in KINDS.values()})
    page = re.sub(r"(?<=---\|\n)(\|.*\n)*", rows, TABLE_PAGE.read_text(), count=1)
    if os.environ.get("REWRITE"):
        TABLE_PAGE.write_text(page)
    assert TABLE_PAGE.read_text() == page


@pytest.mark.parametrize("name", [path.stem for path in FILES])
def test_a_copy_plays_an_anomaly_on_real_processes(tmp_path, name):
    assert demo(tmp_path, name, "--copy", "my.yaml")[0] == 0
    assert "already exists" in demo(tmp_path, name, "--copy", "my.yaml")[2]
    slides = demo_json(tmp_path, "my.yaml")["slides"]
    first, second = slides[-1]["rows"]
    played = {line for slide in slides for line in slide["log"]}
    played.add("at the end: " + ", ".join(first))
    outcomes = demo_json(tmp_path, "my.yaml", "--all-orders")["outcomes"]
    assert first == second
    (outcome,) = [one for one in outcomes if played.issuperset(one["lines"])]
    assert (outcome["kind"], outcome["anomaly"]) == (KINDS[name], name != "read-after-write")


def test_each_outcome_can_be_played(tmp_path):
    outcomes = demo_json(tmp_path, "lost-update", "--all-orders")["outcomes"]
    assert len(outcomes) == 3
    for number, outcome in enumerate(outcomes, 1):
        slides = demo_json(tmp_path, "lost-update", "--outcome", str(number))["slides"]
        assert slides[-1]["rows"] == [[f"home hits={outcome['items'][0]['item']['hits']['N']}"]] * 2


@pytest.mark.parametrize("fault", [f"partition {US} rest", f"region-down {US}", f"kill {US}"])
def test_a_change_waits_for_the_heal_and_its_delivery(tmp_path, fault):
    read = {"in": EU, "sql": READ}
    steps = [{"in": US, "sql": ADD}, {"fault": fault}, {"deliver": "all"}, read]
    steps += [{"heal": "all"}, read, {"deliver": {"to": EU}}]
    slides = demo_json(tmp_path, write(tmp_path, *steps, regions=[US, EU, AP]))["slides"]
    assert slides[-2]["rows"] == [["a n=1"], ["a n=0"], ["a n=0"]]
    assert slides[-1]["rows"] == [["a n=1"], ["a n=1"], ["a n=0"]]


def test_a_key_can_be_a_number(tmp_path):
    add = "UPDATE data SET n = n + 1 WHERE id = 7"
    script = {
        "tables": [{"name": "data", "key": "id:N"}],
        "setup": ["INSERT INTO data VALUE {'id': 7, 'n': 0}"],
        "steps": [{"in": US, "sql": add}, {"in": EU, "sql": add}, {"deliver": {"key": "7"}}],
    }
    (tmp_path / "my.yaml").write_text(json.dumps(script))
    assert demo(tmp_path, "my.yaml")[0] == 0
    outcomes = demo_json(tmp_path, "my.yaml", "--all-orders")["outcomes"]
    found = {(one["items"][0]["item"]["n"]["N"], one["anomaly"]) for one in outcomes}
    assert found == {("2", False), ("1", True)}
    (tmp_path / "my.yaml").write_text(json.dumps(script).replace("id:N", "id:B"))
    assert "id:N for a number" in demo(tmp_path, "my.yaml")[2]
    (tmp_path / "my.yaml").write_text(json.dumps(script | {"tables": ["data.json"]}))
    assert "no table file; write a table as {name" in demo(tmp_path, "my.yaml")[2]


def test_a_wrong_expectation_stops_the_demo(tmp_path):
    status, _, errors = demo(tmp_path, write(tmp_path, {"in": US, "sql": READ, "expect": {"n": 1}}))
    assert status == 1 and "my.yaml:2: the result is not the expected one: n=0" in errors


def test_a_search_names_a_statement_that_never_succeeds(tmp_path):
    name = write(tmp_path, {"in": US, "sql": ADD}, {"in": EU, "sql": ADD.replace("'a'", "'A'")})
    (warning,) = demo_json(tmp_path, name, "--all-orders")["warnings"]
    assert "line 3" in warning


def test_a_search_names_a_saved_value_that_does_not_exist(tmp_path):
    read = {"in": US, "sql": READ, "save": {"old": "misspelled"}}
    name = write(tmp_path, read, {"in": US, "sql": ADD.replace("n + 1", "$old")})
    (warning,) = demo_json(tmp_path, name, "--all-orders")["warnings"]
    assert "line 3 uses a saved value" in warning


def test_keys_move_forwards_and_backwards(tmp_path):
    terminal = Terminal("two-winners", tmp_path)
    try:
        terminal.shows("step 1 of")
        for key, step in [(b" ", 2), (b"\x1b[C", 3), (b"\x1b[D", 2)]:
            terminal.output = ""
            terminal.press(key)
            terminal.shows(f"step {step} of")
        terminal.press(b"q")
        assert terminal.process.wait(20) == 0 and leaves_nothing(tmp_path)
    finally:
        terminal.close()


@pytest.mark.parametrize(
    ("step", "message"),
    [
        ({"run": "touch x"}, "exactly one of say"),
        ({"http": "GET /v1/status"}, "exactly one of say"),
        ({"sql": READ}, "add in: us-east-1"),
        ({"in": "mars-1", "sql": READ}, "us-east-1 or eu-west-1"),
        ({"in": US, "sql": "SELEKT 1"}, "correct the PartiQL"),
        ({"in": US, "sql": "SELECT * FROM other"}, "add it to tables"),
        ({"in": US, "sql": READ + " AND n = $old"}, "has not saved"),
        ({"in": US, "sql": "UPDATE data SET n = 1 WHERE n = 0"}, "ValidationException"),
        ({"in": US, "sql": READ, "read": "eventual"}, "cannot vary stale reads"),
        ({"fault": f"partition {US} {EU} --for 1s"}, "heal: all"),
        ({"fault": "random"}, "Use one of partition"),
        ({"deliver": "some"}, "{from: REGION}"),
        ({"in": US, "sql": "UPDATE order SET n = 1 WHERE id = 'a'"}, "'order' is a reserved word"),
        ({"in": US, "sql": "SELECT value FROM data"}, "'value' is a reserved word"),
        ({"in": US, "call": "ImportTable"}, "cannot call 'ImportTable'"),
        ({"in": US, "call": "DeleteTable", "request": {"TableName": "mine"}}, "add it to tables"),
        ({"in": US, "call": "DeleteBackup", "request": {"BackupArn": "arn:x"}}, "a saved value"),
        ({"in": US, "call": "GetItem", "request": {"TableName": "data"}}, "correct the request"),
        ({"in": US, "call": "Scan", "request": {"TableName": "data"}}, "cannot vary the step call"),
        ({"fault": "pause-index mine"}, "add it to tables"),
        ({"fault": f"kill {US}-a"}, "add nodes: 3"),
        ({"do": f"node add {US}"}, "cannot vary the step do"),
        ({"do": "rm -r"}, "node add REGION"),
        ({"load": "5/s"}, "cannot vary the step load"),
        ({"show": "lag", "expect": {"served": 1}}, "only these: pending"),
        ({"show": "stream"}, "add stream: true"),
        ({"wait": "6m"}, "out of range"),
        ({"at": "1s", "fault": "pause-index data"}, "a simulation has no fault pause-index"),
    ],
)
def test_a_wrong_file_names_its_line(tmp_path, step, message):
    status, output, errors = demo(tmp_path, write(tmp_path, step), "--all-orders")
    assert status != 0 and not output and "my.yaml:2" in errors and message in errors


@pytest.mark.release
def test_a_search_that_is_too_large_prints_what_it_found_and_claims_nothing(tmp_path):
    steps = [
        {"in": order_model.REGIONS[n % 3], "client": str(n), "sql": ADD + " RETURNING ALL NEW *"}
        for n in range(13)
    ]
    name = write(tmp_path, *steps, regions=order_model.REGIONS)
    status, output, errors = demo(tmp_path, name, "--all-orders")
    assert (status, output) == (1, "") and "1 to 12" in errors
    name = write(tmp_path, *steps[:12], regions=order_model.REGIONS)
    status, output, errors = demo(tmp_path, name, "--all-orders")
    assert status == 1 and "cannot rule out" in errors
    assert "ANOMALY: lost update" in output and "The search is incomplete" in output
    assert "No anomaly" not in output

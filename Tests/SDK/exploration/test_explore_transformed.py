"""Each bug of the corpus still fails, and each twin still passes, after a seeded transformation.

To repeat a failure, set ATOLL_CORPUS_SEEDS and ATOLL_CORPUS_CASES to lists with spaces.
"""

from __future__ import annotations

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

import pytest
from conftest import BINARY, ROOT, end_with_parent

from exploration import test_explore_corpus as plain
from exploration import warm_script
from exploration.test_explore_corpus import CORPUS, LOSS, READ_BACK, WRONG
from exploration.test_explore_races import ONE_REGION, cases
from exploration.transformer import STEPS, Variant, commands, transform

SEEDS = [int(seed) for seed in os.environ.get("ATOLL_CORPUS_SEEDS", "").split() or range(1, 21)]
CASES = os.environ.get("ATOLL_CORPUS_CASES", "").split()
SEEDS_PER_CLUSTER = 10
READS = "stale-read,stale-index,unprocessed,short-page,expired-iterator,duplicate-delivery"
REGIONS = "failover,active-active"
SHOP = f"lost-response,stale-read,stale-index,{REGIONS}"
# Building boto3's client and classes again takes longer than the requests of a run. Tables are
# active at once, and the explorer deletes them.
SHARED_CLIENT = """
import functools

boto3.client = functools.cache(boto3.client)

@functools.cache
def connect(endpoint):
    resource = boto3.resource("dynamodb", region_name="us-east-1", endpoint_url=endpoint)
    client, table_type = resource.meta.client, type(resource.Table("any"))
    table_type.wait_until_exists = table_type.delete = lambda table: None

    def create_table(**request):
        client.create_table(**request)
        return table_type(request["TableName"], client=client)

    resource.create_table = create_table
    return resource

@pytest.fixture(scope="session")
def dynamodb(endpoint):
    return connect(endpoint)
"""


def programs(names: Any, *roles: str) -> list[pathlib.Path]:
    paths = [CORPUS / case / f"{role}.py" for case in names for role in roles or ("bug", "fixed")]
    return [path for path in paths if path.exists()]


def shown_by(effects: str) -> tuple[str, list[pathlib.Path]]:
    names = [case for case, kind in plain.SINGLE_REGION.items() if kind[1] in effects.split(",")]
    return f"--effect {effects}", programs(names)


# The options and programs of each exploration. A bug and its twin get the effects that show the
# bug. On strong tables, every program must pass.
EXPLORATIONS = {
    "reads": shown_by(READS),
    "retries": shown_by("lost-response"),
    "errors": shown_by("error"),
    "late": ("--effect late-write", programs(["job_status"])),
    "conflict": ("--effect transaction-conflict", programs(["canceled_transfer"], "fixed")),
    "races": ("--effect race --scope single-region", programs(cases("race"))),
    "crashes": ("--effect crash", programs(cases("crash"))),
    "threads": ("--effect interleaving", programs(cases("threads"))),
    "calm": (ONE_REGION, programs(cases("calm"), "harmless")),
    "harmless": (f"--effect {SHOP},error,race --scope all", programs(plain.HARMLESS, "harmless")),
    "global": (f"--effect {REGIONS}", programs(plain.MULTI_REGION)),
    "regions": ("--effect cross-region-race", programs(cases("regions"))),
    "shop": (f"--effect {SHOP}", programs(["shop"], "bug")),
    "strong-shop": (f"--effect {SHOP} --consistency strong", programs(["shop"], "fixed")),
    "strong": (
        f"--effect {REGIONS},cross-region-race --consistency strong",
        programs([*plain.FIXED_BY_MRSC, *cases("regions")]),
    ),
}
COMMAND_EFFECTS = {case: kind[1] for case, kind in plain.COMMANDS.items()}
COMMAND_EFFECTS |= {"plain_counter": "race", "plain_transfer": "crash"}


def explore(root: pathlib.Path, options: str, *command: Any) -> dict[str, Any]:
    done = subprocess.run(
        [BINARY, "explore", "--json", "--timeout", "3m", "--fail-on", READ_BACK, *options.split()]
        + ["--", *command],
        cwd=root,
        env={
            **os.environ,
            "ATOLL_DIR": str(root / ".atoll"),
            "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
        },
        capture_output=True,
        text=True,
        preexec_fn=end_with_parent,
    )
    (root / "report.json").write_text(done.stdout)
    assert done.stdout, f"{root}: {done.stderr}"
    return json.loads(done.stdout)


def write_suite(root: pathlib.Path, variants: list[Variant]) -> None:
    (root / "conftest.py").write_text((CORPUS / "conftest.py").read_text() + SHARED_CLIENT)
    settings = (CORPUS / "pytest.ini").read_text()
    (root / "pytest.ini").write_text(settings.replace("../../..", str(ROOT)))
    declared, lines = (CORPUS / "atoll-accepted.txt").read_text(), []
    for variant in variants:
        variant.write(root)
        for kind, name in re.findall(rf"(\w+):{variant.case}/{variant.role}.py:(\w+)", declared):
            lines.append(f"declare {kind}:{variant.file}:{variant.names[name]}\n")
    (root / "atoll-accepted.txt").write_text("".join(lines))


def of_variant(variant: Variant, entries: list[Any], field: str = "test") -> list[Any]:
    return [entry for entry in entries if (entry[field] or "").startswith(f"{variant.folder}/")]


def describe(finding: dict[str, Any]) -> str:
    return "{class} by {effect} at line {line}: {what}".format(**finding)


def missed_bugs(variant: Variant, root: pathlib.Path, report: dict[str, Any]) -> Iterator[str]:
    """Each marked line must be on the stack of a finding that fails the run as before."""
    findings = of_variant(variant, report["findings"])
    originals = {new: old for old, new in variant.names.items()}
    function = ""
    for number, line in enumerate((root / variant.file).read_text().splitlines(), start=1):
        if definition := re.match(r" *def (\w+)", line):
            function = originals.get(definition[1], "")
        if "# Bug: " not in line:
            continue
        kinds = {**plain.SINGLE_REGION, "shop": plain.SHOP.get(function, [LOSS])}
        classes = {LOSS, WRONG, kinds.get(variant.case, [LOSS])[0]}
        frames = [f for one in findings if one["class"] in classes for f in one["stack"] or []]
        lines = {frame["line"] for frame in frames if frame["file"] == variant.file}
        # Any request of a failing order of threads can take the blame.
        if not (frames if variant.case.startswith("threads_") else number + 1 in lines):
            seen = findings + of_variant(variant, report["notes"])
            yield f"missed the bug at line {number + 1}; reported {list(map(describe, seen))}"


def false_alarms(variant: Variant, report: dict[str, Any]) -> Iterator[str]:
    for finding in of_variant(variant, report["findings"]):
        yield f"false {describe(finding)}"
    for gap in of_variant(variant, report["coverage"]["gaps"], "site"):
        yield "gap in {effects} at {site} {reason}".format(**gap)


def assert_verdicts_hold(options: str, variants: list[Variant]) -> None:
    """Explores all variants on one cluster, and keeps their folder if a verdict has changed."""
    root = pathlib.Path(tempfile.mkdtemp(prefix="atoll-corpus-"))
    write_suite(root, variants)
    report = explore(root, f"{options} --no-fork", sys.executable, "-B", "-m", "pytest")
    print(f"{len(variants)} programs, {report['trials']} trials with {options} in {root}")
    assert report["trials"] and not report.get("problem"), report.get("problem")
    failures = []
    for variant in variants:
        notes = of_variant(variant, report["notes"])
        problems = [describe(note) for note in notes if note["class"] in ("failing-test", "flaky")]
        if variant.role == "bug" and "strong" not in options:
            problems += missed_bugs(variant, root, report)
        else:
            problems += false_alarms(variant, report)
        failures += [f"{variant} in {root / variant.file}: {problem}" for problem in problems]
    if failures:
        pytest.fail("\n".join(failures), pytrace=False)
    assert report["tests"] == sum(len(variant.tests) for variant in variants)
    assert report["coverage"]["testsLeft"] == 0
    shutil.rmtree(root)


def test_a_sample_of_transformed_programs() -> None:
    sample = programs(["race_points", "race_voucher"])
    variants = [transform(path, seed) for seed in range(1, 5) for path in sample]
    assert {step for one in variants for step in one.steps} == {step.__name__ for step in STEPS}
    assert_verdicts_hold(EXPLORATIONS["races"][0], variants)


def test_every_program_is_transformed() -> None:
    explored = {path for _, paths in EXPLORATIONS.values() for path in paths}
    folders = {path.name for path in CORPUS.iterdir()} - set(COMMAND_EFFECTS)
    # This bug is only a note, so it has no verdict to keep.
    assert set(programs(folders, "bug", "fixed", "harmless")) - explored == {
        CORPUS / "canceled_transfer" / "bug.py"
    }


def selected(name: str) -> list[pathlib.Path]:
    return [path for path in EXPLORATIONS[name][1] if not CASES or path.parent.name in CASES]


@pytest.mark.release
@pytest.mark.parametrize("name", list(filter(selected, EXPLORATIONS)))
@pytest.mark.parametrize("start", range(0, len(SEEDS), SEEDS_PER_CLUSTER))
def test_verdicts_survive_transformation(name: str, start: int) -> None:
    seeds = SEEDS[start : start + SEEDS_PER_CLUSTER]
    variants = [transform(path, seed) for seed in seeds for path in selected(name)]
    assert_verdicts_hold(EXPLORATIONS[name][0], variants)


@pytest.mark.release
@pytest.mark.parametrize("case", [case for case in COMMAND_EFFECTS if not CASES or case in CASES])
@pytest.mark.parametrize("seed", SEEDS)
def test_verdicts_of_whole_commands_survive_transformation(case: str, seed: int) -> None:
    root = pathlib.Path(tempfile.mkdtemp(prefix="atoll-corpus-"))
    shutil.copy(CORPUS / "dynamodb.sh", root)
    for folder in (case, "go_support"):
        shutil.copytree(CORPUS / folder, root / folder)
    commands.transform_in_place(root / case, seed)
    options = f"--scope single-region --effect {COMMAND_EFFECTS[case]}"
    for role, verdict in [("bug", "FAIL"), ("fixed", "PASS")]:
        if case in plain.COMMANDS:
            report = explore(root, options, *plain.command_of(case, role, root, corpus=root))
        else:
            with warm_script.command(root / case / "main.py", role) as command:
                report = explore(root, options, *command)
        assert report["verdict"] == verdict, f"seed {seed} of {case}/{role} in {root}"
    shutil.rmtree(root)

"""Every fenced block of every page is of a kind that a test tries, or is listed here with a reason.

Transcripts, and the files that they use, are followed by `test_pages.py` and
`test_pages_commands.py`. Here are the other kinds: `sh` and `python` are run and must succeed,
`yaml` is read by the binary.
"""
import collections
import json
import re
import shutil
import subprocess
import textwrap

import pytest
from command_line import test_init
from manual import test_pages
from conftest import ROOT, end_with_parent, regions_text
from aws_services.test_fis import pause_of
from manual.test_pages import DOCS, NAMED, PAGES
from manual.test_pages_commands import BLOCK

# Blocks are known by their page and their first words.
UNTRIED = {
    "builds, tests or measures Atoll itself": {
        "README": ["scripts/atoll up"],
        "install": ["docker build"],
        "development": ["scripts/build"]},
    "takes minutes of all processors": {
        "campaigns": ["atoll campaign cut.yaml", "atoll run app.yaml"],
        "README": ["atoll init   # drafts"], "first-experiment": ["atoll test"],
        "scenarios": ["atoll init   # drafts", "atoll example shop", "atoll run shop/shop.yaml --vary",
                      "atoll run shop/shop.yaml --scenarios random"],
        "performance": ["atoll sim --scale"]},
    "needs other machines, Kubernetes, Docker or systemd": {
        "hosts": ["openssl rand -hex 32  ", "openssl rand -hex 32 | kubectl",
                  "atoll topology export three-regions", "atoll topology export far.yaml"]},
    "is a form with blanks": {"security": ['{"root"']},
}
# These tests read the block from its page.
ELSEWHERE = {
    "Containers/test_launchers.py": {"install": ["services:", "docker compose up"]},
    "SDK/cluster_operations/test_hosts.py": {"hosts": ["network    round trips measured"]},
    "SDK/change_streams/test_streams.py": {"streams": ["import boto3, sys"]},
    "SDK/client_libraries/test_terraform.py": {"imports": ["terraform {"]},
    "SDK/change_streams/test_triggers.py": {"streams": ["import boto3\n"]},
    "ControlPlane/TopologyTests/TopologyDocumentTests.swift": {"topology": ["mine.yaml:3"]},
}
# These files say what tests expect, and the block is a part of it.
QUOTED = {
    "Verification/CheckersTests/AnomalyTests.swift": {"histories": ["t/k in us-east-1"]},
}

Block = collections.namedtuple("Block", "page kind text")


def listed(table, page, text):
    """Under which key a table has a block."""
    return next(
        (key for key, pages in table.items() if text.startswith(tuple(pages.get(page, ())))), None)


def blocks_of(path):
    page = path.read_text()
    commands = " ".join(command for command, _ in test_pages.sessions(page))
    for found in BLOCK.finditer(page):
        language, text = found.groups()
        file = re.search(r"`(\S+)`:\n\n\Z", page[:found.start()])
        kinds = {
            "transcript": text.startswith("$ "),
            # pytest finds the files of that page by itself.
            "file of a transcript": file and (
                file[1] in commands or f"tables: [{file[1]}]" in page or path.stem == "testing"
                or f"command: python3 {file[1]}\n" in page),
            "client": path.stem == "clients" and text in CLIENTS,
            "untried": listed(UNTRIED, path.stem, text),
            "elsewhere": listed(ELSEWHERE, path.stem, text),
            "quoted": listed(QUOTED, path.stem, text),
            "drawing": not language and re.search("─▶|─ ?┐|└", text),
            "experiment": language == "yaml" and ("steps:" in text or "services:" in text),
            "topology": language == "yaml",
            "script": language in ("sh", "python"),
        }
        yield Block(path.stem, next((kind for kind, fits in kinds.items() if fits), None), text)


CLIENTS = {
    test_pages.START, *(text for _, *texts in test_pages.PROGRAMS.values() for text in texts)}
BLOCKS = [block for path in PAGES for block in blocks_of(path)]


def of_kind(kind):
    return [block for block in BLOCKS if block.kind == kind]


def each(kind):
    return pytest.mark.parametrize("block", of_kind(kind), ids=lambda block: block.page)


def test_every_block_is_of_a_known_kind():
    assert of_kind(None) == []
    for path in PAGES:
        text = path.read_text()
        fences = re.findall(r"^[ >]*(?:```|~~~)", text, re.MULTILINE)
        assert len(fences) == 2 * len(BLOCK.findall(text)), path.name


def test_each_entry_of_the_lists_means_one_block():
    for pages in (*UNTRIED.values(), *ELSEWHERE.values(), *QUOTED.values()):
        for page, starts in pages.items():
            for start in starts:
                found = [b for b in BLOCKS if b.page == page and b.text.startswith(start)]
                assert len(found) == 1, (page, start)
    for test, (page,) in ELSEWHERE.items():
        assert f"{page}.md" in (ROOT / "Tests" / test).read_text()


@each("quoted")
def test_a_quotation_is_what_a_test_expects(block):
    source = (ROOT / "Tests" / listed(QUOTED, block.page, block.text)).read_text()
    source = " ".join(source.replace("\\\n", "").split())
    for part in re.split(r"^…\n", block.text, flags=re.MULTILINE):
        assert " ".join(part.split()) in source


# Scripts

# What a reader does besides typing: ends one cluster before the next, and interrupts what runs on.
READER = r"""
set -ex -o pipefail
export AWS_ENDPOINT_URL_DYNAMODB=http://127.0.0.1:8000 AWS_DEFAULT_REGION=us-east-1
export AWS_ACCESS_KEY_ID=local AWS_SECRET_ACCESS_KEY=local
atoll() {
  [ "$1" != up ] || command atoll down --all || true
  if [ "$1" = up ] && [[ "$*" != *--detach* ]]; then set -- "$@" --detach; fi
  command atoll "$@"
}
interrupted() { timeout 1 "$@" || [ $? = 124 ]; }
tail() { interrupted tail "$@"; }
prometheus() { interrupted prometheus "$@"; }
dig() { command dig "$@" | grep "ANSWER: 1"; }
curl() { if [ "$1" = -sN ]; then interrupted curl --fail "$@"; else command curl --fail "$@"; fi; }
"""
SMALL = "atoll up two-small"
ORDERS = f"{SMALL}; atoll table create orders.json"
# What a page takes for granted before its commands, and before its Python.
BEFORE = {
    "campaigns": f"""mkdir night; PYTHONPATH={ROOT}/scripts/campaign.d python3 -Bc \
        'import results; print(results.SCHEMA)' | sqlite3 night/results.db""",
    "capacity": f"""{SMALL}; atoll table create orders.json --regions us-east-1
        aws dynamodb update-table --table-name orders --billing-mode PROVISIONED \
            --provisioned-throughput ReadCapacityUnits=5,WriteCapacityUnits=5
        export AWS_ENDPOINT_URL_APPLICATION_AUTO_SCALING=$AWS_ENDPOINT_URL_DYNAMODB""",
    "dax": "atoll up cached",
    "fis": f"{SMALL}; export AWS_ENDPOINT_URL_FIS=$AWS_ENDPOINT_URL_DYNAMODB",
    "imports": ORDERS,
    "monitoring": ORDERS,
}
IMPORTED = {
    "capacity": "import boto3\n",
    "failover": "import boto3\n",
    "backups": "import pytest\ndef load_the_catalogue(table): pass\n",
}
RUNNERS = {"backups": test_pages.PYTEST}
# Ports are the test's own, and what is long is cut short.
INSTEAD = {
    " --port-offset 3000": "", r"127\.0\.0\.1:11": "127.0.0.1:8",
    r"127\.0\.0\.1:9090": "127.0.0.1:0",
    r"--seeds 1\.\.\d+": "--seeds 1..1", "--jobs 2 --for 20s": "--jobs 2 --for 1s",
    "--seed 17": "--seed 17 --for 1s", "run replica-denied": "run replica-denied --simulate"}
TABLE = {
    "TableName": "orders", "BillingMode": "PAY_PER_REQUEST",
    "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}]}
FILES = {
    "orders.json": json.dumps(TABLE),
    "template.yaml": json.dumps({"Parameters": {"Stage": {"Type": "String"}}, "Resources": {"Own": {
        "Type": "AWS::DynamoDB::Table",
        "Properties": {**TABLE, "TableName": {"Fn::Sub": "orders-${Stage}"}}}}}),
    "template.json": json.dumps({**pause_of("orders", "PT1M"), "tags": {"atoll:minute": "1s"}}),
    "shop.py": f"""
import boto3, time
db = boto3.client("dynamodb")
db.create_table(**{TABLE})
db.get_waiter("table_exists").wait(TableName="orders", WaiterConfig={{"Delay": 1}})
db.update_table(TableName="orders", ReplicaUpdates=[{{"Create": {{"RegionName": "eu-west-1"}}}}])
db.get_waiter("table_exists").wait(TableName="orders", WaiterConfig={{"Delay": 1}})
abroad = boto3.client("dynamodb", region_name="eu-west-1")
while True:
    db.put_item(TableName="orders", Item={{"pk": {{"S": "1"}}}})
    abroad.get_item(TableName="orders", Key={{"pk": {{"S": "1"}}}})
    time.sleep(0.1)
""",
}


@pytest.fixture
def clone(tmp_path):
    for name, text in FILES.items():
        (tmp_path / name).write_text(text)
    shutil.copytree(DOCS / "grafana", tmp_path / "docs" / "grafana")
    clone = test_pages.Clone(tmp_path)
    yield clone
    clone.run("atoll down --all")


def succeeds(clone, script):
    for written, instead in INSTEAD.items():
        script = re.sub(written, instead, script)
    script = script.replace("-p 8053", f"-p {8053 + clone.offset}")
    done = subprocess.run(
        ["bash", "-c", clone.on_own_ports(script)], cwd=clone.directory, env=clone.environment,
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
        preexec_fn=end_with_parent, timeout=300)
    assert done.returncode == 0, done.stdout[-6000:]


@pytest.mark.release
@pytest.mark.parametrize("page", sorted({block.page for block in of_kind("script")}))
def test_the_scripts_of_a_page_succeed_in_their_order(clone, page):
    lines = [READER, BEFORE.get(page, "")]
    for language, text in BLOCK.findall(NAMED[page].read_text()):
        if Block(page, "script", text) not in BLOCKS:
            continue
        if language == "python":
            (clone.directory / "test_it.py").write_text(
                IMPORTED.get(page, "") + clone.on_own_ports(text))
            text = f"{RUNNERS.get(page, 'python3')} test_it.py"
        lines.append(text)
    succeeds(clone, "\n".join(lines))


# Files

@each("topology")
def test_a_topology_is_valid(clone, block):
    text = textwrap.dedent(block.text)
    rest = "" if "regions:" in text else regions_text("us-east-1")
    (clone.directory / "it.yaml").write_text(rest + text)
    succeeds(clone, "atoll topology check it.yaml")


@each("experiment")
def test_an_experiment_holds_in_virtual_time_or_is_read(clone, block):
    (clone.directory / "it.yaml").write_text(block.text)
    if "template: template.yaml" in block.text:
        template = test_init.TEMPLATE.replace("{Type: String}}", "{Type: String, Default: a}}", 1)
        (clone.directory / "template.yaml").write_text(template)
        (clone.directory / "items.py").write_text(test_init.ITEMS)
    printed = clone.run("atoll run it.yaml --simulate && echo it held")
    # That is said only of a file that was understood.
    assert re.search(r"it held\n\Z|can be simulated, but|(probe|services|outside) cannot be simulated|is not simulated", printed), printed


def test_the_lines_of_histories_are_read(clone):
    page = (ROOT / "Sources/Verification/History/README.md").read_text()
    (clone.directory / "it.jsonl").write_text("".join(text for _, text in BLOCK.findall(page)))
    printed = clone.run("atoll history check it.jsonl")
    assert "2 operations and 1 page on 3 keys, 1 replica event, 1 final state" in printed, printed

"""Makes a folder of demo files, with the outcomes of their searches and of their plays."""

import json
import re
import subprocess
import tempfile

from conftest import ROOT
from released_archives import create, pack, pack_expected
from released_runs import read
from surface import runs
from surface.programs import Project

RELEASES = ("15a87f462",)
# The demos that `--copy` hands out.
BUILT_IN = ["causal-order", "clock-skew", "delete-or-update", "half-a-transaction", "lost-update"]
BUILT_IN += ["monotonic-reads", "read-your-writes", "two-winners", "write-skew"]
MODES = ("one-region", "eventual", "strong")
TUTORIAL = "docs/tutorial/consistency-demo.md"
# These have the faults and the settings that no other file has.
OTHERS = {
    "faults": """\
tables: [{name: data, key: "id:N"}]
steps:
  - {in: us-east-1, sql: "INSERT INTO data VALUE {'id': 1}"}
  - fault: region-down us-east-1
  - deliver: all
  - {in: eu-west-1, sql: "SELECT * FROM data WHERE id = 1", expect: nothing}
  - heal: all
  - fault: kill us-east-1
  - heal: all
  - fault: endpoint us-east-1 --shape errors
  - heal: all
  - fault: request --effect throttle --operation PutItem --nth 1
  - heal: all
  - deliver: {key: "1"}
""",
    "strong": """\
consistency: strong
tables: [{name: data, key: id}]
steps:
  - {in: us-east-1, sql: "INSERT INTO data VALUE {'id': 'a'}"}
  - {in: eu-west-1, sql: "SELECT * FROM data WHERE id = 'a'", expect: {id: a}}
  - {in: eu-west-1, sql: "SELECT * FROM data WHERE id = 'b'", read: eventual, expect: nothing}
""",
}
NAMES = [*BUILT_IN, "tutorial", "every-step", *OTHERS]


def search(project, demo, mode):
    """The outcomes in the order that `--outcome` counts them, without their text for people.

    A search that Atoll rejects has none.
    """
    done = project.atoll("demo", demo, "--all-orders", "--consistency", mode, "--json")
    outcomes = json.loads(done.stdout)["outcomes"] if done.returncode == 0 else []
    members = ("anomaly", "orders", "results", "items")
    return [{name: outcome[name] for name in members} for outcome in outcomes]


def play(project, demo):
    """Each region's items after each step on a real cluster, which checks the file's `expect`."""
    played = read(project, "demo", demo)
    assert played["status"] == 0
    return [slide["rows"] for slide in played["json"]["slides"]]


def make_fixture(release, binary):
    page = subprocess.check_output(["git", "show", f"{release}:{TUTORIAL}"], cwd=ROOT, text=True)
    [tutorial] = re.findall(r"```yaml\n(.*?)```", page, re.DOTALL)
    texts = OTHERS | {"tutorial": tutorial, "every-step": (runs.SOURCES / "demo.yaml").read_text()}
    with tempfile.TemporaryDirectory() as folder, create(f"{release}-demos") as archive:
        project = Project(folder, binary)
        project.write({f"{name}.yaml": text for name, text in texts.items()})
        for name in BUILT_IN:
            project.atoll("demo", name, "--copy", f"{name}.yaml", check=True)
        files = [f"{name}.yaml" for name in NAMES]
        searches = {f"{f} {mode}": search(project, f, mode) for f in files for mode in MODES}
        pack(archive, project.folder, *files)
        pack_expected(
            archive,
            project.folder,
            # A later version may support a search that the release rejected.
            searches={line: outcomes for line, outcomes in searches.items() if outcomes},
            plays={file: play(project, file) for file in files},
        )

"""Records one short history for each kind of fault, and measures such a history again."""

import contextlib
import json
import re
import shutil
import tempfile
import time

from conftest import BINARY, Cluster, regions_text
from released_archives import create, pack, pack_expected
from released_runs import read
from user_project import Project

RELEASES = ("60046176", "15a87f462", "f07cdfcd8")
SHAPES = ("dead", "silent", "cut", "refuse", "errors", "slow")
FAULTS = {
    **{f"region-{shape}": f"region-down us-east-1 --shape {shape} --for 2s" for shape in SHAPES},
    "endpoint": "endpoint us-east-1 --shape errors --for 2s",
    "request": "request --effect lost-response --operation PutItem --times 3 --for 2s",
    "partition": "partition us-east-1 rest --for 2s",
    "one-way": "partition us-east-1 eu-west-1 --one-way --for 2s",
    "slow": "slow us-east-1 eu-west-1 --latency 300ms --for 2s",
    "pause-replication": "pause-replication us-east-1 --for 2s",
    "deny-replication": "deny-replication eu-west-1 --for 2s",
    "kill-node": "kill us-east-1-a --for 2s",
    "kill-region": "kill us-east-1 --for 2s",
    "freeze": "freeze us-east-1 --for 2s",
    "wipe": "restart us-east-1-b --wipe",
    "disk": "disk us-east-1-a --shape full --for 2s",
    "clock": "clock us-east-1 --offset +1s --for 2s",
}
# The lag leaves unreplicated writes at each fault, which the RPO must count.
TOPOLOGY = regions_text(
    "us-east-1", "eu-west-1", nodes=3, partitions_per_table=1, replication="{delay: 400ms}"
)
EXPERIMENT = """\
regions: [us-east-1, eu-west-1]
load: {us-east-1: 10/s, eu-west-1: 5/s, reads: 20%%, items: shared, keys: 5}
steps: [{at: 1500ms, fault: %s}]
expect: [lost < 1000]
"""
EXPECTATIONS = ("rto < 1s", "rpo < 100ms", "lost = 0", "conflicts = 0", "availability > 99%")
TIME = re.compile(r'(?<="monotonic":)\d+')


@contextlib.contextmanager
def recording_cluster(project, binary=BINARY):
    """Starts a cluster that records a history, and directs the project's commands to it."""
    cluster = Cluster(text=TOPOLOGY, binary=binary, options=("--record", "history"))
    project.environment["ATOLL_DIR"] = str(cluster.directory / ".atoll")
    with contextlib.closing(cluster):
        yield cluster


def measure(project, cluster, name):
    """Reports on a history as if the idle cluster had just recorded it.

    Only `report --since` measures an existing history, and it needs a running cluster.
    """
    texts = {path.name: path.read_text() for path in (project.folder / name).glob("*.jsonl")}
    end = max(int(number) for text in texts.values() for number in TIME.findall(text))
    shift = (time.monotonic_ns() - end) // 10**9 * 10**9 - 10 * 10**9
    for file, text in texts.items():
        path = cluster.directory / "history" / file
        # The cluster keeps its own file open, and so cannot append to the new one.
        path.unlink()
        path.write_text(TIME.sub(lambda match: str(int(match[0]) + shift), text))
    limits = [word for limit in EXPECTATIONS for word in ("--expect", limit)]
    result = read(project, "report", "--since", "1h", *limits)
    members = ("verdict", "expectations", "faults", "downtime")
    return {"status": result["status"], **{name: result["json"][name] for name in members}}


def record(project, binary, name):
    project.write({"fault.yaml": EXPERIMENT % json.dumps(FAULTS[name])})
    with recording_cluster(project, binary) as cluster:
        read(project, "run", "fault.yaml", "--cluster", cluster.cluster_directory.name)
        cluster.stop()
        shutil.copytree(cluster.directory / "history", project.folder / name)


def save(release, project, binary):
    with recording_cluster(project, binary) as cluster, create(f"{release}-histories") as archive:
        pack(archive, project.folder, *FAULTS)
        pack_expected(
            archive,
            project.folder,
            checks={name: read(project, "history", "check", name) for name in FAULTS},
            measurements={name: measure(project, cluster, name) for name in FAULTS},
        )


def make_fixture(release, binary):
    with tempfile.TemporaryDirectory() as folder:
        project = Project(folder, binary)
        for name in FAULTS:
            record(project, binary, name)
        save(release, project, binary)

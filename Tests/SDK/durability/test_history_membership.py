"""A recording stays right while regions are added and removed."""

import json
import os
import shutil
import signal

import pytest
from conftest import wait_until
from workload import NamedLoad

from durability.test_history import AP, EU, US, RecordedCluster

TABLE = "moved"
REMOVED = f"{EU}#1"


class PhaseLoad(NamedLoad):
    """A load whose write names differ from those of the other phases."""

    def __init__(self, cluster, phase, regions):
        super().__init__(cluster, TABLE, regions, seed=phase)
        self.phase = phase

    def send(self, client, write, chance, seen):
        super().send(client, f"{self.phase}.{write}", chance, seen)


def kill_gateway(cluster):
    former = cluster.state["gatewayPid"]
    cluster.expect_errors()
    os.kill(former, signal.SIGKILL)
    wait_until(lambda: cluster.state["gatewayPid"] not in (None, former))


@pytest.fixture(scope="module")
def changed():
    """A stopped cluster in which one region joined, and another left and was added again."""
    cluster = RecordedCluster("two-small")
    try:
        # The replicas of the new regions belong to the second table of this name.
        cluster.create_table(TABLE).delete_table(TableName=TABLE)
        wait_until(lambda: TABLE not in cluster.client(US).list_tables()["TableNames"])
        cluster.create_table(TABLE, regions=[EU])
        cluster.put(TABLE, EU, "once", w="from-the-removed-region")
        with PhaseLoad(cluster, 1, [US, EU]) as load:
            cluster.atoll("region", "add", AP)
            load.go_on()
            cluster.atoll("region", "remove", EU)
        with PhaseLoad(cluster, 2, [US, AP]) as load:
            load.go_on()
            cluster.atoll("region", "add", EU)
        kill_gateway(cluster)
        with PhaseLoad(cluster, 3, [US, AP, EU]) as load:
            load.go_on()
        cluster.converged(TABLE)
        # The gateway's exit makes the verdict inconclusive, but leaves the metrics.
        cluster.report = cluster.json(
            "report", "--since", "1h", "--expect", "lost = 0", check=False
        )
        cluster.causes = cluster.atoll("conflicts").stdout
        cluster.stop()
        yield cluster
    finally:
        cluster.close()


def test_all_checks_pass_and_the_report_counts_the_same_losses(changed):
    assert changed.state["historyGap"] is None
    assert changed.report["regions"] == [US, REMOVED, AP, EU]
    bounds = changed.report["expectations"][0]["bounds"]
    # A write that waited for the removed region would leave only a lower bound.
    assert bounds["min"] == bounds["max"] > 0
    output = changed.check().stdout
    assert "PASS: all checks passed" in output
    assert f"{bounds['min']} acknowledged writes were lost" in output


def test_a_replica_that_a_client_deleted_awaits_no_writes():
    cluster = RecordedCluster("two-small")
    try:
        deletions = {
            "updated": lambda: cluster.client(US).update_table(
                TableName="updated", ReplicaUpdates=[{"Delete": {"RegionName": EU}}]
            ),
            "deleted": lambda: cluster.client(EU).delete_table(TableName="deleted"),
        }
        for table, delete_replica in deletions.items():
            cluster.create_table(table, regions=[EU])
            cluster.put(table, US, "before", n=1)
            delete_replica()
            wait_until(lambda table=table: not cluster.replicas(table, US))
            cluster.put(table, US, "after", n=1)
        cluster.atoll("report", "--since", "1h", "--expect", "lost = 0")
    finally:
        cluster.close()


def test_conflicts_are_explained_by_the_recording(changed):
    assert "conflicts discarded" in changed.causes


def test_a_write_that_left_with_its_region_is_found(changed, tmp_path):
    copy = shutil.copytree(changed.recording, tmp_path / "recording")
    for path in copy.glob("*.jsonl"):
        kept = [
            event
            for event in changed.events(path)
            if event.get("key") != "once" or event["type"] == "invoke"
        ]
        path.write_text("".join(json.dumps(event) + "\n" for event in kept))
    result = changed.check(copy, check=False)
    assert result.returncode == 1
    assert "an acknowledged write is missing" in result.stdout and REMOVED in result.stdout

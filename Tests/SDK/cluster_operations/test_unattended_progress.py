"""The supervisor notices recovered nodes and ends blocked changes without help from a command."""

import json
import pathlib
from collections.abc import Callable

import pytest
from botocore.exceptions import ClientError
from conftest import Cluster, regions_text, wait_until

US, EU = "us-east-1", "eu-west-1"
Factory = Callable[..., Cluster]


@pytest.fixture
def single_copy(cluster_factory: Factory) -> Cluster:
    cluster = cluster_factory(
        text=f"regions: [{US}]\nreplication-factor: 1\npartitions-per-table: 16\n"
    )
    cluster.create_table("kept")
    for number in range(30):
        cluster.put("kept", US, str(number))
    return cluster


def test_a_region_that_returns_during_a_partition_takes_backups(cluster_factory: Factory) -> None:
    cluster = cluster_factory(text=regions_text(US, nodes=3))
    client = cluster.create_table("kept")
    cuts = [cluster.fault("partition", f"{US}-{zone}", "rest") for zone in "ab"]
    cluster.heal(cluster.fault("kill", US))
    for cut in cuts:
        cluster.heal(cut)

    def takes_backup() -> bool:
        try:
            return bool(client.create_backup(TableName="kept", BackupName="after"))
        except ClientError:
            return False

    wait_until(takes_backup, what="a backup")


def test_a_change_that_needs_a_dead_majority_is_rejected(single_copy: Cluster) -> None:
    single_copy.fault("kill", f"{US}-c")
    for verb in ("remove", "replace"):
        done = single_copy.atoll("node", verb, f"{US}-c", check=False)
        assert done.returncode == 1 and f"unavailable without {US}-c" in done.stderr, done
    assert single_copy.json("status")["change"] is None


@pytest.mark.parametrize("verb", ["remove", "replace"])
def test_a_blocked_change_times_out_and_rolls_back(single_copy: Cluster, verb: str) -> None:
    cluster = single_copy
    cut = cluster.fault("partition", f"{US}-c", "rest")
    done = cluster.atoll("node", verb, f"{US}-c", "--json", check=False, timeout=240)
    change = json.loads(done.stdout)["change"]
    assert done.returncode == 1 and "timed out" in change["failures"][0], change
    cluster.heal(cut)
    cluster.atoll("cluster", "wait", check=False)
    assert [node["name"] for node in cluster.nodes()] == [f"{US}-{zone}" for zone in "abc"]
    assert cluster.json("node", verb, f"{US}-c")["change"]["state"] == "done"
    assert len(cluster.items("kept", US)) == 30


def test_a_joining_region_with_unreadable_data_is_kept(cluster_factory: Factory) -> None:
    cluster = cluster_factory(text=regions_text(US, EU))
    cluster.create_table("early", EU)
    cluster.stop()
    membership = cluster.cluster_directory / "charter"
    membership.write_text(
        "".join(
            line.replace("settled", "new") if EU in line else line
            for line in membership.read_text().splitlines(keepends=True)
        )
    )
    assert " new " in membership.read_text()
    (cluster.data(f"{EU}-a") / "db" / "CURRENT").write_text("?")
    pathlib.Path(cluster.topology).write_text(regions_text(US))
    with pytest.raises(AssertionError, match=f"cannot list the tables of {EU}"):
        cluster.start()
    assert cluster.data(f"{EU}-a").exists()

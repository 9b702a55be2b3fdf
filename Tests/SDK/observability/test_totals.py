"""Totals survive restarts and splits, and include what Atoll's gateway cannot see."""

import re
from typing import Any

import pytest
from botocore.exceptions import ClientError
from conftest import Cluster, regions_text, typed, wait_until
from experiments.test_truth import Recorded, eventually

US, EU = "us-east-1", "eu-west-1"


def transact(cluster: Cluster, count: int) -> None:
    for number in range(count):
        put = {"TableName": "things", "Item": typed({"pk": f"k{number}", "g": str(count)})}
        cluster.client(US).transact_write_items(TransactItems=[{"Put": put}])


def committed(cluster: Cluster) -> int:
    return sum(table["committed"] for table in cluster.json("transactions")["tables"])


def restart(cluster: Cluster) -> None:
    cluster.stop()
    cluster.start()


def test_transactions_and_lag_survive_restarts(cluster_factory: Any) -> None:
    cluster = Recorded()
    cluster_factory.clusters.append(cluster)
    cluster.make_table()

    def totals() -> list[int]:
        return [committed(cluster), cluster.lag(US)["count"], cluster.lag(US, "--indexes")["count"]]

    transact(cluster, 5)
    eventually(totals, [5, 5, 5])
    assert cluster.lag(US)["isWhole"]
    cluster.fault("kill", f"{US}-a")
    assert committed(cluster) == 5
    cluster.heal()
    eventually(totals, [5, 5, 5])
    transact(cluster, 2)
    eventually(totals, [7, 7, 7])
    longest = cluster.lag(US)["maxUs"]
    for _ in range(2):
        restart(cluster)
        eventually(totals, [7, 7, 7])
        assert cluster.lag(US)["maxUs"] == longest


def test_totals_end_with_their_table_and_with_a_damaged_file(cluster_factory: Any) -> None:
    cluster = cluster_factory(text=regions_text(US))
    cluster.create_table("things")
    transact(cluster, 3)
    restart(cluster)
    assert committed(cluster) == 3
    cluster.client(US).delete_table(TableName="things")
    wait_until(lambda: not cluster.client(US).list_tables()["TableNames"])
    cluster.create_table("things")
    transact(cluster, 1)
    assert committed(cluster) == 1
    cluster.stop()
    [saved] = cluster.directory.rglob("totals.json")
    saved.write_bytes(saved.read_bytes()[:-9])
    cluster.start()
    assert committed(cluster) == 0
    assert "omit earlier runs" in cluster.atoll("status").stdout


def test_trigger_counts_outlive_a_split_partition(cluster_factory: Any) -> None:
    cluster = cluster_factory(text=regions_text(US, partitions_per_table=1, time="x10000"))
    cluster.create_table("things")
    stream = {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}
    cluster.client(US).update_table(TableName="things", StreamSpecification=stream)
    wait_until(lambda: cluster.status("things", US) == "ACTIVE")
    cluster.atoll("trigger", "add", "things", "--exec", "cat")

    def progress() -> tuple[int, int]:
        [trigger] = cluster.json("triggers")["triggers"]
        return trigger["partitions"], trigger["taken"]

    transact(cluster, 6)
    eventually(progress, (1, 6))
    cluster.atoll("partition", "split", "things", "--partition", "1", "--region", US)
    transact(cluster, 2)
    wait_until(lambda: progress()[0] == 2, 60, "the parent's deletion")
    eventually(progress, (2, 8))
    restart(cluster)
    eventually(progress, (2, 8))


def test_a_lock_claimed_through_return_values_is_not_harmless(cluster_factory: Any) -> None:
    cluster = cluster_factory(text=regions_text(US, EU), options=("--record", "history"))
    cluster.create_table("things", regions=[EU])
    cluster.fault("pause-replication", US)
    for region in (US, EU):
        for key, values in (("lock", "ALL_OLD"), ("cache", "NONE")):
            item = typed({"pk": key, "held": "yes"})
            cluster.client(region).put_item(TableName="things", Item=item, ReturnValues=values)
    cluster.heal()

    def severities() -> dict[str, str]:
        causes = cluster.json("conflicts")["causes"]
        return {cause["text"].split(":")[0]: cause["severity"] for cause in causes}

    eventually(severities, {"lock": "unknown", "cache": "harmless"})


def test_requests_that_dax_cannot_send_count_as_errors(cluster_factory: Any) -> None:
    cluster = cluster_factory(text=regions_text(US, dax="{nodes: 1}"))
    cluster.create_table("things")
    client = cluster.cached(retries=0)
    client.put_item(TableName="things", Item=typed({"pk": "a"}))

    def errors() -> int:
        [count] = re.findall(r'atoll_client_requests_total{.*"error"} (\d+)', cluster.metrics())
        return int(count)

    for shape in ("errors", "refuse"):
        cluster.fault("endpoint", US, "--shape", shape)
        expected = errors() + 20
        for _ in range(20):
            with pytest.raises(ClientError):
                client.get_item(TableName="things", Key=typed({"pk": "miss"}))
        # The node may also refresh the table's key schema.
        eventually(errors, pytest.approx(expected + 1, abs=1))
        cluster.heal()

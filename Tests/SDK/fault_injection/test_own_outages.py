"""The results of outages for the user's own clients, beside the ledgers that those keep."""

import contextlib
import json
import os
import signal
import threading
import time

import pytest
from botocore.exceptions import BotoCoreError, ClientError
from conftest import regions_text, wait_until

from fault_injection.test_load_outages import (
    EU,
    TOLERANCE,
    US,
    exact,
    figure,
    final,
    status,
    wait_for_outage,
)


def key(text):
    return {"pk": {"S": str(text)}}


def add_one(name):
    values = {":one": {"N": "1"}}
    return {
        "TableName": "shop",
        "Key": key(name),
        "UpdateExpression": "ADD n :one",
        "ExpressionAttributeValues": values,
    }


class Shop:
    """Counts sales on ten items at a steady rate, in the region that the test chooses."""

    def __init__(self, cluster):
        self.clients = {name: cluster.client(name, retries=0, timeout=30) for name in (US, EU)}
        self.region = US
        self.sales = []
        self.failures = []
        self.stopped = threading.Event()
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self):
        while not self.stopped.wait(0.02):
            region = self.region
            try:
                self.clients[region].update_item(**add_one(f"sales#{len(self.sales) % 10}"))
                self.sales.append((region, time.time()))
            except (BotoCoreError, ClientError):
                self.failures.append(time.time())

    def sell(self, count):
        goal = len(self.sales) + count
        wait_until(lambda: len(self.sales) >= goal, 90, "sales")

    def close(self):
        self.stopped.set()
        self.thread.join()


def total(cluster, region):
    items = cluster.client(region).scan(TableName="shop", ConsistentRead=True)["Items"]
    return sum(int(item["n"]["N"]) for item in items)


@pytest.fixture
def cluster(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, EU, replication="{delay: 1500ms}"))
    cluster.create_table("shop", regions=[EU])
    return cluster


def test_a_failover_agrees_with_the_shops_ledger(cluster):
    with contextlib.closing(Shop(cluster)) as shop:
        shop.sell(150)
        cluster.atoll("fault", "region-down", US)
        wait_until(lambda: len(shop.failures) >= 80, 60, "failures")
        shop.region = EU
        shop.sell(100)
        outage = cluster.json("heal", "--all", "--wait", "100s")["outage"]
    print(json.dumps(outage))
    cluster.converged("shop")
    assert outage["state"] == "final" and outage["requests"] > 100 and not outage["moves"]

    # Each item was sold again after the move, so the last writer discards all that was stranded.
    missing = len(shop.sales) - total(cluster, EU)
    last = [end for region, end in shop.sales if region == US]
    first = min(end for region, end in shop.sales if region == EU)
    rto = figure(outage, "rto")["bounds"]
    assert rto["min"] - TOLERANCE <= first - last[-1] <= rto["max"] + TOLERANCE and rto["min"] > 1
    # The region may have applied one last sale whose response it never sent.
    assert missing > 10 and exact(outage, "lost") == pytest.approx(missing, abs=1)
    assert exact(outage, "rpo", "writes") == pytest.approx(missing, rel=0.3)
    age = outage["startedAt"] - last[-missing]
    assert exact(outage, "rpo", "by time") == pytest.approx(age, abs=TOLERANCE)
    (cause,) = cluster.json("conflicts")["causes"]
    lost = int(exact(outage, "lost"))
    assert cause["text"] == f"sales#*: UpdateItem ADD lost {lost} increments"
    assert cluster.json("status")["latestOutage"] == outage


def test_every_kind_of_write_counts_once(cluster):
    assert (
        cluster.json("fault", "kill", f"{EU}-a") and cluster.json("heal", "--all")["outage"] is None
    )
    client = cluster.client(US)
    cluster.atoll("fault", "partition", US, EU)
    client.put_item(TableName="shop", Item=key(1))
    client.put_item(TableName="shop", Item=key(2) | {"large": {"S": "x" * 300_000}})
    client.update_item(**add_one(3))
    client.delete_item(TableName="shop", Key=key(1))
    client.batch_write_item(
        RequestItems={"shop": [{"PutRequest": {"Item": key(number)}} for number in (4, 5)]}
    )
    for _ in range(2):
        client.transact_write_items(
            TransactItems=[{"Update": add_one(6)}, {"Update": add_one(7)}],
            ClientRequestToken="once",
        )
    client.execute_statement(Statement="INSERT INTO shop VALUE {'pk': '8'}")
    with pytest.raises(client.exceptions.ConditionalCheckFailedException):
        client.put_item(
            TableName="shop", Item=key(2), ConditionExpression="attribute_not_exists(pk)"
        )
    with pytest.raises(client.exceptions.ResourceNotFoundException):
        client.get_item(TableName="typo", Key=key(1))
    client.scan(TableName="shop")
    # The test's pauses are no downtime, because the gateway saw every request succeed.
    wait_for_outage(cluster, lambda one: one["measuredUntil"] > 1.5)
    client.get_item(TableName="shop", Key=key(2))
    printed = cluster.atoll("heal", "--all", "--wait", "100s").stdout
    outage = final(cluster)
    assert "Measured 12 requests of your own clients." in printed and "moved" not in printed
    assert exact(outage, "exposure", "writes") == 9
    assert [exact(outage, "rto"), exact(outage, "rpo", "writes"), exact(outage, "lost")] == [
        0,
        0,
        0,
    ]


def test_increments_count_below_a_write_that_timed_out(cluster):
    client = cluster.client(US, retries=0)
    cluster.atoll("fault", "pause-replication", US)
    for _ in range(5):
        client.update_item(**add_one("visits"))
    slow = cluster.json("fault", "endpoint", US, "--shape", "slow", "--latency", "1s")
    with pytest.raises(BotoCoreError):
        cluster.client(US, retries=0, timeout=0.3).update_item(**add_one("visits"))
    cluster.heal(slow)
    wait_until(lambda: total(cluster, US) == 6, 60, "the late write")
    cluster.client(EU).update_item(**add_one("visits"))
    cluster.heal()
    assert exact(final(cluster), "lost") == 5
    (cause,) = cluster.json("conflicts")["causes"]
    assert cause["text"] == "visits: UpdateItem ADD lost 5 increments"
    wait_until(lambda: "Outage 1 (final" in cluster.output(), 10, "the result in the log")


def test_a_client_that_never_returns_has_no_exact_rto(cluster):
    with contextlib.closing(Shop(cluster)) as shop:
        shop.sell(100)
        cluster.atoll("fault", "region-down", US)
        wait_until(lambda: shop.failures, 60, "a failure")
    cluster.heal()
    outage = final(cluster)
    assert figure(outage, "rto")["why"] and exact(outage, "rpo", "writes") > 10


@pytest.mark.release
def test_a_full_window_gives_lower_bounds(cluster):
    client = cluster.client(US)
    client.put_item(TableName="shop", Item=key("first"))
    cluster.atoll("fault", "partition", US, EU)
    for _ in range(3_010):
        client.batch_get_item(RequestItems={"shop": {"Keys": [key(n) for n in range(100)]}})
    outage = wait_for_outage(cluster, lambda one: "300,000 operations" in str(one["notes"]))
    bounds = figure(outage, "exposure", "writes")["bounds"]
    assert (bounds["min"], bounds["max"]) == (1, None)


def test_figures_are_bounds_past_the_window(cluster):
    client = cluster.client(US, retries=20)
    cluster.atoll("fault", "partition", US, EU)
    # These displace the first increments from the gateway's window.
    for number in range(50):
        client.update_item(**add_one("sales#1"))
        client.put_item(TableName="shop", Item=key(number) | {"large": {"S": "x" * 390_000}})
    cluster.client(EU).update_item(**add_one("sales#1"))
    cluster.heal()
    cluster.converged("shop")
    report = cluster.json("conflicts")
    assert 0 < report["causes"][0]["count"] < 50 and not report["isDiscardedExact"]
    assert any("lower bounds" in note for note in report["notes"])
    first = final(cluster)
    assert figure(first, "lost")["why"] or exact(first, "lost") == 50

    cluster.atoll("fault", "partition", US, EU)
    client.update_item(**add_one("sales#2"))
    wait_for_outage(cluster, lambda one: one["requests"], number=2)
    os.kill(cluster.state["gatewayPid"], signal.SIGKILL)
    wait_for_outage(cluster, lambda one: "the gateway restarted" in str(one["notes"]), number=2)
    cluster.heal()
    assert figure(final(cluster, 2), "lost")["bounds"]["max"] is None
    assert len(status(cluster)["outages"]) == 2

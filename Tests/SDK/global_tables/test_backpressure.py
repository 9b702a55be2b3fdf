"""Overload throttles writes before they take effect, and a failed region throttles none."""

import collections
from concurrent.futures import ThreadPoolExecutor

import pytest
from botocore.exceptions import ClientError
from conftest import regions_text, typed
from sweeps import sweep

US, EU = "us-east-1", "eu-west-1"
TABLE = "load"


def put_all(client, count, clients):
    """Puts each of `count` large items once, and returns their keys by outcome."""

    def put(key):
        try:
            client.put_item(TableName=TABLE, Item=typed({"pk": key, "data": "x" * 200_000}))
        except ClientError as error:
            return key, error.response["Error"]["Code"]
        return key, "accepted"

    outcomes = collections.defaultdict(set)
    with ThreadPoolExecutor(clients) as pool:
        for key, outcome in pool.map(put, map(str, range(count))):
            outcomes[outcome].add(key)
    print({outcome: len(keys) for outcome, keys in outcomes.items()})
    return outcomes


def stored_keys(cluster, region):
    scan = cluster.client(region, retries=5).get_paginator("scan")
    pages = scan.paginate(TableName=TABLE, ConsistentRead=True, ProjectionExpression="pk")
    return {item["pk"]["S"] for page in pages for item in page["Items"]}


def test_throttled_writes_are_absent_and_accepted_ones_present(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, EU, nodes=3))
    cluster.create_table(TABLE, US, regions=[EU])
    # On any machine, slow disks make this more than one node can admit within its timeout.
    cluster.fault("disk", US, "--latency", "60ms")
    client = cluster.client(US, cluster.node_endpoint(f"{US}-a"), retries=0, timeout=60)
    outcomes = put_all(client, count=300, clients=300)
    cluster.heal()
    cluster.converged(TABLE)

    # A busy machine can still cause an election, which fails the few writes in flight.
    unknown = outcomes.pop("InternalServerError", set())
    assert len(unknown) <= 6
    assert set(outcomes) == {"accepted", "ThrottlingException"}
    for region in (US, EU):
        assert stored_keys(cluster, region) - unknown == outcomes["accepted"]


@pytest.mark.parametrize(
    "fault", sweep(["partition", "pause-replication", "slow --bandwidth 1MB"], in_ci=1)
)
def test_the_backlog_of_a_failed_region_throttles_no_write(cluster_factory, fault):
    cluster = cluster_factory(text=regions_text(US, EU))
    cluster.create_table(TABLE, US, regions=[EU])
    kind, *options = fault.split()
    cluster.fault(kind, US, EU, *options)
    # 90 MB of backlog to a healthy region would pace 40 clients beyond their timeout.
    outcomes = put_all(cluster.client(US, retries=0, timeout=60), count=450, clients=40)
    assert set(outcomes) == {"accepted"}
    cluster.heal()
    cluster.converged(TABLE)
    assert stored_keys(cluster, EU) == outcomes["accepted"]


def test_one_large_item_throttles_no_update_of_a_small_one(cluster_factory):
    cluster = cluster_factory(text=regions_text(US))
    cluster.create_table(TABLE, US)
    client = cluster.client(US, cluster.node_endpoint(f"{US}-a"), retries=0, timeout=60)
    client.put_item(TableName=TABLE, Item=typed({"pk": "large", "data": "x" * 390_000}))
    # Admitted a few at a time, the updates would wait beyond their timeout.
    cluster.fault("disk", US, "--latency", "800ms")
    counter = {"TableName": TABLE, "Key": typed({"pk": "counter"})}
    add = {"UpdateExpression": "ADD n :one", "ExpressionAttributeValues": {":one": {"N": "1"}}}
    with ThreadPoolExecutor(500) as pool:
        list(pool.map(lambda _: client.update_item(**counter, **add), range(500)))
    assert client.get_item(**counter, ConsistentRead=True)["Item"]["n"] == {"N": "500"}

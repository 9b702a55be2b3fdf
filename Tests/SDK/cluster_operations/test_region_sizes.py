"""Regions of different sizes share tables, and their replicas follow their nodes."""

import pytest
from conftest import TemporaryCluster, wait_until
from workload import CountedLoad

US, EU, AP, SA = "us-east-1", "eu-west-1", "ap-northeast-1", "sa-east-1"
SIZES = {US: 1, EU: 6, AP: 2}


@pytest.fixture(scope="module")
def cluster():
    regions = ", ".join(f"{{name: {region}, nodes: {nodes}}}" for region, nodes in SIZES.items())
    cluster = TemporaryCluster(text=f"name: uneven\nregions: [{regions}]\n")
    yield cluster
    cluster.close()


def assert_uses_every_node(cluster, table, region, replicas):
    """Checks the members of each partition, as its leader reports them."""

    def groups():
        reports = [
            report
            for partition in cluster.partitions(table, region).values()
            for report in partition.values()
            if report["role"] == "leader"
        ]
        return len(reports) == 8 and [report["members"] for report in reports]

    members = wait_until(groups, what=f"eight leaders of {table} in {region}")
    assert {len(group) for group in members} == {replicas}
    assert set().union(*members) == {node["name"] for node in cluster.nodes(region)}


def change(cluster, *arguments):
    report = cluster.json(*arguments, timeout=240)["change"]
    assert report["state"] == "done" and report["proof"], report


def test_the_topology_shows_the_replicas_of_each_region(cluster):
    regions = cluster.json("topology", "show", cluster.topology)["regions"]
    assert [region["replicas"] for region in regions] == [1, 3, 2]


def test_a_strong_table_uses_every_node_of_each_region(cluster):
    client = cluster.create_table("strong", US)
    client.update_table(
        TableName="strong",
        MultiRegionConsistency="STRONG",
        ReplicaUpdates=[{"Create": {"RegionName": region}} for region in (EU, AP)],
    )
    wait_until(lambda: all(cluster.status("strong", region) == "ACTIVE" for region in SIZES), 60)
    cluster.put("strong", AP, "key", value=1)
    for region, nodes in SIZES.items():
        assert cluster.get("strong", region, "key")["value"] == 1
        assert_uses_every_node(cluster, "strong", region, min(nodes, 3))


def test_replicas_follow_the_nodes_under_load(cluster):
    cluster.create_table("orders", US, regions=[EU, AP])
    assert_uses_every_node(cluster, "orders", EU, 3)
    with CountedLoad(cluster, "orders", [US]) as load:
        output = cluster.atoll("node", "add", US, "--count", 2, timeout=240).stdout
        assert "replicas per partition go from 1 to 3" in output and "deleted" not in output
        assert_uses_every_node(cluster, "orders", US, 3)
        for node, replicas in [(f"{US}-a", 2), (f"{US}-b", 1)]:
            change(cluster, "node", "remove", node)
            assert_uses_every_node(cluster, "orders", US, replicas)
        change(cluster, "region", "add", SA, "--nodes", 2)
        assert_uses_every_node(cluster, "orders", SA, 2)
        load.go_on()
    assert load.check() == set() and load.failures == []
    refused = cluster.atoll("node", "remove", f"{US}-c", check=False)
    assert refused.returncode == 1 and f"is the last node of {US}" in refused.stderr

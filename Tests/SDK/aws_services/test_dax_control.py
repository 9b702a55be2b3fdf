"""DAX clusters as the supervisor keeps them: topology, faults, and the control plane through boto3."""
import os
import pathlib
import signal
import socket

import pytest

from conftest import Cluster, error_of, is_running, regions_text, unique, wait_until

HOME, OTHER = "us-east-1", "eu-west-1"
ROLE = "arn:aws:iam::000000000000:role/dax"


def topology(*regions, dax="{nodes: 3}"):
    return regions_text(*regions, dax=dax, network="{latency: none}")


@pytest.fixture(scope="module")
def shared():
    cluster = Cluster(text=topology(HOME))
    cluster.create_table("things")
    yield cluster
    cluster.close()


@pytest.fixture
def cluster(shared):
    yield shared
    assert shared.heal()["left"] == []


def cache(cluster, name="cache", region=HOME):
    return next(c for c in cluster.dax() if (c["name"], c["region"]) == (name, region))


def pids(cluster, name="cache", region=HOME):
    return [node["pid"] for node in cache(cluster, name, region)["nodes"]]


def read(client, key):
    item = client.get_item(TableName="things", Key={"pk": {"S": key}}).get("Item")
    return item and item["v"]["S"]


def make_stale(cluster, name="cache"):
    """A key that a cache has as "old", and the table as "new"."""
    def attempt():
        key, cached = unique("key"), cluster.cached(HOME, name)
        cached.put_item(TableName="things", Item={"pk": {"S": key}, "v": {"S": "old"}})
        cluster.put("things", HOME, key, v="new")
        # A node that the machine has stalled empties itself.
        return read(cached, key) == "old" and key

    return wait_until(attempt, 30, "a stale entry")


def primary(cluster):
    return wait_until(lambda: cache(cluster)["primary"], 30, "a primary")


def available(dax, name):
    def look():
        described = dax.describe_clusters(ClusterNames=[name])["Clusters"][0]
        return described["Status"] == "available" and described

    return wait_until(look, 60, f"{name} being available")


def test_up_and_status_tell_of_the_cache(cluster):
    assert cluster.dax_url() in cluster.output() and cluster.dax_endpoint() in cluster.output()
    found = cache(cluster)
    assert [node["name"] for node in found["nodes"]] == [f"{HOME}-dax-{letter}" for letter in "abc"]
    assert [node["pid"] for node in cluster.state["dax"][0]["nodes"]] == pids(cluster)
    assert f"{HOME}-dax-c" in cluster.atoll("status").stdout
    described = available(cluster.client(HOME, service="dax"), "cache")
    assert described["ClusterDiscoveryEndpoint"]["URL"] == cluster.dax_url()
    assert [n["Endpoint"]["Port"] for n in described["Nodes"]] == [n["port"] for n in found["nodes"]]


def test_a_killed_primary_is_followed_and_comes_back(cluster):
    first = primary(cluster)
    proof = cluster.fault("kill", first)["measurements"]
    assert proof[0]["after"] == "connection refused"
    assert proof[1]["after"].startswith(f"{HOME}-dax-") and first not in proof[1]["after"]
    assert primary(cluster) != first
    assert cluster.json("status")["phase"] == "degraded"
    assert read(cluster.cached(), unique("absent")) is None
    # A restart ends the kill.
    cluster.fault("restart", first)
    assert cluster.json("faults")["faults"] == [] and all(pids(cluster))


def test_a_frozen_node_is_silent_and_one_that_dies_is_started_again(cluster):
    first = primary(cluster)
    replica = next(node for node in cache(cluster)["nodes"] if node["name"] != first)
    fault = cluster.fault("freeze", replica["name"])
    assert fault["measurements"][0]["after"] == "no answer"
    assert "frozen by" in cluster.atoll("fault", "restart", replica["name"], check=False).stderr
    cluster.heal(fault)
    os.kill(replica["pid"], signal.SIGKILL)
    wait_until(lambda: (node := cache(cluster)["nodes"][replica["place"]])["state"] == "ready"
               and node["restarts"] == replica["restarts"] + 1)


def test_a_region_takes_its_cache_along_and_brings_it_back_empty(cluster):
    key, before = make_stale(cluster), pids(cluster)
    fault = cluster.fault("region-down", HOME)
    assert not any(map(is_running, before))
    assert cluster.client(HOME, service="dax").describe_clusters()["Clusters"][0]["ActiveNodes"] == 0
    proof = cluster.heal(fault)["healed"][0]["measurements"]
    assert sum(line["after"].endswith("responds with 0 items") for line in proof) == 3
    assert read(cluster.cached(), key) == "new"


def test_a_cluster_is_made_changed_and_deleted(cluster):
    dax = cluster.client(HOME, service="dax")
    dax.create_subnet_group(SubnetGroupName="net", SubnetIds=["subnet-1"])
    dax.create_parameter_group(ParameterGroupName="short")
    dax.update_parameter_group(ParameterGroupName="short", ParameterNameValues=[
        {"ParameterName": "record-ttl-millis", "ParameterValue": "900000"}])
    request = dict(ClusterName="shop", NodeType="dax.t3.small", ReplicationFactor=1, IamRoleArn=ROLE,
                   SubnetGroupName="net", Tags=[{"Key": "team", "Value": "a"}])
    assert "no TLS" in error_of(dax.create_cluster, **request, ClusterEndpointEncryptionType="TLS")[1]
    made = dax.create_cluster(**request)["Cluster"]
    assert made["Status"] == "creating"
    assert dax.list_tags(ResourceName=made["ClusterArn"])["Tags"] == request["Tags"]
    assert available(dax, "shop")["ClusterDiscoveryEndpoint"]["URL"] == cluster.dax_url(HOME, "shop")

    key, first = make_stale(cluster, "shop"), pids(cluster, "shop")
    dax.reboot_node(ClusterName="shop", NodeId="shop-a")
    available(dax, "shop")
    assert pids(cluster, "shop") != first and read(cluster.cached(HOME, "shop"), key) == "new"

    dax.increase_replication_factor(ClusterName="shop", NewReplicationFactor=2)
    assert available(dax, "shop")["TotalNodes"] == 2
    dax.update_cluster(ClusterName="shop", ParameterGroupName="short")
    wait_until(lambda: [n["status"] and n["status"]["itemLifetimeNs"] for n in cache(cluster, "shop")["nodes"]]
               == [900 * 10**9] * 2)
    both = pids(cluster, "shop")
    cluster.fault("freeze", f"{HOME}-dax-shop-a")
    dax.decrease_replication_factor(ClusterName="shop", NewReplicationFactor=1, NodeIdsToRemove=["shop-a"])
    assert [is_running(pid) for pid in both] == [False, True]
    assert cluster.json("faults")["faults"] == [], "a fault goes with its node"
    wait_until(lambda: cache(cluster, "shop")["primary"] == f"{HOME}-dax-shop-b")

    assert dax.delete_cluster(ClusterName="shop")["Cluster"]["Status"] == "deleting"
    assert not any(map(is_running, both))
    assert error_of(dax.describe_clusters, ClusterNames=["shop"])[0] == "ClusterNotFoundFault"
    assert error_of(dax.delete_cluster, ClusterName="cache")[0] == "InvalidClusterStateFault"
    assert dax.describe_events(SourceName="shop")["Events"][-1]["Message"] == "Cluster deleted"


def test_caches_follow_the_file_snapshots_and_starts(cluster_factory):
    cluster = cluster_factory(text=topology(HOME, dax="{nodes: 1}"))
    cluster.create_table("things")
    dax = cluster.client(HOME, service="dax")
    dax.create_cluster(ClusterName="shop", NodeType="dax.t3.small", ReplicationFactor=1, IamRoleArn=ROLE)
    url = available(dax, "shop")["ClusterDiscoveryEndpoint"]["URL"]
    key = make_stale(cluster)
    cluster.atoll("snapshot", "save", "one")
    cluster.atoll("snapshot", "load", "one")
    assert read(cluster.cached(), key) == "new" and cluster.dax_url(HOME, "shop") == url

    first, file = pids(cluster), pathlib.Path(cluster.topology)
    file.write_text(topology(HOME, OTHER, dax="{nodes: 2}"))
    cluster.atoll("cluster", "apply", file)
    wait_until(lambda: [n["state"] for c in cluster.dax() for n in c["nodes"]] == ["ready"] * 5)
    assert pids(cluster)[:1] == first
    leaving = pids(cluster, region=OTHER)
    file.write_text(topology(HOME, dax="{nodes: 1}"))
    cluster.atoll("cluster", "apply", file)
    wait_until(lambda: not any(map(is_running, leaving)))
    assert [(c["name"], len(c["nodes"])) for c in cluster.dax()] == [("cache", 1), ("shop", 1)]

    # They end with their supervisor, also one that is frozen.
    cluster.fault("freeze", f"{HOME}-dax-shop")
    processes, port = cluster.processes(), cluster.dax_port()
    cluster.stop(signal.SIGKILL)
    wait_until(lambda: not any(map(is_running, processes)))
    # One who shares the discovery port would get a part of the clients.
    with socket.create_server(("127.0.0.1", port), reuse_port=True):
        refused = cluster.atoll("up", file, "--port-offset", cluster.offset, check=False, timeout=60)
    assert refused.returncode == 1 and f"port {port} is in use" in refused.stderr
    cluster.start()
    assert available(dax, "shop")["ClusterDiscoveryEndpoint"]["URL"] == url
    processes = cluster.processes()
    cluster.atoll("down")
    wait_until(lambda: not any(map(is_running, processes)))

"""Disassociating a replica: the API, a partition, the reports, the experiment and the history."""

import json

import pytest
from conftest import ROOT, error_of, regions_text, unique, wait_until
from durability.test_history import RecordedCluster
from experiments.test_run_tables import run

US, OHIO, EU = "us-east-1", "us-east-2", "eu-west-1"


@pytest.fixture(scope="module")
def cluster():
    """At the end, the checkers must not take a departed region for a diverged one."""
    cluster = RecordedCluster(text=regions_text(US, OHIO, EU))
    try:
        yield cluster
        cluster.stop()
        checks = json.loads(cluster.check("--json", cluster.recording, check=False).stdout)[
            "checks"
        ]
        assert [one for one in checks if one["verdict"] == "wrong"] == []
        assert next(one for one in checks if one["check"] == "convergence")["verdict"] == "good"
    finally:
        cluster.close()


def action(region):
    return {"Disassociate": {"RegionName": region, "DisassociationMode": "WAIT_FOR_REPLICATION"}}


def test_a_replica_leaves_after_a_partition_heals_and_keeps_its_data(cluster):
    name = unique("leaving")
    cluster.create_table(name, US, regions=[OHIO, EU])
    client = cluster.client(EU)
    before = cluster.describe(name, EU)
    assert before["DisassociationProtectionEnabled"] is True
    leave = {"TableName": name, "ReplicaUpdates": [action(EU)]}
    assert "protected against disassociation" in str(error_of(client.update_table, **leave))
    answer = client.update_table(TableName=name, DisassociationProtectionEnabled=False)
    assert answer["TableDescription"]["DisassociationProtectionEnabled"] is False
    assert cluster.describe(name, US)["DisassociationProtectionEnabled"] is True
    assert "Only the local replica" in str(error_of(cluster.client(US).update_table, **leave))

    fault = cluster.fault("partition", EU, "rest")
    cluster.put(name, EU, "before", w="before")
    assert client.update_table(**leave)["TableDescription"]["TableStatus"] == "UPDATING"
    assert "ResourceInUseException" in str(error_of(client.delete_table, TableName=name))
    cluster.put(name, EU, "during", w="during")
    assert set(cluster.replicas(name, EU)) == {US, OHIO, EU}
    cluster.heal(fault)

    wait_until(lambda: cluster.replicas(name, EU) == {}, 60, "eu-west-1 standing alone")
    for region in (US, OHIO):
        assert cluster.get(name, region, "before") == {"pk": "before", "w": "before"}
        wait_until(lambda at=region: cluster.replicas(name, at) == {US: "ACTIVE", OHIO: "ACTIVE"})
    after = cluster.describe(name, EU)
    assert after["TableStatus"] == "ACTIVE"
    assert not {"GlobalTableVersion", "DisassociationProtectionEnabled"} & set(after)
    for member in ("TableArn", "TableId", "LatestStreamArn", "CreationDateTime"):
        assert after[member] == before[member]

    cluster.put(name, EU, "alone", w="alone")
    cluster.put(name, US, "remaining", w="remaining")
    cluster.wait_for_item(name, OHIO, "remaining", {"w": "remaining"})
    assert set(cluster.items(name, EU)) == {"before", "during", "alone"}
    assert set(cluster.items(name, US)) == {"before", "during", "remaining"}
    wait_until(lambda: set(cluster.backlog(name)) == {(US, OHIO), (OHIO, US)})
    cluster.atoll("diff", name, "--wait", "60s")
    again = error_of(
        cluster.client(US).update_table,
        TableName=name,
        ReplicaUpdates=[{"Create": {"RegionName": EU}}],
    )
    assert "already existed" in str(again)
    assert "not a replica of a global table" in str(error_of(client.update_table, **leave))


def test_an_mrsc_table_has_neither_disassociation_nor_its_protection(cluster):
    name = unique("strong")
    client = cluster.create_table(name, US)
    client.update_table(
        TableName=name,
        MultiRegionConsistency="STRONG",
        ReplicaUpdates=[{"Create": {"RegionName": region}} for region in (OHIO, EU)],
    )
    assert "DisassociationProtectionEnabled" not in cluster.describe(name, US)
    for change in ({"DisassociationProtectionEnabled": False}, {"ReplicaUpdates": [action(US)]}):
        assert "set to STRONG" in str(error_of(client.update_table, TableName=name, **change))


def test_the_experiment_loses_nothing_and_its_expectations_can_fail(cluster):
    text = (ROOT / "scripts" / "experiments" / "leave-a-table.yaml").read_text()
    assert "# Source:" in text and "Learn:" in text
    text = text.replace("--for 8s", "--for 2s").replace("at: 3s", "at: 2s")
    report, figures = run(cluster, text, "lost = 0", "disassociation = 0")
    results = {line["text"]: line["result"] for line in report["expectations"]}
    assert (results["lost = 0"], results["disassociation = 0"]) == ("held", "broken")
    assert figures["disassociation"] > 0 and figures["converged"] is not None

"""`atoll history check` judges the recording of a strong table over all its regions."""
import concurrent.futures
import json

from conftest import regions_text, typed
from durability.test_history import RecordedCluster
from global_tables.test_strong import REGIONS, create, key, make_strong, status_of, write


def test_a_recorded_strong_table_is_one_register_over_its_regions():
    cluster = RecordedCluster(text=regions_text(*REGIONS, nodes=1, partitions_per_table=1))
    try:
        make_strong(cluster, create(cluster, "shared"))
        clients = {region: cluster.client(region, retries=0) for region in REGIONS}

        def ask(region):
            for number in range(8):
                item = typed({"pk": "hot", "w": f"{region}-{number}"})
                status_of(clients[region].put_item, TableName="shared", Item=item)
                status_of(clients[region].get_item, TableName="shared", Key=key("hot"),
                          ConsistentRead=True)

        for region in REGIONS:
            write(cluster, "shared", region, region)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(ask, REGIONS))
        cluster.stop()
        report = json.loads(cluster.atoll("history", "check", cluster.recording, "--json").stdout)
        checks = {each["check"]: each for each in report["checks"]}
        assert report["verdict"] == "good" and "linearizability" not in checks
        assert checks["across-regions"]["judged"] == checks["same-order"]["judged"] == 4
        assert not any(checks["conflicts"]["figures"].values())
    finally:
        cluster.close()

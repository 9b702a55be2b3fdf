"""`atoll cost` on real traffic; its arithmetic is in Tests/AWS/PricingTests."""
import contextlib
import json
import pathlib

import pytest
from conftest import Cluster, regions_text, typed, wait_until

US, EU = "us-east-1", "eu-west-1"
MONTH = 730 * 3600
WRITES, READS = 20, 10


@pytest.fixture(scope="module")
def cluster():
    """A model at 1:10 with a global table that has an index, a provisioned one, and one that is gone."""
    with contextlib.closing(Cluster(text=regions_text(US, EU, capacity="x0.1"))) as cluster:
        client = cluster.client(US)
        key = {"KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}]}
        names = [{"AttributeName": name, "AttributeType": "S"} for name in ("pk", "kind")]
        client.create_table(
            TableName="orders", BillingMode="PAY_PER_REQUEST", AttributeDefinitions=names, **key,
            GlobalSecondaryIndexes=[{
                "IndexName": "by-kind", "KeySchema": [{"AttributeName": "kind", "KeyType": "HASH"}],
                "Projection": {"ProjectionType": "KEYS_ONLY"}}])
        client.create_table(
            TableName="archive", AttributeDefinitions=names[:1], TableClass="STANDARD_INFREQUENT_ACCESS", **key,
            ProvisionedThroughput={"ReadCapacityUnits": 100, "WriteCapacityUnits": 50})
        cluster.create_table("scratch")
        wait_until(lambda: cluster.status("orders", US) == "ACTIVE")
        cluster.add_replica("orders", US, EU)

        for number in range(WRITES):
            client.put_item(TableName="orders", Item=typed({"pk": f"o{number}", "kind": "a", "text": "x" * 1500}))
        for _ in range(READS):
            cluster.get("orders", US, "o0")
        cluster.put("scratch", US, "once")
        wait_until(lambda: units(cluster.json("cost")).get(("orders", EU, "by-kind")) == (0, WRITES))
        client.delete_table(TableName="scratch")
        wait_until(lambda: "scratch" not in client.list_tables()["TableNames"])
        yield cluster


def units(bill):
    return {
        (seen["table"], seen["region"], seen["index"]): tuple(round(seen["units"][use], 3) for use in ("reads", "writes"))
        for seen in bill["observation"]["resources"]}


def line(bill, table, region, index=None):
    found, = [
        line for entry in bill["tables"] if entry["table"] == table
        for line in entry["lines"] if (line["region"], line["index"]) == (region, index)]
    return {name: value["dollars"] for name, value in found.items() if isinstance(value, dict) and "dollars" in value}


def test_each_replica_and_index_pays_for_what_it_took(cluster):
    bill = cluster.json("cost")
    assert units(bill) == {
        ("orders", US, None): (READS, 2 * WRITES), ("orders", US, "by-kind"): (0, WRITES),
        ("orders", EU, None): (0, 2 * WRITES), ("orders", EU, "by-kind"): (0, WRITES),
        ("archive", US, None): (0, 0), ("scratch", US, None): (0, 1)}

    millions = 10 * MONTH / bill["observation"]["seconds"] / 1e6
    home, far = line(bill, "orders", US), line(bill, "orders", EU)
    assert home["reads"] == pytest.approx(READS * millions * 0.125, 1e-3)
    assert far["replicatedWrites"] == pytest.approx(2 * WRITES * millions * 0.705, 1e-3)
    assert line(bill, "orders", EU, "by-kind")["writes"] == pytest.approx(WRITES * millions * 0.705, 1e-3)
    # What passes between regions costs nothing more.
    assert far["total"] == pytest.approx(far["replicatedWrites"] + far["storage"])
    assert home["storage"] == pytest.approx(WRITES * 1660 / 2**30 * 0.25, 0.1)
    assert line(bill, "archive", US)["total"] == pytest.approx(730 * (100 * 0.00016 + 50 * 0.00081))


def test_people_are_told_how_far_to_believe_it(cluster):
    text = cluster.atoll("cost").stdout
    for words in (
        "extrapolated to 730 hours from the", "each request stands for 10", "scratch (deleted)", "now: $41.25",
        "archive: on demand is cheaper. It uses 0 % of its capacity", "Prices as of 2026-", "~ includes a price",
    ):
        assert words in text


def test_since_counts_idle_time_too(cluster):
    busy = cluster.json("cost")["observation"]["seconds"]
    assert cluster.json("cost", "--since", "1h")["observation"]["seconds"] > busy


def test_prices_of_ones_own(cluster):
    path = cluster.directory / "prices.json"
    path.write_text(json.dumps({
        "date": "2030-01-01", "source": "our contract",
        "regions": {US: {"STANDARD_INFREQUENT_ACCESS": {"readUnitHour": 1, "writeUnitHour": 2}}}}))
    bill = cluster.json("cost", "--prices", path)
    assert line(bill, "archive", US)["total"] == 730 * 200 and bill["prices"][0]["date"] == "2030-01-01"

    path.write_text("[]")
    done = cluster.atoll("cost", "--prices", path, check=False)
    assert done.returncode == 1 and "prices.json is not a JSON object" in done.stderr


def test_a_run_keeps_its_traffic_and_a_region_without_prices_is_not_free(cluster):
    (cluster.directory / "moon.yaml").write_text(regions_text("moon-north-1"))
    (cluster.directory / "short.yaml").write_text("topology: moon.yaml\nload: {moon-north-1: 50/s}\nsteps: [{at: 100ms, run: 'true'}]\nexpect: [lost = 0]\n")
    cluster.atoll("run", "short.yaml")
    bill = cluster.json("cost", "short")
    assert bill["total"] == {"dollars": None, "atLeast": 0, "unpriced": ["moon-north-1"]}
    assert all(min(used) > 0 for used in units(bill).values()) and len(units(bill)) == 1
    assert "missing prices for moon-north-1" in cluster.atoll("cost", "short-1").stdout
    assert "Available runs: short" in cluster.atoll("cost", "other", check=False).stderr


def test_after_a_change_of_scale_nothing_is_known_until_a_request_comes(cluster):
    """The last of the file: what the others look at is gone then."""
    pathlib.Path(cluster.topology).write_text(regions_text(US, EU, capacity="x0.5"))
    cluster.atoll("cluster", "apply")
    text = cluster.atoll("cost").stdout
    assert "unknown" in text and "'capacity' was changed" in text and "$" not in text
    assert cluster.json("cost")["total"]["dollars"] is None
    cluster.get("orders", US, "o0")
    wait_until(lambda: units(cluster.json("cost"))["orders", US, None] == (1, 0))

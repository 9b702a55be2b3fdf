"""What is acknowledged stays, whatever breaks."""
import time

import pytest
from conftest import unique, wait_until
from workload import Counters, SharedKeyLoad

REGIONS = ["us-east-1", "eu-west-1", "ap-northeast-1"]
US, EU, AP = REGIONS


@pytest.fixture
def table(healthy):
    name = unique("chaos")
    healthy.create_table(name, US, regions=[EU, AP])
    return name


def test_every_acknowledged_write_is_accounted_for(healthy, table):
    """Cut a region off, kill a node, pause a node, heal: all at once under load."""
    with SharedKeyLoad(healthy, table, REGIONS) as load:
        load.go_on()
        healthy.fault("partition", US, "rest")
        # Both sides go on serving.
        load.go_on()
        assert any(healthy.backlog(table, US).values())
        leader = next(iter(healthy.leaders(table, EU).values()))
        healthy.fault("kill", leader)
        load.go_on()
        healthy.fault("freeze", next(iter(healthy.leaders(table, AP).values())))
        load.go_on()
        assert len(healthy.json("faults")["faults"]) == 3
        assert healthy.heal()["left"] == []
        load.go_on()
    healthy.converged(table)
    summary = load.account()
    assert summary["acknowledged"] > 500
    # Three regions wrote the same keys with an ocean between them.
    assert summary["ledger"] > 20


def test_short_cuts_and_deaths_over_and_over(healthy, table):
    with SharedKeyLoad(healthy, table, REGIONS, seed=2, rate=8) as load:
        load.go_on(count=15)
        for number, region in enumerate(REGIONS):
            other = REGIONS[(number + 1) % 3]
            cut = healthy.fault("partition", region, other)
            load.go_on(count=10)
            node = next(iter(healthy.leaders(table, other).values()))
            healthy.atoll("fault", "restart", node)
            slow = healthy.fault("slow", region, "rest", "--latency", "80ms", "--loss", "2%")
            load.go_on(count=10)
            healthy.heal(cut)
            load.go_on(count=10)
            healthy.heal(slow)
    healthy.converged(table)
    load.account()


def test_one_way_cuts_inside_a_region(healthy, table):
    """A leader that is heard by nobody, or hears nobody, gives way; nothing is lost."""
    with SharedKeyLoad(healthy, table, REGIONS, seed=3) as load:
        load.go_on(count=15)
        for direction in range(2):
            leader = next(iter(healthy.leaders(table, US).values()))
            sides = (leader, "rest") if direction == 0 else ("rest", leader)
            fault = healthy.fault("partition", *sides, "--one-way")
            load.go_on(count=20)
            healthy.heal(fault)
            load.go_on(count=20)
    healthy.converged(table)
    load.account()


def test_a_whole_region_killed_at_once_loses_nothing(healthy, table):
    with SharedKeyLoad(healthy, table, REGIONS, seed=4) as load:
        load.go_on()
        fault = healthy.fault("kill", EU)
        assert len(fault["measurements"]) == 3
        killed = time.monotonic()
        load.go_on([US, AP])
        wait_until(
            lambda: any(
                write.region == EU and write.ended and write.ended > killed
                and not write.is_acknowledged for write in list(load.writes)),
            20, "a write that fails in the dead region")
        # At most what was on its way when it died.
        assert load.acknowledged(EU, since=killed + 1) == 0
        healthy.heal(fault)
        load.go_on()
    healthy.converged(table)
    load.account()


def test_every_node_of_every_region_killed_at_once_loses_nothing(healthy, table):
    with SharedKeyLoad(healthy, table, REGIONS, seed=5) as load:
        load.go_on()
        fault = healthy.fault("kill", "all")
        assert len(fault["measurements"]) == 9
        healthy.heal(fault)
        load.go_on()
    healthy.converged(table)
    load.account()


@pytest.fixture
def counters(healthy):
    """Counters of one region under load, checked when the test is over."""
    name = unique("counters")
    healthy.create_table(name, US)
    with Counters(healthy, name, US) as counters:
        counters.go_on()
        yield counters
        counters.go_on()
    counters.check(healthy.items(name, US))


def leader_of(cluster, counters):
    return next(iter(cluster.leaders(counters.table, US).values()))


def test_killed_leaders_are_replaced_and_strong_reads_never_go_back(healthy, counters):
    silences = []
    for _ in range(5):
        began = time.monotonic()
        fault = healthy.fault("kill", leader_of(healthy, counters))
        silences.append(round(counters.silence(began - 1, counters.go_on()), 2))
        healthy.heal(fault)
        counters.go_on()
    print(f"longest silence of a key, seconds, by kill: {silences}; {counters.reads} reads")
    # A lease runs out before another is elected. `go_on` has waited for the new leader.
    assert max(silences) > 0.1
    assert counters.reads > 100


def test_paused_leaders_do_not_serve_stale_reads(healthy, counters):
    """A leader that was stopped and goes on must not answer from before the stop."""
    for _ in range(3):
        fault = healthy.fault("freeze", leader_of(healthy, counters))
        counters.go_on()
        healthy.heal(fault)
        counters.go_on()
    assert counters.reads > 100


@pytest.mark.parametrize("options", [[], ["--one-way"]])
def test_leaders_that_are_cut_off_do_not_serve_stale_reads(healthy, counters, options):
    """Clients still reach the node that its peers cannot reach, or do not hear."""
    for _ in range(2):
        fault = healthy.fault("partition", leader_of(healthy, counters), "rest", *options)
        counters.go_on()
        healthy.heal(fault)
        counters.go_on()
    assert counters.reads > 100


def test_a_node_that_lost_its_disk_is_refilled(healthy):
    name = unique("wiped")
    healthy.create_table(name, US, regions=[EU])
    client = healthy.client(US)
    expected = {}
    for start in range(0, 400, 25):
        batch = {f"key-{n}": "x" * 2000 + str(n) for n in range(start, start + 25)}
        client.batch_write_item(RequestItems={name: [
            {"PutRequest": {"Item": {"pk": {"S": key}, "data": {"S": data}}}}
            for key, data in batch.items()]})
        expected |= {key: {"pk": key, "data": data} for key, data in batch.items()}
    nodes = [node["name"] for node in healthy.nodes(US)]
    for wiped, killed in (("us-east-1-b", "us-east-1-a"), ("us-east-1-c", "us-east-1-b")):
        before = healthy.reports()[wiped]
        healthy.fault("restart", wiped, "--wipe")
        healthy.put(name, US, f"while-{wiped}-returns", data="y")
        expected[f"while-{wiped}-returns"] = {"pk": f"while-{wiped}-returns", "data": "y"}

        def is_whole():
            partitions = healthy.partitions(name, US)
            return len(partitions) == 4 and all(
                set(reports) == set(nodes)
                and all(sorted(r["members"]) == nodes for r in reports.values())
                and sorted(r["role"] for r in reports.values()) == ["follower", "follower", "leader"]
                and len({r["applied"] for r in reports.values()}) == 1
                for reports in partitions.values())

        wait_until(is_whole, 40, "three voters in every partition, all caught up")
        after = healthy.reports()[wiped]
        assert after["incarnation"] > before["incarnation"] and after["pid"] != before["pid"]
        items = {
            id: reports[wiped]["items"] for id, reports in healthy.partitions(name, US).items()}
        assert sum(items.values()) == len(expected)
        # The node that was refilled is now one of the two that must carry everything.
        fault = healthy.fault("kill", killed)
        wait_until(
            lambda: len(healthy.leaders(name, US)) == 4, 20, "a leader in every partition")
        assert healthy.items(name, US) == expected
        healthy.put(name, US, f"without-{killed}", data="z")
        expected[f"without-{killed}"] = {"pk": f"without-{killed}", "data": "z"}
        healthy.heal(fault)
    healthy.converged(name)
    assert healthy.items(name, EU) == expected


def test_a_node_that_was_away_for_long_catches_up(healthy):
    """More changes than the log keeps, and tables that came and went, while a node was dead."""
    name, gone, new = unique("away"), unique("gone"), unique("new")
    healthy.create_table(name, US)
    healthy.create_table(gone, US)
    fault = healthy.fault("kill", "us-east-1-c")
    client = healthy.client(US)
    client.delete_table(TableName=gone)
    healthy.create_table(new, US)
    expected = {}
    for start in range(0, 10_000, 25):
        keys = [f"key-{n % 500}" for n in range(start, start + 25)]
        client.batch_write_item(RequestItems={name: [
            {"PutRequest": {"Item": {"pk": {"S": key}, "n": {"N": str(start)}}}} for key in keys]})
        expected |= {key: {"pk": key, "n": start} for key in keys}
    healthy.put(new, US, "key", n=1)
    healthy.heal(fault)

    def is_caught_up():
        found = healthy.partitions(name, US) | healthy.partitions(new, US)
        return len(found) == 8 and all(
            len(reports) == 3 and len({(r["applied"], r["items"]) for r in reports.values()}) == 1
            for reports in found.values())

    wait_until(is_caught_up, 40, "three replicas that are alike")
    tables = {entry["name"] for entry in healthy.reports()["us-east-1-c"]["tables"]}
    assert name in tables and new in tables and gone not in tables
    fault = healthy.fault("kill", "us-east-1-a")
    wait_until(lambda: len(healthy.leaders(name, US)) == 4, 20, "a leader in every partition")
    assert healthy.items(name, US) == expected
    healthy.heal(fault)

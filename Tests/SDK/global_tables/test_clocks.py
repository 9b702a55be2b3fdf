"""What clocks that are wrong do to last writer wins."""
import pytest
from conftest import regions_text, unique, wait_until

US, EU = "us-east-1", "eu-west-1"


def make(cluster_factory, stamps, **clocks):
    text = regions_text(US, EU, stamps=stamps)
    text += "clocks:\n" + "".join(
        f"  {region}: {{offset: {offset}}}\n" for region, offset in clocks.items())
    cluster = cluster_factory(text=text)
    name = unique("clocks")
    cluster.create_table(name, US, regions=[EU])
    return cluster, name


def causal_write(cluster, table, first, second):
    """`first` writes; `second` reads that, and only then writes: the newer write, by any account."""
    cluster.put(table, first, "item", text="old")
    cluster.wait_for_item(table, second, "item", {"text": "old"})
    cluster.put(table, second, "item", text="new")


# (region that writes first, region that reads and writes then, whose clock is wrong, by how much)
SKEWS = [(US, EU, EU, "-5s"), (EU, US, EU, "+5s")]


@pytest.mark.parametrize("first, second, skewed, offset", SKEWS)
def test_wall_stamps_lose_a_newer_write(cluster_factory, first, second, skewed, offset):
    cluster, table = make(cluster_factory, "wall", **{skewed: offset})
    causal_write(cluster, table, first, second)
    cluster.converged(table)
    for region in (US, EU):
        assert cluster.get(table, region, "item") == {"pk": "item", "text": "old"}
    entries = cluster.conflicts(table)
    assert len(entries) == 1, entries
    entry = entries[0]
    assert entry["relation"] == "skew-inversion"
    assert (entry["loser"]["region"], entry["winner"]["region"]) == (second, first)
    assert int(entry["loser"]["time"]) < int(entry["winner"]["time"])
    assert entry["loser"]["item"]["text"] == {"S": "new"}
    # Whose clock it was, as measured; a little less is certain where only the other side tells.
    clock = entry["wrongClock"]
    assert clock["region"] == skewed
    expected = float(offset[:-1])
    assert 0 < clock["leadNs"] / 1e9 / expected <= 1.01
    assert "clock of " + skewed in cluster.atoll("conflicts").stdout


@pytest.mark.parametrize("first, second, skewed, offset", SKEWS)
def test_hybrid_stamps_keep_the_newer_write(cluster_factory, first, second, skewed, offset):
    cluster, table = make(cluster_factory, "hybrid", **{skewed: offset})
    causal_write(cluster, table, first, second)
    cluster.converged(table)
    for region in (US, EU):
        assert cluster.get(table, region, "item") == {"pk": "item", "text": "new"}
    assert cluster.conflicts(table) == []


def test_hybrid_stamps_cannot_help_writes_that_never_met(cluster_factory):
    """Concurrent writes: the fast clock wins over a write that was made later."""
    cluster, table = make(cluster_factory, "hybrid", **{US: "+5s"})
    fault = cluster.fault("pause-replication", US)
    cluster.put(table, US, "item", text="earlier")
    cluster.cross()
    cluster.put(table, EU, "item", text="later")
    cluster.heal(fault)
    cluster.converged(table)
    for region in (US, EU):
        assert cluster.get(table, region, "item")["text"] == "earlier"
    (entry,) = cluster.conflicts(table)
    assert entry["relation"] == "concurrent"
    assert entry["loser"]["item"]["text"] == {"S": "later"}
    clock = entry["wrongClock"]
    assert clock["region"] == US and abs(clock["leadNs"] / 1e9 - 5) < 0.1


def test_a_healed_clock_is_healed(cluster_factory):
    """Only what the wrong clock stamped goes on winning, and the heal says until when."""
    cluster, table = make(cluster_factory, "wall", **{US: "+0ms"})
    fault = cluster.fault("clock", EU, "--offset", "+10m")
    cluster.put(table, EU, "ahead", text="old")
    cluster.wait_for_item(table, US, "ahead", {"text": "old"})
    (healed,) = cluster.heal(fault)["healed"]
    told = [m["after"] for m in healed["measurements"] if m["what"] == "items with its timestamps"]
    assert len(told) == 1 and told[0].startswith("win over newer writes until "), healed
    for key, winner in (("ahead", "old"), ("fresh", "new")):
        if key == "fresh":
            cluster.put(table, EU, key, text="old")
            cluster.wait_for_item(table, US, key, {"text": "old"})
        cluster.put(table, US, key, text="new")
        cluster.converged(table)
        for region in (US, EU):
            assert cluster.get(table, region, key)["text"] == winner
    # A clock that was behind has stamped nothing that wins, whatever others have.
    (healed,) = cluster.heal(cluster.fault("clock", US, "--offset", "-1s"))["healed"]
    assert [m["what"] for m in healed["measurements"]] == ["us-east-1-a relative to the machine"]


def test_a_clock_fault_on_a_running_cluster(cluster_factory):
    """The same as with a topology's clock; with a drift and on one node, too; and undone."""
    cluster, table = make(cluster_factory, "wall", **{US: "+0ms"})
    fault = cluster.fault("clock", EU, "--offset", "-5s")
    assert "-5.0 s" in fault["measurements"][0]["after"]
    wall = {name: report["wallTimeNs"] - report["monotonicNs"]
            for name, report in cluster.reports().items()}
    assert abs(wall["eu-west-1-a"] - wall["us-east-1-a"] + 5e9) < 50e6
    causal_write(cluster, table, US, EU)
    cluster.converged(table)
    assert cluster.get(table, EU, "item")["text"] == "old"
    cluster.heal(fault)
    cluster.put(table, EU, "item", text="right")
    cluster.wait_for_item(table, US, "item", {"text": "right"})
    drift = cluster.fault("clock", "us-east-1-a", "--drift", "-5000ppm")
    assert cluster.reports()["us-east-1-a"]["clock"]["driftPpm"] == -5000
    assert cluster.reports()["eu-west-1-a"]["clock"]["driftPpm"] == 0
    cluster.heal(drift)
    assert cluster.reports()["us-east-1-a"]["clock"] == {"offsetNs": 0, "driftPpm": 0}


def test_a_drift_of_the_topology_and_a_pause_hold_also_on_a_node_that_came_back_empty(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, EU, nodes=3) + f"clocks: {{{US}: {{drift: 100000ppm}}}}\n")

    def ahead():
        report = cluster.reports()["us-east-1-a"]
        return report["wallTimeNs"] - report["monotonicNs"]
    first = ahead()
    wait_until(lambda: ahead() - first > 50e6, what="a clock that gains")
    cluster.fault("pause-replication", US)
    cluster.fault("restart", "us-east-1-a", "--wipe")
    report = cluster.reports()["us-east-1-a"]
    assert (report["incarnation"], report["pausedReplication"]) == (2, [EU])

"""Nodes that are killed at any instant, also while they come back, lose nothing.

`ATOLL_KILLS=1000 … pytest Tests/SDK/durability/test_kills.py` goes on for as many kills.
"""
import os
import random
import signal
import threading

from conftest import regions_text, select_pause, unique

US = "us-east-1"
KILLS = int(os.environ.get("ATOLL_KILLS", "40"))
SEED = int(os.environ.get("ATOLL_SEED", "0")) or random.randrange(1, 1 << 30)


class Counter:
    """One writer that puts ever higher numbers under a few keys of its own."""

    def __init__(self, cluster, table, name):
        self.client = cluster.client(US, retries=0, timeout=2)
        self.table = table
        self.keys = [f"{name}-{number}" for number in range(7)]
        # What was acknowledged of each key, and what was tried: the truth is between them.
        self.acknowledged = dict.fromkeys(self.keys, 0)
        self.tried = dict.fromkeys(self.keys, 0)
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self):
        number = 0
        while not self.ended.is_set():
            number += 1
            key = self.keys[number % len(self.keys)]
            self.tried[key] = number
            item = {"pk": {"S": key}, "n": {"N": str(number)}, "data": {"S": key * (number % 90)}}
            try:
                self.client.put_item(TableName=self.table, Item=item)
            except Exception:
                # What became of it nobody knows; nodes are down, so there is no hurry.
                select_pause(0.01)
                continue
            self.acknowledged[key] = number

    def check(self, cluster):
        for key in self.keys:
            before = self.acknowledged[key]
            found = cluster.get(self.table, US, key)
            number = int(found["n"]) if found else 0
            assert before <= number <= self.tried[key], (
                f"{key} is {number}, {before} was acknowledged; ATOLL_SEED={SEED}")
            assert not found or found["data"] == key * (number % 90)


def kill(cluster, dice):
    """Kills some nodes, perhaps all, and returns how many."""
    nodes = cluster.nodes()
    chosen = dice.sample(nodes, dice.choice([1, 2, len(nodes), len(nodes)]))
    count = 0
    for node in chosen:
        try:
            os.kill(node["pid"], signal.SIGKILL)
            count += 1
        except ProcessLookupError:
            pass
    return count


def test_nodes_killed_at_any_instant_lose_nothing(cluster_factory):
    print(f"ATOLL_SEED={SEED}")
    dice = random.Random(SEED)
    cluster = cluster_factory(text=regions_text(US, nodes=3))
    table = unique("kills")
    cluster.create_table(table, US)
    counters = [Counter(cluster, table, f"w{number}") for number in range(3)]
    killed = 0
    try:
        while killed < KILLS:
            select_pause(dice.random() * 0.3)
            killed += kill(cluster, dice)
            cluster.heal()
            if dice.random() < 0.3:
                # In the middle of coming back.
                select_pause(dice.random() * 0.1)
                killed += kill(cluster, dice)
                cluster.heal()
            for counter in counters:
                counter.check(cluster)
    except BaseException:
        print(f"after {killed} kills:")
        raise
    finally:
        for counter in counters:
            counter.ended.set()
        for counter in counters:
            counter.thread.join()
    for counter in counters:
        counter.check(cluster)
    assert not any(text in cluster.node_logs() for text in ("cannot be read", "corrupt block"))

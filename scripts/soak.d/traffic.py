"""All clients of a cluster, in every region."""
import collections
import contextlib
import threading
import time

import strong_table
from accounts import Banker, Follower
from client import Connection
from clients import Mover, Reader, Rival, Roamer
from followers import Functions, Watcher
from makers import Maker


class Traffic:
    """All clients; they run while the `with` block does."""

    # Kind of client, how many in each region, seconds between two things that it does.
    CLIENTS = (
        (Rival, 2, 0.12), (Roamer, 1, 0.4), (Mover, 1, 0.25), (Reader, 1, 0.6), (Maker, 1, 0.4),
        (Banker, 1, 0.3), (Follower, 1, 1))
    STRONG_CLIENTS = (
        (strong_table.StrongRival, 1, 0.15), (strong_table.StrongMover, 1, 0.4),
        (strong_table.Adder, 1, 0.4))

    def __init__(self, cluster, seed, slowness=1):
        self.port = cluster.gateway_port
        self.global_port = cluster.state["globalPort"]
        self.nodes = cluster.nodes
        self.regions = cluster.regions
        self.seed = seed
        self.ended = threading.Event()
        # What no fault excuses.
        self.violations = []
        self.tally = strong_table.Tally()
        self.clients = [
            kind(self, region, number, pause * slowness)
            for kinds, regions in (
                (self.CLIENTS, self.regions),
                (self.STRONG_CLIENTS, strong_table.regions_of(cluster)))
            for region in regions
            for kind, count, pause in kinds
            for number in range(count)]
        self.functions = Functions(self, cluster.regions)
        self.watcher = Watcher(self, cluster.state["controlPort"])

    def __enter__(self):
        self.functions.start()
        for thread in [*self.clients, self.watcher]:
            thread.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        for thread in [*self.clients, self.watcher]:
            thread.join()
        self.functions.stop()

    @contextlib.contextmanager
    def quiet(self):
        """Nobody asks anything while this block runs."""
        with contextlib.ExitStack() as stack:
            for client in self.clients:
                stack.enter_context(client.turn)
            yield

    def uninformed(self, seconds):
        """Who has not been told of every change of the accounts within some time, in words."""
        ledgers = [client.ledger for client in self.clients if isinstance(client, Follower)]
        ledgers += self.functions.ledgers.values()
        deadline = time.monotonic() + seconds
        with contextlib.ExitStack() as stack, Connection(self.port, timeout=12) as connection:
            for client in self.clients:
                if isinstance(client, Banker):
                    stack.enter_context(client.turn)
            while True:
                missing = {
                    f"{ledger.name} of {ledger.region}": ledger.missing(connection)
                    for ledger in ledgers}
                found = [f"{name}: {', '.join(keys)}" for name, keys in missing.items() if keys]
                if not found or time.monotonic() > deadline:
                    return found
                time.sleep(0.2)

    def outcomes(self, region=None):
        """How often each kind of answer was given, by a region or by all."""
        counts = collections.Counter()
        for client in self.clients:
            if region in (None, client.region):
                counts.update(dict(client.outcomes))
        return counts

    def unserved(self, seconds):
        """Clients that get too little done within some time."""
        goals = {client: client.done + client.PROOF for client in self.clients}
        deadline = time.monotonic() + seconds
        while goals and time.monotonic() < deadline:
            time.sleep(0.05)
            goals = {client: goal for client, goal in goals.items() if client.done < goal}
        return list(goals)

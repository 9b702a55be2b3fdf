"""A strong table in the first three regions, and its clients.

`atoll history check` judges each of its keys as one register over all regions. It knows versions by their
names only: what is in them is judged here, by a number that all regions count up.
"""
import threading

from client import Connection, ServiceError
from clients import Mover, Rival, Roamer
from cluster import is_active, wait_until

STRONG = "soak-strong"


def regions_of(cluster):
    """The regions that have the table; none where there are too few."""
    return cluster.regions[:3] if len(cluster.regions) >= 3 else []


def create(cluster):
    """Makes the table where it can be, and waits until all its regions call it ACTIVE."""
    if not (regions := regions_of(cluster)):
        return
    cluster.create_table(STRONG)
    with Connection(cluster.gateway_port, 30) as connection:
        connection.call("UpdateTable", {
            "TableName": STRONG, "MultiRegionConsistency": "STRONG",
            "ReplicaUpdates": [{"Create": {"RegionName": other}} for other in regions[1:]]},
            regions[0])
        wait_until(
            lambda: all(is_active(connection, STRONG, region) for region in regions), 60,
            f"table {STRONG} ACTIVE in three regions")


class StrongRival(Rival):
    TABLE = STRONG


class StrongMover(Mover):
    """Its items fill the shared logs: if those were not trimmed, the nodes' data would grow."""

    TABLE = STRONG


class Tally:
    """How many additions of all regions have certainly happened, and how many may have."""

    def __init__(self):
        self.certain = self.possible = 0
        self.lock = threading.Lock()


class Adder(Roamer):
    """Counts one number up, in whichever region the global endpoint sends it to."""

    def act(self):
        tally = self.traffic.tally
        with tally.lock:
            least = tally.certain + 1
            tally.possible += 1
        try:
            answer = self.call(
                "UpdateItem", TableName=STRONG, Key={"pk": {"S": "count"}},
                UpdateExpression="SET w = :w ADD n :one", ReturnValues="ALL_NEW",
                ExpressionAttributeValues={":w": self.new_name(), ":one": {"N": "1"}})
        except ServiceError as error:
            # A conflict, like every refusal, has changed nothing. After a 500, or without an
            # answer, the addition stays possible for ever.
            with tally.lock:
                tally.possible -= error.status < 500
            raise
        with tally.lock:
            tally.certain += 1
            most = tally.possible
        count = int(answer["Attributes"]["n"]["N"])
        if not least <= count <= most:
            self.traffic.violations.append(
                f"{self.name} has counted to {count} after {least} to {most} additions")

"""Clients that write, read and compare items, each in a thread of its own.

Every write carries a name in the attribute `w` that no other write has, so that the cluster's
history tells whose version each answer showed; `atoll history check` judges that history. Nothing is sent
twice: a second attempt would be another write of the same name.
"""
import collections
import itertools
import random
import threading
import time

from client import Connection, ServiceError, item_of_size
from figures import median

SHARED = "soak-shared"
STANDING = "soak-standing"

# Few keys that all regions write, so that there are conflicts.
SHARED_KEYS = 12
# Larger items that each region writes for itself: they make the nodes' disks and memory turn over.
OWN_KEYS = 60
OWN_BYTES = 12_000
# Items that are written once and must then be in every answer.
SHELVES = 3
SHELF_ITEMS = 120
SHELF_BYTES = 3_000


def shelf(number):
    """The items of one partition key of the standing table."""
    return [
        item_of_size(SHELF_BYTES, pk=f"shelf-{number}", sk=f"{place:04d}")
        for place in range(SHELF_ITEMS)]


def stand(cluster):
    """Writes the standing items."""
    home = cluster.regions[0]
    with Connection(cluster.gateway_port, 30) as connection:
        items = itertools.chain.from_iterable(shelf(number) for number in range(SHELVES))
        for batch in iter(lambda: list(itertools.islice(items, 25)), []):
            requests = {STANDING: [{"PutRequest": {"Item": item}} for item in batch]}
            while requests:
                requests = connection.call(
                    "BatchWriteItem", {"RequestItems": requests}, home)["UnprocessedItems"]


def latency(cluster, count=15):
    """Seconds that a write and a strong read of it take together: the median over all regions."""
    spans = []
    with Connection(cluster.gateway_port, timeout=12) as connection:
        for region in cluster.regions:
            key = {"pk": {"S": f"{region}-timed"}}
            for _ in range(count):
                item = key | {"w": {"S": f"timed.{time.monotonic_ns()}"}}
                start = time.monotonic()
                connection.call("PutItem", {"TableName": SHARED, "Item": item}, region)
                connection.call(
                    "GetItem", {"TableName": SHARED, "Key": key, "ConsistentRead": True}, region)
                spans.append(time.monotonic() - start)
    return median(spans)


class Client(threading.Thread):
    """Does one thing after another in one region, with pauses; `turn` is held meanwhile."""

    # So many things done prove that it is served.
    PROOF = 3

    def __init__(self, traffic, region, number, pause):
        super().__init__(daemon=True)
        self.traffic = traffic
        self.region = region
        self.name = f"{region}.{type(self).__name__.lower()}{number}"
        self.pause = pause
        self.chance = random.Random(f"{traffic.seed} {self.name}")
        self.connection = Connection(traffic.port, timeout=12)
        self.turn = threading.Lock()
        self.writes = itertools.count()
        # How often it got each kind of answer.
        self.outcomes = collections.Counter()
        self.latest = "nothing yet"

    @property
    def done(self):
        return self.outcomes["acknowledged"]

    @property
    def state(self):
        """How it goes, for people."""
        return f"its latest response is {self.latest}"

    def run(self):
        while not self.traffic.ended.wait(self.chance.uniform(0, 2 * self.pause)):
            with self.turn:
                try:
                    self.act()
                    outcome = "acknowledged"
                except ServiceError as error:
                    outcome = error.name
                except OSError as error:
                    outcome = type(error).__name__
                self.outcomes[outcome] += 1
                self.latest = outcome
        self.connection.close()

    def call(self, operation, **body):
        return self.connection.call(operation, body, self.region)

    def new_name(self):
        return {"S": f"{self.name}.{next(self.writes)}"}


class Rival(Client):
    """Every kind of operation on keys that all regions write."""

    TABLE = SHARED
    KINDS = {
        "put": 20, "update": 20, "delete": 5, "create": 5, "replace": 15, "batch": 5, "strong": 20,
        "eventual": 10}

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.seen = {}

    def act(self):
        kind, = self.chance.choices(list(self.KINDS), self.KINDS.values())
        getattr(self, kind)(f"shared-{self.chance.randrange(SHARED_KEYS)}")

    def item(self, key):
        return {"pk": {"S": key}, "w": self.new_name()}

    def put(self, key):
        self.call("PutItem", TableName=self.TABLE, Item=self.item(key), ReturnValues="ALL_OLD")

    def create(self, key):
        self.call(
            "PutItem", TableName=self.TABLE, Item=self.item(key),
            ConditionExpression="attribute_not_exists(pk)")

    def replace(self, key):
        """A condition on the version that this client saw last: some hold, some fail."""
        self.call(
            "PutItem", TableName=self.TABLE, Item=self.item(key), ConditionExpression="w = :seen",
            ExpressionAttributeValues={":seen": self.seen.get(key, {"S": "none"})})

    def update(self, key):
        self.call(
            "UpdateItem", TableName=self.TABLE, Key={"pk": {"S": key}},
            UpdateExpression="SET w = :w", ExpressionAttributeValues={":w": self.new_name()})

    def delete(self, key):
        self.call("DeleteItem", TableName=self.TABLE, Key={"pk": {"S": key}})

    def batch(self, _):
        keys = self.chance.sample(range(SHARED_KEYS), 4)
        puts = [{"PutRequest": {"Item": self.item(f"shared-{key}")}} for key in keys]
        self.call("BatchWriteItem", RequestItems={self.TABLE: puts})

    def eventual(self, key, is_consistent=False):
        answer = self.call(
            "GetItem", TableName=self.TABLE, Key={"pk": {"S": key}}, ConsistentRead=is_consistent)
        self.seen[key] = answer.get("Item", {}).get("w", {"S": "none"})

    def strong(self, key):
        self.eventual(key, is_consistent=True)


class Roamer(Rival):
    """Asks through the global endpoint's proxy, which takes it elsewhere when its region is ill."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.connection = Connection(self.traffic.global_port, timeout=12)

    def call(self, operation, **body):
        # Only a new connection meets an empty answer of the name server.
        if self.chance.random() < 0.2:
            self.connection.close()
        return super().call(operation, **body)


class Mover(Client):
    """Replaces larger items that no other region writes."""

    TABLE = SHARED

    def act(self):
        key = f"{self.region}-{self.chance.randrange(OWN_KEYS)}"
        if self.chance.random() < 0.1:
            self.call("DeleteItem", TableName=self.TABLE, Key={"pk": {"S": key}})
        else:
            item = item_of_size(OWN_BYTES, pk=key) | {"w": self.new_name()}
            self.call("PutItem", TableName=self.TABLE, Item=item)


class Reader(Client):
    """Reads what was written once, page by page: whatever breaks, all of it must be there."""

    WANTED = [[item["sk"]["S"] for item in shelf(number)] for number in range(SHELVES)]

    def act(self):
        is_consistent = self.chance.random() < 0.3
        if self.chance.random() < 0.2:
            found = self.pages("Scan", is_consistent)
            found = [
                [sk for pk, sk in found if pk == f"shelf-{number}"] for number in range(SHELVES)]
            wanted, what = self.WANTED, "a Scan"
        else:
            number = self.chance.randrange(SHELVES)
            found = [sk for _, sk in self.pages(
                "Query", is_consistent, KeyConditionExpression="pk = :pk",
                ExpressionAttributeValues={":pk": {"S": f"shelf-{number}"}})]
            wanted, what = self.WANTED[number], f"a Query of shelf-{number}"
        if found != wanted:
            kind = "strong" if is_consistent else "eventual"
            count = len(found) if what != "a Scan" else sum(map(len, found))
            self.traffic.violations.append(
                f"{what} in {self.region} ({kind}) gave {count} items, which differ from the stored ones")

    def pages(self, operation, is_consistent, **body):
        """The keys of all pages in the order of the answers."""
        found = []
        body |= {"TableName": STANDING, "ConsistentRead": is_consistent}
        if self.chance.random() < 0.5:
            body["Limit"] = self.chance.randrange(20, SHELF_ITEMS)
        while True:
            page = self.call(operation, **body)
            found += [(item["pk"]["S"], item["sk"]["S"]) for item in page["Items"]]
            if "LastEvaluatedKey" not in page:
                return found
            body["ExclusiveStartKey"] = page["LastEvaluatedKey"]

"""Money that moves by transactions, and all that follows it: an index, streams and triggers.

Each region has accounts of its own in one global table. Each transfer counts up the versions of both
accounts, so that whoever follows the changes sees whether one was left out.
"""
import collections
import threading

from client import Connection, ServiceError
from clients import Client

ACCOUNTS = "soak-accounts"
INDEX = "by-owner"
ACCOUNTS_EACH = 6
WEALTH = 100


def account(region, number):
    return f"{region}/{number}"


def open_accounts(cluster):
    """Writes the accounts of every region there."""
    for region in cluster.regions:
        with Connection(cluster.region_port(region), 30) as connection:
            for number in range(ACCOUNTS_EACH):
                item = {
                    "pk": {"S": account(region, number)}, "owner": {"S": region},
                    "balance": {"N": str(WEALTH)}, "version": {"N": "0"}}
                connection.call("PutItem", {"TableName": ACCOUNTS, "Item": item}, region)


def definition():
    """A request for CreateTable, with an index and a stream."""
    return {
        "TableName": ACCOUNTS, "BillingMode": "PAY_PER_REQUEST",
        "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
        "AttributeDefinitions": [
            {"AttributeName": name, "AttributeType": "S"} for name in ("pk", "owner")],
        "GlobalSecondaryIndexes": [{
            "IndexName": INDEX, "KeySchema": [{"AttributeName": "owner", "KeyType": "HASH"}],
            "Projection": {"ProjectionType": "ALL"}}],
        "StreamSpecification": {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}}


class Banker(Client):
    """Moves money between accounts of its region; there is never more or less of it."""

    def act(self):
        kind = self.chance.choices([self.transfer, self.audit, self.query], [6, 2, 2])[0]
        kind()

    def transfer(self):
        source, target = self.chance.sample(range(ACCOUNTS_EACH), 2)
        amount = str(self.chance.randrange(1, 20))
        self.call("TransactWriteItems", TransactItems=[
            self.change(source, "balance - :amount", amount, "balance >= :amount"),
            self.change(target, "balance + :amount", amount, "attribute_exists(pk)")])

    def change(self, number, balance, amount, condition):
        return {"Update": {
            "TableName": ACCOUNTS, "Key": {"pk": {"S": account(self.region, number)}},
            "UpdateExpression": f"SET balance = {balance}, version = version + :one, w = :w",
            "ConditionExpression": condition,
            "ExpressionAttributeValues": {
                ":amount": {"N": amount}, ":one": {"N": "1"}, ":w": self.new_name()}}}

    def audit(self):
        """All accounts at one moment."""
        keys = [{"pk": {"S": account(self.region, number)}} for number in range(ACCOUNTS_EACH)]
        answer = self.call("TransactGetItems", TransactItems=[
            {"Get": {"TableName": ACCOUNTS, "Key": key}} for key in keys])
        found = [int(one["Item"]["balance"]["N"]) for one in answer["Responses"]]
        if sum(found) != WEALTH * ACCOUNTS_EACH:
            self.traffic.violations.append(f"{self.region} has {found} in its accounts at one moment")

    def query(self):
        """An index may be late, but no account ever leaves it."""
        answer = self.call(
            "Query", TableName=ACCOUNTS, IndexName=INDEX, KeyConditionExpression="#o = :o",
            ExpressionAttributeNames={"#o": "owner"},
            ExpressionAttributeValues={":o": {"S": self.region}})
        if answer["Count"] != ACCOUNTS_EACH:
            self.traffic.violations.append(
                f"{INDEX} in {self.region} has {answer['Count']} of {ACCOUNTS_EACH} accounts")


class Ledger:
    """What someone who follows a region's changes has seen of its accounts.

    With `may_repeat` changes may come again; none may ever be left out.
    """

    def __init__(self, traffic, region, name, may_repeat=False):
        self.traffic = traffic
        self.region = region
        self.name = name
        self.may_repeat = may_repeat
        self.versions = {}
        self.lock = threading.Lock()

    def read(self, record):
        key = record["dynamodb"]["Keys"]["pk"]["S"]
        if not key.startswith(f"{self.region}/"):
            return
        version = int(record["dynamodb"]["NewImage"]["version"]["N"])
        with self.lock:
            latest = self.versions.get(key, -1)
            if version > latest + 1 or version <= latest and not self.may_repeat:
                self.traffic.violations.append(
                    f"{self.name} of {self.region} has version {version} of {key} after {latest}")
            self.versions[key] = max(latest, version)

    def missing(self, connection):
        """Accounts whose newest version has not been seen."""
        keys = [account(self.region, number) for number in range(ACCOUNTS_EACH)]
        return [key for key in keys if self.versions.get(key) != newest(connection, key)]


def newest(connection, key):
    region = key.partition("/")[0]
    answer = connection.call("GetItem", {
        "TableName": ACCOUNTS, "Key": {"pk": {"S": key}}, "ConsistentRead": True}, region)
    return int(answer["Item"]["version"]["N"])


class Follower(Client):
    """Reads its region's stream, each shard after its parent."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.ledger = Ledger(self.traffic, self.region, "the stream")
        # By shard: the next iterator, and the last record that was read.
        self.iterators, self.latest_records = {}, {}
        self.finished = set()

    def act(self):
        table = self.call("DescribeTable", TableName=ACCOUNTS)["Table"]
        stream = table["LatestStreamArn"]
        for shard in self.shards(stream):
            id, parent = shard["ShardId"], shard.get("ParentShardId")
            if id not in self.finished and (parent in self.finished or parent not in self.iterators):
                self.follow(stream, id)

    def shards(self, stream):
        """All shards; those that a page tells later come after their parents."""
        found, more = [], {}
        while True:
            page = self.call("DescribeStream", StreamArn=stream, **more)["StreamDescription"]
            found += page["Shards"]
            if "LastEvaluatedShardId" not in page:
                return found
            more = {"ExclusiveStartShardId": page["LastEvaluatedShardId"]}

    def follow(self, stream, shard):
        """Reads what there is now."""
        iterator = self.iterators.get(shard) or self.iterator(stream, shard)
        # An answer that is lost leaves the last record to go on behind.
        self.iterators[shard] = None
        while True:
            page = self.call("GetRecords", ShardIterator=iterator)
            for record in page["Records"]:
                self.ledger.read(record)
                self.latest_records[shard] = record["dynamodb"]["SequenceNumber"]
            iterator = page.get("NextShardIterator")
            if not iterator:
                self.finished.add(shard)
            if not iterator or not page["Records"]:
                self.iterators[shard] = iterator
                return

    def iterator(self, stream, shard):
        latest = self.latest_records.get(shard)
        place = (
            {"ShardIteratorType": "AFTER_SEQUENCE_NUMBER", "SequenceNumber": latest}
            if latest else {"ShardIteratorType": "TRIM_HORIZON"})
        return self.call(
            "GetShardIterator", StreamArn=stream, ShardId=shard, **place)["ShardIterator"]

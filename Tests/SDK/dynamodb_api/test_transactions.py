"""Transactions on a real cluster: money that moves while nodes die, and regions that see a half."""
import random
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from boto3.dynamodb.types import TypeDeserializer
from botocore.exceptions import ClientError

from conftest import unique, wait_until
from workload import Load

US, EU = "us-east-1", "eu-west-1"
ACCOUNTS = [f"account-{number}" for number in range(12)]


def deposit(table, account, amount):
    action = {
        "TableName": table, "Key": {"pk": {"S": account}},
        "UpdateExpression": "ADD balance :amount",
        "ExpressionAttributeValues": {":amount": {"N": str(amount)}},
    }
    if amount < 0:
        action["ConditionExpression"] = "balance >= :need"
        action["ExpressionAttributeValues"][":need"] = {"N": str(-amount)}
    return {"Update": action}


def put(table, key, value):
    return {"Put": {"TableName": table, "Item": {"pk": {"S": key}, "v": {"S": value}}}}


class Tellers(Load):
    """Transfers between accounts, by clients that repeat what fails, and audits of all accounts."""

    def __init__(self, cluster, table, tellers=6):
        super().__init__()
        self.cluster = cluster
        self.table = table
        self.transfers = 0
        self.conflicts = 0
        self.audits = []
        self.failures = []
        self.threads = [
            threading.Thread(target=self.run, args=(number,)) for number in range(tellers)]
        self.threads.append(threading.Thread(target=self.look))

    def run(self, number):
        choice = random.Random(number)
        client = self.cluster.client(US, retries=20)
        # Where every account is always about to change nobody can read them all at once.
        while not self.ended.wait(choice.random() / 50):
            source, target = choice.sample(ACCOUNTS, 2)
            amount = choice.randint(1, 30)
            try:
                client.transact_write_items(TransactItems=[
                    deposit(self.table, source, -amount), deposit(self.table, target, amount)])
                self.transfers += 1
            except client.exceptions.TransactionCanceledException as error:
                codes = {reason["Code"] for reason in error.response["CancellationReasons"]}
                assert codes <= {"None", "ConditionalCheckFailed", "TransactionConflict"}, codes
                self.conflicts += "TransactionConflict" in codes
            except ClientError as error:
                self.failures.append(error)

    def look(self):
        client = self.cluster.client(US, retries=20)
        while not self.ended.is_set():
            try:
                self.audits.append(total(client, self.table))
            except client.exceptions.TransactionCanceledException:
                pass
            except ClientError as error:
                self.failures.append(error)


def total(client, table):
    answer = client.transact_get_items(TransactItems=[
        {"Get": {"TableName": table, "Key": {"pk": {"S": account}}}} for account in ACCOUNTS])
    return sum(int(slot["Item"]["balance"]["N"]) for slot in answer["Responses"])


def test_money_moves_while_nodes_die(healthy):
    table = unique("accounts")
    client = healthy.create_table(table, US)
    client.transact_write_items(
        TransactItems=[deposit(table, account, 100) for account in ACCOUNTS])
    with Tellers(healthy, table) as tellers:
        wait_until(lambda: tellers.transfers > 20, 20, "transfers")
        for node in ("us-east-1-a", "us-east-1-b"):
            before = tellers.transfers
            fault = healthy.fault("kill", node)
            wait_until(lambda: tellers.transfers > before + 50, 30, "transfers without a node")
            healthy.heal(fault)
            wait_until(lambda: tellers.transfers > before + 100, 30, "transfers")
            # What a dead coordinator had marked can be read after two seconds.
            audits = len(tellers.audits)
            wait_until(lambda: len(tellers.audits) > audits + 5, 30, "audits")
    assert not tellers.failures, tellers.failures[:3]
    assert set(tellers.audits) == {100 * len(ACCOUNTS)}

    def balance():
        """Marks of a coordinator that died are looked into after two seconds."""
        try:
            return total(client, table)
        except client.exceptions.TransactionCanceledException:
            return None

    assert wait_until(balance, 20, "accounts at rest") == 100 * len(ACCOUNTS)


def apart(cluster, table, region):
    """Names of two items whose partitions are led by different nodes of a region."""
    leaders = cluster.leaders(table, region)
    return leaders if len(set(leaders.values())) > 1 else None


def test_another_region_sees_half_a_transaction(healthy):
    """One way to Europe is slow: what lies in partitions that are led there comes later."""
    table = unique("orders")
    healthy.create_table(table, US, regions=[EU])
    wait_until(lambda: apart(healthy, table, US), 20, "leaders on several nodes")
    client = healthy.client(US)
    for region in (EU,):
        for node in healthy.nodes(region):
            healthy.fault("slow", "us-east-1-a", node["name"], "--latency", "1500ms", "--one-way")
    halves = 0
    for number in range(12):
        names = [f"order-{number}", f"payment-{number}", f"parcel-{number}"]
        client.transact_write_items(TransactItems=[put(table, name, "new") for name in names])

        def seen():
            return [healthy.get(table, EU, name) is not None for name in names]

        def whole():
            nonlocal halves
            found = seen()
            halves += any(found) and not all(found)
            return all(found)

        wait_until(whole, 20, "the transaction being whole in Europe")
        if halves:
            break
    assert halves, "no transaction had items in different partitions"

    def told():
        report = healthy.json("transactions")
        entry = next(entry for entry in report["tables"] if entry["table"] == table)
        assert entry["committed"] == number + 1 and entry["cancelled"] == 0
        way = next(way for way in report["ways"] if (way["source"], way["destination"]) == (US, EU))
        return way["maxUs"] > 500_000 and way["reads"] > 0 and way["apart"] == 0

    # What was last to arrive may just have done so.
    wait_until(told, 10, "the halves being told of")
    shown = healthy.atoll("transactions").stdout
    assert table in shown and "still partial" in shown


def test_regions_that_write_at_once_keep_half_of_each(healthy):
    table = unique("halves")
    healthy.create_table(table, US, regions=[EU])
    cut = healthy.fault("partition", US, EU)
    healthy.client(US).transact_write_items(
        TransactItems=[put(table, "shared", "us"), put(table, "ours", "us")])
    healthy.client(EU).transact_write_items(
        TransactItems=[put(table, "shared", "eu"), put(table, "theirs", "eu")])
    healthy.heal(cut)
    healthy.converged(table)
    lost = healthy.conflicts(table)
    assert len(lost) == 1
    transaction = lost[0]["loser"]["transaction"]
    assert (transaction["writes"], transaction["lost"]) == (2, 1)
    assert "1 of 2 writes of a transaction" in healthy.atoll("conflicts").stdout


def test_a_single_write_meets_a_transaction(healthy):
    """Leaders that do not hear each other's answers leave marks behind for a while."""
    table = unique("marks")
    client = healthy.create_table(table, US)
    keys = [f"key-{number}" for number in range(40)]
    single = healthy.client(US, retries=0)
    refusals, ended = [], threading.Event()

    def transact():
        while not ended.is_set():
            try:
                client.transact_write_items(
                    TransactItems=[put(table, name, "transaction") for name in keys])
            except client.exceptions.TransactionCanceledException:
                pass

    thread = threading.Thread(target=transact)
    thread.start()
    try:
        deadline = time.monotonic() + 20
        while not refusals and time.monotonic() < deadline:
            try:
                single.put_item(TableName=table, Item={"pk": {"S": random.choice(keys)}})
            except ClientError as error:
                refusals.append(error.response["Error"])
    finally:
        ended.set()
        thread.join()
    assert refusals == [{
        "Code": "TransactionConflictException", "Message": "Transaction is ongoing for the item"}]
    points = wait_until(lambda: healthy.client(US, service="cloudwatch").get_metric_statistics(
        Namespace="AWS/DynamoDB", MetricName="TransactionConflict", Statistics=["Sum"], Period=3600,
        Dimensions=[{"Name": "TableName", "Value": table}], StartTime=time.time() - 600,
        EndTime=time.time() + 120)["Datapoints"])
    assert points[0]["Sum"] >= 1


def test_a_token_belongs_to_one_request(healthy):
    """Two requests at the same moment with one token and other items: one of them happens."""
    table = unique("tokens")
    client = healthy.create_table(table, US)

    def write(token, key, together):
        together.wait()
        try:
            client.transact_write_items(
                ClientRequestToken=token, TransactItems=[put(table, key, token)])
            return True
        except client.exceptions.IdempotentParameterMismatchException:
            return False

    with ThreadPoolExecutor(2) as pool:
        for number in range(30):
            together = threading.Barrier(2)
            requests = [
                pool.submit(write, f"token-{number}", f"{number}-{side}", together)
                for side in "ab"]
            assert sorted(request.result() for request in requests) == [False, True]
    assert client.scan(TableName=table, ConsistentRead=True)["Count"] == 30


# Other libraries


def test_pynamodb(three_regions):
    from pynamodb.attributes import NumberAttribute, UnicodeAttribute
    from pynamodb.connection import Connection
    from pynamodb.exceptions import TransactWriteError
    from pynamodb.models import Model
    from pynamodb.transactions import TransactGet, TransactWrite

    class Account(Model):
        class Meta:
            table_name = unique("pynamo-accounts")
            region = US
            host = three_regions.endpoint
            aws_access_key_id = "local"
            aws_secret_access_key = "local"
            billing_mode = "PAY_PER_REQUEST"

        pk = UnicodeAttribute(hash_key=True)
        balance = NumberAttribute()

    Account.create_table(wait=True)
    connection = Connection(region=US, host=three_regions.endpoint)
    connection.session.set_credentials("local", "local")
    with TransactWrite(connection=connection) as transaction:
        transaction.save(Account("a", balance=10))
        transaction.save(Account("b", balance=0))

    def move(amount):
        with TransactWrite(connection=connection, client_request_token=unique("t")) as transaction:
            transaction.update(
                Account("a"), [Account.balance.add(-amount)], condition=Account.balance >= amount)
            transaction.update(Account("b"), [Account.balance.add(amount)])

    move(7)
    with pytest.raises(TransactWriteError) as caught:
        move(7)
    assert [reason and reason.code for reason in caught.value.cancellation_reasons] == [
        "ConditionalCheckFailed", None]
    with TransactGet(connection=connection) as transaction:
        accounts = [transaction.get(Account, name) for name in "ab"]
    assert [account.get().balance for account in accounts] == [3, 7]


def test_dyntastic(three_regions, monkeypatch):
    # It changes how boto3 reads binaries for the whole process: that is put back afterwards.
    monkeypatch.setattr(TypeDeserializer, "_deserialize_b", TypeDeserializer._deserialize_b)
    from dyntastic import A, Dyntastic, transaction

    for name, value in three_regions.client_environment().items():
        if name.startswith("AWS_"):
            monkeypatch.setenv(name, value)

    class Account(Dyntastic):
        __table_name__ = unique("dyntastic-accounts")
        __table_region__ = US
        __table_host__ = three_regions.endpoint
        __hash_key__ = "pk"

        pk: str
        balance: int

    def accounts():
        return [Account.get(name, consistent_read=True) for name in "ab"]

    Account.create_table()
    with transaction():
        Account(pk="a", balance=10).save()
        Account(pk="b", balance=0).save()
    first, second = accounts()
    with transaction():
        first.update(A.balance.set(A.balance - 4), condition=A.balance >= 4)
        second.update(A.balance.set(A.balance + 4))
    assert [account.balance for account in accounts()] == [6, 4]
    first, second = accounts()
    with pytest.raises(ClientError):
        with transaction():
            first.update(A.balance.set(A.balance - 40), condition=A.balance >= 40)
            second.update(A.balance.set(A.balance + 40))
    assert [account.balance for account in accounts()] == [6, 4]

"""The audit trail: CloudTrail's records, `atoll audit`, and the policy that is suggested from it."""
import contextlib
import json
import re
import uuid

import pytest
from botocore.exceptions import ClientError

import rawhttp
from closed import ACCOUNT, STREAMED, US, ClosedCluster, allow, arn, definition, iterators
from conftest import error_of, typed, unique, wait_until

# Values that no record may have; an id or a time will not have the number by chance.
SECRET, NUMBER = "swordfish", 918273645546372819


@pytest.fixture(scope="module")
def cluster():
    with contextlib.closing(ClosedCluster("{policies: enforced, audit: all}")) as cluster:
        yield cluster


@pytest.fixture(scope="module")
def table(cluster):
    return cluster.new_table(**STREAMED)


def path(cluster):
    return cluster.cluster_directory / "audit.jsonl"


def records(cluster, *options):
    return [json.loads(line) for line in cluster.atoll("audit", "--json", *options).stdout.splitlines()]


def record_of(cluster, call, **arguments):
    """The one record that has the id which the client saw; it is there when the answer is."""
    try:
        answer = call(**arguments)
    except ClientError as error:
        answer = error.response
    wanted = answer["ResponseMetadata"]["RequestId"]
    (line,) = [line for line in path(cluster).read_text().splitlines() if wanted in line]
    record = json.loads(line)
    assert record["requestID"] == wanted
    return record


def test_a_call_on_an_item_is_a_data_event(cluster, table):
    user = cluster.user(allow("*"))
    record = record_of(cluster, user.db.put_item, TableName=table, Item=typed({"pk": "a", "v": SECRET}))
    assert re.fullmatch(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ", record.pop("eventTime"))
    assert uuid.UUID(record.pop("eventID")).version == 4 and record.pop("requestID")
    assert record.pop("userAgent").startswith("Boto3/") and record["userIdentity"].pop("principalId")
    assert record == {
        "eventVersion": "1.09", "eventSource": "dynamodb.amazonaws.com", "eventName": "PutItem",
        "userIdentity": {
            "type": "IAMUser", "arn": user.arn, "accountId": ACCOUNT, "accessKeyId": user.id,
            "userName": user.name},
        "awsRegion": US, "sourceIPAddress": "127.0.0.1",
        "requestParameters": {"tableName": table, "key": {"pk": "a"}, "item": ["pk", "v"]},
        "responseElements": None, "readOnly": False, "eventType": "AwsApiCall",
        "additionalEventData": {"needs": [{"action": "dynamodb:PutItem", "resource": arn(table)}]},
        "resources": [{"accountId": ACCOUNT, "type": "AWS::DynamoDB::Table", "ARN": arn(table)}],
        "apiVersion": "2012-08-10", "managementEvent": False, "recipientAccountId": ACCOUNT,
        "eventCategory": "Data"}
    assert record_of(cluster, user.db.scan, TableName=table)["readOnly"] is True


def test_a_call_on_a_table_is_a_management_event(cluster):
    name, session = unique("made"), cluster.session(cluster.role(allow("*")))
    record = record_of(cluster, session.db.create_table, **definition(name))
    assert (record["eventCategory"], record["managementEvent"]) == ("Management", True)
    assert record["requestParameters"]["keySchema"] == [{"attributeName": "pk", "keyType": "HASH"}]
    assert record["responseElements"]["tableDescription"]["tableArn"] == arn(name)
    identity = record["userIdentity"]
    assert (identity["type"], identity["arn"]) == ("AssumedRole", session.arn)
    assert identity["sessionContext"]["sessionIssuer"]["userName"] == session.name
    text = path(cluster).read_text()
    assert session.secret not in text and session.token not in text
    assert path(cluster).stat().st_mode & 0o777 == 0o600


def test_what_other_processes_answer_is_recorded_too(cluster, table):
    root = cluster.root
    record = record_of(cluster, root.db.create_backup, TableName=table, BackupName="kept")
    assert record["responseElements"]["backupDetails"]["backupName"] == "kept"
    for service, method, source, name in (
        ("cloudwatch", "list_metrics", "monitoring", "ListMetrics"),
        ("lambda", "list_event_source_mappings", "lambda", "ListEventSourceMappings"),
    ):
        record = record_of(cluster, getattr(root.client(service=service), method))
        assert (record["eventSource"], record["eventName"]) == (f"{source}.amazonaws.com", name)
        assert record["userIdentity"]["type"] == "Root" and record["readOnly"]
    record = record_of(cluster, cluster.user().client(service="fis").list_experiments)
    assert (record["eventName"], record["errorCode"]) == ("ListExperiments", "AccessDenied")
    assert record["additionalEventData"]["needs"] == [{"action": "fis:ListExperiments", "resource": "*"}]
    cluster.atoll("sql", f'SELECT * FROM "{table}"')
    last = records(cluster, "--operation", "ExecuteStatement")[-1]
    assert last["userIdentity"] == {"type": "AWSService", "invokedBy": "atoll"}


def test_refusals_and_failures_are_recorded(cluster, table):
    user = cluster.user()
    record = record_of(cluster, user.db.delete_table, TableName=table)
    assert (record["errorCode"], record["responseElements"]) == ("AccessDenied", None)
    assert record["errorMessage"] == error_of(user.db.delete_table, TableName=table)[1]
    # Whoever only names a key is not taken for its holder.
    record = record_of(cluster, user.but(SecretAccessKey="guessed").db.list_tables)
    assert record["errorCode"] == "InvalidSignatureException"
    assert record["userIdentity"] == {"type": "Unknown", "accessKeyId": user.id}
    record = record_of(cluster, cluster.root.db.scan, TableName="absent")
    assert record["errorCode"] == "ResourceNotFoundException"


def test_no_value_of_an_item_is_in_the_trail(cluster, table):
    db, key = cluster.root.db, typed({"pk": "private"})
    item = {**key, **typed({"s": SECRET, "n": NUMBER}), "m": {"M": typed({SECRET: SECRET})}}
    one, values = {"TableName": table, "Key": key}, {"ExpressionAttributeValues": typed({":s": SECRET})}
    legacy = {"s": {"ComparisonOperator": "EQ", "AttributeValueList": [{"S": SECRET}]}}
    update = f"UPDATE \"{table}\" SET s = ? SET n = {NUMBER} WHERE pk = 'private' AND s = '{SECRET}'"
    statement = {"Statement": update, "Parameters": [{"S": SECRET}]}
    db.put_item(TableName=table, Item=item)
    db.put_item(TableName=table, Item=item, Expected=legacy, ReturnValues="ALL_OLD")
    db.get_item(**one)
    db.update_item(**one, **values, UpdateExpression="SET s = :s", ReturnValues="ALL_NEW")
    db.update_item(**one, AttributeUpdates={"s": {"Value": {"S": SECRET}}})
    db.scan(TableName=table, FilterExpression="s = :s", **values)
    db.scan(TableName=table, ScanFilter=legacy)
    db.batch_write_item(RequestItems={table: [{"PutRequest": {"Item": item}}]})
    db.transact_write_items(TransactItems=[
        {"Put": {"TableName": table, "Item": item, "ConditionExpression": "s = :s", **values}}])
    db.execute_statement(**statement)
    db.batch_execute_statement(Statements=[statement])
    db.execute_transaction(TransactStatements=[statement])
    db.execute_statement(Statement=(
        f"INSERT INTO \"{table}\" VALUE {{'pk': 'other', -- it's\n 's': 'it''s {SECRET}', 'n': -{NUMBER}}}"))
    failing = {**one, "ConditionExpression": "s <> :s", **values,
               "ReturnValuesOnConditionCheckFailure": "ALL_OLD"}
    assert record_of(cluster, db.delete_item, **failing)["errorCode"] == "ConditionalCheckFailedException"
    record = record_of(cluster, db.transact_write_items, TransactItems=[{"Delete": failing}])
    assert record["errorCode"] == "TransactionCanceledException"
    (member,) = record["requestParameters"]["requestItems"]
    assert (member["operation"], member["key"]) == ("Delete", {"pk": "private"})
    error_of(cluster.user().db.put_item, TableName=table, Item=item)
    rawhttp.ask(cluster.state["gatewayPort"], "PutItem", {"TableName": table, "Item": item})
    for iterator in iterators(cluster.root.streams, cluster.stream(table)):
        cluster.root.streams.get_records(ShardIterator=iterator)
    lines = path(cluster).read_text().splitlines()
    assert [line for line in lines if SECRET in line or str(NUMBER) in line] == []
    assert any("SET s = ? SET n = ***(Redacted) WHERE" in line for line in lines)


def test_nor_does_the_text_of_an_error_bring_a_value_there(cluster, table):
    db, value = cluster.root.db, "halibut"
    found = [
        record_of(cluster, db.put_item, TableName=table, Item={"pk": {"S": "a"}, "v": wrong})
        for wrong in ({"SS": [value, value]}, {"N": value})]
    found.append(record_of(
        cluster, db.scan, TableName=table, FilterExpression="v BETWEEN :b AND :a",
        ExpressionAttributeValues=typed({":a": "a", ":b": value})))
    found.append(record_of(
        cluster, db.execute_statement, Statement=f"SELECT * FROM \"{table}\" WHERE v = 1 '{value}'"))
    assert {record["errorCode"] for record in found} == {"ValidationException"}
    assert [record["errorMessage"] for record in found if value in json.dumps(record)] == []


def test_the_command_chooses_records(cluster, table):
    user = cluster.user(allow("GetItem ListTables"))
    user.db.list_tables()
    user.db.get_item(TableName=table, Key=typed({"pk": "a"}))
    error_of(user.db.scan, TableName=table)

    def names(*options, who=user.name):
        return [record["eventName"] for record in records(cluster, "--as", who, *options)]

    assert names() == names("--since", "1h") == names(who=user.id) == ["ListTables", "GetItem", "Scan"]
    assert names("--table", table) == names("--limit", 2) == ["GetItem", "Scan"]
    assert names("--errors") == names("--operation", "Scan") == ["Scan"]
    told = cluster.atoll("audit", "--as", user.name).stdout
    assert re.search(rf"{user.name} +{US} +GetItem +{table} +ok\n.* Scan +{table} +AccessDenied\n", told)
    assert cluster.atoll("audit", "--as", "nobody").stdout == "no matching calls in the audit trail\n"


def test_a_client_cannot_forge_records_or_reach_the_terminal(cluster):
    stranger = "\x1b[2J\"}"
    answer = rawhttp.ask(cluster.state["gatewayPort"], "", {}, target="DynamoDB_20120810.\"}\\n{\"a")
    assert answer.status == 400
    error_of(cluster.root.db.execute_statement, Statement=f"SELECT * FROM \"{stranger}\n")
    error_of(cluster.root.db.describe_table, TableName=f"{stranger}\n")
    assert all(json.loads(line)["eventID"] for line in path(cluster).read_text().splitlines())
    done = cluster.atoll("audit", "--errors")
    assert "\x1b" not in done.stdout and "invalid records" not in done.stderr


def test_what_was_answered_is_in_the_trail_when_the_gateway_is_killed(cluster, table):
    user = cluster.user(allow("PutItem"))

    def put(client):
        return client.put_item(TableName=table, Item=typed({"pk": "a"}))["ResponseMetadata"]["RequestId"]

    answered = [put(user.db) for _ in range(20)]
    cluster.replace_gateway()
    answered.append(put(user.client(retries=8)))
    found = [record for record in records(cluster, "--as", user.name) if "errorCode" not in record]
    assert [record["requestID"] for record in found] == answered


def test_control_leaves_out_the_calls_on_items_and_needs_no_signatures():
    with contextlib.closing(ClosedCluster("{audit: control}")) as cluster:
        table, anybody = cluster.new_table(), cluster.root.but(AccessKeyId="local")
        anybody.db.put_item(TableName=table, Item=typed({"pk": "a"}))
        anybody.db.execute_statement(Statement=f'SELECT * FROM "{table}"')
        anybody.db.delete_table(TableName=table)
        assert "does not record item-level calls" in cluster.atoll("policy", "suggest").stderr
        # The trail can be read while the cluster is down.
        cluster.stop()
        (record,) = records(cluster, "--as", "local")
        assert (record["eventName"], record["userIdentity"]["type"]) == ("DeleteTable", "Unknown")


def test_the_suggested_policy_allows_the_same_run_and_no_more(cluster, table):
    name, user = unique("run"), cluster.user(allow("*"))
    db, key = user.db, typed({"pk": "a"})
    index = {
        "IndexName": "again", "KeySchema": definition(name)["KeySchema"],
        "Projection": {"ProjectionType": "ALL"}}

    def run():
        db.create_table(
            **definition(name), **STREAMED, GlobalSecondaryIndexes=[index],
            Tags=[{"Key": "team", "Value": "red"}])
        wait_until(lambda: db.describe_table(TableName=name)["Table"]["TableStatus"] == "ACTIVE")
        stream = cluster.stream(name)
        db.transact_write_items(TransactItems=[{"Put": {"TableName": name, "Item": key}}])
        db.execute_statement(Statement=f"SELECT * FROM \"{name}\" WHERE pk = 'a'")
        db.scan(TableName=name, IndexName="again")
        db.get_item(TableName=table, Key=key)
        for iterator in iterators(user.streams, stream):
            user.streams.get_records(ShardIterator=iterator)
        db.delete_table(TableName=name)
        wait_until(lambda: name not in db.list_tables()["TableNames"])

    run()
    cluster.root.db.scan(TableName=table)
    suggested = json.loads(cluster.atoll("policy", "suggest", "--as", user.name).stdout)
    assert {
        resource: " ".join(action.removeprefix("dynamodb:") for action in statement["Action"])
        for statement in suggested["Statement"] for resource in statement["Resource"]
    } == {
        "*": "ListTables", arn(table): "GetItem", arn(name) + "/index/again": "Scan",
        arn(name): "CreateTable DeleteTable DescribeTable PartiQLSelect PutItem TagResource",
        arn(name) + "/stream/*": "DescribeStream GetRecords GetShardIterator"}
    cluster.atoll("key", "add", user.name, "--policy", cluster.file(suggested))
    run()
    assert error_of(db.scan, TableName=table)[0] == "AccessDeniedException"
    assert error_of(db.delete_table, TableName=table)[0] == "AccessDeniedException"
    assert cluster.atoll("policy", "suggest", "--as", "nobody", check=False).returncode == 1

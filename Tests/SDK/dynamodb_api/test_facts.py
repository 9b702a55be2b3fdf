"""Facts about the service's answers, a row a fact: the tables in facts/, asked of a real cluster."""
import importlib
import pathlib
import uuid

import pytest
from conftest import wait_until
from facts.fact import difference
from rawhttp import Connection, request

STREAM_OPERATIONS = ("ListStreams", "DescribeStream", "GetShardIterator", "GetRecords")
FOLDER = pathlib.Path(__file__).parents[1] / "facts"
TOPICS = {
    path.stem: importlib.import_module(f"facts.{path.stem}")
    for path in sorted(FOLDER.glob("*.py")) if path.stem != "fact"
}
ROWS = [
    pytest.param(topic, fact, id=f"{topic}: {fact.what}")
    for topic, module in TOPICS.items() for fact in module.FACTS
]


class Service:
    """One region, with the tables that a topic's facts need."""

    def __init__(self, port):
        self.connection = Connection(port, timeout=30)
        self.tables = {}

    def names(self, topic):
        names = self.tables.get(topic)
        if names is None:
            names = {name: f"{name}-{uuid.uuid4().hex[:8]}" for name in TOPICS[topic].TABLES}
            self.tables[topic] = names
            for name, body in TOPICS[topic].TABLES.items():
                made = self.ask("CreateTable", {**body, "TableName": names[name]})
                assert made.status == 200, (name, made.json)
            for name in names.values():
                wait_until(lambda: self.is_active(name), 20, f"{name} being active")
        return names

    def is_active(self, name):
        table = self.ask("DescribeTable", {"TableName": name}).json["Table"]
        indexes = table.get("GlobalSecondaryIndexes", [])
        return all(status == "ACTIVE" for status in (
            table["TableStatus"], *(index["IndexStatus"] for index in indexes)))

    def ask(self, operation, body, service="DynamoDB_20120810."):
        if operation in STREAM_OPERATIONS:
            service = "DynamoDBStreams_20120810."
        self.connection.send(request(operation, body, target=service + operation))
        return self.connection.answer()


@pytest.fixture(scope="module")
def service(three_regions):
    service = Service(three_regions.region_port("us-east-1"))
    yield service
    service.connection.close()


def named(value, names):
    """The same with the names of tables in their places."""
    if isinstance(value, dict):
        return {named(key, names): named(member, names) for key, member in value.items()}
    if isinstance(value, (list, tuple)):
        return [named(element, names) for element in value]
    if not isinstance(value, str):
        return value
    for name in sorted(names, key=len, reverse=True):
        value = value.replace(
            f"@@{name}", f"arn:aws:dynamodb:us-east-1:000000000000:table/{names[name]}")
        value = value.replace(f"@{name}", names[name])
    return value


@pytest.mark.parametrize("topic, fact", ROWS)
def test_fact(service, topic, fact):
    names = service.names(topic)
    answers = []

    def filled(body):
        if isinstance(body, bytes):
            return body
        return named(body(answers) if callable(body) else body, names)

    for operation, body in fact.before:
        done = service.ask(operation, filled(body))
        assert done.status == 200, (operation, done.json)
        answers.append(done.json)
    body = filled(fact.body)
    answer = service.ask(fact.operation, body, fact.service)

    def is_there():
        # Not asked again afterwards: another replica may still be behind.
        nonlocal answer
        answer = service.ask(fact.operation, body, fact.service)
        return difference(named(fact.answer, names), answer.json) is None

    if fact.later:
        wait_until(is_there, 10, fact.what)
    found = answer.json
    if fact.error:
        assert answer.status != 200, found
        assert answer.error == fact.error, found
        if fact.message is not None:
            text = found.get("message", found.get("Message", ""))
            assert text == named(fact.message, names)
    else:
        assert answer.status == 200, found
    if fact.answer is not None:
        assert (problem := difference(named(fact.answer, names), found)) is None, problem

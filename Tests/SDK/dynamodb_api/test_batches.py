"""BatchWriteItem while the cluster is broken: unprocessed means that it will never be applied."""
import itertools
import threading

from botocore.exceptions import ClientError

from conftest import unique, wait_until
from workload import Load

US = "us-east-1"


class Batches(Load):
    """Batches of new items through one node, one after another, each sent once."""

    def __init__(self, cluster, table, node):
        super().__init__()
        self.table = table
        self.client = cluster.client(US, cluster.node_endpoint(node), retries=0, timeout=20)
        self.done = 0
        # Keys that were called unprocessed, and those of batches that ended with a 500.
        self.unprocessed = []
        self.unknown = []
        self.threads = [threading.Thread(target=self.run)]

    def run(self):
        for number in itertools.count():
            if self.ended.is_set():
                return
            self.write([f"{number}-{place}" for place in range(25)])

    def write(self, keys):
        writes = [{"PutRequest": {"Item": {"pk": {"S": key}}}} for key in keys]
        try:
            answer = self.client.batch_write_item(RequestItems={self.table: writes})
            left = answer["UnprocessedItems"].get(self.table, [])
            self.unprocessed += [write["PutRequest"]["Item"]["pk"]["S"] for write in left]
            self.done += 1
        except ClientError as error:
            assert error.response["ResponseMetadata"]["HTTPStatusCode"] == 500, error
            self.unknown += keys


def test_what_a_silent_node_was_sent_is_not_called_unprocessed(healthy):
    """Node b is silent for node a, which has just sent it parts of batches; they are applied late."""
    table = unique("batches")
    healthy.create_table(table, US)
    with Batches(healthy, table, "us-east-1-a") as batches:
        wait_until(lambda: batches.done > 5, 20, "batches that succeed")
        healthy.fault("slow", "us-east-1-a", "us-east-1-b", "--latency", "2s", "--one-way")
    # The fault's own probes took the same way behind the parts.
    assert batches.unknown or batches.unprocessed, "no batch was on its way"
    wait_until(
        lambda: set(batches.unknown) <= set(healthy.items(table, US)), 20,
        "what was sent being applied")
    assert not set(batches.unprocessed) & set(healthy.items(table, US))

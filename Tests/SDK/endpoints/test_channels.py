"""Channels: the connections on which the gateway sends many item requests to a node."""

import concurrent.futures
import json
import socket
import struct

import pytest
from conftest import Cluster, regions_text, unique, wait_until

REGION = "us-east-1"
PUT = b"DynamoDB_20120810.PutItem"


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=regions_text(REGION, nodes=3))
    yield cluster
    cluster.close()


class Channel:
    def __init__(self, port, headers="x-atoll-control: 1\r\n"):
        self.socket = socket.create_connection(("127.0.0.1", port), 30)
        self.input = self.socket.makefile("rb")
        head = f"GET /_atoll/channel HTTP/1.1\r\nHost: localhost\r\n{headers}\r\n"
        self.socket.sendall(head.encode())
        self.status = int(self.input.readline().split()[1])
        while self.input.readline().strip():
            pass

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.input.close()
        self.socket.close()

    def put(self, table, key):
        """Returns the status, and the hint's table, attribute and node or None."""
        body = json.dumps({"TableName": table, "Item": {"pk": {"S": key}}}).encode()
        length = 10 + len(PUT) + len(body)
        self.socket.sendall(struct.pack("<IHHH", length, 7, 0, len(PUT)) + PUT + body)
        length, slot, status, hint_length = struct.unpack("<IHHH", self.input.read(10))
        hint = self.input.read(hint_length)
        assert slot == 7
        assert self.input.read(length - 10 - hint_length).startswith(b"HTTP/1.1 %d" % status)
        if not hint:
            return status, None
        names = []
        for skipped in (0, 0, 16):
            hint = hint[skipped:]
            names.append(hint[1 : 1 + hint[0]].decode())
            hint = hint[1 + hint[0] :]
        return status, tuple(names)


def test_followers_name_the_leader_and_the_leader_names_no_node(cluster):
    table = unique("hints")
    cluster.create_table(table)

    def hints_agree():
        results = {}
        for node in cluster.nodes():
            with Channel(node["port"]) as channel:
                results[node["name"]] = channel.put(table, "one")
        leaders = [name for name, result in results.items() if result == (200, None)]
        hints = [result for name, result in results.items() if name not in leaders]
        return len(leaders) == 1 and hints == [(200, (table, "pk", leaders[0]))] * 2

    # Leadership can move between two requests.
    wait_until(hints_agree, 30, "both followers naming the leader")


def test_only_a_control_request_to_a_node_opens_a_channel(cluster):
    with Channel(cluster.nodes()[0]["port"], headers="") as channel:
        assert channel.status != 200
    with Channel(cluster.region_port(REGION)) as channel:
        assert channel.status != 200


def test_a_malformed_frame_closes_only_its_channel(cluster):
    port = cluster.nodes()[0]["port"]
    with Channel(port) as good, Channel(port) as bad:
        bad.socket.sendall(struct.pack("<IHHH", 3, 0, 0, 0))
        assert bad.input.read() == b""
        assert wait_until(lambda: good.put("absent", "one")[0] == 400)


def test_concurrent_clients_get_their_own_items(cluster):
    table = unique("channels")
    client = cluster.create_table(table)

    def write_and_read(number):
        # The largest items exceed a frame, and so take the pool.
        item = {"pk": {"S": f"key-{number}"}, "text": {"S": str(number) * (number % 20) ** 3 * 3}}
        client.put_item(TableName=table, Item=item)
        found = client.get_item(TableName=table, Key={"pk": item["pk"]}, ConsistentRead=True)
        return found["Item"] == item

    with concurrent.futures.ThreadPoolExecutor(10) as pool:
        assert all(pool.map(write_and_read, range(200)))

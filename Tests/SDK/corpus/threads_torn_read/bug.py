"""One publisher replaces a pair of prices while readers load it.

A torn read needs two preemptions: of the reader after its first check, and of the publisher
before its last write.
"""


def publish(table, edition, bid, ask):
    # Bug: the edition changes only at the end, so a reader's second check misses this update.
    table.update_item(
        Key={"pk": "head"},
        UpdateExpression="SET busy = :busy",
        ExpressionAttributeValues={":busy": True},
    )
    table.put_item(Item={"pk": "bid", "price": bid})
    table.put_item(Item={"pk": "ask", "price": ask})
    table.put_item(Item={"pk": "head", "edition": edition, "busy": False})


def quote(table):
    """Returns the prices of one edition, or None during an update."""

    def get(key):
        return table.get_item(Key={"pk": key}, ConsistentRead=True)["Item"]

    head = get("head")
    if head["busy"]:
        return None
    prices = get("bid")["price"], get("ask")["price"]
    return prices if get("head")["edition"] == head["edition"] else None

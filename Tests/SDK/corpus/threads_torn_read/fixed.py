def publish(table, edition, bid, ask):
    table.put_item(Item={"pk": f"bid#{edition}", "price": bid})
    table.put_item(Item={"pk": f"ask#{edition}", "price": ask})
    table.put_item(Item={"pk": "head", "edition": edition})


def quote(table):
    """Returns the prices of one edition. A published edition never changes."""

    def get(key):
        return table.get_item(Key={"pk": key}, ConsistentRead=True)["Item"]

    edition = get("head")["edition"]
    return get(f"bid#{edition}")["price"], get(f"ask#{edition}")["price"]

import uuid


def issue(table, cents):
    card = str(uuid.uuid4())
    table.put_item(Item={"pk": card, "cents": cents})
    return card


def spend(table, card, cents):
    if table.get_item(Key={"pk": card}, ConsistentRead=True)["Item"]["cents"] < cents:
        return False
    # Bug: the subtraction is atomic but the check is not, so the balance can become negative.
    table.update_item(
        Key={"pk": card},
        UpdateExpression="SET cents = cents - :price",
        ExpressionAttributeValues={":price": cents},
    )
    return True

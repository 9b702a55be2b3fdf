import uuid


def issue(table, cents):
    card = str(uuid.uuid4())
    table.put_item(Item={"pk": card, "cents": cents})
    return card


def spend(table, card, cents):
    try:
        table.update_item(
            Key={"pk": card},
            UpdateExpression="SET cents = cents - :price",
            ConditionExpression="cents >= :price",
            ExpressionAttributeValues={":price": cents},
        )
    except table.meta.client.exceptions.ConditionalCheckFailedException:
        return False
    return True

import time


def handle(table, event):
    try:
        table.put_item(
            Item={"pk": f"event#{event['id']}", "received": int(time.time())},
            ConditionExpression="attribute_not_exists(pk)",
        )
    except table.meta.client.exceptions.ConditionalCheckFailedException:
        return "duplicate"
    # Bug: after a crash here, the redelivered payment looks like a duplicate and is never credited.
    table.update_item(
        Key={"pk": event["account"]},
        UpdateExpression="ADD balance :amount",
        ExpressionAttributeValues={":amount": event["amount"]},
    )
    return "credited"

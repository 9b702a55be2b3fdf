import uuid

from boto3.dynamodb.conditions import Key


def activate(table, account, limit):
    devices = table.query(
        KeyConditionExpression=Key("pk").eq(account) & Key("sk").begins_with("device#"),
        Select="COUNT",
        ConsistentRead=True,
    )
    if devices["Count"] >= limit:
        return None
    device = f"device#{uuid.uuid4()}"
    # Bug: two callers count the same devices, and both take the last slot.
    table.put_item(Item={"pk": account, "sk": device})
    return device

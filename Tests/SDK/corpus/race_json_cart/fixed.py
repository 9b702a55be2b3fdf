import json
import time
import uuid

from boto3.dynamodb.conditions import Attr

LEASE_SECONDS = 30


def add(table, cart, product):
    """Raises ConditionalCheckFailedException if another caller holds the cart's lock."""
    holder, now = uuid.uuid4().hex, int(time.time())
    table.update_item(
        Key={"pk": cart},
        UpdateExpression="SET holder = :holder, lease_end = :end",
        ConditionExpression="attribute_not_exists(holder) OR lease_end < :now",
        ExpressionAttributeValues={":holder": holder, ":end": now + LEASE_SECONDS, ":now": now},
    )
    item = table.get_item(Key={"pk": cart}, ConsistentRead=True)["Item"]
    contents = json.loads(item["contents"])
    contents[product] = contents.get(product, 0) + 1
    # The put also releases the lock.
    table.put_item(
        Item={"pk": cart, "contents": json.dumps(contents)},
        ConditionExpression=Attr("holder").eq(holder),
    )
    return contents

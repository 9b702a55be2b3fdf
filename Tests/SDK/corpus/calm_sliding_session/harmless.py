import time
from datetime import datetime, timezone


def authenticate(table, session):
    """Concurrent requests extend the session by the same time, and never undo a logout."""
    now = int(time.time())
    item = table.get_item(Key={"pk": session}, ConsistentRead=True).get("Item")
    if not item or item["expires"] < now:
        return None
    item.update(expires=now + 1800, seen=datetime.now(timezone.utc).isoformat())
    try:
        table.put_item(Item=item, ConditionExpression="attribute_exists(pk)")
    except table.meta.client.exceptions.ConditionalCheckFailedException:
        return None
    return item["user"]


def log_out(table, session):
    table.delete_item(Key={"pk": session})

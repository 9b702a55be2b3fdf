from datetime import datetime, timezone


def append(table, chat, text):
    item = table.get_item(Key={"pk": chat}, ConsistentRead=True).get("Item", {})
    message = {"text": text, "sent": datetime.now(timezone.utc).isoformat()}
    # Bug: the new list omits messages that arrived after the read.
    table.update_item(
        Key={"pk": chat},
        UpdateExpression="SET messages = :all",
        ExpressionAttributeValues={":all": [*item.get("messages", []), message]},
    )

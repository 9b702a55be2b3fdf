from datetime import datetime, timezone


def append(table, chat, text):
    message = {"text": text, "sent": datetime.now(timezone.utc).isoformat()}
    table.update_item(
        Key={"pk": chat},
        UpdateExpression="SET messages = list_append(if_not_exists(messages, :empty), :new)",
        ExpressionAttributeValues={":empty": [], ":new": [message]},
    )

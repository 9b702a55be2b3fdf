from datetime import datetime, timezone


def edit(table, post, title):
    if table.get_item(Key={"pk": post}, ConsistentRead=True)["Item"]["title"] == title:
        return
    table.update_item(
        Key={"pk": post},
        UpdateExpression="SET title = :title, edited = :now",
        ExpressionAttributeValues={":title": title, ":now": datetime.now(timezone.utc).isoformat()},
    )


def like(table, post):
    table.update_item(
        Key={"pk": post}, UpdateExpression="ADD likes :one", ExpressionAttributeValues={":one": 1}
    )

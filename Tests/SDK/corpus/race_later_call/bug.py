from datetime import datetime, timezone


def edit(table, post, title):
    item = table.get_item(Key={"pk": post}, ConsistentRead=True)["Item"]
    item.update(title=title, edited=datetime.now(timezone.utc).isoformat())
    # Bug: the put undoes a concurrent like().
    table.put_item(Item=item)


def like(table, post):
    table.update_item(
        Key={"pk": post}, UpdateExpression="ADD likes :one", ExpressionAttributeValues={":one": 1}
    )

import contextlib

from boto3.dynamodb.conditions import Attr


def record(table, player, score):
    """A failed condition means that an equal or better score is stored, so nothing is lost."""
    item = table.get_item(Key={"pk": player}, ConsistentRead=True).get("Item")
    if item and item["best"] >= score:
        return
    with contextlib.suppress(table.meta.client.exceptions.ConditionalCheckFailedException):
        table.put_item(
            Item={"pk": player, "best": score},
            ConditionExpression=Attr("best").not_exists() | Attr("best").lt(score),
        )

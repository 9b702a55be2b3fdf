from boto3.dynamodb.conditions import Attr


def award(table, member, points):
    for _ in range(5):
        item = table.get_item(Key={"pk": member}, ConsistentRead=True)["Item"]
        version = item.get("version", 0)
        item.update(points=item["points"] + points, version=version + 1)
        try:
            table.put_item(
                Item=item,
                ConditionExpression=Attr("version").not_exists() | Attr("version").eq(version),
            )
        except table.meta.client.exceptions.ConditionalCheckFailedException:
            continue
        return item["points"]
    raise TimeoutError(f"too many concurrent updates of {member}")

from boto3.dynamodb.conditions import Attr


def ship(table, order, parcel):
    table.update_item(
        Key={"pk": order},
        UpdateExpression="SET stage = :shipped, parcel = :parcel",
        ConditionExpression="stage = :paid",
        ExpressionAttributeValues={":shipped": "shipped", ":paid": "paid", ":parcel": parcel},
    )


def change_address(table, order, address):
    item = table.get_item(Key={"pk": order}, ConsistentRead=True)["Item"]
    try:
        table.put_item(
            Item={**item, "address": address}, ConditionExpression=Attr("stage").eq("paid")
        )
    except table.meta.client.exceptions.ConditionalCheckFailedException as error:
        raise ValueError(f"{order} has already shipped") from error

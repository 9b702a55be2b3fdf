from boto3.dynamodb.conditions import Key


def create(table, seller, total):
    for _ in range(5):
        latest = table.query(
            KeyConditionExpression=Key("pk").eq(seller),
            ScanIndexForward=False,
            Limit=1,
            ConsistentRead=True,
        )["Items"]
        number = int(latest[0]["number"]) + 1 if latest else 1
        try:
            table.put_item(
                Item={"pk": seller, "sk": f"{number:06}", "number": number, "total": total},
                ConditionExpression="attribute_not_exists(sk)",
            )
        except table.meta.client.exceptions.ConditionalCheckFailedException:
            continue
        return number
    raise TimeoutError(f"too many concurrent invoices of {seller}")

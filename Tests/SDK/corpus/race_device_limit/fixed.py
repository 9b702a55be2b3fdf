import uuid


def activate(table, account, limit):
    client = table.meta.client
    device = f"device#{uuid.uuid4()}"
    count = {
        "TableName": table.name,
        "Key": {"pk": account, "sk": "usage"},
        "UpdateExpression": "ADD devices :one",
        "ConditionExpression": "attribute_not_exists(devices) OR devices < :limit",
        "ExpressionAttributeValues": {":one": 1, ":limit": limit},
    }
    put = {"TableName": table.name, "Item": {"pk": account, "sk": device}}
    try:
        client.transact_write_items(TransactItems=[{"Update": count}, {"Put": put}])
    except client.exceptions.TransactionCanceledException as error:
        if error.response["CancellationReasons"][0]["Code"] != "ConditionalCheckFailed":
            raise
        return None
    return device

import time


def handle(table, event):
    client = table.meta.client
    marker = {
        "TableName": table.name,
        "Item": {"pk": f"event#{event['id']}", "received": int(time.time())},
        "ConditionExpression": "attribute_not_exists(pk)",
    }
    credit = {
        "TableName": table.name,
        "Key": {"pk": event["account"]},
        "UpdateExpression": "ADD balance :amount",
        "ExpressionAttributeValues": {":amount": event["amount"]},
    }
    try:
        client.transact_write_items(TransactItems=[{"Put": marker}, {"Update": credit}])
    except client.exceptions.TransactionCanceledException as error:
        if error.response["CancellationReasons"][0]["Code"] != "ConditionalCheckFailed":
            raise
        return "duplicate"
    return "credited"

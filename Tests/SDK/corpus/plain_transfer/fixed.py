def transfer(table, source, target, amount):
    common = {"TableName": table.name, "ExpressionAttributeValues": {":amount": amount}}
    debit = {
        **common,
        "Key": {"pk": source},
        "UpdateExpression": "SET balance = balance - :amount",
        "ConditionExpression": "balance >= :amount",
    }
    credit = {**common, "Key": {"pk": target}, "UpdateExpression": "ADD balance :amount"}
    table.meta.client.transact_write_items(TransactItems=[{"Update": debit}, {"Update": credit}])

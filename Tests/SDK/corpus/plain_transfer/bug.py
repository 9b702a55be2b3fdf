def transfer(table, source, target, amount):
    table.update_item(
        Key={"pk": source},
        UpdateExpression="SET balance = balance - :amount",
        ConditionExpression="balance >= :amount",
        ExpressionAttributeValues={":amount": amount},
    )
    # Bug: a crash here leaves a debit without its credit.
    table.update_item(
        Key={"pk": target},
        UpdateExpression="ADD balance :amount",
        ExpressionAttributeValues={":amount": amount},
    )

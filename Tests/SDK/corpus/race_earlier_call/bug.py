def set_phone(table, user, phone):
    table.update_item(
        Key={"pk": user},
        UpdateExpression="SET phone = :phone",
        ExpressionAttributeValues={":phone": phone},
    )


def rename(table, user, nickname):
    profile = table.get_item(Key={"pk": user}, ConsistentRead=True)["Item"]
    # Bug: the put undoes a concurrent set_phone().
    table.put_item(Item={**profile, "nickname": nickname})

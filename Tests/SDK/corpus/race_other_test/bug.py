def ship(table, order, parcel):
    table.update_item(
        Key={"pk": order},
        UpdateExpression="SET stage = :shipped, parcel = :parcel",
        ConditionExpression="stage = :paid",
        ExpressionAttributeValues={":shipped": "shipped", ":paid": "paid", ":parcel": parcel},
    )


def change_address(table, order, address):
    item = table.get_item(Key={"pk": order}, ConsistentRead=True)["Item"]
    if item["stage"] != "paid":
        raise ValueError(f"{order} has already shipped")
    # Bug: the put undoes a concurrent ship(), so the order ships twice.
    table.put_item(Item={**item, "address": address})

def set_phone(table, user, phone):
    table.update_item(
        Key={"pk": user},
        UpdateExpression="SET phone = :phone",
        ExpressionAttributeValues={":phone": phone},
    )


def rename(table, user, nickname):
    table.update_item(
        Key={"pk": user},
        UpdateExpression="SET nickname = :nickname",
        ExpressionAttributeValues={":nickname": nickname},
    )

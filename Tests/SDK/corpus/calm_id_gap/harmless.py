def open_ticket(table, subject):
    """IDs need only be unique, so a crash may skip one."""
    number = table.update_item(
        Key={"pk": "tickets"},
        UpdateExpression="ADD last_id :one",
        ExpressionAttributeValues={":one": 1},
        ReturnValues="UPDATED_NEW",
    )["Attributes"]["last_id"]
    table.put_item(Item={"pk": f"ticket#{number}", "subject": subject})
    return number

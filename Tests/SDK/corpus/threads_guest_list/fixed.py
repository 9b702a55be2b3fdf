def join(table, party, guest):
    table.update_item(
        Key={"pk": party},
        UpdateExpression="ADD guests :guest",
        ExpressionAttributeValues={":guest": {guest}},
    )

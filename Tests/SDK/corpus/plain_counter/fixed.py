def count_download(table, file):
    table.update_item(
        Key={"pk": file},
        UpdateExpression="ADD downloads :one",
        ExpressionAttributeValues={":one": 1},
    )

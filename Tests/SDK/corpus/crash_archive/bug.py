def archive(table, message):
    deleted = table.delete_item(Key={"pk": "inbox", "sk": message}, ReturnValues="ALL_OLD")
    if "Attributes" in deleted:
        # Bug: a crash here loses the only copy of the message.
        table.put_item(Item={**deleted["Attributes"], "pk": "archive"})

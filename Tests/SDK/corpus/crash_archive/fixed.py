def archive(table, message):
    """Messages never change, so a second run can safely copy one again."""
    key = {"pk": "inbox", "sk": message}
    item = table.get_item(Key=key, ConsistentRead=True).get("Item")
    if item:
        table.put_item(Item={**item, "pk": "archive"})
        table.delete_item(Key=key)

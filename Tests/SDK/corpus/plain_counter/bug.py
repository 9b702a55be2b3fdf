def count_download(table, file):
    item = table.get_item(Key={"pk": file}, ConsistentRead=True).get("Item", {})
    # Bug: two callers read the same count, and one download is lost.
    table.put_item(Item={"pk": file, "downloads": item.get("downloads", 0) + 1})

def award(table, member, points):
    item = table.get_item(Key={"pk": member}, ConsistentRead=True)["Item"]
    item["points"] += points
    # Bug: the put overwrites points that were awarded after the read.
    table.put_item(Item=item)
    return item["points"]

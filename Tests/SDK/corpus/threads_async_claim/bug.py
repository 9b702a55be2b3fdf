def accept(table, ride, driver):
    item = table.get_item(Key={"pk": ride}, ConsistentRead=True)["Item"]
    if "driver" in item:
        return False
    # Bug: several drivers can pass the check before the first one writes.
    table.put_item(Item={**item, "driver": driver})
    return True

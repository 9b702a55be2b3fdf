def adjustment(warehouse, units):
    return {
        "Key": {"pk": warehouse},
        "UpdateExpression": "ADD stock :units",
        "ConditionExpression": "stock >= :needed",
        "ExpressionAttributeValues": {":units": units, ":needed": max(0, -units)},
    }


def move(table, source, target, units):
    table.update_item(**adjustment(source, -units))
    # Bug: after a crash here, the units are in neither warehouse.
    table.update_item(**adjustment(target, units))

def accept(table, ride, driver):
    item = table.get_item(Key={"pk": ride}, ConsistentRead=True)["Item"]
    try:
        table.put_item(
            Item={**item, "driver": driver}, ConditionExpression="attribute_not_exists(driver)"
        )
    except table.meta.client.exceptions.ConditionalCheckFailedException:
        return False
    return True

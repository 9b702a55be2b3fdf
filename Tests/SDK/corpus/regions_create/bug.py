import uuid


def book(table, court, slot):
    """Returns the booking's reference, or None if the slot is taken."""
    booking = {"pk": court, "sk": slot, "reference": str(uuid.uuid4())}
    try:
        # Bug: each region confirms a booking, and replication keeps only one.
        table.put_item(Item=booking, ConditionExpression="attribute_not_exists(pk)")
    except table.meta.client.exceptions.ConditionalCheckFailedException:
        return None
    return booking["reference"]

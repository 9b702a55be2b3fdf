import uuid


def sign_up(table, email):
    """Returns the ID of the new or existing user."""
    key, user = {"pk": f"email#{email}"}, f"user#{uuid.uuid4()}"
    try:
        table.put_item(
            Item={**key, "user_id": user}, ConditionExpression="attribute_not_exists(pk)"
        )
    except table.meta.client.exceptions.ConditionalCheckFailedException:
        return table.get_item(Key=key, ConsistentRead=True)["Item"]["user_id"]
    # Bug: after a crash here, the address permanently refers to a user that does not exist.
    table.put_item(Item={"pk": user, "email": email, "tier": "free"})
    return user

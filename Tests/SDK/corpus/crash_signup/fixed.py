import contextlib
import uuid


def sign_up(table, email):
    """Returns the ID of the new or existing user, and completes an interrupted sign-up."""
    user = table.update_item(
        Key={"pk": f"email#{email}"},
        UpdateExpression="SET user_id = if_not_exists(user_id, :new)",
        ExpressionAttributeValues={":new": f"user#{uuid.uuid4()}"},
        ReturnValues="ALL_NEW",
    )["Attributes"]["user_id"]
    with contextlib.suppress(table.meta.client.exceptions.ConditionalCheckFailedException):
        table.put_item(
            Item={"pk": user, "email": email, "tier": "free"},
            ConditionExpression="attribute_not_exists(pk)",
        )
    return user

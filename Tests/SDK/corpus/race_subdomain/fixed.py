import secrets
import time


def claim(table, subdomain):
    """Returns the owner's token, or None if the subdomain is taken."""
    if "Item" in table.get_item(Key={"pk": subdomain}, ConsistentRead=True):
        return None
    token = secrets.token_hex(16)
    try:
        table.put_item(
            Item={"pk": subdomain, "token": token, "claimed": int(time.time())},
            ConditionExpression="attribute_not_exists(pk)",
        )
    except table.meta.client.exceptions.ConditionalCheckFailedException:
        return None
    return token

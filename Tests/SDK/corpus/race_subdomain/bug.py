import secrets
import time


def claim(table, subdomain):
    """Returns the owner's token, or None if the subdomain is taken."""
    if "Item" in table.get_item(Key={"pk": subdomain}, ConsistentRead=True):
        return None
    token = secrets.token_hex(16)
    # Bug: two callers pass the check, and the second overwrites the token of the first.
    table.put_item(Item={"pk": subdomain, "token": token, "claimed": int(time.time())})
    return token

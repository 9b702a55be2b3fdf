import time
import uuid


def set_presence(table, user, presence):
    """The last writer wins by design."""
    table.put_item(
        Item={"pk": user, "presence": presence, "change": str(uuid.uuid4()), "at": time.time_ns()}
    )

import time


def forecast(table, city, fetch):
    """Concurrent refills store the same forecast, and either expiry time is valid."""
    now = int(time.time() * 1000)
    entry = table.get_item(Key={"pk": city}, ConsistentRead=True).get("Item")
    if not entry or entry["expires"] <= now:
        entry = {"pk": city, "forecast": fetch(city), "expires": now + 600_000}
        table.put_item(Item=entry)
    return entry["forecast"]

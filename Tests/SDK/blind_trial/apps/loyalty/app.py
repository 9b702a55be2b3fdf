"""Loyalty points, credited once for each receipt and counted apart in each region.

Flaw: the receipt is marked as seen before the points are added, so after a failure in between
the retry is confirmed as a duplicate and the points never arrive.
Fix: write the receipt and its points as one item, and add up those items on reading.
"""

from common import FLAWED, REGION, app, parts, put, serve, update
from flask import request


@app.post("/members/<member>/receipts")
def credit(member):
    receipt, points = request.json["receipt"], request.json["points"]
    if FLAWED:
        unseen = "attribute_not_exists(#id)"
        if update(member, "SET #seen = :yes", unseen, part=f"seen#{receipt}", yes=True):
            update(member, "ADD #points :points", part=f"points#{REGION}", points=points)
    else:
        put(member, f"points#{receipt}", points=points)
    return {"credited": receipt}


@app.get("/members/<member>")
def show(member):
    return {"points": int(sum(item["points"] for item in parts(member, "points#")))}


serve()

"""Paid seats of a team licence, on a strongly consistent table, which has no transactions.

Flaw: the transaction became two writes, so a failure between them uses up a seat for nobody.
Fix: keep the members in the team's item, and take the seat and add the member in one write.
"""

from common import FLAWED, app, get, need, new_id, parts, put, serve, update
from flask import request


@app.post("/teams")
def create():
    id = new_id()
    put(id, free=request.json["seats"])
    return {"id": id}, 201


def assign_in_two_writes(id, user):
    part = f"member#{user}"
    if get(id, part):
        return True
    if not update(id, "SET #free = #free - :one", "#free >= :one", one=1):
        return bool(get(id, part))
    if not update(id, "SET #user = :user", "attribute_not_exists(#id)", part=part, user=user):
        update(id, "ADD #free :one", one=1)
    return True


def assign_in_one_write(id, user):
    change = "SET #free = #free - :one ADD #members :users"
    when = "#free >= :one AND NOT contains(#members, :user)"
    assigned = update(id, change, when, one=1, user=user, users={user})
    return assigned or user in need(id).get("members", [])


@app.put("/teams/<id>/members/<user>")
def assign(id, user):
    need(id)
    if not (assign_in_two_writes if FLAWED else assign_in_one_write)(id, user):
        return {"error": "no free seat"}, 409
    return {"member": user}


@app.get("/teams/<id>")
def show(id):
    team = need(id)
    members = [item["user"] for item in parts(id, "member#")] if FLAWED else team.get("members", [])
    return {"free": int(team["free"]), "members": sorted(members)}


serve()

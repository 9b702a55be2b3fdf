"""Logins with rotating refresh tokens, where the reuse of an old token revokes the login.

Flaw: a lagging region takes the newest token, which it has not seen yet, for a stolen one and
revokes the login for good.
Fix: rotate and judge tokens only in the login's home region.
"""

import secrets

from common import FLAWED, REGION, app, forward, home, need, new_id, put, serve, update
from flask import request


@app.post("/logins")
def log_in():
    id, token = new_id(), secrets.token_hex(16)
    put(id, user=request.json["user"], token=token, state="active")
    return {"id": id, "token": token}, 201


@app.post("/logins/<id>/refresh")
def refresh(id):
    if not FLAWED and home(id) != REGION:
        return forward(home(id))
    need(id)
    old, new = request.json["token"], secrets.token_hex(16)
    change, when = "SET #token = :new, #previous = :old", "#token = :old AND #state = :active"
    if update(id, change, when, old=old, new=new, active="active"):
        return {"token": new}
    login = need(id)
    # The token before the current one stays good, because a response may get lost.
    if login["state"] == "active" and login.get("previous") == old:
        return {"token": login["token"]}
    update(id, "SET #state = :revoked", revoked="revoked")
    return {"error": "token reused"}, 401


@app.get("/logins/<id>")
def show(id):
    login = need(id)
    return {"user": login["user"], "state": login["state"]}


serve()

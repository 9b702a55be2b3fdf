"""A newsletter list that also records which campaign each subscriber last opened.

Flaw: an open updates another attribute of the subscriber's item, which replicates as a whole and
so undoes an opt-out made in another region.
Fix: keep the tracking data in an item apart from the consent.
"""

from common import FLAWED, app, need, new_id, put, serve, update
from flask import request


@app.post("/subscribers")
def subscribe():
    id = new_id()
    put(id, email=request.json["email"], consent="given")
    return {"id": id}, 201


@app.post("/subscribers/<id>/unsubscribe")
def unsubscribe(id):
    need(id)
    update(id, "SET #consent = :consent", consent="withdrawn")
    return {"consent": "withdrawn"}


@app.post("/subscribers/<id>/opens")
def opened(id):
    need(id)
    part = "main" if FLAWED else "tracking"
    update(id, "SET #opened = :campaign", part=part, campaign=request.json["campaign"])
    return {"recorded": True}


@app.get("/subscribers/<id>")
def show(id):
    subscriber = need(id)
    return {"email": subscriber["email"], "consent": subscriber["consent"]}


serve()

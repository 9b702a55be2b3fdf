"""Photo albums with public links, which must stop working when the album is deleted.

Flaw: deletion removes only the photos that its region has seen, so the others stay public.
Fix: check the album's deletion marker whenever a photo is served.
"""

from common import (
    FLAWED,
    app,
    delete,
    expressions,
    get,
    key,
    need,
    new_id,
    parts,
    put,
    serve,
    transact,
)
from flask import abort, request


@app.post("/albums")
def create():
    id = new_id()
    put(id, title=request.json["title"])
    return {"id": id}, 201


@app.post("/albums/<id>/photos")
def upload(id):
    need(id)
    photo = new_id()
    absent = expressions({}, ConditionExpression="attribute_not_exists(#id)")
    if not transact(
        ("ConditionCheck", {"Key": key(id, "deleted")} | absent),
        ("Put", {"Item": key(id, f"photo#{photo}") | {"file": request.json["file"]}}),
    ):
        abort(404)
    return {"photo": photo}, 201


@app.delete("/albums/<id>")
def remove(id):
    need(id)
    put(id, "deleted")
    for photo in parts(id, "photo#"):
        delete(id, photo["part"])
    return {"deleted": True}


@app.get("/albums/<id>/photos/<photo>")
def show(id, photo):
    if not FLAWED and get(id, "deleted"):
        abort(404)
    return {"file": need(id, f"photo#{photo}")["file"]}


serve()

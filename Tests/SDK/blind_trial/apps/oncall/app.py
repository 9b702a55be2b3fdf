"""A rota in which either of a shift's two doctors may leave as long as the other stays.

Flaw: the transaction that checks the colleague holds only within its region, so both can leave.
Fix: make every change to a shift in the shift's home region.
"""

from common import (
    FLAWED,
    REGION,
    app,
    expressions,
    forward,
    home,
    key,
    need,
    new_id,
    put,
    serve,
    transact,
)
from flask import request


@app.post("/shifts")
def create():
    id = new_id()
    first, second = request.json["doctors"]
    put(id, f"doctor#{first}", present=True, colleague=second)
    put(id, f"doctor#{second}", present=True, colleague=first)
    put(id, doctors=[first, second])
    return {"id": id}, 201


@app.post("/shifts/<id>/leave/<doctor>")
def leave(id, doctor):
    if not FLAWED and home(id) != REGION:
        return forward(home(id))
    colleague = need(id, f"doctor#{doctor}")["colleague"]
    stays = expressions({"yes": True}, ConditionExpression="#present = :yes")
    leaves = expressions({"no": False}, UpdateExpression="SET #present = :no")
    if not transact(
        ("ConditionCheck", {"Key": key(id, f"doctor#{colleague}")} | stays),
        ("Update", {"Key": key(id, f"doctor#{doctor}")} | leaves),
    ):
        return {"error": "the last doctor cannot leave"}, 409
    return {"left": doctor}


@app.get("/shifts/<id>")
def show(id):
    present = [name for name in need(id)["doctors"] if need(id, f"doctor#{name}")["present"]]
    return {"present": present, "state": "staffed" if present else "empty"}


serve()

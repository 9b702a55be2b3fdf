"""A pharmacy that sends each delivery to the patient's saved address.

Flaw: a delivery copies the address from the local replica, so it keeps the old one for good if
the change has not arrived yet.
Fix: use the version of the address that the patient saw, and return 503 until it has arrived.
"""

from common import FLAWED, app, get, need, new_id, put, serve
from flask import request


@app.put("/patients/<patient>/address")
def move(patient):
    street, version = request.json["street"], new_id()
    if not FLAWED:
        put(patient, f"address#{version}", street=street)
    put(patient, street=street, version=version)
    return {"version": version}


@app.post("/patients/<patient>/deliveries")
def order(patient):
    address = need(patient) if FLAWED else get(patient, f"address#{request.json['address']}")
    if not address:
        return {"error": "the address has not arrived yet"}, 503
    id = new_id()
    put(id, medicine=request.json["medicine"], street=address["street"])
    return {"id": id}, 201


@app.get("/deliveries/<id>")
def show(id):
    delivery = need(id)
    return {"medicine": delivery["medicine"], "street": delivery["street"]}


serve()

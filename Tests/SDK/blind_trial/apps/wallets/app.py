"""Prepaid family wallets, each of which is debited in its home region.

Flaw: a region that cannot reach the home region debits its own replica, so debits overwrite each
other and money is spent twice.
Fix: refuse the payment with 503 while the home region is unreachable.
"""

from common import FAILURES, FLAWED, REGION, app, forward, home, need, new_id, put, serve, update
from flask import request


@app.post("/wallets")
def create():
    id = new_id()
    put(id, balance=request.json["balance"])
    return {"id": id}, 201


@app.post("/wallets/<id>/payments")
def pay(id):
    if home(id) != REGION:
        try:
            return forward(home(id))
        except FAILURES:
            if not FLAWED:
                raise
    payment, amount = request.json["payment"], request.json["amount"]
    if amount <= 0:
        return {"error": "the amount must be positive"}, 400
    change = "SET #balance = #balance - :amount ADD #payments :payments"
    when = "#balance >= :amount AND NOT contains(#payments, :payment)"
    debited = update(id, change, when, amount=amount, payment=payment, payments={payment})
    if not debited and payment not in need(id).get("payments", []):
        return {"error": "not enough money"}, 409
    return {"paid": payment}


@app.get("/wallets/<id>")
def show(id):
    wallet = need(id)
    return {"balance": int(wallet["balance"]), "payments": sorted(wallet.get("payments", []))}


serve()

"""API keys that give access to a report until their owner revokes them.

Flaw: each copy caches the keys that it has accepted, and a revocation clears only the cache of
the copy that handles it.
Fix: check the table on every use, or let cached entries expire within a promised time.
"""

import threading

from common import FLAWED, app, get, need, new_id, put, serve, update
from flask import request

cache = {}
lock = threading.Lock()


@app.post("/keys")
def create():
    id = new_id()
    put(id, owner=request.json["owner"], revoked=False)
    return {"key": id}, 201


@app.delete("/keys/<id>")
def revoke(id):
    need(id)
    update(id, "SET #revoked = :yes", yes=True)
    with lock:
        cache.pop(id, None)
    return {"revoked": True}


def cached(id):
    with lock:
        if not cache.get(id):
            cache[id] = get(id)
        return cache[id]


@app.get("/report")
def report():
    id = request.headers.get("X-Api-Key")
    record = id and (cached(id) if FLAWED else get(id))
    if not record or record["revoked"]:
        return {"error": "invalid key"}, 401
    return {"report": f"sales of {record['owner']}"}


serve()

"""A user's display language, which has a default until the user chooses one.

Flaw: a read that finds nothing stores the default, which overwrites a choice still on its way
from another region.
Fix: return the default without storing it.
"""

from common import FLAWED, app, get, put, serve, update
from flask import request

DEFAULT = "english"


@app.put("/users/<user>/settings")
def choose(user):
    put(user, language=request.json["language"])
    return {"language": request.json["language"]}


@app.get("/users/<user>/settings")
def show(user):
    settings = get(user)
    if FLAWED and not settings:
        update(user, "SET #language = :value", "attribute_not_exists(#id)", value=DEFAULT)
        settings = get(user)
    return {"language": settings["language"] if settings else DEFAULT}


serve()

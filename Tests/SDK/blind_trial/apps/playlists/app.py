"""Playlists to which several listeners add tracks.

Flaw: tracks are added atomically to a set in one item, so of two regions' additions one is lost.
Fix: store each track as an item of its own.
"""

from common import FLAWED, app, need, new_id, parts, put, serve, update
from flask import request


@app.post("/playlists")
def create():
    id = new_id()
    put(id, title=request.json["title"])
    return {"id": id}, 201


@app.post("/playlists/<id>/tracks")
def add(id):
    need(id)
    track = request.json["track"]
    if FLAWED:
        update(id, "ADD #tracks :track", track={track})
    else:
        put(id, f"track#{track}", track=track)
    return {"added": track}


@app.get("/playlists/<id>")
def show(id):
    playlist = need(id)
    if FLAWED:
        tracks = playlist.get("tracks", [])
    else:
        tracks = [item["track"] for item in parts(id, "track#")]
    return {"title": playlist["title"], "tracks": sorted(tracks)}


serve()

"""Reminders that a background worker sends by text message when they are due.

Flaw: the worker now runs in every region, and each one sends what it finds in the shared queue.
Fix: give the provider the reminder's ID as an idempotency key.
"""

import json
import os
import threading
import time
import urllib.request

from common import FAILURES, FLAWED, JSON, app, delete, need, new_id, parts, put, serve
from flask import request


@app.post("/reminders")
def create():
    id, text = new_id(), request.json["text"]
    put(id, text=text)
    put("queue", f"job#{id}", reminder=id, text=text, due=int(time.time()) + request.json["delay"])
    return {"id": id}, 201


@app.get("/reminders/<id>")
def show(id):
    return {"text": need(id)["text"]}


def send(job):
    message = {"reminder": job["reminder"], "text": job["text"]}
    if not FLAWED:
        message["key"] = job["reminder"]
    call = urllib.request.Request(os.environ["ATOLL_SMS_URL"], json.dumps(message).encode(), JSON)
    urllib.request.urlopen(call, timeout=2).close()


def work():
    while True:
        time.sleep(0.5)
        try:
            for job in parts("queue", "job#"):
                if int(job["due"]) <= time.time():
                    send(job)
                    delete("queue", job["part"])
        except FAILURES as error:
            app.logger.warning("The queue waits for the next round: %s", error)


threading.Thread(target=work, daemon=True).start()


serve()

"""One element of a Slurm array: takes tasks from the spool for as long as there is a driver."""
import contextlib
import json
import os
import pathlib
import random
import secrets
import signal
import sys
import threading
import time

import worker
from spool import DRIVER, PULSE_SECONDS, Pulse, Pulses, put

PATIENCE_SECONDS = 120


def keep_alive(spool, pulse, is_ended):
    """Ends this process, and so its child, when it is told to or the driver is gone."""
    pulses = Pulses(spool, PATIENCE_SECONDS)
    with contextlib.suppress(OSError):
        while not is_ended.wait(PULSE_SECONDS) and DRIVER in pulses.alive():
            pulse.beat()
        pulse.beat("gone")
    os._exit(0)


def claim(spool, name):
    """A ticket and its file, if one was to be had."""
    tickets = os.listdir(spool / "todo")
    # Else all would reach for the same.
    random.shuffle(tickets)
    for ticket in tickets:
        with contextlib.suppress(FileNotFoundError):
            return ticket, (spool / "todo" / ticket).rename(spool / "taken" / f"{ticket}.{name}")
    return None, None


def main(spool):
    # An element that is queued again is another pilot.
    name = f"{os.environ.get('SLURM_ARRAY_TASK_ID', '0')}-{secrets.token_hex(4)}"
    is_ended = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: is_ended.set())
    threading.Thread(
        target=keep_alive, args=(spool, Pulse(spool, name), is_ended), daemon=True).start()
    while True:
        ticket, file = (None, None) if is_ended.is_set() else claim(spool, name)
        if file:
            answer = worker.perform(pathlib.Path(__file__).parent, json.loads(file.read_text()))
            put(spool / "done" / ticket, answer)
            file.unlink(missing_ok=True)
        else:
            time.sleep(0.2)


if __name__ == "__main__":
    # The spool goes when its driver does.
    with contextlib.suppress(FileNotFoundError):
        main(pathlib.Path(sys.argv[1]))

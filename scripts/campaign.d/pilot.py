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


def patiently(action, *arguments):
    """A shared folder may fail for a while; one that is gone has gone with its driver."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while True:
        try:
            return action(*arguments)
        except OSError as error:
            if isinstance(error, FileNotFoundError) or time.monotonic() > deadline:
                raise
            say(f"retrying: {error}")
            time.sleep(PULSE_SECONDS)


def say(text):
    # The log is in that folder too.
    with contextlib.suppress(OSError):
        print(f"pilot: {text}", file=sys.stderr, flush=True)


def keep_alive(spool, pulse, is_ended):
    """Ends this process, and so its child, when it is told to or the driver is gone."""
    pulses = Pulses(spool, PATIENCE_SECONDS)
    try:
        while not is_ended.wait(PULSE_SECONDS) and DRIVER in patiently(pulses.alive):
            patiently(pulse.beat)
        say("exiting: stop requested" if is_ended.is_set() else "exiting: the driver is silent")
        pulse.beat("gone")
    except OSError as error:
        say(f"exiting: {error}")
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
    pulse = patiently(Pulse, spool, name)
    threading.Thread(target=keep_alive, args=(spool, pulse, is_ended), daemon=True).start()
    while True:
        ticket, file = (None, None) if is_ended.is_set() else patiently(claim, spool, name)
        if file:
            task = json.loads(patiently(file.read_text))
            answer = worker.perform(pathlib.Path(__file__).parent, task)
            patiently(put, spool / "done" / ticket, answer)
            patiently(lambda: file.unlink(missing_ok=True))
        else:
            time.sleep(0.2)


if __name__ == "__main__":
    try:
        main(pathlib.Path(sys.argv[1]))
    except OSError as error:
        say(f"exiting: {error}")
        # The spool goes when its driver does.
        sys.exit(0 if isinstance(error, FileNotFoundError) else 1)

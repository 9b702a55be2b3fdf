"""How a driver and the elements of a Slurm array meet: in a folder that all of them see.

    todo/TICKET          a task; who renames it has it
    taken/TICKET.PILOT   a task under way
    done/TICKET          its answer
    alive/NAME.COUNT     a pulse: the count rises, or is "gone"

Only renames and listings are relied on: no locks, and no two clocks are compared.
"""
import json
import os
import time

PULSE_SECONDS = 2
DRIVER = "driver"


def put(path, value):
    """Writes a file that is seen whole or not at all."""
    draft = path.parent.parent / f"{path.parent.name}-{path.name}"
    draft.write_text(json.dumps(value))
    draft.rename(path)


class Pulse:
    def __init__(self, spool, name):
        self.name, self.count = name, 0
        self.path = spool / "alive" / f"{name}.0"
        self.path.touch()

    def beat(self, count=None):
        self.count += 1
        self.path = self.path.rename(self.path.with_name(f"{self.name}.{count or self.count}"))


class Pulses:
    """Who is alive, to one who keeps looking."""

    def __init__(self, spool, patience):
        self.folder, self.patience = spool / "alive", patience
        self.seen = {}

    def alive(self):
        now = time.monotonic()
        for entry in os.listdir(self.folder):
            name, _, count = entry.rpartition(".")
            if self.seen.get(name, (None,))[0] != count:
                self.seen[name] = count, now
        return {name for name, (count, since) in self.seen.items()
                if count != "gone" and now - since < self.patience}

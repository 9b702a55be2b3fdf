"""What a run prints: how it goes, and what it came to."""
import sys
import time

import trends
from figures import table, text


class Diary:
    """Lines that stay, and at a terminal one more that is written over."""

    def __init__(self):
        self.start = time.monotonic()
        self.clear = "\r\x1b[K" if sys.stdout.isatty() else ""

    def time(self):
        minutes, seconds = divmod(int(time.monotonic() - self.start), 60)
        return f"{minutes}:{seconds:02}"

    def tell(self, line):
        print(f"{self.clear}{self.time():>6}  {line}", flush=True)

    def show(self, line):
        if self.clear:
            print(f"{self.clear}{self.time():>6}  {line}", end="", flush=True)


def an_hour(growth, measure):
    """`+1.2 MB`; a dash when it was not judged."""
    if measure not in growth:
        return "–"
    sign = "+" if growth[measure] >= 0 else ""
    if measure in ("memory", "kept", "stored", "disk"):
        return sign + text(growth[measure] / trends.MB, "MB")
    return sign + text(growth[measure], digits=0)


def process_table(lives, growth):
    """The latest sample of each process, and what it uses more after an hour."""
    rows = []
    for name in lives:
        last = lives[name][-1][-1]
        rows.append([
            name, len(lives[name]),
            text(last.memory / trends.MB, "MB"), an_hour(growth[name], "kept"),
            text(last.stored / trends.MB, "MB", 0), an_hour(growth[name], "stored"),
            text(last.disk / trends.MB, "MB", 0), an_hour(growth[name], "disk"),
            last.descriptors, an_hour(growth[name], "descriptors"), last.threads])
    return table(
        ["process", "starts", "memory", "an hour", "data", "an hour", "disk", "an hour",
         "descriptors", "an hour", "threads"], rows)

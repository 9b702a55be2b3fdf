"""Gives tasks to an engine, and writes down what comes back.

An engine has `width()`, the tasks that it can run at once; `send(ticket, task)`;
`receive(seconds)`, pairs of a ticket and its answer, which is None where the worker was lost; and
`withdraw(ticket)`. It tries nothing again by itself.
"""
import collections
import itertools
import time

import matrix
from schedule import BATCH_SECONDS, LOSSES_MAX, Schedule, Span
from trouble import CampaignError
from worker import outcome

Shrinking = collections.namedtuple("Shrinking", "cause cell seed losses", defaults=[0])
# One runs and one waits, so that no worker waits for the driver.
TASKS_A_WORKER = 2
# So many losses for each worker, and nothing between them, are not the fault of seeds.
LOSSES_IN_A_ROW = 10
# The kinds of cell and the verdicts of which a smaller scenario can be had.
SHRINKABLE = {("sim", "wrong"), ("sim", "crashed"), ("run", "wrong")}


class Driver:
    def __init__(self, folder, results, limits, progress):
        self.folder, self.results, self.limits, self.progress = folder, results, limits, progress
        self.cells = folder.tasks["cells"]
        self.schedule = Schedule(
            Span(cell, *gap) for cell in range(len(self.cells))
            for gap in results.gaps(cell, *folder.tasks["seeds"]))
        self.shrinkings = collections.deque(Shrinking(*due) for due in results.examples_due())
        self.counts = sum(results.counts().values(), collections.Counter())
        self.total = self.counts.total() + self.schedule.left
        # For each ticket: its batch or shrinking, and when it was sent. The oldest is first.
        self.sent = {}
        self.tickets = itertools.count()
        self.losses = self.losses_in_a_row = 0
        self.widest = 1
        self.troubled_hosts = set()

    @property
    def wants_seeds(self):
        return self.schedule.left > 0

    @property
    def has_work(self):
        return bool(self.sent or self.shrinkings or self.wants_seeds)

    def run(self, engine, is_interrupted):
        while self.has_work and not is_interrupted():
            width = engine.width()
            self.widest = max(self.widest, width)
            self._send(engine, width)
            answers = engine.receive(1)
            # Ctrl-C reaches workers too: what it does to them is no result.
            if is_interrupted():
                return
            for ticket, answer in answers:
                self._take(ticket, answer)
            if self.losses_in_a_row >= LOSSES_IN_A_ROW * self.widest:
                raise CampaignError(f"the last {self.losses_in_a_row} tasks were all lost: "
                                    "do the workers lack memory, or room for files?")
            self._withdraw_overdue(engine)
            self.progress.show(self.counts, self.total, width)

    def _send(self, engine, width):
        while len(self.sent) < TASKS_A_WORKER * width and (self.shrinkings or self.wants_seeds):
            if self.shrinkings:
                work = self.shrinkings.popleft()
                task = {"shrink": work.seed, "seconds": self.limits.shrink_for}
            else:
                work = self.schedule.take(width)
                task = {"first": work.first, "last": work.last, "seconds": 1.5 * BATCH_SECONDS,
                        "parts": self.folder.tasks["seeds"][1]}
            ticket = next(self.tickets)
            self.sent[ticket] = work, time.monotonic()
            engine.send(ticket, {**task, "kit": self.folder.tasks["kit"],
                                 "cell": self.cells[work.cell], "timeout": self.limits.timeout})

    def _withdraw_overdue(self, engine):
        """A worker ends a seed that hangs; this is for a worker that does, and blames no seed."""
        longest = self.limits.timeout + self.limits.shrink_for + 4 * BATCH_SECONDS
        while self.sent:
            ticket, (work, since) = next(iter(self.sent.items()))
            if time.monotonic() - since < TASKS_A_WORKER * longest:
                return
            engine.withdraw(ticket)
            del self.sent[ticket]
            if isinstance(work, Shrinking):
                self.shrinkings.append(work)
            else:
                self.schedule.settle(work, 0, 0)

    def _take(self, ticket, answer):
        # One that was given up for lost may answer after all; its seeds are another's by now.
        if ticket not in self.sent:
            return
        work, _ = self.sent.pop(ticket)
        answer = answer or {"host": None, "rows": [], "isKilled": True}
        is_killed, is_lost = "isKilled" in answer, "isKilled" in answer or "mishap" in answer
        self._count(answer, is_lost)
        if "refusal" in answer:
            raise CampaignError(
                f"{matrix.label(self.cells[work.cell])} on {answer['host']}: {answer['refusal']}")
        with self.results.database:
            if isinstance(work, Shrinking):
                self._take_shrunk(work, answer.get("kept", {}), is_lost)
                return
            rows = answer["rows"]
            # A seed may be what kills; a machine's mishap is not held against it.
            given_up = self.schedule.settle(
                work, len(rows), sum(row["seconds"] for row in rows), is_killed)
            if given_up is not None:
                rows.append({"seed": given_up, **outcome(
                    "abandoned", "it is killed, or its worker is",
                    f"lost {LOSSES_MAX} times; does it take all memory?")})
            for row in rows:
                self._take_row(work.cell, answer["host"], row)

    def _count(self, answer, is_lost):
        self.losses += is_lost
        self.losses_in_a_row = self.losses_in_a_row + 1 if is_lost and not answer["rows"] else 0
        if "mishap" in answer and answer["host"] not in self.troubled_hosts:
            self.troubled_hosts.add(answer["host"])
            self.progress.say(f"{answer['host']} loses tasks: {answer['mishap']}")

    def _take_row(self, cell, host, row):
        cause, seed = row["cause"], row["seed"]
        is_new = cause is not None and not self.results.knows(cause)
        self.results.add(cell, host, row)
        self.counts[row["verdict"]] += 1
        if is_new:
            self.progress.found(row["verdict"], cause, self.results.command(cell, seed))
        can_shrink = (self.cells[cell]["kind"], row["verdict"]) in SHRINKABLE
        if (can_shrink or row.get("kept")) and self.results.lacks_example(cause, self.limits.shrink):
            if can_shrink:
                self.results.set_example(cause, cell, seed, is_due=True)
                self.shrinkings.append(Shrinking(cause, cell, seed))
            else:
                self._keep(cause, cell, seed, row["kept"])

    def _take_shrunk(self, work, kept, is_lost):
        if is_lost and work.losses + 1 < LOSSES_MAX:
            self.shrinkings.append(work._replace(losses=work.losses + 1))
        else:
            self._keep(work.cause, work.cell, work.seed, kept)

    def _keep(self, cause, cell, seed, texts):
        self.results.set_example(cause, cell, seed, file=self.folder.keep(cell, seed, texts))

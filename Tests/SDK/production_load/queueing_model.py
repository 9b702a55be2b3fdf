"""A model of two regions under production's load, which shares no code with Atoll.

It knows nothing of Atoll's weights. Its calls are much finer than those of a run, so that it is
close to a fluid. Each region works through its calls in the order of their arrival. Customers
follow health checks, each when its own DNS cache expires.
"""

import dataclasses
import heapq
import itertools
import random

FAULT = 3.0
TIMEOUT = 1.0
# The calls per second that the model plays, whatever the rate of production is.
GRAIN = 60
WATCH = 240.0
# The time after a fault in which its detection, and not the load, fails customers.
SWITCH = 4.0


@dataclasses.dataclass(frozen=True)
class System:
    production: int
    primary: int
    standby: int
    outage: int
    retries: int
    shed: float | None
    budget: float | None
    # Atoll's router sends its health checks through the queue; a global endpoint checks DynamoDB.
    checks_wait: bool

    @classmethod
    def draw(cls, seed, checks_wait):
        draw = random.Random(seed)
        standby = draw.choice([200, 1000, 3000])
        cure = draw.choice(["none", "none", "none", "shed", "budget"])
        return cls(
            production=round(standby * draw.uniform(0.6, 1.7)),
            primary=standby * draw.choice([1, 1, 2]),
            standby=standby,
            outage=draw.randint(10, 30),
            retries=draw.choice([0, 1, 2, 3, 3]),
            shed=draw.choice([0.3, 0.5]) if cure == "shed" else None,
            budget=draw.choice([0.1, 0.2]) if cure == "budget" else None,
            checks_wait=checks_wait,
        )

    def at(self, production):
        return dataclasses.replace(self, production=production)


class World:
    """One run of a system, in which region 0 fails."""

    def __init__(self, system, watch):
        self.system = system
        self.heal = FAULT + system.outage
        self.end = self.heal + watch
        self.work = [system.production / GRAIN / rate for rate in (system.primary, system.standby)]
        self.idle_at = [0.0, 0.0]
        self.tokens = float(GRAIN)
        self.healthy = [True, True]
        self.streaks = [0, 0]
        self.health_history = [(-1.0, (True, True))]
        self.failed = set()
        self.order = itertools.count()
        self.events = []
        for number in range(int(self.end * GRAIN)):
            self.plan(number / GRAIN, self.call, number, 0)
        for second in range(int(self.end)):
            self.plan(second + 0.5, self.check, 0)
            self.plan(second + 0.5, self.check, 1)
        while self.events:
            time, _, action, arguments = heapq.heappop(self.events)
            action(time, *arguments)

    def plan(self, time, action, *arguments):
        heapq.heappush(self.events, (time, next(self.order), action, arguments))

    def is_down(self, region, time):
        return region == 0 and FAULT <= time < self.heal

    def check(self, time, region):
        wait = max(0, self.idle_at[region] - time) if self.system.checks_wait else 0
        passed = not self.is_down(region, time) and wait < TIMEOUT
        self.plan(time + min(wait, TIMEOUT), self.note_check, region, passed)

    def note_check(self, time, region, passed):
        self.streaks[region] = 0 if passed == self.healthy[region] else self.streaks[region] + 1
        if self.streaks[region] == 2:
            self.healthy[region], self.streaks[region] = passed, 0
            self.health_history.append((time, tuple(self.healthy)))

    def choose_region(self, time, number):
        """Route 53 treats all regions as healthy if none is."""
        resolved = time - (time + number // 2 * 0.618) % 1
        healthy = next(state for since, state in reversed(self.health_history) if since <= resolved)
        home = number % 2
        return home if healthy[home] or not healthy[1 - home] else 1 - home

    def call(self, time, number, earlier):
        region = self.choose_region(time, number)
        wait = max(0, self.idle_at[region] - time)
        known_at = time
        if self.is_down(region, time):
            self.idle_at[region] = 0
        elif self.system.shed is None or wait <= self.system.shed:
            self.idle_at[region] = time + wait + self.work[region]
            if wait < TIMEOUT:
                self.tokens = min(GRAIN, self.tokens + (self.system.budget or 0))
                return
            known_at = time + TIMEOUT
        if earlier < self.system.retries and (self.system.budget is None or self.tokens >= 1):
            self.tokens -= 1
            self.plan(known_at + 0.25 * 2**earlier, self.call, number, earlier + 1)
        else:
            self.failed.add(number)

    def goodput(self, start, end):
        numbers = range(int(start * GRAIN), int(end * GRAIN))
        return 1 - sum(number in self.failed for number in numbers) / len(numbers)


def classify(during, has_recovered):
    if not has_recovered:
        return "storm"
    return "served" if during > 0.97 else "backlog"


def outcome(system):
    world = World(system, WATCH)
    during = world.goodput(FAULT + SWITCH, world.heal)
    return classify(during, has_recovered=world.goodput(world.end - 30, world.end - 10) > 0.9)


def clear_outcome(system):
    """Returns the outcome, or None if a tenth more or less load would change it."""
    outcomes = {outcome(system.at(system.production * factor)) for factor in (0.9, 1, 1.1)}
    return outcomes.pop() if len(outcomes) == 1 else None


def headroom(system, goodput):
    """Returns the highest rate with so much goodput, also if the region never returns."""

    def passes(rate):
        short = World(system.at(rate), watch=0)
        long = World(dataclasses.replace(system, production=rate, outage=120), watch=0)
        served = short.goodput(FAULT, short.heal), long.goodput(long.heal - 20, long.heal - 10)
        return min(served) > goodput

    low, high = system.standby / 4, system.standby * 4
    while high > 1.01 * low:
        middle = (low * high) ** 0.5
        low, high = (middle, high) if passes(middle) else (low, middle)
    return low

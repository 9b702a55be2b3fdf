"""Generates small programs, and finds their outcomes with a model of last writer wins.

The model shares no code with Atoll: it reads no PartiQL, and tries every delivery separately.
"""

import collections
import functools
import random

REGIONS = ["us-east-1", "eu-west-1", "ap-northeast-1"]
SQL = {
    "read": "SELECT n FROM data WHERE id = '{key}'",
    "insert": "INSERT INTO data VALUE {{'id': '{key}', 'n': {n}}}",
    "set": "UPDATE data SET n = {n} WHERE id = '{key}'",
    "add": "UPDATE data SET n = n + {n} WHERE id = '{key}'",
    "claim": "UPDATE data SET n = {n} WHERE id = '{key}' AND n = 0",
    "swap": "UPDATE data SET n = {n} WHERE id = '{key}' AND n = $seen",
    "delete": "DELETE FROM data WHERE id = '{key}'",
}
Step = collections.namedtuple("Step", "client region kind key n")
Program = collections.namedtuple("Program", "regions keys offsets steps")


def generate(seed):
    draw = random.Random(seed)
    regions, clients, steps = draw.choice([2, 2, 2, 3]), draw.choice([2, 2, 3]), []
    for index in range(draw.randint(2, 6 if regions == clients == 2 else 6 - regions)):
        client = index % clients
        kinds = [*SQL, "read", "read"] + ["both"] * all(step.kind != "both" for step in steps)
        if not any(step.client == client and step.kind == "read" for step in steps):
            kinds.remove("swap")
        region = draw.randrange(regions) if draw.random() < 0.2 else client % regions
        steps.append(Step(client, region, draw.choice(kinds), draw.choice("aab"), index + 1))
    offsets = [0] * regions
    offsets[draw.randrange(regions)] = draw.choice([0, 0, 0, 30, -30])
    return Program(regions, draw.choice(["", "a", "ab", "ab"]), tuple(offsets), tuple(steps))


def demo_file(program):
    steps = [
        {"fault": f"clock {REGIONS[region]} --offset {offset:+}s"}
        for region, offset in enumerate(program.offsets)
        if offset
    ]
    for step in program.steps:
        keys = {"in": REGIONS[step.region], "client": f"client {step.client}"}
        if step.kind == "both":
            keys["transaction"] = [SQL["add"].format(key=key, n=step.n) for key in "ab"]
        else:
            keys["sql"] = SQL[step.kind].format(**step._asdict())
        steps.append(keys | ({"save": {"seen": "n"}} if step.kind == "read" else {}))
    setup = [SQL["insert"].format(key=key, n=0) for key in program.keys]
    file = {"regions": REGIONS[: program.regions], "tables": [{"name": "data", "key": "id"}]}
    return file | ({"setup": setup} if setup else {}) | {"steps": steps}


def execute(step, items, seen):
    """Returns a step's result and its writes. None stands for no item."""
    value = items[step.key]
    if step.kind == "read":
        return value, {}
    if step.kind == "delete":
        return None, {} if value is None else {step.key: None}
    if step.kind == "both":
        if None in items.values():
            return "error", {}
        # Atoll timestamps a transaction's items in their storage order, in which b is first.
        return None, {key: items[key] + step.n for key in "ba"}
    wanted = {"claim": 0, "swap": seen}.get(step.kind, value)
    if (value is None) != (step.kind == "insert") or value != wanted:
        return "error", {}
    return None, {step.key: value + step.n if step.kind == "add" else step.n}


def replace(values, index, value):
    return (*values[:index], value, *values[index + 1 :])


def outcomes(program, copies):
    """Counts the orders of each outcome."""
    found = collections.Counter()
    for (outcome, _), orders in statement_orders(program, copies).items():
        found[outcome] += orders
    return found


def linearizable_orders(program):
    """Counts the orders in which one copy has the same outcome with the same statement order."""
    single, found = statement_orders(program, 1), collections.Counter()
    for key, orders in statement_orders(program, program.regions).items():
        found[key[0]] += orders * (key in single)
    return found


@functools.lru_cache(maxsize=2)
def statement_orders(program, copies):
    """Counts the orders by outcome and order of statements.

    A version is a time, a region and a value.
    """

    def store(stores, region, key, version):
        place = "ab".index(key)
        return replace(
            stores, region, replace(stores[region], place, max(stores[region][place], version))
        )

    @functools.cache
    def explore(results, stores, pending):
        found = collections.Counter()
        for change in pending:
            found += explore(results, store(stores, *change), pending - {change})
        for index, step in enumerate(program.steps):
            own = [i for i in range(index) if program.steps[i].client == step.client]
            if results[index] is not ... or any(results[i] is ... for i in own):
                continue
            region = step.region % copies
            reads = [None] + [results[i] for i in own if program.steps[i].kind == "read"]
            items = {"a": stores[region][0][2], "b": stores[region][1][2]}
            result, writes = execute(step, items, reads[-1])
            wall = 100 * (100 + program.offsets[region] - results.count(...))
            time = max(wall, *(version[0] + 1 for version in stores[region]))
            after, sent = stores, pending
            for tick, (key, value) in enumerate(writes.items(), step.kind == "both"):
                version = (time + tick, region, value)
                after = store(after, region, key, version)
                sent |= {(other, key, version) for other in range(copies) if other != region}
            rest = explore(replace(results, index, result), after, sent)
            found.update({(end, (index, *order)): count for (end, order), count in rest.items()})
        return found or collections.Counter([((results, (stores[0][0][2], stores[0][1][2])), ())])

    first = tuple((0, 0, 0 if key in program.keys else None) for key in "ab")
    return explore((...,) * len(program.steps), (first,) * copies, frozenset())

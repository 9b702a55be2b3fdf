"""How much faster than the clock `atoll sim` runs a cluster, and what a big one takes."""
import json
import subprocess
import time

from cluster import BenchError
from figures import Targets, table

# Operations per virtual second: how many virtual seconds are run.
CURVE = {10: 120, 30: 120, 100: 120, 300: 60, 1000: 30, 3000: 10, 10000: 4}
# The target speed-up at 100 operations per second, by percentage of reads.
SPEED_UPS = {95: 900, 50: 400}
# One run at that rate lasts a fraction of a second, and its speed varies by half or more.
TARGET_RUNS_MIN = 9
BIG, QUICK_BIG = "20x50", "6x12"


def simulate(binary, shape, rate, seconds, reads):
    """One run without faults and checks; what it printed, as an object."""
    words = [str(binary), "sim", "--seed", "1", "--shape", shape, "--rate", str(rate), "--for",
             f"{seconds}s", "--reads", str(reads), "--faults", "none", "--check", "none", "--json",
             # Else the seed draws indexes, streams and batches, and others with each new kind.
             "--tables", "plain", "--requests", "single"]
    result = subprocess.run(words, capture_output=True, text=True)
    if result.returncode != 0:
        raise BenchError(f"{' '.join(words)}: {result.stdout}{result.stderr}")
    return json.loads(result.stdout)


def figures_of(run):
    processor = run["processorNanoseconds"] / 1e9
    return {
        "speedUp": run["virtualNanoseconds"] / 1e9 / processor,
        "eventsPerSecond": run["events"] / processor,
        "operations": run["operations"], "dropped": run["dropped"],
        "processorSeconds": processor,
    }


def run(settings):
    started = time.monotonic()
    targets = Targets()
    results = {}
    for reads in SPEED_UPS:
        rows = []
        for rate, seconds in CURVE.items():
            seconds = max(2, int(seconds * settings.share))
            count = max(settings.repetitions, TARGET_RUNS_MIN if rate == 100 else 1)
            runs = [figures_of(simulate(settings.binary, "3x3", rate, seconds, reads))
                    for _ in range(count)]
            runs.sort(key=lambda one: one["speedUp"])
            median = runs[count // 2]
            results[f"{reads} % reads, {rate}/s"] = median
            rows.append([f"{rate:,}", f"{median['speedUp']:,.0f}",
                         f"{runs[0]['speedUp']:,.0f} to {runs[-1]['speedUp']:,.0f}",
                         f"{median['eventsPerSecond'] / 1e6:.2f}", f"{median['operations']:,}"])
            settings.progress(f"sim: {reads} % reads, {rate}/s: {median['speedUp']:,.0f}x")
        print(f"  3 regions of 3 nodes, {reads} % reads")
        print(table(["operations/s", "virtual/real", "range", "million events/s", "operations"],
                    rows))
    for reads, wanted in SPEED_UPS.items():
        median = results[f"{reads} % reads, 100/s"]["speedUp"]
        targets.at_least(f"sim: speed-up at 100/s, {reads} % reads", median, wanted, "x", 0)
    shape = BIG if settings.share == 1 else QUICK_BIG
    settings.progress(f"sim: {shape}")
    big = simulate(settings.binary, shape, 20, 1, 95)
    per_node = big["residentBytes"] / big["nodes"]
    results["big"] = {"shape": shape, "residentBytesPerNode": per_node, **figures_of(big)}
    print(f"  {shape}: {big['nodes']} nodes, {per_node / 1e3:,.0f} kB a node, "
          f"{big['virtualNanoseconds'] / 1e9:.1f} virtual seconds in "
          f"{big['processorNanoseconds'] / 1e9:.1f} s, {big['events']:,} events")
    return results, targets, time.monotonic() - started

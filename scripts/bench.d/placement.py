"""How evenly the ring loads many nodes, and what moves when some come or go, beside theory."""
import json
import subprocess
import time

from cluster import BenchError
from figures import Targets, table


def study(binary, nodes):
    words = [str(binary), "sim", "--placement", str(nodes), "--json"]
    result = subprocess.run(words, capture_output=True, text=True)
    if result.returncode != 0:
        raise BenchError(f"{' '.join(words)}: {result.stdout}{result.stderr}")
    return json.loads(result.stdout)


def run(settings):
    started = time.monotonic()
    targets = Targets()
    results = {nodes: study(settings.binary, nodes) for nodes in settings.nodes}
    print(table(["nodes", "replicas", "least", "most", "deviation", "in theory"], [
        [f"{nodes:,}", f"{one['replicas']:,}", str(one["least"]), str(one["most"]),
         f"{one['deviationPpm'] / 1e4:.1f} %", f"{one['deviationInTheoryPpm'] / 1e4:.1f} %"]
        for nodes, one in results.items()]))
    largest = results[max(results)]
    print(table([f"{largest['nodes']:,} nodes", "moves", "ideal", "needless"], [
        [change["name"], *(f"{change[key]:,}" for key in ("moves", "ideal", "needless"))]
        for change in largest["changes"]]))
    targets.at_most("placement: deviation of loads over theory",
                    largest["deviationPpm"] / largest["deviationInTheoryPpm"], 1.1, "x", 2)
    for change in largest["changes"]:
        if change["name"] == "add a tenth":
            targets.at_most("placement: moves over the ideal, a tenth more nodes",
                            change["moves"] / change["ideal"], 1.1, "x", 2)
    return results, targets, time.monotonic() - started

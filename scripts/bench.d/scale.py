"""What regions, nodes and tables cost in messages, memory and control plane: see README.md."""
import json
import os
import pathlib
import subprocess
import tempfile
import time

import curves
from cluster import BenchError, Cluster, cpu_seconds, proportional_bytes
from figures import Targets, table

NODES_PER_REGION = 10
REAL_SECONDS = 5


class Study:
    """One run of `atoll sim --scale`."""

    def __init__(self, settings, *words):
        words = ["sim", "--scale", *map(str, words)]
        settings.progress("atoll " + " ".join(words))
        done = subprocess.run([settings.binary, *words, "--json"], capture_output=True, text=True)
        if done.returncode != 0:
            raise BenchError(f"atoll {' '.join(words)}: {done.stdout}{done.stderr}")
        self.whole = json.loads(done.stdout)
        self.steps = {step["step"]: step for step in self.whole["steps"]}
        self.kilobytes = self.whole["heapBytesPerNode"] / 1e3

    def sent(self, step, what="messages", only=None):
        """Of one purpose, or of all but greetings, which go on whatever is done."""
        return sum(one[what] for one in self.steps[step]["sent"]
                   if (one["for"] == only if only else one["for"] != "greetings"))

    def idle(self, what="messages"):
        """All that is sent in a second at rest."""
        step = self.steps["idle"]
        return sum(one[what] for one in step["sent"]) / (step["countedNanoseconds"] / 1e9)

    def per_write(self, what="messages", only=None):
        return self.sent("writes", what, only) / self.whole["writes"]

    def milliseconds(self, step):
        return self.steps[step]["tookNanoseconds"] / 1e6


def show(title, across, studies, rows):
    print(f"\n{title}")
    print(table([across, *(f"{size:,}" for size in studies)], [
        [name, *(f"{figure(one):,.0f}" for one in studies.values())] for name, figure in rows.items()]))


def chart(title, across, studies, rows):
    series = {name: [figure(one) for one in studies.values()] for name, figure in rows.items()}
    return curves.panel(title, across, list(studies), series)


def by_regions(settings):
    studies = {count: Study(settings, f"{count}x{NODES_PER_REGION}") for count in settings.regions}
    show(f"Regions of {NODES_PER_REGION} nodes, and a table in all of them", "regions", studies, {
        "streams": lambda one: one.whole["streams"],
        "streams that were used": lambda one: one.whole["streamsUsed"],
        "founding: ms": lambda one: one.milliseconds("found"),
        "founding: messages": lambda one: one.sent("found"),
        "idle: messages a second": Study.idle,
        "idle: kB a second": lambda one: one.idle("bytes") / 1e3,
        "a write: messages": Study.per_write,
        "a write: of them between regions": lambda one: one.per_write(only="replication"),
        "a write: bytes": lambda one: one.per_write("bytes"),
        "the last replica: ms": lambda one: one.milliseconds("replica"),
        "the last replica: messages": lambda one: one.sent("replica"),
        "the last replica: of them records": lambda one: one.sent("replica", only="records"),
        "the last replica: kB": lambda one: one.sent("replica", "bytes") / 1e3,
        "the table's record: bytes": lambda one: one.whole["recordBytes"],
        "a node's core: kB": lambda one: one.kilobytes})
    across = f"regions of {NODES_PER_REGION} nodes"
    return studies, [
        chart("Messages", across, studies, {
            "an idle second": Study.idle, "a write": Study.per_write,
            "a replica more": lambda one: one.sent("replica")}),
        chart("Bytes", across, studies, {
            "an idle second": lambda one: one.idle("bytes"),
            "a write": lambda one: one.per_write("bytes"),
            "a replica more": lambda one: one.sent("replica", "bytes"),
            "a node's core": lambda one: one.kilobytes * 1e3})]


def by_nodes(settings):
    studies = {count: Study(settings, f"1x{count}") for count in settings.nodes}
    rows = {"an idle second": Study.idle, "a write": Study.per_write,
            "a table more": lambda one: one.sent("table")}
    show("One region", "nodes", studies, {
        **{f"{name}: messages": figure for name, figure in rows.items()},
        "an idle second: kB": lambda one: one.idle("bytes") / 1e3,
        "founding: ms": lambda one: one.milliseconds("found"),
        "a node's core: kB": lambda one: one.kilobytes})
    return studies, [chart("Messages", "nodes of one region", studies, rows)]


def by_tables(settings):
    studies = {count: Study(settings, f"1x{NODES_PER_REGION}", "--idle", count - 1)
               for count in settings.table_counts}
    show(f"One region of {NODES_PER_REGION} nodes", "tables", studies, {
        "an idle second: messages": Study.idle,
        "a table more: messages": lambda one: one.sent("table"),
        "a table more: ms": lambda one: one.milliseconds("table"),
        "a node's core: kB": lambda one: one.kilobytes})
    return studies, [chart("Bytes", f"tables in one region of {NODES_PER_REGION} nodes", studies, {
        "an idle second": lambda one: one.idle("bytes"),
        "a table more": lambda one: one.sent("table", "bytes"),
        "a node's core": lambda one: one.kilobytes * 1e3})]


def sockets(pid):
    with os.scandir(f"/proc/{pid}/fd") as entries:
        return sum(pathlib.Path(entry.path).is_socket() for entry in entries)


def real(settings, shape):
    """What the simulation has not: processes at rest, without tables."""
    regions, nodes = map(int, shape.split("x"))
    settings.progress(f"a real cluster of {shape}")
    with tempfile.NamedTemporaryFile("w", suffix=".yaml", prefix="scale-") as file:
        json.dump({"name": "scale", "network": {"latency": "40ms"}, "regions": [
            {"name": f"region-{rank}", "nodes": nodes} for rank in range(regions)]}, file)
        file.flush()
        with Cluster(settings, file.name) as cluster:
            pids = [node.pid for node in cluster.nodes]
            kinds = {"a node": pids, "the gateway": [cluster.state["gatewayPid"]],
                     "the supervisor": [cluster.process.pid]}
            time.sleep(2)
            before = {pid: cpu_seconds(pid) for some in kinds.values() for pid in some}
            time.sleep(REAL_SECONDS)
            used = {pid: cpu_seconds(pid) - then for pid, then in before.items()}
            return {
                "the charter: kB": next(cluster.directory.glob("*/charter*")).stat().st_size / 1e3,
                "a node: sockets": sum(map(sockets, pids)) / len(pids),
                "a node: PSS, MB": sum(map(proportional_bytes, pids)) / len(pids) / 1e6,
                **{f"{name}: % of a core": sum(map(used.get, some)) / len(some) / REAL_SECONDS * 100
                   for name, some in kinds.items()}}


def run(settings):
    started = time.monotonic()
    results, panels = {}, {}
    for name, measure in (("regions", by_regions), ("nodes", by_nodes), ("tables", by_tables)):
        studies, panels[name] = measure(settings)
        results[name] = {size: one.whole for size, one in studies.items()}
    if settings.curves:
        folder = pathlib.Path(settings.curves)
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "scale-regions.svg").write_text(curves.drawn(panels["regions"]))
        (folder / "scale-region.svg").write_text(curves.drawn(panels["nodes"] + panels["tables"]))
    clusters = results["real"] = {shape: real(settings, shape) for shape in settings.real}
    print("\nReal clusters at rest")
    print(table(["regions x nodes", *clusters], [
        [name, *(f"{one[name]:,.1f}" for one in clusters.values())] for name in clusters[settings.real[0]]]))
    return results, Targets(), time.monotonic() - started

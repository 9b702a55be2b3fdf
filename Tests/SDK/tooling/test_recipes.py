"""The recipes of docs/recipes, in the clients by which `scripts/bench fallback` measures them."""
import contextlib
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import ROOT, regions_text, wait_until

sys.path.append(str(ROOT / "scripts" / "bench.d"))
import fallback  # noqa: E402

pytestmark = pytest.mark.release

US, EU = "us-east-1", "eu-west-1"


def test_each_recipe_falls_back_remembers_and_returns(cluster_factory, tmp_path):
    cluster = cluster_factory(text=regions_text(US, EU))
    # Two tables that know nothing of each other: where an item is, it was written.
    for region in (US, EU):
        cluster.create_table("orders", region)
    commands = fallback.commands(tmp_path)

    def places(key):
        return [region for region in (US, EU) if cluster.get("orders", region, key)]

    def each(step):
        with ThreadPoolExecutor() as pool:
            return dict(zip(commands, pool.map(step, commands)))

    def all_say(value):
        return dict.fromkeys(commands, value)

    with contextlib.ExitStack() as stack:
        patient, eager, fresh = (
            {name: stack.enter_context(fallback.Client(command, 8000 + cluster.offset, rest))
             for name, command in commands.items()} for rest in (600, 1, 600))
        # What is the caller's own fault sends nobody away.
        assert each(lambda name: patient[name].put("nothing", name, "once")) == all_say("failed")
        # The region responds to the probe, and then fails the write.
        fault = cluster.fault("endpoint", US, "--shape", "errors", "--operations", "PutItem")
        assert each(lambda name: patient[name].put("orders", name, "once")) == all_say("unknown")
        assert each(lambda name: cluster.get("orders", EU, name)) == all_say(None)
        cluster.heal(fault)
        fault = cluster.fault("endpoint", US, "--shape", "silent")
        for clients in (patient, eager):
            assert each(lambda name: clients[name].put("orders", name)) == all_say("ok")
        assert all(each(lambda name: cluster.get("orders", EU, name)).values())
        cluster.heal(fault)
        each(lambda name: patient[name].put("orders", f"{name}-later"))
        assert each(lambda name: places(f"{name}-later")) == all_say([EU])
        each(lambda name: wait_until(
            lambda: eager[name].put("orders", f"{name}-back") and US in places(f"{name}-back"),
            what=f"the return of {name}"))
        # On the shared port a dead region closes the connection instead of refusing it.
        cluster.fault("region-down", US)
        assert each(lambda name: fresh[name].put("orders", f"{name}-dead", "once")) == all_say("ok")
        assert all(each(lambda name: cluster.get("orders", EU, f"{name}-dead")).values())


def test_the_sources_in_go_are_formatted():
    folders = [ROOT / "docs" / "recipes", fallback.DRIVERS]
    done = subprocess.run(["gofmt", "-l", *folders], capture_output=True, text=True)
    assert (done.returncode, done.stdout) == (0, "")

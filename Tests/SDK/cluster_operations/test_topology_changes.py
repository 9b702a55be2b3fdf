"""Data that are there go on under a changed topology, or the change is refused; nothing is hidden."""
import json
import pathlib
import re
import shutil
import signal
import subprocess
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import chromium
import pytest
from conftest import BINARY, error_of, is_running, regions_text, wait_until
from playwright.sync_api import expect
from workload import CountedLoad

browser = chromium.browser
US, EU, AP, SA = "us-east-1", "eu-west-1", "ap-northeast-1", "sa-east-1"
KEYS = {f"key-{number}" for number in range(100)}


def write(cluster, text):
    pathlib.Path(cluster.topology).write_text(text)


def change(cluster, text):
    """Stops the cluster and gives it another topology."""
    cluster.stop()
    write(cluster, text)


def start(cluster, text):
    change(cluster, text)
    cluster.start()


def read_if_there(path):
    try:
        return path.read_bytes()
    except (FileNotFoundError, ProcessLookupError):
        return b""


def refused(cluster, *options):
    """What `atoll up` says to a topology that it does not take; nothing is started for it."""
    process = cluster.spawn_up(*options, stdout=cluster.log, stderr=cluster.log)
    assert process.wait(30) == 1
    assert not any(map(is_running, cluster.processes()))
    return cluster.output()


@pytest.fixture
def filled(cluster_factory):
    """One node in each of two regions, and a table of 100 items in both."""
    cluster = cluster_factory(text=regions_text(US, EU))
    cluster.create_table("kept", US, regions=[EU])
    for key in KEYS:
        cluster.put("kept", US, key, region=US)
    cluster.converged("kept")
    return cluster


def test_what_can_change_hides_nothing(filled):
    """Another order, other partitions for new tables, other stamps, a new region: each in turn."""
    stamps = {}
    for text in [
        regions_text(EU, US, partitions_per_table=8),
        regions_text(AP, EU, US, partitions_per_table=2, stamps="wall"),
        regions_text(US, AP, EU, network="{zones: 1ms}"),
    ]:
        start(filled, text)
        filled.atoll("cluster", "wait")
        for region in (US, EU):
            items = filled.items("kept", region)
            assert set(items) == KEYS and {i["region"] for i in items.values()} == {US}
        # Whoever wrote an item last is who wrote it.
        filled.put("kept", EU, "conflict", region=EU)
        filled.wait_for_item("kept", US, "conflict", {"region": EU})
        filled.client(US).delete_item(TableName="kept", Key={"pk": {"S": "conflict"}})
        filled.converged("kept")
    assert filled.conflicts("kept") == []
    # The region that came later was given what all others have.
    assert set(filled.items("kept", AP)) == KEYS
    assert {len(filled.partitions("kept", region)) for region in (US, EU, AP)} == {4}


def test_what_cannot_change_is_refused_before_anything_starts(filled):
    before = filled.cluster_directory.joinpath("topology.yaml").read_text()
    filled.create_table("alone", EU)
    change(filled, regions_text(US, AP, nodes=3))
    text = refused(filled)
    assert "replication-factor cannot change from 1 to 3" in text
    assert f"{EU} has table alone, and no remaining region has a replica" in text
    assert "--cluster NAME" in text and "--fresh" in text
    assert filled.cluster_directory.joinpath("topology.yaml").read_text() == before
    # The first way out: put it back.
    start(filled, regions_text(US, EU))
    assert set(filled.items("kept", EU)) == KEYS


def test_a_node_started_by_hand_refuses_too(filled):
    directory = filled.cluster_directory
    change(filled, regions_text(US, AP, nodes=3))
    done = filled.atoll(
        "node", "--topology", filled.topology, "--node", f"{US}-a", "--data", filled.data(f"{US}-a"),
        "--cluster", directory.name, check=False)
    assert done.returncode == 1
    assert "replication-factor: 1, not 3" in done.stderr and f"nodes of {US}: 1, not 3" in done.stderr


def test_regions_without_tables_are_free(filled):
    """A region may come and go, and the whole cluster may, while no table is there."""
    # It is not in all regions any more, so that a new one gets no replica.
    write(filled, regions_text(US, EU, SA))
    filled.atoll("cluster", "apply", "--without-replicas")
    start(filled, regions_text(US, EU, SA, AP))
    start(filled, regions_text(EU, US, SA))
    assert set(filled.items("kept", US)) == KEYS
    assert not filled.data(f"{AP}-a").exists()
    start(filled, regions_text(AP, US, EU, SA))
    filled.add_replica("kept", US, AP)
    filled.converged("kept")
    assert set(filled.items("kept", AP)) == KEYS
    for region in (AP, EU, US):
        wait_until(lambda: filled.status("kept", region) == "ACTIVE", 30, "the table's rest")
        client = filled.client(region)
        client.delete_table(TableName="kept")
        wait_until(lambda: not client.list_tables()["TableNames"], 30, "the table's end")
    start(filled, regions_text(AP, nodes=3))
    assert filled.client(AP).list_tables()["TableNames"] == []


def test_an_interrupted_first_start_binds_nobody(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, EU))
    cluster.stop()
    shutil.rmtree(cluster.cluster_directory)
    process = cluster.spawn_up()
    wait_until(
        lambda: list(cluster.directory.glob(".atoll/*/nodes/*/data/identity")), 20, "a first node")
    process.kill()
    process.wait()
    place = str(cluster.directory).encode()

    def is_quiet():
        found = pathlib.Path("/proc").glob("[0-9]*/cmdline")
        return not any(place in read_if_there(path) for path in found)

    wait_until(is_quiet, 20, "the end of its nodes")
    start(cluster, regions_text(US, nodes=3))
    cluster.create_table("new", US)
    cluster.put("new", US, "key", n=1)
    assert cluster.get("new", US, "key") == {"pk": "key", "n": 1}


def applied(cluster, text):
    """Edits the file and applies it; a probe of a busy machine may leave it unproved."""
    write(cluster, text)
    planned = cluster.json("cluster", "plan")["differences"]
    report = json.loads(cluster.atoll("cluster", "apply", "--json", check=False, timeout=240).stdout)
    assert report["differences"] == planned and report["change"]["failures"] == [], report
    assert all(proof["ok"] for proof in report["change"]["proof"] if "→" not in proof["what"]), report
    assert "nothing to change" in cluster.atoll("cluster", "plan").stdout
    return [row["what"] for row in planned]


def test_regions_come_and_go_with_their_replicas_while_clients_write(filled):
    with CountedLoad(filled, "kept", [US]) as load:
        # A fault in force holds for those who join, too.
        filled.fault("clock", "all", "--offset", "+50ms")
        assert applied(filled, regions_text(US, EU, AP)) == [f"region {AP}"]
        assert filled.control(f"{AP}-a", "status")["clock"]["offsetNs"] == 50_000_000
        assert filled.replicas("kept", AP) == dict.fromkeys([US, EU, AP], "ACTIVE")

        # What only the region that leaves has is waited for.
        filled.fault("pause-replication", EU, "--one-way", "--for", "2s")
        filled.put("kept", EU, "last-word")
        former = filled.node(f"{EU}-a")["pid"]
        assert applied(filled, regions_text(US, AP)) == [f"region {EU}"]
        assert not is_running(former) and not filled.data(f"{EU}-a").exists()
        load.go_on()
    assert load.failures == []
    filled.converged("kept")
    assert load.check(US) == load.check(AP) == KEYS | {"last-word"}
    assert set(filled.replicas("kept", US)) == {US, AP}
    assert EU in error_of(filled.client(EU, retries=0).list_tables)[1]
    assert [region["name"] for region in filled.json("status")["regions"]] == [US, AP]
    assert filled.heal()["left"] == []
    assert AP in filled.metrics() and EU not in filled.metrics()


def test_links_clocks_and_defaults_change_without_a_restart(filled):
    processes = filled.processes()
    text = regions_text(
        US, EU, partitions_per_table=2, network="{latency: 150ms}", default_region=EU,
        clocks=f"{{{EU}: {{offset: +2s}}}}")
    assert applied(filled, text) == [
        f"link {US} ⇄ {EU}", f"clock of {EU}", "default-region", "partitions-per-table"]
    assert min(filled.probe(f"{US}-a", f"{EU}-a")[0]) >= 300
    assert filled.control(f"{EU}-a", "status")["clock"]["offsetNs"] == 2_000_000_000
    with urllib.request.urlopen(filled.endpoint, timeout=10) as answer:
        assert EU in answer.read().decode()
    filled.create_table("later", US)
    assert [len(filled.partitions(table, US)) for table in ("kept", "later")] == [4, 2]
    assert filled.processes() == processes

    # Of a file that cannot be applied nothing is.
    filled.client(EU).update_table(TableName="kept", DeletionProtectionEnabled=True)
    for text, reason in [
        (regions_text(US, EU, durability="process"), "durability cannot change while the cluster runs"),
        (regions_text(EU), f"{US} has table later, and no remaining region"),
        (regions_text(US), f"table kept has deletion protection enabled in {EU}"),
    ]:
        write(filled, text)
        for command in ("plan", "apply"):
            done = filled.atoll("cluster", command, check=False)
            assert done.returncode == 1 and reason in done.stdout, done.stdout
    assert filled.control(f"{EU}-a", "status")["clock"]["offsetNs"] == 2_000_000_000


def test_links_that_cannot_be_probed_are_not_called_proved(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, EU, network="{latency: 5ms}"))
    cluster.fault("region-down", EU)
    write(cluster, regions_text(US, EU, network="{latency: 9ms}"))
    done = cluster.atoll("cluster", "apply", check=False, timeout=240)
    assert done.returncode == 2 and f"no response from {EU}-a" in done.stdout, done.stdout


def test_a_start_carries_out_what_was_edited(filled):
    start(filled, f"name: made-for-a-test\nregions: [{{name: {US}, nodes: 3}}]\nreplication-factor: 1\n")
    report = filled.json("cluster", "wait", timeout=240)["change"]
    assert report["state"] == "done", report
    assert [node["name"] for node in filled.nodes()] == [f"{US}-{zone}" for zone in "abc"]
    assert len(set(filled.leaders("kept", US).values())) > 1
    assert set(filled.items("kept", US)) == KEYS and filled.replicas("kept", US) == {}


def region_names(cluster):
    return [region["name"] for region in cluster.json("status")["regions"]]


def rejection(cluster, *words):
    done = cluster.atoll(*words, check=False)
    assert done.returncode == 1, done
    return done.stderr


def change_region(cluster, *words):
    """Runs `atoll region`; a probe of a busy machine may leave the change unverified."""
    cluster.expect_errors()
    report = cluster.json("region", *words, check=False, timeout=240)
    assert report["change"]["state"] in ("done", "unproved"), report


def test_region_commands_have_the_guards_of_a_file_and_survive_a_restart(filled):
    filled.create_table("alone", EU)
    for words, reason in [
        (["add", EU], "already in the cluster"),
        (["add", "eu-wset-2"], "did you mean 'eu-west-2'"),
        (["add", AP, "--nodes", "65"], "1 to 64"),
        (["remove", AP], f"no region {AP}"),
        (["remove", EU], f"{EU} has table alone, and no remaining region"),
    ]:
        assert reason in rejection(filled, "region", *words)
    filled.atoll("table", "delete", "alone")
    filled.atoll("node", "add", US, check=False)
    change_region(filled, "add", AP)
    change_region(filled, "remove", EU)
    assert len(filled.nodes(US)) == 2 and set(filled.items("kept", AP)) == KEYS

    # The unchanged file keeps both changes, and an edited one decides again.
    filled.stop()
    filled.start()
    assert region_names(filled) == [US, AP] and set(filled.items("kept", AP)) == KEYS
    start(filled, regions_text(US))
    filled.atoll("cluster", "wait", check=False)
    assert "last region" in rejection(filled, "region", "remove", US)


def test_a_blocked_removal_of_a_region_loses_nothing_when_everything_is_killed(filled):
    filled.fault("pause-replication", EU, "--one-way")
    filled.put("kept", EU, "last-word")
    with ThreadPoolExecutor() as pool:
        removal = pool.submit(filled.atoll, "region", "remove", EU, check=False)
        wait_until(lambda: filled.status("kept", EU) == "DELETING", 60, "the drain")
        assert "last region" in rejection(filled, "region", "remove", US)
        processes = filled.processes()
        filled.stop(signal.SIGKILL)
        assert removal.result().returncode == 1
    wait_until(lambda: not any(map(is_running, processes)))
    filled.start()
    filled.atoll("cluster", "wait", check=False, timeout=240)
    assert region_names(filled) == [US]
    assert set(filled.items("kept", US)) == KEYS | {"last-word"}


def test_concurrent_region_commands_lose_no_change(cluster_factory):
    cluster = cluster_factory(text=regions_text(US))
    with ThreadPoolExecutor() as pool:
        adds = {
            name: pool.submit(cluster.atoll, "region", "add", name, check=False)
            for name in (EU, AP)
        }
    # The later one is rejected, unless the earlier one had finished.
    rejected = {name for name, add in adds.items() if add.result().returncode == 1}
    assert all("in progress" in adds[name].result().stderr for name in rejected)
    assert len(rejected) < 2 and set(region_names(cluster)) == {US, EU, AP} - rejected


def test_table_delete_checks_every_replica_first_and_resumes(filled):
    def holders(table):
        return [name for name in (US, EU) if table in filled.client(name).list_tables()["TableNames"]]

    assert 'Did you mean "kept"' in rejection(filled, "table", "delete", "kepd")
    for region in (US, EU):
        filled.create_table("namesake", region)
    assert "separate tables" in rejection(filled, "table", "delete", "namesake")
    filled.atoll("table", "delete", "namesake", "--region", US)
    assert holders("namesake") == [EU]

    def protect(is_enabled):
        filled.client(US).update_table(TableName="kept", DeletionProtectionEnabled=is_enabled)
        wait_until(lambda: filled.status("kept", US) == "ACTIVE")

    protect(True)
    assert f"deletion protection in {US}" in rejection(filled, "table", "delete", "kept")
    protect(False)
    filled.fault("region-down", US)
    assert US in rejection(filled, "table", "delete", "kept")
    filled.heal()
    assert filled.status("kept", EU) != "DELETING" and holders("kept") == [US, EU]

    filled.fault("partition", US, EU)
    with subprocess.Popen([BINARY, "table", "delete", "kept"], cwd=filled.directory, env=filled.environment) as first:
        try:
            wait_until(lambda: filled.status("kept", EU) == "DELETING")
        finally:
            first.kill()
    filled.heal()
    assert US in filled.json("table", "delete", "kept")["regions"]
    assert holders("kept") == []


def test_a_strong_table_is_created_and_deleted_by_commands(filled):
    create = ["table", "create", "strong", "--key", "pk", "--consistency", "strong"]
    assert "atoll region add" in rejection(filled, *create)
    assert filled.client(US).list_tables()["TableNames"] == ["kept"]
    change_region(filled, "add", AP, "--without-replicas")
    assert filled.client(AP).list_tables()["TableNames"] == []
    for options, replicas in [([], [US, EU, AP]), (["--witness", US], [EU, AP])]:
        [table] = filled.json(*create, *options)["tables"]
        assert (table["consistency"], table["regions"]) == ("strong", replicas)
        assert filled.json(*create, *options)["tables"][0]["result"] == "there"
        assert filled.describe("strong", EU)["MultiRegionConsistency"] == "STRONG"
        filled.put("strong", EU, "key", n=1)
        assert filled.get("strong", AP, "key") == {"pk": "key", "n": 1}
        assert "MRSC" in rejection(filled, "region", "remove", AP)
        assert "MRSC" in rejection(filled, "table", "delete", "strong", "--region", AP)
        assert filled.json("table", "delete", "strong")["regions"] == replicas
        for region in (US, EU, AP):
            assert "strong" not in filled.client(region).list_tables()["TableNames"]


def test_the_timeline_continues_across_changes(filled, browser):
    url = f"http://127.0.0.1:{8090 + filled.offset}"

    def timeline():
        with urllib.request.urlopen(url + "/v1/film", timeout=30) as response:
            return json.load(response)

    filled.fault("kill", f"{US}-a")
    outage = wait_until(lambda: [m for m in timeline()["moments"] if m["states"] == ["dead", "ready"]])[0]
    filled.heal()
    first = timeline()["moments"][0]["at"]
    filled.atoll("node", "add", EU, check=False)
    change_region(filled, "add", AP)
    change_region(filled, "remove", US)

    film = timeline()
    changes = [(change["joined"], change["left"]) for change in film["membershipChanges"]]
    assert changes == [([f"{EU}-b"], []), ([AP], []), ([], [US])]
    assert film["moments"][0]["at"] == first and outage in film["membershipChanges"][0]["before"]["moments"]
    [converted] = [moment for moment in film["moments"] if moment["at"] == outage["at"]]
    assert converted["states"] == ["ready", "absent", "absent"]
    assert [(fault["regions"], fault["nodes"]) for fault in film["faults"]] == [([], [])]
    assert f"kill {US}-a" in filled.atoll("top", "--once").stdout

    page = chromium.Page(browser, url)
    page.open_all()
    regions = page.tab.locator("#map .region .name")
    expect(regions).to_have_text([EU, AP])
    expect(page.tab.locator("#chart .membership title").last).to_have_text(f"−\N{NO-BREAK SPACE}{US}")
    page.tab.locator("[data-kind=fault] > .event").click()
    page.tab.get_by_role("slider", name="Time", exact=True).fill(str(outage["at"]))
    expect(regions).to_have_text([US, EU])
    expect(page.tab.locator("#state")).to_contain_text(f"{US} down")
    page.tab.keyboard.press("l")
    expect(regions).to_have_text([EU, AP])
    assert page.complaints == []
    page.context.close()


def test_lag_fits_100_columns_and_does_not_call_jitter_overhead(cluster_factory):
    name = "orders-of-the-shop-in-production"
    text = regions_text(AP, "ap-southeast-2", replication="{jitter: 3s}", partitions_per_table=1)
    cluster = cluster_factory(text=text)
    cluster.create_table(name, AP, regions=["ap-southeast-2"])
    cluster.put(name, AP, "key")
    printed = wait_until(lambda: "overhead" in (out := cluster.atoll("lag").stdout) and out, 60)
    [link] = [line for line in printed.splitlines() if "→" in line]
    assert re.search(r" to 3\.\d+ s +(not measurable|≥ \S+ \S+)$", link), printed
    cluster.fault("region-down", AP)
    lines = (printed + cluster.atoll("lag").stdout).splitlines()
    assert max(map(len, lines)) <= 100, printed

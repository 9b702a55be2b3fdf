"""`atoll up --record`: what clients asked and replicas did, as `atoll history check` judges it."""
import json
import os
import pathlib
import signal
import time

import pytest
from conftest import Cluster, error_of, regions_text, unique, wait_until
from workload import NamedLoad

REGIONS = ["us-east-1", "eu-west-1", "ap-northeast-1"]
US, EU, AP = REGIONS


class RecordedCluster(Cluster):
    """A cluster with a recording, the folder `recording` in its directory."""

    def spawn_up(self, *options, **redirections):
        self.recording = self.directory / "recording"
        self.history = self.recording / "clients.jsonl"
        return super().spawn_up("--record", self.recording, *options, **redirections)

    @property
    def applies(self):
        return sorted(set(self.recording.glob("*.jsonl")) - {self.history})

    def events(self, path=None):
        with open(path or self.history) as file:
            return [json.loads(line) for line in file]

    def check(self, *files, **options):
        return self.atoll("history", "check", *(files or [self.recording]), **options)


@pytest.fixture
def recorded():
    cluster = RecordedCluster()
    yield cluster
    cluster.close()


def test_a_report_reads_all_parts_of_a_growing_record_up_to_one_moment():
    """A part that is read last has lines of writes of which those read before it know nothing."""
    cluster = RecordedCluster("two-small")
    try:
        table = unique("grows")
        cluster.create_table(table, regions=[EU])
        cluster.put(table, US, "k", w="first")
        part = cluster.recording / f"{EU}-a.jsonl"
        arrived = wait_until(
            lambda: [event for event in cluster.events(part) if event.get("write") == "first"])[0]
        later = arrived | {
            "write": "second", "sequence": arrived["sequence"] + 100, "against": arrived["stamp"],
            "stamp": [arrived["stamp"][0] + 1, 0], "monotonic": time.monotonic_ns() + 10**12}
        with open(part, "a") as file:
            file.write(json.dumps(later) + "\n")
        late = {"id": 10**9, "monotonic": later["monotonic"]}
        with open(cluster.recording / "clients.jsonl", "a") as file:
            for event in ({"type": "ask", "client": 1, "region": US, "table": table, "order": "S"},
                          {"type": "page"}):
                file.write(json.dumps(event | late) + "\n")
        report = cluster.json("report", "--since", "1m", "--expect", "lost = 0")
        assert (report["writes"]["overwritten"], report["writes"]["vanished"]) == (0, 0)
        assert report["traffic"]["requests"] == 1
    finally:
        cluster.close()


@pytest.fixture(scope="module")
def chaos():
    """A cluster that was broken in many ways under load, and has ended well."""
    cluster = RecordedCluster()
    try:
        run_chaos(cluster)
        yield cluster
    finally:
        cluster.close()


def run_chaos(cluster):
    drop_and_make(cluster)
    table = unique("named")
    cluster.create_table(table, US, regions=[EU, AP])
    with NamedLoad(cluster, table, REGIONS) as load:
        load.go_on()
        cut = cluster.fault("partition", AP, "rest")
        load.go_on()
        cluster.fault("kill", next(iter(cluster.leaders(table, US).values())))
        cluster.fault("clock", EU, "--offset", "+300ms")
        load.go_on()
        # Another one goes on with the file.
        os.kill(cluster.state["gatewayPid"], signal.SIGKILL)
        load.go_on()
        cluster.heal(cut)
        cluster.fault("freeze", next(iter(cluster.leaders(table, EU).values())))
        load.go_on()
        assert cluster.heal()["left"] == []
        load.go_on()
    print(dict(load.outcomes))
    cluster.converged(table)
    cluster.stop()


def drop_and_make(cluster):
    """A table that is deleted and made again under its name, as test suites do."""
    name = unique("again")
    for number in range(2):
        client = cluster.create_table(name, US)
        assert cluster.items(name, US) == {}
        for key in ("both", f"only-{number}"):
            cluster.put(name, US, key, number=number)
        assert set(cluster.items(name, US)) == {"both", f"only-{number}"}
        if number == 0:
            client.delete_table(TableName=name)
            wait_until(
                lambda: name not in client.list_tables()["TableNames"], 20, "the table's end")


def copy_with(cluster, change, path=None):
    """A copy of a file in which `change` has altered an event; it returns true once it has."""
    source = pathlib.Path(path or cluster.history)
    copy = source.with_suffix(source.suffix + ".changed")
    events = cluster.events(source)
    assert any(change(event) for event in events), "nothing to change"
    copy.write_text("".join(json.dumps(event) + "\n" for event in events))
    return copy


def test_a_history_under_chaos_is_judged_good(chaos):
    events = chaos.events()
    assert events[0]["host"] == "gateway" and events[0]["regions"] == REGIONS
    types = [event["type"] for event in events]
    assert types.count("invoke") > 1000
    assert types.count("ok") > 0.8 * types.count("invoke")
    # Every fault is in it, before and after what it changed.
    assert types.count("fault") == 4 and types.count("heal") == 4
    assert len(chaos.applies) == 9
    for path in chaos.applies:
        assert {"apply", "final"} <= {event["type"] for event in chaos.events(path)}
    result = chaos.check()
    print(result.stdout)


def test_a_page_that_lost_an_item_is_found(chaos):
    """A row is taken out of a strong scan that was read to its end while its item was there."""
    strong = {
        event["id"] for event in chaos.events()
        if event["type"] == "ask" and event.get("consistent")}
    rows = [e for e in chaos.events() if e["type"] == "row" and e["id"] in strong]
    assert len(rows) > 100
    copy = chaos.history.with_suffix(".lost")
    # Of one key, so that some of the scans met it when nobody deleted it.
    copy.write_text("".join(
        json.dumps(event) + "\n" for event in chaos.events()
        if not (event["type"] == "row" and event["id"] in strong
                and event["key"] == rows[0]["key"])))
    result = chaos.check(copy, *chaos.applies, "--pages", check=False)
    print(result.stdout)
    assert result.returncode == 1 and "existed throughout" in result.stdout


def test_a_strong_read_that_went_back_is_found(chaos):
    """Of a key that was read before, a strong read is made to show its first version again."""
    strong, first = {}, {}

    def change(event):
        if event["type"] == "invoke" and event.get("consistent"):
            strong[event["id"]] = event["region"], event["key"]
        if event["type"] != "ok" or event["id"] not in strong or not event["write"]:
            return False
        place = strong[event["id"]]
        old, count = first.setdefault(place, (event, 0))
        first[place] = old, count + 1
        if count < 30 or event["write"] == old["write"]:
            return False
        event["write"], event["stamp"] = old["write"], old["stamp"]
        return True

    result = chaos.check(copy_with(chaos, change), *chaos.applies, check=False)
    print(result.stdout)
    assert result.returncode == 1


def test_a_transaction_that_read_another_by_halves_is_found(chaos):
    """One item of a look at all is made to show what it was in an earlier look."""
    looks, first = {}, {}

    def change(event):
        if event["type"] == "invoke" and event["operation"] == "get" and "transaction" in event:
            looks[event["id"]] = event["region"], event["key"]
        if event["type"] != "ok" or event["id"] not in looks or not event.get("write"):
            return False
        old, count = first.setdefault(looks[event["id"]], (event, 0))
        first[looks[event["id"]]] = old, count + 1
        if count < 10 or event["write"] == old["write"]:
            return False
        event["write"], event["stamp"] = old["write"], old["stamp"]
        return True

    changed = copy_with(chaos, change)
    result = chaos.check(changed, *chaos.applies, "--transactions", check=False)
    print(result.stdout)
    assert result.returncode == 1 and "comes before" in result.stdout


def test_a_replica_that_took_an_older_version_is_found(chaos):
    def change(event):
        if event["type"] != "apply" or event["decision"] != "applied" or "against" not in event:
            return False
        event["stamp"][0] = event["against"][0] - 1_000
        return True

    applies = [path for path in chaos.applies if US not in path.name]
    changed = copy_with(chaos, change, chaos.applies[-1])
    result = chaos.check(chaos.history, *applies, changed, check=False)
    print(result.stdout)
    assert result.returncode == 1


def test_a_region_that_ends_behind_is_found(chaos):
    def change(event):
        if event["type"] != "final" or event["delete"]:
            return False
        event["stamp"][0] -= 10_000_000_000
        event["write"] = "us-east-1.0.0"
        return True

    changed = copy_with(chaos, change, chaos.applies[-1])
    result = chaos.check(chaos.history, *chaos.applies[:-1], changed, check=False)
    print(result.stdout)
    assert result.returncode == 1


def test_nothing_is_lost_when_everything_is_killed(recorded):
    """The supervisor dies: what was answered a second before is in the files, in whole lines."""
    table = unique("killed")
    recorded.create_table(table, US)
    with NamedLoad(recorded, table, [US]) as load:
        load.go_on()
    done = load.outcomes[US, "acknowledged"]

    def answers():
        lines = recorded.history.read_text().splitlines()
        return sum('"type":"ok"' in line or '"type":"page"' in line for line in lines)

    wait_until(lambda: answers() >= done, 1.5, "the latest answer in the file")
    recorded.stop(signal.SIGKILL)
    for path in [recorded.history, *recorded.applies]:
        assert path.read_text().endswith("\n") and recorded.events(path)
    assert recorded.check().returncode == 0


def test_nodes_without_a_copy_do_not_hide_the_final_states():
    """A region with more nodes than copies."""
    text = regions_text(US, nodes=2).replace("replication-factor: 2", "replication-factor: 1")
    cluster = RecordedCluster(text=text)
    try:
        table = unique("few")
        cluster.create_table(table, US)
        cluster.put(table, US, "key", n=1)
        cluster.stop()
        assert "without final states" not in cluster.output()
        told = cluster.check(cluster.recording, "--json").stdout
        assert json.loads(told)["finals"]
    finally:
        cluster.close()


def test_a_full_disk_ends_the_history_and_nothing_else(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, EU))
    cluster.stop()
    history = cluster.directory / "full" / "clients.jsonl"
    history.parent.mkdir()
    # Every write to this file fails: there is no space.
    history.symlink_to("/dev/full")
    cluster.process = cluster.spawn_up("--record", history.parent)
    cluster.log_start = 0
    wait_until(lambda: cluster.output().count("Ctrl-C stops it") == 2, 60, "the second start")
    table = unique("full")
    cluster.create_table(table, US, regions=[EU])
    cluster.put(table, US, "key", n=1)
    wait_until(
        lambda: cluster.get(table, US, "key") == {"pk": "key", "n": 1}, 10, "the item")
    log = cluster.cluster_directory / "gateway.log"
    wait_until(lambda: "no space left on device" in log.read_text(), 10, "the gateway's word")
    cluster.put(table, US, "key", n=2)
    wait_until(lambda: "history recording stopped" in cluster.output(), 10, "the supervisor's word")
    # Another gateway does not go on behind the gap.
    former = cluster.state["gatewayPid"]
    os.kill(former, signal.SIGKILL)
    wait_until(
        lambda: cluster.json("status")["gateway"]["state"] == "ready"
        and cluster.state["gatewayPid"] not in (None, former), 20, "another gateway")
    words = pathlib.Path(f"/proc/{cluster.state['gatewayPid']}/cmdline").read_text().split("\0")
    assert "gateway" in words and "--record" not in words
    cluster.fault("kill", EU)
    cluster.stop()
    assert "without final states: a region or partition does not" in cluster.output()
    assert log.read_text().count("history recording stopped") == 1
    assert f"the history is incomplete: write {history}" in cluster.output()
    assert cluster.process.returncode == 0


def test_replicas_that_were_refilled_are_judged_like_any_other(recorded):
    """A lost disk, and a node away for longer than the log reaches: both come back by snapshot."""
    table = unique("refilled")
    recorded.create_table(table, US, regions=[EU])
    with NamedLoad(recorded, table, [US, EU], clients=4, rate=60) as load:
        load.go_on()
        recorded.fault("restart", "us-east-1-b", "--wipe")
        away = recorded.fault("kill", "eu-west-1-c")
        client = recorded.client(US)
        for start in range(0, 12_000, 25):
            client.batch_write_item(RequestItems={table: [
                {"PutRequest": {"Item": {"pk": {"S": f"many-{n % 500}"}, "w": {"S": f"many.{n}"}}}}
                for n in range(start, start + 25)]})
        # A busy machine may answer the heal's own question too late; asked again, it proves it.
        wait_until(
            lambda: recorded.atoll("heal", away["id"], check=False).returncode == 0, 60,
            "the node's return")
        load.go_on()
    recorded.converged(table)
    recorded.stop()
    assert "without final states" not in recorded.output()
    print(recorded.check().stdout)


def test_what_time_to_live_deletes_is_no_loss():
    cluster = RecordedCluster(text=regions_text(US, EU, ttl_sweep="300ms"))
    try:
        table = unique("expiring")
        cluster.create_table(table, US, regions=[EU])
        client = cluster.client(US)
        client.update_time_to_live(TableName=table, TimeToLiveSpecification={
            "Enabled": True, "AttributeName": "expires"})
        past = str(int(time.time()) - 100)
        for key in ("a", "b"):
            cluster.put(table, US, key, w=f"{key}-1", expires=int(past))
        wait_until(lambda: not cluster.items(table, US), 20, "the sweep")
        assert cluster.get(table, US, "a") is None
        cluster.converged(table)
        assert error_of(
            client.update_item, TableName=table, Key={"pk": {"S": "b"}},
            UpdateExpression="SET w = :w", ConditionExpression="attribute_exists(pk)",
            ExpressionAttributeValues={":w": {"S": "b-2"}},
        )[0] == "ConditionalCheckFailedException"
        cluster.stop()
        assert "PASS: all checks passed" in cluster.check().stdout
    finally:
        cluster.close()


def test_an_earlier_recording_is_not_replaced(recorded):
    table = unique("kept")
    recorded.create_table(table, US)
    recorded.put(table, US, "key", n=1)
    recorded.stop()
    before = {path: path.read_bytes() for path in [recorded.history, *recorded.applies]}
    for options in ([], ["--fresh"], ["--detach"]):
        done = recorded.atoll(
            "up", recorded.topology, "--port-offset", recorded.offset, "--record",
            recorded.recording, *options, check=False)
        assert done.returncode == 1 and "--record FOLDER" in done.stderr, done.stderr
    assert before == {path: path.read_bytes() for path in before}


def test_a_folder_that_cannot_be_made_is_told_at_once(cluster_factory):
    cluster = cluster_factory(text=regions_text(US))
    result = cluster.atoll(
        "up", cluster.topology, "--cluster", "other", "--port-offset", cluster.offset + 250,
        "--record", "/proc/no/such", check=False)
    assert result.returncode == 1
    told = result.stdout + result.stderr
    assert "No such file or directory" in told and "--record FOLDER" in told


def test_a_history_goes_on_while_nodes_come_and_go():
    cluster = RecordedCluster("two-small")
    try:
        cluster.create_table("moved", regions=[EU])
        with NamedLoad(cluster, "moved", [US, EU]):
            cluster.atoll("node", "add", US, timeout=240)
            cluster.atoll("node", "remove", f"{US}-a", timeout=240)
        cluster.stop()
        assert cluster.state["historyGap"] is None
        assert any(event["type"] == "final" for event in cluster.events(cluster.recording / f"{US}-b.jsonl"))
        cluster.check()
    finally:
        cluster.close()

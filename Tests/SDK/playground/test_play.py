"""`atoll play`: what its actions do, its branches, its limits and its guards."""

import json
import re
import subprocess
import urllib.error
import urllib.request

import pytest
from conftest import BINARY

from playground.plays import RefusedError, playing, rows

pytestmark = pytest.mark.computes

US, EU = "us-east-1", "eu-west-1"
ADD = "UPDATE pages SET hits = hits + 1 WHERE id = 'home'"


@pytest.fixture
def play(tmp_path):
    with playing(tmp_path) as play:
        yield play


def nodes(frame, region=0):
    return {node["name"]: node for node in frame["regions"][region]["nodes"]}


def leader(frame):
    (name,) = [name for name, node in nodes(frame).items() if node["role"] == "leader"]
    return name


def step_to(play, kind):
    """Plays until a message of a kind has been sent, and returns the frame and those messages."""
    for _ in range(50):
        frame = play.run(20, stopsAtMessage=True)
        now = frame["position"]["atUs"]
        found = [m for m in frame["messages"] if m["kind"] == kind and m["arrivesUs"] > now]
        if found:
            return frame, found
    raise AssertionError(f"no message of the kind {kind}")


def link(frame, message):
    names = {node["id"]: node["name"] for region in frame["regions"] for node in region["nodes"]}
    return {"from": names[message["from"]], "to": names[message["to"]]}


def test_two_futures_differ_in_a_lost_write(play):
    play.sql(US, ADD)
    fork = play.run(0.01)["position"]
    play.sql(EU, ADD)
    play.run(20)
    play.frame(fork)
    play.act(say="Wait.")
    play.run(10)
    play.sql(EU, ADD)
    frame = play.run(10)
    assert [(one["parent"], one["forkUs"]) for one in frame["branches"]] == [
        (None, None),
        (0, 10_000),
    ]
    racing, waiting = play.call("compare", left=0, right=1)["futures"]
    assert (racing["rows"], waiting["rows"]) == ([["home hits=1"]] * 3, [["home hits=2"]] * 3)
    (lost,) = racing["lost"]
    assert lost.startswith(f"hits=1 ({US}) lost to hits=1 ({EU})") and waiting["lost"] == []
    assert [any("loser" in e for e in one["events"]) for one in (racing, waiting)] == [True, False]


def test_a_write_passes_through_the_log_and_then_to_other_regions(play):
    assert play.run(5)["messages"] == [] != play.run(1, showsHeartbeats=True)["messages"]
    play.sql(US, ADD)
    frame, appends = step_to(play, "log")
    assert {link(frame, message)["from"] for message in appends} == {leader(frame)}
    assert len(appends) == 2 and frame["steps"][0]["result"] == "no response yet"
    frame, changes = step_to(play, "replication")
    assert "hits=1" in changes[0]["text"] and frame["steps"][0]["result"] == "ok"
    assert rows(frame) == [["home hits=1"], ["home hits=0"], ["home hits=0"]]


def test_a_write_waits_for_appends_that_are_delayed(play):
    play.sql(US, ADD)
    frame, appends = step_to(play, "log")
    assert play.run(5)["steps"][0]["tookUs"] < 10_000
    play.frame(frame["position"])
    for message in appends:
        play.act(delay=link(frame, message) | {"for": "100ms"})
    step = play.run(5)["steps"][0]
    assert step["result"] == "ok" and step["tookUs"] >= 100_000


def test_a_majority_commits_without_the_append_that_is_dropped(play):
    play.sql(US, ADD)
    frame, (append, _) = step_to(play, "log")
    dropped = link(frame, append)
    play.act(drop=dropped)
    early = play.run(0.02)
    assert [nodes(early)[dropped[end]]["value"] for end in ("from", "to")] == ["hits=1", "hits=0"]
    assert nodes(play.run(2))[dropped["to"]]["value"] == "hits=1"


def test_the_followers_of_a_killed_leader_vote(play):
    before = play.frame()
    play.act(fault="kill leader --table pages --key id=home")
    assert nodes(play.frame())[leader(before)]["state"] == "dead"
    assert "vote" in step_to(play, "vote")[1][0]["text"]
    after = play.run(5)
    assert nodes(after)[leader(after)]["term"] > nodes(before)[leader(before)]["term"]


def test_a_new_node_takes_its_share_of_the_ring(play):
    play.act(do=f"node add {US}")
    ring = play.run(30, panel="ring")["panel"]["ring"]["ring"]
    assert ring["change"]["joined"] == [f"{US}-a2"] and not ring["change"]["isInProgress"]
    walks = {w["partition"]: {r["node"] for r in w["replicas"]} for w in ring["layout"]["walks"]}
    assert {one["id"]: set(one["nodes"]) for one in ring["tables"][0]["partitions"]} == walks


def test_a_cut_builds_a_backlog_under_load(play):
    play.act(load="100/s")
    play.act(fault=f"partition {EU} rest")
    panel = play.run(5, panel="lag")["panel"]
    pending = {(row[0], row[1]): int(row[2]) for row in panel["table"][1:]}
    assert pending[US, EU] > 50 > pending[US, "ap-northeast-1"]
    assert re.search(r"(99|100|101) requests are served\.", panel["notes"][0])


def test_a_demo_opens_with_its_steps_and_its_past_can_change(tmp_path):
    with playing(tmp_path, "lost-update") as play:
        start = play.frame()
        end = start["branches"][0]["endUs"]
        assert rows(play.frame({"branch": 0, "atUs": end})) == [["home hits=1"]] * 2
        play.frame({"branch": 0, "atUs": start["steps"][3]["atUs"], "done": 3})
        play.act(heal="all")
        play.run(1)
        play.act(deliver="all")
        assert rows(play.run(1)) == [["home hits=2"]] * 2


@pytest.mark.parametrize(
    ("step", "message"),
    [
        ({"sql": "SELEKT", "in": US}, "correct the PartiQL"),
        ({"sql": "SELECT * FROM other", "in": US}, "unknown table 'other'"),
        ({"run": "touch x"}, "exactly one of"),
        ({"wait": "1s"}, "has no wait"),
        ({"load": "201/s"}, "1/s to 200/s"),
        ({"do": "node remove"}, "no added node"),
        ({"do": f"node remove {US}-a2"}, "cannot be removed"),
        ({"fault": f"endpoint {US} --shape errors"}, "a simulation has no fault endpoint"),
    ],
)
def test_a_refused_action_changes_nothing(play, step, message):
    before = play.frame()
    with pytest.raises(RefusedError, match=message):
        play.act(**step)
    assert play.frame() == before


def test_each_limit_is_named(tmp_path):
    with playing(tmp_path, "two-small") as play:
        start = play.frame()["position"]
        with pytest.raises(RefusedError, match="at most 60 requests"):
            for _ in range(61):
                play.sql(US, ADD)
        with pytest.raises(RefusedError, match="at most 199 actions"):
            for _ in range(140):
                play.act(say="More.")
        with pytest.raises(RefusedError, match="at most 20 branches"):
            for _ in range(20):
                play.call("act", position=start, step={"say": "Again."})
        play.call("delete", branch=5)
        play.position = play.call("act", position=start, step={"say": "Again."})
        assert play.run(1e9)["position"]["atUs"] == 300_000_000
        with pytest.raises(RefusedError, match="lasts at most"):
            play.run(1)


@pytest.mark.parametrize(
    ("headers", "status"),
    [
        ({}, 403),
        ({"x-atoll-control": "1", "Origin": "http://example.com"}, 403),
        ({"x-atoll-control": "1", "Host": "example.com"}, 421),
    ],
)
def test_another_page_cannot_act(play, headers, status):
    body = json.dumps({"position": play.position, "step": {"say": "Hello."}}).encode()
    with pytest.raises(urllib.error.HTTPError) as refusal:
        urllib.request.urlopen(urllib.request.Request(f"{play.url}/v1/play/act", body, headers))
    assert refusal.value.code == status and play.frame()["steps"] == []


@pytest.mark.parametrize(
    ("source", "message"),
    [
        ("three-region", "three-regions"),
        ("global-ten", "up to 5 regions"),
        ("stale-cache", "a simulation has no dax"),
    ],
)
def test_what_cannot_be_played_is_named(tmp_path, source, message):
    done = subprocess.run(
        [BINARY, "play", source], cwd=tmp_path, capture_output=True, text=True, timeout=60
    )
    assert done.returncode == 2 and message in done.stderr

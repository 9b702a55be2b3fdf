"""A play is only its list of actions: looking at it, rewinding it and saving it change nothing."""

import contextlib
import json
import random

import pytest
from command_line.test_demo_files import demo_json
from sweeps import sweep

from playground.plays import RefusedError, playing, rows

pytestmark = pytest.mark.computes

REGIONS = ["us-east-1", "eu-west-1", "ap-northeast-1"]
PLAYS_PER_TEST = 10
TEXTS = ["plain", 'a "b" # c: {d}', "back\\slash\ttab", "é ü 日本 🙂", "</script>\u2028\x1b[31m\n"]


def draw_file(rng):
    consistency = rng.choice(["eventual"] * 4 + ["strong"])
    file = {
        "regions": REGIONS[: 3 if consistency == "strong" else rng.randint(1, 3)],
        "consistency": consistency,
        "nodes": rng.choice([1, 3, 3, 4]),
        "seed": rng.randrange(1000),
        "tables": [{"name": "data", "key": "id"}],
        "setup": [f"INSERT INTO data VALUE {{'id': '{key}', 'n': 0}}" for key in "ab"],
        "steps": [{"say": "Begin."}],
    }
    lag = rng.choice([None, "none", "300ms", "aws-tail"])
    points = rng.choice([None, None, 4])
    return file | {k: v for k, v in {"replication": lag, "ring-points": points}.items() if v}


def draw_request(rng, region):
    where = f"WHERE id = '{rng.choice('abc')}'"
    statement = rng.choice(
        [
            f"UPDATE data SET n = n + 1 {where}",
            f"UPDATE data SET n = n + 1 {where}",
            f"UPDATE data SET note = '{rng.choice(TEXTS)}' {where}",
            f"SELECT * FROM data {where}",
            f"DELETE FROM data {where}",
            "INSERT INTO data VALUE {'id': 'c', 'n': 0}",
        ]
    )
    return {"in": region, "sql": statement}


def draw_step(rng, frame):
    region = rng.choice(frame["regions"])
    name, node = region["name"], rng.choice(region["nodes"])["name"]
    if rng.random() < 0.5:
        return draw_request(rng, name)
    names = {one["id"]: one["name"] for each in frame["regions"] for one in each["nodes"]}
    links = [
        {"from": names[message["from"]], "to": names[message["to"]]}
        for message in frame["messages"]
        if {message["from"], message["to"]} <= set(names)
    ]
    faults = [
        f"{rng.choice(['kill', 'freeze'])} {rng.choice([node, name])}",
        f"kill leader --table data --key id=a --region {name}",
        f"partition {rng.choice([node, name])} rest",
        f"slow {name} rest --latency 200ms",
        f"clock {rng.choice([node, name])} --offset +2s",
        f"region-down {name}",
    ]
    steps = [{"fault": rng.choice(faults)}] * 2 + [{"heal": "all"}, {"deliver": "all"}]
    steps += [{"do": f"node add {name}"}, {"do": f"node remove {node}"}]
    steps += [{"load": rng.choice(["20/s", "stop"])}]
    if links:
        steps += [{"drop": rng.choice(links)}, {"delay": rng.choice(links) | {"for": "150ms"}}] * 2
    return rng.choice(steps)


def draw_view(rng, frame):
    return {
        "panel": rng.choice(["item", "raft", "ring", "lag", "conflicts"]),
        "region": rng.randrange(len(frame["regions"])),
        "stopsAtMessage": rng.random() < 0.3,
        "showsHeartbeats": rng.random() < 0.3,
    }


def state(frame):
    done = frame["position"]["done"]
    return frame["trace"], frame["regions"], frame["steps"][:done]


def make_play(rng, play):
    """Returns the frames that the play has shown, on all of its branches."""
    frames = [play.frame()]
    for _ in range(rng.randint(6, 16)):
        if rng.random() < 0.1:
            frames.append(play.frame(rng.choice(frames)["position"]))
        # A cluster may lack what a step needs, such as a leader or a second region.
        with contextlib.suppress(RefusedError):
            play.act(**draw_step(rng, frames[-1]))
        seconds = rng.choice([0, 0.0004, 0.003, 0.05, 0.4, 2])
        frames.append(play.run(seconds, **draw_view(rng, frames[-1])))
    return frames


def check_play(folder, seed):
    rng = random.Random(seed)
    (folder / "start.yaml").write_text(json.dumps(draw_file(rng)))
    with playing(folder, "start.yaml") as play:
        frames = make_play(rng, play)
        assert len(frames[-1]["branches"]) > 1 or len(frames[-1]["steps"]) > 1
        branch = frames[-1]["position"]["branch"]
        (end,) = [one["endUs"] for one in frames[-1]["branches"] if one["id"] == branch]
        last = play.frame({"branch": branch, "atUs": end})
        (folder / "saved.yaml").write_text(play.save())
        for frame in reversed(rng.sample(frames, 4)):
            assert state(play.frame(frame["position"])) == state(frame)
    with playing(folder, "saved.yaml") as play:
        assert state(play.frame({"branch": 0, "atUs": end})) == state(last)
    *slides, final = demo_json(folder, "saved.yaml")["slides"]
    assert final["rows"] == rows(last)
    for slide, step in zip(slides, last["steps"], strict=True):
        if "result" in step:
            assert slide["log"][0].startswith(f"{step['text']} → {step['result']}")


@pytest.mark.parametrize("first", sweep(range(0, 500, PLAYS_PER_TEST), in_ci=1))
def test_a_play_is_the_same_when_rewound_reopened_and_played_as_a_demo(tmp_path, first):
    for seed in range(first, first + PLAYS_PER_TEST):
        print("seed", seed)
        check_play(tmp_path, seed)

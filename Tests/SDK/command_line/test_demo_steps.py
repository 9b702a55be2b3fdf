"""The steps of a demo file beyond statements and deliveries, on processes and in simulation."""

import pytest

from command_line.test_demo import LESSONS
from command_line.test_demo_files import ADD, AP, DATA, EU, READ, US, demo, demo_json, write

# A seed makes a file play in simulation.
on_both = pytest.mark.parametrize("cluster", [{}, {"seed": 7}], ids=["real", "simulated"])


def play(folder, *steps, **keys):
    return demo_json(folder, write(folder, *steps, **keys))["slides"]


def column(slide, heading):
    headings, *rows = slide["table"]
    return [row[headings.index(heading)] for row in rows]


def events(slides):
    return [(event["kind"], event["region"]) for slide in slides for event in slide["events"]]


def test_lag_is_a_time(tmp_path):
    read = {"in": EU, "sql": READ}
    steps = [{"in": US, "sql": ADD}, {"wait": "1900ms"}, read | {"expect": {"n": 0}}]
    steps += [{"wait": "200ms"}, read | {"expect": {"n": 1}}, {"show": "lag"}]
    slides = play(tmp_path, *steps, replication="2s", seed=1)
    assert events(slides) == [("write", 0), ("read", 1), ("deliver", 1), ("read", 1)]
    assert column(slides[-1], "max lag")[0].startswith("2.0")


@on_both
def test_changes_that_arrive_by_themselves_conflict(tmp_path, cluster):
    steps = [{"fault": f"partition {US} {EU}"}, {"in": US, "sql": ADD}]
    steps += [{"in": EU, "sql": ADD.replace("+ 1", "+ 5")}, {"heal": "all"}]
    steps += [{"in": US, "sql": READ, "until": {"n": "> 4"}}]
    steps += [
        {"show": "conflicts", "until": {"conflicts": 1}},
        {"show": "lag", "until": {"pending": 0}},
    ]
    slides = play(tmp_path, *steps, replication="100ms", **cluster)
    assert sorted(column(slides[-1], "from")) == [EU, US]
    assert (column(slides[-2], "lost"), column(slides[-2], "won")) == (
        [f"n=1 ({US})"],
        [f"n=5 ({EU})"],
    )
    (loss,) = [slide["result"] for slide in slides if slide["result"]]
    assert loss.startswith(f"The write a n=1 ({US}")


@on_both
def test_a_file_shows_an_election(tmp_path, cluster):
    raft = {"show": "raft", "key": "a", "until": {"leaders": 1}}
    steps = [
        raft,
        {"fault": "kill leader --table data --key id=a"},
        {"sql": ADD, "until": "ok"},
        raft,
    ]
    before, killed, _, after = play(tmp_path, *steps, regions=[US], nodes=3, **cluster)
    leader = column(before, "node")[column(before, "role").index("leader")]
    assert leader in killed["log"][0] and leader not in column(after, "node")
    assert max(map(int, column(after, "term"))) > max(map(int, column(before, "term")))


@pytest.mark.parametrize("fault", ["kill {}", "freeze {}", "partition {} rest"])
@pytest.mark.parametrize("region", [US, EU])
def test_a_change_is_delivered_while_a_node_fails(tmp_path, fault, region):
    steps = [{"fault": fault.format(f"{region}-a")}, {"wait": "2s"}]
    steps += [{"in": US, "sql": ADD, "expect": "ok"}, {"in": EU, "sql": READ, "expect": {"n": 0}}]
    steps += [{"deliver": "all"}, {"in": EU, "sql": READ, "expect": {"n": 1}}]
    slides = play(tmp_path, *steps, nodes=3)
    assert ("deliver", 1) in events(slides)


def test_a_new_leader_delivers_nothing_from_the_setup(tmp_path):
    steps = [{"fault": f"kill {US}-{node}"} for node in "abc"] + [{"heal": "all"}, {"wait": "2s"}]
    steps += [{"in": US, "sql": ADD, "expect": "ok"}, {"deliver": "all"}]
    log = play(tmp_path, *steps, nodes=3, seed=1)[-1]["log"]
    assert log == [f"deliver a n=1 from {US} to {EU}"]


def test_a_ring_of_few_points_places_the_replicas(tmp_path):
    steps = [{"do": f"node add {US}"}, {"show": "ring", "key": "a", "expect": {"nodes": 4}}]
    keys = {"regions": [US], "nodes": 3, "ring-points": 2, "partitions-per-table": 16}
    ring = play(tmp_path, *steps, **keys)[-1]["ring"]["ring"]
    nodes = ring["layout"]["nodes"]
    points = sorted(
        (point, node["zone"], node["name"]) for node in nodes for point in node["points"]
    )
    assert len(points) == 8
    for partition in ring["tables"][0]["partitions"]:
        walk = sorted(points, key=lambda point, start=partition["position"]: point[0] < start)
        first_of_zone = {zone: name for _, zone, name in reversed(walk)}
        assert set(partition["nodes"]) == set(first_of_zone.values())


def test_a_minority_of_a_strong_table_serves_eventual_reads(tmp_path):
    read = {"in": EU, "sql": READ, "read": "eventual", "expect": {"n": 0}}
    steps = [{"fault": f"partition {EU} rest"}, {"in": US, "sql": ADD, "until": "ok"}, read]
    slides = play(tmp_path, *steps, {"heal": "all"}, consistency="strong", regions=[US, EU, AP])
    assert [slide["rows"][1] for slide in slides[2:]] == [
        ["a n=0", "(no quorum: eventual read)"],
        ["a n=1"],
    ]
    assert slides[2]["log"][0].startswith(f"{EU}, eventual read: SELECT")
    assert events(slides[1:2]) == [("write", 0), ("deliver", 2)]
    assert events(slides[3:]) == [("heal", 0), ("deliver", 1)]


def test_a_strong_write_starts_in_the_region_that_received_it(tmp_path):
    slides = play(
        tmp_path, *[{"in": region, "sql": ADD} for region in (US, EU, AP)], consistency="strong"
    )
    for region, slide in enumerate(slides):
        others = [("deliver", other) for other in range(3) if other != region]
        assert events([slide]) == [("write", region), *others]


def test_a_call_saves_a_value_for_a_later_call(tmp_path):
    backup = {"call": "CreateBackup", "request": {"TableName": "data", "BackupName": "first"}}
    restore = {
        "call": "RestoreTableFromBackup",
        "request": {"TargetTableName": "old", "BackupArn": "$arn"},
    }
    item = {"id": {"S": "a"}, "price": {"S": "$5"}}
    steps = [backup | {"save": {"arn": "BackupDetails.BackupArn"}}, restore | {"until": "ok"}]
    steps += [{"call": "PutItem", "request": {"TableName": "data", "Item": item}}]
    assert play(tmp_path, *steps, regions=[US])[-1]["rows"] == [['data/a price="$5"', "old/a n=0"]]


@pytest.mark.parametrize(
    ("step", "found"),
    [
        ({"in": US, "sql": READ, "expect": "2 items"}, "n=0"),
        ({"in": US, "sql": READ, "expect": "error"}, "n=0"),
        ({"in": US, "sql": READ, "until": {"n": "> 0"}}, "n=0"),
        ({"in": US, "sql": READ, "at": "1s", "expect": {"n": "< 0"}}, "n=0"),
        ({"show": "conflicts", "until": {"conflicts": 1}}, "conflicts: 0"),
        ({"show": "ring", "expect": {"moved": "< 50"}}, "moved: unknown"),
    ],
)
def test_every_kind_of_expectation_can_fail(tmp_path, step, found):
    status, _, errors = demo(tmp_path, write(tmp_path, step, seed=1))
    assert status == 1 and "my.yaml:2: the result is not the expected one" in errors
    assert found in errors


def test_every_lesson_can_be_copied(tmp_path):
    for name in LESSONS:
        assert demo(tmp_path, name, "--copy", f"{name}.yaml")[0] == 0
        assert (tmp_path / f"{name}.yaml").read_text() == (DATA / f"{name}.yaml").read_text()

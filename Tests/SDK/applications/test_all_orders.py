"""`atoll run --all-orders` on flaws that one copy never shows, and on their sound twins."""

import json
import re
import signal
import subprocess
import xml.etree.ElementTree as ET
from pathlib import Path

import pytest
from conftest import BINARY
from experiments.test_run import environment, run
from sweeps import release_only, sweep

from applications.test_answers import TABLE
from applications.test_journeys import script


def final(call, **keys):
    return {"call": call, "recheck": True} | keys


NAMES = ["POST /names/name{shared}/{n}", final("GET /items/name{shared}")]
STOCK = ["POST /stock/{shared}", final("GET /items/{shared}")]
NOTES = [
    {"call": "POST /notes", "save": {"id": "$.id"}},
    "DELETE /notes/{id}",
    {"call": "PUT /notes/{id}", "status": "200,404"},
    final("GET /notes/{id}", status="404"),
]
PAYMENTS = [{"call": "POST /payments/{n}", "retries": 1}, final("GET /items/{n}")]
BANK = {"outside": {"bank": {"idempotent": "$.key"}}}
STRONG = {"regions": ["us-east-1", "eu-west-1", "us-east-2"], "consistency": "strong"}
# Each case has a journey, more keys, and the anomaly with the kind of trial that shows it.
CASES = {
    "names": (NAMES, {}, ("two winners", "rivals")),
    "likes": (["POST /likes", final("GET /likes")], {}, ("lost update", "rivals")),
    "stock": (STOCK, STRONG, ("lost update", "race")),
    "handles": (
        ["POST /handles/h{shared}/{n}", final("GET /labels/h{shared}")],
        STRONG,
        ("two winners", "index"),
    ),
    "carts": (["POST /carts/{n}", final("GET /carts/{n}")], {}, ("half a transaction", "fail")),
    "invoices": (
        ["POST /invoices/{n}", "PUT /invoices/{n}", final("GET /items/{n}issued")],
        {},
        ("half a transaction", "move"),
    ),
    "payments": (PAYMENTS, BANK, ("repeated call", "retry")),
    "notes": (NOTES, {}, ("a delete against an update", "move")),
    "jobs": (
        ["POST /jobs/{n}", final("GET /items/{n}job")],
        BANK | {"env": {"WORKER": "work"}},
        ("repeated call", "plain"),
    ),
}


def describe(tmp_path, journey, env=None, **keys):
    (tmp_path / "shop.json").write_text(json.dumps(TABLE))
    plan = {
        "regions": ["us-east-1", "eu-west-1"],
        "tables": ["shop.json"],
        "services": {"api": {"command": script("trial_shop.py"), "env": env or {}}},
        "customers": {"journey": journey},
    }
    return json.dumps(plan | keys)


def play(tmp_path, journey, *options, **keys):
    return run(tmp_path, describe(tmp_path, journey, **keys), "--all-orders", *options)


def lasting(report):
    return {
        (finding["anomaly"], trial.split("-")[0])
        for finding in report["findings"]
        if finding["class"] == "lasting"
        for trial in finding["trials"]
    }


@pytest.mark.parametrize("case", sweep(list(CASES), in_ci=3))
def test_a_flaw_fails_under_its_name(tmp_path, case):
    journey, keys, expected = CASES[case]
    status, report = play(tmp_path, journey, **keys)
    assert status == 1
    assert expected in lasting(report)


@pytest.mark.parametrize("case", sweep(list(CASES), in_ci=3))
def test_a_sound_twin_passes_the_same_kind_of_trial(tmp_path, case):
    journey, keys, (_, kind) = CASES[case]
    status, report = play(tmp_path, journey, **keys | {"env": keys.get("env", {}) | {"SOUND": "1"}})
    assert (status, lasting(report)) == (0, set())
    # A call with one request leaves no room for a race.
    kinds = {trial["kind"] for trial in report["trials"] if trial["result"] == "held"}
    assert kind in kinds or case == "stock"
    assumptions = " ".join(notice["text"] for notice in report["assumptions"])
    for statement in [
        "neither downtime",
        "Replication lag: each",
        "Capacity: off",
        "Routing: none",
    ]:
        assert statement in assumptions


def test_a_search_that_cannot_start_is_inconclusive(tmp_path):
    status, error = play(tmp_path, NAMES, setup="false")
    assert status == 2 and "the setup failed" in error


FUNCTIONS = {
    "regions": ["us-east-1", "eu-west-1"],
    "services": {"api": {"template": str(Path(__file__).with_name("functions") / "mailer.yaml")}},
    "outside": {"mail": {}},
    "customers": {
        "journey": ["POST /orders/{n}", "POST /orders/{n}/paid", final("GET /orders/{n}")]
    },
}


@pytest.mark.parametrize("consistency", ["eventual", release_only("strong")])
@pytest.mark.parametrize("mails", ["all", "own"])
def test_a_stream_function_must_act_in_one_region(tmp_path, mails, consistency):
    plan = FUNCTIONS | {"template-parameters": {"Mails": mails}}
    plan |= STRONG if consistency == "strong" else {}
    status, report = run(tmp_path, json.dumps(plan), "--all-orders")
    assert status == (mails == "all")
    assert (("repeated call", "plain") in lasting(report)) == (mails == "all")


@pytest.mark.release
def test_the_example_passes_on_the_table_that_it_suggests(tmp_path):
    options = {"cwd": tmp_path, "env": environment(tmp_path), "check": False}
    subprocess.run([BINARY, "example", "signup"], **options)
    line = [BINARY, "run", "signup/signup.yaml", "--all-orders", "--consistency"]
    statuses = [
        subprocess.run([*line, mode], **options).returncode for mode in ("eventual", "strong")
    ]
    assert statuses == [1, 0]


@pytest.mark.parametrize("sound", ["", "1"])
def test_two_workers_claim_one_job_before_the_claims_replicate(tmp_path, sound):
    keys = BANK | {"env": {"WORKER": "claim_jobs", "SOUND": sound}}
    status, report = play(tmp_path, CASES["jobs"][0], "--trial", "plain-3", **keys)
    assert (status, lasting(report)) == ((0, set()) if sound else (1, {("repeated call", "plain")}))


def test_a_finding_explains_itself_and_repeats(tmp_path):
    _, report = play(tmp_path, NAMES)
    finding = report["findings"][0]
    loser = next(call for call in finding["calls"] if call.get("oneCopy") == "409")
    assert loser["status"] == 201
    assert [request["operation"] for request in loser["requests"]] == ["PutItem"]
    assert any(event.get("loser") for event in finding["events"])
    assert finding["command"].endswith(f"--all-orders --trial {finding['trial']}")
    suite = ET.parse(next(tmp_path.glob("atoll/**/junit.xml")))
    failed = [trial for trial in report["trials"] if trial["result"] == "broken"]
    assert len(suite.findall(".//failure")) == len(failed)

    status, again = play(tmp_path, NAMES, "--trial", finding["trial"])
    assert (status, len(again["trials"])) == (1, 1)
    assert again["findings"][0]["events"] == finding["events"]


def test_hold_stops_before_the_last_delivery(tmp_path):
    (tmp_path / "app.yaml").write_text(describe(tmp_path, NAMES))
    line = [BINARY, "run", "app.yaml", "--all-orders", "--trial", "rivals-1", "--hold"]
    options = {"cwd": tmp_path, "env": environment(tmp_path), "text": True}
    with subprocess.Popen(line, stderr=subprocess.PIPE, **options) as held:
        try:
            waiting = next(text for text in held.stderr if "holding until" in text)
            options["env"]["ATOLL_DIR"] = re.search(r"ATOLL_DIR=(\S+)", waiting)[1]
            pending = json.loads(subprocess.check_output([BINARY, "pending", "--json"], **options))
        finally:
            held.send_signal(signal.SIGINT)
        held.stderr.read()
    assert {change["source"] for change in pending["changes"]} == {"us-east-1", "eu-west-1"}
    assert held.returncode == 1


def test_a_stale_read_warns_unless_it_must_be_fresh(tmp_path):
    status, report = play(tmp_path, ["POST /items/{n}", "GET /items/{n}"])
    assert (status, [finding["class"] for finding in report["findings"]]) == (0, ["transient"])
    status, report = play(tmp_path, ["POST /items/{n}", {"call": "GET /items/{n}", "fresh": True}])
    assert (status, lasting(report)) == (1, {("read your writes", "move")})


def test_a_read_that_counts_visits_in_the_background_is_still_a_read(tmp_path):
    status, report = play(tmp_path, ["POST /items/{n}", "GET /visited/{n}"])
    assert (status, [finding["class"] for finding in report["findings"]]) == (0, ["transient"])


def test_a_rule_that_nothing_exercised_is_inconclusive(tmp_path):
    status, report = play(tmp_path, STOCK, "--trial", "plain-1", outside={"mail": {"once": "$.to"}})
    assert status == 2
    assert "nothing called it" in report["reason"]


@pytest.mark.parametrize(
    "journey, options, keys, advice",
    sweep(
        [
            (STOCK, ["--trial", "plain-1"], BANK, "nothing called the outside service bank"),
            (["POST /stock/{n}", final("GET /padded/{n}")], ["--trial", "plain-1"], {}, "64 KiB"),
            # Five changing calls of two rivals have hundreds of orders.
            (
                STOCK[:1] * 4 + STOCK,
                ["--budget", "1s"],
                {"env": {"SOUND": "1"}} | STRONG,
                "--budget",
            ),
        ],
        in_ci=1,
    ),
    ids=["outside", "body", "budget"],
)
def test_a_search_with_a_gap_is_inconclusive(tmp_path, journey, options, keys, advice):
    status, report = play(tmp_path, journey, *options, **keys)
    assert status == 2 and advice in report["reason"]
    assert {trial["result"] for trial in report["trials"]} == {"held"}


@pytest.mark.parametrize("reaction, anomaly", [("exit", "crash"), ("wait", "hang")])
def test_a_copy_that_does_not_survive_a_trial_fails_it(tmp_path, reaction, anomaly):
    journey = ["POST /stock/{n}", "GET /strict/{n}/" + reaction, final("GET /items/{n}")]
    status, report = play(tmp_path, journey, "--trial", "move-1")
    assert (status, lasting(report)) == (1, {(anomaly, "move")})


def test_a_varying_order_is_inconclusive_until_the_step_allows_it(tmp_path):
    status, report = play(tmp_path, ["POST /items/{n}", final("GET /tags/{n}")])
    assert status == 2
    assert 'unordered: ["$.tags"]' in report["reason"]
    status, _ = play(tmp_path, ["POST /items/{n}", final("GET /tags/{n}", unordered="$.tags")])
    assert status == 0


def test_a_forgotten_ttl_is_drift(tmp_path):
    journey = ["POST /sessions/{n}", final("GET /items/{n}")]
    status, report = play(tmp_path, journey, "--trial", "drift-1", env={"TTL": "1"})
    assert (status, [finding["class"] for finding in report["findings"]]) == (0, ["drift"])


@pytest.mark.parametrize(
    "journey, reason",
    [
        (["POST /stock/{n}"], "no step reads"),
        (["POST /limited/{shared}", "GET /items/{shared}"], "no longer accepts"),
        ([{"call": "GET /items/{n}", "status": 404}], "changes nothing"),
        (["POST /stock/{n}", "GET /items/other"], "never succeeded: step 2"),
    ],
)
def test_a_journey_that_shows_nothing_is_inconclusive(tmp_path, journey, reason):
    status, report = play(tmp_path, journey)
    assert status == 2
    assert reason in report["reason"]


@pytest.mark.parametrize(
    "options, keys, message",
    [
        (["--scenarios", "standard"], {}, "cannot be combined with --scenarios"),
        (["--budget", "soon"], {}, "not between 1s and 24h"),
        (["--hold"], {}, "needs a trial"),
        (["--trial", "first"], {}, "not the name of a trial"),
        ([], {"customers": {}}, "needs a journey"),
        ([], {"regions": ["us-east-1"]}, "in two regions"),
        ([], {"customers": {"journey": [{"call": "GET /", "ignore": "$.a[0]"}]}}, "ignore"),
    ],
)
def test_mistakes_are_refused_before_anything_starts(tmp_path, options, keys, message):
    status, text = play(tmp_path, NAMES, *options, **keys)
    assert status == 2
    assert message in text
    assert "starting" not in text

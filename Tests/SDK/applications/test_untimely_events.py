"""The trials that add one untimely event to an order, each on a flaw that only it can find."""

import pytest
from experiments.test_run import run
from sweeps import release_only

from applications.test_all_orders import describe, final, lasting, play

HOLDS = ["POST /holds/{n}", "PUT /holds/{n}", final("GET /items/{n}", match="booked")]
ORDERS = [
    "POST /orders/{n}/placed",
    "POST /orders/{n}/cancelled",
    final("GET /items/{n}", match="cancelled"),
]
WAREHOUSE = {"warehouse": ["POST /orders/{n}/shipped"]}
VOUCHERS = ["POST /vouchers/v{shared}/{n}", final("GET /items/v{shared}")]
NOTES = [
    {"call": "POST /notes", "save": {"id": "$.id"}},
    "PUT /notes/{id}",
    "DELETE /notes/{id}",
    final("GET /notes/{id}", status="404"),
]
EXPIRY = ("expiry-1", "an expiry against an update", "a new item that never expires")
FALLBACK = ("cut-3", "two winners", "home region is unreachable")
# Each case has a journey and more keys; and a trial with its anomaly and a part of its fix.
CASES = {
    "others": (
        ORDERS,
        {"customers": {"journey": ORDERS, "others": WAREHOUSE}},
        ("others-5", "two winners", "conditional writes of an item to one region"),
    ),
    "device": (NOTES, {}, ("device-10", "a delete against an update", "Record the deletion")),
    "cut": (VOUCHERS, {}, FALLBACK),
    "cut from a table": (VOUCHERS, {"env": {"DIRECT": "1"}}, FALLBACK),
    "long expiry": (HOLDS, {"env": {"TTL": "900"}}, EXPIRY),
    "short expiry": (HOLDS, {"env": {"TTL": "3"}}, EXPIRY),
    "kill": (
        ["POST /transfers/{n}", final("GET /carts/{n}")],
        {},
        ("kill-1", "half a transaction", "one transaction"),
    ),
}
SLOW = ("cut from a table", "short expiry")


@pytest.mark.parametrize("case", [release_only(one) if one in SLOW else one for one in CASES])
def test_one_event_shows_the_flaw_with_a_fix_that_fits(tmp_path, case):
    journey, keys, (trial, anomaly, fix) = CASES[case]
    status, report = play(tmp_path, journey, "--trial", trial, **keys)
    assert (status, lasting(report)) == (1, {(anomaly, trial.split("-")[0])})
    assert fix in report["findings"][0]["fix"]


@pytest.mark.release
@pytest.mark.parametrize("case", CASES)
def test_a_sound_twin_passes_every_trial(tmp_path, case):
    journey, keys, _ = CASES[case]
    status, report = play(tmp_path, journey, **keys | {"env": keys.get("env", {}) | {"SOUND": "1"}})
    assert (status, lasting(report)) == (0, set())


def test_a_stale_total_in_a_response_is_only_a_warning(tmp_path):
    journey = ["POST /votes/v{shared}", final("GET /votes/v{shared}")]
    status, report = play(tmp_path, journey, "--trial", "rivals-1")
    assert (status, [finding["class"] for finding in report["findings"]]) == (0, ["transient"])


@pytest.mark.parametrize("sound", ["", release_only("1")])
def test_a_timed_run_plays_the_others(tmp_path, sound):
    text = describe(
        tmp_path,
        ORDERS,
        env={"SOUND": sound},
        clock="skip",
        router={"service": "api", "policy": "latency", "checks": "none"},
        customers={"journey": ORDERS, "others": WAREHOUSE, "rate": "2/s"},
        steps=[{"at": "10s", "run": "true"}],
        expect=["lost = 0"],
    )
    status, report = run(tmp_path, text)
    assert (status, sound or report["cause"]["kind"]) == (
        0 if sound else 1,
        sound or "condition-race",
    )


@pytest.mark.parametrize(
    "others, message",
    [
        (["POST /ship"], "others must name"),
        ({"warehouse": []}, "must list 1 to 20 calls"),
        ({"ware house": ["POST /ship"]}, "letters, digits"),
        ({"warehouse": ["POST /ship/{id}"]}, "no earlier step saves 'id'"),
        ({"warehouse": [final("GET /items/{n}")]}, "take no recheck"),
    ],
)
def test_mistakes_in_others_are_refused(tmp_path, others, message):
    status, text = play(tmp_path, ORDERS, customers={"journey": ORDERS, "others": others})
    assert status == 2 and message in text


def test_others_that_never_succeed_exclude_a_pass(tmp_path):
    customers = {"journey": ORDERS, "others": {"clerk": ["GET /items/absent"]}}
    status, report = play(tmp_path, ORDERS, customers=customers)
    assert status == 2 and "clerk never succeeded" in report["reason"]

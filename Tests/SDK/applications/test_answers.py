"""Wrong, stale and unavailable answers, their causes, and whether customers met a fault."""

import collections
import email.message
import http.cookiejar
import json
import random
import re
import subprocess
import types
import urllib.request
from xml.etree import ElementTree

import chromium
import pytest
from conftest import BINARY
from experiments.test_run import environment, run
from report_page import report_page
from sweeps import sweep

from applications.test_customers import ROUTER
from applications.test_journeys import NO_FAULT, script
from applications.test_lost_write_export import EU, US, figure

browser = chromium.browser

TABLE = {
    "TableName": "shop",
    "BillingMode": "PAY_PER_REQUEST",
    "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
    "AttributeDefinitions": [
        {"AttributeName": name, "AttributeType": "S"} for name in ("pk", "label")
    ],
    "GlobalSecondaryIndexes": [
        {
            "IndexName": "by-label",
            "KeySchema": [{"AttributeName": "label", "KeyType": "HASH"}],
            "Projection": {"ProjectionType": "ALL"},
        }
    ],
}
LATENCY = ROUTER | {"policy": "latency"}
PAY = [
    {"call": "POST /pay/{n}", "status": 201},
    {"call": "POST /pay/{n}", "status": 200, "after": "700ms"},
]
MOVE = [
    {"at": "2s", "fault": f"slow {US} rest --latency 2s --for 4s"},
    {"at": "3s", "do": f"route off {US}"},
]


def describe(place, journey, *, fault=None, env=None, rate="10/s", **keys):
    (place / "shop.json").write_text(json.dumps(TABLE))
    api = {"command": script("answer_shop.py"), "health": "/health", "env": env or {}}
    plan = {
        "topology": "two-small",
        "tables": ["shop.json"],
        "services": {"api": api},
        "router": ROUTER,
        "customers": {"regions": "all", "rate": rate, "journey": journey},
        "steps": fault and [{"at": "3s", "fault": fault}],
        "expect": ["rto < 8s"],
    }
    return json.dumps({key: value for key, value in (plan | keys).items() if value is not None})


def play(place, journey, *options, **keys):
    return run(place, describe(place, journey, **keys), *options)


def repeated(place):
    counts = collections.Counter((place / "ledger").read_text().split())
    return sum(count - 1 for count in counts.values())


def failures(report):
    return {
        check["figure"]: check for check in report["expectations"] if check["result"] == "broken"
    }


def test_the_wrong_answers_are_the_double_charges_of_the_ledger(tmp_path):
    # In real time, a busy machine can exceed the service's timeout, which adds downtime.
    status, report = play(tmp_path, PAY, steps=MOVE, clock="skip")
    assert (status, list(failures(report))) == (1, ["wrong answers"])
    assert figure(report, "wrong answers") == repeated(tmp_path) > 0
    assert f"wrong answers <= {repeated(tmp_path)}" in json.dumps(report["expectations"])
    assert (report["cause"]["kind"], figure(report, "rto")) == ("replication-lag", 0)
    first, second = report["journeys"]["wrongExample"]["calls"]
    assert (first["region"], second["region"]) == (US, EU)
    assert (first["problem"], second["problem"]) == (None, "HTTP 201 instead of 200")
    lookup = next(r for r in second["requests"] if r["factor"] == "replication-lag")
    assert (lookup["operation"], "/pay/" + lookup["key"]) == ("GetItem", second["request"][5:])


def test_wrong_answers_that_the_file_limits_pass(tmp_path):
    limits = ["wrong answers < 100", "rto < 8s", "lost < 100"]
    status, report = play(tmp_path, PAY, steps=MOVE, expect=limits, clock="skip")
    assert status == 0 and repeated(tmp_path) > 0
    assert report["expectations"][0]["value"] > 0


def test_the_second_winners_are_those_of_the_ledger(tmp_path):
    book = [{"call": "POST /seats/{shared}", "status": "201,409"}]
    status, report = play(tmp_path, book, *NO_FAULT, router=LATENCY, replication="aws")
    assert (status, report["cause"]["kind"]) == (1, "two-winners")
    journeys = report["journeys"]
    assert figure(report, "wrong answers") == repeated(tmp_path) > 0
    assert journeys["exclusiveSteps"] == ["POST /seats/{shared}"]
    calls = [journeys[name]["calls"][0] for name in ("rivalExample", "wrongExample")]
    assert {call["region"] for call in calls} == {US, EU}
    assert calls[0]["request"] == calls[1]["request"]


def test_a_name_that_an_index_guards_has_two_owners(tmp_path):
    status, report = play(
        tmp_path, ["POST /names/{shared}"], *NO_FAULT, router=LATENCY, replication="aws"
    )
    assert (status, report["cause"]["kind"]) == (1, "two-winners")


def test_one_region_sells_each_seat_once(tmp_path):
    status, report = play(tmp_path, ["POST /seats/{shared}"], *NO_FAULT)
    assert (status, repeated(tmp_path), report["journeys"]["failed"]) == (0, 0, 0)
    assert report["journeys"]["lostToRivals"] > 0


def test_a_step_that_the_losers_never_reach_is_not_down(tmp_path):
    """The distant customers win only while they are moved, and their last reads come too early."""
    read = {"call": "GET /taken/{shared}", "recheck": True, "after": "1500ms"}
    steps = [{"at": "3s", "do": f"route off {US}"}, {"at": "7s", "do": f"route on {US}"}]
    _, report = play(tmp_path, ["POST /seats/{shared}", read], steps=steps, replication="2s")
    assert figure(report, "stale reads") > 0 and report["journeys"]["lostToRivals"] > 0
    assert report["expectations"][0]["result"] == "held"


def test_a_step_that_accepts_every_rival_is_not_exclusive(tmp_path):
    status, report = play(tmp_path, ["POST /orders/{shared}"], *NO_FAULT)
    assert (status, report["journeys"]["exclusiveSteps"]) == (0, [])


@pytest.mark.parametrize(
    ("keys", "limit", "failed"),
    sweep(
        [
            ({"recheck": True}, "rto < 1s", []),
            ({"recheck": True}, "stale reads = 0", ["stale reads"]),
            ({"recheck": "5s"}, "rto < 1s", []),
            ({"recheck": "300ms"}, "rto < 1s", ["wrong answers"]),
            ({"fresh": True}, "rto < 1s", ["wrong answers"]),
        ],
        in_ci=2,
    ),
)
def test_the_file_decides_what_a_stale_read_means(tmp_path, keys, limit, failed):
    journey = ["POST /late/{n}", {"call": "GET /late/{n}", **keys}]
    status, report = play(tmp_path, journey, *NO_FAULT, expect=[limit], rate="4/s")
    assert (status, list(failures(report))) == (len(failed), failed)
    metric = "wrong answers" if "wrong answers" in failed else "stale reads"
    assert figure(report, metric) == report["journeys"]["started"]
    assert not failed or report["cause"]["kind"] == "no-request"


@pytest.mark.parametrize("shape", ["errors", "refuse"])
def test_errors_behind_a_200_are_downtime(tmp_path, shape):
    journey = [{"call": "POST /pay/{n}", "match": "done"}]
    fault = f"endpoint {US} --shape {shape} --for 6s"
    status, report = play(tmp_path, journey, fault=fault, env={"ERROR_STATUS": "200"})
    assert (status, figure(report, "wrong answers")) == (0, 0)
    assert figure(report, "rto") > 0.5 and report["faults"][0]["wasMet"]


def test_a_retry_repeats_the_mail_of_the_ledger(tmp_path):
    status, report = play(
        tmp_path,
        [{"call": "POST /mail/{n}", "retries": 2}],
        fault=f"endpoint {US} --shape errors --operation writes --share 30% --for 3s",
        outside={"mail": {"once": "$.order"}},
    )
    assert (status, list(failures(report))) == (1, ["repeated"])
    assert figure(report, "repeated") == report["journeys"]["retries"] == repeated(tmp_path)


READ_ORDER = ["POST /orders/{n}", {"call": "GET /orders/{n}", "after": "200ms", "recheck": True}]
THROTTLE = f"endpoint {US} --shape errors --error ThrottlingException --operation writes --for 4s"
STRONG = {"topology": "three-regions", "consistency": "strong", "router": LATENCY, "rate": "30/s"}


@pytest.mark.parametrize(
    ("journey", "keys", "kind", "prolonged_by"),
    sweep(
        [
            (READ_ORDER, {"fault": "pause-index shop --for 4s"}, "paused-index", None),
            (["POST /pay/{n}"], {"fault": THROTTLE}, "throttling", "checks-passed"),
            (
                ["POST /forward/{n}"],
                {"fault": f"partition {US} {EU} --for 4s", "router": LATENCY},
                "cross-region-call",
                "checks-passed",
            ),
            (
                ["POST /total/{n}"],
                {"fault": f"slow {US} rest --latency 100ms --for 4s", **STRONG},
                "replicated-write-conflict",
                None,
            ),
            (
                ["POST /broken/{n}"],
                {"fault": f"slow {US} {EU} --latency 10ms --for 3s"},
                "undetermined",
                None,
            ),
        ],
        in_ci=2,
    ),
)
def test_the_cause_is_what_the_failing_calls_met(tmp_path, journey, keys, kind, prolonged_by):
    status, report = play(tmp_path, journey, expect=["availability > 99%"], **keys)
    cause = report["cause"]
    # Timing decides whether one region loses nearly every conflict while its checks pass.
    if kind == "replicated-write-conflict" and cause["prolongedBy"]:
        prolonged_by = "checks-passed"
    assert (status, cause["kind"], cause["prolongedBy"]) == (1, kind, prolonged_by)
    assert cause["remedy"] and ("health" in cause["sentence"]) == bool(prolonged_by)
    assert report["faults"][0]["wasMet"] == (kind != "undetermined")


@pytest.mark.release
def test_a_set_marks_the_row_whose_fault_met_nobody(tmp_path):
    (tmp_path / "shop.yaml").write_text(describe(tmp_path, READ_ORDER))
    rows = "slow-replication,region-errors"
    command = [BINARY, "run", "shop.yaml", "--scenarios", rows, "--output", "set"]
    printed = subprocess.run(
        command, cwd=tmp_path, env=environment(tmp_path), capture_output=True, text=True
    ).stdout
    report = json.loads((tmp_path / "set/report.json").read_text())
    [row] = [row for row in report["rows"] if row["verdict"] == "notTested"]
    assert row["scenario"] == "slow-replication" and "failover-with-lag" in row["reason"]
    assert report["verdict"] != "held" and report["reason"].endswith("slow")
    assert all("slow-replication" in line for line in printed.splitlines() if "NOT TESTED" in line)
    assert "NOT TESTED" in printed


def test_a_hostile_key_and_response_stay_text(tmp_path, browser):
    markup = "</script><img src=x>]]>"
    body = {"text": markup + "\x1b[31m\x9b2J\u202e\r\n::error::boom\x07"}
    journey = [{"call": "POST /quote/{n}", "body": body, "status": 201}]
    assert play(tmp_path, journey, *NO_FAULT, rate="2/s")[0] == 1
    [folder] = (tmp_path / "atoll" / "runs").iterdir()
    printed = subprocess.run([BINARY, "report", folder], capture_output=True).stdout.decode()
    results = (folder / "junit.xml").read_text()
    with report_page(browser, tmp_path, folder.name) as page:
        page.check_layout()
        assert page.tab.locator("img").count() == 0
        shown = page.tab.inner_text("#journeys")
    # The response and the key of the request each appear once.
    assert printed.count(markup) == shown.count(markup) == 2
    assert ElementTree.fromstring(results).find(".//failure") is not None
    for text in (printed, shown, results):
        assert not re.search("[\x07\x1b\x9b\u202e]|^\\s*::", text, re.MULTILINE)


def echoed(place):
    """Returns the cookies, the user agent, the path and the body of the first journey's calls."""
    rows = [json.loads(line) for line in (place / "ledger").read_text().splitlines()]
    return [row[1:] for row in rows if row[0] == "1"]


def test_cookies_agree_with_the_jar_of_the_standard_library(tmp_path):
    seed = random.randrange(1 << 32)
    print("seed", seed)
    draw = random.Random(seed).choice
    paths = ["/echo/a", "/echo/a/b", "/echo/ab/c", "/echo/b/c"]
    scopes = ["", "; Path=/", "; path=/echo/a", "; Path=/echo/a/", "; Path=/echo/b"]
    lives = [
        "",
        "",
        "; Max-Age=0",
        "; max-age=-1",
        "; Max-Age=900; Expires=Fri, 02 Jan 1970 00:00:00 GMT",
    ]
    lives += ["; Expires=Sun, 06-Nov-94 08:49:37 GMT", "; expires=Wed, 01 Jan 2098 00:00:00 GMT"]
    steps = [
        (draw(paths), [f"{draw('xy')}={draw(['', n])}{draw(scopes)}{draw(lives)}"])
        for n in range(20)
    ]
    journey = [
        {"call": f"GET {path}", "headers": {"X-Set": "|".join(lines), "X-Journey": "{n}"}}
        for path, lines in steps
    ]
    play(tmp_path, journey, *NO_FAULT, rate="1/s")
    jar = http.cookiejar.CookieJar()
    for (path, lines), (cookies, *_) in zip(steps, echoed(tmp_path), strict=True):
        request, headers = (
            urllib.request.Request("http://shop.test" + path),
            email.message.Message(),
        )
        jar.add_cookie_header(request)
        expected = request.get_header("Cookie") or ""
        assert sorted((cookies or "").split("; ")) == sorted(expected.split("; "))
        for line in lines:
            headers["Set-Cookie"] = line
        jar.extract_cookies(types.SimpleNamespace(info=lambda headers=headers: headers), request)


def test_a_call_has_an_agent_the_types_of_yaml_and_a_saved_header(tmp_path):
    headers = {"X-Journey": "{n}"}
    journey = [
        {
            "call": "POST /echo/a",
            "body": "BODY",
            "headers": headers,
            "save": {"to": "header Location"},
        },
        {"call": "GET {to}&b={n}", "headers": headers | {"User-Agent": "mine"}},
    ]
    body = "[True, FALSE, +1, -.5, 2., 1e3, 0x1F, 0o17, 007, yes, 'True', ., -, 1.2.3]"
    run(tmp_path, describe(tmp_path, journey, rate="1/s").replace('"BODY"', body), *NO_FAULT)
    (_, agent, _, sent), (_, own_agent, path, _) = echoed(tmp_path)
    texts = ["007", "yes", "True", ".", "-", "1.2.3"]
    assert json.loads(sent) == [True, False, 1, -0.5, 2, 1000, 31, 15, *texts]
    assert (agent, own_agent, path) == ("atoll-journey", "mine", "/echo/next?a=7&b=1")

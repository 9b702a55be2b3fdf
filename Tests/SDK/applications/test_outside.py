"""Outside services, and the harm of stream functions that run twice or never."""

import json
import subprocess
from xml.etree import ElementTree

import chromium
import pytest
from conftest import BINARY
from sweeps import sweep

from applications.test_functions import counter, notes
from applications.test_journeys import NO_FAULT, script
from applications.test_lost_write_export import EU, US, figure
from applications.test_services import SHOP, plan_text, rehearse

browser = chromium.browser

MAIL, BANK = "ATOLL_MAIL_URL", "ATOLL_BANK_URL"
MARKUP = "<img src=x>\x1b[31m"


def warnings(report):
    return " ".join(notice["text"] for notice in report["warnings"])


def checks(report):
    return {check["text"]: check for check in report["expectations"]}


def mailer(place, consumer, rule):
    plan = counter(place, consumer, MAIL="${ATOLL_MAIL_URL}")
    return plan | {"outside": {"mail": rule}, "steps": None}


def calling(place, calls, **keys):
    (place / "calls.json").write_text(json.dumps(calls))
    services = SHOP["services"] | {"caller": script("outside_caller.py")}
    wait = f"until [ -e responses-{US}.json -a -e responses-{EU}.json ]; do sleep 0.1; done"
    return SHOP | {"services": services, "after-start": wait, "verify": None, **keys}


def test_a_function_in_every_region_mails_each_order_twice(tmp_path):
    status, report = rehearse(tmp_path, mailer(tmp_path, "all", {"once": "$.order"}), *NO_FAULT)
    orders = len(notes(tmp_path, "confirmed"))
    (mail,) = report["outside"]
    assert (status, figure(report, "repeated")) == (1, orders)
    assert mail["regions"] == [{"region": US, "calls": orders}, {"region": EU, "calls": orders}]
    assert {call["region"] for call in mail["example"]["calls"]} == {US, EU}
    assert f"expect repeated of mail <= {orders}" in report["reason"]
    assert report["cause"]["kind"] == "repeated-call" and "trigger" in report["cause"]["sentence"]


@pytest.mark.parametrize(
    "keys",
    sweep(
        [
            {"expect": ["delivered twice = 0"]},
            {"expect": ["lost = 0"]},
            {"expect": ["lost < 1000", "delivered twice < 1000"], "verify": "false"},
        ],
        in_ci=1,
    ),
    ids=["delivered twice", "lost", "verify"],
)
def test_the_cause_names_a_function_that_counts_in_every_region(tmp_path, keys):
    plan = counter(tmp_path, COUNTS="yes") | {"steps": None} | keys
    status, report = rehearse(tmp_path, plan, *NO_FAULT)
    assert (status, report["cause"]["kind"]) == (1, "stream-function")
    sentence = report["cause"]["sentence"]
    # A loss names only the region of the losing write, which can be either.
    names_regions = any if keys["expect"] == ["lost = 0"] else all
    assert "Count wrote total" in sentence and names_regions(name in sentence for name in (US, EU))


@pytest.mark.parametrize(("consumer", "is_twice"), [("all", True), (EU, False)])
def test_an_idempotency_key_or_one_consumer_mails_once(tmp_path, consumer, is_twice):
    rule = {"once": "$.order"} | ({"idempotent": "$.order"} if is_twice else {})
    status, report = rehearse(tmp_path, mailer(tmp_path, consumer, rule), *NO_FAULT)
    assert (status, checks(report)["repeated of mail = 0"]["result"]) == (0, "held")
    assert (figure(report, "delivered twice") > 0) == is_twice


def test_a_second_delivery_that_no_rule_checks_is_possible_harm(tmp_path):
    status, report = rehearse(tmp_path, mailer(tmp_path, "all", {}), *NO_FAULT)
    assert (status, checks(report)["delivered twice = 0"]["result"]) == (2, "undecided")


def test_keys_ids_and_limits_of_single_calls(tmp_path):
    order, long = json.dumps({"order": {"id": MARKUP}}), "k" * 5000
    calls = {
        US: [
            [BANK, '{"order": 1, "key": "a"}'],
            [BANK, "order=1&key=a"],
            [BANK, f"order=2&key={long}1"],
            [BANK, f"order=3&key={long}2"],
            [MAIL, order],
            [MAIL, order],
            [MAIL, "order%5Bid%5D=7"],
            ["ATOLL_SMS_URL", "plain text"],
            ["ATOLL_PUSH_URL", 2 << 20],
        ],
        EU: [[BANK, '{"order": 1, "key": "a"}'], [MAIL, '{"order": {"id": 7}}']],
    }
    once = {"once": "$.order"}
    outside = {"bank": once | {"idempotent": "$.key"}, "mail": {"once": "$.order.id"}}
    outside |= {"sms": once, "push": once, "fax": once, "audit": {}}
    plan = calling(tmp_path, calls, outside=outside, expect=["repeated of bank = 0"])
    status, report = rehearse(tmp_path, plan, *NO_FAULT)
    results = {text.split()[2]: check["result"] for text, check in checks(report).items()}
    unknown = dict.fromkeys(["sms", "push", "fax"], "undecided")
    assert (status, results) == (1, {"bank": "held", "mail": "broken", **unknown})
    assert checks(report)["repeated of mail = 0"]["value"] == 2
    assert "Nothing called audit" in warnings(report)
    first, second = (json.loads((tmp_path / f"responses-{r}.json").read_text()) for r in (US, EU))
    assert first[0] == first[1] == second[0] and first[-1] is None
    assert len({*first, *second}) == len(first + second) - 2

    # One repetition is across regions and one is not, so the example is the former.
    assert report["outside"][1]["example"]["key"] == "7"


def test_a_key_stays_text_in_every_view(tmp_path, browser):
    calls = {US: [[MAIL, json.dumps({"order": MARKUP})]] * 2}
    plan = calling(tmp_path, calls, outside={"mail": {"once": "$.order"}}, expect=["lost = 0"])
    status, report = rehearse(tmp_path, plan, *NO_FAULT)
    assert (status, report["outside"][0]["example"]["key"]) == (1, MARKUP)
    assert "same region" in report["cause"]["sentence"]
    (html,) = tmp_path.rglob("report.html")
    text = subprocess.run([BINARY, "report", html.parent], capture_output=True, text=True).stdout
    assert "<img src=x>\\u{1b}[31m" in text and "\x1b" not in text
    ElementTree.parse(html.with_name("junit.xml"))
    tab = chromium.Page(browser, html.as_uri()).tab
    assert "<img src=x>" in tab.inner_text("#outside") and tab.locator("img").count() == 0


@pytest.mark.parametrize(
    ("lines", "message"),
    [
        ("outside: {mail: {once: order}}", "such as $.order"),
        ("outside: {mail: {onec: $.order}}", "once"),
        ("outside: {mail: $.order}", "must be a mapping"),
        ("outside: [mail]", "must be a mapping"),
        ("outside: {}", "1 to 8"),
        ("outside: {api: {}}", "ATOLL_API_URL"),
        ("outside: {a-b: {}, a_b: {}}", "ATOLL_A_B_URL"),
        ("outside: {2fa: {}}", "starts with a letter"),
        ("expect: [repeated = 0]\noutside: {mail: {}}", "with once"),
        ("expect: [repeated of fax = 0]\noutside: {mail: {once: $.a}}", "'fax'"),
        ("expect: [wrong answers = 0]", "needs a journey"),
    ],
)
def test_a_mistake_is_refused_with_its_line(tmp_path, lines, message):
    (tmp_path / "a.yaml").write_text(f"regions: [{US}, {EU}]\nservices: {{api: x}}\n{lines}\n")
    command = [BINARY, "run", "a.yaml", "--check"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == 2 and "a.yaml:3" in done.stderr and message in done.stderr


def test_a_simulation_refuses_outside_services(tmp_path):
    (tmp_path / "a.yaml").write_text(
        plan_text(tmp_path, {"services": {"api": "x"}, "outside": {"mail": {}}})
    )
    command = [BINARY, "run", "a.yaml", "--simulate"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == 2 and "outside cannot be simulated" in done.stderr

"""Experiments with services, a router, parameters and verify."""

import contextlib
import json
import shlex
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from conftest import BINARY, Cluster, regions_text, wait_until
from experiments.test_run import environment, notices, run

from applications.test_lost_write_export import EU, US, define_table, figure

PYTHON = shlex.quote(sys.executable)
SERVICE = f"{PYTHON} {shlex.quote(str(Path(__file__).with_name('order_service.py')))}"
API = {"command": SERVICE, "health": "/health"}
SHOP = {
    "services": {"api": API},
    "router": {"service": "api", "interval": "1s", "threshold": 2, "ttl": "1s"},
    "probe": {"url": "/orders/{n}", "method": "POST", "rate": "10/s", "timeout": "5s"},
    "verify": f"{SERVICE} audit",
}
# The first process of the tree, and an orphan in a session of its own.
TREE = "(setsid sleep 600 & echo $! >> $AWS_REGION); echo $$ >> $AWS_REGION; exec sleep 600"


def plan_text(place: Path, plan: dict[str, Any]) -> str:
    define_table(place, "shop", pk="S")
    keys = {"topology": "two-small", "tables": ["shop.json"], **plan}
    return json.dumps({key: value for key, value in keys.items() if value is not None})


def rehearse(place: Path, plan: dict[str, Any], *options: str) -> tuple[int, Any]:
    return run(place, plan_text(place, plan), *options)


def ledger_regions(place: Path) -> list[str]:
    return (place / "ledger").read_text().split()[1::2]


def tree_states(place: Path, region: str) -> str:
    """One letter for each process that TREE has had: T is frozen, R runs, and - is gone."""
    states = ""
    for pid in (place / region).read_text().split():
        try:
            states += "T" if ") T " in Path(f"/proc/{pid}/stat").read_text() else "R"
        except OSError:
            states += "-"
    return states


@contextlib.contextmanager
def holding(place: Path, plan: dict[str, Any]) -> Iterator[subprocess.Popen[bytes]]:
    (place / "held.yaml").write_text(plan_text(place, plan))
    command, log = [BINARY, "run", "held.yaml", "--hold", "--json"], place / "progress"
    with (
        log.open("w") as errors,
        subprocess.Popen(
            command, cwd=place, env=environment(place), stdout=subprocess.PIPE, stderr=errors
        ) as process,
    ):
        try:
            wait_until(lambda: "holding until" in log.read_text() or process.poll(), 120)
            yield process
        finally:
            process.kill()
            print(log.read_text())


def control(place: Path, *arguments: str) -> None:
    variables = environment(place) | {"ATOLL_DIR": str(next(place.rglob("held-1/cluster")))}
    subprocess.run([BINARY, *arguments], env=variables, check=True, timeout=120)


def test_a_copy_dies_and_returns_with_its_region(tmp_path: Path) -> None:
    plan = SHOP | {
        "parameters": {"outage": "1h"},
        "steps": [{"at": "2s", "fault": "region-down us-east-1 --for ${outage}"}],
        "expect": ["rto < 60s", "lost = 0"],
    }
    status, report = rehearse(tmp_path, plan, "--set", "outage=6s")
    assert status == 0, report["reason"]
    assert [[change["state"] for change in copy["states"]] for copy in report["services"]] == [
        ["starting", "running", "killed", "starting", "running"],
        ["starting", "running"],
    ]
    assert set(ledger_regions(tmp_path)) == {US, EU}
    assert figure(report, "rto") > 0
    assert "--set outage=6s" in report["repeat"][0]


def test_an_audit_that_repairs_hides_no_loss(tmp_path: Path) -> None:
    steps = [
        {"at": "1s", "fault": f"pause-replication {US} {EU} --for 5s"},
        {"at": "3s", "fault": f"region-down {US}"},
    ]
    status, report = rehearse(tmp_path, SHOP | {"steps": steps})
    assert status == 1 and "orders are missing" in report["reason"]
    assert figure(report, "lost") >= int(report["verify"]["lastOutput"].split()[0]) > 0


def test_a_runbook_evacuates_the_customers_of_a_program(tmp_path: Path) -> None:
    (tmp_path / "runbook.py").write_text(
        "import boto3, os\n"
        "arc = boto3.client('route53-recovery-cluster')\n"
        "assert arc.meta.endpoint_url == os.environ['AWS_ENDPOINT_URL_DYNAMODB']\n"
        "arns = [c['RoutingControlArn'] for c in arc.list_routing_controls()['RoutingControls']]\n"
        "arn = next(arn for arn in arns if arn.endswith('us-east-1'))\n"
        "arc.update_routing_control_state(RoutingControlArn=arn, RoutingControlState='Off')\n"
    )
    plan = SHOP | {
        "probe": None,
        "program": 'curl -s --rate 10/s -X POST "$ATOLL_SERVICE_URL/orders/[1-9999]"',
        "router": SHOP["router"] | {"keep-alive": "1s"},
        "steps": [{"at": "2s", "run": f"{PYTHON} runbook.py"}],
        "expect": ["rto < 60s", "lost = 0"],
    }
    status, report = rehearse(tmp_path, plan)
    assert status == 0, report["reason"]
    assert [fault["title"] for fault in report["faults"]] == [f"route off {US}"]
    regions = ledger_regions(tmp_path)
    assert (regions[0], regions[-1]) == (US, EU)


def test_faults_reach_the_whole_tree_and_nothing_outlives_a_killed_run(tmp_path: Path) -> None:
    with holding(tmp_path, {"services": {"worker": TREE}}) as process:
        for arguments, states in [
            (("fault", "freeze", f"worker@{US}"), "TT"),
            (("heal", "--all"), "RR"),
            (("fault", "kill", f"worker@{US}"), "--"),
            (("heal", "--all"), "--RR"),
            (("fault", "restart", f"worker@{US}"), "----RR"),
            (("fault", "region-down", US, "--shape", "silent"), "----TT"),
        ]:
            control(tmp_path, *arguments)
            wait_until(lambda states=states: tree_states(tmp_path, US) == states, what=states)
        assert tree_states(tmp_path, EU) == "RR"
        process.kill()
        wait_until(lambda: set(tree_states(tmp_path, US) + tree_states(tmp_path, EU)) == {"-"})


def test_a_held_run_reports_manual_faults_at_ctrl_c(tmp_path: Path) -> None:
    with holding(tmp_path, SHOP) as process:
        control(tmp_path, "fault", "kill", f"api@{US}")
        wait_until(lambda: EU in ledger_regions(tmp_path))
        process.send_signal(signal.SIGINT)
        report = json.loads(process.communicate(timeout=120)[0])
    assert process.returncode == 0, report["reason"]
    assert [fault["title"] for fault in report["faults"]] == [f"kill api@{US}"]


@pytest.mark.parametrize("restart", [False, True])
def test_an_exit_is_always_reported(tmp_path: Path, restart: bool) -> None:
    command = "until rm crash 2>/dev/null; do sleep 0.1; done; echo out of ink; exit 3"
    plan = {
        "services": {"mailer": {"command": command, "regions": EU, "restart": restart}},
        "steps": [{"at": "0s", "run": f"touch crash; {SERVICE} put a"}],
        "verify": "true",
        "expect": ["lost = 0"],
    }
    status, report = rehearse(tmp_path, plan)
    assert (status, report["services"][0]["restarts"]) == ((0, 1) if restart else (1, 0))
    assert f"mailer@{EU} exited by itself" in (notices(report) if restart else report["reason"])
    assert report["services"][0]["exits"][0]["lastOutput"] == "out of ink"


@pytest.mark.release
def test_variables_log_limits_and_services_that_never_stop_writing(tmp_path: Path) -> None:
    value = "a'b\"; touch injected $(touch injected) `touch injected`"
    worker = {
        "command": "env | grep -E '^(AWS_(ENDP|.*REGION)|ATOLL_|MY_|PORT)' > $AWS_REGION; "
        f"yes | head -c 20000000; while {SERVICE} put $AWS_REGION; do sleep 0.1; done",
        "directory": "sub",
        "extra-ports": ["MY_PORT"],
        "env": {"MY_TEXT": "${word} ${MY_PORT} ${other}"},
    }
    plan = {
        "parameters": {"word": "plain"},
        "replication": "2s",
        "services": {"api": API, "worker": worker},
        "after-start": "echo $ATOLL_API_EU_WEST_1_URL > url; curl -fs $(cat url)/health",
        "verify": 'echo "${word}" | tee verified',
        "expect": ["lost = 0"],
    }
    (tmp_path / "sub").mkdir()
    status, report = rehearse(tmp_path, plan, "--set", f"word={value}")
    assert status == 0, report["reason"]
    assert report["verify"]["lastOutput"] == "[withheld]" and not list(tmp_path.rglob("injected"))
    assert (tmp_path / "verified").read_text() == value + "\n"
    us, eu = (
        dict(line.split("=", 1) for line in (tmp_path / "sub" / name).read_text().splitlines())
        for name in (US, EU)
    )
    assert eu["MY_TEXT"] == f"{value} {eu['MY_PORT']} ${{other}}"
    assert eu["AWS_DEFAULT_REGION"] == EU
    assert eu["ATOLL_API_URL"] == (tmp_path / "url").read_text().strip() != us["ATOLL_API_URL"]
    for service in ("DYNAMODB_STREAMS", "KMS", "FIS", "ROUTE53_RECOVERY_CLUSTER"):
        name = f"AWS_ENDPOINT_URL_{service}"
        assert eu[name] == eu["AWS_ENDPOINT_URL_DYNAMODB"] != us[name]
    assert 3 << 20 < sum(log.stat().st_size for log in tmp_path.rglob(f"worker@{EU}.*")) <= 8 << 20


@pytest.mark.parametrize(
    "verify, expected, reason",
    [
        ("echo 3 are missing; exit 4", 1, "verify failed (exit 4): 3 are missing"),
        ("./no-audit", 2, "command not found"),
        ({"command": "trap 'exit 0' TERM; sleep 600", "timeout": "1s"}, 2, "no result after"),
    ],
    ids=["fails", "missing", "hangs"],
)
def test_verify_without_services(tmp_path: Path, verify: Any, expected: int, reason: str) -> None:
    status, report = rehearse(tmp_path, {"program": f"{SERVICE} put a", "verify": verify})
    assert status == expected and reason in report["reason"]


def test_writes_that_services_lose_during_verify_do_not_pass(tmp_path: Path) -> None:
    conflict = "curl -fsX POST $ATOLL_API_US_EAST_1_URL/same $ATOLL_API_EU_WEST_1_URL/same"
    plan = SHOP | {
        "verify": f"atoll fault partition {US} {EU} && {conflict} && atoll heal --all",
        "expect": ["lost = 0"],
    }
    status, report = rehearse(tmp_path, plan)
    assert status == 2 and "lost 1 write while verify ran" in report["reason"]


def test_the_summary_names_fault_options_that_miss_the_services(tmp_path: Path) -> None:
    faults = [f"slow {US} {EU} --loss 1%", f"endpoint {US} --shape silent --connect-timeout"]
    steps = [{"at": "0s", "fault": f"{fault} --for 1s"} for fault in faults]
    notes = notices(rehearse(tmp_path, {"services": {"api": API}, "steps": steps})[1])
    assert "still accept connections" in notes and "calls to other regions" in notes


def test_the_requests_of_verify_are_no_evidence(tmp_path: Path) -> None:
    status, report = rehearse(tmp_path, {"verify": f"{SERVICE} put a"})
    assert (status, report["verify"]["text"], report["traffic"]["requests"]) == (2, "exit 0", 0)


def test_a_service_that_cannot_start_is_explained(tmp_path: Path) -> None:
    with socket.create_server(("127.0.0.1", 0)) as busy:
        for settings, texts in [
            ({"command": "no-server", "restart": True}, ["did not start", "no-server: not found"]),
            ({"command": "echo stuck; sleep 600", "start-timeout": "3s"}, ["listens", "stuck"]),
            ({"port": {EU: busy.getsockname()[1]}}, [f"api@{EU}", "in use by process"]),
        ]:
            status, output = rehearse(tmp_path, {"services": {"api": API | settings}})
            assert status == 2 and all(text in output for text in texts)


def test_the_commands_for_a_kept_cluster_work(tmp_path: Path) -> None:
    plan = {"program": f"{SERVICE} put a", "verify": "true", "expect": ["lost = 0"]}
    assert rehearse(tmp_path, plan, "--keep")[0] == 0
    kept = next(tmp_path.rglob("kept-cluster.txt"))
    for number in range(2, 30):
        newer = kept.parent.with_name(f"experiment-{number}")
        newer.mkdir()
        (newer / "report.json").write_text("{}")
    rehearse(tmp_path, {"tables": None, "load": {US: "1/s"}}, "--simulate")
    assert not kept.parent.with_name("experiment-2").exists()
    (tmp_path / "ledger").write_text(f"a {US}\n")
    _, *start, delete = kept.read_text().splitlines()
    script = "\n".join([*start, f"{SERVICE} audit", delete])
    variables = environment(tmp_path)
    variables["PATH"] = f"{BINARY.parent}:{variables['PATH']}"
    output = subprocess.check_output(["sh", "-c", script], cwd=tmp_path, env=variables, timeout=120)
    assert b"0 orders are missing" in output and not kept.parent.exists()


def test_repetitions_share_a_running_cluster(tmp_path: Path) -> None:
    plan = SHOP | {"steps": [{"at": "1s", "do": f"route off {US}"}]}
    (tmp_path / "twice.yaml").write_text(plan_text(tmp_path, plan))
    cluster = Cluster("two-small", options=("--record", str(tmp_path / "record")))
    with contextlib.closing(cluster):
        command = [
            BINARY,
            "run",
            tmp_path / "twice.yaml",
            "--cluster",
            "two-small",
            "--repeat",
            "2",
        ]
        subprocess.run(
            command, cwd=cluster.directory, env=cluster.environment, check=True, timeout=200
        )
        logs = [log.read_text() for log in cluster.directory.rglob("api@*.log")]
    assert len(logs) == 4 and all("POST /orders" in log for log in logs)


def test_both_consistency_modes_run_the_application(tmp_path: Path) -> None:
    (tmp_path / "three.yaml").write_text(regions_text(US, "us-east-2", EU))
    plan = SHOP | {"topology": "three.yaml", "consistency": "both", "setup": "rm -f ledger"}
    status, report = rehearse(tmp_path, plan | {"expect": ["lost = 0"]})
    assert status == 0, report["reason"]
    assert [log.read_text() for log in tmp_path.rglob("verify.log")] == [
        "0 orders are missing\n"
    ] * 2


@pytest.mark.parametrize(
    "change, options, message",
    [
        ({"services": {"api": {"health": "/"}}}, "", "needs a command"),
        ({"services": {"../api": "true"}}, "", "a name starts with a letter"),
        ({"services": {"service": "true"}}, "", "rename the service"),
        ({"services": {"api": API | {"regions": ["mars"]}}}, "", "expected one of us-east-1"),
        ({"services": {"api": API | {"port": 8081}}}, "", "cannot share a port"),
        ({"router": "apo"}, "", "unknown service 'apo'"),
        ({"router": None}, "", "has no router"),
        ({"probe": None}, "", "nothing calls the router"),
        ({"probe": None, "load": {US: "1/s"}}, "", "would carry no calls"),
        ({"steps": [{"at": "1s", "fault": f"kill web@{US} --for 1s"}]}, "", f"web@{US}"),
        ({"parameters": {"PATH": "x"}}, "", "rename it"),
        ({"parameters": {"outage": "1s"}}, "--set outgae=2s", "unknown parameter"),
        ({"probe": None}, "--simulate", "services cannot be simulated"),
        ({}, "--hold --repeat 2", "cannot be combined"),
    ],
)
def test_bad_input_is_rejected(tmp_path: Path, change: Any, options: str, message: str) -> None:
    status, output = rehearse(tmp_path, SHOP | change, *options.split())
    assert status == 2 and message in output and "starting" not in output


@pytest.mark.parametrize("text", ["", "# later\n", "---\n", "{}"])
def test_an_empty_file_is_rejected(tmp_path: Path, text: str) -> None:
    status, output = run(tmp_path, text)
    assert status == 2 and "the experiment is empty" in output

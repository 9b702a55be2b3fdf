"""The Java adapter, on the corpus in adapters/java. scripts/prepare.d/java installs the tools."""

import http.server
import json
import os
import pathlib
import shutil
import socket
import subprocess
import threading

import pytest
from conftest import BINARY, ROOT, end_with_parent

pytestmark = pytest.mark.release

ADAPTER = ROOT / "Sources" / "Lab" / "Explore" / "Adapters" / "java"
CORPUS = ROOT / "Tests" / "SDK" / "adapters" / "java"
AWS_JARS = ROOT / ".build" / "adapters" / "java"
DEBIAN_JARS = """junit4 junit-jupiter-api junit-jupiter-engine junit-jupiter-params
    junit-platform-commons junit-platform-console junit-platform-engine junit-platform-launcher
    junit-platform-reporting junit-vintage-engine opentest4j opentest4j-reporting-events
    opentest4j-reporting-schema picocli"""
CLASS_PATH = ["target/classes", "target/test-classes", f"{AWS_JARS}/*"]
CLASS_PATH += [f"/usr/share/java/{name}.jar" for name in DEBIAN_JARS.split()]
JAVA = ["java", "-cp", ":".join(CLASS_PATH)]
CONSOLE = [*JAVA, "org.junit.platform.console.ConsoleLauncher"]
MAVEN = ["mvn", "--batch-mode", "--offline", "-Dmaven.repo.local=/usr/share/maven-repo"]
START = ["sh", ADAPTER / "start.sh"]

# The class, effect and test of each program's finding.
BUGS = {
    "Accounts": ("data-loss", "crash", "transfers"),
    "Hosts": ("wrong-result", "short-page", "listsHosts"),
    "Profiles": ("wrong-result", "stale-read", "savesProfiles"),
    "Stock": ("data-loss", "race", "takesStock"),
    "Views": ("data-loss", "lost-response", "countsViews"),
}


class Project:
    """A copy of the corpus."""

    def __init__(self, folder):
        self.folder = shutil.copytree(CORPUS, folder / "the corpus")
        self.environment = {
            **os.environ,
            "ATOLL_DIR": str(folder),
            "AWS_EC2_METADATA_DISABLED": "true",
            "AWS_JARS": str(AWS_JARS),
            # Short runs do not repay the optimizing compiler.
            "JAVA_TOOL_OPTIONS": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC",
            "XDG_CACHE_HOME": str(folder / "cache"),
        }

    def run(self, *command, status=0, **variables):
        done = subprocess.run(
            command,
            cwd=self.folder,
            env={**self.environment, **variables},
            capture_output=True,
            text=True,
            preexec_fn=end_with_parent,
            timeout=900,
        )
        assert done.returncode == status, done.stdout + done.stderr
        return done

    def explore(self, options, *command, status=1, fallback=None):
        words = f"explore --json --no-resume --timeout 2m {options} --".split()
        report = json.loads(self.run(BINARY, *words, *command, status=status).stdout)
        assert "fails after its runner" not in str(report["notTried"])
        assert (report.get("fallback") or {}).get("step") == fallback, report
        return report

    def outcomes(self, work, *command, **variables):
        """Orders each test once, as the explorer would, and returns how each has ended."""
        pending, outcomes = [], {}

        class Explorer(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                if "tests" in message:
                    pending.extend(message["tests"])
                elif "phase" not in message:
                    outcome = "skipped" if message["isSkipped"] else "passed"
                    name = pending.pop().partition("#")[2]
                    outcomes[name] = message.get("failure", {}).get("message", outcome)
                self.send_response(200)
                self.end_headers()
                self.wfile.write(json.dumps({"test": pending[-1] if pending else None}).encode())

        with http.server.HTTPServer(("127.0.0.1", 0), Explorer) as server:
            threading.Thread(target=server.serve_forever).start()
            url = f"http://127.0.0.1:{server.server_port}/runner"
            variables.update(ATOLL_EXPLORE=url, ATOLL_ADAPTER_WORK=str(work))
            try:
                self.run(*START, *command, **variables)
            finally:
                server.shutdown()
        return outcomes


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    project = Project(tmp_path_factory.mktemp("java"))
    project.run(*MAVEN, "test-compile")
    return project


@pytest.fixture(scope="module")
def findings(project):
    report = project.explore("--scope single-region", *MAVEN, "test", "-Dtest=buggy.ShopTest")
    assert len(report["findings"]) == len(BUGS), report
    return {pathlib.Path(finding["file"]).stem: finding for finding in report["findings"]}


def assert_names_bug(finding, program):
    file = f"src/main/java/buggy/{program}.java"
    assert (finding["class"], finding["effect"], finding["file"]) == (*BUGS[program][:2], file)
    assert "Bug:" in (CORPUS / file).read_text().splitlines()[finding["line"] - 2]


@pytest.mark.parametrize("program", BUGS)
def test_a_finding_names_the_test_and_the_line(findings, program):
    assert_names_bug(findings[program], program)
    assert findings[program]["test"] == f"buggy.ShopTest#{BUGS[program][2]}"


def test_the_fixed_twins_pass(project):
    report = project.explore("--scope single-region", *CONSOLE, "-p", "fixed", status=0)
    assert (report["verdict"], report["tests"]) == ("PASS", len(BUGS))
    assert {note["class"] for note in report["notes"]} <= {"error-surfaced", "slow-recovery"}


def test_a_finding_replays(project, findings):
    options = ["--json", "--timeout", "2m", "--replay", findings["Stock"]["replay"]]
    [finding] = json.loads(project.run(BINARY, "explore", *options, status=1).stdout)["findings"]
    assert_names_bug(finding, "Stock")


@pytest.mark.parametrize("option", ["--unit file", "--test src/test/java/buggy/ShopTest.java"])
def test_a_file_can_be_the_unit(project, option):
    report = project.explore(f"{option} --effect short-page", *CONSOLE, "-c", "buggy.ShopTest")
    [finding] = report["findings"]
    assert_names_bug(finding, "Hosts")
    assert finding["test"] == "src/test/java/buggy/ShopTest.java"


def test_a_whole_command_has_call_sites(project):
    command = [*CONSOLE, "-m", "buggy.ShopTest#listsHosts"]
    [finding] = project.explore("--whole-command --effect short-page", *command)["findings"]
    assert_names_bug(finding, "Hosts")


@pytest.mark.parametrize(
    ("unit", "command"),
    [
        ("test", [*MAVEN, "surefire:test", "-Dengine=junit-jupiter-api", "-Dtest=LegacyTest"]),
        ("test", [*CONSOLE, "-c", "buggy.LegacyTest"]),
        ("file", [*JAVA, "org.junit.runner.JUnitCore", "buggy.LegacyTest"]),
    ],
    ids=["surefire", "vintage", "core"],
)
def test_junit_4(project, unit, command):
    report = project.explore(f"--unit {unit} --effect lost-response", *command)
    [finding] = report["findings"]
    assert_names_bug(finding, "Views")
    assert finding["test"].endswith("#countsViews" if unit == "test" else "/LegacyTest.java")
    assert "failing-test" not in {note["class"] for note in report["notes"]}


def test_finds_a_lost_update_of_a_bean(project):
    [finding] = project.explore("--effect race", *CONSOLE, "-c", "mapped.LibraryTest")["findings"]
    assert (finding["class"], finding["test"]) == ("data-loss", "mapped.LibraryTest#addsBook")
    assert "Bug:" in (CORPUS / finding["file"]).read_text().splitlines()[finding["line"] - 2]


def test_the_enhanced_client_maps_the_classes_of_each_trial(project, tmp_path):
    outcomes = project.outcomes(tmp_path, *CONSOLE, "-c", "mapped.SchemaTest")
    assert outcomes == {"mapsAnImmutableClass": "passed", "mapsNestedClasses": "passed"}


def test_a_test_that_needs_its_own_loader_gets_a_jvm_for_each_trial(project):
    command = [*CONSOLE, "-c", "buggy.SystemLoaderTest"]
    [finding] = project.explore("--effect race", *command, fallback="process")["findings"]
    assert_names_bug(finding, "Stock")
    assert finding["test"] == "buggy.SystemLoaderTest#takesStock"


@pytest.mark.parametrize(
    ("isolation", "command"),
    [
        ("", [*CONSOLE, "-p", "support", "-T", "excluded"]),
        ("process", [*CONSOLE, "-p", "support", "-T", "excluded"]),
        ("", [*JAVA, "src/junit6/DefaultLauncher.java", "discovery"]),
        ("", [*JAVA, "src/junit6/DefaultLauncher.java", "plan"]),
    ],
    ids=["console", "process", "execution-request", "execution-request-with-plan"],
)
def test_only_a_test_that_ran_passes(project, tmp_path, isolation, command):
    assert project.outcomes(tmp_path, *command, ATOLL_ISOLATION=isolation) == {
        "aborts": "skipped",
        "failsOnce": "AssertionFailedError: grüße ==> expected: <true> but was: <false>",
        "hasNoTests": "skipped",
        "hidesThePathFromChildren": "passed",
        "isDisabled": "skipped",
        "neverRuns": "IllegalStateException",
    }


def test_exec_redirects_fixed_endpoints_but_not_a_mock(project):
    with socket.socket() as held:
        held.bind(("127.0.0.1", 0))
        urls = [f"{scheme}://127.0.0.1:{held.getsockname()[1]}" for scheme in ("http", "https")]
        done = project.run(
            BINARY, "exec", "--adapter=java", "--", *JAVA, "support.Endpoints", *urls
        )
    assert done.stdout.split() == ["[real]"] * 6 + ["[mock]"] * 3


def test_without_a_compiler_the_command_runs_unchanged(project, tmp_path):
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin" / "javac").symlink_to("/bin/false")
    variables = {"JAVA_HOME": str(tmp_path), "ATOLL_ADAPTER_WORK": str(tmp_path)}
    for _ in range(2):
        done = project.run(*START, "printenv", "JAVA_TOOL_OPTIONS", **variables)
        assert done.stdout.strip() == project.environment["JAVA_TOOL_OPTIONS"]
    [notice] = (tmp_path / "notices").read_text().splitlines()
    assert "set JAVA_HOME" in notice


def test_the_linters_pass(project, tmp_path):
    sources = ADAPTER.glob("*.java")
    project.run("javac", "--release", "11", "-Xlint:all", "-Werror", "-d", tmp_path, *sources)
    done = project.run("checkstyle", "-c", "/google_checks.xml", ADAPTER, CORPUS / "src")
    assert "[WARN]" not in done.stdout, done.stdout

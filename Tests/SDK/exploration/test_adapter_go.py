"""The Go adapter finds the bugs in adapters/go/, and reports truthfully how each test has ended.

Debian's SDK needs GOPATH mode. The tests of the protocol use no SDK, and run as a module.
"""

import json
import os
import shutil
import socket
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from conftest import BINARY, ROOT, end_with_parent

pytestmark = pytest.mark.release

ADAPTER = ROOT / "Sources" / "Lab" / "Explore" / "Adapters" / "go"
CORPUS = ROOT / "Tests" / "SDK" / "adapters" / "go"
BUGS = {
    "accounts": ("data-loss", "crash"),
    "hosts": ("wrong-result", "short-page"),
    "prices": ("wrong-result", "stale-read"),
    "stock": ("data-loss", "race"),
    "views": ("data-loss", "lost-response"),
}
VIEWS = ["--effect", "lost-response", "--", "go", "test", "-run", "Bug", "./programs/views"]


def run(folder, *command, **variables):
    defaults = {"CGO_ENABLED": "0", "GOFLAGS": "", "GOPROXY": "off", "GO111MODULE": "on"}
    return subprocess.run(
        command,
        cwd=folder,
        env={**os.environ, **defaults, **variables},
        capture_output=True,
        text=True,
        preexec_fn=end_with_parent,
        timeout=900,
        check=False,
    )


class Project:
    """A copy of the corpus in a GOPATH."""

    def __init__(self, root):
        self.folder = shutil.copytree(CORPUS, root / "src" / "corpus.test")
        path = f"{root}:/usr/share/gocode"
        self.variables = {"GO111MODULE": "off", "GOPATH": path, "ATOLL_DIR": str(root)}

    def run(self, *command, **variables):
        return run(self.folder, *command, **self.variables, **variables)

    def explore(self, *arguments, **variables):
        """Returns the findings, of which there must be some."""
        done = self.run(BINARY, "explore", "--json", "--timeout", "2m", *arguments, **variables)
        assert done.returncode == 1, done.stdout + done.stderr
        report = json.loads(done.stdout)
        assert report.get("fallback") is None, report
        return report["findings"]


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    project = Project(tmp_path_factory.mktemp("go"))
    # With an empty cache on a busy machine, compiling the SDK could outlast --timeout.
    done = project.run(BINARY, "exec", "--", "go", "test", "./programs/views")
    assert done.returncode == 0, done.stdout + done.stderr
    return project


@pytest.fixture(scope="module")
def findings(project):
    return project.explore("--output", "all", "--", "go", "test", "./programs/...")


@pytest.fixture
def held_address():
    """A loopback address that rejects connections, and that no other process can take."""
    with socket.socket() as held:
        held.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{held.getsockname()[1]}"


def bug_place(name):
    """Returns the file and the line below its `Bug:` comment."""
    file = f"programs/{name}/bug.go"
    return file, (CORPUS / file).read_text().partition("// Bug:")[0].count("\n") + 2


@pytest.mark.parametrize("name", BUGS)
def test_finds_the_bug(findings, name):
    [found] = [each for each in findings if each["table"] == name]
    assert (found["class"], found["effect"]) == BUGS[name]
    assert found["test"] == f"programs/{name}/{name}_test.go::TestBug"
    assert (found["file"], found["line"]) == bug_place(name)


def test_twins_pass_through_make(project):
    (project.folder / "Makefile").write_text("test:\n\tgo test ./programs/... -cover -run Fixed\n")
    done = project.run(BINARY, "explore", "--json", "--timeout", "2m", "--", "make", "test")
    report = json.loads(done.stdout)
    assert (report["verdict"], report["tests"], report["findings"]) == ("PASS", len(BUGS), [])
    assert report.get("fallback") is None


def test_replay(project, findings):
    [found] = [each for each in findings if each["effect"] == "race"]
    [again] = project.explore("--replay", found["replay"])
    assert again["fingerprint"] == found["fingerprint"]


@pytest.mark.parametrize("option", ["--unit=file", "--test=programs/views/views_test.go"])
def test_file_as_unit(project, option):
    [found] = project.explore(option, *VIEWS)
    assert found["test"] == "programs/views/views_test.go"


def test_whole_command_has_call_sites_and_redirect(project, held_address):
    endpoint = f"http://{held_address}"
    [found] = project.explore("--whole-command", *VIEWS, HARD_CODED_ENDPOINT=endpoint)
    assert (found["file"], found["line"]) == bug_place("views")


@pytest.mark.parametrize("scheme", ["http", "https"])
def test_exec_redirects_and_never_uses_cached_results(project, held_address, scheme):
    script = "go test ./redirect && go test ./redirect"
    command = [BINARY, "exec", "--adapter=go", "--", "sh", "-c", script]
    done = project.run(*command, HARD_CODED_ENDPOINT=f"{scheme}://{held_address}")
    assert done.returncode == 0 and "(cached)" not in done.stdout, done.stdout + done.stderr


def test_exec_keeps_the_results_of_leak_checks(project, held_address):
    command = [BINARY, "exec", "--adapter=go", "--", "go", "test", "./leaks"]
    done = project.run(*command, HARD_CODED_ENDPOINT=f"http://{held_address}")
    assert done.returncode == 0, done.stdout + done.stderr


def test_explores_a_test_with_a_leak_check(project, held_address):
    arguments = ["--effect", "lost-response", "--", "go", "test", "-run", "Closed", "./leaks"]
    [found] = project.explore(*arguments, HARD_CODED_ENDPOINT=f"http://{held_address}")
    assert found["test"] == "leaks/leaks_test.go::TestClosed"
    assert (found["class"], found["file"], found["line"]) == ("data-loss", *bug_place("views"))


def test_falls_back_to_the_whole_command(project):
    done = project.run(BINARY, "explore", "--timeout", "2m", *VIEWS, "-exec", "env")
    assert done.returncode == 1 and "UpdateItem views" in done.stdout, done.stdout + done.stderr
    assert "{}:{}".format(*bug_place("views")) in done.stdout
    assert "cannot run with -exec" in done.stdout + done.stderr


class FakeExplorer(ThreadingHTTPServer):
    """Orders each test once. Its results also have `sites`, each with its `phase`."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"]))
            order = self.server.receive(json.loads(body or self.headers["x-atoll-call-site"]))
            self.send_response(200)
            self.end_headers()
            self.wfile.write(json.dumps(order).encode())

    def __init__(self):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.listing, self.results, self.sites = None, {}, []

    def receive(self, message):
        if "phase" in message:
            self.phase = message["phase"]
        elif "level" in message:
            self.sites.append({**message, "phase": self.phase})
        elif "tests" in message:
            self.listing, self.queue = message, [*message["tests"], None]
        else:
            name = self.queue.pop(0).rpartition("::")[2]
            self.results[name], self.sites = {**message, "sites": self.sites}, []
        return {"test": self.queue[0]}


@pytest.fixture(scope="module")
def drive(tmp_path_factory):
    """Runs `go test` on a module with one broken package, and returns its FakeExplorer."""
    folder, work = tmp_path_factory.mktemp("module"), tmp_path_factory.mktemp("work")
    shutil.copy(CORPUS / "go.mod", folder)
    shutil.copytree(CORPUS / "protocol", folder / "protocol")
    (folder / "broken_test.go").write_text("package broken\n\nvar _ = undefined\n")

    def drive(*arguments, **variables):
        with FakeExplorer() as explorer:
            threading.Thread(target=explorer.serve_forever, args=[0.01], daemon=True).start()
            url = f"http://127.0.0.1:{explorer.server_port}/explore"
            variables.update(ATOLL_EXPLORE=url, ATOLL_ADAPTER_WORK=str(work))
            done = run(folder, "sh", ADAPTER / "start.sh", "go", "test", *arguments, **variables)
            explorer.shutdown()
        assert done.returncode == 0 and explorer.listing, done.stdout + done.stderr
        return explorer

    return drive


def outcomes(explorer):
    return {
        name: "failed" if "failure" in result else "skipped" if result["isSkipped"] else "passed"
        for name, result in explorer.results.items()
    }


def test_outcomes(drive):
    explorer = drive("-json", "./...", "-timeout", "1ns")
    assert explorer.listing["brokenFiles"] == 1
    assert outcomes(explorer) == {
        "TestCalls": "passed",
        "TestSubtests": "failed",
        "TestPanic": "failed",
        "TestSkip": "skipped",
        "FuzzSeed": "passed",
        "ExampleSpawn": "passed",
        "TestOnlyOwnGoroutines": "passed",
        "TestDefaultProcessors": "skipped",
    }
    assertion, panic = (explorer.results[name]["failure"] for name in ("TestSubtests", "TestPanic"))
    assert assertion["message"].endswith(": wrong") and not assertion["isRaisedByProgram"]
    assert panic["message"].startswith("panic: broken") and panic["isRaisedByProgram"]


def test_tests_that_do_not_run_are_skipped(drive):
    assert set(outcomes(drive("./protocol", RUNS_NO_TESTS="1")).values()) == {"skipped"}


def test_process_isolation_does_not_limit_processors(drive, monkeypatch):
    monkeypatch.delenv("GOMAXPROCS", raising=False)
    explorer = drive("./protocol", ATOLL_ISOLATION="process")
    assert outcomes(explorer)["TestDefaultProcessors"] == "passed"


def test_calls(drive):
    result = drive("./protocol").results["TestCalls"]
    assert [site["call"] for site in result["sites"]] == [0, 1, 2, 3, 4, 4]
    assert [(call["end"], call["value"]) for call in result["calls"]] == [
        ("returned", "0"),
        ("returned", "1"),
        ("returned", "['sold', str]"),
        ("raised", "sold out"),
        ("returned", "True"),
    ]
    listed = result["calls"][2]
    assert listed["contents"].split() == ["2", "sold", *listed["texts"]]
    parent, child = result["sites"][-2:]
    assert parent["statement"] == child["statement"] and parent["client"] < child["client"]


def test_filters_and_phases(drive):
    explorer = drive("./protocol", "-run", "(Sub|None)/good|Skip$")
    assert outcomes(explorer) == {"TestSubtests": "passed", "TestSkip": "skipped"}
    sites = explorer.results["TestSubtests"]["sites"]
    assert [(site["phase"], site["level"]) for site in sites] == [("call", 0), ("teardown", 2)]


def test_a_file_runs_all_its_tests(drive):
    [result] = drive("./protocol", "-run", "Calls|Spawn", ATOLL_UNIT="file").results.values()
    assert [site["phase"] for site in result["sites"]] == ["call"] * 8


def test_gofmt_and_vet(project):
    assert run(ROOT, "gofmt", "-d", ADAPTER, CORPUS).stdout == ""
    # The probe compiles only with the adapter's net/http, so vet gets a copy without that use.
    probe = project.folder / "probe"
    probe.mkdir()
    for file in ADAPTER.glob("probe_*.go"):
        (probe / file.name).write_text(file.read_text().replace("http.AtollOnRequest", "_"))
    for packages in (["./..."], sorted(ADAPTER.glob("driver_*.go"))):
        done = project.run("go", "vet", *packages)
        assert done.returncode == 0, done.stderr

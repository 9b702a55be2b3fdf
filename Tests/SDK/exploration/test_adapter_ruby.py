"""The Ruby adapter names the test and line of each bug in adapters/ruby, and changes no result."""

import http.server
import json
import os
import shutil
import subprocess
import threading

import pytest
from conftest import BINARY, ROOT, end_with_parent

pytestmark = pytest.mark.release

ADAPTER = ROOT / "Sources" / "Lab" / "Explore" / "Adapters" / "ruby"
CORPUS = ROOT / "Tests" / "SDK" / "adapters" / "ruby"
EDGE_CASES = CORPUS / "edge_cases"
BUGS = {
    "members": ("wrong-result", "short-page"),
    "points": ("data-loss", "race"),
    "prices": ("wrong-result", "stale-read"),
    "stock": ("data-loss", "crash"),
    "views": ("data-loss", "lost-response"),
}
VIEWS = "rspec -I lib/bug spec/views_spec.rb"


def run(folder, *command, status=0, **variables):
    done = subprocess.run(
        command,
        cwd=folder,
        env={**os.environ, "AWS_EC2_METADATA_DISABLED": "true", **variables},
        capture_output=True,
        text=True,
        preexec_fn=end_with_parent,
    )
    assert done.returncode == status, done.stdout + done.stderr
    return done


@pytest.fixture
def explore(tmp_path):
    """Explores a copy of the corpus, because Bundler writes a lock file."""
    folder = shutil.copytree(CORPUS, tmp_path / "corpus")

    def explore(arguments, status=1):
        command = [BINARY, "explore", "--json", "--timeout", "2m", *arguments.split()]
        done = run(folder, *command, status=status, ATOLL_DIR=str(tmp_path / "state"))
        assert json.loads(done.stdout)["fallback"] is None
        return {**json.loads(done.stdout), "stderr": done.stderr}

    return explore


def findings(report):
    members = ("file", "line", "class", "effect", "test")
    return sorted(tuple(finding[name] for name in members) for finding in report["findings"])


def bug(name, example="[1:1]"):
    """The finding for the line after a program's `Bug:` comment."""
    file = f"lib/bug/{name}.rb"
    line = (CORPUS / file).read_text().partition("# Bug:")[0].count("\n") + 2
    return file, line, *BUGS[name], f"spec/{name}_spec.rb{example}"


def test_bugs_are_found_and_replayed_under_bundler(explore):
    report = explore("--scope single-region -- bundle exec rspec -I lib/bug")
    assert findings(report) == [bug(name) for name in BUGS]
    race = next(finding for finding in report["findings"] if finding["effect"] == "race")
    assert findings(explore(f"--replay {race['replay']}")) == [bug("points")]


def test_twins_pass_under_rake(explore):
    report = explore("--scope single-region -- bundle exec rake fixed", status=0)
    assert (report["verdict"], report["tests"], report["findings"]) == ("PASS", len(BUGS), [])


@pytest.mark.parametrize("option", ["--unit file", "--test spec/views_spec.rb"])
def test_a_file_can_be_the_unit(explore, option):
    report = explore(f"--effect lost-response {option} -- {VIEWS}")
    assert findings(report) == [bug("views", example="")]


def test_a_thread_makes_the_adapter_fall_back_and_still_name_the_line(explore):
    report = explore(f"--effect lost-response -- {VIEWS} -r ./edge_cases/thread.rb")
    assert "edge_cases/thread.rb starts a thread" in report["stderr"]
    assert [finding[:4] for finding in findings(report)] == [bug("views")[:4]]


def test_a_process_for_each_trial_allows_a_thread(explore):
    options = "--effect lost-response --isolation process"
    report = explore(f"{options} -- {VIEWS} -r ./edge_cases/thread.rb")
    assert findings(report) == [bug("views")]
    assert "--isolation" not in report["stderr"]


def test_exec_redirects_hard_coded_endpoints(tmp_path):
    command = [BINARY, "exec", "--adapter=ruby", "--", "rspec", "spec/redirect_spec.rb"]
    assert "6 examples, 0 failures" in run(EDGE_CASES, *command, ATOLL_DIR=str(tmp_path)).stdout


class Explorer(http.server.BaseHTTPRequestHandler):
    """Orders every test and then the first again. Its Scan has a cursor, and its writes fail."""

    def do_POST(self):
        message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        status, response = self.dynamodb() if self.path == "/" else (200, self.order(message))
        body = json.dumps(response).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def dynamodb(self):
        self.server.sites.append(json.loads(self.headers["x-atoll-call-site"]))
        if self.headers["X-Amz-Target"].endswith("Scan"):
            return 200, {"Items": [], "LastEvaluatedKey": {"pk": {"S": "a"}}}
        return 400, {"__type": "ValidationException"}

    def order(self, message):
        if "phase" in message:
            return {}
        self.server.messages.append(message)
        tests = self.server.messages[0]["tests"]
        return {"test": [*tests, tests[0], None][len(self.server.messages) - 1]}


def protocol_of(work, arguments):
    """Returns the messages and the call sites that RSpec sends."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Explorer) as server:
        server.messages, server.sites = [], []
        threading.Thread(target=server.serve_forever).start()
        url = f"http://127.0.0.1:{server.server_port}"
        try:
            run(
                EDGE_CASES,
                *["sh", ADAPTER / "start.sh", "rspec", *arguments.split()],
                ATOLL_ADAPTER_WORK=str(work),
                ATOLL_EXPLORE=f"{url}/runner",
                AWS_ENDPOINT_URL_DYNAMODB=url,
            )
        finally:
            server.shutdown()
    return server.messages, server.sites


def outcome(result):
    if "failure" in result:
        return "raised" if result["failure"]["isRaisedByProgram"] else "failed"
    return "skipped" if result["isSkipped"] else "passed"


def test_only_an_example_that_ran_passes(tmp_path):
    arguments = "--tag ~slow spec/broken_spec.rb spec/results_spec.rb"
    (listing, *results), _ = protocol_of(tmp_path, arguments)
    assert listing["brokenFiles"] == 1
    expected = "passed failed raised failed failed raised skipped skipped skipped failed passed"
    assert " ".join(map(outcome, results)) == expected
    assert "an example fails an assertion" in results[1]["log"]
    (_, *results), _ = protocol_of(tmp_path, "--dry-run spec/results_spec.rb")
    assert set(map(outcome, results)) == {"skipped"}


def test_calls_are_numbered_and_their_ends_reported(tmp_path):
    (_, result, _), sites = protocol_of(tmp_path, "spec/calls_spec.rb")
    assert outcome(result) == "passed"
    assert [(call["end"], call["value"], call.get("sawRemainder")) for call in result["calls"]] == [
        ("returned", "[]", False),
        ("returned", "dict[dict['a']]", True),
        ("returned", "Response", True),
        ("returned", "None", None),
        ("raised", "ValidationException", None),
        ("raised", "ArgumentError", False),
        ("raised", "KeyError", False),
        ("returned", "[str, 'sold', 3]", False),
        ("returned", "2", False),
        ("returned", "[]", False),
        ("returned", "[]", False),
    ]
    assert [site["call"] for site in sites] == [*range(11)] * 2
    assert sites[7]["arguments"] == result["calls"][7]["texts"] == ["order-17"]
    assert result["calls"][7]["contents"] == "3 order-17 sold 3"


def test_the_adapter_activates_no_gem_and_keeps_the_users_options(tmp_path):
    folder = shutil.copytree(ADAPTER, tmp_path / "with space")
    program = ["ruby", "-e", "p Gem.loaded_specs.keys.sort, $VERBOSE; puts defined?(AtollAdapter)"]
    variables = {"RUBYOPT": "-w", "ATOLL_EXPLORE": "http://never-contacted.invalid/runner"}
    plain = run(tmp_path, *program, **variables)
    adapted = run(tmp_path, "sh", folder / "start.sh", *program, **variables)
    assert (adapted.stdout.split(), adapted.stderr) == ([*plain.stdout.split(), "constant"], "")


def test_rubocop_passes():
    run(CORPUS, "rubocop", "--cache", "false", "--config", ".rubocop.yml", ".", ADAPTER)

"""The Node.js adapter under Mocha, Jest and node:test. scripts/prepare.d/node installs them."""

import http.server
import json
import os
import shutil
import subprocess
import threading

import pytest
from conftest import BINARY, ROOT, end_with_parent

pytestmark = pytest.mark.release

CORPUS = ROOT / "Tests" / "SDK" / "adapters" / "node"
TOOLS = ROOT / ".build" / "adapters" / "node"
START = ROOT / "Sources" / "Lab" / "Explore" / "Adapters" / "node" / "start.sh"
SHOP, OUTCOMES = "test/shop.test.js", "cases/outcomes.test.js"
RUNNERS = {"mocha": ["mocha"], "jest": ["jest"], "node:test": ["node", "--test"]}
NAME_FLAGS = {"mocha": "--grep", "jest": "--testNamePattern", "node:test": "--test-name-pattern"}
BUGS = {
    "views": ("data-loss", "lost-response"),
    "orders": ("wrong-result", "short-page"),
    "profile": ("wrong-result", "stale-read"),
    "seats": ("data-loss", "race"),
    "payments": ("data-loss", "crash"),
}


class Project:
    """A copy of the corpus, with the SDK installed."""

    def __init__(self, folder):
        self.folder = shutil.copytree(CORPUS, folder / "a project")
        shutil.copytree(TOOLS / "node_modules", self.folder / "node_modules")
        self.environment = {
            **os.environ,
            "ATOLL_DIR": str(folder),
            "AWS_EC2_METADATA_DISABLED": "true",
            "NODE_PATH": f"{TOOLS}/usr/share/nodejs:{TOOLS}/usr/lib/nodejs",
            "PATH": f"{TOOLS}/usr/bin:{os.environ['PATH']}",
            "npm_config_update_notifier": "false",
        }

    def run(self, *command, **variables):
        return subprocess.run(
            command,
            cwd=self.folder,
            env={**self.environment, **variables},
            capture_output=True,
            text=True,
            timeout=900,
            preexec_fn=end_with_parent,
        )

    def explore(self, options, *command, **variables):
        words = ["--json", "--timeout", "2m", "--scope", "single-region", *options.split()]
        done = self.run(BINARY, "explore", *words, "--", *command, **variables)
        assert done.stdout, done.stderr
        report = json.loads(done.stdout)
        assert report["fallback"] is None
        return report


class Recorder(http.server.HTTPServer):
    """Orders each test once, and records the messages. Other requests get an empty object."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), RecorderHandler)
        self.listing, self.test, self.results, self.sites = None, None, {}, {}

    def receive(self, message):
        if "phase" in message:
            return {}
        if "tests" in message:
            self.listing = message
        else:
            self.results[self.test] = message
        self.test = next((test for test in self.listing["tests"] if test not in self.results), None)
        return {"test": self.test}

    def run(self, project, *command):
        url = f"http://127.0.0.1:{self.server_port}"
        variables = {
            "ATOLL_EXPLORE": f"{url}/runner",
            "ATOLL_ADAPTER_WORK": str(project.folder),
            "ATOLL_OWN_PORTS": str(self.server_port),
            "AWS_ENDPOINT_URL_DYNAMODB": url,
            "AWS_ACCESS_KEY_ID": "test",
            "AWS_SECRET_ACCESS_KEY": "test",
            "AWS_REGION": "us-east-1",
        }
        done = project.run("sh", START, *command, **variables)
        assert done.returncode == 0, done.stdout + done.stderr


class RecorderHandler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if site := self.headers["x-atoll-call-site"]:
            self.server.sites.setdefault(self.server.test, []).append(json.loads(site))
        response = self.server.receive(message) if self.path == "/runner" else {}
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(response).encode())

    def log_message(self, *arguments):
        pass


@pytest.fixture
def project(tmp_path):
    return Project(tmp_path)


@pytest.fixture
def recorder():
    with Recorder() as server:
        threading.Thread(target=server.serve_forever).start()
        yield server
        server.shutdown()


def findings(report):
    fields = ("class", "effect", "test", "file", "line")
    return {tuple(finding[field] for field in fields) for finding in report["findings"]}


def bug_site(file):
    """Returns the file and the line that follows its `Bug:` comment."""
    before = (CORPUS / file).read_text().partition("// Bug:")[0]
    return file, before.count("\n") + 2


def expected(name, test=None):
    return (*BUGS[name], test or f"{SHOP}::shop > {name}", *bug_site(f"bug/{name}.js"))


def test_finds_and_replays_the_bugs(project):
    report = project.explore("", "npm", "test")
    assert findings(report) == set(map(expected, BUGS))
    replay = report["findings"][0]["replay"]
    done = project.run(BINARY, "explore", "--json", "--timeout", "2m", "--replay", replay)
    assert findings(json.loads(done.stdout)) == findings({"findings": report["findings"][:1]})


def test_the_twins_pass(project):
    report = project.explore("", "npm", "test", VARIANT="fixed")
    assert (report["verdict"], report["tests"], report["findings"]) == ("PASS", 5, [])


@pytest.mark.parametrize("runner", ["jest", "node:test"])
def test_races_and_crashes_under_other_runners(project, runner):
    command = [*RUNNERS[runner], f"{NAME_FLAGS[runner]}=seats|payments", SHOP]
    report = project.explore("--effect race --effect crash", *command)
    assert report["tests"] == 2
    assert findings(report) == {expected("seats"), expected("payments")}


@pytest.mark.parametrize("runner", RUNNERS)
def test_a_file_as_the_unit(project, runner):
    report = project.explore("--unit file --effect short-page", *RUNNERS[runner], SHOP)
    assert findings(report) == {expected("orders", SHOP)}


def test_a_file_can_be_ordered_among_single_tests(project):
    report = project.explore(f"--test {SHOP} --effect short-page", "mocha", SHOP)
    assert findings(report) == {expected("orders", SHOP)}


def test_lines_are_those_of_the_typescript_source(project):
    report = project.explore("--effect lost-response", "jest", "cases/typescript")
    assert [finding[3:] for finding in findings(report)] == [bug_site("cases/likes.ts")]


@pytest.mark.parametrize("runner", ["mocha", "node:test"])
def test_es_modules(project, runner):
    file = "cases/module.test.mjs"
    report = project.explore("--effect lost-response", *RUNNERS[runner], file)
    assert findings(report) == {expected("views", f"{file}::ES module > views")}


@pytest.mark.parametrize("runner", RUNNERS)
def test_results_and_calls(project, recorder, runner):
    # Mocha runs no tests at all if a file does not load.
    broken = [] if runner == "mocha" else ["cases/broken.test.js"]
    recorder.run(project, *RUNNERS[runner], OUTCOMES, *broken)
    assert recorder.listing["brokenFiles"] == len(broken)
    assert not any(result["isSkipped"] for result in recorder.results.values())
    failures = {
        test.partition("::")[2]: (failure := result.get("failure"))
        and (failure["message"], failure["isRaisedByProgram"])
        for test, result in recorder.results.items()
    }
    assert failures == {
        "outcome > twin": None,
        "outcome > twin #2": ("AssertionError: wrong", False),
        "outcome > raises": ("RangeError: sold out", True),
        "outcome of setup > never runs": ("AssertionError: no setup", False),
        "outcome of teardown > passes": ("AssertionError: no teardown", False),
        "calls > in every style": None,
    }
    raised = recorder.results[f"{OUTCOMES}::outcome > raises"]["calls"]
    assert raised == [{"end": "raised", "value": "RangeError"}]

    test = f"{OUTCOMES}::calls > in every style"
    assert [call["value"] for call in recorder.results[test]["calls"]] == [*"1234" * 3, "", ""]
    assert [call["contents"] for call in recorder.results[test]["calls"][:4]] == [*"1234"]
    clients = [0, 0, 0, 1] * 3 + [0, 0]
    requests = sorted((site["call"], *site["client"]) for site in recorder.sites[test])
    assert requests == sorted([*enumerate(clients)] * 2)


def test_the_endpoint_under_another_name_gets_call_sites(project, recorder):
    options = {
        "method": "POST",
        "body": "{}",
        "headers": {"X-Amz-Target": "DynamoDB_20120810.Scan"},
    }
    script = f'fetch("http://localhost:{recorder.server_port}", {json.dumps(options)});'
    (project.folder / "scan.js").write_text(script)
    recorder.run(project, "node", "scan.js")
    assert [site["file"] for site in recorder.sites[None]] == ["scan.js"]


def test_the_fallback_gives_its_cause_and_still_names_the_line(project):
    command = ["node", "--test", "--test-timeout=600000", "cases/module.test.mjs"]
    done = project.run(
        BINARY, "explore", "--timeout", "2m", "--effect", "lost-response", "--", *command
    )
    assert "without --test-timeout" in done.stdout + done.stderr
    assert "{}:{}".format(*bug_site("bug/views.js")) in done.stdout


def test_exec_keeps_other_local_servers_by_default(project, recorder):
    options = json.dumps(
        {
            "method": "POST",
            "body": "{}",
            "headers": {"x-amz-target": "DynamoDB_20120810.ListTables"},
        }
    )
    script = f"fetch('http://127.0.0.1:{recorder.server_port}', {options}).then(r => r.text())"
    script += ".then(text => console.log(text, process.env['a.b']))"
    done = project.run("env", "a.b=kept", BINARY, "exec", "--", "node", "-e", script)
    assert done.stdout == "{} kept\n", done.stderr


def test_exec_redirects_only_dynamodb_and_keeps_mocks(project, recorder):
    port = str(recorder.server_port)
    done = project.run(BINARY, "exec", "--adapter=node", "--", "node", "cases/endpoints.mjs", port)
    assert done.returncode == 0, done.stderr
    responses = json.loads(done.stdout)
    assert responses["http"] == responses["https"] == {"TableNames": []}
    assert responses["mock"] == {"TableNames": ["mock"]}
    assert responses["fetch"] != responses["other"] == {}


# Version 2 of the SDK has no retry quota, so this client has one like that of version 3.
CLIENT_WITH_QUOTA = """
let retriesLeft = 35;
const client = new (require("aws-sdk").DynamoDB.DocumentClient)({
  endpoint: process.env.AWS_ENDPOINT_URL_DYNAMODB,
});
client.service.retryableError = () => retriesLeft-- > 0;
const add = (name) => ({
  TableName: "shop",
  Key: { id: "a" },
  UpdateExpression: `ADD ${name} :one`,
  ExpressionAttributeValues: { ":one": 1 },
});
"""


def test_trials_do_not_use_up_the_retries_of_a_shared_client(project):
    names = [f"count{number}" for number in range(15)]
    line = 'exports.F = async function F() { await client.update(add("F")).promise(); };\n'
    program = CLIENT_WITH_QUOTA + "".join(line.replace("F", name) for name in names)
    (project.folder / "counters.js").write_text(program)
    (project.folder / "test" / "counters.js").write_text(
        'require("./support").useTable();\n'
        'for (const [name, run] of Object.entries(require("../counters"))) it(name, () => run());\n'
    )
    report = project.explore("--effect lost-response", "mocha", "test/counters.js")
    assert {finding["function"] for finding in report["findings"]} == set(names)


def clock_tests(runner, pattern):
    return [*RUNNERS[runner], f"{NAME_FLAGS[runner]}={pattern}", "cases/clock.test.js"]


@pytest.mark.parametrize("runner", RUNNERS)
def test_fake_timers_do_not_block_retries(project, runner):
    command = clock_tests(runner, "retry|backoff")
    report = project.explore("--effect throttle --effect unprocessed", *command)
    assert (report["verdict"], report["tests"], report["findings"]) == ("PASS", 2, [])


@pytest.mark.parametrize("runner", RUNNERS)
def test_other_fake_timers_wait_for_the_test(project, recorder, runner):
    recorder.run(project, *clock_tests(runner, "control"))
    [result] = recorder.results.values()
    assert (result.get("failure"), result["isSkipped"]) == (None, False)


def test_a_whole_command_does_not_exit_during_a_fake_backoff(project):
    command = clock_tests("node:test", "backoff")
    report = project.explore("--whole-command --effect unprocessed", *command)
    assert (report["verdict"], report["findings"]) == ("PASS", [])


@pytest.mark.parametrize("option", ["--timeout=20s", "--whole-command"])
def test_a_wait_for_a_frozen_date_is_a_gap(project, option):
    options = ["--json", option, "--effect", "unprocessed"]
    command = [*clock_tests("mocha", "deadline"), "--timeout=15s", "--exit"]
    done = project.run(BINARY, "explore", *options, "--", *command)
    report = json.loads(done.stdout)
    assert (report["verdict"], report["findings"]) == ("INCONCLUSIVE", [])
    assert "clock was fake" in done.stdout


# Replaces the variable as cross-env does, and starts Node.js without searching PATH.
CROSS_ENV = """
const [, , pair, , ...words] = process.argv;
const env = { ...process.env, NODE_OPTIONS: pair.slice("NODE_OPTIONS=".length) };
require("node:child_process").spawn(process.execPath, words, { env, stdio: "inherit" });
"""


def set_script(project, script):
    (project.folder / "package.json").write_text(json.dumps({"scripts": {"test": script}}))


@pytest.mark.parametrize("prefix", ["", "node cross-env "])
def test_a_script_that_replaces_node_options(project, recorder, prefix):
    (project.folder / "cross-env").write_text(CROSS_ENV)
    test = 'require("node:test")(`${require("node:http").maxHeaderSize}`, () => {});'
    (project.folder / "own.js").write_text(test)
    set_script(project, f"{prefix}NODE_OPTIONS=--max-http-header-size=9999 node --test own.js")
    recorder.run(project, "npm", "test")
    assert recorder.listing["tests"] == ["own.js::9999"]
    assert not (project.folder / "notices").exists()


@pytest.mark.parametrize("is_npm", [True, False])
def test_node_options_is_named_if_it_removes_the_adapter(project, recorder, is_npm):
    script = f"NODE_OPTIONS=--no-warnings {shutil.which('node')} -e 0"
    set_script(project, script)
    recorder.run(project, *(["npm", "test"] if is_npm else ["sh", "-c", script]))
    assert "replaces NODE_OPTIONS" in (project.folder / "notices").read_text()


@pytest.mark.parametrize(
    ("name", "script", "is_node"),
    [
        ("link", None, True),
        ("script", "#!/usr/bin/env -S node --no-warnings\nrequire('./show.js');", True),
        ("node_modules/.bin/tool", '#!/bin/sh\nexec node "$@"', True),
        ("other", '#!/bin/sh\n# node\necho "$NODE_OPTIONS"', False),
    ],
    ids=["link", "interpreter", "package", "other"],
)
def test_a_program_is_detected_by_its_file(project, name, script, is_node):
    (project.folder / "show.js").write_text("console.log(process.env.NODE_OPTIONS);")
    program = project.folder / name
    program.parent.mkdir(exist_ok=True)
    if script:
        program.write_text(script)
        program.chmod(0o755)
    else:
        program.symlink_to(shutil.which("node"))
    done = project.run(BINARY, "exec", "local", "--", f"./{name}", "show.js")
    assert (done.returncode, "preload.cjs" in done.stdout) == (0, is_node), done.stderr


def test_nyc_changes_neither_lines_nor_the_exit_status(project, recorder):
    recorder.run(project, "nyc", "--check-coverage", "--lines=100", "mocha", "--grep=views", SHOP)
    sites = recorder.sites[f"{SHOP}::shop > views"]
    assert bug_site("bug/views.js") in [(site["file"], site["line"]) for site in sites]


@pytest.mark.parametrize(
    "modules",
    [
        {".": "export class TestRunner { static getTestFn = (test) => test.body; }"},
        {
            ".": "export {};",
            "./runners": "export class VitestTestRunner {}",
            "./suite": "export const getFn = (test) => test.body;",
        },
    ],
    ids=["5", "4.0"],
)
def test_the_worker_uses_the_entry_points_that_vitest_has(project, modules):
    """Debian has no Vitest, so this package has only the exports of each version."""
    package = project.folder / "node_modules" / "vitest"
    package.mkdir()
    exports = {name: f"./{index}.mjs" for index, name in enumerate(modules)}
    (package / "package.json").write_text(json.dumps({"exports": exports}))
    for name, source in modules.items():
        (package / exports[name]).write_text(source)
    shutil.copytree(START.parent, project.folder / "adapter")
    script = """
    import Runner from "./adapter/vitest-worker.mjs";
    const trial = { run: { beginBody() {}, endBody() {} } };
    await Object.assign(new Runner(), { trial }).runTask({ body: () => console.log("ran") });
    """
    done = project.run("node", "--input-type=module", "-e", script)
    assert done.stdout == "ran\n", done.stderr

"""Functions behind API Gateway: routes, events, responses, errors, runtimes and other services."""

import base64
import contextlib
import http.client
import json
import os
import signal
import sys
import urllib.parse
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from conftest import BINARY, wait_until
from experiments.test_run import environment, notices

from applications.test_lost_write_export import EU, US
from applications.test_services import PYTHON, holding

FOLDER = Path(__file__).with_name("functions")
# The functions run with the tests' interpreter, which has boto3.
ENV = {"PATH": f"{Path(sys.executable).parent}:${{PATH}}", "PYTHONDONTWRITEBYTECODE": "1"}
API = {"template": str(FOLDER / "template.yaml"), "env": ENV}
ADDRESSES = "env | grep ^ATOLL_ > addresses"


class Deployment:
    def __init__(self, place, process):
        self.place, self.process = place, process
        lines = (place / "addresses").read_text().splitlines()
        self.variables = dict(line.split("=", 1) for line in lines)

    def call(self, path, method="GET", body=None, headers=(), region=US, service="api", **query):
        name = f"ATOLL_{service}_{region}_URL".upper().replace("-", "_")
        connection = http.client.HTTPConnection(self.variables[name][7:], timeout=60)
        with contextlib.closing(connection):
            connection.putrequest(method, path + "?" * bool(query) + urllib.parse.urlencode(query))
            for header in [*headers, ("Content-Length", len(body or b""))]:
                connection.putheader(*header)
            connection.endheaders(body)
            response = connection.getresponse()
            return response.status, response.read(), response.headers

    def value(self, *arguments, **keywords):
        status, body, _ = self.call(*arguments, **keywords)
        assert status == 200, body
        return json.loads(body)

    def atoll(self, *words):
        variables = environment(self.place) | {"ATOLL_DIR": self.variables["ATOLL_DIR"]}
        assert os.spawnve(os.P_WAIT, BINARY, [BINARY, *words], variables) == 0

    def finish(self):
        self.process.send_signal(signal.SIGINT)
        return json.loads(self.process.communicate(timeout=120)[0])


@contextlib.contextmanager
def deployed(place, **services):
    plan = {"tables": None, "services": services, "after-start": ADDRESSES}
    with holding(place, plan) as process:
        yield Deployment(place, process)


@pytest.fixture(scope="module")
def api(tmp_path_factory):
    parameters = {US: {"Role": "primary"}}
    service = API | {"template-parameters": parameters, "concurrency": 2}
    single = {"handler": "probe.handler", "directory": str(FOLDER / "code"), "env": ENV}
    with deployed(tmp_path_factory.mktemp("functions"), api=service, single=single) as found:
        yield found


def test_only_pages_on_loopback_call_the_functions(api):
    origins = ["http://localhost:3000", "https://other.test"]
    assert [api.call("/v1/a", headers=[("Origin", origin)])[0] for origin in origins] == [200, 403]


def test_a_rest_api_sends_version_1(api):
    headers = [("X-Twice", "a"), ("X-Twice", "b"), ("Content-Type", "application/json")]
    event = api.value("/v1/items/a%20b?k=1&k=2+3", "PATCH", "é".encode(), headers)
    assert (event["httpMethod"], event["resource"]) == ("PATCH", "/v1/items/{id}")
    assert (event["pathParameters"], event["body"]) == ({"id": "a%20b"}, "é")
    assert event["queryStringParameters"] == {"k": "2 3"}
    assert event["multiValueQueryStringParameters"] == {"k": ["1", "2 3"]}
    assert (event["headers"]["X-Twice"], event["multiValueHeaders"]["X-Twice"]) == ("b", ["a", "b"])
    assert (event["requestContext"]["stage"], event["isBase64Encoded"]) == ("Prod", False)
    empty = api.value("/v1/items/new")
    assert [empty[key] for key in ("body", "pathParameters", "queryStringParameters")] == [None] * 3


def test_an_http_api_sends_version_2(api):
    headers = [("X-Twice", "a"), ("X-Twice", "b"), ("Cookie", "a=1; b=2")]
    event = api.value("/v2/a%20b+c?k=1&k=2", headers=headers)
    assert (event["version"], event["routeKey"]) == ("2.0", "ANY /v2/{id}")
    assert (event["rawPath"], event["rawQueryString"]) == ("/v2/a%20b+c", "k=1&k=2")
    assert event["pathParameters"] == {"id": "a b+c"}
    assert (event["queryStringParameters"], event["cookies"]) == ({"k": "1,2"}, ["a=1", "b=2"])
    assert event["headers"]["x-twice"] == "a,b" and "cookie" not in event["headers"]
    assert event["requestContext"]["http"]["method"] == "GET" and "body" not in event


@pytest.mark.parametrize(
    ("path", "kind", "is_encoded"),
    [
        ("/v1/a", "image/png", True),
        ("/v1/a", "image/gif", False),
        ("/v2/a", "application/x-www-form-urlencoded", True),
        ("/v2/a", "application/json; charset=utf-8", False),
    ],
)
def test_only_binary_bodies_are_encoded(api, path, kind, is_encoded):
    event = api.value(path, "POST", b"data", [("Content-Type", kind)])
    body = base64.b64encode(b"data").decode() if is_encoded else "data"
    assert (event["isBase64Encoded"], event["body"]) == (is_encoded, body)


def test_the_most_specific_route_wins(api):
    assert api.value("/v1/items/new")["resource"] == "/v1/items/new"
    assert api.value("/v1/items/new", "PUT")["resource"] == "/v1/items/{id}"
    assert api.value("/v1/items/7/parts")["pathParameters"] == {"rest": "items/7/parts"}
    assert api.call("/v1")[:2] == (403, b'{"message":"Missing Authentication Token"}')


@pytest.mark.parametrize(
    ("path", "result", "status", "body"),
    [
        ("/v1/a", {"statusCode": "201", "body": "made"}, 201, b"made"),
        ("/v1/a", {"statusCode": 200, "body": {"not": "text"}}, 502, None),
        ("/v1/a", {"statusCode": 200, "extra": 1}, 502, None),
        ("/v1/a", {"statusCode": 200, "headers": {"A": "b\r\nInjected: c"}}, 502, None),
        ("/v1/a", None, 502, None),
        ("/v1/a", {"statusCode": 204, "body": "ignored"}, 204, b""),
        ("/v2/a", {"inferred": 1}, 200, b'{"inferred": 1}'),
        ("/v2/a", "text", 200, b"text"),
        ("/v2/a", {"statusCode": 200, "body": "AAE=", "isBase64Encoded": True}, 200, b"\0\1"),
        ("/v2/a", {"statusCode": "no"}, 500, b'{"message":"Internal Server Error"}'),
    ],
)
def test_a_result_becomes_a_response(api, path, result, status, body):
    expected = b'{"message":"Internal server error"}' if body is None else body
    assert api.call(path, do="return", value=json.dumps(result))[:2] == (status, expected)


def test_headers_and_cookies_reach_the_client(api):
    result = {"statusCode": 200, "headers": {"A": True}, "multiValueHeaders": {"B": ["1", "2"]}}
    headers = api.call("/v1/a", do="return", value=json.dumps(result))[2]
    assert (headers["A"], headers.get_all("B")) == ("true", ["1", "2"])
    result = {"statusCode": 200, "cookies": ["a=1", "b=2"]}
    headers = api.call("/v2/a", do="return", value=json.dumps(result))[2]
    assert headers.get_all("Set-Cookie") == ["a=1", "b=2"]


@pytest.mark.parametrize("action", ["raise", "crash"])
@pytest.mark.parametrize(("path", "status"), [("/v1/a", 502), ("/v2/a", 500), ("/node", 502)])
def test_an_error_has_the_status_of_its_api_and_the_function_recovers(api, path, status, action):
    assert api.call(path, do=action)[0] == status
    assert api.call(path, do="layer")[0] == 200


def test_a_timeout_kills_the_process(api, tmp_path):
    assert api.call("/short", do="wait", gate=tmp_path)[0] == 502
    for entry in tmp_path.iterdir():
        wait_until(lambda entry=entry: not Path("/proc", entry.name).exists(), 30)
    assert api.call("/short")[0] == 200


def test_the_api_stops_waiting_before_the_function_ends(api, tmp_path):
    assert api.call("/hasty", do="wait", gate=tmp_path)[0] == 503
    (tmp_path / "open").touch()


def test_the_pool_is_bounded_and_each_process_has_one_invocation(api, tmp_path):
    with ThreadPoolExecutor(5) as pool:
        calls = [pool.submit(api.value, "/v1/a", do="wait", gate=tmp_path) for _ in range(5)]
        wait_until(lambda: len(list(tmp_path.iterdir())) == 2, 60)
        (tmp_path / "open").touch()
        assert len({call.result() for call in calls}) == 2


def test_a_function_gets_its_variables_and_layers_in_each_region(api):
    for region, role in [(US, "primary"), (EU, "standby")]:
        world = api.value("/v1/a", region=region, do="world")
        names = ["TABLE", "LEVEL", "ROLE", "HOME_REGION", "AWS_REGION", "AWS_ACCESS_KEY_ID"]
        values = ["dev-orders", "own", role, region, region, "local"]
        assert [world["variables"][name] for name in names] == values
        assert world["layer"] == "from the layer" and 0 < world["remaining"] <= 30_000
        assert world["arn"] == f"arn:aws:lambda:{region}:000000000000:function:Python"


def test_node_and_custom_runtimes(api):
    assert api.value("/node", do="layer") == "from the layer"
    assert api.value("/node", do="old-sdk") == {"TableNames": ["dev-orders"]}
    assert "connect to service.invalid" in api.value("/node", do="fetch")
    assert api.value("/module") == {"path": "/module"}
    assert api.call("/custom")[:2] == (200, b"unused")


def test_a_handler_serves_every_path(api):
    assert api.value("/", service="single")["resource"] == "/"
    assert api.value("/a/b", "DELETE", service="single")["pathParameters"] == {"proxy": "a/b"}


def test_the_report_names_what_did_not_run_and_what_failed(tmp_path):
    with deployed(tmp_path, api=API | {"skip": ["Custom", "Module", "Node"]}) as api:
        for service in ["sqs", "sns", "s3"]:
            error = api.value("/v1/a", do="aws", name=service)
            assert f"Nothing provides {service}" in error and "retries" not in error
        assert api.call("/custom")[0] == 501
        api.call("/short", do="wait", gate=tmp_path)
        notes = notices(api.finish())
    for part in [
        "the authorizer Users",
        "the SQS event of Python",
        "Serverless::StateMachine Checkout",
        "the function Custom",
        "SQS Queue",
        "Variables.SECRET: it gets a placeholder",
        "Python called sqs, which nothing provides",
        "GET /custom got HTTP 501",
        "Short exceeded its timeout of 1",
    ]:
        assert part in notes


def test_moto_provides_each_region_and_keeps_its_state_through_an_outage(tmp_path):
    moto = {"command": f"{PYTHON} -m moto.server -p $PORT", "provides": ["sqs", "sns", "s3"]}
    with deployed(tmp_path, api=API | {"skip": ["Custom", "Module", "Node"]}, aws=moto) as api:
        assert api.value("/v1/a", do="aws", name="sns") is True
        assert api.value("/v1/a", do="aws", name="s3", region=EU) == "hello"
        assert [api.value("/v1/a", do="aws", name="sqs", region=at) for at in (US, EU)] == [1, 1]
        api.atoll("fault", "region-down", US, "--shape", "dead")
        with pytest.raises(ConnectionError):
            api.call("/v1/a")
        api.atoll("heal", "--all")

        def is_back():
            with contextlib.suppress(ConnectionError):
                return api.call("/v1/a")

        wait_until(is_back, 120)
        assert api.value("/v1/a", do="aws", name="sqs") == 2
        states = {
            copy["name"]: {change["state"] for change in copy["states"]}
            for copy in api.finish()["services"]
        }
    assert "frozen" in states[f"aws@{US}"] and "killed" in states[f"api@{US}"]


def test_the_runtime_client_of_aws_runs_where_it_is_installed(tmp_path):
    client = FOLDER.parents[3] / ".venv-lambda/bin/python"
    service = API | {"skip": ["Custom", "Module", "Node"], "regions": [US]}
    with deployed(tmp_path, api=service | {"interpreter": str(client)}) as api:
        assert api.value("/v1/a", do="world")["client"]
        assert api.call("/v1/a", do="raise")[0] == 502
        assert api.value("/v1/a", "POST", b"x" * 5_000_000)["body"] == "x" * 5_000_000

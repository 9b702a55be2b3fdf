"""Atoll's runtimes and events beside AWS's own code, and the guard against outside hosts."""

import base64
import gzip
import http.server
import json
import threading
import zlib

import pytest
from aws_lambda_powertools.utilities.parser import models

from applications.test_function_host import ENV, FOLDER, deployed
from applications.test_lost_write_export import US

PYTHON = """
import asyncio, collections, decimal, http.client, os, socket, time, urllib.request
def direct(host, port):
    connection = http.client.HTTPConnection(host, port)
    connection.request("GET", "/")
    return connection.getresponse().status
def with_urllib3(host, port):
    import urllib3
    return urllib3.request("GET", f"http://{host}:{port}/", retries=False).status
def with_urllib(host, port): return urllib.request.urlopen(f"http://{host}:{port}/").status
def with_asyncio(host, port): return bool(asyncio.run(asyncio.open_connection(host, port)))
def with_socket(host, port): return socket.socket().connect((host, port))
def main(event, context): return eval(event.get("queryStringParameters", {}).get("code", "event"))
def echo(event, context):
    import json
    return {"statusCode": 200, "body": json.dumps(event)}
"""
NODE = """
const run = (event, context, callback) => eval(event.queryStringParameters.code);
exports.plain = run;
exports.promising = async (event) => run(event);
exports.unused = awslambda.streamifyResponse(async () => {});
"""
FILES = {
    "package.json": '{"type": "module"}',
    "code/app.py": PYTHON,
    "code/node.js": NODE,
    "code/modern.js": "export const main = async () => 'modern';",
    "code/imports.mjs": "import { text } from 'shared';"
    "import { main as other } from '/opt/nodejs/node_modules/shared/index.js';"
    "export const main = async () => `${text} ${await other()}`;",
    "layer/nodejs/node_modules/shared/index.js": "exports.text = 'bare';"
    "exports.main = async () => 'layer';",
}


def function(handler, *paths, runtime="nodejs20.x", kind="HttpApi", **more):
    events = {
        f"E{n}": {"Type": kind, "Properties": {"Path": path, "Method": "ANY"}}
        for n, path in enumerate(paths)
    }
    own = {"Handler": handler, "Runtime": runtime, "CodeUri": "code", "Timeout": 25}
    return {"Type": "AWS::Serverless::Function", "Properties": own | {"Events": events} | more}


def write_service(place, name, **resources):
    table = {"Table": {"Type": "AWS::Serverless::SimpleTable", "Properties": {"TableName": name}}}
    template = {"Transform": "AWS::Serverless-2016-10-31", "Resources": table | resources}
    for file, text in (FILES | {f"{name}.json": json.dumps(template)}).items():
        (place / file).parent.mkdir(parents=True, exist_ok=True)
        (place / file).write_text(text)
    return {"template": f"{name}.json", "env": ENV, "regions": [US]}


@pytest.fixture(scope="module")
def api(tmp_path_factory):
    place, layers = tmp_path_factory.mktemp("runtimes"), [{"Ref": "Layer"}]
    python = function("app.main", "/python", runtime="python3.12")
    own = write_service(
        place,
        "own",
        Layer={"Type": "AWS::Serverless::LayerVersion", "Properties": {"ContentUri": "layer"}},
        Python=python,
        Http=function("app.echo", "/pets/{rest+}", "/{kind}/dog", runtime="python3.12"),
        Rest=function(
            "app.echo", "/rest/{rest+}", "/files/{name+}/size", runtime="python3.12", kind="Api"
        ),
        Result=function("app.main", "/result", runtime="python3.12", kind="Api"),
        Plain=function("node.plain", "/plain"),
        Brief=function("node.plain", "/brief", Timeout=1),
        Promising=function("node.promising", "/promising"),
        Modern=function("modern.main", "/modern"),
        Imports=function("imports.main", "/imports", Layers=layers),
        Layered=function("shared.main", "/layered", Layers=layers),
    )
    aws = write_service(place, "aws", Python=python)
    aws["interpreter"] = str(FOLDER.parents[3] / ".venv-lambda/bin/python")
    with deployed(place, api=own, aws=aws) as found:
        yield found


@pytest.mark.parametrize(
    ("code", "status"),
    [
        ("[decimal.Decimal(text) for text in ('0.10', '1E+3', '9' * 30 + '.5')]", 200),
        ("{'é': ['\\U0001f600', 1.5, None]}", 200),
        ("b'[1,2]'", 200),
        ("[context.identity.cognito_identity_pool_id, context.client_context]", 200),
        ("[collections.namedtuple('Pair', 'a b')(1, (decimal.Decimal(2),))]", 200),
        ("{'text': b'bytes', b'key': 2, None: 3, 4: 5}", 200),
        ("{decimal.Decimal(1): 1}", 500),
        ("sorted(name for name in dir(context) if name[0] != '_')", 200),
        ("[b'\\xff']", 500),
        ("{(1, 2): 3}", 500),
        ("{1}", 500),
    ],
)
def test_a_python_result_is_that_of_the_client_of_aws(api, code, status):
    own, aws = (api.call("/python", service=name, code=code)[:2] for name in ("api", "aws"))
    assert own == aws and own[0] == status


def test_the_environment_names_the_runtime_and_utc(api):
    code = "[os.environ['AWS_EXECUTION_ENV'], os.environ['TZ'], time.timezone]"
    assert api.value("/python", code=code) == ["AWS_Lambda_python3.12", ":UTC", 0]


def test_powertools_accepts_the_events_of_a_client_without_a_user_agent(api):
    rest = models.APIGatewayProxyEventModel.model_validate(api.value("/rest/a//b"))
    assert rest.pathParameters == {"rest": "a//b"}
    assert len(rest.requestContext.identity.model_fields_set) == 12
    event = models.APIGatewayProxyEventV2Model.model_validate(api.value("/pets/cat"))
    assert event.routeKey == "ANY /pets/{rest+}"


def test_an_http_api_prefers_a_full_match(api):
    assert api.value("/pets/dog")["routeKey"] == "ANY /{kind}/dog"


def test_a_greedy_parameter_may_be_in_the_middle(api):
    assert api.value("/files/a/b/size")["pathParameters"] == {"name": "a/b"}
    assert [api.call(path)[0] for path in ("/files/a/b", "/files/size")] == [403, 403]


def test_only_a_rest_api_ignores_a_trailing_slash(api):
    assert api.value("/files/a/size/")["resource"] == "/files/{name+}/size"
    assert api.call("/farm/dog/")[0] == 403
    log = next(api.place.rglob(f"api@{US}*.log")).read_text()
    assert "/farm/dog/ does not match ANY /{kind}/dog" in log
    for rest in ["", "dog/"]:
        assert api.value("/pets/" + rest)["pathParameters"] == {"rest": rest}


@pytest.mark.parametrize(("coding", "pack"), [("gzip", gzip.compress), ("deflate", zlib.compress)])
def test_only_a_rest_api_decompresses_a_body(api, coding, pack):
    body = pack('"é"'.encode())
    headers = [("Content-Type", "application/json"), ("Content-Encoding", coding)]
    event = api.value("/rest/a", "POST", body, headers)
    assert (event["body"], event["isBase64Encoded"]) == ('"é"', False)
    event = api.value("/pets/a", "POST", body, headers)
    assert (base64.b64decode(event["body"]), event["isBase64Encoded"]) == (body, True)
    for bad in [body[:-5], pack(bytes(50_000_000))]:
        assert api.call("/rest/a", "POST", bad, headers)[0] == 400


def test_malformed_and_oversized_results(api):
    assert api.call("/result", code="{'multiValueHeaders': {'A': ['b']}}")[0] == 200
    assert api.call("/result", code="{'multiValueHeaders': {'A': 'b'}}")[0] == 502
    assert api.call("/python", code="'x' * 12_000_000")[0] == 500
    assert "exceeds 6 MB" in next(api.place.rglob(f"api@{US}*.log")).read_text()


LATER = "const list = []; setTimeout(() => list.push(1), 200); "


@pytest.mark.parametrize(
    ("path", "code", "expected"),
    [
        ("/plain", LATER + "callback(null, list); callback(null, 2)", (200, b"[1]")),
        ("/plain", "context.succeed(3); setTimeout(() => callback(null, 4))", (200, b"3")),
        ("/plain", "0", (200, b"null")),
        ("/plain", "context.fail()", (500,)),
        ("/promising", "new Promise(() => {})", (500,)),
        ("/brief", "setInterval(() => {}, 100); callback(null, 1)", (500,)),
        (
            "/brief",
            "context.callbackWaitsForEmptyEventLoop = false;"
            "setInterval(() => {}, 100); callback(null, 1)",
            (200, b"1"),
        ),
    ],
)
def test_a_node_invocation_ends_as_on_lambda(api, path, code, expected):
    assert api.call(path, code=code)[: len(expected)] == expected


def test_node_finds_code_in_layers_and_modules(api):
    bodies = [api.call(path)[1] for path in ("/imports", "/layered", "/modern")]
    assert bodies == [b"bare layer", b"layer", b"modern"]


@pytest.fixture
def outside():
    """A server on 127.0.0.2, which stands for an outside host; it counts its connections."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def setup(self):
            connections.append(self.client_address)
            super().setup()

        def do_GET(self):
            self.send_response(204)
            self.end_headers()

    connections = []
    with http.server.HTTPServer(("127.0.0.2", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server.server_address, connections
        server.shutdown()


def test_no_library_reaches_an_outside_host(api, outside):
    address, connections = outside
    for name in ["direct", "with_urllib3", "with_urllib", "with_asyncio", "with_socket"]:
        assert api.call("/python", code=f"{name}{address}")[0] == 500
    assert api.call("/python", service="aws", code=f"direct{address}")[0] == 500
    assert (
        api.call("/promising", code="fetch('http://{}:{}').then(() => 1)".format(*address))[0]
        == 500
    )
    assert connections == []
    for name, count in [("api", 6), ("aws", 1)]:
        log = next(api.place.rglob(f"{name}@{US}*.log"))
        assert log.read_text().count("called 127.0.0.2, which nothing provides") == count


def test_no_proxy_exempts_a_host(tmp_path, outside):
    address, connections = outside
    python = function("app.main", "/python", runtime="python3.12")
    service = write_service(
        tmp_path, "own", Python=python, Node=function("node.promising", "/node")
    )
    service["env"] = ENV | {"no_proxy": "127.0.0.1,127.0.0.2"}
    with deployed(tmp_path, api=service) as api:
        assert api.value("/python", code=f"direct{address}") == 204
        code = "fetch('http://{}:{}').then((response) => response.status)".format(*address)
        assert api.value("/node", code=code) == 204
    assert len(connections) == 2

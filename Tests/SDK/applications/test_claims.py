"""The claims of a journey's step, in the events of functions behind each kind of authorizer."""

import json

import pytest
from aws_lambda_powertools.utilities.parser import models
from conftest import wait_until
from experiments.test_run import run

from applications.test_deployed_tables import table
from applications.test_function_host import ADDRESSES, ENV, Deployment
from applications.test_functions import resource
from applications.test_lost_write_export import EU, US
from applications.test_services import holding

# Notes each event, and fails the first try of each call to /retried, except in the first journey.
CODE = """
import json, os
def handler(event, context):
    path = event.get("rawPath") or event["path"]
    with open(os.path.join(os.environ["NOTES"], "events"), "a+") as file:
        file.seek(0)
        earlier = file.read()
        file.write(json.dumps(event) + "\\n")
    is_new = json.dumps(path) not in earlier
    status = 503 if "/retried" in path and "/retried" in earlier and is_new else 200
    return {"statusCode": status, "body": json.dumps({"name": 'a"\\u00e9'})}
"""
CLAIMS = {"sub": "user-{n}", "groups": ["a", "b"], "level": 2, "scope": "read write"}
ARN = {"Fn::GetAtt": ["Api", "Arn"]}


def write_service(place):
    def event(kind, path, authorizer=None, scopes=None, **more):
        auth = {"Authorizer": authorizer} | ({"AuthorizationScopes": scopes} if scopes else {})
        own = {"Path": f"/{path}/{{n}}", "Method": "any"} | ({"Auth": auth} if authorizer else {})
        return {"Type": kind, "Properties": own | more}

    events = [
        event("Api", "cognito"),
        event("Api", "retried"),
        event("Api", "custom", "Own"),
        event("Api", "open", "NONE"),
        event("HttpApi", "jwt", "Tokens"),
        event("HttpApi", "scoped", "Tokens", ["read"], PayloadFormatVersion="1.0"),
    ]
    own = {"Own": {"FunctionArn": ARN}}
    rest = {"DefaultAuthorizer": "Users", "Authorizers": own | {"Users": {"UserPoolArn": "arn"}}}
    http = {"Authorizers": {"Tokens": {"JwtConfiguration": {"issuer": "a"}}}}
    code = {"Runtime": "python3.12", "Handler": "index.handler", "InlineCode": CODE, "Timeout": 25}
    events = {f"E{n}": event for n, event in enumerate(events)}
    template = {
        "Globals": {"Api": {"Auth": rest}, "HttpApi": {"Auth": http}},
        "Resources": {
            "Table": table("notes", [US, EU]),
            "Api": resource("Serverless::Function", Events=events, **code),
            "Plain": resource("ApiGatewayV2::Api"),
            "Call": resource(
                "ApiGatewayV2::Integration", IntegrationType="AWS_PROXY", IntegrationUri=ARN
            ),
            "Route": resource(
                "ApiGatewayV2::Route",
                ApiId={"Ref": "Plain"},
                RouteKey="GET /lambda/{n}",
                AuthorizationType="CUSTOM",
                Target={"Fn::Sub": "integrations/${Call}"},
            ),
        },
    }
    (place / "app.json").write_text(json.dumps(template))
    return {"template": "app.json", "env": ENV | {"NOTES": str(place)}}


def step(path, **keys):
    return {"call": f"GET /{path}/{{n}}", "claims": CLAIMS, "timeout": "20s"} | keys


def read_events(place):
    """Returns the events of each route, with the number in their paths."""
    events = {}
    for line in (place / "events").read_text().splitlines():
        assert "atoll-claims" not in line.lower()
        event = json.loads(line)
        is_new = event.get("version") == "2.0"
        model = models.APIGatewayProxyEventV2Model if is_new else models.APIGatewayProxyEventModel
        model.model_validate(event)
        _, route, number = event["rawPath" if is_new else "path"].split("/")
        events.setdefault(route, []).append((number, event["requestContext"].get("authorizer")))
    return events


def test_each_authorizer_has_its_place_in_calls_retries_and_rechecks(tmp_path):
    journey = [
        step("cognito", save={"name": "$.name"}),
        step("retried", retries=1, claims={"name": "{name}"}),
        *map(step, ["custom", "open", "scoped", "lambda"]),
        step("jwt", recheck=True),
    ]
    plan = {
        "tables": None,
        "services": {"api": write_service(tmp_path)},
        "router": {"service": "api", "checks": "none"},
        "customers": {"rate": 1, "journey": journey},
        "after-start": ADDRESSES,
    }
    with holding(tmp_path, plan) as process:
        # The first journey is a rehearsal, which has no retry and no recheck.
        wait_until(lambda: (tmp_path / "events").read_text().count('"rawPath": "/jwt/') > 1, 120)
        report = Deployment(tmp_path, process).finish()
    events = read_events(tmp_path)

    def expected(number):
        given = CLAIMS | {"sub": f"user-{number}"}
        rest, http = (given | {"groups": groups, "level": "2"} for groups in ("a,b", "[a b]"))
        return {
            "cognito": {"claims": rest},
            "retried": {"claims": {"name": 'a"é'}},
            "custom": rest | {"principalId": given["sub"], "integrationLatency": 0},
            "open": None,
            "jwt": {"jwt": {"claims": http, "scopes": None}},
            "scoped": {"claims": http, "scopes": ["read", "write"]},
            "lambda": {"lambda": given},
        }

    assert events.keys() == expected(0).keys()
    for route, calls in events.items():
        assert [found for _, found in calls] == [expected(number)[route] for number, _ in calls]
    last = events["jwt"][-1]
    assert events["jwt"].count(last) >= 3
    assert [number for number, _ in events["retried"]].count(last[0]) == 2
    warnings = [warning["text"] for warning in report["warnings"]]
    assert [text.split(" has no")[0] for text in warnings if "claims" in text] == ["ANY /open/{n}"]


def test_trials_send_the_claims_to_a_handler(tmp_path):
    (tmp_path / "app.py").write_text(CODE)
    service = write_service(tmp_path) | {"handler": "app.handler", "payload": "2.0"}
    del service["template"]
    plan = {
        "regions": [US, EU],
        "tables": ["app.json"],
        "services": {"api": service | {"timeout": "25s"}},
        "customers": {"journey": [step("a"), step("a", recheck=True)]},
    }
    run(tmp_path, json.dumps(plan), "--all-orders")
    calls = read_events(tmp_path)["a"]
    assert len({number for number, _ in calls}) > 1
    assert all(found["jwt"]["claims"]["sub"] == f"user-{number}" for number, found in calls)


@pytest.mark.parametrize(
    ("path", "claims", "error"),
    [
        ("/u/{n}/cart", "{sub: a}", None),
        ("/{n}/1/cart", "{sub: a}", None),
        ("/u/{n}/other", "{sub: a}", "claims reach only a service with a template or a handler"),
        ("/u/1/cart", "alice", "claims must give each claim a value"),
        ("/u/1/cart", "{sub}", "claims must give each claim a value"),
        ("/u/1/cart", "{sub: {uuid}}", "put a placeholder in quotes"),
        ("/u/1/cart", '{sub: "{id}"}', "no earlier step saves"),
        ("/u/1/cart", "{sub: a, sub: b}", "sub"),
        ("/u/1/cart", "{sub: %s}" % ("a" * 5000), "claims exceed 4096 bytes"),
    ],
    ids=lambda value: str(value)[:20],
)
def test_a_mistake_is_refused_with_its_line(tmp_path, path, claims, error):
    text = f"""regions: [{US}, {EU}]
services: {{api: ./api, cart: {json.dumps(write_service(tmp_path))}}}
router: {{service: api, routes: {{/u/*/cart: cart}}}}
customers:
  journey:
    - {{call: "GET {path}", claims: {claims}}}
steps: [{{at: 1s, fault: region-down {US} --for 5s}}]
"""
    status, output = run(tmp_path, text, "--check")
    if error is None:
        assert status == 0, output
    else:
        assert status != 0 and error in str(output) and ":6" in str(output)

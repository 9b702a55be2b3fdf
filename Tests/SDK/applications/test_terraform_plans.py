"""Terraform plans and states as services; the files have the form of `terraform show -json`."""

import re
import zipfile

import pytest
from command_line.test_init import outline

from applications.test_deployed_tables import check, write
from applications.test_function_host import ENV, deployed
from applications.test_lost_write_export import EU, US

CODE = """
import json, os
def handler(event, context):
    found = {key[2:]: value for key, value in os.environ.items() if key.startswith("X_")}
    found |= {"name": context.function_name, "version": event.get("version")}
    return {"statusCode": 200, "body": json.dumps(found)}
"""
MODULE = r"""
locals {
  shared = { X_TABLE = var.table, "X_TEXT" : "a\"${var.table}$${b}" } # a comment with a }
  unused = [for name in ["}", "{"] : upper(name) if name != ""]
}
resource "aws_lambda_function" "f" {
  for_each = toset(["a", "b"])
  /* environment { variables = {} } */
  environment {
    variables = merge(local.shared, {
      X_QUEUE = aws_sqs_queue.q.url
      X_ARN   = "${aws_sqs_queue.q.arn}/${each.key}"
      X_ROLE  = each.key == "a" ? "first" : "second"
      X_API   = "${aws_apigatewayv2_api.h.api_endpoint}/x"
      X_SUM   = 1 + 2
    })
  }
}
resource "aws_api_gateway_rest_api" "open" {
  body = templatefile("${path.module}/api.yaml", { uri = aws_lambda_function.f["b"].invoke_arn })
}
"""
OPENAPI = (
    "paths: {/open: {get: {x-amazon-apigateway-integration: {type: aws_proxy, uri: '${uri}'}}}}"
)
TABLE = {"name": "cart", "billing_mode": "PAY_PER_REQUEST", "hash_key": "id"}
TABLE |= {"attribute": [{"name": "id", "type": "S"}], "replica": [{"region_name": EU}]}
FUNCTION = {"runtime": "python3.12", "handler": "app.handler", "filename": "./app.zip"}
FUNCTION |= {"timeout": 30, "reserved_concurrent_executions": -1}


def refer(*targets):
    """Lists each reference and its shorter forms, as a plan does."""
    return {
        "references": [
            target[: end.start()]
            for target in targets
            for end in reversed(list(re.finditer(r"[.[]|$", target))[1:])
        ]
    }


def region_resources(**function):
    """Returns the address, the known values and the references of each resource of the module."""
    api, http = ["aws_api_gateway_rest_api.r.id"], ["aws_apigatewayv2_api.h.id"]
    method = {"rest_api_id": api, "resource_id": ["aws_api_gateway_resource.items.id"]}
    resources = [
        ("aws_iam_role.r", {}, {}),
        ("aws_sqs_queue.q", {"name_prefix": "work"}, {}),
        ("aws_api_gateway_rest_api.r", {}, {}),
        ("aws_api_gateway_rest_api.open", {}, {"body": ['aws_lambda_function.f["b"].invoke_arn']}),
        (
            "aws_api_gateway_resource.items",
            {"path_part": "items"},
            {"rest_api_id": api, "parent_id": ["aws_api_gateway_rest_api.r.root_resource_id"]},
        ),
        ("aws_api_gateway_method.m", {"http_method": "GET"}, method),
        (
            "aws_api_gateway_integration.m",
            {"http_method": "GET", "type": "AWS_PROXY"},
            method
            | {"resource_id": ["aws_api_gateway_method.m.resource_id"]}
            | {"uri": ["aws_lambda_alias.live.invoke_arn"]},
        ),
        ("aws_lambda_alias.live", {}, {"function_name": ['aws_lambda_function.f["a"].arn']}),
        ("aws_apigatewayv2_api.h", {"protocol_type": "HTTP"}, {}),
    ]
    for key in "ab":
        resources += [
            (f'aws_lambda_function.f["{key}"]', FUNCTION | {"function_name": key} | function, {}),
            (
                f'aws_apigatewayv2_integration.i["{key}"]',
                {"integration_type": "AWS_PROXY", "payload_format_version": "2.0"},
                {"api_id": http, "integration_uri": ["aws_lambda_function.f", "each.key"]},
            ),
            (
                f'aws_apigatewayv2_route.r["{key}"]',
                {"route_key": f"GET /{key}"},
                {"api_id": http, "target": ["aws_apigatewayv2_integration.i", "each.key"]},
            ),
        ]
    return resources


def describe(resources, prefix="", provider="aws"):
    """Returns a module's planned values and its configuration."""
    values = [
        {"address": prefix + address, "type": address.split(".")[0], "values": known}
        for address, known, _ in resources
    ]
    blocks = [
        {
            "address": address.split("[")[0],
            "provider_config_key": provider,
            "expressions": {name: refer(*targets) for name, targets in unknown.items()},
        }
        for address, _, unknown in resources
    ]
    return {"resources": values}, {"resources": blocks}


def write_plan(place, resources, second="var.regions.second"):
    values, configuration = describe([("aws_dynamodb_table.t", TABLE, {})])
    values["child_modules"], configuration["module_calls"] = [], {}
    for name, provider in [("us", "aws"), ("eu", "aws.eu")]:
        child, module = describe(resources, f"module.{name}.", provider)
        values["child_modules"].append(child)
        configuration["module_calls"][name] = {
            "source": "./region",
            "expressions": {"table": refer("aws_dynamodb_table.t.id")},
            "module": module,
        }
    regions = {"aws": {"constant_value": US}, "aws.eu": refer(second)}
    providers = {key: {"name": "aws", "expressions": {"region": at}} for key, at in regions.items()}
    plan = {
        "variables": {"regions": {"value": {"second": EU}}},
        "planned_values": {"root_module": values},
        "configuration": {"provider_config": providers, "root_module": configuration},
    }
    write(place / "plan.json", plan)
    with zipfile.ZipFile(place / "app.zip", "w") as archive:
        archive.writestr("app.py", CODE)


def write_sources(place, module=MODULE):
    (place / "main.tf").write_text(
        "".join(f'module "{name}" {{ table = aws_dynamodb_table.t.id }}\n' for name in ("us", "eu"))
    )
    (place / "region").mkdir()
    (place / "region/main.tf").write_text(module)
    (place / "region/api.yaml").write_text(OPENAPI)


def check_plan(place, *options, template="plan.json", **keys):
    return check(place, *options, services={"api": {"template": template, "env": ENV} | keys})


def test_a_plan_runs_with_the_values_that_apply_would_give(tmp_path):
    write_plan(tmp_path, region_resources(environment=[{}]))
    write_sources(tmp_path)
    with deployed(tmp_path, api={"template": "plan.json", "env": ENV}) as api:
        assert api.value("/b", region=EU) == {
            "name": "b",
            "version": "2.0",
            "TABLE": "cart",
            "TEXT": 'a"cart${b}',
            "QUEUE": f"https://sqs.{EU}.amazonaws.com/000000000000/eu-q",
            "ARN": f"arn:aws:sqs:{EU}:000000000000:eu-q/b",
            "ROLE": "second",
            "API": "unknown-X_API",
            "SUM": "unknown-X_SUM",
        }
        assert [api.value(path)["name"] for path in ("/a", "/items", "/open")] == ["a", "a", "b"]
        notes = " ".join(api.finish()["notes"])
    assert "2 × aws_iam_role" in notes
    assert "X_API of api has a placeholder" in notes and "X_SUM of api has a placeholder" in notes


@pytest.mark.parametrize("module", [None, MODULE.replace("merge(", "other("), "a = " + "[" * 9999])
def test_a_function_does_not_run_without_its_variables(tmp_path, module):
    write_plan(tmp_path, region_resources(environment=[{}]))
    if module:
        write_sources(tmp_path, module)
    assert "omits all variables of module.us.aws_lambda_function.f" in check_plan(tmp_path)


def test_an_unknown_region_needs_a_parameter(tmp_path):
    write_plan(tmp_path, region_resources(), second="local.second")
    assert "--parameter aws.eu.region=REGION" in check_plan(tmp_path)
    assert check_plan(tmp_path, "--parameter", f"aws.eu.region={EU}")["tables"] == ["cart"]
    (tmp_path / "main.tf").write_text(f'locals {{\r\n  second = "{EU}"\r\n}}\r\n')
    assert check_plan(tmp_path)["tables"] == ["cart"]


def write_state(place):
    arn = f"arn:aws:lambda:{US}:111111111111:function:a"
    api = {"id": "p1", "root_resource_id": "r0", "arn": f"arn:aws:apigateway:{US}::/restapis/p1"}
    method = {"rest_api_id": "p1", "resource_id": "r1", "http_method": "GET"}
    resources = {
        "aws_lambda_function": FUNCTION | {"id": "a", "function_name": "a", "arn": arn},
        "aws_api_gateway_rest_api": api,
        "aws_api_gateway_resource": {"id": "r1", "rest_api_id": "p1", "parent_id": "r0"}
        | {"path_part": "items"},
        "aws_api_gateway_method": method | {"authorization": "AWS_IAM"},
        "aws_api_gateway_integration": method | {"type": "AWS_PROXY", "uri": arn},
    }
    entries = [
        {"module": "module.m", "type": kind, "name": "x", "instances": [{"attributes": values}]}
        for kind, values in resources.items()
    ]
    write(place / "terraform.tfstate", {"terraform_version": "1.9.0", "resources": entries})


def test_references_and_ids_connect_routes_without_the_sources(tmp_path):
    resources = region_resources()
    write_plan(tmp_path, resources)
    write_state(tmp_path)
    alias = next(unknown for address, _, unknown in resources if "alias" in address)
    alias["function_name"].append('aws_lambda_function.f["b"].arn')
    write_plan(tmp_path / "choice", resources)
    files = {"api": "plan.json", "state": "terraform.tfstate", "choice": "choice/plan.json"}
    services = {name: {"template": at, "env": ENV, "regions": [US]} for name, at in files.items()}
    with deployed(tmp_path, **services) as api:
        assert [api.value(path)["name"] for path in ("/a", "/b", "/items")] == ["a", "b", "a"]
        assert api.value("/items", service="state")["name"] == "a"
        assert api.call("/items", service="choice")[0] == 501
        notes = " ".join(api.finish()["notes"])
    assert "the body of module.us.aws_api_gateway_rest_api.open (known only after apply)" in notes
    assert f"the resources in {EU}" in notes
    assert "parts of state: the authorizer AWS_IAM." in notes


@pytest.mark.parametrize("template", ["main.tf", "region"])
def test_source_gets_the_commands_for_a_plan(tmp_path, template):
    write_sources(tmp_path)
    error = check_plan(tmp_path, template=template)
    assert "terraform plan -out plan && terraform show -json plan > plan.json" in error


def test_init_offers_a_plan(tmp_path):
    write_plan(tmp_path, region_resources())
    write_sources(tmp_path)
    found = outline(tmp_path)
    assert (found["services"], found["tables"]) == (["api"], ["cart"])
    draft = (tmp_path / "atoll.yaml").read_text()
    assert "template: plan.json" in draft and "Not used" not in draft

"""Terraform plans and states as services; the files have the form of `terraform show -json`."""

import json
import re
import zipfile

import pytest
from command_line.test_init import atoll, outline
from experiments.test_run import notices

from applications.test_deployed_tables import check, stack, table, write
from applications.test_function_host import ADDRESSES, ENV, Deployment, deployed
from applications.test_lost_write_export import EU, US
from applications.test_services import holding

CODE = """
import json, os
def handler(event, context):
    found = {key[2:]: value for key, value in os.environ.items() if key.startswith("X_")}
    found |= {"name": context.function_name, "version": event.get("version")}
    return {"statusCode": 200, "body": json.dumps(found)}
"""
MODULE = r"""
variable "options" {
  type = object({ mode = optional(string, "typed"), empty = optional(string) })
}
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
      X_SUM   = 1 + 2 * 3
      X_TYPED = true == "true" || length(local.shared) > 2 ? "equal" : "different"
      X_OFF   = try(aws_sqs_queue.off[0].url, "none")
      X_SPACE = "${terraform.workspace}-${trimsuffix("cart.fifo", ".fifo")}"
      X_LOGIC = !(each.key == "a") && var.table != null || false ? "yes" : "no"
      X_LOOP  = join(",", [for name in toset(["z", "y", "x"]) : upper(name) if name != "y"])
      X_MAP   = lookup({ for key, f in { a = 1, b = 2 } : key => format("%s-%s", key, f) }, "b")
      X_TRY   = try(var.options.absent, var.options.mode, "unused")
      X_ELSE  = lookup(local.shared, "absent", coalesce(var.options.empty, "", 1.5))
      X_TOPIC = replace("arn:aws:sns:R:111111111111:news", "R", "eu-west-1")
      X_SPLAT = one([aws_sqs_queue.q][*].name)
      X_JSON  = jsonencode([aws_lambda_function.f["a"].timeout, "30"])
    })
  }
}
resource "aws_sqs_queue" "off" { count = 0 }
resource "aws_api_gateway_rest_api" "open" {
  body = templatefile("${path.module}/api.yaml", { uri = aws_lambda_function.f["b"].invoke_arn })
}
"""
OPENAPI = (
    "paths: {/open: {get: {x-amazon-apigateway-integration: {type: aws_proxy, uri: '${uri}'}}}}"
)
TABLE = {"name": "cart", "billing_mode": "PAY_PER_REQUEST", "hash_key": "id"}
TABLE |= {"attribute": [{"name": "id", "type": "S"}], "replica": [{"region_name": EU}]}
TABLE |= {"stream_enabled": True, "stream_view_type": "NEW_AND_OLD_IMAGES"}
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
        ("aws_sns_topic.t", {"name": "news"}, {}),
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
        {
            "address": prefix + address,
            "mode": "data" if address.startswith("data.") else "managed",
            "type": address.removeprefix("data.").split(".")[0],
        }
        # A plan omits the values if it knows none.
        | ({"values": known} if known else {})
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


def write_plan(place, resources, second="var.regions.second", code=CODE):
    values, configuration = describe([("aws_dynamodb_table.t", TABLE, {})])
    values["child_modules"], configuration["module_calls"] = [], {}
    for name, provider in [("us", "aws"), ("eu", "aws.eu")]:
        child, module = describe(resources, f"module.{name}.", provider)
        values["child_modules"].append(child)
        configuration["module_calls"][name] = {
            "source": "./region",
            "expressions": {
                "table": refer("aws_dynamodb_table.t.id"),
                "options": {"constant_value": {}},
            },
            "module": module,
        }
    regions = {"aws": {"constant_value": US}, "aws.eu": refer(second)}
    providers = {key: {"name": "aws", "expressions": {"region": at}} for key, at in regions.items()}
    providers["aws.eu"]["alias"] = "eu"
    plan = {
        "variables": {"regions": {"value": {"second": EU}}},
        "planned_values": {"root_module": values},
        "configuration": {"provider_config": providers, "root_module": configuration},
    }
    write(place / "plan.json", plan)
    with zipfile.ZipFile(place / "app.zip", "w") as archive:
        archive.writestr("app.py", code)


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
            "SUM": "7",
            "TYPED": "different",
            "OFF": "none",
            "SPACE": "default-cart",
            "LOGIC": "yes",
            "LOOP": "X,Z",
            "MAP": "b-2",
            "TRY": "typed",
            "ELSE": "1.5",
            "TOPIC": f"arn:aws:sns:{EU}:000000000000:news",
            "SPLAT": "eu-q",
            "JSON": '[30,"30"]',
        }
        assert [api.value(path)["name"] for path in ("/a", "/items", "/open")] == ["a", "a", "b"]
        notes = notices(api.finish())
    assert set(re.findall(r"(X_\w+): it gets a placeholder", notes)) == {"X_API"}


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


def test_a_region_comes_from_the_whole_expression(tmp_path):
    write_plan(tmp_path, region_resources())
    (tmp_path / "main.tf").write_text(
        f'provider "aws" {{ region = "{US}" }}\nprovider "aws" {{\n alias = "eu"\n'
        f' region = var.regions.second == "{EU}" ? "ap-south-1" : "{EU}"\n}}\n'
    )
    with deployed(tmp_path, api={"template": "plan.json", "env": ENV, "regions": [US]}) as api:
        assert "the resources in ap-south-1" in notices(api.finish())


# Returns the regions in which the function can write.
WRITER = f"""
import json, boto3
def handler(event, context):
    allowed = []
    for region in {[US, EU]}:
        try:
            boto3.client("dynamodb", region).put_item(TableName="cart", Item={{"id": {{"S": "a"}}}})
            allowed.append(region)
        except Exception as error:
            assert "AccessDeniedException" in str(error)
    return {{"statusCode": 200, "body": json.dumps(allowed)}}
"""
ROLES = """
resource "aws_lambda_function" "f" { role = aws_iam_role.r[each.key].arn }
resource "aws_iam_role_policy" "p" {
  role   = aws_iam_role.r[each.key].id
  policy = each.key == "document" ? data.aws_iam_policy_document.d.json : jsonencode({
    Statement = [{ Effect = "Allow", Action = "dynamodb:*", Resource = local.arns[each.key] }]
  })
}
data "aws_iam_policy_document" "d" {
  statement {
    actions   = ["logs:*"]
    resources = ["*"]
  }
  statement {
    actions   = ["dynamodb:PutItem"]
    resources = [var.table.arn]
  }
}
locals {
  arns = {
    primary  = [var.table.arn, "${var.table.arn}/index/*", var.table.replica[0].stream_arn]
    replicas = concat([var.table.arn], var.table.replica[*].arn)
    pattern  = [var.table.arn, "arn:aws:dynamodb:*:*:table/ca*"]
    unknown  = [var.table.arn, replace(var.table.arn, "/us-.*-1/", "*")]
    attached = var.table.arn
    ignored  = var.table.arn
    starred  = "${var.table.arn}*"
  }
}
"""


def test_a_role_allows_only_the_replicas_in_its_policies(tmp_path):
    limited = ["primary", "document", "starred"]
    free = ["replicas", "pattern", "unknown", "attached", "ignored"]
    resources = [("aws_apigatewayv2_api.h", {}, {}), ("data.aws_iam_policy_document.d", {}, {})]
    http = {"api_id": ["aws_apigatewayv2_api.h.id"]}
    for key in limited + free:
        name = "AmazonDynamoDBFullAccess" if key == "attached" else "AWSLambdaBasicExecutionRole"
        attachment = {"role": key, "policy_arn": "arn:aws:iam::aws:policy/" + name}
        resources += [
            (f'aws_iam_role.r["{key}"]', {"name": key}, {}),
            (f'aws_iam_role_policy.p["{key}"]', {}, {}),
            (f'aws_iam_role_policy_attachment.a["{key}"]', attachment, {}),
            (f'aws_lambda_function.f["{key}"]', FUNCTION | {"function_name": key}, {}),
            (
                f'aws_apigatewayv2_integration.i["{key}"]',
                {"integration_type": "AWS_PROXY", "integration_uri": key},
                http,
            ),
            (
                f'aws_apigatewayv2_route.r["{key}"]',
                {"route_key": f"GET /{key}"},
                http | {"target": ["aws_apigatewayv2_integration.i", "each.key"]},
            ),
        ]
    write_plan(tmp_path, resources, code=WRITER)
    plan = json.loads((tmp_path / "plan.json").read_text())
    module = plan["configuration"]["root_module"]["module_calls"]["eu"]["module"]
    module["resources"][1]["expressions"] = {"statement": [{}, {}]}
    del plan["planned_values"]["root_module"]["child_modules"][0]
    write(tmp_path / "plan.json", plan)
    write_sources(tmp_path, ROLES)
    (tmp_path / "main.tf").write_text('module "eu" { table = aws_dynamodb_table.t }')
    experiment = {
        "tables": None,
        "ignore": ["ignored.Role"],
        "services": {"api": {"template": "plan.json", "regions": [EU], "env": ENV}},
        "after-start": ADDRESSES,
    }
    with holding(tmp_path, experiment) as process:
        api = Deployment(tmp_path, process)
        found = {key: api.value("/" + key, region=EU) for key in limited + free}
        notes = notices(api.finish())
    assert found == dict.fromkeys(limited, [US]) | dict.fromkeys(free, [US, EU])
    assert re.findall(rf"The role of api/(\w+)@{EU} denied", notes) == sorted(limited)
    assert 'aws_iam_role_policy.p["unknown"].PolicyDocument' in notes


def test_a_mapping_reads_its_own_replica_without_the_sources(tmp_path):
    mapping = ("aws_lambda_event_source_mapping.m", {"function_name": "a"})
    write_plan(tmp_path, [*region_resources(), (*mapping, {"event_source_arn": ["var.table"]})])
    plan = json.loads((tmp_path / "plan.json").read_text())
    for call in plan["configuration"]["root_module"]["module_calls"].values():
        call["expressions"]["table"] = refer("aws_dynamodb_table.t.replica")
    write(tmp_path / "plan.json", plan)
    with deployed(tmp_path, api={"template": "plan.json", "env": ENV}) as api:
        notes = notices(api.finish())
    assert set(re.findall(r"mapping module\.(\w+)", notes)) == {"us"}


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
        notes = notices(api.finish())
    assert "module.us.aws_api_gateway_rest_api.open.body: it is known only after apply" in notes
    assert f"the resources in {EU}" in notes
    assert "aws_api_gateway_method.x.AuthorizationType: Atoll does not run" in notes


@pytest.mark.parametrize("template", ["main.tf", "region"])
def test_source_gets_the_commands_for_a_plan(tmp_path, template):
    write_sources(tmp_path)
    error = check_plan(tmp_path, template=template)
    assert "terraform plan -out plan && terraform show -json plan > plan.json" in error


def test_a_cdk_folder_may_have_terraform_files(tmp_path):
    write(tmp_path / "app.json", stack(table("cart", [US, EU])))
    write(
        tmp_path / "manifest.json",
        {"artifacts": {"a": {"properties": {"templateFile": "app.json"}}}},
    )
    write_sources(tmp_path)
    assert check_plan(tmp_path, template=".")["tables"] == ["cart"]


def test_init_finds_the_tables_of_a_state_and_else_asks_for_a_plan(tmp_path):
    (tmp_path / "main.tf").write_text('resource "aws_dynamodb_table" "t" {}')
    assert "terraform plan -out plan" in atoll(tmp_path, "init", "first.yaml").stdout
    instance = {"attributes": TABLE | {"arn": f"arn:aws:dynamodb:{US}:111111111111:table/cart"}}
    entry = {"type": "aws_dynamodb_table", "name": "t", "instances": [instance]}
    write(tmp_path / "terraform.tfstate", {"terraform_version": "1.9.0", "resources": [entry]})
    done = atoll(tmp_path, "init")
    assert re.search("tables +cart", done.stdout) and "terraform plan" not in done.stdout


def test_init_offers_a_plan(tmp_path):
    write_plan(tmp_path, region_resources())
    write_sources(tmp_path)
    found = outline(tmp_path)
    assert (found["services"], found["tables"]) == (["api", "aws"], ["cart"])
    draft = (tmp_path / "atoll.yaml").read_text()
    assert "template: plan.json" in draft and "Not used" not in draft
    assert "provides: [sns, sqs]" in draft

"""A template's secrets and SSM parameters, in the emulator and in the functions' variables."""

import json

import pytest
from experiments.test_run import notices

from applications.test_deployed_tables import function, table
from applications.test_function_host import ADDRESSES, ENV, Deployment
from applications.test_functions import resource
from applications.test_lost_write_export import EU, US
from applications.test_services import PYTHON, holding

CODE = """
import json, os, boto3
secrets, ssm = boto3.client("secretsmanager"), boto3.client("ssm")
def secret(name): return secrets.get_secret_value(SecretId=name)["SecretString"]
def parameter(name): return ssm.get_parameter(Name=name)["Parameter"]["Value"]
at_start = secret(os.environ["LOGIN"])
def handler(event, context):
    return {"statusCode": 200, "body": json.dumps(eval(event["queryStringParameters"]["code"]))}
"""
SEED = """
import boto3
boto3.client("secretsmanager").create_secret(Name="own", SecretString="seeded")
boto3.client("ssm").put_parameter(Name="/shop/own", Value="seeded", Type="String")
"""
LOGIN = {
    "SecretStringTemplate": '{"user": "shop"}',
    "GenerateStringKey": "password",
    "PasswordLength": 40,
    "ExcludePunctuation": True,
    "ExcludeUppercase": "true",
    "ExcludeCharacters": "abcdefghijklmnopqrstuvw",
}
VARIABLES = {
    "LOGIN": {"Ref": "Login"},
    "SUB": {"Fn::Sub": "{{resolve:secretsmanager:${Login}:SecretString:user}}@host"},
    "JOIN": {
        "Fn::Join": [
            "",
            ["{{resolve:secretsmanager:", {"Ref": "Login"}, ":SecretString:password::}}"],
        ]
    },
    "SHARED": "{{resolve:secretsmanager:shared}}",
    "NAME": {"Ref": "Table"},
    "VALUES": {"Fn::Sub": "{{resolve:ssm:/shop/table:1}} ${Table.Value} ${Typed}"},
    "ELSEWHERE": "{{resolve:ssm:/other}}",
}


def secret(**properties):
    return resource("SecretsManager::Secret", **properties)


@pytest.fixture(scope="module")
def api(tmp_path_factory):
    place = tmp_path_factory.mktemp("values")
    shared = secret(Name="shared", GenerateSecretString={}, ReplicaRegions=[{"Region": US}])
    resources = {
        "Orders": table("orders"),
        "Api": function(CODE, **VARIABLES),
        "Login": secret(GenerateSecretString=LOGIN),
        "Shared": shared | {"Condition": "IsHome"},
        "Own": secret(Name="own", SecretString="declared"),
        "Unset": secret(SecretString={"Ref": "Key"}),
        "Table": resource("SSM::Parameter", Name="/shop/table", Value={"Ref": "Orders"}),
        "Bad": resource("SSM::Parameter", Name="/aws/reserved", Value="a"),
        "Mine": resource("SSM::Parameter", Name="/shop/own", Value="declared"),
    }
    typed = {"Type": "AWS::SSM::Parameter::Value<String>", "Default": "/shop/table"}
    template = {
        "Parameters": {"Key": {"Type": "String"}, "Typed": typed},
        "Conditions": {"IsHome": {"Fn::Equals": [{"Ref": "AWS::Region"}, EU]}},
        "Resources": resources,
    }
    (place / "app.json").write_text(json.dumps(template))
    (place / "seed.py").write_text(SEED)
    moto = {"command": f"{PYTHON} -m moto.server -p $PORT", "provides": ["secretsmanager", "ssm"]}
    services = {"api": {"template": "app.json", "env": ENV}, "aws": moto}
    plan = {"tables": None, "services": services, "after-start": f"{PYTHON} seed.py && {ADDRESSES}"}
    with holding(place, plan) as process:
        yield Deployment(place, process)


def in_both(api, code):
    return [api.value("/a", region=region, code=code) for region in (US, EU)]


def test_each_region_generates_its_own_password(api):
    passwords = set()
    for early, text, own in in_both(api, "at_start, secret(os.environ['LOGIN']), dict(os.environ)"):
        password = json.loads(text)["password"]
        assert early == text and (own["SUB"], own["JOIN"]) == ("shop@host", password)
        assert len(password) == 40 and set(password) <= set("xyz0123456789")
        passwords.add(password)
    assert len(passwords) == 2


def test_a_replica_has_the_value_of_its_primary(api):
    replica, primary = in_both(api, "secret('shared'), os.environ['SHARED']")
    assert replica == primary == [primary[0]] * 2 and len(primary[0]) == 32


def test_every_reference_to_a_parameter_has_its_value(api):
    code = "parameter(os.environ['NAME']), os.environ['VALUES'], os.environ['ELSEWHERE']"
    assert in_both(api, code) == [["orders", "orders orders orders", "unknown-ELSEWHERE"]] * 2


def test_after_start_may_create_the_values_itself(api):
    assert in_both(api, "secret('own'), parameter('/shop/own')") == [
        ["seeded"] * 2,
        ["declared"] * 2,
    ]


def test_the_report_names_the_values_that_were_not_created(api):
    notes = notices(api.finish())
    assert "rejected PutParameter for /aws/reserved" in notes
    assert "Unset: it is not created, because parameter Key has no default" in notes
    assert "Login" not in notes

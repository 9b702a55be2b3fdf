"""No input member of DynamoDB, DynamoDB Streams or DAX is accepted and dropped.

Every member and enumeration value in botocore's models needs a probe in members/ that shows its
effect, its read-back or its rejection. After an upgrade of botocore, the test names the new ones.
"""

import contextlib
import functools
import re
import subprocess

import botocore.session
import pytest
from amazondax.generated import Stubs
from closed import US
from conftest import BINARY, typed
from members import PROBES
from members.evidence import Evidence
from members.world import World, simple


@pytest.fixture(scope="module")
def world():
    with contextlib.ExitStack() as stack:
        yield World(stack)


@pytest.fixture(scope="module")
def run(world):
    """Runs a probe once, and returns its exception, if any."""

    @functools.cache
    def run(name):
        try:
            return PROBES[name](world)
        except (Exception, pytest.fail.Exception) as error:
            return error

    return run


@pytest.mark.parametrize("name", PROBES)
def test_probe(run, name):
    if error := run(name):
        raise error


def test_every_member_has_evidence(world, run):
    failed = [name for name in PROBES if run(name)]
    missing = [
        f"{evidence.model.service_name} {label}"
        for evidence in (world.dynamodb, world.streams, world.dax)
        for label in evidence.missing()
    ]
    assert not missing, "\n".join([f"no evidence (failed probes: {failed}):", *missing])


def test_a_future_member_is_ignored_as_on_aws_and_gets_no_evidence(world):
    table = {"TableName": world.create(simple())}
    session = botocore.session.Session()
    for service, operation, request in [
        ("dynamodb", "GetItem", {**table, "Key": typed({"pk": "a"})}),
        ("dynamodb", "DescribeTable", table),
        ("dynamodb", "ListBackups", {}),
        ("dynamodbstreams", "ListStreams", {}),
        ("dax", "DescribeClusters", {}),
    ]:
        model = session.get_service_data(service)
        model["shapes"]["Future"] = {"type": "string", "enum": ["ON", "OFF"]}
        shape = model["shapes"][model["operations"][operation]["input"]["shape"]]
        shape["members"]["Future"] = {"shape": "Future"}
        root = world.cluster.root
        client = session.create_client(
            service,
            US,
            endpoint_url=world.cluster.endpoint,
            aws_access_key_id=root.id,
            aws_secret_access_key=root.secret,
        )
        evidence = Evidence(client)
        evidence.varies(operation, {**request, "Future": "ON"}, {})
        assert {f"{operation}.Future", f"{operation}.Future=ON"} <= set(evidence.missing())
        assert ("TableName" in request) == (f"{operation}.TableName" in evidence.proven)


def test_the_reference_lists_every_operation_of_dax():
    def output(*options):
        return subprocess.check_output([BINARY, "operations", *options], text=True)

    page = output("--markdown")
    control = botocore.session.Session().get_service_model("dax").operation_names
    # The data plane has no model, but the client has one function per method.
    methods = [name.split("_")[1] for name in vars(Stubs) if name.startswith("write_")]
    data = [name[0].upper() + name[1:] for name in methods]
    for plane, names in {"control": control, "data": data}.items():
        assert sorted(re.findall(rf"^\| (\w+) \| {plane} \|", page, re.MULTILINE)) == sorted(names)
    assert sorted(re.findall(r"^dax:(\w+) +yes", output(), re.MULTILINE)) == sorted(control + data)

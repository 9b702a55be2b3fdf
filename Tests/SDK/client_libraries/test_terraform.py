"""OpenTofu and the AWS provider apply the configuration of docs/how-to/imports.md."""

import json
import re
import subprocess

import pytest
from conftest import ROOT, end_with_parent, regions_text

pytestmark = pytest.mark.release

TOOLS = ROOT / ".venv-terraform"
REGIONS = ("us-east-1", "eu-west-1", "ap-northeast-1")
PROVIDER = "registry.terraform.io/hashicorp/aws"
WRITES = {"ServiceNamespace": "dynamodb", "ResourceId": "table/invoices"}
POLICY = {
    "Version": "2012-10-17",
    "Statement": [
        {"Effect": "Allow", "Principal": {"AWS": "*"}, "Action": "kms:*", "Resource": "*"}
    ],
}
# The second apply changes every kind of resource in invoices.tf.
CHANGES = {
    "rotation = true": f"rotation = true\n  policy = jsonencode({json.dumps(POLICY)})",
    '"billing"': '"finance"',
    "alias/invoices": "alias/bills",
    "max_capacity       = 100": "max_capacity = 200",
    "target_value = 70": "target_value = 50",
    "batch_size        = 10": "batch_size = 20",
    "read_capacity    = 5": "read_capacity = 8",
}


def invoice_settings(cluster):
    """Reads what invoices.tf configures through the SDK."""
    us, eu = (cluster.describe("invoices", region) for region in REGIONS[:2])
    kms, kms_eu = (cluster.client(region, service="kms") for region in REGIONS[:2])
    key, key_eu = (table["SSEDescription"]["KMSMasterKeyArn"] for table in (us, eu))
    scaling = cluster.client(REGIONS[0], service="application-autoscaling")
    (target,) = scaling.describe_scalable_targets(ServiceNamespace="dynamodb")["ScalableTargets"]
    (policy,) = scaling.describe_scaling_policies(**WRITES)["ScalingPolicies"]
    functions = cluster.client(REGIONS[0], service="lambda")
    (mapping,) = functions.list_event_source_mappings()["EventSourceMappings"]
    return {
        "rotates": kms.get_key_rotation_status(KeyId=key)["KeyRotationEnabled"],
        "has policy": json.loads(kms.get_key_policy(KeyId=key)["Policy"]) == POLICY,
        "aliases": [one["AliasName"] for one in kms_eu.list_aliases(KeyId=key_eu)["Aliases"]],
        "class": eu["TableClassSummary"]["TableClass"],
        "reads": us["ProvisionedThroughput"]["ReadCapacityUnits"],
        "maximum": target["MaxCapacity"],
        "target": policy["TargetTrackingScalingPolicyConfiguration"]["TargetValue"],
        "batch": mapping["BatchSize"],
        "teams": {
            kms_eu.list_resource_tags(KeyId=key_eu)["Tags"][0]["TagValue"],
            scaling.list_tags_for_resource(ResourceARN=target["ScalableTargetARN"])["Tags"]["team"],
            functions.list_tags(Resource=mapping["EventSourceMappingArn"])["Tags"]["team"],
        },
    }


def test_global_tables_are_applied_and_changed_without_drift_and_destroyed(
    cluster_factory, tmp_path
):
    cluster = cluster_factory(text=regions_text(*REGIONS))
    page = (ROOT / "docs/how-to/imports.md").read_text()
    (example,) = re.findall(r"```hcl\n(.*?)```", page, re.DOTALL)
    invoices = (ROOT / "Tests" / "SDK" / "clients" / "invoices.tf").read_text()
    (tmp_path / "main.tf").write_text(example.replace("http://127.0.0.1:8000", cluster.endpoint))
    (tmp_path / "invoices.tf").write_text(invoices)
    # An override needs no `tofu init`, and saves each command a checksum of the large provider.
    (folder,) = TOOLS.glob(f"plugins/{PROVIDER}/*/linux_*")
    settings = tmp_path / "tofurc"
    settings.write_text(
        f'provider_installation {{\n  dev_overrides {{ "{PROVIDER}" = "{folder}" }}\n}}\n'
    )
    # AWS_ENDPOINT_URL keeps the requests of every service on this machine.
    environment = cluster.client_environment(
        AWS_ENDPOINT_URL=cluster.endpoint, TF_CLI_CONFIG_FILE=str(settings)
    )
    # The provider starts several times per command. Less logging and collecting shortens that.
    environment |= {"TF_LOG_SDK": "off", "TF_LOG_PROVIDER_AWS": "off", "GOGC": "400"}

    def tofu(*arguments):
        done = subprocess.run(
            [TOOLS / "bin" / "tofu", *arguments, "-no-color", "-input=false"],
            cwd=tmp_path,
            env=environment,
            capture_output=True,
            text=True,
            preexec_fn=end_with_parent,
            timeout=300,
        )
        assert done.returncode == 0, done.stdout + done.stderr

    tofu("apply", "-auto-approve")
    cluster.put("orders", "us-east-1", "order", total=1)
    cluster.wait_for_item("orders", "eu-west-1", "order", {"total": 1})
    balances = cluster.describe("balances", "eu-west-1")
    assert balances["MultiRegionConsistency"] == "STRONG"
    assert balances["GlobalTableWitnesses"][0]["RegionName"] == "ap-northeast-1"

    # The exit status is 2 if the plan has changes.
    tofu("plan", "-detailed-exitcode")

    expected = {
        "rotates": True,
        "has policy": False,
        "aliases": ["alias/invoices"],
        "reads": 5,
        "batch": 10,
        "class": "STANDARD_INFREQUENT_ACCESS",
        "maximum": 100,
        "target": 70,
        "teams": {"billing"},
    }
    assert invoice_settings(cluster) == expected

    for old, new in CHANGES.items():
        invoices = invoices.replace(old, new)
    (tmp_path / "invoices.tf").write_text(invoices)
    tofu("apply", "-auto-approve")
    tofu("plan", "-detailed-exitcode")
    assert invoice_settings(cluster) == expected | {
        "has policy": True,
        "aliases": ["alias/bills"],
        "reads": 8,
        "batch": 20,
        "maximum": 200,
        "target": 50,
        "teams": {"finance"},
    }

    tofu("destroy", "-auto-approve")
    # Only the replica's copy of the target remains, which Terraform does not manage.
    for region, count in zip(REGIONS, (0, 1, 0), strict=True):
        scaling = cluster.client(region, service="application-autoscaling")
        targets = scaling.describe_scalable_targets(ServiceNamespace="dynamodb")["ScalableTargets"]
        assert len(targets) == count
        assert cluster.client(region).list_tables()["TableNames"] == []

"""OpenTofu and the AWS provider apply the configuration of docs/how-to/terraform.md."""

import os
import re
import shutil
import subprocess

import pytest
from conftest import ROOT, end_with_parent, regions_text

TOOLS = ROOT / ".venv-terraform"
REGIONS = ("us-east-1", "eu-west-1", "ap-northeast-1")
PROVIDER = "registry.terraform.io/hashicorp/aws"


@pytest.mark.skipif(
    not (TOOLS.exists() or shutil.which("micromamba") or os.environ.get("CI")),
    reason="scripts/prepare-terraform needs micromamba; in CI its absence fails the test",
)
def test_global_tables_are_applied_without_drift_and_destroyed(cluster_factory, tmp_path):
    cluster = cluster_factory(text=regions_text(*REGIONS))
    page = (ROOT / "docs/how-to/terraform.md").read_text()
    (example,) = re.findall(r"```hcl\n(.*?)```", page, re.DOTALL)
    (tmp_path / "main.tf").write_text(example.replace("http://127.0.0.1:8000", cluster.endpoint))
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

    tofu("destroy", "-auto-approve")
    for region in REGIONS:
        assert cluster.client(region).list_tables()["TableNames"] == []

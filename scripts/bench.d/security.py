"""What closed doors cost: the gateway's processor time for a GetItem, above that of an open one.

Five clusters of one node run side by side, and each round drives each once with the same signed
request. The policy has three statements, of which one compares LeadingKeys with a variable.
What TLS adds on connections that are kept is held against what it adds to nginx.
"""
import contextlib
import hashlib
import hmac
import json
import pathlib
import tempfile
import time
import types

from client import ACCESS_KEY, body_text, headers
from cluster import Cluster, table_definition
from figures import Targets, median, table, text
from throughput import SCRIPT, Nginx, Target, lua, run_once

REGION = "us-east-1"
SECRET = "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY"
REQUEST = {"TableName": "notes", "Key": {"pk": {"S": "alice"}}}
DOORS = {
    "open": "{}", "signatures": "{signatures: checked}", "policies": "{policies: enforced}",
    "audit": "{policies: enforced, audit: all}", "TLS": "{tls: offered}",
}
# What each is compared with.
BASES = {
    "open": "open", "signatures": "open", "policies": "signatures", "audit": "policies",
    "TLS": "open", "nginx": "nginx", "nginx, TLS": "nginx",
}
POLICY = {"Version": "2012-10-17", "Statement": [
    {"Effect": "Deny", "Action": "dynamodb:DeleteTable", "Resource": "*"},
    {"Effect": "Allow", "Action": "dynamodb:Describe*", "Resource": "*"},
    {"Effect": "Allow", "Action": ["dynamodb:GetItem", "dynamodb:PutItem"],
     "Resource": "arn:aws:dynamodb:*:*:table/notes",
     "Condition": {"ForAllValues:StringEquals": {"dynamodb:LeadingKeys": "${aws:username}"}}},
]}
KEYS = {"users": {"alice": {"key": ACCESS_KEY, "secret": SECRET, "policies": {"own": POLICY}}}}


def signed(operation, body):
    """The headers that an SDK sends, with a signature of this moment."""
    moment = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    fields = dict(headers(operation, REGION), **{"X-Amz-Date": moment})
    names = ["Content-Type", "Host", "X-Amz-Date", "X-Amz-Target"]
    listed = ";".join(names).lower()
    lines = "".join(f"{name.lower()}:{fields[name]}\n" for name in names)
    canonical = f"POST\n/\n\n{lines}\n{listed}\n{hashlib.sha256(body.encode()).hexdigest()}"
    scope = f"{moment[:8]}/{REGION}/dynamodb/aws4_request"
    proof = f"AWS4-HMAC-SHA256\n{moment}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"
    key = f"AWS4{SECRET}".encode()
    for part in [*scope.split("/"), proof]:
        key = hmac.digest(key, part.encode(), "sha256")
    fields["Authorization"] = (
        f"AWS4-HMAC-SHA256 Credential={ACCESS_KEY}/{scope}, SignedHeaders={listed}, "
        f"Signature={key.hex()}")
    return fields


def start(stack, settings, work, place, name):
    """A cluster with this door, and a table in it; nginx beside those that it is compared with."""
    topology = work / f"{name.lower()}.yaml"
    topology.write_text(
        f"regions: [{{name: {REGION}, nodes: 1}}]\nreplication-factor: 1\nsecurity: {DOORS[name]}\n")
    own = types.SimpleNamespace(binary=settings.binary, port_offset=settings.port_offset + 1000 * place)
    cluster = stack.enter_context(Cluster(own, str(topology)))
    cluster.atoll("key", "load", str(work / "keys.json"))
    cluster.atoll("table", "create", str(work / "table.json"))
    cluster.read_state()
    pid = cluster.state["gatewayPid"]
    scheme = "https" if name == "TLS" else "http"
    script = work / "request.lua"
    yield Target(name, cluster.gateway_port, lambda: [pid], script, scheme=scheme)
    if name in ("open", "TLS"):
        certificates = cluster.directory / cluster.name / "tls" if name == "TLS" else None
        nginx = stack.enter_context(Nginx(b"", b"{}", certificates))
        yield Target("nginx, TLS" if certificates else "nginx", nginx.port, nginx.pids, script, scheme=scheme)


def measure(settings):
    with contextlib.ExitStack() as stack:
        work = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="atoll-bench-")))
        (work / "keys.json").write_text(json.dumps(KEYS))
        (work / "table.json").write_text(json.dumps(table_definition("notes")))
        targets = [one for door in enumerate(DOORS) for one in start(stack, settings, work, *door)]
        body = body_text(REQUEST)
        for number in range(settings.rounds):
            settings.progress(f"security: round {number + 1} of {settings.rounds}")
            fields = ", ".join(f"[{lua(n)}] = {lua(v)}" for n, v in signed("GetItem", body).items())
            (work / "request.lua").write_text(
                SCRIPT.format(headers=fields, body=lua(body), rotation="", check=""))
            for target in targets:
                target.rounds.append(run_once(settings, target, settings.seconds))
        return {target.name: target.rounds for target in targets}


def run(settings):
    began = time.monotonic()
    rounds = measure(settings)
    results = {}
    for name, before in BASES.items():
        results[name] = {
            "rate": median([one["rate"] for one in rounds[name]]),
            "ratio": median([one["rate"] / base["rate"] for one, base in zip(rounds[name], rounds["open"])]),
            "cpu": median([one["cpu"] for one in rounds[name]]),
            "more": median([one["cpu"] - base["cpu"] for one, base in zip(rounds[name], rounds[before])]),
            "cpuRatio": median([one["cpu"] / base["cpu"] for one, base in zip(rounds[name], rounds[before])]),
        }
    print("GetItem through the gateway; processor time is the gateway's alone")
    print(table(["door", "requests/s", "ratio to open", "CPU", "more", "than"], [
        [name, text(one["rate"], digits=0), text(one["ratio"], digits=2), text(one["cpu"], "µs"),
         text(one["more"], "µs"), BASES[name]] for name, one in results.items()]))
    targets = Targets()
    targets.at_most("CPU with signatures, to an open gateway's", results["signatures"]["cpuRatio"], 1.2, "×", 2)
    targets.at_most("CPU with policies, to that with signatures", results["policies"]["cpuRatio"], 1.1, "×", 2)
    # Noise can hide what TLS adds to nginx, and the ratio is then unknown.
    added = results["nginx, TLS"]["more"]
    targets.at_most("CPU that TLS adds, to what it adds to nginx",
                    results["TLS"]["more"] / added if added > 0 else None, 1, "×", 2)
    return results, targets, time.monotonic() - began

"""Probes that need no cluster: commands, options, file keys and the pytest plugin's API."""

import ast
import os
import pathlib
import re
import subprocess
import tempfile

from conftest import BINARY, ROOT

from . import entry

# A word that is unknown everywhere. Each error about it lists the names valid in its place.
UNKNOWN = "z" * 24
TOPOLOGY_PLACES = """\
?: 1
regions: [{name: us-east-1, ?: 1}]
network: {?: 1}
network: {links: [{from: us-east-1, to: eu-west-1, ?: 1}]}
clocks: {us-east-1: {?: 1}}
ports: {?: 1}
replication: {?: 1}
dax: {?: 1}
security: {?: 1}
global-endpoint: {?: 1}
durability: ?
stamps: ?
eventual-reads: ?
global-endpoint: {policy: ?}
security: {signatures: ?}
security: {policies: ?}
security: {audit: ?}
security: {tls: ?}
security: {inside: ?}
security: {at-rest: ?}
""".splitlines()
EXPERIMENT_PLACES = """\
?: 1
consistency: ?
load: {?: 1}
load: {us-east-1: 1/s, items: ?}
load: {us-east-1: 1/s, reading: ?}
steps: [{at: 1s, ?: 1}]
steps: [{at: 1s, do: ? orders}]
alarms: [{?: 1}]
expect: {?: 1}
add-replicas: ?
probe: {?: 1}
services: {api: {command: x, ?: 1}}
verify: {command: x, ?: 1}
outside: {mail: {?: 1}}
expect: [? = 0]
tables: [{name: shop, key: id, ?: 1}]
services: {api: {handler: app.main, payload: ?}}
""".splitlines()
SCALING_PLACES = """\
?: 1
scaling: {?: 1}
schedule: [{?: 1}]
load: [{?: 1}]
expect: [? = 0]
""".splitlines()
ROUTER_PLACES = ["router: {service: api, ?: 1}", "router: {service: api, policy: ?}"]
CUSTOMER_PLACES = """\
customers: {?: 1}
customers: {journey: [{call: GET /, ?: 1}]}
operator: {after: 1s, ?: 1}
operator: {after: 1s, failback: {after: 1s, ?: 1}}
""".splitlines()
DEMO_PLACES = """\
?: 1
tables: [{name: shop, key: id, ?: 1}]
steps: [{?: 1}]
steps: [{deliver: {?: 1}}]
""".splitlines()
SCENARIO_PLACES = ["?: 1", "requires: [?]", "steps: [{at: 1s, ?: 1}]"]
REGIONS = "regions: [us-east-1, eu-west-1]"
ROUTED = REGIONS + "\nservices: {api: x}\nrouter: {service: api}"
FILES = [
    ("topology", "topology check", REGIONS, TOPOLOGY_PLACES),
    ("experiment", "run", REGIONS, EXPERIMENT_PLACES),
    ("experiment", "run", ROUTED, ROUTER_PLACES + CUSTOMER_PLACES),
    ("demo", "demo", "tables: [{name: shop, key: id}]\nsteps: [{say: x}]", DEMO_PLACES),
    ("scenario", "run lose-a-region --scenario", "steps: []", SCENARIO_PLACES),
    ("scaling experiment", "run", "scaling: {min: 1, max: 2, target: 70%}", SCALING_PLACES),
]
ARGUMENT_PLACES = ["topology show", "run", "sim --faults", "sim --bug", "sim --situation", "agree"]
ARGUMENT_PLACES += ["explore --effect", "explore --scope", "explore --consistency"]
ARGUMENT_PLACES += ["run lose-a-region --scenario", "demo"]
# Released names of metrics, which errors no longer list, each with a valid limit.
METRIC_ALIASES = {"fracture window": "1s", "global again": "1s"}
METRIC_ALIASES |= {"old reads": "1", "refused writes": "1", "spoilt": "1"}
PUBLIC_CLASSES = {"Atoll", "AtollError", "Cluster", "Fault"}


def atoll(*words, cwd=None):
    environment = dict(os.environ, ATOLL_HOME=str(ROOT), NO_COLOR="1")
    environment.pop("ATOLL_DIR", None)
    return subprocess.run(
        [BINARY, *words], cwd=cwd, env=environment, capture_output=True, text=True, timeout=300
    )


def listed_commands():
    listed = re.findall(r"^  ([a-z-]+(?: [a-z-]+)?) ", atoll("help").stdout, re.MULTILINE)
    return {entry("command", name) for name in listed}


def commands(candidates):
    """What help shows for the candidates' commands, plus hidden candidates that still parse."""
    rows = [line.split("\t") for line in candidates]
    found = set()
    for name in {row[1] for row in rows}:
        page = atoll("help", *name.split())
        if page.returncode != 0:
            continue
        found.add(entry("command", name))
        for option, value in re.findall(
            r"^  (--?[a-z][A-Za-z-]+)( \S)?", page.stdout, re.MULTILINE
        ):
            found.add(entry("option", name, option + ("=VALUE" if value else "")))
        for status in re.findall(r"^  (\d)  ", page.stdout, re.MULTILINE):
            found.add(entry("documented exit", name, status))
        for usage in re.findall(r"^usage: (.*?)(?: \[options.*)?$", page.stdout, re.MULTILINE):
            counts = range(
                len(re.findall(" [A-Z]", usage)), len(re.findall(r" [\[A-Z]", usage)) + 1
            )
            found.update(entry("arguments", name, count) for count in counts)
    for kind, name, *option in rows:
        line = entry(kind, name, *option)
        is_hidden = option and line not in found
        if is_hidden and atoll(*name.split(), *option, "--help").returncode == 0:
            found.add(line)
    return found


def alternatives(done):
    """The names that an error about UNKNOWN offers."""
    introduction = r"(?:\bare|one of|some of|[Aa]vailable|:):? "
    pattern = rf"{UNKNOWN}.*(?:\n  [A-Za-z][^.\n]*)?{introduction}(.*?(?:, | or ).*?)\.?$"
    match = re.search(pattern, done.stdout + done.stderr, re.MULTILINE)
    names = re.split(r"(?<!,) or |, ", match[1].split("; ")[0]) if match else []
    return [name for name in names if not name.startswith("or ")]


def accepts_expectation(expectation, folder):
    """Whether only the invalid expectation after it is reported, which also prevents a run."""
    text = f"{REGIONS}\nexpect:\n- {expectation}\n- {UNKNOWN} = 0\n"
    pathlib.Path(folder, "probe.yaml").write_text(text)
    errors = atoll("run", "probe.yaml", cwd=folder).stderr
    return set(re.findall(r"probe\.yaml:(\d+)", errors)) == {"4"}


def keys():
    """Keys and enumerated values of files, and names that commands take as arguments."""
    found = set()
    with tempfile.TemporaryDirectory() as folder:
        for kind, command, base, places in FILES:
            for place in places:
                lines = {line.split(":")[0]: line for line in [*base.splitlines(), place]}
                text = "\n".join(lines.values()).replace("?", UNKNOWN)
                pathlib.Path(folder, "probe.yaml").write_text(text)
                names = alternatives(atoll(*command.split(), "probe.yaml", cwd=folder))
                found.update(entry("key", kind, place, name) for name in names)
        for name, limit in METRIC_ALIASES.items():
            if accepts_expectation(f"{name} < {limit}", folder):
                found.add(entry("key", "experiment", "expect: [? = 0]", name))
        for command in ARGUMENT_PLACES:
            names = alternatives(atoll(*command.split(), UNKNOWN, cwd=folder))
            found.update(entry("name", command, name) for name in names)
    return found


def members(definition):
    """A class's methods with their parameters, and its attributes."""
    for node in definition.body:
        if isinstance(node, ast.FunctionDef):
            yield node.name
            first_optional = len(node.args.args) - len(node.args.defaults)
            for position, parameter in enumerate(node.args.args[1:], 1):
                yield f"{node.name}({position}: {parameter.arg})"
                if position >= first_optional:
                    yield f"{node.name}({parameter.arg}=)"
            yield from (f"{node.name}({parameter.arg}=)" for parameter in node.args.kwonlyargs)
    for node in ast.walk(definition):
        is_stored = isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store)
        if is_stored and ast.unparse(node.value) == "self":
            yield node.attr


def plugin(package=ROOT / "scripts" / "python" / "pytest_atoll"):
    """The pytest plugin's fixtures, options, markers and public classes."""
    found = set()
    nodes = [
        node for path in package.glob("*.py") for node in ast.walk(ast.parse(path.read_text()))
    ]
    for node in nodes:
        if isinstance(node, ast.ClassDef) and node.name in PUBLIC_CLASSES:
            found.add(entry("python", "class", node.name))
            public = [
                name for name in members(node) if not re.match(r"_[a-z]|__init__|__\w+\(", name)
            ]
            found.update(entry("python", node.name, name) for name in public)
        elif isinstance(node, ast.FunctionDef) and not node.name.startswith("_"):
            if any("fixture" in ast.unparse(decorator) for decorator in node.decorator_list):
                found.add(entry("python", "fixture", node.name))
        elif isinstance(node, ast.Assign) and ast.unparse(node.targets[0]) in ("FLAGS", "ALIASES"):
            found.update(entry("python", "option", key.value) for key in node.value.keys)
        elif isinstance(node, ast.Call):
            call = r"\.add(option|ini|inivalue_line)\((?:'markers', )?['\"]([-\w]+)"
            found.update(entry("python", *match) for match in re.findall(call, ast.unparse(node)))
    return found

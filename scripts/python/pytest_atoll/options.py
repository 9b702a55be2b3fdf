"""The plugin's command-line options."""

from __future__ import annotations

import argparse
import urllib.parse

import pytest

from . import like

FLAGS = {
    "--atoll": "send all DynamoDB requests of the suite to a temporary cluster",
    "--atoll-explore": "find bugs by rerunning each test with one fault at a time (atoll explore)",
    "--atoll-no-immediate": "with --atoll: keep transient table statuses and stale reads",
    "--atoll-keep-credentials": "let the tests use your AWS credentials and reach AWS",
    "--atoll-keep-tables": "with --atoll: do not delete the tables that a test created",
    "--atoll-immediate": "without --atoll: run the fixtures' cluster in immediate mode",
}
ALIASES = {"--keep-credentials": "atoll_keep_credentials"}


def add(parser: pytest.Parser) -> None:
    group = parser.getgroup("atoll")
    for flag, text in FLAGS.items():
        group.addoption(flag, action="store_true", help=text)
    group.addoption(
        "--atoll-like",
        choices=like.NAMES,
        metavar="NAME",
        help="accept the requests that moto or dynamodb-local accepts; implies --atoll",
    )
    group.addoption(
        "--atoll-port",
        type=port,
        metavar="PORT",
        help="with --atoll: also listen on this port; 0 for none "
        "(default: 8000 with --atoll-like dynamodb-local, otherwise 0)",
    )
    group.addoption(
        "--atoll-keep-endpoint",
        action="append",
        type=endpoint,
        metavar="URL",
        help="with --atoll: do not redirect requests for this endpoint (repeatable)",
    )
    group.addoption(
        "--atoll-ttl-sweep",
        metavar="DURATION",
        help="with --atoll: delete expired items this often, such as 1s (default: 60s)",
    )
    text = (
        "topology of the cluster: a name or a file "
        "(default: atoll.yaml, or else three-regions; with --atoll, five regions of one node)"
    )
    group.addoption("--atoll-topology", metavar="TOPOLOGY", help=text)
    parser.addini("atoll_topology", text)


def endpoint(text: str) -> str:
    if not urllib.parse.urlsplit(text).netloc:
        raise argparse.ArgumentTypeError(f"expected a URL such as http://localhost:9999: {text}")
    return text


def port(text: str) -> int:
    if not (text.isdecimal() and int(text) <= 65535):
        raise argparse.ArgumentTypeError(f"expected a port from 0 to 65535: {text}")
    return int(text)


def unclaimed_aliases(parser: pytest.Parser, arguments: list[str]) -> dict[str, str]:
    """Returns the short forms on the command line that no plugin or conftest.py has defined."""
    if not ALIASES.keys() & set(arguments):
        return {}
    _, unknown = parser.parse_known_and_unknown_args(arguments)
    return {alias: name for alias, name in ALIASES.items() if alias in unknown}


def check(options: argparse.Namespace) -> None:
    if options.atoll_immediate and options.atoll_no_immediate:
        raise pytest.UsageError("--atoll-immediate contradicts --atoll-no-immediate; remove one")

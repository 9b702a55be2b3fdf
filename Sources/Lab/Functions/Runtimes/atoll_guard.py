"""Keeps a Python function on this machine, even if its HTTP library ignores the proxy variables."""

from __future__ import annotations

import contextlib
import http.client
import os
import re
import socket
import sys
import threading
import urllib.parse
from typing import Any

RUNTIME = os.environ["AWS_LAMBDA_RUNTIME_API"]
# A service that names its own proxy may reach every host but AWS's.
IS_PROXIED = os.getenv("HTTPS_PROXY") == f"http://{RUNTIME}"
EXEMPT = [
    re.sub(r"^([^:]*):\d+$", r"\1", name.strip().lstrip(".").lower())
    for name in f"{os.getenv('no_proxy', '')},{os.getenv('NO_PROXY', '')}".split(",")
    if name.strip()
]
LOCAL = {"", "localhost", "127.0.0.1", "::1", "::", "0.0.0.0"}
LOOKUPS = {"socket.getaddrinfo", "socket.gethostbyname"}
SENDS = {"socket.connect", "socket.sendto", "socket.sendmsg"}

# The addresses of the exempt names that the function has looked up.
addresses: set[str] = set()
this_thread = threading.local()


def is_allowed(host: str) -> bool:
    if host in LOCAL or host in addresses:
        return True
    if host.rstrip(".").endswith(".amazonaws.com"):
        return False
    return not IS_PROXIED or any(name == "*" or f".{host}".endswith(f".{name}") for name in EXEMPT)


def refuse(host: str) -> None:
    """Reports the call as a proxied request would, and fails it."""
    connection = http.client.HTTPConnection(RUNTIME)
    with contextlib.suppress(OSError), contextlib.closing(connection):
        connection.request("CONNECT", urllib.parse.quote(host))
        connection.getresponse().read()
    raise ConnectionRefusedError(f"Atoll does not let a function connect to {host}")


def check_lookup(host: str) -> None:
    if host in LOCAL or host == socket.gethostname().lower():
        return
    if not is_allowed(host):
        refuse(host)
    if not IS_PROXIED or getattr(this_thread, "is_resolving", False):
        return
    this_thread.is_resolving = True
    try:
        addresses.update(str(entry[4][0]) for entry in socket.getaddrinfo(host, None))
    finally:
        this_thread.is_resolving = False


def as_text(host: str | bytes | None) -> str:
    return (host.decode(errors="replace") if isinstance(host, bytes) else str(host or "")).lower()


def audit(event: str, arguments: tuple[Any, ...]) -> None:
    if event in LOOKUPS:
        check_lookup(as_text(arguments[0]))
    elif event in SENDS and arguments[0].family in (socket.AF_INET, socket.AF_INET6):
        host = as_text(arguments[1] and arguments[1][0])
        if not is_allowed(host):
            refuse(host)


def install() -> None:
    sys.addaudithook(audit)

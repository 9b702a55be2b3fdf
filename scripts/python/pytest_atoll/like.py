"""Chooses the emulator to imitate, its port, and whether to use a cluster that already runs."""

from __future__ import annotations

import argparse
import errno
import os
import pathlib
import socket

from .program import AtollError

MOTO, DYNAMODB_LOCAL = NAMES = ("moto", "dynamodb-local")
DYNAMODB_LOCAL_PORT = 8000
VARIABLE = "ATOLL_LIKE"
EXEC_VARIABLE = "ATOLL_EXEC"
# A pytest whose cluster holds a fixed port sets this, so that its xdist workers use that cluster.
SHARED_VARIABLE = "ATOLL_PYTEST_SHARED"


def name(options: argparse.Namespace) -> str | None:
    """Returns the emulator that --atoll-like or an enclosing atoll command names."""
    return options.atoll_like or os.environ.get(VARIABLE) or None


def port(options: argparse.Namespace) -> int:
    """Returns the fixed port to serve, or 0 for none."""
    if options.atoll_port is not None:
        return int(options.atoll_port)
    return DYNAMODB_LOCAL_PORT if options.atoll_like == DYNAMODB_LOCAL else 0


def running_cluster(options: argparse.Namespace, has_topology: bool) -> pathlib.Path | None:
    """Returns the directory of a parent's cluster, unless the options describe another cluster."""
    directory = os.environ.get("ATOLL_DIR")
    if not directory:
        return None
    if os.environ.get(SHARED_VARIABLE):
        return pathlib.Path(directory)
    needs_own = has_topology or options.atoll_no_immediate or options.atoll_ttl_sweep
    if needs_own or not os.environ.get(EXEC_VARIABLE):
        return None
    check_parent(options, "exec")
    if options.atoll_port:
        raise AtollError(
            "--atoll-port cannot change the cluster of atoll exec; "
            f"use atoll exec --port {options.atoll_port} instead"
        )
    return pathlib.Path(directory)


def check_parent(options: argparse.Namespace, command: str) -> None:
    if options.atoll_like and options.atoll_like != os.environ.get(VARIABLE):
        raise AtollError(
            f"--atoll-like cannot change the cluster of atoll {command}; "
            f"use atoll {command} --like {options.atoll_like}"
        )


def up_options(options: argparse.Namespace) -> list[str]:
    """Returns the options for `atoll up`. Raises if the fixed port is not available."""
    emulator = name(options)
    words = ["--like", emulator] if emulator else []
    if number := port(options):
        check_free(number)
        words += ["--extra-port", str(number)]
    return words


def check_free(number: int) -> None:
    for family, host in ((socket.AF_INET, "127.0.0.1"), (socket.AF_INET6, "::1")):
        try:
            socket.create_server((host, number), family=family).close()
        except OSError as error:
            # Other errors mean that the machine has no IPv6.
            if error.errno in (errno.EADDRINUSE, errno.EACCES):
                raise AtollError(
                    f"cannot listen on port {number}: {os.strerror(error.errno)}.\n"
                    "Stop the emulator that uses it, or pass --atoll-port PORT. "
                    "With --atoll-port 0, boto3's requests still reach Atoll."
                ) from None

"""Runs a Python handler with Lambda's Runtime API, through AWS's client if it is installed."""

from __future__ import annotations

import decimal
import http.client
import importlib
import importlib.util
import json
import logging
import os
import re
import runpy
import sys
import time
import traceback
import types
from collections.abc import Callable
from typing import Any

import atoll_guard

PREFIX = "/2018-06-01/runtime/"
# Lambda's runtimes before Python 3.12 escape all other characters in a result.
IS_ASCII = not re.fullmatch(
    r"AWS_Lambda_python3\.(1[2-9]|[2-9]\d)", os.getenv("AWS_EXECUTION_ENV", "")
)
# The json module cannot write raw text, so a decimal passes through it as a string with this mark.
MARK = os.urandom(16).hex()


class Context:
    """The second argument of a handler."""

    identity = types.SimpleNamespace(cognito_identity_id=None, cognito_identity_pool_id=None)
    client_context = None
    tenant_id = None

    def __init__(self, response: http.client.HTTPResponse) -> None:
        self.aws_request_id = response.headers["Lambda-Runtime-Aws-Request-Id"]
        self.invoked_function_arn = response.headers["Lambda-Runtime-Invoked-Function-Arn"]
        self.function_name = os.environ["AWS_LAMBDA_FUNCTION_NAME"]
        self.function_version = os.environ["AWS_LAMBDA_FUNCTION_VERSION"]
        self.memory_limit_in_mb = os.environ["AWS_LAMBDA_FUNCTION_MEMORY_SIZE"]
        self.log_group_name = os.environ["AWS_LAMBDA_LOG_GROUP_NAME"]
        self.log_stream_name = os.environ["AWS_LAMBDA_LOG_STREAM_NAME"]
        self._deadline = int(response.headers["Lambda-Runtime-Deadline-Ms"])

    def get_remaining_time_in_millis(self) -> int:
        return max(0, self._deadline - int(time.time() * 1000))

    def w3c(self) -> dict[str, str]:
        return {}

    def log(self, message: object) -> None:
        sys.stdout.write(str(message))


def simplify(value: object) -> object:
    """Converts what Lambda's runtime can serialize, and the json module cannot."""
    if isinstance(value, decimal.Decimal):
        return f"{MARK}{'NaN' if value.is_nan() else value}{MARK}"
    if isinstance(value, bytes):
        return value.decode()
    if callable(as_dict := getattr(value, "_asdict", None)):
        return simplify(as_dict())
    if isinstance(value, dict):
        return {
            key.decode() if isinstance(key, bytes) else key: simplify(member)
            for key, member in value.items()
        }
    if isinstance(value, (list, tuple)):
        return [simplify(element) for element in value]
    return value


def encode(result: object) -> bytes:
    """Lambda's runtime passes bytes on, and keeps every digit of boto3's decimals."""
    if isinstance(result, bytes):
        return result
    text = json.dumps(simplify(result), ensure_ascii=IS_ASCII)
    return text.replace(f'"{MARK}', "").replace(f'{MARK}"', "").encode()


def describe(error: BaseException, kind: str | None = None) -> bytes:
    traceback.print_exc()
    return json.dumps(
        {"errorType": kind or type(error).__name__, "errorMessage": str(error)}
    ).encode()


def post(connection: http.client.HTTPConnection, path: str, body: bytes) -> None:
    connection.request("POST", PREFIX + path, body)
    connection.getresponse().read()


def load_handler(connection: http.client.HTTPConnection) -> Callable[[Any, Context], Any]:
    module, _, name = os.environ["_HANDLER"].rpartition(".")
    try:
        loaded = importlib.import_module(module.replace("/", "."))
    except Exception as error:
        kinds = {ImportError: "ImportModuleError", SyntaxError: "UserCodeSyntaxError"}
        kind = next((f"Runtime.{kinds[base]}" for base in kinds if isinstance(error, base)), None)
        post(connection, "init/error", describe(error, kind))
        sys.exit(1)
    try:
        handler: Callable[[Any, Context], Any] = getattr(loaded, name)
    except AttributeError as error:
        post(connection, "init/error", describe(error, "Runtime.HandlerNotFound"))
        sys.exit(1)
    return handler


def serve() -> None:
    connection = http.client.HTTPConnection(os.environ["AWS_LAMBDA_RUNTIME_API"])
    logging.basicConfig()
    handler = load_handler(connection)
    while True:
        connection.request("GET", PREFIX + "invocation/next")
        response = connection.getresponse()
        event, context = json.loads(response.read()), Context(response)
        os.environ["_X_AMZN_TRACE_ID"] = response.headers["Lambda-Runtime-Trace-Id"]
        path = f"invocation/{context.aws_request_id}/"
        kind = None
        try:
            value = handler(event, context)
            kind = "Runtime.MarshalError"
            result = encode(value)
        except Exception as error:
            post(connection, path + "error", describe(error, kind))
        else:
            post(connection, path + "response", result)


def main() -> None:
    atoll_guard.install()
    sys.path[0] = os.environ["LAMBDA_TASK_ROOT"]
    if importlib.util.find_spec("awslambdaric") is None:
        serve()
    sys.argv[1:] = [os.environ["_HANDLER"]]
    runpy.run_module("awslambdaric", run_name="__main__")


if __name__ == "__main__":
    main()

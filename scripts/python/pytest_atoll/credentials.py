"""Detects real AWS credentials, and hides them from tests."""

from __future__ import annotations

import configparser
import os
import pathlib

import pytest

from .environment import CREDENTIALS, FILES, KEYS
from .program import AtollError

CONFIG_NAME = "aws-config"
DUMMY = {"aws_access_key_id": "local", "aws_secret_access_key": "local"}
# The prefixes of long-term and temporary access key IDs.
REAL_PREFIXES = ("AKIA", "ASIA")
HIDDEN_VARIABLES = CREDENTIALS | {
    "AWS_DEFAULT_PROFILE",
    "AWS_SESSION_TOKEN",
    "AWS_SECURITY_TOKEN",
    "AWS_CREDENTIAL_EXPIRATION",
    "AWS_ROLE_ARN",
    "AWS_ACCESS_KEY",
    "AWS_SECRET_KEY",
    "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS",
}
# The settings of a profile that isolation keeps. None of them can supply credentials.
KEPT_SETTINGS = ("region", "endpoint_url", "output", "retry_mode", "max_attempts", "s3")


def profiles() -> dict[str, dict[str, str]]:
    """Returns the settings of each profile in the user's credentials and config files."""
    found: dict[str, dict[str, str]] = {"default": {}}
    for variable, default in FILES.items():
        path = os.path.expanduser(os.environ.get(variable, default))
        file = configparser.RawConfigParser(strict=False)
        try:
            file.read(path)
        except (configparser.Error, UnicodeError):
            # The parser's own message quotes the line, which may contain a secret.
            raise AtollError(
                f"{path} is not a valid AWS settings file. Fix it, or set {variable}=/dev/null."
            ) from None
        for section in file.sections():
            if not section.startswith(("sso-session ", "services ")):
                found.setdefault(section.removeprefix("profile "), {}).update(file[section])
    return found


def real_source() -> str | None:
    """Names the place where an SDK would find real credentials, if there is one."""
    key = os.environ.get("AWS_ACCESS_KEY_ID", "")
    if key.startswith(REAL_PREFIXES):
        return "AWS_ACCESS_KEY_ID"
    for name in sorted(CREDENTIALS - {"AWS_ACCESS_KEY_ID"}):
        if os.environ.get(name):
            return name
    return "the default profile" if not key and KEYS & profiles()["default"].keys() else None


def isolate(patch: pytest.MonkeyPatch, directory: pathlib.Path) -> None:
    """Replaces all credentials with dummy ones until `patch` is undone.

    Profiles keep their names and regions, so code that names a profile still runs.
    """
    found = profiles()
    selected = os.environ.get("AWS_PROFILE") or os.environ.get("AWS_DEFAULT_PROFILE", "default")
    found["default"] = found.get(selected, {})
    config = configparser.RawConfigParser()
    for name, settings in found.items():
        kept = {key: settings[key] for key in KEPT_SETTINGS if key in settings}
        section = name if name == "default" else f"profile {name}"
        config[section] = {**kept, **DUMMY}
    path = directory / CONFIG_NAME
    with path.open("w") as file:
        config.write(file)

    for name in HIDDEN_VARIABLES:
        patch.delenv(name, raising=False)
    for name, value in DUMMY.items():
        patch.setenv(name.upper(), value)
    patch.setenv("AWS_CONFIG_FILE", str(path))
    patch.setenv("AWS_SHARED_CREDENTIALS_FILE", os.devnull)
    patch.setenv("AWS_EC2_METADATA_DISABLED", "true")


def set_default_region(directory: pathlib.Path, region: str) -> None:
    """Gives the isolated profiles a region. Unlike a variable, any setting of a suite wins."""
    config = configparser.RawConfigParser()
    config.read(directory / CONFIG_NAME)
    for section in config.sections():
        # boto3 does not read AWS_REGION.
        config[section].setdefault("region", os.environ.get("AWS_REGION") or region)
    with (directory / CONFIG_NAME).open("w") as file:
        config.write(file)

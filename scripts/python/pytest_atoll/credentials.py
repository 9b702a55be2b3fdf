"""Hides the user's AWS credentials from tests, as Atoll does for the commands that it starts."""

from __future__ import annotations

import configparser
import os
import pathlib

from .environment import DUMMY_KEY, FILES
from .program import AtollError

CONFIG_NAME = "aws-config"
# The other sources of credentials, and the setting that makes SDKs ignore the endpoint variables.
HIDDEN_PREFIXES = (
    "AWS_PROFILE",
    "AWS_DEFAULT_PROFILE",
    "AWS_SESSION_TOKEN",
    "AWS_SECURITY_TOKEN",
    "AWS_WEB_IDENTITY_TOKEN_FILE",
    "AWS_ROLE_",
    "AWS_CONTAINER_",
    "AWS_EC2_METADATA_",
    "AWS_BEARER_TOKEN_",
    "AWS_CREDENTIAL_",
    "AWS_ACCESS_KEY",
    "AWS_SECRET_KEY",
    "AMAZON_ACCESS_KEY_ID",
    "AMAZON_SECRET_ACCESS_KEY",
    "AMAZON_SESSION_TOKEN",
    "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS",
)
# The settings of a profile that isolation keeps. None of them can supply credentials.
KEPT_SETTINGS = ("region", "endpoint_url", "services", "output", "retry_mode", "max_attempts", "s3")
# The start of the name of a section with the endpoints of single services.
SERVICES_PREFIX = "services "


def profiles() -> dict[str, dict[str, str]]:
    """Returns the settings of each profile and `services` section in the user's AWS files."""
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
            if not section.startswith("sso-session "):
                found.setdefault(section.removeprefix("profile "), {}).update(file[section])
    return found


def dummy_variables(directory: pathlib.Path) -> dict[str, str | None]:
    """Returns the changes to the environment that leave only dummy credentials; None removes.

    Profiles keep their names and regions, so code that names a profile still runs.
    """
    found = profiles()
    selected = os.environ.get("AWS_PROFILE") or os.environ.get("AWS_DEFAULT_PROFILE", "default")
    found["default"] = found.get(selected, {})
    config = configparser.RawConfigParser()
    for name, settings in found.items():
        if name.startswith(SERVICES_PREFIX):
            config[name] = settings
            continue
        kept = {key: settings[key] for key in KEPT_SETTINGS if key in settings}
        section = name if name == "default" else f"profile {name}"
        config[section] = {**kept, **DUMMY_KEY}
    path = directory / CONFIG_NAME
    with path.open("w") as file:
        config.write(file)

    hidden = [name for name in os.environ if name.startswith(HIDDEN_PREFIXES)]
    return {
        **dict.fromkeys(hidden),
        **DUMMY_KEY,
        "AWS_CONFIG_FILE": str(path),
        "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
        "AWS_CREDENTIAL_PROFILES_FILE": os.devnull,
        "BOTO_CONFIG": os.devnull,
        "AWS_EC2_METADATA_DISABLED": "true",
    }


def set_default_region(directory: pathlib.Path, region: str) -> None:
    """Gives the isolated profiles a region. Unlike a variable, any setting of a suite wins."""
    config = configparser.RawConfigParser()
    config.read(directory / CONFIG_NAME)
    for section in config.sections():
        if not section.startswith(SERVICES_PREFIX):
            # boto3 does not read AWS_REGION.
            config[section].setdefault("region", os.environ.get("AWS_REGION") or region)
    with (directory / CONFIG_NAME).open("w") as file:
        config.write(file)

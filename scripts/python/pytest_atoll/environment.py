"""What makes programs find a cluster: the variables that every AWS SDK reads."""
import configparser
import os
import pathlib
import urllib.request

DUMMY_KEY = {"AWS_ACCESS_KEY_ID": "local", "AWS_SECRET_ACCESS_KEY": "local"}
FILES = {
    "AWS_SHARED_CREDENTIALS_FILE": "~/.aws/credentials", "AWS_CONFIG_FILE": "~/.aws/config"}
SERVICES = (
    "DYNAMODB", "DYNAMODB_STREAMS", "LAMBDA", "CLOUDWATCH", "APPLICATION_AUTO_SCALING", "FIS")
# boto3 reads the latter, other SDKs the former.
REGION = ("AWS_REGION", "AWS_DEFAULT_REGION")


def variables(endpoint, region):
    """Only what Atoll has is redirected: AWS_ENDPOINT_URL would take S3 and SQS from moto.

    Without a region no SDK begins: there is one where none is set.
    """
    found = {f"AWS_ENDPOINT_URL_{service}": endpoint for service in SERVICES}
    profile = default_profile()
    chosen = next(filter(None, map(os.environ.get, REGION)), None)
    if "region" not in profile:
        found |= {name: chosen or region for name in REGION if not os.environ.get(name)}
    return found | past_proxies()


def default_profile():
    """The keys that this user's files have for programs that name no profile."""
    files = configparser.ConfigParser(interpolation=None, strict=False)
    files.read(
        pathlib.Path(os.environ.get(name, path)).expanduser() for name, path in FILES.items())
    return set(files["default"]) if "default" in files else set()


def past_proxies():
    """No proxy leads to this machine."""
    if not urllib.request.getproxies():
        return {}
    others = os.environ.get("no_proxy") or os.environ.get("NO_PROXY") or "localhost"
    if others == "*":
        return {}
    hosts = dict.fromkeys([*others.split(","), "localhost", "127.0.0.1"])
    return dict.fromkeys(("no_proxy", "NO_PROXY"), ",".join(hosts))

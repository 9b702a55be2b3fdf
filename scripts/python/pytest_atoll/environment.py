"""What makes programs find a cluster: the variables that every AWS SDK reads."""
import configparser
import os
import pathlib
import urllib.request

# Where SDKs find credentials, and which keys of a profile stand for them.
CREDENTIALS = {
    "AWS_ACCESS_KEY_ID", "AWS_PROFILE", "AWS_WEB_IDENTITY_TOKEN_FILE",
    "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_CREDENTIALS_FULL_URI"}
KEYS = {
    "aws_access_key_id", "credential_process", "role_arn", "sso_session", "sso_start_url",
    "login_session"}
FILES = {
    "AWS_SHARED_CREDENTIALS_FILE": "~/.aws/credentials", "AWS_CONFIG_FILE": "~/.aws/config"}
SERVICES = (
    "DYNAMODB", "DYNAMODB_STREAMS", "LAMBDA", "CLOUDWATCH", "APPLICATION_AUTO_SCALING", "FIS")
# boto3 reads the latter, other SDKs the former.
REGION = ("AWS_REGION", "AWS_DEFAULT_REGION")


def variables(endpoint, region):
    """Only what Atoll has is redirected: AWS_ENDPOINT_URL would catch S3 and SQS as well.

    Without credentials and a region no SDK begins: there are some where none are set.
    """
    found = {f"AWS_ENDPOINT_URL_{service}": endpoint for service in SERVICES}
    profile = default_profile()
    if not (CREDENTIALS & os.environ.keys() or KEYS & profile):
        found |= {"AWS_ACCESS_KEY_ID": "local", "AWS_SECRET_ACCESS_KEY": "local"}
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

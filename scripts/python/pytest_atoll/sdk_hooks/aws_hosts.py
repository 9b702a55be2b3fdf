"""Keeps botocore's requests off AWS, whichever endpoint and credentials its client has."""

from __future__ import annotations

import os
import re
import urllib.parse
from collections.abc import Callable
from typing import Any

from .moto_resets import is_mocking

FALLBACK = "AWS_ENDPOINT_URL"
# The DNS suffixes of the partitions in botocore's partitions.json.
AWS_HOST = re.compile(
    r"\.(amazonaws\.(com|com\.cn|eu)|aws|amazonwebservices\.(com\.cn|eu)"
    r"|ic\.gov|sgov\.gov|scloud|adc-e\.uk)\.?$"
)


def is_on_aws(url: str) -> bool:
    return bool(AWS_HOST.search(urllib.parse.urlsplit(url).hostname or ""))


def configured_endpoint(service_id: str) -> str | None:
    """Returns the endpoint that the environment has for a service, unless it is on AWS."""
    own = f"{FALLBACK}_{re.sub('[ -]', '_', service_id).upper()}"
    urls = (os.environ.get(name) for name in (own, FALLBACK))
    return next((url for url in urls if url and not is_on_aws(url)), None)


def redirect(patch: Callable[..., None], cluster_endpoint: Callable[[], str]) -> None:
    """Sends requests for AWS to their service's emulator, or else to the cluster.

    The cluster serves them, or responds that nothing provides their service. An active mock of
    moto gets them unchanged, because it selects requests by their URL.
    """
    try:
        from botocore.endpoint import Endpoint
        from botocore.httpsession import ProxyConfiguration
    except ImportError:
        return
    original, original_proxy = Endpoint.make_request, ProxyConfiguration.proxy_url_for
    targets: set[str] = set()

    # boto3, aiobotocore and PynamoDB all call this, before they sign the request.
    def make_request(endpoint: Any, operation: Any, request: dict[str, Any]) -> Any:
        if is_on_aws(request["url"]) and not is_mocking():
            service_id = str(operation.service_model.service_id)
            target = urllib.parse.urlsplit(configured_endpoint(service_id) or cluster_endpoint())
            targets.add(target.netloc)
            url = urllib.parse.urlsplit(request["url"])
            # S3 keeps the path with the bucket here while the bucket is part of the host.
            path = urllib.parse.urlsplit(request.get("auth_path") or url.path).path
            request["url"] = target._replace(path=path, query=url.query).geturl()
        return original(endpoint, operation, request)

    # botocore applies no_proxy to the client's own endpoint, not to the rewritten URL.
    def proxy_url_for(configuration: Any, url: str) -> Any:
        is_redirected = urllib.parse.urlsplit(url).netloc in targets
        return None if is_redirected else original_proxy(configuration, url)

    patch(Endpoint, "make_request", make_request)
    patch(ProxyConfiguration, "proxy_url_for", proxy_url_for)

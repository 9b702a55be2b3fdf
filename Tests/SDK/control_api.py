"""Sends requests to a cluster's control API."""

import urllib.error
import urllib.request


def request(cluster, method, target, body=None):
    """The status and text of a control API response."""
    url = f"http://127.0.0.1:{8090 + cluster.offset}{target}"
    data = body and body.encode()
    message = urllib.request.Request(url, data, {"x-atoll-control": "1"}, method=method)
    try:
        with urllib.request.urlopen(message, timeout=120) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()

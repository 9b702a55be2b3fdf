"""A service that sends a file's calls to outside services once, and records the responses."""

import json
import os
import signal
import urllib.request
from pathlib import Path

region = os.environ["AWS_REGION"]
responses = []
for variable, body in json.loads(Path("calls.json").read_text()).get(region, []):
    # This client labels every body as a form.
    data = b"x" * body if isinstance(body, int) else body.encode()
    try:
        with urllib.request.urlopen(os.environ[variable] + "/send", data, timeout=30) as response:
            responses.append(json.load(response)["id"])
    except OSError:
        responses.append(None)
Path(f"responses-{region}.json").write_text(json.dumps(responses))
signal.pause()

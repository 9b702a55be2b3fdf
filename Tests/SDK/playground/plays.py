"""Starts `atoll play`, and drives it as its page does."""

import contextlib
import json
import signal
import subprocess
import urllib.error
import urllib.request

from conftest import BINARY, end_with_parent


class RefusedError(Exception):
    pass


class Play:
    def __init__(self, url):
        self.url = url
        self.position = {"branch": 0, "atUs": 0, "done": 0}

    def call(self, name, **body):
        request = urllib.request.Request(
            f"{self.url}/v1/play/{name}", json.dumps(body).encode(), {"x-atoll-control": "1"}
        )
        try:
            with urllib.request.urlopen(request, timeout=200) as response:
                return json.load(response)
        except urllib.error.HTTPError as error:
            assert error.code == 400
            raise RefusedError(json.load(error)["error"]) from None

    def frame(self, position=None, **view):
        frame = self.call("frame", position=position or self.position, **view)
        assert frame["violations"] == []
        self.position = frame["position"]
        return frame

    def run(self, seconds, **view):
        return self.frame(forUs=round(seconds * 1e6), **view)

    def act(self, **step):
        self.position = self.call("act", position=self.position, step=step)

    def sql(self, region, statement):
        self.act(**{"in": region, "sql": statement})

    def save(self):
        return self.call("save", branch=self.position["branch"])["text"]


@contextlib.contextmanager
def playing(folder, *words):
    command = [BINARY, "play", *words]
    with subprocess.Popen(
        command, cwd=folder, stdout=subprocess.PIPE, text=True, preexec_fn=end_with_parent
    ) as process:
        try:
            line = process.stdout.readline()
            assert line.startswith("play  http://127.0.0.1:"), line
            yield Play(line.split()[1])
        finally:
            process.send_signal(signal.SIGINT)
        assert process.wait(60) == 0


def rows(frame):
    return [region["rows"] for region in frame["regions"]]

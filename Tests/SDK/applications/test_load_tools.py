"""Real Locust and k6 as the customers of a sound and of a flawed shop."""

import shlex

import pytest
from conftest import ROOT

from applications.test_customers import ERRORS, ROUTER
from applications.test_journeys import shop
from applications.test_services import rehearse

pytestmark = pytest.mark.release

TOOLS = shlex.quote(str(ROOT / ".venv-load-tools/bin"))
LOCUST = """
import uuid
from locust import HttpUser, constant_pacing, task

class Customer(HttpUser):
    wait_time = constant_pacing(0.25)

    def on_start(self):
        self.client.post("/login")

    @task
    def order(self):
        self.client.post("/orders", json={"item": uuid.uuid4().hex})
"""
K6 = """
import http from "k6/http";
import { sleep } from "k6";

export const options = { vus: 3, duration: "10m" };
export default function () {
  http.post(`${__ENV.ATOLL_SERVICE_URL}/orders`, JSON.stringify({ item: `${__VU}-${__ITER}` }));
  sleep(0.15);
}
"""
COMMANDS = {
    "locust": f"{TOOLS}/locust --headless -u 5 -r 5 -H $ATOLL_SERVICE_URL --exit-code-on-error 0",
    "k6": f"{TOOLS}/k6 run --quiet --no-usage-report --address '' load.js",
}


@pytest.mark.parametrize("tool", COMMANDS)
@pytest.mark.parametrize(("flaw", "status"), [("none", 0), ("swallows", 1)])
def test_the_verdict_is_about_the_shop(tmp_path, tool, flaw, status):
    (tmp_path / "locustfile.py").write_text(LOCUST)
    (tmp_path / "load.js").write_text(K6)
    plan = shop(flaw, program=COMMANDS[tool], router=ROUTER | {"keep-alive": "1s"})
    assert rehearse(tmp_path, plan, *ERRORS)[0] == status

"""Runs a program beside a server that never responds, and times each line that it prints."""

import json
import socket
import subprocess
import sys
import time

with socket.create_server(("127.0.0.1", 0), backlog=100) as server:
    command = [*sys.argv[1:], str(server.getsockname()[1])]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as program:
        times, last = {}, time.monotonic()
        for line in program.stdout:
            times[line.strip()], last = time.monotonic() - last, time.monotonic()
print(json.dumps(times))
sys.exit(program.returncode)

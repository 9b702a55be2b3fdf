"""Runs the AWS CLI for each line of its input, in a fork: its imports take longer than a command.

A line is `[words, environment]`; the answer is a line `[status, stdout, stderr]`.
"""
import gc
import json
import os
import signal
import sys
import tempfile

import awscli.clidriver
import awscli.handlers  # noqa: F401

gc.disable()
for line in sys.stdin:
    words, environment = json.loads(line)
    with tempfile.TemporaryFile("w+") as out, tempfile.TemporaryFile("w+") as err:
        if (child := os.fork()) == 0:
            signal.alarm(60)
            for number, file in enumerate((open(os.devnull), out, err)):
                os.dup2(file.fileno(), number)
            environment["AWS_DATA_PATH"] = os.environ["AWS_DATA_PATH"]  # Set by the import.
            os.environ.clear()
            os.environ.update(environment)
            sys.argv = ["aws", *words]
            status = awscli.clidriver.main()
            sys.stdout.flush()
            os._exit(status)
        status = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
        out.seek(0)
        err.seek(0)
        print(json.dumps([status, out.read(), err.read()]), flush=True)

"""A process that is read with a time limit, and never outlives the one that started it."""
import contextlib
import os
import selectors
import signal
import subprocess
import time

COMPLAINTS_MAX = 1 << 16
TICK_SECONDS = 1


class Hung(Exception):
    """It has not said in time what was waited for."""


class Child:
    def __init__(self, words, environment, directory=None):
        # The kernel ends it with its parent, also with one that had no time to clean up.
        self.process = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", *words], env=environment, cwd=directory,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            start_new_session=True)
        self.pipes = selectors.PollSelector()
        for pipe in (self.process.stdout, self.process.stderr):
            self.pipes.register(pipe, selectors.EVENT_READ)
        self.unread = b""
        self.errors = b""

    def __enter__(self):
        return self

    def __exit__(self, *_):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        self.process.stdout.close()
        self.process.stderr.close()

    @property
    def status(self):
        """Once it has ended: its exit status, or minus the signal that it died of."""
        return self.process.returncode

    @property
    def complaints(self):
        """The end of its standard error."""
        return self.errors.decode(errors="replace").strip()

    def read_through(self, mark, seconds):
        """Its output up to and with the mark; None if it ends without one."""
        while mark is None or mark not in self.unread:
            if seconds <= 0:
                raise Hung
            began = time.monotonic()
            if not self._read(min(seconds, TICK_SECONDS)):
                return None
            # The time for which a job was suspended is not held against it.
            seconds -= min(time.monotonic() - began, 2 * TICK_SECONDS)
        record, _, self.unread = self.unread.partition(mark)
        return record + mark

    def finish(self, seconds, grace=15):
        """Waits for its end, and asks for that after so many seconds. Whether it came unasked."""
        try:
            self.read_through(None, seconds)
            return True
        except Hung:
            self.process.terminate()
            with contextlib.suppress(Hung):
                self.read_through(None, grace)
            return False

    def _read(self, seconds):
        """Takes what has come. Whether more may."""
        if not self.pipes.get_map():
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.process.wait(seconds)
            return self.status is None
        # What it started may hold the pipes open for longer than it lives.
        has_ended = self.process.poll() is not None
        ready = self.pipes.select(0 if has_ended else seconds)
        for key, _ in ready:
            chunk = os.read(key.fd, 1 << 16)
            if not chunk:
                self.pipes.unregister(key.fileobj)
            elif key.fileobj is self.process.stdout:
                self.unread += chunk
            else:
                self.errors = (self.errors + chunk)[-COMPLAINTS_MAX:]
        return bool(ready) or not has_ended

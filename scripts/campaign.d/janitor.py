"""Cleaning up that happens also after `kill -9`."""
import contextlib
import subprocess

# Removes a folder into which somebody may still write a last line.
REMOVE = 'rm -rf "$1" || { sleep 2; rm -rf "$1"; }'
# Kills all processes of the session $2; twice, for one that was being started.
KILL = r"""for _ in 1 2; do
  kill -9 $(grep -lE "\) . [0-9]+ [0-9]+ $2 " /proc/[0-9]*/stat | cut -d/ -f3)
done"""


@contextlib.contextmanager
def at_the_end(script, *arguments):
    """Has a shell run the script when this block is left, or this process is gone."""
    # Slurm sends its TERM to all processes of a job.
    shell = subprocess.Popen(
        ["sh", "-c", f"trap '' TERM; read _; {script}", "janitor", *arguments],
        stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
        start_new_session=True)
    try:
        yield
    finally:
        shell.communicate()

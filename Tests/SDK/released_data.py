"""Makes a release's fixtures in released/ with the released binary.

    .venv/bin/python Tests/SDK/released_data.py COMMIT BINARY

Each archive holds a working directory and expected.json: what the released binary itself returned.
"""

import functools
import pathlib
import sys

import released_clusters
import released_explore
import released_format_17
import released_histories
import released_local
import released_runs
from released_archives import FIXTURES, files_with_local_paths

MAKERS = {
    "5563df2": [released_clusters.make_5563df2],
    "be2ffc7d": [released_clusters.make_be2ffc7d],
    **{
        release: [
            functools.partial(module.make_fixture, release)
            for module in (released_format_17, released_local, released_explore)
        ]
        for release in released_format_17.RELEASES
    },
}
for module in (released_runs, released_histories):
    for release in module.RELEASES:
        MAKERS[release].append(functools.partial(module.make_fixture, release))

if __name__ == "__main__":
    if len(sys.argv) != 3 or sys.argv[1] not in MAKERS:
        sys.exit(f"{__doc__}\nCOMMIT is one of {', '.join(MAKERS)}.")
    for make in MAKERS[sys.argv[1]]:
        make(pathlib.Path(sys.argv[2]).resolve())
    for fixture in FIXTURES.glob(f"{sys.argv[1]}*.tar.xz"):
        for file in files_with_local_paths(fixture):
            print(f"warning: {file} in {fixture.name} contains a path of this machine")

"""Adds what the binary offers to unreleased.txt, and never removes an entry.

Usage: PYTHONPATH=Tests/SDK .venv/bin/python -m surface
"""

from . import FOLDER, missing, names, promised, runs, tour


def main():
    observed = names.commands(names.listed_commands()) | names.keys() | names.plugin()
    # Fields that depend on timing would make the test flaky, so two tours must agree.
    observed |= tour.observe() & tour.observe()
    observed |= runs.observe() & runs.observe()
    new = missing(observed, promised())
    path = FOLDER / "unreleased.txt"
    kept = path.read_text().splitlines() if path.exists() else []
    path.write_text("".join(f"{line}\n" for line in sorted(kept + new)))
    print(f"added {len(new)} entries to {path}")


main()

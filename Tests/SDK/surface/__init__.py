"""Atoll's public surface: checked-in lists, and probes that observe it on the real binary.

Each line of a list is one entry: a kind, then tab-separated details.
"""

import pathlib

FOLDER = pathlib.Path(__file__).parent


def entry(*parts):
    return "\t".join(map(str, parts))


def promised(*kinds):
    """The entries of all lists, optionally only those of the given kinds."""
    lines = {line for path in FOLDER.glob("*.txt") for line in path.read_text().splitlines()}
    return {line for line in lines if not kinds or line.split("\t")[0] in kinds}


def missing(wanted, observed):
    """The wanted entries that were not observed. Null is compatible with every JSON type."""
    kinds = ("json\t", "run json\t")
    fields = {line.rpartition("\t")[0] for line in observed if line.startswith(kinds)}

    def differs_only_by_null(line):
        field, _, kind = line.rpartition("\t")
        return field in fields and (kind == "null" or entry(field, "null") in observed)

    return sorted(line for line in wanted - observed if not differs_only_by_null(line))

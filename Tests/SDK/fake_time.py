"""Runs processes under libfaketime."""

import pathlib


def fake_time(setting: str) -> dict[str, str]:
    """Returns the environment variables for a FAKETIME setting."""
    library = next(pathlib.Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
    return {"LD_PRELOAD": str(library), "FAKETIME": setting}

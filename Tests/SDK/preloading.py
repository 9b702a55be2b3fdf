"""Environment variables that load a library into Atoll's processes."""

import pathlib
from ctypes.util import find_library

from conftest import BINARY

# Simulations allocate a lot, which is faster with mimalloc and huge pages.
ALLOCATOR = {"LD_PRELOAD": find_library("mimalloc") or "", "MIMALLOC_LARGE_OS_PAGES": "1"}
# The path of the dynamic linker follows the program headers.
HEADER_BYTES = 4096


def preloading(library: object) -> dict[str, str]:
    """Fails for a static binary, which would ignore the library and so pass most tests."""
    with BINARY.open("rb") as file:
        assert b"/ld-linux" in file.read(HEADER_BYTES), "mark this test with pytest.mark.dynamic"
    return {"LD_PRELOAD": str(library)}


def fake_time(setting: str) -> dict[str, str]:
    """Returns the environment variables for a FAKETIME setting of libfaketime."""
    library = next(pathlib.Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
    return {**preloading(library), "FAKETIME": setting}

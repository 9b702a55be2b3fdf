"""Removes the tombstones from the given data directories in format 1, as that release did later.

It is a program, so that RocksDB's threads stay out of pytest's process.
"""

import ctypes
import os
import sys
from ctypes import byref, c_char_p, c_size_t, c_void_p
from ctypes.util import find_library

FAMILIES = (b"default", b"log")
ITEM_KEY_SPACE = 3
TOMBSTONE_FLAG = 1


def call(name, *arguments):
    """Calls a function of RocksDB's C interface, and returns its result as a pointer."""
    function = getattr(ctypes.CDLL(find_library("rocksdb")), f"rocksdb_{name}")
    function.restype = c_void_p
    return c_void_p(function(*arguments))


def call_checked(name, *arguments):
    error = c_char_p()
    result = call(name, *arguments, byref(error))
    assert error.value is None, error.value
    return result


def records(database):
    """Returns the keys and values of the default column family."""

    def read(part):
        size = c_size_t()
        start = call(f"iter_{part}", iterator, byref(size))
        return ctypes.string_at(start, size.value)

    iterator, found = call("create_iterator", database, call("readoptions_create")), {}
    call("iter_seek_to_first", iterator)
    # This function returns one byte.
    while (call("iter_valid", iterator).value or 0) & 0xFF:
        found[read("key")] = read("value")
        call("iter_next", iterator)
    call("iter_destroy", iterator)
    return found


def collect_tombstones(data):
    options, handles = call("options_create"), (c_void_p * 2)()
    families = 2, (c_char_p * 2)(*FAMILIES), (c_void_p * 2)(options, options), handles
    database = call_checked("open_column_families", options, os.fsencode(f"{data}/db"), *families)
    tombstones = [
        key
        for key, value in records(database).items()
        if key[0] == ITEM_KEY_SPACE and value[0] & TOMBSTONE_FLAG
    ]
    for key in tombstones:
        call_checked("delete", database, call("writeoptions_create"), key, c_size_t(len(key)))
    for handle in handles:
        call("column_family_handle_destroy", c_void_p(handle))
    call("close", database)
    assert tombstones, f"{data} has no tombstone"


if __name__ == "__main__":
    for folder in sys.argv[1:]:
        collect_tombstones(folder)

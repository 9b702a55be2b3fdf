"""Python imports this module at startup, because Atoll puts it on PYTHONPATH."""

import importlib
import os
import sys

PYTHON_MIN = (3, 8)

if __name__ == "sitecustomize":
    if sys.version_info >= PYTHON_MIN:
        importlib.import_module("_atoll_hooks.startup").install()
    # Import the module that this one hides. Python ignores the ImportError if there is none.
    sys.path[:] = [p for p in sys.path if not os.path.isdir(os.path.join(p, "_atoll_hooks"))]
    this_module = sys.modules.pop(__name__)
    importlib.import_module(__name__)

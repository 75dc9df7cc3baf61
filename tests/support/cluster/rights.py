"""Marks for tests that need more than user 0, which in a container may neither create namespaces nor mount."""
import os
import subprocess

import pytest


def why_no_namespaces():
    """Returns None if this process is root, and may create namespaces and mount file systems in them."""
    if os.geteuid() != 0:
        return "namespaces and mounts need root"
    done = subprocess.run(["unshare", "--net", "--mount", "--pid", "--fork", "--mount-proc", "true"],
                          capture_output=True, text=True, timeout=60, check=False)
    if done.returncode != 0:
        return f"namespaces and mounts are not allowed here; a container needs --privileged ({done.stderr.strip()})"
    return None


WHY_NO_NAMESPACES = why_no_namespaces()
needs_namespaces = pytest.mark.skipif(WHY_NO_NAMESPACES is not None, reason=str(WHY_NO_NAMESPACES))


def need_namespaces():
    """The same as the mark, for fixtures and helpers."""
    if WHY_NO_NAMESPACES is not None:
        pytest.skip(WHY_NO_NAMESPACES)

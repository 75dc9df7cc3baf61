"""For scripts that people start directly, and that import packages of build/python."""
import os
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[1]
PLACE = ROOT / "build" / "python"


def enter(option: str) -> None:
    """Installs the packages for this option of scripts/setup-python. Unless the script already runs in that
    environment, starts it again there."""
    if code := subprocess.run([ROOT / "scripts" / "setup-python", option], check=False).returncode:
        sys.exit(code)
    if not PLACE.samefile(sys.prefix):
        os.environ["PATH"] = f"{PLACE / 'bin'}:{os.environ['PATH']}"
        python = str(PLACE / "bin" / "python3")
        os.execv(python, [python, *sys.orig_argv[1:]])

"""Tests of what was released. The helpers are those of the end-to-end tests, in tests/cluster."""
import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE), str(HERE.parent / "cluster"), str(HERE.parent / "nemesis")]

"""The recipes for GitHub Actions and GitLab CI, as their pages print them, in real runners. test_manual.py runs them
with more cases, in an imitation of these systems."""
import os

import pytest

import caisson
import conda_tool
import manual
import npm_tool
import rights
from client_programs import tool

pytestmark = [pytest.mark.interop, rights.needs_namespaces]


@pytest.fixture(name="run_page")
def _run_page(binary, tmp_path, monkeypatch):
    def run(page, steps):
        monkeypatch.setattr(manual, "steps_of", lambda _: manual.STEPS / "machines" / steps)
        (tmp_path / "place").mkdir()
        manual.run(caisson.ROOT / page, tmp_path / "place")
    return run


def test_the_github_recipe_runs_in_act(run_page, monkeypatch):
    monkeypatch.setenv("ACT", str(tool(conda_tool.install, conda_tool.ACT)))
    run_page("docs/ci/github-actions.md", "act.steps")


def test_the_gitlab_recipe_runs_in_gitlab_ci_local(run_page, monkeypatch):
    monkeypatch.setenv("PATH", str(tool(conda_tool.install, conda_tool.RSYNC).parent), prepend=os.pathsep)
    folder = tool(npm_tool.install, npm_tool.GITLAB_CI_LOCAL)
    monkeypatch.setenv("GITLAB_CI_LOCAL", str(folder / "node_modules" / ".bin" / "gitlab-ci-local"))
    run_page("docs/ci/gitlab-ci.md", "gitlab-ci-local.steps")

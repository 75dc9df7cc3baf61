"""Runs the jobs of a recipe as its CI system would: the steps as printed, with that system's variables, by bash.

    jobs.py github FILE NAME=VALUE...               every job; a NAME such as github.run_id
    jobs.py gitlab FILE JOB... NAME=VALUE...        these jobs
    jobs.py jenkins FILE NAME=VALUE...
    jobs.py circleci FILE NAME=VALUE...             a NAME such as pipeline.number
    jobs.py buildkite FILE NAME=VALUE...

Two real runners can take the place of this imitation. $ACT and $GITLAB_CI_LOCAL name their programs:

    jobs.py act FILE NAME=VALUE...                  a NAME such as GITHUB_RUN_ID
    jobs.py gitlab-ci-local FILE MANUAL_JOB...      the whole pipeline, with these manual jobs; also takes NAME=VALUE
    jobs.py gitlab-ci-local-job FILE JOB            only this job, with the artifacts of the latest others

If JOBS_ROOT names a directory, the steps run in that root, by its sh. If JOBS_ACTIONS names one, its programs
stand in for GitHub's actions of the same names. Other actions do nothing.

Ends with the exit code of the step that failed. A recipe uses few of a system's words, and this knows no others."""
import functools
import http.server
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import threading


def load(path):
    from ruamel.yaml import YAML  # pylint: disable=import-outside-toplevel # Jenkins needs none.
    return YAML(typ="safe", pure=True).load(pathlib.Path(path).read_text())


def bash(script, variables, *options):
    print(f"$ {script.strip()}", flush=True)
    shell = [shutil.which("chroot"), os.environ["JOBS_ROOT"], "/bin/sh"] if "JOBS_ROOT" in os.environ else ["bash"]
    return subprocess.run([*shell, *options, "-c", script], env={**os.environ, **variables}, check=False).returncode


def new_directory():
    """Each job has its own, so that it finds nothing that another has downloaded."""
    return pathlib.Path(tempfile.mkdtemp(prefix="job ", dir=pathlib.Path.cwd().parent))


def first_failure(codes):
    return next((code for code in codes if code), 0)


# --- GitHub ---------------------------------------------------------------------------------------

def evaluate(expression, context):
    """Converts an expression to Python: a.b is a look-up, and &&, || and functions such as always() are names."""
    words = re.split(r"('[^']*')", expression.strip())
    for i in range(0, len(words), 2):
        words[i] = re.sub(r"\b[a-z]\w*(?:\.\w+)+", lambda name: f"context[{name[0]!r}]", words[i])
        words[i] = words[i].replace("&&", " and ").replace("||", " or ")
    state = context["job.status"]
    return eval("".join(words), {  # pylint: disable=eval-used # The recipes are ours.
        "context": context, "always": lambda: True, "success": lambda: state == "success",
        "failure": lambda: state == "failure"})


def action(step, variables, fill):
    program = pathlib.Path(os.environ.get("JOBS_ACTIONS", "/nonexistent"), step["uses"].partition("@")[0])
    if not program.exists():
        return 0
    inputs = {f"INPUT_{name.upper()}": fill(value) for name, value in step.get("with", {}).items()}
    return subprocess.run([program], env={**os.environ, **variables, **inputs}, check=False).returncode


def github(path, context, _):
    def fill(text):
        return re.sub(r"\$\{\{(.*?)\}\}", lambda hole: str(evaluate(hole[1], context)), str(text))

    code = 0
    for job in load(path)["jobs"].values():
        context["job.status"] = "success"
        variables = {name: fill(value) for name, value in job.get("env", {}).items()}
        paths = new_directory() / "paths"
        exported, outputs = paths.with_name("variables"), paths.with_name("outputs")
        paths.touch()
        exported.touch()
        variables.update(RUNNER_TEMP=str(paths.parent), GITHUB_PATH=str(paths), GITHUB_ENV=str(exported),
                         GITHUB_OUTPUT=str(outputs))
        for step in job["steps"]:
            outputs.write_text("")
            variables.update(line.split("=", 1) for line in exported.read_text().splitlines())
            variables["PATH"] = ":".join([*reversed(paths.read_text().splitlines()), os.environ["PATH"]])
            context.update({f"env.{name}": value for name, value in variables.items()})
            condition = str(step.get("if", "success()")).removeprefix("${{").removesuffix("}}")
            if not re.search(r"\b(always|success|failure)\(\)", condition):
                condition = f"success() && ({condition})"
            outcome = "skipped"
            if evaluate(condition, context):
                failed = bash(fill(step["run"]), variables, "-e") if "run" in step else action(step, variables, fill)
                outcome = "failure" if failed else "success"
                code = code or failed
            if outcome == "failure":
                context["job.status"] = "failure"
            if "id" in step:
                context[f"steps.{step['id']}.outcome"] = outcome
                context.update(f"steps.{step['id']}.outputs.{line}".split("=", 1)
                               for line in outputs.read_text().splitlines())
        shutil.rmtree(paths.parent)  # Only this system empties its temporary directory.
    return code


# --- GitLab ---------------------------------------------------------------------------------------

def expand(text, variables):
    return re.sub(r"\$(\w+)", lambda name: variables.get(name[1], ""), str(text))


def gitlab(path, context, names):
    document = load(path)
    default = document.get("default", {})
    passed = pathlib.Path("passed.env")  # Variables that earlier jobs of the pipeline pass on.
    for number, name in enumerate(names):
        job = document[name]
        variables = {**context, "CI_JOB_ID": f"{context['CI_JOB_ID']}{number}", "CI_JOB_STATUS": "running",
                     "CI_PROJECT_DIR": "/" if "JOBS_ROOT" in os.environ else os.getcwd()}
        for variable, value in document["variables"].items():
            variables[variable] = expand(value, variables)
        shutil.rmtree(".caisson-bin", ignore_errors=True)  # The runner cleans the checkout for each job.
        if passed.exists():
            variables.update(line.split("=", 1) for line in passed.read_text().splitlines())
        script = default.get("before_script", []) + job["script"]
        code = bash("\n".join(script), variables, "-eo", "pipefail")
        variables["CI_JOB_STATUS"] = "failed" if code else "success"
        bash("\n".join(job.get("after_script", default.get("after_script", []))), variables, "-eo", "pipefail")
        if code:
            return code
        report = job.get("artifacts", {}).get("reports", {}).get("dotenv")
        if report:
            passed.write_text(pathlib.Path(report).read_text())
            pathlib.Path(report).unlink()  # The next job has its own directory.
    return 0


# --- Jenkins --------------------------------------------------------------------------------------

SHELL = r"sh '''(.*?)'''|sh '(.*?)'"


def jenkins(path, context, _):
    text = pathlib.Path(path).read_text()
    variables = {**context, "PATH": os.environ["PATH"], "WORKSPACE_TMP": str(new_directory() / "web@tmp")}
    for name, _, value in re.findall(r"^ *(\w+) = (['\"])(.*)\2$", text, re.M):
        value = re.sub(r"\$\{sh\(script: '(.*?)', returnStdout: true\)\.trim\(\)\}",
                       lambda step: subprocess.check_output(step[1], shell=True, text=True).strip(), value)
        variables[name] = re.sub(r"\$\{(\w+)\}", lambda inner: variables[inner[1]], value)
    for name, secret in re.findall(r"^ *(\w+) = credentials\('(.*?)'\)", text, re.M):
        variables[name] = variables[secret]
    stages, _, last = text.partition("\n  post {")
    code = 0
    for stage in re.split(r"\bstage\('", stages)[1:]:
        steps, _, after = stage.partition("post {")
        code = first_failure(bash("".join(found), variables, "-e") for found in re.findall(SHELL, steps, re.S))
        for when, *found in re.findall(r"(success|failure) \{ (?:" + SHELL + ")", after):
            if when == ("failure" if code else "success"):
                bash("".join(found), variables, "-e")
        if code:
            break
    for found in re.findall(r"cleanup \{ (?:" + SHELL + ")", last):
        bash("".join(found), variables, "-e")
    return code


# --- CircleCI and Buildkite -----------------------------------------------------------------------

def circleci(path, context, _):
    variables = {**context, "BASH_ENV": str(new_directory() / "environment")}
    code = 0
    for step in load(path)["steps"]:
        if step == "checkout":
            continue
        run = step["run"] if isinstance(step["run"], dict) else {"command": step["run"]}
        if not code or run.get("when") == "always":
            command = re.sub(r"<< (\S+) >>", lambda name: context[name[1]], run["command"])
            failed = bash(command, variables, "-eo", "pipefail")
            code = code or failed
    return code


def buildkite(path, context, _):
    scripts = ["\n".join(step["commands"]) for step in load(path)["steps"]]
    assert not any("$" in script.replace("$$", "") for script in scripts), "the upload would replace this variable"
    return first_failure(bash(script.replace("$$", "$"), context, "-e") for script in scripts)


# --- real runners ---------------------------------------------------------------------------------

def commit():
    """Both runners need a Git repository."""
    git = "git -c user.name=ci -c user.email=ci@example.com"
    subprocess.run(f"git init -q -b main && git config remote.origin.url https://git.example/shop/web.git && "
                   f"git add . && {git} commit -q --allow-empty -m change", shell=True, check=True)


def act(path, context, _):
    """act has no OIDC tokens, so the job gets its token from a mock of GitHub's endpoint."""
    token = os.environ.pop("CAISSON_ID_TOKEN")

    class Tokens(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200 if self.headers["Authorization"] == "Bearer of-the-job" else 401)
            self.end_headers()
            self.wfile.write(json.dumps({"value": token}).encode())

    commit()
    with http.server.HTTPServer(("127.0.0.1", 0), Tokens) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        variables = {**context, "ACTIONS_ID_TOKEN_REQUEST_TOKEN": "of-the-job",
                     "ACTIONS_ID_TOKEN_REQUEST_URL": f"http://127.0.0.1:{server.server_port}/token?api-version=2.0"}
        return subprocess.run(
            [os.environ["ACT"], "push", "--workflows", path, "--platform", "self-hosted=-self-hosted",
             "--rm", "--action-offline-mode", "--no-cache-server", "--artifact-server-addr=127.0.0.1",
             *(f"--env={name}={value}" for name, value in variables.items())],
            env={**os.environ, "ACT_DISABLE_VERSION_CHECK": "1", "DOCKER_HOST": "unix:///nowhere"},
            check=False).returncode


def gitlab_ci_local(path, context, names, option="--manual="):
    """It ignores id_tokens, so the jobs get the token as a variable. All jobs run in this directory: with
    --shell-isolation, it would delete the files of a job before its after_script, which GitLab does not do."""
    variables = {**context, "CAISSON_ID_TOKEN": os.environ.pop("CAISSON_ID_TOKEN")}
    commit()
    return subprocess.run([os.environ["GITLAB_CI_LOCAL"], *(option + name for name in names), "--file", path,
                           "--no-color", *(f"--variable={name}={value}" for name, value in variables.items())],
                          check=False).returncode


def main():
    system, path, *words = sys.argv[1:]
    context = dict(word.split("=", 1) for word in words if "=" in word)
    systems = {"github": github, "gitlab": gitlab, "jenkins": jenkins, "circleci": circleci, "buildkite": buildkite,
               "act": act, "gitlab-ci-local": gitlab_ci_local,
               "gitlab-ci-local-job": functools.partial(gitlab_ci_local, option="")}
    sys.exit(systems[system](path, context, [word for word in words if "=" not in word]))


if __name__ == "__main__":
    main()

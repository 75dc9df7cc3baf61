"""What scripts of users rely on, as facts of one line each: commands, options, exit codes,
configuration keys, fields of the log, metrics, and the API as /api/v1/openapi.json describes it."""
import contextlib
import functools
import json
import operator
import re
import subprocess

import caisson

COMMAND = r"[a-z][a-z-]*(?: [a-z][a-z-]*)?"


def facts(keys, commands=()):
    """All that holds for build/caisson. keys: the configuration keys to look for, as the program
    does not list them. commands: the same for those that help does not list."""
    yield from _commands(commands)
    with contextlib.closing(caisson.Cluster(nodes=1)) as node:
        assert not _is_key(node.dir / "key.yaml", "never_a_key"), "the error for an unknown key is not recognized"
        yield from (f"key {key}" for key in keys if _is_key(node.dir / "key.yaml", key))
        yield from _metrics(node.call(1, "/metrics").body.decode())
        for line in node.log(1).splitlines():
            if line.startswith("{"):
                yield from (f"log field {field}" for field in json.loads(line))
        document = node.call(1, "/api/v1/openapi.json").json()
    for path, methods in document["paths"].items():
        for method in methods.keys() - {"parameters"}:
            yield from _route(document, path, method)


def _run(*arguments):
    return subprocess.run([caisson.BINARY, *arguments], capture_output=True, text=True, timeout=30,
                          check=False)


def _say(*arguments):
    """What the program prints, or "" when it fails."""
    done = _run(*arguments)
    return done.stdout if done.returncode == 0 else ""


def _takes(command, options):
    """Whether the program gets past these options to one that never is. Nothing else happens."""
    given = [word for option in options for word in (option, "value")]
    done = _run(*command.split(), *given, "--no-such-option")
    return done.returncode == 64 and "--no-such-option" in done.stderr


def accepts(words):
    """Whether the program has this command, or this command with this option, as in "promote --to"."""
    command, _, option = words.partition(" -")
    is_noun = "the verb must follow" in _run(*command.split(), "--no-such-option").stderr
    return not is_noun and _takes(command, [f"-{option}"] if option else [])


def _taken(command, options):
    """Returns those of the options that the command takes. It usually takes all, which one call shows."""
    if not options or _takes(command, options):
        return options
    half = len(options) // 2
    return _taken(command, options[:half]) + _taken(command, options[half:]) if half else []


def _commands(known):
    overview = _say("--help") + _say("help", "--all")
    if _say("--version"):
        yield "program --version"
    yield from (f"program help --completion {shell}" for shell in ("bash", "zsh", "fish")
                if "caisson" in _say("help", "--completion", shell))
    yield from (f"environment {name}" for name in re.findall(r"\bCAISSON_[A-Z_]+", overview))
    for name in {*re.findall(rf"^  ({COMMAND})  ", overview, re.M), *known}:
        text = _say(*name.split(), "--help")
        if not text:
            continue
        yield f"command {name}"
        options = set(re.findall(r"(?<![\w-])--?[a-z][a-z-]*", text)) - {"--help"}
        # Apart, because the program refuses the two spellings of one option together.
        long = {option for option in options if option.startswith("--")}
        yield from (f"command {name} {option}"
                    for option in ["--help", *_taken(name, sorted(long)), *_taken(name, sorted(options - long))])
        codes = re.search(r"Exit codes?\b.*?(\n\n|\Z)", text, re.S)
        yield from (f"command {name} exits with {code}"
                    for code in re.findall(r"\b\d+\b", codes.group() if codes else ""))


def _is_key(path, key):
    """An unknown key is refused as such, a known one for its value. "open: loopback" is a value that
    a key takes."""
    if ": " in key:
        path.write_text(key)
        return _run("serve", "--check", "--config", path).returncode == 0
    section, _, name = key.rpartition(".")
    path.write_text(f"{section}: {{{name}: [[]]}}" if section else f"{name}: [[]]")
    done = _run("serve", "--check", "--config", path)
    return done.returncode != 0 and "unknown key" not in done.stderr


def _metrics(text):
    for name, kind in re.findall(r"^# TYPE (\S+) (\S+)", text, re.M):
        yield f"metric {name} {kind}"
    for name, labels in re.findall(r"^(\w+)\{(.*)\}", text, re.M):
        yield from (f"metric {name} by {label}" for label in re.findall(r'(\w+)="', labels))


def _route(document, path, method):
    def resolved(item):
        while "$ref" in item:
            item = functools.reduce(operator.getitem, item["$ref"].split("/")[1:], document)
        return item

    def schema(message):
        """Of several alternatives, the first is the usual one."""
        found = message.get("content", {}).get("application/json", {}).get("schema", {})
        return resolved(found.get("anyOf", [found])[0])

    def always(fields, depth=3):
        """The names of required fields, and below them a.b and a.b.c."""
        for name in fields.get("required", []) if depth else []:
            yield name
            inner = resolved(fields.get("properties", {}).get(name, {}))
            yield from (f"{name}.{one}" for one in always(resolved(inner.get("items", inner)),
                                                          depth - 1))

    route, operation = f"route {method.upper()} {path}", document["paths"][path][method]
    yield route
    for one in document["paths"][path].get("parameters", []) + operation.get("parameters", []):
        if resolved(one)["in"] != "path":
            yield f"{route} takes {resolved(one)['in']} {resolved(one)['name']}"
    for field in schema(resolved(operation.get("requestBody", {}))).get("properties", {}):
        yield f"{route} takes field {field}"
    for status, answer in operation["responses"].items():
        if status.startswith("2"):
            yield f"{route} answers {status}"
            yield from (f"{route} answers {status} with {field}"
                        for field in always(schema(resolved(answer))))

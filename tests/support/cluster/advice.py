"""Runs the commands that Caisson's messages advise."""
import re
import shlex

import command


def commands(text):
    """Returns the arguments of each `caisson ...` in the text, in its order and without repetitions."""
    return [shlex.split(line) for line in dict.fromkeys(re.findall(r"`caisson ([^`]+)`", text))]


def follow(cluster, text, *start, node=1):
    """Runs the first advised command that begins with these words. Returns its output."""
    found = [words for words in commands(text) if words[:len(start)] == list(start)]
    assert found, text
    return command.run(cluster, *found[0], node=node)

"""Runs a program or a shell at a pseudo terminal, as a person would."""
import codecs
import contextlib
import fcntl
import os
import pty
import re
import select
import signal
import subprocess
import struct
import termios
import time

import pytest

import caisson

PATIENCE = 60  # Seconds.
ERASE = "\r\x1b[K"
SHELLS = ("bash", pytest.param("zsh", marks=pytest.mark.long), pytest.param("fish", marks=pytest.mark.long))
# Where each shell looks for its completion script, under share/.
SCRIPTS = {"bash": "bash-completion/completions/caisson", "zsh": "zsh/vendor-completions/_caisson",
           "fish": "fish/vendor_completions.d/caisson.fish"}


class Terminal:
    """with Terminal("tag", "delete", "web:v1", env=command.environment(cluster)) as terminal:
        terminal.expect("[y/N]")
        terminal.answer("y")
        assert "Deleted" in terminal.wait()

    stdout: a file that takes the standard output, in place of the terminal."""

    def __init__(self, *arguments, env=None, columns=80, program=None, cwd=None, stdout=None):
        self.terminal, theirs = pty.openpty()
        fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("HHHH", 24, columns, 0, 0))
        # setsid makes it the controlling terminal, which /dev/tty opens.
        self.process = subprocess.Popen(["setsid", "--ctty", program or caisson.BINARY, *map(str, arguments)],
                                        env=env, cwd=cwd, stdin=theirs, stdout=stdout or theirs, stderr=theirs)
        os.close(theirs)
        self.decoder = codecs.getincrementaldecoder("utf-8")("replace")
        self.raw = ""
        self.expected = 0  # How much of the text expect() has returned.

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    @property
    def text(self):
        """All that was written, with progress lines."""
        return self.raw.replace("\r\n", "\n")

    @property
    def screen(self):
        """What stays visible."""
        return "\n".join(line.rpartition(ERASE)[2] for line in self.text.split("\n"))

    @property
    def progress(self):
        """The lines that were shown and erased again."""
        return [line for line in re.findall(r"\x1b\[K([^\r\n]*)(?=\r\x1b\[K)", self.text) if line]

    def read(self, end):
        """False: the program has closed the terminal."""
        assert select.select([self.terminal], [], [], max(0, end - time.monotonic()))[0], f"stuck after {self.text!r}"
        try:
            data = os.read(self.terminal, 65536)
        except OSError:
            return False
        self.raw += self.decoder.decode(data)
        return bool(data)

    def expect(self, mark):
        """Waits for this text; returns what came since the last mark, up to and with this one."""
        start, end = self.expected, time.monotonic() + PATIENCE
        while mark not in self.text[start:]:
            assert self.read(end), f"no {mark!r} in {self.text[start:]!r}"
        self.expected = self.text.index(mark, start) + len(mark)
        return self.text[start:self.expected]

    def answer(self, line):
        os.write(self.terminal, f"{line}\n".encode())

    def wait(self, code=0):
        """Waits for the end, which must have this exit code; returns the screen."""
        end = time.monotonic() + PATIENCE
        while self.read(end):
            pass
        assert self.process.wait(PATIENCE) == code, (self.process.returncode, self.screen)
        return self.screen

    def close(self, stop=signal.SIGKILL):
        """Ends the program with this signal, if it still runs."""
        self.process.send_signal(stop)
        with contextlib.suppress(AssertionError):  # Read on, so that the program never waits for a reader.
            end = time.monotonic() + PATIENCE
            while self.process.poll() is None and self.read(end):
                pass
        os.close(self.terminal)
        self.process.wait(PATIENCE)


class Shell:
    """An interactive shell at a terminal, in which the command caisson prints its arguments, and Control-X A
    inserts all completions into the line."""

    def __init__(self, command, setup, environment):
        # Not pty.fork(), whose child can deadlock if this process has threads, as the workers of xdist do.
        self.terminal, theirs = pty.openpty()
        self.process = subprocess.Popen(["setsid", "--ctty", *command], stdin=theirs, stdout=theirs, stderr=theirs,
                                        env=environment)
        os.close(theirs)
        self.ask(setup)

    def read(self, mark):
        text, end = "", time.monotonic() + 60
        while mark not in text:
            ready, _, _ = select.select([self.terminal], [], [], max(0, end - time.monotonic()))
            assert ready, f"no {mark!r} in {text!r}"
            text += os.read(self.terminal, 65536).decode(errors="replace")
        return text

    def ask(self, line):
        """Returns the shell's output for a line."""
        os.write(self.terminal, f"{line}\n".encode())
        os.write(self.terminal, b"echo E''ND\n")
        return self.read("\nEND")

    def complete(self, line):
        text = self.ask(line + "\x18a")
        return re.search(r"<([^<>]*)>\r?\n", text).group(1).split()

    def close(self):
        os.close(self.terminal)
        self.process.wait()


def _start_shell(shell, share, environment):
    if shell == "bash":
        # Only the loader of bash-completion knows the path of the script.
        return Shell(["bash", "--norc", "--noprofile"],
                     "source /usr/share/bash-completion/bash_completion; "
                     r"""bind '"\C-xa": insert-completions'; caisson() { echo "<$*>"; }""",
                     environment)
    return Shell(["zsh", "-f"],
                 f"fpath=('{share}/zsh/vendor-completions' $fpath); autoload -U compinit; "
                 "compinit -u -D; zle -C all complete-word _generic; bindkey '^Xa' all; "
                 "zstyle ':completion:all:*' completer _all_matches _complete; "
                 "zstyle ':completion:all:*' insert yes; caisson() { echo \"<$*>\" }", environment)


@contextlib.contextmanager
def completer(name, prefix, home, **variables):
    """Yields complete(line), which returns the words that this shell offers at the end of the line. prefix has
    bin/caisson, and share/ with the shell's script."""
    environment = {"PATH": f"{prefix / 'bin'}:{os.environ['PATH']}", "HOME": str(home), "TERM": "dumb", "PS1": "",
                   "LANG": "C.UTF-8", "XDG_DATA_DIRS": str(prefix / "share"), "INPUTRC": "/dev/null", **variables}

    def ask_fish(line):
        done = subprocess.run(["fish", "-c", 'complete -C "$argv"', line], timeout=60, cwd=home, check=True,
                              capture_output=True, text=True, env=environment)
        assert done.stderr == ""
        offered = [word.split("\t")[0] for word in done.stdout.splitlines()]
        # Fish 4 also lists words that contain the typed letters.
        return [word for word in offered if word.startswith(line.rsplit(" ", 1)[-1])]

    def ask_shell(line):
        words = shell.complete(line)
        before = line.replace("'", "").split()[1:None if line.endswith(" ") else -1]
        assert words[:len(before)] == before
        return words[len(before):]

    if name == "fish":
        yield ask_fish
        return
    with contextlib.closing(_start_shell(name, prefix / "share", environment)) as shell:
        shell.ask(f"cd '{home}'")
        yield ask_shell

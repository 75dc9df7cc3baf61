"""Runs a program at a pseudo terminal, as a person would."""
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

import caisson

PATIENCE = 60  # Seconds.
ERASE = "\r\x1b[K"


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

"""Finds the crashes that no request of a test noticed. A cluster is built to hide the death of a node, so a test must
not depend on its own assertions for that. These count as crashes:

- a node that ended although nobody asked it to, or that did not stop cleanly when it was asked to;
- a failed assertion or a sanitizer report, of a node or of the command line program;
- a command that a signal such as SIGSEGV ended, also inside a shell if its output or exit code shows that;
- nodes with different state hashes at one index.

tests/conftest.py calls watch_everything() once, and take_report() after each phase of each test. Without pytest,
Cluster.close() raises the report. Shell scripts run `python3 tests/support/cluster/crashes.py DIRECTORY...`, which
stops and checks the nodes that scripts/cluster started there. Uses only the standard library."""
import argparse
import contextlib
import os
import pathlib
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import threading
import time

KEPT_LOGS = pathlib.Path(os.environ.get("CAISSON_TEST_LOGS") or
                         pathlib.Path(__file__).resolve().parents[3] / "build" / "test-logs").absolute()
IS_SANITIZED = os.environ.get("CAISSON_SANITIZED") == "1"
FATAL_LINE = re.compile(r"caisson: \w+ failed: .*:\d+\)|ERROR: \w+Sanitizer|WARNING: ThreadSanitizer|"
                        r":\d+: runtime error: |has a different state from this node|"
                        # Bash prints a process id before the name of the signal, and dash prints only the name.
                        r"(: line \d+:|^) +\d+ (Segmentation fault|Bus error|Aborted)  |"
                        r"^(Segmentation fault|Bus error)( \(core dumped\))?$")
FATAL_WORDS = (" failed: ", "Sanitizer", "runtime error", "different state",
               "Segmentation fault", "Bus error", "Aborted")
# Exit codes are those of subprocess: minus the number of the signal for a process that a signal ended.
CRASH_CODES = {-signal.SIGABRT, -signal.SIGBUS, -signal.SIGFPE, -signal.SIGILL, -signal.SIGSEGV, -signal.SIGTRAP}
UNKNOWN = 256  # Stands for the exit code of a process that no parent of ours waited for.
# A node that does not serve yet, or that gets a second signal, ends at once.
CODES_AFTER_SIGNAL = {signal.SIGKILL: {UNKNOWN, -signal.SIGKILL},
                      signal.SIGTERM: {UNKNOWN, 0, -signal.SIGTERM, 128 + signal.SIGTERM},
                      signal.SIGINT: {UNKNOWN, 0, -signal.SIGINT, 128 + signal.SIGINT}}
STOP_SECONDS = 90
LINES_SHOWN = 40

interrupted = threading.Event()  # Set by interrupt().
_lock = threading.RLock()  # Tests start and stop nodes from several threads.
_nodes = []  # Those whose end has not been judged yet.
_commands = set()  # Each other Process whose exit code has yet to be checked.
_logs = {}  # By device and inode, because all processes of a restarted node append to one file.
_histories = {}  # By directory.
_findings = []
_sanitizer_reports = None  # A directory, after watch_everything().


def add_finding(text):
    _findings.append(text)


def check_output(who, text):
    """Adds a finding for each failed assertion or sanitizer report in the text, with the lines that follow it."""
    if not any(word in text for word in FATAL_WORDS):
        return  # This is many times faster than the regular expression, and logs can be large.
    lines = text.splitlines()
    for number, line in enumerate(lines):
        if FATAL_LINE.search(line):
            add_finding(f"{who}: " + "\n".join(lines[number:number + LINES_SHOWN]))


def from_shell(code):
    """Converts the exit code of a shell, which reports a signal as 128 plus its number."""
    return 128 - code if 128 < code < 128 + signal.SIGRTMIN else code


def describe(code):
    if code == UNKNOWN:
        return "an unknown exit code"
    return f"exit code {code}" if code >= 0 else signal.Signals(-code).name


def check_command(command, code):
    if from_shell(code) in CRASH_CODES:
        add_finding(f"{command} ended unexpectedly with {describe(from_shell(code))}")


class Log:
    """The output of a node. The file stays open, so it can still be read after a test has deleted it."""

    def __init__(self, file):
        self.file = file
        self.name = os.readlink(f"/proc/self/fd/{file.fileno()}")
        self.checked = 0

    @staticmethod
    def of(path):
        """Returns None for a pipe or a terminal, which only the test may read."""
        if not os.path.isfile(path):
            return None
        status = os.stat(path)
        key = status.st_dev, status.st_ino
        if key not in _logs:
            _logs[key] = Log(open(path, "rb", buffering=0))
        return _logs[key]

    def read(self, offset=0):
        self.file.seek(offset)
        return self.file.read()

    def check(self):
        """Reads only what is new, so that a report fails the test that caused it, and no later one."""
        if os.fstat(self.file.fileno()).st_size < self.checked:
            self.checked = 0
        new = self.read(self.checked)
        self.checked += new.rfind(b"\n") + 1
        check_output(self.name, new.decode(errors="replace"))


class Node:
    """One process of `caisson serve`. poll() returns its exit code, or None while it runs."""

    def __init__(self, name, pid, log, poll):
        self.name, self.pid, self.log, self.poll = name, pid, log, poll
        self.expected_codes = set()
        self.may_exit = False  # Whether it may end by itself, in any way but a crash.
        _nodes.append(self)

    def expect_signal(self, number):
        self.expected_codes |= CODES_AFTER_SIGNAL.get(number, set())

    def signal(self, number):
        if self.poll() is None:
            self.expect_signal(number)
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.pid, number)

    def wait(self, seconds):
        """Returns the exit code, or None if it still runs after this time."""
        end = time.monotonic() + seconds
        while self.poll() is None and time.monotonic() < end:
            time.sleep(0.005)
        return self.poll()

    def proc(self, name):
        """Returns a file of /proc/PID, or nothing if the process is gone."""
        try:
            return pathlib.Path(f"/proc/{self.pid}/{name}").read_text(errors="replace")
        except OSError:
            return ""

    def is_sanitized(self):
        return bool(re.search(r"/lib(clang_rt\.)?asan", self.proc("maps")))

    def can_answer(self):
        return self.poll() is None and "State:\tT" not in self.proc("status")

    def _delete_faketime_files(self):
        """libfaketime leaves these behind, and the command `faketime` fails if it later gets the same process ID."""
        for name in ("faketime_shm", "sem.faketime_sem"):
            with contextlib.suppress(OSError):
                os.unlink(f"/dev/shm/{name}_{self.pid}")

    def check(self):
        # A dying process loses its command line a moment before its parent learns the exit code.
        end = time.monotonic() + STOP_SECONDS
        while (code := self.poll()) is None and time.monotonic() < end:
            if self.proc("cmdline"):
                return
            time.sleep(0.005)
        _nodes.remove(self)
        if not self.proc("cmdline"):  # Otherwise, another process has its ID already.
            self._delete_faketime_files()
        code = UNKNOWN if code is None else code
        if code not in self.expected_codes and (code in CRASH_CODES or not self.may_exit):
            tail = self.log.read().decode(errors="replace").splitlines()[-10:] if self.log else []
            add_finding("\n".join([f"{self.name} ended unexpectedly with {describe(code)}", *tail]))


class History:
    """The file `history` in a directory of scripts/cluster, which describes its lines. manual.py adds the line
    `command PID EXIT_CODE TEXT` for a command that failed."""

    def __init__(self, directory):
        self.directory = directory
        self.lines_read = 0
        self.nodes = {}  # By process id.
        self.codes = {}  # By Node.

    @staticmethod
    def of(directory):
        """Watches the nodes of this directory from now on."""
        directory = pathlib.Path(directory).resolve()
        with _lock:
            return _histories.setdefault(directory, History(directory)).update()

    def update(self):
        with _lock, contextlib.suppress(FileNotFoundError):
            for line in (self.directory / "history").read_text().split("\n")[self.lines_read:-1]:
                self.lines_read += 1
                event, pid, detail = line.split(" ", 2)
                self.add(event, int(pid), detail)
        return self

    def node(self, pid):
        """Also knows a node that `caisson drill run` started, of which there is only the process id."""
        if pid not in self.nodes:
            node = Node(f"process {pid} of {self.directory}", pid, None,
                        lambda: None if node.proc("cmdline") else UNKNOWN)
            self.nodes[pid] = node
        return self.nodes[pid]

    def add(self, event, pid, detail):
        if event == "started":
            node = Node(f"the node with the log {detail}", pid, Log.of(detail), lambda: self.update().codes.get(node))
            self.nodes[pid] = node
        elif event == "signalled":
            if self.node(pid) not in self.codes:
                self.nodes[pid].expect_signal(signal.Signals["SIG" + detail])
        elif event == "command":
            code, command = detail.split(" ", 1)
            check_command(f"`{command}`", int(code))
        else:
            self.codes[self.nodes[pid]] = from_shell(int(detail))


class Process(subprocess.Popen):
    """A Popen that watches `caisson` wherever it stands in the command, for example after `unshare`. If the command
    is `caisson serve`, `node` is its Node. Shells are watched too, because they may run `caisson`."""

    def __init__(self, args, *positional, **options):
        words = [os.fsdecode(word) for word in ([args] if isinstance(args, (str, bytes, os.PathLike)) else args)]
        ours = [i for i, word in enumerate(words) if os.path.basename(word).startswith("caisson")]
        is_node = any(words[i + 1:i + 2] == ["serve"] for i in ours) and "--check" not in words
        self.command = f"`{shlex.join(words)[:300]}`"
        is_shell = options.get("shell") or any(os.path.basename(word) in ("sh", "bash") for word in words)
        self.has_errors_in_output = is_shell or (ours and options.get("stderr") == subprocess.STDOUT)
        self.node = None
        if _sanitizer_reports and options.get("env") is not None:
            options["env"] = {**options["env"], **sanitizer_options(options["env"])}
        if words[0].endswith("scripts/cluster") and "--dir" in words:
            History.of(words[words.index("--dir") + 1])
        with contextlib.ExitStack() as stack:
            if is_node and options.get("stderr") == subprocess.DEVNULL:
                options["stderr"] = stack.enter_context(tempfile.NamedTemporaryFile(prefix="node.", suffix=".log"))
            super().__init__(args, *positional, **options)
            if is_node:
                output = options.get("stdout" if options.get("stderr") == subprocess.STDOUT else "stderr")
                with _lock:
                    log = Log.of(f"/proc/self/fd/{output.fileno()}") if hasattr(output, "fileno") else None
                    self.node = Node(self.command, self.pid, log, self.poll)
            elif ours or is_shell:
                _commands.add(self)

    def send_signal(self, sig):
        if self.node:
            self.node.signal(sig)
        else:
            super().send_signal(sig)

    def check_code(self, code):
        if code is not None and self in _commands:
            _commands.discard(self)
            check_command(self.command, code)
        return code

    def poll(self):
        return self.check_code(super().poll())

    def wait(self, timeout=None):
        return self.check_code(super().wait(timeout))

    def communicate(self, input=None, timeout=None):
        """subprocess.run() calls this. A test that runs a node to its end expects that end."""
        output, errors = super().communicate(input, timeout)
        if self.node:
            self.node.may_exit = True
        for text in filter(None, [errors, output] if self.has_errors_in_output else [errors]):
            check_output(self.command, text if isinstance(text, str) else text.decode(errors="replace"))
        return output, errors


def sanitizer_options(environment):
    """Returns the variables that send reports to files, where they are found whatever a test does with the output
    and the exit code of a program."""
    path = f"log_path={_sanitizer_reports}/report"
    given = {name: environment.get(name, os.environ.get(name, ""))
             for name in ("ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS")}
    return {name: value if value.endswith(path) else f"{value}:{path}" for name, value in given.items()}


@contextlib.contextmanager
def watch_everything():
    """Replaces subprocess.Popen, so that no test can forget to have its processes watched."""
    global _sanitizer_reports
    # Some programs run as another user, or with a /tmp of their own.
    with tempfile.TemporaryDirectory(prefix="caisson-reports.", dir="/dev/shm") as directory:
        os.chmod(directory, 0o1733)
        _sanitizer_reports = pathlib.Path(directory)
        os.environ.setdefault("UBSAN_OPTIONS", "print_stacktrace=1")
        os.environ.setdefault("ASAN_OPTIONS", "verify_asan_link_order=0")  # Tests preload clocks and faults.
        os.environ.setdefault("TSAN_OPTIONS", "atexit_sleep_ms=0")  # Otherwise, each command waits a second.
        os.environ.update(sanitizer_options(os.environ))
        subprocess.Popen = Process
        yield


def stop(nodes):
    """Ends these nodes. Sanitized ones get SIGTERM, because leaks are found at a clean exit. The others are killed,
    which is faster."""
    running = [node for node in nodes if node.poll() is None]
    for node in running:
        must_check_leaks = (IS_SANITIZED or node.is_sanitized()) and not interrupted.is_set()
        if must_check_leaks:
            node.signal(signal.SIGCONT)  # First, because a SIGCONT during the search for leaks can make it hang.
        node.signal(signal.SIGTERM if must_check_leaks else signal.SIGKILL)
    for node in running:
        if node.wait(STOP_SECONDS) is None:
            add_finding(f"{node.name} did not stop within {STOP_SECONDS} s")
            node.signal(signal.SIGKILL)
            node.wait(STOP_SECONDS)


def stop_all():
    for history in list(_histories.values()):
        history.update()
    stop(_nodes)


def interrupt(_number, _frame):
    """The handler for SIGINT. Nodes have sessions of their own, so the signal does not reach them. They are killed
    before anything else, because this process may be killed before its threads and fixtures have ended."""
    interrupted.set()
    for history in list(_histories.values()):
        history.update()
    for node in list(_nodes):
        node.signal(signal.SIGKILL)
    raise KeyboardInterrupt


def _keep(title, findings):
    """Copies the findings and all logs to a new directory, and returns it."""
    def file_name(text):
        return re.sub(r"[^\w.-]+", "_", text).strip("_")[-150:]

    KEPT_LOGS.mkdir(parents=True, exist_ok=True)
    directory = pathlib.Path(tempfile.mkdtemp(prefix=file_name(title) + ".", dir=KEPT_LOGS))
    (directory / "findings.txt").write_text("\n\n".join(findings) + "\n", errors="replace")
    for log in _logs.values():
        (directory / file_name(log.name)).write_bytes(log.read())
    return directory


def _forget_deleted():
    """Lets go of the files of clusters that are gone."""
    for directory in [directory for directory in _histories if not directory.exists()]:
        del _histories[directory]
    for key, log in list(_logs.items()):
        if os.fstat(log.file.fileno()).st_nlink == 0 and not any(node.log is log for node in _nodes):
            _logs.pop(key).file.close()


def keep_logs(title, failure):
    """Keeps the logs after a failure that is not a crash. Returns a sentence that says where, or None if there are
    no logs. Call it before take_report(), which lets go of the logs of deleted clusters."""
    with _lock:
        for history in _histories.values():
            history.update()
        return f"The logs of the nodes are kept in {_keep(title, [failure])}" if _logs else None


def take_report(title, expected=None, caused=None):
    """Returns a text about the crashes since the last call, and keeps the logs; or None if there were no crashes.
    expected: a regular expression for the first lines of findings that are caused on purpose. These are
    appended to the list `caused` instead."""
    with _lock:
        for history in _histories.values():
            history.update()
        for command in list(_commands):
            command.poll()
        for watched in [*_nodes, *_logs.values()]:
            watched.check()
        for path in sorted(_sanitizer_reports.iterdir()) if _sanitizer_reports else ():
            text = path.read_text(errors="replace")
            if FATAL_LINE.search(text):  # A sanitizer also writes warnings there.
                add_finding(f"process {path.suffix[1:]} has a sanitizer report:\n{text.strip()}")
                path.unlink()
        findings = []
        for text in _findings:
            (caused if expected and re.search(expected, text.partition("\n")[0]) else findings).append(text)
        _findings.clear()
        report = None
        if findings:
            shown = ["\n".join(text.splitlines()[:LINES_SHOWN]) for text in findings[:6]]
            report = "\n\n".join([f"CRASHED: a process ended unexpectedly or reported a fatal error. "
                                  f"The logs are kept in {_keep(title, findings)}", *shown])
        _forget_deleted()
        return report


def raise_without_pytest():
    """For the demo and the benchmarks. Under pytest, an exception would only keep other fixtures from cleaning up."""
    if not _sanitizer_reports and (report := take_report(os.path.basename(sys.argv[0]))):
        raise AssertionError(report)


def main():
    """Returns what is wrong, or None."""
    parser = argparse.ArgumentParser(description="Stops the nodes of scripts/cluster, and fails if one crashed.")
    parser.add_argument("--keep-logs", action="store_true", help="keep the logs even if nothing crashed")
    parser.add_argument("directories", nargs="+")
    arguments = parser.parse_args()
    unused = [directory for directory in arguments.directories if not History.of(directory).nodes]
    stop_all()
    if report := take_report("script"):
        return report
    if arguments.keep_logs and (note := keep_logs("script", "Nothing crashed.")):
        print(note, file=sys.stderr)
    return f"crashes.py: no node was started in {', '.join(unused)}" if unused else None


if __name__ == "__main__":
    sys.exit(main())

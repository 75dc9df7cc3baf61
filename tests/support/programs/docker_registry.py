"""Other registries on a free loopback port, each with its own directory; here Debian's docker-registry. Uses only
the standard library."""
import pathlib
import shutil
import socket
import subprocess
import tempfile
import time

import caisson

PROGRAM = shutil.which("docker-registry")
CONFIGURATION = """version: 0.1
log:
  level: error
storage:
  filesystem:
    rootdirectory: {directory}/data
  delete:
    enabled: true
  maintenance:
    uploadpurging:
      enabled: false
http:
  addr: {address}
"""


class Registry:
    """with DockerRegistry() as registry: registry.url is http://127.0.0.1:PORT."""
    name = ""

    def __init__(self):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix=f"{self.name}-test."))
        self.base_port = caisson.free_base_port(1)
        self.address = f"127.0.0.1:{self.base_port + 1}"
        self.url = "http://" + self.address
        self.process = None

    def command(self):
        """Writes the configuration, if there is one, and returns the command to run."""
        raise NotImplementedError

    def __enter__(self):
        with open(self.directory / "log", "wb") as log:
            self.process = subprocess.Popen(self.command(), stdout=log, stderr=log)
        end = time.monotonic() + 20
        while True:
            try:
                host, port = self.address.split(":")
                socket.create_connection((host, int(port)), timeout=1).close()
                return self
            except OSError:
                if time.monotonic() > end or self.process.poll() is not None:
                    log = (self.directory / "log").read_text()
                    self.__exit__(None, None, None)
                    raise RuntimeError(f"{self.name} does not start: {log}") from None
                time.sleep(0.05)

    def __exit__(self, *exception):
        self.process.kill()
        self.process.wait()
        shutil.rmtree(self.directory, ignore_errors=True)
        caisson.release_base_port(self.base_port)


class DockerRegistry(Registry):
    name = "docker-registry"

    def command(self):
        path = self.directory / "config.yml"
        path.write_text(CONFIGURATION.format(directory=self.directory, address=self.address))
        return [PROGRAM, "serve", str(path)]

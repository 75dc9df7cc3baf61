"""A node serves the static command line from cli_dir. Any bytes stand in for the program here."""
import contextlib
import hashlib
import os
import pathlib
import socket

import pytest

import caisson

SIZE = 13_000_000


@pytest.fixture(name="files", scope="module")
def _files(tmp_path_factory):
    return tmp_path_factory.mktemp("cli")


@pytest.fixture(name="node", scope="module")
def _node(binary, files):
    node = caisson.Cluster(nodes=1, extra=f"cli_dir: {files}\nworkers: 1\nhttp: {{prefix: /registry/}}\n")
    yield node
    node.close()


def put(files, architecture, content):
    """Replaces the file as dpkg does, with the same time of modification in each version."""
    new = files / "new"
    new.write_bytes(content)
    os.utime(new, (0, 0))
    return new.rename(files / f"caisson-linux-{architecture}")


def get(node, path, method="GET", **headers):
    return node.call(1, path, method, headers=headers, auth=None)


def expect_served(node, path, content):
    program, checksum = get(node, path), get(node, f"{path}.sha256")
    assert (program.status, program.body == content) == (200, True), program
    assert checksum.body.decode() == f"{hashlib.sha256(content).hexdigest()}  caisson\n"


def begin_download(node):
    """Returns a download whose client has read only the head."""
    with socket.create_connection(("127.0.0.1", node.base_port + 1), timeout=30) as connection:
        connection.sendall(b"GET /cli/linux-amd64 HTTP/1.1\r\nHost: localhost\r\n\r\n")
        stream = connection.makefile("rb")
    assert stream.readline().startswith(b"HTTP/1.1 200")
    while stream.readline().strip():
        pass
    return stream


def open_files(node):
    names = []
    for descriptor in pathlib.Path(f"/proc/{node.pid(1)}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            names.append(os.readlink(descriptor))
    return [name for name in names if "caisson-linux-" in name]


def test_each_spelling_gets_its_file_without_a_login(node, files):
    put(files, "amd64", b"for Intel")
    put(files, "arm64", b"for ARM")
    (files / "caisson-linux-amd64.sha256").write_text("of another version")
    for prefix in ("", "/registry"):
        for name, content in (("amd64", b"for Intel"), ("x86_64", b"for Intel"), ("arm64", b"for ARM"),
                              ("aarch64", b"for ARM")):
            expect_served(node, f"{prefix}/cli/linux-{name}", content)
    head = get(node, "/cli/linux-arm64", "HEAD")
    assert (head.status, head.headers["Content-Length"], head.headers["Cache-Control"]) == (200, "7", "no-cache")
    known = {"If-None-Match": head.headers["ETag"]}
    assert [get(node, f"/cli/linux-{name}", **known).status for name in ("arm64", "amd64")] == [304, 200]


def test_a_missing_or_unusable_file_is_an_error(node, files):
    path = put(files, "arm64", b"")
    assert get(node, "/cli/linux-arm64").status == 503
    path.unlink()
    os.mkfifo(path)
    assert get(node, "/cli/linux-arm64.sha256").status == 503
    assert node.log(1).count(f"{path} is empty or not a regular file") == 1
    path.unlink()
    for name in ("linux-arm64", "linux-aarch64.sha256"):
        missing = get(node, f"/cli/{name}")
        assert missing.status == 404 and "caisson-cli" in missing.error()[1] and "scripts/static" in missing.error()[1]
    (files / "caisson-linux-riscv64").write_text("not offered")
    for name in ("linux-riscv64", "caisson-linux-riscv64", "darwin-arm64", ".sha256"):
        unknown = get(node, f"/cli/{name}")
        assert unknown.status == 404 and "/cli/linux-amd64" in unknown.error()[1], unknown


def test_a_part_of_a_program_is_not_served(node, files):
    program = pathlib.Path("/bin/sh").read_bytes()
    for size in (10, len(program) // 2, len(program) - 1):
        put(files, "amd64", program[:size])
        assert [get(node, f"/cli/linux-amd64{end}").status for end in ("", ".sha256")] == [503, 503]
    assert "is an incomplete executable" in node.log(1)
    put(files, "amd64", program)
    expect_served(node, "/cli/linux-amd64", program)


@pytest.mark.slow
def test_slow_downloads_share_one_file_and_survive_an_upgrade(node, files):
    old, new = os.urandom(SIZE), os.urandom(SIZE)
    put(files, "amd64", old)
    caisson.let_pass(3)  # The node keeps only the checksum of a file that has not just changed.
    expect_served(node, "/cli/linux-amd64", old)
    before = caisson.peak_memory(node.pid(1))
    with contextlib.ExitStack() as stack:
        downloads = [stack.enter_context(begin_download(node)) for _ in range(30)]
        assert len(open_files(node)) == 1
        assert caisson.peak_memory(node.pid(1)) - before < 5 * SIZE
        path = put(files, "amd64", new)
        expect_served(node, "/cli/linux-amd64", new)
        assert downloads[0].read(SIZE) == old
    path.write_bytes(old)  # As cp does it.
    expect_served(node, "/cli/linux-amd64", old)
    caisson.wait_until(lambda: not open_files(node), 10, "the node closes the files")


def test_downloads_count_towards_the_limit_of_a_network(fresh_cluster, files):
    put(files, "amd64", b"for Intel")
    node = fresh_cluster(nodes=1, extra=f"cli_dir: {files}\nrequests_per_network: 2\n")
    assert {get(node, "/cli/linux-amd64").status for _ in range(60)} == {200, 429}

"""Fixtures of the end-to-end tests: `cluster`, three nodes that all tests of a file share and must leave unchanged
(all nodes up), and `fresh_cluster`, a factory for tests that need their own."""
import subprocess

import pytest

import buckets
import caisson
import place as places


@pytest.fixture(scope="session")
def binary():
    """Returns the path of build/caisson, or the one in CAISSON."""
    return str(caisson.built(caisson.BINARY))


@pytest.fixture(scope="module")
def _shared_cluster(binary):
    cluster = caisson.Cluster()
    yield cluster
    cluster.close()


@pytest.fixture
def cluster(_shared_cluster):
    yield _shared_cluster
    if not _shared_cluster.is_whole():
        _shared_cluster.start()


@pytest.fixture
def place(cluster):
    """A place.Place: its own repository, with each request to the next node."""
    return places.Place(cluster)


@pytest.fixture
def fresh_cluster(binary):
    """fresh_cluster(nodes=3, extra="yaml lines", is_open=False)."""
    made = []

    def make(**arguments):
        made.append(caisson.Cluster(**arguments))
        return made[-1]

    yield make
    for one in made:
        one.close()


@pytest.fixture
def hub():
    """Another registry (tests/support/programs/upstream.py), with the image library/app:1.0."""
    import caches
    with caches.Upstream() as made:
        made.push(caches.APP, "1.0", [b"a layer"])
        yield made


@pytest.fixture(scope="session")
def debug_binary():
    """The program with failpoints, for long tests."""
    return caisson.built(caisson.DEBUG)


@pytest.fixture
def failpoints(debug_binary, monkeypatch, tmp_path):
    """Nodes that start after this have failpoints, and follow the plan in the file that this returns."""
    plan = tmp_path / "plan"
    plan.write_text("")
    monkeypatch.setenv("CAISSON", str(debug_binary))
    monkeypatch.setenv("CAISSON_FAILPOINTS", str(plan))
    return plan


@pytest.fixture
def short_times(failpoints):
    """For nodes that start after this, the bucket's minutes last two seconds."""
    failpoints.write_text("bucket.short_times errors\nbucket.short_pauses errors\n")


@pytest.fixture(scope="module")
def garage():
    """An S3 server (tests/support/programs/buckets.py) for all tests of a file."""
    try:
        server = buckets.Garage()
    except buckets.conda_tool.CannotRun as why:
        pytest.skip(str(why))
    with server:
        yield server


@pytest.fixture
def bucket(garage):
    """A buckets.Bucket: a prefix in it, and a proxy for faults, for this test alone."""
    with buckets.Bucket(garage) as made:
        yield made


@pytest.fixture(scope="module")
def shop(binary):
    """A cluster with the story of releases.py, for all tests of a file. shop.waiting is the promotion of web
    1.4.2."""
    import releases
    cluster = caisson.Cluster()
    try:
        story = releases.Releases(cluster)
        story.waiting = story.tell()
        yield story
    finally:
        cluster.close()


@pytest.fixture(scope="module")
def _browsers():
    """Browsers for the next test of a file, because starting one takes longer than many a test."""
    idle = []
    yield idle
    for one in idle:
        one.close()


@pytest.fixture
def open_browser(_browsers):
    """open_browser(URL, size=DESK, is_dark=False): a browser.Browser without any memory, for this test alone."""
    import browser  # Few machines have a browser, so only tests that need it import this.
    taken = []

    def make(*arguments, **more):
        taken.append(_browsers.pop() if _browsers else browser.Browser())
        return taken[-1].begin(*arguments, **more)

    yield make
    _browsers.extend(reversed(taken))


@pytest.fixture
def run(binary):
    """run("cluster", "init", ...): the command line, with a time limit; never raises for its exit code."""
    def call(*arguments, timeout=120, **more):
        return subprocess.run([binary, *map(str, arguments)], capture_output=True, text=True,
                              timeout=timeout, **more)
    return call

"""What workers make of databases and of odd images: with the stand-in, and in the long run with Trivy and Grype."""
import contextlib
import io
import zipfile

import pytest

import caisson
from scan_site import Site, scanning

pytestmark = pytest.mark.skipif(bool(scanning.why_no_sandbox()), reason=str(scanning.why_no_sandbox()))

OF_13 = scanning.Advisory("CVE-2026-90013", "openssl", "3.5.1-1", release="13")
REAL = [pytest.param(tool, marks=pytest.mark.long) for tool in scanning.TOOLS]


@pytest.fixture(scope="module")
def node(binary):
    with contextlib.closing(caisson.Cluster(1)) as cluster:
        yield cluster


@pytest.fixture
def site(request, node, tmp_path):
    tool = getattr(request, "param", None)
    made = Site(node, tmp_path, tool, scanning.program(tool)) if tool else Site(node, tmp_path)
    with contextlib.closing(made):
        yield made


def nothing(site, digest):
    """Why the image's result proves nothing; None if it counts."""
    report, = site.scans(digest)["reports"]
    return report.get("nothing")


def cause(site, digest):
    failure, = site.scans(digest)["failures"]
    return failure["cause"]


def put_database(site, artifact):
    scanning.push(site.cluster, f"db/{site.name}:2", artifact)


def jar():
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w") as archive:
        archive.writestr("META-INF/MANIFEST.MF", "Manifest-Version: 1.0\n")
        archive.writestr("META-INF/maven/shop/cart/pom.properties", "groupId=shop\nartifactId=cart\nversion=1.0\n")
    return out.getvalue()


@pytest.mark.parametrize("site", [None, *REAL], indirect=True)
def test_what_cannot_be_judged_does_not_look_clean(site):
    scratch = site.push("scratch", scanning.image(None))
    unknown = site.push("unknown", scanning.image(system="homemade 3"))
    newer = site.push("newer", scanning.image(system="debian 13"))
    site.once()
    assert nothing(site, scratch) and nothing(site, unknown)
    assert "no advisories" in nothing(site, newer)

    site.command("lease", "create", f"{site.repository}:newer", "--holder", "tests")
    site.push_database(OF_13)
    site.once()
    assert not nothing(site, newer) and site.found(newer) == {OF_13.id}


@pytest.mark.parametrize("site", REAL, indirect=True)
def test_jars_and_broken_layers(site):
    java = site.push("java", scanning.image(None, files={"cart-1.0.jar": jar()}))
    nameless = site.push("nameless", scanning.image(system="", files={"cart-1.0.jar": jar()}))
    config, layer = scanning.image(seed="cut").blobs
    cut = site.push("cut", scanning.artifact(config, [layer[:100]]))
    site.once(1)
    assert site.found(java) == set() and not nothing(site, java)
    assert "does not know the image's system" in nothing(site, nameless), "the jar must not hide libssl3"
    assert "unexpected EOF" in cause(site, cut)


@pytest.mark.parametrize("site", REAL, indirect=True)
def test_a_layer_that_unpacks_to_a_gigabyte(site):
    """Trivy streams it. Grype unpacks it, as far as its disk goes."""
    site.set(max_scratch="16MiB")
    digest = site.push("1", scanning.image(zeros_mib=1024))
    if site.tool == "trivy":
        site.once()
        assert site.found(digest) == {scanning.CVE}
    else:
        site.once(1)
        assert "filled its disk of 16.0 MiB" in cause(site, digest)


@pytest.mark.parametrize("site", REAL, indirect=True)
def test_real_scanners_refuse_damaged_and_useless_databases(site):
    files = scanning.database_files(site.tool)
    put_database(site, scanning.database_of({name: data[:len(data) // 8] if name.endswith(".db") else data
                                             for name, data in files.items()}))
    assert "cannot load" in site.once(1)
    put_database(site, scanning.database(site.tool, [OF_13]))
    assert "finds nothing in packages of debian 12" in site.once(1)


def test_only_a_sound_database_is_loaded(site):
    digest = site.push("1", scanning.image(seed="no sound database"))
    files = scanning.database_files("trivy")
    for artifact, words in [
            (scanning.index(scanning.image()), "not an artifact with one layer"),
            (scanning.artifact(b"{}", [b"no archive" * 100]), "not a tar"),
            (scanning.database("grype"), "it has no file trivy.db"),
            (scanning.database_of({**files, "../beside": b""}), "../beside"),
            (scanning.database_of({**files, "metadata.json": b"{}"}), "does not say when it was built"),
            (scanning.database("trivy", age=-2 * 86400), "is in the future")]:
        put_database(site, artifact)
        assert words in site.once(1)
    assert site.found(digest) is None and not list(site.scratch.iterdir())


def test_a_worse_database_does_not_replace_the_loaded_one(site):
    def scans_debian_13(tag):
        digest = site.push(tag, scanning.image(system="debian 13", seed=tag))
        caisson.wait_until(lambda: site.found(digest) == {OF_13.id}, 60, "the result")

    def refuses(words):
        site.push("fails", scanning.image(misbehave="fail", seed=words))  # After a failure, workers look again.
        caisson.wait_until(lambda: words in site.log.read_text(), 60, words)

    site.push_database(OF_13)
    with site.worker():
        scans_debian_13("1")
        site.push_database()
        refuses("finds nothing in packages of debian 13")
        put_database(site, scanning.database("trivy", (*scanning.ADVISORIES, OF_13), age=86400))
        refuses("older than the loaded one")
        scans_debian_13("2")

"""What workers make of databases and of odd images: with the stand-in, and in --interop with Trivy and Grype."""
import contextlib
import gzip
import io
import json
import re
import zipfile

import pytest

import caisson
from scan_site import Site, scanning

pytestmark = pytest.mark.skipif(bool(scanning.why_no_sandbox()), reason=str(scanning.why_no_sandbox()))

OF_NEXT = scanning.Advisory("CVE-2026-90013", "openssl", "3.5.1-1", release=scanning.NEXT_DEBIAN)
OF_10 = scanning.Advisory("CVE-2020-1967", "openssl", "1.1.1d-0+deb10u3", release="10")
NO_PACKAGES = {"etc/os-release": f'ID=debian\nVERSION_ID="{scanning.DEBIAN}"\n'.encode(),
               "etc/debian_version": f"{scanning.DEBIAN}.1\n".encode(),
               "var/lib/dpkg/status": b""}
OF_JAVA = scanning.OF_PROBES["Java"]
REAL = [pytest.param(tool, marks=pytest.mark.interop) for tool in scanning.TOOLS]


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


def zip_of(files):
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w") as archive:
        for name, content in files.items():
            archive.writestr(name, content)
    return out.getvalue()


def jar(more=None):
    return zip_of({"META-INF/MANIFEST.MF": "Manifest-Version: 1.0\n", **(more or {}),
                   "META-INF/maven/shop/cart/pom.properties": "groupId=shop\nartifactId=cart\nversion=1.0\n"})


@pytest.mark.parametrize("site", [None, *REAL], indirect=True)
def test_what_cannot_be_judged_does_not_look_clean(site):
    scratch = site.push("scratch", scanning.image(None))
    unknown = site.push("unknown", scanning.image(system="homemade 3"))
    newer = site.push("newer", scanning.image(system=f"debian {scanning.NEXT_DEBIAN}"))
    ended = site.push("ended", scanning.image("1.1.1n-0+deb10u6", system="debian 10"))
    unread = site.push("unread", scanning.image(None, files=NO_PACKAGES))
    whole = site.push("whole", scanning.image(scanning.GOOD))
    site.push_database(OF_10)
    site.once()
    assert nothing(site, scratch)
    assert nothing(site, unknown) or set(site.gaps(unknown)) == {"unsupported_system"}
    assert "no advisories" in site.gaps(newer)["unsupported_system"]
    assert set(site.gaps(ended)) == {"end_of_life"} and set(site.gaps(unread)) == {"unread_system"}
    assert site.gaps(whole) == {}

    for tag in ("newer", "ended", "unread"):
        site.command("lease", "create", f"{site.repository}:{tag}", "--holder", "tests")
    site.push_database(OF_10, OF_NEXT)
    said = site.once()
    assert "2 images: the same findings" in said and "scanned" not in said, "only the lists are matched again"
    assert site.gaps(newer) == {} and not nothing(site, newer) and site.found(newer) == {OF_NEXT.id}
    assert set(site.gaps(ended)) == {"end_of_life"} and set(site.gaps(unread)) == {"unread_system"}


@pytest.mark.parametrize("site", [None, REAL[0]], indirect=True)
def test_odd_layers_and_systems_other_than_linux(site):
    """Grype fails on a layer of an unknown type."""
    config, layer = scanning.image(scanning.GOOD, seed="odd").blobs
    odd = site.push("odd", scanning.artifact(config, [layer], layer_type=scanning.LAYER + "+encrypted"))
    windows = site.push("windows", scanning.artifact(config.replace(b"linux", b"windows"), [layer]))
    site.once()
    assert "+encrypted" in site.gaps(odd)["unknown_layers"]
    assert "windows" in site.gaps(windows)["unsupported_system"]


def test_each_layer_needs_a_diff_id_of_its_own(site):
    def push(tag, layers, ids):
        rootfs = {"type": "layers", "diff_ids": ids}
        return site.push(tag, scanning.artifact(json.dumps({**json.loads(config), "rootfs": rootfs}).encode(), layers))

    config, good = scanning.image(scanning.GOOD, seed="ids").blobs
    _, bad = scanning.image(scanning.BAD, seed="ids").blobs
    ids = json.loads(config)["rootfs"]["diff_ids"]
    shared, few = push("shared", [good, bad], ids * 2), push("few", [good, bad], ids)
    twice = push("twice", [good, good], ids * 2)
    site.once()
    assert "layer 2 has no diff_id of its own" in site.gaps(shared)["unknown_layers"]
    assert "differ" in site.gaps(few)["unknown_layers"]
    assert site.gaps(twice) == {}


@pytest.mark.parametrize("site", REAL, indirect=True)
def test_one_archive_does_not_vouch_for_another(site):
    unnamed = zip_of({"META-INF/MANIFEST.MF": "Manifest-Version: 1.0\nImplementation-Version: 5.3.17\n"})
    named = jar({"META-INF/MANIFEST.MF": "Manifest-Version: 1.0\nImplementation-Version: 2.0\n"})
    same = site.push("same", scanning.image(scanning.GOOD, files={"a/app.jar": named, "b/app.jar": unnamed}))
    plugins = site.push("plugins", scanning.image(scanning.GOOD, files={"p.hpi": named, "lib/p.nar": named}))
    whole = site.push("whole", scanning.image(scanning.GOOD, files={"a/app.jar": named, "b/app.jar": named}))
    site.push_database(OF_JAVA)
    site.once()
    assert re.match("1 Java archive .*b/app.jar", site.gaps(same)["unidentified_archives"])
    if site.tool == "trivy":
        assert re.match("2 Java archives .*lib/p.nar; Trivy opens only", site.gaps(plugins)["unidentified_archives"])
    else:
        assert site.gaps(plugins) == {}
    assert site.gaps(whole) == {}


@pytest.mark.parametrize("site", REAL, indirect=True)
def test_java_archives_in_zip_files(site):
    def push(tag, *more):
        config, base = scanning.image(scanning.GOOD, seed="zip").blobs
        config, layers = json.loads(config), [scanning.tar_of(files) for files in more]
        config["rootfs"]["diff_ids"] += [caisson.digest_of(one) for one in layers]
        return site.push(tag, scanning.artifact(json.dumps(config).encode(), [base, *map(gzip.compress, layers)]))

    java = {"opt/dist.ZIP": zip_of({"README": "", "lib/cart-1.0.jar": jar()})}
    other = zip_of({"Europe/Berlin": "TZif"})
    rows = [(True, java), (True, java, {"opt/.wh.dist": b""}), (False, {"/go/zoneinfo.zip": other}, {}),
            (False, java, {"opt/.wh.dist.ZIP": b""}), (False, java, {".wh.opt": b""}),
            (False, java, {"opt/.wh..wh..opq": b""}), (False, java, {"opt/dist.ZIP": other})]
    digests = [push(str(i), *layers) for i, (_, *layers) in enumerate(rows)]
    lower = push("lower", {"dist.zip": java["opt/dist.ZIP"]})
    site.push_database(OF_JAVA)
    site.once()
    if site.tool == "grype":
        assert site.gaps(lower) == {} and "cart" in site.command("scan", "show", f"{site.repository}:lower", "--sbom")
        return
    assert "dist.zip:lib/cart-1.0.jar" in site.gaps(lower)["unidentified_archives"]
    assert [bool(site.gaps(digest)) for digest in digests] == [row[0] for row in rows]


@pytest.mark.parametrize("site", REAL, indirect=True)
def test_a_database_must_know_the_languages_of_an_image(site):
    urls = [f"pkg:{one}@1.0.0" for one in ("maven/shop/cart", "pypi/cart", "npm/cart", "golang/shop.example/cart",
                                           "gem/cart", "cargo/cart", "nuget/cart", "composer/shop/cart")]
    listed = {"bomFormat": "CycloneDX", "specVersion": "1.6", "version": 1, "components": [
        {"bom-ref": url, "type": "library", "name": "cart", "version": "1.0.0", "purl": url} for url in urls]}
    files = {"app.cdx.json": json.dumps(listed).encode()}  # Trivy takes the packages from it, but Grype does not.
    names = list(scanning.OF_PROBES)
    if site.tool == "grype":
        files, names = {"cart-1.0.jar": jar()}, ["Java"]
    digest = site.push("1", scanning.image(scanning.GOOD, files=files))
    site.command("lease", "create", f"{site.repository}:1", "--holder", "tests")
    site.once()
    assert site.gaps(digest)["unsupported_language"].endswith("packages of " + ", ".join(names))
    site.push_database(*scanning.OF_PROBES.values())
    site.once()
    assert site.gaps(digest) == {}


@pytest.mark.parametrize("site", REAL[:1], indirect=True)
def test_versions_that_trivy_calls_malformed(site):
    debian = site.push("debian", scanning.image(scanning.GOOD, packages={"zlib1g": "latest"}))
    alpine = site.push("alpine", scanning.image(None, files={
        "etc/alpine-release": f"{scanning.ALPINE}.0\n".encode(),
        "lib/apk/db/installed": b"P:musl\nV:1.2-r0\n\nP:zlib\nV:?\n\n"}))
    npm = site.push("npm", scanning.image(scanning.GOOD, files={
        "node_modules/minimist/package.json": b'{"name": "minimist", "version": "1.x_y"}'}))
    site.push_database(scanning.OF_PROBES["JavaScript"])
    site.once()
    assert "malformed" in site.gaps(debian)["unread_system"] and "malformed" in site.gaps(alpine)["unread_system"]
    assert "cannot compare" in site.gaps(npm)["unsupported_language"]


@pytest.mark.parametrize("site", REAL, indirect=True)
def test_archives_and_systems_that_the_tool_drops_without_a_word(site):
    nameless = zip_of({"A.class": ""})
    odd = {"nameless": {"app/nameless.jar": nameless}, "broken": {"app/broken-1.0.jar": b"no archive"},
           "unversioned": {"app/unversioned.jar": zip_of({"META-INF/MANIFEST.MF": "Manifest-Version: 1.0\n"})},
           "inner": {"app/cart-1.0.jar": jar({"lib/inner.jar": nameless})}}
    digests = {name: site.push(name, scanning.image(scanning.GOOD, files=files)) for name, files in odd.items()}
    arch = site.push("arch", scanning.image(None, files={
        "etc/os-release": b"ID=arch\n", "var/lib/pacman/local/curl-7-1/desc": b"%NAME%\ncurl\n\n%VERSION%\n7-1\n\n",
        "cart-1.0.jar": jar(), "jre/lib/jrt-fs.jar": nameless}))
    site.push_database(OF_JAVA)
    site.once()
    for name, digest in digests.items():
        assert name in site.gaps(digest)["unidentified_archives"]
        site.command("lease", "create", f"{site.repository}:{name}", "--holder", "tests")
    assert set(site.gaps(arch)) == {"unread_system" if site.tool == "trivy" else "unsupported_system"}
    site.push_database(OF_JAVA)
    assert "4 images: the same findings" in site.once(), "the package lists keep the gaps"


@pytest.mark.parametrize("site", REAL[:1], indirect=True)
def test_the_java_index_names_what_trivy_would_drop(site):
    beans = zip_of({"META-INF/MANIFEST.MF": "Implementation-Title: spring-beans\nImplementation-Version: 5.3.17\n"})
    tomcat = zip_of({"META-INF/MANIFEST.MF": "Implementation-Title: Apache Tomcat\nImplementation-Version: 9.0.30\n"
                                             "Implementation-Vendor: Apache Software Foundation\n"})
    log4j = zip_of({"META-INF/maven/log4j/log4j/pom.properties": "groupId=log4j\nartifactId=log4j\nversion=1.2\n"})
    site.push_database(scanning.Advisory("CVE-2022-22965", "org.springframework:spring-beans", "5.3.18",
                                         source="maven"),
                       scanning.Advisory("CVE-2019-17571", "log4j:log4j", "2.0", source="maven"))
    digest = site.push("1", scanning.image(scanning.GOOD, files={"beans.jar": beans, "tomcat.jar": tomcat,
                                                                 "shop.jar": jar({"lib/log4j.jar": log4j})}))
    site.command("lease", "create", f"{site.repository}:1", "--holder", "tests")
    site.once()
    assert site.found(digest) == {"CVE-2019-17571"}, "a library that names itself needs no index"
    assert re.match("2 Java archives.*--java-database", site.gaps(digest)["unidentified_archives"])

    known = {"org.springframework:spring-beans:5.3.17": beans}
    site.push_java_index(known)
    site.once()
    assert site.found(digest) == {"CVE-2019-17571", "CVE-2022-22965"}
    assert site.gaps(digest)["unidentified_archives"].endswith(": tomcat.jar")
    site.push_java_index({**known, "org.apache.tomcat.embed:tomcat-embed-core:9.0.30": tomcat})
    site.once()
    assert site.gaps(digest) == {}

    damaged = {**scanning.java_index_files(known), "trivy-java.db": b""}
    scanning.push(site.cluster, f"db/{site.name}-java:1", scanning.database_of(damaged))
    assert "not an SQLite file" in site.once(1)


def test_each_database_is_audited_once_and_a_new_key_reads_the_layers(site):
    def audited():
        answer = site.cluster.call(1, f"/api/v1/audit/entries?object={site.name}")
        return [one["after"]["digest"] for one in answer.json()["entries"]
                if one["action"] == "scanner.database-loaded"]

    site.push("1", scanning.image(seed=site.name))
    site.command("lease", "create", f"{site.repository}:1", "--holder", "tests")
    first = site.push_database()
    assert "scanned" in site.once() and "scanned" not in site.once()
    second = site.push_database()
    assert "scanned" not in site.once()
    assert sorted(audited()) == sorted([first, second])

    site.file.unlink()
    site.command("scanner", "update", site.name, "--worker-file", site.file, "--yes")
    site.set(program=scanning.STAND_IN)
    assert "scanned" in site.once() and "scanned" not in site.once()


@pytest.mark.parametrize("site", REAL, indirect=True)
def test_jars_and_broken_layers(site):
    java = site.push("java", scanning.image(None, files={"cart-1.0.jar": jar()}))
    nameless = site.push("nameless", scanning.image(system="", files={"cart-1.0.jar": jar()}))
    config, layer = scanning.image(seed="cut").blobs
    cut = site.push("cut", scanning.artifact(config, [layer[:100]]))
    site.push_database(OF_JAVA)
    site.once(1)
    assert site.found(java) == set() and not nothing(site, java) and site.gaps(java) == {}
    assert "does not know" in site.gaps(nameless)["unsupported_system"], "the jar must not hide libssl3"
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
    put_database(site, scanning.database(site.tool, [OF_NEXT]))
    assert "finds no vulnerabilities in debian 12 packages" in site.once(1)


def test_only_a_sound_database_is_loaded(site):
    digest = site.push("1", scanning.image(seed="no sound database"))
    files = scanning.database_files("trivy")
    for artifact, words in [
            (scanning.index(scanning.image()), "not an artifact with one layer"),
            (scanning.artifact(b"{}", [b"no archive" * 100]), "not a tar"),
            (scanning.database("grype"), "it has no file trivy.db"),
            (scanning.database_of({**files, "../beside": b""}), "../beside"),
            (scanning.database_of({**files, "metadata.json": b"{}"}), "has no build time"),
            (scanning.database("trivy", age=-2 * 86400), "is in the future")]:
        put_database(site, artifact)
        assert words in site.once(1)
    assert site.found(digest) is None and not list(site.scratch.iterdir())


def test_a_worse_database_does_not_replace_the_loaded_one(site):
    def scans_next_debian(tag):
        digest = site.push(tag, scanning.image(system=f"debian {scanning.NEXT_DEBIAN}", seed=tag))
        caisson.wait_until(lambda: site.found(digest) == {OF_NEXT.id}, 60, "the result")

    def refuses(words):
        site.push("fails", scanning.image(misbehave="fail", seed=words))  # After a failure, workers look again.
        caisson.wait_until(lambda: words in site.log.read_text(), 60, words)

    site.push_database(OF_NEXT)
    with site.worker():
        scans_next_debian("1")
        site.push_database()
        refuses(f"finds no vulnerabilities in debian {scanning.NEXT_DEBIAN}")
        put_database(site, scanning.database("trivy", (*scanning.ADVISORIES, OF_NEXT), age=86400))
        refuses("before the loaded one")
        scans_next_debian("2")

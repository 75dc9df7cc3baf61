"""Commands stay quick from far away: they keep their connection, and send independent requests together."""
import re
import tarfile

import pytest

import caisson
from client_programs import Person
from distance import Distance
from pipelines import new_name, new_pipeline

IMAGES = 16


@pytest.fixture(name="far")
def _far(cluster, tmp_path):
    """Yields a function that runs a command after a login, and returns the proxy that counted its traffic."""
    person = Person(tmp_path, cluster.admin)
    with Distance(cluster.base_port + 1) as distance:
        person.log_in(f"http://127.0.0.1:{distance.port}")

        def far(*arguments, codes=(0,)):
            distance.reset()
            done = person.call(caisson.BINARY, *arguments)
            assert done.returncode in codes, done
            distance.output = done.stdout
            return distance

        yield far


def requests(distance):
    return re.findall(rb"([A-Z]+ /\S*) HTTP/1.1\r\n", distance.sent)


def test_daily_commands_use_one_connection(cluster, far):
    image = f"dev/{new_pipeline(cluster)}/web:1"
    cluster.push_image(1, *image.split(":"), image)
    for command in (("whoami",), ("image", "show", image), ("promote", image, "--wait", "30s"), ("why", image)):
        counted = far(*command)
        # TLS would take one more.
        assert counted.connections == 1 and counted.round_trips <= 7, (command, counted.round_trips, requests(counted))


def test_doctor_reads_in_parallel(far):
    counted = far("doctor", codes=(0, 1))
    # The number of requests depends on what other tests have left in the cluster.
    assert counted.round_trips <= len(requests(counted)) - 8, (counted.round_trips, requests(counted))


def test_images_are_read_in_parallel_and_exported_in_order(cluster, far, tmp_path):
    name, manifests = "far/" + new_name(), []
    for i in range(IMAGES):
        manifests.append("blobs/" + cluster.push_image(1, name, f"{i:02}", f"far {i}").replace(":", "/"))
    counted = far("tag", "list", name)
    assert counted.output.count("linux/amd64") == IMAGES and counted.round_trips <= 12, counted.round_trips
    counted = far("image", "export", name, "--to", tmp_path / "images.tar")
    assert len(requests(counted)) >= 5 * IMAGES and counted.round_trips <= 35, counted.round_trips
    with tarfile.open(tmp_path / "images.tar") as archive:
        assert archive.getnames()[:3 * IMAGES:3] == manifests, "each is followed by its config and layer"

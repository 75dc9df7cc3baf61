"""docs/reference/limits.md is true: each limit is accepted, and one more is refused with a message that
names the limit."""
import re

import pytest

import caisson
import limits


@pytest.fixture(scope="module")
def sender(binary):
    cluster = caisson.Cluster(nodes=1, is_open=True)
    yield limits.Sender(cluster)
    cluster.close()


def test_the_page_states_what_is_tried():
    assert limits.stated().keys() == limits.SENDERS.keys()


@pytest.mark.parametrize("what", limits.SENDERS)
def test_a_limit_is_reached_and_named(sender, what):
    limit, send = limits.stated()[what], limits.SENDERS[what]
    taken = send(sender, limit)
    assert taken.status < 300, taken
    refused = send(sender, limit + 1)
    assert 400 <= refused.status < 500, refused
    assert str(limit) in re.findall(r"\d+", refused.error()[1]), refused

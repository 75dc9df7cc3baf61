"""Tests under real faults. The helpers are those of the end-to-end tests, in tests/support;
harness.py starts nodes one by one, so that each can have an environment, a disk and a
network of its own."""
import pytest


@pytest.fixture
def nodes():
    """nodes(n=3, ...): harness.Nodes, stopped and removed after the test."""
    import harness  # pylint: disable=import-outside-toplevel
    made = []

    def make(*arguments, **named):
        made.append(harness.Nodes(*arguments, **named))
        return made[-1]

    yield make
    for one in made:
        one.close()


@pytest.fixture(name="made")
def make_machines():
    """made(n=3, ...): machines.Machines, stopped and removed after the test."""
    import machines  # pylint: disable=import-outside-toplevel
    made = []

    def make(*arguments, **named):
        made.append(machines.Machines(*arguments, **named))
        return made[-1]

    yield make
    for one in made:
        one.close()

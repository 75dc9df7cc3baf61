"""All features at once, under faults, against a model: see week/__init__.py. CAISSON_SEED and CAISSON_WEEK_SECONDS
choose another run; `scripts/soak --only week` draws seeds."""
import os

import pytest

import week

pytestmark = pytest.mark.long
SEED = int(os.environ.get("CAISSON_SEED", "1"))
SECONDS = int(os.environ.get("CAISSON_WEEK_SECONDS", "20"))


def test_week__the_promises_hold_whichever_features_meet():
    findings = week.run(SEED, SECONDS)
    assert not findings, f"CAISSON_SEED={SEED} CAISSON_WEEK_SECONDS={SECONDS}\n" + "\n".join(findings)

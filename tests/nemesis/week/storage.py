"""A bucket behind some repositories, and caches so small that most of its content is cold. Its outages overlap the
faults of nodes."""
import collections
import json

import buckets
import caisson

from .actor import Actor, operation

SMALL = 64 * 1024  # Content up to this size stays on the disks.
STORES = {"apps": "bucket", "dev": "bucket", "test": "bucket", "prod": "both", "team": "both"}


def start(stack):
    """Returns a buckets.Bucket, or None where there can be none."""
    try:
        server = buckets.Garage()
    except buckets.conda_tool.CannotRun as why:
        print(f"this week has no bucket: {why}")
        return None
    return stack.enter_context(buckets.Bucket(stack.enter_context(server)))


def node_keys(bucket):
    return f"{bucket.node_keys}bucket_cache: 300KiB\n" if bucket else ""


def store_of(week, repository, size):
    return STORES.get(repository.split("/")[0], "disk") if week.bucket and size > SMALL else "disk"


def keep_deleted(week, time):
    if week.bucket:
        week.cli("bucket", "update", "--keep-deleted", time, "--yes")


def objects(week):
    """Returns the keys in the bucket, by digest."""
    found = collections.defaultdict(list)
    for key in week.bucket.keys("blobs/") if week.bucket else ():
        found["sha256:" + key.rpartition("/")[2].partition(".")[0]].append(key)
    return found


def hang_up(_):
    raise ConnectionResetError


class Storage(Actor):
    pause = 3

    def __init__(self, week):
        super().__init__(week, "storage")
        week.bucket.give_to(week.cluster, "--keep-deleted", "0s")

    def settings(self, rng):
        return {"replication": [{"name": f"{top}/**", "copies": 3, "store": store} for top, store in STORES.items()]}

    @operation(2)
    def outage(self):
        """The last kind does what is asked, and loses the answer."""
        self.week.say("FAULT of the bucket")
        self.week.bucket.proxy.rule = self.rng.choice([
            lambda _: buckets.error(503, "SlowDown"), hang_up, lambda request: hang_up(request.forward())])
        caisson.let_pass(self.rng.uniform(0.5, 3))
        self.week.bucket.proxy.rule = None
        self.week.say("THE BUCKET IS BACK")

    @operation(1)
    def verify(self):
        """It may not finish, but the bucket loses nothing."""
        said = self.week.try_cli("bucket", "verify", "-o", "json").stdout
        found = json.loads(said or "{}")
        assert not any(found[kind]["objects"] for kind in ("missing", "damaged", "found") if kind in found), said

    def check(self, node):
        status = self.week.cluster.status(node)
        assert status["repair"]["lost_blobs"] == status["bucket"]["missing_objects"] == 0, status

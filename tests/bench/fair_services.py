"""Stories of `scripts/bench fair` for the operations that succeed only with a real service: Garage, slapd, or an
OpenID Connect issuer. A service starts when a story first needs it, and ends with the nodes."""
import base64
import functools
import hashlib
import urllib.parse
from typing import Any

import buckets
import caisson
import issuer
import slapd
from company_calls import Step, Story, Until
from company_fill import API
from company_site import Site

type Names = dict[str, Any]

LAYER = bytes(200_000)
VERIFIER = "v" * 43
CHALLENGE = base64.urlsafe_b64encode(hashlib.sha256(VERIFIER.encode()).digest()).decode().rstrip("=")


@functools.cache
def bucket_of(site: Site) -> Names:
    """Returns the settings of a bucket in which another registry has left a layer."""
    bucket, digits = site.enter(buckets.Bucket(site.enter(buckets.Garage()))), caisson.digest_of(LAYER)[7:]
    bucket.put(f"old/docker/registry/v2/blobs/sha256/{digits[:2]}/{digits}/data", LAYER)
    return {"url": bucket.url, "endpoint": bucket.proxy.url, "region": buckets.REGION,
            "adopt_prefix": f"{bucket.prefix}/old"}


def bucket_stories() -> list[Story]:
    put = Step("putBucket", lambda site, _: bucket_of(site))
    layer = {"repository": "adopted/app", "digest": caisson.digest_of(LAYER), "size": len(LAYER)}

    def store_in_bucket(site: Site, _: Names) -> None:
        caisson.expect(site.call(f"{API}/settings", "PUT", {"repositories": "adopted/**", "store": "bucket"}), 200)

    def has_ended(answer: caisson.Answer) -> bool:
        return answer.json()["step"] == "over"

    return [Story(put, Step("getBucket"), Step("testBucket", lambda site, _: bucket_of(site)),
                  store_in_bucket, Step("adoptLayer", layer), Step("verifyBucket", {}),
                  Until(has_ended, "getBucketRun"), Step("pruneBucket", {}),
                  Until(has_ended, "getBucketRun", note="of a prune"), Step("takeBucketOver")),
            Story(put, Step("deleteBucket", force="true"))]


@functools.cache
def add_directory(site: Site) -> None:
    server = site.enter(slapd.Slapd())
    caisson.expect(site.call(f"{API}/directories/corp", "PUT", {
        "url": server.url, "user": server.reader[0], "password": server.reader[1], "ca": server.ca.read_text()}), 200)


@functools.cache
def issuer_of(site: Site) -> issuer.Issuer:
    one = site.enter(issuer.Issuer([f"{site.cluster.url(site.node)}{API}/access/callback"]))
    with site.many() as admin:
        admin.one("PUT", f"{API}/issuers/sso", {"url": one.url, "client_id": one.client, "client_secret": one.secret})
        admin.one("PUT", f"{API}/groups/sso", {"outside": ["sso:backend"]})
    return one


def sign_on_stories() -> list[Story]:
    start = Step("startSignOn", who="visitor", source="sso", port=9, challenge="{challenge}", state="s")

    def add_issuer(site: Site, _: Names) -> None:
        issuer_of(site)

    def parameters(address: str) -> Names:
        return dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(address).query))

    def log_in(site: Site, names: Names) -> Names:
        """Returns what the browser then brings to the node."""
        one = issuer_of(site)
        one.people[f"person{names['n']}"] = {"preferred_username": f"person{names['n']}", "groups": ["backend"]}
        one.save()
        begun = start.prepare(site, names)()
        return {"cookie": begun.headers["Set-Cookie"].partition(";")[0],
                **parameters(one.login(begun.headers["Location"], f"person{names['n']}"))}

    return [
        Story(add_issuer, start, Step("signOnDevice", {"source": "sso"}, "visitor"), challenge=CHALLENGE),
        Story(log_in, Step("finishSignOn", who="visitor", keep=lambda answer: parameters(answer.headers["Location"]),
                           headers={"Cookie": "{cookie}"}, state="{state}", code="{code}", iss="{iss}"),
              Step("redeemSignOnCode", {"code": "{code}", "verifier": VERIFIER, "name": "laptop"}, "visitor"),
              challenge=CHALLENGE)]


def stories() -> list[Story]:
    return [*bucket_stories(), *sign_on_stories(),
            Story(lambda site, _: add_directory(site), Step("testDirectory", {"user": "alice"}), directory="corp")]

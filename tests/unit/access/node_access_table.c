/* Who may use which route, written down once more: a route that is added, or whose access changes,
 * is red here until somebody has thought about it. */

#include "node/core/route.h"
#include "node/serve/routes.h"
#include "tests/lib/test.h"

#include <string.h>

constexpr int GET = HTTP_GET_ | HTTP_HEAD_;
constexpr int PUT = HTTP_PUT_;
constexpr int POST = HTTP_POST_;
constexpr int PATCH = HTTP_PATCH_;
constexpr int DELETE = HTTP_DELETE_;

static const struct expected {
    unsigned methods;
    const char *pattern;
    enum access access;
} expected[] = {
    /* Anybody: is it alive, where is everybody. */
    {GET, "/", ACCESS_PUBLIC},
    {GET, "/healthz", ACCESS_PUBLIC},
    {GET, "/readyz", ACCESS_PUBLIC},
    {GET, "/ca.crt", ACCESS_PUBLIC},
    {GET, "/cli/{file}", ACCESS_PUBLIC},
    {GET, "/manual/", ACCESS_PUBLIC},
    {GET, "/manual/{path}", ACCESS_PUBLIC},
    {GET, "/metrics", ACCESS_STATUS},
    {GET, "/api/v1/cluster", ACCESS_STATUS},
    {GET, "/api/v1/openapi.json", ACCESS_PUBLIC},
    {GET, "/.well-known/acme-challenge/{token}", ACCESS_PUBLIC},
    {PUT, "/api/v1/users/{user}/password-hash", ACCESS_ADMIN},
    /* Keys that are logins. */
    {GET, "/api/v1/robots", ACCESS_REVIEW},
    {GET, "/api/v1/robots/{robot}", ACCESS_LOGIN}, /* Itself, or as a reviewer. */
    {PUT | PATCH | DELETE, "/api/v1/robots/{robot}", ACCESS_OWNER},
    {POST, "/api/v1/robots/{robot}/keys", ACCESS_OWNER},
    {DELETE, "/api/v1/robots/{robot}/keys/{key}", ACCESS_OWNER},
    /* Keys of people, and sessions of pages: everybody's own. */
    {GET | POST, "/api/v1/access/keys", ACCESS_LOGIN},
    {DELETE, "/api/v1/access/keys/{key}", ACCESS_LOGIN},
    {GET, "/api/v1/session", ACCESS_LOGIN},
    {POST | DELETE, "/api/v1/session", ACCESS_PUBLIC},
    /* Issuers and rules for jobs; a job's token is its login. */
    {GET, "/api/v1/access/failures", ACCESS_ADMIN},
    {GET, "/api/v1/cluster/services", ACCESS_ADMIN},
    {GET, "/api/v1/issuers", ACCESS_AUDIT},
    {PUT | DELETE, "/api/v1/issuers/{issuer}", ACCESS_ADMIN},
    {POST, "/api/v1/issuers/{issuer}/test", ACCESS_ADMIN},
    {GET, "/api/v1/directories", ACCESS_AUDIT},
    {GET, "/api/v1/directories/{directory}", ACCESS_AUDIT},
    {PUT | DELETE, "/api/v1/directories/{directory}", ACCESS_ADMIN},
    {POST, "/api/v1/directories/{directory}/test", ACCESS_ADMIN},
    {POST, "/api/v1/users/{user}/reinstate", ACCESS_ADMIN},
    {PUT | DELETE, "/api/v1/users/{user}/sources/{source}", ACCESS_ADMIN},
    {GET, "/api/v1/trust", ACCESS_AUDIT},
    {POST, "/api/v1/trust", ACCESS_ADMIN},
    {PUT | DELETE, "/api/v1/trust/{rule}", ACCESS_ADMIN},
    {POST, "/api/v1/access/exchange", ACCESS_PUBLIC},
    /* Single sign-on: who comes here has no login yet. */
    {GET, "/api/v1/access/sources", ACCESS_PUBLIC},
    {GET, "/api/v1/access/start", ACCESS_PUBLIC},
    {GET, "/api/v1/access/callback", ACCESS_PUBLIC},
    {POST, "/api/v1/access/code", ACCESS_PUBLIC},
    {POST, "/api/v1/access/device", ACCESS_PUBLIC},
    /* A login for a token; without one, it is for what is public. */
    {GET, "/token", ACCESS_PUBLIC},
    {POST, "/token", ACCESS_PUBLIC},
    /* The distribution specification; lists are filtered by the right to pull. */
    {GET, "/v2/", ACCESS_LOGIN},
    {GET, "/v2/_catalog", ACCESS_LOGIN},
    {GET, "/v2/{name}/manifests/{reference}", ACCESS_PULL},
    {PUT, "/v2/{name}/manifests/{reference}", ACCESS_PUSH},
    {DELETE, "/v2/{name}/manifests/{reference}", ACCESS_DELETE},
    {GET, "/v2/{name}/tags/list", ACCESS_PULL},
    {GET, "/v2/{name}/_oci/tag-history/{tag}", ACCESS_PULL},
    {GET, "/v2/{name}/referrers/{digest}", ACCESS_PULL},
    {GET, "/v2/{name}/blobs/{digest}", ACCESS_PULL},
    {DELETE, "/v2/{name}/blobs/{digest}", ACCESS_DELETE},
    {POST, "/v2/{name}/blobs/uploads/", ACCESS_PUSH},
    {GET | PUT | PATCH | DELETE, "/v2/{name}/blobs/uploads/{uuid}", ACCESS_PUSH},
    /* The same as the mirror of another registry: clients ask without a login. */
    {GET, "/mirror/v2/", ACCESS_PUBLIC},
    {GET, "/mirror/{remote}/v2/", ACCESS_PUBLIC},
    {GET, "/mirror/v2/{name}/manifests/{reference}", ACCESS_PULL},
    {GET, "/mirror/{remote}/v2/{name}/manifests/{reference}", ACCESS_PULL},
    {GET, "/mirror/v2/{name}/tags/list", ACCESS_PULL},
    {GET, "/mirror/{remote}/v2/{name}/tags/list", ACCESS_PULL},
    {GET, "/mirror/v2/{name}/referrers/{digest}", ACCESS_PULL},
    {GET, "/mirror/{remote}/v2/{name}/referrers/{digest}", ACCESS_PULL},
    {GET, "/mirror/v2/{name}/blobs/{digest}", ACCESS_PULL},
    {GET, "/mirror/{remote}/v2/{name}/blobs/{digest}", ACCESS_PULL},
    /* Promotions: the handlers ask for rights on the repositories that are meant. */
    {GET, "/api/v1/pipelines", ACCESS_LOGIN},
    {POST, "/api/v1/pipelines", ACCESS_OWNER},
    {GET, "/api/v1/pipelines/{pipeline}", ACCESS_LOGIN},
    {PUT | DELETE, "/api/v1/pipelines/{pipeline}", ACCESS_OWNER},
    {GET, "/api/v1/pipelines/{pipeline}/revisions", ACCESS_LOGIN},
    {GET | POST, "/api/v1/pipelines/{pipeline}/change", ACCESS_LOGIN},
    {GET | POST, "/api/v1/promotions", ACCESS_LOGIN},
    {GET, "/api/v1/promotions/{id}", ACCESS_LOGIN},
    {GET, "/api/v1/promotions/{id}/explain", ACCESS_LOGIN},
    {POST, "/api/v1/promotions/{id}/approvals", ACCESS_APPROVE},
    {POST, "/api/v1/promotions/{id}/overrides", ACCESS_APPROVE},
    {POST, "/api/v1/promotions/{id}/cancel", ACCESS_LOGIN},
    {POST, "/api/v1/promotions/{id}/gates/{gate}", ACCESS_PUBLIC}, /* Has a token of its own. */
    {GET | POST, "/api/v1/candidates", ACCESS_LOGIN},
    {GET, "/api/v1/candidates/{candidate}", ACCESS_LOGIN},
    {GET, "/api/v1/environments/{stage}", ACCESS_LOGIN},
    {GET, "/api/v1/diff", ACCESS_LOGIN},
    {GET, "/api/v1/environments/{stage}/history", ACCESS_LOGIN},
    {GET, "/api/v1/environments/{stage}/lock", ACCESS_LOGIN},
    {GET, "/api/v1/environments/{stage}/changes", ACCESS_LOGIN},
    {GET, "/api/v1/environments/{stage}/images", ACCESS_LOGIN},
    {GET, "/api/v1/environments/{stage}/report", ACCESS_LOGIN},
    {GET, "/api/v1/digests/{digest}", ACCESS_LOGIN},
    {GET, "/api/v1/promotions/{id}/receipt", ACCESS_LOGIN},
    {GET, "/api/v1/promotions/{id}/scans", ACCESS_LOGIN},
    {GET, "/api/v1/promotions/{id}/changes", ACCESS_LOGIN},
    {GET, "/api/v1/promotions/{id}/findings", ACCESS_LOGIN},
    {GET, "/api/v1/audit/entries", ACCESS_AUDIT},
    {GET, "/api/v1/activity", ACCESS_LOGIN}, /* What the caller may see of it. */
    /* Lists for people: each entry is one that the caller may see. */
    {GET, "/api/v1/board", ACCESS_LOGIN},
    {GET, "/api/v1/events", ACCESS_LOGIN},
    {GET, "/api/v1/event-log", ACCESS_LOGIN},
    {GET, "/api/v1/webhooks", ACCESS_REVIEW},
    {GET, "/api/v1/webhooks/{webhook}", ACCESS_REVIEW},
    {PUT | DELETE, "/api/v1/webhooks/{webhook}", ACCESS_OWNER},
    {POST, "/api/v1/webhooks/{webhook}/resend", ACCESS_OWNER},
    {POST, "/api/v1/webhooks/{webhook}/test", ACCESS_OWNER},
    {GET, "/api/v1/channels", ACCESS_LOGIN},
    {GET, "/api/v1/withdrawals", ACCESS_LOGIN},
    {GET, "/api/v1/deleted-repositories", ACCESS_LOGIN},
    {GET, "/api/v1/findings", ACCESS_LOGIN},
    {GET, "/api/v1/repositories", ACCESS_LOGIN}, /* Or none, for what is public. */
    {GET, "/api/v1/repositories/{name}/readme", ACCESS_PULL},
    {GET, "/api/v1/repositories/{name}/tags", ACCESS_PULL},
    {PUT, "/api/v1/repositories/{name}/tags", ACCESS_PUSH},
    {DELETE, "/api/v1/repositories/{name}/tags", ACCESS_DELETE},
    {DELETE, "/api/v1/repositories/{name}/images", ACCESS_DELETE},
    {DELETE, "/api/v1/repositories/{name}/content", ACCESS_DELETE},
    {GET, "/api/v1/images", ACCESS_LOGIN},
    {GET, "/api/v1/digests", ACCESS_LOGIN},
    {GET, "/api/v1/repositories/{name}/images/{digest}", ACCESS_PULL},
    {GET, "/api/v1/repositories/{name}/images/{digest}/sbom", ACCESS_PULL},
    {GET, "/api/v1/repositories/{name}/images/{digest}/attachments", ACCESS_PULL},
    {GET, "/api/v1/repositories/{name}/images/{digest}/attachments/{attachment}", ACCESS_PULL},
    {GET, "/api/v1/repositories/{name}/images/{digest}/attachments/{attachment}/document",
     ACCESS_PULL},
    {GET, "/api/v1/repositories/{name}/images/{digest}/values", ACCESS_PULL},
    {GET, "/api/v1/search", ACCESS_LOGIN},
    {GET, "/helm/index.yaml", ACCESS_LOGIN},
    {GET, "/helm/{name}/index.yaml", ACCESS_LOGIN},
    /* It tells which content others have, too. */
    {GET, "/api/v1/usage", ACCESS_AUDIT},
    {GET, "/api/v1/caches", ACCESS_AUDIT},
    {PUT | DELETE, "/api/v1/caches", ACCESS_ADMIN},
    {POST, "/api/v1/renames", ACCESS_ADMIN},
    {GET, "/api/v1/aliases", ACCESS_AUDIT},
    {DELETE, "/api/v1/aliases", ACCESS_ADMIN},
    {GET, "/api/v1/overlaps", ACCESS_AUDIT},
    {GET, "/api/v1/withdrawn-tags", ACCESS_ADMIN},
    {GET, "/api/v1/unmatched-patterns", ACCESS_ADMIN},
    {GET | POST, "/api/v1/statuses", ACCESS_LOGIN},
    {GET, "/api/v1/holds", ACCESS_LOGIN},
    {POST, "/api/v1/holds", ACCESS_LOGIN},
    {DELETE, "/api/v1/holds/{id}", ACCESS_LOGIN},
    {GET, "/api/v1/holds/{id}/promotions", ACCESS_LOGIN},
    {POST, "/api/v1/quarantines", ACCESS_LOGIN},
    {POST, "/api/v1/imports/check", ACCESS_LOGIN},
    {POST, "/api/v1/imports", ACCESS_ADMIN},   /* Fills a stage past its gates. */
    {POST, "/api/v1/exports", ACCESS_LOGIN},   /* The handler checks `pull` for each image. */
    {POST, "/api/v1/transfers", ACCESS_LOGIN}, /* The handler checks `push` for each name. */
    {GET, "/api/v1/signing-key", ACCESS_LOGIN},
    {GET, "/api/v1/signing-keys", ACCESS_LOGIN},
    /* Administration. */
    {POST, "/api/v1/signing-key", ACCESS_ADMIN},
    {POST, "/api/v1/signing-key/next", ACCESS_ADMIN},
    {DELETE, "/api/v1/signing-key/former", ACCESS_ADMIN},
    {GET, "/api/v1/signing-key/receipts", ACCESS_ADMIN},
    {PUT | DELETE, "/api/v1/signing-keys/{cluster}", ACCESS_ADMIN},
    {GET, "/api/v1/users", ACCESS_AUDIT},
    {GET, "/api/v1/users/{user}", ACCESS_LOGIN}, /* Itself, or as an auditor. */
    {PUT | DELETE, "/api/v1/users/{user}", ACCESS_ADMIN},
    {PUT, "/api/v1/users/{user}/password", ACCESS_LOGIN},
    {GET, "/api/v1/groups", ACCESS_LOGIN}, /* Members see their own. */
    {GET, "/api/v1/groups/{group}", ACCESS_LOGIN},
    {PUT | DELETE, "/api/v1/groups/{group}", ACCESS_OWNER},
    {GET, "/api/v1/access/subjects/{subject}", ACCESS_LOGIN},
    {POST, "/api/v1/access/subjects/{subject}", ACCESS_OWNER},
    /* On the next route, only administrators may ask about other users. */
    {GET, "/api/v1/access/explain", ACCESS_LOGIN},
    {GET, "/api/v1/access/repository", ACCESS_LOGIN},
    {GET, "/api/v1/access/own", ACCESS_LOGIN},
    {GET, "/api/v1/access/shortfalls", ACCESS_AUDIT},
    {GET, "/api/v1/join-tokens", ACCESS_AUDIT},
    {POST, "/api/v1/join-tokens", ACCESS_ADMIN},
    {DELETE, "/api/v1/join-tokens/{token}", ACCESS_ADMIN},
    {GET, "/api/v1/cluster/proof", ACCESS_PUBLIC},
    {GET, "/api/v1/cluster/jobs", ACCESS_ADMIN},
    {POST, "/api/v1/cluster/leader", ACCESS_ADMIN},
    {GET, "/api/v1/cluster/ca", ACCESS_AUDIT},
    {POST, "/api/v1/cluster/ca", ACCESS_ADMIN},
    {DELETE, "/api/v1/cluster/ca/former", ACCESS_ADMIN},
    {GET, "/api/v1/bucket", ACCESS_AUDIT},
    {PUT | DELETE, "/api/v1/bucket", ACCESS_ADMIN},
    {POST, "/api/v1/bucket/test", ACCESS_ADMIN},
    {GET | POST, "/api/v1/bucket/verify", ACCESS_ADMIN},
    {POST, "/api/v1/bucket/prune", ACCESS_ADMIN},
    {POST, "/api/v1/bucket/take-over", ACCESS_ADMIN},
    {POST, "/api/v1/bucket/adopt", ACCESS_ADMIN},
    {GET | POST, "/api/v1/scrub", ACCESS_ADMIN},
    {GET | POST, "/api/v1/scrub/{node}", ACCESS_ADMIN},
    {GET, "/api/v1/blobs/{digest}", ACCESS_ADMIN},
    {GET, "/api/v1/lost", ACCESS_ADMIN},
    {GET, "/api/v1/drills", ACCESS_LOGIN},
    {GET, "/api/v1/drills/{id}", ACCESS_LOGIN},
    {POST, "/api/v1/drills", ACCESS_ADMIN},
    {GET, "/api/v1/proofs", ACCESS_LOGIN},
    {GET, "/api/v1/proofs/{id}", ACCESS_LOGIN},
    {POST, "/api/v1/proofs", ACCESS_LOGIN},
    {DELETE, "/api/v1/cluster/members/{member}", ACCESS_ADMIN},
    {PATCH, "/api/v1/cluster/members/{member}", ACCESS_ADMIN},
    {GET, "/api/v1/settings", ACCESS_LOGIN},
    {PUT | DELETE, "/api/v1/settings", ACCESS_ADMIN},
    {GET, "/api/v1/quotas", ACCESS_LOGIN}, /* Those that count where the caller may push. */
    {PUT | DELETE, "/api/v1/quotas", ACCESS_ADMIN},
    {GET | POST, "/api/v1/config", ACCESS_REVIEW},
    {GET, "/api/v1/config/abilities", ACCESS_LOGIN}, /* The caller's own. */
    {GET, "/api/v1/sites", ACCESS_STATUS},
    {GET, "/api/v1/sites/{site}", ACCESS_STATUS},
    {PUT | DELETE, "/api/v1/sites/{site}", ACCESS_ADMIN},
    {POST, "/api/v1/sites/{site}/switch-over", ACCESS_ADMIN},
    {POST, "/api/v1/sites/{site}/take-over", ACCESS_ADMIN},
    {GET, "/api/v1/lost-changes", ACCESS_ADMIN},
    {DELETE, "/api/v1/unfenced/{node}", ACCESS_ADMIN},
    {GET, "/api/v1/read-only", ACCESS_LOGIN},
    {PUT | DELETE, "/api/v1/read-only", ACCESS_ADMIN},
    {GET, "/api/v1/gc", ACCESS_AUDIT},
    {POST, "/api/v1/gc", ACCESS_ADMIN},
    {POST, "/api/v1/gc/release", ACCESS_ADMIN},
    {GET, "/api/v1/gc/preview", ACCESS_ADMIN},
    {GET, "/api/v1/gc/why/{digest}", ACCESS_ADMIN},
    {PUT | DELETE, "/api/v1/gc/settings", ACCESS_ADMIN},
    /* Everything is in them, hashes of passwords and keys too. */
    {PUT | DELETE, "/api/v1/backups/{backup}", ACCESS_ADMIN},
    {GET, "/api/v1/backups/{backup}/state", ACCESS_ADMIN},
    {GET, "/api/v1/backups/{backup}/blobs/{digest}", ACCESS_ADMIN},
    {GET, "/api/v1/lost/blobs", ACCESS_ADMIN},
    {DELETE, "/api/v1/lost/blobs/{digest}", ACCESS_ADMIN},
    {GET, "/api/v1/lost/tags", ACCESS_ADMIN},
    {POST, "/api/v1/lost/claim/{node}", ACCESS_ADMIN},
    {POST, "/api/v1/lost/search/{node}", ACCESS_ADMIN},
    {POST, "/api/v1/blobs/{digest}/repair", ACCESS_ADMIN},
    {GET | PUT | DELETE, "/api/v1/leases", ACCESS_LOGIN},
    {POST, "/api/v1/lease-syncs", ACCESS_LOGIN},
    {GET | DELETE, "/api/v1/lease-holders", ACCESS_ADMIN},
    {GET, "/api/v1/retention", ACCESS_REVIEW},
    {GET, "/api/v1/retention/{retention}", ACCESS_REVIEW},
    {PUT | DELETE, "/api/v1/retention/{retention}", ACCESS_OWNER},
    {GET | POST, "/api/v1/retention-preview", ACCESS_REVIEW},
    {POST, "/api/v1/retention-preview/batch", ACCESS_REVIEW},
    /* On the next route, the statistics of remotes need audit on the cluster. */
    {GET, "/api/v1/statistics", ACCESS_LOGIN},
    {GET, "/api/v1/scans", ACCESS_LOGIN},
    {POST, "/api/v1/scans/next", ACCESS_LOGIN},
    {POST, "/api/v1/scans/request", ACCESS_LOGIN},
    {GET, "/api/v1/exceptions", ACCESS_LOGIN},
    {GET, "/api/v1/exceptions/{exception}", ACCESS_LOGIN},
    {PUT | DELETE, "/api/v1/exceptions/{exception}", ACCESS_OWNER},
    {GET, "/api/v1/scanners", ACCESS_AUDIT},
    {GET, "/api/v1/scanners/{account}", ACCESS_LOGIN},
    {PUT | DELETE, "/api/v1/scanners/{account}", ACCESS_ADMIN},
    /* These check that the caller is the scanner. */
    {POST, "/api/v1/scans/same", ACCESS_LOGIN},
    {PUT, "/api/v1/scans/{digest}/{scanner}", ACCESS_LOGIN},
    {GET | PUT, "/api/v1/scans/{digest}/{scanner}/packages", ACCESS_LOGIN},
    {POST, "/api/v1/scans/{digest}/{scanner}/failure", ACCESS_LOGIN},
    {GET | POST, "/api/v1/retention-runs", ACCESS_ADMIN},
    {GET, "/api/v1/retention-why", ACCESS_LOGIN}, /* These check rights on the repository. */
    {GET | PUT | DELETE, "/api/v1/tag-ends", ACCESS_LOGIN},
    {GET, "/api/v1/deleted", ACCESS_LOGIN},
    {POST, "/api/v1/undelete", ACCESS_LOGIN},
    {POST, "/api/v1/undelete/batch", ACCESS_LOGIN},
    {GET, "/api/v1/untagged", ACCESS_LOGIN},
    {GET, "/api/v1/uploads", ACCESS_LOGIN}, /* Their own; administrators all. */
    {DELETE, "/api/v1/uploads/{id}", ACCESS_LOGIN},
    /* Remotes. */
    {GET, "/api/v1/remotes", ACCESS_AUDIT},
    {GET, "/api/v1/remotes/{remote}", ACCESS_AUDIT},
    {PUT | DELETE, "/api/v1/remotes/{remote}", ACCESS_ADMIN},
    {PUT | DELETE, "/api/v1/remotes/{remote}/freeze", ACCESS_ADMIN},
    {GET, "/api/v1/remotes/{remote}/gone", ACCESS_ADMIN},
    {GET, "/api/v1/remotes/{remote}/drops", ACCESS_AUDIT},
    {POST, "/api/v1/remotes/{remote}/drops", ACCESS_ADMIN},
    {DELETE, "/api/v1/remotes/{remote}/drops/{digest}", ACCESS_ADMIN},
    {GET, "/api/v1/remotes/{remote}/wanted", ACCESS_ADMIN},
    {POST, "/api/v1/remotes/{remote}/refresh", ACCESS_ADMIN},
    {POST, "/api/v1/remotes/{remote}/check", ACCESS_ADMIN},
    {GET, "/v2/{virtual}/_catalog", ACCESS_LOGIN},
    {GET, "/api/v1/virtuals", ACCESS_AUDIT},
    {GET, "/api/v1/virtuals/{virtual}", ACCESS_AUDIT},
    {PUT | DELETE, "/api/v1/virtuals/{virtual}", ACCESS_ADMIN},
    {GET, "/api/v1/virtuals/{virtual}/explain", ACCESS_LOGIN},
    {GET, "/api/v1/mirrors", ACCESS_AUDIT},
    {GET, "/api/v1/mirrors/{mirror}", ACCESS_AUDIT},
    {PUT | DELETE, "/api/v1/mirrors/{mirror}", ACCESS_ADMIN},
    {POST, "/api/v1/mirrors/{mirror}/run", ACCESS_ADMIN},
    {GET, "/api/v1/mirrors/{mirror}/status", ACCESS_AUDIT},
    /* Nodes. */
    {GET, "/internal/v1/ping", ACCESS_PEER},
    {GET, "/internal/v1/reach/{member}", ACCESS_PEER},
    {GET, "/internal/v1/applied/{index}", ACCESS_PEER},
    {POST, "/internal/v1/logins/{news}", ACCESS_PEER},
    {POST, "/internal/v1/guesses/{guess}", ACCESS_PEER},
    {GET, "/internal/v1/failures", ACCESS_PEER},
    {GET, "/internal/v1/services", ACCESS_PEER},
    {POST, "/internal/v1/errands/webhook", ACCESS_PEER},
    {POST, "/internal/v1/errands/issuer", ACCESS_PEER},
    {POST, "/internal/v1/errands/directory", ACCESS_PEER},
    {GET, "/internal/v1/awaited", ACCESS_PEER},
    {GET, "/internal/v1/jobs", ACCESS_PEER},
    {GET, "/internal/v1/remotes", ACCESS_PEER},
    {GET, "/internal/v1/remotes/{remote}/wanted", ACCESS_PEER},
    {GET | PUT, "/internal/v1/blobs/{digest}", ACCESS_PEER},
    {GET, "/internal/v1/blobs/{digest}/check", ACCESS_PEER},
    {POST, "/internal/v1/blobs/{digest}/fetch", ACCESS_PEER},
    {PUT | DELETE, "/internal/v1/uploads/{id}", ACCESS_PEER},
    {POST, "/internal/v1/uploads/{id}/commit", ACCESS_PEER},
    {GET, "/internal/v1/open-uploads", ACCESS_PEER},
    {GET | POST | PUT | DELETE, "/internal/v1/open-uploads/{id}", ACCESS_PEER},
    {GET, "/internal/v1/refusals/{request}", ACCESS_PEER},
    {GET, "/internal/v1/remote/answers/{question}", ACCESS_PEER},
    {GET, "/internal/v1/remote/blobs/{digest}", ACCESS_PEER},
    {GET, "/internal/v1/remote/probes", ACCESS_PEER},
    {GET, "/internal/v1/remote/check", ACCESS_PEER},
    {GET, "/internal/v1/bucket/blobs/{digest}", ACCESS_PEER},
    {GET, "/internal/v1/bucket/samples/{digest}", ACCESS_PEER},
    {GET, "/internal/v1/discovery", ACCESS_JOIN},
    {GET, "/internal/v1/discovery/successor", ACCESS_JOIN},
    {POST, "/internal/v1/join", ACCESS_JOIN},
    {POST, "/internal/v1/join/witness", ACCESS_JOIN},
    {POST, "/internal/v1/join/labels", ACCESS_JOIN},
    {GET, "/internal/v1/take-over", ACCESS_PEER},
    {POST, "/internal/v1/take-over/pledge", ACCESS_PEER},
    {POST, "/internal/v1/take-over/decide", ACCESS_PEER},
    /* The notice is signed, and holds no secret. */
    {GET | POST, "/internal/v1/fence/{from}", ACCESS_JOIN},
};

/* With HEAD where there is GET, as the router does it. */
static unsigned methods_of(const struct route *route)
{
    return route->methods | ((route->methods & HTTP_GET_) ? HTTP_HEAD_ : 0u);
}

static void test_access_table__each_route_has_the_access_that_is_written_here(void **)
{
    size_t i, k;

    for (i = 0; routes_of_peers[i] != NULL; i++) {
        const struct route *route;

        for (route = routes_of_peers[i]; route->pattern != NULL; route++) {
            unsigned left = methods_of(route);

            for (k = 0; k < sizeof expected / sizeof expected[0]; k++) {
                if (strcmp(expected[k].pattern, route->pattern) == 0 &&
                    expected[k].access == route->access) {
                    left &= ~expected[k].methods;
                }
            }
            if (left != 0) {
                fail_msg("%s: methods %x have access %d, which is not written here", route->pattern,
                         left, (int)route->access);
            }
        }
    }
}

static void test_access_table__nothing_is_written_that_is_not_there(void **)
{
    size_t i, k;

    for (k = 0; k < sizeof expected / sizeof expected[0]; k++) {
        unsigned left = expected[k].methods;

        for (i = 0; routes_of_peers[i] != NULL; i++) {
            const struct route *route;

            for (route = routes_of_peers[i]; route->pattern != NULL; route++) {
                if (strcmp(expected[k].pattern, route->pattern) == 0) {
                    left &= ~methods_of(route);
                }
            }
        }
        if (left != 0) {
            fail_msg("%s: methods %x are not served", expected[k].pattern, left);
        }
    }
}

static void test_access_table__names_of_peers_start_with_internal(void **)
{
    const char prefix[] = "/internal/";
    size_t k;

    for (k = 0; k < sizeof expected / sizeof expected[0]; k++) {
        bool is_of_peers = expected[k].access == ACCESS_PEER || expected[k].access == ACCESS_JOIN;

        assert_int_equal(is_of_peers, strncmp(expected[k].pattern, prefix, sizeof prefix - 1) == 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_access_table__each_route_has_the_access_that_is_written_here),
        cmocka_unit_test(test_access_table__nothing_is_written_that_is_not_there),
        cmocka_unit_test(test_access_table__names_of_peers_start_with_internal),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

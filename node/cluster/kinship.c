#include "node/cluster/kinship.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/tls/tls_names.h"
#include "node/cluster/fence_notice.h"
#include "node/core/peers/blocking.h"

#include <stdio.h>
#include <string.h>

constexpr int REQUEST_MS = 3000;
constexpr int ANSWER_MAX = 1024;

/* The member cannot verify the certificate. But a random id is never repeated by accident, and the
 * join that the advice leads to does verify the cluster, by its token. */
static enum kinship compare_certificate(const char *cluster, const char *peer)
{
    struct blocking *http = blocking_new();
    enum kinship kinship = KINSHIP_UNKNOWN;
    char url[128], named[33];
    struct buffer answer;
    uint64_t member;

    snprintf(url, sizeof url, "https://%s/", peer);
    buffer_init(&answer, ANSWER_MAX);
    blocking_begin(http, &(struct blocking_request){.url = url,
                                                    .trusts_anybody = true,
                                                    .wants_certificate = true,
                                                    .is_direct = true,
                                                    .is_http_1 = true,
                                                    .connect_ms = REQUEST_MS,
                                                    .timeout_ms = REQUEST_MS});
    (void)blocking_run(http, &answer); /* Only the handshake matters. */
    if (blocking_certificate(http).size > 0) {
        bool is_same = tls_certificate_node(blocking_certificate(http), named, &member, NULL) ==
                           OK &&
                       strcmp(named, cluster) == 0;

        kinship = is_same ? KINSHIP_SAME : KINSHIP_UNRELATED;
    }
    buffer_release(&answer);
    blocking_free(http);
    return kinship;
}

enum kinship kinship_ask(const char *directory, const char *cluster, const char (*peers)[80],
                         size_t n_peers, json_t **notice)
{
    enum kinship closest = KINSHIP_UNKNOWN;
    struct reason why;
    json_t *facts;

    if (fence_notice_find(directory, cluster, peers, n_peers, &facts, &why) == OK) {
        closest = KINSHIP_SUCCESSOR;
    }
    for (size_t i = 0; i < n_peers && closest < KINSHIP_SAME; i++) {
        enum kinship kinship = compare_certificate(cluster, peers[i]);

        closest = kinship > closest ? kinship : closest;
    }
    if (notice != NULL) {
        *notice = facts;
    } else {
        json_decref(facts);
    }
    return closest;
}

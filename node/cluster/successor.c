#include "node/cluster/successor.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/tls/tls.h"
#include "base/tls/tls_names.h"
#include "node/cluster/files.h"
#include "node/cluster/join.h"
#include "node/core/peers/blocking.h"

#include <inttypes.h>
#include <stdio.h>

constexpr int ANSWER_MAX = 1024;
/* Short, because a peer that is off delays every start. Without an answer, a replaced member stops
 * as soon as it reaches another, and its next start asks again. */
constexpr int REQUEST_MS = 1000;

/* False: the peer gave no answer. */
static bool ask(const char *peer, const struct node_identity *own, struct tls_expected *expected,
                bool *is_absent)
{
    char url[512], *address = curl_easy_escape(NULL, own->raft_address, 0);
    const struct blocking_request request = {.url = url,
                                             .is_direct = true,
                                             .is_http_1 = true,
                                             .connect_ms = REQUEST_MS,
                                             .timeout_ms = REQUEST_MS};
    struct blocking *http = blocking_new();
    json_t *answer = NULL;
    struct buffer text;
    bool is_answered;

    CHECK(address != NULL);
    snprintf(url, sizeof url,
             "https://%s" SUCCESSOR_PATH "?member=%016" PRIx64 "&name=%s&raft_address=%s", peer,
             own->member, own->name, address);
    curl_free(address);
    buffer_init(&text, ANSWER_MAX);
    blocking_begin(http, &request);
    join_trust_only_members(http, expected);
    is_answered = blocking_run(http, &text) && http->status == 200 &&
                  json_parse(buffer_view(&text), ANSWER_MAX, &answer, NULL) == OK;
    *is_absent = is_answered && json_is_true(json_object_get(answer, "is_absent"));
    json_decref(answer);
    buffer_release(&text);
    blocking_free(http);
    return is_answered;
}

bool successor_is_absent(const struct cluster_files *files, const char (*peers)[80], size_t n_peers)
{
    struct tls_expected expected = {.is_pinned = true};
    bool is_absent = false;
    struct reason why;

    memcpy(expected.cluster, files->identity.cluster, sizeof files->identity.cluster);
    if (tls_certificate_sha256(buffer_view(&files->ca), expected.ca_sha256, &why) != OK) {
        return false;
    }
    for (size_t i = 0; i < n_peers; i++) {
        if (strcmp(peers[i], files->identity.data_address) != 0 &&
            ask(peers[i], &files->identity, &expected, &is_absent)) {
            break;
        }
    }
    return is_absent;
}

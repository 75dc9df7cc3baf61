#include "node/cluster/discovery.h"

#include "base/bytes.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/password.h"
#include "base/random.h"
#include "node/core/config.h"
#include "node/core/peers/blocking.h"

#include <stdio.h>
#include <string.h>

/* Anybody may have written an answer: no text of it is kept, or reaches a message, unless it has
 * the form of a name or an id. */

constexpr int ANSWER_MAX = 4096;
constexpr int CONNECT_MS = 3000;
constexpr int REQUEST_MS = 5000;

static bool take_name(const json_t *body, char out[64])
{
    const char *name = json_member_string(body, "name");
    struct reason why;
    struct config scratch;

    config_init(&scratch);
    if (name == NULL || config_set(&scratch, "name", name, &why) != OK) {
        return false;
    }
    memcpy(out, scratch.name, sizeof scratch.name);
    return out[0] != '\0';
}

static bool take_cluster(const json_t *body, char out[33])
{
    uint8_t id[16];

    if (!hex_parse(json_member_bytes(body, "cluster"), id, sizeof id)) {
        return false;
    }
    hex_format(bytes_of(id, sizeof id), out);
    return true;
}

static enum error check_proof(const json_t *body, const char *nonce, const char *secret,
                              struct discovered *out)
{
    struct join_token token = {.cluster = ""};
    uint8_t given[32], wanted[32];

    if (!hex_parse(json_member_bytes(body, "ca"), token.ca_sha256, sizeof token.ca_sha256)) {
        return fail(&out->why, ERROR_UNAVAILABLE, "%s does not know its cluster's CA yet",
                    out->name);
    }
    if (!hex_parse(json_member_bytes(body, "proof"), given, sizeof given)) {
        return fail(&out->why, ERROR_DENIED,
                    "%s has no usable join secret: see join.secret_file on that node", out->name);
    }
    memcpy(token.cluster, out->cluster, sizeof token.cluster);
    shared_secret_proof(secret, nonce, out->name, &token, wanted);
    if (!password_hash_equal(given, wanted)) {
        return fail(&out->why, ERROR_DENIED, "%s has a different join secret than this node",
                    out->name);
    }
    shared_secret_invitation(secret, token.cluster, token.secret);
    join_token_format(&token, out->token);
    memory_wipe(&token, sizeof token);
    return OK;
}

void discovery_judge(struct bytes answer, const char *nonce, const char *secret,
                     struct discovered *out)
{
    json_t *body = NULL;
    bool is_named = false;
    struct bytes state;

    *out = (struct discovered){.state = PEER_SILENT};
    if (json_parse(answer, ANSWER_MAX, &body, NULL) == OK) {
        is_named = take_name(body, out->name);
    } else {
        body = NULL;
    }
    state = json_member_bytes(body, "state");
    if (is_named && bytes_equal_string(state, "member") && take_cluster(body, out->cluster)) {
        out->state = PEER_MEMBER;
        out->is_proven = secret != NULL && check_proof(body, nonce, secret, out) == OK;
    } else if (is_named && bytes_equal_string(state, "empty")) {
        out->state = PEER_EMPTY;
        reason_set(&out->why, "%s is empty", out->name);
    } else if (is_named && bytes_equal_string(state, "stopped")) {
        reason_set(&out->why, "%s has data, but is not running with it", out->name);
    } else {
        reason_set(&out->why, "the response did not come from a node's data address");
    }
    json_decref(body);
}

enum error discovery_fail(const struct blocking *http, struct reason *why)
{
    /* The usual cause is the clients' port, which may speak plain HTTP. OpenSSL's text for that is
     * "wrong version number". */
    if (http->code == CURLE_SSL_CONNECT_ERROR) {
        const char *detail = blocking_error(http);
        bool is_plain = strstr(detail, "wrong version number") != NULL;

        return fail(why, ERROR_UNAVAILABLE, "%s; " DISCOVERY_PORT_ADVICE,
                    is_plain ? "this port does not use TLS" : detail);
    }
    return fail(why, ERROR_UNAVAILABLE, "%s", blocking_error(http));
}

void discovery_ask(const char *address, const char *secret, struct discovered *out)
{
    struct blocking *http = blocking_new();
    char nonce[2 * DISCOVERY_NONCE_SIZE + 1], url[256];
    const struct blocking_request request = {.url = url,
                                             .trusts_anybody = true,
                                             .is_direct = true,
                                             .is_http_1 = true,
                                             .connect_ms = CONNECT_MS,
                                             .timeout_ms = REQUEST_MS};
    struct buffer answer;

    *out = (struct discovered){.state = PEER_SILENT};
    random_hex(nonce, DISCOVERY_NONCE_SIZE);
    snprintf(url, sizeof url, "https://%s" DISCOVERY_PATH "%s%s", address,
             secret != NULL ? "?nonce=" : "", secret != NULL ? nonce : "");
    buffer_init(&answer, ANSWER_MAX);
    blocking_begin(http, &request);
    if (!blocking_run(http, &answer)) {
        (void)discovery_fail(http, &out->why);
    } else if (http->status == 200) {
        discovery_judge(buffer_view(&answer), nonce, secret, out);
    } else if (http->status == 403 || http->status == 404) {
        reason_set(&out->why,
                   "its version does not support join secrets, or this is not a data address (%ld)",
                   http->status);
    } else {
        reason_set(&out->why, "it responded with status %ld", http->status);
    }
    buffer_release(&answer);
    blocking_free(http);
}

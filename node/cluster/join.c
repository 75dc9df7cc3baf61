#include "node/cluster/join.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/bytes_trim.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/json.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/tls/algorithms.h"
#include "base/tls/tls.h"
#include "base/tls/tls_chain.h"
#include "base/tls/tls_context.h"
#include "base/tls/tls_expect.h"
#include "base/tls/tls_names.h"
#include "node/cluster/discovery.h"
#include "node/cluster/files.h"
#include "node/cluster/join_request.h"
#include "node/cluster/join_token.h"
#include "node/cluster/label_json.h"
#include "node/core/config.h"
#include "node/core/config_value.h"
#include "node/core/control/command_tables.h"
#include "node/core/peers/blocking.h"
#include "node/core/peers/retry.h"
#include "store/catalog/level.h"
#include "store/catalog/member_labels.h"

#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The joining side:
 *
 *   pending or new request --> each peer in turn, round after round --> check the answer --> files
 *
 * If a peer does not answer, the next one is asked, until the timeout. A refusal ends the join at
 * once, since another member would refuse the same token, too; but if the request is from an
 * earlier start, it is first replaced by a new one. With the shared secret, each attempt begins
 * with a discovery, since members may differ in secret and CA while these are being replaced. */

constexpr unsigned ANSWER_MAX = 64 * 1024;
constexpr int CONNECT_MS = 5000;
constexpr int REQUEST_MS = 15000;
constexpr int ROUND_PAUSE_MS = 500;

/* --- the answer ------------------------------------------------------------------------------- */

static enum error refusal(long status, const json_t *body, struct reason *why)
{
    const json_t *first = json_array_get(json_object_get(body, "errors"), 0);
    const char *message = json_member_string(first, "message");
    /* If the disk of this peer is full (507), another one may still admit the node. */
    enum error error = retry_status_may_pass((unsigned)status) || status == 507 ? ERROR_UNAVAILABLE
                       : status == 401 || status == 403                         ? ERROR_DENIED
                                                                                : ERROR_INVALID;

    return fail(why, error, "%s (%ld)", message == NULL ? "it refused" : message, status);
}

static enum error take_pem(const json_t *body, const char *key, struct buffer *out,
                           struct reason *why)
{
    const char *text = json_member_string(body, key);

    if (text == NULL) {
        return fail(why, ERROR_PEER, "the response contains no %s", key);
    }
    buffer_append_string(out, text);
    return buffer_status(out);
}

/* The certificate must be for this cluster and the returned member id. */
static enum error take_answer(struct cluster_files *files, const json_t *body, struct reason *why)
{
    struct node_identity *identity = &files->identity;
    char cluster[33];
    enum error error = take_pem(body, "certificate", &files->certificate, why);

    if (error == OK) {
        error = take_pem(body, "ca", &files->ca, why);
    }
    if (error == OK) {
        error =
            tls_certificate_node(buffer_view(&files->certificate), cluster, &identity->member, why);
    }
    if (error == OK && (strcmp(cluster, identity->cluster) != 0 || identity->member == 0)) {
        error = fail(why, ERROR_FOREIGN,
                     "the node belongs to cluster %s, but the token belongs to %s", cluster,
                     identity->cluster);
    }
    return error;
}

/* What the configuration states is not recorded, so that removing it there has an effect. */
static void follow_cluster(struct cluster_files *files, const struct config *config,
                           const json_t *body)
{
    struct node_identity *identity = &files->identity;
    char names[sizeof identity->tls_names], *rest = names, *name;
    /* A member of 0.11 omits "plain_http". It serves TLS only with a certificate, whose hosts it
     * sends. */
    enum plain_http theirs = plain_http_of(
        json_member_string(body, "plain_http"),
        json_object_get(body, "tls_hosts") != NULL ? PLAIN_HTTP_NEVER : PLAIN_HTTP_ALWAYS);

    if (identity->plain_http != PLAIN_HTTP_ALWAYS) {
        identity->plain_http = config != NULL && config->has_plain_http ? PLAIN_HTTP_NEVER : theirs;
    }
    snprintf(names, sizeof names, BYTES_FMT, BYTES_ARG(json_member_bytes(body, "tls_names")));
    while ((name = strsep(&rest, " ")) != NULL) {
        if (!config_hosts_have(identity->tls_names, name) &&
            !(config != NULL && config_hosts_have(config->tls_names, name))) {
            /* It refuses an empty name, and those for which there is no room. */
            (void)!config_value_add_host(identity->tls_names, sizeof identity->tls_names, name,
                                         NULL);
        }
    }
    buffer_append(&files->client_bridges, json_member_bytes(body, "client_bridges"));
}

/* The token may contain a CA that has been replaced since. */
static enum error check_ca(const struct cluster_files *files, const struct join_token *token,
                           struct reason *why)
{
    return tls_authorities_have(buffer_view(&files->ca), token->ca_sha256)
               ? OK
               : fail(why, ERROR_FOREIGN, "the node sent a CA that does not match the token");
}

/* --- the join --------------------------------------------------------------------------------- */

struct join {
    struct cluster_files *files;
    const struct join_options *options;
    struct join_token token;
    struct tls_expected expected; /* Members whose answer is accepted. */
    struct bytes csr;
    char secret[SHARED_SECRET_MAX + 1]; /* "": the token is the caller's. */
    bool is_member;                     /* The peer that was asked last said that it is one. */
};

static enum error use_token(struct join *join, const char *text, struct reason *why)
{
    const struct join_token *token = &join->token;
    enum error error = join_token_parse(text, &join->token, why);

    if (error == OK) {
        memcpy(join->files->identity.cluster, token->cluster, sizeof token->cluster);
        join->expected.is_pinned = true;
        memcpy(join->expected.cluster, token->cluster, sizeof token->cluster);
        memcpy(join->expected.ca_sha256, token->ca_sha256, sizeof token->ca_sha256);
    }
    return error;
}

/* No answer ends the join, since anybody may have written it. */
static enum error discover(struct join *join, const char *address, struct reason *why)
{
    const char *wanted = join->options->cluster;
    struct discovered peer;
    enum error error;

    discovery_ask(address, join->secret, &peer);
    join->is_member = peer.state == PEER_MEMBER;
    if (!peer.is_proven) {
        error = fail(why, ERROR_UNAVAILABLE, "%s", peer.why.text);
    } else if (wanted != NULL && strcmp(wanted, peer.cluster) != 0) {
        error = fail(why, ERROR_UNAVAILABLE, "%s belongs to cluster %s, not to %s", peer.name,
                     peer.cluster, wanted);
    } else {
        error = use_token(join, peer.token, why);
    }
    memory_wipe(&peer, sizeof peer);
    return error;
}

static bool has_labels(const struct join *join)
{
    return !label_change_is_empty(&join->files->labels);
}

/* The caller wipes and frees it. */
static char *write_body(const struct join *join)
{
    const struct bytes csr = join->csr;
    const struct node_identity *identity = &join->files->identity;
    const struct command_row *rows[COMMAND_ROWS_MAX];
    size_t n_rows = command_tables(rows, COMMAND_ROWS_MAX);
    json_t *object = json_pack("{s:s, s:s%, s:s, s:s, s:s, s:s, s:I}", "secret", join->token.secret,
                               "csr", (const char *)csr.data, csr.size, "name", identity->name,
                               "raft_address", identity->raft_address, "data_address",
                               identity->data_address, "client_address", identity->client_address,
                               "level", (json_int_t)level_of_rows(rows, n_rows));
    char *body;

    CHECK(object != NULL);
    if (has_labels(join)) {
        json_object_set_new(object, "labels", label_change_json(&join->files->labels));
        json_object_set_new(object, "witness", json_boolean(join->options->is_witness));
    }
    body = json_dumps(object, JSON_COMPACT);
    CHECK(body != NULL);
    json_decref(object);
    return body;
}

static CURLcode context_cb(CURL *easy, void *context, void *expected)
{
    (void)easy;
    tls_expect_node(context, expected);
    return CURLE_OK;
}

/* context_cb checks the CA and the name. */
void join_trust_only_members(struct blocking *http, struct tls_expected *expected)
{
    CURL *easy = http->easy;

    curl_easy_setopt(easy, CURLOPT_CAINFO, NULL);
    curl_easy_setopt(easy, CURLOPT_CAPATH, NULL);
    curl_easy_setopt(easy, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_3);
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 1L);
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
    curl_easy_setopt(easy, CURLOPT_SSL_CTX_FUNCTION, context_cb);
    curl_easy_setopt(easy, CURLOPT_SSL_CTX_DATA, expected);
}

/* There was no usable answer. Another member may give one, unless this address does not belong to a
 * member. */
static enum error explain(const struct join *join, const struct blocking *http, struct reason *why)
{
    long refused = 0;

    curl_easy_getinfo(http->easy, CURLINFO_SSL_VERIFYRESULT, &refused);
    switch (http->code) {
    case CURLE_WRITE_ERROR:
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_WEIRD_SERVER_REPLY:
        return fail(why, ERROR_PEER, "the response is not HTTP, or is too long");
    case CURLE_PEER_FAILED_VERIFICATION:
        if (join->secret[0] != '\0') {
            return fail(
                why, ERROR_UNAVAILABLE,
                "it has no valid certificate from the CA that it reports: it is renewing the "
                "certificate, a clock is wrong, or it is only relaying another node's responses");
        }
        return fail(why, ERROR_UNAVAILABLE, "%s; " DISCOVERY_PORT_ADVICE, tls_chain_text(refused));
    default:
        return discovery_fail(http, why);
    }
}

/* POST the request; returns the status and the body of the answer. */
static enum error post(struct join *join, const char *address, long *status, struct buffer *answer,
                       struct reason *why)
{
    char *text = write_body(join);
    const struct bytes body = bytes_of_string(text);
    struct blocking *http = blocking_new();
    char url[128];
    const struct blocking_request request = {.url = url,
                                             .is_direct = true,
                                             .is_http_1 = true,
                                             .connect_ms = CONNECT_MS,
                                             .timeout_ms = REQUEST_MS};
    enum error error;

    snprintf(url, sizeof url, "https://%s/internal/v1/join%s", address,
             has_labels(join)            ? "/labels"
             : join->options->is_witness ? "/witness"
                                         : "");
    blocking_begin(http, &request);
    blocking_method(http, "POST", &body);
    blocking_header(http, "Content-Type: application/json");
    join_trust_only_members(http, &join->expected);
    error = blocking_run(http, answer) ? OK : explain(join, http, why);
    *status = http->status;
    blocking_free(http);
    memory_wipe(text, body.size);
    free(text);
    return error;
}

static enum error ask_peer(struct join *join, const char *address, struct reason *why)
{
    bool has_secret = join->secret[0] != '\0';
    struct buffer answer;
    json_t *body = NULL;
    long status = 0;
    enum error error;

    buffer_init(&answer, ANSWER_MAX);
    error = has_secret ? discover(join, address, why) : OK;
    if (error == OK) {
        error = post(join, address, &status, &answer, why);
    }
    if (error == OK && json_parse(buffer_view(&answer), ANSWER_MAX, &body, NULL) != OK) {
        body = NULL;
    }
    if (error == OK && status == 403 && has_secret) {
        error = fail(why, ERROR_UNAVAILABLE, "its join secret has just changed");
    } else if (error == OK) {
        error = status == 201 ? take_answer(join->files, body, why) : refusal(status, body, why);
    }
    if (error == OK) {
        follow_cluster(join->files, join->options->config, body);
    }
    if (error == OK && json_member_string(body, "warning") != NULL) {
        LOG_WARN("%s", json_member_string(body, "warning"));
    }
    if (error == OK && join->options->tls_hosts != NULL) {
        buffer_append(join->options->tls_hosts, json_member_bytes(body, "tls_hosts"));
    }
    json_decref(body);
    buffer_release(&answer);
    if (error != OK) {
        reason_prefix(why, "node at %s", address);
    }
    return error;
}

/* Ask the peers, round after round, until one gives a final answer. At the timeout, a member's
 * reason says more than that others are empty or silent. */
static enum error ask_peers(struct join *join, struct reason *why)
{
    uint64_t end_ms = clock_monotonic_ms() + join->options->timeout_ms;
    bool is_told = join->options->timeout_ms == 0; /* The caller tells of a single round. */
    struct reason told = {""};

    for (;;) {
        bool is_of_member = false;

        for (size_t i = 0; i < join->options->n_peers; i++) {
            struct reason reason = {""};
            enum error error = ask_peer(join, join->options->peers[i], &reason);

            if (error != ERROR_UNAVAILABLE || join->is_member || !is_of_member) {
                *why = reason;
                is_of_member = join->is_member;
            }
            if (error != ERROR_UNAVAILABLE) {
                return error;
            }
            if (!is_told) { /* Joining may take long. */
                LOG_WARN("joining: %s; trying again", reason.text);
            }
        }
        if (clock_monotonic_ms() + ROUND_PAUSE_MS >= end_ms) {
            return ERROR_UNAVAILABLE;
        }
        if (is_told && is_of_member && strcmp(told.text, why->text) != 0) {
            LOG_WARN("joining: %s; trying again", why->text);
        }
        told = *why;
        is_told = true;
        usleep(ROUND_PAUSE_MS * 1000);
    }
}

/* Send the pending request, or a new one. One for the shared secret suits any secret and cluster:
 * with another of either, it gets another member id. */
static enum error ask(struct join *join, bool *is_old, struct reason *why)
{
    const char *token = join->options->token;
    struct buffer csr;
    enum error error;

    buffer_init(&csr, ANSWER_MAX);
    error =
        join_request_take(join->files, token != NULL ? token : "shared secret", &csr, is_old, why);
    if (error == OK) {
        join->csr = buffer_view(&csr);
        error = ask_peers(join, why);
    }
    buffer_release(&csr);
    return error;
}

static bool is_refusal(enum error error)
{
    return error == ERROR_DENIED || error == ERROR_INVALID;
}

/* The member of an earlier request may have been removed since, or have run: then join with a new
 * request. */
static enum error ask_and_again(struct join *join, struct reason *why)
{
    bool is_old = false;
    enum error error = ask(join, &is_old, why);

    if (is_refusal(error) && is_old) {
        LOG_INFO("joining: the request from an earlier start is no longer valid: %s", why->text);
        error = join_request_forget(join->files, why);
        error = error == OK ? ask(join, &is_old, why) : error;
    }
    if (is_refusal(error)) { /* The request created no member. */
        struct reason inner;

        if (join_request_forget(join->files, &inner) != OK) {
            LOG_WARN("%s", inner.text);
        }
    }
    return error;
}

static enum error take_invitation(struct join *join, struct reason *why)
{
    const struct join_options *options = join->options;
    struct bytes secret;

    if (options->token != NULL) {
        return use_token(join, options->token, why);
    }
    if (options->secret == NULL) {
        PRE(options->secret_file != NULL);
        return shared_secret_read(options->secret_file, join->secret, why);
    }
    secret = bytes_trim(bytes_of_string(options->secret));
    snprintf(join->secret, sizeof join->secret, BYTES_FMT, BYTES_ARG(secret));
    return shared_secret_check(secret, why);
}

enum error join_cluster(struct cluster_files *files, const struct join_options *options,
                        struct reason *why)
{
    struct join join = {.files = files, .options = options};
    struct reason reason = {""};
    enum error error = algorithms_check(&reason);

    PRE(options->n_peers > 0 && files->identity.name[0] != '\0');
    if (error == OK) {
        error = take_invitation(&join, &reason);
    }
    if (error == OK) {
        error = cluster_files_check_place(files, &reason);
    }
    if (error == OK) {
        error = cluster_files_lock(files, &reason);
    }
    if (error == OK) {
        error = ask_and_again(&join, &reason);
    }
    if (error == OK) {
        error = check_ca(files, &join.token, &reason);
    }
    if (error == OK) {
        FAILPOINT("join.after_answer");
        error = cluster_files_create(files, BYTES_NONE, &reason);
    }
    if (error == OK) {
        FAILPOINT("join.before_forget");
        error = join_request_forget(files, &reason);
    }
    memory_wipe(&join, sizeof join);
    return error == OK ? OK : fail(why, error, "%s", reason.text);
}

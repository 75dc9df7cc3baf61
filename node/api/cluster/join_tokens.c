#include "node/api/cluster/cluster.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/random.h"
#include "base/text/document.h"
#include "base/tls/tls_names.h"
#include "node/api/operation.h"
#include "node/cluster/join_token.h"
#include "node/core/log_time.h"
#include "node/core/route.h"
#include "node/http/response.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/level.h"
#include "store/catalog/members.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <string.h>

/* Invitations. The secret is made here and shown once; the log contains its SHA-256. */

constexpr int64_t TTL_DEFAULT_MS = 24 * 3600 * 1000;

/* The state of a request. */
struct invitation {
    struct join_token token;
    uint64_t expires_ms;
};

static enum error fill_token(struct catalog_txn *txn, struct join_token *token, struct reason *why)
{
    struct cluster_record cluster;

    if (catalog_cluster(txn, &cluster) != OK) {
        return fail(why, ERROR_UNAVAILABLE, "this node does not know its cluster yet; try again");
    }
    random_hex(token->secret, 16);
    CHECK(cluster.id.size == 32);
    memcpy(token->cluster, cluster.id.data, 32);
    return tls_certificate_sha256(cluster.ca_certificate, token->ca_sha256, why);
}

/* Appends the names in the request's "nodes", separated by spaces. */
static enum error read_nodes(struct api_call *call, struct buffer *nodes)
{
    const json_t *list = json_object_get(call->body, "nodes"), *name;
    size_t i;

    if (list != NULL && (!json_is_array(list) || json_array_size(list) == 0)) {
        return fail(call->why, ERROR_INVALID,
                    "the join token: nodes must be a list of names; omit it for new nodes");
    }
    if (list != NULL && catalog_level(call->txn) < LEVEL_12) {
        return fail(call->why, ERROR_UNSUPPORTED,
                    "a join token can name nodes only when all nodes run version 0.12: omit the "
                    "names, because until then any token can replace a node");
    }
    json_array_foreach(list, i, name)
    {
        if (join_token_add_node(nodes, json_is_string(name) ? json_string_value(name) : "",
                                call->why) != OK) {
            return ERROR_INVALID;
        }
    }
    return OK;
}

static enum error invitation_post(struct api_call *call)
{
    static const char *const allowed[] = {"ttl_ms", "uses", "nodes", NULL};
    static const char place[] = "the join token";
    struct invitation *invitation = call->state;
    size_t n_nodes = json_array_size(json_object_get(call->body, "nodes"));
    int64_t ttl_ms = TTL_DEFAULT_MS, uses = n_nodes > 0 ? (int64_t)n_nodes : 1;
    uint8_t hash[32];
    struct buffer nodes;
    enum error error = api_check_members(call, place, allowed);

    buffer_init(&nodes, JOIN_TOKEN_NODES_MAX);
    error = error != OK ? error : read_nodes(call, &nodes);
    if (error == OK) {
        error = document_time_count(call->body, place, "ttl_ms", 1, 1000,
                                    (int64_t)JOIN_TOKEN_TTL_MAX_MS, &ttl_ms, call->why);
    }
    if (error == OK) {
        error = document_int(call->body, place, "uses", 1, UINT32_MAX, &uses, call->why);
    }
    if (error == OK) {
        error = fill_token(call->txn, &invitation->token, call->why);
    }
    if (error == OK) {
        invitation->expires_ms = agreed_time_ms(call->worker) + (uint64_t)ttl_ms;
        join_token_hash(invitation->token.secret, hash);
        command_join_token_put_for(call->command, call->id, call->actor,
                                   bytes_of(hash, sizeof hash), invitation->expires_ms,
                                   (uint64_t)uses, buffer_view(&nodes), catalog_level(call->txn));
    }
    buffer_release(&nodes);
    return error;
}

static enum error invitation_view(struct api_call *call)
{
    const struct invitation *invitation = call->state;
    char text[JOIN_TOKEN_MAX], id[JOIN_TOKEN_ID_SIZE + 1];
    uint8_t hash[JOIN_TOKEN_SHA256_SIZE];

    join_token_hash(invitation->token.secret, hash);
    join_token_id(bytes_of(hash, sizeof hash), id);
    join_token_format(&invitation->token, text);
    exchange_set_header(call->exchange, "Cache-Control", "no-store");
    call->answer = json_pack("{s:s, s:s, s:o}", "id", id, "token", text, "expires",
                             json_of_time(invitation->expires_ms));
    memory_wipe(text, sizeof text);
    return OK;
}

/* Returns null for a token that admits any node. */
static json_t *nodes_json(const struct join_token_record *token)
{
    char text[JOIN_TOKEN_NODES_MAX + 1], *rest = text;
    json_t *names = token->is_limited ? json_array() : json_null();

    snprintf(text, sizeof text, BYTES_FMT, BYTES_ARG(token->nodes));
    while (token->nodes.size > 0 && rest != NULL) {
        json_array_append_new(names, json_string(strsep(&rest, " ")));
    }
    return names;
}

static enum error invitation_list(struct api_call *call)
{
    uint64_t now_ms = agreed_time_ms(call->worker);
    json_t *list = json_array();

    TABLE_FOR_EACH (row, call->txn, TABLE_JOIN_TOKENS) {
        char id[JOIN_TOKEN_ID_SIZE + 1];
        struct join_token_record token;

        join_token_record_unpack(row.value, &token);
        join_token_id(row.key, id);
        if (join_token_counts(call->txn, &token, now_ms)) {
            json_t *creator = token.creator.size > 0 ? json_of_text(token.creator) : json_null();

            json_array_append_new(list, json_pack("{s:s, s:o, s:I, s:o, s:o}", "id", id, "expires",
                                                  json_of_time(token.expires_ms), "uses",
                                                  (json_int_t)token.uses, "creator", creator,
                                                  "nodes", nodes_json(&token)));
        }
    }
    call->answer = json_pack("{s:o}", "tokens", list);
    return OK;
}

/* The name is an id, or a start that only one id has. */
static enum error invitation_delete(struct api_call *call)
{
    struct bytes hash = BYTES_NONE;

    TABLE_FOR_EACH (row, call->txn, TABLE_JOIN_TOKENS) {
        char id[JOIN_TOKEN_ID_SIZE + 1];

        join_token_id(row.key, id);
        if (!bytes_starts_with(bytes_of_string(id), call->name)) {
            continue;
        }
        if (hash.size > 0) {
            return fail(call->why, ERROR_INVALID,
                        "the IDs of several join tokens begin with " BYTES_FMT,
                        BYTES_ARG(call->name));
        }
        hash = row.key;
    }
    if (hash.size == 0) {
        return api_not_found(call, "join token", "join-token");
    }
    command_join_token_delete(call->command, call->id, call->actor, hash);
    return OK;
}

const struct route routes_join_tokens[] = {
    API_ROUTE(HTTP_GET_, "/api/v1/join-tokens", ACCESS_AUDIT, .view = invitation_list),
    API_ROUTE(HTTP_DELETE_, "/api/v1/join-tokens/{token}", ACCESS_ADMIN,
              .change = invitation_delete, .reads_first = true),
    API_ROUTE(HTTP_POST_, "/api/v1/join-tokens", ACCESS_ADMIN, .body = API_BODY_OPTIONAL,
              .state_size = sizeof(struct invitation), .change = invitation_post,
              .view = invitation_view, .status = 201),
    {},
};

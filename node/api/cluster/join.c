#include "node/api/cluster/cluster.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/password.h"
#include "base/tls/tls_authority.h"
#include "base/tls/tls_context.h"
#include "node/access/access.h"
#include "node/api/cluster/own_secret.h"
#include "node/cluster/files.h"
#include "node/cluster/join_token.h"
#include "node/cluster/label_json.h"
#include "node/cluster/shared_secret.h"
#include "node/cluster/tls_identity.h"
#include "node/core/config.h"
#include "node/core/config_tls.h"
#include "node/core/control/control.h"
#include "node/core/log_time.h"
#include "node/core/route.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/propose.h"
#include "node/http/response.h"
#include "raft/consensus.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/level.h"
#include "store/catalog/member_labels.h"
#include "store/catalog/members.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The member's side of a join:
 *
 *   check the token --> check level and place --> sign --> member.put in the log --> 201
 *
 * The token is looked up in this node's catalog, and if it is missing, again after a read-index
 * round: nothing is signed or proposed for strangers. The certificate is signed before the entry is
 * proposed, since a request that cannot be signed must not use up the token. It is sent only after
 * the entry was applied, which uses up the token.
 *
 * In place of a token's secret, a node may send the one derived from join.secret_file. The log
 * knows nothing of that: this member vouches for the new one, as a node may at every level.
 *
 * If the answer is lost, the node asks again, perhaps another member. The ids of command and member
 * are therefore derived from the secret and the signing request, whose key is new for each join:
 * the log answers a repeated command as before, without using up the token again or adding another
 * member. But a member that has run may have voted and acknowledged entries: a repeated request is
 * refused then, and the node has to join as a new member. */

constexpr unsigned CERTIFICATE_MAX = 32 * 1024;

struct joining {
    struct exchange *exchange;
    struct control_read read;
    struct control_propose propose;
    json_t *body;
    char name[64], raft_address[80], data_address[80], client_address[80];
    char cluster[33];
    uint8_t token_sha256[32];
    struct command_id id;
    uint64_t member;
    bool is_witness;
    struct label_change labels;
    bool has_shared_secret;
    struct reason warning; /* "": none. */
    struct buffer certificate, ca;
};

static void joining_free(void *data)
{
    struct joining *joining = data;

    json_decref(joining->body);
    buffer_release(&joining->certificate);
    buffer_release(&joining->ca);
    free(joining);
}

/* Check a field with the rule for that key of the configuration file. */
static enum error read_field(const json_t *body, const char *key, const char *rule,
                             struct config *scratch, struct reason *why)
{
    const char *text = json_member_string(body, key);

    if (text == NULL) {
        return fail(why, ERROR_INVALID, "%s is missing", key);
    }
    return config_set(scratch, rule, text, why);
}

static enum error read_address(const json_t *body, const char *key, char out[80],
                               struct reason *why)
{
    struct config scratch;
    enum error error;

    config_init(&scratch);
    error = read_field(body, key, "advertise", &scratch, why);
    memcpy(out, scratch.advertise, sizeof scratch.advertise);
    return error;
}

static enum error read_identity(struct joining *joining, const json_t *body, struct reason *why)
{
    struct config scratch;
    enum error error;

    config_init(&scratch);
    error = read_field(body, "name", "name", &scratch, why);
    memcpy(joining->name, scratch.name, sizeof joining->name);
    if (error == OK) {
        error = read_address(body, "raft_address", joining->raft_address, why);
    }
    if (error == OK) {
        error = read_address(body, "data_address", joining->data_address, why);
    }
    if (error == OK) {
        error = read_address(body, "client_address", joining->client_address, why);
    }
    return error;
}

static enum error sign(struct joining *joining, const char *csr, struct reason *why)
{
    struct worker *worker = exchange_worker(joining->exchange);
    struct cluster_cas cas;
    struct catalog_txn txn;
    enum error error;

    catalog_read(worker->catalog, &txn);
    error = cluster_cas_read(&txn, &cas);
    catalog_read_end(&txn);
    if (error != OK) {
        error = fail(why, ERROR_UNAVAILABLE, "this node does not know its cluster yet; try again");
    } else {
        snprintf(joining->cluster, sizeof joining->cluster, "%s", worker->self->cluster);
        error = tls_sign_request(buffer_view(&cas.certificate), buffer_view(&cas.key),
                                 bytes_of_string(csr), joining->cluster, joining->member,
                                 &joining->certificate, why);
        buffer_append(&joining->certificate, buffer_view(&cas.bridges));
        buffer_append(&joining->ca, buffer_view(&cas.all));
    }
    cluster_cas_release(&cas);
    return error;
}

/* Returns NULL unless the operator has provided this node's certificate for clients. */
static json_t *tls_hosts(const struct self *self)
{
    struct buffer hosts;
    json_t *json;

    if (!config_has_certificate(self->config)) {
        return NULL;
    }
    if (config_has_acme(self->config)) { /* The certificate may not have arrived yet. */
        return json_string(self->config->acme_names);
    }
    tls_context_hosts(self->client_tls, &hosts);
    json = json_string(buffer_string(&hosts));
    buffer_release(&hosts);
    return json;
}

/* How this node serves its clients, for the new one to do the same. */
static json_t *describe_serving(const struct self *self)
{
    const struct config *config = self->config;
    enum plain_http plain_http = config_has_tls(config)   ? PLAIN_HTTP_NEVER
                                 : config->has_plain_http ? PLAIN_HTTP_ALWAYS
                                                          : config->recorded_plain_http;

    return json_pack("{s:s, s:s++, s:o, s:o*}", "plain_http", plain_http_word(plain_http),
                     "tls_names", config->tls_names, " ", self->files->identity.tls_names,
                     "client_bridges", json_of_text(buffer_view(&self->files->client_bridges)),
                     "tls_hosts", tls_hosts(self));
}

static void answer(struct joining *joining)
{
    json_t *body = describe_serving(exchange_worker(joining->exchange)->self);
    const char *warning = joining->warning.text[0] != '\0' ? joining->warning.text : NULL;
    char member[17];

    snprintf(member, sizeof member, "%016llx", (unsigned long long)joining->member);
    LOG_INFO("%s is joining as node %s, with Raft address %s%s", joining->name, member,
             joining->raft_address, joining->has_shared_secret ? ", using the join secret" : "");
    if (warning != NULL) {
        LOG_WARN("%s", warning);
    }
    json_object_update_new(body, json_pack("{s:s, s:s, s:s, s:s, s:s*}", "cluster",
                                           joining->cluster, "member", member, "certificate",
                                           buffer_string(&joining->certificate), "ca",
                                           buffer_string(&joining->ca), "warning", warning));
    exchange_answer_json(joining->exchange, 201, body);
}

/* Has the member of this request run, or been removed? Each member announces itself when it starts.
 * A removed member is no longer announced, but the log still answers its command as before. */
static bool is_used_up(const struct joining *joining)
{
    struct worker *worker = exchange_worker(joining->exchange);
    struct bytes version;
    struct catalog_txn txn;
    unsigned level;
    bool is_used_up;

    catalog_read(worker->catalog, &txn);
    is_used_up = catalog_member_level(&txn, joining->member, &level, &version) == OK ||
                 catalog_member_is_retired(&txn, joining->member);
    catalog_read_end(&txn);
    return is_used_up;
}

/* Was the CA replaced since the certificate was signed? Once the old CA is forgotten, no member
 * would accept the new node. */
static bool is_outdated(const struct joining *joining)
{
    struct worker *worker = exchange_worker(joining->exchange);
    struct cluster_cas cas;
    struct catalog_txn txn;
    bool is_outdated;

    catalog_read(worker->catalog, &txn);
    is_outdated = cluster_cas_read(&txn, &cas) != OK ||
                  !bytes_equal(buffer_view(&cas.all), buffer_view(&joining->ca));
    catalog_read_end(&txn);
    cluster_cas_release(&cas);
    return is_outdated;
}

static void propose_cb(struct control_propose *request, enum error error,
                       const struct command_result *result)
{
    struct joining *joining = request->data;
    struct exchange *exchange = joining->exchange;

    if (error != OK) {
        exchange_fail(exchange, error, NULL);
    } else if (result->error != OK) {
        LOG_WARN("a join as %s was refused: %s", joining->name, result->why.text);
        exchange_fail(exchange, result->error, &result->why);
    } else if (is_used_up(joining)) {
        exchange_fail(exchange, ERROR_EXISTS,
                      &(struct reason){"the node that joined with this request has already run, or "
                                       "was removed: join with a new request"});
    } else if (is_outdated(joining)) {
        exchange_fail(exchange, ERROR_UNAVAILABLE,
                      &(struct reason){"the CA was replaced during the request: try again"});
    } else {
        answer(joining);
    }
    exchange_release(exchange);
}

static void propose_member(struct joining *joining)
{
    const struct member_record member = {
        .id = joining->member,
        .name = bytes_of_string(joining->name),
        .raft_address = bytes_of_string(joining->raft_address),
        .data_address = bytes_of_string(joining->data_address),
        .client_address = bytes_of_string(joining->client_address),
        .is_witness = joining->is_witness,
    };
    struct bytes token = bytes_of(joining->token_sha256, sizeof joining->token_sha256);
    char actor[96] = "join";

    if (joining->has_shared_secret) {
        snprintf(actor, sizeof actor, "node/%s/join-secret",
                 exchange_worker(joining->exchange)->self->name);
        token = BYTES_NONE;
    }
    joining->propose.data = joining;
    buffer_init(&joining->propose.bytes, COMMAND_SIZE_MAX);
    command_member_put(&joining->propose.bytes, &joining->id, bytes_of_string(actor), &member,
                       token, &joining->labels);
    exchange_hold(joining->exchange);
    exchange_propose(joining->exchange, &joining->propose, propose_cb);
}

static void derive_ids(struct joining *joining, const char *csr)
{
    struct hasher hasher;
    struct digest digest;

    hasher_init(&hasher, DIGEST_SHA256);
    hasher_update(&hasher, bytes_of(joining->token_sha256, sizeof joining->token_sha256));
    hasher_update(&hasher, bytes_of_string(csr));
    if (joining->is_witness) { /* It must not get the answer of an ordinary join. */
        hasher_update(&hasher, BYTES_LITERAL("witness"));
    }
    hasher_peek(&hasher, &digest);
    memcpy(joining->id.bytes, digest.raw, sizeof joining->id.bytes);
    memcpy(&joining->member, digest.raw + sizeof joining->id.bytes, sizeof joining->member);
    joining->member += joining->member == 0; /* 0 is not a valid id. */
}

static enum error read_request(struct joining *joining, struct reason *why)
{
    const char *secret = json_member_string(joining->body, "secret");
    const json_t *labels = json_object_get(joining->body, "labels");

    if (secret == NULL || json_member_string(joining->body, "csr") == NULL) {
        return fail(why, ERROR_INVALID, "secret and csr are required");
    }
    if (labels != NULL && label_change_read(labels, &joining->labels, why) != OK) {
        return ERROR_INVALID;
    }
    joining->is_witness |= json_is_true(json_object_get(joining->body, "witness"));
    join_token_hash(secret, joining->token_sha256);
    derive_ids(joining, json_member_string(joining->body, "csr"));
    return read_identity(joining, joining->body, why);
}

/* Refuse a program that is too old for the cluster: it would stop at the first unknown command. */
static enum error check_level(struct joining *joining, struct reason *why)
{
    int64_t level = json_member_int(joining->body, "level", LEVEL_FIRST);
    struct worker *worker = exchange_worker(joining->exchange);
    char versions[LEVEL_TEXT_MAX];
    struct catalog_txn txn;
    enum error error;
    unsigned wanted;

    catalog_read(worker->catalog, &txn);
    error = catalog_floor_check(&txn, why);
    wanted = catalog_level(&txn);
    level_describe(&txn, versions);
    catalog_read_end(&txn);
    if (error != OK || level >= (int64_t)wanted) {
        return error;
    }
    return fail(why, ERROR_UNSUPPORTED,
                "the cluster is at feature level %u, but the joining node supports only level "
                "%lld; %s: install that version",
                wanted, (long long)level, versions);
}

/* Does the member run, and have the new node's name or its addresses, but not both? */
static bool is_in_the_way(const struct joining *joining, const struct member_record *member,
                          const struct consensus_status *log)
{
    bool is_name = bytes_equal_string(member->name, joining->name);
    bool is_address = bytes_equal_string(member->raft_address, joining->raft_address) ||
                      bytes_equal_string(member->data_address, joining->data_address);

    return is_name != is_address && member->id != joining->member &&
           consensus_is_connected(log, member->id);
}

/* A new node replaces the member with its name. If the old member seems to be running, the new node
 * must use the same address, where the old one cannot be running any more. A different address
 * suggests that someone reused the name by mistake. A running member's address under another name
 * is a mistake too. */
static enum error check_place(struct joining *joining, struct reason *why)
{
    struct worker *worker = exchange_worker(joining->exchange);
    struct member_record member;
    struct consensus_status log;
    struct catalog_txn txn;
    enum error error = OK;

    control_status(worker->control, &log);
    catalog_read(worker->catalog, &txn);
    MEMBER_FOR_EACH (member, &txn) {
        if (is_in_the_way(joining, &member, &log)) {
            error = fail(
                why, ERROR_UNAVAILABLE, BYTES_FMT " runs at " BYTES_FMT "%s",
                BYTES_ARG(member.name), BYTES_ARG(member.raft_address),
                bytes_equal_string(member.name, joining->name)
                    ? ", and would be replaced: give this node another name, or stop that one first"
                    : ": give this node different addresses");
            break;
        }
    }
    /* Waiting, or stopping the other node, is of no use if the token does not admit this name. */
    member = (struct member_record){.id = joining->member, .name = bytes_of_string(joining->name)};
    if (error != OK &&
        catalog_join_token_check_name(&txn, joining->token_sha256, &member, why) != OK) {
        error = ERROR_EXISTS;
    }
    catalog_read_end(&txn);
    return error;
}

/* A replacement is never refused for the sake of content: the old disk may be gone, and nodes join
 * unattended. It deletes no file either, so the old disk can bring its copies back. */
static void warn_of_last_copies(struct joining *joining)
{
    struct member_record member;
    struct catalog_txn txn;
    uint64_t n = 0;

    catalog_read(exchange_worker(joining->exchange)->catalog, &txn);
    MEMBER_FOR_EACH (member, &txn) {
        if (member.id != joining->member && bytes_equal_string(member.name, joining->name)) {
            n = catalog_count_depending(&txn, member.id, 1);
        }
    }
    catalog_read_end(&txn);
    if (n > 0) {
        reason_set(&joining->warning,
                   "the replaced %s had the only copy of %llu blob%s. Unless the new node has its "
                   "files, `caisson status` will list the images as lost. If the old disk still "
                   "exists, do not empty it: run `caisson cluster join --keep-content` for it, "
                   "with another --name. Otherwise push the images again, or run `caisson backup "
                   "repair`",
                   joining->name, (unsigned long long)n, n == 1 ? "" : "s");
    }
}

/* Is the token valid, or was it used for this same join? In that case its member is in the
 * catalog. */
static bool token_is_good(struct joining *joining)
{
    struct worker *worker = exchange_worker(joining->exchange);
    struct member_record member;
    struct catalog_txn txn;
    bool is_good;

    catalog_read(worker->catalog, &txn);
    is_good = catalog_join_token_is_good(&txn, joining->token_sha256, agreed_time_ms(worker)) ||
              catalog_member(&txn, joining->member, &member) == OK;
    catalog_read_end(&txn);
    return is_good;
}

static void admit(struct joining *joining)
{
    struct reason why = {""};
    enum error error = check_level(joining, &why);

    if (error == OK) {
        error = check_place(joining, &why);
    }
    if (error == OK) {
        error = sign(joining, json_member_string(joining->body, "csr"), &why);
    }
    if (error != OK) {
        exchange_fail(joining->exchange, error, &why);
        return;
    }
    warn_of_last_copies(joining);
    propose_member(joining);
}

static void read_cb(struct control_read *read, enum error error)
{
    struct joining *joining = read->data;
    struct exchange *exchange = joining->exchange;

    if (token_is_good(joining)) {
        admit(joining);
    } else if (error != OK) {
        exchange_fail(exchange, error, NULL);
    } else {
        LOG_WARN("a join as %s was refused: its token is unknown, used up or expired",
                 joining->name);
        exchange_fail(exchange, ERROR_DENIED,
                      &(struct reason){"the join token is unknown, used up or expired, or its "
                                       "creator is no longer an administrator: create a "
                                       "new one with 'caisson join-token create'"});
    }
    exchange_release(exchange);
}

/* The token may just have been created on another node: check again after a read-index round. */
static void look_further(struct joining *joining)
{
    struct exchange *exchange = joining->exchange;

    if (!access_join_attempt(exchange_worker(exchange)->access)) {
        exchange_set_header(exchange, "Retry-After", "%d", ACCESS_JOIN_MS / 1000);
        exchange_fail_as(
            exchange, 429, "TOOMANYREQUESTS", NULL,
            "too many join attempts with an invalid token; try again in a few seconds");
        return;
    }
    joining->read.data = joining;
    exchange_hold(exchange);
    control_read(exchange_worker(exchange), &joining->read, read_cb);
}

static void secret_cb(struct exchange *exchange, const char *secret, void *data)
{
    struct joining *joining = data;

    if (secret != NULL) {
        char invitation[JOIN_SECRET_MAX];
        uint8_t sha256[32];

        shared_secret_invitation(secret, exchange_worker(exchange)->self->cluster, invitation);
        join_token_hash(invitation, sha256);
        memory_wipe(invitation, sizeof invitation);
        joining->has_shared_secret = password_hash_equal(sha256, joining->token_sha256);
    }
    if (joining->has_shared_secret || token_is_good(joining)) {
        admit(joining);
    } else {
        look_further(joining);
    }
}

static void join_start(struct exchange *exchange, struct bytes bytes, bool is_witness)
{
    struct joining *joining = memory_zero(sizeof *joining);
    struct reason why = {""};
    enum error error;

    joining->exchange = exchange;
    joining->is_witness = is_witness;
    buffer_init(&joining->certificate, CERTIFICATE_MAX);
    buffer_init(&joining->ca, CERTIFICATE_MAX);
    exchange_set_data(exchange, joining, joining_free);
    error = json_parse(bytes, API_BODY_MAX, &joining->body, &why);
    if (error == OK) {
        error = read_request(joining, &why);
    }
    if (error != OK) {
        exchange_fail(exchange, error, &why);
    } else {
        own_secret_read(exchange, secret_cb, joining);
    }
}

static void body_cb(struct exchange *exchange, struct bytes bytes)
{
    join_start(exchange, bytes, false);
}

static void witness_body_cb(struct exchange *exchange, struct bytes bytes)
{
    join_start(exchange, bytes, true);
}

static void post_join(struct exchange *exchange)
{
    exchange_read_body(exchange, API_BODY_MAX, body_cb);
}

static void post_witness(struct exchange *exchange)
{
    exchange_read_body(exchange, API_BODY_MAX, witness_body_cb);
}

const struct route routes_join[] = {
    {HTTP_POST_, "/internal/v1/join", ACCESS_JOIN, post_join},
    {HTTP_POST_, "/internal/v1/join/witness", ACCESS_JOIN, post_witness},
    {HTTP_POST_, "/internal/v1/join/labels", ACCESS_JOIN, post_join},
    {},
};

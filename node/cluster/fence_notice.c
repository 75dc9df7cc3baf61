#include "node/cluster/fence_notice.h"

#include "base/assert.h"
#include "base/base64.h"
#include "base/durable.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/tls/tls_signature.h"
#include "node/cluster/files.h"
#include "node/cluster/member_calls.h"
#include "node/cluster/tls_identity.h"
#include "node/core/peers/blocking.h"
#include "raft/surviving_state.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"
#include "store/catalog/recovery/fence.h"

#include <inttypes.h>
#include <stdio.h>

/* A member is to be fenced a few seconds after the link is back, and an attempt that began just
 * before must end first. */
constexpr int SEND_MS = 2000;
constexpr int FETCH_MS = 5000;

/* --- making ----------------------------------------------------------------------------------- */

static json_t *facts_of(struct catalog_txn *txn, const struct node_identity *founder,
                        const struct surviving_state *log, const struct fence_recovery *recovery,
                        const struct cluster_cas *cas)
{
    struct bytes site = BYTES_LITERAL(SITE_DEFAULT);
    json_t *members = json_array();
    struct member_record member;
    struct cluster_record old;

    CHECK(catalog_cluster(txn, &old) == OK);
    MEMBER_FOR_EACH (member, txn) {
        if (member.id == founder->member) {
            site = member_site(&member.labels);
            continue;
        }
        if (recovery != NULL &&
            !members_contain(recovery->members, recovery->n_members, member.id)) {
            continue;
        }
        json_array_append_new(members, json_pack("{s:o, s:o, s:o}", "id",
                                                 json_sprintf("%016" PRIx64, member.id), "name",
                                                 json_of_text(member.name), "address",
                                                 json_of_text(member.data_address)));
    }
    return json_pack(
        "{s:o, s:s, s:o, s:s, s:I, s:I, s:I, s:I, s:o, s:o, s:o, s:o*}", "from",
        json_of_text(old.id), "cluster", founder->cluster, "site", json_of_text(site), "address",
        founder->client_address, "term", (json_int_t)log->last_term, "index",
        (json_int_t)log->last_index, "committed", (json_int_t)log->committed, "stamp",
        (json_int_t)catalog_last_stamp(txn), "ca", json_of_text(buffer_view(&cas->all)), "bridges",
        json_of_text(buffer_view(&cas->bridges)), "members", members, "recovery",
        recovery != NULL ? json_pack("{s:I}", "before", (json_int_t)recovery->before) : NULL);
}

static enum error sign(const json_t *facts, struct bytes ca_key, struct buffer *out,
                       struct reason *why)
{
    struct buffer text, signature, encoded;
    enum error error;

    buffer_init(&text, FENCE_NOTICE_MAX);
    buffer_init(&signature, FENCE_NOTICE_MAX);
    buffer_init(&encoded, FENCE_NOTICE_MAX);
    json_write(&text, facts);
    error = tls_sign_text(ca_key, buffer_view(&text), &signature, why);
    if (error == OK) {
        json_t *notice;

        base64_encode(buffer_view(&signature), &encoded);
        notice = json_pack("{s:s, s:s}", "text", buffer_string(&text), "signature",
                           buffer_string(&encoded));
        json_write(out, notice);
        json_decref(notice);
        CHECK(buffer_status(out) == OK);
    }
    buffer_release(&text);
    buffer_release(&signature);
    buffer_release(&encoded);
    return error;
}

enum error fence_notice_make(struct catalog_txn *txn, const struct node_identity *founder,
                             const struct surviving_state *log,
                             const struct fence_recovery *recovery, struct buffer *out,
                             struct reason *why)
{
    struct cluster_cas cas;
    enum error error = cluster_cas_read(txn, &cas);

    if (error == OK) {
        json_t *facts = facts_of(txn, founder, log, recovery, &cas);

        error = sign(facts, buffer_view(&cas.key), out, why);
        json_decref(facts);
    } else {
        reason_set(why, "the Raft log does not contain the CA of the cluster");
    }
    cluster_cas_release(&cas);
    return error;
}

/* --- reading ---------------------------------------------------------------------------------- */

static json_t *parse(struct bytes text)
{
    json_t *value = NULL;

    return json_parse(text, FENCE_NOTICE_MAX, &value, NULL) == OK ? value : NULL;
}

json_t *fence_notice_facts(struct bytes notice)
{
    json_t *envelope = parse(notice), *facts = parse(json_member_bytes(envelope, "text"));
    uint8_t id[16];

    json_decref(envelope);
    if (hex_parse(json_member_bytes(facts, "from"), id, sizeof id) &&
        hex_parse(json_member_bytes(facts, "cluster"), id, sizeof id) &&
        json_member_string(facts, "site") != NULL && json_member_string(facts, "address") != NULL) {
        return facts;
    }
    json_decref(facts);
    return NULL;
}

static bool is_signed(struct bytes notice, const json_t *facts, struct bytes cas)
{
    json_t *envelope = parse(notice);
    struct buffer signature;
    bool is_good;

    buffer_init(&signature, FENCE_NOTICE_MAX);
    is_good = base64_decode(json_member_bytes(envelope, "signature"), BASE64_STANDARD,
                            &signature) == OK &&
              tls_text_is_signed(cas, json_member_bytes(facts, "bridges"),
                                 json_member_bytes(envelope, "text"), buffer_view(&signature));
    buffer_release(&signature);
    json_decref(envelope);
    return is_good;
}

bool fence_notice_is_of_recovery(struct bytes notice)
{
    json_t *facts = fence_notice_facts(notice);
    bool is_of_recovery = json_object_get(facts, "recovery") != NULL;

    json_decref(facts);
    return is_of_recovery;
}

enum error fence_notice_verify(const char *directory, const char *from, struct bytes notice,
                               json_t **facts, struct reason *why)
{
    struct buffer cas;
    enum error error = durable_read(directory, "tls/ca.crt", FENCE_NOTICE_MAX, &cas, why);
    json_t *found = fence_notice_facts(notice);

    if (error == OK && found == NULL) {
        error = fail(why, ERROR_INVALID, "this is not the notice of a take-over");
    } else if (error == OK && !bytes_equal_string(json_member_bytes(found, "from"), from)) {
        error = fail(why, ERROR_DENIED, "the notice of the take-over is about another cluster");
    } else if (error == OK && !is_signed(notice, found, buffer_view(&cas))) {
        error = fail(why, ERROR_DENIED,
                     "the notice of the take-over is not signed by the CA of this node's cluster");
    }
    *facts = error == OK ? json_incref(found) : NULL;
    json_decref(found);
    buffer_release(&cas);
    return error;
}

enum error fence_notice_read(const char *directory, const char *from, struct buffer *out,
                             struct reason *why)
{
    enum error error = durable_read(directory, FENCE_FILE, FENCE_NOTICE_MAX, out, why);
    json_t *facts = error == OK ? fence_notice_facts(buffer_view(out)) : NULL;

    if (error == OK && facts == NULL) {
        error = fail(why, ERROR_CORRUPT,
                     "%s/" FENCE_FILE " is damaged. This node was fenced after a take-over: join "
                     "the new cluster with `caisson cluster join --keep-content`",
                     directory);
    } else if (error == OK && !bytes_equal_string(json_member_bytes(facts, "from"), from)) {
        error = ERROR_NOT_FOUND;
    }
    json_decref(facts);
    return error;
}

/* The signature is checked, so it does not matter who answers. */
static bool fetch(const char *peer, const char *from, struct buffer *out, struct reason *why)
{
    struct blocking *http = blocking_new();
    char url[256];
    bool is_found;

    snprintf(url, sizeof url, "https://%s" FENCE_PATH "/%s", peer, from);
    blocking_begin(http, &(struct blocking_request){.url = url,
                                                    .trusts_anybody = true,
                                                    .is_direct = true,
                                                    .is_http_1 = true,
                                                    .connect_ms = FETCH_MS,
                                                    .timeout_ms = FETCH_MS});
    buffer_clear(out);
    is_found = blocking_run(http, out) && http->status == 200;
    if (!is_found) {
        reason_set(why, "%s does not confirm a take-over: %s", peer,
                   http->status == 0 ? blocking_error(http) : "it knows no such take-over");
    }
    blocking_free(http);
    return is_found;
}

enum error fence_notice_find(const char *directory, const char *from, const char (*peers)[80],
                             size_t n_peers, json_t **facts, struct reason *why)
{
    struct buffer notice;
    bool is_found = fence_notice_read(directory, from, &notice, why) == OK;
    enum error error;

    *facts = NULL;
    for (size_t i = 0; !is_found && i < n_peers; i++) {
        is_found = fetch(peers[i], from, &notice, why);
    }
    error = is_found ? fence_notice_verify(directory, from, buffer_view(&notice), facts, why)
                     : ERROR_NOT_FOUND;
    buffer_release(&notice);
    return error;
}

/* --- sending ---------------------------------------------------------------------------------- */

void fence_notice_send(struct bytes notice, struct member_call *calls, size_t n)
{
    json_t *facts = fence_notice_facts(notice);
    const char *from = json_member_string(facts, "from");
    char path[80];

    PRE(facts != NULL);
    snprintf(path, sizeof path, FENCE_PATH "/%s", from);
    member_calls_run(&(struct member_request){.cluster = from,
                                              .cas = json_member_bytes(facts, "ca"),
                                              .path = path,
                                              .body = notice,
                                              .timeout_ms = SEND_MS},
                     calls, n);
    json_decref(facts);
}

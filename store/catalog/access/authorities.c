/* The cluster's CAs and its members' certificates: ca.replace, ca.forget, member.certificates.
 *   TABLE_FORMER_CAS: index of the change -> [certificate, bridge, replaced_ms]
 *   TABLE_MEMBER_CERTIFICATES: member -> [[begins_s, ends_s], [begins_s, ends_s], CA's id] */

#include "store/catalog/access/authorities.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "base/sha256.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/access/seal_secrets.h"
#include "store/catalog/access/token_keys.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/members.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <string.h>

constexpr unsigned PEM_MAX = 16 * 1024;

/* --- records ---------------------------------------------------------------------------------- */

static struct table_key number_key(uint64_t number)
{
    struct table_key key;

    table_key_init(&key);
    table_key_add_uint(&key, number);
    return key;
}

void former_ca_unpack(struct bytes value, struct former_ca *out)
{
    struct unpacker in;

    out->index = 0;
    unpack_start(&in, value);
    unpack_array_of(&in, 3);
    out->certificate = unpack_string(&in, PEM_MAX);
    out->bridge = unpack_string(&in, PEM_MAX);
    out->replaced_ms = unpack_uint(&in);
    record_check(&in, TABLE_FORMER_CAS);
}

struct table_cursor former_ca_cursor_back(struct catalog_txn *txn)
{
    struct table_key last = number_key(UINT64_MAX);

    return table_cursor_back(txn, TABLE_FORMER_CAS, table_key_view(&last), 0);
}

bool former_ca_next(struct table_cursor *cursor, struct former_ca *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    former_ca_unpack(cursor->value, out);
    out->index = key_number(cursor->key, 0);
    return true;
}

void ca_identify(struct bytes certificate, uint8_t id[SHA256_SIZE])
{
    sha256_of(&certificate, 1, id);
}

static void times_pack(struct buffer *out, const struct certificate_times *times)
{
    pack_array(out, 2);
    pack_uint(out, times->begins_s);
    pack_uint(out, times->ends_s);
}

static void times_unpack(struct unpacker *in, struct certificate_times *out)
{
    unpack_array_of(in, 2);
    out->begins_s = unpack_uint(in);
    out->ends_s = unpack_uint(in);
}

static void certificates_pack(struct buffer *out, const struct member_certificates *certificates)
{
    pack_array(out, 3);
    times_pack(out, &certificates->peers);
    times_pack(out, &certificates->clients);
    pack_bin(out, bytes_of(certificates->ca, sizeof certificates->ca));
}

static bool certificates_unpack(struct unpacker *in, struct member_certificates *out)
{
    struct bytes ca;

    *out = (struct member_certificates){.ca = {}};
    unpack_array_of(in, 3);
    times_unpack(in, &out->peers);
    times_unpack(in, &out->clients);
    ca = unpack_bin(in, sizeof out->ca);
    if (ca.size != sizeof out->ca) {
        return false;
    }
    memcpy(out->ca, ca.data, ca.size);
    return true;
}

enum error catalog_member_certificates(struct catalog_txn *txn, uint64_t member,
                                       struct member_certificates *out)
{
    struct table_key key = number_key(member);
    struct unpacker in;
    struct bytes value;
    bool is_whole;

    if (table_get(txn, TABLE_MEMBER_CERTIFICATES, table_key_view(&key), &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    unpack_start(&in, value);
    is_whole = certificates_unpack(&in, out);
    record_check(&in, TABLE_MEMBER_CERTIFICATES);
    CHECK(is_whole);
    return OK;
}

void member_certificates_left(const struct command_context *context, uint64_t member)
{
    struct table_key key = number_key(member);
    struct bytes value;

    if (table_get(context->txn, TABLE_MEMBER_CERTIFICATES, table_key_view(&key), &value) == OK) {
        enum error error =
            table_delete(context->txn, TABLE_MEMBER_CERTIFICATES, table_key_view(&key));

        CHECK(error == OK);
    }
}

/* --- ca.replace: [id of the present CA, certificate, key, bridge] ----------------------------- */

void command_ca_replace(struct buffer *out, const struct command_id *id, struct bytes actor,
                        const uint8_t before[SHA256_SIZE], struct bytes certificate,
                        struct bytes key, struct bytes bridge)
{
    command_begin(out, COMMAND_CA_REPLACE, id, actor);
    pack_array(out, 4);
    pack_bin(out, bytes_of(before, SHA256_SIZE));
    pack_string(out, certificate);
    pack_string(out, key);
    pack_string(out, bridge);
}

/* Remove the oldest records of the table until at most n are left. */
static void keep_newest(struct catalog_txn *txn, enum table table, uint64_t n)
{
    struct table_key first;

    while (table_count(txn, table) > n &&
           table_first_key(table_cursor_under(txn, table, BYTES_NONE), &first)) {
        CHECK(table_delete(txn, table, table_key_view(&first)) == OK);
    }
}

/* Also ends the trust in the keys that were replaced with them. There are no such keys below
 * LEVEL_9. */
static void forget_former_cas(struct catalog_txn *txn)
{
    keep_newest(txn, TABLE_FORMER_CAS, 0);
    seal_secrets_forget(txn);
    token_keys_forget(txn);
}

void certificates_clear(struct catalog_txn *txn)
{
    forget_former_cas(txn);
    keep_newest(txn, TABLE_MEMBER_CERTIFICATES, 0);
}

/* Copies the borrowed data for the former CA's record before the first change. */
static void replace(const struct command_context *context, const struct cluster_record *present,
                    const struct cluster_record *next, struct bytes bridge)
{
    struct table_key key = number_key(context->index);
    struct buffer former;

    buffer_init(&former, 64 + 2 * PEM_MAX);
    pack_array(&former, 3);
    pack_string(&former, present->ca_certificate);
    pack_string(&former, bridge);
    pack_uint(&former, context->stamp_ms);
    CHECK(buffer_status(&former) == OK);
    if (!replays_below(context->txn, LEVEL_9)) {
        seal_secret_replace(context->txn, context->stamp_ms);
    } else {
        seal_secret_keep(context->txn);
    }
    cluster_store(context->txn, next);
    table_put(context->txn, TABLE_FORMER_CAS, table_key_view(&key), buffer_view(&former));
    keep_newest(context->txn, TABLE_FORMER_CAS, FORMER_CAS_MAX);
    buffer_release(&former);
}

/* Does the member have a certificate of this former CA? All zero stands for any former CA. */
static bool needs_ca(struct catalog_txn *txn, uint64_t member, const uint8_t ca[SHA256_SIZE])
{
    static const uint8_t former[SHA256_SIZE] = {};
    struct member_certificates told;

    return catalog_member_certificates(txn, member, &told) == OK &&
           (memcmp(told.ca, ca, sizeof told.ca) == 0 ||
            memcmp(told.ca, former, sizeof told.ca) == 0);
}

/* The new former CA may push out the oldest one. Fails the outcome if a member still needs that
 * one. */
static bool oldest_can_go(struct catalog_txn *txn, struct outcome *outcome)
{
    struct bytes oldest = BYTES_NONE;
    struct former_ca ca;
    struct member_record member;
    uint8_t id[SHA256_SIZE];

    if (table_count(txn, TABLE_FORMER_CAS) < FORMER_CAS_MAX) {
        return true;
    }
    FORMER_CA_FOR_EACH_BACK (ca, txn) {
        oldest = ca.certificate;
    }
    ca_identify(oldest, id);
    MEMBER_FOR_EACH (member, txn) {
        if (needs_ca(txn, member.id, id)) {
            (void)outcome_fail(outcome, ERROR_BUSY,
                               BYTES_FMT
                               " still has a certificate from the oldest former CA and would be "
                               "unable to rejoin: start that node, and try again in a few seconds",
                               BYTES_ARG(member.name));
            return false;
        }
    }
    return true;
}

void apply_ca_replace(const struct command_context *context, struct unpacker *body,
                      struct outcome *outcome)
{
    struct cluster_record present, next;
    uint8_t present_id[SHA256_SIZE];
    struct bytes before, bridge;
    char cluster[33];

    unpack_array_of(body, 4);
    before = unpack_bin(body, SHA256_SIZE);
    next.ca_certificate = unpack_string(body, PEM_MAX);
    next.ca_key = unpack_string(body, PEM_MAX);
    bridge = unpack_string(body, PEM_MAX);
    if (!body_check(body, outcome)) {
        return;
    }
    if (next.ca_certificate.size == 0 || next.ca_key.size == 0 || bridge.size == 0) {
        (void)outcome_fail(
            outcome, ERROR_INVALID,
            "a CA requires a certificate, a key and a certificate signed by the previous CA");
        return;
    }
    if (catalog_cluster(context->txn, &present) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "the cluster has no CA yet");
        return;
    }
    ca_identify(present.ca_certificate, present_id);
    if (!bytes_equal(before, bytes_of(present_id, sizeof present_id))) {
        (void)outcome_fail(outcome, ERROR_BUSY,
                           "the CA was just replaced by another request: check whether you still "
                           "need to rotate it");
        return;
    }
    if (!oldest_can_go(context->txn, outcome)) {
        return;
    }
    CHECK(present.id.size < sizeof cluster);
    memcpy(cluster, present.id.data, present.id.size);
    next.id = bytes_of(cluster, present.id.size);
    replace(context, &present, &next, bridge);
}

/* --- ca.forget: [is_forced] ------------------------------------------------------------------- */

void command_ca_forget(struct buffer *out, const struct command_id *id, struct bytes actor,
                       bool is_forced)
{
    command_begin(out, COMMAND_CA_FORGET, id, actor);
    pack_array(out, 1);
    pack_bool(out, is_forced);
}

/* The names of the members without a certificate of the present CA, as many as fit. */
static void name_late(struct catalog_txn *txn, struct bytes present, char *names, size_t size)
{
    struct member_certificates certificates;
    struct member_record member;
    uint8_t id[SHA256_SIZE];

    ca_identify(present, id);
    names[0] = '\0';
    MEMBER_FOR_EACH (member, txn) {
        size_t used = strlen(names);

        if (catalog_member_certificates(txn, member.id, &certificates) != OK ||
            memcmp(certificates.ca, id, sizeof id) != 0) {
            snprintf(names + used, size - used, "%s" BYTES_FMT, used > 0 ? ", " : "",
                     BYTES_ARG(member.name));
        }
    }
}

/* The stamp of the newest former CA, which must exist. */
static uint64_t last_replacement(struct catalog_txn *txn)
{
    struct table_cursor cursor = former_ca_cursor_back(txn);
    struct former_ca newest;
    bool is_there = former_ca_next(&cursor, &newest);

    CHECK(is_there);
    table_cursor_close(&cursor);
    return newest.replaced_ms;
}

void apply_ca_forget(const struct command_context *context, struct unpacker *body,
                     struct outcome *outcome)
{
    struct cluster_record present;
    char late[256];
    bool is_forced;

    unpack_array_of(body, 1);
    is_forced = unpack_bool(body);
    if (!body_check(body, outcome)) {
        return;
    }
    if (table_count(context->txn, TABLE_FORMER_CAS) == 0 ||
        catalog_cluster(context->txn, &present) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND,
                           "there is no former CA: all nodes trust only the current CA");
        return;
    }
    name_late(context->txn, present.ca_certificate, late, sizeof late);
    if (late[0] != '\0' && !is_forced) {
        (void)outcome_fail(
            outcome, ERROR_BUSY,
            "these nodes still have a certificate from a former CA and would be unable to rejoin: "
            "%s. Start the nodes that are down, and try again in a few seconds",
            late);
        return;
    }
    if (!replays_below(context->txn, LEVEL_9)) {
        join_tokens_forget(context->txn, last_replacement(context->txn));
    }
    forget_former_cas(context->txn);
}

/* --- member.certificates: [member, certificates] ---------------------------------------------- */

void command_member_certificates(struct buffer *out, const struct command_id *id,
                                 struct bytes actor, uint64_t member,
                                 const struct member_certificates *certificates)
{
    command_begin(out, COMMAND_MEMBER_CERTIFICATES, id, actor);
    pack_array(out, 2);
    pack_uint(out, member);
    certificates_pack(out, certificates);
}

void apply_member_certificates(const struct command_context *context, struct unpacker *body,
                               struct outcome *outcome)
{
    struct member_certificates certificates;
    struct member_record member;
    struct table_key key;
    struct buffer value;
    uint64_t id;
    bool is_whole;

    unpack_array_of(body, 2);
    id = unpack_uint(body);
    is_whole = certificates_unpack(body, &certificates);
    if (!body_check(body, outcome)) {
        return;
    }
    if (!is_whole) {
        (void)outcome_fail(outcome, ERROR_INVALID, "the id of a CA must have %d bytes",
                           SHA256_SIZE);
        return;
    }
    if (catalog_member(context->txn, id, &member) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no node %016llx",
                           (unsigned long long)id);
        return;
    }
    key = number_key(id);
    buffer_init(&value, 256);
    certificates_pack(&value, &certificates);
    CHECK(buffer_status(&value) == OK);
    table_put(context->txn, TABLE_MEMBER_CERTIFICATES, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

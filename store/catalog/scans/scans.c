/* The rows of scans: scan.record and scan.same.
 *
 *   TABLE_SCANS: digest, scanner -> [result or nil, failure or nil, offered list]
 *   result:  [time_ms, tool version, database_ms, system, packages, installed, details,
 *             fingerprint, list]
 *   failure: [time_ms, cause, tool version, database_ms]
 *
 * Each list that a row names is one use of that blob (store/catalog/content/leases.h). */

#include "store/catalog/scans/scans.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/apply.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/command.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/keys.h"
#include "store/catalog/placement.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/table.h"
#include "store/catalog/undo.h"

#define RECORD_MAX (SCAN_DETAILS_MAX + SCAN_NAMES_MAX + 4096u)
/* No result replaces one of a newer database, so a time far ahead would stop all later scans. */
#define DATABASE_AHEAD_MAX_MS (24u * 3600 * 1000)

/* What a scan.record carries. In the log: append only. */
enum part { PART_LIST, PART_RESULT, PART_FAILURE };

/* --- records ---------------------------------------------------------------------------------- */

static struct table_key row_key(const struct digest *digest, struct bytes scanner)
{
    struct table_key key = key_of_digest(digest);

    table_key_add(&key, scanner);
    return key;
}

static void result_pack(struct buffer *out, const struct kept_result *result)
{
    pack_array(out, 9);
    pack_uint(out, result->time_ms);
    pack_string(out, result->tool_version);
    pack_uint(out, result->database_ms);
    pack_string(out, result->system);
    pack_uint(out, result->n_packages);
    pack_bin(out, result->installed);
    pack_string(out, result->details);
    pack_bin(out, result->fingerprint);
    pack_digest(out, &result->package_list);
}

static void result_unpack(struct unpacker *in, struct kept_result *out)
{
    unpack_array_of(in, 9);
    out->time_ms = unpack_uint(in);
    out->tool_version = unpack_string(in, SCAN_TEXT_MAX);
    out->database_ms = unpack_uint(in);
    out->system = unpack_string(in, SCAN_TEXT_MAX);
    out->n_packages = unpack_uint(in);
    out->installed = unpack_bin(in, SCAN_NAMES_MAX);
    out->details = unpack_string(in, SCAN_DETAILS_MAX);
    out->fingerprint = unpack_bin(in, SCAN_TEXT_MAX);
    unpack_digest(in, &out->package_list);
}

static void failure_pack(struct buffer *out, const struct scan_failure *failure)
{
    pack_array(out, 4);
    pack_uint(out, failure->time_ms);
    pack_string(out, failure->cause);
    pack_string(out, failure->tool_version);
    pack_uint(out, failure->database_ms);
}

static void failure_unpack(struct unpacker *in, struct scan_failure *out)
{
    unpack_array_of(in, 4);
    out->time_ms = unpack_uint(in);
    out->cause = unpack_string(in, SCAN_CAUSE_MAX);
    out->tool_version = unpack_string(in, SCAN_TEXT_MAX);
    out->database_ms = unpack_uint(in);
}

bool scan_unpack(struct bytes key, struct bytes value, struct scan_record *out)
{
    struct unpacker in;

    *out = (struct scan_record){.scanner = key};
    key_take_digest(&out->scanner, &out->digest);
    unpack_start(&in, value);
    unpack_array_of(&in, 3);
    out->has_result = !unpack_nil(&in);
    if (out->has_result) {
        result_unpack(&in, &out->result);
    }
    out->has_failure = !unpack_nil(&in);
    if (out->has_failure) {
        failure_unpack(&in, &out->failure);
    }
    unpack_digest(&in, &out->offered_list);
    record_check(&in, TABLE_SCANS);
    return out->has_result || out->has_failure;
}

bool scan_next(struct table_cursor *cursor, struct scan_record *out)
{
    while (table_cursor_next(cursor)) {
        if (scan_unpack(cursor->key, cursor->value, out)) {
            return true;
        }
    }
    return false;
}

struct table_cursor scan_cursor(struct catalog_txn *txn, const struct digest *digest)
{
    struct table_key prefix = {.size = 0};

    if (digest != NULL) {
        prefix = key_of_digest(digest);
    }
    return table_cursor_under(txn, TABLE_SCANS, table_key_view(&prefix));
}

struct table_cursor scan_cursor_after(struct catalog_txn *txn, const struct digest *digest)
{
    struct table_key from = {.size = 0};

    if (digest->algorithm != 0) {
        from = key_of_digest(digest);
        from.data[from.size++] = 1; /* After all keys that have a NUL there. */
    }
    return table_cursor(txn, TABLE_SCANS, table_key_view(&from), 0);
}

/* The row, or an empty one. Its scanner is the caller's. */
static struct scan_record row_read(struct catalog_txn *txn, const struct digest *digest,
                                   struct bytes scanner)
{
    struct table_key key = row_key(digest, scanner);
    struct scan_record row = {.digest = *digest};
    struct bytes value;

    if (table_get(txn, TABLE_SCANS, table_key_view(&key), &value) == OK) {
        (void)scan_unpack(table_key_view(&key), value, &row);
    }
    row.scanner = scanner;
    return row;
}

enum error catalog_scan(struct catalog_txn *txn, const struct digest *digest, struct bytes scanner,
                        struct scan_record *out)
{
    struct table_key key;

    if (digest->algorithm == 0 || scanner.size == 0 || scanner.size > ACCOUNT_NAME_MAX) {
        return ERROR_NOT_FOUND;
    }
    key = row_key(digest, scanner);
    ROW_FOR_EACH (row, table_cursor_under(txn, TABLE_SCANS, table_key_view(&key))) {
        return row.key.size == key.size && scan_unpack(row.key, row.value, out) ? OK
                                                                                : ERROR_NOT_FOUND;
    }
    return ERROR_NOT_FOUND;
}

/* A row's use of a list goes from one to the other; either may be none. */
static void list_exchange(struct catalog_txn *txn, const struct digest *from,
                          const struct digest *to)
{
    if (digest_equal(from, to)) {
        return;
    }
    if (to->algorithm != 0) {
        content_ref(txn, to);
    }
    if (from->algorithm != 0 && content_unref(txn, from)) {
        lease_grant(txn, BYTES_NONE, from, command_time(txn));
    }
}

static void row_write(struct catalog_txn *txn, const struct scan_record *row)
{
    struct scan_record old = row_read(txn, &row->digest, row->scanner);
    struct table_key key = row_key(&row->digest, row->scanner);
    struct buffer value;

    buffer_init(&value, RECORD_MAX);
    pack_array(&value, 3);
    if (row->has_result) {
        result_pack(&value, &row->result);
    } else {
        pack_nil(&value);
    }
    if (row->has_failure) {
        failure_pack(&value, &row->failure);
    } else {
        pack_nil(&value);
    }
    pack_digest(&value, &row->offered_list);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_SCANS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
    /* In this order, so that an offered list that becomes the result's is never unused. */
    list_exchange(txn, &old.result.package_list, &row->result.package_list);
    list_exchange(txn, &old.offered_list, &row->offered_list);
}

/* --- the end of rows -------------------------------------------------------------------------- */

static void row_end(struct catalog_txn *txn, struct bytes key)
{
    static const struct digest none;
    struct scan_record row;
    struct bytes value;

    CHECK(table_get(txn, TABLE_SCANS, key, &value) == OK);
    (void)scan_unpack(key, value, &row);
    CHECK(table_delete(txn, TABLE_SCANS, key) == OK);
    list_exchange(txn, &row.result.package_list, &none);
    list_exchange(txn, &row.offered_list, &none);
}

static bool is_manifest_somewhere(struct catalog_txn *txn, const struct digest *digest)
{
    struct manifest_record manifest;
    struct bytes repository;

    CONTENT_USER_FOR_EACH (repository, txn, digest) {
        if (catalog_manifest(txn, repository, digest, &manifest) == OK) {
            return true;
        }
    }
    return false;
}

void scans_see_removals(struct catalog_txn *txn)
{
    const struct undo *undo = &txn->catalog->undo;
    struct undo_change change;
    struct table_key key;
    struct digest digest;

    for (size_t end = undo->changes.size;
         table_count(txn, TABLE_SCANS) > 0 && undo_change_at(undo, end, &change);
         end = change.start) {
        if (change.table != TABLE_REPOSITORY_MANIFESTS || !change.existed) {
            continue;
        }
        (void)key_take_name(&change.key);
        key_take_digest(&change.key, &digest);
        while (table_first_key(scan_cursor(txn, &digest), &key) &&
               !is_manifest_somewhere(txn, &digest)) {
            row_end(txn, table_key_view(&key));
        }
    }
}

void scans_end_of_scanner(struct catalog_txn *txn, struct bytes scanner)
{
    struct table_key key = {.size = 0};

    while (table_first_key(table_cursor_page(txn, TABLE_SCANS, BYTES_NONE, table_key_view(&key)),
                           &key)) {
        struct bytes name = table_key_view(&key);
        struct digest digest;

        key_take_digest(&name, &digest);
        if (bytes_equal(name, scanner)) {
            row_end(txn, table_key_view(&key));
        }
    }
}

/* --- rules of all commands -------------------------------------------------------------------- */

bool scan_is_possible(struct catalog_txn *txn, const struct scanner_record *scanner,
                      const struct digest *digest)
{
    struct manifest_record manifest;
    struct bytes repository;

    if (digest->algorithm == 0) {
        return false;
    }
    CONTENT_USER_FOR_EACH (repository, txn, digest) {
        if (scanner_covers(txn, scanner, repository) &&
            catalog_manifest(txn, repository, digest, &manifest) == OK &&
            manifest_is_runnable(&manifest)) {
            return true;
        }
    }
    return false;
}

/* The scanner as its proposer saw it: [name, tool, key]. */
static void sender_pack(struct buffer *out, const struct scanner_record *scanner)
{
    pack_array(out, 3);
    pack_string(out, scanner->name);
    pack_uint(out, scanner->tool);
    pack_string(out, scanner->key);
}

/* Read it, and check that it is still so. *name is borrowed from the command. */
static bool sender_check(struct catalog_txn *txn, struct unpacker *in, struct bytes *name,
                         struct outcome *outcome)
{
    struct scanner_record scanner;
    struct bytes key;
    uint64_t tool;

    unpack_array_of(in, 3);
    *name = unpack_string(in, ACCOUNT_NAME_MAX);
    tool = unpack_uint(in);
    key = unpack_string(in, SCANNER_KEY_MAX);
    if (unpack_status(in) != OK) {
        return body_check(in, outcome);
    }
    if (catalog_scanner(txn, *name, &scanner) != OK || scanner.tool == SCANNER_NO_TOOL ||
        scanner.tool != tool || !bytes_equal(scanner.key, key)) {
        (void)outcome_fail(outcome, ERROR_DENIED,
                           "the scanner " BYTES_FMT " was deleted, or has another tool or key now",
                           BYTES_ARG(*name));
        return false;
    }
    return true;
}

static bool is_possible_for(struct catalog_txn *txn, struct bytes name, const struct digest *digest)
{
    struct scanner_record scanner;

    return catalog_scanner(txn, name, &scanner) == OK && scan_is_possible(txn, &scanner, digest);
}

static bool database_check(const struct command_context *context, uint64_t database_ms,
                           struct outcome *outcome)
{
    if (database_ms > context->time_ms + DATABASE_AHEAD_MAX_MS) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "the time of the database is more than a day in the future");
        return false;
    }
    return true;
}

/* --- scan.record: [sender, digest, part, list or result or failure] ------------------------------
 * list: [digest, size, slot, [holder, ...], as of] */

static void record_begin(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct scanner_record *scanner, const struct digest *digest,
                         enum part part)
{
    command_begin(out, COMMAND_SCAN_RECORD, id, actor);
    pack_array(out, 4);
    sender_pack(out, scanner);
    pack_digest(out, digest);
    pack_uint(out, part);
}

void command_scan_list(struct buffer *out, const struct command_id *id, struct bytes actor,
                       const struct scanner_record *scanner, const struct digest *digest,
                       const struct digest *list, uint64_t size, unsigned slot,
                       const struct claim *claim)
{
    record_begin(out, id, actor, scanner, digest, PART_LIST);
    pack_array(out, 5);
    pack_digest(out, list);
    pack_uint(out, size);
    pack_uint(out, slot);
    holders_pack(out, claim->holders, claim->n_holders);
    pack_uint(out, claim->as_of_ms);
}

void command_scan_result(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct scanner_record *scanner, const struct digest *digest,
                         const struct kept_result *result)
{
    record_begin(out, id, actor, scanner, digest, PART_RESULT);
    result_pack(out, result);
}

void command_scan_failure(struct buffer *out, const struct command_id *id, struct bytes actor,
                          const struct scanner_record *scanner, const struct digest *digest,
                          const struct scan_failure *failure)
{
    record_begin(out, id, actor, scanner, digest, PART_FAILURE);
    failure_pack(out, failure);
}

static void take_list(const struct command_context *context, struct unpacker *body,
                      const struct digest *digest, struct bytes scanner, struct outcome *outcome)
{
    uint64_t size, slot, holders[HOLDERS_MAX];
    struct catalog_txn *txn = context->txn;
    struct claim claim = {.holders = holders};
    struct scan_record row;
    struct blob_record blob;
    struct digest list;

    unpack_array_of(body, 5);
    unpack_digest(body, &list);
    size = unpack_uint(body);
    slot = unpack_uint(body);
    claim.n_holders = holders_unpack(body, holders);
    claim.as_of_ms = unpack_uint(body);
    if (!body_check(body, outcome)) {
        return;
    }
    if (list.algorithm == 0 || slot >= PLACEMENT_SLOTS ||
        (catalog_blob(txn, &list, &blob) == OK && blob.size != size)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "the facts of a package list are not sound");
        return;
    }
    if (claim_check(txn, &list, claim.as_of_ms, outcome) &&
        write_quorum_check(txn, BYTES_NONE, &list, &claim, outcome)) {
        blob_register(txn, &list, size, (unsigned)slot, &claim, context->time_ms);
        if (catalog_uses(txn, &list) == 0) {
            blob_set_copies(txn, &list, 0, true);
        }
        row = row_read(txn, digest, scanner);
        row.offered_list = list;
        row_write(txn, &row);
    }
}

static void take_result(const struct command_context *context, struct unpacker *body,
                        const struct digest *digest, struct bytes scanner, struct outcome *outcome)
{
    struct scan_record old = row_read(context->txn, digest, scanner);
    struct scan_record row = {.digest = *digest, .scanner = scanner, .has_result = true};
    const struct digest *list = &row.result.package_list;

    result_unpack(body, &row.result);
    row.result.time_ms = context->time_ms;
    if (!body_check(body, outcome) || !database_check(context, row.result.database_ms, outcome)) {
        return;
    }
    if (row.result.database_ms < old.result.database_ms) {
        (void)outcome_fail(outcome, ERROR_CONFLICT,
                           "the image has a result from a newer database already");
    } else if (list->algorithm != 0 && !digest_equal(list, &old.result.package_list) &&
               !digest_equal(list, &old.offered_list)) {
        (void)outcome_fail(outcome, ERROR_BLOB_UNKNOWN,
                           "the result names a package list that was not handed in for the image");
    } else {
        row_write(context->txn, &row);
    }
}

static void take_failure(const struct command_context *context, struct unpacker *body,
                         const struct digest *digest, struct bytes scanner, struct outcome *outcome)
{
    struct scan_record row = row_read(context->txn, digest, scanner);

    failure_unpack(body, &row.failure);
    row.failure.time_ms = context->time_ms;
    row.has_failure = true;
    row.offered_list = (struct digest){0};
    if (body_check(body, outcome) && database_check(context, row.failure.database_ms, outcome)) {
        row_write(context->txn, &row);
    }
}

bool scan_record_is_result(struct unpacker body, struct digest *digest, struct bytes *scanner)
{
    struct unpacker sender;

    unpack_array_of(&body, 4);
    sender = unpack_items(unpack_raw(&body));
    *scanner = unpack_string(&sender, ACCOUNT_NAME_MAX);
    unpack_digest(&body, digest);
    return unpack_uint(&body) == PART_RESULT && unpack_status(&body) == OK &&
           digest->algorithm != 0 && account_name_is_valid(*scanner);
}

void apply_scan_record(const struct command_context *context, struct unpacker *body,
                       struct outcome *outcome)
{
    struct bytes scanner;
    struct digest digest;
    uint64_t part;

    unpack_array_of(body, 4);
    if (!sender_check(context->txn, body, &scanner, outcome)) {
        return;
    }
    unpack_digest(body, &digest);
    part = unpack_uint(body);
    if (unpack_status(body) != OK || part > PART_FAILURE) {
        (void)outcome_fail(outcome, ERROR_INVALID, "not the record of a scan");
    } else if (!is_possible_for(context->txn, scanner, &digest)) {
        (void)outcome_fail(outcome, ERROR_MANIFEST_UNKNOWN,
                           "no repository that " BYTES_FMT " scans has this image",
                           BYTES_ARG(scanner));
    } else if (part == PART_LIST) {
        take_list(context, body, &digest, scanner, outcome);
    } else if (part == PART_RESULT) {
        take_result(context, body, &digest, scanner, outcome);
    } else {
        take_failure(context, body, &digest, scanner, outcome);
    }
}

/* --- scan.same: [sender, tool version, database_ms, [[digest, fingerprint], ...]] -> renewed -- */

void command_scan_same(struct buffer *out, const struct command_id *id, struct bytes actor,
                       const struct scanner_record *scanner, struct bytes tool_version,
                       uint64_t database_ms, const struct scan_renewal *images, size_t n)
{
    PRE(n <= SCAN_SAME_MAX);
    command_begin(out, COMMAND_SCAN_SAME, id, actor);
    pack_array(out, 4);
    sender_pack(out, scanner);
    pack_string(out, tool_version);
    pack_uint(out, database_ms);
    pack_array(out, n);
    for (size_t i = 0; i < n; i++) {
        pack_array(out, 2);
        pack_digest(out, &images[i].digest);
        pack_bin(out, images[i].fingerprint);
    }
}

uint64_t scan_same_count(struct bytes body)
{
    struct unpacker in;

    unpack_start(&in, body);
    return unpack_uint(&in);
}

/* news: the time, the version and the database's time. */
static bool row_renew(struct catalog_txn *txn, struct bytes scanner,
                      const struct scan_renewal *image, const struct kept_result *news)
{
    struct scan_record row;

    if (!is_possible_for(txn, scanner, &image->digest)) {
        return false;
    }
    row = row_read(txn, &image->digest, scanner);
    if (!row.has_result || news->database_ms < row.result.database_ms ||
        !bytes_equal(image->fingerprint, row.result.fingerprint)) {
        return false;
    }
    row.result.time_ms = news->time_ms;
    row.result.tool_version = news->tool_version;
    row.result.database_ms = news->database_ms;
    row.has_failure = false;
    row_write(txn, &row);
    return true;
}

void apply_scan_same(const struct command_context *context, struct unpacker *body,
                     struct outcome *outcome)
{
    struct kept_result news = {.time_ms = context->time_ms};
    uint64_t n_renewed = 0;
    struct bytes scanner;
    size_t n;

    unpack_array_of(body, 4);
    if (!sender_check(context->txn, body, &scanner, outcome)) {
        return;
    }
    news.tool_version = unpack_string(body, SCAN_TEXT_MAX);
    news.database_ms = unpack_uint(body);
    n = unpack_array(body);
    for (size_t i = 0; i < n && i < SCAN_SAME_MAX && unpack_status(body) == OK; i++) {
        struct scan_renewal image;

        unpack_array_of(body, 2);
        unpack_digest(body, &image.digest);
        image.fingerprint = unpack_bin(body, SCAN_TEXT_MAX);
        n_renewed += unpack_status(body) == OK && row_renew(context->txn, scanner, &image, &news);
    }
    if (body_check(body, outcome) && database_check(context, news.database_ms, outcome)) {
        pack_uint(&outcome->body, n_renewed);
    }
}

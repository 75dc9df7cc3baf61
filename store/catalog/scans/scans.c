/* The rows of scans, and their end.
 *
 *   TABLE_SCANS: digest, scanner -> [result or nil, failure or nil, offered list, blobs]
 *   result:  [time_ms, tool version, database_ms, system, packages, installed, details,
 *             fingerprint, list]
 *   failure: [time_ms, cause, tool version, database_ms]
 *
 *   blobs:   [findings, names, [[question, time_ms, answer], ...]]; absent if there are none
 *
 * Each blob that a row names is one use of that blob (store/catalog/content/grace.h). */

#include "store/catalog/scans/scans.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json_span.h"
#include "base/pack.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/apply.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/scans/scan_blob.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/table.h"
#include "store/catalog/undo.h"

constexpr size_t EXCERPTS_SIZE_MAX = (size_t)SCAN_EXCERPTS_MAX * (SCAN_EXCERPT_MAX + 128);
constexpr uint64_t EXCERPT_KEPT_MS = 24 * 3600 * 1000;
constexpr size_t RECORD_MAX = SCAN_DETAILS_MAX + SCAN_NAMES_MAX + EXCERPTS_SIZE_MAX + 4096u;

/* --- records ---------------------------------------------------------------------------------- */

static struct table_key row_key(const struct digest *digest, struct bytes scanner)
{
    struct table_key key = key_of_digest(digest);

    table_key_add(&key, scanner);
    return key;
}

void kept_result_pack(struct buffer *out, const struct kept_result *result)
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

void kept_result_unpack(struct unpacker *in, struct kept_result *out)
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

void scan_failure_pack(struct buffer *out, const struct scan_failure *failure)
{
    pack_array(out, 4);
    pack_uint(out, failure->time_ms);
    pack_string(out, failure->cause);
    pack_string(out, failure->tool_version);
    pack_uint(out, failure->database_ms);
}

void scan_failure_unpack(struct unpacker *in, struct scan_failure *out)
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
    bool has_blobs;

    *out = (struct scan_record){.scanner = key};
    key_take_digest(&out->scanner, &out->digest);
    unpack_start(&in, value);
    has_blobs = unpack_array(&in) == 4;
    out->has_result = !unpack_nil(&in);
    if (out->has_result) {
        kept_result_unpack(&in, &out->result);
    }
    out->has_failure = !unpack_nil(&in);
    if (out->has_failure) {
        scan_failure_unpack(&in, &out->failure);
    }
    unpack_digest(&in, &out->offered_list);
    if (has_blobs) {
        unpack_array_of(&in, 3);
        unpack_digest(&in, &out->result.findings);
        unpack_digest(&in, &out->result.names);
        out->result.excerpts = unpack_raw(&in);
    }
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

struct scan_record scan_row_read(struct catalog_txn *txn, const struct digest *digest,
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

bool scan_is_lost(struct catalog_txn *txn, const struct kept_result *result)
{
    return scan_blob_is_lost(txn, &result->findings) || scan_blob_is_lost(txn, &result->names);
}

bool scan_awaits_upgrade(struct catalog_txn *txn, const struct scan_record *row)
{
    static const char *const keys[] = {"report", NULL};
    struct bytes report = BYTES_NONE;

    if (!row->has_result || catalog_level(txn) < LEVEL_12) {
        return false;
    }
    if (row->result.findings.algorithm != 0) {
        json_span_members(row->result.details, keys, &report);
    }
    return report.size == 0;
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
        if (row.key.size != key.size || !scan_unpack(row.key, row.value, out)) {
            return ERROR_NOT_FOUND;
        }
        if (scan_is_lost(txn, &out->result)) {
            out->has_result = false;
            out->result = (struct kept_result){.time_ms = 0};
        }
        return out->has_result || out->has_failure ? OK : ERROR_NOT_FOUND;
    }
    return ERROR_NOT_FOUND;
}

void scan_row_write(struct catalog_txn *txn, const struct scan_record *row)
{
    struct scan_record old = scan_row_read(txn, &row->digest, row->scanner);
    struct table_key key = row_key(&row->digest, row->scanner);
    bool has_blobs = row->result.findings.algorithm != 0;
    struct buffer value;

    buffer_init(&value, RECORD_MAX);
    pack_array(&value, has_blobs ? 4 : 3);
    if (row->has_result) {
        kept_result_pack(&value, &row->result);
    } else {
        pack_nil(&value);
    }
    if (row->has_failure) {
        scan_failure_pack(&value, &row->failure);
    } else {
        pack_nil(&value);
    }
    pack_digest(&value, &row->offered_list);
    if (has_blobs) {
        pack_array(&value, 3);
        pack_digest(&value, &row->result.findings);
        pack_digest(&value, &row->result.names);
        if (row->result.excerpts.size > 0) {
            buffer_append(&value, row->result.excerpts);
        } else {
            pack_array(&value, 0);
        }
    }
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_SCANS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
    /* In this order, so that an offered list that becomes the result's is never unused. */
    scan_blob_exchange(txn, &old.result.package_list, &row->result.package_list);
    scan_blob_exchange(txn, &old.offered_list, &row->offered_list);
    scan_blob_exchange(txn, &old.result.findings, &row->result.findings);
    scan_blob_exchange(txn, &old.result.names, &row->result.names);
}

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

/* --- excerpts --------------------------------------------------------------------------------- */

static bool excerpt_next(struct unpacker *in, struct scan_excerpt *out)
{
    unpack_array_of(in, 3);
    unpack_digest(in, &out->question);
    out->time_ms = unpack_uint(in);
    out->answer = unpack_bin(in, SCAN_EXCERPT_MAX);
    return unpack_status(in) == OK;
}

bool scan_excerpt_find(const struct kept_result *result, const struct digest *question,
                       struct bytes *out)
{
    struct scan_excerpt excerpt;

    PACKED_FOR_EACH (excerpt, result->excerpts, excerpt_next) {
        if (digest_equal(&excerpt.question, question)) {
            *out = excerpt.answer;
            return true;
        }
    }
    return false;
}

void scan_excerpts_renew(struct kept_result *result, const struct scan_excerpt *added,
                         uint64_t now_ms, struct buffer *out)
{
    struct scan_excerpt kept[SCAN_EXCERPTS_MAX], excerpt; /* The newest first. */
    size_t n = 0;

    if (added != NULL) {
        kept[n++] = *added;
    }
    PACKED_FOR_EACH (excerpt, result->excerpts, excerpt_next) {
        if (n < SCAN_EXCERPTS_MAX && excerpt.time_ms + EXCERPT_KEPT_MS > now_ms &&
            (added == NULL || !digest_equal(&excerpt.question, &added->question))) {
            kept[n++] = excerpt;
        }
    }
    buffer_init(out, EXCERPTS_SIZE_MAX);
    pack_array(out, n);
    for (size_t i = 0; i < n; i++) {
        pack_array(out, 3);
        pack_digest(out, &kept[i].question);
        pack_uint(out, kept[i].time_ms);
        pack_bin(out, kept[i].answer);
    }
    CHECK(buffer_status(out) == OK);
    result->excerpts = buffer_view(out);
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
    scan_blob_exchange(txn, &row.result.package_list, &none);
    scan_blob_exchange(txn, &row.offered_list, &none);
    scan_blob_exchange(txn, &row.result.findings, &none);
    scan_blob_exchange(txn, &row.result.names, &none);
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

/* Move the key on to the scanner's next row. False: there is none. */
static bool find_next_of(struct catalog_txn *txn, struct bytes scanner, struct table_key *key)
{
    ROW_FOR_EACH (row, table_cursor_page(txn, TABLE_SCANS, BYTES_NONE, table_key_view(key))) {
        struct bytes name = row.key;
        struct digest digest;

        key_take_digest(&name, &digest);
        if (bytes_equal(name, scanner)) {
            *key = row_key(&digest, scanner);
            return true;
        }
    }
    return false;
}

bool scans_end_of_scanner(struct catalog_txn *txn, struct bytes scanner)
{
    struct table_key key = {.size = 0};

    for (size_t n = 0; find_next_of(txn, scanner, &key); n++) {
        if (n == SCAN_ENDS_MAX) {
            return false;
        }
        row_end(txn, table_key_view(&key));
    }
    return true;
}

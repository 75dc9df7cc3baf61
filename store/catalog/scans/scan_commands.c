#include "store/catalog/scans/scan_commands.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/replay.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/scans/scans.h"

/* No result replaces one of a newer database, so a time far ahead would stop all later scans. */
constexpr unsigned DATABASE_AHEAD_MAX_MS = 24 * 3600 * 1000;

/* What a scan.record carries. In the log: append only. */
enum part { PART_LIST, PART_RESULT, PART_FAILURE, PART_STORED, PART_MIGRATED, PART_EXCERPT };

/* --- rules of all commands -------------------------------------------------------------------- */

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
                           "the scanner " BYTES_FMT " was deleted, or its tool or key was changed",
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

/* Does the row have a result that one from a database of this time must not replace? */
static bool has_newer_result(struct catalog_txn *txn, const struct scan_record *row,
                             uint64_t database_ms)
{
    struct scanner_record scanner;

    return database_ms < row->result.database_ms &&
           (catalog_scanner(txn, row->scanner, &scanner) != OK || scanner.lists_from_ms == 0 ||
            row->result.time_ms > scanner.lists_from_ms);
}

static bool database_check(const struct command_context *context, uint64_t database_ms,
                           struct outcome *outcome)
{
    if (database_ms > context->now_ms + DATABASE_AHEAD_MAX_MS) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "the time of the database is more than a day in the future");
        return false;
    }
    return true;
}

/* --- scan.record: [sender, digest, part, its content] ------------------------------------------
 * list:     a blob (scan_blob.h)
 * stored:   [news, result, findings blob, names blob or nil]
 * migrated: [digest of the details, summary, findings blob, names blob or nil]
 * excerpt:  [findings, question, answer]
 *
 * Only earlier releases propose a blob of names, and the parts "result" and "migrated". */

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
                       const struct scan_blob *list)
{
    record_begin(out, id, actor, scanner, digest, PART_LIST);
    scan_blob_pack(out, list);
}

void command_scan_failure(struct buffer *out, const struct command_id *id, struct bytes actor,
                          const struct scanner_record *scanner, const struct digest *digest,
                          const struct scan_failure *failure)
{
    record_begin(out, id, actor, scanner, digest, PART_FAILURE);
    scan_failure_pack(out, failure);
}

void command_scan_stored(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct scanner_record *scanner, const struct digest *digest,
                         const struct kept_result *result, const struct scan_blob *report,
                         struct bytes news)
{
    record_begin(out, id, actor, scanner, digest, PART_STORED);
    pack_array(out, 4);
    pack_string(out, news);
    kept_result_pack(out, result);
    scan_blob_pack(out, report);
    pack_nil(out);
}

void command_scan_excerpt(struct buffer *out, const struct command_id *id, struct bytes actor,
                          const struct scanner_record *scanner, const struct digest *digest,
                          const struct digest *findings, const struct scan_excerpt *excerpt)
{
    record_begin(out, id, actor, scanner, digest, PART_EXCERPT);
    pack_array(out, 3);
    pack_digest(out, findings);
    pack_digest(out, &excerpt->question);
    pack_bin(out, excerpt->answer);
}

/* The two blobs with which a body ends. */
static bool take_blobs(const struct command_context *context, struct unpacker *body,
                       struct kept_result *result, struct outcome *outcome)
{
    return scan_blob_take(context, body, false, &result->findings, outcome) &&
           (unpack_nil(body) ? body_check(body, outcome)
                             : scan_blob_take(context, body, true, &result->names, outcome));
}

static void take_list(const struct command_context *context, struct unpacker *body,
                      const struct digest *digest, struct bytes scanner, struct outcome *outcome)
{
    struct scan_record row;
    struct digest list;

    if (scan_blob_take(context, body, true, &list, outcome)) {
        row = scan_row_read(context->txn, digest, scanner);
        row.offered_list = list;
        scan_row_write(context->txn, &row);
    }
}

static void replace_result(const struct command_context *context, struct scan_record *row,
                           struct outcome *outcome)
{
    struct scan_record old = scan_row_read(context->txn, &row->digest, row->scanner);
    const struct digest *list = &row->result.package_list;

    row->result.time_ms = context->stamp_ms;
    if (!database_check(context, row->result.database_ms, outcome)) {
        return;
    }
    if (digest_equal(&row->result.findings, &old.result.findings)) {
        row->result.excerpts = old.result.excerpts;
    }
    if (has_newer_result(context->txn, &old, row->result.database_ms) &&
        !scan_is_lost(context->txn, &old.result)) {
        (void)outcome_fail(outcome, ERROR_CONFLICT,
                           "the image already has a result from a newer database");
    } else if (list->algorithm != 0 && !digest_equal(list, &old.result.package_list) &&
               !digest_equal(list, &old.offered_list)) {
        (void)outcome_fail(
            outcome, ERROR_BLOB_UNKNOWN,
            "the result references a package list that was not submitted for the image");
    } else {
        scan_row_write(context->txn, row);
    }
}

static void take_result(const struct command_context *context, struct unpacker *body,
                        const struct digest *digest, struct bytes scanner, struct outcome *outcome)
{
    struct scan_record row = {.digest = *digest, .scanner = scanner, .has_result = true};

    kept_result_unpack(body, &row.result);
    if (body_check(body, outcome)) {
        replace_result(context, &row, outcome);
    }
}

static void take_stored(const struct command_context *context, struct unpacker *body,
                        const struct digest *digest, struct bytes scanner, struct outcome *outcome)
{
    struct scan_record row = {.digest = *digest, .scanner = scanner, .has_result = true};

    unpack_array_of(body, 4);
    (void)unpack_string(body, SCAN_NEWS_MAX);
    kept_result_unpack(body, &row.result);
    if (take_blobs(context, body, &row.result, outcome)) {
        replace_result(context, &row, outcome);
    }
}

static void take_migrated(const struct command_context *context, struct unpacker *body,
                          const struct digest *digest, struct bytes scanner,
                          struct outcome *outcome)
{
    struct digest seen, details, names = {};
    struct kept_result moved = {.time_ms = 0};
    struct scan_record row;

    unpack_array_of(body, 4);
    unpack_digest(body, &seen);
    moved.details = unpack_string(body, SCAN_DETAILS_MAX);
    if (!take_blobs(context, body, &moved, outcome)) {
        return;
    }
    row = scan_row_read(context->txn, digest, scanner);
    digest_of(DIGEST_SHA256, row.result.details, &details);
    if (row.result.installed.size > 0) {
        digest_of(DIGEST_SHA256, row.result.installed, &names);
    }
    if (!row.has_result || row.result.findings.algorithm != 0 || !digest_equal(&details, &seen) ||
        !digest_equal(&names, &moved.names)) {
        (void)outcome_fail(outcome, ERROR_CONFLICT,
                           "the image has received another result in the meantime");
        return;
    }
    row.result.details = moved.details;
    row.result.installed = BYTES_NONE;
    row.result.findings = moved.findings;
    row.result.names = moved.names;
    scan_row_write(context->txn, &row);
}

static void take_excerpt(const struct command_context *context, struct unpacker *body,
                         const struct digest *digest, struct bytes scanner, struct outcome *outcome)
{
    struct scan_record row = scan_row_read(context->txn, digest, scanner);
    struct scan_excerpt excerpt = {.time_ms = context->stamp_ms};
    struct digest findings;
    struct buffer excerpts;

    unpack_array_of(body, 3);
    unpack_digest(body, &findings);
    unpack_digest(body, &excerpt.question);
    excerpt.answer = unpack_bin(body, SCAN_EXCERPT_MAX);
    if (!body_check(body, outcome)) {
        return;
    }
    if (findings.algorithm == 0 || !digest_equal(&findings, &row.result.findings)) {
        (void)outcome_fail(outcome, ERROR_CONFLICT,
                           "the image has received another result in the meantime");
        return;
    }
    scan_excerpts_renew(&row.result, &excerpt, context->stamp_ms, &excerpts);
    scan_row_write(context->txn, &row);
    buffer_release(&excerpts);
}

static void take_failure(const struct command_context *context, struct unpacker *body,
                         const struct digest *digest, struct bytes scanner, struct outcome *outcome)
{
    struct scan_record row = scan_row_read(context->txn, digest, scanner);

    scan_failure_unpack(body, &row.failure);
    row.failure.time_ms = context->stamp_ms;
    row.has_failure = true;
    row.offered_list = (struct digest){};
    if (body_check(body, outcome) && database_check(context, row.failure.database_ms, outcome)) {
        scan_row_write(context->txn, &row);
    }
}

/* Read up to the content. False: it is of another part. */
static bool is_of_part(struct unpacker *body, enum part part, struct digest *digest,
                       struct bytes *scanner)
{
    struct unpacker sender;

    unpack_array_of(body, 4);
    sender = unpack_items(unpack_raw(body));
    *scanner = unpack_string(&sender, ACCOUNT_NAME_MAX);
    unpack_digest(body, digest);
    return unpack_uint(body) == part && unpack_status(body) == OK && digest->algorithm != 0 &&
           account_name_is_valid(*scanner);
}

bool scan_record_is_result(struct unpacker body, struct digest *digest, struct bytes *scanner)
{
    return is_of_part(&body, PART_RESULT, digest, scanner);
}

bool scan_record_has_news(struct unpacker body, struct digest *digest, struct bytes *scanner,
                          struct bytes *news)
{
    if (!is_of_part(&body, PART_STORED, digest, scanner)) {
        return false;
    }
    unpack_array_of(&body, 4);
    *news = unpack_string(&body, SCAN_NEWS_MAX);
    return news->size > 0;
}

void apply_scan_record(const struct command_context *context, struct unpacker *body,
                       struct outcome *outcome)
{
    enum part last = replays_below(context->txn, LEVEL_8) ? PART_FAILURE : PART_EXCERPT;
    struct bytes scanner;
    struct digest digest;
    uint64_t part;

    unpack_array_of(body, 4);
    if (!sender_check(context->txn, body, &scanner, outcome)) {
        return;
    }
    unpack_digest(body, &digest);
    part = unpack_uint(body);
    if (unpack_status(body) != OK || part > last ||
        (part > PART_FAILURE && digest.algorithm == 0)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "malformed scan record");
    } else if (part == PART_MIGRATED) {
        take_migrated(context, body, &digest, scanner, outcome);
    } else if (!is_possible_for(context->txn, scanner, &digest)) {
        (void)outcome_fail(outcome, ERROR_MANIFEST_UNKNOWN,
                           "the image is not in any repository that " BYTES_FMT " scans",
                           BYTES_ARG(scanner));
    } else if (part == PART_LIST) {
        take_list(context, body, &digest, scanner, outcome);
    } else if (part == PART_RESULT) {
        take_result(context, body, &digest, scanner, outcome);
    } else if (part == PART_STORED) {
        take_stored(context, body, &digest, scanner, outcome);
    } else if (part == PART_EXCERPT) {
        take_excerpt(context, body, &digest, scanner, outcome);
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
    struct buffer excerpts;
    struct scan_record row;

    if (!is_possible_for(txn, scanner, &image->digest)) {
        return false;
    }
    row = scan_row_read(txn, &image->digest, scanner);
    if (!row.has_result || has_newer_result(txn, &row, news->database_ms) ||
        !bytes_equal(image->fingerprint, row.result.fingerprint) ||
        scan_is_lost(txn, &row.result) || scan_awaits_upgrade(txn, &row)) {
        return false;
    }
    row.result.time_ms = news->time_ms;
    row.result.tool_version = news->tool_version;
    row.result.database_ms = news->database_ms;
    row.has_failure = false;
    scan_excerpts_renew(&row.result, NULL, news->time_ms, &excerpts);
    scan_row_write(txn, &row);
    buffer_release(&excerpts);
    return true;
}

void apply_scan_same(const struct command_context *context, struct unpacker *body,
                     struct outcome *outcome)
{
    struct kept_result news = {.time_ms = context->stamp_ms};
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

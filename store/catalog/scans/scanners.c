/* The settings of scanners: scanner.put and scanner.set.
 *
 *   TABLE_SCANNERS: account -> [settings, revision, state], or nothing for a scanner without a tool
 *   settings: [tool, key, repositories, database, database_max_age_ms, java_database]
 *   state: [newest_database_ms, lists_from_ms, java_loaded_ms, audited databases, audited indexes,
 *           newest_database]
 *
 * java_database is left out if it is empty, and so is the state. Both need LEVEL_8. A state
 * may lack its last member. */

#include "store/catalog/scans/scanners.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/users.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/content/caches.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/table.h"

constexpr unsigned RECORD_MAX = SCANNER_PATTERNS_MAX * (NAME_MAX_SIZE + 8u) + 4096u;
constexpr unsigned DATABASE_AGE_MIN_MS = 1000;
constexpr uint64_t DATABASE_AGE_MAX_MS = 3650ull * 24 * 3600 * 1000;

const char *const scanner_tool_names[SCANNER_TOOL_N + 1] = {
    [SCANNER_NO_TOOL] = "", [SCANNER_TRIVY] = "trivy", [SCANNER_GRYPE] = "grype"};

/* --- records ---------------------------------------------------------------------------------- */

static void settings_pack(struct buffer *out, const struct scanner_record *record)
{
    pack_array(out, record->java_database.size > 0 ? 6 : 5);
    pack_uint(out, record->tool);
    pack_string(out, record->key);
    if (record->repositories.size > 0) {
        buffer_append(out, record->repositories);
    } else {
        pack_array(out, 0);
    }
    pack_string(out, record->database);
    pack_uint(out, record->database_max_age_ms);
    if (record->java_database.size > 0) {
        pack_string(out, record->java_database);
    }
}

/* Lengths are left to scanner_check(), which can say what is wrong. */
static void settings_unpack(struct unpacker *in, bool may_have_java, struct scanner_record *out)
{
    struct unpacker ahead = *in;
    bool has_java = may_have_java && unpack_array(&ahead) == 6;
    uint64_t tool;

    unpack_array_of(in, has_java ? 6 : 5);
    tool = unpack_uint(in);
    out->tool = tool < SCANNER_TOOL_N ? (enum scanner_tool)tool : SCANNER_TOOL_N;
    out->key = unpack_string(in, SIZE_MAX);
    out->repositories = unpack_raw(in);
    out->database = unpack_string(in, SIZE_MAX);
    out->database_max_age_ms = unpack_uint(in);
    out->java_database = has_java ? unpack_string(in, SIZE_MAX) : BYTES_NONE;
}

static bool has_state(const struct scanner_record *record)
{
    return record->newest_database_ms != 0 || record->lists_from_ms != 0 ||
           record->java_loaded_ms != 0 || record->audited[SCANNER_LOAD_DATABASE].size > 0;
}

static void state_pack(struct buffer *out, const struct scanner_record *record)
{
    pack_array(out, 4 + SCANNER_LOAD_N);
    pack_uint(out, record->newest_database_ms);
    pack_uint(out, record->lists_from_ms);
    pack_uint(out, record->java_loaded_ms);
    for (size_t i = 0; i < SCANNER_LOAD_N; i++) {
        pack_bin(out, record->audited[i]);
    }
    pack_digest(out, &record->newest_database);
}

static void state_unpack(struct unpacker *in, struct scanner_record *out)
{
    struct unpacker ahead = *in;
    bool has_digest = unpack_array(&ahead) == 4 + SCANNER_LOAD_N;

    unpack_array_of(in, (has_digest ? 4u : 3u) + SCANNER_LOAD_N);
    out->newest_database_ms = unpack_uint(in);
    out->lists_from_ms = unpack_uint(in);
    out->java_loaded_ms = unpack_uint(in);
    for (size_t i = 0; i < SCANNER_LOAD_N; i++) {
        out->audited[i] = unpack_bin(in, SIZE_MAX);
    }
    if (has_digest) {
        unpack_digest(in, &out->newest_database);
    }
}

void scanner_unpack(struct bytes name, struct bytes value, struct scanner_record *out)
{
    struct unpacker in;
    size_t n;

    *out = (struct scanner_record){.name = name};
    if (value.size == 0) {
        return;
    }
    unpack_start(&in, value);
    n = unpack_array(&in);
    settings_unpack(&in, true, out);
    out->revision = unpack_uint(&in);
    if (n > 2) {
        state_unpack(&in, out);
    }
    record_check(&in, TABLE_SCANNERS);
    CHECK(out->tool < SCANNER_TOOL_N);
}

enum error catalog_scanner(struct catalog_txn *txn, struct bytes name, struct scanner_record *out)
{
    struct bytes value;

    if (name.size == 0 || name.size > TABLE_KEY_MAX ||
        table_get(txn, TABLE_SCANNERS, name, &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    scanner_unpack(name, value, out);
    return OK;
}

bool catalog_is_scanner(struct catalog_txn *txn, struct bytes account)
{
    struct scanner_record record;

    return catalog_scanner(txn, account, &record) == OK;
}

bool scanner_next(struct table_cursor *cursor, struct scanner_record *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    scanner_unpack(cursor->key, cursor->value, out);
    return true;
}

void scanner_store(struct catalog_txn *txn, const struct scanner_record *record)
{
    struct buffer value;

    buffer_init(&value, RECORD_MAX);
    if (record->tool != SCANNER_NO_TOOL) {
        pack_array(&value, has_state(record) ? 3 : 2);
        settings_pack(&value, record);
        pack_uint(&value, record->revision);
        if (has_state(record)) {
            state_pack(&value, record);
        }
    }
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_SCANNERS, record->name, buffer_view(&value));
    buffer_release(&value);
}

bool scanner_covers(struct catalog_txn *txn, const struct scanner_record *scanner,
                    struct bytes repository)
{
    struct write_rule rule;
    struct bytes pattern;

    if (scanner->tool == SCANNER_NO_TOOL) {
        return false;
    }
    NAME_FOR_EACH (pattern, scanner->repositories) {
        if (repository_glob_match(pattern, repository)) {
            catalog_write_rule(txn, repository, &rule);
            return !write_rule_is_of_receipts(&rule, repository, NULL) &&
                   !catalog_is_cache(txn, repository);
        }
    }
    return false;
}

static bool split_name(struct bytes name, struct bytes *repository, struct bytes *tag)
{
    ptrdiff_t colon = bytes_find(name, ':');

    if (colon < 0) {
        return false;
    }
    *repository = bytes_slice(name, 0, (size_t)colon);
    *tag = bytes_slice(name, (size_t)colon + 1, name.size);
    return true;
}

bool scanner_database(const struct scanner_record *scanner, struct bytes *repository,
                      struct bytes *tag)
{
    return split_name(scanner->database, repository, tag);
}

/* --- rules ------------------------------------------------------------------------------------ */

static enum error check_without_tool(const struct scanner_record *record, struct reason *why)
{
    struct unpacker in;

    unpack_start(&in, record->repositories);
    return record->key.size + record->database.size == 0 && record->database_max_age_ms == 0 &&
                   unpack_array(&in) == 0
               ? OK
               : fail(why, ERROR_INVALID,
                      "key, repositories, database and database_max_age require a tool: trivy or "
                      "grype");
}

static enum error check_repositories(struct bytes patterns, struct reason *why)
{
    struct unpacker in;

    unpack_start(&in, patterns);
    return unpack_array(&in) == 0
               ? fail(why, ERROR_INVALID, "repositories requires a pattern, such as '**'")
               : patterns_check(patterns, SCANNER_PATTERNS_MAX, "repositories", "prod/**", why);
}

static bool is_image_name(struct bytes name)
{
    struct bytes repository, tag;

    return split_name(name, &repository, &tag) && repository_name_is_valid(repository) &&
           tag_is_valid(tag);
}

enum error scanner_check(const struct scanner_record *record, struct reason *why)
{
    if (!account_name_is_valid(record->name)) {
        return fail(why, ERROR_INVALID,
                    "invalid name: use 1 to %d printable bytes without ':', '/' or spaces",
                    ACCOUNT_NAME_MAX);
    }
    if (record->java_database.size > 0 &&
        (record->tool != SCANNER_TRIVY || !is_image_name(record->java_database))) {
        return fail(why, ERROR_INVALID,
                    "java_database requires the tool trivy, and must be a REPOSITORY:TAG in this "
                    "registry, such as ghcr/aquasecurity/trivy-java-db:1");
    }
    if (record->tool == SCANNER_NO_TOOL) {
        return check_without_tool(record, why);
    }
    if (record->tool >= SCANNER_TOOL_N) {
        return fail(why, ERROR_INVALID, "the tool must be trivy or grype");
    }
    if (!is_image_name(record->database)) {
        return fail(why, ERROR_INVALID,
                    "a scanner with a tool needs a database: REPOSITORY:TAG in this registry, "
                    "such as ghcr/aquasecurity/trivy-db:2");
    }
    if (record->key.size == 0 || record->key.size > SCANNER_KEY_MAX) {
        return fail(why, ERROR_INVALID,
                    "a scanner with a tool needs a key: the public Ed25519 key of its workers, as "
                    "PEM");
    }
    if (record->database_max_age_ms < DATABASE_AGE_MIN_MS ||
        record->database_max_age_ms > DATABASE_AGE_MAX_MS) {
        return fail(why, ERROR_INVALID,
                    "database_max_age must be between one second and ten years");
    }
    return check_repositories(record->repositories, why);
}

static size_t count_with_tool(struct catalog_txn *txn)
{
    struct scanner_record record;
    size_t n = 0;

    SCANNER_FOR_EACH (record, txn) {
        n += record.tool != SCANNER_NO_TOOL;
    }
    return n;
}

/* What the workers with another key or database have said is no longer believed. */
static void carry_state(const struct scanner_record *old, uint64_t time_ms,
                        struct scanner_record *record)
{
    bool has_same_key = bytes_equal(old->key, record->key);
    bool has_same_database = bytes_equal(old->database, record->database);
    bool has_same_java = bytes_equal(old->java_database, record->java_database);

    if (old->tool != record->tool) {
        return;
    }
    record->lists_from_ms = has_same_key && has_same_database && has_same_java ? old->lists_from_ms
                                                                               : time_ms;
    if (has_same_key && has_same_database) {
        record->newest_database = old->newest_database;
        record->newest_database_ms = old->newest_database_ms;
        record->audited[SCANNER_LOAD_DATABASE] = old->audited[SCANNER_LOAD_DATABASE];
    }
    if (has_same_key && has_same_java) {
        record->java_loaded_ms = old->java_loaded_ms;
        record->audited[SCANNER_LOAD_JAVA] = old->audited[SCANNER_LOAD_JAVA];
    }
}

/* Add the scanner or replace its settings, if there is room. */
static void scanner_replace(const struct command_context *context, struct scanner_record *record,
                            struct outcome *outcome)
{
    struct scanner_record old = {.tool = SCANNER_NO_TOOL};
    struct catalog_txn *txn = context->txn;
    bool is_new = catalog_scanner(txn, record->name, &old) != OK;

    if (is_new && table_count(txn, TABLE_SCANNERS) >= SCANNERS_MAX) {
        (void)outcome_fail(outcome, ERROR_DENIED, "a cluster can have at most %u scanners",
                           SCANNERS_MAX);
        return;
    }
    if (old.tool == SCANNER_NO_TOOL && record->tool != SCANNER_NO_TOOL &&
        count_with_tool(txn) >= SCANNERS_WITH_TOOL_MAX) {
        (void)outcome_fail(outcome, ERROR_DENIED,
                           "a cluster can have at most %u scanners with a tool",
                           SCANNERS_WITH_TOOL_MAX);
        return;
    }
    /* A tool can match only its own package lists. */
    if (old.tool != SCANNER_NO_TOOL && old.tool != record->tool &&
        !scans_end_of_scanner(txn, record->name)) {
        (void)outcome_fail(outcome, ERROR_DENIED,
                           "cannot change the tool of a scanner that has more than %u results: "
                           "delete the scanner, then create it again",
                           SCAN_ENDS_MAX);
        return;
    }
    if (!replays_below(txn, LEVEL_8)) {
        carry_state(&old, context->stamp_ms, record);
    }
    record->revision = old.revision < context->index ? context->index : old.revision + 1;
    scanner_store(txn, record);
}

/* --- scanner.put: [account, settings] --------------------------------------------------------- */

void command_scanner_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct scanner_record *record)
{
    command_begin(out, COMMAND_SCANNER_PUT, id, actor);
    pack_array(out, 2);
    pack_string(out, record->name);
    settings_pack(out, record);
}

bool scanner_put_read(struct unpacker *body, unsigned level, struct scanner_record *out,
                      struct outcome *outcome)
{
    *out = (struct scanner_record){.revision = 0};
    unpack_array_of(body, 2);
    out->name = unpack_string(body, SIZE_MAX);
    settings_unpack(body, level >= LEVEL_8, out);
    if (body_check(body, outcome)) {
        outcome->error = scanner_check(out, &outcome->why);
    }
    return outcome->error == OK;
}

void apply_scanner_put(const struct command_context *context, struct unpacker *body,
                       struct outcome *outcome)
{
    struct scanner_record record;

    if (scanner_put_read(body, catalog_level(context->txn), &record, outcome)) {
        scanner_replace(context, &record, outcome);
    }
}

/* --- scanner.set: [account, is scanner] -> true if rows are left ------------------------------ */

void command_scanner_set(struct buffer *out, const struct command_id *id, struct bytes actor,
                         struct bytes account, bool is_scanner)
{
    command_begin(out, COMMAND_SCANNER_SET, id, actor);
    pack_array(out, 2);
    pack_string(out, account);
    pack_bool(out, is_scanner);
}

bool scanner_set_has_more(const struct command_result *result)
{
    struct unpacker in;

    unpack_start(&in, result->body);
    return unpack_bool(&in) && unpack_end(&in) == OK;
}

void apply_scanner_set(const struct command_context *context, struct unpacker *body,
                       struct outcome *outcome)
{
    struct scanner_record record = {.tool = SCANNER_NO_TOOL};
    struct catalog_txn *txn = context->txn;
    struct bytes account;
    bool is_scanner;

    unpack_array_of(body, 2);
    account = unpack_string(body, SIZE_MAX);
    is_scanner = unpack_bool(body);
    if (!body_check(body, outcome) || !subject_name_check(account, outcome)) {
        return;
    }
    if (catalog_scanner(txn, account, &record) != OK) {
        record.name = account;
        if (is_scanner) {
            scanner_replace(context, &record, outcome);
        } else {
            (void)outcome_fail(outcome, ERROR_NOT_FOUND, BYTES_FMT " is not a scanner",
                               BYTES_ARG(account));
        }
    } else if (!is_scanner) {
        /* The scanner goes last, so that no row is ever without one. */
        if (record.tool == SCANNER_NO_TOOL || scans_end_of_scanner(txn, account)) {
            CHECK(table_delete(txn, TABLE_SCANNERS, account) == OK);
        } else {
            pack_bool(&outcome->body, true);
        }
    }
}

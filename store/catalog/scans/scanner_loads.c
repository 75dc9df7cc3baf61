/* The databases that the workers of a scanner have loaded.
 *
 *   scanner.loaded: [account, revision, abandoned_ms, [digest, built_ms] for each scanner_load] */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/apply.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/scans/scanners.h"

/* Workers move to a new database one after another, so the last few digests are remembered. */
constexpr unsigned AUDITED_MAX = 8;
constexpr unsigned AUDITED_SIZE = 1024;
constexpr uint64_t AHEAD_MAX_MS = 24 * 3600 * 1000;

static bool is_audited(struct bytes audited, const struct digest *digest)
{
    struct unpacker in = unpack_items(audited);
    struct digest one;

    do {
        unpack_digest(&in, &one);
    } while (unpack_status(&in) == OK && !digest_equal(&one, digest));
    return unpack_status(&in) == OK;
}

static bool is_new(const struct scanner_record *scanner, const struct scanner_loaded *loaded,
                   enum scanner_load kind)
{
    return loaded->digests[kind].algorithm != 0 &&
           !is_audited(scanner->audited[kind], &loaded->digests[kind]);
}

bool scanner_database_is_replaced(const struct scanner_record *scanner, const struct digest *digest,
                                  uint64_t built_ms)
{
    return digest->algorithm == 0 ||
           (!digest_equal(digest, &scanner->newest_database) &&
            (built_ms >= scanner->newest_database_ms ||
             !is_audited(scanner->audited[SCANNER_LOAD_DATABASE], digest)));
}

/* Does the loaded database take the place of the newest? Unless it is both new and newer, the tag
 * decides, so that two workers with different databases cannot replace each other's for ever. If
 * the catalog does not have the tag, each digest gets one turn. */
static bool is_successor(struct catalog_txn *txn, const struct scanner_record *scanner,
                         const struct scanner_loaded *loaded)
{
    const struct digest *digest = &loaded->digests[SCANNER_LOAD_DATABASE];
    bool is_newer = loaded->built_ms[SCANNER_LOAD_DATABASE] > scanner->newest_database_ms;
    bool is_first = is_new(scanner, loaded, SCANNER_LOAD_DATABASE);
    struct bytes repository, name;
    struct tag_record tag;

    if (digest->algorithm == 0 || scanner->newest_database.algorithm == 0) {
        return is_newer || (digest->algorithm != 0 &&
                            loaded->built_ms[SCANNER_LOAD_DATABASE] == scanner->newest_database_ms);
    }
    if (digest_equal(digest, &scanner->newest_database)) {
        return false;
    }
    if (!scanner_database(scanner, &repository, &name) ||
        catalog_tag(txn, repository, name, &tag) != OK) {
        return is_first;
    }
    return (is_first && is_newer) || digest_equal(&tag.digest, digest);
}

/* The record with the newest database after this load. *outdates: the results so far no longer
 * count, though the times of their databases do not show it. */
static struct scanner_record with_newest(struct catalog_txn *txn, const struct scanner_record *old,
                                         const struct scanner_loaded *loaded, bool *outdates)
{
    uint64_t built_ms = loaded->built_ms[SCANNER_LOAD_DATABASE];
    bool succeeds = is_successor(txn, old, loaded);
    struct scanner_record scanner = *old;

    *outdates = succeeds && old->newest_database.algorithm != 0 &&
                built_ms <= old->newest_database_ms;
    if (succeeds || (built_ms != 0 && loaded->abandoned_ms == old->newest_database_ms)) {
        scanner.newest_database_ms = built_ms;
        scanner.newest_database = loaded->digests[SCANNER_LOAD_DATABASE];
    }
    return scanner;
}

bool scanner_loaded_is_news(struct catalog_txn *txn, const struct scanner_record *scanner,
                            const struct scanner_loaded *loaded)
{
    bool outdates;
    struct scanner_record after = with_newest(txn, scanner, loaded, &outdates);

    return after.newest_database_ms != scanner->newest_database_ms ||
           !digest_equal(&after.newest_database, &scanner->newest_database) ||
           is_new(scanner, loaded, SCANNER_LOAD_DATABASE) ||
           is_new(scanner, loaded, SCANNER_LOAD_JAVA);
}

void command_scanner_loaded(struct buffer *out, const struct command_id *id, struct bytes actor,
                            const struct scanner_record *scanner,
                            const struct scanner_loaded *loaded)
{
    command_begin(out, COMMAND_SCANNER_LOADED, id, actor);
    pack_array(out, 3 + SCANNER_LOAD_N);
    pack_string(out, scanner->name);
    pack_uint(out, scanner->revision);
    pack_uint(out, loaded->abandoned_ms);
    for (size_t i = 0; i < SCANNER_LOAD_N; i++) {
        pack_array(out, 2);
        pack_digest(out, &loaded->digests[i]);
        pack_uint(out, loaded->built_ms[i]);
    }
}

/* Append the list of audited digests with one more in front. */
static void remember(struct bytes audited, const struct digest *digest, struct buffer *out)
{
    struct unpacker in;
    size_t n;

    unpack_start(&in, audited);
    n = audited.size > 0 ? unpack_array(&in) : 0;
    n = n < AUDITED_MAX ? n : AUDITED_MAX - 1;
    pack_array(out, n + 1);
    pack_digest(out, digest);
    for (size_t i = 0; i < n; i++) {
        buffer_append(out, unpack_raw(&in));
    }
    CHECK(buffer_status(out) == OK);
}

static void audit(const struct command_context *context, const struct scanner_record *scanner,
                  const struct scanner_loaded *loaded, enum scanner_load kind)
{
    bool is_java = kind == SCANNER_LOAD_JAVA;
    json_t *after = json_pack("{s:o, s:o, s:o}", is_java ? "java_database" : "database",
                              json_of_text(is_java ? scanner->java_database : scanner->database),
                              "digest", json_of_digest(&loaded->digests[kind]), "built",
                              json_of_time(loaded->built_ms[kind]));

    audit_append_change(context, "scanner.database-loaded", scanner->name, NULL, after);
    json_decref(after);
}

static void take(const struct command_context *context, const struct scanner_record *old,
                 const struct scanner_loaded *loaded)
{
    bool outdates;
    struct scanner_record scanner = with_newest(context->txn, old, loaded, &outdates);
    struct buffer audited[SCANNER_LOAD_N];
    bool is_news[SCANNER_LOAD_N];

    for (enum scanner_load kind = 0; kind < SCANNER_LOAD_N; kind++) {
        buffer_init(&audited[kind], AUDITED_SIZE);
        is_news[kind] = is_new(old, loaded, kind);
        if (is_news[kind]) {
            remember(old->audited[kind], &loaded->digests[kind], &audited[kind]);
            scanner.audited[kind] = buffer_view(&audited[kind]);
        }
    }
    scanner.lists_from_ms = outdates ? context->stamp_ms : old->lists_from_ms;
    scanner.java_loaded_ms = is_news[SCANNER_LOAD_JAVA] ? context->stamp_ms : old->java_loaded_ms;
    scanner_store(context->txn, &scanner);
    for (enum scanner_load kind = 0; kind < SCANNER_LOAD_N; kind++) {
        buffer_release(&audited[kind]);
        /* Each write may move the record. */
        if (is_news[kind] && catalog_scanner(context->txn, old->name, &scanner) == OK) {
            audit(context, &scanner, loaded, kind);
        }
    }
}

void apply_scanner_loaded(const struct command_context *context, struct unpacker *body,
                          struct outcome *outcome)
{
    struct scanner_loaded loaded;
    struct scanner_record scanner;
    struct bytes name;
    uint64_t revision;
    bool is_ahead = false;

    unpack_array_of(body, 3 + SCANNER_LOAD_N);
    name = unpack_string(body, ACCOUNT_NAME_MAX);
    revision = unpack_uint(body);
    loaded.abandoned_ms = unpack_uint(body);
    for (size_t i = 0; i < SCANNER_LOAD_N; i++) {
        unpack_array_of(body, 2);
        unpack_digest(body, &loaded.digests[i]);
        loaded.built_ms[i] = unpack_uint(body);
        is_ahead = is_ahead || loaded.built_ms[i] > context->now_ms + AHEAD_MAX_MS;
    }
    if (!body_check(body, outcome)) {
        return;
    }
    if (catalog_scanner(context->txn, name, &scanner) != OK || scanner.tool == SCANNER_NO_TOOL ||
        scanner.revision != revision) {
        (void)outcome_fail(outcome, ERROR_CONFLICT, "the scanner has just been changed");
    } else if (is_ahead) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "the time of the database is more than a day in the future");
    } else if (scanner_loaded_is_news(context->txn, &scanner, &loaded)) {
        take(context, &scanner, &loaded);
    }
}

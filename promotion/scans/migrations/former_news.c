#include "promotion/scans/migrations/former_news.h"

#include "base/bytes.h"
#include "base/json.h"
#include "base/pack.h"
#include "base/text/letters.h"
#include "promotion/record/scan_exceptions.h"
#include "promotion/reports/severity.h"
#include "promotion/scans/scan_changes.h"
#include "promotion/scans/scan_marks.h"
#include "promotion/scans/scan_news.h"
#include "store/catalog/apply.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/replay.h"
#include "store/catalog/scans/exceptions.h"
#include "store/catalog/scans/scan_commands.h"
#include "store/catalog/scans/scans.h"

#include <stdio.h>
#include <string.h>

/* --- the entries of a result (promotion/reports/migrations/former_report.h) ------------------- */

constexpr unsigned TEXT_MAX = 200;

struct entry {
    char id[TEXT_MAX + 1], package[TEXT_MAX + 1]; /* package: "" if unknown. */
    const char *version, *fixed_in;               /* NULL: unknown. */
    size_t severity;
    bool is_fixable;
};

typedef void (*entry_visit)(void *data, const struct entry *entry);

/* Cut off the version of "openssl@3.0.1", which entries have from a package's second version on,
 * and return it. */
static const char *split_version(const json_t *details, char *package)
{
    const json_t *versions = json_object_get(json_object_get(details, "versions"), package);
    char *at = strrchr(package, '@');

    if (versions == NULL && at != NULL && at != package) {
        *at = '\0';
        return at + 1;
    }
    return json_array_size(versions) == 1 ? json_string_value(json_array_get(versions, 0)) : NULL;
}

/* A list of texts such as "CVE-2026-1111 openssl", or only their number. */
static const json_t *entries_of(const json_t *details, size_t severity, bool is_fixable)
{
    const json_t *lists = json_object_get(details, "vulnerabilities");

    return json_object_get(json_object_get(lists, severity_names[severity]),
                           is_fixable ? "fixable" : "unfixable");
}

static void visit_entries(const json_t *details, size_t severity, bool is_fixable,
                          entry_visit visit, void *data)
{
    const json_t *fixes =
        json_object_get(json_object_get(details, "fixes"), severity_names[severity]);
    const json_t *entries = entries_of(details, severity, is_fixable);
    struct entry entry = {.severity = severity, .is_fixable = is_fixable};

    for (size_t i = 0; i < json_array_size(entries); i++) {
        const char *text = json_string_value(json_array_get(entries, i));
        const json_t *fix = is_fixable ? json_array_get(fixes, i) : NULL;
        size_t size;

        if (text == NULL) {
            continue;
        }
        size = strcspn(text, " ");
        snprintf(entry.id, sizeof entry.id, "%.*s", (int)size, text);
        snprintf(entry.package, sizeof entry.package, "%s", text + size + (text[size] == ' '));
        entry.version = split_version(details, entry.package);
        entry.fixed_in = json_string_length(fix) > 0 ? json_string_value(fix) : NULL;
        visit(data, &entry);
    }
}

static void entries_each(const json_t *details, entry_visit visit, void *data)
{
    for (size_t severity = 0; severity < SEVERITIES; severity++) {
        visit_entries(details, severity, false, visit, data);
        visit_entries(details, severity, true, visit, data);
    }
}

static bool is_only_counted(const json_t *details, size_t severity)
{
    return json_is_integer(entries_of(details, severity, false)) ||
           json_is_integer(entries_of(details, severity, true));
}

static json_t *entry_json(const struct entry *entry)
{
    return json_pack("{s:s, s:s?, s:s?, s:s, s:b, s:s?}", "vulnerability", entry->id, "package",
                     entry->package[0] != '\0' ? entry->package : NULL, "version", entry->version,
                     "severity", severity_names[entry->severity], "is_fixable",
                     (int)entry->is_fixable, "fixed_in", entry->fixed_in);
}

/* The first CVE among the aliases of the id, or else the id. */
static const char *common_name(const json_t *details, const char *id)
{
    const json_t *alias;
    size_t i;

    json_array_foreach(json_object_get(json_object_get(details, "aliases"), id), i, alias)
    {
        if (strncmp(id, "CVE-", 4) != 0 && json_string_length(alias) <= TEXT_MAX &&
            bytes_starts_with(json_bytes(alias), BYTES_LITERAL("CVE-"))) {
            return json_string_value(alias);
        }
    }
    return id;
}

/* --- from LEVEL_8 on: changes as in scan_changes.h -------------------------------------------- */

/* What one result says of a vulnerability, over all of its packages. */
struct rating {
    size_t severity; /* The worst; SEVERITIES: the result does not name it. */
    bool is_fixable; /* In some package. */
};

struct comparison {
    const json_t *before, *now;
    json_t *old, *current; /* By name: a rating, as 2 * severity + is_fixable. */
    json_t *changes;
    size_t n_unnamed[SEVERITIES];
};

/* The rating so far, together with the one that is kept under the name. */
static struct rating add_kept(struct rating rating, const json_t *ratings, const char *name)
{
    size_t kept = (size_t)json_member_int(ratings, name, (int64_t)2 * SEVERITIES);

    return (struct rating){kept / 2 < rating.severity ? kept / 2 : rating.severity,
                           rating.is_fixable || kept % 2 == 1};
}

static void keep(json_t *ratings, const char *name, const struct entry *entry)
{
    struct rating sum =
        add_kept((struct rating){entry->severity, entry->is_fixable}, ratings, name);

    json_object_set_new_nocheck(ratings, name,
                                json_integer(2 * (json_int_t)sum.severity + sum.is_fixable));
}

static void note_old(void *data, const struct entry *entry)
{
    struct comparison *comparison = data;

    keep(comparison->old, entry->id, entry);
    keep(comparison->old, common_name(comparison->before, entry->id), entry);
}

/* NULL: none. */
static const char *change_of(const struct comparison *comparison, struct rating old,
                             const struct entry *entry)
{
    if (old.severity == SEVERITIES) {
        return is_only_counted(comparison->before, entry->severity) ? NULL : "new";
    }
    if (entry->severity < old.severity) {
        return "more_severe";
    }
    return entry->is_fixable && !old.is_fixable ? "fixable" : NULL;
}

static void note_current(void *data, const struct entry *entry)
{
    struct comparison *comparison = data;
    const char *name = common_name(comparison->now, entry->id), *change;
    struct rating old = {SEVERITIES, false};
    json_t *details;

    old = add_kept(add_kept(old, comparison->old, name), comparison->old, entry->id);
    change = change_of(comparison, old, entry);
    if (change == NULL || json_object_get(comparison->current, name) != NULL) {
        return;
    }
    keep(comparison->current, name, entry);
    if (json_array_size(comparison->changes) == SCAN_CHANGES_NAMED_MAX) {
        comparison->n_unnamed[entry->severity]++;
        return;
    }
    details = entry_json(entry);
    if (details == NULL) { /* The package's name was cut within a character. */
        struct entry bare = *entry;

        bare.package[0] = '\0';
        details = entry_json(&bare);
    }
    json_object_set_new(details, "vulnerability", json_string(name));
    json_object_set_new(details, "change", json_string(change));
    if (strcmp(change, "more_severe") == 0) {
        json_object_set_new(details, "previous_severity",
                            json_string(severity_names[old.severity]));
    }
    json_array_append_new(comparison->changes, details);
}

static json_t *compare(const json_t *before, const json_t *now)
{
    struct comparison comparison = {before, now, json_object(), json_object(), json_array(), {}};

    entries_each(before, note_old, &comparison);
    entries_each(now, note_current, &comparison);
    for (size_t i = 0; i < SEVERITIES; i++) {
        if (comparison.n_unnamed[i] > 0) {
            json_array_append_new(comparison.changes,
                                  json_pack("{s:s, s:I}", "severity", severity_names[i], "count",
                                            (json_int_t)comparison.n_unnamed[i]));
        }
    }
    json_decref(comparison.old);
    json_decref(comparison.current);
    return comparison.changes;
}

/* --- below LEVEL_8: only new vulnerabilities, once for each stage ---------------------------- */

struct former_news {
    struct scan_news of;
    json_t *before, *now; /* The details of the two results. */
    json_t *known;        /* By name: null if it was there before, else its worst entry. */
    json_t *fresh;        /* The names of the latter, the worst first. */
};

static void note_known(void *data, const struct entry *entry)
{
    struct former_news *news = data;

    json_object_set_new_nocheck(news->known, entry->id, json_null());
    json_object_set_new_nocheck(news->known, common_name(news->before, entry->id), json_null());
}

static void note_new(void *data, const struct entry *entry)
{
    struct former_news *news = data;
    const char *name = common_name(news->now, entry->id);
    json_t *details;

    if (json_object_get(news->known, name) != NULL ||
        json_object_get(news->known, entry->id) != NULL ||
        is_only_counted(news->before, entry->severity)) {
        return;
    }
    details = entry_json(entry); /* NULL: a text was cut within a character. */
    if (details != NULL) {
        json_object_set_new(details, "vulnerability", json_string(name));
        json_object_set_new(news->known, name, details);
        json_array_append_new(news->fresh, json_string(name));
    }
}

/* Append {"pipeline", "stage", "repository", "tag"} if the stage has yet to hear of something. */
static void add_place(struct former_news *news, struct bytes repository, json_t *places)
{
    struct write_rule rule;
    struct bytes tag;
    size_t i = 0;

    catalog_write_rule(news->of.context->txn, repository, &rule);
    if (rule.pipeline.size == 0) {
        return;
    }
    while (
        i < json_array_size(news->fresh) &&
        scan_stage_is_marked(news->of.context, &rule, json_bytes(json_array_get(news->fresh, i)))) {
        i++;
    }
    tag = i < json_array_size(news->fresh) ? scan_news_tag(&news->of, repository) : BYTES_NONE;
    if (tag.size > 0) {
        json_array_append_new(places, scan_news_place(&rule, repository, tag));
    }
}

static void announce_in(const struct former_news *news, json_t *place)
{
    struct write_rule rule = {.pipeline = json_member_bytes(place, "pipeline"),
                              .stage = json_member_bytes(place, "stage")};
    const json_t *name;
    size_t i;

    json_array_foreach(news->fresh, i, name)
    {
        json_t *details;

        if (scan_stage_is_marked(news->of.context, &rule, json_bytes(name))) {
            continue;
        }
        scan_stage_mark(news->of.context, &rule, json_bytes(name));
        details = json_copy(json_object_get(news->known, json_string_value(name)));
        json_object_update(details, place);
        json_object_del(details, "pipeline");
        json_object_set_new(details, "digest", json_of_digest(&news->of.digest));
        json_object_set_new(details, "scanner", json_of_text(news->of.scanner));
        audit_append(news->of.context, "vulnerability.found", rule.pipeline, BYTES_NONE, details);
    }
}

/* The places are collected first: what is borrowed from the transaction ends with a write. */
static void announce(struct former_news *news)
{
    json_t *places = json_array(), *place;
    struct bytes repository;
    size_t i;

    CONTENT_USER_FOR_EACH (repository, news->of.context->txn, &news->of.digest) {
        if (news->of.looks++ >= SCAN_LOOKS_MAX) {
            break;
        }
        add_place(news, repository, places);
    }
    json_array_foreach(places, i, place)
    {
        announce_in(news, place);
    }
    json_decref(places);
}

static void announce_to_stages(struct former_news *news)
{
    news->known = json_object();
    news->fresh = json_array();
    entries_each(news->before, note_known, news);
    entries_each(news->now, note_new, news);
    if (json_array_size(news->fresh) > 0) {
        announce(news);
    }
    json_decref(news->known);
    json_decref(news->fresh);
}

/* --- scan.record ------------------------------------------------------------------------------ */

/* NULL: there is no result, or it is about nothing. The caller's. */
static json_t *read_details(const struct former_news *news)
{
    struct scan_record row;
    json_t *details = NULL;

    if (catalog_scan(news->of.context->txn, &news->of.digest, news->of.scanner, &row) == OK &&
        row.has_result && json_parse(row.result.details, SCAN_DETAILS_MAX, &details, NULL) == OK &&
        json_object_get(details, "nothing") != NULL) {
        json_decref(details);
        return NULL;
    }
    return details;
}

void apply_scan_record_with_former_news(const struct command_context *context,
                                        struct unpacker *body, struct outcome *outcome)
{
    struct former_news news = {.of.context = context};

    if (scan_record_is_result(*body, &news.of.digest, &news.of.scanner)) {
        news.before = read_details(&news);
    }
    apply_scan_record(context, body, outcome);
    if (news.before != NULL && outcome->error == OK) {
        news.now = read_details(&news);
        if (!replays_below(context->txn, LEVEL_8)) {
            json_t *changes = compare(news.before, news.now);

            scan_news_announce(context, &news.of.digest, news.of.scanner, changes);
            json_decref(changes);
        } else {
            announce_to_stages(&news);
        }
    }
    json_decref(news.before);
    json_decref(news.now);
}

/* --- exceptions ------------------------------------------------------------------------------- */

void former_news_mark(struct catalog_txn *txn, const json_t *set, json_t *change)
{
    const char *id = json_member_string(change, "vulnerability");
    char key[EXCEPTION_TEXT_MAX + 1];
    const json_t *one;
    size_t i;

    if (id == NULL || strlen(id) >= sizeof key) {
        return;
    }
    snprintf(key, sizeof key, "%s", id);
    letters_to_capitals(key);
    json_array_foreach(json_object_get(set, key), i, one)
    {
        struct bytes only = json_member_bytes(one, "package");

        if (only.size == 0 || bytes_equal(only, json_member_bytes(change, "package"))) {
            json_object_update_new(
                change, json_pack("{s:o*}", "exception",
                                  scan_exception_json(txn, json_member_string(one, "name"))));
            return;
        }
    }
}

void former_news_make(json_t *changes)
{
    for (size_t i = 0; i < json_array_size(changes); i++) {
        json_object_del(json_array_get(changes, i), "aliases");
    }
}

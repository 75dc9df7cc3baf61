#include "node/scans/need.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/log.h"
#include "base/text/name.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/stage_sources.h"
#include "promotion/reports/scan_gaps.h"
#include "store/catalog/content/image_cursor.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/stamps.h"

#include <stdio.h>
#include <string.h>

const char *scan_reason_name(enum scan_reason reason)
{
    static const char *const names[SCAN_REASON_N] = {
        [SCAN_REASON_PROMOTION] = "promotion",
        [SCAN_REASON_REQUEST] = "request",
        [SCAN_REASON_NEW] = "new",
        [SCAN_REASON_PRODUCTION] = "production",
        [SCAN_REASON_STAGE] = "stage",
        [SCAN_REASON_PULLED] = "pulled",
        [SCAN_REASON_OLD] = "old",
        [SCAN_REASON_FAILED] = "failed",
    };

    return names[reason];
}

/* --- the images of a manifest ----------------------------------------------------------------- */

static void visit_images(struct image_cursor *cursor, struct bytes repository,
                         void (*visit)(void *data, const struct scan_image *image), void *data)
{
    while (image_cursor_next(cursor)) {
        if (manifest_is_runnable(&cursor->at->record)) {
            visit(data,
                  &(struct scan_image){repository, &cursor->at->digest, cursor->at->platform});
            image_cursor_skip(cursor);
        }
    }
}

enum error scan_images_each(struct catalog_txn *txn, struct bytes repository,
                            const struct digest *digest,
                            void (*visit)(void *data, const struct scan_image *image), void *data,
                            struct reason *why)
{
    struct image_cursor cursor;

    image_cursor_open(&cursor, txn, repository, digest, 0);
    visit_images(&cursor, repository, visit, data);
    return image_cursor_close(&cursor, why);
}

/* --- one image -------------------------------------------------------------------------------- */

uint64_t scan_tried_ms(const struct scan_record *row)
{
    return row->has_failure ? row->failure.time_ms : row->result.time_ms;
}

/* The catalog refuses a result from a database that is older than this. */
static uint64_t least_database_ms(const struct scanner_record *scanner,
                                  const struct scan_record *row)
{
    return row->has_result && row->result.time_ms > scanner->lists_from_ms ? row->result.database_ms
                                                                           : 0;
}

/* A failure that names no database counts for all that had been built by then. */
static uint64_t tried_database_ms(const struct scanner_record *scanner,
                                  const struct scan_record *row)
{
    uint64_t of_result = least_database_ms(scanner, row);
    uint64_t of_failure = !row->has_failure || row->failure.time_ms <= scanner->lists_from_ms ? 0
                          : row->failure.database_ms > 0 ? row->failure.database_ms
                                                         : row->failure.time_ms;

    return of_result > of_failure ? of_result : of_failure;
}

static unsigned gaps_of(const struct scan_record *row)
{
    static const char member[] = "\"incomplete\"";
    struct bytes text = row->result.details;
    json_t *details = NULL;
    unsigned gaps;

    /* Details without the member may be long, and a survey sees all of them. */
    if (text.size > 0 && memmem(text.data, text.size, member, strlen(member)) != NULL) {
        details = json_loadb((const char *)text.data, text.size, 0, NULL);
    }
    gaps = scan_gaps_of(details, true);
    json_decref(details);
    return gaps;
}

bool scan_lacks_gaps(const struct scan_record *row)
{
    return row->has_result && (gaps_of(row) & SCAN_GAP_BIT(SCAN_GAP_OLD_WORKER)) != 0;
}

bool scan_list_is_outdated(const struct scanner_record *scanner, const struct scan_record *row)
{
    return row->has_result &&
           (row->result.time_ms <= scanner->lists_from_ms ||
            (row->result.time_ms <= scanner->java_loaded_ms &&
             (gaps_of(row) & SCAN_GAP_BIT(SCAN_GAP_UNIDENTIFIED_ARCHIVES)) != 0));
}

/* It is tried until it has failed once at LEVEL_12. */
static bool is_upgrade_due(struct catalog_txn *txn, const struct scan_record *row)
{
    return scan_awaits_upgrade(txn, row) &&
           (!row->has_failure || row->failure.time_ms < catalog_level_since(txn, LEVEL_12));
}

/* An image in use gets each newer database. An outdated list is made again without one, but only
 * until that has failed. */
static bool is_due(const struct scan_context *context, const struct scan_record *row,
                   struct scan_need *out)
{
    out->database_from_ms = tried_database_ms(context->scanner, row) + 1;
    if (context->database_ms >= out->database_from_ms) {
        return true;
    }
    out->database_from_ms = least_database_ms(context->scanner, row);
    if (scan_list_is_outdated(context->scanner, row)) {
        return !row->has_failure || row->failure.time_ms <= context->scanner->lists_from_ms;
    }
    out->needs_gaps = true;
    return context->records_gaps && !row->has_failure && scan_lacks_gaps(row);
}

bool scan_need_for(const struct scan_context *context, const struct scan_image *image,
                   enum scan_reason reason, struct scan_need *out)
{
    struct scan_record row;

    *out = (struct scan_need){.image = *image, .reason = reason};
    if (catalog_scan(context->txn, image->digest, context->scanner->name, &row) != OK) {
        return reason != SCAN_REASON_FAILED;
    }
    out->has_result = row.has_result;
    out->is_upgrade = is_upgrade_due(context->txn, &row);
    out->database_from_ms = least_database_ms(context->scanner, &row);
    switch (reason) {
    case SCAN_REASON_PROMOTION:
    case SCAN_REASON_REQUEST:
        return true;
    case SCAN_REASON_PRODUCTION:
    case SCAN_REASON_STAGE:
    case SCAN_REASON_PULLED:
        return out->is_upgrade || is_due(context, &row, out);
    case SCAN_REASON_OLD:
        return out->is_upgrade;
    case SCAN_REASON_FAILED:
        return row.has_failure;
    case SCAN_REASON_NEW:
    case SCAN_REASON_N:
        break;
    }
    return false;
}

/* --- the use of a manifest -------------------------------------------------------------------- */

/* A stage that cannot be read counts as final, so that its images are not scanned too late. */
static bool is_final(struct catalog_txn *txn, const struct write_rule *rule)
{
    /* A survey asks about thousands of repositories of one stage in a row. The revision is the
     * digest of the document, so the last answer never becomes outdated. */
    static thread_local struct {
        struct digest revision;
        char stage[PIPELINE_NAME_MAX + 1];
        bool is_final;
    } last;
    struct pipeline *pipeline = NULL;
    struct policy_record record;
    const struct stage *stage;

    if (policy_find(txn, rule->pipeline, &record) != OK) {
        return true;
    }
    if (digest_equal(&record.revision, &last.revision) &&
        bytes_equal_string(rule->stage, last.stage)) {
        return last.is_final;
    }
    stage = policy_load(txn, rule->pipeline, &pipeline, NULL) == OK
                ? pipeline_stage(pipeline, rule->stage)
                : NULL;
    last.revision = record.revision;
    snprintf(last.stage, sizeof last.stage, BYTES_FMT, BYTES_ARG(rule->stage));
    last.is_final = stage == NULL || stage_is_final(pipeline, stage);
    pipeline_release(pipeline);
    return last.is_final;
}

enum scan_reason scan_reason_of_tags(struct catalog_txn *txn, struct bytes repository)
{
    struct write_rule rule;

    catalog_write_rule(txn, repository, &rule);
    if (rule.stage.size == 0) {
        return SCAN_REASON_OLD;
    }
    return is_final(txn, &rule) ? SCAN_REASON_PRODUCTION : SCAN_REASON_STAGE;
}

static enum scan_reason use_of(const struct scan_context *context, struct bytes repository,
                               enum scan_reason of_tags, const struct digest *digest)
{
    uint64_t pulled_ms;
    struct lease lease;

    LEASE_FOR_EACH (lease, context->txn, repository, digest, context->now_ms) {
        if (!lease_is_reserved(lease.holder)) {
            return SCAN_REASON_PRODUCTION;
        }
    }
    if (of_tags != SCAN_REASON_OLD && catalog_count_tags(context->txn, repository, digest, 1) > 0) {
        return of_tags;
    }
    pulled_ms = catalog_last_pull(context->txn, repository, digest);
    return pulled_ms != 0 && stamp_age(context->txn, pulled_ms, context->now_ms) < SCAN_PULLED_MS
               ? SCAN_REASON_PULLED
               : SCAN_REASON_OLD;
}

/* The images of an index are used as the index is. */
struct judgement {
    const struct scan_context *context;
    enum scan_reason use;
    bool is_new;
    void (*visit)(void *data, const struct scan_need *need);
    void *data;
};

static void judge(void *data, const struct scan_image *image)
{
    const struct judgement *judgement = data;
    const struct scan_context *context = judgement->context;
    struct scan_need need;

    if ((judgement->is_new && scan_need_for(context, image, SCAN_REASON_NEW, &need)) ||
        scan_need_for(context, image, judgement->use, &need) ||
        scan_need_for(context, image, SCAN_REASON_FAILED, &need)) {
        judgement->visit(judgement->data, &need);
    }
}

size_t scan_needs_each(const struct scan_context *context, struct bytes repository,
                       enum scan_reason of_tags, const struct digest *digest,
                       void (*visit)(void *data, const struct scan_need *need), void *data)
{
    struct judgement judgement = {.context = context, .visit = visit, .data = data};
    struct manifest_record manifest;
    struct image_cursor cursor;
    struct reason why;

    if (catalog_manifest(context->txn, repository, digest, &manifest) != OK) {
        return 1;
    }
    judgement.use = use_of(context, repository, of_tags, digest);
    judgement.is_new = stamp_age(context->txn, manifest.since_ms, context->now_ms) < SCAN_NEW_MS;
    image_cursor_open(&cursor, context->txn, repository, digest, 0);
    visit_images(&cursor, repository, judge, &judgement);
    /* The images that were left out are still scanned as manifests of their repository, and the
     * summary of the index says that it is incomplete. */
    if (image_cursor_close(&cursor, &why) != OK) {
        LOG_DEBUG("an index in " BYTES_FMT " is scanned only in part: %s", BYTES_ARG(repository),
                  why.text);
    }
    return 1 + cursor.n_entries;
}

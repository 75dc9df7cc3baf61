#include "node/scans/scheduler.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/list.h"
#include "base/memory.h"
#include "promotion/scans/scan_wanted.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/scans/scans.h"

#include <stdlib.h>
#include <string.h>

constexpr uint64_t SURVEY_EVERY_MS = 3600 * 1000;
/* After a long survey, the next waits for this many times its duration. */
constexpr unsigned SURVEY_REST = 4;
constexpr unsigned SURVEY_LONG_MS = 2000;
constexpr unsigned USERS_MAX =
    256; /* Repositories of one digest in a review; a survey finds the others. */
constexpr unsigned STALE_MAX = 256; /* Entries that one call may find out of date. */

struct scan_scheduler *scan_scheduler_open(const struct scanner_record *scanner, uint64_t now_ms)
{
    struct scan_scheduler *scheduler = memory_zero(sizeof *scheduler);

    list_init(&scheduler->link);
    scheduler->name = bytes_to_string(scanner->name);
    scheduler->tool = scanner->tool;
    scheduler->opened_ms = scheduler->newest_seen_ms = now_ms;
    scheduler->survey.is_wanted = true;
    scan_line_init(&scheduler->line);
    return scheduler;
}

void scan_scheduler_close(struct scan_scheduler *scheduler)
{
    list_remove(&scheduler->link);
    scan_line_release(&scheduler->line);
    free(scheduler->name);
    free(scheduler);
}

static struct scan_context context_of(const struct scheduler_view *view)
{
    return (struct scan_context){view->txn, view->now_ms, &view->scanner,
                                 view->scheduler->line.database_ms,
                                 view->scheduler->line.records_gaps};
}

static struct line_entry *entry_of(struct list *link)
{
    return container_of(link, struct line_entry, link);
}

/* --- single manifests ------------------------------------------------------------------------- */

static void offer(const struct scheduler_view *view, const struct scan_need *need)
{
    struct scan_scheduler *scheduler = view->scheduler;

    if (!scan_line_offer(&scheduler->line, need, view->now_ms)) {
        scheduler->left_out[need->reason]++;
    }
}

static void offer_cb(void *view, const struct scan_need *need)
{
    offer(view, need);
}

static bool is_needed(const struct scheduler_view *view, const struct line_entry *entry)
{
    struct scan_context context = context_of(view);
    struct scan_image image = line_entry_image(entry);
    struct manifest_record manifest;
    struct scan_need need;

    return catalog_manifest(view->txn, image.repository, image.digest, &manifest) == OK &&
           scanner_covers(view->txn, &view->scanner, image.repository) &&
           scan_need_for(&context, &image, entry->reason, &need);
}

size_t scan_scheduler_review(const struct scheduler_view *view, const struct digest *digest)
{
    struct line_entry *entry = scan_line_find(&view->scheduler->line, digest);
    struct scan_context context = context_of(view);
    struct scheduler_view copy = *view;
    struct bytes repository;
    size_t work = 1, n_users = 0;

    if (entry != NULL && entry->worker == NULL && !is_needed(view, entry)) {
        scan_line_drop(&view->scheduler->line, entry);
    }
    CONTENT_USER_FOR_EACH (repository, view->txn, digest) {
        if (++n_users > USERS_MAX) {
            scan_scheduler_want_survey(view->scheduler);
            break;
        }
        if (scanner_covers(view->txn, &view->scanner, repository)) {
            work += scan_needs_each(&context, repository,
                                    scan_reason_of_tags(view->txn, repository), digest, offer_cb,
                                    &copy);
        }
    }
    return work;
}

/* The image may still need a scan for another reason, or in another repository. */
static void reconsider(const struct scheduler_view *view, struct line_entry *entry)
{
    struct digest digest = entry->digest;

    scan_line_drop(&view->scheduler->line, entry);
    scan_scheduler_review(view, &digest);
}

/* --- the survey ------------------------------------------------------------------------------- */

void scan_scheduler_want_survey(struct scan_scheduler *scheduler)
{
    scheduler->survey.is_wanted = true;
}

bool scan_scheduler_see_outdating(const struct scheduler_view *view)
{
    struct scan_scheduler *scheduler = view->scheduler;

    if (scheduler->lists_from_ms == view->scanner.lists_from_ms) {
        return false;
    }
    scheduler->lists_from_ms = view->scanner.lists_from_ms;
    scheduler->newest_seen_ms = view->now_ms;
    scheduler->line.database_ms = 0;
    LIST_FOR_EACH (item, &scheduler->line.workers) {
        container_of(item, struct scan_worker, link)->database_ms = 0;
    }
    scan_scheduler_want_survey(scheduler);
    return true;
}

static bool is_survey_wanted(const struct scan_scheduler *scheduler)
{
    bool runs_short = false;

    for (size_t i = SCAN_REASON_NEW; i < SCAN_REASON_N; i++) {
        runs_short |= scheduler->left_out[i] > 0 &&
                      scheduler->line.n_waiting[i] < SCAN_LINE_MAX / 2;
    }
    return runs_short || scheduler->survey.is_wanted ||
           scheduler->survey.database_ms != scheduler->line.database_ms ||
           scheduler->survey.records_gaps != scheduler->line.records_gaps;
}

bool scan_scheduler_is_settled(const struct scan_scheduler *scheduler)
{
    return !scheduler->survey.is_running && !is_survey_wanted(scheduler);
}

static bool is_survey_due(const struct scan_scheduler *scheduler, uint64_t now_ms)
{
    const struct scan_survey *last = &scheduler->survey;
    uint64_t took_ms = last->ended_ms > last->began_ms ? last->ended_ms - last->began_ms : 0;

    if (now_ms >= last->ended_ms + SURVEY_EVERY_MS) {
        return true;
    }
    return is_survey_wanted(scheduler) &&
           (took_ms < SURVEY_LONG_MS || now_ms >= last->ended_ms + SURVEY_REST * took_ms);
}

static void survey_begin(struct scan_scheduler *scheduler, uint64_t now_ms)
{
    struct table_key start = scheduler->survey.next_start;

    scheduler->survey = (struct scan_survey){.is_running = true,
                                             .start = start,
                                             .at = start,
                                             .next_start_reason = SCAN_REASON_N,
                                             .began_ms = now_ms,
                                             .database_ms = scheduler->line.database_ms,
                                             .records_gaps = scheduler->line.records_gaps};
    for (enum scan_reason i = SCAN_REASON_NEW; i < SCAN_REASON_N; i++) {
        scan_line_doubt(&scheduler->line, i);
    }
}

static void survey_end(struct scan_scheduler *scheduler, uint64_t now_ms)
{
    for (size_t i = SCAN_REASON_NEW; i < SCAN_REASON_N; i++) {
        LIST_FOR_EACH (item, &scheduler->line.waiting[i]) {
            if (!entry_of(item)->is_offered) {
                scan_line_drop(&scheduler->line, entry_of(item));
            }
        }
    }
    memcpy(scheduler->left_out, scheduler->survey.left_out, sizeof scheduler->left_out);
    scheduler->upgrades_left_out = scheduler->survey.upgrades_left_out;
    scheduler->survey.is_running = false;
    scheduler->survey.ended_ms = now_ms;
}

static void survey_offer_cb(void *data, const struct scan_need *need)
{
    const struct scheduler_view *view = data;
    struct scan_survey *survey = &view->scheduler->survey;

    if (scan_line_offer(&view->scheduler->line, need, view->now_ms)) {
        return;
    }
    survey->left_out[need->reason]++;
    survey->upgrades_left_out += need->is_upgrade;
    if (need->reason < survey->next_start_reason) {
        survey->next_start_reason = need->reason;
        survey->next_start = survey->before;
    }
}

/* Go to the next manifest. False: the round is complete. */
static bool survey_advance(struct scan_survey *survey, struct catalog_txn *txn)
{
    struct table_key next;

    while (!table_first_key(
        table_cursor_page(txn, TABLE_REPOSITORY_MANIFESTS, BYTES_NONE, table_key_view(&survey->at)),
        &next)) {
        if (survey->has_wrapped) {
            return false;
        }
        survey->has_wrapped = true;
        table_key_init(&survey->at);
    }
    survey->before = survey->at;
    survey->at = next;
    return !survey->has_wrapped ||
           bytes_compare(table_key_view(&next), table_key_view(&survey->start)) <= 0;
}

void scan_scheduler_survey(const struct scheduler_view *view, size_t work)
{
    struct scan_survey *survey = &view->scheduler->survey;
    struct scan_context context = context_of(view);
    struct scheduler_view copy = *view;
    struct table_key judged = {}; /* The repository that the next two are about. */
    enum scan_reason of_tags = SCAN_REASON_OLD;
    bool is_covered = false;

    if (view->scheduler->level != catalog_level(view->txn)) {
        view->scheduler->level = catalog_level(view->txn);
        scan_scheduler_want_survey(view->scheduler);
    }
    if (!survey->is_running && is_survey_due(view->scheduler, view->now_ms)) {
        survey_begin(view->scheduler, view->now_ms);
    }
    for (size_t done = 0; survey->is_running && done < work; done++) {
        struct bytes key, repository;
        struct digest digest;

        if (!survey_advance(survey, view->txn)) {
            survey_end(view->scheduler, view->now_ms);
            return;
        }
        key = table_key_view(&survey->at);
        repository = key_take_name(&key);
        key_take_digest(&key, &digest);
        if (!bytes_equal(repository, table_key_view(&judged))) {
            judged = key_of_name(repository);
            is_covered = scanner_covers(view->txn, &view->scanner, repository);
            of_tags = is_covered ? scan_reason_of_tags(view->txn, repository) : SCAN_REASON_OLD;
        }
        if (is_covered) {
            done += scan_needs_each(&context, repository, of_tags, &digest, survey_offer_cb, &copy);
        }
    }
}

/* --- promotions and requests ------------------------------------------------------------------ */

void scan_scheduler_want(const struct scheduler_view *view, const struct scan_wanted *wanted)
{
    struct scan_image image = {wanted->repository, wanted->digest, wanted->platform};
    struct scan_context context = context_of(view);
    struct scan_record row;
    struct scan_need need;

    /* Neither of these would end the wait, so the image would be scanned over and over. */
    if ((context.database_ms != 0 && context.database_ms < wanted->database_from_ms) ||
        (catalog_scan(view->txn, image.digest, view->scanner.name, &row) == OK && row.has_failure &&
         row.failure.time_ms >= wanted->since_ms)) {
        return;
    }
    if (scan_need_for(&context, &image, SCAN_REASON_PROMOTION, &need)) {
        if (need.database_from_ms < wanted->database_from_ms) {
            need.database_from_ms = wanted->database_from_ms;
        }
        /* Without room, it comes with a later renewal. */
        (void)scan_line_offer(&view->scheduler->line, &need, view->now_ms);
    }
}

void scan_scheduler_end_unwanted(const struct scheduler_view *view)
{
    struct scan_context context = context_of(view);

    /* A review changes no other entry of this list. */
    LIST_FOR_EACH (item, &view->scheduler->line.waiting[SCAN_REASON_PROMOTION]) {
        struct line_entry *entry = entry_of(item);
        struct scan_image image = line_entry_image(entry);
        struct scan_need need;

        if (entry->is_offered) {
            continue;
        }
        if (entry->is_requested && scan_need_for(&context, &image, SCAN_REASON_REQUEST, &need)) {
            scan_line_move(&view->scheduler->line, entry, &need);
        } else {
            reconsider(view, entry);
        }
    }
}

bool scan_scheduler_is_newest_abandoned(const struct scheduler_view *view, uint64_t database_ms)
{
    if (database_ms >= view->scanner.newest_database_ms) {
        view->scheduler->newest_seen_ms = view->now_ms;
    }
    return view->scheduler->newest_seen_ms + SCAN_ABSENT_MS <= view->now_ms;
}

bool scan_scheduler_request(const struct scheduler_view *view, const struct scan_image *image)
{
    struct scan_context context = context_of(view);
    struct scan_need need;

    return scan_need_for(&context, image, SCAN_REASON_REQUEST, &need) &&
           scan_line_offer(&view->scheduler->line, &need, view->now_ms);
}

/* --- work ------------------------------------------------------------------------------------- */

/* A tool can only match a list that the same version made. A person who asks, and the last try,
 * get the layers read, in case the list is the trouble. */
static bool may_match_list(const struct scheduler_view *view, const struct scan_worker *worker,
                           const struct line_entry *entry, const struct scan_record *row)
{
    return bytes_equal_string(row->result.tool_version, worker->tool_version) &&
           !entry->is_requested && entry->n_failed < SCAN_TRIES - 1 &&
           !scan_list_is_outdated(&view->scanner, row) &&
           !(worker->records_gaps && scan_lacks_gaps(row));
}

static struct scan_job job_of(const struct scheduler_view *view, const struct scan_worker *worker,
                              const struct line_entry *entry)
{
    struct scan_job job = {.image = line_entry_image(entry)};
    struct scan_record row;

    if (catalog_scan(view->txn, &entry->digest, view->scanner.name, &row) == OK && row.has_result) {
        /* Without it, no worker answers that the findings are the same. */
        job.fingerprint = scan_awaits_upgrade(view->txn, &row) ? BYTES_NONE
                                                               : row.result.fingerprint;
        if (may_match_list(view, worker, entry, &row)) {
            job.package_list = row.result.package_list;
        }
    }
    return job;
}

/* What has failed before goes alone, so that it delays no other image. */
static bool fits_batch(const struct scan_job *job, const struct line_entry *entry)
{
    return job->package_list.algorithm != 0 && entry->n_failed == 0;
}

static size_t fill_batch(const struct scheduler_view *view, struct scan_worker *worker,
                         enum scan_reason reason, struct scan_job jobs[SCAN_BATCH_MAX])
{
    struct scan_line *line = &view->scheduler->line;
    size_t n = 1, n_seen = 0;

    LIST_FOR_EACH (item, &line->waiting[reason]) {
        struct line_entry *entry = entry_of(item);

        if (n == SCAN_BATCH_MAX || ++n_seen > STALE_MAX) {
            break;
        }
        jobs[n] = job_of(view, worker, entry);
        if (fits_batch(&jobs[n], entry) && scan_worker_can_help(worker, entry) &&
            is_needed(view, entry)) {
            entry->reads_layers = false;
            scan_line_claim(line, worker, entry, view->now_ms);
            n++;
        }
    }
    return n;
}

size_t scan_scheduler_take(const struct scheduler_view *view, struct scan_worker *worker,
                           struct scan_job jobs[SCAN_BATCH_MAX], bool *has_more)
{
    struct scan_line *line = &view->scheduler->line;

    *has_more = false;
    for (size_t i = 0; i < STALE_MAX; i++) {
        struct line_entry *entry = scan_line_first(line, worker);

        if (entry == NULL) {
            return 0;
        }
        if (is_needed(view, entry)) {
            jobs[0] = job_of(view, worker, entry);
            entry->reads_layers = jobs[0].package_list.algorithm == 0;
            scan_line_claim(line, worker, entry, view->now_ms);
            return fits_batch(&jobs[0], entry) ? fill_batch(view, worker, entry->reason, jobs) : 1;
        }
        reconsider(view, entry);
    }
    *has_more = true;
    return 0;
}

void scan_scheduler_done(const struct scheduler_view *view, const struct digest *digest)
{
    struct scan_line *line = &view->scheduler->line;
    struct line_entry *entry = scan_line_find(line, digest);

    /* Somebody has asked while its list was matched, which does not answer the request. */
    if (entry != NULL && entry->worker != NULL && entry->is_requested && !entry->reads_layers) {
        scan_line_give_back(line, entry);
    } else if (entry != NULL) {
        /* A newer database has come meanwhile. Only a survey sees the use of the image's index. */
        if (entry->worker != NULL && entry->worker->database_ms < line->database_ms) {
            scan_scheduler_want_survey(view->scheduler);
        }
        scan_line_finish(line, entry, view->now_ms);
    }
    scan_scheduler_review(view, digest);
}

/* --- figures ---------------------------------------------------------------------------------- */

struct scan_totals scan_scheduler_totals(const struct scan_scheduler *scheduler, uint64_t now_ms)
{
    const struct scan_line *line = &scheduler->line;
    struct scan_totals totals = {.failed = line->n_waiting[SCAN_REASON_FAILED] +
                                           scheduler->left_out[SCAN_REASON_FAILED],
                                 .upgrades = line->n_upgrades + scheduler->upgrades_left_out,
                                 .n_able = scan_line_count_able(line, now_ms)};

    for (size_t i = 0; i < SCAN_REASON_FAILED; i++) {
        totals.waiting += line->n_waiting[i] + scheduler->left_out[i];
        if (line->n_waiting[i] > 0) {
            uint64_t since_ms = entry_of(line->waiting[i].next)->since_ms;

            if (totals.oldest_ms == 0 || since_ms < totals.oldest_ms) {
                totals.oldest_ms = since_ms;
            }
        }
    }
    LIST_FOR_EACH (item, &line->workers) {
        LIST_FOR_EACH (claim, &container_of(item, struct scan_worker, link)->claims) {
            totals.running++;
        }
    }
    if (line->asked_ms == 0) {
        totals.absent_since_ms = scheduler->opened_ms;
    } else if (line->asked_ms + SCAN_ABSENT_MS <= now_ms) {
        totals.absent_since_ms = line->asked_ms;
    }
    return totals;
}

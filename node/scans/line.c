#include "node/scans/line.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/list.h"
#include "base/map.h"
#include "base/memory.h"

#include <stdio.h>
#include <stdlib.h>

constexpr unsigned BUCKETS = 8192;
constexpr uint64_t FORGET_MS = 3600 * 1000; /* An absent worker is still listed for this long. */
constexpr unsigned FAIR_TURN = 4;
constexpr unsigned TIMED_MAX = 200;
constexpr unsigned FIRST_SCAN_MS = 10000; /* Guesses, until scans were timed. */
constexpr unsigned LATER_SCAN_MS = 1000;

static struct line_entry *entry_of(struct list *link)
{
    return container_of(link, struct line_entry, link);
}

static struct scan_worker *worker_of(struct list *link)
{
    return container_of(link, struct scan_worker, link);
}

void scan_line_init(struct scan_line *line)
{
    *line = (struct scan_line){};
    for (size_t i = 0; i < SCAN_REASON_N; i++) {
        list_init(&line->waiting[i]);
    }
    list_init(&line->lost);
    list_init(&line->workers);
    map_init(&line->entries, BUCKETS);
}

static void drop_all(struct scan_line *line, struct list *entries)
{
    LIST_FOR_EACH (item, entries) {
        scan_line_drop(line, entry_of(item));
    }
}

void scan_line_release(struct scan_line *line)
{
    for (size_t i = 0; i < SCAN_REASON_N; i++) {
        drop_all(line, &line->waiting[i]);
    }
    drop_all(line, &line->lost);
    LIST_FOR_EACH (item, &line->workers) {
        drop_all(line, &worker_of(item)->claims);
        free(worker_of(item));
    }
    map_release(&line->entries);
}

/* --- images ----------------------------------------------------------------------------------- */

static uint64_t hash_of(const struct scan_line *line, const struct digest *digest)
{
    return map_hash(&line->entries, bytes_of(digest->raw, digest->size), BYTES_NONE);
}

struct line_entry *scan_line_find(const struct scan_line *line, const struct digest *digest)
{
    MAP_FOR_EACH (link, &line->entries, hash_of(line, digest)) {
        struct line_entry *entry = container_of(link, struct line_entry, by_digest);

        if (digest_equal(&entry->digest, digest)) {
            return entry;
        }
    }
    return NULL;
}

static bool is_waiting(const struct line_entry *entry)
{
    return entry->worker == NULL && !entry->is_lost;
}

static void take_out(struct scan_line *line, struct line_entry *entry)
{
    if (is_waiting(entry)) {
        line->n_waiting[entry->reason]--;
    }
    list_remove(&entry->link);
    entry->worker = NULL;
}

static void put_last(struct scan_line *line, struct line_entry *entry)
{
    list_append(&line->waiting[entry->reason], &entry->link);
    line->n_waiting[entry->reason]++;
}

static void take_need(struct line_entry *entry, const struct scan_need *need)
{
    char *repository = bytes_to_string(need->image.repository);

    free(entry->repository);
    entry->repository = repository;
    entry->reason = need->reason;
    entry->has_result = need->has_result;
    entry->database_from_ms = need->database_from_ms;
    entry->needs_gaps = need->needs_gaps;
}

void scan_line_move(struct scan_line *line, struct line_entry *entry, const struct scan_need *need)
{
    PRE(is_waiting(entry));
    take_out(line, entry);
    take_need(entry, need);
    put_last(line, entry);
}

bool scan_line_offer(struct scan_line *line, const struct scan_need *need, uint64_t now_ms)
{
    struct line_entry *entry = scan_line_find(line, need->image.digest);
    bool has_room = line->n_waiting[need->reason] < SCAN_LINE_MAX;

    if (entry == NULL && has_room) {
        entry = memory_zero(sizeof *entry);
        entry->digest = *need->image.digest;
        entry->since_ms = now_ms;
        map_add(&line->entries, &entry->by_digest, hash_of(line, &entry->digest));
        take_need(entry, need);
        put_last(line, entry);
    } else if (entry == NULL) {
        return false;
    } else if (need->reason < entry->reason && is_waiting(entry)) {
        if (!has_room) {
            return false;
        }
        entry->since_ms = entry->reason == SCAN_REASON_FAILED ? now_ms : entry->since_ms;
        scan_line_move(line, entry, need);
    } else if (need->reason < entry->reason) {
        entry->reason = need->reason; /* For the case that this try fails. */
    } else if (need->reason == entry->reason && need->database_from_ms < entry->database_from_ms) {
        entry->database_from_ms = need->database_from_ms; /* Another gate asks for less. */
    }
    line->n_upgrades = line->n_upgrades - entry->is_upgrade + need->is_upgrade;
    entry->is_upgrade = need->is_upgrade;
    entry->needs_gaps &= need->needs_gaps || need->reason > entry->reason;
    entry->is_requested |= need->reason == SCAN_REASON_REQUEST;
    /* A lesser reason must not keep an image among those of promotions. */
    entry->is_offered |= entry->reason != SCAN_REASON_PROMOTION || need->reason == entry->reason;
    if (entry->platform[0] == '\0') {
        snprintf(entry->platform, sizeof entry->platform, "%s", need->image.platform);
    }
    return true;
}

void scan_line_drop(struct scan_line *line, struct line_entry *entry)
{
    take_out(line, entry);
    line->n_upgrades -= entry->is_upgrade;
    map_remove(&entry->by_digest);
    free(entry->repository);
    free(entry);
}

void scan_line_doubt(struct scan_line *line, enum scan_reason reason)
{
    LIST_FOR_EACH (item, &line->waiting[reason]) {
        entry_of(item)->is_offered = false;
    }
}

struct scan_image line_entry_image(const struct line_entry *entry)
{
    return (struct scan_image){bytes_of_string(entry->repository), &entry->digest, entry->platform};
}

/* --- workers ---------------------------------------------------------------------------------- */

bool scan_worker_is_present(const struct scan_worker *worker, uint64_t now_ms)
{
    return worker->asked_ms + SCAN_ABSENT_MS > now_ms;
}

size_t scan_line_count_able(const struct scan_line *line, uint64_t now_ms)
{
    size_t n = 0;

    LIST_FOR_EACH (item, &line->workers) {
        n += scan_worker_is_present(worker_of(item), now_ms) && worker_of(item)->database_ms != 0;
    }
    return n;
}

/* A new name takes the place of the idle worker that has been silent longest, if it must. */
static struct scan_worker *worker_named(struct scan_line *line, struct bytes name)
{
    struct scan_worker *worker, *idle = NULL;
    size_t n = 0;

    LIST_FOR_EACH (item, &line->workers) {
        worker = worker_of(item);
        if (bytes_equal_string(name, worker->name)) {
            return worker;
        }
        if (list_is_empty(&worker->claims) && (idle == NULL || worker->asked_ms < idle->asked_ms)) {
            idle = worker;
        }
        n++;
    }
    if (n >= SCAN_WORKERS_MAX) {
        return idle;
    }
    worker = memory_zero(sizeof *worker);
    list_init(&worker->claims);
    list_append(&line->workers, &worker->link);
    return worker;
}

static void find_database(struct scan_line *line, uint64_t now_ms)
{
    uint64_t newest_ms = 0;

    LIST_FOR_EACH (item, &line->workers) {
        const struct scan_worker *worker = worker_of(item);

        if (scan_worker_is_present(worker, now_ms) && worker->database_ms > newest_ms) {
            newest_ms = worker->database_ms;
        }
    }
    line->database_ms = newest_ms != 0 ? newest_ms : line->database_ms;
}

void scan_line_give_back(struct scan_line *line, struct line_entry *entry)
{
    PRE(entry->worker != NULL);
    take_out(line, entry);
    put_last(line, entry);
}

static void give_up_claims(struct scan_line *line, struct scan_worker *worker)
{
    LIST_FOR_EACH (item, &worker->claims) {
        scan_line_give_back(line, entry_of(item));
    }
}

struct scan_worker *scan_line_greet(struct scan_line *line, const struct scan_greeting *greeting,
                                    uint64_t now_ms)
{
    struct scan_worker *worker = worker_named(line, greeting->name);

    if (worker == NULL) {
        return NULL;
    }
    give_up_claims(line, worker);
    worker->number = greeting->number;
    snprintf(worker->name, sizeof worker->name, BYTES_FMT, BYTES_ARG(greeting->name));
    snprintf(worker->tool_version, sizeof worker->tool_version, BYTES_FMT,
             BYTES_ARG(greeting->tool_version));
    snprintf(worker->database_error, sizeof worker->database_error, BYTES_FMT,
             BYTES_ARG(greeting->database_error));
    worker->database_ms = greeting->database_ms;
    worker->records_gaps = greeting->records_gaps;
    line->records_gaps |= greeting->records_gaps;
    worker->asked_ms = line->asked_ms = now_ms;
    find_database(line, now_ms);
    return worker;
}

struct scan_worker *scan_line_resume(struct scan_line *line, uint64_t number, uint64_t now_ms)
{
    LIST_FOR_EACH (item, &line->workers) {
        if (worker_of(item)->number == number) {
            worker_of(item)->asked_ms = line->asked_ms = now_ms;
            return worker_of(item);
        }
    }
    return NULL;
}

void scan_line_dismiss(struct scan_line *line, struct bytes name)
{
    LIST_FOR_EACH (item, &line->workers) {
        if (bytes_equal_string(name, worker_of(item)->name)) {
            give_up_claims(line, worker_of(item));
            list_remove(item);
            free(worker_of(item));
            return;
        }
    }
}

/* --- claims ----------------------------------------------------------------------------------- */

bool scan_worker_can_help(const struct scan_worker *worker, const struct line_entry *entry)
{
    return entry->database_from_ms <= worker->database_ms &&
           (worker->records_gaps || !entry->needs_gaps);
}

static struct line_entry *first_of(const struct list *entries, const struct scan_worker *worker)
{
    LIST_FOR_EACH (item, entries) {
        if (scan_worker_can_help(worker, entry_of(item))) {
            return entry_of(item);
        }
    }
    return NULL;
}

struct line_entry *scan_line_first(const struct scan_line *line, const struct scan_worker *worker)
{
    bool is_fair_turn = line->n_turns % FAIR_TURN == FAIR_TURN - 1;
    struct line_entry *first = NULL;

    for (size_t i = 0; i < SCAN_REASON_FAILED && worker->database_ms != 0; i++) {
        struct line_entry *entry = first_of(&line->waiting[i], worker);

        if (entry != NULL && (!is_fair_turn || i == SCAN_REASON_PROMOTION)) {
            return entry;
        }
        if (entry != NULL && (first == NULL || entry->since_ms < first->since_ms)) {
            first = entry;
        }
    }
    return first;
}

void scan_line_claim(struct scan_line *line, struct scan_worker *worker, struct line_entry *entry,
                     uint64_t now_ms)
{
    PRE(is_waiting(entry));
    if (list_is_empty(&worker->claims) && entry->reason != SCAN_REASON_PROMOTION) {
        line->n_turns++;
    }
    take_out(line, entry);
    entry->worker = worker;
    list_append(&worker->claims, &entry->link);
    worker->until_ms = now_ms + SCAN_CLAIM_MS;
    worker->progress_ms = now_ms;
}

void scan_line_finish(struct scan_line *line, struct line_entry *entry, uint64_t now_ms)
{
    struct scan_worker *worker = entry->worker;
    size_t kind = entry->has_result;

    if (worker != NULL && now_ms >= worker->progress_ms) {
        line->spent_ms[kind] += now_ms - worker->progress_ms;
        worker->progress_ms = now_ms;
        if (++line->n_timed[kind] == TIMED_MAX) {
            line->spent_ms[kind] /= 2;
            line->n_timed[kind] /= 2;
        }
    }
    line->n_finished++;
    scan_line_drop(line, entry);
}

unsigned scan_line_fail(struct scan_line *line, struct line_entry *entry)
{
    PRE(entry->worker != NULL);
    if (++entry->n_failed < SCAN_TRIES) {
        scan_line_give_back(line, entry);
    }
    return entry->n_failed;
}

static void expire_claims(struct scan_line *line, struct scan_worker *worker)
{
    LIST_FOR_EACH (item, &worker->claims) {
        struct line_entry *entry = entry_of(item);

        if (scan_line_fail(line, entry) >= SCAN_TRIES) {
            take_out(line, entry);
            entry->is_lost = true;
            list_append(&line->lost, &entry->link);
        }
    }
}

void scan_line_expire(struct scan_line *line, uint64_t now_ms)
{
    LIST_FOR_EACH (item, &line->workers) {
        struct scan_worker *worker = worker_of(item);

        if (worker->until_ms <= now_ms) {
            expire_claims(line, worker);
        }
        if (worker->asked_ms + FORGET_MS <= now_ms && list_is_empty(&worker->claims)) {
            list_remove(&worker->link);
            free(worker);
        }
    }
}

/* --- estimates -------------------------------------------------------------------------------- */

uint64_t scan_line_cost_ms(const struct scan_line *line, const struct line_entry *entry)
{
    size_t kind = entry->has_result;

    if (line->n_timed[kind] == 0) {
        return entry->has_result ? LATER_SCAN_MS : FIRST_SCAN_MS;
    }
    return line->spent_ms[kind] / line->n_timed[kind] + 1;
}

uint64_t scan_line_position(const struct scan_line *line, const struct line_entry *entry,
                            uint64_t *cost_ms)
{
    uint64_t position = 0;

    PRE(is_waiting(entry));
    *cost_ms = 0;
    for (size_t i = 0; i <= entry->reason; i++) {
        LIST_FOR_EACH (item, &line->waiting[i]) {
            position++;
            *cost_ms += scan_line_cost_ms(line, entry_of(item));
            if (entry_of(item) == entry) {
                return position;
            }
        }
    }
    IMPOSSIBLE("a waiting image that is not in the list of its reason");
}

uint64_t scan_line_wait_ms(const struct scan_line *line, const struct line_entry *entry,
                           uint64_t cost_ms, size_t n_able)
{
    uint64_t own_ms = scan_line_cost_ms(line, entry);

    return n_able > 0 ? (cost_ms - own_ms) / n_able + own_ms : 0;
}

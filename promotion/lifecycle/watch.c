#include "promotion/lifecycle/watch.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/memory.h"
#include "base/text/name.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/evaluation/evidence_wanted.h"
#include "promotion/evidence/trust.h"
#include "promotion/gates/gate.h"
#include "promotion/lifecycle/awaited.h"
#include "promotion/lifecycle/dependencies.h"
#include "promotion/lifecycle/evidence_sync.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/record/size.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/changes.h"
#include "store/catalog/content/walk_budget.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>

constexpr unsigned LARGE_STEPS = 50000; /* Attachments can make a promotion large too. */
constexpr uint64_t NEVER = UINT64_MAX;

struct watched {
    char id[PROMOTION_ID_SIZE + 1];
    uint64_t record_key;
    struct dependencies dependencies;
    bool is_large;
    uint64_t due_ms;          /* The next evaluation; 0: now. */
    uint64_t bucket_check_ms; /* The next check of its fetch; 0: it fetches nothing. */
    /* The gates that did not pass at the last evaluation, as waited() gets them. */
    char (*gates)[3 * (PIPELINE_NAME_MAX + 1)];
    size_t n_gates;
    uint64_t evaluated_ms;
};

struct promotion_watch {
    struct catalog *catalog;
    uint64_t cursor, evaluations;
    struct watched *list; /* By id. */
    size_t n;
    size_t next;        /* Where the next turn begins. Any place in the list is correct. */
    size_t large;       /* The last one that was chosen for promotion_watch_finish(). */
    uint64_t spaced_ms; /* The earliest time for the next of the evaluations that are spaced. */
    uint64_t woken_ms;  /* The time of the last turn. */
    struct change_set changes; /* What the current turn has read. */
    bool is_listed;
};

struct promotion_watch *promotion_watch_open(struct catalog *catalog)
{
    struct promotion_watch *watch = memory_zero(sizeof *watch);

    watch->catalog = catalog;
    return watch;
}

void promotion_watch_close(struct promotion_watch *watch)
{
    size_t i;

    for (i = 0; i < watch->n; i++) {
        dependencies_release(&watch->list[i].dependencies);
        free(watch->list[i].gates);
    }
    free(watch->list);
    change_set_release(&watch->changes);
    free(watch);
}

uint64_t promotion_watch_evaluations(const struct promotion_watch *watch)
{
    return watch->evaluations;
}

/* --- changes ---------------------------------------------------------------------------------- */

static void wake(struct promotion_watch *watch, const struct watch_turn *turn)
{
    uint64_t now_ms = turn->now_ms;
    bool was_set_back = now_ms + WATCH_PERIOD_MS < watch->woken_ms;
    size_t i;

    watch->woken_ms = now_ms;
    if (watch->spaced_ms < now_ms || watch->spaced_ms > now_ms + watch->n * turn->spacing_ms) {
        watch->spaced_ms = now_ms;
    }
    for (i = 0; i < watch->n; i++) {
        struct watched *watched = &watch->list[i];

        if (was_set_back) {
            watched->due_ms = watched->bucket_check_ms = 0;
        } else if (change_set_has_record(&watch->changes, watched->record_key)) {
            watched->due_ms = now_ms + WATCH_HEAD_START_MS;
        } else if (change_set_concerns(&watch->changes, &watched->dependencies)) {
            watched->due_ms = 0;
        } else if (watch->changes.has_all && watched->due_ms > watch->spaced_ms) {
            watched->due_ms = watch->spaced_ms;
            watch->spaced_ms += turn->spacing_ms;
        }
    }
}

/* --- the list --------------------------------------------------------------------------------- */

static int compare_ids(const struct watched *watched, struct bytes id)
{
    return bytes_compare(bytes_of_string(watched->id), id);
}

uint64_t promotion_change_key(struct bytes id)
{
    struct table_key key = key_of_names(BYTES_LITERAL(PROMOTION_RECORDS), id);

    return change_key(table_key_view(&key));
}

static void watched_init(struct watched *watched, struct bytes id, uint64_t due_ms)
{
    *watched = (struct watched){.due_ms = due_ms};
    snprintf(watched->id, sizeof watched->id, "%.*s", BYTES_ARG(id));
    watched->record_key = promotion_change_key(id);
}

/* Report the time since the last evaluation. A longer pause than usual was another leader's. */
static void report_waits(const struct watched *watched, const struct watch_turn *turn)
{
    uint64_t ms = turn->now_ms - watched->evaluated_ms;

    if (turn->waited != NULL && turn->now_ms > watched->evaluated_ms &&
        ms <= (uint64_t)2 * WATCH_PERIOD_MS) {
        for (size_t i = 0; i < watched->n_gates; i++) {
            turn->waited(turn->data, watched->gates[i], ms);
        }
    }
}

static void watched_end(struct watched *watched, const struct watch_turn *turn)
{
    report_waits(watched, turn);
    dependencies_release(&watched->dependencies);
    free(watched->gates);
}

/* Both lists are sorted: keep the promotions that are still open, drop the rest, add new ones. */
static void relist(struct promotion_watch *watch, struct catalog_txn *txn,
                   const struct watch_turn *turn)
{
    size_t n = 0, capacity = 0, old = 0;
    struct watched *list = NULL;
    struct bytes id;

    OPEN_PROMOTION_FOR_EACH (id, txn) {
        list = array_grow(list, n, &capacity, sizeof *list);
        while (old < watch->n && compare_ids(&watch->list[old], id) < 0) {
            watched_end(&watch->list[old++], turn);
        }
        if (old < watch->n && compare_ids(&watch->list[old], id) == 0) {
            list[n++] = watch->list[old++];
        } else {
            watched_init(&list[n++], id, turn->now_ms + WATCH_HEAD_START_MS);
        }
    }
    while (old < watch->n) {
        watched_end(&watch->list[old++], turn);
    }
    free(watch->list);
    watch->list = list;
    watch->n = n;
    watch->is_listed = true;
}

/* --- evaluating ------------------------------------------------------------------------------- */

/* Set the time of the next evaluation: until then, as far as the gates know, nothing changes by
 * itself. */
static void note_evaluation(struct watched *watched, const struct evaluation *evaluation,
                            uint64_t now_ms)
{
    const uint64_t next_ms = dependencies_next_ms(evaluation, now_ms);

    /* Nothing wakes it if the promotion that goes first is cancelled or blocked. */
    watched->due_ms = now_ms + (evaluation->gives_way ? WATCH_TRY_AGAIN_MS : WATCH_PERIOD_MS);
    watched->due_ms = next_ms < watched->due_ms ? next_ms : watched->due_ms;
}

static void note_waits(struct watched *watched, const struct promotion *promotion,
                       const struct evaluation *evaluation, const struct watch_turn *turn)
{
    report_waits(watched, turn);
    watched->evaluated_ms = turn->now_ms;
    watched->n_gates = 0;
    for (size_t i = 0; i < evaluation->n_gates; i++) {
        if (!gate_result_passes(evaluation->gates[i].result)) {
            watched->gates =
                memory_resize_array(watched->gates, watched->n_gates + 1, sizeof *watched->gates);
            snprintf(watched->gates[watched->n_gates++], sizeof *watched->gates,
                     BYTES_FMT "/" BYTES_FMT "/%s", BYTES_ARG(promotion->pipeline),
                     BYTES_ARG(promotion->to), evaluation->gates[i].id);
        }
    }
}

/* Add it to a list of the turn, which has *n of max ids. It is evaluated again soon, in case there
 * was no room or the work is lost. */
static void hand_over(struct watched *watched, const struct watch_turn *turn,
                      char (*list)[PROMOTION_ID_SIZE + 1], size_t *n, size_t max)
{
    if (*n < max) {
        snprintf(list[(*n)++], PROMOTION_ID_SIZE + 1, "%s", watched->id);
    }
    if (watched->due_ms > turn->now_ms + WATCH_WORK_MS) {
        watched->due_ms = turn->now_ms + WATCH_WORK_MS;
    }
}

/* True if a scan blocks the promotion, in a pipeline with one of the registry's scanners, and its
 * record does not say so yet. A commit is then refused, which writes "promotion.refused" once.
 * evaluation: from evaluate_stored(). */
static bool scan_refusal_is_due(struct catalog_txn *txn, const struct promotion *promotion,
                                const struct evaluation *evaluation)
{
    struct bytes code = bytes_of_string(evaluation->code);
    struct pipeline *pipeline = NULL;
    bool is_due;

    if (evaluation->result != EVALUATION_BLOCKED || bytes_equal(promotion->code, code) ||
        !(bytes_starts_with(code, BYTES_LITERAL("VULNERABILITY_")) ||
          bytes_starts_with(code, BYTES_LITERAL("SCAN_")))) {
        return false;
    }
    is_due = policy_load(txn, promotion->pipeline, &pipeline, NULL) == OK &&
             trust_has_scanner(pipeline->trust);
    pipeline_release(pipeline);
    return is_due;
}

/* Most fetches end before the first check, which then costs the bucket no request. */
static bool bucket_check_is_due(struct watched *watched, const struct evaluation *evaluation,
                                uint64_t now_ms)
{
    bool is_due = watched->bucket_check_ms != 0 && watched->bucket_check_ms <= now_ms;

    if (!evaluation->awaits_bucket) {
        watched->bucket_check_ms = 0;
        return false;
    }
    if (is_due || watched->bucket_check_ms == 0) {
        watched->bucket_check_ms = now_ms + WATCH_CHECK_AGAIN_MS;
    }
    if (watched->due_ms > watched->bucket_check_ms) {
        watched->due_ms = watched->bucket_check_ms;
    }
    return is_due;
}

static void evaluate_one(struct catalog_txn *txn, struct watched *watched, struct watch_turn *turn)
{
    const uint64_t steps = walk_steps_paid(txn);
    struct evaluation evaluation;
    struct evidence_wanted wanted;
    struct promotion promotion;
    bool is_due;

    if (promotion_load(txn, bytes_of_string(watched->id), &promotion) != OK) {
        watched->due_ms = NEVER; /* The next list leaves it out. */
        return;
    }
    if (turn->large_ms != 0 && !watched->is_large && promotion_is_large(txn, &promotion)) {
        watched->is_large = true; /* It stays due. */
        promotion_destroy(&promotion);
        return;
    }
    evaluate_stored(txn, &promotion, turn->now_ms, &evaluation);
    watched->is_large |= turn->large_ms != 0 && walk_steps_paid(txn) - steps > LARGE_STEPS;
    dependencies_find(&promotion, &evaluation, &watched->dependencies);
    note_evaluation(watched, &evaluation, turn->now_ms);
    note_waits(watched, &promotion, &evaluation, turn);
    evidence_wanted_find(txn, &promotion, &evaluation, turn->now_ms, &wanted);
    if (wanted.n > 0) {
        snprintf(turn->unverified[turn->n_unverified++], PROMOTION_ID_SIZE + 1, "%s", watched->id);
        watched->due_ms = turn->now_ms + WATCH_VERIFY_AGAIN_MS;
    }
    evidence_wanted_release(&wanted);
    if (turn->awaited_max > 0 && awaited_is_due(txn, &promotion, &evaluation)) {
        hand_over(watched, turn, turn->awaited, &turn->n_awaited, turn->awaited_max);
    }
    if (turn->lacking_max > 0 &&
        evidence_sync_is_due(txn, &promotion, &evaluation, &watched->dependencies)) {
        hand_over(watched, turn, turn->lacking, &turn->n_lacking, turn->lacking_max);
    }
    is_due = evaluation_is_due(&evaluation) || scan_refusal_is_due(txn, &promotion, &evaluation);
    promotion_destroy(&promotion);
    if (evaluation.has_work && evaluation.result != EVALUATION_CHANGED) {
        hand_over(watched, turn, turn->work, &turn->n_work, turn->work_max);
    }
    if (bucket_check_is_due(watched, &evaluation, turn->now_ms) || is_due) {
        snprintf(turn->due[turn->n_due++], PROMOTION_ID_SIZE + 1, "%s", watched->id);
        watched->due_ms = turn->now_ms +
                          (evaluation.is_unconfirmed ? WATCH_CHECK_AGAIN_MS : WATCH_TRY_AGAIN_MS);
    }
}

static bool has_room(const struct watch_turn *turn, size_t n_evaluated)
{
    return n_evaluated < turn->evaluations_max && turn->n_due < turn->due_max &&
           turn->n_unverified < turn->due_max &&
           (n_evaluated == 0 || turn->has_time == NULL || turn->has_time(turn->data));
}

/* A turn that runs out of room is continued by the next one. If that began with the first promotion
 * again, constant changes of the first few would keep the others waiting for ever. */
static void evaluate_due(struct promotion_watch *watch, struct catalog_txn *txn,
                         struct watch_turn *turn)
{
    size_t n_evaluated = 0, first = watch->next;

    watch->next = 0;
    for (size_t k = 0; k < watch->n; k++) {
        size_t i = (first + k) % watch->n;
        struct watched *watched = &watch->list[i];

        if (watched->is_large) {
            continue;
        }
        if (watched->due_ms <= turn->now_ms) {
            if (!has_room(turn, n_evaluated)) {
                watch->next = i;
                turn->next_ms = turn->now_ms;
                return;
            }
            n_evaluated++;
            watch->evaluations++;
            evaluate_one(txn, watched, turn);
        }
        turn->next_ms = watched->due_ms < turn->next_ms ? watched->due_ms : turn->next_ms;
    }
}

/* The large promotions take turns. */
static void choose_large(struct promotion_watch *watch, struct watch_turn *turn)
{
    const size_t first = watch->large + 1;

    for (size_t k = 0; k < watch->n; k++) {
        struct watched *watched = &watch->list[(first + k) % watch->n];
        uint64_t due_ms = watched->due_ms > turn->large_ms ? watched->due_ms : turn->large_ms;

        if (!watched->is_large) {
            continue;
        }
        if (due_ms <= turn->now_ms && !turn->has_large && has_room(turn, 0)) {
            turn->has_large = true;
            watch->large = (first + k) % watch->n;
            report_waits(watched, turn);
            watched->evaluated_ms = turn->now_ms;
        } else if (due_ms < turn->next_ms) {
            turn->next_ms = due_ms;
        }
    }
}

void promotion_watch_finish(struct promotion_watch *watch, struct watch_turn *turn)
{
    struct watched *watched = &watch->list[watch->large];
    struct catalog_txn txn;

    PRE(turn->has_large);
    catalog_read(watch->catalog, &txn);
    watch->evaluations++;
    evaluate_one(&txn, watched, turn);
    catalog_read_end(&txn);
    turn->next_ms = watched->due_ms < turn->next_ms ? watched->due_ms : turn->next_ms;
}

void promotion_watch_turn(struct promotion_watch *watch, struct watch_turn *turn)
{
    struct catalog_txn txn;

    change_set_read(&watch->changes, watch->catalog, &watch->cursor);
    /* After the changes were read: the view has all of them. */
    catalog_read(watch->catalog, &txn);
    if (!watch->is_listed || watch->changes.has_promotions) {
        relist(watch, &txn, turn);
    }
    wake(watch, turn);
    turn->n_due = turn->n_unverified = turn->n_work = turn->n_awaited = turn->n_lacking = 0;
    turn->next_ms = turn->now_ms + WATCH_PERIOD_MS;
    turn->has_large = false;
    evaluate_due(watch, &txn, turn);
    choose_large(watch, turn);
    catalog_read_end(&txn);
}

#include "promotion/automatic/automatic_watch.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/memory.h"
#include "promotion/automatic/automatic.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/repository_map.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/attachment.h"
#include "promotion/record/promotion.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/changes.h"
#include "store/catalog/command.h"
#include "store/catalog/content/image_cursor.h"
#include "store/catalog/content/index_parts.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/repository_record.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

/* Changes found wait in a list, by time and stage:
 *
 *   note changed repositories --> search them for changes --> hand out one at a time --> ...
 *
 * When the list is used up, the next change in the catalog starts a new one. The policies and all
 * repositories of their stages are read at the start, after a change of policy, when the catalog
 * lost track of its changes, and when the caller asks for it. Apply skips outdated changes. The
 * watch owns the list and the pipelines; stages point into the pipelines.
 *
 * A search takes as many steps as it needs, each with its own view of the catalog. It finds only
 * changes up to a time that is fixed at its start, and nothing is handed out before its end.
 * Otherwise a later change could be taken first, and the stage would skip an earlier one.
 *
 * A pushed image may be the first part of an index (store/catalog/content/index_parts.h), so its
 * tag has to rest before it is taken. From LEVEL_9 on, a pushed index rests too, and the
 * tags that an image gets meanwhile are added to the change, which also waits for their rest.
 * A stage takes its changes in order, so its later ones wait, too: they leave the list, and their
 * repositories count as changed in the next search. */

/* The index follows its parts after a few round trips. A mistake about a version is for ever. */
constexpr unsigned REST_MS = 3000;
constexpr unsigned VERSION_REST_MS = 6000;
/* The most tags that are read for one image. Other tags join its promotion afterwards. */
constexpr unsigned LATER_TAGS_READ_MAX = 64;
/* Parsing a pipeline costs about as much as reading this many rows. */
constexpr unsigned POLICY_WORK = 100;

struct found {
    size_t stage; /* In the watch's list. */
    uint64_t time_ms;
    uint64_t due_ms;                  /* The end of its rest; 0: it needs none. */
    struct automatic_trigger trigger; /* Its bytes are in memory, one allocation. */
    uint8_t *memory;
};

struct automatic_stage {
    struct pipeline *pipeline;
    const struct stage *stage;
    bool is_waiting; /* One of its changes has to rest. */
};

/* The repositories in which a search looks for the changes of one stage. */
struct scope {
    size_t stage;
    struct bytes name; /* Borrowed from the pipeline, or from the search's names. */
    bool is_prefix, has_referrers;
};

enum search_state { SEARCH_NONE, SEARCH_POLICIES, SEARCH_REPOSITORIES };

struct automatic_watch {
    struct catalog *catalog;
    uint64_t cursor;
    uint64_t known_ms;    /* All changes up to then were read. */
    uint64_t id_ms;       /* The time in the id of the last promotion. */
    uint64_t follower_ms; /* The last time at which this node was not the leader. */
    uint64_t wake_ms;     /* The end of the first rest; 0: no change waits. */
    bool has_news;        /* A repository has changed since the last search. */
    bool is_all;          /* The next search reads the policies and every repository. */
    /* The repositories for the next search, named as in struct change. The value is true if their
     * referrers have changed. */
    json_t *changed;
    uint64_t work;
    /* The running search. */
    enum search_state state;
    uint64_t until_ms;
    json_t *names;   /* It took these from changed. NULL: it reads every repository. */
    void *next_name; /* An iterator over them. */
    struct scope
        *scopes; /* Those that are left for the current name. Each stage has room for one. */
    size_t n_scopes;
    char last[NAME_MAX_SIZE + 1]; /* The last policy that was read, or repository of the scope. */
    struct automatic_stage *stages;
    size_t n_stages;
    struct found *found;
    size_t n_found, next, found_capacity;
};

struct automatic_watch *automatic_watch_open(struct catalog *catalog)
{
    struct automatic_watch *watch = memory_zero(sizeof *watch);

    watch->catalog = catalog;
    watch->is_all = true;
    watch->changed = json_object();
    return watch;
}

static void forget_found(struct automatic_watch *watch)
{
    size_t i;

    for (i = 0; i < watch->n_found; i++) {
        free(watch->found[i].memory);
    }
    watch->n_found = watch->next = 0;
}

/* A pipeline is listed once for each of its stages, one after the other. */
static void forget_stages(struct automatic_watch *watch)
{
    size_t i;

    for (i = 0; i < watch->n_stages; i++) {
        if (i == 0 || watch->stages[i].pipeline != watch->stages[i - 1].pipeline) {
            pipeline_release(watch->stages[i].pipeline);
        }
    }
    free(watch->stages);
    watch->stages = NULL;
    watch->n_stages = 0;
}

static void end_search(struct automatic_watch *watch)
{
    json_decref(watch->names);
    free(watch->scopes);
    watch->names = watch->next_name = NULL;
    watch->scopes = NULL;
    watch->n_scopes = 0;
    watch->last[0] = '\0';
    watch->state = SEARCH_NONE;
}

void automatic_watch_close(struct automatic_watch *watch)
{
    end_search(watch);
    forget_found(watch);
    forget_stages(watch);
    free(watch->found);
    json_decref(watch->changed);
    free(watch);
}

void automatic_watch_again(struct automatic_watch *watch)
{
    watch->is_all = true;
    end_search(watch);
    forget_found(watch);
}

bool automatic_watch_is_searching(const struct automatic_watch *watch)
{
    return watch->state != SEARCH_NONE;
}

uint64_t automatic_watch_work(const struct automatic_watch *watch)
{
    return watch->work;
}

void automatic_watch_follow(struct automatic_watch *watch, uint64_t now_ms)
{
    watch->follower_ms = now_ms;
}

/* --- changed repositories --------------------------------------------------------------------- */

static void note_changed(struct automatic_watch *watch, const char *name, bool has_referrers)
{
    if (has_referrers || json_object_get(watch->changed, name) == NULL) {
        json_object_set_new_nocheck(watch->changed, name, json_boolean(has_referrers));
    }
}

static void visit_change(void *data, const struct change *change)
{
    struct automatic_watch *watch = data;

    watch->known_ms = change->time_ms > watch->known_ms ? change->time_ms : watch->known_ms;
    if (change->table == TABLE_PIPELINES) {
        watch->is_all = true;
    }
    if ((change->table == TABLE_TAGS || change->table == TABLE_REFERRERS) && !watch->is_all &&
        (watch->n_stages > 0 || watch->state == SEARCH_POLICIES)) {
        watch->has_news = true;
        note_changed(watch, change->repository, change->table == TABLE_REFERRERS);
    }
}

static void add_stages(struct automatic_watch *watch, const struct policy_record *policy)
{
    struct pipeline *pipeline;
    struct reason why;
    size_t n = watch->n_stages, i;

    if (policy_parse(policy, &pipeline, &why) != OK) {
        return;
    }
    for (i = 0; i < pipeline->n_stages; i++) {
        /* Images from a remote arrive in parts: node/promoter/remote_watch.h. */
        if (pipeline->stages[i].is_automatic && !pipeline->stages[i].from->is_remote) {
            watch->stages =
                memory_resize_array(watch->stages, watch->n_stages + 1, sizeof *watch->stages);
            watch->stages[watch->n_stages++] =
                (struct automatic_stage){.pipeline = pipeline, .stage = &pipeline->stages[i]};
        }
    }
    if (watch->n_stages == n) {
        pipeline_release(pipeline);
    }
}

/* --- new tags and attachments ----------------------------------------------------------------- */

/* The search for the changes of one stage. */
struct search {
    struct automatic_watch *watch;
    struct catalog_txn *txn;
    size_t stage;
    uint64_t mark; /* Only later changes are taken. */
    struct bytes repository;
};

static bool is_pushed_index(const struct search *search, const struct tag_interval *interval)
{
    struct manifest_record manifest;

    return interval->from_promotion.size == 0 &&
           catalog_manifest(search->txn, search->repository, &interval->digest, &manifest) == OK &&
           manifest_has_index_type(&manifest);
}

/* The time at which a tag that was set at time_ms may be taken; 0: at once. Only pushed images
 * wait: other artifacts and promoted images need no delay. Later pushes wait too, because the stage
 * has only one mark. */
static uint64_t rest_end(const struct search *search, struct bytes tag, uint64_t time_ms)
{
    const struct automatic_watch *watch = search->watch;
    const struct pipeline *pipeline = watch->stages[search->stage].pipeline;
    /* Nothing could be pushed during an election. */
    uint64_t start_ms = time_ms > watch->follower_ms ? time_ms : watch->follower_ms;
    struct tag_interval interval;

    if (tag_may_await_index(search->txn, search->repository, tag)) {
        return start_ms +
               (pipeline_tag_is_version(search->txn, pipeline, tag) ? VERSION_REST_MS : REST_MS);
    }
    return catalog_tag_interval(search->txn, search->repository, tag, &interval) == OK &&
                   is_pushed_index(search, &interval)
               ? start_ms + REST_MS
               : 0;
}

/* The result is valid until the next call. NULL: the search does not cover that time. */
static struct found *add_found(const struct search *search, uint64_t time_ms, struct bytes tag,
                               const struct digest *subject)
{
    struct automatic_watch *watch = search->watch;
    struct bytes repository = search->repository;
    struct found *found;

    if (time_ms <= search->mark || time_ms > watch->until_ms) {
        return NULL;
    }
    watch->found =
        array_grow(watch->found, watch->n_found, &watch->found_capacity, sizeof *watch->found);
    found = &watch->found[watch->n_found++];
    *found = (struct found){.stage = search->stage, .time_ms = time_ms};
    found->memory = memory_alloc(repository.size + tag.size + 1);
    memcpy(found->memory, repository.data, repository.size);
    if (tag.size > 0) {
        memcpy(found->memory + repository.size, tag.data, tag.size);
    }
    found->trigger.repository = bytes_of(found->memory, repository.size);
    found->trigger.tag = bytes_of(found->memory + repository.size, tag.size);
    if (subject != NULL) {
        found->trigger.subject = *subject;
    }
    return found;
}

/* Add to the change at time_ms the tags that the image of this tag got within its rest. */
static void add_later_tags(const struct search *search, struct bytes tag, uint64_t time_ms)
{
    struct tag_record first, record;
    struct bytes other;
    size_t n = 0;

    if (catalog_tag(search->txn, search->repository, tag, &first) != OK) {
        return;
    }
    TAG_OF_FOR_EACH (other, search->txn, search->repository, &first.digest) {
        if (n++ == LATER_TAGS_READ_MAX) {
            break;
        }
        if (bytes_equal(other, tag)) {
            continue;
        }
        search->watch->work++;
        if (catalog_tag(search->txn, search->repository, other, &record) == OK &&
            record.time_ms > time_ms && record.time_ms <= time_ms + REST_MS) {
            add_found(search, time_ms, other, NULL)->due_ms =
                rest_end(search, other, record.time_ms);
        }
    }
}

static void add_tag(const struct search *search, struct bytes tag, uint64_t time_ms)
{
    struct digest subject;
    struct found *found;

    search->watch->work++;
    if (attachment_subject(tag, &subject)) {
        (void)add_found(search, time_ms, BYTES_NONE, &subject);
        return;
    }
    found = add_found(search, time_ms, tag, NULL);
    if (found == NULL) {
        return;
    }
    found->due_ms = rest_end(search, tag, time_ms);
    if (found->due_ms != 0) {
        add_later_tags(search, tag, time_ms);
    }
}

static void search_tags(const struct search *search)
{
    const struct newest_place start = {.since_ms = 0};
    struct repository_record repository;
    struct newest_place place;
    struct tag_record record;
    struct bytes tag;

    if (catalog_repository(search->txn, search->repository, &repository) != OK) {
        return;
    }
    /* A new tag with a date, as from an import, may be anywhere in the order of tags. */
    if (repository.dated_ms > search->mark) {
        TAG_RECORD_FOR_EACH (tag, record, search->txn, search->repository) {
            add_tag(search, tag, record.time_ms);
        }
        return;
    }
    NEWEST_TAG_FOR_EACH (place, search->txn, search->repository, &start) {
        if (place.since_ms <= search->mark) {
            break;
        }
        add_tag(search, place.name, place.since_ms);
    }
}

static void search_referrers(const struct search *search)
{
    struct manifest_record manifest;
    struct digest digest;

    REFERRER_FOR_EACH (digest, manifest, search->txn, search->repository, NULL) {
        search->watch->work++;
        if (manifest.since_ms > search->mark &&
            !manifest_is_build_attestation(search->txn, &manifest)) {
            (void)add_found(search, manifest.since_ms, BYTES_NONE, &manifest.subject);
        }
    }
}

static void search_repository(struct automatic_watch *watch, struct catalog_txn *txn,
                              const struct scope *scope, struct bytes name)
{
    const struct automatic_stage *stage = &watch->stages[scope->stage];
    struct search search = {.watch = watch, .txn = txn, .stage = scope->stage, .repository = name};
    struct bytes capture;

    watch->work++;
    if (!repository_pattern_match(&stage->stage->from->repos, name, &capture)) {
        return;
    }
    search.mark = automatic_mark(txn, bytes_of_string(stage->pipeline->name),
                                 bytes_of_string(stage->stage->name));
    search_tags(&search);
    if (scope->has_referrers) {
        search_referrers(&search);
    }
}

/* Searches the next repository of the last scope, or removes the scope if it has no more. */
static void search_scope(struct automatic_watch *watch, struct catalog_txn *txn)
{
    const struct scope *scope = &watch->scopes[watch->n_scopes - 1];
    struct bytes name;

    if (scope->is_prefix) {
        RECORD_FOR_EACH (
            name,
            table_cursor_page(txn, TABLE_REPOSITORIES, scope->name, bytes_of_string(watch->last)),
            repository_next) {
            search_repository(watch, txn, scope, name);
            snprintf(watch->last, sizeof watch->last, BYTES_FMT, BYTES_ARG(name));
            return;
        }
    } else {
        search_repository(watch, txn, scope, scope->name);
    }
    watch->last[0] = '\0';
    watch->n_scopes--;
}

/* --- the order of the changes found ----------------------------------------------------------- */

static int compare_found(const void *a, const void *b)
{
    const struct found *x = a, *y = b;

    if (x->time_ms != y->time_ms) {
        return x->time_ms < y->time_ms ? -1 : 1;
    }
    return x->stage != y->stage ? (x->stage < y->stage ? -1 : 1) : 0;
}

/* The triggers of one change are listed by name, whatever the order of the search was. */
static int compare_triggers(const void *a, const void *b)
{
    const struct found *x = a, *y = b;
    int order = compare_found(x, y);

    order = order != 0 ? order : bytes_compare(x->trigger.repository, y->trigger.repository);
    return order != 0 ? order : bytes_compare(x->trigger.tag, y->trigger.tag);
}

/* The end of the change that begins at first in the sorted list. */
static size_t change_end(const struct automatic_watch *watch, size_t first)
{
    size_t end = first;

    while (end < watch->n_found && compare_found(&watch->found[end], &watch->found[first]) == 0) {
        end++;
    }
    return end;
}

static void search_again(struct automatic_watch *watch, const struct automatic_trigger *trigger)
{
    char name[CHANGE_NAME_MAX + 1];

    snprintf(name, sizeof name, BYTES_FMT, BYTES_ARG(trigger->repository));
    note_changed(watch, name, trigger->tag.size == 0);
}

/* Remove the changes that have to rest from the list, and the later ones of their stages. */
static void put_off(struct automatic_watch *watch, uint64_t now_ms)
{
    size_t n = 0, end;

    watch->wake_ms = 0;
    for (size_t i = 0; i < watch->n_stages; i++) {
        watch->stages[i].is_waiting = false;
    }
    for (size_t first = 0; first < watch->n_found; first = end) {
        struct automatic_stage *stage = &watch->stages[watch->found[first].stage];

        end = change_end(watch, first);
        for (size_t i = first; i < end && !stage->is_waiting; i++) {
            uint64_t due_ms = watch->found[i].due_ms;

            stage->is_waiting = due_ms > now_ms;
            if (stage->is_waiting && (watch->wake_ms == 0 || due_ms < watch->wake_ms)) {
                watch->wake_ms = due_ms;
            }
        }
        for (size_t i = first; i < end; i++) {
            if (stage->is_waiting) {
                search_again(watch, &watch->found[i].trigger);
                free(watch->found[i].memory);
            } else {
                watch->found[n++] = watch->found[i];
            }
        }
    }
    watch->n_found = n;
}

/* --- the steps of a search -------------------------------------------------------------------- */

static void begin_repositories(struct automatic_watch *watch)
{
    watch->state = SEARCH_REPOSITORIES;
    watch->last[0] = '\0';
    watch->scopes = memory_alloc_array(watch->n_stages + 1, sizeof *watch->scopes);
}

static void begin_search(struct automatic_watch *watch, struct catalog_txn *txn)
{
    forget_found(watch);
    if (watch->is_all) {
        forget_stages(watch);
        json_object_clear(watch->changed);
        /* This search does not depend on the list of changes, so it may be ahead of it. */
        watch->known_ms = catalog_last_stamp(txn);
        watch->state = SEARCH_POLICIES;
    } else {
        watch->names = watch->changed;
        watch->next_name = json_object_iter(watch->names);
        watch->changed = json_object();
        begin_repositories(watch);
    }
    watch->until_ms = watch->known_ms;
    watch->is_all = watch->has_news = false;
}

/* After the last policy, each stage gets a scope with all of its source repositories. */
static void read_policy(struct automatic_watch *watch, struct catalog_txn *txn)
{
    struct policy_record policy;

    if (policy_after(txn, bytes_of_string(watch->last), &policy)) {
        add_stages(watch, &policy);
        snprintf(watch->last, sizeof watch->last, BYTES_FMT, BYTES_ARG(policy.name));
        watch->work += POLICY_WORK;
        return;
    }
    begin_repositories(watch);
    for (size_t i = 0; i < watch->n_stages; i++) {
        const struct repository_pattern *sources = &watch->stages[i].stage->from->repos;

        watch->scopes[watch->n_scopes++] =
            (struct scope){i, sources->prefix, sources->wildcard != WILDCARD_NONE, true};
    }
}

/* Adds a scope for each stage that the next changed repository may be a source of. */
static void take_name(struct automatic_watch *watch)
{
    struct bytes name = bytes_of_string(json_object_iter_key(watch->next_name)), capture;
    bool has_referrers = json_is_true(json_object_iter_value(watch->next_name));
    bool is_cut = name.size == CHANGE_NAME_MAX;

    for (size_t i = 0; i < watch->n_stages; i++) {
        const struct repository_pattern *sources = &watch->stages[i].stage->from->repos;

        if (is_cut ? bytes_starts_with(name, bytes_slice(sources->prefix, 0, name.size))
                   : repository_pattern_match(sources, name, &capture)) {
            watch->scopes[watch->n_scopes++] = (struct scope){i, name, is_cut, has_referrers};
        }
    }
    watch->work += 1 + watch->n_stages / 100;
    watch->next_name = json_object_iter_next(watch->names, watch->next_name);
}

/* Begins a search if none is running, and takes one step. */
static void search_on(struct automatic_watch *watch, uint64_t now_ms)
{
    uint64_t end = watch->work + AUTOMATIC_STEP_WORK;
    struct catalog_txn txn;

    catalog_read(watch->catalog, &txn);
    if (watch->state == SEARCH_NONE) {
        begin_search(watch, &txn);
    }
    while (watch->state != SEARCH_NONE && watch->work < end) {
        if (watch->state == SEARCH_POLICIES) {
            read_policy(watch, &txn);
        } else if (watch->n_scopes > 0) {
            search_scope(watch, &txn);
        } else if (watch->next_name != NULL) {
            take_name(watch);
        } else {
            end_search(watch);
        }
    }
    catalog_read_end(&txn);
    if (watch->state == SEARCH_NONE) {
        if (watch->n_found > 1) {
            qsort(watch->found, watch->n_found, sizeof *watch->found, compare_triggers);
        }
        put_off(watch, now_ms);
    }
}

/* --- commands --------------------------------------------------------------------------------- */

/* Add the tags found, or the attachments, from the next one to end. Returns the new number of
 * triggers. */
static size_t add_triggers(const struct automatic_watch *watch, size_t end, bool are_tags,
                           struct automatic_trigger *triggers, size_t n)
{
    size_t i;

    for (i = watch->next; i < end && n < AUTOMATIC_TRIGGERS_MAX; i++) {
        const struct automatic_trigger *trigger = &watch->found[i].trigger;
        /* Each tag of an image in this change has added the same later tags. */
        bool is_repeat = are_tags && i > watch->next &&
                         compare_triggers(&watch->found[i - 1], &watch->found[i]) == 0;

        if ((trigger->tag.size > 0) == are_tags && !is_repeat) {
            triggers[n++] = *trigger;
        }
    }
    return n;
}

/* Write the command for what was found next. Its triggers take long to clear, so it is apart from
 * the search, which runs after each change of the catalog. */
static void take_found(struct automatic_watch *watch, uint64_t now_ms, struct buffer *out)
{
    struct automatic_trigger triggers[AUTOMATIC_TRIGGERS_MAX];
    char promotion[PROMOTION_ID_SIZE + 1];
    const struct automatic_stage *stage;
    const struct found *first;
    struct command_id id;
    size_t end, n;

    CHECK(watch->next < watch->n_found);
    first = &watch->found[watch->next];
    end = change_end(watch, watch->next);
    /* Tags first: they bring their attachments along, which must not crowd them out. */
    n = add_triggers(watch, end, true, triggers, 0);
    n = add_triggers(watch, end, false, triggers, n);
    watch->next = end;
    stage = &watch->stages[first->stage];
    /* Promotions are committed in the order of their ids, which is random within a millisecond. A
     * later one that came first would supersede an earlier one. */
    watch->id_ms = now_ms > watch->id_ms ? now_ms : watch->id_ms + 1;
    promotion_id_make(watch->id_ms, promotion);
    command_id_make(&id);
    command_promotion_automatic(out, &id, BYTES_LITERAL("caisson"), bytes_of_string(promotion),
                                bytes_of_string(stage->pipeline->name),
                                bytes_of_string(stage->stage->name), first->time_ms, triggers, n);
}

static bool is_search_due(const struct automatic_watch *watch, uint64_t now_ms)
{
    return watch->next == watch->n_found &&
           (watch->is_all || watch->has_news || (watch->wake_ms != 0 && now_ms >= watch->wake_ms));
}

bool automatic_watch_has_work(struct automatic_watch *watch, uint64_t now_ms)
{
    if (watch->follower_ms > now_ms) { /* The clocks were set back. */
        watch->follower_ms = watch->wake_ms = now_ms;
    }
    /* Also during a search, because the catalog keeps its changes only for a while. */
    if (!catalog_changes(watch->catalog, &watch->cursor, visit_change, watch)) {
        watch->is_all = true;
    }
    return watch->state != SEARCH_NONE || watch->next < watch->n_found ||
           is_search_due(watch, now_ms);
}

bool automatic_watch_next(struct automatic_watch *watch, uint64_t now_ms, struct buffer *out)
{
    if (!automatic_watch_has_work(watch, now_ms)) {
        return false;
    }
    if (watch->state != SEARCH_NONE || is_search_due(watch, now_ms)) {
        search_on(watch, now_ms);
    }
    if (watch->state != SEARCH_NONE || watch->next == watch->n_found) {
        return false;
    }
    take_found(watch, now_ms, out);
    return true;
}

#include "promotion/views/release_states.h"

#include "base/json.h"
#include "base/memory.h"
#include "promotion/releases/change.h"
#include "promotion/releases/list_changes.h"
#include "promotion/releases/releases.h"

#include <stdlib.h>

/* The most changes that are read for one repository. Older replacements have no known revision. */
constexpr unsigned CHANGES_MAX = 1000;

struct release_states {
    struct releases releases;
    json_t *revisions;    /* By the id of their promotion, which is loaded only once. */
    json_t *replacements; /* By raw digest; NULL until a replaced release is asked for. */
};

struct release_states *release_states_open(struct catalog_txn *txn, const struct stage *stage,
                                           struct bytes repository,
                                           const struct environment_instant *instant)
{
    struct release_states *states = memory_zero(sizeof *states);

    releases_open(txn, stage, repository, instant, &states->releases);
    states->revisions = json_object();
    return states;
}

void release_states_close(struct release_states *states)
{
    if (states != NULL) {
        releases_close(&states->releases);
        json_decref(states->revisions);
        json_decref(states->replacements);
        free(states);
    }
}

/* Takes the summary. promotion: the id of the one that caused the state; empty: it is unknown. */
static json_t *state_json(enum release_state state, const char *reason, json_t *summary,
                          struct bytes promotion)
{
    return json_pack("{s:s, s:s, s:o, s:o}", "state", release_state_name(state), "reason", reason,
                     "summary", summary, "promotion", json_of_text_or_null(promotion));
}

/* The words, followed by the name of the release. */
static json_t *text_about(const struct releases *releases, const char *words,
                          const struct release *release)
{
    const struct release_image image = release_image_of(releases, &release->digest);
    char name[TAG_MAX_SIZE + 1];

    release_image_name(&image, name);
    return json_sprintf("%s %s", words, name);
}

/* --- current releases ------------------------------------------------------------------------- */

static json_t *current_json(const struct releases *releases, const struct release *release)
{
    const struct environment_instant arrival = {.time_ms = release_arrival_ms(release)};
    const struct release_channel *channel =
        release_list_channel_of(&releases->list, &release->digest);
    const struct release *leader = release_list_leader(&releases->list);
    struct bytes promotion = BYTES_NONE;
    struct list_change change;

    if (list_change_find(releases->txn, releases->repository, &arrival, &change) &&
        change.time_ms == arrival.time_ms) {
        promotion = change.promotion;
    }
    if (release == leader) {
        return state_json(RELEASE_CURRENT, "leads", json_string("current, and the head"),
                          promotion);
    }
    if (release->has_successor && channel != NULL) {
        return state_json(RELEASE_CURRENT, "channel",
                          json_sprintf("current because of the tag %s", channel->tag), promotion);
    }
    return state_json(RELEASE_CURRENT, "beside", text_about(releases, "current beside", leader),
                      promotion);
}

/* --- replaced releases ------------------------------------------------------------------------ */

/* Return a release that the change brought, if possible one that can be compared with the old
 * one. */
static const struct release *successor_of(const struct release *old,
                                          const struct release_list *after, uint64_t time_ms)
{
    const struct release *found = NULL;
    int order;

    for (size_t i = 0; i < after->n; i++) {
        const struct release *release = &after->releases[i];

        if (release_arrival_ms(release) == time_ms &&
            (found == NULL || release_version_compare(bytes_of_string(release->version),
                                                      bytes_of_string(old->version), &order))) {
            found = release;
        }
    }
    return found;
}

/* Changes are visited newest first, so a release that left twice keeps its last replacement. */
static void note_replacements(struct release_states *states, const struct release_list *before,
                              const struct release_list *after, const struct list_change *change)
{
    for (const struct release *old = before->releases; old < before->releases + before->n; old++) {
        const char *key = (const char *)old->digest.raw;
        const struct release *successor;

        if (release_list_find(after, &old->digest) != NULL ||
            json_object_getn(states->replacements, key, old->digest.size) != NULL) {
            continue;
        }
        successor = successor_of(old, after, change->time_ms);
        if (successor != NULL) {
            json_object_setn_new_nocheck(
                states->replacements, key, old->digest.size,
                state_json(RELEASE_REPLACED, "successor",
                           text_about(&states->releases, "replaced by", successor),
                           change->promotion));
        }
    }
}

static void read_replacements(struct release_states *states)
{
    const struct releases *releases = &states->releases;
    struct list_change change, later = {.previous_ms = 0};
    struct release_list lists[2];
    unsigned n = 0;

    states->replacements = json_object();
    if (!list_change_find(releases->txn, releases->repository, &releases->instant, &change)) {
        return;
    }
    LIST_CHANGE_FOR_EACH_BACK (change, releases->txn, releases->repository, change.time_ms) {
        list_change_read(&change, &lists[n % 2]);
        /* The changes between two that are stored may have been cut from the history. */
        if (n > 0 && later.previous_ms == change.time_ms) {
            note_replacements(states, &lists[n % 2], &lists[(n + 1) % 2], &later);
        }
        later = change;
        if (++n == CHANGES_MAX) {
            break;
        }
    }
}

static json_t *replaced_json(struct release_states *states, const struct digest *digest)
{
    json_t *known;

    if (states->replacements == NULL) {
        read_replacements(states);
    }
    known = json_object_getn(states->replacements, (const char *)digest->raw, digest->size);
    return known != NULL ? json_copy(known)
                         : state_json(RELEASE_REPLACED, "successor",
                                      json_string("replaced by a later release"), BYTES_NONE);
}

/* --- any release ------------------------------------------------------------------------------ */

static json_t *withdrawn_json(struct releases *releases, const struct digest *digest)
{
    const struct withdrawal withdrawal =
        withdrawals_find(&releases->withdrawals, digest, &releases->instant);
    bool is_by_name = withdrawal.state == WITHDRAWAL_BY_NAME;

    return state_json(RELEASE_WITHDRAWN, is_by_name ? "request" : "rollback",
                      json_string(is_by_name ? "withdrawn on request" : "withdrawn by a rollback"),
                      bytes_of_string(withdrawal.promotion));
}

/* Borrowed. It is null if the promotion is unknown, or was cut from the history. */
static json_t *revision_of(struct release_states *states, const char *id)
{
    struct promotion promotion;
    json_t *revision;

    if (id == NULL) {
        return json_null();
    }
    revision = json_object_get(states->revisions, id);
    if (revision == NULL) {
        revision = json_null();
        if (promotion_load(states->releases.txn, bytes_of_string(id), &promotion) == OK) {
            revision = json_integer((json_int_t)promotion.stage_revision);
            promotion_destroy(&promotion);
        }
        json_object_set_new(states->revisions, id, revision);
    }
    return revision;
}

json_t *release_states_json(struct release_states *states, const struct digest *digest)
{
    struct releases *releases = &states->releases;
    enum release_state state = releases_state_of(releases, digest);
    json_t *object = state == RELEASE_CURRENT
                         ? current_json(releases, release_list_find(&releases->list, digest))
                     : state == RELEASE_WITHDRAWN ? withdrawn_json(releases, digest)
                                                  : replaced_json(states, digest);

    json_object_set(object, "revision",
                    revision_of(states, json_member_string(object, "promotion")));
    return object;
}

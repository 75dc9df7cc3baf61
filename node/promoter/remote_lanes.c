#include "node/promoter/remote_lanes.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/grow.h"
#include "base/memory.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/repository_map.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/attachment.h"
#include "promotion/record/promotion.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/stage_rules.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>

constexpr int ASK_TURNS = 40; /* Every ten minutes, and when a member becomes the leader. */
constexpr int TAGS_MAX =
    1000; /* For one remote in one turn; the next of its kind continues there. */

/* --- lanes ------------------------------------------------------------------------------------ */

/* NULL if there is none. */
static struct lane *lane_of(struct list *lanes, struct bytes remote)
{
    LIST_FOR_EACH (item, lanes) {
        struct lane *lane = container_of(item, struct lane, link);

        if (bytes_equal_string(remote, lane->remote)) {
            return lane;
        }
    }
    return NULL;
}

void lane_free(struct lane *lane)
{
    list_remove(&lane->link);
    free(lane->tags);
    free(lane);
}

/* Make a lane for each remote, and prepare idle ones for a new list of tags. */
static void lanes_prepare(struct list *lanes, struct catalog_txn *txn)
{
    struct remote_record remote;

    REMOTE_FOR_EACH (remote, txn) {
        if (lane_of(lanes, remote.name) == NULL) {
            struct lane *lane = memory_zero(sizeof *lane);

            snprintf(lane->remote, sizeof lane->remote, BYTES_FMT, BYTES_ARG(remote.name));
            list_append(lanes, &lane->link);
        }
    }
    LIST_FOR_EACH (item, lanes) {
        struct lane *lane = container_of(item, struct lane, link);

        if (lane->state != LANE_IDLE) {
            continue;
        }
        if (catalog_remote(txn, bytes_of_string(lane->remote), &remote) != OK) {
            lane_free(lane);
            continue;
        }
        lane->turn++;
        lane->is_asking = lane->turn % ASK_TURNS == 1;
        lane->n_tags = lane->next = lane->n_passed = 0;
        lane->has_more = false;
    }
}

/* After the list was made. */
static void lanes_listed(struct list *lanes)
{
    LIST_FOR_EACH (item, lanes) {
        struct lane *lane = container_of(item, struct lane, link);
        size_t *n_before = lane->is_asking ? &lane->n_asked : &lane->n_read;

        if (lane->state == LANE_IDLE) {
            *n_before = lane->has_more ? *n_before + TAGS_MAX : 0;
            if (lane->is_asking && lane->has_more) {
                lane->turn = 0; /* The next turn asks for the others. */
            }
            lane->state = lane->n_tags > 0 ? LANE_DUE : LANE_IDLE;
        }
    }
}

/* --- tags to follow --------------------------------------------------------------------------- */

struct listing {
    struct list *lanes;
    struct lane *lane; /* The repository's lane. */
    struct catalog_txn *txn;
    const struct pipeline *pipeline;
    const struct stage *stage;
    struct bytes repository; /* The remote's. */
};

/* Find the lane of the remote that owns the repository; false if none does. */
static bool find_lane(struct listing *listing, struct bytes repository)
{
    struct remote_record remote;

    if (!remote_of_repository(listing->txn, repository, &remote)) {
        return false;
    }
    listing->lane = lane_of(listing->lanes, remote.name);
    return listing->lane != NULL && listing->lane->state == LANE_IDLE;
}

static void add(struct listing *listing, struct bytes tag, const struct digest *here,
                const struct digest *target)
{
    struct lane *lane = listing->lane;
    struct watched_tag *out;

    /* An image that the stage already has matters only if the registry may have a newer one. */
    if (digest_equal(here, target) && !lane->is_asking) {
        return;
    }
    if (lane->n_passed < (lane->is_asking ? lane->n_asked : lane->n_read)) {
        lane->n_passed++;
        return;
    }
    if (lane->n_tags == TAGS_MAX) {
        lane->has_more = true;
        return;
    }
    lane->tags = array_grow(lane->tags, lane->n_tags, &lane->capacity, sizeof *lane->tags);
    out = &lane->tags[lane->n_tags++];
    snprintf(out->pipeline, sizeof out->pipeline, "%s", listing->pipeline->name);
    snprintf(out->stage, sizeof out->stage, "%s", listing->stage->name);
    snprintf(out->repository, sizeof out->repository, BYTES_FMT, BYTES_ARG(listing->repository));
    snprintf(out->tag, sizeof out->tag, BYTES_FMT, BYTES_ARG(tag));
    out->here = *here;
    out->target = *target;
}

/* Add the tags of the remote's repository that the stage would take. */
static void add_tags(struct listing *listing, struct bytes target)
{
    struct promotion_item item = {.source = listing->repository, .target = target};
    struct tag_record here, there;
    struct reason why;
    struct bytes tag;
    const char *code;

    TAG_RECORD_FOR_EACH (tag, here, listing->txn, listing->repository) {
        item.root = here.digest;
        if (attachment_tag_is(tag) ||
            stage_tag_check(listing->txn, listing->stage, &item, tag, &code, &why) != OK) {
            continue;
        }
        if (catalog_tag(listing->txn, target, tag, &there) != OK) {
            there.digest = (struct digest){};
        }
        add(listing, tag, &here.digest, &there.digest);
    }
}

static bool is_channel(const struct stage *stage, struct bytes tag)
{
    for (size_t i = 0; i < json_array_size(stage->channels); i++) {
        if (bytes_equal_string(tag, json_string_value(json_array_get(stage->channels, i)))) {
            return true;
        }
    }
    return false;
}

/* Add the tags of the stage whose images the remote has evicted, since nobody pulls them there. */
static void add_kept_tags(struct listing *listing, struct bytes target)
{
    struct tag_record there, here;
    struct bytes tag;

    TAG_RECORD_FOR_EACH (tag, there, listing->txn, target) {
        if (!is_channel(listing->stage, tag) && !attachment_tag_is(tag) &&
            catalog_tag(listing->txn, listing->repository, tag, &here) != OK) {
            add(listing, tag, &there.digest, &there.digest);
        }
    }
}

static void list_targets(struct listing *listing)
{
    struct bytes target;
    struct reason why;

    REPOSITORY_FOR_EACH_UNDER (target, listing->txn, listing->stage->repos.prefix) {
        struct buffer source;

        buffer_init(&source, NAME_MAX_SIZE);
        if (repository_pattern_map(&listing->stage->repos, &listing->stage->from->repos, target,
                                   &source, &why) == OK &&
            find_lane(listing, buffer_view(&source)) && listing->lane->is_asking) {
            listing->repository = buffer_view(&source);
            add_kept_tags(listing, target);
        }
        buffer_release(&source);
    }
}

static void list_sources(struct listing *listing)
{
    struct bytes source;
    struct reason why;

    REPOSITORY_FOR_EACH_UNDER (source, listing->txn, listing->stage->from->repos.prefix) {
        struct buffer target;

        buffer_init(&target, NAME_MAX_SIZE);
        if (repository_pattern_map(&listing->stage->from->repos, &listing->stage->repos, source,
                                   &target, &why) == OK &&
            find_lane(listing, source)) {
            listing->repository = source;
            add_tags(listing, buffer_view(&target));
        }
        buffer_release(&target);
    }
}

static bool is_any_asking(struct list *lanes)
{
    LIST_FOR_EACH (item, lanes) {
        const struct lane *lane = container_of(item, struct lane, link);

        if (lane->state == LANE_IDLE && lane->is_asking) {
            return true;
        }
    }
    return false;
}

static void list_pipeline(struct listing *listing, const struct policy_record *policy)
{
    struct pipeline *pipeline;
    struct reason why;

    if (policy_parse(policy, &pipeline, &why) != OK) {
        return;
    }
    listing->pipeline = pipeline;
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        listing->stage = &pipeline->stages[i];
        if (listing->stage->is_automatic && listing->stage->from->is_remote) {
            list_sources(listing);
            if (is_any_asking(listing->lanes)) {
                list_targets(listing);
            }
        }
    }
    pipeline_release(pipeline);
}

void lanes_list(struct list *lanes, struct catalog *catalog)
{
    struct catalog_txn txn;
    struct listing listing = {.lanes = lanes, .txn = &txn};
    struct policy_record policy = {.name = BYTES_NONE};
    struct stage_rule rule;

    catalog_read(catalog, &txn);
    lanes_prepare(lanes, &txn);
    /* The rules name the pipelines that a remote fills, so that no other is parsed. The rules of a
     * pipeline are adjacent. */
    STAGE_RULE_FOR_EACH (rule, &txn) {
        if (rule.mode == WRITE_REMOTE && !bytes_equal(rule.pipeline, policy.name) &&
            policy_find(&txn, rule.pipeline, &policy) == OK) {
            list_pipeline(&listing, &policy);
        }
    }
    catalog_read_end(&txn);
    lanes_listed(lanes);
}

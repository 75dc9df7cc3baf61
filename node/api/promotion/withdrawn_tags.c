#include "node/api/promotion/promotion.h"

#include "base/json.h"
#include "base/memory.h"
#include "node/api/operation.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/attachment.h"
#include "promotion/releases/releases.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/unlisted_tags.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/migrations/releases_cursor.h"

#include <stdlib.h>

/* GET /api/v1/withdrawn-tags, for `caisson doctor`: the tags by which a withdrawn image can still
 * be deployed. It reads only repositories that have had a withdrawal. */

constexpr size_t REPORTED_MAX = 100;  /* Images of each urgency. */
constexpr size_t OWN_TAGS_MAX = 16;   /* The most listed tags that are shown for one image. */
constexpr size_t WORK_MAX = 1000000;  /* Withdrawn images and their tags. */
constexpr size_t RELEASES_WORK = 100; /* What reading a repository's releases counts as. */

struct search {
    struct releases releases;
    json_t *urgent, *others;
    size_t n_found, work;
};

/* A tag such as 2 is part of the version, and may have no earlier release. */
static json_t *channels_json(const struct release_list *list, const struct digest *digest)
{
    json_t *tags = json_array();

    for (size_t i = 0; i < list->n_channels; i++) {
        if (!list->channels[i].is_major && digest_equal(&list->channels[i].digest, digest)) {
            json_array_append_new(tags, json_string(list->channels[i].tag));
        }
    }
    return tags;
}

static json_t *listed_json(struct search *search, const struct digest *digest)
{
    const struct releases *releases = &search->releases;
    json_t *tags = json_array();
    struct bytes tag;

    TAG_OF_FOR_EACH (tag, releases->txn, releases->repository, digest) {
        search->work++;
        if (json_array_size(tags) == OWN_TAGS_MAX) {
            break;
        }
        if (!attachment_tag_is(tag) && !tag_is_unlisted(releases->txn, releases->repository, tag)) {
            json_array_append_new(tags, json_of_text(tag));
        }
    }
    return tags;
}

/* Would a tool that selects the newest image, or the highest version, take it for the head? */
static bool outranks_head(struct releases *releases, const struct digest *digest, struct bytes name)
{
    const struct release *head = release_list_leader(&releases->list);

    return head == NULL ||
           head->entered_ms <
               withdrawals_find(&releases->withdrawals, digest, &ENVIRONMENT_NOW).time_ms ||
           release_version_is_higher(name, bytes_of_string(head->version));
}

static void examine_image(struct search *search, const struct digest *digest)
{
    struct releases *releases = &search->releases;
    json_t *channels = channels_json(&releases->list, digest);
    json_t *listed = listed_json(search, digest);

    if (json_array_size(channels) + json_array_size(listed) > 0) {
        struct bytes name = releases_name_of(releases, digest, NULL, 0);
        bool is_urgent = json_array_size(channels) > 0 || outranks_head(releases, digest, name);
        json_t *list = is_urgent ? search->urgent : search->others;
        /* The name must not stand for a channel, or for another image. */
        bool is_own = json_list_has(listed, name) && !json_list_has(channels, name) &&
                      !tag_has_moved(releases->txn, releases->repository, name, digest);

        search->n_found++;
        if (json_array_size(list) < REPORTED_MAX) {
            json_array_append_new(list, json_pack("{s:o, s:o, s:o, s:O, s:O, s:b}", "repository",
                                                  json_of_text(releases->repository), "digest",
                                                  json_of_digest(digest), "name",
                                                  json_of_text_or_null(is_own ? name : BYTES_NONE),
                                                  "listed", listed, "channels", channels,
                                                  "is_urgent", (int)is_urgent));
        }
    }
    json_decref(channels);
    json_decref(listed);
}

static void examine_repository(struct search *search, struct catalog_txn *txn,
                               const struct stage *stage, struct bytes repository)
{
    struct digest digest = {};

    search->work += RELEASES_WORK;
    releases_open(txn, stage, repository, &ENVIRONMENT_NOW, &search->releases);
    while (withdrawals_next(&search->releases.withdrawals, &digest) && search->work++ < WORK_MAX) {
        examine_image(search, &digest);
    }
    releases_close(&search->releases);
}

enum error withdrawn_tags_list(struct api_call *call)
{
    struct search *search = memory_zero(sizeof *search);
    struct pipeline *pipeline = NULL;
    struct table_key from = key_of_name(BYTES_NONE), key;
    /* Below that level, no command hides a tag. */
    bool applies = catalog_level(call->txn) >= LEVEL_12;

    search->urgent = json_array();
    search->others = json_array();
    while (applies && search->work++ < WORK_MAX &&
           table_first_key(table_cursor(call->txn, TABLE_WITHDRAWALS, table_key_view(&from), 0),
                           &key)) {
        struct bytes rest = table_key_view(&key), repository = key_take_name(&rest);
        const struct stage *stage = repository_stage(call->txn, repository, &pipeline);

        if (stage != NULL && stage->from != NULL) {
            examine_repository(search, call->txn, stage, repository);
        }
        from = key_of_name(repository);
        from.data[from.size++] = 1; /* After the NUL that ends the name in its keys. */
    }
    json_array_extend(search->urgent, search->others);
    call->answer = json_pack("{s:o, s:I, s:b, s:b}", "images", search->urgent, "count",
                             (json_int_t)search->n_found, "is_cut", (int)(search->work > WORK_MAX),
                             "is_migrating", (int)catalog_releases_are_due(call->txn));
    json_decref(search->others);
    pipeline_release(pipeline);
    free(search);
    return OK;
}

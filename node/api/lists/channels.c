#include "node/api/lists/channels.h"

#include "base/json.h"
#include "base/memory.h"
#include "base/text/words.h"
#include "node/access/decision.h"
#include "node/api/lists/page.h"
#include "node/api/operation.h"
#include "node/api/promotion/hold_covering.h"
#include "node/api/promotion/sight.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "node/http/remote_name.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/releases/adopting.h"
#include "promotion/releases/identity.h"
#include "promotion/releases/releases.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/stamps.h"

#include <inttypes.h>
#include <stdlib.h>

constexpr int N_DEFAULT = 20;
constexpr int N_MAX = 100;

struct listing {
    struct pipeline *pipeline;
    struct ledger ledger;
    struct access_view access;
    struct page page;
    uint64_t now_ms;
    const struct ledger_release *after; /* The end of the previous page; NULL: there is none. */
};

/* --- the request ------------------------------------------------------------------------------ */

static void listing_close(struct listing *listing)
{
    ledger_close(&listing->ledger);
    pipeline_release(listing->pipeline);
}

static enum error read_repository(struct api_call *call, struct bytes *out)
{
    struct bytes named = api_query(call, "repository");
    enum error error;

    if (!repository_name_is_valid(named)) {
        return fail(call->why, ERROR_INVALID,
                    "repository must be a valid repository name, such as prod/web");
    }
    *out = exchange_repository(call->exchange, named);
    error = exchange_check_action(call->exchange, ACTION_PULL, *out, call->why);
    return error != OK || catalog_repository_exists(call->txn, *out) == OK
               ? error
               : repository_unknown(call, named);
}

/* Reads ?repository=&n=. After success, call listing_close(). */
static enum error listing_open(struct api_call *call, struct listing *out)
{
    const struct stage *stage;
    struct bytes repository;
    enum error error;

    *out = (struct listing){.now_ms = agreed_time_ms(call->worker)};
    error = page_read(call, N_DEFAULT, N_MAX, &out->page);
    error = error != OK ? error : read_repository(call, &repository);
    if (error != OK) {
        return error;
    }
    stage = repository_stage(call->txn, repository, &out->pipeline);
    if (stage == NULL) {
        pipeline_release(out->pipeline);
        return fail(call->why, ERROR_NOT_FOUND, BYTES_FMT " is in no stage, so it has no releases",
                    BYTES_ARG(repository));
    }
    exchange_view_access(call->exchange, call->txn, &out->access);
    ledger_open(call->txn, stage, repository, 0, &out->ledger);
    return OK;
}

/* Reads ?last=. Returns false if it is not the id of a release that the ledger has read or stored.
 */
static bool read_after(struct listing *listing)
{
    uint64_t id;

    if (listing->page.last.size > 0 && bytes_to_uint(listing->page.last, &id) == OK) {
        listing->after = ledger_release(&listing->ledger, id);
    }
    return listing->page.last.size == 0 || listing->after != NULL;
}

/* It is text, because JavaScript would round the number. */
static json_t *last_json(const struct ledger_release *last)
{
    return last != NULL ? json_sprintf("%" PRIu64, last->id) : json_null();
}

/* --- releases --------------------------------------------------------------------------------- */

/* Only the time is known if the rollback was cut from the history. */
static json_t *withdrawal_json(const struct listing *listing, const struct ledger_release *release)
{
    struct catalog_txn *txn = listing->ledger.txn;
    json_t *withdrawal = json_pack("{s:o}", "time", stamp_json(txn, release->withdrawn_ms));
    struct promotion rollback;

    if (promotion_load(txn, bytes_of_string(release->withdrawn_by), &rollback) == OK) {
        json_object_update_new(withdrawal,
                               json_pack("{s:o, s:o, s:o}", "promotion", json_of_text(rollback.id),
                                         "requester", json_of_text(rollback.requester), "reason",
                                         promotion_visible_reason(&listing->access, &rollback)));
        promotion_destroy(&rollback);
    }
    return withdrawal;
}

static json_t *release_json(const struct listing *listing, const struct ledger_release *release)
{
    const struct ledger *ledger = &listing->ledger;
    struct manifest_record manifest;
    char name[TAG_MAX_SIZE + 1];
    json_t *object;

    identity_describe(release, name);
    object = json_pack(
        "{s:s, s:o, s:o, s:b, s:o*}", "name", name, "digest", json_of_digest(&release->digest),
        "entered", stamp_json(ledger->txn, ledger_entered_ms(release)), "is_present",
        catalog_manifest(ledger->txn, ledger->repository, &release->digest, &manifest) == OK,
        "withdrawal", release->withdrawn_ms != 0 ? withdrawal_json(listing, release) : NULL);
    quarantine_mark(ledger->txn, ledger->repository, &release->digest, listing->now_ms, object);
    return object;
}

/* --- channels --------------------------------------------------------------------------------- */

/* Adds "releases" and "last". */
static void add_page(struct listing *listing, const struct ledger_channel *channel,
                     const struct ledger_release *head, json_t *object)
{
    size_t left = listing->after != NULL ? ledger_place_of(channel, listing->after) : channel->n;
    const struct ledger_release *last = NULL;
    json_t *releases = json_array();

    while (left > 0 && json_array_size(releases) < listing->page.n) {
        const struct ledger_release *release =
            ledger_release(&listing->ledger, channel->ids[--left]);
        json_t *entry;

        if (release == NULL) {
            continue; /* It was cut from the history. */
        }
        entry = release_json(listing, release);
        json_object_set_new(entry, "is_head", json_boolean(release == head));
        json_object_set_new(entry, "has_led",
                            json_boolean(words_have(buffer_view(&release->led), 0,
                                                    bytes_of_string(channel->name))));
        json_array_append_new(releases, entry);
        last = release;
    }
    json_object_set_new(object, "releases", releases);
    json_object_set_new(object, "last", last_json(left > 0 ? last : NULL));
}

static json_t *channel_json(struct listing *listing, struct bytes name)
{
    struct ledger *ledger = &listing->ledger;
    const struct ledger_channel *channel = ledger_channel(ledger, name);
    const struct ledger_release *head = ledger_head(ledger, channel);
    struct tag_record tag;
    bool has_tag = !bytes_equal_string(name, CHANNEL_UNTAGGED) &&
                   catalog_tag(ledger->txn, ledger->repository, name, &tag) == OK;
    json_t *object = json_pack("{s:o, s:b, s:o, s:o}", "name", json_of_text(name), "is_main",
                               (int)bytes_equal(name, ledger_main_name(ledger)), "head",
                               head != NULL ? release_json(listing, head) : json_null(), "serves",
                               has_tag ? json_of_digest(&tag.digest) : json_null());

    add_page(listing, channel, head, object);
    return object;
}

/* The main channel comes first, and then the others that the board shows. */
static json_t *all_channels_json(struct listing *listing, bool *is_incomplete)
{
    struct ledger *ledger = &listing->ledger;
    struct releases *releases = memory_alloc(sizeof *releases);
    json_t *channels = json_pack("[o]", channel_json(listing, ledger_main_name(ledger)));

    releases_open(ledger->txn, ledger->stage, ledger->repository, &ENVIRONMENT_NOW, releases);
    for (size_t i = releases->list.n_channels; i-- > 0;) {
        const struct release_channel *channel = &releases->list.channels[i];

        if (!channel->is_major && !bytes_equal_string(ledger_main_name(ledger), channel->tag)) {
            json_array_append_new(channels, channel_json(listing, bytes_of_string(channel->tag)));
        }
    }
    *is_incomplete = releases->list.is_incomplete;
    releases_close(releases);
    free(releases);
    return channels;
}

static enum error list_channels(struct api_call *call, struct listing *listing)
{
    struct ledger *ledger = &listing->ledger;
    struct bytes only = api_query(call, "channel");
    const struct ledger_channel *channel = NULL;
    bool is_incomplete = false;
    json_t *channels;

    if (bytes_equal(only, ledger_main_name(ledger)) || tag_is_valid(only)) {
        channel = ledger_channel(ledger, only);
    }
    if (only.size > 0 && (channel == NULL || channel->n == 0)) {
        return fail(call->why, ERROR_NOT_FOUND, BYTES_FMT " has no releases on this channel",
                    BYTES_ARG(ledger->repository));
    }
    if (!read_after(listing) ||
        (listing->after != NULL &&
         (channel == NULL || ledger_place_of(channel, listing->after) == channel->n))) {
        return page_invalid(call);
    }
    channels = channel != NULL ? json_pack("[o]", channel_json(listing, only))
                               : all_channels_json(listing, &is_incomplete);
    call->answer =
        json_pack("{s:o, s:b}", "channels", channels, "is_incomplete", (int)is_incomplete);
    return OK;
}

enum error channels_get(struct api_call *call)
{
    struct listing listing;
    enum error error = listing_open(call, &listing);

    if (error == OK) {
        error = list_channels(call, &listing);
        listing_close(&listing);
    }
    return error;
}

/* --- withdrawals ------------------------------------------------------------------------------ */

static enum error list_withdrawals(struct api_call *call, struct listing *listing)
{
    const struct ledger_release *release, *last = NULL;
    json_t *releases;
    size_t n_read = 0;

    if (!read_after(listing)) {
        return page_invalid(call);
    }
    releases = json_array();
    for (release = ledger_last(&listing->ledger, listing->after);
         release != NULL && n_read++ < LEDGER_SEARCH_MAX;
         release = ledger_last(&listing->ledger, release)) {
        if (release->withdrawn_ms != 0) {
            if (json_array_size(releases) == listing->page.n) {
                break;
            }
            json_array_append_new(releases, release_json(listing, release));
        }
        last = release;
    }
    call->answer = json_pack("{s:o, s:o}", "releases", releases, "last",
                             last_json(release != NULL ? last : NULL));
    return OK;
}

enum error withdrawals_get(struct api_call *call)
{
    struct listing listing;
    enum error error = listing_open(call, &listing);

    if (error == OK) {
        error = list_withdrawals(call, &listing);
        listing_close(&listing);
    }
    return error;
}

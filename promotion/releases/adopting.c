#include "promotion/releases/adopting.h"

#include "base/grow.h"
#include "base/memory.h"
#include "base/text/version.h"
#include "base/text/words.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/attachment.h"
#include "promotion/releases/entering.h"
#include "promotion/releases/identity.h"
#include "promotion/releases/release_name.h"
#include "promotion/releases/releases.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"

#include <stdlib.h>
#include <string.h>

/* What opening a ledger reads. The migration records the older tags of earlier levels. */
constexpr size_t TAGS_MAX = 100;
constexpr size_t TAGS_READ_MAX = 1000;    /* The tags of attachments count too. */
constexpr size_t MOVES_MAX = 64;          /* For each channel. */
constexpr size_t PUSHED_TAGS_MAX = 10000; /* That an import records besides its own. */

/* --- releases --------------------------------------------------------------------------------- */

/* The image's last release up to this time, or else its first. NULL: it has none. */
static struct ledger_release *release_at(struct ledger *ledger, const struct digest *digest,
                                         uint64_t time_ms)
{
    struct ledger_release *found = NULL;

    LEDGER_FOR_EACH (release, ledger_of_image, ledger, digest) {
        found = release;
        if (ledger_entered_ms(release) <= time_ms) {
            break;
        }
    }
    return found;
}

/* A push readmits a release. Before the ledger, only images were withdrawn. */
static void follow_withdrawal(struct ledger *ledger, struct ledger_release *release,
                              uint64_t tagged_ms)
{
    struct withdrawals withdrawals = {.txn = ledger->txn, .repository = ledger->repository};
    const struct withdrawal withdrawal =
        withdrawals_find(&withdrawals, &release->digest, &ENVIRONMENT_NOW);

    withdrawals_close(&withdrawals);
    if (withdrawal_is_in_force(&withdrawal) && release->withdrawn_ms == 0) {
        release->withdrawn_ms = withdrawal.time_ms;
        memcpy(release->withdrawn_by, withdrawal.promotion, sizeof withdrawal.promotion);
        release->is_changed = true;
    } else if (!withdrawal_is_in_force(&withdrawal) && release->withdrawn_ms != 0 &&
               release->withdrawn_ms < tagged_ms) {
        release->withdrawn_ms = 0;
        release->is_changed = true;
    }
}

/* tags: a set of words. date_ms: when the release is taken to have been built, at the latest. */
static struct ledger_release *adopt(struct ledger *ledger, const struct digest *digest,
                                    struct bytes tags, uint64_t time_ms, uint64_t date_ms)
{
    struct ledger_release *new = identity_read(ledger, digest, tags, ledger->repository);
    struct ledger_release *known = release_at(ledger, digest, time_ms);
    bool is_named = identity_has_kind(new, NAME_VERSION) || identity_has_kind(new, NAME_COMMIT);

    /* The tags of one promotion belong to one release. */
    if (known == NULL || (is_named && ledger_entered_ms(known) != time_ms)) {
        known = identity_find_known(ledger, new);
    }
    if (known == NULL) {
        known = new;
        identity_set_arrival(ledger, new, tags, date_ms);
        new->requested_ms = time_ms;
        ledger_add(ledger, new, time_ms);
    } else if (is_named || !identity_has_kind(known, NAME_VERSION)) {
        identity_merge(known, new);
    } else {
        ledger_release_free(new);
    }
    WORD_FOR_EACH (tag, tags) {
        if (!identity_is_channel(ledger, tag) && !words_have(buffer_view(&known->tags), 0, tag)) {
            words_add(&known->tags, 0, tag);
            known->is_changed = true;
        }
    }
    follow_withdrawal(ledger, known, time_ms);
    return known;
}

struct ledger_release *ledger_adopt(struct ledger *ledger, const struct tag_interval *interval)
{
    struct ledger_release *release;
    struct buffer tags;

    buffer_init(&tags, WORDS_SIZE_MAX);
    if (ledger_of_image(ledger, &interval->digest, NULL) == NULL &&
        release_name_read(interval->tag).kind == NAME_OTHER) {
        identity_find_tags(ledger->txn, ledger->stage, ledger->repository, &interval->digest,
                           &tags);
    }
    words_add(&tags, 0, interval->tag);
    release =
        adopt(ledger, &interval->digest, buffer_view(&tags), interval->from_ms, interval->from_ms);
    buffer_release(&tags);
    return release;
}

struct ledger_release *ledger_adopt_image(struct ledger *ledger, const struct digest *digest)
{
    struct tag_interval interval;
    struct bytes tag;
    size_t n = 0;

    if (ledger_of_image(ledger, digest, NULL) == NULL) {
        TAG_OF_FOR_EACH (tag, ledger->txn, ledger->repository, digest) {
            if (!attachment_tag_is(tag) && n++ < TAGS_MAX &&
                catalog_tag_interval(ledger->txn, ledger->repository, tag, &interval) == OK) {
                (void)ledger_adopt(ledger, &interval);
            }
        }
    }
    return ledger_of_image(ledger, digest, NULL);
}

size_t ledger_adopt_former(struct ledger *ledger, struct bytes tag)
{
    constexpr unsigned BUILDS_MAX = 64; /* The most images that are recorded for one name. */
    struct tag_interval move;
    size_t n = 0;

    INTERVAL_FOR_EACH_BACK (move, ledger->txn, ledger->repository, tag, BUILDS_MAX) {
        /* A later promotion has recorded its own tags. */
        if (move.from_ms <= catalog_level_since(ledger->txn, LEVEL_12)) {
            (void)ledger_adopt(ledger, &move);
            n++;
        }
    }
    return n;
}

/* --- channels --------------------------------------------------------------------------------- */

static void put_on_top(struct ledger *ledger, struct ledger_channel *channel,
                       struct ledger_release *release, uint64_t time_ms)
{
    ledger_put(channel, release, NULL);
    release->joined_ms = time_ms > release->joined_ms ? time_ms : release->joined_ms;
    ledger_note_head(ledger, channel);
}

struct ledger_channel *ledger_channel(struct ledger *ledger, struct bytes name)
{
    struct ledger_channel *channel = ledger_channel_stored(ledger, name);
    struct tag_interval moves[MOVES_MAX], interval;
    size_t n = 0;

    if (channel->recorded_ms == ledger->now_ms || bytes_equal_string(name, CHANNEL_UNTAGGED)) {
        return channel;
    }
    INTERVAL_FOR_EACH_BACK (interval, ledger->txn, ledger->repository, name, MOVES_MAX) {
        if (interval.from_ms <= channel->recorded_ms) {
            break;
        }
        moves[n++] = interval;
    }
    channel->recorded_ms = ledger->now_ms;
    while (n-- > 0) {
        put_on_top(ledger, channel, ledger_adopt(ledger, &moves[n]), moves[n].from_ms);
    }
    return channel;
}

struct ledger_channel *ledger_main(struct ledger *ledger)
{
    return ledger_channel(ledger, ledger_main_name(ledger));
}

/* The stage's setting has changed. A tag that has a list of its own keeps it. */
static void inherit_main(struct ledger *ledger)
{
    const struct ledger_channel *former = ledger_channel(ledger, ledger_former_main_name(ledger));
    struct ledger_channel *main_channel = ledger_main(ledger);

    if (ledger->stage->channel == NULL || main_channel->n == 0) {
        memcpy(main_channel->ids, former->ids, sizeof former->ids);
        main_channel->n = former->n;
        main_channel->is_changed = true;
        ledger_note_head(ledger, main_channel);
    }
}

static void follow_main_name(struct ledger *ledger)
{
    if (!bytes_equal(ledger_main_name(ledger), ledger_former_main_name(ledger))) {
        inherit_main(ledger);
    }
}

static bool main_has_tag(const struct ledger *ledger)
{
    struct tag_record record;

    return ledger->stage->channel != NULL &&
           catalog_tag(ledger->txn, ledger->repository, ledger_main_name(ledger), &record) == OK;
}

/* A release that had no channel waits below higher versions, as if it had been promoted today. It
 * never goes above the image that has the tag. is_import: it may wait below a later build, too. */
static void offer_to_main(struct ledger *ledger, struct ledger_release *release, bool is_import)
{
    struct ledger_channel *main_channel = ledger_main(ledger);
    const struct ledger_release *above = entering_find_above(ledger, main_channel, release);
    const struct ledger_release *head = ledger_head(ledger, main_channel);

    if (ledger_place_of(main_channel, release) < main_channel->n ||
        !entering_suits_main(ledger, release)) {
        return;
    }
    if (above == NULL && main_has_tag(ledger)) {
        if (!is_import || head == NULL || identity_compare(release, head) >= 0) {
            return;
        }
        above = head;
    }
    ledger_put(main_channel, release, above);
    ledger_note_head(ledger, main_channel);
}

/* --- opening ---------------------------------------------------------------------------------- */

/* Newest first. Returns their number. */
static size_t find_unrecorded(const struct ledger *ledger, struct tag_interval out[TAGS_MAX])
{
    static const struct newest_place start = {0, {NULL, 0}};
    struct newest_place tag;
    size_t n = 0, n_read = 0;

    NEWEST_TAG_FOR_EACH (tag, ledger->txn, ledger->repository, &start) {
        if ((ledger->recorded_ms != 0 && tag.since_ms <= ledger->recorded_ms) || n == TAGS_MAX ||
            n_read++ == TAGS_READ_MAX) {
            break;
        }
        n += !attachment_tag_is(tag.name) &&
             catalog_tag_interval(ledger->txn, ledger->repository, tag.name, &out[n]) == OK;
    }
    return n;
}

/* So a lockfile pins what it pinned before. */
static void put_leader_on_top(struct ledger *ledger)
{
    struct releases *releases = memory_alloc(sizeof *releases);
    const struct release *leader;

    releases_open(ledger->txn, ledger->stage, ledger->repository, &ENVIRONMENT_NOW, releases);
    leader = release_list_leader(&releases->list);
    if (leader != NULL && ledger_adopt_image(ledger, &leader->digest) != NULL) {
        put_on_top(ledger, ledger_main(ledger),
                   release_at(ledger, &leader->digest, leader->entered_ms), 0);
    }
    releases_close(releases);
    free(releases);
}

static void adopt_newest(struct ledger *ledger)
{
    struct tag_interval *tags = memory_alloc_array(TAGS_MAX, sizeof *tags);
    struct ledger_release *adopted[TAGS_MAX];
    size_t n = find_unrecorded(ledger, tags);
    bool has_tag = n > 0 && main_has_tag(ledger);

    for (size_t i = n; i-- > 0;) {
        adopted[i] = ledger_adopt(ledger, &tags[i]);
        if (!has_tag) {
            offer_to_main(ledger, adopted[i], false);
        }
    }
    /* The moves of the tag are read together, so they need all releases first. */
    for (size_t i = n; has_tag && i-- > 0;) {
        offer_to_main(ledger, adopted[i], false);
    }
    if (n > 0 && !has_tag) {
        put_leader_on_top(ledger);
    }
    free(tags);
}

void ledger_open(struct catalog_txn *txn, const struct stage *stage, struct bytes repository,
                 uint64_t now_ms, struct ledger *out)
{
    ledger_open_stored(txn, stage, repository, now_ms != 0 ? now_ms : catalog_last_stamp(txn) + 1,
                       out);
    follow_main_name(out);
    adopt_newest(out);
}

/* --- imports ---------------------------------------------------------------------------------- */

struct imported {
    char tag[TAG_MAX_SIZE + 1];
    struct digest digest;
    uint64_t id, date_ms;
    char version[TAG_MAX_SIZE + 1]; /* Empty unless it is final. */
    bool is_variant;
};

/* Variants come last, so that they do not take an empty channel from a plain version. */
static int compare_imported(const void *left, const void *right)
{
    const struct imported *a = left, *b = right;
    int order = (int)a->is_variant - (int)b->is_variant;
    struct version first, second;

    order = order != 0 ? order : (int)(a->version[0] != '\0') - (int)(b->version[0] != '\0');
    if (order == 0 && version_parse_release(bytes_of_string(a->version), &first) &&
        version_parse_release(bytes_of_string(b->version), &second)) {
        order = version_compare(&first, &second);
    }
    order = order != 0 ? order : (a->date_ms > b->date_ms) - (a->date_ms < b->date_ms);
    return order != 0 ? order : (a->id > b->id) - (a->id < b->id);
}

/* The tags that were set since the ledger was last stored. The caller frees the result. */
static struct imported *find_imported(const struct ledger *ledger, size_t *n)
{
    struct imported *all = NULL;
    size_t capacity = 0, n_pushed = 0;
    struct tag_record record;
    struct bytes tag;

    *n = 0;
    TAG_RECORD_FOR_EACH (tag, record, ledger->txn, ledger->repository) {
        if (attachment_tag_is(tag) || record.time_ms <= ledger->recorded_ms ||
            (record.time_ms < ledger->now_ms && n_pushed++ >= PUSHED_TAGS_MAX)) {
            continue;
        }
        all = array_grow(all, *n, &capacity, sizeof *all);
        all[*n] = (struct imported){.digest = record.digest, .date_ms = tag_order_ms(&record)};
        tag_copy(all[(*n)++].tag, tag);
    }
    return all;
}

static bool is_final(const struct ledger_release *release)
{
    struct version version;

    return release != NULL && release->version[0] != '\0' &&
           version_parse(bytes_of_string(release->version), &version) &&
           version_is_release(&version);
}

static void import_tag(struct ledger *ledger, struct imported *imported)
{
    struct ledger_release *release;
    struct buffer tags;

    buffer_init(&tags, WORDS_SIZE_MAX);
    identity_find_tags(ledger->txn, ledger->stage, ledger->repository, &imported->digest, &tags);
    words_add(&tags, 0, bytes_of_string(imported->tag));
    release =
        adopt(ledger, &imported->digest, buffer_view(&tags), ledger->now_ms, imported->date_ms);
    buffer_release(&tags);
    imported->id = release->id;
    imported->is_variant = release->variant[0] != '\0';
    if (is_final(release)) {
        memcpy(imported->version, release->version, sizeof imported->version);
    }
}

void ledger_import(struct ledger *ledger)
{
    size_t n;
    struct imported *all = find_imported(ledger, &n);
    bool has_final = false;

    follow_main_name(ledger);
    for (size_t i = 0; i < n; i++) {
        import_tag(ledger, &all[i]);
        has_final |= all[i].version[0] != '\0';
        ledger_store(ledger);
    }
    /* The versions of an earlier import count too. */
    has_final |= is_final(ledger_head(ledger, ledger_main(ledger)));
    if (n > 0) {
        qsort(all, n, sizeof *all, compare_imported);
    }
    /* An imported tag of the main channel is on top now, and nothing is put above it. */
    for (size_t i = 0; i < n; i++) {
        if (!has_final || all[i].version[0] != '\0') {
            offer_to_main(ledger, ledger_release(ledger, all[i].id), true);
        }
        if (i % TAGS_MAX == 0) {
            ledger_store(ledger);
        }
    }
    free(all);
}

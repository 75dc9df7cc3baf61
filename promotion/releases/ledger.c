#include "promotion/releases/ledger.h"

#include "base/assert.h"
#include "base/memory.h"
#include "base/pack.h"
#include "base/text/words.h"
#include "promotion/policy/pipeline.h"
#include "promotion/releases/release_list.h"
#include "promotion/releases/release_name.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/keys.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* TABLE_RELEASES, after the repository's name:
 *
 *   "h"             -> [time of the last change, main channel]
 *   "r", id         -> [digest, names, tags, channels, led, version, variant, arrived, built,
 *                       requested, joined, withdrawn, withdrawn by]
 *   "n", stem, id   -> nothing; the index of names
 *   "d", digest, id -> nothing; the index of images
 *   "c", channel    -> [time of the last change, [id, ...]]
 *
 * An id has the time of entering in its upper bits, so that releases from before the ledger can be
 * added in any order. */

constexpr unsigned ID_TIME_SHIFT = 16;
constexpr size_t RECORD_MAX = 5 * WORDS_SIZE_MAX;

static struct table_key key_of(struct bytes repository, const char *part)
{
    return key_of_names(repository, bytes_of_string(part));
}

static struct table_key name_prefix(struct bytes repository, struct bytes name)
{
    struct table_key key = key_of(repository, "n");
    char stem[TAG_MAX_SIZE + 2];

    table_key_add(&key, release_name_stem(name, stem));
    return key;
}

static struct table_key image_prefix(struct bytes repository, const struct digest *digest)
{
    struct table_key key = key_of(repository, "d");

    table_key_add_digest(&key, digest);
    return key;
}

static struct table_key with_id(struct table_key prefix, uint64_t id)
{
    table_key_add_uint(&prefix, id);
    return prefix;
}

static struct table_key channel_key(struct bytes repository, struct bytes name)
{
    struct table_key key = key_of(repository, "c");

    table_key_add(&key, name);
    return key;
}

static bool get(struct catalog_txn *txn, struct table_key key, struct bytes *value)
{
    return table_get(txn, TABLE_RELEASES, table_key_view(&key), value) == OK;
}

/* Releases the value. */
static void put(struct catalog_txn *txn, struct table_key key, struct buffer *value)
{
    CHECK(buffer_status(value) == OK);
    table_put(txn, TABLE_RELEASES, table_key_view(&key), buffer_view(value));
    buffer_release(value);
}

/* --- releases --------------------------------------------------------------------------------- */

struct ledger_release *ledger_release_new(const struct digest *digest)
{
    struct ledger_release *release = memory_zero(sizeof *release);

    release->digest = *digest;
    buffer_init(&release->names, WORDS_SIZE_MAX);
    buffer_init(&release->tags, WORDS_SIZE_MAX);
    buffer_init(&release->channels, WORDS_SIZE_MAX);
    buffer_init(&release->led, WORDS_SIZE_MAX);
    return release;
}

void ledger_release_free(struct ledger_release *release)
{
    buffer_release(&release->names);
    buffer_release(&release->tags);
    buffer_release(&release->channels);
    buffer_release(&release->led);
    free(release);
}

static struct ledger_release *unpack_release(struct bytes value, uint64_t id)
{
    struct ledger_release *release = ledger_release_new(&(struct digest){});
    struct unpacker in;
    struct bytes by;

    release->id = id;
    unpack_start(&in, value);
    unpack_array_of(&in, 13);
    unpack_digest(&in, &release->digest);
    buffer_append(&release->names, unpack_string(&in, WORDS_SIZE_MAX));
    buffer_append(&release->tags, unpack_string(&in, WORDS_SIZE_MAX));
    buffer_append(&release->channels, unpack_string(&in, WORDS_SIZE_MAX));
    buffer_append(&release->led, unpack_string(&in, WORDS_SIZE_MAX));
    tag_copy(release->version, unpack_string(&in, TAG_MAX_SIZE));
    tag_copy(release->variant, unpack_string(&in, TAG_MAX_SIZE));
    release->arrived_ms = unpack_uint(&in);
    release->built_ms = unpack_uint(&in);
    release->requested_ms = unpack_uint(&in);
    release->joined_ms = unpack_uint(&in);
    release->withdrawn_ms = unpack_uint(&in);
    by = unpack_string(&in, PROMOTION_ID_SIZE);
    snprintf(release->withdrawn_by, sizeof release->withdrawn_by, BYTES_FMT, BYTES_ARG(by));
    record_check(&in, TABLE_RELEASES);
    return release;
}

static void index_entry(struct catalog_txn *txn, struct table_key key, bool exists)
{
    if (exists) {
        table_put(txn, TABLE_RELEASES, table_key_view(&key), BYTES_NONE);
    } else {
        (void)!table_delete(txn, TABLE_RELEASES, table_key_view(&key));
    }
}

static void index_release(struct catalog_txn *txn, struct bytes repository,
                          const struct ledger_release *release, bool exists)
{
    index_entry(txn, with_id(image_prefix(repository, &release->digest), release->id), exists);
    WORD_FOR_EACH (name, buffer_view(&release->names)) {
        index_entry(txn, with_id(name_prefix(repository, name), release->id), exists);
    }
}

static void store_release(const struct ledger *ledger, const struct ledger_release *release)
{
    struct buffer value;

    buffer_init(&value, RECORD_MAX);
    pack_array(&value, 13);
    pack_digest(&value, &release->digest);
    pack_string(&value, buffer_view(&release->names));
    pack_string(&value, buffer_view(&release->tags));
    pack_string(&value, buffer_view(&release->channels));
    pack_string(&value, buffer_view(&release->led));
    pack_text(&value, release->version);
    pack_text(&value, release->variant);
    pack_uint(&value, release->arrived_ms);
    pack_uint(&value, release->built_ms);
    pack_uint(&value, release->requested_ms);
    pack_uint(&value, release->joined_ms);
    pack_uint(&value, release->withdrawn_ms);
    pack_text(&value, release->withdrawn_by);
    put(ledger->txn, with_id(key_of(ledger->repository, "r"), release->id), &value);
    if (release->has_new_names) {
        index_release(ledger->txn, ledger->repository, release, true);
    }
}

static struct ledger_release *keep(struct ledger *ledger, struct ledger_release *release)
{
    ledger->releases = memory_resize_array(ledger->releases, ledger->n_releases + 1,
                                           sizeof(struct ledger_release *));
    ledger->releases[ledger->n_releases++] = release;
    return release;
}

struct ledger_release *ledger_release(struct ledger *ledger, uint64_t id)
{
    struct bytes value;

    for (size_t i = ledger->n_releases; i-- > 0;) {
        if (ledger->releases[i]->id == id) {
            return ledger->releases[i];
        }
    }
    return get(ledger->txn, with_id(key_of(ledger->repository, "r"), id), &value)
               ? keep(ledger, unpack_release(value, id))
               : NULL;
}

uint64_t ledger_entered_ms(const struct ledger_release *release)
{
    return release->id >> ID_TIME_SHIFT;
}

bool ledger_has_name(const struct ledger_release *release, struct bytes name)
{
    WORD_FOR_EACH (own, buffer_view(&release->names)) {
        if (release_names_match(own, name)) {
            return true;
        }
    }
    return false;
}

void ledger_add_name(struct ledger_release *release, struct bytes name)
{
    if (!words_have(buffer_view(&release->names), 0, name)) {
        words_add(&release->names, 0, name);
        release->is_changed = release->has_new_names = true;
    }
}

/* --- searching -------------------------------------------------------------------------------- */

/* With neither a name nor a digest, it finds all releases. */
struct search {
    struct table_key prefix;
    struct bytes name;
    const struct digest *digest;
};

static bool matches(const struct search *search, const struct ledger_release *release)
{
    return search->digest != NULL
               ? digest_equal(&release->digest, search->digest)
               : search->name.size == 0 || ledger_has_name(release, search->name);
}

static struct ledger_release *find_before(struct ledger *ledger, const struct search *search,
                                          uint64_t before)
{
    const struct table_key end = with_id(search->prefix, before);
    struct ledger_release *found = NULL;

    ROW_FOR_EACH (row, table_cursor_back(ledger->txn, TABLE_RELEASES, table_key_view(&end),
                                         search->prefix.size + 1)) {
        struct ledger_release *release =
            ledger_release(ledger, key_number(row.key, row.key.size - KEY_NUMBER_SIZE));

        if (release != NULL && matches(search, release)) {
            found = release;
            break;
        }
    }
    /* The indexes lack these. */
    for (size_t i = 0; i < ledger->n_releases; i++) {
        struct ledger_release *release = ledger->releases[i];

        if (release->has_new_names && release->id < before &&
            (found == NULL || release->id > found->id) && matches(search, release)) {
            found = release;
        }
    }
    return found;
}

static uint64_t id_or_end(const struct ledger_release *release)
{
    return release != NULL ? release->id : UINT64_MAX;
}

struct ledger_release *ledger_named(struct ledger *ledger, struct bytes name,
                                    const struct ledger_release *before)
{
    return find_before(ledger, &(struct search){name_prefix(ledger->repository, name), name},
                       id_or_end(before));
}

struct ledger_release *ledger_of_image(struct ledger *ledger, const struct digest *digest,
                                       const struct ledger_release *before)
{
    return find_before(
        ledger,
        &(struct search){.prefix = image_prefix(ledger->repository, digest), .digest = digest},
        id_or_end(before));
}

struct ledger_release *ledger_last(struct ledger *ledger, const struct ledger_release *before)
{
    return find_before(ledger, &(struct search){.prefix = key_of(ledger->repository, "r")},
                       id_or_end(before));
}

void ledger_add(struct ledger *ledger, struct ledger_release *release, uint64_t time_ms)
{
    const struct ledger_release *last =
        find_before(ledger, &(struct search){.prefix = key_of(ledger->repository, "r")},
                    (time_ms + 1) << ID_TIME_SHIFT);

    release->id = last != NULL && ledger_entered_ms(last) == time_ms ? last->id + 1
                                                                     : time_ms << ID_TIME_SHIFT;
    release->joined_ms = time_ms;
    release->is_changed = release->has_new_names = true;
    (void)keep(ledger, release);
}

bool ledger_image_is_live(struct ledger *ledger, const struct digest *digest)
{
    LEDGER_FOR_EACH (release, ledger_of_image, ledger, digest) {
        if (release->withdrawn_ms == 0) {
            return true;
        }
    }
    return false;
}

/* --- channels --------------------------------------------------------------------------------- */

static void unpack_channel(struct bytes value, struct ledger_channel *out)
{
    struct unpacker in;

    unpack_start(&in, value);
    unpack_array_of(&in, 2);
    out->recorded_ms = unpack_uint(&in);
    out->n = unpack_array(&in);
    CHECK(out->n <= CHANNEL_RELEASES_MAX);
    unpack_uints(&in, out->ids, out->n);
    record_check(&in, TABLE_RELEASES);
}

static void store_channel(const struct ledger *ledger, struct ledger_channel *channel)
{
    struct buffer value;

    channel->recorded_ms = ledger->now_ms;
    channel->is_changed = false;
    buffer_init(&value, RECORD_MAX);
    pack_array(&value, 2);
    pack_uint(&value, channel->recorded_ms);
    pack_array(&value, channel->n);
    for (size_t i = 0; i < channel->n; i++) {
        pack_uint(&value, channel->ids[i]);
    }
    put(ledger->txn, channel_key(ledger->repository, bytes_of_string(channel->name)), &value);
}

static struct ledger_channel *find_channel(const struct ledger *ledger, struct bytes name)
{
    for (size_t i = 0; i < ledger->n_channels; i++) {
        if (bytes_equal_string(name, ledger->channels[i]->name)) {
            return ledger->channels[i];
        }
    }
    return NULL;
}

struct ledger_channel *ledger_channel_stored(struct ledger *ledger, struct bytes name)
{
    struct ledger_channel *channel = find_channel(ledger, name);
    struct bytes value;

    if (channel != NULL) {
        return channel;
    }
    channel = memory_zero(sizeof *channel);
    tag_copy(channel->name, name);
    if (get(ledger->txn, channel_key(ledger->repository, name), &value)) {
        unpack_channel(value, channel);
    }
    ledger->channels = memory_resize_array(ledger->channels, ledger->n_channels + 1,
                                           sizeof(struct ledger_channel *));
    ledger->channels[ledger->n_channels++] = channel;
    return channel;
}

bool ledger_has_channel(struct ledger *ledger, struct bytes name)
{
    struct bytes value;

    return find_channel(ledger, name) != NULL ||
           get(ledger->txn, channel_key(ledger->repository, name), &value);
}

struct bytes ledger_main_name(const struct ledger *ledger)
{
    return bytes_of_string(ledger->stage->channel != NULL ? ledger->stage->channel
                                                          : CHANNEL_UNTAGGED);
}

struct bytes ledger_former_main_name(const struct ledger *ledger)
{
    return bytes_of_string(ledger->stored_main);
}

struct ledger_release *ledger_head(struct ledger *ledger, const struct ledger_channel *channel)
{
    struct manifest_record manifest;

    for (size_t i = channel->n; i-- > 0;) {
        struct ledger_release *release = ledger_release(ledger, channel->ids[i]);

        /* The image of a release that is entering is not linked yet. */
        if (release != NULL && release->withdrawn_ms == 0 &&
            (release->joined_ms == ledger->now_ms ||
             catalog_manifest(ledger->txn, ledger->repository, &release->digest, &manifest) ==
                 OK)) {
            return release;
        }
    }
    return NULL;
}

size_t ledger_place_of(const struct ledger_channel *channel, const struct ledger_release *release)
{
    for (size_t i = channel->n; i-- > 0;) {
        if (channel->ids[i] == release->id) {
            return i;
        }
    }
    return channel->n;
}

static void remove_at(struct ledger_channel *channel, size_t at)
{
    memmove(&channel->ids[at], &channel->ids[at + 1], (--channel->n - at) * sizeof *channel->ids);
    channel->is_changed = true;
}

void ledger_remove(struct ledger_channel *channel, const struct ledger_release *release)
{
    size_t at = ledger_place_of(channel, release);

    if (at < channel->n) {
        remove_at(channel, at);
    }
}

void ledger_put(struct ledger_channel *channel, struct ledger_release *release,
                const struct ledger_release *above)
{
    size_t at;

    ledger_remove(channel, release);
    at = above != NULL ? ledger_place_of(channel, above) : channel->n;
    if (channel->n == CHANNEL_RELEASES_MAX) {
        if (at == 0) {
            return;
        }
        remove_at(channel, 0);
        at--;
    }
    memmove(&channel->ids[at + 1], &channel->ids[at], (channel->n++ - at) * sizeof *channel->ids);
    channel->ids[at] = release->id;
    words_add(&release->channels, 0, bytes_of_string(channel->name));
    channel->is_changed = release->is_changed = true;
}

void ledger_note_head(struct ledger *ledger, const struct ledger_channel *channel)
{
    struct ledger_release *head = ledger_head(ledger, channel);

    if (head != NULL && !words_have(buffer_view(&head->led), 0, bytes_of_string(channel->name))) {
        words_add(&head->led, 0, bytes_of_string(channel->name));
        head->is_changed = true;
    }
}

/* --- the ledger ------------------------------------------------------------------------------- */

void ledger_open_stored(struct catalog_txn *txn, const struct stage *stage, struct bytes repository,
                        uint64_t now_ms, struct ledger *out)
{
    struct unpacker in;
    struct bytes value;

    *out = (struct ledger){.txn = txn, .stage = stage, .repository = repository, .now_ms = now_ms};
    if (!get(txn, key_of(repository, "h"), &value)) {
        tag_copy(out->stored_main, ledger_main_name(out));
        return;
    }
    unpack_start(&in, value);
    unpack_array_of(&in, 2);
    out->recorded_ms = unpack_uint(&in);
    tag_copy(out->stored_main, unpack_string(&in, TAG_MAX_SIZE));
    record_check(&in, TABLE_RELEASES);
}

static void forget_releases(struct ledger *ledger)
{
    while (ledger->n_releases > 0) {
        ledger_release_free(ledger->releases[--ledger->n_releases]);
    }
}

void ledger_store(struct ledger *ledger)
{
    struct buffer value;

    for (size_t i = 0; i < ledger->n_releases; i++) {
        if (ledger->releases[i]->is_changed) {
            store_release(ledger, ledger->releases[i]);
        }
    }
    forget_releases(ledger);
    for (size_t i = 0; i < ledger->n_channels; i++) {
        if (ledger->channels[i]->is_changed) {
            store_channel(ledger, ledger->channels[i]);
        }
    }
    if (ledger->recorded_ms == ledger->now_ms) {
        return;
    }
    ledger->recorded_ms = ledger->now_ms;
    tag_copy(ledger->stored_main, ledger_main_name(ledger));
    buffer_init(&value, RECORD_MAX);
    pack_array(&value, 2);
    pack_uint(&value, ledger->recorded_ms);
    pack_text(&value, ledger->stored_main);
    put(ledger->txn, key_of(ledger->repository, "h"), &value);
}

void ledger_close(struct ledger *ledger)
{
    forget_releases(ledger);
    while (ledger->n_channels > 0) {
        free(ledger->channels[--ledger->n_channels]);
    }
    free(ledger->releases);
    free(ledger->channels);
}

/* --- cutting the history ---------------------------------------------------------------------- */

/* NULL: the record is no release. The caller frees the result. */
static struct ledger_release *read_record(struct bytes key, struct bytes value)
{
    (void)key_take_name(&key);
    return key.data[0] == 'r' ? unpack_release(value, key_number(key, key.size - KEY_NUMBER_SIZE))
                              : NULL;
}

bool ledger_record_is_old(struct bytes key, struct bytes value, uint64_t before_ms,
                          struct digest *digest)
{
    struct ledger_release *release = read_record(key, value);
    bool is_old = release != NULL && release->withdrawn_ms == 0 && release->joined_ms < before_ms;

    if (release != NULL) {
        *digest = release->digest;
        ledger_release_free(release);
    }
    return is_old;
}

void ledger_record_delete(struct catalog_txn *txn, struct bytes key)
{
    struct ledger_release *release;
    struct bytes value, rest = key;

    CHECK(table_get(txn, TABLE_RELEASES, key, &value) == OK);
    release = read_record(key, value);
    index_release(txn, key_take_name(&rest), release, false);
    CHECK(table_delete(txn, TABLE_RELEASES, key) == OK);
    ledger_release_free(release);
}

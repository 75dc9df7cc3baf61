/* The progress of mirrors: mirror.looked, and its effect on evictions.
 *
 *   TABLE_MIRRORED: repository, mirror -> [synced_ms, good_ms, whole_ms, images, trouble,
 *                                          [[tag, image], ...]]
 *   TABLE_MIRROR_STATES: mirror -> [asked_ms, window_ms, pulls] */

#include "store/catalog/mirrors/mirrored.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/mirrors/mirrored_tags.h"
#include "store/catalog/mirrors/mirrors.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/mirror_settings.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>

constexpr unsigned RECORD_MAX = MIRROR_TAGS_MAX * (TAG_MAX_SIZE + DIGEST_RAW_MAX + 8u) +
                                MIRROR_TROUBLE_MAX + 128u;
/* A list of names, each followed by a NUL. */
constexpr size_t NAMES_MAX = 1 << 30;
#define NO_TAGS  "\x90" /* Packed: an empty list. */
#define TOO_MANY "the patterns match too many repositories: split them across several mirrors"

/* --- records ---------------------------------------------------------------------------------- */

static void mirrored_unpack(struct bytes key, struct bytes value, struct mirrored *out)
{
    ptrdiff_t end = bytes_find(key, '\0');
    struct unpacker in;

    CHECK(end > 0);
    out->repository = bytes_slice(key, 0, (size_t)end);
    out->mirror = bytes_slice(key, (size_t)end + 1, key.size);
    unpack_start(&in, value);
    unpack_array_of(&in, 6);
    out->synced_ms = unpack_uint(&in);
    out->good_ms = unpack_uint(&in);
    out->whole_ms = unpack_uint(&in);
    out->images = unpack_uint(&in);
    out->trouble = unpack_string(&in, MIRROR_TROUBLE_MAX);
    out->tags = unpack_raw(&in);
    record_check(&in, TABLE_MIRRORED);
}

/* The record's texts may be borrowed from the old one. tags empty: none. */
static void mirrored_store(struct catalog_txn *txn, const struct mirrored *record)
{
    struct table_key key = key_of_names(record->repository, record->mirror);
    struct buffer value;

    buffer_init(&value, RECORD_MAX);
    pack_array(&value, 6);
    pack_uint(&value, record->synced_ms);
    pack_uint(&value, record->good_ms);
    pack_uint(&value, record->whole_ms);
    pack_uint(&value, record->images);
    pack_string(&value, record->trouble);
    if (record->tags.size > 0) {
        buffer_append(&value, record->tags);
    } else {
        pack_array(&value, 0);
    }
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_MIRRORED, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

bool mirrored_next(struct table_cursor *cursor, struct mirrored *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    mirrored_unpack(cursor->key, cursor->value, out);
    return true;
}

enum error catalog_mirrored_one(struct catalog_txn *txn, struct bytes repository,
                                struct bytes mirror, struct mirrored *out)
{
    struct table_key key;
    struct bytes value;

    if (repository.size == 0 || repository.size > NAME_MAX_SIZE || mirror.size == 0 ||
        mirror.size > MIRROR_NAME_MAX) {
        return ERROR_NOT_FOUND;
    }
    key = key_of_names(repository, mirror);
    if (table_get(txn, TABLE_MIRRORED, table_key_view(&key), &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    mirrored_unpack(table_key_view(&key), value, out);
    out->repository = repository;
    out->mirror = mirror;
    return OK;
}

bool mirrored_tag_next(struct unpacker *in, struct mirrored_tag *out)
{
    unpack_array_of(in, 2);
    out->name = unpack_string(in, TAG_MAX_SIZE);
    unpack_digest(in, &out->digest);
    return unpack_status(in) == OK;
}

size_t mirrored_tags_count(const struct mirrored *record)
{
    struct unpacker in;

    unpack_start(&in, record->tags);
    return unpack_array(&in);
}

/* --- the state of a mirror -------------------------------------------------------------------- */

void catalog_mirror_state(struct catalog_txn *txn, struct bytes mirror, struct mirror_state *out)
{
    struct unpacker in;
    struct bytes value;

    *out = (struct mirror_state){};
    if (mirror.size == 0 || mirror.size > MIRROR_NAME_MAX ||
        table_get(txn, TABLE_MIRROR_STATES, mirror, &value) != OK) {
        return;
    }
    unpack_start(&in, value);
    unpack_array_of(&in, 3);
    out->asked_ms = unpack_uint(&in);
    out->window_ms = unpack_uint(&in);
    out->pulls = unpack_uint(&in);
    record_check(&in, TABLE_MIRROR_STATES);
}

static void state_store(struct catalog_txn *txn, struct bytes mirror,
                        const struct mirror_state *state)
{
    struct table_key key = key_of_name(mirror);
    struct buffer value;

    buffer_init(&value, 64);
    pack_array(&value, 3);
    pack_uint(&value, state->asked_ms);
    pack_uint(&value, state->window_ms);
    pack_uint(&value, state->pulls);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_MIRROR_STATES, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

void mirror_state_ask(struct catalog_txn *txn, struct bytes mirror, uint64_t now_ms)
{
    struct mirror_state state;

    catalog_mirror_state(txn, mirror, &state);
    state.asked_ms = now_ms;
    state_store(txn, mirror, &state);
}

static bool window_is_over(const struct mirror_state *state, uint64_t now_ms)
{
    return now_ms > state->window_ms && now_ms - state->window_ms >= MIRROR_WINDOW_MS;
}

static void count_pulls(struct catalog_txn *txn, struct bytes mirror, uint64_t pulls,
                        uint64_t now_ms)
{
    struct mirror_state state;

    if (pulls == 0) {
        return;
    }
    catalog_mirror_state(txn, mirror, &state);
    if (window_is_over(&state, now_ms)) {
        state.window_ms = now_ms;
        state.pulls = 0;
    }
    state.pulls += pulls;
    state_store(txn, mirror, &state);
}

uint64_t mirror_pulls_left(const struct mirror_state *state, const struct mirror_settings *settings,
                           uint64_t now_ms)
{
    if (settings->budget == 0) {
        return UINT64_MAX;
    }
    if (window_is_over(state, now_ms)) {
        return settings->budget;
    }
    return settings->budget > state->pulls ? settings->budget - state->pulls : 0;
}

/* --- all mirrors ------------------------------------------------------------------------------ */

static int compare_name(const void *key, const void *item)
{
    return bytes_compare(*(const struct bytes *)key,
                         bytes_of_string(((const struct mirror_progress *)item)->name));
}

static bool has_image(const struct mirrored *record)
{
    struct mirrored_tag tag;

    MIRRORED_TAG_FOR_EACH (tag, record->tags) {
        if (tag.digest.algorithm != 0) {
            return true;
        }
    }
    return false;
}

static void progress_add(struct mirror_progress *progress, const struct mirrored *record)
{
    /* An earlier sync says nothing about what these settings choose. */
    bool is_current = record->synced_ms >= progress->revision;
    uint64_t good_ms = is_current ? record->good_ms : 0;

    progress->repositories += !bytes_equal_string(record->repository, MIRROR_LIST);
    progress->tags += mirrored_tags_count(record);
    progress->failed += record->trouble.size > 0;
    progress->is_empty = progress->is_empty && is_current && record->trouble.size == 0 &&
                         !has_image(record);
    progress->good_ms = good_ms < progress->good_ms ? good_ms : progress->good_ms;
}

size_t catalog_mirror_progress(struct catalog_txn *txn, struct mirror_progress *out, size_t max)
{
    struct mirror_record mirror;
    struct mirrored record;
    size_t n = 0;

    MIRROR_FOR_EACH (mirror, txn) {
        if (n == max) {
            break;
        }
        out[n] = (struct mirror_progress){
            .revision = mirror.revision, .is_empty = true, .good_ms = UINT64_MAX};
        snprintf(out[n].name, sizeof out[n].name, BYTES_FMT, BYTES_ARG(mirror.name));
        n++;
    }
    MIRRORED_FOR_EACH (record, txn) {
        struct mirror_progress *item =
            n > 0 ? bsearch(&record.mirror, out, n, sizeof *out, compare_name) : NULL;

        if (item != NULL) {
            progress_add(item, &record);
        }
    }
    for (size_t i = 0; i < n; i++) {
        if (out[i].is_empty) {
            out[i].failed = out[i].repositories > 0 ? out[i].repositories : 1;
            out[i].good_ms = 0;
        }
    }
    return n;
}

uint64_t mirror_lag_s(const struct mirror_progress *progress, uint64_t now_ms)
{
    uint64_t since_ms = progress->good_ms > 0 ? progress->good_ms : progress->revision;

    return now_ms > since_ms ? (now_ms - since_ms) / 1000 : 0;
}

/* --- new settings ----------------------------------------------------------------------------- */

/* Does the mirror still include the repository? */
static bool is_named(const struct mirror_settings *settings, struct bytes repository)
{
    if (bytes_equal_string(repository, MIRROR_LIST)) {
        return mirror_has_patterns(settings);
    }
    return repository.size > settings->remote.size &&
           bytes_starts_with(repository, settings->remote) &&
           repository.data[settings->remote.size] == '/' &&
           mirror_names(settings, remote_upstream_name(repository));
}

/* The mirror's repositories that the settings name. */
static size_t count_named(struct catalog_txn *txn, struct bytes mirror,
                          const struct mirror_settings *settings)
{
    struct mirrored record;
    size_t n = 0;

    MIRRORED_FOR_EACH (record, txn) {
        n += bytes_equal(record.mirror, mirror) && is_named(settings, record.repository);
    }
    return n;
}

static void forget_one(struct catalog_txn *txn, struct bytes repository, struct bytes mirror)
{
    struct table_key key = key_of_names(repository, mirror);
    struct mirrored record;
    enum error error = catalog_mirrored_one(txn, repository, mirror, &record);

    CHECK(error == OK);
    mirrored_tags_replace(txn, &record, BYTES_LITERAL(NO_TAGS));
    error = table_delete(txn, TABLE_MIRRORED, table_key_view(&key));
    CHECK(error == OK);
}

static void begin_one(struct catalog_txn *txn, struct bytes repository, struct bytes mirror)
{
    const struct mirrored record = {
        .repository = repository, .mirror = mirror, .trouble = BYTES_LITERAL("")};
    struct mirrored old;

    if (catalog_mirrored_one(txn, repository, mirror, &old) != OK) {
        mirrored_store(txn, &record);
    }
}

/* Begin with the repositories that are named without a pattern, and the list for patterns. */
static void begin_all(struct catalog_txn *txn, struct bytes mirror,
                      const struct mirror_settings *settings)
{
    struct buffer name;

    buffer_init(&name, NAME_MAX_SIZE);
    for (size_t i = 0; i < settings->repositories.n; i++) {
        if (!mirror_name_is_pattern(settings->repositories.items[i])) {
            buffer_clear(&name);
            buffer_print(&name, BYTES_FMT "/%s", BYTES_ARG(settings->remote),
                         settings->repositories.items[i]);
            CHECK(buffer_status(&name) == OK);
            begin_one(txn, buffer_view(&name), mirror);
        }
    }
    buffer_release(&name);
    if (mirror_has_patterns(settings)) {
        begin_one(txn, BYTES_LITERAL(MIRROR_LIST), mirror);
    }
}

void mirrored_settle(struct catalog_txn *txn, struct bytes mirror,
                     const struct mirror_settings *settings)
{
    struct mirrored record;
    struct buffer old; /* The repositories that are no longer named, each with a NUL. */
    enum error error;

    buffer_init(&old, NAMES_MAX);
    MIRRORED_FOR_EACH (record, txn) {
        if (bytes_equal(record.mirror, mirror) &&
            (settings == NULL || !is_named(settings, record.repository))) {
            buffer_append(&old, record.repository);
            buffer_append_byte(&old, '\0');
        }
    }
    for (size_t at = 0; at < old.size;) {
        struct bytes repository = bytes_of_string((const char *)old.data + at);

        forget_one(txn, repository, mirror);
        at += repository.size + 1;
    }
    buffer_release(&old);
    if (settings != NULL) {
        begin_all(txn, mirror, settings);
        return;
    }
    error = table_delete(txn, TABLE_MIRROR_STATES, mirror);
    CHECK(error == OK || error == ERROR_NOT_FOUND);
}

/* --- mirror.looked: [mirror, revision, repository, began_ms, as_of_ms, is_whole, images,
 *     pulls, trouble, [[tag, image], ...], [repository, ...]] ---------------------------------- */

void command_mirror_synced(struct buffer *out, const struct command_id *id, struct bytes actor,
                           const struct mirror_sync *sync)
{
    PRE(sync->n_tags <= MIRROR_TAGS_MAX && sync->n_repositories <= MIRROR_REPOSITORIES_MAX);
    command_begin(out, COMMAND_MIRROR_SYNCED, id, actor);
    pack_array(out, 11);
    pack_string(out, sync->mirror);
    pack_uint(out, sync->revision);
    pack_string(out, sync->repository);
    pack_uint(out, sync->began_ms);
    pack_uint(out, sync->as_of_ms);
    pack_bool(out, sync->is_whole);
    pack_uint(out, sync->images);
    pack_uint(out, sync->pulls);
    pack_string(out, bytes_slice(sync->trouble, 0, MIRROR_TROUBLE_MAX));
    pack_array(out, sync->n_tags);
    for (size_t i = 0; i < sync->n_tags; i++) {
        pack_array(out, 2);
        pack_string(out, sync->tags[i].name);
        pack_digest(out, &sync->tags[i].digest);
    }
    pack_array(out, sync->n_repositories);
    for (size_t i = 0; i < sync->n_repositories; i++) {
        pack_string(out, sync->repositories[i]);
    }
}

/* Check the tags of a command, which the record gets unchanged. False: they are malformed. */
static bool check_tags(struct bytes tags)
{
    struct unpacker in;
    size_t n;

    unpack_start(&in, tags);
    n = unpack_array(&in);
    for (size_t i = 0; i < n; i++) {
        struct mirrored_tag tag;

        if (!mirrored_tag_next(&in, &tag) || !tag_is_valid(tag.name)) {
            return false;
        }
    }
    return n <= MIRROR_TAGS_MAX && unpack_end(&in) == OK;
}

/* Begin with new repositories in the registry's list; old ones stay even if they are gone there.
 * False: there are too many, or the outcome has failed. */
static bool take_repositories(const struct command_context *context, struct bytes mirror,
                              const struct mirror_settings *settings, struct bytes list,
                              struct outcome *outcome)
{
    struct unpacker in;
    size_t n, n_known;

    unpack_start(&in, list);
    n = unpack_array(&in);
    if (n == 0) {
        return true;
    }
    n_known = count_named(context->txn, mirror, settings);
    for (size_t i = 0; i < n; i++) {
        struct bytes repository = unpack_string(&in, NAME_MAX_SIZE);
        struct mirrored old;

        if (unpack_status(&in) != OK || !repository_name_is_valid(repository) ||
            !is_named(settings, repository)) {
            (void)outcome_fail(outcome, ERROR_INVALID,
                               "the mirror does not include \"" BYTES_FMT "\"",
                               BYTES_ARG(repository));
            return false;
        }
        if (catalog_mirrored_one(context->txn, repository, mirror, &old) != OK) {
            if (n_known++ > MIRROR_REPOSITORIES_MAX) { /* The list itself has a record too. */
                return false;
            }
            begin_one(context->txn, repository, mirror);
        }
    }
    return true;
}

/* sync: without its tags and repositories, which are passed packed. */
static void store_sync(const struct command_context *context, const struct mirror_sync *sync,
                       struct bytes tags, struct bytes repositories, struct outcome *outcome)
{
    struct mirror_settings settings;
    struct mirror_record mirror;
    struct mirrored record;
    struct reason why;
    bool is_there = catalog_mirror(context->txn, sync->mirror, &mirror) == OK;

    if (is_there && mirror.revision != sync->revision) {
        count_pulls(context->txn, sync->mirror, sync->pulls, context->stamp_ms);
        return;
    }
    if (!is_there ||
        catalog_mirrored_one(context->txn, sync->repository, sync->mirror, &record) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "the mirror no longer includes this");
        return;
    }
    if (mirror_settings_read(mirror.settings, &settings, &why) != OK) {
        (void)outcome_fail(outcome, ERROR_INVALID, "%s", why.text);
        return;
    }
    mirrored_tags_replace(context->txn, &record, tags);
    record.synced_ms = sync->began_ms;
    record.good_ms = sync->trouble.size == 0 ? sync->as_of_ms : record.good_ms;
    record.whole_ms = sync->is_whole ? sync->began_ms : record.whole_ms;
    record.images = sync->images;
    record.trouble = sync->trouble;
    record.tags = tags;
    if (!take_repositories(context, sync->mirror, &settings, repositories, outcome)) {
        record.trouble = BYTES_LITERAL(TOO_MANY);
    }
    mirrored_store(context->txn, &record);
    count_pulls(context->txn, sync->mirror, sync->pulls, context->stamp_ms);
    mirror_settings_release(&settings);
}

void apply_mirror_synced(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    struct mirror_sync sync = {.tags = NULL};
    struct bytes tags, repositories;

    unpack_array_of(body, 11);
    sync.mirror = unpack_string(body, MIRROR_NAME_MAX);
    sync.revision = unpack_uint(body);
    sync.repository = unpack_string(body, NAME_MAX_SIZE);
    sync.began_ms = unpack_uint(body);
    sync.as_of_ms = unpack_uint(body);
    sync.is_whole = unpack_bool(body);
    sync.images = unpack_uint(body);
    sync.pulls = unpack_uint(body);
    sync.trouble = unpack_string(body, MIRROR_TROUBLE_MAX);
    tags = unpack_raw(body);
    repositories = unpack_raw(body);
    if (!body_check(body, outcome)) {
        return;
    }
    if (!check_tags(tags)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "the tags must be a list of at most %u entries",
                           MIRROR_TAGS_MAX);
        return;
    }
    store_sync(context, &sync, tags, repositories, outcome);
}

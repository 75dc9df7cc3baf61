#include "promotion/releases/withdrawals.h"

#include "base/assert.h"
#include "base/digest_set.h"
#include "base/pack.h"
#include "promotion/record/attachment.h"
#include "promotion/releases/environment.h"
#include "promotion/releases/release_list.h"
#include "store/catalog/content/index_parts.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/migrations/releases_cursor.h"
#include "store/catalog/replay.h"

#include <stdio.h>

/* TABLE_WITHDRAWALS: repository, digest, time -> [state, index, promotion]. */

constexpr size_t IMPLIED_SIZE_MAX = SIZE_MAX / 8;
/* Limits for a repository that is not migrated yet. */
constexpr unsigned UNRECORDED_TAGS_MAX = 1000;
constexpr unsigned UNRECORDED_MOVES_MAX = 2000;

bool withdrawal_is_in_force(const struct withdrawal *withdrawal)
{
    return withdrawal->state == WITHDRAWAL_BY_ROLLBACK || withdrawal->state == WITHDRAWAL_BY_NAME;
}

/* --- records ---------------------------------------------------------------------------------- */

static struct table_key record_key(struct bytes repository, const struct digest *digest,
                                   uint64_t time_ms)
{
    struct table_key key = key_of_name_digest(repository, digest);

    table_key_add_uint(&key, time_ms);
    return key;
}

void withdrawal_store(struct catalog_txn *txn, struct bytes repository,
                      const struct withdrawal *withdrawal)
{
    struct table_key key = record_key(repository, &withdrawal->digest, withdrawal->time_ms);
    struct buffer value;

    PRE(withdrawal->state != WITHDRAWAL_NONE);
    buffer_init(&value, 64);
    pack_array(&value, 3);
    pack_uint(&value, withdrawal->state);
    pack_uint(&value, withdrawal->index);
    pack_text(&value, withdrawal->promotion);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_WITHDRAWALS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

void withdrawal_read(struct bytes key, struct bytes value, struct withdrawal *out)
{
    struct bytes promotion;
    struct unpacker in;

    out->time_ms = key_number(key, key.size - KEY_NUMBER_SIZE);
    (void)key_take_name(&key);
    key_take_digest(&key, &out->digest);
    unpack_start(&in, value);
    unpack_array_of(&in, 3);
    out->state = unpack_uint8(&in);
    out->index = unpack_uint(&in);
    promotion = unpack_string(&in, PROMOTION_ID_SIZE);
    record_check(&in, TABLE_WITHDRAWALS);
    snprintf(out->promotion, sizeof out->promotion, BYTES_FMT, BYTES_ARG(promotion));
}

/* --- the withdrawals that moves of tags imply ------------------------------------------------- */

/* The last time at which the image got one of its present tags; 0: it has none. With only_pushes,
 * promotions do not count, and pushing the same tag again does. */
static uint64_t last_tagged_ms(struct catalog_txn *txn, struct bytes repository,
                               const struct digest *digest, bool only_pushes)
{
    struct tag_interval interval;
    struct tag_record record;
    uint64_t last_ms = 0;
    struct bytes tag;

    TAG_OF_FOR_EACH (tag, txn, repository, digest) {
        uint64_t time_ms;

        if (attachment_tag_is(tag) || catalog_tag(txn, repository, tag, &record) != OK) {
            continue;
        }
        time_ms = catalog_tag_pushed(txn, repository, tag, &record);
        if (time_ms > last_ms && (!only_pushes || time_ms > record.time_ms ||
                                  (catalog_tag_interval(txn, repository, tag, &interval) == OK &&
                                   interval.from_promotion.size == 0))) {
            last_ms = time_ms;
        }
    }
    return last_ms;
}

/* What ended the interval: WITHDRAWAL_BY_ROLLBACK, WITHDRAWAL_UNKNOWN or WITHDRAWAL_NONE. */
static struct withdrawal end_of(struct catalog_txn *txn, const struct tag_interval *interval)
{
    struct withdrawal end = {.time_ms = interval->to_ms, .index = interval->to_index};
    enum promotion_kind kind;

    if (interval->to_promotion.size > 0) {
        end.state = promotion_read_kind(txn, interval->to_promotion, &kind) != OK
                        ? WITHDRAWAL_UNKNOWN
                    : kind == KIND_ROLLBACK ? WITHDRAWAL_BY_ROLLBACK
                                            : WITHDRAWAL_NONE;
        snprintf(end.promotion, sizeof end.promotion, BYTES_FMT, BYTES_ARG(interval->to_promotion));
    }
    return end;
}

static void add_implied(struct catalog_txn *txn, struct bytes repository, struct withdrawal end,
                        const struct digest *digest, struct buffer *out)
{
    uint64_t tagged_ms;

    if (end.state == WITHDRAWAL_NONE) {
        return;
    }
    tagged_ms = last_tagged_ms(txn, repository, digest, false);
    /* "Unknown" only stops checks that also need a tag. */
    if (tagged_ms < end.time_ms && (tagged_ms > 0 || end.state != WITHDRAWAL_UNKNOWN)) {
        end.digest = *digest;
        buffer_append(out, bytes_of(&end, sizeof end));
    }
}

/* Appends them to out, as struct withdrawal. */
static size_t find_implied(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                           uint64_t from_ms, uint64_t to_ms, size_t max, struct buffer *out)
{
    struct digest later = {}, restored = {}; /* restored: the walk is within a rollback. */
    struct withdrawal end = {.state = WITHDRAWAL_NONE};
    struct digest_set seen = {};
    struct tag_interval interval;
    size_t n = 0, certain_size = 0;

    INTERVAL_FOR_EACH_BACK (interval, txn, repository, tag, max) {
        bool is_direct = restored.algorithm == 0 || digest_equal(&interval.digest, &restored);

        n++;
        if (is_direct) {
            restored = (struct digest){};
            if (interval.to_index != 0 && interval.to_ms < from_ms) {
                break;
            }
            end = interval.to_ms < to_ms ? end_of(txn, &interval) : (struct withdrawal){};
            restored = end.state == WITHDRAWAL_BY_ROLLBACK ? later : restored;
        }
        /* Only the last time that an image had the tag counts. */
        if (digest_set_add(&seen, &interval.digest)) {
            add_implied(txn, repository, end, &interval.digest, out);
        }
        certain_size = is_direct ? out->size : certain_size;
        later = interval.digest;
    }
    if (restored.algorithm != 0) {
        /* The restored image's earlier time was not found, so it is unknown what came after it. */
        buffer_set_size(out, certain_size);
    }
    digest_set_release(&seen);
    return n;
}

static struct withdrawal withdrawal_at(const struct buffer *list, size_t offset)
{
    struct withdrawal withdrawal;

    memcpy(&withdrawal, list->data + offset, sizeof withdrawal);
    return withdrawal;
}

size_t withdrawals_store_implied(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                                 uint64_t from_ms, uint64_t to_ms, size_t max)
{
    struct buffer implied;
    size_t n;

    buffer_init(&implied, IMPLIED_SIZE_MAX);
    n = find_implied(txn, repository, tag, from_ms, to_ms, max, &implied);
    for (size_t at = 0; at < implied.size; at += sizeof(struct withdrawal)) {
        const struct withdrawal withdrawal = withdrawal_at(&implied, at);

        withdrawal_store(txn, repository, &withdrawal);
    }
    buffer_release(&implied);
    return n;
}

/* --- reading ---------------------------------------------------------------------------------- */

/* A rollback sets the tags that it moves, so they are among the newest. */
static void read_unrecorded(struct withdrawals *withdrawals)
{
    static const struct newest_place start = {0, {NULL, 0}};
    struct catalog_txn *txn = withdrawals->txn;
    uint64_t level_ms = catalog_level_since(txn, LEVEL_9);
    size_t n_tags = 0, moves_left = UNRECORDED_MOVES_MAX;
    struct newest_place tag;

    NEWEST_TAG_FOR_EACH (tag, txn, withdrawals->repository, &start) {
        if (!attachment_tag_is(tag.name) && !tag_is_exact(tag.name)) {
            moves_left -= find_implied(txn, withdrawals->repository, tag.name, 0,
                                       level_ms > 0 ? level_ms : UINT64_MAX, moves_left,
                                       &withdrawals->unrecorded);
        }
        if (++n_tags == UNRECORDED_TAGS_MAX || moves_left == 0) {
            break;
        }
    }
}

static bool is_migrated(struct catalog_txn *txn, struct bytes repository)
{
    return !replays_below(txn, LEVEL_9) &&
           migration_has_passed(txn, RELEASES_MIGRATION_KEY, repository);
}

static void read_repository(struct withdrawals *withdrawals)
{
    struct table_key prefix, first;

    withdrawals->is_read = true;
    buffer_init(&withdrawals->unrecorded, IMPLIED_SIZE_MAX);
    if (!repository_name_is_valid(withdrawals->repository)) {
        return;
    }
    prefix = key_of_names(withdrawals->repository, BYTES_NONE);
    withdrawals->has_records = table_first_key(
        table_cursor_under(withdrawals->txn, TABLE_WITHDRAWALS, table_key_view(&prefix)), &first);
    if (!is_migrated(withdrawals->txn, withdrawals->repository)) {
        read_unrecorded(withdrawals);
    }
}

static void find_record(const struct withdrawals *withdrawals,
                        const struct environment_instant *instant, struct withdrawal *found)
{
    struct table_key key = record_key(withdrawals->repository, &found->digest, UINT64_MAX);
    struct withdrawal record;

    ROW_FOR_EACH (row, table_cursor_back(withdrawals->txn, TABLE_WITHDRAWALS, table_key_view(&key),
                                         key.size - KEY_NUMBER_SIZE)) {
        withdrawal_read(row.key, row.value, &record);
        if (environment_has_reached(instant, record.time_ms, record.index)) {
            *found = record;
            return;
        }
    }
}

struct withdrawal withdrawals_find(struct withdrawals *withdrawals, const struct digest *digest,
                                   const struct environment_instant *instant)
{
    struct withdrawal found = {.digest = *digest};
    uint64_t pushed_ms;

    if (!withdrawals->is_read) {
        read_repository(withdrawals);
    }
    if (withdrawals->has_records) {
        find_record(withdrawals, instant, &found);
    }
    for (size_t at = 0; at < withdrawals->unrecorded.size; at += sizeof found) {
        const struct withdrawal other = withdrawal_at(&withdrawals->unrecorded, at);

        if (other.time_ms > found.time_ms && digest_equal(&other.digest, digest) &&
            environment_has_reached(instant, other.time_ms, other.index)) {
            found = other;
        }
    }
    if (found.state == WITHDRAWAL_NONE || found.state == WITHDRAWAL_LIFTED) {
        return found;
    }
    /* A push writes no record, so that it costs nothing more. Its index is not known. */
    pushed_ms = last_tagged_ms(withdrawals->txn, withdrawals->repository, digest, true);
    if (pushed_ms > found.time_ms && environment_has_reached(instant, pushed_ms, found.index)) {
        return (struct withdrawal){*digest, WITHDRAWAL_LIFTED, pushed_ms, found.index, ""};
    }
    return found;
}

bool withdrawals_next(struct withdrawals *withdrawals, struct digest *digest)
{
    struct table_key prefix = key_of_names(withdrawals->repository, BYTES_NONE);
    struct table_key from =
        digest->algorithm != 0 ? record_key(withdrawals->repository, digest, UINT64_MAX) : prefix;
    struct withdrawal record;

    ROW_FOR_EACH (row, table_cursor(withdrawals->txn, TABLE_WITHDRAWALS, table_key_view(&from),
                                    prefix.size)) {
        withdrawal_read(row.key, row.value, &record);
        *digest = record.digest;
        record = withdrawals_find(withdrawals, digest, &ENVIRONMENT_NOW);
        if (withdrawal_is_in_force(&record)) {
            return true;
        }
    }
    return false;
}

void withdrawals_close(struct withdrawals *withdrawals)
{
    buffer_release(&withdrawals->unrecorded);
    withdrawals->is_read = false;
}

static void find_withdrawn_index(struct withdrawals *withdrawals, struct withdrawal *found)
{
    const struct digest part = found->digest;
    struct digest index = {};

    if (!withdrawals->has_records ||
        !catalog_is_referred(withdrawals->txn, withdrawals->repository, &part) ||
        image_has_tag(withdrawals->txn, withdrawals->repository, &part)) {
        return;
    }
    while (withdrawals_next(withdrawals, &index)) {
        if (index_lists(withdrawals->txn, withdrawals->repository, &index, &part)) {
            *found = withdrawals_find(withdrawals, &index, &ENVIRONMENT_NOW);
            return;
        }
    }
}

struct withdrawal withdrawal_find(struct catalog_txn *txn, struct bytes repository,
                                  const struct digest *digest)
{
    struct withdrawals withdrawals = {.txn = txn, .repository = repository};
    struct withdrawal found = withdrawals_find(&withdrawals, digest, &ENVIRONMENT_NOW);

    if (!withdrawal_is_in_force(&found)) {
        find_withdrawn_index(&withdrawals, &found);
    }
    withdrawals_close(&withdrawals);
    return found;
}

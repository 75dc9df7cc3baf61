#include "promotion/scans/scan_marks.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/command.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"

#include <string.h>

/* In TABLE_PROMOTIONS. A row counts in its period and the next; later rows remove it.
 *
 *   "v" period repository -> marks, the oldest first: 7 bytes of the name's SHA-256, and one byte
 *                            of 2 * severity + is_fixable
 *   "v" period "#singles" -> [day, the number that were used on it]
 *   "v" period pipeline stage vulnerability -> nothing (below LEVEL_8) */

#define MARKS BYTES_LITERAL("v")
constexpr uint64_t DAY_MS = 24 * 3600 * 1000;
constexpr uint64_t PERIOD_MS = 30 * DAY_MS;
constexpr unsigned HASH_SIZE = 7;
constexpr size_t MARK_SIZE = (size_t)HASH_SIZE + 1;

static struct table_key key_in(uint64_t period, struct bytes name)
{
    struct table_key key = key_of_name(MARKS);

    table_key_add_uint(&key, period);
    table_key_add(&key, name);
    return key;
}

/* Each row that is written removes up to two that count no more. */
static void store(const struct command_context *context, struct table_key key, struct bytes value)
{
    uint64_t period = context->stamp_ms / PERIOD_MS;
    struct bytes all = BYTES_LITERAL("v\0");

    table_put(context->txn, TABLE_PROMOTIONS, table_key_view(&key), value);
    for (size_t i = 0; i < 2; i++) {
        if (table_first_key(table_cursor_under(context->txn, TABLE_PROMOTIONS, all), &key) &&
            key_number(table_key_view(&key), all.size) + 1 < period) {
            enum error error = table_delete(context->txn, TABLE_PROMOTIONS, table_key_view(&key));

            CHECK(error == OK);
        }
    }
}

/* --- repositories ----------------------------------------------------------------------------- */

static void load(const struct command_context *context, struct table_key key, struct buffer *out)
{
    struct bytes value;

    buffer_init(out, SCAN_MARKS_MAX * MARK_SIZE);
    if (table_get(context->txn, TABLE_PROMOTIONS, table_key_view(&key), &value) == OK) {
        buffer_append(out, value);
    }
}

void scan_marks_open(const struct command_context *context, struct bytes repository,
                     struct scan_marks *out)
{
    uint64_t period = context->stamp_ms / PERIOD_MS;

    out->repository = repository;
    load(context, key_in(period, repository), &out->current);
    load(context, key_in(period - 1, repository), &out->previous);
}

/* Clear *is_worse and *is_first_fix if one of the marks has said as much as the new one. */
static void compare(const struct buffer *marks, const uint8_t *mark, bool *is_worse,
                    bool *is_first_fix)
{
    for (size_t at = 0; at + MARK_SIZE <= marks->size; at += MARK_SIZE) {
        if (memcmp(marks->data + at, mark, HASH_SIZE) == 0) {
            *is_worse = *is_worse && mark[HASH_SIZE] / 2 < marks->data[at + HASH_SIZE] / 2;
            *is_first_fix = *is_first_fix && marks->data[at + HASH_SIZE] % 2 == 0;
        }
    }
}

bool scan_marks_add(struct scan_marks *marks, struct bytes name, size_t severity, bool is_fixable)
{
    bool is_worse = true, is_first_fix = is_fixable;
    struct buffer *current = &marks->current;
    struct digest mark;

    digest_of(DIGEST_SHA256, name, &mark);
    mark.raw[HASH_SIZE] = (uint8_t)(2 * severity + is_fixable);
    compare(current, mark.raw, &is_worse, &is_first_fix);
    compare(&marks->previous, mark.raw, &is_worse, &is_first_fix);
    if (!is_worse && !is_first_fix) {
        return false;
    }
    if (current->size == SCAN_MARKS_MAX * MARK_SIZE) {
        buffer_skip(current, MARK_SIZE);
    }
    buffer_append(current, bytes_of(mark.raw, MARK_SIZE));
    return true;
}

void scan_marks_close(const struct command_context *context, struct scan_marks *marks,
                      bool is_changed)
{
    if (is_changed) {
        store(context, key_in(context->stamp_ms / PERIOD_MS, marks->repository),
              buffer_view(&marks->current));
    }
    buffer_release(&marks->current);
    buffer_release(&marks->previous);
}

size_t scan_marks_take_singles(const struct command_context *context, size_t wanted)
{
    struct table_key key = key_in(context->stamp_ms / PERIOD_MS, BYTES_LITERAL("#singles"));
    uint64_t day = context->stamp_ms / DAY_MS, used = 0;
    struct buffer packed;
    struct bytes value;

    if (table_get(context->txn, TABLE_PROMOTIONS, table_key_view(&key), &value) == OK) {
        struct unpacker in = unpack_items(value);

        used = unpack_uint(&in) == day ? unpack_uint(&in) : 0;
    }
    wanted = wanted < SCAN_SINGLES_MAX - used ? wanted : (size_t)(SCAN_SINGLES_MAX - used);
    if (wanted > 0) {
        buffer_init(&packed, 32);
        pack_array(&packed, 2);
        pack_uint(&packed, day);
        pack_uint(&packed, used + wanted);
        store(context, key, buffer_view(&packed));
        buffer_release(&packed);
    }
    return wanted;
}

/* --- stages ----------------------------------------------------------------------------------- */

static struct table_key stage_key(uint64_t period, const struct write_rule *rule, struct bytes name)
{
    struct table_key key = key_in(period, rule->pipeline);

    table_key_add(&key, rule->stage);
    table_key_add(&key, name);
    return key;
}

bool scan_stage_is_marked(const struct command_context *context, const struct write_rule *rule,
                          struct bytes name)
{
    uint64_t period = context->stamp_ms / PERIOD_MS;
    struct table_key now = stage_key(period, rule, name), last = stage_key(period - 1, rule, name);
    struct bytes value;

    return table_get(context->txn, TABLE_PROMOTIONS, table_key_view(&now), &value) == OK ||
           table_get(context->txn, TABLE_PROMOTIONS, table_key_view(&last), &value) == OK;
}

void scan_stage_mark(const struct command_context *context, const struct write_rule *rule,
                     struct bytes name)
{
    store(context, stage_key(context->stamp_ms / PERIOD_MS, rule, name), BYTES_NONE);
}

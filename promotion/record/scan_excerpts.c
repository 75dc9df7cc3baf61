#include "promotion/record/scan_excerpts.h"

#include "base/assert.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/table.h"

/* TABLE_EXCERPTS: "e", report, question -> [time, answer]; and "t", time, that key -> "-", which is
 * the order in which to delete them. A report may have any number of excerpts, so targets with
 * different exceptions never push out each other's. */

constexpr uint64_t KEPT_MS = (uint64_t)7 * 24 * 3600 * 1000;
constexpr size_t FORGET_MAX = 4; /* For each new excerpt. */

static struct table_key excerpt_key(const struct digest *report, const struct digest *question)
{
    struct table_key key = key_of_name_digest(BYTES_LITERAL("e"), report);

    table_key_add_digest(&key, question);
    return key;
}

static struct table_key age_key(uint64_t time_ms, struct bytes excerpt)
{
    struct table_key key = key_of_name(BYTES_LITERAL("t"));

    table_key_add_uint(&key, time_ms);
    table_key_add(&key, excerpt);
    return key;
}

static bool read_excerpt(struct catalog_txn *txn, struct bytes key, uint64_t *time_ms,
                         struct bytes *answer)
{
    struct unpacker in;
    struct bytes value;

    if (table_get(txn, TABLE_EXCERPTS, key, &value) != OK) {
        return false;
    }
    unpack_start(&in, value);
    unpack_array_of(&in, 2);
    *time_ms = unpack_uint(&in);
    *answer = unpack_bin(&in, SCAN_EXCERPT_MAX);
    record_check(&in, TABLE_EXCERPTS);
    return true;
}

bool catalog_excerpt(struct catalog_txn *txn, const struct digest *report,
                     const struct digest *question, struct bytes *out)
{
    struct table_key key = excerpt_key(report, question);
    uint64_t time_ms;

    return read_excerpt(txn, table_key_view(&key), &time_ms, out);
}

static void forget(struct catalog_txn *txn, struct bytes key)
{
    struct table_key age;
    struct bytes answer;
    uint64_t time_ms;

    if (read_excerpt(txn, key, &time_ms, &answer)) {
        age = age_key(time_ms, key);
        CHECK(table_delete(txn, TABLE_EXCERPTS, table_key_view(&age)) == OK);
        CHECK(table_delete(txn, TABLE_EXCERPTS, key) == OK);
    }
}

static void forget_old(struct catalog_txn *txn, uint64_t now_ms)
{
    struct table_key age;

    for (size_t n = 0;
         n < FORGET_MAX &&
         table_first_key(table_cursor_under(txn, TABLE_EXCERPTS, BYTES_LITERAL("t")), &age);
         n++) {
        struct bytes key = table_key_view(&age);

        (void)key_take_name(&key);
        if (key_take_number(&key) + KEPT_MS > now_ms) {
            return;
        }
        forget(txn, key);
    }
}

/* --- excerpt.record: [report, question, answer] ----------------------------------------------- */

void command_excerpt_record(struct buffer *out, const struct command_id *id, struct bytes actor,
                            const struct digest *report, const struct digest *question,
                            struct bytes answer)
{
    command_begin(out, COMMAND_EXCERPT_RECORD, id, actor);
    pack_array(out, 3);
    pack_digest(out, report);
    pack_digest(out, question);
    pack_bin(out, answer);
}

static void save(const struct command_context *context, struct bytes key, struct bytes answer)
{
    struct table_key age = age_key(context->stamp_ms, key);
    struct buffer value;

    forget(context->txn, key);
    forget_old(context->txn, context->stamp_ms);
    buffer_init(&value, SCAN_EXCERPT_MAX + 64);
    pack_array(&value, 2);
    pack_uint(&value, context->stamp_ms);
    pack_bin(&value, answer);
    CHECK(buffer_status(&value) == OK);
    table_put(context->txn, TABLE_EXCERPTS, key, buffer_view(&value));
    table_put(context->txn, TABLE_EXCERPTS, table_key_view(&age), BYTES_LITERAL("-"));
    buffer_release(&value);
}

void apply_excerpt_record(const struct command_context *context, struct unpacker *body,
                          struct outcome *outcome)
{
    struct digest report, question;
    struct table_key key;
    struct bytes answer;

    unpack_array_of(body, 3);
    unpack_digest(body, &report);
    unpack_digest(body, &question);
    answer = unpack_bin(body, SCAN_EXCERPT_MAX);
    if (!body_check(body, outcome)) {
        return;
    }
    if (report.algorithm == 0 || question.algorithm == 0) {
        (void)outcome_fail(outcome, ERROR_INVALID, "excerpt.record: malformed command");
        return;
    }
    key = excerpt_key(&report, &question);
    save(context, table_key_view(&key), answer);
}

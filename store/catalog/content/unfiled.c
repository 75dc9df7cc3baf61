#include "store/catalog/content/unfiled.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/keys.h"
#include "store/catalog/members.h"
#include "store/catalog/newcomers.h"
#include "store/catalog/placement.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

/* TABLE_UNFILED: digest -> the content.
 * In TABLE_META: the weight of all of it, absent for 0. Each record weighs its size and
 * RECORD_WEIGHT, so that one limit bounds both the bytes and the number of records. */
#define WEIGHT_KEY BYTES_LITERAL("unfiled")
constexpr unsigned RECORD_WEIGHT = 1024;
constexpr unsigned WEIGHT_MAX = 16 * 1024 * 1024;

static bool has_digest(struct bytes content, const struct digest *digest)
{
    struct digest actual;

    digest_of(digest->algorithm, content, &actual);
    return digest_equal(&actual, digest);
}

bool catalog_unfiled_read(struct catalog_txn *txn, const struct digest *digest, struct buffer *out)
{
    struct table_key key = key_of_digest(digest);
    struct bytes content;

    if (table_get(txn, TABLE_UNFILED, table_key_view(&key), &content) != OK) {
        return false;
    }
    if (!has_digest(content, digest)) {
        fail_stop("the metadata database is damaged: small content does not match its digest");
    }
    buffer_append(out, content);
    return true;
}

bool catalog_unfiled_has_room(struct catalog_txn *txn)
{
    return number_get(txn, TABLE_META, WEIGHT_KEY) < WEIGHT_MAX;
}

size_t catalog_log_copies(struct catalog_txn *txn)
{
    uint64_t voters[MEMBERS_MAX];

    return catalog_established_voters(txn, voters) > 1 ? UNFILED_COPIES : 1;
}

bool catalog_log_spans_zones(struct catalog_txn *txn, const struct placement *placement)
{
    uint64_t voters[MEMBERS_MAX];

    return placement_majorities_span_zones(placement, voters,
                                           catalog_established_voters(txn, voters));
}

bool catalog_has_unfiled(struct catalog_txn *txn)
{
    return table_count(txn, TABLE_UNFILED) > 0;
}

bool unfiled_next(struct table_cursor *cursor, struct digest *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    key_take_digest(&cursor->key, out);
    return true;
}

struct bytes unfiled_unpack(struct catalog_txn *txn, struct unpacker *in,
                            const struct digest *digest, uint64_t size)
{
    struct bytes content = unpack_bin(in, UNFILED_SIZE_MAX);

    if (unpack_status(in) == OK &&
        (replays_below(txn, LEVEL_7) || size == 0 || content.size != size ||
         digest->algorithm == 0 || !has_digest(content, digest))) {
        in->error = ERROR_INVALID;
    }
    return content;
}

void unfiled_put(struct catalog_txn *txn, const struct digest *digest, struct bytes content)
{
    struct table_key key = key_of_digest(digest);
    uint64_t weight = number_get(txn, TABLE_META, WEIGHT_KEY);

    table_put(txn, TABLE_UNFILED, table_key_view(&key), content);
    number_put(txn, TABLE_META, WEIGHT_KEY, weight + content.size + RECORD_WEIGHT);
}

void unfiled_delete(struct catalog_txn *txn, const struct digest *digest, uint64_t size)
{
    struct table_key key = key_of_digest(digest);
    uint64_t weight = number_get(txn, TABLE_META, WEIGHT_KEY);
    enum error error = table_delete(txn, TABLE_UNFILED, table_key_view(&key));

    CHECK(error == OK && weight >= size + RECORD_WEIGHT);
    weight -= size + RECORD_WEIGHT;
    if (weight > 0) {
        number_put(txn, TABLE_META, WEIGHT_KEY, weight);
    } else {
        (void)table_delete(txn, TABLE_META, WEIGHT_KEY);
    }
}

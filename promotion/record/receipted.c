#include "promotion/record/receipted.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"

/* TABLE_STAGE_RECEIPTS:
 *   "s" pipeline stage -> [pattern, receipts, since_ms, unsearched]
 *   "i" id             -> [pipeline, stage, receipts, since_ms, repository, root, promotion, parts,
 *                          is_active]
 *   "d" part id        -> nothing; for active images
 *   "p" promotion id   -> nothing; for images that wait
 *   "n"                -> the number of these, unless it is 0 */

constexpr int STAGE_FIELDS = 4;
constexpr int IMAGE_FIELDS = 9;
constexpr size_t RECORD_MAX = 2048 + (size_t)RECEIPTED_PARTS_MAX * (DIGEST_RAW_MAX + 3);
constexpr unsigned ID_SIZE = 33; /* A packed SHA-256. */
#define WAITING_KEY BYTES_LITERAL("n")

/* Releases value. */
static void put(struct catalog_txn *txn, const struct table_key *key, struct buffer *value)
{
    CHECK(buffer_status(value) == OK);
    table_put(txn, TABLE_STAGE_RECEIPTS, table_key_view(key), buffer_view(value));
    buffer_release(value);
}

/* Make or delete a record without a value. */
static void mark(struct catalog_txn *txn, const struct table_key *key, bool is_there)
{
    if (is_there) {
        table_put(txn, TABLE_STAGE_RECEIPTS, table_key_view(key), BYTES_NONE);
    } else {
        (void)table_delete(txn, TABLE_STAGE_RECEIPTS, table_key_view(key));
    }
}

/* --- stages ----------------------------------------------------------------------------------- */

/* name empty: the prefix of the pipeline's stages; pipeline empty too: of all. */
static struct table_key stage_key(struct bytes pipeline, struct bytes name)
{
    struct table_key key = key_of_names(BYTES_LITERAL("s"), pipeline);

    if (pipeline.size > 0) {
        table_key_add(&key, name);
    }
    return key;
}

static void stage_read(struct bytes value, struct receipted_stage *out)
{
    struct unpacker in;

    unpack_start(&in, value);
    unpack_array_of(&in, STAGE_FIELDS);
    out->pattern = unpack_string(&in, RECORD_MAX);
    out->receipts = unpack_string(&in, RECORD_MAX);
    out->since_ms = unpack_uint(&in);
    out->unsearched = unpack_uint(&in);
    record_check(&in, TABLE_STAGE_RECEIPTS);
}

bool receipted_stage_find(struct catalog_txn *txn, struct bytes pipeline, struct bytes name,
                          struct receipted_stage *out)
{
    struct table_key key = stage_key(pipeline, name);
    struct bytes value;

    if (table_get(txn, TABLE_STAGE_RECEIPTS, table_key_view(&key), &value) != OK) {
        return false;
    }
    out->pipeline = pipeline;
    out->name = name;
    stage_read(value, out);
    return true;
}

struct table_cursor receipted_stage_cursor(struct catalog_txn *txn, struct bytes pipeline)
{
    struct table_key prefix = stage_key(pipeline, BYTES_NONE);

    return table_cursor_under(txn, TABLE_STAGE_RECEIPTS, table_key_view(&prefix));
}

bool receipted_stage_next(struct table_cursor *cursor, struct receipted_stage *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    (void)key_take_name(&cursor->key);
    out->pipeline = key_take_name(&cursor->key);
    out->name = cursor->key;
    stage_read(cursor->value, out);
    return true;
}

void receipted_stage_save(struct catalog_txn *txn, const struct receipted_stage *stage)
{
    struct table_key key = stage_key(stage->pipeline, stage->name);
    struct buffer value;

    buffer_init(&value, RECORD_MAX);
    pack_array(&value, STAGE_FIELDS);
    pack_string(&value, stage->pattern);
    pack_string(&value, stage->receipts);
    pack_uint(&value, stage->since_ms);
    pack_uint(&value, stage->unsearched);
    put(txn, &key, &value);
}

void receipted_stages_delete(struct catalog_txn *txn, struct bytes pipeline)
{
    struct table_key prefix = stage_key(pipeline, BYTES_NONE);

    PRE(pipeline.size > 0);
    table_delete_under(txn, TABLE_STAGE_RECEIPTS, table_key_view(&prefix));
}

/* --- images ----------------------------------------------------------------------------------- */

static void pack_identity(struct buffer *out, const struct receipted_image *image)
{
    pack_string(out, image->pipeline);
    pack_string(out, image->stage);
    pack_string(out, image->receipts);
    pack_uint(out, image->since_ms);
    pack_string(out, image->repository);
    pack_digest(out, &image->root);
}

/* A hash, because all these names would not fit into a key. */
void receipted_image_name(struct receipted_image *image)
{
    struct buffer identity;

    buffer_init(&identity, RECORD_MAX);
    pack_identity(&identity, image);
    digest_of(DIGEST_SHA256, buffer_view(&identity), &image->id);
    buffer_release(&identity);
}

bool receipted_image_load(struct catalog_txn *txn, const struct digest *id,
                          struct receipted_image *out)
{
    struct table_key key = key_of_name_digest(BYTES_LITERAL("i"), id);
    struct unpacker in;
    struct bytes value;

    if (table_get(txn, TABLE_STAGE_RECEIPTS, table_key_view(&key), &value) != OK) {
        return false;
    }
    out->id = *id;
    buffer_init(&out->memory, RECORD_MAX);
    buffer_append(&out->memory, value);
    unpack_start(&in, buffer_view(&out->memory));
    unpack_array_of(&in, IMAGE_FIELDS);
    out->pipeline = unpack_string(&in, RECORD_MAX);
    out->stage = unpack_string(&in, RECORD_MAX);
    out->receipts = unpack_string(&in, RECORD_MAX);
    out->since_ms = unpack_uint(&in);
    out->repository = unpack_string(&in, RECORD_MAX);
    unpack_digest(&in, &out->root);
    out->promotion = unpack_string(&in, RECORD_MAX);
    out->parts = unpack_bin(&in, RECORD_MAX);
    out->is_active = unpack_bool(&in);
    record_check(&in, TABLE_STAGE_RECEIPTS);
    return true;
}

void receipted_image_release(struct receipted_image *image)
{
    buffer_release(&image->memory);
}

void receipted_image_save(struct catalog_txn *txn, const struct receipted_image *image)
{
    struct table_key key = key_of_name_digest(BYTES_LITERAL("i"), &image->id);
    struct buffer value;
    struct digest part;

    buffer_init(&value, RECORD_MAX);
    pack_array(&value, IMAGE_FIELDS);
    pack_identity(&value, image);
    pack_string(&value, image->promotion);
    pack_bin(&value, image->parts);
    pack_bool(&value, image->is_active);
    put(txn, &key, &value);
    RECEIPTED_PART_FOR_EACH (part, image) {
        key = key_of_name_digest(BYTES_LITERAL("d"), &part);
        table_key_add_digest(&key, &image->id);
        mark(txn, &key, image->is_active);
    }
}

void receipted_image_delete(struct catalog_txn *txn, const struct receipted_image *image)
{
    struct table_key key = key_of_name_digest(BYTES_LITERAL("i"), &image->id);

    PRE(!image->is_active);
    mark(txn, &key, false);
}

bool receipted_part(struct unpacker *in, struct digest *out)
{
    if (unpack_end(in) == OK) {
        return false;
    }
    unpack_digest(in, out);
    CHECK(unpack_status(in) == OK);
    return true;
}

struct table_cursor receipted_image_cursor(struct catalog_txn *txn, const struct digest *after)
{
    struct table_key last = after->algorithm != 0 ? key_of_name_digest(BYTES_LITERAL("i"), after)
                                                  : key_of_name(BYTES_LITERAL("i"));

    return table_cursor_after(txn, TABLE_STAGE_RECEIPTS, table_key_view(&last), 1);
}

struct table_cursor receipted_user_cursor(struct catalog_txn *txn, const struct digest *part)
{
    struct table_key prefix = key_of_name_digest(BYTES_LITERAL("d"), part);

    return table_cursor_under(txn, TABLE_STAGE_RECEIPTS, table_key_view(&prefix));
}

void receipted_id_read(const struct table_cursor *row, struct digest *out)
{
    CHECK(row->key.size > ID_SIZE);
    CHECK(digest_unpack(bytes_slice(row->key, row->key.size - ID_SIZE, ID_SIZE), out) == OK);
}

bool receipted_id_next(struct table_cursor *cursor, struct digest *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    receipted_id_read(cursor, out);
    return true;
}

/* --- images that wait for receipts ------------------------------------------------------------ */

uint64_t receipted_count_waiting(struct catalog_txn *txn)
{
    return number_get(txn, TABLE_STAGE_RECEIPTS, WAITING_KEY);
}

static struct table_key waiting_key(const struct receipted_image *image)
{
    struct table_key key = key_of_names(BYTES_LITERAL("p"), image->promotion);

    table_key_add_digest(&key, &image->id);
    return key;
}

bool receipted_is_waiting(struct catalog_txn *txn, const struct receipted_image *image)
{
    struct table_key key = waiting_key(image);
    struct bytes value;

    return table_get(txn, TABLE_STAGE_RECEIPTS, table_key_view(&key), &value) == OK;
}

void receipted_set_waiting(struct catalog_txn *txn, const struct receipted_image *image,
                           bool is_waiting)
{
    struct table_key key = waiting_key(image);
    uint64_t n = receipted_count_waiting(txn);

    if (receipted_is_waiting(txn, image) == is_waiting) {
        return;
    }
    mark(txn, &key, is_waiting);
    n = is_waiting ? n + 1 : n - 1;
    if (n > 0) {
        number_put(txn, TABLE_STAGE_RECEIPTS, WAITING_KEY, n);
    } else {
        (void)table_delete(txn, TABLE_STAGE_RECEIPTS, WAITING_KEY);
    }
}

struct table_cursor receipted_waiting_cursor(struct catalog_txn *txn, struct bytes after)
{
    return after.size > 0 ? table_cursor_back(txn, TABLE_STAGE_RECEIPTS, after, 1)
                          : table_cursor_back_under(txn, TABLE_STAGE_RECEIPTS, BYTES_LITERAL("p"));
}

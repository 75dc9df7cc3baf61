#include "store/catalog/machine/inventory.h"

#include "base/clock.h"
#include "base/json.h"
#include "store/catalog/content/bucket_record.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/level.h"
#include "store/catalog/table.h"

constexpr int INVENTORY_VERSION = 1;
constexpr size_t PIECE_SIZE = 64 << 10;
#define LAST_LINE_SIZE (sizeof "sha256:" + 64) /* With its newline. */

void inventory_list(struct catalog_txn *txn, inventory_visit visit, void *data)
{
    const struct digest start = {};
    struct blob_record blob;
    struct digest digest;

    BLOB_FOR_EACH (digest, blob, txn, &start) {
        visit(data, &(struct inventory_item){digest, blob.size, blob.is_replaceable,
                                             blob.has_object, blob_is_cold(&blob)});
    }
}

/* --- writing ---------------------------------------------------------------------------------- */

struct writer {
    enum error (*sink)(void *data, struct bytes piece);
    void *data;
    struct buffer piece;
    struct hasher hasher;
    enum error error;
};

static void flush(struct writer *writer)
{
    hasher_update(&writer->hasher, buffer_view(&writer->piece));
    if (writer->error == OK) {
        writer->error = writer->sink(writer->data, buffer_view(&writer->piece));
    }
    buffer_clear(&writer->piece);
}

static void write_head(struct buffer *out, struct catalog_txn *txn, uint64_t time_ms,
                       const struct digest *state)
{
    struct bucket_record bucket;
    struct lineage lineage;
    json_t *head = json_pack(
        "{s:i, s:i, s:o, s:o, s:o*}", "version", INVENTORY_VERSION, "level",
        (int)catalog_level(txn), "time", json_of_time(time_ms), "state", json_of_digest(state),
        "keep_deleted_ms",
        catalog_bucket(txn, &bucket) ? json_integer((json_int_t)bucket.keep_deleted_ms) : NULL);

    catalog_lineage(txn, &lineage);
    lineage_write(&lineage, head);
    json_write(out, head);
    buffer_append_byte(out, '\n');
    json_decref(head);
}

static void write_item(void *data, const struct inventory_item *item)
{
    static const char *const flags[2][2] = {{"-", "b"}, {"r", "rb"}};
    struct writer *writer = data;
    char text[DIGEST_TEXT_MAX];

    if (writer->piece.size >= PIECE_SIZE) {
        flush(writer);
    }
    digest_format(&item->digest, text);
    buffer_print(&writer->piece, "%s %llu %s\n", text, (unsigned long long)item->size,
                 flags[item->is_replaceable][item->is_in_bucket]);
}

enum error inventory_write(struct catalog_txn *txn, uint64_t time_ms, const struct digest *state,
                           enum error (*sink)(void *data, struct bytes piece), void *data)
{
    struct writer writer = {.sink = sink, .data = data};
    char text[DIGEST_TEXT_MAX];
    struct digest sum;

    buffer_init(&writer.piece, 2 * PIECE_SIZE);
    hasher_init(&writer.hasher, DIGEST_SHA256);
    write_head(&writer.piece, txn, time_ms, state);
    inventory_list(txn, write_item, &writer);
    flush(&writer);
    hasher_peek(&writer.hasher, &sum);
    digest_format(&sum, text);
    buffer_print(&writer.piece, "%s\n", text);
    flush(&writer);
    buffer_release(&writer.piece);
    return writer.error;
}

/* --- reading ---------------------------------------------------------------------------------- */

/* Take the text up to the separator, or all of it. */
static struct bytes take_until(struct bytes *text, uint8_t separator)
{
    ptrdiff_t at = bytes_find(*text, separator);
    struct bytes taken = at < 0 ? *text : bytes_slice(*text, 0, (size_t)at);

    *text = at < 0 ? BYTES_NONE : bytes_slice(*text, (size_t)at + 1, text->size);
    return taken;
}

/* Check the last line, and remove it. */
static bool take_sum(struct bytes *text)
{
    struct digest stated, found;
    struct bytes last;

    if (text->size < LAST_LINE_SIZE) {
        return false;
    }
    last = bytes_slice(*text, text->size - LAST_LINE_SIZE, LAST_LINE_SIZE - 1);
    *text = bytes_slice(*text, 0, text->size - LAST_LINE_SIZE);
    digest_of(DIGEST_SHA256, *text, &found);
    return digest_parse(last, &stated) == OK && digest_equal(&stated, &found);
}

static bool read_head(struct bytes line, struct inventory_head *out)
{
    json_t *head = NULL;
    bool is_known = json_parse(line, line.size, &head, NULL) == OK &&
                    json_member_int(head, "version", 0) == INVENTORY_VERSION &&
                    clock_parse(json_member_bytes(head, "time"), &out->time_ms) == OK &&
                    digest_parse(json_member_bytes(head, "state"), &out->state) == OK;

    if (is_known) {
        lineage_read(head, &out->lineage);
        out->level = (unsigned)json_member_int(head, "level", 0);
        out->has_bucket = json_object_get(head, "keep_deleted_ms") != NULL;
        out->keep_deleted_ms = (uint64_t)json_member_int(head, "keep_deleted_ms", 0);
    }
    json_decref(head);
    return is_known;
}

static bool read_item(struct bytes line, struct inventory_item *out)
{
    *out = (struct inventory_item){.size = 0};
    if (digest_parse(take_until(&line, ' '), &out->digest) != OK ||
        bytes_to_uint(take_until(&line, ' '), &out->size) != OK) {
        return false;
    }
    out->is_replaceable = bytes_equal_string(line, "r") || bytes_equal_string(line, "rb");
    out->is_in_bucket = bytes_equal_string(line, "b") || bytes_equal_string(line, "rb");
    return out->is_replaceable || out->is_in_bucket || bytes_equal_string(line, "-");
}

enum error inventory_read(struct bytes text, struct inventory_head *head, inventory_visit visit,
                          void *data, struct reason *why)
{
    struct inventory_item item;
    bool is_known;

    if (!take_sum(&text)) {
        return fail(why, ERROR_CORRUPT, "the inventory of the content is damaged");
    }
    is_known = read_head(take_until(&text, '\n'), head);
    while (is_known && text.size > 0) {
        is_known = read_item(take_until(&text, '\n'), &item);
        if (is_known) {
            visit(data, &item);
        }
    }
    return is_known ? OK
                    : fail(why, ERROR_UNSUPPORTED,
                           "the cluster keeps content in a way that this version of Caisson does "
                           "not know: upgrade the caisson command on this machine");
}

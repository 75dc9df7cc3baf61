/* Receipts of other clusters: mirror.receipt.
 *
 *   TABLE_RECEIPTS: promotion -> [remote, time_ms, [image, ...], envelope]
 *   TABLE_RECEIPTS_OF: image, promotion -> ""
 *   TABLE_RECEIPTS_THROUGH: remote, promotion -> "" */

#include "store/catalog/mirrors/receipts.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/table.h"

/* The size limit for a packed list of image digests, in bytes. */
constexpr unsigned IMAGES_SIZE = RECEIPT_DIGESTS_MAX * (DIGEST_RAW_MAX + 4u) + 8;

/* images: their packed list. */
static enum error record_read(struct catalog_txn *txn, struct bytes id, struct receipt *out,
                              struct bytes *images)
{
    struct unpacker in;
    struct bytes value;

    if (id.size == 0 || id.size > RECEIPT_ID_MAX ||
        table_get(txn, TABLE_RECEIPTS, id, &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    out->id = id;
    unpack_start(&in, value);
    unpack_array_of(&in, 4);
    out->remote = unpack_string(&in, REMOTE_NAME_MAX);
    out->time_ms = unpack_uint(&in);
    *images = unpack_raw(&in);
    out->envelope = unpack_string(&in, RECEIPT_SIZE_MAX);
    record_check(&in, TABLE_RECEIPTS);
    return OK;
}

enum error catalog_receipt(struct catalog_txn *txn, struct bytes id, struct receipt *out)
{
    struct bytes images;

    return record_read(txn, id, out, &images);
}

struct table_cursor receipt_cursor(struct catalog_txn *txn, const struct digest *image)
{
    struct table_key prefix = key_of_digest(image);

    table_key_add(&prefix, BYTES_NONE); /* Ends in the NUL. */
    return table_cursor_under(txn, TABLE_RECEIPTS_OF, table_key_view(&prefix));
}

bool receipt_next(struct table_cursor *cursor, struct receipt *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    CHECK(catalog_receipt(cursor->txn, table_cursor_rest(cursor), out) == OK);
    return true;
}

/* --- mirror.receipt: [promotion, remote, envelope, [image, ...]] ------------------------------ */

void command_mirror_receipt(struct buffer *out, const struct command_id *id, struct bytes actor,
                            const struct receipt *receipt, const struct digest *images, size_t n)
{
    PRE(n <= RECEIPT_DIGESTS_MAX && receipt->envelope.size <= RECEIPT_SIZE_MAX);
    command_begin(out, COMMAND_MIRROR_RECEIPT, id, actor);
    pack_array(out, 4);
    pack_string(out, receipt->id);
    pack_string(out, receipt->remote);
    pack_string(out, receipt->envelope);
    pack_array(out, n);
    for (size_t i = 0; i < n; i++) {
        pack_digest(out, &images[i]);
    }
}

static void store(const struct command_context *context, const struct receipt *receipt,
                  struct bytes images)
{
    struct table_key key = key_of_name(receipt->id);
    struct buffer value;

    buffer_init(&value, RECEIPT_SIZE_MAX + REMOTE_NAME_MAX + IMAGES_SIZE + 64);
    pack_array(&value, 4);
    pack_string(&value, receipt->remote);
    pack_uint(&value, context->stamp_ms);
    buffer_append(&value, images);
    pack_string(&value, receipt->envelope);
    CHECK(buffer_status(&value) == OK);
    table_put(context->txn, TABLE_RECEIPTS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

/* Add or remove the images' references to this receipt. images: a packed list. False: it is
 * malformed. */
static bool name_images(struct catalog_txn *txn, struct bytes images, struct bytes id, bool is_kept)
{
    struct unpacker in;
    size_t n;

    unpack_start(&in, images);
    n = unpack_array(&in);
    for (size_t i = 0; i < n && unpack_status(&in) == OK; i++) {
        struct table_key key;
        struct digest image;

        unpack_digest(&in, &image);
        if (unpack_status(&in) == OK && image.algorithm != 0) {
            key = key_of_digest(&image);
            table_key_add(&key, id);
            if (is_kept) {
                table_put(txn, TABLE_RECEIPTS_OF, table_key_view(&key), BYTES_NONE);
            } else {
                (void)!table_delete(txn, TABLE_RECEIPTS_OF, table_key_view(&key));
            }
        }
    }
    return n <= RECEIPT_DIGESTS_MAX && unpack_end(&in) == OK;
}

/* --- quota ------------------------------------------------------------------------------------ */

/* In TABLE_META: the bytes of a remote's receipts. */
static struct table_key size_key(struct bytes remote)
{
    return key_of_names(BYTES_LITERAL("receipts-size"), remote);
}

static uint64_t size_of_all(struct catalog_txn *txn, struct bytes remote)
{
    struct table_key key = size_key(remote);

    return number_get(txn, TABLE_META, table_key_view(&key));
}

/* The id of the oldest promotion with a receipt, borrowed from *key. Empty: there is none. */
static struct bytes first_through(struct catalog_txn *txn, struct bytes remote,
                                  struct table_key *key)
{
    struct table_key prefix = key_of_names(remote, BYTES_NONE); /* Ends in the NUL. */

    if (!table_first_key(table_cursor_under(txn, TABLE_RECEIPTS_THROUGH, table_key_view(&prefix)),
                         key)) {
        return BYTES_LITERAL("");
    }
    return bytes_slice(table_key_view(key), prefix.size, key->size);
}

bool receipt_is_too_old(struct catalog_txn *txn, struct bytes remote, struct bytes id)
{
    struct table_key key;

    return size_of_all(txn, remote) + RECEIPT_SIZE_MAX + IMAGES_SIZE > RECEIPTS_QUOTA &&
           bytes_compare(id, first_through(txn, remote, &key)) < 0;
}

/* Add a receipt to those of its remote, or remove it. */
static void count(struct catalog_txn *txn, struct bytes remote, struct bytes id, uint64_t size,
                  bool is_kept)
{
    struct table_key key = key_of_names(remote, id), sum = size_key(remote);
    uint64_t all = size_of_all(txn, remote);

    if (is_kept) {
        table_put(txn, TABLE_RECEIPTS_THROUGH, table_key_view(&key), BYTES_NONE);
    } else {
        (void)!table_delete(txn, TABLE_RECEIPTS_THROUGH, table_key_view(&key));
    }
    number_put(txn, TABLE_META, table_key_view(&sum), is_kept ? all + size : all - size);
}

/* Remove the oldest one. Returns the approximate number of removed records; 0: there is none. */
static size_t drop_first(struct catalog_txn *txn, struct bytes remote)
{
    struct table_key key;
    struct bytes id = first_through(txn, remote, &key), images;
    struct receipt receipt;
    struct buffer copy;
    size_t n;

    if (id.size == 0) {
        return 0;
    }
    CHECK(record_read(txn, id, &receipt, &images) == OK);
    buffer_init(&copy, IMAGES_SIZE);
    buffer_append(&copy, images);
    CHECK(buffer_status(&copy) == OK);
    count(txn, remote, id, receipt.envelope.size + images.size, false);
    CHECK(name_images(txn, buffer_view(&copy), id, false));
    CHECK(table_delete(txn, TABLE_RECEIPTS, id) == OK);
    n = 1 + copy.size / 32;
    buffer_release(&copy);
    return n;
}

bool receipts_forget(struct catalog_txn *txn, struct bytes remote, size_t max)
{
    struct table_key sum = size_key(remote);

    for (size_t n = 0; n < max;) {
        size_t dropped = drop_first(txn, remote);

        if (dropped == 0) {
            (void)!table_delete(txn, TABLE_META, table_key_view(&sum));
            return true;
        }
        n += dropped;
    }
    return false;
}

/* --- apply ------------------------------------------------------------------------------------ */

/* An id must fit at the end of a key. */
static bool id_is_valid(struct bytes id)
{
    for (size_t i = 0; i < id.size; i++) {
        if (id.data[i] <= ' ' || id.data[i] > '~') {
            return false;
        }
    }
    return id.size > 0;
}

void apply_mirror_receipt(const struct command_context *context, struct unpacker *body,
                          struct outcome *outcome)
{
    struct receipt receipt, old;
    struct remote_record remote;
    struct bytes images;

    unpack_array_of(body, 4);
    receipt.id = unpack_string(body, RECEIPT_ID_MAX);
    receipt.remote = unpack_string(body, REMOTE_NAME_MAX);
    receipt.envelope = unpack_string(body, RECEIPT_SIZE_MAX);
    images = unpack_raw(body);
    if (!body_check(body, outcome) ||
        !remote_find(context->txn, receipt.remote, &remote, outcome)) {
        return;
    }
    if (!id_is_valid(receipt.id)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "invalid promotion id");
        return;
    }
    if (catalog_receipt(context->txn, receipt.id, &old) == OK ||
        receipt_is_too_old(context->txn, receipt.remote, receipt.id)) {
        return;
    }
    if (!name_images(context->txn, images, receipt.id, true)) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "the images must be a list of at most %u digests", RECEIPT_DIGESTS_MAX);
        return;
    }
    store(context, &receipt, images);
    count(context->txn, receipt.remote, receipt.id, receipt.envelope.size + images.size, true);
    while (size_of_all(context->txn, receipt.remote) > RECEIPTS_QUOTA) {
        (void)drop_first(context->txn, receipt.remote);
    }
}

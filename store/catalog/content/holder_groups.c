/* Blobs of the same slot (store/catalog/placement.h) with the
 * same holders form a group. In addition to the record of each blob, two derived tables answer
 * "which blobs does node N lack" and "how much is on too few nodes" without a walk over all blobs,
 * and do not change with the members: TABLE_HOLDER_SETS counts each group, TABLE_BLOBS_BY_HOLDERS
 * lists its blobs (group, digest; no value). At rest there is one group for each slot in use, so at
 * most PLACEMENT_SLOTS, however many blobs there are. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"

constexpr unsigned TRAIT_COPIES = 0x0f;
constexpr unsigned TRAIT_STORE = 0x30;
constexpr int TRAIT_STORE_SHIFT = 4;
constexpr unsigned TRAIT_HAS_OBJECT = 0x40;
constexpr unsigned TRAIT_REPLACEABLE = 0x80;
constexpr unsigned TRAIT_UNFILED = 0x100;

unsigned blob_traits(const struct blob_record *blob)
{
    return blob->copies | (unsigned)blob->store << TRAIT_STORE_SHIFT |
           (blob->has_object ? TRAIT_HAS_OBJECT : 0) |
           (blob->is_replaceable ? TRAIT_REPLACEABLE : 0) | (blob->is_unfiled ? TRAIT_UNFILED : 0);
}

void blob_traits_read(unsigned traits, struct blob_record *out)
{
    out->copies = traits & TRAIT_COPIES;
    out->store = (enum content_store)((traits & TRAIT_STORE) >> TRAIT_STORE_SHIFT);
    out->has_object = (traits & TRAIT_HAS_OBJECT) != 0;
    out->is_replaceable = (traits & TRAIT_REPLACEABLE) != 0;
    out->is_unfiled = (traits & TRAIT_UNFILED) != 0;
}

bool blob_needs_no_holder(const struct blob_record *blob)
{
    return blob->has_object || blob->is_unfiled;
}

bool blob_is_cold(const struct blob_record *blob)
{
    return blob->has_object && blob->store == STORE_BUCKET;
}

bool holder_group_is_cold(const struct holder_group *group)
{
    return group->has_object && group->store == STORE_BUCKET;
}

/* A group's key: slot in two bytes, traits and number of holders in one each, each holder in eight,
 * big-endian. */
constexpr unsigned OBJECT_IS_LOST = 0x80; /* Two flags in the number of holders. */
constexpr unsigned IS_UNFILED = 0x40;
constexpr unsigned GROUP_HEAD = 4;
constexpr unsigned GROUP_KEY_MAX = GROUP_HEAD + HOLDERS_MAX * 8;

struct group_key {
    uint8_t data[GROUP_KEY_MAX];
    size_t size;
};

static void group_key_of(const struct blob_record *blob, struct group_key *out)
{
    unsigned slot = blob_is_cold(blob) ? 0 : blob->slot;
    bool is_object_lost = blob->object != 0 && !blob->has_object;

    out->data[0] = (uint8_t)(slot >> 8);
    out->data[1] = (uint8_t)slot;
    out->data[2] = (uint8_t)blob_traits(blob);
    out->data[3] = (uint8_t)(blob->n_holders | (is_object_lost ? OBJECT_IS_LOST : 0) |
                             (blob->is_unfiled ? IS_UNFILED : 0));
    out->size = GROUP_HEAD;
    for (size_t i = 0; i < blob->n_holders; i++) {
        for (size_t k = 0; k < 8; k++) {
            out->data[out->size++] = (uint8_t)(blob->holders[i] >> (56 - 8 * k));
        }
    }
}

static void group_unpack(struct bytes key, struct bytes value, struct holder_group *out)
{
    size_t n_holders = key.size < GROUP_HEAD ? 0 : key.data[3] & ~(OBJECT_IS_LOST | IS_UNFILED);
    struct blob_record traits;
    struct unpacker in;

    if (n_holders > HOLDERS_MAX || key.size != GROUP_HEAD + 8 * n_holders) {
        fail_stop("the metadata database is damaged: cannot decode a group of holders");
    }
    out->key = key;
    out->slot = (unsigned)key.data[0] << 8 | key.data[1];
    blob_traits_read(key.data[2], &traits);
    out->copies = traits.copies;
    out->is_replaceable = traits.is_replaceable;
    out->store = traits.store;
    out->has_object = traits.has_object;
    out->is_object_lost = (key.data[3] & OBJECT_IS_LOST) != 0;
    out->is_unfiled = (key.data[3] & IS_UNFILED) != 0;
    out->n_holders = n_holders;
    for (size_t i = 0; i < out->n_holders; i++) {
        out->holders[i] = key_number(key, GROUP_HEAD + 8 * i);
    }
    unpack_start(&in, value);
    unpack_array_of(&in, 2);
    out->blobs = unpack_uint(&in);
    out->bytes = unpack_uint(&in);
    record_check(&in, TABLE_HOLDER_SETS);
}

bool holder_group_next(struct table_cursor *cursor, struct holder_group *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    group_unpack(cursor->key, cursor->value, out);
    return true;
}

/* Add (change 1) or remove (-1) one blob of this size. */
static void group_change(struct catalog_txn *txn, struct bytes key, uint64_t size, int change)
{
    struct holder_group group = {.blobs = 0};
    struct buffer packed;
    struct bytes value;

    if (table_get(txn, TABLE_HOLDER_SETS, key, &value) == OK) {
        group_unpack(key, value, &group);
    }
    CHECK(change > 0 || (group.blobs > 0 && group.bytes >= size));
    group.blobs = change > 0 ? group.blobs + 1 : group.blobs - 1;
    group.bytes = change > 0 ? group.bytes + size : group.bytes - size;
    if (group.blobs == 0) {
        enum error error = table_delete(txn, TABLE_HOLDER_SETS, key);

        CHECK(error == OK);
        return;
    }
    buffer_init(&packed, 32);
    pack_array(&packed, 2);
    pack_uint(&packed, group.blobs);
    pack_uint(&packed, group.bytes);
    table_put(txn, TABLE_HOLDER_SETS, key, buffer_view(&packed));
    buffer_release(&packed);
}

void holder_group_change(struct catalog_txn *txn, const struct digest *digest,
                         const struct blob_record *blob, int change)
{
    struct group_key group;
    struct table_key key;
    struct bytes view;

    group_key_of(blob, &group);
    view = bytes_of(group.data, group.size);
    key = key_of_name_digest(view, digest);
    group_change(txn, view, blob->size, change);
    if (change > 0) {
        table_put(txn, TABLE_BLOBS_BY_HOLDERS, table_key_view(&key), BYTES_NONE);
    } else {
        enum error error = table_delete(txn, TABLE_BLOBS_BY_HOLDERS, table_key_view(&key));

        CHECK(error == OK);
    }
}

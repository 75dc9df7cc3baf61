#include "store/catalog/members.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/command.h"
#include "store/catalog/member_labels.h"
#include "store/catalog/table.h"

#include <stdlib.h>

constexpr unsigned PEM_MAX = 16 * 1024;
constexpr int MEMBER_NAME_MAX = 63;
constexpr int ADDRESS_MAX = 79;

/* --- records --------------------------------------------------------------------------------- */

static struct table_key member_key(uint64_t id)
{
    struct table_key key;

    table_key_init(&key);
    table_key_add_uint(&key, id);
    return key;
}

void member_pack(struct buffer *out, const struct member_record *member)
{
    pack_array(out, 5);
    pack_uint(out, member->id);
    pack_string(out, member->name);
    pack_string(out, member->raft_address);
    pack_string(out, member->data_address);
    pack_string(out, member->client_address);
}

void member_unpack(struct unpacker *in, struct member_record *out)
{
    *out = (struct member_record){};
    unpack_array_of(in, 5);
    out->id = unpack_uint(in);
    out->name = unpack_string(in, MEMBER_NAME_MAX);
    out->raft_address = unpack_string(in, ADDRESS_MAX);
    out->data_address = unpack_string(in, ADDRESS_MAX);
    out->client_address = unpack_string(in, ADDRESS_MAX);
}

/* TABLE_MEMBERS: id -> [joined_index, [id, name, raft, data, client]], and then true for a
 * witness. A member with labels has both further fields: [..., is_witness, labels]. */
void member_record_unpack(struct bytes value, struct member_record *out)
{
    struct unpacker in;
    uint64_t joined_index;
    size_t n_fields;

    unpack_start(&in, value);
    n_fields = unpack_array(&in);
    joined_index = unpack_uint(&in);
    member_unpack(&in, out);
    out->is_witness = n_fields > 2 && unpack_bool(&in);
    if (n_fields > 3) {
        member_labels_unpack(&in, &out->labels);
    }
    record_check(&in, TABLE_MEMBERS);
    out->joined_index = joined_index;
}

void member_store(struct catalog_txn *txn, const struct member_record *member)
{
    struct table_key key = member_key(member->id);
    bool has_labels = !member_labels_are_default(&member->labels);
    struct buffer value;

    buffer_init(&value, 1024);
    pack_array(&value, has_labels ? 4 : member->is_witness ? 3 : 2);
    pack_uint(&value, member->joined_index);
    member_pack(&value, member);
    if (member->is_witness || has_labels) {
        pack_bool(&value, member->is_witness);
    }
    if (has_labels) {
        member_labels_pack(&value, &member->labels);
    }
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_MEMBERS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

enum error catalog_member(struct catalog_txn *txn, uint64_t id, struct member_record *out)
{
    struct table_key key = member_key(id);
    struct bytes value;

    if (table_get(txn, TABLE_MEMBERS, table_key_view(&key), &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    member_record_unpack(value, out);
    return OK;
}

static int order_of_joining(const void *a, const void *b)
{
    const struct member_record *left = a, *right = b;

    if (left->joined_index != right->joined_index) {
        return left->joined_index < right->joined_index ? -1 : 1;
    }
    return left->id < right->id ? -1 : 1;
}

struct member_walk member_walk(struct catalog_txn *txn)
{
    struct member_walk walk = {.n = 0};

    TABLE_FOR_EACH (row, txn, TABLE_MEMBERS) {
        CHECK(walk.n < MEMBERS_MAX);
        member_record_unpack(row.value, &walk.members[walk.n++]);
    }
    qsort(walk.members, walk.n, sizeof walk.members[0], order_of_joining);
    return walk;
}

bool member_walk_next(struct member_walk *walk, struct member_record *out)
{
    if (walk->next == walk->n) {
        return false;
    }
    *out = walk->members[walk->next++];
    return true;
}

void cluster_pack(struct buffer *out, const struct cluster_record *cluster)
{
    pack_array(out, 3);
    pack_string(out, cluster->id);
    pack_string(out, cluster->ca_certificate);
    pack_string(out, cluster->ca_key);
}

void cluster_unpack(struct unpacker *in, struct cluster_record *out)
{
    unpack_array_of(in, 3);
    out->id = unpack_string(in, CLUSTER_ID_DIGITS);
    out->ca_certificate = unpack_string(in, PEM_MAX);
    out->ca_key = unpack_string(in, PEM_MAX);
}

enum error catalog_cluster(struct catalog_txn *txn, struct cluster_record *out)
{
    struct unpacker in;
    struct bytes value;

    if (table_get(txn, TABLE_META, CLUSTER_RECORD_KEY, &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    unpack_start(&in, value);
    cluster_unpack(&in, out);
    record_check(&in, TABLE_META);
    return OK;
}

void cluster_store(struct catalog_txn *txn, const struct cluster_record *cluster)
{
    struct buffer value;

    buffer_init(&value, 256 + 2 * PEM_MAX);
    cluster_pack(&value, cluster);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_META, CLUSTER_RECORD_KEY, buffer_view(&value));
    buffer_release(&value);
}

/* --- members that left ----------------------------------------------------------------------- */

/* TABLE_RETIRED_MEMBERS: id -> [name, left_ms]. Ids are never reused: a former one may still be in
 * the records of blobs that a new member does not have. */
void member_leave(const struct command_context *context, uint64_t id)
{
    struct table_key key = member_key(id);
    struct member_record member;
    struct buffer value;
    enum error error = catalog_member(context->txn, id, &member);

    CHECK(error == OK);
    buffer_init(&value, 256);
    pack_array(&value, 2);
    pack_string(&value, member.name);
    pack_uint(&value, context->stamp_ms);
    CHECK(buffer_status(&value) == OK);
    table_put(context->txn, TABLE_RETIRED_MEMBERS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
    error = table_delete(context->txn, TABLE_MEMBERS, table_key_view(&key));
    CHECK(error == OK);
}

bool catalog_member_is_retired(struct catalog_txn *txn, uint64_t id)
{
    struct table_key key = member_key(id);
    struct bytes value;

    return table_get(txn, TABLE_RETIRED_MEMBERS, table_key_view(&key), &value) == OK;
}

uint64_t catalog_members_left(struct catalog_txn *txn)
{
    return table_count(txn, TABLE_RETIRED_MEMBERS);
}

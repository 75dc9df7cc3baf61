/* TABLE_BUCKET: BUCKET_KEY -> [settings, owner, has adopted]. */

#include "store/catalog/content/bucket_record.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/members.h"
#include "store/catalog/table.h"

#define BUCKET_KEY BYTES_LITERAL("bucket")
constexpr unsigned RECORD_MAX = 8192;
/* Settings without encryption keep the form that members below LEVEL_8 read. */
constexpr unsigned FIELDS = 12;
constexpr unsigned FIELDS_ENCRYPTED = 14;

void bucket_settings_pack(struct buffer *out, const struct bucket_record *bucket)
{
    bool encrypts = bucket->encryption.size > 0;

    pack_array(out, encrypts ? FIELDS_ENCRYPTED : FIELDS);
    pack_string(out, bucket->name);
    pack_string(out, bucket->prefix);
    pack_string(out, bucket->endpoint);
    pack_string(out, bucket->region);
    pack_bool(out, bucket->is_path_style);
    pack_string(out, bucket->storage_class);
    pack_uint(out, bucket->keep_deleted_ms);
    pack_bool(out, bucket->is_read_only);
    pack_string(out, bucket->redirect_networks);
    pack_string(out, bucket->public_endpoint);
    pack_string(out, bucket->adopt_prefix);
    pack_bool(out, bucket->deletes_adopted);
    if (encrypts) {
        pack_string(out, bucket->encryption);
        pack_string(out, bucket->kms_key);
    }
}

void bucket_settings_unpack(struct unpacker *in, struct bucket_record *out)
{
    struct unpacker ahead = *in;
    bool encrypts = unpack_array(&ahead) == FIELDS_ENCRYPTED;

    *out = (struct bucket_record){.encryption = BYTES_LITERAL(""), .kms_key = BYTES_LITERAL("")};
    unpack_array_of(in, encrypts ? FIELDS_ENCRYPTED : FIELDS);
    out->name = unpack_string(in, BUCKET_NAME_MAX);
    out->prefix = unpack_string(in, BUCKET_PREFIX_MAX);
    out->endpoint = unpack_string(in, BUCKET_ENDPOINT_MAX);
    out->region = unpack_string(in, BUCKET_WORD_MAX);
    out->is_path_style = unpack_bool(in);
    out->storage_class = unpack_string(in, BUCKET_WORD_MAX);
    out->keep_deleted_ms = unpack_uint(in);
    out->is_read_only = unpack_bool(in);
    out->redirect_networks = unpack_string(in, BUCKET_NETWORKS_MAX);
    out->public_endpoint = unpack_string(in, BUCKET_ENDPOINT_MAX);
    out->adopt_prefix = unpack_string(in, BUCKET_PREFIX_MAX);
    out->deletes_adopted = unpack_bool(in);
    if (encrypts) {
        out->encryption = unpack_string(in, BUCKET_WORD_MAX);
        out->kms_key = unpack_string(in, BUCKET_KMS_KEY_MAX);
    }
}

void bucket_record_unpack(struct bytes value, struct bucket_record *out)
{
    struct unpacker in;

    unpack_start(&in, value);
    unpack_array_of(&in, 3);
    bucket_settings_unpack(&in, out);
    out->owner = unpack_string(&in, RECORD_MAX);
    out->has_adopted = unpack_bool(&in);
    record_check(&in, TABLE_BUCKET);
}

static struct bytes cluster_id(struct catalog_txn *txn)
{
    struct cluster_record cluster;

    return catalog_cluster(txn, &cluster) == OK ? cluster.id : BYTES_NONE;
}

void bucket_record_put(struct catalog_txn *txn, const struct bucket_record *bucket, bool is_taken)
{
    struct buffer value;

    buffer_init(&value, RECORD_MAX);
    pack_array(&value, 3);
    bucket_settings_pack(&value, bucket);
    pack_string(&value, is_taken ? cluster_id(txn) : bucket->owner);
    pack_bool(&value, bucket->has_adopted);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_BUCKET, BUCKET_KEY, buffer_view(&value));
    buffer_release(&value);
}

bool catalog_bucket(struct catalog_txn *txn, struct bucket_record *out)
{
    struct bytes value;

    if (table_get(txn, TABLE_BUCKET, BUCKET_KEY, &value) != OK) {
        return false;
    }
    bucket_record_unpack(value, out);
    return true;
}

bool catalog_has_bucket(struct catalog_txn *txn)
{
    return table_count(txn, TABLE_BUCKET) > 0;
}

bool catalog_owns_bucket(struct catalog_txn *txn)
{
    struct bucket_record bucket;

    return catalog_bucket(txn, &bucket) && bytes_equal(bucket.owner, cluster_id(txn));
}

bool catalog_writes_bucket(struct catalog_txn *txn)
{
    struct bucket_record bucket;

    return catalog_bucket(txn, &bucket) && !bucket.is_read_only &&
           bytes_equal(bucket.owner, cluster_id(txn));
}

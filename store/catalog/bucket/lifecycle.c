/* In TABLE_META, and as the body of bucket.lifecycle: [endpoint, name, prefix, finding]. */

#include "store/catalog/bucket/lifecycle.h"

#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/command.h"
#include "store/catalog/content/bucket_record.h"
#include "store/catalog/table.h"

#define LIFECYCLE_KEY BYTES_LITERAL("bucket-lifecycle")
constexpr unsigned RECORD_MAX = 1024;

const char *lifecycle_finding_name(enum lifecycle_finding finding)
{
    static const char *const names[] = {[LIFECYCLE_UNCHECKED] = "unchecked",
                                        [LIFECYCLE_NONE] = "none",
                                        [LIFECYCLE_RULE_FOUND] = "rule_found"};

    return names[finding];
}

static void finding_pack(struct buffer *out, const struct bucket_record *place,
                         enum lifecycle_finding finding)
{
    pack_array(out, 4);
    pack_string(out, place->endpoint);
    pack_string(out, place->name);
    pack_string(out, place->prefix);
    pack_uint(out, finding);
}

/* LIFECYCLE_NOT_ASKED: it is no finding about the cluster's bucket, whose record goes to bucket. */
static enum lifecycle_finding finding_unpack(struct catalog_txn *txn, struct unpacker *in,
                                             struct bucket_record *bucket)
{
    struct bytes endpoint, name, prefix;
    uint64_t finding;

    unpack_array_of(in, 4);
    endpoint = unpack_string(in, BUCKET_ENDPOINT_MAX);
    name = unpack_string(in, BUCKET_NAME_MAX);
    prefix = unpack_string(in, BUCKET_PREFIX_MAX);
    finding = unpack_uint(in);
    return finding <= LIFECYCLE_RULE_FOUND && catalog_bucket(txn, bucket) &&
                   bytes_equal(endpoint, bucket->endpoint) && bytes_equal(name, bucket->name) &&
                   bytes_equal(prefix, bucket->prefix)
               ? (enum lifecycle_finding)finding
               : LIFECYCLE_NOT_ASKED;
}

enum lifecycle_finding catalog_lifecycle_finding(struct catalog_txn *txn)
{
    enum lifecycle_finding finding;
    struct bucket_record bucket;
    struct unpacker in;
    struct bytes value;

    if (table_get(txn, TABLE_META, LIFECYCLE_KEY, &value) != OK) {
        return LIFECYCLE_NOT_ASKED;
    }
    unpack_start(&in, value);
    finding = finding_unpack(txn, &in, &bucket);
    record_check(&in, TABLE_META);
    return finding;
}

void command_bucket_lifecycle(struct buffer *out, const struct command_id *id, uint64_t member,
                              const struct bucket_record *place, enum lifecycle_finding finding)
{
    bucket_command_begin(out, COMMAND_BUCKET_LIFECYCLE, id, member);
    finding_pack(out, place, finding);
}

void apply_bucket_lifecycle(const struct command_context *context, struct unpacker *body,
                            struct outcome *outcome)
{
    struct bucket_record bucket;
    enum lifecycle_finding finding = finding_unpack(context->txn, body, &bucket);
    struct buffer value;

    if (!body_check(body, outcome) || finding == LIFECYCLE_NOT_ASKED) {
        return;
    }
    buffer_init(&value, RECORD_MAX);
    finding_pack(&value, &bucket, finding);
    table_put(context->txn, TABLE_META, LIFECYCLE_KEY, buffer_view(&value));
    buffer_release(&value);
}

#include "store/catalog/bucket/bucket.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/backup/backups.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/command.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#include <string.h>

/* --- checking settings ------------------------------------------------------------------------ */

/* Has it at most max letters, digits and signs? */
static bool is_made_of(struct bytes text, size_t max, const char *signs)
{
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];

        if (!(c >= 'a' && c <= 'z') && !(c >= 'A' && c <= 'Z') && !(c >= '0' && c <= '9') &&
            (c == '\0' || strchr(signs, c) == NULL)) {
            return false;
        }
    }
    return text.size <= max;
}

/* Servers and proxies disagree about empty parts of a path, and about "." and "..". */
static bool is_prefix(struct bytes text)
{
    for (size_t i = 0; i < text.size; i++) {
        bool begins_part = i == 0 || text.data[i - 1] == '/';

        if (begins_part && (text.data[i] == '/' || text.data[i] == '.')) {
            return false;
        }
    }
    return is_made_of(text, BUCKET_PREFIX_MAX, "-_./") &&
           !bytes_ends_with(text, BYTES_LITERAL("/"));
}

static enum error encryption_check(const struct bucket_record *bucket, struct reason *why)
{
    bool uses_kms = bytes_equal_string(bucket->encryption, "aws:kms") ||
                    bytes_equal_string(bucket->encryption, "aws:kms:dsse");

    if (!uses_kms && bucket->encryption.size > 0 &&
        !bytes_equal_string(bucket->encryption, "AES256")) {
        return fail(why, ERROR_INVALID, "encryption must be AES256, aws:kms or aws:kms:dsse");
    }
    if (!uses_kms && bucket->kms_key.size > 0) {
        return fail(why, ERROR_INVALID, "kms_key requires the encryption aws:kms or aws:kms:dsse");
    }
    if (!is_made_of(bucket->kms_key, BUCKET_KMS_KEY_MAX, "-_.:/")) {
        return fail(why, ERROR_INVALID,
                    "kms_key must be the id, alias or ARN of a key, with at most %u characters",
                    BUCKET_KMS_KEY_MAX);
    }
    return OK;
}

enum error bucket_record_check(const struct bucket_record *bucket, struct reason *why)
{
    static const char url_signs[] = "-_.:/[]";

    if (bucket->name.size == 0 || bucket->name.data[0] == '.' ||
        !is_made_of(bucket->name, BUCKET_NAME_MAX, "-_.")) {
        return fail(why, ERROR_INVALID,
                    "the bucket name must have 1 to %u letters, digits, '-', '_' and '.'",
                    BUCKET_NAME_MAX);
    }
    if (!is_prefix(bucket->prefix) || !is_prefix(bucket->adopt_prefix)) {
        return fail(why, ERROR_INVALID,
                    "%s can have at most %u letters, digits, '-', '_' and '.'; separate its parts "
                    "with a single '/', and do not start a part with '.'",
                    is_prefix(bucket->prefix) ? "adopt_prefix" : "the prefix", BUCKET_PREFIX_MAX);
    }
    if (bucket->endpoint.size == 0 ||
        !is_made_of(bucket->endpoint, BUCKET_ENDPOINT_MAX, url_signs) ||
        !is_made_of(bucket->public_endpoint, BUCKET_ENDPOINT_MAX, url_signs)) {
        return fail(
            why, ERROR_INVALID,
            "the endpoint must be a URL of at most %u characters, without credentials or a query",
            BUCKET_ENDPOINT_MAX);
    }
    if (bucket->region.size == 0 || !is_made_of(bucket->region, BUCKET_WORD_MAX, "-_.") ||
        !is_made_of(bucket->storage_class, BUCKET_WORD_MAX, "-_.")) {
        return fail(
            why, ERROR_INVALID,
            "region and storage_class must each have 1 to %u letters, digits, '-', '_' and '.'",
            BUCKET_WORD_MAX);
    }
    if (!is_made_of(bucket->redirect_networks, BUCKET_NETWORKS_MAX, ".:/, ")) {
        return fail(why, ERROR_INVALID,
                    "redirect_networks must be a list of networks, with at most %u characters",
                    BUCKET_NETWORKS_MAX);
    }
    if (bucket->keep_deleted_ms > KEEP_DELETED_MAX_MS) {
        return fail(why, ERROR_INVALID, "keep_deleted can be at most ten years");
    }
    return encryption_check(bucket, why);
}

/* The error is the one with which older members refuse the longer form of the command. */
static enum error bucket_level_check(struct catalog_txn *txn, const struct bucket_record *bucket,
                                     struct reason *why)
{
    return bucket->encryption.size == 0 || !replays_below(txn, LEVEL_8)
               ? OK
               : fail(why, ERROR_INVALID,
                      "encryption requires feature level %u: upgrade all nodes first", LEVEL_8);
}

/* --- bucket.put: [settings, takes over], or nil to disown ------------------------------------- */

void command_bucket_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                        const struct bucket_record *bucket, bool takes_over)
{
    command_begin(out, COMMAND_BUCKET_PUT, id, actor);
    pack_array(out, 2);
    bucket_settings_pack(out, bucket);
    pack_bool(out, takes_over);
}

void command_bucket_disown(struct buffer *out, const struct command_id *id, struct bytes actor)
{
    command_begin(out, COMMAND_BUCKET_PUT, id, actor);
    pack_nil(out);
}

static void disown(struct catalog_txn *txn, struct outcome *outcome)
{
    struct bucket_record bucket;

    if (!catalog_bucket(txn, &bucket)) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "the cluster has no bucket");
        return;
    }
    bucket.owner = BYTES_LITERAL(BUCKET_NO_OWNER);
    bucket_record_put(txn, &bucket, false);
}

static bool is_elsewhere(const struct bucket_record *a, const struct bucket_record *b)
{
    return !bytes_equal(a->name, b->name) || !bytes_equal(a->prefix, b->prefix) ||
           !bytes_equal(a->endpoint, b->endpoint);
}

static bool first_begun(struct catalog_txn *txn, struct object_record *out)
{
    struct object_record object;

    OBJECT_BEGUN_FOR_EACH(object, txn)
    {
        *out = object;
        return true;
    }
    return false;
}

/* A writer that was cut off from the log may have finished at the old place, after that was copied.
 */
static void abandon_all(struct catalog_txn *txn, uint64_t time_ms)
{
    struct object_record first, begun;

    while (first_begun(txn, &first) && object_unbegin(txn, &first.name, &begun)) {
        object_bury(txn, &(struct object_record){begun.name, begun.size, time_ms});
    }
}

static bool has_objects(struct catalog_txn *txn)
{
    struct objects_count count;

    catalog_count_objects(txn, &count);
    return count.stored.blobs > 0 || table_count(txn, TABLE_OBJECTS) > 0;
}

static enum error change_check(struct catalog_txn *txn, const struct bucket_record *old,
                               const struct bucket_record *new, struct reason *why)
{
    if (old->deletes_adopted && !new->deletes_adopted) {
        return fail(why, ERROR_DENIED,
                    "delete_adopted cannot be turned off once it is set, because a delayed "
                    "deletion could remove objects that are adopted later");
    }
    if (old->has_adopted && !bytes_equal(old->adopt_prefix, new->adopt_prefix)) {
        return fail(why, ERROR_DENIED,
                    "adopt_prefix cannot be changed, because layers were adopted from it");
    }
    if (is_elsewhere(old, new) && !old->is_read_only && has_objects(txn)) {
        return fail(why, ERROR_DENIED,
                    "the bucket contains objects: before you change its location, run `caisson "
                    "bucket update --read-only yes` and copy the objects");
    }
    return OK;
}

void apply_bucket_put(const struct command_context *context, struct unpacker *body,
                      struct outcome *outcome)
{
    struct catalog_txn *txn = context->txn;
    struct bucket_record old, new;
    bool takes_over, moves = false;

    if (unpack_nil(body)) {
        if (body_check(body, outcome)) {
            disown(txn, outcome);
        }
        return;
    }
    unpack_array_of(body, 2);
    bucket_settings_unpack(body, &new);
    takes_over = unpack_bool(body);
    if (!body_check(body, outcome)) {
        return;
    }
    outcome->error = bucket_record_check(&new, &outcome->why);
    if (outcome->error == OK) {
        outcome->error = bucket_level_check(txn, &new, &outcome->why);
    }
    if (outcome->error != OK) {
        return;
    }
    if (catalog_bucket(txn, &old)) {
        outcome->error = change_check(txn, &old, &new, &outcome->why);
        moves = is_elsewhere(&old, &new);
        new.owner = old.owner;
        new.has_adopted = old.has_adopted;
    } else if (has_objects(txn)) {
        (void)outcome_fail(outcome, ERROR_UNAVAILABLE,
                           "the cluster is still removing its records of the deleted bucket: try "
                           "again in a moment");
    }
    if (outcome->error == OK) {
        bucket_record_put(txn, &new, takes_over || !catalog_has_bucket(txn));
        partial_backup_shorten(txn, new.keep_deleted_ms);
    }
    if (outcome->error == OK && moves) {
        abandon_all(txn, context->stamp_ms);
    }
}

/* --- bucket.delete: is forced ----------------------------------------------------------------- */

void command_bucket_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                           bool is_forced)
{
    command_begin(out, COMMAND_BUCKET_DELETE, id, actor);
    pack_bool(out, is_forced);
}

static enum error unneeded_check(struct catalog_txn *txn, struct reason *why)
{
    struct objects_count count;

    if (catalog_settings_name_bucket(txn)) {
        return fail(why, ERROR_DENIED,
                    "replication settings still store content in the bucket: change them with "
                    "`caisson replication update --store disk`");
    }
    catalog_count_objects(txn, &count);
    if (count.needed.blobs > 0) {
        return fail(
            why, ERROR_DENIED,
            "%llu blobs have not been copied back to the disks yet: see `caisson cluster status`",
            (unsigned long long)count.needed.blobs);
    }
    return OK;
}

void apply_bucket_delete(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    bool is_forced = unpack_bool(body);

    if (!body_check(body, outcome)) {
        return;
    }
    if (!catalog_has_bucket(context->txn)) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "the cluster has no bucket");
        return;
    }
    table_delete_under(context->txn, TABLE_BUCKET, BYTES_NONE);
    outcome->error = is_forced ? OK : unneeded_check(context->txn, &outcome->why);
    partial_backup_shorten(context->txn, 0);
    copies_recount(context->txn);
}

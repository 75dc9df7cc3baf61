#include "store/catalog/bucket/objects.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/bucket/bucket.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/name.h"
#include "store/catalog/placement.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#include <stdio.h>

/* More than S3 allows: sums of sizes must not wrap. */
constexpr uint64_t ADOPTED_SIZE_MAX = UINT64_C(1) << 46;

/* --- counting --------------------------------------------------------------------------------- */

static void count_add(struct blobs_count *count, const struct holder_group *group, bool counts)
{
    count->blobs += counts ? group->blobs : 0;
    count->bytes += counts ? group->bytes : 0;
}

struct blobs_count catalog_count_cache(struct catalog_txn *txn, uint64_t member)
{
    struct blobs_count count = {};
    struct holder_group group;

    HOLDER_GROUP_FOR_EACH (group, txn) {
        if (group.slot > 0) {
            break;
        }
        count_add(&count, &group,
                  holder_group_is_cold(&group) &&
                      members_contain(group.holders, group.n_holders, member));
    }
    return count;
}

void catalog_count_objects(struct catalog_txn *txn, struct objects_count *out)
{
    struct replication_setting setting;
    struct placement placement;
    struct holder_group group;

    *out = (struct objects_count){.dead = catalog_count_dead(txn)};
    catalog_placement(txn, &placement);
    catalog_setting(txn, BYTES_NONE, &setting);
    HOLDER_GROUP_FOR_EACH (group, txn) {
        unsigned copies = group.copies > 0 ? group.copies : setting.copies;
        bool is_wanted = group.store != STORE_DISK;
        struct placement_state state;

        /* Two disks are what a push promises. */
        placement_evaluate(&placement, group.slot, copies < 2 ? copies : 2, group.holders,
                           group.n_holders, &state);
        count_add(&out->stored, &group, group.has_object);
        count_add(&out->cold, &group, holder_group_is_cold(&group));
        count_add(&out->needed, &group, group.has_object && state.live < state.wanted);
        count_add(&out->waiting, &group, is_wanted && !group.has_object && state.live > 0);
        count_add(&out->missing, &group, group.is_object_lost && (is_wanted || state.live == 0));
    }
    /* An unreadable object of content that went back to the disks matters to nobody. */
    out->unreadable = catalog_count_unreadable(txn);
    if (out->unreadable.blobs > out->missing.blobs) {
        out->unreadable = out->missing;
    }
}

bool object_write_is_due(struct catalog_txn *txn, const struct digest *digest)
{
    struct blob_record blob;

    return catalog_blob(txn, digest, &blob) == OK &&
           catalog_rewrite_due_ms(txn, digest, &blob) <= catalog_last_stamp(txn);
}

/* --- commands on names: [member, [digest, number, ...]] --------------------------------------- */

void bucket_command_begin(struct buffer *out, unsigned kind, const struct command_id *id,
                          uint64_t member)
{
    char actor[32];

    snprintf(actor, sizeof actor, "node/%llu", (unsigned long long)member);
    command_begin(out, (enum command_kind)kind, id, bytes_of_string(actor));
}

static void names_command(struct buffer *out, enum command_kind kind, const struct command_id *id,
                          uint64_t member, const struct object_name *names, size_t n)
{
    PRE(n <= OBJECTS_BATCH_MAX);
    bucket_command_begin(out, kind, id, member);
    pack_array(out, 2);
    pack_uint(out, member);
    pack_array(out, 2 * n);
    for (size_t i = 0; i < n; i++) {
        pack_digest(out, &names[i].digest);
        pack_uint(out, names[i].number);
    }
}

/* One name of such a command, and what the catalog has about it. */
struct step {
    struct catalog_txn *txn;
    uint64_t time_ms, member;
    struct object_name name;
    enum object_state state;
    struct blob_record blob; /* All zero if the content has no record. */
};

static void names_apply(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome, void (*take)(const struct step *step))
{
    struct step step = {context->txn, context->stamp_ms};
    size_t n;

    unpack_array_of(body, 2);
    step.member = unpack_uint(body);
    n = unpack_array(body) / 2;
    for (size_t i = 0; i < n && i < OBJECTS_BATCH_MAX; i++) {
        unpack_digest(body, &step.name.digest);
        step.name.number = unpack_uint(body);
        if (unpack_status(body) != OK || step.name.digest.algorithm == 0 || step.name.number == 0 ||
            !catalog_has_bucket(step.txn)) {
            continue;
        }
        step.state = catalog_object_state(step.txn, &step.name);
        if (catalog_blob(step.txn, &step.name.digest, &step.blob) != OK) {
            step.blob = (struct blob_record){};
        }
        take(&step);
    }
    (void)body_check(body, outcome);
}

static bool wants_object(const struct blob_record *blob)
{
    return blob->store != STORE_DISK && !blob->has_object;
}

static void take_begin(const struct step *step)
{
    if (step->state == OBJECT_UNKNOWN && step->name.number != OBJECT_ADOPTED &&
        wants_object(&step->blob) && catalog_writes_bucket(step->txn)) {
        object_begin(step->txn, &(struct object_record){step->name, step->blob.size, step->time_ms,
                                                        step->member});
    }
}

static void take_abandon(const struct step *step)
{
    struct object_record begun;

    if (object_unbegin(step->txn, &step->name, &begun)) {
        object_bury(step->txn, &(struct object_record){step->name, begun.size, step->time_ms});
    }
}

static void take_stored(const struct step *step)
{
    struct object_record begun;

    if (step->state == OBJECT_BEGUN && wants_object(&step->blob) &&
        catalog_writes_bucket(step->txn)) {
        (void)object_unbegin(step->txn, &step->name, &begun);
        object_retire(step->txn, &step->name.digest, &step->blob, step->time_ms);
        blob_set_object(step->txn, &step->name.digest, step->name.number, true);
    } else if (step->state == OBJECT_UNKNOWN && step->name.number != OBJECT_ADOPTED) {
        /* It was abandoned and deleted while its writer went on. */
        object_bury(step->txn, &(struct object_record){step->name, step->blob.size, step->time_ms});
    } else {
        take_abandon(step);
    }
}

static void take_lost(const struct step *step)
{
    if (step->state == OBJECT_STORED) {
        blob_set_object(step->txn, &step->name.digest, step->name.number, false);
    }
    object_fault_delete(step->txn, &step->name);
}

static void note_adoption(struct catalog_txn *txn)
{
    struct bucket_record bucket;

    if (catalog_bucket(txn, &bucket) && !bucket.has_adopted) {
        bucket.has_adopted = true;
        bucket_record_put(txn, &bucket, false);
    }
}

static void take_found(const struct step *step)
{
    if (step->state == OBJECT_LOST) {
        blob_set_object(step->txn, &step->name.digest, step->name.number, true);
        object_fault_delete(step->txn, &step->name);
        if (step->name.number == OBJECT_ADOPTED) {
            note_adoption(step->txn); /* The bucket may have been deleted and created again. */
        }
    }
}

static void take_gone(const struct step *step)
{
    object_unbury(step->txn, &step->name);
}

void command_bucket_begin(struct buffer *out, const struct command_id *id, uint64_t member,
                          const struct object_name *names, size_t n)
{
    names_command(out, COMMAND_BUCKET_BEGIN, id, member, names, n);
}

void apply_bucket_begin(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    names_apply(context, body, outcome, take_begin);
    if (outcome->error == OK && !catalog_writes_bucket(context->txn)) {
        (void)outcome_fail(outcome, ERROR_DENIED, "the cluster has no writable bucket");
    }
}

void command_bucket_stored(struct buffer *out, const struct command_id *id, uint64_t member,
                           const struct object_name *names, size_t n)
{
    names_command(out, COMMAND_BUCKET_STORED, id, member, names, n);
}

void apply_bucket_stored(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    names_apply(context, body, outcome, take_stored);
}

void command_bucket_abandon(struct buffer *out, const struct command_id *id, uint64_t member,
                            const struct object_name *names, size_t n)
{
    names_command(out, COMMAND_BUCKET_ABANDON, id, member, names, n);
}

void apply_bucket_abandon(const struct command_context *context, struct unpacker *body,
                          struct outcome *outcome)
{
    names_apply(context, body, outcome, take_abandon);
}

void command_bucket_lost(struct buffer *out, const struct command_id *id, uint64_t member,
                         const struct object_name *names, size_t n)
{
    names_command(out, COMMAND_BUCKET_LOST, id, member, names, n);
}

void apply_bucket_lost(const struct command_context *context, struct unpacker *body,
                       struct outcome *outcome)
{
    names_apply(context, body, outcome, take_lost);
}

void command_bucket_found(struct buffer *out, const struct command_id *id, uint64_t member,
                          const struct object_name *names, size_t n)
{
    names_command(out, COMMAND_BUCKET_FOUND, id, member, names, n);
}

void apply_bucket_found(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    names_apply(context, body, outcome, take_found);
}

void command_bucket_gone(struct buffer *out, const struct command_id *id, uint64_t member,
                         const struct object_name *names, size_t n)
{
    names_command(out, COMMAND_BUCKET_GONE, id, member, names, n);
}

/* --- bucket.unreadable: [digest, number, fault] ----------------------------------------------- */

void command_bucket_unreadable(struct buffer *out, const struct command_id *id, uint64_t member,
                               const struct object_name *name, const struct object_fault *fault)
{
    bucket_command_begin(out, COMMAND_BUCKET_UNREADABLE, id, member);
    pack_array(out, 3);
    pack_digest(out, &name->digest);
    pack_uint(out, name->number);
    object_fault_pack(out, fault);
}

void apply_bucket_unreadable(const struct command_context *context, struct unpacker *body,
                             struct outcome *outcome)
{
    struct unreadable_object object = {.since_ms = context->stamp_ms};
    struct object_name *name = &object.name;
    struct catalog_txn *txn = context->txn;
    struct blob_record blob;

    unpack_array_of(body, 3);
    unpack_digest(body, &name->digest);
    name->number = unpack_uint(body);
    object_fault_unpack(body, &object.fault);
    if (!body_check(body, outcome) || name->digest.algorithm == 0 || name->number == 0 ||
        !catalog_has_bucket(txn) || catalog_blob(txn, &name->digest, &blob) != OK ||
        blob.object != name->number) {
        return;
    }
    object.size = blob.size;
    object.fault.offset = object.fault.offset < blob.size ? object.fault.offset : 0;
    blob_set_object(txn, &name->digest, name->number, false);
    object_fault_put(txn, &object);
}

/* --- bucket.gone: names, or for a prune [is over, of other clusters, objects, bytes] ---------- */

constexpr int PRUNE_ITEMS = 4;

void command_bucket_prune(struct buffer *out, const struct command_id *id, struct bytes actor,
                          bool has_other_clusters, const struct blobs_count *deleted)
{
    command_begin(out, COMMAND_BUCKET_GONE, id, actor);
    pack_array(out, PRUNE_ITEMS);
    pack_bool(out, deleted != NULL);
    pack_bool(out, has_other_clusters);
    pack_uint(out, deleted != NULL ? deleted->blobs : 0);
    pack_uint(out, deleted != NULL ? deleted->bytes : 0);
}

static void apply_prune(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    struct bucket_record bucket;
    bool is_over, has_other_clusters;
    uint64_t objects, bytes;
    json_t *after;

    unpack_array_of(body, PRUNE_ITEMS);
    is_over = unpack_bool(body);
    has_other_clusters = unpack_bool(body);
    objects = unpack_uint(body);
    bytes = unpack_uint(body);
    if (!body_check(body, outcome)) {
        return;
    }
    after = is_over ? json_pack("{s:I, s:I}", "objects", (json_int_t)objects, "bytes",
                                (json_int_t)bytes)
                    : json_pack("{s:b}", "other_clusters", has_other_clusters);
    audit_append_change(context, is_over ? "bucket.pruned" : "bucket.prune-began",
                        catalog_bucket(context->txn, &bucket) ? bucket.name : BYTES_NONE, NULL,
                        after);
    json_decref(after);
}

void apply_bucket_gone(const struct command_context *context, struct unpacker *body,
                       struct outcome *outcome)
{
    struct unpacker ahead = *body;

    if (unpack_array(&ahead) == PRUNE_ITEMS) {
        apply_prune(context, body, outcome);
    } else {
        names_apply(context, body, outcome, take_gone);
    }
}

/* --- bucket.adopt: [repository, digest, size] ------------------------------------------------- */

void command_bucket_adopt(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes repository, const struct digest *digest, uint64_t size)
{
    command_begin(out, COMMAND_BUCKET_ADOPT, id, actor);
    pack_array(out, 3);
    pack_string(out, repository);
    pack_digest(out, digest);
    pack_uint(out, size);
}

void apply_bucket_adopt(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    const struct claim no_claim = {.n_holders = 0};
    struct catalog_txn *txn = context->txn;
    struct bucket_record bucket;
    struct blob_record blob;
    struct bytes repository;
    struct digest digest;
    uint64_t size;

    unpack_array_of(body, 3);
    repository = unpack_string(body, NAME_MAX_SIZE);
    unpack_digest(body, &digest);
    size = unpack_uint(body);
    if (!body_check(body, outcome) || !repository_check_push(txn, repository, outcome)) {
        return;
    }
    if (!catalog_bucket(txn, &bucket) || bucket.deletes_adopted) {
        (void)outcome_fail(
            outcome, ERROR_DENIED,
            "objects can be adopted only if delete_adopted was never set for the bucket");
        return;
    }
    if (bucket.is_read_only) { /* Its keys are being copied, perhaps without this one. */
        (void)outcome_fail(outcome, ERROR_DENIED,
                           "objects cannot be adopted while the bucket is read-only: run `caisson "
                           "bucket update --read-only no` first");
        return;
    }
    if (digest.algorithm == 0 || size > ADOPTED_SIZE_MAX) {
        (void)outcome_fail(outcome, ERROR_INVALID, "no object has that digest and size");
        return;
    }
    if (catalog_blob(txn, &digest, &blob) != OK) {
        blob = (struct blob_record){.size = size};
        blob_register(txn, &digest, size, placement_slot_of_digest(&digest), &no_claim,
                      context->stamp_ms);
    }
    if (blob.size != size) {
        (void)outcome_fail(outcome, ERROR_INVALID, "the content has %llu bytes, not %llu",
                           (unsigned long long)blob.size, (unsigned long long)size);
        return;
    }
    if (catalog_blob_is_lost(txn, &blob)) {
        object_retire(txn, &digest, &blob, context->stamp_ms);
        if (!replays_below(txn, LEVEL_8)) { /* It is in use again. */
            object_unbury(txn, &(struct object_name){digest, OBJECT_ADOPTED});
        }
        blob_set_object(txn, &digest, OBJECT_ADOPTED, true);
        note_adoption(txn);
    }
    if (write_quorum_check(txn, repository, &digest, &no_claim, outcome)) {
        link_make(txn, repository, &digest, context->stamp_ms);
    }
}

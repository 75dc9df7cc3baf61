/* The records of content, and the nodes that hold it. */

#include "store/catalog/content/holders.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/bucket_record.h"
#include "store/catalog/content/commits.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/copy_rule.h"
#include "store/catalog/content/deleted.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/kept_evidence.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/object_names.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/content/unfiled.h"
#include "store/catalog/keys.h"
#include "store/catalog/placement.h"
#include "store/catalog/sites.h"
#include "store/catalog/table.h"

/* TABLE_BLOBS: digest -> [size, generation, created_ms, slot, traits, [holder, ...],
 * [proven_ms, ...], [member, released_ms, ...]], holders ascending; then the object, if there
 * is one. */
static void blob_record_unpack(struct bytes value, struct blob_record *out)
{
    struct unpacker in;
    size_t n_fields;

    unpack_start(&in, value);
    n_fields = unpack_array(&in);
    out->size = unpack_uint(&in);
    out->generation = unpack_uint(&in);
    out->created_ms = unpack_uint(&in);
    out->slot = (unsigned)unpack_uint(&in);
    blob_traits_read((unsigned)unpack_uint(&in), out);
    out->n_holders = holders_unpack(&in, out->holders);
    unpack_array_of(&in, out->n_holders);
    for (size_t i = 0; i < out->n_holders; i++) {
        out->proven_ms[i] = unpack_uint(&in);
    }
    out->n_releases = unpack_array(&in) / 2;
    for (size_t i = 0; i < out->n_releases && i < HOLDERS_MAX; i++) {
        out->releases[i].member = unpack_uint(&in);
        out->releases[i].time_ms = unpack_uint(&in);
    }
    out->object = n_fields > 8 ? unpack_uint(&in) : 0;
    record_check(&in, TABLE_BLOBS);
}

static void blob_record_put(struct catalog_txn *txn, const struct digest *digest,
                            const struct blob_record *blob)
{
    struct table_key key = key_of_digest(digest);
    struct buffer value;

    buffer_init(&value, 1024);
    pack_array(&value, blob->object != 0 ? 9 : 8);
    pack_uint(&value, blob->size);
    pack_uint(&value, blob->generation);
    pack_uint(&value, blob->created_ms);
    pack_uint(&value, blob->slot);
    pack_uint(&value, blob_traits(blob));
    holders_pack(&value, blob->holders, blob->n_holders);
    holders_pack(&value, blob->proven_ms, blob->n_holders);
    pack_array(&value, 2 * blob->n_releases);
    for (size_t i = 0; i < blob->n_releases; i++) {
        pack_uint(&value, blob->releases[i].member);
        pack_uint(&value, blob->releases[i].time_ms);
    }
    if (blob->object != 0) {
        pack_uint(&value, blob->object);
    }
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_BLOBS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

enum error catalog_blob(struct catalog_txn *txn, const struct digest *digest,
                        struct blob_record *out)
{
    struct table_key key = key_of_digest(digest);
    struct bytes value;

    if (table_get(txn, TABLE_BLOBS, table_key_view(&key), &value) != OK) {
        return ERROR_BLOB_UNKNOWN;
    }
    blob_record_unpack(value, out);
    return OK;
}

enum error catalog_linked_blob(struct catalog_txn *txn, struct bytes repository,
                               const struct digest *digest, struct blob_record *out)
{
    enum error error = catalog_link(txn, repository, digest);

    return error == OK ? catalog_blob(txn, digest, out) : error;
}

size_t holders_unpack(struct unpacker *in, uint64_t holders[HOLDERS_MAX])
{
    size_t n = unpack_array(in), i;

    if (n > HOLDERS_MAX) {
        in->error = ERROR_INVALID;
        return 0;
    }
    for (i = 0; i < n; i++) {
        holders[i] = unpack_uint(in);
    }
    return n;
}

void holders_pack(struct buffer *out, const uint64_t *holders, size_t n)
{
    size_t i;

    PRE(n <= HOLDERS_MAX);
    pack_array(out, n);
    for (i = 0; i < n; i++) {
        pack_uint(out, holders[i]);
    }
}

/* --- changing holders ------------------------------------------------------------------------ */

static bool is_retired(struct catalog_txn *txn, uint64_t node)
{
    struct table_key key;
    struct bytes value;

    table_key_init(&key);
    table_key_add_uint(&key, node);
    return table_get(txn, TABLE_RETIRED_MEMBERS, table_key_view(&key), &value) == OK;
}

/* Remove members that left the cluster: ids are never reused. */
static void prune(struct catalog_txn *txn, struct blob_record *blob)
{
    size_t i, kept = 0;

    for (i = 0; i < blob->n_holders; i++) {
        if (!is_retired(txn, blob->holders[i])) {
            blob->proven_ms[kept] = blob->proven_ms[i];
            blob->holders[kept++] = blob->holders[i];
        }
    }
    blob->n_holders = kept;
    for (i = 0, kept = 0; i < blob->n_releases; i++) {
        if (!is_retired(txn, blob->releases[i].member)) {
            blob->releases[kept++] = blob->releases[i];
        }
    }
    blob->n_releases = kept;
}

/* Forget the member's release, because it has a copy again. False: it released the copy after
 * as_of_ms, so the claim is void.
 *
 * When a member releases its copy and deletes the file, an earlier command that lists this member
 * as a holder may still be on its way to the log. That command would record a copy that no longer
 * exists. The blob's record therefore stores the time of blob.release, and apply ignores older
 * claims that the member has a copy. */
static bool release_forget(struct blob_record *blob, uint64_t member, uint64_t as_of_ms)
{
    for (size_t i = 0; i < blob->n_releases; i++) {
        if (blob->releases[i].member == member) {
            if (blob->releases[i].time_ms > as_of_ms) {
                return false;
            }
            blob->releases[i] = blob->releases[--blob->n_releases];
            return true;
        }
    }
    return true;
}

static void holder_add(struct blob_record *blob, uint64_t node, uint64_t as_of_ms)
{
    size_t at = 0, i;

    while (at < blob->n_holders && blob->holders[at] < node) {
        at++;
    }
    if ((at < blob->n_holders && blob->holders[at] == node) || blob->n_holders == HOLDERS_MAX ||
        !release_forget(blob, node, as_of_ms)) {
        return; /* Already known, the list is full, or released since. */
    }
    for (i = blob->n_holders; i > at; i--) {
        blob->holders[i] = blob->holders[i - 1];
        blob->proven_ms[i] = blob->proven_ms[i - 1];
    }
    blob->holders[at] = node;
    blob->proven_ms[at] = 0;
    blob->n_holders++;
}

static void holder_remove(struct blob_record *blob, uint64_t node)
{
    size_t i, kept = 0;

    for (i = 0; i < blob->n_holders; i++) {
        if (blob->holders[i] != node) {
            blob->proven_ms[kept] = blob->proven_ms[i];
            blob->holders[kept++] = blob->holders[i];
        }
    }
    blob->n_holders = kept;
}

static bool is_unchanged(const struct blob_record *a, const struct blob_record *b)
{
    return blob_traits(a) == blob_traits(b) && a->object == b->object &&
           a->n_holders == b->n_holders &&
           memcmp(a->holders, b->holders, a->n_holders * sizeof a->holders[0]) == 0;
}

static void blob_replace(struct catalog_txn *txn, const struct digest *digest,
                         const struct blob_record *old, struct blob_record *new)
{
    if (new->is_unfiled && catalog_blob_is_filed(txn, new, command_stamp(txn))) {
        new->is_unfiled = false;
        unfiled_delete(txn, digest, new->size);
    }
    if (is_unchanged(old, new)) {
        return;
    }
    holder_group_change(txn, digest, old, -1);
    holder_group_change(txn, digest, new, 1);
    blob_record_put(txn, digest, new);
}

static void claim_add(struct catalog_txn *txn, struct blob_record *blob, const struct claim *claim)
{
    prune(txn, blob);
    for (size_t i = 0; i < claim->n_holders; i++) {
        if (!is_retired(txn, claim->holders[i])) {
            holder_add(blob, claim->holders[i], claim->as_of_ms);
        }
    }
}

/* For a moment after the bucket was deleted, records still have their objects. */
static bool is_in_bucket(struct catalog_txn *txn, const struct blob_record *blob)
{
    return blob->has_object && catalog_has_bucket(txn);
}

static bool is_in_enough_zones(struct catalog_txn *txn, const struct blob_record *blob,
                               unsigned write_quorum)
{
    struct placement placement;

    catalog_placement(txn, &placement);
    return placement_zones_needed(&placement, write_quorum) == 1 ||
           placement_zones_of(&placement, blob->holders, blob->n_holders) > 1 ||
           (blob->is_unfiled && catalog_log_spans_zones(txn, &placement));
}

/* The sites can swap roles (a switch-over) during a push, which leaves all copies of that push in
 * what is now the standby site. Raft's apply step therefore accepts a push whose copies are all in
 * the standby site. No other push names enough holders there. */
static bool is_from_before_switch_over(struct catalog_txn *txn, const struct claim *claim,
                                       unsigned write_quorum)
{
    struct placement standby;

    catalog_site_placement(txn, true, &standby);
    return placement_has_quorum(&standby, claim->holders, claim->n_holders, write_quorum);
}

bool write_quorum_check(struct catalog_txn *txn, struct bytes repository,
                        const struct digest *digest, const struct claim *claim,
                        struct outcome *outcome)
{
    struct replication_setting setting;
    struct blob_record blob;
    size_t n;

    if (catalog_blob(txn, digest, &blob) != OK) {
        blob = (struct blob_record){};
    }
    if (is_in_bucket(txn, &blob)) {
        return true;
    }
    claim_add(txn, &blob, claim);
    blob.is_unfiled |= claim->content.size > 0;
    n = catalog_durable_copies(txn, &blob);
    catalog_setting(txn, repository, &setting);
    setting.write_quorum = catalog_write_quorum(txn, &setting);
    if (n < setting.write_quorum && is_from_before_switch_over(txn, claim, setting.write_quorum)) {
        return true;
    }
    if (n < setting.write_quorum) {
        (void)outcome_fail(
            outcome, ERROR_UNAVAILABLE,
            "the content is on %zu of the nodes, but a push requires %u copies: push it again", n,
            setting.write_quorum);
        return false;
    }
    if (!is_in_enough_zones(txn, &blob, setting.write_quorum)) {
        (void)outcome_fail(outcome, ERROR_UNAVAILABLE,
                           "the content is in only one zone, but a push requires copies in two "
                           "zones: push it again");
        return false;
    }
    return true;
}

void blob_register(struct catalog_txn *txn, const struct digest *digest, uint64_t size,
                   unsigned slot, const struct claim *claim, uint64_t time_ms)
{
    struct blob_record old = {}, new;
    bool is_new = catalog_blob(txn, digest, &old) != OK;

    new = old;
    claim_add(txn, &new, claim);
    if (claim->content.size > 0 && !new.is_unfiled) {
        new.is_unfiled = true;
        unfiled_put(txn, digest, claim->content);
    }
    if (is_new) {
        new.size = size;
        new.slot = slot;
        new.generation = time_ms;
        new.created_ms = time_ms;
        holder_group_change(txn, digest, &new, 1);
        blob_record_put(txn, digest, &new);
    } else {
        blob_replace(txn, digest, &old, &new);
    }
}

void blob_set_holder(struct catalog_txn *txn, const struct digest *digest, uint64_t node,
                     bool present, uint64_t as_of_ms)
{
    struct blob_record old, new;

    if (catalog_blob(txn, digest, &old) != OK) {
        return;
    }
    new = old;
    prune(txn, &new);
    if (present) {
        holder_add(&new, node, as_of_ms);
    } else {
        holder_remove(&new, node);
    }
    blob_replace(txn, digest, &old, &new);
}

void blob_set_copies(struct catalog_txn *txn, const struct digest *digest, unsigned copies,
                     bool is_replaceable, enum content_store store)
{
    struct blob_record old, new;

    if (catalog_blob(txn, digest, &old) == OK) {
        new = old;
        new.copies = copies;
        new.is_replaceable = is_replaceable;
        new.store = old.size > OBJECT_SMALL_MAX ? store : STORE_DISK;
        blob_replace(txn, digest, &old, &new);
    }
}

void blob_set_object(struct catalog_txn *txn, const struct digest *digest, uint64_t object,
                     bool has_object)
{
    struct blob_record old, new;
    enum error error = catalog_blob(txn, digest, &old);

    PRE(error == OK && (object != 0 || !has_object));
    new = old;
    new.object = object;
    new.has_object = has_object;
    blob_replace(txn, digest, &old, &new);
}

void blob_release(struct catalog_txn *txn, const struct digest *digest, uint64_t member,
                  const struct copy_evidence *evidence, uint64_t time_ms)
{
    struct copy_evidence recorded;
    struct blob_record old, new;

    /* A cluster never has that many members, but a damaged command could name them. */
    if (catalog_blob(txn, digest, &old) != OK || old.n_releases == HOLDERS_MAX) {
        return;
    }
    if (evidence == NULL) {
        copies_to_confirm(txn, &old, member, COPY_RELEASE, &recorded);
        evidence = &recorded;
    }
    if (!copy_may_go(txn, &old, member, COPY_RELEASE, evidence)) {
        return;
    }
    new = old;
    prune(txn, &new);
    holder_remove(&new, member);
    CHECK((new.n_holders >= 1 || new.has_object) && new.n_releases < HOLDERS_MAX);
    new.releases[new.n_releases++] = (struct blob_release){member, time_ms};
    blob_replace(txn, digest, &old, &new);
}

void catalog_note_proof(struct catalog_txn *txn, const struct digest *digest, uint64_t member,
                        uint64_t time_ms)
{
    struct blob_record blob;

    if (catalog_blob(txn, digest, &blob) != OK) {
        return;
    }
    for (size_t i = 0; i < blob.n_holders; i++) {
        if (blob.holders[i] == member) {
            blob.proven_ms[i] = time_ms;
            blob_record_put(txn, digest, &blob);
        }
    }
}

void blob_drop(struct catalog_txn *txn, const struct digest *digest, uint64_t time_ms)
{
    struct table_key key = key_of_digest(digest);
    struct blob_record blob;
    enum error error = catalog_blob(txn, digest, &blob);

    CHECK(error == OK && catalog_uses(txn, digest) == 0);
    holder_group_change(txn, digest, &blob, -1);
    error = table_delete(txn, TABLE_BLOBS, table_key_view(&key));
    CHECK(error == OK);
    if (blob.is_unfiled) {
        unfiled_delete(txn, digest, blob.size);
    }
    object_retire(txn, digest, &blob, time_ms);
    facts_forget(txn, digest);
    commit_forget(txn, digest);
    deleted_forget(txn, digest);
    subject_records_forget(txn, digest);
    grace_end(txn, BYTES_NONE, digest);
    drop_note(txn, digest, time_ms);
}

/* --- reading --------------------------------------------------------------------------------- */

bool catalog_holder_is_live(struct catalog_txn *txn, uint64_t node)
{
    struct table_key key;
    struct bytes value;

    table_key_init(&key);
    table_key_add_uint(&key, node);
    return table_get(txn, TABLE_MEMBERS, table_key_view(&key), &value) == OK;
}

size_t catalog_live_holders(struct catalog_txn *txn, const struct blob_record *blob,
                            uint64_t out[HOLDERS_MAX])
{
    size_t n = 0, i;

    for (i = 0; i < blob->n_holders; i++) {
        if (catalog_holder_is_live(txn, blob->holders[i])) {
            out[n++] = blob->holders[i];
        }
    }
    return n;
}

size_t catalog_site_copies(struct catalog_txn *txn, const struct blob_record *blob, bool is_standby,
                           const uint64_t *proven_since_ms)
{
    size_t n = 0;

    for (size_t i = 0; i < blob->n_holders; i++) {
        bool is_proven = proven_since_ms == NULL ||
                         (blob->proven_ms[i] > 0 && blob->proven_ms[i] >= *proven_since_ms);

        n += is_proven && catalog_holder_is_live(txn, blob->holders[i]) &&
             catalog_member_is_standby(txn, blob->holders[i]) == is_standby;
    }
    return n;
}

size_t catalog_durable_copies(struct catalog_txn *txn, const struct blob_record *blob)
{
    size_t n = catalog_site_copies(txn, blob, false, NULL);

    return blob->is_unfiled && n < UNFILED_COPIES ? catalog_log_copies(txn) : n;
}

bool catalog_blob_is_lost(struct catalog_txn *txn, const struct blob_record *blob)
{
    uint64_t live[HOLDERS_MAX];

    return !is_in_bucket(txn, blob) && !blob->is_unfiled &&
           catalog_live_holders(txn, blob, live) == 0;
}

size_t catalog_proven_copies(struct catalog_txn *txn, const struct digest *digest,
                             uint64_t since_ms)
{
    struct blob_record blob;

    return catalog_blob(txn, digest, &blob) == OK
               ? catalog_site_copies(txn, &blob, false, &since_ms)
               : 0;
}

struct table_cursor blob_cursor(struct catalog_txn *txn, const struct digest *after)
{
    struct table_key key = {.size = 0};

    if (after->algorithm != 0) {
        key = key_of_digest(after);
    }
    return table_cursor_after(txn, TABLE_BLOBS, table_key_view(&key), 0);
}

bool blob_next(struct table_cursor *cursor, struct digest *digest, struct blob_record *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    if (digest_unpack(cursor->key, digest) != OK) {
        fail_stop("the metadata database is damaged: a key does not end in a digest");
    }
    blob_record_unpack(cursor->value, out);
    return true;
}

uint64_t catalog_stored_bytes(struct catalog_txn *txn)
{
    struct holder_group group;
    uint64_t bytes = 0;

    HOLDER_GROUP_FOR_EACH (group, txn) {
        bytes += group.bytes;
    }
    return bytes;
}

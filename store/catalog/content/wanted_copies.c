/* The wanted copies of each blob, its store, and whether only remotes and caches use it. Settings
 * are for patterns of repositories (store/catalog/content/settings.h), and a blob may be used by
 * several repositories: the highest number among them applies. The blob's record has it only if it
 * differs from the cluster's number, so that setting the latter changes no record. TABLE_USERS_OF:
 * digest, repository -> nothing, lists the users for a recount. It also has the reservations, whose
 * keys begin with a letter, as no digest does: "r", digest, holder -> copies, and "h", holder,
 * digest -> nothing.
 *
 * Setting or removing a pattern may change the number of any blob: blob.copies recounts them, some
 * in each entry, and COPIES_CURSOR_KEY has the position. */

#include "store/catalog/content/wanted_copies.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/bucket_record.h"
#include "store/catalog/content/evictable.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/object_names.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/keys.h"
#include "store/catalog/placement.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#define COPIES_CURSOR_KEY BYTES_LITERAL("copies-cursor")
constexpr unsigned USERS_CHECKED_MAX =
    1000; /* A base layer has many users, whose settings seldom differ. */
constexpr unsigned USERS_RECOUNT_MAX =
    10000; /* After this many users, an entry recounts no further blob. */

static struct table_key user_key(const struct digest *digest, struct bytes repository)
{
    struct table_key key = key_of_digest(digest);

    table_key_add(&key, repository);
    return key;
}

/* The start of the keys of the content's reservations. */
static struct table_key reserved_prefix(const struct digest *digest)
{
    return key_of_name_digest(BYTES_LITERAL("r"), digest);
}

/* The start of the keys of the holder's reservations, without the NUL that follows. */
static struct table_key holder_prefix(struct bytes holder)
{
    return key_of_names(BYTES_LITERAL("h"), holder);
}

/* --- one blob --------------------------------------------------------------------------------- */

struct table_cursor content_user_cursor(struct catalog_txn *txn, const struct digest *digest,
                                        struct bytes from)
{
    struct table_key first = user_key(digest, from);

    return table_cursor(txn, TABLE_USERS_OF, table_key_view(&first), first.size - from.size);
}

struct bytes catalog_first_user(struct catalog_txn *txn, const struct digest *digest,
                                struct bytes prefix)
{
    struct bytes repository;

    CONTENT_USER_FOR_EACH_FROM (repository, txn, digest, prefix) {
        return bytes_starts_with(repository, prefix) ? repository : BYTES_NONE;
    }
    return BYTES_NONE;
}

/* What the users of some content want, as far as they were checked. */
struct demand {
    unsigned most, checked; /* Copies, and users. */
    bool has_local;         /* An ordinary repository uses it: not a remote's, not a cache. */
    bool has_store;         /* store has a value. */
    bool is_store_final;    /* Further users want the same. */
    enum content_store store;
};

/* Content goes to the bucket if one user wants that, and leaves the disks only if all allow it. */
static enum content_store store_for_both(enum content_store a, enum content_store b)
{
    return a == b ? a : STORE_BOTH;
}

/* False: no further user may be checked. */
static bool demand_add(struct demand *demand, struct catalog_txn *txn, struct bytes repository)
{
    struct replication_setting setting;

    catalog_setting(txn, repository, &setting);
    demand->most = setting.copies > demand->most ? setting.copies : demand->most;
    demand->has_local = demand->has_local || !repository_is_evictable(txn, repository);
    if (!demand->is_store_final) {
        demand->store = demand->has_store ? store_for_both(demand->store, setting.store)
                                          : setting.store;
        demand->has_store = true;
        demand->is_store_final = demand->store == STORE_BOTH;
    }
    return ++demand->checked < USERS_CHECKED_MAX;
}

/* blob_copies(), whether or not the content is cold. */
static unsigned copies_counted(const struct blob_record *blob, unsigned cluster)
{
    return blob->copies > 0 ? blob->copies : cluster;
}

static void store_count(struct catalog_txn *txn, const struct digest *digest, unsigned most,
                        unsigned cluster, bool is_replaceable, enum content_store store)
{
    struct table_key prefix = reserved_prefix(digest);

    ROW_FOR_EACH (row, table_cursor_under(txn, TABLE_USERS_OF, table_key_view(&prefix))) {
        unsigned reserved = (unsigned)number_read(TABLE_USERS_OF, row.value);

        most = reserved > most ? reserved : most;
        store = store == STORE_BUCKET ? STORE_BOTH : store;
    }
    blob_set_copies(txn, digest, most == cluster ? 0 : most, is_replaceable, store);
}

/* If there were too many users to check them all, the number does not fall. Content without users
 * stays replaceable if it was, and stays in its store while any setting names the bucket. */
static void demand_store(struct demand *demand, struct catalog_txn *txn,
                         const struct digest *digest, const struct blob_record *blob,
                         unsigned cluster)
{
    enum content_store store = demand->checked > 0 ? demand->store : blob->store;

    if (demand->checked == USERS_CHECKED_MAX) {
        store = store_for_both(store, blob->store);
        demand->has_local = true;
        if (copies_counted(blob, cluster) > demand->most) {
            demand->most = copies_counted(blob, cluster);
        }
    }
    if (store != STORE_DISK && !catalog_settings_name_bucket(txn)) {
        store = STORE_DISK;
    }
    store_count(txn, digest, demand->most, cluster,
                demand->checked > 0 ? !demand->has_local : blob->is_replaceable, store);
}

/* Set the wanted copies by the content's users: at least the number for newest (a repository, or
 * nothing). Adds the number of checked users to *checked. */
static void count_for_users(struct catalog_txn *txn, const struct digest *digest,
                            struct bytes newest, unsigned *checked)
{
    struct replication_setting cluster;
    struct demand demand = {.most = 0};
    struct blob_record blob;
    struct bytes repository;

    if (catalog_blob(txn, digest, &blob) != OK) {
        return;
    }
    if (blob.has_object && !catalog_has_bucket(txn)) {
        blob_set_object(txn, digest, blob.object, false); /* The bucket was deleted. */
    }
    if (newest.size > 0) {
        (void)demand_add(&demand, txn, newest);
        demand.checked = 0;
    }
    CONTENT_USER_FOR_EACH (repository, txn, digest) {
        if (!demand_add(&demand, txn, repository)) {
            break;
        }
    }
    *checked += demand.checked;
    catalog_setting(txn, BYTES_NONE, &cluster);
    demand_store(&demand, txn, digest, &blob, cluster.copies);
}

/* --- one user more or less ----------------------------------------------------------------------
 * From LEVEL_5 on, the record usually tells the number for the other users, so that few of
 * them are checked: with a remote, every link and unlink leads here. */

/* Does any other repository use the content? */
static bool has_other_user(struct catalog_txn *txn, const struct digest *digest,
                           struct bytes repository)
{
    struct bytes user;

    CONTENT_USER_FOR_EACH (user, txn, digest) {
        if (!bytes_equal(user, repository)) {
            return true;
        }
    }
    return false;
}

static void count_added(struct catalog_txn *txn, const struct digest *digest,
                        struct bytes repository)
{
    bool is_cached = repository_is_evictable(txn, repository), has_others;
    struct replication_setting setting, cluster;
    struct blob_record blob;
    unsigned most;

    if (catalog_blob(txn, digest, &blob) != OK) {
        return;
    }
    has_others = has_other_user(txn, digest, repository);
    catalog_setting(txn, BYTES_NONE, &cluster);
    catalog_setting(txn, repository, &setting);
    most = has_others ? copies_counted(&blob, cluster.copies) : 0;
    store_count(txn, digest, setting.copies > most ? setting.copies : most, cluster.copies,
                is_cached && (blob.is_replaceable || !has_others),
                has_others ? store_for_both(blob.store, setting.store) : setting.store);
}

/* Can further users change nothing, if none wants more than enough copies? */
static bool is_settled(const struct demand *demand, unsigned enough)
{
    return demand->has_local && demand->most >= enough && demand->is_store_final;
}

/* Add users from *from on. True: it has stopped at a remote, whose repositories all want the same,
 * and *from is the place after them. */
static bool demand_add_from(struct demand *demand, struct catalog_txn *txn,
                            const struct digest *digest, unsigned enough, struct table_key *from)
{
    struct remote_record remote;
    struct bytes repository;

    CONTENT_USER_FOR_EACH_FROM (repository, txn, digest, table_key_view(from)) {
        if (!demand_add(demand, txn, repository) || is_settled(demand, enough)) {
            break;
        }
        if (remote_of_repository(txn, repository, &remote)) {
            *from = remote_prefix(remote.name);
            from->data[from->size - 1]++;
            return true;
        }
    }
    return false;
}

static void count_removed(struct catalog_txn *txn, const struct digest *digest,
                          struct bytes repository)
{
    struct replication_setting setting, cluster;
    struct table_key from = {.size = 0};
    struct demand demand = {.most = 0};
    struct blob_record blob;
    unsigned enough;

    if (catalog_blob(txn, digest, &blob) != OK) {
        return;
    }
    catalog_setting(txn, BYTES_NONE, &cluster);
    catalog_setting(txn, repository, &setting);
    enough = copies_counted(&blob, cluster.copies);
    /* If the number is not from this user, it is from another one, which still exists. */
    demand.most = setting.copies < enough ? enough : 0;
    demand.has_local = !blob.is_replaceable && repository_is_evictable(txn, repository);
    demand.is_store_final = blob.store != STORE_BOTH; /* All users want the same. */
    demand.store = blob.store;
    if (is_settled(&demand, enough)) {
        return;
    }
    while (demand_add_from(&demand, txn, digest, enough, &from)) {
    }
    demand_store(&demand, txn, digest, &blob, cluster.copies);
}

/* Without patterns, remotes, caches and a store other than the disks, all content has the cluster's
 * number, except leftovers of the last remote or cache. */
static bool is_counted(struct catalog_txn *txn, const struct digest *digest)
{
    struct table_key pattern;
    struct blob_record blob;

    return table_count(txn, TABLE_REMOTES) > 0 || table_count(txn, TABLE_CACHES) > 0 ||
           table_first_key(replication_setting_cursor(txn), &pattern) ||
           catalog_settings_name_bucket(txn) ||
           (!replays_below(txn, LEVEL_5) && catalog_blob(txn, digest, &blob) == OK &&
            blob.is_replaceable);
}

void copies_user_add(struct catalog_txn *txn, struct bytes repository, const struct digest *digest)
{
    struct table_key key = user_key(digest, repository);
    unsigned checked = 0;

    table_put(txn, TABLE_USERS_OF, table_key_view(&key), BYTES_NONE);
    if (!is_counted(txn, digest)) {
        return;
    }
    if (!replays_below(txn, LEVEL_5)) {
        count_added(txn, digest, repository);
    } else {
        count_for_users(txn, digest, repository, &checked);
    }
}

void copies_user_remove(struct catalog_txn *txn, struct bytes repository,
                        const struct digest *digest)
{
    struct table_key key = user_key(digest, repository);
    struct manifest_record manifest;
    unsigned checked = 0;
    enum error error;

    if (catalog_link(txn, repository, digest) == OK ||
        catalog_manifest(txn, repository, digest, &manifest) == OK) {
        return; /* It was a blob and a manifest here. */
    }
    error = table_delete(txn, TABLE_USERS_OF, table_key_view(&key));
    CHECK(error == OK);
    if (!is_counted(txn, digest)) {
        return;
    }
    if (!replays_below(txn, LEVEL_5)) {
        count_removed(txn, digest, repository);
    } else {
        count_for_users(txn, digest, BYTES_NONE, &checked);
    }
}

/* --- another name for a user ------------------------------------------------------------------ */

/* The copies that the repository wants, if it is an ordinary one on the disks; otherwise 0. */
static unsigned plain_copies(struct catalog_txn *txn, struct bytes repository)
{
    struct replication_setting setting;

    catalog_setting(txn, repository, &setting);
    return setting.store == STORE_DISK && !repository_is_evictable(txn, repository) ? setting.copies
                                                                                    : 0;
}

struct user_renaming copies_renaming_of(struct catalog_txn *txn, struct bytes from, struct bytes to)
{
    struct user_renaming renaming = {.txn = txn, .from = from, .to = to};
    unsigned copies = plain_copies(txn, from);
    struct replication_setting cluster;

    catalog_setting(txn, BYTES_NONE, &cluster);
    renaming.is_plain = !replays_below(txn, LEVEL_5) && copies > 0 &&
                        copies == plain_copies(txn, to);
    renaming.copies = copies == cluster.copies ? 0 : copies;
    return renaming;
}

/* Returns true only if count_added() and count_removed() would leave the content's record as it is:
 * it has what both names want, and count_removed() would stop at the new name as the first user. */
static bool keeps_count(const struct user_renaming *renaming, const struct digest *digest)
{
    struct table_key reserved = reserved_prefix(digest);
    struct catalog_txn *txn = renaming->txn;
    struct blob_record blob;
    struct bytes user;

    if (!renaming->is_plain || catalog_blob(txn, digest, &blob) != OK ||
        blob.copies != renaming->copies || blob.store != STORE_DISK || blob.is_replaceable ||
        blob.is_unfiled) {
        return false;
    }
    ROW_FOR_EACH (row, table_cursor_under(txn, TABLE_USERS_OF, table_key_view(&reserved))) {
        return false;
    }
    CONTENT_USER_FOR_EACH (user, txn, digest) {
        if (!bytes_equal(user, renaming->from)) {
            return bytes_compare(user, renaming->to) > 0;
        }
    }
    return true;
}

void copies_user_rename(const struct user_renaming *renaming, const struct digest *digest)
{
    struct table_key key;
    enum error error;

    if (!keeps_count(renaming, digest)) {
        copies_user_add(renaming->txn, renaming->to, digest);
        copies_user_remove(renaming->txn, renaming->from, digest);
        return;
    }
    key = user_key(digest, renaming->to);
    table_put(renaming->txn, TABLE_USERS_OF, table_key_view(&key), BYTES_NONE);
    key = user_key(digest, renaming->from);
    error = table_delete(renaming->txn, TABLE_USERS_OF, table_key_view(&key));
    CHECK(error == OK);
}

/* --- reservations ----------------------------------------------------------------------------- */

void copies_reserve(struct catalog_txn *txn, struct bytes holder, const struct digest *digest,
                    unsigned copies)
{
    struct table_key key = reserved_prefix(digest), by_holder = holder_prefix(holder);
    unsigned checked = 0;

    PRE(copies > 0 && copies <= COPIES_MAX && !replays_below(txn, LEVEL_8));
    table_key_add(&key, holder);
    table_key_add_digest(&by_holder, digest);
    if (copies > number_get(txn, TABLE_USERS_OF, table_key_view(&key))) {
        number_put(txn, TABLE_USERS_OF, table_key_view(&key), copies);
        table_put(txn, TABLE_USERS_OF, table_key_view(&by_holder), BYTES_NONE);
    }
    count_for_users(txn, digest, BYTES_NONE, &checked);
}

bool catalog_is_reserved(struct catalog_txn *txn, struct bytes holder, const struct digest *digest)
{
    struct table_key key = reserved_prefix(digest);

    table_key_add(&key, holder);
    return number_get(txn, TABLE_USERS_OF, table_key_view(&key)) > 0;
}

bool catalog_is_reserved_by_any(struct catalog_txn *txn, const struct digest *digest)
{
    struct table_key prefix = reserved_prefix(digest), key;

    return table_first_key(table_cursor_under(txn, TABLE_USERS_OF, table_key_view(&prefix)), &key);
}

/* False: the holder has no reservation. */
static bool first_reservation(struct catalog_txn *txn, struct bytes holder, struct table_key *key,
                              struct digest *digest)
{
    struct table_key prefix = holder_prefix(holder);

    table_key_add(&prefix, BYTES_NONE);
    if (!table_first_key(table_cursor_under(txn, TABLE_USERS_OF, table_key_view(&prefix)), key)) {
        return false;
    }
    key_last_digest(table_key_view(key), prefix.size - 1, digest);
    return true;
}

void copies_end_reservations(struct catalog_txn *txn, struct bytes holder)
{
    struct table_key by_holder;
    struct digest digest;

    while (first_reservation(txn, holder, &by_holder, &digest)) {
        struct table_key key = reserved_prefix(&digest);
        unsigned checked = 0;
        enum error error = table_delete(txn, TABLE_USERS_OF, table_key_view(&by_holder));

        CHECK(error == OK);
        table_key_add(&key, holder);
        error = table_delete(txn, TABLE_USERS_OF, table_key_view(&key));
        CHECK(error == OK);
        count_for_users(txn, &digest, BYTES_NONE, &checked);
    }
}

bool catalog_has_reservations(struct catalog_txn *txn, struct bytes holder)
{
    struct table_key key;
    struct digest digest;

    return first_reservation(txn, holder, &key, &digest);
}

/* --- recounting all content ------------------------------------------------------------------- */

void copies_recount(struct catalog_txn *txn)
{
    table_put(txn, TABLE_META, COPIES_CURSOR_KEY, BYTES_NONE);
}

bool catalog_copies_are_due(struct catalog_txn *txn)
{
    struct bytes value;

    return table_get(txn, TABLE_META, COPIES_CURSOR_KEY, &value) == OK;
}

void command_blob_copies(struct buffer *out, const struct command_id *id, struct bytes actor)
{
    command_begin(out, COMMAND_BLOB_COPIES, id, actor);
    pack_nil(out);
}

/* --- blob.copies: nil ------------------------------------------------------------------------- */

void apply_blob_copies(const struct command_context *context, struct unpacker *body,
                       struct outcome *outcome)
{
    uint8_t packed[DIGEST_RAW_MAX + 1];
    struct catalog_txn *txn = context->txn;
    struct digest digests[COPIES_RECOUNT_MAX], digest, cursor = {};
    struct blob_record blob;
    unsigned checked = 0;
    struct bytes value;
    enum error error;
    size_t n = 0, n_digests = 0;

    (void)unpack_nil(body);
    if (!body_check(body, outcome) || table_get(txn, TABLE_META, COPIES_CURSOR_KEY, &value) != OK) {
        return; /* Another node's proposal has finished the recount. */
    }
    if (value.size > 0 && digest_unpack(value, &cursor) != OK) {
        fail_stop(
            "the metadata database is damaged: cannot decode the progress of counting copies");
    }
    if (objects_forget(txn)) {
        return;
    }
    BLOB_FOR_EACH (digest, blob, txn, &cursor) {
        digests[n_digests++] = digest;
        if (n_digests == COPIES_RECOUNT_MAX) {
            break;
        }
    }
    for (; n < n_digests && checked < USERS_RECOUNT_MAX; n++) {
        count_for_users(txn, &digests[n], BYTES_NONE, &checked);
    }
    if (n == COPIES_RECOUNT_MAX || n < n_digests) {
        size_t size = digest_pack(&digests[n - 1], packed);

        table_put(txn, TABLE_META, COPIES_CURSOR_KEY, bytes_of(packed, size));
    } else {
        error = table_delete(txn, TABLE_META, COPIES_CURSOR_KEY);
        CHECK(error == OK);
    }
}

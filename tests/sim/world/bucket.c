#include "tests/sim/world/bucket.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "raft/core.h"
#include "store/catalog/bucket/bucket.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/content/wanted_copies.h"
#include "tests/sim/world/carry.h"
#include "tests/sim/world/engine.h"
#include "tests/sim/world/files_private.h"
#include "tests/sim/world/world.h"

#include <raft.h>

constexpr unsigned BEGUN_MAX_US = 1000000; /* In place of a day. */
constexpr unsigned RETRY_US = 1000000;
constexpr unsigned DUE_MAX = 16;
#define ACTOR bytes_of_string("admin")

/* What the bucket did to an object without telling anybody. */
enum fate { FATE_NONE, FATE_LIED, FATE_LOST, FATE_ARCHIVED };

/* A name that a host has seen in its catalog. */
struct object {
    struct object *next;
    struct object_name name;
    unsigned content;
    uint64_t generation;
    bool *is_there; /* Its key in the bucket, which bugs share between names. */
    uint64_t seen_us;
    struct host *writer; /* NULL: nothing was sent. */
    uint64_t life;       /* The writer's life, which identifies its process. */
    uint64_t told_us;    /* When the writer hears that the PUT is done; UINT64_MAX: never again. */
    uint64_t delete_us;  /* When the last DELETE was sent. */
    bool is_deleted;     /* It was answered. */
    enum fate fault;
    bool was_read;      /* With success, so that a host may rely on it. */
    uint64_t stored_ms; /* A time of the log at which its record had it; 0: none is known. */
};

static struct object *objects;

/* Some bugs need a bucket with every seed. `--bug digest-key` names each object in a bucket by its
 * digest alone, which loses content. `generation-key` and `stored-unbegun` break other rules for
 * the names of objects, and also lose content. */
bool bucket_is_there(void)
{
    const struct world *world = world_current();

    return world->seed % 11 == 4 || world->bug == BUG_KEY_OF_DIGEST ||
           world->bug == BUG_KEY_OF_GENERATION || world->bug == BUG_STORED_UNBEGUN ||
           world->bug == BUG_RECORD_BELIEVED;
}

void bucket_reset(void)
{
    objects = NULL;
}

static struct object *object_find(const struct object_name *name)
{
    struct object *object = objects;

    while (object != NULL && object->name.number != name->number) {
        object = object->next;
    }
    return object;
}

static struct object *object_of(struct catalog_txn *txn, const struct object_name *name)
{
    enum bug bug = world_current()->bug;
    struct object *object = object_find(name);
    struct blob_record blob;
    struct digest digest;

    if (object != NULL) {
        return object;
    }
    object = seed_alloc(sizeof *object);
    *object = (struct object){.next = objects, .name = *name, .seen_us = engine_now()};
    for (content_digest(0, &digest); !digest_equal(&digest, &name->digest);) {
        content_digest(++object->content, &digest);
    }
    object->generation = catalog_blob(txn, &digest, &blob) == OK ? blob.generation : 0;
    object->is_there = seed_alloc(sizeof(bool));
    *object->is_there = false;
    for (const struct object *other = objects; other != NULL; other = other->next) {
        if (other->content == object->content &&
            (bug == BUG_KEY_OF_DIGEST ||
             (bug == BUG_KEY_OF_GENERATION && other->generation == object->generation))) {
            object->is_there = other->is_there;
        }
    }
    objects = object;
    return object;
}

bool bucket_has(unsigned content, const struct blob_record *blob)
{
    const struct object *object = object_find(&(struct object_name){.number = blob->object});

    return object != NULL && object->content == content && *object->is_there &&
           object->fault == FATE_NONE;
}

/* --- a bucket that cannot be trusted ---------------------------------------------------------- */

/* No check helps against a fault that comes after it, so only objects that nobody has read yet are
 * spoiled. Then every loss is the cluster's mistake. */
static void spoil(struct object *object, enum fate fault)
{
    static const char *const verbs[] = {[FATE_LIED] = "only pretends to store",
                                        [FATE_LOST] = "loses",
                                        [FATE_ARCHIVED] = "archives"};

    if (!world_current()->is_calm && !object->was_read && object->fault == FATE_NONE) {
        trace_line("bucket: %s content %u, %016llx", verbs[fault], object->content,
                   (unsigned long long)object->name.number);
        object->fault = fault;
    }
}

/* A host reads the object in order to rely on it. */
static bool read_object(struct object *object)
{
    bool is_good = *object->is_there && object->fault == FATE_NONE;

    object->was_read = object->was_read || is_good;
    return is_good;
}

static void check_releases(struct catalog_txn *txn, struct object *object,
                           const struct blob_record *blob)
{
    if (blob->has_object && object->stored_ms == 0) {
        object->stored_ms = catalog_last_stamp(txn);
    }
    for (size_t i = 0; i < blob->n_releases && blob_is_cold(blob); i++) {
        if (object->fault != FATE_NONE && blob->releases[i].time_ms > object->stored_ms) {
            violation("a copy of content %u was given up for an object that cannot be read",
                      object->content);
        }
    }
}

/* --- requests and commands -------------------------------------------------------------------- */

static uint64_t delay_us(void)
{
    return draw(1000, !world_current()->is_calm && one_in(3) ? 4 * BEGUN_MAX_US : 50000);
}

static void arrive(void *data, uint64_t is_put)
{
    struct object *object = data;

    trace_line("bucket: %s of content %u, %016llx", is_put ? "PUT" : "DELETE", object->content,
               (unsigned long long)object->name.number);
    *object->is_there = is_put;
    object->is_deleted = object->is_deleted || !is_put;
}

/* Now and then a first try, which its sender gave up, arrives as well. Returns when it arrives. */
static uint64_t send_request(struct object *object, bool is_put)
{
    uint64_t at_us = engine_now() + delay_us();

    engine_at(at_us, arrive, object, is_put);
    if (one_in(4)) {
        engine_at(at_us + delay_us(), arrive, object, is_put);
    }
    return at_us;
}

static struct buffer command_start(struct command_id *id)
{
    struct buffer command;

    buffer_init(&command, COMMAND_MAX);
    command_id_make(id);
    return command;
}

static void propose(struct host *host,
                    void (*encode)(struct buffer *out, const struct command_id *id, uint64_t member,
                                   const struct object_name *names, size_t n),
                    const struct object_name *name)
{
    struct command_id id;
    struct buffer command = command_start(&id);

    encode(&command, &id, host->node_id, name, 1);
    files_propose(host, &command, false);
}

/* --- every host ------------------------------------------------------------------------------- */

static void write_objects(struct host *host, struct catalog_txn *txn)
{
    struct object_record begun;
    struct object_name name;
    struct digest digest;

    OBJECT_WANTED_FOR_EACH(digest, txn, host->node_id, NULL, 0, NULL)
    {
        if (one_in(2)) { /* Also if a name is begun already. */
            name = (struct object_name){digest, draw(OBJECT_ADOPTED + 1, UINT64_MAX - 1)};
            propose(host, command_bucket_begin, &name);
        }
    }
    OBJECT_BEGUN_FOR_EACH(begun, txn)
    {
        struct object *object = object_of(txn, &begun.name);

        if (begun.writer == host->node_id && object->writer == NULL) {
            object->writer = host;
            object->life = host->life;
            object->told_us = send_request(object, true) + delay_us();
            if (one_in(8)) {
                spoil(object, FATE_LIED);
            }
        }
    }
    for (struct object *object = objects; object != NULL; object = object->next) {
        if (object->writer == host && object->life == host->life &&
            object->told_us < engine_now()) {
            if (world_current()->bug == BUG_STORED_UNBEGUN) {
                propose(host, command_bucket_begin, &object->name);
            }
            propose(host, command_bucket_stored, &object->name);
            object->told_us = one_in(4) ? engine_now() + delay_us() : UINT64_MAX;
        }
    }
}

static void evict(struct host *host, struct catalog_txn *txn)
{
    struct blob_record blob;
    struct digest digest;

    BLOB_CACHED_FOR_EACH(digest, txn, host->node_id, NULL)
    {
        if (!world_current()->is_calm && one_in(4) && catalog_blob(txn, &digest, &blob) == OK) {
            struct object *object = object_of(txn, &(struct object_name){digest, blob.object});
            bool is_read = world_current()->bug == BUG_RECORD_BELIEVED || read_object(object);

            files_release(host, txn, object->content, &blob, is_read ? blob.object : 0, false);
        }
    }
}

/* A catalog that is behind may name objects that are deleted by now. Objects are also reported as
 * lost by mistake, and found again. One that is spoiled is noticed late. */
static void verify(struct host *host, struct catalog_txn *txn)
{
    bool is_calm = world_current()->is_calm;

    for (unsigned i = 0; i < LAYERS; i++) {
        struct object_name name;
        struct blob_record blob;
        struct object *object;

        content_digest(i, &name.digest);
        if (catalog_blob(txn, &name.digest, &blob) != OK || blob.object == 0) {
            continue;
        }
        name.number = blob.object;
        object = object_of(txn, &name);
        if (one_in(20)) {
            spoil(object, one_in(2) ? FATE_LOST : FATE_ARCHIVED);
        }
        check_releases(txn, object, &blob);
        if (!*object->is_there && catalog_txn_index(txn) >= world_current()->checks.highest) {
            violation("the record of content %u has an object that the bucket lacks", i);
        } else if (!blob.has_object && one_in(10) && read_object(object)) {
            propose(host, command_bucket_found, &name);
        } else if (is_calm ? blob.has_object && object->fault != FATE_NONE : one_in(40)) {
            propose(host, command_bucket_lost, &name);
        }
    }
}

/* --- the leader ------------------------------------------------------------------------------- */

static void set_up(struct host *host, struct catalog_txn *txn)
{
    const struct bucket_record bucket = {.name = bytes_of_string("sim"),
                                         .endpoint = bytes_of_string("http://bucket"),
                                         .region = bytes_of_string("here"),
                                         .keep_deleted_ms = 100};
    const struct replication_setting setting = {COPIES_DEFAULT, WRITE_QUORUM_DEFAULT,
                                                world_current()->seed % 3 == 0 ? STORE_BOTH
                                                                               : STORE_BUCKET};
    struct command_id id;
    struct buffer command = command_start(&id);

    if (!catalog_has_bucket(txn)) {
        command_bucket_put(&command, &id, ACTOR, &bucket, false);
    } else if (!catalog_settings_name_bucket(txn)) {
        command_settings_put(&command, &id, ACTOR, BYTES_NONE, &setting);
    } else {
        command_blob_copies(&command, &id, ACTOR);
    }
    files_propose(host, &command, false);
}

static void remove_objects(struct host *host, struct catalog_txn *txn)
{
    struct object_record due[DUE_MAX], begun;
    size_t n = catalog_objects_due(txn, files_log_time(host), 0, due, DUE_MAX);

    OBJECT_BEGUN_FOR_EACH(begun, txn)
    {
        if (object_of(txn, &begun.name)->seen_us + BEGUN_MAX_US < engine_now()) {
            propose(host, command_bucket_abandon, &begun.name);
        }
    }
    for (size_t i = 0; i < n; i++) {
        struct object *object = object_of(txn, &due[i].name);

        if (object->is_deleted) {
            object->is_deleted = false;
            propose(host, command_bucket_gone, &object->name);
        } else if (object->delete_us + RETRY_US < engine_now()) {
            object->delete_us = engine_now();
            (void)send_request(object, false);
        }
    }
}

void bucket_turn(struct host *host, struct catalog_txn *txn)
{
    if (!bucket_is_there()) {
        return;
    }
    verify(host, txn);
    write_objects(host, txn);
    evict(host, txn);
    if (host->consensus->raft.state != RAFT_LEADER) {
        return;
    }
    if (!catalog_settings_name_bucket(txn) || catalog_copies_are_due(txn)) {
        set_up(host, txn);
    }
    remove_objects(host, txn);
}

bool bucket_is_settled(struct catalog_txn *txn)
{
    for (unsigned i = 0; i < LAYERS && bucket_is_there(); i++) {
        struct blob_record blob;
        struct digest digest;

        content_digest(i, &digest);
        if (catalog_blob(txn, &digest, &blob) == OK && !(blob.has_object && bucket_has(i, &blob))) {
            return false;
        }
    }
    return table_count(txn, TABLE_OBJECTS) == 0;
}

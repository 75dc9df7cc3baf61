/* Mounting a blob:
 *
 *   find a source --> blob.mount in the log --> callback
 *      |    ^
 *      v    |   once, if this node knows no source: the handler starts over
 *   read-index round
 *
 * The callback gets NULL if there is no source or no quorum, or if the entry is refused. The mount
 * holds its exchange until then. */

#include "node/registry/mount.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/core/control/control.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/before_handler.h"
#include "node/http/exchange.h"
#include "node/http/handler/fresh.h"
#include "node/http/handler/propose.h"
#include "node/http/handler/pull_rule.h"
#include "node/http/remote_name.h"
#include "node/http/view.h"
#include "raft/consensus.h"
#include "store/catalog/access/users.h"
#include "store/catalog/cached/quota_room.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/caches.h"
#include "store/catalog/name.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/table.h"

#include <stdlib.h>

struct mount {
    struct exchange *exchange;
    struct digest digest;
    struct control_propose propose;
    upload_mount_cb cb;
};

/* A cache would evict its images even for a blob that can never fit. The upload that follows
 * instead is refused with the reason. */
static bool has_room(struct exchange *exchange, struct catalog_txn *txn,
                     const struct digest *digest, uint64_t size)
{
    struct bytes target = exchange_parameter(exchange, "name");

    return !catalog_is_cache(txn, target) ||
           catalog_quota_room(txn, target, digest, size, agreed_time_ms(exchange_worker(exchange)),
                              NULL) == OK;
}

static bool may_mount(struct exchange *exchange, struct catalog_txn *txn,
                      const struct digest *digest, struct bytes from)
{
    struct pullable found;

    /* The right last: the mount relies on every right that is found. */
    return pullable_find(exchange_worker(exchange), txn, from, PULLABLE_BLOB, digest, &found,
                         NULL) == OK &&
           remote_lets_pull(txn, from) && has_room(exchange, txn, digest, found.blob.size) &&
           exchange_may_in(exchange, txn, ACTION_PULL, from);
}

/* A copy of the source's name; NULL: there is no source. */
static char *mount_source(struct exchange *exchange, const struct digest *digest, struct bytes from)
{
    struct catalog_txn txn;
    char *source = NULL;
    unsigned seen = 0;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    if (from.size == 0) {
        REPOSITORY_FOR_EACH (from, &txn, BYTES_NONE) {
            source = may_mount(exchange, &txn, digest, from) ? bytes_to_string(from) : NULL;
            if (source != NULL || ++seen == MOUNT_SEARCH_MAX) {
                break;
            }
        }
    } else if (repository_name_is_valid(from) && may_mount(exchange, &txn, digest, from)) {
        source = bytes_to_string(from);
    }
    catalog_read_end(&txn);
    return source;
}

static void mount_propose_cb(struct control_propose *propose, enum error error,
                             const struct command_result *result)
{
    struct mount *mount = container_of(propose, struct mount, propose);
    struct exchange *exchange = mount->exchange;

    if (error == OK && result->error == OK) {
        exchange_set_index(exchange, result->index);
    }
    /* Too few copies also count as a refusal: the client then pushes the blob, which creates
     * them. */
    mount->cb(exchange, error == OK && result->error == OK ? &mount->digest : NULL);
    free(mount);
    exchange_release(exchange);
}

static void mount_propose(struct mount *mount, const char *source)
{
    struct exchange *exchange = mount->exchange;
    struct command_id id;

    command_id_make(&id);
    buffer_init(&mount->propose.bytes, COMMAND_SIZE_MAX);
    command_blob_mount(&mount->propose.bytes, &id, exchange_actor(exchange),
                       exchange_parameter(exchange, "name"), bytes_of_string(source),
                       &mount->digest);
    exchange_propose_with(exchange, &mount->propose, PROPOSE_ANNOUNCED | PROPOSE_MAY_BE_UNSEEN,
                          mount_propose_cb);
}

void upload_mount(struct exchange *exchange, const struct digest *digest, struct bytes from,
                  upload_mount_cb cb)
{
    char *source = mount_source(exchange, digest, from);
    struct mount *mount;

    if (source == NULL && !exchange_view_is(exchange, FRESH_IF_POSSIBLE)) {
        /* This node may not have the link yet, or the source's newest name. */
        exchange_read_fresh(exchange, FRESH_IF_POSSIBLE, exchange_start_over);
        return;
    }
    if (source == NULL) {
        cb(exchange, NULL);
        return;
    }
    mount = memory_zero(sizeof *mount);
    mount->exchange = exchange;
    mount->digest = *digest;
    mount->cb = cb;
    exchange_hold(exchange);
    mount_propose(mount, source);
    free(source);
}

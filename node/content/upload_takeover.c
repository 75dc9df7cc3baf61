#include "node/content/upload_takeover.h"

#include "base/log.h"
#include "node/content/content.h"
#include "node/content/relay_targets.h"
#include "node/content/upload_accounts.h"
#include "node/content/upload_id.h"
#include "node/content/upload_table.h"
#include "node/core/worker.h"
#include "store/blobs/upload.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* Call with the lock held. The session is checked out afterwards. */
static void turn_into_upload(struct session *copy)
{
    const struct upload_id id = upload_id_fixed(bytes_of_string(copy->uuid), copy->uploads->self);

    /* If the first node returns, it must not begin the same copy again. */
    uploads_note_forgotten(copy->uploads, bytes_of_string(copy->uuid));
    memcpy(copy->uuid, id.text, sizeof copy->uuid);
    free(copy->repository);
    copy->repository = copy->copied_repository;
    copy->copied_repository = NULL;
    free(copy->actor);
    copy->actor = bytes_to_string(bytes_of_string(copy->account->name));
    copy->account->begun++;
    copy->is_busy = true;
    copy->is_cut = false;
}

enum upload_presence upload_take_over(struct worker *worker, struct bytes uuid,
                                      struct bytes repository, struct bytes actor)
{
    struct uploads *uploads = worker->content->uploads;
    enum upload_presence presence = UPLOAD_HERE;
    struct session *copy, *taken = NULL;

    uv_mutex_lock(&uploads->lock);
    copy = uploads_largest_copy(uploads, uuid);
    if (session_named(uploads, uuid, false) != NULL) {
        presence = UPLOAD_HERE; /* Another request was quicker. */
    } else if (copy == NULL || repository.size == 0 ||
               !bytes_equal_string(repository, copy->copied_repository) ||
               !bytes_equal_string(actor, copy->account->name)) {
        presence = UPLOAD_USED;
    } else if (copy->is_busy) {
        copy->is_wanted = true;
        presence = UPLOAD_COPIED;
    } else {
        taken = copy;
        turn_into_upload(taken);
    }
    uv_mutex_unlock(&uploads->lock);
    if (taken != NULL) {
        LOG_INFO("upload %s has lost its node, and continues here at %" PRIu64 " bytes",
                 taken->uuid, upload_size(taken->upload));
        relay_choose(worker, taken, false);
        relay_checkin(worker, taken);
    }
    return presence;
}

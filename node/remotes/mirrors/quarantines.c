#include "node/remotes/mirrors/quarantines.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/json.h"
#include "base/log.h"
#include "node/core/worker.h"
#include "node/remotes/answer.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

#include <string.h>

/*   list the holds there --> compare --> for each difference: hold.put or hold.lift
 *
 * Checks of several repositories may do this at once, and propose the same changes. */

static void change_next(struct quarantines_fetch *fetch);

static void fetch_over(struct quarantines_fetch *fetch)
{
    buffer_release(&fetch->changes);
    fetch->cb(fetch);
}

static void proposed_cb(struct control_propose *request, enum error error,
                        const struct command_result *result)
{
    struct quarantines_fetch *fetch = request->data;

    if (error != OK) {
        fetch->error = fail(&fetch->why, error, "the Raft log cannot accept them now");
        fetch_over(fetch);
        return;
    }
    if (result->error != OK && result->error != ERROR_EXISTS && result->error != ERROR_NOT_FOUND) {
        fetch->error = result->error;
        fetch->why = result->why;
        fetch->has_failed = true;
    }
    change_next(fetch);
}

static void change_next(struct quarantines_fetch *fetch)
{
    struct hold_change change;
    struct command_id id;

    if (fetch->is_canceled || fetch->next == fetch->changes.size) {
        fetch_over(fetch);
        return;
    }
    memcpy(&change, fetch->changes.data + fetch->next, sizeof change);
    fetch->next += sizeof change;
    /* The hold may have been meant to give way to one that could not be set. */
    if (change.is_lifted && fetch->has_failed) {
        fetch_over(fetch);
        return;
    }
    command_id_make(&id);
    buffer_init(&fetch->propose.bytes, COMMAND_SIZE_MAX);
    command_hold_change(&fetch->propose.bytes, &id, &fetch->follower, &change);
    control_propose(fetch->worker, &fetch->propose, proposed_cb);
}

static void listed_cb(struct remote_ask *ask, const struct remote_answer *answer, uint64_t age_ms)
{
    struct quarantines_fetch *fetch = container_of(ask, struct quarantines_fetch, ask);
    enum error error = answer->error;
    struct catalog_txn txn;
    json_t *list = NULL;

    (void)age_ms;
    fetch->why = answer->why;
    if (error == ERROR_NOT_FOUND || error == ERROR_UNAUTHORIZED) {
        LOG_INFO("%s: cannot get the list of quarantines: %s", fetch->follower.mirror,
                 answer->why.text);
        fetch_over(fetch);
        return;
    }
    if (error == OK) {
        error = json_parse_foreign(buffer_view(&answer->content), REMOTE_ANSWER_MAX,
                                   JSON_TOKENS_MAX, &list, &fetch->why);
    }
    if (error == OK) {
        catalog_read(fetch->worker->catalog, &txn);
        error = followed_holds_compare(&txn, &fetch->follower, list, &fetch->changes, &fetch->why);
        catalog_read_end(&txn);
        json_decref(list);
    }
    fetch->error = error;
    change_next(fetch);
}

void quarantines_fetch_start(struct worker *worker, struct quarantines_fetch *fetch,
                             struct bytes remote, const struct hold_follower *follower,
                             quarantines_fetch_cb cb)
{
    void *data = fetch->data;

    *fetch =
        (struct quarantines_fetch){.data = data, .worker = worker, .cb = cb, .follower = *follower};
    fetch->propose.data = fetch;
    buffer_init(&fetch->changes, HOLD_CHANGES_MAX * sizeof(struct hold_change));
    remote_ask_document(worker, &fetch->ask, remote, "api/v1/holds?hidden=true", listed_cb);
}

void quarantines_fetch_cancel(struct quarantines_fetch *fetch)
{
    fetch->is_canceled = true;
}

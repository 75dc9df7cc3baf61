#include "node/remotes/mirrors/receipts.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/core/control/control.h"
#include "node/core/worker.h"
#include "node/remotes/answer.h"
#include "node/remotes/mirrors/receipt.h"
#include "promotion/record/promotion.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/mirrors/receipts.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*   list the image's promotions there --> for each: get its receipt --> check it --> log
 *
 * Receipts that the other cluster refuses, or that are not valid, are skipped with a log message.
 * Every other failure ends the fetch. The fetch owns the list of promotions until its callback. */

static void promotion_next(struct receipts_fetch *fetch);

static void fetch_over(struct receipts_fetch *fetch)
{
    json_decref(fetch->promotions);
    fetch->promotions = NULL;
    fetch->cb(fetch);
}

static void fetch_fail(struct receipts_fetch *fetch, enum error error, const struct reason *why)
{
    fetch->error = error;
    fetch->why = *why;
    fetch_over(fetch);
}

/* --- asking the other cluster ----------------------------------------------------------------- */

static void ask_for(struct receipts_fetch *fetch, const char *path, remote_ask_cb cb)
{
    remote_ask_document(fetch->worker, &fetch->ask, bytes_of_string(fetch->remote), path, cb);
}

/* True if the other cluster refused the request, rather than not answering. */
static bool is_refusal(enum error error)
{
    return error == ERROR_NOT_FOUND || error == ERROR_UNAUTHORIZED;
}

/* --- one receipt ------------------------------------------------------------------------------ */

static const char *current(const struct receipts_fetch *fetch)
{
    const char *id = json_member_string(json_array_get(fetch->promotions, fetch->next), "id");

    return id != NULL ? id : "";
}

static void proposed_cb(struct control_propose *request, enum error error,
                        const struct command_result *result)
{
    struct receipts_fetch *fetch = request->data;

    if (error != OK) {
        fetch_fail(fetch, ERROR_UNAVAILABLE,
                   &(struct reason){"the Raft log cannot accept the receipt now"});
        return;
    }
    if (result->error != OK) {
        fetch_fail(fetch, ERROR_UNAVAILABLE, &result->why);
        return;
    }
    fetch->next++;
    promotion_next(fetch);
}

static void propose(struct receipts_fetch *fetch, const struct read_receipt *content,
                    struct bytes envelope)
{
    const struct receipt receipt = {.id = bytes_of_string(current(fetch)),
                                    .remote = bytes_of_string(fetch->remote),
                                    .envelope = envelope};
    struct digest *images = memory_alloc_array(RECEIPT_DIGESTS_MAX, sizeof *images);
    size_t n = receipt_images(content, images, RECEIPT_DIGESTS_MAX);
    struct command_id id;

    command_id_make(&id);
    buffer_init(&fetch->propose.bytes, COMMAND_SIZE_MAX);
    command_mirror_receipt(&fetch->propose.bytes, &id, BYTES_LITERAL("caisson"), &receipt, images,
                           n);
    free(images);
    fetch->propose.data = fetch;
    control_propose(fetch->worker, &fetch->propose, proposed_cb);
}

/* Check that it is the requested receipt. */
static enum error check(const struct receipts_fetch *fetch, const struct read_receipt *content,
                        struct reason *why)
{
    const char *id = json_member_string(content->promotion, "id");

    return id != NULL && strcmp(id, current(fetch)) == 0
               ? OK
               : fail(why, ERROR_INVALID, "it belongs to another promotion");
}

static void receipt_cb(struct remote_ask *ask, const struct remote_answer *answer, uint64_t age_ms)
{
    struct receipts_fetch *fetch = container_of(ask, struct receipts_fetch, ask);
    struct bytes body = buffer_view(&answer->content);
    enum error error = answer->error;
    struct read_receipt content = {.statement = NULL};
    struct reason problem = answer->why;

    (void)age_ms;
    if (fetch->is_canceled || (error != OK && !is_refusal(error))) {
        fetch_fail(fetch, error, &problem);
        return;
    }
    if (error == OK && body.size > RECEIPT_SIZE_MAX) {
        error = fail(&problem, ERROR_TOO_LARGE, "it has more than %u bytes", RECEIPT_SIZE_MAX);
    }
    if (error == OK) {
        error = receipt_read(body, &content, &problem);
    }
    if (error == OK) {
        error = check(fetch, &content, &problem);
    }
    if (error == OK) {
        propose(fetch, &content, body);
    } else {
        LOG_INFO("%s: the receipt of promotion %s was not copied: %s", fetch->remote,
                 current(fetch), problem.text);
        fetch->next++;
        promotion_next(fetch);
    }
    json_decref(content.statement);
}

/* --- all of them ------------------------------------------------------------------------------ */

/* True if the receipt of the current promotion has to be requested. */
static bool is_wanted(const struct receipts_fetch *fetch)
{
    const json_t *promotion = json_array_get(fetch->promotions, fetch->next);
    const char *state = json_member_string(promotion, "state");
    struct bytes id = bytes_of_string(current(fetch));
    struct receipt receipt;
    struct catalog_txn txn;
    bool is_missing;

    if (id.size != PROMOTION_ID_SIZE || state == NULL ||
        strcmp(state, promotion_state_name(PROMOTION_COMMITTED)) != 0) {
        return false;
    }
    catalog_read(fetch->worker->catalog, &txn);
    is_missing = catalog_receipt(&txn, id, &receipt) != OK &&
                 !receipt_is_too_old(&txn, bytes_of_string(fetch->remote), id);
    catalog_read_end(&txn);
    return is_missing;
}

static void promotion_next(struct receipts_fetch *fetch)
{
    char path[64 + PROMOTION_ID_SIZE];

    while (fetch->next < json_array_size(fetch->promotions) && !is_wanted(fetch)) {
        fetch->next++;
    }
    if (fetch->is_canceled || fetch->next == json_array_size(fetch->promotions)) {
        fetch_over(fetch);
        return;
    }
    snprintf(path, sizeof path, "api/v1/promotions/%s/receipt", current(fetch));
    ask_for(fetch, path, receipt_cb);
}

static void image_cb(struct remote_ask *ask, const struct remote_answer *answer, uint64_t age_ms)
{
    struct receipts_fetch *fetch = container_of(ask, struct receipts_fetch, ask);
    struct bytes body = buffer_view(&answer->content);
    enum error error = answer->error;
    json_t *about = NULL;
    struct reason problem = answer->why;

    (void)age_ms;
    if (error == OK) {
        error = json_parse_foreign(body, REMOTE_ANSWER_MAX, JSON_TOKENS_MAX, &about, &problem);
    }
    if (error == OK) {
        fetch->promotions = json_incref(json_object_get(about, "promotions"));
        promotion_next(fetch);
    } else if (is_refusal(error)) {
        LOG_INFO("%s: cannot get the receipts: %s", fetch->remote, problem.text);
        fetch_over(fetch);
    } else {
        fetch_fail(fetch, error, &problem);
    }
    json_decref(about);
}

void receipts_fetch_start(struct worker *worker, struct receipts_fetch *fetch, const char *remote,
                          const struct digest *image, receipts_fetch_cb cb)
{
    void *data = fetch->data;
    char digest[DIGEST_TEXT_MAX], path[32 + DIGEST_TEXT_MAX];

    *fetch = (struct receipts_fetch){.data = data, .worker = worker, .cb = cb};
    snprintf(fetch->remote, sizeof fetch->remote, "%s", remote);
    digest_format(image, digest);
    snprintf(path, sizeof path, "api/v1/digests/%s", digest);
    ask_for(fetch, path, image_cb);
}

void receipts_fetch_cancel(struct receipts_fetch *fetch)
{
    fetch->is_canceled = true;
}

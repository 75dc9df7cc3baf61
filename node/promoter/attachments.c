#include "node/promoter/attachments.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/content/manifest_load.h"
#include "node/content/manifest_parse.h"
#include "node/content/replicate.h"
#include "node/core/control/control.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/evaluation/merge.h"
#include "promotion/record/promotion.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>

/* One merge at a time:
 *
 *   find the tag --> load ours --> load theirs --> unite --> replicate --> attachment.merge
 *
 * A manifest that cannot be read, two manifests of different kinds, too few durable copies or a
 * refused command end the merge. finish() logs the reason, and the promoter tries again when it
 * finds the tag again. Meanwhile struct attachments owns both manifests, and the names that merge
 * borrows; finish() releases them. Closing waits for that. */

struct attachments {
    struct worker *worker;
    bool is_busy, is_closing;
    bool may_search, is_found; /* These belong to the thread that searches. */
    void (*closed_cb)(void *data);
    void *closed_data;
    /* The merge under way. */
    char promotion[PROMOTION_ID_SIZE + 1];
    char media_type[MEDIA_TYPE_MAX + 1];
    struct buffer names; /* Source, target and tag, one after the other. */
    struct attachment_merge merge;
    struct buffer ours, united;
    struct digest digest;
    struct manifest manifest;
    struct manifest_load load_ours, load_theirs;
    struct replicate replicate;
    struct control_propose propose;
};

struct attachments *attachments_open(struct worker *worker)
{
    struct attachments *attachments = memory_zero(sizeof *attachments);

    attachments->worker = worker;
    return attachments;
}

static void closed(struct attachments *attachments)
{
    attachments->closed_cb(attachments->closed_data);
    free(attachments);
}

void attachments_close(struct attachments *attachments, void (*closed_cb)(void *data), void *data)
{
    PRE(!attachments->is_closing);
    attachments->is_closing = true;
    attachments->closed_cb = closed_cb;
    attachments->closed_data = data;
    if (attachments->is_found) {
        buffer_release(&attachments->names);
    }
    if (!attachments->is_busy) {
        closed(attachments);
    }
}

static void finish(struct attachments *attachments, const char *why)
{
    PRE(attachments->is_busy);
    LOG_INFO("attachments under %.*s of promotion %s: %s", BYTES_ARG(attachments->merge.tag),
             attachments->promotion, why);
    manifest_release(&attachments->manifest);
    attachments->manifest = (struct manifest){.n_references = 0};
    buffer_release(&attachments->ours);
    buffer_release(&attachments->united);
    buffer_release(&attachments->names);
    attachments->is_busy = false;
    if (attachments->is_closing) {
        closed(attachments);
    }
}

/* --- uniting two manifests -------------------------------------------------------------------- */

static bool has_entry(const json_t *list, const json_t *entry)
{
    size_t i;

    for (i = 0; i < json_array_size(list); i++) {
        if (json_equal(json_array_get(list, i), entry)) {
            return true;
        }
    }
    return false;
}

/* Append a manifest with the layers (or the entries) of both, each once, and everything else from
 * the first. ERROR_MANIFEST_INVALID with a sentence: one is an image, the other an index. */
static enum error unite(struct bytes first, struct bytes second, struct buffer *out,
                        struct reason *why)
{
    json_t *ours = NULL, *theirs = NULL, *list;
    enum error error = json_parse(first, MANIFEST_SIZE_MAX, &ours, why);
    const char *key;
    size_t i;

    if (error == OK) {
        error = json_parse(second, MANIFEST_SIZE_MAX, &theirs, why);
    }
    if (error == OK) {
        key = json_object_get(ours, "manifests") != NULL ? "manifests" : "layers";
        list = json_object_get(ours, key);
        if (!json_is_array(list) || !json_is_array(json_object_get(theirs, key))) {
            error = fail(why, ERROR_MANIFEST_INVALID, "one is an image, the other an index");
        }
        for (i = 0; error == OK && i < json_array_size(json_object_get(theirs, key)); i++) {
            json_t *entry = json_array_get(json_object_get(theirs, key), i);

            if (!has_entry(list, entry)) {
                json_array_append(list, entry);
            }
        }
    }
    if (error == OK) {
        json_write(out, ours);
        error = buffer_status(out) == OK
                    ? OK
                    : fail(why, ERROR_MANIFEST_INVALID, "together they are too long");
    }
    json_decref(ours);
    json_decref(theirs);
    return error;
}

/* --- the steps, last to first ----------------------------------------------------------------- */

static void proposed_cb(struct control_propose *request, enum error error,
                        const struct command_result *result)
{
    finish(request->data, error != OK           ? error_text(error)
                          : result->error != OK ? result->why.text
                                                : "merged");
}

static void replicated_cb(struct replicate *request, enum error error, const struct reason *why)
{
    struct attachments *attachments = request->data;
    struct manifest_put put;
    struct command_id id;

    if (error != OK) {
        finish(attachments, why->text);
        return;
    }
    put = manifest_put_of(&attachments->manifest, &attachments->digest, attachments->united.size);
    put.holders = request->holders;
    put.n_holders = request->n_holders;
    put.as_of_ms = request->as_of_ms;
    attachments->merge.put = &put;
    command_id_make(&id);
    buffer_init(&attachments->propose.bytes, COMMAND_SIZE_MAX);
    command_attachment_merge(&attachments->propose.bytes, &id, BYTES_LITERAL("caisson"),
                             &attachments->merge);
    attachments->merge.put = NULL;
    attachments->propose.data = attachments;
    control_propose(attachments->worker, &attachments->propose, proposed_cb);
}

static void theirs_cb(struct manifest_load *load, enum error status, struct bytes content)
{
    struct attachments *attachments = load->data;
    struct reason why = {""};
    enum error error = status;

    buffer_init(&attachments->united, MANIFEST_SIZE_MAX);
    if (error == OK) {
        error = unite(buffer_view(&attachments->ours), content, &attachments->united, &why);
    }
    if (error == OK) {
        error = manifest_parse(buffer_view(&attachments->united),
                               bytes_of_string(attachments->media_type), &attachments->manifest,
                               &why);
    }
    if (error != OK) {
        finish(attachments, why.text[0] != '\0' ? why.text : error_text(error));
        return;
    }
    digest_of(DIGEST_SHA256, buffer_view(&attachments->united), &attachments->digest);
    attachments->replicate.data = attachments;
    replicate_start(attachments->worker, &attachments->replicate, attachments->merge.source,
                    &attachments->digest, buffer_view(&attachments->united), replicated_cb);
}

static void ours_cb(struct manifest_load *load, enum error error, struct bytes content)
{
    struct attachments *attachments = load->data;

    if (error != OK) {
        finish(attachments, error_text(error));
        return;
    }
    buffer_append(&attachments->ours, content);
    manifest_load_start(attachments->worker, &attachments->load_theirs, attachments->merge.target,
                        &attachments->merge.theirs, theirs_cb);
}

/* Copy the merge and the names that it borrows, since they outlive the transaction. */
static void copy_merge(struct attachments *attachments, const struct attachment_merge *merge)
{
    struct bytes *parts[] = {&attachments->merge.source, &attachments->merge.target,
                             &attachments->merge.tag};
    size_t i, at = 0;

    attachments->merge = *merge;
    attachments->merge.promotion = bytes_of_string(attachments->promotion);
    buffer_init(&attachments->names, 1024);
    for (i = 0; i < 3; i++) {
        buffer_append(&attachments->names, *parts[i]);
    }
    for (i = 0; i < 3; i++) {
        *parts[i] = bytes_slice(buffer_view(&attachments->names), at, parts[i]->size);
        at += parts[i]->size;
    }
}

void attachments_begin_search(struct attachments *attachments)
{
    PRE(!attachments->is_found && !attachments->is_closing);
    attachments->may_search = !attachments->is_busy;
}

void attachments_search(struct attachments *attachments, const char *id)
{
    struct manifest_record ours = {.size = 0};
    struct attachment_merge merge;
    struct evaluation evaluation;
    struct promotion promotion;
    struct catalog_txn txn;

    if (!attachments->may_search || attachments->is_found) {
        return;
    }
    catalog_read(attachments->worker->catalog, &txn);
    if (promotion_load(&txn, bytes_of_string(id), &promotion) == OK) {
        uint64_t now_ms = agreed_time_ms(attachments->worker);
        struct reason why; /* The promotion's evaluation shows it. */

        evaluate_stored(&txn, &promotion, now_ms, &evaluation);
        attachments->is_found = promotion.state == PROMOTION_OPEN &&
                                merge_find(&txn, &promotion, &merge) &&
                                merge_admit(&txn, &promotion, &merge, now_ms, &why) == OK &&
                                catalog_manifest(&txn, merge.source, &merge.ours, &ours) == OK;
        if (attachments->is_found) {
            snprintf(attachments->promotion, sizeof attachments->promotion, "%s", id);
            snprintf(attachments->media_type, sizeof attachments->media_type, "%.*s",
                     BYTES_ARG(ours.media_type));
            copy_merge(attachments, &merge);
        }
        promotion_destroy(&promotion);
    }
    catalog_read_end(&txn);
}

void attachments_merge(struct attachments *attachments)
{
    if (attachments->is_found) {
        attachments->is_found = false;
        attachments->is_busy = true;
        attachments->load_ours.data = attachments->load_theirs.data = attachments;
        buffer_init(&attachments->ours, MANIFEST_SIZE_MAX);
        manifest_load_start(attachments->worker, &attachments->load_ours, attachments->merge.source,
                            &attachments->merge.ours, ours_cb);
    }
}

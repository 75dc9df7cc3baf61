#include "node/promoter/receipter.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/content/manifest_parse.h"
#include "node/content/replicate.h"
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/handler/cluster_key.h"
#include "node/http/handler/envelope.h"
#include "promotion/holds/holds.h"
#include "promotion/receipts/stage_receipt_command.h"
#include "promotion/receipts/stage_receipts.h"
#include "promotion/record/attachment.h"
#include "promotion/record/signing_key.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/changes.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/table.h"

#include <stdlib.h>
#include <string.h>

#define STORE_STEP "store a receipt"

/* A step does a bounded part of each kind of work at once; the next begins when all of it is over:
 *
 *   for each wanted receipt:  sign --> replicate its three pieces --> stage.receipt
 *   review some images, search some revisions ----------------------> stage.receipt
 *
 * Nothing here has to survive: a new leader finds what waits in the catalog, and reviews all. */

constexpr int STEP_GAP_MS = 1; /* The same loop serves clients. */
constexpr int RETRY_MS = 1000;
constexpr size_t PIECE_MAX = 64 * 1024;

#define MANIFEST_TYPE "application/vnd.oci.image.manifest.v1+json"
#define CONFIG_TYPE   "application/vnd.oci.image.config.v1+json"
#define ENVELOPE_TYPE "application/vnd.dsse.envelope.v1+json"

/* A pass over all images. Only the catalog's changes and the time make one due. */
struct review {
    uint64_t term, holds, pipelines; /* At its start; catalog_last_change() of the tables. */
    uint64_t platforms;              /* holds_measure_platforms() */
    uint64_t rotated_ms;             /* signing_key_rotated() */
    uint64_t due_ms;
    struct digest last;
    bool is_running;
};

struct receipter {
    struct worker *worker;
    struct periodic job;
    struct review review;
    /* After a failure the next step continues here, so that receipts which cannot be stored do not
     * hold up the others. */
    struct table_key place;
    bool is_active; /* A step is planned or under way. */
    bool has_failed;
    struct periodic_proposal settle, key;
};

/* One receipt; it frees itself. */
struct making {
    struct receipter *receipter;
    struct stage_receipt_wanted wanted;
    struct buffer contents[RECEIPT_PIECES];
    struct made_manifest pieces[RECEIPT_PIECES];
    struct replicate replicates[RECEIPT_PIECES];
    size_t n_replicating;
    bool has_failed;
    struct periodic_proposal propose;
};

/* --- the end of a step ------------------------------------------------------------------------ */

/* Receipts that cannot be stored must not slow down a review, which withdraws others. */
static void work_over(struct receipter *receipter)
{
    bool pauses = receipter->has_failed && !receipter->review.is_running;

    if (!periodic_is_busy(&receipter->job)) {
        periodic_after(&receipter->job, pauses ? RETRY_MS : STEP_GAP_MS);
    }
}

static void proposed_cb(struct periodic_proposal *request, enum error error,
                        const struct command_result *result)
{
    struct receipter *receipter = container_of(request->job, struct receipter, job);

    receipter->has_failed |= error != OK || result->error != OK;
    work_over(receipter);
}

/* --- one receipt ------------------------------------------------------------------------------ */

static void making_free(struct making *making)
{
    for (size_t i = 0; i < RECEIPT_PIECES; i++) {
        buffer_release(&making->contents[i]);
    }
    free(making);
}

static void stored_cb(struct periodic_proposal *request, enum error error,
                      const struct command_result *result)
{
    proposed_cb(request, error, result);
    making_free(container_of(request, struct making, propose));
}

/* The facts are those that a push of the manifest would store. */
static void propose_receipt(struct making *making)
{
    struct made_manifest *made = &making->pieces[RECEIPT_MANIFEST];
    struct buffer references;
    struct manifest manifest;
    struct manifest_put put;
    struct reason why;

    CHECK(manifest_parse(buffer_view(&making->contents[RECEIPT_MANIFEST]),
                         BYTES_LITERAL(MANIFEST_TYPE), &manifest, &why) == OK);
    put = manifest_put_of(&manifest, &made->digest, made->facts.size);
    buffer_init(&references, PIECE_MAX);
    references_pack(&references, put.references, put.n_references);
    made->facts.media_type = put.media_type;
    made->facts.artifact_type = put.artifact_type;
    made->facts.annotations = put.annotations;
    made->facts.references = buffer_view(&references);
    command_stage_receipt_store(periodic_command(&making->propose), &making->propose.id,
                                &making->wanted, making->pieces);
    buffer_release(&references);
    manifest_release(&manifest);
    periodic_propose(&making->receipter->job, &making->propose, STORE_STEP, stored_cb);
    (void)periodic_end(&making->receipter->job); /* The proposal is now the work in flight. */
}

static void replicated_cb(struct replicate *request, enum error error, const struct reason *why)
{
    struct making *making = request->data;
    struct receipter *receipter = making->receipter;
    struct made_manifest *piece = &making->pieces[request - making->replicates];

    if (error == OK) {
        memcpy(piece->holders, request->holders, request->n_holders * sizeof piece->holders[0]);
        piece->n_holders = request->n_holders;
        piece->as_of_ms = request->as_of_ms;
    } else {
        making->has_failed = receipter->has_failed = true;
        periodic_record(&receipter->job, STORE_STEP, why->text);
    }
    if (--making->n_replicating > 0) {
        return;
    }
    if (making->has_failed || periodic_is_closing(&receipter->job)) {
        making_free(making);
        (void)periodic_end(&receipter->job);
        work_over(receipter);
    } else {
        propose_receipt(making);
    }
}

/* Takes content. Returns the piece's descriptor. */
static json_t *write_piece(struct making *making, enum stage_receipt_piece which, const char *type,
                           json_t *content)
{
    struct made_manifest *piece = &making->pieces[which];
    struct buffer *text = &making->contents[which];

    CHECK(content != NULL);
    buffer_init(text, PIECE_MAX);
    json_write(text, content);
    json_decref(content);
    CHECK(buffer_status(text) == OK);
    digest_of(DIGEST_SHA256, buffer_view(text), &piece->digest);
    piece->facts.size = text->size;
    return json_pack("{s:s, s:o, s:I}", "mediaType", type, "digest", json_of_digest(&piece->digest),
                     "size", (json_int_t)text->size);
}

/* The form in which cosign attaches an attestation by tag. It wants the annotation for a signature,
 * although that is in the envelope. Takes the statement. */
static void write_pieces(struct making *making, json_t *statement, const struct signing_key *key)
{
    json_t *annotations = json_pack("{s:O, s:s}", "predicateType",
                                    json_object_get(statement, "predicateType"),
                                    "dev.cosignproject.cosign/signature", "");
    json_t *config = write_piece(making, RECEIPT_CONFIG, CONFIG_TYPE, json_object());
    json_t *layer =
        write_piece(making, RECEIPT_ENVELOPE, ENVELOPE_TYPE, envelope_sign(statement, key));

    json_object_set_new(layer, "annotations", annotations);
    json_decref(write_piece(making, RECEIPT_MANIFEST, MANIFEST_TYPE,
                            json_pack("{s:i, s:s, s:s, s:o, s:[o]}", "schemaVersion", 2,
                                      "mediaType", MANIFEST_TYPE, "artifactType",
                                      ATTACHMENT_RECEIPT_TYPE, "config", config, "layers", layer)));
}

static struct making *making_new(struct receipter *receipter,
                                 const struct stage_receipt_wanted *wanted,
                                 const struct signing_key *key)
{
    struct making *making = memory_zero(sizeof *making);

    making->receipter = receipter;
    making->wanted = *wanted;
    making->wanted.statement = NULL;
    write_pieces(making, wanted->statement, key);
    return making;
}

static void making_start(struct making *making)
{
    periodic_begin(&making->receipter->job);
    making->n_replicating = RECEIPT_PIECES;
    for (size_t i = 0; i < RECEIPT_PIECES; i++) {
        making->replicates[i].data = making;
        replicate_start(making->receipter->worker, &making->replicates[i],
                        bytes_of_string(making->wanted.repository), &making->pieces[i].digest,
                        buffer_view(&making->contents[i]), replicated_cb);
    }
}

/* --- steps ------------------------------------------------------------------------------------ */

/* Before the catalog is read, so that no change falls between the two. */
static void review_if_changed(struct receipter *receipter, uint64_t term)
{
    struct review *review = &receipter->review;
    uint64_t holds = catalog_last_change(receipter->worker->catalog, TABLE_HOLDS);
    uint64_t pipelines = catalog_last_change(receipter->worker->catalog, TABLE_PIPELINES);

    if (review->term != term || review->holds != holds || review->pipelines != pipelines) {
        review->term = term;
        review->holds = holds;
        review->pipelines = pipelines;
        review->due_ms = 0;
    }
}

static void review_some(struct review *review, struct catalog_txn *txn, uint64_t now_ms,
                        struct stage_receipts_work *work)
{
    uint64_t platforms = holds_measure_platforms(txn, now_ms);
    uint64_t rotated_ms = signing_key_rotated(txn);
    size_t before = work->n_unsettled;

    if (platforms != review->platforms || rotated_ms != review->rotated_ms) {
        review->rotated_ms = rotated_ms;
        review->platforms = platforms;
        review->due_ms = 0;
    }
    if (!review->is_running && now_ms >= review->due_ms) {
        review->is_running = true;
        review->last = (struct digest){};
        review->due_ms = stage_receipts_review_due(txn, now_ms);
    }
    if (review->is_running) {
        review->is_running = !stage_receipts_review(txn, now_ms, &review->last, work);
    }
    if (work->n_unsettled > before) {
        review->due_ms = 0; /* The command may fail, or have an earlier time: look again. */
    }
}

static void step(struct receipter *receipter)
{
    uint64_t now_ms = agreed_time_ms(receipter->worker);
    struct making *makings[STAGE_RECEIPTS_STEP];
    struct stage_receipts_work work;
    struct signing_key key;
    struct catalog_txn txn;
    size_t n = 0;
    bool has_key;

    catalog_read(receipter->worker->catalog, &txn);
    stage_receipts_find(&txn, now_ms, &receipter->place, &work);
    review_some(&receipter->review, &txn, now_ms, &work);
    has_key = signing_key_find(&txn, &key) == OK;
    for (size_t i = 0; i < work.n_wanted; i++) {
        if (has_key) {
            makings[n++] = making_new(receipter, &work.wanted[i], &key);
        } else {
            json_decref(work.wanted[i].statement);
        }
    }
    catalog_read_end(&txn);
    for (size_t i = 0; i < n; i++) {
        making_start(makings[i]);
    }
    if (work.n_wanted > 0 && !has_key) {
        key_command(periodic_command(&receipter->key), BYTES_LITERAL("caisson"),
                    command_signing_key_put);
        periodic_propose(&receipter->job, &receipter->key, "create the signing key", proposed_cb);
    }
    if (work.n_unsettled > 0 || work.has_unsearched) {
        command_stage_receipts_settle(periodic_command(&receipter->settle), &receipter->settle.id,
                                      &work);
        periodic_propose(&receipter->job, &receipter->settle, "settle receipts", proposed_cb);
    }
}

static void tick(struct periodic *job)
{
    struct receipter *receipter = container_of(job, struct receipter, job);
    struct consensus_status status;

    control_status(receipter->worker->control, &status);
    if (!periodic_leads(job)) {
        receipter->is_active = false;
        return;
    }
    if (!receipter->has_failed) {
        table_key_init(&receipter->place);
    }
    receipter->has_failed = false;
    review_if_changed(receipter, status.progress.term);
    step(receipter);
    if (periodic_is_busy(job)) {
        return;
    }
    /* A change during a review needs another, and nobody wakes us for it again. */
    receipter->is_active = receipter->review.is_running || receipter->review.due_ms == 0;
    if (receipter->is_active) {
        periodic_after(job, STEP_GAP_MS);
    }
}

void receipter_wake(struct receipter *receipter)
{
    struct catalog_txn txn;

    if (receipter->is_active) {
        return;
    }
    catalog_read(receipter->worker->catalog, &txn);
    receipter->is_active = table_count(&txn, TABLE_STAGE_RECEIPTS) > 0;
    catalog_read_end(&txn);
    if (receipter->is_active) {
        periodic_after(&receipter->job, 0);
    }
}

static void release(struct periodic *job)
{
    free(container_of(job, struct receipter, job));
}

struct receipter *receipter_open(struct worker *worker)
{
    struct receipter *receipter = memory_zero(sizeof *receipter);

    receipter->worker = worker;
    periodic_open(&receipter->job, JOB_RECEIPTS, worker, tick, release);
    return receipter;
}

void receipter_close(struct receipter *receipter, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&receipter->job, closed_cb, data);
}

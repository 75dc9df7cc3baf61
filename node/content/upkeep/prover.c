/* The prover: a periodic job of the first worker that answers requests for a proof of copies, by
 * hashing this node's blobs with a challenge. While a step runs, the pool owns the step's fields.
 *
 * One proof at a time:
 *
 *   IDLE --a request--> READING --everything read--> TELLING --in the log--> IDLE
 *                                                   |  ^
 *                                     no quorum --> UNHEARD --a while later
 *
 * READING runs in the pool in steps, so that a large blob does not block a thread of it. If the log
 * refuses a statement, the search for requests starts again. */

#include "node/content/upkeep/prover.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/pool.h"
#include "node/content/content.h"
#include "node/content/repair.h"
#include "node/content/wanted_copies.h"
#include "node/core/control/periodic.h"
#include "node/core/log_time.h"
#include "node/core/peers/peers.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/handler/cluster_key.h"
#include "promotion/evidence/signature.h"
#include "promotion/record/promotion.h"
#include "promotion/record/proof.h"
#include "promotion/record/signing_key.h"
#include "store/blobs/scan.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/unfiled.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

constexpr int PROVER_POLL_MS = 500;
constexpr unsigned PROVER_STEP = 4 * 1024 * 1024;

enum prover_state { PROVER_IDLE, PROVER_READING, PROVER_TELLING, PROVER_UNHEARD };

struct prover {
    struct worker *worker;
    struct repair *repair;
    enum prover_state state;
    struct periodic job;
    /* The request. */
    char id[PROMOTION_ID_SIZE + 1];
    uint8_t challenge[PROOF_CHALLENGE_SIZE];
    struct log_origin request; /* Its origin, for log messages. */
    struct digest closure, *digests;
    size_t n, at;
    /* The findings. */
    uint8_t bits[PROOF_BITS_MAX];
    struct hasher root;
    uint64_t blobs, bytes; /* Good ones. */
    uint64_t blob_bytes;   /* Read of the current blob. */
    json_t *damaged;
    /* The step in the pool. */
    struct pool_work work;
    struct blob_scan *scan;
    struct digest answer; /* Digest of the challenge and the content. */
    size_t n_read;
    bool is_done;
    enum error error;
    struct reason why;
    struct periodic_proposal propose;
    bool is_key; /* The proposal is the cluster's key. */
    /* The log says that this node is no longer a member. Its own catalog may never learn that, and
     * its id does not come back. */
    bool has_left;
};

static void prover_go_on(struct prover *prover);

/* --- finding a request ------------------------------------------------------------------------ */

/* True if the proof waits for this node's answer. Only members may answer. */
static bool is_waiting(const struct prover *prover, struct catalog_txn *txn,
                       const struct proof *proof, uint64_t now_ms)
{
    uint64_t self = peers_self(prover->worker->peers);

    return !prover->has_left && proof->time_ms + PROOF_OPEN_MS >= now_ms &&
           catalog_holder_is_live(txn, self) && !proof_is_answered(txn, proof->id, self);
}

/* Only files are proved, and those of an image that was just pushed may still be on their way. */
static bool awaits_files(struct catalog_txn *txn, const struct proof *proof, uint64_t now_ms)
{
    struct digest *digests;
    struct blob_record blob;
    bool awaits = false;

    if (!catalog_has_unfiled(txn) || proof->time_ms + 2 * (uint64_t)UNFILED_WAIT_MS < now_ms) {
        return false;
    }
    digests = memory_zero_array(proof->n, sizeof *digests);
    proof_digests(proof, digests);
    for (size_t i = 0; i < proof->n && !awaits; i++) {
        awaits = catalog_blob(txn, &digests[i], &blob) == OK && blob.is_unfiled;
    }
    free(digests);
    return awaits;
}

static void take_proof(struct prover *prover, const struct proof *proof)
{
    snprintf(prover->id, sizeof prover->id, BYTES_FMT, BYTES_ARG(proof->id));
    memcpy(prover->challenge, proof->challenge.data, sizeof prover->challenge);
    prover->request = log_origin_none;
    (void)log_origin_read(proof->request, &prover->request);
    prover->closure = proof->closure;
    prover->n = proof->n;
    prover->digests = memory_zero_array(proof->n, sizeof *prover->digests);
    proof_digests(proof, prover->digests);
}

static void prover_forget(struct prover *prover)
{
    if (prover->digests != NULL) {
        json_decref(prover->damaged);
        free(prover->digests);
        prover->digests = NULL;
    }
    prover->state = PROVER_IDLE;
}

static void prover_poll(struct prover *prover)
{
    struct catalog_txn txn;
    uint64_t now_ms = agreed_stamp_ms(prover->worker);
    struct proof proof;

    catalog_read(prover->worker->catalog, &txn);
    PROOF_FOR_EACH (proof, &txn) {
        if (is_waiting(prover, &txn, &proof, now_ms) && !awaits_files(&txn, &proof, now_ms)) {
            take_proof(prover, &proof);
            break;
        }
    }
    catalog_read_end(&txn);
    if (prover->digests == NULL) {
        return;
    }
    prover->state = PROVER_READING;
    prover->at = 0;
    prover->blobs = prover->bytes = prover->blob_bytes = 0;
    memset(prover->bits, 0, sizeof prover->bits);
    hasher_init(&prover->root, DIGEST_SHA256);
    prover->damaged = json_array();
}

/* --- reading ---------------------------------------------------------------------------------- */

static void step_work(struct pool_work *work)
{
    struct prover *prover = container_of(work, struct prover, work);

    prover->n_read = 0;
    prover->is_done = false;
    prover->error = OK;
    if (prover->scan == NULL) {
        prover->error = blob_scan_open(prover->worker->content->blobs, &prover->digests[prover->at],
                                       true, &prover->scan, &prover->why);
        if (prover->error != OK) {
            return;
        }
        blob_scan_challenge(prover->scan, bytes_of(prover->challenge, sizeof prover->challenge));
    }
    prover->error =
        blob_scan_step(prover->scan, PROVER_STEP, &prover->n_read, &prover->is_done, &prover->why);
    if (prover->error == OK && prover->is_done) {
        blob_scan_answer(prover->scan, &prover->answer);
    }
    if (prover->error != OK || prover->is_done) {
        blob_scan_close(prover->scan);
        prover->scan = NULL;
    }
}

static void blob_is_good(struct prover *prover)
{
    uint8_t packed[DIGEST_RAW_MAX + 1];

    prover->bits[prover->at / 8] |= (uint8_t)(0x80 >> (prover->at % 8));
    prover->blobs++;
    prover->bytes += prover->blob_bytes;
    hasher_update(&prover->root,
                  bytes_of(packed, digest_pack(&prover->digests[prover->at], packed)));
    hasher_update(&prover->root, bytes_of(prover->answer.raw, prover->answer.size));
}

static void blob_is_bad(struct prover *prover)
{
    char text[DIGEST_TEXT_MAX];

    digest_format(&prover->digests[prover->at], text);
    LOG_ERROR("proof %s: the copy of %s on this node is not good: %s", prover->id, text,
              prover->why.text);
    if (json_array_size(prover->damaged) < PROOF_DAMAGED_MAX) {
        json_array_append_new(prover->damaged, json_string(text));
    }
    if (prover->error == ERROR_CORRUPT || prover->error == ERROR_NOT_FOUND) {
        repair_request(prover->repair, &prover->digests[prover->at]);
    }
}

static void step_done(struct pool_work *work)
{
    struct prover *prover = container_of(work, struct prover, work);

    periodic_end(&prover->job);
    prover->blob_bytes += prover->n_read;
    if (prover->error != OK) {
        blob_is_bad(prover);
    } else if (prover->is_done) {
        blob_is_good(prover);
    }
    if (prover->error != OK || prover->is_done) {
        prover->at++;
        prover->blob_bytes = 0;
    }
    prover_go_on(prover);
}

/* --- telling ---------------------------------------------------------------------------------- */

static void statement_write(struct prover *prover, struct buffer *out)
{
    char verified[2 * PROOF_BITS_MAX + 1], challenge[2 * PROOF_CHALLENGE_SIZE + 1];
    char closure[DIGEST_TEXT_MAX], time[CLOCK_TEXT_MAX], root[DIGEST_TEXT_MAX];
    struct digest digest;
    json_t *json;

    hex_format(bytes_of(prover->bits, (prover->n + 7) / 8), verified);
    hex_format(bytes_of(prover->challenge, sizeof prover->challenge), challenge);
    digest_format(&prover->closure, closure);
    hasher_peek(&prover->root, &digest);
    digest_format(&digest, root);
    clock_format(agreed_time_ms(prover->worker), time);
    json = json_pack("{s:s, s:s, s:s, s:o, s:s, s:s, s:s, s:I, s:I, s:s, s:O}", "proof", prover->id,
                     "challenge", challenge, "closure", closure, "node",
                     json_sprintf("%016" PRIx64, peers_self(prover->worker->peers)), "name",
                     prover->worker->self->name, "time", time, "verified", verified, "blobs",
                     (json_int_t)prover->blobs, "bytes", (json_int_t)prover->bytes, "root", root,
                     "damaged", prover->damaged);
    CHECK(json != NULL);
    json_write(out, json);
    json_decref(json);
}

static void prover_tell(struct prover *prover);

static void told_cb(struct periodic_proposal *propose, enum error error,
                    const struct command_result *result)
{
    struct prover *prover = container_of(propose, struct prover, propose);
    bool goes_on = !periodic_is_closing(&prover->job);

    if (error != OK && goes_on) {
        prover->state = PROVER_UNHEARD; /* Keep the findings for another attempt. */
        return;
    }
    if (error != OK || result->error != OK) {
        prover->has_left = error == OK && result->error == ERROR_DENIED;
    } else if (prover->is_key && goes_on) {
        prover_tell(prover);
        return;
    }
    prover_forget(prover); /* The next search finds unanswered requests. */
    prover_go_on(prover);
}

/* Propose the statement, or first a key, if the cluster has none. */
static void prover_tell(struct prover *prover)
{
    uint8_t signature[SIGNATURE_SIZE];
    uint64_t self = peers_self(prover->worker->peers);
    struct buffer document;
    struct signing_key key;
    struct catalog_txn txn;

    buffer_init(&document, PROOF_STATEMENT_MAX);
    catalog_read(prover->worker->catalog, &txn);
    prover->is_key = signing_key_find(&txn, &key) != OK;
    if (prover->is_key) {
        key_command(periodic_command(&prover->propose), BYTES_LITERAL("node"),
                    command_signing_key_put);
    } else {
        statement_write(prover, &document);
        CHECK(buffer_status(&document) == OK);
        signature_sign(key.private_key.data, buffer_view(&document), signature);
        command_proof_answer(periodic_command(&prover->propose), &prover->propose.id, self,
                             bytes_of_string(prover->id), buffer_view(&document),
                             bytes_of(signature, sizeof signature));
    }
    catalog_read_end(&txn);
    buffer_release(&document);
    prover->state = PROVER_TELLING;
    periodic_propose(&prover->job, &prover->propose, "record the statement of a proof", told_cb);
}

static void prover_tell_again(struct prover *prover)
{
    struct catalog_txn txn;
    struct proof proof;
    bool is_wanted;

    catalog_read(prover->worker->catalog, &txn);
    is_wanted = proof_find(&txn, bytes_of_string(prover->id), &proof) == OK &&
                is_waiting(prover, &txn, &proof, agreed_stamp_ms(prover->worker));
    catalog_read_end(&txn);
    if (is_wanted) {
        prover_tell(prover);
    } else {
        prover_forget(prover);
    }
}

/* --- the next step ---------------------------------------------------------------------------- */

static void prover_go_on(struct prover *prover)
{
    if (periodic_is_closing(&prover->job)) {
        return;
    }
    switch (prover->state) {
    case PROVER_IDLE:
    case PROVER_TELLING:
    case PROVER_UNHEARD:
        return; /* The timer or the log continues. */
    case PROVER_READING:
        while (prover->scan == NULL && prover->at < prover->n &&
               !is_held_here(prover->worker, &prover->digests[prover->at])) {
            prover->at++;
        }
        if (prover->at == prover->n) {
            LOG_INFO("proof %s: %" PRIu64 " blobs of this node read, %" PRIu64
                     " bytes, %zu damaged",
                     prover->id, prover->blobs, prover->bytes, json_array_size(prover->damaged));
            prover_tell(prover);
        } else {
            periodic_begin(&prover->job);
            pool_start(&prover->worker->loop, &prover->work, step_work, step_done);
        }
        return;
    }
}

static void tick(struct periodic *job)
{
    struct prover *prover = container_of(job, struct prover, job);

    if (prover->state == PROVER_IDLE) {
        prover_poll(prover);
        if (prover->state == PROVER_READING) {
            log_origin_set(&prover->request);
            prover_go_on(prover);
        }
    } else if (prover->state == PROVER_UNHEARD) {
        log_origin_set(&prover->request);
        prover_tell_again(prover);
    }
    log_origin_set(&log_origin_none);
}

/* --- life ------------------------------------------------------------------------------------- */

static void release(struct periodic *job)
{
    struct prover *prover = container_of(job, struct prover, job);

    if (prover->scan != NULL) {
        blob_scan_close(prover->scan);
    }
    prover_forget(prover);
    free(prover);
}

struct prover *prover_open(struct worker *worker, struct repair *repair)
{
    struct prover *prover = memory_zero(sizeof *prover);

    PRE(worker->number == 0);
    prover->worker = worker;
    prover->repair = repair;
    periodic_open(&prover->job, JOB_PROOFS, worker, tick, release);
    periodic_every(&prover->job, PROVER_POLL_MS);
    return prover;
}

void prover_close(struct prover *prover, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&prover->job, closed_cb, data);
}

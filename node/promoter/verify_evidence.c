/* Verifies one piece of evidence:
 *
 *   find blobs --> claim memory --> load --> verify --> store its scan reports --> evidence.record
 *                                    ^         |
 *                                    +---------+ each refused layer, with the keys of its push
 *
 * Verification runs in libuv's pool. A chart is loaded like evidence, and its subcharts are
 * described. */

#include "base/assert.h"
#include "base/digest.h"
#include "base/json_span.h"
#include "base/memory.h"
#include "base/pack.h"
#include "base/pool.h"
#include "node/content/manifest_load.h"
#include "node/content/memory_claim.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/handler/pull_rule.h"
#include "node/promoter/subcharts_read.h"
#include "node/promoter/verify.h"
#include "node/scans/blob_save.h"
#include "promotion/evaluation/evidence_record.h"
#include "promotion/evaluation/keys_at_push.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/trust_verify.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/finding_records.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/subcharts.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/kept_evidence.h"
#include "store/catalog/content/manifests.h"

#include <stdlib.h>

/* The layers to load are found in the catalog's record of the manifest, before that is parsed: at
 * most LAYERS_MAX, and none larger than EVIDENCE_ENVELOPE_MAX. They have LAYERS_BYTES_MAX in total,
 * or else BESIDE_LARGEST_MAX beside the largest. If the verification needs one that was left out,
 * the finding says so: tools add new reports at the end, and gates must not decide by the old ones.
 */
constexpr int LAYERS_MAX = EVIDENCE_SIGNATURES_MAX;
constexpr uint64_t LAYERS_BYTES_MAX = 64 * 1024 * 1024;
constexpr uint64_t BESIDE_LARGEST_MAX = 16 * 1024 * 1024;
constexpr int FIXED_BLOBS = 2; /* The evidence's manifest, and the subject. */
constexpr int SUBJECT_BLOB = 1;

static_assert(KEPT_EVIDENCE_BYTES_MAX >= EVIDENCE_ENVELOPE_MAX + BESIDE_LARGEST_MAX,
              "evidence that can be read is kept");

/* A layer is in memory up to this many times besides its tree: as it was loaded, and in the buffers
 * of the parser or of base64. */
constexpr unsigned COPIES = 3;
/* Bytes. The size of a chart says little, since it is compressed: each may have 5 MiB of YAML. */
constexpr size_t CHART_NEED = 256 * 1024 * 1024;

struct loaded_blob {
    struct digest digest;
    uint8_t *data; /* NULL before it is loaded, and once it is no longer needed. */
    size_t size;
    size_t n_uses; /* Number of times that the manifest lists it as a layer. */
};

/* It frees itself. */
struct evidence_job {
    struct verify *verify;
    struct worker *worker;
    const struct evidence_task *task;
    uint64_t verifier_revision, now_ms;
    struct loaded_blob blobs[FIXED_BLOBS + LAYERS_MAX];
    size_t n_blobs, n_loaded;
    uint64_t layer_bytes, largest_bytes;
    bool is_deleted; /* The evidence is in no repository, but kept. */
    bool is_cut;     /* Some of its layers were not loaded. */
    size_t need;     /* The memory for the task, in bytes. */
    struct memory_claim claim;
    struct manifest_load load;
    struct pool_work work;
    enum error status;
    struct reason why;
    struct evidence_facts found;
    /* While blobs[n_loaded] is verified again: see promotion/evaluation/keys_at_push.h. */
    struct pipeline *former_keys;
    struct evidence_facts former;
    struct buffer subcharts;
    struct scan_save *saves; /* One for each of found.reports. */
    size_t n_saved;
};

/* Frees the job, and returns its owner. */
static struct verify *job_end(struct evidence_job *job)
{
    struct verify *verify = job->verify;

    for (size_t i = 0; i < job->n_blobs; i++) {
        free(job->blobs[i].data);
    }
    evidence_facts_release(&job->found);
    evidence_facts_release(&job->former);
    pipeline_release(job->former_keys);
    buffer_release(&job->subcharts);
    free(job->saves);
    memory_claim_end(&job->claim);
    free(job);
    return verify;
}

static void job_fail(struct evidence_job *job, struct reason why)
{
    verify_task_fail(job_end(job), why.text);
}

/* --- recording -------------------------------------------------------------------------------- */

static void propose_finding(struct evidence_job *job)
{
    const struct pipeline *pipeline = job->verify->wanted.pipeline;
    struct scan_blob *reports = memory_alloc_array(job->n_saved + 1, sizeof *reports);
    const struct finding_record record = {.pipeline = bytes_of_string(pipeline->name),
                                          .trust = pipeline->trust_revision,
                                          .subject = job->task->subject,
                                          .evidence = job->task->evidence,
                                          .found = &job->found,
                                          .former = &job->former,
                                          .reports = reports,
                                          .n_reports = job->n_saved,
                                          .verifier_revision = job->verifier_revision};
    struct buffer command;
    struct command_id id;

    for (size_t i = 0; i < job->n_saved; i++) {
        reports[i] = job->saves[i].blob;
    }
    command_id_make(&id);
    buffer_init(&command, COMMAND_SIZE_MAX);
    command_evidence_record(&command, &id, BYTES_LITERAL("caisson"), &record);
    free(reports);
    verify_task_propose(job_end(job), &command);
}

static void propose_subcharts(struct evidence_job *job)
{
    struct buffer command;
    struct command_id id;

    command_id_make(&id);
    buffer_init(&command, COMMAND_SIZE_MAX);
    command_subcharts_record(&command, &id, BYTES_LITERAL("caisson"),
                             bytes_of_string(job->verify->wanted.pipeline->name),
                             &job->task->subject, buffer_view(&job->subcharts),
                             job->verifier_revision);
    verify_task_propose(job_end(job), &command);
}

static void save_next(struct evidence_job *job);

static void saved_cb(struct scan_save *save, enum error error, const struct reason *why)
{
    struct evidence_job *job = save->data;

    if (error != OK) {
        (void)fail(&job->why, error, "its scan report cannot be stored: %s",
                   why != NULL && why->text[0] != '\0' ? why->text : error_text(error));
        job_fail(job, job->why);
        return;
    }
    job->n_saved++;
    save_next(job);
}

static void save_next(struct evidence_job *job)
{
    const struct evidence_report *report;

    if (job->n_saved == job->found.n_reports) {
        propose_finding(job);
        return;
    }
    report = &job->found.reports[job->n_saved];
    job->saves[job->n_saved].data = job;
    scan_save_start(job->worker, &job->saves[job->n_saved], &report->digest,
                    buffer_view(&report->blob), saved_cb);
}

/* --- verifying -------------------------------------------------------------------------------- */

/* Runs in libuv's pool, like everything below up to verify_former_work(). */
static enum error fetch(void *data, const struct digest *digest, size_t max, struct buffer *out,
                        struct reason *)
{
    struct evidence_job *job = data;
    bool is_last;
    size_t i;

    for (i = 0; i < job->n_blobs; i++) {
        struct loaded_blob *blob = &job->blobs[i];

        if (blob->data != NULL && digest_equal(&blob->digest, digest)) {
            if (blob->size > max) {
                return ERROR_TOO_LARGE;
            }
            buffer_append(out, bytes_of(blob->data, blob->size));
            /* Reports are long, so only the reader's copy is kept. */
            is_last = blob->n_uses == 1;
            blob->n_uses -= blob->n_uses > 0;
            if (is_last) {
                free(blob->data);
                blob->data = NULL;
            }
            return OK;
        }
    }
    job->is_cut = true;
    return ERROR_TOO_LARGE;
}

static struct evidence_source source_of(struct evidence_job *job)
{
    const struct evidence_task *task = job->task;

    return (struct evidence_source){.data = job,
                                    .fetch = fetch,
                                    .subject = task->subject,
                                    .subject_media_type = bytes_of_string(task->subject_media_type),
                                    .subject_size = task->subject_size,
                                    .evidence = task->evidence,
                                    .manifest = bytes_of(job->blobs[0].data, job->blobs[0].size),
                                    .now_ms = job->now_ms};
}

static void verify_work(struct pool_work *work)
{
    struct evidence_job *job = container_of(work, struct evidence_job, work);
    struct evidence_source source = source_of(job);

    memory_give_back(job->need);
    if (job->task->is_chart) {
        buffer_init(&job->subcharts, SUBCHARTS_TEXT_MAX);
        subcharts_read(&source, &job->subcharts);
        memory_give_back(job->need);
        return;
    }
    job->is_cut = false;
    job->verify->trust->verifier_revision = job->verifier_revision;
    job->status = evidence_verify(&source, job->verify->trust, &job->found, &job->why);
    memory_give_back(job->need);
    if (job->is_cut && job->found.n_refused > 0) {
        /* Use the first refusal, since not all are kept. */
        (void)evidence_refuse(&job->found.refused[0].refusal, "TOO_MANY_SIGNATURES",
                              "it has more layers than can be checked (%d, with %d MiB in total); "
                              "remove the layers that are not needed",
                              LAYERS_MAX, (int)(LAYERS_BYTES_MAX >> 20));
    }
}

/* Only one layer is loaded, so the others are refused. */
static void verify_former_work(struct pool_work *work)
{
    struct evidence_job *job = container_of(work, struct evidence_job, work);
    const struct pipeline *keys = job->former_keys;
    struct evidence_source source = source_of(job);
    struct trust *trust = NULL;

    job->status =
        trust_open(keys->trust, finding_trust_number(&keys->trust_revision), &trust, &job->why);
    if (job->status == OK) {
        trust->verifier_revision = job->verifier_revision;
        job->status = evidence_verify(&source, trust, &job->former, &job->why);
        trust_free(trust);
    }
    memory_give_back(job->need);
}

static void load_next(struct evidence_job *job);

static bool is_refused(const struct evidence_job *job, const struct loaded_blob *layer)
{
    for (size_t i = 0; i < job->found.n_facts; i++) {
        if (digest_equal(&job->found.facts[i].blob, &layer->digest)) {
            return false;
        }
    }
    /* A report is no signed result, and takes long to read. */
    for (size_t i = 0; i < job->found.n_refused; i++) {
        if (digest_equal(&job->found.refused[i].report.layer, &layer->digest)) {
            return false;
        }
    }
    /* A layer that is no evidence was not read, and so is still loaded. */
    return job->found.n_refused > 0 && layer->data == NULL;
}

/* Start to verify the next refused layer with the keys of its push. Returns false if none is left.
 */
static bool verify_next_refused(struct evidence_job *job)
{
    struct catalog_txn txn;

    job->n_loaded = job->former_keys == NULL ? FIXED_BLOBS : job->n_loaded + 1;
    pipeline_release(job->former_keys);
    job->former_keys = NULL;
    catalog_read(job->worker->catalog, &txn);
    for (; job->n_loaded < job->n_blobs; job->n_loaded++) {
        struct loaded_blob *layer = &job->blobs[job->n_loaded];

        if (is_refused(job, layer)) {
            job->former_keys = keys_at_push(&txn, job->verify->wanted.pipeline->name, job->task,
                                            &layer->digest, &job->now_ms);
        }
        if (job->former_keys != NULL) {
            layer->n_uses = 1;
            break;
        }
    }
    catalog_read_end(&txn);
    if (job->former_keys == NULL) {
        return false;
    }
    load_next(job);
    return true;
}

static void verified_cb(struct pool_work *work)
{
    struct evidence_job *job = container_of(work, struct evidence_job, work);

    /* An attachment that is not evidence is recorded, too, without findings. */
    if (job->task->is_chart) {
        propose_subcharts(job);
    } else if (job->status != OK && job->status != ERROR_UNSUPPORTED) {
        job_fail(job, job->why);
    } else if (!verify_next_refused(job)) {
        job->saves = memory_zero_array(job->found.n_reports + 1, sizeof *job->saves);
        save_next(job);
    }
}

/* --- loading ---------------------------------------------------------------------------------- */

static void loaded_cb(struct manifest_load *load, enum error error, struct bytes content)
{
    struct evidence_job *job = load->data;
    struct loaded_blob *blob = &job->blobs[job->n_loaded];

    PRE(job->n_loaded < job->n_blobs);
    if (error != OK) {
        (void)fail(&job->why, error, "%s",
                   error == ERROR_UNAVAILABLE ? "no reachable node has all of it"
                   : error == ERROR_DENIED    ? "a part of it is quarantined"
                                              : "the repository lacks a part of it");
        job_fail(job, job->why);
        return;
    }
    blob->data = manifest_load_take(load, content);
    blob->size = content.size;
    if (job->former_keys != NULL) {
        pool_start(&job->worker->loop, &job->work, verify_former_work, verified_cb);
        return;
    }
    job->n_loaded++;
    load_next(job);
}

static void load_next(struct evidence_job *job)
{
    struct bytes repository = bytes_of_string(job->task->repository);

    job->load.data = job;
    /* Deleted evidence is in no repository any more, but its subject is. */
    if (job->is_deleted && job->n_loaded < job->n_blobs && job->n_loaded != SUBJECT_BLOB) {
        pullable_load_start(job->worker, &job->load,
                            &(struct pullable){.digest = job->blobs[job->n_loaded].digest},
                            EVIDENCE_ENVELOPE_MAX, loaded_cb);
        return;
    }
    if (job->n_loaded < FIXED_BLOBS) {
        manifest_load_start(job->worker, &job->load, repository, &job->blobs[job->n_loaded].digest,
                            loaded_cb);
        return;
    }
    if (job->n_loaded < job->n_blobs) {
        blob_load_start(job->worker, &job->load, repository, &job->blobs[job->n_loaded].digest,
                        EVIDENCE_ENVELOPE_MAX, loaded_cb);
        return;
    }
    job->now_ms = agreed_time_ms(job->worker);
    job->why.text[0] = '\0';
    pool_start(&job->worker->loop, &job->work, verify_work, verified_cb);
}

/* --- finding the layers ----------------------------------------------------------------------- */

static void add_layer(struct evidence_job *job, const struct digest *digest, uint64_t size)
{
    uint64_t total = job->layer_bytes + size;
    uint64_t largest = size > job->largest_bytes ? size : job->largest_bytes;

    for (size_t i = FIXED_BLOBS; i < job->n_blobs; i++) {
        if (digest_equal(&job->blobs[i].digest, digest)) {
            job->blobs[i].n_uses++;
            return;
        }
    }
    if (job->n_blobs < FIXED_BLOBS + LAYERS_MAX && size <= EVIDENCE_ENVELOPE_MAX &&
        (total <= LAYERS_BYTES_MAX || total - largest <= BESIDE_LARGEST_MAX)) {
        job->blobs[job->n_blobs++] = (struct loaded_blob){.digest = *digest, .n_uses = 1};
        job->layer_bytes = total;
        job->largest_bytes = largest;
    }
}

static void add_layers(struct evidence_job *job, struct catalog_txn *txn,
                       const struct manifest_record *manifest)
{
    struct bytes repository = bytes_of_string(job->task->repository);
    struct reference ref;

    REFERENCE_FOR_EACH (ref, manifest) {
        if (ref.kind == REFERENCE_LAYER) {
            add_layer(job, &ref.digest, image_reference_size(txn, repository, &ref));
        }
        if (job->n_blobs == FIXED_BLOBS + LAYERS_MAX) {
            break;
        }
    }
}

static uint64_t size_of(struct catalog_txn *txn, const struct digest *digest)
{
    struct blob_record blob;

    return catalog_blob(txn, digest, &blob) == OK ? blob.size : 0;
}

/* Returns false if the evidence is not kept. */
static bool add_kept_layers(struct evidence_job *job, struct catalog_txn *txn)
{
    struct kept_evidence kept;
    struct unpacker in;
    struct digest layer;

    KEPT_EVIDENCE_FOR_EACH_OF (kept, txn, &job->task->subject, &job->task->evidence) {
        unpack_start(&in, kept.layers);
        for (size_t n = unpack_array(&in); n > 0; n--) {
            unpack_digest(&in, &layer);
            add_layer(job, &layer, size_of(txn, &layer));
        }
        return true;
    }
    return false;
}

static size_t need_of(uint64_t size)
{
    return COPIES * (size_t)size + json_tree_size_max((size_t)size, EVIDENCE_VALUES_MAX);
}

/* The first finding of a later revision would lock out all members of the last version, so a node
 * verifies by the rules of the cluster. If these change meanwhile, its record is refused. */
static uint64_t choose_verifier(struct catalog_txn *txn)
{
    uint64_t newest = finding_newest_verifier(txn);

    return newest < EVIDENCE_VERIFIER_REVISION ? newest : EVIDENCE_VERIFIER_REVISION;
}

/* Also sets the need and the verifier. Returns false if the evidence is gone. */
static bool find_blobs(struct evidence_job *job)
{
    const struct evidence_task *task = job->task;
    struct manifest_record manifest;
    struct catalog_txn txn;
    bool is_there;

    job->blobs[0].digest = task->evidence;
    job->blobs[SUBJECT_BLOB].digest = task->subject;
    job->n_blobs = FIXED_BLOBS;
    catalog_read(job->worker->catalog, &txn);
    job->verifier_revision = choose_verifier(&txn);
    is_there =
        catalog_manifest(&txn, bytes_of_string(task->repository), &task->evidence, &manifest) == OK;
    if (is_there) {
        add_layers(job, &txn, &manifest);
    }
    job->is_deleted = !is_there && add_kept_layers(job, &txn);
    job->need = task->is_chart ? CHART_NEED
                               : need_of(size_of(&txn, &task->evidence) + job->layer_bytes) +
                                     COPIES * (size_t)task->subject_size;
    catalog_read_end(&txn);
    return is_there || job->is_deleted;
}

static void granted_cb(void *job)
{
    load_next(job);
}

void verify_evidence(struct verify *verify, const struct evidence_task *task)
{
    struct evidence_job *job = memory_zero(sizeof *job);

    job->verify = verify;
    job->worker = verify->worker;
    job->task = task;
    if (find_blobs(job)) {
        memory_claim_start(job->worker, &job->claim, BACKGROUND_NODE, job->need, granted_cb, job);
    } else {
        verify_task_skip(job_end(job), false);
    }
}

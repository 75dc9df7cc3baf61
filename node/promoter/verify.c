#include "node/promoter/verify.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json_span.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/pack.h"
#include "base/pool.h"
#include "node/content/background_read.h"
#include "node/content/manifest_load.h"
#include "node/core/control/control.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/handler/pull_rule.h"
#include "node/promoter/subcharts_read.h"
#include "node/scans/blob_load.h"
#include "promotion/evaluation/evidence_record.h"
#include "promotion/evaluation/evidence_wanted.h"
#include "promotion/evaluation/keys_at_push.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/scan_blobs.h"
#include "promotion/evidence/trust_verify.h"
#include "promotion/gates/scan_judge.h"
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
#include "store/catalog/scans/scan_commands.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/table.h"

#include <stdlib.h>

/* The life of a verification:
 *
 *   open the keys --> find blobs --> claim --> load --> verify --> propose --> applied --> callback
 *                         ^                                           |
 *                         +---------------- next task ----------------+
 *
 * Keys are opened and evidence is verified in libuv's pool. A task whose evidence is gone is
 * skipped; one that cannot be loaded, verified or recorded is logged, and left for a later run.
 * Keys that cannot be opened or have changed, and verify_cancel(), skip all further tasks. The
 * caller's struct verify owns wanted and the keys until the callback, and the blobs until their
 * task is over.
 *
 * Before the proposal, each refused layer is loaded and verified again with the keys of its push.
 *
 * A task for an excerpt loads the findings of a scan, answers the gate's question in the pool, and
 * proposes scan.record. A task for a chart loads it like evidence, and describes its subcharts. */

/* The layers to load are found in the catalog's record of the manifest, before that is parsed: at
 * most LAYERS_MAX, none larger than EVIDENCE_BLOB_MAX, and LAYERS_BYTES_MAX in total. If the
 * verification needs one that was left out, the finding says so: tools add new reports at the end,
 * and gates must not decide by the old ones. */
constexpr int LAYERS_MAX = EVIDENCE_SIGNATURES_MAX;
constexpr uint64_t LAYERS_BYTES_MAX = 64 * 1024 * 1024;
constexpr int FIXED_BLOBS = 2; /* The evidence's manifest, and the subject. */
constexpr int SUBJECT_BLOB = 1;
constexpr int PROPOSING_MAX = 16;

/* A layer is in memory up to this many times besides its tree: as it was loaded, and in the buffers
 * of the parser or of base64. */
constexpr unsigned COPIES = 3;
/* Bytes. The size of a chart says little, since it is compressed: each may have 5 MiB of YAML. */
constexpr size_t CHART_NEED = 256 * 1024 * 1024;

/* The proposal of a task's result; it frees itself. */
struct record {
    struct control_propose propose;
    struct verify *verify;
    const struct evidence_task *task;
};

struct verify_blob {
    struct digest digest;
    uint8_t *data; /* NULL before it is loaded, and once it is no longer needed. */
    size_t size;
    size_t n_uses; /* Number of times that the manifest lists it as a layer. */
};

static void next_task(struct verify *verify);

static void release_blobs(struct verify *verify)
{
    size_t i;

    for (i = 0; i < verify->n_blobs; i++) {
        free(verify->blobs[i].data);
    }
    free(verify->blobs);
    verify->blobs = NULL;
    verify->n_blobs = verify->n_loaded = 0;
}

static const struct evidence_task *task_of(const struct verify *verify)
{
    PRE(verify->next < verify->wanted.n);
    return &verify->wanted.tasks[verify->next];
}

static void task_over(struct verify *verify)
{
    verify->next++;
    release_blobs(verify);
    memory_claim_end(&verify->claim);
    evidence_facts_release(&verify->found);
    evidence_facts_release(&verify->former);
    pipeline_release(verify->former_keys);
    verify->former_keys = NULL;
    next_task(verify);
}

static void log_failure(const struct evidence_task *task, const char *text)
{
    char digest[DIGEST_TEXT_MAX];

    if (task->question != NULL) {
        digest_format(&task->subject, digest);
        LOG_WARN("the findings of %s about %s were not read, and will be retried later: %s",
                 task->scanner, digest, text);
    } else {
        digest_format(&task->evidence, digest);
        LOG_WARN("evidence %s in %s was not verified, and will be retried later: %s", digest,
                 task->repository, text);
    }
}

static void task_failed(struct verify *verify, const char *text)
{
    log_failure(task_of(verify), text);
    task_over(verify);
}

/* --- proposing -------------------------------------------------------------------------------- */

static void proposed_cb(struct control_propose *request, enum error error,
                        const struct command_result *result)
{
    struct record *record = container_of(request, struct record, propose);
    struct verify *verify = record->verify;

    if (error == OK && result->error == OK) {
        verify->n_recorded++;
    } else if (error == OK && result->error == ERROR_CONFLICT) {
        /* The keys or a scan result have changed, so further records may be refused, too. The
         * caller searches again. */
        verify->is_canceled = true;
    } else {
        log_failure(record->task, error == OK ? result->why.text : error_text(error));
    }
    free(record);
    verify->n_proposing--;
    if (verify->is_idle) {
        next_task(verify);
    }
}

/* Takes the command, and ends the task. */
static void propose_result(struct verify *verify, const struct buffer *command)
{
    struct record *record = memory_zero(sizeof *record);

    record->verify = verify;
    record->task = task_of(verify);
    record->propose.bytes = *command;
    verify->n_proposing++;
    control_propose(verify->worker, &record->propose, proposed_cb);
    task_over(verify);
}

static void propose(struct verify *verify)
{
    const struct evidence_task *task = task_of(verify);
    struct finding_record record = {.pipeline = bytes_of_string(verify->wanted.pipeline->name),
                                    .trust = verify->wanted.pipeline->trust_revision,
                                    .subject = task->subject,
                                    .evidence = task->evidence,
                                    .found = &verify->found,
                                    .former = &verify->former};
    struct buffer command;
    struct command_id id;

    command_id_make(&id);
    buffer_init(&command, COMMAND_SIZE_MAX);
    command_evidence_record(&command, &id, BYTES_LITERAL("caisson"), &record);
    propose_result(verify, &command);
}

static void propose_subcharts(struct verify *verify)
{
    struct buffer command;
    struct command_id id;

    command_id_make(&id);
    buffer_init(&command, COMMAND_SIZE_MAX);
    command_subcharts_record(&command, &id, BYTES_LITERAL("caisson"),
                             bytes_of_string(verify->wanted.pipeline->name),
                             &task_of(verify)->subject, buffer_view(&verify->excerpt));
    buffer_release(&verify->excerpt);
    propose_result(verify, &command);
}

/* --- verifying -------------------------------------------------------------------------------- */

/* Runs in libuv's pool, like everything below up to verify_former_work(). */
static enum error fetch(void *data, const struct digest *digest, size_t max, struct buffer *out,
                        struct reason *)
{
    struct verify *verify = data;
    bool is_last;
    size_t i;

    for (i = 0; i < verify->n_blobs; i++) {
        struct verify_blob *blob = &verify->blobs[i];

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
    verify->is_cut = true;
    return ERROR_TOO_LARGE;
}

static struct evidence_source source_of(struct verify *verify)
{
    const struct evidence_task *task = task_of(verify);

    return (struct evidence_source){
        .data = verify,
        .fetch = fetch,
        .subject = task->subject,
        .subject_media_type = bytes_of_string(task->subject_media_type),
        .subject_size = task->subject_size,
        .evidence = task->evidence,
        .manifest = bytes_of(verify->blobs[0].data, verify->blobs[0].size),
        .now_ms = verify->now_ms};
}

static void verify_work(struct pool_work *work)
{
    struct verify *verify = container_of(work, struct verify, work);
    struct evidence_source source = source_of(verify);

    memory_give_back(verify->need);
    if (task_of(verify)->is_chart) {
        buffer_init(&verify->excerpt, SUBCHARTS_TEXT_MAX);
        subcharts_read(&source, &verify->excerpt);
        memory_give_back(verify->need);
        return;
    }
    verify->is_cut = false;
    verify->status = evidence_verify(&source, verify->trust, &verify->found, &verify->why);
    memory_give_back(verify->need);
    if (verify->is_cut && verify->found.n_refused > 0) {
        /* Use the first refusal, since not all are kept. */
        (void)evidence_refuse(&verify->found.refused[0].refusal, "TOO_MANY_SIGNATURES",
                              "it has more layers than can be checked (%d, with %d MiB in total); "
                              "remove the layers that are not needed",
                              LAYERS_MAX, (int)(LAYERS_BYTES_MAX >> 20));
    }
}

/* Only one layer is loaded, so the others are refused. */
static void verify_former_work(struct pool_work *work)
{
    struct verify *verify = container_of(work, struct verify, work);
    const struct pipeline *keys = verify->former_keys;
    struct evidence_source source = source_of(verify);
    struct trust *trust = NULL;

    verify->status =
        trust_open(keys->trust, finding_trust_number(&keys->trust_revision), &trust, &verify->why);
    if (verify->status == OK) {
        verify->status = evidence_verify(&source, trust, &verify->former, &verify->why);
        trust_free(trust);
    }
    memory_give_back(verify->need);
}

static void load_next(struct verify *verify);

static bool is_refused(const struct verify *verify, const struct verify_blob *layer)
{
    for (size_t i = 0; i < verify->found.n_facts; i++) {
        if (digest_equal(&verify->found.facts[i].blob, &layer->digest)) {
            return false;
        }
    }
    /* A layer that is no evidence was not read, and so is still loaded. */
    return verify->found.n_refused > 0 && layer->data == NULL;
}

/* Start to verify the next refused layer with the keys of its push. Returns false if none is left.
 */
static bool verify_next_refused(struct verify *verify)
{
    struct catalog_txn txn;

    verify->n_loaded = verify->former_keys == NULL ? FIXED_BLOBS : verify->n_loaded + 1;
    pipeline_release(verify->former_keys);
    verify->former_keys = NULL;
    catalog_read(verify->worker->catalog, &txn);
    for (; verify->n_loaded < verify->n_blobs; verify->n_loaded++) {
        struct verify_blob *layer = &verify->blobs[verify->n_loaded];

        if (is_refused(verify, layer)) {
            verify->former_keys = keys_at_push(&txn, verify->wanted.pipeline->name, task_of(verify),
                                               &layer->digest, &verify->now_ms);
        }
        if (verify->former_keys != NULL) {
            layer->n_uses = 1;
            break;
        }
    }
    catalog_read_end(&txn);
    if (verify->former_keys == NULL) {
        return false;
    }
    load_next(verify);
    return true;
}

static void verified_cb(struct pool_work *work)
{
    struct verify *verify = container_of(work, struct verify, work);

    /* An attachment that is not evidence is recorded, too, without findings. */
    if (task_of(verify)->is_chart) {
        propose_subcharts(verify);
    } else if (verify->status != OK && verify->status != ERROR_UNSUPPORTED) {
        task_failed(verify, verify->why.text);
    } else if (!verify_next_refused(verify)) {
        propose(verify);
    }
}

/* --- loading ---------------------------------------------------------------------------------- */

static void loaded_cb(struct manifest_load *load, enum error error, struct bytes content)
{
    struct verify *verify = load->data;
    struct verify_blob *blob = &verify->blobs[verify->n_loaded];

    PRE(verify->n_loaded < verify->n_blobs);
    if (error != OK) {
        task_failed(verify, error == ERROR_UNAVAILABLE ? "no reachable node has all of it"
                            : error == ERROR_DENIED    ? "a part of it is quarantined"
                                                       : "the repository lacks a part of it");
        return;
    }
    blob->data = memory_copy(content.data, content.size);
    blob->size = content.size;
    if (verify->former_keys != NULL) {
        pool_start(&verify->worker->loop, &verify->work, verify_former_work, verified_cb);
        return;
    }
    verify->n_loaded++;
    load_next(verify);
}

static void load_next(struct verify *verify)
{
    struct bytes repository = bytes_of_string(task_of(verify)->repository);

    verify->load.data = verify;
    /* Deleted evidence is in no repository any more, but its subject is. */
    if (verify->is_deleted && verify->n_loaded < verify->n_blobs &&
        verify->n_loaded != SUBJECT_BLOB) {
        pullable_load_start(verify->worker, &verify->load,
                            &(struct pullable){.digest = verify->blobs[verify->n_loaded].digest},
                            EVIDENCE_BLOB_MAX, loaded_cb);
        return;
    }
    if (verify->n_loaded < FIXED_BLOBS) {
        manifest_load_start(verify->worker, &verify->load, repository,
                            &verify->blobs[verify->n_loaded].digest, loaded_cb);
        return;
    }
    if (verify->n_loaded < verify->n_blobs) {
        blob_load_start(verify->worker, &verify->load, repository,
                        &verify->blobs[verify->n_loaded].digest, EVIDENCE_BLOB_MAX, loaded_cb);
        return;
    }
    verify->now_ms = agreed_time_ms(verify->worker);
    verify->why.text[0] = '\0';
    pool_start(&verify->worker->loop, &verify->work, verify_work, verified_cb);
}

/* Returns their size in bytes. */
static uint64_t add_layers(struct verify *verify, struct catalog_txn *txn,
                           const struct manifest_record *manifest)
{
    struct bytes repository = bytes_of_string(task_of(verify)->repository);
    struct reference ref;
    uint64_t bytes = 0;

    REFERENCE_FOR_EACH (ref, manifest) {
        uint64_t size = image_reference_size(txn, repository, &ref);
        size_t i = FIXED_BLOBS;

        if (ref.kind != REFERENCE_LAYER) {
            continue;
        }
        while (i < verify->n_blobs && !digest_equal(&verify->blobs[i].digest, &ref.digest)) {
            i++;
        }
        if (i < verify->n_blobs) {
            verify->blobs[i].n_uses++;
        } else if (size <= EVIDENCE_BLOB_MAX && bytes + size <= LAYERS_BYTES_MAX) {
            bytes += size;
            verify->blobs[i].digest = ref.digest;
            verify->blobs[i].n_uses = 1;
            verify->n_blobs++;
        }
        if (verify->n_blobs == FIXED_BLOBS + LAYERS_MAX) {
            break;
        }
    }
    return bytes;
}

static_assert(KEPT_EVIDENCE_LAYERS_MAX <= LAYERS_MAX &&
                  KEPT_EVIDENCE_BYTES_MAX <= EVIDENCE_BLOB_MAX,
              "all layers of kept evidence can be loaded");

/* Returns false if the evidence is not kept. */
static bool add_kept_layers(struct verify *verify, struct catalog_txn *txn)
{
    const struct evidence_task *task = task_of(verify);
    struct kept_evidence kept;
    struct unpacker in;

    KEPT_EVIDENCE_FOR_EACH_OF (kept, txn, &task->subject, &task->evidence) {
        unpack_start(&in, kept.layers);
        for (size_t n = unpack_array(&in); n > 0; n--) {
            unpack_digest(&in, &verify->blobs[verify->n_blobs].digest);
            verify->blobs[verify->n_blobs++].n_uses = 1;
        }
        return true;
    }
    return false;
}

static size_t need_of(uint64_t size)
{
    return COPIES * (size_t)size + json_tree_size_max((size_t)size, EVIDENCE_VALUES_MAX);
}

/* Also sets the need. Returns false if the evidence is gone. */
static bool find_blobs(struct verify *verify)
{
    const struct evidence_task *task = task_of(verify);
    struct manifest_record manifest;
    struct catalog_txn txn;
    uint64_t size = KEPT_EVIDENCE_BYTES_MAX;
    bool is_there;

    PRE(verify->blobs == NULL);
    verify->blobs = memory_zero_array(FIXED_BLOBS + LAYERS_MAX, sizeof *verify->blobs);
    verify->blobs[0].digest = task->evidence;
    verify->blobs[SUBJECT_BLOB].digest = task->subject;
    verify->n_blobs = FIXED_BLOBS;
    catalog_read(verify->worker->catalog, &txn);
    is_there =
        catalog_manifest(&txn, bytes_of_string(task->repository), &task->evidence, &manifest) == OK;
    verify->is_deleted = !is_there && add_kept_layers(verify, &txn);
    if (is_there) {
        size = manifest.size + add_layers(verify, &txn, &manifest);
    }
    catalog_read_end(&txn);
    verify->need = task->is_chart ? CHART_NEED
                                  : need_of(size) + COPIES * (size_t)task->subject_size;
    return is_there || verify->is_deleted;
}

/* --- excerpts of scan results ----------------------------------------------------------------- */

/* Runs in libuv's pool. */
static void excerpt_work(struct pool_work *work)
{
    struct verify *verify = container_of(work, struct verify, work);
    json_t *findings = NULL;

    buffer_init(&verify->excerpt, SCAN_EXCERPT_MAX);
    verify->status =
        scan_findings_parse(bytes_of(verify->blobs[0].data, verify->blobs[0].size), &findings);
    if (verify->status == OK) {
        scan_judge_answer(task_of(verify)->question, findings, &verify->excerpt);
        verify->status = buffer_status(&verify->excerpt);
    }
    json_decref(findings);
    memory_give_back(verify->need);
}

static void excerpt_made_cb(struct pool_work *work)
{
    struct verify *verify = container_of(work, struct verify, work);
    const struct evidence_task *task = task_of(verify);
    struct scanner_record scanner;
    struct catalog_txn txn;
    struct buffer command;
    struct command_id id;

    catalog_read(verify->worker->catalog, &txn);
    if (verify->status == OK) {
        verify->status = catalog_scanner(&txn, bytes_of_string(task->scanner), &scanner);
    }
    if (verify->status == OK) {
        command_id_make(&id);
        buffer_init(&command, COMMAND_SIZE_MAX);
        command_scan_excerpt(&command, &id, BYTES_LITERAL("caisson"), &scanner, &task->subject,
                             &task->evidence,
                             &(struct scan_excerpt){.question = task->question_digest,
                                                    .answer = buffer_view(&verify->excerpt)});
    }
    catalog_read_end(&txn);
    buffer_release(&verify->excerpt);
    if (verify->status == OK) {
        propose_result(verify, &command);
    } else {
        task_failed(verify, error_text(verify->status));
    }
}

static void findings_loaded_cb(struct manifest_load *load, enum error error, struct bytes content)
{
    struct verify *verify = load->data;

    if (error != OK) {
        task_failed(verify, "no reachable node has them");
        return;
    }
    verify->blobs = memory_zero(sizeof *verify->blobs);
    verify->blobs[0].data = memory_copy(content.data, content.size);
    verify->blobs[0].size = content.size;
    verify->n_blobs = 1;
    pool_start(&verify->worker->loop, &verify->work, excerpt_work, excerpt_made_cb);
}

static void load_findings(void *data)
{
    struct verify *verify = data;

    verify->load.data = verify;
    scan_blob_load(verify->worker, &verify->load, &task_of(verify)->evidence, findings_loaded_cb);
}

/* --- one task after the other ----------------------------------------------------------------- */

static void load_evidence(void *verify)
{
    load_next(verify);
}

static void claim_memory(struct verify *verify, void (*load)(void *verify))
{
    memory_claim_start(verify->worker, &verify->claim, BACKGROUND_NODE, verify->need, load, verify);
}

static void next_task(struct verify *verify)
{
    verify->is_idle = false;
    while (!verify->is_canceled && verify->next < verify->wanted.n &&
           verify->n_proposing < PROPOSING_MAX) {
        if (task_of(verify)->question != NULL) {
            verify->need = need_of(
                background_read_size(verify->worker, &task_of(verify)->evidence, SCAN_BLOB_MAX));
            claim_memory(verify, load_findings);
            return;
        }
        if (find_blobs(verify)) {
            claim_memory(verify, load_evidence);
            return;
        }
        release_blobs(verify);
        verify->next++;
    }
    if (verify->n_proposing > 0) {
        verify->is_idle = true;
        return;
    }
    trust_free(verify->trust);
    verify->trust = NULL;
    evidence_wanted_release(&verify->wanted);
    verify->cb(verify, verify->n_recorded);
}

/* Runs in libuv's pool, since reading keys takes a while. */
static void open_work(struct pool_work *work)
{
    struct verify *verify = container_of(work, struct verify, work);
    const struct pipeline *pipeline = verify->wanted.pipeline;

    if (pipeline == NULL) { /* Excerpts and charts need no keys. */
        verify->trust = NULL;
        verify->status = OK;
        return;
    }
    verify->status = trust_open(pipeline->trust, finding_trust_number(&pipeline->trust_revision),
                                &verify->trust, &verify->why);
}

static void opened_cb(struct pool_work *work)
{
    struct verify *verify = container_of(work, struct verify, work);

    if (verify->status != OK) {
        /* Documents are checked before they are stored, so this one must be from a newer
         * version. */
        LOG_ERROR("pipeline %s: evidence cannot be verified: %s", verify->wanted.pipeline->name,
                  verify->why.text);
        verify->trust = NULL;
        verify->is_canceled = true;
    }
    next_task(verify);
}

void verify_start(struct worker *worker, struct verify *verify, struct evidence_wanted *wanted,
                  verify_cb cb)
{
    PRE(wanted->n > 0);
    verify->worker = worker;
    verify->wanted = *wanted;
    *wanted = (struct evidence_wanted){};
    verify->next = verify->n_recorded = verify->n_proposing = 0;
    verify->is_canceled = verify->is_idle = false;
    verify->cb = cb;
    verify->former_keys = NULL;
    verify->claim = (struct memory_claim){};
    evidence_facts_init(&verify->found);
    evidence_facts_init(&verify->former);
    pool_start(&worker->loop, &verify->work, open_work, opened_cb);
}

void verify_cancel(struct verify *verify)
{
    verify->is_canceled = true;
}

#include "promotion/evaluation/evidence_wanted.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/evidence/evidence.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/scan_judge.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/plans/plan.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/finding_records.h"
#include "promotion/record/findings.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/promotion.h"
#include "promotion/record/subcharts.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/result_scope.h"
#include "store/catalog/content/walk_budget.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct search {
    struct catalog_txn *txn;
    struct bytes repository;
    const struct digest *trust;
    uint64_t now_ms;
    json_t *settled; /* See evidence_wanted_add_due(). */
    struct evidence_wanted *out;
};

/* Returns a new task of all zeros. There must be room. */
static struct evidence_task *add_task(struct evidence_wanted *wanted)
{
    PRE(wanted->n < EVIDENCE_TASKS_MAX);
    if (wanted->tasks == NULL) {
        wanted->tasks = memory_alloc_array(EVIDENCE_TASKS_MAX, sizeof *wanted->tasks);
    }
    wanted->tasks[wanted->n] = (struct evidence_task){};
    return &wanted->tasks[wanted->n++];
}

static bool is_listed(const struct evidence_wanted *wanted, const struct digest *subject,
                      const struct digest *evidence)
{
    size_t i;

    for (i = 0; i < wanted->n && !(digest_equal(&wanted->tasks[i].subject, subject) &&
                                   digest_equal(&wanted->tasks[i].evidence, evidence));
         i++) {
    }
    return i < wanted->n;
}

/* What the other repositories add depends on the subject, the keys, and the pipelines that ask. */
static void await_others_once(const struct search *search, const struct digest *subject,
                              struct findings *findings)
{
    const uint64_t paid = walk_steps_paid(search->txn);
    struct buffer memory;
    const struct result_scope scope = result_scope_of(search->txn, search->repository, &memory);
    const struct digest pipelines = result_scope_id(&scope);
    struct table_key key = {.size = 0};

    buffer_release(&memory);
    table_key_add_digest(&key, subject);
    table_key_add_digest(&key, search->trust);
    table_key_add_digest(&key, &pipelines);
    if (json_object_getn(search->settled, (const char *)key.data, key.size) != NULL) {
        return;
    }
    findings_await_others(search->txn, subject, search->trust, search->now_ms, findings);
    if (findings->n_unverified == 0 && walk_steps_paid(search->txn) > paid) {
        json_object_setn_new_nocheck(search->settled, (const char *)key.data, key.size,
                                     json_true());
    }
}

static void visit_manifest(void *data, const struct image_manifest *manifest)
{
    const struct search *search = data;
    struct evidence_wanted *out = search->out;
    struct findings findings;
    size_t i;

    if (out->n == EVIDENCE_TASKS_MAX || image_is_attestation(manifest)) {
        return;
    }
    findings_load(search->txn, search->repository, manifest->digest, manifest->index, search->trust,
                  search->now_ms, &findings);
    if (search->settled != NULL) {
        await_others_once(search, manifest->digest, &findings);
    } else {
        findings_await_others(search->txn, manifest->digest, search->trust, search->now_ms,
                              &findings);
    }
    for (i = 0; i < findings.n_unverified && out->n < EVIDENCE_TASKS_MAX; i++) {
        struct evidence_task *task;

        if (is_listed(out, manifest->digest, &findings.unverified[i])) {
            continue;
        }
        task = add_task(out);
        snprintf(task->repository, sizeof task->repository, "%.*s",
                 BYTES_ARG(findings_repository_of(&findings, i)));
        snprintf(task->subject_media_type, sizeof task->subject_media_type, "%.*s",
                 BYTES_ARG(bytes_slice(manifest->record->media_type, 0, EVIDENCE_MEDIA_TYPE_MAX)));
        task->subject = *manifest->digest;
        task->subject_size = manifest->record->size;
        task->evidence = findings.unverified[i];
    }
    findings_release(&findings);
}

static void visit_chart(void *data, const struct image_manifest *manifest)
{
    const struct search *search = data;
    struct evidence_wanted *out = search->out;
    struct bytes unused;

    if (out->n < EVIDENCE_TASKS_MAX && subcharts_is_chart(manifest) &&
        !is_listed(out, manifest->digest, manifest->digest) &&
        !subcharts_find(search->txn, manifest, search->now_ms, &unused)) {
        struct evidence_task *task = add_task(out);

        snprintf(task->repository, sizeof task->repository, "%.*s", BYTES_ARG(search->repository));
        task->subject = task->evidence = *manifest->digest;
        task->is_chart = true;
    }
}

static void add_layers(const struct promotion_item *item, struct evidence_wanted *out)
{
    for (size_t i = 0; i < item->closure.n && out->n < EVIDENCE_TASKS_MAX; i++) {
        const struct closure_entry *layer = &item->closure.entries[i];

        if (layer->is_unread && !is_listed(out, &layer->digest, &layer->digest)) {
            struct evidence_task *task = add_task(out);

            *task = (struct evidence_task){.subject = layer->digest,
                                           .evidence = layer->digest,
                                           .subject_size = layer->size,
                                           .is_layer = true};
            snprintf(task->repository, sizeof task->repository, BYTES_FMT, BYTES_ARG(item->source));
        }
    }
}

/* The outcome of a gate "any" does not show the types of its parts. */
static bool may_judge_charts(const struct evaluation *evaluation)
{
    for (size_t i = 0; i < evaluation->n_gates; i++) {
        if (strcmp(evaluation->gates[i].type, gate_kind_chart_images.name) == 0 ||
            strcmp(evaluation->gates[i].type, gate_kind_any.name) == 0) {
            return true;
        }
    }
    return false;
}

/* Asking for excerpts means deciding the gates once more. One that passes has all that it needs. */
static bool may_lack_excerpts(const struct evaluation *evaluation)
{
    for (size_t i = 0; i < evaluation->n_gates; i++) {
        const struct gate_outcome *gate = &evaluation->gates[i];

        if ((strcmp(gate->type, gate_kind_vulnerabilities.name) == 0 &&
             (gate->result != GATE_PASS || gate->code[0] != '\0')) ||
            strcmp(gate->type, gate_kind_any.name) == 0) {
            return true;
        }
    }
    return false;
}

static bool has_question(const struct evidence_wanted *wanted, const struct scan_question *question)
{
    for (size_t i = 0; i < wanted->n; i++) {
        if (digest_equal(&wanted->tasks[i].question_digest, &question->digest) &&
            digest_equal(&wanted->tasks[i].evidence, &question->report)) {
            return true;
        }
    }
    return false;
}

/* Many images may have the same report, but below LEVEL_12 each row needs its own excerpt. */
static void add_question(void *data, const struct scan_question *question)
{
    const struct scan_record *row = question->row;
    struct evidence_wanted *out = data;
    struct evidence_task *task;

    if (out->n == EVIDENCE_TASKS_MAX || (row == NULL && has_question(out, question))) {
        return;
    }
    task = add_task(out);
    task->evidence = question->report;
    task->question = json_incref(question->text);
    task->question_digest = question->digest;
    if (row != NULL) {
        task->subject = row->digest;
        snprintf(task->scanner, sizeof task->scanner, BYTES_FMT, BYTES_ARG(row->scanner));
    }
}

static void ask_gate(struct gate_input *input, const struct gate *gate)
{
    struct gate_outcome unused;

    for (size_t i = 0; i < gate->n_parts; i++) {
        ask_gate(input, &gate->parts[i]);
    }
    if (gate->kind == &gate_kind_vulnerabilities) {
        input->gate = gate;
        gate_answer(input, &unused);
    }
}

void evidence_wanted_add_excerpts(struct catalog_txn *txn, const struct pipeline *pipeline,
                                  const struct promotion *promotion, uint64_t now_ms,
                                  struct evidence_wanted *out)
{
    const struct stage *stage = pipeline_stage(pipeline, promotion->to);
    const struct scan_asker asker = {.ask = add_question, .data = out};
    struct gate_input input = {
        .txn = txn, .stage = stage, .promotion = promotion, .now_ms = now_ms, .asker = &asker};

    for (size_t i = 0; stage != NULL && i < stage->n_gates; i++) {
        if (gate_applies(txn, stage, &stage->gates[i], promotion)) {
            ask_gate(&input, &stage->gates[i]);
        }
    }
}

static void find(struct catalog_txn *txn, const struct promotion *promotion,
                 const struct evaluation *evaluation, uint64_t now_ms, bool takes_all,
                 struct evidence_wanted *out)
{
    bool takes_excerpts = evaluation->asks_for_evidence && may_lack_excerpts(evaluation);
    bool takes_attached = takes_all && evaluation->asks_for_evidence;
    bool takes_charts = takes_all && may_judge_charts(evaluation);
    bool takes_layers = takes_all && plan_count_unread(promotion) > 0;
    size_t i;

    *out = (struct evidence_wanted){};
    if ((!takes_attached && !takes_charts && !takes_layers && !takes_excerpts) ||
        policy_load(txn, promotion->pipeline, &out->pipeline, NULL) != OK) {
        return;
    }
    for (i = 0; i < promotion->n_items; i++) {
        struct search search = {.txn = txn,
                                .repository = promotion->items[i].source,
                                .trust = &out->pipeline->trust_revision,
                                .now_ms = now_ms,
                                .out = out};

        if (takes_layers) {
            add_layers(&promotion->items[i], out);
        }
        /* The gates report missing content. */
        if (takes_attached) {
            (void)image_walk(txn, search.repository, &promotion->items[i].root, visit_manifest,
                             &search);
        }
        if (takes_charts) {
            (void)image_walk(txn, search.repository, &promotion->items[i].root, visit_chart,
                             &search);
        }
    }
    if (takes_excerpts) {
        evidence_wanted_add_excerpts(txn, out->pipeline, promotion, now_ms, out);
    }
    if (out->n == 0) {
        evidence_wanted_release(out);
    }
}

void evidence_wanted_find(struct catalog_txn *txn, const struct promotion *promotion,
                          const struct evaluation *evaluation, uint64_t now_ms,
                          struct evidence_wanted *out)
{
    find(txn, promotion, evaluation, now_ms, true, out);
}

void evidence_wanted_find_layers(struct catalog_txn *txn, const struct promotion *promotion,
                                 struct evidence_wanted *out)
{
    static const struct evaluation without_gates;

    find(txn, promotion, &without_gates, 0, true, out);
}

void evidence_wanted_find_excerpts(struct catalog_txn *txn, const struct promotion *promotion,
                                   const struct evaluation *evaluation, uint64_t now_ms,
                                   struct evidence_wanted *out)
{
    find(txn, promotion, evaluation, now_ms, false, out);
}

void evidence_wanted_add_due(struct catalog_txn *txn, struct bytes repository,
                             const struct digest *image, const struct digest *trust,
                             uint64_t now_ms, json_t *settled, struct evidence_wanted *out)
{
    struct search search = {.txn = txn,
                            .repository = repository,
                            .trust = trust,
                            .now_ms = now_ms + EVIDENCE_RENEWAL_MS,
                            .settled = settled,
                            .out = out};

    /* Once a newer version has verified evidence, all records of this one are refused. */
    if (finding_newest_verifier(txn) <= EVIDENCE_VERIFIER_REVISION) {
        (void)image_walk(txn, repository, image, visit_manifest, &search);
    }
}

void evidence_wanted_release(struct evidence_wanted *wanted)
{
    for (size_t i = 0; i < wanted->n; i++) {
        json_decref(wanted->tasks[i].question);
    }
    pipeline_release(wanted->pipeline);
    free(wanted->tasks);
    *wanted = (struct evidence_wanted){};
}

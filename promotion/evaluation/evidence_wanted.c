#include "promotion/evaluation/evidence_wanted.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/evaluation/regate.h"
#include "promotion/evidence/evidence.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/scan_judge.h"
#include "promotion/gates/vulnerabilities.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/finding_records.h"
#include "promotion/record/findings.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/promotion.h"
#include "promotion/record/subcharts.h"
#include "store/catalog/content/manifests.h"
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
    struct evidence_wanted *out;
    size_t max; /* The room for tasks in out. */
    evidence_task_filter filter;
    void *data;
};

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

static void visit_manifest(void *data, const struct image_manifest *manifest)
{
    const struct search *search = data;
    struct evidence_wanted *out = search->out;
    struct findings findings;
    size_t i;

    if (out->n == search->max || image_is_attestation(manifest)) {
        return;
    }
    findings_load(search->txn, search->repository, manifest->digest, manifest->index, search->trust,
                  search->now_ms, &findings);
    findings_await_others(search->txn, manifest->digest, search->trust, search->now_ms, &findings);
    for (i = 0; i < findings.n_unverified && out->n < search->max; i++) {
        struct evidence_task *task = &out->tasks[out->n];

        if (is_listed(out, manifest->digest, &findings.unverified[i])) {
            continue;
        }
        snprintf(task->repository, sizeof task->repository, "%.*s",
                 BYTES_ARG(findings_repository_of(&findings, i)));
        snprintf(task->subject_media_type, sizeof task->subject_media_type, "%.*s",
                 BYTES_ARG(bytes_slice(manifest->record->media_type, 0, EVIDENCE_MEDIA_TYPE_MAX)));
        task->subject = *manifest->digest;
        task->subject_size = manifest->record->size;
        task->evidence = findings.unverified[i];
        out->n += search->filter == NULL || search->filter(search->data, search->trust, task);
    }
    findings_release(&findings);
}

static void visit_chart(void *data, const struct image_manifest *manifest)
{
    const struct search *search = data;
    struct evidence_wanted *out = search->out;
    struct evidence_task *task = &out->tasks[out->n];
    struct bytes unused;

    if (out->n < search->max && subcharts_is_chart(manifest) &&
        !is_listed(out, manifest->digest, manifest->digest) &&
        !subcharts_find(search->txn, manifest, search->now_ms, &unused)) {
        snprintf(task->repository, sizeof task->repository, "%.*s", BYTES_ARG(search->repository));
        task->subject = task->evidence = *manifest->digest;
        task->is_chart = true;
        out->n++;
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

static void add_question(void *data, const struct scan_record *row, json_t *question,
                         const struct digest *digest)
{
    struct evidence_wanted *out = data;
    struct evidence_task *task;

    if (out->n == EVIDENCE_TASKS_MAX) {
        return;
    }
    if (out->tasks == NULL) {
        out->tasks = memory_zero_array(EVIDENCE_TASKS_MAX, sizeof *out->tasks);
    }
    task = &out->tasks[out->n++];
    task->subject = row->digest;
    task->evidence = row->result.findings;
    task->question = json_incref(question);
    task->question_digest = *digest;
    snprintf(task->scanner, sizeof task->scanner, BYTES_FMT, BYTES_ARG(row->scanner));
}

static void ask_gate(struct gate_input *input, const struct gate *gate)
{
    const struct vulnerabilities_settings *settings =
        gate->kind == &gate_kind_vulnerabilities ? gate->settings : NULL;
    struct gate_outcome unused;

    for (size_t i = 0; i < gate->n_parts; i++) {
        ask_gate(input, &gate->parts[i]);
    }
    if (settings != NULL && settings->n_registry > 0) {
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
        if (gate_applies(stage, &stage->gates[i], promotion)) {
            ask_gate(&input, &stage->gates[i]);
        }
    }
}

static void find(struct catalog_txn *txn, const struct promotion *promotion,
                 const struct evaluation *evaluation, uint64_t now_ms, bool takes_all,
                 struct evidence_wanted *out)
{
    bool has_scans = evaluation->asks_for_evidence && table_count(txn, TABLE_SCANS) > 0;
    bool takes_attached = takes_all && evaluation->asks_for_evidence;
    bool takes_charts = takes_all && may_judge_charts(evaluation);
    size_t i;

    *out = (struct evidence_wanted){};
    if ((!takes_attached && !takes_charts && !has_scans) ||
        policy_load(txn, promotion->pipeline, &out->pipeline, NULL) != OK) {
        return;
    }
    out->tasks = memory_zero_array(EVIDENCE_TASKS_MAX, sizeof *out->tasks);
    for (i = 0; i < promotion->n_items; i++) {
        struct search search = {.txn = txn,
                                .repository = promotion->items[i].source,
                                .trust = &out->pipeline->trust_revision,
                                .now_ms = now_ms,
                                .out = out,
                                .max = EVIDENCE_TASKS_MAX};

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
    if (has_scans) {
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

void evidence_wanted_find_excerpts(struct catalog_txn *txn, const struct promotion *promotion,
                                   const struct evaluation *evaluation, uint64_t now_ms,
                                   struct evidence_wanted *out)
{
    find(txn, promotion, evaluation, now_ms, false, out);
}

bool evidence_wanted_find_due(const struct regate *image, evidence_task_filter filter, void *data,
                              struct evidence_wanted *out)
{
    struct search search = {.txn = image->txn,
                            .repository = image->repository,
                            .trust = &image->stage->trust,
                            .now_ms = image->now_ms + EVIDENCE_RENEWAL_MS,
                            .out = out,
                            .max = 1,
                            .filter = filter,
                            .data = data};

    *out = (struct evidence_wanted){.tasks = memory_zero(sizeof *out->tasks)};
    /* Once a newer version has verified evidence, all records of this one are refused. */
    if (finding_newest_verifier(image->txn) <= EVIDENCE_VERIFIER_REVISION) {
        (void)image_walk(image->txn, image->repository, image->digest, visit_manifest, &search);
    }
    if (out->n == 0) {
        evidence_wanted_release(out);
    }
    return out->n > 0;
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

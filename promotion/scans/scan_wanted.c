#include "promotion/scans/scan_wanted.h"

#include "base/bytes.h"
#include "base/error.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/gates/registry_scans.h"
#include "promotion/gates/scope.h"
#include "promotion/gates/vulnerabilities.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/promotion.h"

struct search {
    struct gate_input input;
    const char *gate; /* The stage's gate. The gate in input may be only a part of it. */
    struct bytes repository;
    struct pipeline *pipeline;
    scan_wanted_visit visit;
    void *data;
};

static void visit_manifest(void *data, const struct image_manifest *manifest)
{
    const struct search *search = data;
    const struct gate_input *input = &search->input;
    const struct vulnerabilities_settings *settings = input->gate->settings;
    struct scan_wanted wanted = {.gate = search->gate,
                                 .repository = search->repository,
                                 .digest = manifest->digest,
                                 .platform = manifest->platform,
                                 .since_ms = input->promotion->created_ms};
    struct registry_scan scan;

    if (manifest->is_index || image_is_attestation(manifest)) {
        return;
    }
    for (size_t i = 0; i < settings->n_registry; i++) {
        registry_scan_find(input, settings->registry[i], search->repository, manifest->digest,
                           &scan);
        if (scan.state == REGISTRY_AWAITED) {
            wanted.scanner = bytes_of_string(scan.scanner);
            wanted.database_from_ms = scan.database_from_ms;
            search->visit(search->data, &wanted);
        }
    }
}

static void search_gate(struct search *search, const struct gate *gate)
{
    const struct promotion *promotion = search->input.promotion;
    const struct vulnerabilities_settings *settings =
        gate->kind == &gate_kind_vulnerabilities ? gate->settings : NULL;

    for (size_t i = 0; i < gate->n_parts; i++) {
        search_gate(search, &gate->parts[i]);
    }
    if (settings == NULL || settings->n_registry == 0) {
        return;
    }
    search->input.gate = gate;
    for (size_t i = 0; i < promotion->n_items; i++) {
        if (!scope_has_item(search->input.txn, gate, &promotion->items[i])) {
            continue;
        }
        search->repository = promotion->items[i].source;
        /* The gate reports missing content. */
        (void)image_walk(search->input.txn, search->repository, &promotion->items[i].root,
                         visit_manifest, search);
    }
}

static void search_promotion(struct search *search, const struct promotion *promotion)
{
    const struct stage *stage;

    if (policy_load(search->input.txn, promotion->pipeline, &search->pipeline, NULL) != OK) {
        return; /* The promotion is blocked for that. */
    }
    search->input.promotion = promotion;
    search->input.stage = stage = pipeline_stage(search->pipeline, promotion->to);
    for (size_t i = 0; stage != NULL && i < stage->n_gates; i++) {
        if (gate_applies(search->input.txn, stage, &stage->gates[i], promotion)) {
            search->gate = stage->gates[i].id;
            search_gate(search, &stage->gates[i]);
        }
    }
}

void scan_wanted_of(struct catalog_txn *txn, const struct promotion *promotion, uint64_t now_ms,
                    scan_wanted_visit visit, void *data)
{
    struct search search = {.input = {.txn = txn, .now_ms = now_ms}, .visit = visit, .data = data};

    search_promotion(&search, promotion);
    pipeline_release(search.pipeline);
}

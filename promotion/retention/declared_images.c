#include "promotion/retention/declared_images.h"

#include "base/digest.h"
#include "base/json.h"
#include "promotion/gates/chart_list.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/record/attachment.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"

#include <string.h>

/* This runs in apply, so a change of these numbers needs a feature level. */
constexpr unsigned FIRST_TAGS = 4;
constexpr unsigned WORK_MAX = 50000;     /* A repository or a tag counts as 1. */
constexpr unsigned BYTES_PER_WORK = 256; /* Parsing this many bytes of annotations counts as 1. */

struct search {
    struct catalog_txn *txn;
    const struct pipeline *pipeline;
    struct bytes repository;
    struct bytes service; /* What the wildcard matches in its name, which all stages share. */
    struct digest chart;  /* The one that is being read. */
    struct digest_set *found;
    size_t work;
    bool has_charts;
};

/* As in the gate "chart-images", a chart may name the image in any stage. Its host is ignored,
 * because only such a gate knows the registry's names, and keeping too much does less harm. */
static bool names_repository(const struct search *search, struct bytes name)
{
    struct bytes service;

    for (size_t i = 0; i < search->pipeline->n_stages; i++) {
        if (repository_pattern_match(&search->pipeline->stages[i].repos, name, &service) &&
            bytes_equal(service, search->service)) {
            return true;
        }
    }
    return false;
}

static void visit_image(void *data, const struct chart_image *image)
{
    struct bytes name = image->tag.size > 0 ? image->tag : BYTES_LITERAL("latest");
    struct tag_record tag = {.digest = image->digest};
    struct search *search = data;

    if (names_repository(search, image->name) &&
        (image->digest.algorithm != 0 ||
         catalog_tag(search->txn, search->repository, name, &tag) == OK) &&
        !digest_equal(&tag.digest, &search->chart)) {
        (void)digest_set_add(search->found, &tag.digest);
    }
}

/* Most charts are about other services, and need not be parsed. JSON may escape a slash. */
static bool may_name_service(const struct search *search, struct bytes text)
{
    ptrdiff_t slash = bytes_find(search->service, '/');
    size_t size = slash >= 0 ? (size_t)slash : search->service.size;

    return text.size > 0 &&
           (size == 0 || memmem(text.data, text.size, search->service.data, size) != NULL);
}

static void read_chart(struct search *search, struct bytes text)
{
    json_t *annotations;

    if (!may_name_service(search, text)) {
        return;
    }
    search->work += text.size / BYTES_PER_WORK;
    if (json_parse(text, CHART_ANNOTATIONS_MAX, &annotations, NULL) != OK) {
        return;
    }
    for (size_t i = 0; i < CHART_LISTS_N; i++) {
        (void)chart_list_read(json_member_bytes(annotations, chart_list_names[i]), visit_image,
                              search);
    }
    json_decref(annotations);
}

static void search_repository(struct search *search, struct bytes repository)
{
    struct manifest_record manifest;
    struct tag_record record;
    bool has_charts = false;
    struct bytes tag;
    size_t n_others = 0;

    TAG_RECORD_FOR_EACH (tag, record, search->txn, repository) {
        if (++search->work > WORK_MAX || (!has_charts && n_others == FIRST_TAGS)) {
            break;
        }
        if (!attachment_tag_is(tag) &&
            catalog_manifest(search->txn, repository, &record.digest, &manifest) == OK &&
            artifact_is_taken_as(&manifest, BYTES_LITERAL("chart"))) {
            search->has_charts = has_charts = true;
            search->chart = record.digest;
            read_chart(search, manifest.annotations);
        } else {
            n_others++;
        }
    }
}

static bool has_chart_gate(const struct gate *gates, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (gates[i].kind == &gate_kind_chart_images ||
            has_chart_gate(gates[i].parts, gates[i].n_parts)) {
            return true;
        }
    }
    return false;
}

bool declared_images_find(struct catalog_txn *txn, const struct pipeline *pipeline,
                          const struct stage *stage, struct bytes repository,
                          struct digest_set *out)
{
    struct search search = {txn, pipeline, repository, .found = out};
    struct bytes name, service;

    (void)repository_pattern_match(&stage->repos, repository, &search.service);
    REPOSITORY_FOR_EACH_UNDER (name, txn, stage->repos.prefix) {
        if (++search.work > WORK_MAX) {
            break;
        }
        if (repository_pattern_match(&stage->repos, name, &service)) {
            search_repository(&search, name);
        }
    }
    return search.work <= WORK_MAX ||
           (!search.has_charts && !has_chart_gate(stage->gates, stage->n_gates));
}

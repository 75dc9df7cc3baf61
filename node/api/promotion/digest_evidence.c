#include "node/api/promotion/promotion.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/signature_check.h"
#include "node/http/handler/naming.h"
#include "promotion/evidence/evidence.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/repository_map.h"
#include "promotion/record/findings.h"
#include "promotion/record/image_walk.h"
#include "promotion/reports/scan_report.h"
#include "promotion/reports/severity.h"
#include "store/catalog/content/image_cursor.h"
#include "store/catalog/content/manifests.h"

/* Facts about the evidence attached to a digest, by the keys of each pipeline that the repository
 * belongs to. Nothing is verified here: evidence that no gate has needed yet is listed as not
 * examined. */

/* The work on the images of an index for one answer: each manifest that is visited counts as one,
 * and so does each finding. */
constexpr int PLATFORM_WORK_MAX = 2000;

/* Several repositories of a pipeline may have the image with the same evidence. */
static void add(json_t *list, json_t *entry_taken)
{
    const json_t *entry;
    size_t i;

    json_array_foreach(list, i, entry)
    {
        if (json_equal(entry, entry_taken)) {
            json_decref(entry_taken);
            return;
        }
    }
    json_array_append_new(list, entry_taken);
}

static json_t *fact_json(struct bytes pipeline, const struct evidence_fact *fact)
{
    return json_pack("{s:o, s:o, s:o, s:o, s:o, s:s}", "evidence", json_of_digest(&fact->evidence),
                     "pipeline", json_of_text(pipeline), "type",
                     fact->predicate_type.size > 0 ? json_of_text(fact->predicate_type)
                                                   : json_string("signature"),
                     "signer", json_of_text_or_null(fact->signer), "identity",
                     json_of_text_or_null(fact->identity), "state",
                     fact->signer.size > 0 ? "verified" : "unsigned");
}

/* "Verified" is only about the signature: add what a scan, a test or a review says. */
static void add_content(json_t *entry, const struct evidence_fact *fact)
{
    json_t *details, *counts;

    if (json_parse(fact->details, EVIDENCE_DETAILS_MAX, &details, NULL) != OK) {
        return;
    }
    json_object_set(entry, "result", json_object_get(details, "result"));
    if (json_object_get(details, "vulnerabilities") != NULL &&
        json_object_get(details, "nothing") == NULL) {
        counts = json_object();
        for (size_t i = 0; i < SEVERITIES; i++) {
            json_object_set_new(counts, severity_names[i],
                                json_integer((json_int_t)scan_summary_total(details, i)));
        }
        json_object_set_new(entry, "vulnerabilities", counts);
    }
    json_decref(details);
}

/* Is the same evidence among the first n entries, with the keys of the same pipeline? */
static bool is_listed(const json_t *list, size_t n, const json_t *entry)
{
    for (size_t i = 0; i < n; i++) {
        const json_t *other = json_array_get(list, i);

        if (json_equal(json_object_get(other, "evidence"), json_object_get(entry, "evidence")) &&
            json_equal(json_object_get(other, "pipeline"), json_object_get(entry, "pipeline"))) {
            return true;
        }
    }
    return false;
}

static void add_findings(json_t *list, const struct pipeline *checker,
                         const struct findings *findings)
{
    struct bytes pipeline = bytes_of_string(checker->name);
    bool can_check = signature_can_be_checked(checker->trust);
    size_t n_before = json_array_size(list), i;

    for (i = 0; i < findings->n_facts; i++) {
        json_t *entry = fact_json(pipeline, &findings->facts[i]);

        if (is_listed(list, n_before, entry)) { /* Its details are read only once. */
            json_decref(entry);
        } else {
            add_content(entry, &findings->facts[i]);
            add(list, entry);
        }
    }
    for (i = 0; i < findings->n_refusals; i++) {
        const struct finding_refusal *refusal = &findings->refusals[i];

        add(list, json_pack("{s:o, s:o, s:s, s:o, s:o, s:o*}", "evidence",
                            json_of_digest(&refusal->evidence), "pipeline", json_of_text(pipeline),
                            "state", "refused", "code", json_of_text(refusal->code), "detail",
                            json_of_text(refusal->text), "is_unchecked",
                            signature_is_unchecked(can_check, refusal->code) ? json_true() : NULL));
    }
    for (i = 0; i < findings->n_unverified; i++) {
        if (!findings_are_of(findings, &findings->unverified[i])) {
            continue; /* It was deleted. */
        }
        add(list, json_pack("{s:o, s:o, s:s}", "evidence", json_of_digest(&findings->unverified[i]),
                            "pipeline", json_of_text(pipeline), "state", "not looked at"));
    }
}

/* Is the repository in a stage of a pipeline that trusts keys? */
static bool has_keys_for(const struct pipeline *pipeline, struct bytes repository)
{
    struct bytes capture;

    for (size_t i = 0; i < pipeline->n_stages && pipeline->trust != NULL; i++) {
        if (repository_pattern_match(&pipeline->stages[i].repos, repository, &capture)) {
            return true;
        }
    }
    return false;
}

/* The list of the image's evidence, which an earlier repository or pipeline may have begun. */
static json_t *list_of_image(json_t *platforms, const struct image_frame *image)
{
    json_t *digest = json_of_digest(&image->digest), *entry, *list;
    size_t i;

    json_array_foreach(platforms, i, entry)
    {
        if (json_equal(json_object_get(entry, "image"), digest)) {
            json_decref(digest);
            return json_object_get(entry, "evidence");
        }
    }
    list = json_array();
    json_array_append_new(platforms, json_pack("{s:o, s:o, s:o}", "image", digest, "platform",
                                               image->platform[0] != '\0'
                                                   ? json_of_text(bytes_of_string(image->platform))
                                                   : json_null(),
                                               "evidence", list));
    return list;
}

/* Add the evidence about the manifests below an index, which are all in the same repository. */
static void add_platforms(struct catalog_txn *txn, struct bytes repository,
                          const struct digest *index, const struct pipeline *pipeline,
                          uint64_t now_ms, struct digest_evidence *out)
{
    struct image_cursor cursor;

    image_cursor_open(&cursor, txn, repository, index, 0);
    while (!out->is_cut && image_cursor_next(&cursor)) {
        struct findings findings;

        if (cursor.depth == 0) {
            continue;
        }
        out->is_cut = ++out->spent > PLATFORM_WORK_MAX;
        if (out->is_cut ||
            image_is_attestation(&(struct image_manifest){.record = &cursor.at->record,
                                                          .platform = cursor.at->platform,
                                                          .is_index = cursor.at->is_index})) {
            continue;
        }
        findings_load(txn, repository, &cursor.at->digest, &cursor.parent->record,
                      &pipeline->trust_revision, now_ms, &findings);
        if (findings.n_attached > 0) {
            size_t n_listed = findings.n_facts + findings.n_refusals + findings.n_unverified;

            add_findings(list_of_image(out->platforms, cursor.at), pipeline, &findings);
            /* An attachment that turned out to be no evidence is not listed, but was looked up. */
            out->spent += n_listed > findings.n_attached ? n_listed : findings.n_attached;
        }
        findings_release(&findings);
    }
    out->is_cut = image_cursor_close(&cursor, NULL) != OK || out->is_cut;
}

void digest_evidence(struct catalog_txn *txn, struct bytes repository, const struct digest *digest,
                     uint64_t now_ms, unsigned *left, struct digest_evidence *out)
{
    struct naming naming = {.digest = digest, .is_child = true, .left = *left};
    struct manifest_record index;
    struct policy_record policy;
    struct digest index_digest;
    bool is_in_index = false;

    NAMING_FOR_EACH (index_digest, index, txn, repository, &naming) {
        is_in_index = true;
        break;
    }
    *left = naming.left;
    POLICY_FOR_EACH (policy, txn) {
        struct pipeline *pipeline = NULL;
        struct findings findings;

        if (policy_load(txn, policy.name, &pipeline, NULL) == OK &&
            has_keys_for(pipeline, repository)) {
            findings_load(txn, repository, digest, is_in_index ? &index : NULL,
                          &pipeline->trust_revision, now_ms, &findings);
            add_findings(out->own, pipeline, &findings);
            findings_release(&findings);
            add_platforms(txn, repository, digest, pipeline, now_ms, out);
        }
        pipeline_release(pipeline);
    }
}

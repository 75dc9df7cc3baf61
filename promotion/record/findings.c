#include "promotion/record/findings.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pack.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/record/attachment.h"
#include "promotion/record/finding_records.h"
#include "promotion/record/image_walk.h"
#include "store/catalog/content/index_parts.h"
#include "store/catalog/content/kept_evidence.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/result_scope.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/walk_budget.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/replay.h"

#include <stdio.h>
#include <stdlib.h>

/* The attached evidence is looked up in the repository each time; the results of verifying it are
 * in the records. */

/* For each manifest, of which an image can have thousands (store/catalog/content/walk_budget.h). */
constexpr unsigned FREE_STEPS = 64;

/* --- attached evidence ------------------------------------------------------------------------ */

/* Returns false if there is no more room. */
static bool add_attached(struct findings *out, const struct digest *evidence)
{
    if (out->n_attached == FINDINGS_MAX) {
        out->is_too_much = true;
        return false;
    }
    out->attached[out->n_attached++] = *evidence;
    return true;
}

bool findings_are_of(const struct findings *findings, const struct digest *evidence)
{
    for (size_t i = 0; i < findings->n_attached; i++) {
        if (digest_equal(&findings->attached[i], evidence)) {
            return true;
        }
    }
    return false;
}

/* The manifest under a tag may be a referrer as well. */
static bool add_once(struct findings *out, const struct digest *evidence)
{
    return findings_are_of(out, evidence) || add_attached(out, evidence);
}

/* The first tag names an index of referrers, the others name evidence. */
static void add_tagged(struct catalog_txn *txn, struct bytes repository,
                       const struct digest *subject, struct findings *out)
{
    char name[ATTACHMENT_TAG_SIZE];
    struct manifest_record index;
    struct reference ref;
    struct tag_record tag;

    if (!attachment_has_tags(txn, repository, subject)) {
        return;
    }
    for (size_t i = 0; i < ATTACHMENT_TAGS; i++) {
        attachment_tag(subject, i, name);
        if (catalog_tag(txn, repository, bytes_of_string(name), &tag) != OK) {
            continue;
        }
        if (i > 0) {
            (void)add_once(out, &tag.digest);
        } else if (catalog_manifest(txn, repository, &tag.digest, &index) == OK) {
            REFERENCE_FOR_EACH (ref, &index) {
                if (ref.kind == REFERENCE_MANIFEST && !add_once(out, &ref.digest)) {
                    break;
                }
            }
        }
    }
}

static void add_referrers_and_tagged(struct catalog_txn *txn, struct bytes repository,
                                     const struct digest *subject, struct findings *out)
{
    struct manifest_record manifest;
    struct digest referrer;

    REFERRER_FOR_EACH (referrer, manifest, txn, repository, subject) {
        /* This index's build attestations are added below. Those of other builds do not move with
         * it. */
        if (!manifest_is_build_attestation(txn, &manifest) && !add_attached(out, &referrer)) {
            break;
        }
    }
    add_tagged(txn, repository, subject, out);
}

/* An index may list attestations beside the images that they are about. Annotations of the
 * descriptor name the image, and the index's record has their hash. Other tools add annotations of
 * their own, which change the hash; then all of the few attestations are taken, and verification
 * finds out which are about the image. */
constexpr int OTHER_PARTS_MAX = 16;
constexpr int PARTS_MAX = 200; /* Entries of the index to search for each image in it. */

/* Add the attestations in the index that have this note (0: any). Returns their number. */
static size_t add_noted(const struct manifest_record *index, const struct digest *subject,
                        uint64_t note, struct findings *out)
{
    size_t n_seen = 0, n = 0;
    struct reference ref;

    REFERENCE_FOR_EACH (ref, index) {
        if (ref.kind == REFERENCE_MANIFEST && strcmp(ref.platform, "unknown/unknown") == 0 &&
            (note == 0 || ref.note == note) && !digest_equal(&ref.digest, subject)) {
            n++;
            if (!add_once(out, &ref.digest)) {
                break;
            }
        }
        if (++n_seen == PARTS_MAX || (note == 0 && n == OTHER_PARTS_MAX)) {
            break;
        }
    }
    return n;
}

static void add_parts(const struct manifest_record *index, const struct digest *subject,
                      struct findings *out)
{
    char digest[DIGEST_TEXT_MAX], annotations[DIGEST_TEXT_MAX + 100];

    digest_format(subject, digest);
    snprintf(annotations, sizeof annotations,
             "{\"vnd.docker.reference.digest\":\"%s\","
             "\"vnd.docker.reference.type\":\"attestation-manifest\"}",
             digest);
    if (add_noted(index, subject, reference_note(bytes_of_string(annotations)), out) == 0) {
        (void)add_noted(index, subject, 0, out);
    }
}

/* --- results of verifying it ------------------------------------------------------------------ */

void finding_refusal_unpack(struct unpacker *in, struct finding_refusal *out)
{
    struct unpacker head = *in;
    size_t n = unpack_array(&head);

    unpack_array_of(in, n == 3 || n == 4 ? n : 2);
    *out = (struct finding_refusal){.code = unpack_string(in, FINDING_CODE_MAX)};
    out->text = unpack_string(in, sizeof(struct reason));
    out->has_type = n == 3 || (n == 4 && !unpack_nil(in));
    out->type = out->has_type ? unpack_string(in, EVIDENCE_CLAIM_MAX) : BYTES_NONE;
    if (n == 4) {
        unpack_array_of(in, 3);
        unpack_digest(in, &out->report_layer);
        out->report_signers = unpack_string(in, sizeof(struct refused_report));
        out->report_scanner = unpack_string(in, EVIDENCE_CLAIM_MAX);
        in->error = in->error == OK && out->report_layer.algorithm == 0 ? ERROR_INVALID : in->error;
    }
}

static void add_refusal(struct findings *out, struct finding_refusal refusal)
{
    out->refusals = memory_resize_array(out->refusals, out->n_refusals + 1, sizeof *out->refusals);
    out->refusals[out->n_refusals++] = refusal;
}

static void refuse_fact(struct findings *out, const struct evidence_fact *fact, const char *code,
                        const char *text)
{
    add_refusal(out, (struct finding_refusal){.evidence = fact->evidence,
                                              .code = bytes_of_string(code),
                                              .text = bytes_of_string(text),
                                              .has_type = true,
                                              .type = fact->predicate_type});
}

/* A statement has one fact for each identity of its certificate. If a finding had no room for the
 * details of all of them, the last one has kept them. */
static void share_details(struct evidence_fact *facts, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        for (size_t k = i + 1; k < n; k++) {
            if (facts[k].details.size > facts[i].details.size &&
                facts[i].statement.algorithm != 0 &&
                digest_equal(&facts[k].statement, &facts[i].statement) &&
                digest_equal(&facts[k].key, &facts[i].key)) {
                facts[i].details = facts[k].details;
            }
        }
    }
}

/* Facts are checked each time against the current state and time. */
static void add_finding(struct findings *out, const struct evidence_finding *finding,
                        const struct digest *subject, const struct digest *trust, uint64_t now_ms)
{
    struct evidence_fact fact;
    struct finding_refusal refusal;
    struct unpacker in;
    size_t n;

    unpack_start(&in, finding->facts);
    for (n = unpack_array(&in); n > 0; n--) {
        evidence_fact_unpack(&in, &fact);
        CHECK(unpack_status(&in) == OK);
        if (!evidence_fact_holds(&fact, subject, finding_trust_number(trust), now_ms)) {
            refuse_fact(out, &fact, "EVIDENCE_OUTDATED",
                        "the key or certificate was valid for a time that is over");
            continue;
        }
        if (evidence_fact_is_failure(&fact)) {
            refuse_fact(out, &fact, EVIDENCE_FAILED_CODE, EVIDENCE_FAILED_TEXT);
            continue;
        }
        if (fact.details.size > EVIDENCE_DETAILS_MAX) {
            out->packages += fact.details.size;
            /* If there are too many long SBOMs, the last ones count as present but cannot be
             * searched. */
            if (out->packages > FINDINGS_DETAILS_MAX) {
                fact.details = BYTES_LITERAL("{\"truncated\":true}");
            }
        } else {
            out->details += fact.details.size;
        }
        if (out->details > FINDINGS_DETAILS_MAX || out->n_facts == FINDINGS_FACTS_MAX) {
            out->is_too_much = true;
            continue;
        }
        out->facts = memory_resize_array(out->facts, out->n_facts + 1, sizeof *out->facts);
        out->facts[out->n_facts++] = fact;
    }
    unpack_start(&in, finding->refusals);
    for (n = unpack_array(&in); n > 0; n--) {
        finding_refusal_unpack(&in, &refusal);
        refusal.evidence = finding->evidence;
        CHECK(unpack_status(&in) == OK);
        /* The last signatures, which may be the newest, were not read. */
        out->is_too_much = out->is_too_much ||
                           bytes_equal_string(refusal.code, "TOO_MANY_SIGNATURES");
        add_refusal(out, refusal);
    }
}

/* A failed summary that was stored as a refusal has no verifier and no time: verify it again. */
static bool is_outdated(struct catalog_txn *txn, const struct evidence_finding *finding)
{
    struct unpacker in;

    unpack_start(&in, finding->refusals);
    for (size_t n = unpack_array(&in); n > 0; n--) {
        struct finding_refusal refusal;

        finding_refusal_unpack(&in, &refusal);
        if (bytes_equal_string(refusal.code, EVIDENCE_FAILED_CODE)) {
            return !replays_below(txn, LEVEL_8);
        }
    }
    return false;
}

static bool counts_in(struct catalog_txn *txn, const struct result_scope *scope,
                      const void *repository)
{
    return result_counts_in(txn, scope, *(const struct bytes *)repository);
}

bool findings_count_evidence(struct catalog_txn *txn, const struct findings *findings,
                             const struct digest *subject, const struct digest *evidence)
{
    return findings_are_of(findings, evidence) ||
           evidence_has_scope(txn, subject, evidence, counts_in, &findings->repository);
}

bool finding_counts(struct catalog_txn *txn, const struct findings *findings,
                    const struct digest *subject, const struct evidence_finding *finding)
{
    return !finding->is_scoped ||
           findings_count_evidence(txn, findings, subject, &finding->evidence);
}

/* Kept evidence may be a failure, so gates wait for it like for attached evidence. */
static void add_unverified_kept(struct catalog_txn *txn, struct finding_place place,
                                uint64_t now_ms, struct findings *out)
{
    struct kept_evidence kept;
    struct evidence_finding finding;

    KEPT_EVIDENCE_FOR_EACH (kept, txn, &place.subject) {
        place.evidence = kept.evidence;
        if (out->n_unverified < FINDINGS_MAX && !findings_are_of(out, &kept.evidence) &&
            finding_find(txn, &place, now_ms, &finding) != OK &&
            result_counts_in(txn, &kept.scope, out->repository)) {
            out->unverified[out->n_unverified++] = kept.evidence;
        }
    }
}

void findings_load(struct catalog_txn *txn, struct bytes repository, const struct digest *subject,
                   const struct manifest_record *index, const struct digest *trust, uint64_t now_ms,
                   struct findings *out)
{
    struct evidence_finding finding;
    size_t n_free = FREE_STEPS, i;

    *out =
        (struct findings){.repository = repository,
                          .attached = memory_alloc_array(FINDINGS_MAX, sizeof *out->attached),
                          .unverified = memory_alloc_array(FINDINGS_MAX, sizeof *out->unverified)};
    add_referrers_and_tagged(txn, repository, subject, out);
    if (index != NULL && !replays_below(txn, IMAGE_PARTS_LEVEL)) {
        add_parts(index, subject, out);
    }
    if (!walk_steps(txn, &n_free, out->n_attached)) {
        out->is_too_much = true;
        return;
    }
    for (i = 0; i < out->n_attached; i++) {
        struct finding_place place = {*subject, *trust, out->attached[i]};

        if (finding_find(txn, &place, now_ms, &finding) == OK && !is_outdated(txn, &finding)) {
            size_t first = out->n_facts;

            add_finding(out, &finding, subject, trust, now_ms);
            if (out->n_facts > first && !replays_below(txn, LEVEL_11)) {
                share_details(out->facts + first, out->n_facts - first);
            }
        } else {
            out->unverified[out->n_unverified++] = out->attached[i];
        }
    }
    add_unverified_kept(txn, (struct finding_place){.subject = *subject, .trust = *trust}, now_ms,
                        out);
}

/* Only pushes bring new results. A remote may also lack the layers of its attachments. */
static bool takes_results_for(struct catalog_txn *txn, struct bytes other, struct bytes repository)
{
    struct result_scope scope;
    struct write_rule rule;
    struct buffer memory;
    bool counts;

    catalog_write_rule(txn, other, &rule);
    if (rule.mode != WRITE_OPEN || remote_of_repository(txn, other, NULL)) {
        return false;
    }
    scope = result_scope_of(txn, other, &memory);
    counts = result_counts_in(txn, &scope, repository);
    buffer_release(&memory);
    return counts;
}

static bool is_awaited(const struct findings *findings, const struct digest *evidence)
{
    for (size_t i = 0; i < findings->n_unverified; i++) {
        if (digest_equal(&findings->unverified[i], evidence)) {
            return true;
        }
    }
    return false;
}

void findings_await_others(struct catalog_txn *txn, const struct digest *subject,
                           const struct digest *trust, uint64_t now_ms, struct findings *findings)
{
    struct findings there = {.attached = NULL};
    struct evidence_finding finding;
    struct bytes other;
    size_t n_free = FREE_STEPS;

    if (replays_below(txn, LEVEL_9)) {
        return;
    }
    there.attached = memory_alloc_array(FINDINGS_MAX, sizeof *there.attached);
    CONTENT_USER_FOR_EACH (other, txn, subject) {
        if (!walk_steps(txn, &n_free, ATTACHMENT_TAGS + there.n_attached)) {
            findings->is_too_much = true;
            break;
        }
        there.n_attached = 0;
        if (!bytes_equal(other, findings->repository)) {
            add_referrers_and_tagged(txn, other, subject, &there);
        }
        for (size_t i = 0; i < there.n_attached && findings->n_unverified < FINDINGS_MAX; i++) {
            const struct finding_place place = {*subject, *trust, there.attached[i]};

            if (finding_find(txn, &place, now_ms, &finding) == OK ||
                is_awaited(findings, &place.evidence)) {
                continue;
            }
            if (!takes_results_for(txn, other, findings->repository)) {
                break;
            }
            findings->others = memory_resize_array(findings->others, findings->n_others + 1,
                                                   sizeof *findings->others);
            findings->others[findings->n_others++] = other;
            findings->unverified[findings->n_unverified++] = place.evidence;
        }
    }
    free(there.attached);
}

struct bytes findings_repository_of(const struct findings *findings, size_t i)
{
    size_t first = findings->n_unverified - findings->n_others;

    return i < first ? findings->repository : findings->others[i - first];
}

void findings_release(struct findings *findings)
{
    free(findings->facts);
    free(findings->refusals);
    free(findings->attached);
    free(findings->unverified);
    free(findings->others);
    free(findings->withdrawn);
    *findings = (struct findings){};
}

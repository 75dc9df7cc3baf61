#ifndef PROMOTION_RECORD_FINDINGS_H
#define PROMOTION_RECORD_FINDINGS_H

#include "base/bytes.h"
#include "base/digest.h"

/* Findings: the results of verifying evidence about images, stored in the replicated state so that
 * gates can be decided in apply. A node verifies (promotion/evidence/evidence.h) and proposes one
 * evidence.record for each manifest attached to a digest, accepted or refused: a refusal is stored
 * with its reason, and the evidence is not verified again.
 *
 * A finding covers one subject, one piece of evidence and one revision of the keys. It counts while
 * the evidence is attached in the source repository and the pipeline has exactly these keys. A
 * negative one also counts after its evidence is deleted (evidence_none_withdrawn()). After
 * FINDING_KEPT_MS it is deleted, and made again on demand, as it is if the blob of one of its scan
 * reports is lost. A pipeline without keys has findings
 * only if a gate takes unsigned SBOMs. */

struct catalog_txn;
struct evidence_fact;
struct evidence_finding;
struct manifest_record;
struct unpacker;

constexpr uint64_t FINDING_KEPT_MS = (uint64_t)30 * 24 * 3600 * 1000;
constexpr int FINDINGS_MAX = 1000;                       /* Pieces of evidence of one digest. */
constexpr int FINDINGS_FACTS_MAX = 2000;                 /* In all of these; gates compare them. */
constexpr size_t FINDINGS_DETAILS_MAX = 4 * 1024 * 1024; /* In all of these, for each gate. */
constexpr size_t FINDING_SIZE_MAX = 384 * 1024;          /* Packed; a command takes it. */
constexpr int FINDING_REFUSALS_MAX = 16;                 /* Kept of one piece of evidence. */
constexpr int FINDING_CODE_MAX = 64;

/* Evidence that was refused. Bytes are borrowed from the transaction. */
struct finding_refusal {
    struct digest evidence;
    struct bytes code, text;
    bool has_type;
    struct bytes type; /* See struct evidence_claim. */
    /* See struct refused_report. They are stored from LEVEL_12 on. */
    struct digest report_layer;
    struct bytes report_signers, report_scanner;
};

/* Read a packed refusal, except for its evidence. An error sticks to in. */
void finding_refusal_unpack(struct unpacker *in, struct finding_refusal *out);

/* All findings about one digest. */
struct findings {
    struct bytes repository;     /* Borrowed from the caller of findings_load(). */
    struct evidence_fact *facts; /* Those that hold now. */
    size_t n_facts;
    struct finding_refusal *refusals; /* Including facts that no longer hold. */
    size_t n_refusals;
    struct digest *attached; /* All evidence. */
    size_t n_attached;
    /* The evidence that was not verified with these keys yet. It includes kept evidence
     * (store/catalog/content/kept_evidence.h). */
    struct digest *unverified;
    size_t n_unverified;
    struct bytes *others; /* The repositories of the last n_others of those. */
    size_t n_others;
    /* The attached evidence exceeds the limits, in number or in one piece: the lists are
     * incomplete. */
    bool is_too_much;
    size_t details;  /* Bytes in the facts. */
    size_t packages; /* In those that are longer than EVIDENCE_DETAILS_MAX: SBOMs and OpenVEX. */
    /* Facts whose evidence was deleted and that are the newest from their sources; filled by
     * evidence_keep_newest(). */
    struct evidence_fact *withdrawn;
    size_t n_withdrawn;
};

/* Find the evidence attached to the subject in the repository: referrers, manifests under tags of
 * the tag schemes, and BuildKit's attestations in the index that names the subject (NULL: none).
 * trust: the revision of the keys. Valid until the transaction ends or writes; always release it.
 * Pure. */
void findings_load(struct catalog_txn *txn, struct bytes repository, const struct digest *subject,
                   const struct manifest_record *index, const struct digest *trust, uint64_t now_ms,
                   struct findings *out);
/* For gates, after findings_load(): also count as unverified what is attached to the subject in the
 * other repositories of the pipeline, because it may be a failure. Kept evidence lacks what was
 * attached there before they joined the pipeline, or below LEVEL_9. */
void findings_await_others(struct catalog_txn *txn, const struct digest *subject,
                           const struct digest *trust, uint64_t now_ms, struct findings *findings);
/* The repository from which to read findings->unverified[i]. */
struct bytes findings_repository_of(const struct findings *findings, size_t i);
void findings_release(struct findings *findings);
/* True if this piece of evidence is attached. */
bool findings_are_of(const struct findings *findings, const struct digest *evidence);
/* True if this piece of evidence is or was attached in the repository of the findings, or in
 * another one of its pipelines. Pipelines with the same keys share findings, but not results. */
bool findings_count_evidence(struct catalog_txn *txn, const struct findings *findings,
                             const struct digest *subject, const struct digest *evidence);
/* The same for the evidence of a finding. A finding from below LEVEL_9 always counts. */
bool finding_counts(struct catalog_txn *txn, const struct findings *findings,
                    const struct digest *subject, const struct evidence_finding *finding);

#endif

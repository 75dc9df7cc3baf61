#ifndef PROMOTION_EVIDENCE_EVIDENCE_H
#define PROMOTION_EVIDENCE_EVIDENCE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/trust.h"

/* Evidence: signatures, attestations and reports about a manifest, verified with the keys and roots
 * of a trust, and the resulting facts.
 *
 * Two phases. evidence_verify() does the cryptography, at the node that evaluates, outside of the
 * log: it may be called on any thread and blocks in fetch. Its facts are packed into a command; in
 * apply, at every node, evidence_fact_unpack() and evidence_fact_holds() compare them with the
 * state and the entry's time, and nothing else.
 *
 * Unknown formats are refused: facts are made only of signed content. Hints (annotations, key ids,
 * media types of attestations, the subject of a referrer) only select the items to read and are
 * never trusted. All input is untrusted; each limit below is checked before memory is allocated. */

struct trust;

/* Raise this when the verifier starts to accept or refuse other evidence, and give the new revision
 * to the newest level in finding_newest_verifier(). Old facts are then verified again. */
constexpr int EVIDENCE_VERIFIER_REVISION = 15;
/* The revision of clusters at LEVEL_12. From it on, an identity requires what it leaves unsaid
 * (ci_run.h), and a scan report becomes a blob. Below that level, nodes verify as the last release
 * did. */
constexpr unsigned EVIDENCE_LEVEL_12_VERIFIER = 15;

/* The feature level from which gates look at the aliases of vulnerabilities. */
constexpr unsigned EVIDENCE_ALIASES_LEVEL = 2;

/* The feature level from which gates read the stored part of a long report, reports about nothing
 * and OpenVEX, and take the newest report of each scanner and signer instead of each scanner. */
constexpr unsigned EVIDENCE_REPORTS_LEVEL = 3;

/* Signed content, and a layer that holds it in base64. */
constexpr size_t EVIDENCE_PAYLOAD_MAX = 40 * 1024 * 1024;
constexpr size_t EVIDENCE_BLOB_MAX = EVIDENCE_PAYLOAD_MAX * 3 / 2;
/* The same for a statement with scan reports. It admits 20,000 findings of 4 KiB each. */
constexpr size_t EVIDENCE_REPORT_MAX = 80 * 1024 * 1024;
constexpr size_t EVIDENCE_ENVELOPE_MAX = 108 * 1024 * 1024;
constexpr int EVIDENCE_VALUES_MAX = 1000000; /* In one JSON document, but see scan_text.h. */
/* The size limit for one layer's annotations. */
constexpr size_t EVIDENCE_ANNOTATIONS_MAX = 64 * 1024;
/* The most signatures for one subject, counted over all calls. */
constexpr int EVIDENCE_SIGNATURES_MAX = 100;
constexpr size_t EVIDENCE_DETAILS_MAX = 64 * 1024;
constexpr size_t EVIDENCE_PACKAGES_MAX = 256 * 1024; /* The details of an SBOM or OpenVEX. */
constexpr int EVIDENCE_PREDICATE_MAX = 512;          /* Characters of a predicateType. */
constexpr int EVIDENCE_CLAIM_MAX = 160;              /* The same, if not verified. */
constexpr size_t EVIDENCE_FACT_MAX = EVIDENCE_PACKAGES_MAX + 8 * 1024; /* One, packed. */

/* The feature level from which '*' stands for any characters in the predicate type and the
 * annotations that a gate wants. */
constexpr unsigned EVIDENCE_PATTERNS_LEVEL = 3;

enum evidence_format {
    EVIDENCE_COSIGN = 1,     /* Simple signing in a layer. */
    EVIDENCE_DSSE,           /* An in-toto statement in a layer, as cosign attest stores it. */
    EVIDENCE_BUNDLE_MESSAGE, /* Sigstore bundle with a signature over the manifest. */
    EVIDENCE_BUNDLE_DSSE,    /* Sigstore bundle around a statement. */
    EVIDENCE_NOTATION,       /* A signature of the Notary Project. */
    EVIDENCE_UNSIGNED,       /* An SBOM or a report as a referrer: anyone's claim. */
};

/* One manifest that may hold evidence: from a tag (sha256-<hex>.sig, .att) or a referrer. */
struct evidence_source {
    void *data;
    /* Append the bytes of a blob (or of the subject manifest), at most max; they are checked
     * against the digest here. ERROR_BLOB_UNKNOWN (no such blob) refuses this evidence only; any
     * other error ends the verification. */
    enum error (*fetch)(void *data, const struct digest *digest, size_t max, struct buffer *out,
                        struct reason *why);
    struct digest subject;           /* The manifest to promote, or a child of it. */
    struct bytes subject_media_type; /* Notation signs these two as well. */
    uint64_t subject_size;
    struct digest evidence; /* The manifest that holds the evidence. */
    struct bytes manifest;  /* Its bytes. */
    uint64_t now_ms;        /* Wall clock, or the log's time. */
};

/* The result of a piece of evidence that was accepted. */
struct evidence_fact {
    struct digest subject;
    struct digest evidence; /* The manifest; links and referrers are listed by it. */
    struct digest blob;     /* The layer. */
    /* SHA-256 of the signed content (for a signed manifest, of key and manifest), since anyone can
     * put it into a new envelope. For the second report in it, SHA-256 of that, and so on.
     * algorithm 0: unsigned. */
    struct digest statement;
    enum evidence_format format;
    enum signer_kind signer_kind;
    struct bytes signer; /* Id of a key or an identity in the trust; empty: unsigned. */
    struct digest key;   /* SHA-256 of the SubjectPublicKeyInfo; algorithm 0: unsigned. */
    /* A certificate's login issuer, if any, and its owner as a URI, mail address or X.509 subject.
     * Both are empty for a key without a certificate. */
    struct bytes issuer, identity;
    struct bytes predicate_type; /* As signed; for an unsigned document its media type; "" for a
                                  * signature. */
    uint64_t verified_at_ms;
    uint64_t valid_until_ms; /* 0: as long as trust and verifier do not change. */
    uint64_t trust_revision, verifier_revision;
    bool has_unverified_extras; /* It came with a certificate, log entry or timestamp that was
                                 * not needed or not verified. */
    struct bytes details;       /* A JSON object, keys sorted: what the gates of evidence judge. */
};

/* What a layer claims to be, like predicate_type of a fact. It is not verified, so it only decides
 * which refusal a gate names. */
struct evidence_claim {
    bool is_known;
    char type[EVIDENCE_CLAIM_MAX + 1];
};

/* A refused layer that is a scan report, or is so large that nobody can tell. It may name new
 * vulnerabilities, so older reports must not pass the image (promotion/gates/refused_reports.h). */
struct refused_report {
    struct digest layer; /* Algorithm 0: the layer is none of these. */
    /* The names under which it was signed, each followed by a newline; "": they are unknown. */
    char signers[4 * (TRUST_ID_MAX + 1) + 1];
    char scanner[EVIDENCE_CLAIM_MAX + 1]; /* Its URI; "": unknown. */
};

struct evidence_refused {
    struct digest evidence;
    struct refusal refusal;
    struct evidence_claim claim;
    struct refused_report report;
};

/* The blob of a scan report (promotion/reports/scan_report.h). The details of a fact name it. */
struct evidence_report {
    struct digest digest;
    struct buffer blob;
};

/* Facts and refusals of one subject, over any number of calls. */
struct evidence_facts {
    struct evidence_fact *facts; /* Their bytes live as long as this. */
    size_t n_facts;
    struct evidence_refused *refused;
    size_t n_refused;
    struct evidence_report *reports; /* Those that the facts name, each once. */
    size_t n_reports;
    /* Private. */
    uint8_t **packed;
    size_t n_signatures;
    struct evidence_claim claim; /* These two are about the layer that is being read. */
    struct refused_report report;
};

/* Verify all evidence in the manifest, add facts and refusals to out. Rejected evidence is a
 * refusal, not an error. ERROR_UNSUPPORTED: the manifest holds no evidence (an image); otherwise
 * the error of fetch. */
enum error evidence_verify(const struct evidence_source *source, const struct trust *trust,
                           struct evidence_facts *out, struct reason *why);

/* The facts that a gate counts. NULL members match any. */
struct evidence_filter {
    const struct digest *subject;
    const char *predicate_type;  /* Exact; "": signatures only (simple signing, notation, a
                                  * signed manifest, https://sigstore.dev/cosign/sign/v1). */
    enum evidence_format format; /* 0: any. */
    const char *const *signers;  /* Ids in the trust; ends with NULL. Unsigned facts never match. */
};

#endif

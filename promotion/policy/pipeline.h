#ifndef PROMOTION_POLICY_PIPELINE_H
#define PROMOTION_POLICY_PIPELINE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/policy/people.h"
#include "promotion/policy/repository_map.h"

#include <jansson.h>

/* A pipeline defines the stages that images move through, with the repositories and the gates of
 * each stage. The policy file contains it as a JSON document:
 *
 *   {"pipeline": "shop",
 *    "groups": {"release-managers": ["alice", "bob"]},
 *    "keys": {"ci-2026": {"pem": "-----BEGIN PUBLIC KEY-----..."}},
 *    "stages": [
 *      {"name": "dev", "repos": "dev/shop-*", "write": "open"},
 *      {"name": "prod", "repos": "prod/shop-*", "write": "promotion-only", "from": "dev",
 *       "gates": [
 *         {"id": "4eyes", "type": "approvals", "rules": [{"group": "release-managers", "min": 2}],
 *          "requesterMayApprove": false, "expire": "72h"},
 *         {"id": "soak", "type": "soak", "min": "24h", "basis": "current-continuous"}],
 *       "rollback": {"gates": ["4eyes"]}}]}
 *
 * An unknown field is an error that reports its location and the fields allowed there, because a
 * gate that is not understood must not appear to protect anything. The revision is the digest of
 * the canonical form (compact, with sorted keys). Plans, approvals and audit records refer to
 * it. */

struct gate_kind;

constexpr unsigned PIPELINE_SIZE_MAX = 128 * 1024;
constexpr int STAGES_MAX = 16;
constexpr int GATES_MAX = 32;
constexpr int GATE_PARTS_MAX = 8;

/* A gate in the mode GATE_ENFORCE must pass. Gates in the other modes are evaluated and shown,
 * but block nothing. A warning is meant to alert users, and a dry run to try out a gate. */
enum gate_mode { GATE_ENFORCE, GATE_WARN_ONLY, GATE_DRY_RUN };

struct gate {
    const struct gate_kind *kind;
    const char *id;
    enum gate_mode mode;
    bool is_mandatory; /* It cannot be overridden. */
    void *settings;    /* Defined by its kind. */
    /* The feature level that the settings need, if it is higher than that of the kind. */
    unsigned level;
    struct gate *parts; /* The gates in a gate of type "any". */
    size_t n_parts;
    /* The kinds of artifacts (promotion/gates/scope.h), or NULL for all. */
    const json_t *applies_to;
};

/* See promotion/policy/stage_tags.h. */
enum supersede { SUPERSEDE_NOTHING, SUPERSEDE_PENDING, SUPERSEDE_FAIL };

/* The default number of earlier images of each tag that are kept for rollbacks. */
constexpr unsigned KEEP_REVISIONS_DEFAULT = 20;

struct stage {
    const char *name;
    struct digest trust; /* The pipeline's trust_revision. */
    struct repository_pattern repos;
    /* The repository for receipts (promotion/receipts/stage_receipts.h), or empty. */
    struct bytes receipts;
    bool is_promotion_only;
    /* The pipeline's setting forward_only, and whether it states one: stage_is_forward_only(). */
    bool says_forward_only, states_forward_only;
    bool is_remote;           /* Filled by a remote (store/catalog/remotes/remotes.h). */
    const struct stage *from; /* NULL if images enter the pipeline at this stage. */
    /* If "from" is a list: its further stages, which must have the images too. */
    const struct stage *also_from[STAGES_MAX];
    size_t n_also_from;
    struct gate gates[GATES_MAX];
    size_t n_gates;
    /* The ids of the gates for a rollback, or NULL if not specified. */
    const json_t *rollback_gates;
    /* The users who together can override gates. If min is 0, nobody can. */
    struct people_rule override;
    uint64_t override_ms;   /* The longest time for an override. */
    bool overrides_freezes; /* These users can also exempt a promotion from a freeze. */
    /* The tags that promotions may set. If both are NULL, any tag is allowed. */
    const char *version;
    const json_t *channels;
    /* The tag that promotions set by themselves (promotion/releases/entering.h), or NULL. */
    const char *channel;
    uint64_t keep_revisions; /* Number of earlier images of each tag that are kept. */
    enum supersede supersede;
    /* Set by "lateReferrers": "include". Later attachments are promoted without a new plan. */
    bool includes_late;
    bool is_automatic;        /* "auto": "newest": promotion/automatic/automatic.h. */
    const json_t *sync_gates; /* The ids of the gates for a sync, or NULL if not specified. */
};

/* Threads share a stored pipeline (promotion/pipelines/policy_load.h), so nothing in it may change
 * after parsing. That includes its JSON values: copy them into an answer instead of referring to
 * them, because answers are edited in place. */
struct pipeline {
    const char *name;
    struct digest revision; /* The digest of the canonical document. */
    json_t *trust;          /* The trusted signers (promotion/evidence/trust.h), or NULL. */
    /* The digest of the canonical form of trust. Findings are valid while it stays the same. */
    struct digest trust_revision;
    /* The users who must approve a new document. If min is 0, no approval is needed. */
    struct people_rule changes;
    uint64_t changes_ms; /* How long a change waits for their approval. */
    json_t *document;    /* Private. It owns all strings. */
    unsigned level;      /* Private. The feature level whose rules were used to parse it. */
    size_t n_stages;
    struct stage stages[];
};

/* For the parser: returns a zeroed pipeline with room for n_stages, which takes the document. */
struct pipeline *pipeline_new(json_t *document, size_t n_stages);

/* Like document_duration(), for a field of a pipeline. Weeks are accepted from LEVEL_7
 * on. */
enum error pipeline_duration(unsigned level, const json_t *object, const char *place,
                             const char *key, uint64_t *ms, struct reason *why);

/* Checks that the keys of a new document are readable.
 * Otherwise returns ERROR_INVALID. pipeline_parse() does not check this, because it runs in
 * apply and also reads old documents. */
enum error pipeline_check_keys(const struct pipeline *pipeline, struct reason *why);
/* Free the gate's members, but not the gate itself. */
void gate_release(struct gate *gate);
/* Gives up one reference, and frees the pipeline with the last one. Accepts NULL. */
void pipeline_release(struct pipeline *pipeline);
/* Append the canonical document. */
void pipeline_write(const struct pipeline *pipeline, struct buffer *out);

/* Returns the first timestamp in the document that versions below LEVEL_3 cannot read,
 * because it has an offset from UTC or an unusual fraction. Returns NULL if there is none. */
const char *pipeline_offset_time(const struct pipeline *pipeline);

const struct stage *pipeline_stage(const struct pipeline *pipeline, struct bytes name);

/* Returns ERROR_INVALID if the repository for the stage's receipts belongs to a stage of the
 * pipeline, or holds the receipts of another stage. */
enum error pipeline_check_receipts(const struct pipeline *pipeline, const struct stage *stage,
                                   struct reason *why);

/* Writes the names of the stages as "a, b, c", for messages. */
void pipeline_stage_names(const struct pipeline *pipeline, char *text, size_t size);

#endif

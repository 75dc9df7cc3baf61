#ifndef PROMOTION_GATES_GATE_KIND_H
#define PROMOTION_GATES_GATE_KIND_H

#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* A type of gate. Each has its own file (soak.c, approvals.c, ...) and a row in the table of
 * gate_kinds.c. Private to promotion/.
 *
 * decide() is pure: it reads the replicated state, the promotion's current plan and a time. It runs
 * in apply at every node, so its answer must not depend on anything else. A kind whose answer for
 * the same state changes must depend on catalog_level() (docs/decisions/0009-levels.md). It says
 * what it found in messages (promotion/wording/message.h), whose sentences may be reworded. So may
 * the errors of parse(), which are not stored.
 *
 * To add a kind:
 *   1. write its file here, and its messages in promotion/wording/sentences.def; age.c is a
 *      short example. Set .level to one more than the newest folder
 *      of tests/released/: pipelines may use the kind once every member of the cluster knows it;
 *   2. add it to the list below, to gates.js of the web UI, and to topics.c of the help;
 *   3. if decide() reads a table that is in idle[] of promotion/lifecycle/dependencies.c, remove it
 *      there, so that its changes wake waiting promotions;
 *   4. test it in tests/unit/gates/promotion_gates.c, give it rows in promotion_two_of_each.c,
 *      promotion_gate_evidence.c and promotion_shortest_forms.c there, and describe it in
 *      docs/reference/gates.md.
 *
 * The catalog has the content of manifests, but not of configs and layers. For a new fact, a gate
 * needs a command that stores it there (store/catalog/command.h). image.commit is an example:
 * node/registry/commit_note.c proposes it after a push. */

struct catalog_txn;
struct failure_visitor;
struct gate;
struct gate_outcome;
struct promotion;
struct account_search;
struct scan_asker;
struct stage;

/* A gate with its place in the document. */
struct gate_document {
    const json_t *object;   /* The gate itself. */
    const json_t *pipeline; /* The whole document. */
    const char *place;      /* "stage prod, gate soak", for sentences. */
    unsigned level;         /* The feature level by whose rules it is read. */
};

/* Read a member of the gate as pipeline_duration() does. */
enum error gate_duration(const struct gate_document *document, const char *key, uint64_t *ms,
                         struct reason *why);

struct gate_input {
    struct catalog_txn *txn;
    const struct stage *stage; /* The target of the promotion. */
    const struct gate *gate;
    const struct promotion *promotion;
    uint64_t now_ms;
    /* NULL, except in the search for excerpts of scan results: see scan_judge.h. */
    const struct scan_asker *asker;
    json_t *scans; /* A list that collects the entries of scan_evidence.h; NULL: none. */
};

struct gate_kind {
    const char *name;           /* Its "type". */
    unsigned level;             /* The feature level that it needs; 0: any. */
    const char *const *members; /* Besides those of every gate; ends with NULL. */
    bool is_for_people;         /* Pending means that people have to decide. */
    bool is_about_newness;      /* By default left out of syncs. */
    bool judges_withdrawals;    /* It is not about content, so it applies to what leaves, too. */
    bool is_about_evidence;     /* Reads findings: attached evidence has to be verified first. */
    bool judges_each_image;     /* Its result for an image does not depend on the others. */
    bool sees_all_kinds;        /* decide() gets the artifacts outside of "appliesTo" as well. */
    /* Fill gate->settings (one allocation, freed with free()), or leave it NULL. Set gate->level if
     * the gate uses members that older versions do not know. The names of all members were checked.
     * ERROR_INVALID with a sentence that begins with the place. */
    enum error (*parse)(const struct gate_document *document, struct gate *gate,
                        struct reason *why);
    /* Set result, code, text and next; out starts as a pass without a text. If the texts are about
     * one image, say so with gate_is_about(). */
    void (*decide)(const struct gate_input *input, struct gate_outcome *out);
    /* Visit each failure, where decide() has only the first. With judges_each_image, the promotion
     * has one image. NULL if there can be only one. */
    void (*list_failures)(const struct gate_input *input, const struct failure_visitor *visitor);
    /* Set "short", and "have" and "want" if there are any, as described in
     * promotion/gates/brief.h. Never stored, either. NULL if the outcome's code is enough. */
    void (*sum_up)(const struct gate_input *input, json_t *view);
    /* True, with the reason, if no promotion can pass with the accounts that there are
     * (promotion/views/shortfalls.h). NULL if the gate waits for no account. */
    bool (*lacks_people)(const struct gate *gate, const struct stage *stage,
                         struct account_search *accounts, struct reason *why);
};

/* All kinds: gate_kind_age and so on. */
#define GATE_KIND_LIST(X)                                                                          \
    X(age)                                                                                         \
    X(annotations)                                                                                 \
    X(any)                                                                                         \
    X(approvals)                                                                                   \
    X(attestation)                                                                                 \
    X(base_image)                                                                                  \
    X(chart_images)                                                                                \
    X(checklist)                                                                                   \
    X(drill)                                                                                       \
    X(human_review)                                                                                \
    X(origin)                                                                                      \
    X(provenance)                                                                                  \
    X(replicated)                                                                                  \
    X(sbom)                                                                                        \
    X(shape)                                                                                       \
    X(signature)                                                                                   \
    X(size)                                                                                        \
    X(soak)                                                                                        \
    X(status)                                                                                      \
    X(test_result)                                                                                 \
    X(version)                                                                                     \
    X(vsa)                                                                                         \
    X(vulnerabilities)                                                                             \
    X(webhook)                                                                                     \
    X(window)

#define X(name) extern const struct gate_kind gate_kind_##name;
GATE_KIND_LIST(X)
#undef X

#endif

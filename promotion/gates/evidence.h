#ifndef PROMOTION_GATES_EVIDENCE_H
#define PROMOTION_GATES_EVIDENCE_H

#include "base/digest.h"
#include "base/error.h"
#include "base/text/document.h"
#include "promotion/gates/cause.h"
#include "promotion/gates/gate.h"
#include "promotion/record/findings.h"

/* The common parts of gates that read evidence. Private to promotion/.
 *
 * Each gate checks certain digests of every promoted image: its root, or the image of each
 * platform. Unverified evidence always makes the gate wait: it may be a report that revokes a good
 * one. */

struct evidence_case;
struct evidence_fact;
struct gate_document;
struct gate_outcome;
struct gate_input;
struct parsed_facts;
struct promotion_item;

/* The digests that need evidence of their own. */
enum evidence_level {
    EVIDENCE_OF_ROOT,      /* The promoted digest, or all images in it: see answers.h. */
    EVIDENCE_OF_PLATFORMS, /* Each image; not the index. */
    EVIDENCE_OF_ALL,       /* Both. */
};

enum evidence_missing { EVIDENCE_MISSING_FAILS, EVIDENCE_MISSING_PASSES, EVIDENCE_MISSING_WARNS };

typedef bool (*evidence_choice)(const struct evidence_case *one, const struct evidence_fact *fact);

struct evidence_rule {
    const char *signers[DOCUMENT_NAMES_MAX + 1]; /* Ends with NULL. */
    bool is_any_signer;    /* The gate names none: any key or identity of the pipeline counts. */
    bool takes_unsigned;   /* Unsigned evidence counts too. */
    bool takes_scanners;   /* A signer may be one of the registry's scanners. */
    bool wants_signatures; /* Statements about the image do not count. */
    uint64_t min;          /* Different signers. */
    uint64_t max_age_ms;   /* 0: any. */
    enum evidence_level level;
    bool is_of_root_alone; /* With EVIDENCE_OF_ROOT: evidence about all images is not enough. */
    bool is_veto;          /* Evidence against one image of an index always counts. */
    enum evidence_missing on_missing;
    evidence_choice is_failure; /* See evidence_decide_verdicts(); NULL: no fact is one. */
};

/* The members that all these gates have. */
#define EVIDENCE_MEMBERS "min", "maxAge", "onMissing"

/* Read these members, and the list of signers under key, which must be keys or identities of the
 * pipeline. The gate's kind sets the level, and takes_unsigned before the call. ERROR_INVALID with
 * a sentence. */
enum error evidence_rule_parse(const struct gate_document *document, const char *key,
                               struct evidence_rule *out, struct reason *why);

/* The latest scan report that a case could not judge yet (scan_judge.h). */
struct unread_report {
    bool exists;
    const char *scanner; /* As in the case. */
    uint64_t arrived_ms;
};

/* One digest that the gate checks. is_wanted: the first choice of evidence_keep(). */
struct evidence_case {
    const struct gate_input *input;
    const struct evidence_rule *rule;
    const struct digest *subject;
    const struct promotion_item *item; /* The promoted image: the subject, or an index with it. */
    bool is_index;                     /* The subject names other manifests. */
    const char *platform;              /* "linux/arm64"; "": unknown. */
    const char *scanner; /* The registry's scanner whose result is judged; NULL: none. */
    struct findings findings;
    struct parsed_facts *parsed; /* See promotion/gates/fact_summary.h. */
    struct gate_outcome *out;    /* Starts as a pass. */
    bool (*is_wanted)(const struct evidence_case *one, const struct evidence_fact *fact);
    struct digest ignored; /* Set by evidence_ignore(); algorithm 0: none. */
    enum message_code ignored_why;
    struct cause cause;
    struct unread_report unread;
    bool is_cause_named;   /* The outcome's text has it. */
    bool is_lacking;       /* There are too few signers. */
    bool is_bare;          /* There are none at all. */
    bool is_never_excused; /* onMissing has no say. */
    bool is_unfit;         /* Its evidence is not what the gate asks for, but is no failure. */
    bool takes_any_age;    /* Private. */
    json_t *entry;         /* See promotion/gates/scan_evidence.h; NULL: none is collected. */
};

/* "dev/shop/web 1.4.2 sha256:0123456789ab (linux/arm64)", as a value of a message. */
#define EVIDENCE_NAME(one)                                                                         \
    MESSAGE(SAY_MANIFEST, GATE_IMAGE((one)->item), (one)->subject, (one)->platform, (one)->scanner)

/* Run the kind's check for each digest; the worst outcome is the gate's. */
typedef void (*evidence_check)(struct evidence_case *one);
void evidence_decide(const struct gate_input *input, const struct evidence_rule *rule,
                     evidence_check check, struct gate_outcome *out);
/* The same for evidence that can say no. From LEVEL_12 on, a failure of one image blocks its index,
 * and ends only with a newer statement from its source, however old it is. */
void evidence_decide_verdicts(const struct gate_input *input, const struct evidence_rule *rule,
                              evidence_choice is_failure, evidence_check check,
                              struct gate_outcome *out);

/* True if these findings have unverified evidence, or too much to judge; the outcome then says so.
 * evidence_decide() checks the case's own findings. */
bool evidence_is_unknown(struct evidence_case *one, const struct findings *findings);

/* Keep only facts by the rule's signers that are recent enough and wanted. */
void evidence_keep(struct evidence_case *one, evidence_choice is_wanted);
/* Like evidence_keep(), but keep only the newest fact from each source. source_of gives a digest
 * that identifies the source; its details are NULL if they were too large to store. */
typedef void (*evidence_source_of)(const struct evidence_case *one,
                                   const struct evidence_fact *fact, const json_t *details,
                                   struct digest *out);
void evidence_keep_newest(struct evidence_case *one, evidence_choice is_wanted,
                          evidence_source_of source_of);
/* Users who can push to an open stage can also delete evidence there, but that must not revoke a
 * source's newest statement. Calls judge with each deleted fact that evidence_keep_newest() found.
 * Returns false if the gate does not pass; the outcome is set. */
typedef void (*evidence_judge)(struct evidence_case *one, const struct evidence_fact *fact);
bool evidence_none_withdrawn(struct evidence_case *one, evidence_judge judge);
/* Drop the kept facts that a failure (evidence_fact_is_failure()) revokes: one by a signer of the
 * rule, from the same source, that is not older. It does so even if its evidence was deleted. A
 * source with the algorithm 0 revokes all. Returns true if any fact was dropped. */
bool evidence_drop_revoked(struct evidence_case *one, evidence_source_of source_of);
/* True if such a failure is wanted, and no wanted fact from its source is newer. Call it before
 * evidence_keep(), since a fact that is too old for the gate still ends an earlier failure. */
bool evidence_has_failure(const struct evidence_case *one, evidence_choice is_wanted,
                          evidence_source_of source_of);
/* A source_of for evidence_keep_newest(): the source is the signer. */
void evidence_signer_of(const struct evidence_case *one, const struct evidence_fact *fact,
                        const json_t *details, struct digest *out);
/* The number of different signers of the kept facts. */
size_t evidence_signers(const struct evidence_case *one);
/* Cite the kept evidence in the outcome. */
void evidence_cite(struct evidence_case *one);
/* A time that the fact states, or from LEVEL_8 on that of its first push if that is earlier:
 * a signer's wrong clock must not keep evidence fresh, or newer than all that follows. */
uint64_t evidence_credible_time(const struct evidence_case *one, const struct evidence_fact *fact,
                                uint64_t stated_ms);
/* True from LEVEL_12 on if these details state a time that cannot be read. Such a fact is never
 * recent, and replaces none that has a time. */
bool evidence_is_undated(const struct evidence_case *one, const json_t *details);
/* True if the fact is at most max_age_ms old (0: any age), by the time that the signer wrote, else
 * by its first push here. */
bool evidence_is_recent(const struct evidence_case *one, const struct evidence_fact *fact,
                        uint64_t max_age_ms);

/* When the fact's statement was first pushed, in ms; 0: unknown. */
uint64_t evidence_pushed_time(const struct evidence_case *one, const struct evidence_fact *fact);

/* Remember a piece of evidence that does not count, for the sentence of evidence_lacks(). Only the
 * first is kept, or from LEVEL_11 on the most relevant (cause.h). why: such as SAY_UNSIGNED. */
void evidence_ignore(struct evidence_case *one, const struct evidence_fact *fact,
                     enum message_code why);
/* Set the outcome for too few signers. If there are none at all, onMissing decides the result.
 * what: such as SAY_A_SIGNATURE; code: "SIGNATURE_MISSING". */
void evidence_lacks(struct evidence_case *one, struct message what, const char *code);
/* After a failure for want of any evidence: let onMissing decide, unless some was refused. */
void evidence_excuse_missing(struct evidence_case *one);
/* Fail because of this digest. The text names it, and then the finding. */
void evidence_fail(struct evidence_case *one, const char *code, struct message finding,
                   struct message next);

#endif

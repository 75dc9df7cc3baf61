#ifndef PROMOTION_EVALUATION_EVIDENCE_RECORD_H
#define PROMOTION_EVALUATION_EVIDENCE_RECORD_H

#include "base/bytes.h"
#include "base/digest.h"

/* The command that stores findings (promotion/record/findings.h). */

struct command_id;
struct evidence_facts;
struct scan_blob;

/* The result of verifying one piece of evidence. pipeline: the one whose keys were used; found:
 * facts and refusals of this piece alone. */
struct finding_record {
    struct bytes pipeline;
    struct digest trust, subject, evidence;
    const struct evidence_facts *found;
    /* What its refused layers said when they were pushed (promotion/evaluation/keys_at_push.h).
     * It may be NULL. */
    const struct evidence_facts *former;
    /* The stored blobs of found->reports, with their claims. The finding keeps them in use. */
    const struct scan_blob *reports;
    size_t n_reports;
    uint64_t verifier_revision; /* The revision in all facts; 0: EVIDENCE_VERIFIER_REVISION. */
};

/* ERROR_CONFLICT: the pipeline's keys changed meanwhile, or a newer verifier is in use. */
void command_evidence_record(struct buffer *out, const struct command_id *id, struct bytes actor,
                             const struct finding_record *record);
/* The same command for the description of a chart (promotion/record/subcharts.h). */
void command_subcharts_record(struct buffer *out, const struct command_id *id, struct bytes actor,
                              struct bytes pipeline, const struct digest *chart,
                              struct bytes description, uint64_t verifier_revision);
/* The same for the form of an attachment's layer (promotion/record/layer_forms.h). */
void command_layer_form_record(struct buffer *out, const struct command_id *id, struct bytes actor,
                               struct bytes pipeline, const struct digest *layer, bool is_text);

/* The highest feature level that its facts may need to be understood. */
unsigned evidence_record_level(void);

#endif

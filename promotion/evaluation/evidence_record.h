#ifndef PROMOTION_EVALUATION_EVIDENCE_RECORD_H
#define PROMOTION_EVALUATION_EVIDENCE_RECORD_H

#include "base/bytes.h"
#include "base/digest.h"

/* The command that stores findings (promotion/record/findings.h). */

struct command_id;
struct evidence_facts;

/* The result of verifying one piece of evidence. pipeline: the one whose keys were used; found:
 * facts and refusals of this piece alone. */
struct finding_record {
    struct bytes pipeline;
    struct digest trust, subject, evidence;
    const struct evidence_facts *found;
    /* What its refused layers said when they were pushed (promotion/evaluation/keys_at_push.h).
     * It may be NULL. */
    const struct evidence_facts *former;
};

/* ERROR_CONFLICT: the pipeline's keys changed meanwhile, or a newer verifier is in use. */
void command_evidence_record(struct buffer *out, const struct command_id *id, struct bytes actor,
                             const struct finding_record *record);
/* The same command for the description of a chart (promotion/record/subcharts.h). */
void command_subcharts_record(struct buffer *out, const struct command_id *id, struct bytes actor,
                              struct bytes pipeline, const struct digest *chart,
                              struct bytes description);

/* The highest feature level that its facts may need to be understood. */
unsigned evidence_record_level(void);

#endif

#ifndef PROMOTION_CHANGES_LEAD_PIPELINE_H
#define PROMOTION_CHANGES_LEAD_PIPELINE_H

/* What a team's lead (store/catalog/config/leads.h) may propose for a pipeline. An administrator
 * must have created it, and given it its owner and a vote on "changes". Its stages and receipts
 * stay within the owner. It gets no new use of what all teams share: the nodes' secrets, the
 * scanners, the remotes and other teams' groups. The team's own voters cannot allow that, because
 * the lead may be one of them. */

struct command_context;
struct outcome;
struct pipeline;

/* Can leads propose changes to this pipeline at all? */
bool lead_pipeline_takes_proposals(const struct pipeline *in_force);
/* In apply, before anything else is said about the document. True if the command is not delegated.
 * False: the outcome has failed. */
bool lead_pipeline_check(const struct command_context *context, const struct pipeline *pipeline,
                         struct outcome *outcome);

#endif

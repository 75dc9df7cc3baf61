#ifndef CLI_MEMBER_LABELS_H
#define CLI_MEMBER_LABELS_H

#include <jansson.h>

/* The labels of the members in the answer of GET /api/v1/cluster. */

/* Has any of the members a zone, a weight, or no vote? */
bool cli_members_have_labels(const json_t *members);
/* Does it belong to the standby site? */
bool cli_member_is_standby(const json_t *member);
/* Is it a learner of the active site that is meant to stay one? */
bool cli_member_is_storage(const json_t *member);

#endif

#ifndef NODE_API_ACCESS_SUBJECT_REVISION_H
#define NODE_API_ACCESS_SUBJECT_REVISION_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* A subject's revision is a text that changes with its password, person, owner, own grants and
 * members, and with the keys of a robot. A change with ?revision=TEXT is made only to that state,
 * and one with ?revision=none only if the subject does not exist. Unlike X-Settings-Seen, it
 * ignores changes to other settings, so it suits a form that stays open for minutes. */

struct api_call;
struct catalog_txn;

/* The revision as a new string. subject: a user or robot, "group:NAME" or "anonymous". */
json_t *subject_revision_json(struct catalog_txn *txn, struct bytes subject);

/* For a change step that has caught up. ERROR_CONFLICT: the request states another revision than
 * the subject has. If it states the right one, the step's command fails when another change to
 * settings gets into the log before it. */
enum error subject_revision_check(struct api_call *call, struct bytes subject);
/* The same for the group call->name. */
enum error subject_revision_check_group(struct api_call *call);

#endif
